/* SPDX-License-Identifier: MIT */
#include "dtssd/auth/origin.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <sys/socket.h>
#include "common/os/unix_peer.h"
#include "dtssd/http/server.h"
#include "dtssd/http/tls.h"
#include "dtssd/member/membership.h"

static int equals(const char *text, const char *expected)
{
	return text && expected && strcasecmp(text, expected) == 0;
}

/* The scheme is not compared, because a proxy may have ended TLS. */
static int origin_is_host(const char *origin, const char *host)
{
	const char *scheme_end = strstr(origin, "://");

	return scheme_end && equals(scheme_end + strlen("://"), host);
}

/*
 * Browsers send Sec-Fetch-Site to HTTPS and loopback addresses, and it stays true when a proxy rewrites Host. Elsewhere they
 * send Origin with every request that can change something, or whose response another origin could read.
 */
unsigned origin_check(const struct exchange *x, const char *method, struct problem *p)
{
	const char *site = exchange_header(x, "Sec-Fetch-Site"), *origin = exchange_header(x, MHD_HTTP_HEADER_ORIGIN);
	const char *host = exchange_header(x, MHD_HTTP_HEADER_HOST);
	int follows_link = equals(method, "GET") && !origin && equals(exchange_header(x, "Sec-Fetch-Dest"), "document");

	if (site ? equals(site, "same-origin") || equals(site, "none") || follows_link :
		   !origin || origin_is_host(origin, host))
		return 0;
	if (site)
		problem_set(p, DTSS_E_INVALID, "a web page of another origin needs a bearer token");
	else
		problem_set(p, DTSS_E_INVALID,
			    "a web page of another origin needs a bearer token: Origin \"%.64s\" does not match Host "
			    "\"%.64s\"; a proxy must pass Host on unchanged",
			    origin, host ? host : "");
	return MHD_HTTP_FORBIDDEN;
}

/* Returns 1 if the name is in the list, which is separated by commas or spaces. */
static int names_have(const char *names, const char *name, size_t len)
{
	for (size_t n; *names; names += n) {
		names += strspn(names, ", \t");
		n = strcspn(names, ", \t");
		if (n == len && strncasecmp(names, name, len) == 0)
			return 1;
	}
	return 0;
}

static int is_allowed_origin(const struct exchange *x)
{
	const char *origin = exchange_header(x, MHD_HTTP_HEADER_ORIGIN);

	return origin && origin[0] && x->server->origins && names_have(x->server->origins, origin, strlen(origin));
}

int origin_preflight(struct exchange *x, const char *method)
{
	const char *origin = exchange_header(x, MHD_HTTP_HEADER_ORIGIN),
		   *asked = exchange_header(x, "Access-Control-Request-Headers");
	struct problem p = { 0 };

	if (strcmp(method, "OPTIONS") != 0 || !origin || !exchange_header(x, "Access-Control-Request-Method"))
		return 0;
	if (!is_allowed_origin(x)) {
		problem_set(&p, DTSS_E_DENIED, "Origin \"%.64s\" is not in the setting \"origins\" of dtssd.conf",
			    origin);
		reply_status(x, MHD_HTTP_FORBIDDEN, &p);
		return 1;
	}
	reply_bytes(x, MHD_HTTP_NO_CONTENT, "", 0);
	MHD_add_response_header(x->response, "Access-Control-Allow-Methods", "GET, HEAD, POST");
	MHD_add_response_header(x->response, "Access-Control-Allow-Headers", asked ? asked : "Authorization");
	MHD_add_response_header(x->response, "Access-Control-Max-Age", "600");
	return 1;
}

void origin_report(struct exchange *x)
{
	if (x->server->origins)
		MHD_add_response_header(x->response, MHD_HTTP_HEADER_VARY, MHD_HTTP_HEADER_ORIGIN);
	if (!is_allowed_origin(x))
		return;
	MHD_add_response_header(x->response, "Access-Control-Allow-Origin", exchange_header(x, MHD_HTTP_HEADER_ORIGIN));
	MHD_add_response_header(x->response, "Access-Control-Expose-Headers", "*");
}

static int is_in_certificate(const struct exchange *x, const char *host, size_t len)
{
	char name[256];

	return x->peer->tls && snprintf(name, sizeof name, "%.*s", (int)len, host) < (int)sizeof name &&
	       tls_covers(x->server->tls, name);
}

/* Programs connect to the file socket from an unnamed socket, and the relay of "dtss ui" from a named one. */
static int is_local_program(const struct exchange *x)
{
	return x->peer->near && unix_peer_is_unnamed(x->peer->fd);
}

static int is_own_name(const struct exchange *x, const char *host, size_t len)
{
	const struct server *s = x->server;

	if (names_have("localhost", host, len))
		return 1;
	if (s->hosts && names_have(s->hosts, host, len))
		return 1;
	if (s->membership && names_have(s->membership->advertise.host, host, len))
		return 1;
	return is_in_certificate(x, host, len);
}

/* A page could point its own host name at this scheduler (DNS rebinding), and would then have the same origin. */
unsigned origin_check_host(const struct exchange *x, struct problem *p)
{
	const struct server *s = x->server;
	const char *host = exchange_header(x, MHD_HTTP_HEADER_HOST);
	size_t len = host ? strcspn(host, ":") : 0;

	if (!host || host[0] == '[' || (len > 0 && strspn(host, "0123456789.") == len))
		return 0;
	if (s->token->text[0] && is_local_program(x)) /* It needs the token, and is not a browser. */
		return 0;
	if (is_own_name(x, host, len))
		return 0;
	problem_set(p, DTSS_E_INVALID,
		    "Host: expected an IP address, localhost, or a name that is listed in the setting "
		    "\"hosts\" of dtssd.conf");
	return MHD_HTTP_MISDIRECTED_REQUEST;
}
