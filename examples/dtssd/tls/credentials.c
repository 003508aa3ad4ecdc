/* SPDX-License-Identifier: MIT */
#include "dtssd/tls/credentials.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include "common/clock.h"
#include "common/files.h"
#include "common/os/libc.h"
#include "common/rfc3339.h"

#ifdef WITH_GNUTLS
#include <gnutls/gnutls.h>
#include <gnutls/x509.h>

#define PEM_BYTES_MAX 1048576 /* five times a distribution's CA bundle */
#define CHAIN_MAX 16
#define PRINTABLE_S (INT64_MAX / NS_PER_S)

struct credentials {
	size_t references;
	gnutls_certificate_credentials_t all;
	gnutls_x509_crt_t chain[CHAIN_MAX];
	unsigned chain_len;
	int asks_clients;
};

static int read_pem(const char *option, const char *path, gnutls_datum_t *ret, struct problem *p)
{
	struct problem why;
	char *text;
	size_t len;

	if (file_read(path, PEM_BYTES_MAX, &text, &len, &why) != 0) {
		problem_set(p, DTSS_E_IO, "%s: %s", option, why.sentence);
		return DTSS_E_IO;
	}
	*ret = (gnutls_datum_t){ (unsigned char *)text, (unsigned)len };
	return 0;
}

static int load_chain(struct credentials *c, const char *path, struct problem *p)
{
	unsigned len = CHAIN_MAX;
	gnutls_datum_t pem = { 0 };
	int rc = read_pem("--tls-cert", path, &pem, p);

	if (rc != 0)
		return rc;
	rc = gnutls_x509_crt_list_import(c->chain, &len, &pem, GNUTLS_X509_FMT_PEM,
					 GNUTLS_X509_CRT_LIST_IMPORT_FAIL_IF_EXCEED);
	erase_secret(pem.data, pem.size); /* The file may hold the key too. */
	free(pem.data);
	if (rc <= 0)
		return problem_set(p, DTSS_E_INVALID, "--tls-cert %s: expected 1 to %d certificates in PEM format",
				   path, CHAIN_MAX);
	c->chain_len = len;
	return 0;
}

/* The group may read it, as with Debian's group ssl-cert and with systemd credentials. */
static int check_mode(const char *path, struct problem *p)
{
	struct stat st;

	if (stat(path, &st) != 0 || !(st.st_mode & (S_IWGRP | S_IROTH | S_IWOTH)))
		return 0;
	return problem_set(p, DTSS_E_INVALID,
			   "--tls-key %s has mode %03o, so other users can %s it; run chmod 600 on it", path,
			   (unsigned)st.st_mode & 0777, st.st_mode & S_IROTH ? "read" : "write");
}

static int load_key(struct credentials *c, const struct credential_files *files, struct problem *p)
{
	gnutls_x509_privkey_t key = NULL;
	gnutls_datum_t pem = { 0 };
	int rc = read_pem("--tls-key", files->key, &pem, p);

	if (rc != 0)
		return rc;
	if (gnutls_x509_privkey_init(&key) != 0 ||
	    gnutls_x509_privkey_import2(key, &pem, GNUTLS_X509_FMT_PEM, NULL, 0) != 0)
		rc = problem_set(p, DTSS_E_INVALID,
				 "--tls-key %s: expected a private key in PEM format, without a passphrase",
				 files->key);
	else if ((rc = gnutls_certificate_set_x509_key(c->all, c->chain, (int)c->chain_len, key)) ==
		 GNUTLS_E_CERTIFICATE_KEY_MISMATCH)
		rc = problem_set(p, DTSS_E_INVALID, "--tls-key %s is not the key of the first certificate in %s",
				 files->key, files->cert);
	else if (rc != 0)
		rc = problem_set(p, DTSS_E_INVALID, "cannot use --tls-cert %s with --tls-key %s: %s", files->cert,
				 files->key, gnutls_strerror(rc));
	gnutls_x509_privkey_deinit(key);
	erase_secret(pem.data, pem.size);
	free(pem.data);
	return rc != 0 ? rc : check_mode(files->key, p);
}

