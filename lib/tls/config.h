/* SPDX-License-Identifier: MIT */
#ifndef DTSS_TLS_CONFIG_H
#define DTSS_TLS_CONFIG_H

#include <dtss/tls.h>

/* The two halves of dtss_tls_resolve(). A wire reads the environment once, but checks the files for each connection. */
void tls_config_defaults(struct dtss_tls_config *cfg);
int tls_config_check(const struct dtss_tls_config *cfg, char *message, size_t cap);

#endif
