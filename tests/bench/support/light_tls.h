/* SPDX-License-Identifier: MIT */
#ifndef BENCH_LIGHT_TLS_H
#define BENCH_LIGHT_TLS_H

#include <dtss/tls.h>

/*
 * A TLS layer for a process that plays many machines. A handshake of libdtss-tls takes about 5 ms of CPU, so a thousand of
 * them would reach the server one after another. This layer shares its credentials and does not verify the server, which the benchmark has started itself.
 * Returns NULL without GnuTLS.
 */
struct dtss_layer *light_tls_open(void);

#endif
