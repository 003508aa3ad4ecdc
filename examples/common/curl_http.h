/* SPDX-License-Identifier: MIT */
#ifndef COMMON_CURL_HTTP_H
#define COMMON_CURL_HTTP_H

#include <curl/curl.h>
#include <stdlib.h>

/* An address with another scheme, such as file:, is refused. The option that names schemes came with libcurl 7.85. */
static inline CURLcode curl_http_only(CURL *easy)
{
#if LIBCURL_VERSION_NUM >= 0x075500
	return curl_easy_setopt(easy, CURLOPT_PROTOCOLS_STR, "http,https");
#else
	return curl_easy_setopt(easy, CURLOPT_PROTOCOLS, (long)(CURLPROTO_HTTP | CURLPROTO_HTTPS));
#endif
}

/* The curl program reads these variables, but libcurl does not. */
static inline CURLcode curl_http_trust(CURL *easy)
{
	const char *file = getenv("CURL_CA_BUNDLE"), *dir = getenv("SSL_CERT_DIR");
	CURLcode rc = CURLE_OK;

	if (!file || !file[0])
		file = getenv("SSL_CERT_FILE");
	if (file && file[0])
		rc = curl_easy_setopt(easy, CURLOPT_CAINFO, file);
	if (rc == CURLE_OK && dir && dir[0])
		rc = curl_easy_setopt(easy, CURLOPT_CAPATH, dir);
	return rc == CURLE_NOT_BUILT_IN || rc == CURLE_UNKNOWN_OPTION ? CURLE_OK : rc; /* Plain HTTP must still work. */
}

#endif
