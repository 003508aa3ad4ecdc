/* SPDX-License-Identifier: MIT */
#ifndef COMMON_CURL_HTTP_H
#define COMMON_CURL_HTTP_H

#include <curl/curl.h>

/* An address with another scheme, such as file:, is refused. The option that names schemes came with libcurl 7.85. */
static inline CURLcode curl_http_only(CURL *easy)
{
#if LIBCURL_VERSION_NUM >= 0x075500
	return curl_easy_setopt(easy, CURLOPT_PROTOCOLS_STR, "http,https");
#else
	return curl_easy_setopt(easy, CURLOPT_PROTOCOLS, (long)(CURLPROTO_HTTP | CURLPROTO_HTTPS));
#endif
}

#endif
