/* SPDX-License-Identifier: MIT */
#include "dtss/cluster/certificate.h"

#include <arpa/inet.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include "common/os/libc.h"

void certificate_free(struct certificate *c)
{
	if (c->key)
		erase_secret(c->key, strlen(c->key));
	free(c->key);
	free(c->cert);
	*c = (struct certificate){ 0 };
}

#ifdef WITH_GNUTLS
#include <gnutls/crypto.h>
#include <gnutls/x509.h>

#define SERIAL_BYTES 16
#define KEY_ID_MAX 64

/* The functions of this file return 0 or a GnuTLS error. */
struct pair {
	gnutls_x509_crt_t cert;
	gnutls_x509_privkey_t key;
};

static int pair_init(struct pair *pair)
{
	int rc = gnutls_x509_crt_init(&pair->cert);

	return rc ? rc : gnutls_x509_privkey_init(&pair->key);
}

static void pair_fini(struct pair *pair)
{
	gnutls_x509_crt_deinit(pair->cert);
	gnutls_x509_privkey_deinit(pair->key);
}

/* Importing a pair into credentials is how GnuTLS checks that the key belongs to the certificate. */
static int pair_import(struct pair *pair, const struct certificate *pem)
{
	const gnutls_datum_t cert = { (unsigned char *)pem->cert, (unsigned)strlen(pem->cert) };
	const gnutls_datum_t key = { (unsigned char *)pem->key, (unsigned)strlen(pem->key) };
	gnutls_certificate_credentials_t both;
	int rc = pair_init(pair);

	rc = rc ? rc : gnutls_x509_crt_import(pair->cert, &cert, GNUTLS_X509_FMT_PEM);
	rc = rc ? rc : gnutls_x509_privkey_import2(pair->key, &key, GNUTLS_X509_FMT_PEM, NULL, 0);
	rc = rc ? rc : gnutls_certificate_allocate_credentials(&both);
	if (rc)
		return rc;
	rc = gnutls_certificate_set_x509_key(both, &pair->cert, 1, pair->key);
	gnutls_certificate_free_credentials(both);
	return rc;
}

static int take_text(char **ret, gnutls_datum_t *pem)
{
	*ret = strndup((const char *)pem->data, pem->size);
	erase_secret(pem->data, pem->size);
	gnutls_free(pem->data);
	return *ret ? 0 : GNUTLS_E_MEMORY_ERROR;
}

static int pair_export(const struct pair *pair, struct certificate *ret)
{
	gnutls_datum_t pem;
	int rc = gnutls_x509_crt_export2(pair->cert, GNUTLS_X509_FMT_PEM, &pem);

	ret->until_s = gnutls_x509_crt_get_expiration_time(pair->cert);
	rc = rc ? rc : take_text(&ret->cert, &pem);
	rc = rc ? rc : gnutls_x509_privkey_export2_pkcs8(pair->key, GNUTLS_X509_FMT_PEM, NULL, GNUTLS_PKCS_PLAIN, &pem);
	return rc ? rc : take_text(&ret->key, &pem);
}

static int add_name(gnutls_x509_crt_t cert, gnutls_x509_subject_alt_name_t type, const void *name, size_t len)
{
	return gnutls_x509_crt_set_subject_alt_name(cert, type, name, (unsigned)len, GNUTLS_FSAN_APPEND);
}

static int add_host(gnutls_x509_crt_t cert, const char *host)
{
	unsigned char address[sizeof(struct in6_addr)];

	if (inet_pton(AF_INET, host, address) == 1)
		return add_name(cert, GNUTLS_SAN_IPADDRESS, address, sizeof(struct in_addr));
	if (inet_pton(AF_INET6, host, address) == 1)
		return add_name(cert, GNUTLS_SAN_IPADDRESS, address, sizeof(struct in6_addr));
	return add_name(cert, GNUTLS_SAN_DNSNAME, host, strlen(host));
}

