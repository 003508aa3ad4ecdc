/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CLI_CERTIFICATE_H
#define DTSS_CLI_CERTIFICATE_H

#include <stdint.h>
#include "common/problem.h"

#define DAY_S INT64_C(86400)
#define SERVER_DAYS 730
#define REPLACE_CA_ADVICE "see \"Replacing the CA\" in dtss-cluster(1)"

enum certificate_use { CERTIFICATE_CA, CERTIFICATE_SERVER, CERTIFICATE_CLIENT };

struct certificate_request {
	enum certificate_use use;
	const char *name;         /* the subject's common name */
	const char *const *hosts; /* a server's DNS names and IP addresses */
	size_t host_count;
	int64_t from_s, until_s; /* since 1970; the issuer's expiry is the limit. A renewal starts with its issuer. */
	struct certificate *old; /* to renew: provides the key and the hosts, and receives its until_s; or NULL */
};

/* A certificate and its private key, as PEM text. */
struct certificate {
	char *cert;
	char *key;
	int64_t until_s; /* set by certificate_create() */
};

/* Creates an ECDSA P-256 key and its certificate, which is self-signed if issuer is NULL. Returns 0, or the problem,
 * which is DTSS_E_DENIED if the issuer has not signed request->old. An expired issuer is an error. */
int certificate_create(struct certificate *ret, const struct certificate_request *request,
		       const struct certificate *issuer, struct problem *p);
/* Returns 1 if the PEM certificate is valid for this host, 0 if it is not, and -1 if it has expired. */
int certificate_covers(const char *pem, const char *host);
/* Returns 1 if one of the CAs in ca_pem has signed the PEM certificate chain, whether or not they have expired. */
int certificate_is_signed_by(const char *pem, const char *ca_pem);
void certificate_free(struct certificate *c);

#endif
