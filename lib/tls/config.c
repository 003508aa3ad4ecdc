/* SPDX-License-Identifier: MIT */
#include <curl/curl.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "tls/config.h"
#include <dtss/error.h>

/* The certificate files of a client, and the libcurl options that enforce verification. */

static const char *tls_file(const char *given, const char *variable)
{
	const char *path = given != NULL ? given : getenv(variable);

	return path != NULL && path[0] != '\0' ? path : NULL;
}

void tls_config_defaults(struct dtss_tls_config *cfg)
{
	cfg->ca = tls_file(cfg->ca, "DTSS_CA");
	cfg->cert = tls_file(cfg->cert, "DTSS_CLIENT_CERT");
	cfg->key = tls_file(cfg->key, "DTSS_CLIENT_KEY");
}

/* libcurl reads the file again for each connection, so a pipe would work only once. */
static int tls_check_file(const char *what, const char *path, char *message, size_t cap)
{
	struct stat st;

	if (path == NULL)
		return 0;
	if (stat(path, &st) != 0 || access(path, R_OK) != 0)
		(void)snprintf(message, cap, "cannot read the %s file %s: %s", what, path, strerror(errno));
	else if (!S_ISREG(st.st_mode))
		(void)snprintf(message, cap, "cannot read the %s file %s: it is not a regular file", what, path);
	else
		return 0;
	return DTSS_E_INVALID;
}

int tls_config_check(const struct dtss_tls_config *cfg, char *message, size_t cap)
{
	if (cfg->key != NULL && cfg->cert == NULL) {
		(void)snprintf(message, cap, "the client key %s needs a client certificate; specify both", cfg->key);
		return DTSS_E_INVALID;
	}
	if (tls_check_file("CA", cfg->ca, message, cap) < 0 ||
	    tls_check_file("client certificate", cfg->cert, message, cap) < 0)
		return DTSS_E_INVALID;
	return tls_check_file("client key", cfg->key, message, cap);
}

int dtss_tls_resolve(struct dtss_tls_config *cfg, char *message, size_t message_cap)
{
	tls_config_defaults(cfg);
	return tls_config_check(cfg, message, message_cap);
}

/* The curl program reads these variables, but libcurl does not. */
static CURLcode tls_trust_system(CURL *easy)
{
	const char *file = tls_file(tls_file(NULL, "CURL_CA_BUNDLE"), "SSL_CERT_FILE");
	const char *dir = tls_file(NULL, "SSL_CERT_DIR");
	CURLcode rc = file != NULL ? curl_easy_setopt(easy, CURLOPT_CAINFO, file) : CURLE_OK;

	if (rc == CURLE_OK && dir != NULL)
		rc = curl_easy_setopt(easy, CURLOPT_CAPATH, dir);
	return rc == CURLE_NOT_BUILT_IN || rc == CURLE_UNKNOWN_OPTION ? CURLE_OK : rc; /* Plain HTTP must still work. */
}

/* libcurl would also trust its built-in directory, and would cache the file for a day. Not every build has these options. */
static CURLcode tls_trust_only(CURL *easy, const char *ca)
{
	(void)curl_easy_setopt(easy, CURLOPT_CAPATH, NULL);
#if LIBCURL_VERSION_NUM >= 0x075700
	(void)curl_easy_setopt(easy, CURLOPT_CA_CACHE_TIMEOUT, 0L);
#endif
	return curl_easy_setopt(easy, CURLOPT_CAINFO, ca);
}

int dtss_tls_curl(void *easy, const struct dtss_tls_config *cfg)
{
	CURLcode rc = cfg->ca != NULL ? tls_trust_only(easy, cfg->ca) : tls_trust_system(easy);

	/* These fail only in a libcurl without TLS, which cannot connect to an https URL at all. */
	(void)curl_easy_setopt(easy, CURLOPT_SSL_VERIFYPEER, 1L);
	(void)curl_easy_setopt(easy, CURLOPT_SSL_VERIFYHOST, 2L);
	(void)curl_easy_setopt(easy, CURLOPT_SSLVERSION, (long)CURL_SSLVERSION_TLSv1_2);
	if (rc == CURLE_OK && cfg->cert != NULL)
		rc = curl_easy_setopt(easy, CURLOPT_SSLCERT, cfg->cert);
	if (rc == CURLE_OK && cfg->key != NULL)
		rc = curl_easy_setopt(easy, CURLOPT_SSLKEY, cfg->key);
	if (rc == CURLE_OK && cfg->cert != NULL) /* OpenSSL would prompt for the password of an encrypted key. */
		rc = curl_easy_setopt(easy, CURLOPT_KEYPASSWD, "");
	return rc == CURLE_OK ? 0 : rc == CURLE_OUT_OF_MEMORY ? DTSS_E_NOMEM : DTSS_E_UNSUPPORTED;
}
