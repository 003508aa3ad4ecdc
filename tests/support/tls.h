/* SPDX-License-Identifier: MIT */
#ifndef TESTS_SUPPORT_TLS_H
#define TESTS_SUPPORT_TLS_H

#include "support/dtssd.h"

struct tls_pair {
	char cert[96];
	char key[96];
};

/* The paths of fresh PEM files in a temporary directory. Server certificates are for localhost, 127.0.0.1 and ::1. */
struct tls_files {
	char dir[64];
	struct tls_pair ca;
	struct tls_pair foreign_ca; /* issued only the foreign certificates */
	struct tls_pair good;       /* expires in 90 days */
	struct tls_pair expired;
	struct tls_pair wrong_name; /* only for other.example */
	struct tls_pair wrong_use;  /* has the right names, but is valid for clients only */
	struct tls_pair foreign;
	struct tls_pair client; /* The client certificates have the common name "alice". */
	struct tls_pair client_expired;
	struct tls_pair client_foreign;
};

/* Returns 0 in a build without GnuTLS, so that the suite can leave its tests out; with CI set, it exits instead. */
int tls_available(void);
void tls_files_make(struct tls_files *files);
/* Adds a valid client certificate with this common name. */
void tls_files_client(const struct tls_files *files, const char *name, struct tls_pair *ret);
void tls_files_clean(struct tls_files *files);

/*
 * Start the server with dtssd_start(&run, TLS_OPTIONS(files.good), NULL); run.url then begins with https://. http_call()
 * and its relatives trust the CA of the latest tls_files_make().
 */
#define TLS_OPTIONS(pair) "--tls-cert", (pair).cert, "--tls-key", (pair).key

#endif