static int set_use(gnutls_x509_crt_t cert, const struct certificate_request *r)
{
	const char *purpose = r->use == CERTIFICATE_SERVER ? GNUTLS_KP_TLS_WWW_SERVER : GNUTLS_KP_TLS_WWW_CLIENT;
	int ca = r->use == CERTIFICATE_CA, rc = gnutls_x509_crt_set_basic_constraints(cert, (unsigned)ca, ca ? 0 : -1);

	if (ca)
		return rc ? rc : gnutls_x509_crt_set_key_usage(cert, GNUTLS_KEY_KEY_CERT_SIGN | GNUTLS_KEY_CRL_SIGN);
	rc = rc ? rc : gnutls_x509_crt_set_key_usage(cert, GNUTLS_KEY_DIGITAL_SIGNATURE);
	rc = rc ? rc : gnutls_x509_crt_set_key_purpose_oid(cert, purpose, 0);
	for (size_t i = 0; i < r->host_count && !rc; i++)
		rc = add_host(cert, r->hosts[i]);
	return rc;
}

/* Strict verifiers require both key identifiers. */
static int set_identifiers(gnutls_x509_crt_t cert, gnutls_x509_crt_t issuer)
{
	unsigned char serial[SERIAL_BYTES], id[KEY_ID_MAX];
	size_t len = sizeof id;
	int rc = gnutls_rnd(GNUTLS_RND_NONCE, serial, sizeof serial);

	serial[0] = (serial[0] & 0x7f) | 0x40; /* positive, and without a leading zero */
	rc = rc ? rc : gnutls_x509_crt_set_serial(cert, serial, sizeof serial);
	rc = rc ? rc : gnutls_x509_crt_get_key_id(cert, 0, id, &len);
	rc = rc ? rc : gnutls_x509_crt_set_subject_key_id(cert, id, len);
	len = sizeof id;
	if (rc || gnutls_x509_crt_get_subject_key_id(issuer, id, &len, NULL) != 0)
		return rc;
	return gnutls_x509_crt_set_authority_key_id(cert, id, len);
}

/* Takes the key and the hosts of a certificate that the CA has issued. */
static int inherit(struct pair *made, struct certificate *pem, const struct pair *ca)
{
	const unsigned at_any_time = GNUTLS_VERIFY_DISABLE_TIME_CHECKS | GNUTLS_VERIFY_DISABLE_TRUSTED_TIME_CHECKS;
	const char *const oid = GNUTLS_X509EXT_OID_SAN;
	gnutls_datum_t hosts = { 0 };
	unsigned flaws = 0, is_critical;
	struct pair old = { 0 };
	int rc = pair_import(&old, pem);

	rc = rc ? rc : gnutls_x509_crt_verify(old.cert, &ca->cert, 1, at_any_time, &flaws);
	rc = flaws ? GNUTLS_E_CERTIFICATE_VERIFICATION_ERROR : rc;
	rc = rc ? rc : gnutls_x509_privkey_cpy(made->key, old.key);
	rc = rc ? rc : gnutls_x509_crt_get_extension_by_oid2(old.cert, oid, 0, &hosts, &is_critical);
	rc = rc ? rc : gnutls_x509_crt_set_extension_by_oid(made->cert, oid, hosts.data, hosts.size, is_critical);
	pem->until_s = gnutls_x509_crt_get_expiration_time(old.cert);
	gnutls_free(hosts.data);
	pair_fini(&old);
	return rc;
}

static int issue(struct pair *made, const struct certificate_request *r, const struct pair *issuer)
{
	gnutls_x509_crt_t cert = made->cert;
	int64_t limit_s = issuer == made ? r->until_s : gnutls_x509_crt_get_expiration_time(issuer->cert);
	int64_t until_s = r->until_s < limit_s ? r->until_s : limit_s;
	/* A timer may renew while the clock is far ahead. The result must stay valid once the clock is corrected. */
	int64_t from_s = r->old ? gnutls_x509_crt_get_activation_time(issuer->cert) : r->from_s;
	const unsigned curve = GNUTLS_CURVE_TO_BITS(GNUTLS_ECC_CURVE_SECP256R1);
	int rc = r->old ? inherit(made, r->old, issuer) :
			  gnutls_x509_privkey_generate(made->key, GNUTLS_PK_ECDSA, curve, 0);

	if (rc)
		return rc;
	if (limit_s <= time(NULL))
		return GNUTLS_E_EXPIRED;
	rc = gnutls_x509_crt_set_version(cert, 3);
	rc = rc ? rc : gnutls_x509_crt_set_key(cert, made->key);
	rc = rc ? rc :
		  gnutls_x509_crt_set_dn_by_oid(cert, GNUTLS_OID_X520_COMMON_NAME, 0, r->name,
						(unsigned)strlen(r->name));
	rc = rc ? rc : gnutls_x509_crt_set_activation_time(cert, (time_t)from_s);
	rc = rc ? rc : gnutls_x509_crt_set_expiration_time(cert, (time_t)until_s);
	rc = rc ? rc : set_use(cert, r);
	rc = rc ? rc : set_identifiers(cert, issuer->cert);
	return rc ? rc : gnutls_x509_crt_sign2(cert, issuer->cert, issuer->key, GNUTLS_DIG_SHA256, 0);
}

