/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_CREDENTIALS_H
#define DTSSD_CREDENTIALS_H

#include <stdint.h>
#include "common/problem.h"

#define CREDENTIALS_SUBJECT_MAX 256 /* bytes of a common name: X.509 allows 64 characters */
#define TLS_PRIORITIES                                                                                                 \
	"NORMAL:-VERS-ALL:+VERS-TLS1.3:+VERS-TLS1.2:-CIPHER-ALL:+AES-128-GCM:+AES-256-GCM:+CHACHA20-POLY1305:"         \
	"-KX-ALL:+ECDHE-ECDSA:+ECDHE-RSA:-GROUP-DH-ALL"

struct credential_files {
	char *cert;
	char *key;
	char *ca;        /* verifies other cells and Raft members, and may have the server's own CA; or NULL */
	char *client_ca; /* NULL: clients are not asked for a certificate */
};

/*
 * The contents of these files at one moment. Each connection holds a reference to the credentials that it began with, so
 * a reload does not disturb it. A session is a gnutls_session_t.
 */
struct credentials;

/* Returns 0, or the problem. The validity period is checked separately. */
int credentials_load(struct credentials **ret, const struct credential_files *files, struct problem *p);
/* Returns 0, or the problem: the certificate has expired or is not valid yet. */
int credentials_check_period(const struct credentials *c, const char *file, struct problem *p);
/* The earliest expiry in the server's chain, in seconds since 1970. */
int64_t credentials_expiry(const struct credentials *c);
/* The expiry of the chain's CA, or INT64_MAX if the file is NULL or lacks that CA. */
int64_t credentials_ca_expiry(const struct credentials *c, const char *file);
/* Returns 1 if the certificate is valid for this name or address. An IPv6 address may be in brackets. */
int credentials_cover(const struct credentials *c, const char *host);
/* Makes a new session use them, and takes a reference. Returns NULL if there is no memory. */
struct credentials *credentials_attach(struct credentials *c, void *session);
void credentials_release(struct credentials *c); /* NULL is fine */

/* Verifies the client's certificate. Returns NULL and its common name ("" if the client sent none), or sends an alert and
 * returns the reason. */
const char *credentials_verify_client(void *session, char subject[CREDENTIALS_SUBJECT_MAX + 1]);

#endif
