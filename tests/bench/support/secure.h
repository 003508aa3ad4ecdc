/* SPDX-License-Identifier: MIT */
#ifndef BENCH_SECURE_H
#define BENCH_SECURE_H

#include "bench/bench.h"
#include "bench/support/daemon.h"

/* Like daemon_dtssd() on SQLite, with TLS. Sets d->ca. Returns 0, DTSS_E_UNSUPPORTED without GnuTLS, or -1. */
int secure_dtssd(struct daemon *d, const char *conf);
/* Reports that the benchmark needs GnuTLS. Returns 0. */
int secure_skip(struct bench_run *run);
/* Opens a client of that dtssd, over TLS if it has a CA. */
int secure_node_open(struct dtss_node **ret_node, const struct daemon *d, struct dtss_node_config config);

#endif
