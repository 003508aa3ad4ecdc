/* SPDX-License-Identifier: MIT */
#ifndef COMMON_CURL_STALE_H
#define COMMON_CURL_STALE_H

#include <curl/curl.h>
#include "common/clock.h"

/*
 * A NAT or a firewall that has forgotten one connection has usually forgotten all. libcurl cannot tell, and would try each
 * idle connection in turn, with a whole timeout for each.
 */

#define STALE_IDLE_S_MAX 118 /* libcurl's default for CURLOPT_MAXAGE_CONN */

/*
 * Keeps the next request of this handle off the connections that have been idle since stale_ms, a value of clock_ms().
 * With 0, it does nothing. Call it before each request, because the options depend on the time.
 */
static inline void curl_avoid_stale(CURL *easy, uint64_t stale_ms)
{
	/* libcurl compares whole seconds, and some releases take 0 for no limit. */
	const int64_t idle_s = (int64_t)((clock_ms() - stale_ms) / 1000) - 1;

	if (stale_ms == 0)
		return;
	(void)curl_easy_setopt(easy, CURLOPT_FRESH_CONNECT, (long)(idle_s < 1)); /* These cannot fail. */
	if (idle_s >= 1)
		(void)curl_easy_setopt(easy, CURLOPT_MAXAGE_CONN,
				       (long)(idle_s < STALE_IDLE_S_MAX ? idle_s : STALE_IDLE_S_MAX));
	/* An HTTP/2 connection to a proxy survives a timeout, and overlapping requests keep it from ever being idle. */
	(void)curl_easy_setopt(easy, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1);
}

#endif