static int load_client_ca(struct credentials *c, const char *path, struct problem *p)
{
	gnutls_datum_t pem = { 0 };
	int rc = read_pem("--tls-client-ca", path, &pem, p);

	if (rc != 0)
		return rc;
	c->asks_clients = gnutls_certificate_set_x509_trust_mem(c->all, &pem, GNUTLS_X509_FMT_PEM) > 0;
	free(pem.data);
	if (!c->asks_clients)
		return problem_set(p, DTSS_E_INVALID, "--tls-client-ca %s: expected CA certificates in PEM format",
				   path);
	return 0;
}

int credentials_load(struct credentials **ret, const struct credential_files *files, struct problem *p)
{
	struct credentials *c = calloc(1, sizeof *c);

	if (!c || gnutls_certificate_allocate_credentials(&c->all) != 0) {
		free(c);
		return problem_set(p, DTSS_E_NOMEM, "out of memory");
	}
	c->references = 1;
	if (load_chain(c, files->cert, p) != 0 || load_key(c, files, p) != 0 ||
	    (files->client_ca && load_client_ca(c, files->client_ca, p) != 0)) {
		credentials_release(c);
		return p->code;
	}
	*ret = c;
	return 0;
}

int64_t credentials_expiry(const struct credentials *c)
{
	int64_t earliest = PRINTABLE_S;

	for (unsigned i = 0; i < c->chain_len; i++) {
		int64_t expiry = gnutls_x509_crt_get_expiration_time(c->chain[i]);

		earliest = expiry >= 0 && expiry < earliest ? expiry : earliest;
	}
	return earliest;
}

int64_t credentials_ca_expiry(const struct credentials *c, const char *file)
{
	gnutls_x509_trust_list_t cas = NULL;
	gnutls_x509_crt_t ca;
	const int is_found = file && gnutls_x509_trust_list_init(&cas, 0) == 0 &&
			     gnutls_x509_trust_list_add_trust_file(cas, file, NULL, GNUTLS_X509_FMT_PEM, 0, 0) > 0 &&
			     gnutls_x509_trust_list_get_issuer(cas, c->chain[c->chain_len - 1], &ca, 0) == 0;
	const int64_t expiry = is_found ? gnutls_x509_crt_get_expiration_time(ca) : INT64_MAX;

	gnutls_x509_trust_list_deinit(cas, 1);
	return expiry;
}

int credentials_check_period(const struct credentials *c, const char *file, struct problem *p)
{
	int64_t now = time(NULL), start = gnutls_x509_crt_get_activation_time(c->chain[0]), end = credentials_expiry(c);
	char when[RFC3339_LEN];

	if (now >= start && now <= end)
		return 0;
	rfc3339_format(when, (now > end || start > PRINTABLE_S ? end : start) * NS_PER_S, 0);
	if (now > end)
		return problem_set(p, DTSS_E_INVALID, "--tls-cert %s expired at %s; renew it", file, when);
	return problem_set(p, DTSS_E_INVALID, "--tls-cert %s is not valid before %s; check the clock", file, when);
}

int credentials_cover(const struct credentials *c, const char *host)
{
	const char *bare = host + (host[0] == '[');
	char name[DTSS_MEMBER_URL_MAX + 1];

	snprintf(name, sizeof name, "%.*s", (int)strcspn(bare, "]"), bare);
	return gnutls_x509_crt_check_hostname(c->chain[0], name) != 0;
}

struct credentials *credentials_attach(struct credentials *c, void *session)
{
	if (gnutls_credentials_set(session, GNUTLS_CRD_CERTIFICATE, c->all) != 0)
		return NULL;
	if (c->asks_clients) {
		gnutls_certificate_server_set_request(session, GNUTLS_CERT_REQUEST);
		/* Given a list of CAs, some clients silently withhold a certificate of another CA. */
		gnutls_certificate_send_x509_rdn_sequence(session, 1);
	}
	c->references++;
	return c;
}

