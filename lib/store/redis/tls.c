/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include "store/redis/redis.h"

#ifdef WITH_HIREDIS_SSL
#include <hiredis_ssl.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <dtss/tls.h>

/* OpenSSL is set up here, because the context that hiredis offers does not check the host name in the certificate. */

const int rd_has_tls = 1;

static int reject_file(const char *parameter, const char *path, char *problem)
{
	unsigned long code = ERR_peek_error();
	const char *reason = ERR_GET_LIB(code) == ERR_LIB_SYS ? strerror(ERR_GET_REASON(code)) :
								ERR_reason_error_string(code);

	(void)snprintf(problem, DTSS_STORE_PROBLEM_MAX, "cannot use %s=%s: %s; it must be a readable PEM file",
		       parameter, path, reason != NULL ? reason : "unknown error");
	ERR_clear_error();
	return DTSS_E_INVALID;
}

/* The default paths of a bundled OpenSSL are those of the distribution that built it, which this machine may lack. */
static int trust_system(SSL_CTX *context)
{
	const char *usual = dtss_system_ca_file();

	if (usual != NULL && getenv(X509_get_default_cert_file_env()) == NULL &&
	    access(X509_get_default_cert_file(), R_OK) != 0)
		(void)SSL_CTX_load_verify_locations(context, usual, NULL); /* The default directory may suffice. */
	return SSL_CTX_set_default_verify_paths(context);
}

int rd_tls_open(struct rd_log *log, char problem[DTSS_STORE_PROBLEM_MAX])
{
	const struct rd_url *url = &log->url;
	SSL_CTX *context = log->tls = SSL_CTX_new(TLS_client_method());

	if (context == NULL || !SSL_CTX_set_min_proto_version(context, TLS1_2_VERSION) ||
	    (url->ca_file == NULL && !trust_system(context))) {
		(void)snprintf(problem, DTSS_STORE_PROBLEM_MAX, "cannot initialize OpenSSL");
		return DTSS_E_NOMEM;
	}
	ERR_clear_error();
	SSL_CTX_set_verify(context, SSL_VERIFY_PEER, NULL);
	SSL_CTX_set_default_passwd_cb_userdata(context, ""); /* An encrypted key then fails without a prompt. */
	if (url->ca_file != NULL && !SSL_CTX_load_verify_locations(context, url->ca_file, NULL))
		return reject_file("ca_file", url->ca_file, problem);
	if (url->cert_file != NULL && !SSL_CTX_use_certificate_chain_file(context, url->cert_file))
		return reject_file("cert_file", url->cert_file, problem);
	if (url->key_file != NULL && (!SSL_CTX_use_PrivateKey_file(context, url->key_file, SSL_FILETYPE_PEM) ||
				      !SSL_CTX_check_private_key(context)))
		return reject_file("key_file", url->key_file, problem);
	return DTSS_OK;
}

void rd_tls_close(struct rd_log *log)
{
	SSL_CTX_free(log->tls);
}

/* hiredis owns the SSL object only after a successful handshake. */
int rd_tls_start(struct rd_conn *conn, const char *host)
{
	SSL *ssl = SSL_new(conn->log->tls);
	long verdict;

	if (ssl == NULL || (!X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(ssl), host) &&
			    (!SSL_set1_host(ssl, host) || !SSL_set_tlsext_host_name(ssl, host)))) {
		SSL_free(ssl);
		return rd_fail(conn, DTSS_E_NOMEM, "out of memory");
	}
	if (redisInitiateSSL(conn->context, ssl) == REDIS_OK)
		return DTSS_OK;
	verdict = SSL_get_verify_result(ssl);
	SSL_free(ssl);
	if (verdict != X509_V_OK)
		return rd_fail(conn, DTSS_E_INVALID,
			       "cannot verify the certificate of %s: %s; check the host and ca_file", conn->peer,
			       X509_verify_cert_error_string(verdict));
	return rd_fail(conn, DTSS_E_AGAIN, "the TLS handshake with %s failed; check that this port uses TLS (%s)",
		       conn->peer, conn->context->errstr);
}
#else
const int rd_has_tls = 0;

int rd_tls_open(struct rd_log *log, char problem[DTSS_STORE_PROBLEM_MAX])
{
	(void)log;
	(void)snprintf(
		problem, DTSS_STORE_PROBLEM_MAX,
		"rediss:// needs TLS, but this program was built with hiredis %d.%d without it; build again with "
		"hiredis_ssl 1.0 or later and libssl-dev, or use redis:// through a TLS tunnel such as stunnel",
		HIREDIS_MAJOR, HIREDIS_MINOR);
	return DTSS_E_UNSUPPORTED;
}

void rd_tls_close(struct rd_log *log)
{
	(void)log;
}

int rd_tls_start(struct rd_conn *conn, const char *host)
{
	(void)host;
	return rd_fail(conn, DTSS_E_UNSUPPORTED, "this program was built without TLS for Redis");
}
#endif