int certificate_create(struct certificate *ret, const struct certificate_request *request,
		       const struct certificate *issuer, struct problem *p)
{
	struct pair made = { 0 }, ca = { 0 };
	const struct pair *signer = issuer ? &ca : &made;
	int rc = issuer ? pair_import(&ca, issuer) : 0, bad_issuer = rc != 0;

	*ret = (struct certificate){ 0 };
	rc = rc ? rc : pair_init(&made);
	rc = rc ? rc : issue(&made, request, signer);
	rc = rc ? rc : pair_export(&made, ret);
	pair_fini(&made);
	pair_fini(&ca);
	if (!rc)
		return 0;
	certificate_free(ret);
	if (rc == GNUTLS_E_CERTIFICATE_VERIFICATION_ERROR)
		return problem_set(p, DTSS_E_DENIED, "not renewing server.pem, which another CA has issued");
	if (rc == GNUTLS_E_EXPIRED)
		return problem_set(p, DTSS_E_INVALID, "the CA has expired; " REPLACE_CA_ADVICE);
	return problem_set(p, DTSS_E_INVALID, "cannot %s: %s",
			   bad_issuer ? "use the CA's certificate and key" : "create a certificate",
			   gnutls_strerror(rc));
}

int certificate_covers(const char *pem, const char *host)
{
	const gnutls_datum_t text = { (unsigned char *)pem, (unsigned)strlen(pem) };
	gnutls_x509_crt_t cert = NULL;
	int good = gnutls_x509_crt_init(&cert) == 0 && gnutls_x509_crt_import(cert, &text, GNUTLS_X509_FMT_PEM) == 0 &&
		   gnutls_x509_crt_check_hostname(cert, host);

	if (good && gnutls_x509_crt_get_expiration_time(cert) <= time(NULL))
		good = -1;
	gnutls_x509_crt_deinit(cert);
	return good;
}

/* Returns the number of certificates, which is 0 after an error. Free them with list_free(). */
static unsigned list_import(gnutls_x509_crt_t **ret_list, const char *pem)
{
	const gnutls_datum_t text = { (unsigned char *)pem, (unsigned)strlen(pem) };
	unsigned count = 0;

	if (gnutls_x509_crt_list_import2(ret_list, &count, &text, GNUTLS_X509_FMT_PEM, 0) == 0)
		return count;
	*ret_list = NULL;
	return 0;
}

static void list_free(gnutls_x509_crt_t *list, unsigned count)
{
	for (unsigned i = 0; i < count; i++)
		gnutls_x509_crt_deinit(list[i]);
	gnutls_free(list);
}

int certificate_is_signed_by(const char *pem, const char *ca_pem)
{
	const unsigned flags = GNUTLS_VERIFY_DISABLE_TIME_CHECKS | GNUTLS_VERIFY_DISABLE_TRUSTED_TIME_CHECKS;
	gnutls_x509_crt_t *chain, *cas;
	const unsigned chain_count = list_import(&chain, pem), ca_count = list_import(&cas, ca_pem);
	unsigned status = GNUTLS_CERT_INVALID;
	int rc = -1;

	if (chain_count > 0 && ca_count > 0)
		rc = gnutls_x509_crt_list_verify(chain, chain_count, cas, ca_count, NULL, 0, flags, &status);
	list_free(chain, chain_count);
	list_free(cas, ca_count);
	return rc == 0 && status == 0;
}
#else
int certificate_is_signed_by(const char *pem, const char *ca_pem)
{
	(void)pem;
	(void)ca_pem;
	return 0;
}

int certificate_covers(const char *pem, const char *host)
{
	(void)pem;
	(void)host;
	return 0;
}

int certificate_create(struct certificate *ret, const struct certificate_request *request,
		       const struct certificate *issuer, struct problem *p)
{
	(void)request;
	(void)issuer;
	*ret = (struct certificate){ 0 };
	return problem_set(p, DTSS_E_UNSUPPORTED,
			   "creating certificates needs GnuTLS; install libgnutls28-dev and build dtss again");
}
#endif
