/* SPDX-License-Identifier: MIT */
#include "dtssd/http/server.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "common/nearest.h"
#include "dtssd/http/standby.h"
#include "dtssd/lists/listing.h"
#include "dtssd/auth/api_session.h"
#include "dtssd/auth/caller.h"
#include "dtssd/auth/origin.h"
#include "dtssd/auth/session.h"
#include "dtssd/http/cell_headers.h"
#include "dtssd/cells/peer.h"
#include "dtssd/files/api_files.h"
#include "dtssd/link/identity.h"
#include "dtssd/ui/assets.h"

/* ---- who asks, and whom ---- */

static void reply_unknown(struct exchange *x)
{
	if (x->route && standby_refuses(x))
		return;
	reply_error(x, DTSS_E_AGAIN, "cannot check the credentials, because the store is not loaded; try again later");
}

/* Returns 1 after it has replied. Otherwise x->caller and x->principal are set. */
int admit_refuses_caller(struct exchange *x, const char *method)
{
	enum auth_verdict verdict = auth_request(x);
	unsigned status = MHD_HTTP_FORBIDDEN;
	struct problem p = { 0 };

	if (verdict == AUTH_UNKNOWN)
		reply_unknown(x);
	else if (verdict == AUTH_INVALID)
		auth_reject(x);
	if (verdict != AUTH_VALID)
		return 1;
	if (x->caller->kind == CALLER_UNRESTRICTED && x->peer->refused) {
		(reply_is_v1(x) ? users_refuse_v1 : users_refuse)(x->server->users, x->peer->user, &p);
	} else if (x->caller->proof == PROOF_BEARER) { /* A browser never adds that by itself. */
		return 0;
	} else {
		status = origin_check(x, method, &p);
		if (!status && x->caller->kind != CALLER_CERTIFICATE)
			status = origin_check_host(x, &p);
	}
	if (!status)
		return 0;
	reply_status(x, status, &p);
	if (!x->peer->refused || !users_gave_up(x->peer->fd, x->peer->user))
		incidents_denied(x, p.sentence);
	return 1;
}

/* ---- the query ---- */

/* Refuses an unknown parameter, and a second value for any but a list. */
static enum MHD_Result admit_parameter(void *cls, enum MHD_ValueKind kind, const char *key, const char *value)
{
	struct exchange *x = cls;
	const struct json_shape *query = x->route->query;
	struct nearest near = { key, NULL, 0 };
	struct problem p;

	(void)kind;
	if (strcmp(key, SESSION_LINK_PARAMETER) == 0) /* It is a credential, which any route accepts. */
		return MHD_YES;
	for (size_t i = 0; query && i < query->count; i++) {
		nearest_try(&near, query->fields[i].name);
		if (strcmp(query->fields[i].name, key) != 0)
			continue;
		if (exchange_parameter(x, key) == value || listing_repeats(&query->fields[i]))
			return MHD_YES;
		reply_field(x, DTSS_E_INVALID, key, "one value");
		return MHD_NO;
	}
	if (near.best)
		problem_set(&p, DTSS_E_INVALID, "unknown parameter \"%s\" (did you mean \"%s\"?)", key, near.best);
	else
		problem_set(&p, DTSS_E_INVALID, "unknown parameter \"%s\"", key);
	p.reason = DTSS_REASON_UNKNOWN_PARAMETER;
	snprintf(p.field, sizeof p.field, "%s", key);
	reply_problem(x, &p);
	return MHD_NO;
}

/* ---- the whole head ---- */

void admit_route(struct exchange *x)
{
	if (!standby_refuses(x) && !rule_refuses(x, x->route->rule) && !(x->route->flags & ROUTE_V1) &&
	    !identity_refuses(x) && !cell_headers_refuse(x) && (!(x->route->flags & ROUTE_ONCE) || once_admit(x) == 0))
		exchange_each(x, MHD_GET_ARGUMENT_KIND, admit_parameter, x);
	if (!x->status && x->route->flags & ROUTE_FILES)
		api_files_admit(x);
}

void admit(struct exchange *x, const char *method, const char *version)
{
	const char *length = exchange_header(x, MHD_HTTP_HEADER_CONTENT_LENGTH);
	struct problem p = { 0 };
	char allow[64];

	if (!x->flaw.status)
		x->flaw = framing_of_head(x->connection, method, version);
	if (x->flaw.status) {
		problem_set(&p, DTSS_E_INVALID, "%s", x->flaw.why);
		reply_status(x, x->flaw.status, &p);
		return;
	}
	if (origin_preflight(x, method) || assets_serve(x, method))
		return;
	x->route = route_find(method, x->path, &x->segment, allow, sizeof allow);
	if (x->route && x->route->handle == api_link && cell_peer_claimed(x)) {
		cell_peer_admit(x);
		return;
	}
	if (!(x->route && (x->route->flags & ROUTE_OPEN)) && admit_refuses_caller(x, method))
		return;
	if (x->route && x->route->handle == api_sign_in && api_sign_in_refuses(x))
		return;
	if (!x->route && allow[0]) {
		problem_set(&p, DTSS_E_UNSUPPORTED, "%s is not allowed here: expected %s", method, allow);
		reply_status(x, MHD_HTTP_METHOD_NOT_ALLOWED, &p);
		MHD_add_response_header(x->response, MHD_HTTP_HEADER_ALLOW, allow);
	} else if (!x->route) {
		reply_because(x, DTSS_E_NOT_FOUND, DTSS_REASON_UNKNOWN_PATH,
			      "there is no path %s; /api/v2/openapi.json lists them", x->path);
	} else if (length && strtoull(length, NULL, 10) > HTTP_BODY_MAX) {
		problem_set(&p, DTSS_E_TOO_BIG, "the body is too long: expected at most %d bytes", HTTP_BODY_MAX);
		reply_status(x, MHD_HTTP_CONTENT_TOO_LARGE, &p);
	} else {
		admit_route(x);
	}
}