void credentials_release(struct credentials *c)
{
	if (!c || --c->references > 0)
		return;
	for (unsigned i = 0; i < c->chain_len; i++)
		gnutls_x509_crt_deinit(c->chain[i]);
	gnutls_certificate_free_credentials(c->all);
	free(c);
}

/* GnuTLS returns a name that contains a NUL or has an unknown encoding as '#' and hexadecimal digits. */
static int read_subject(const gnutls_datum_t *der, char subject[CREDENTIALS_SUBJECT_MAX + 1])
{
	size_t len = CREDENTIALS_SUBJECT_MAX + 1, none = 0;
	gnutls_x509_crt_t cert;
	int good;

	if (gnutls_x509_crt_init(&cert) != 0)
		return -1;
	good = gnutls_x509_crt_import(cert, der, GNUTLS_X509_FMT_DER) == 0 &&
	       gnutls_x509_crt_get_dn_by_oid(cert, GNUTLS_OID_X520_COMMON_NAME, 0, 0, subject, &len) == 0 && len > 0 &&
	       strlen(subject) == len &&
	       gnutls_x509_crt_get_dn_by_oid(cert, GNUTLS_OID_X520_COMMON_NAME, 1, 0, NULL, &none) ==
		       GNUTLS_E_REQUESTED_DATA_NOT_AVAILABLE;
	gnutls_x509_crt_deinit(cert);
	return good ? 0 : -1;
}

static const char *reject(gnutls_session_t session, gnutls_alert_description_t alert, const char *reason)
{
	(void)gnutls_alert_send(session, GNUTLS_AL_FATAL, alert); /* The connection is closed in any case. */
	return reason;
}

const char *credentials_verify_client(void *session, char subject[CREDENTIALS_SUBJECT_MAX + 1])
{
	gnutls_typed_vdata_st purpose = { GNUTLS_DT_KEY_PURPOSE_OID, (unsigned char *)GNUTLS_KP_TLS_WWW_CLIENT, 0 };
	unsigned count = 0, status = 0;
	const gnutls_datum_t *chain = gnutls_certificate_get_peers(session, &count);

	subject[0] = '\0';
	if (!chain || count == 0)
		return NULL;
	if (gnutls_certificate_verify_peers(session, &purpose, 1, &status) != 0)
		return reject(session, GNUTLS_A_BAD_CERTIFICATE, "the client certificate cannot be parsed");
	if (status & (GNUTLS_CERT_SIGNER_NOT_FOUND | GNUTLS_CERT_SIGNER_NOT_CA | GNUTLS_CERT_SIGNATURE_FAILURE))
		return reject(session, GNUTLS_A_UNKNOWN_CA,
			      "the client certificate was not issued by a CA in --tls-client-ca");
	if (status & (GNUTLS_CERT_EXPIRED | GNUTLS_CERT_NOT_ACTIVATED))
		return reject(session, GNUTLS_A_CERTIFICATE_EXPIRED,
			      "the client certificate has expired or is not valid yet");
	if (status & GNUTLS_CERT_PURPOSE_MISMATCH)
		return reject(session, GNUTLS_A_UNSUPPORTED_CERTIFICATE,
			      "the extended key usage of the client certificate lacks clientAuth");
	if (status != 0)
		return reject(session, GNUTLS_A_BAD_CERTIFICATE,
			      "the client certificate uses a weak algorithm or violates a constraint of its CA");
	if (read_subject(&chain[0], subject) == 0)
		return NULL;
	subject[0] = '\0';
	return reject(session, GNUTLS_A_BAD_CERTIFICATE,
		      "the subject of the client certificate must have exactly one common name (CN)");
}
#endif
