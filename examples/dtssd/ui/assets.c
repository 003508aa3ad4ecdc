/* SPDX-License-Identifier: MIT */
#include "dtssd/ui/assets.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "dtssd/http/server.h"
#include "dtssd/member/membership.h"

#define PREFIX "/ui/"

static const char *const headers[][2] = {
	{ "Content-Security-Policy",
	  "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; "
	  "worker-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; "
	  "require-trusted-types-for 'script'; trusted-types dtss-worker" },
	{ "Cross-Origin-Resource-Policy", "same-origin" },
	{ "Referrer-Policy", "same-origin" }, /* With no-referrer, browsers may send "Origin: null". */
	{ "X-Frame-Options", "DENY" },
	{ "Cache-Control", "no-cache" }, /* Browsers revalidate, so an upgrade never mixes old and new files. */
};

static struct MHD_Response *reply_static(struct exchange *x, unsigned status, const char *bytes, size_t len)
{
	struct MHD_Response *response = MHD_create_response_from_buffer(len, (void *)bytes, MHD_RESPMEM_PERSISTENT);

	if (!response)
		abort(); /* as in reply_text() */
	for (size_t i = 0; i < sizeof headers / sizeof headers[0]; i++)
		MHD_add_response_header(response, headers[i][0], headers[i][1]);
	reply_response(x, status, response);
	return response;
}

static void redirect(struct exchange *x, const char *base)
{
	char location[DTSS_MEMBER_URL_MAX + 2];

	snprintf(location, sizeof location, "%s/", base);
	MHD_add_response_header(reply_static(x, MHD_HTTP_TEMPORARY_REDIRECT, "", 0), MHD_HTTP_HEADER_LOCATION,
				location);
}

/* If-None-Match is a list, and a proxy that compresses puts W/ before the tag. A 304 response is sent without its body. */
static void reply_asset(struct exchange *x, const char *name)
{
	const char *cached = exchange_header(x, MHD_HTTP_HEADER_IF_NONE_MATCH);
	const struct asset *a = assets;

	while (a->name && strcmp(a->name, name) != 0)
		a++;
	if (!a->name) {
		reply_error(x, DTSS_E_NOT_FOUND, "the web UI has no file %s; its start page is /", x->path);
		return;
	}
	reply_static(x,
		     cached && (strstr(cached, a->etag) || strcmp(cached, "*") == 0) ? MHD_HTTP_NOT_MODIFIED :
										       MHD_HTTP_OK,
		     a->bytes, a->len);
	MHD_add_response_header(x->response, MHD_HTTP_HEADER_CONTENT_TYPE, a->type);
	MHD_add_response_header(x->response, MHD_HTTP_HEADER_ETAG, a->etag);
}

int assets_serve(struct exchange *x, const char *method)
{
	const struct server *s = x->server;
	int start = strcmp(x->path, "/") == 0, bare = strcmp(x->path, "/ui") == 0;
	const char *name = strncmp(x->path, PREFIX, strlen(PREFIX)) == 0 ? x->path + strlen(PREFIX) : NULL;
	struct problem p = { 0 };

	if (!start && !bare && !name)
		return 0;
	if (strcmp(method, "GET") != 0 && strcmp(method, "HEAD") != 0) {
		problem_set(&p, DTSS_E_UNSUPPORTED, "%s is not allowed here: expected GET, HEAD", method);
		reply_status(x, MHD_HTTP_METHOD_NOT_ALLOWED, &p);
		MHD_add_response_header(x->response, MHD_HTTP_HEADER_ALLOW, "GET, HEAD");
	} else if (start && s->standby && s->membership->leader_url[0]) {
		redirect(x, s->membership->leader_url); /* The page can use only the API of its own origin. */
	} else if (start) {
		reply_asset(x, "index.html");
	} else if (bare || !name[0] || strcmp(name, "index.html") == 0) {
		redirect(x, bare ? "." : ".."); /* A relative location keeps a proxy's sub-path. */
	} else {
		reply_asset(x, name);
	}
	return 1;
}
