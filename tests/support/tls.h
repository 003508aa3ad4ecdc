/* SPDX-License-Identifier: MIT */
#ifndef TESTS_SUPPORT_TLS_H
#define TESTS_SUPPORT_TLS_H

#include "support/certificates.h"
#include "support/dtssd.h"

/* Returns 0 in a build without GnuTLS, so that the suite can leave its tests out; with CI set, it exits instead. */
int tls_available(void);
void tls_files_make(struct tls_files *files); /* in a temporary directory */
void tls_files_clean(struct tls_files *files);

/*
 * Start the server with dtssd_start(&run, TLS_OPTIONS(files.good), NULL); run.url then begins with https://. http_call()
 * and its relatives trust the CA of the latest tls_files_make().
 */
#define TLS_OPTIONS(pair) "--tls-cert", (pair).cert, "--tls-key", (pair).key

#endif
