/* SPDX-License-Identifier: MIT */
#include "dtssd/auth/api_session.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <dtss/session.h>
#include "common/os/libc.h"
#include "common/saved.h"
#include "common/token_secret.h"
#include "dtssd/auth/caller.h"
#include "dtssd/auth/origin.h"
#include "dtssd/auth/session.h"

#define SIGN_IN_BODY_MAX 4096
#define CODE_BYTES 16
#define CODE_LIFETIME_S 300
#define CODES_MAX 64
#define SIGN_OUT_CHECK_MS 10
#define SIGN_OUT_WAIT_S 20

/* Single-use codes exist only in memory. When there are too many, a new one replaces the oldest. */
struct sign_in_codes {
	struct sign_in_code {
		struct token code, token;
		uint64_t until_ns; /* 0: the entry is free */
		uid_t user;        /* the local user who asked for it; 0: root, or a client on another machine */
	} all[CODES_MAX];
	size_t next;
};

struct fields {
	const char *token, *code, *key, *link_key;
	uint32_t signed_in;
};

static const struct json_field request_fields[] = {
	{ JSON_MEMBER(struct fields, token), .kind = &kind_text, .about = "A bearer token" },
	{ JSON_MEMBER(struct fields, code), .kind = &kind_text, .about = "A single-use code, instead" },
};
const struct json_shape api_sign_in_request = { JSON_SHAPE("SignInRequest", request_fields, struct fields) };

static const struct json_field session_fields[] = {
	{ JSON_MEMBER(struct fields, signed_in), .kind = &kind_truth, .flags = JSON_THERE,
	  .about = "True if the client uses a session cookie" },
	{ JSON_MEMBER(struct fields, key), .kind = &kind_text,
	  .about = "After signing in: the value of the header " SESSION_KEY_HEADER ", which the cookie needs" },
	{ JSON_MEMBER(struct fields, link_key), .kind = &kind_text,
	  .about = "After signing in: the value of the parameter " SESSION_LINK_PARAMETER
		   ", which replaces that header in a GET" },
};
const struct json_shape api_session = { JSON_SHAPE("Session", session_fields, struct fields) };

static const struct json_field code_fields[] = {
	{ JSON_MEMBER(struct fields, code), .kind = &kind_text, .about = "Absent if the request used no token" },
};
const struct json_shape api_session_code = { JSON_SHAPE("SessionCode", code_fields, struct fields) };

static void reply_session(struct exchange *x, int signed_in)
{
	reply_object(x, MHD_HTTP_OK, &api_session, &(struct fields){ .signed_in = (uint32_t)signed_in });
}

static void reply_failure(struct exchange *x, int code)
{
	struct problem p = { 0 };

	if (code == DTSS_E_UNSUPPORTED)
		problem_set(&p, code, "signing in needs GnuTLS; install libgnutls28-dev and build dtssd again");
	else
		problem_set(&p, code, "cannot sign in: %s", dtss_strerror(code));
	reply_problem(x, &p);
}

static void reply_unauthorized(struct exchange *x, const char *reason)
{
	auth_reply_unauthorized(x, DTSS_REASON_INVALID_TOKEN, reason, reason);
}

/* ---- single-use codes ---- */

static uid_t local_user(const struct exchange *x)
{
	struct server *s = x->server;
	uid_t uid;

	if (x->peer->near || owners_find(s->users ? &s->users->owners : &s->auth->owners, x->peer->fd, &uid) != 0)
		return 0;
	return uid;
}

static int code_issue(struct exchange *x, const struct sign_in_code **ret_entry)
{
	struct auth *a = x->server->auth;
	uint8_t bytes[CODE_BYTES];
	struct sign_in_code *entry;
	struct problem p;

	if (!a || !token_secret_supported())
		return DTSS_E_UNSUPPORTED;
	if (!a->codes && !(a->codes = calloc(1, sizeof *a->codes)))
		return DTSS_E_NOMEM;
	if (token_secret_random(bytes, sizeof bytes) != 0)
		return DTSS_E_IO;
	*ret_entry = entry = &a->codes->all[a->codes->next++ % CODES_MAX];
	*entry = (struct sign_in_code){ .until_ns = x->server->now.mono_ns + CODE_LIFETIME_S * (uint64_t)NS_PER_S,
					.user = local_user(x) };
	text_hex(entry->code.text, bytes, sizeof bytes);
	return token_set(&entry->token, auth_bearer(x), &p);
}

/*
 * Returns NULL after it has replied.
 * compat 0.9: its dtss ui puts the code on the browser's command line, so other local users may not use a code.
 */
static struct sign_in_code *code_find(struct exchange *x, const char *code)
{
	struct sign_in_codes *codes = x->server->auth ? x->server->auth->codes : NULL;

	for (size_t i = 0; codes && i < CODES_MAX; i++) {
		struct sign_in_code *entry = &codes->all[i];
		uid_t user;

		if (x->server->now.mono_ns >= entry->until_ns || !token_equals(&entry->code, code))
			continue;
		user = local_user(x);
		if (!entry->user || !user || user == entry->user)
			return entry;
		reply_unauthorized(x, "the sign-in link belongs to another user of this machine; sign in with a token");
		return NULL;
	}
	reply_unauthorized(x, "the sign-in link has been used or has expired; run dtss ui again");
	return NULL;
}

void api_session_code_create(struct exchange *x)
{
	const struct sign_in_code *entry = NULL;
	int rc = x->caller->proof == PROOF_BEARER ? code_issue(x, &entry) : 0;

	if (x->caller->proof == PROOF_COOKIE) { /* Otherwise a session could renew itself forever. */
		reply_error(x, DTSS_E_DENIED,
			    "permission denied: a browser session cannot create a sign-in code; send a bearer token");
	} else if (rc != 0) {
		reply_failure(x, rc);
	} else {
		reply_object(x, MHD_HTTP_OK, &api_session_code,
			     &(struct fields){ .code = entry ? entry->code.text : NULL });
		MHD_add_response_header(x->response, MHD_HTTP_HEADER_CACHE_CONTROL, "no-store");
	}
}

/* ---- signing in and out ---- */

int api_sign_in_refuses(struct exchange *x)
{
	const char *length = exchange_header(x, MHD_HTTP_HEADER_CONTENT_LENGTH);
	struct problem p = { 0 };
	unsigned status = origin_check(x, x->route->method, &p);

	if (!status)
		status = origin_check_host(x, &p);
	if (!status && (!length || strtoull(length, NULL, 10) > SIGN_IN_BODY_MAX)) {
		problem_set(&p, DTSS_E_TOO_BIG, "a sign-in request needs a Content-Length of at most %d bytes",
			    SIGN_IN_BODY_MAX);
		status = length ? MHD_HTTP_CONTENT_TOO_LARGE : MHD_HTTP_LENGTH_REQUIRED;
	}
	if (!status)
		return 0;
	reply_status(x, status, &p);
	incidents_denied(x, p.sentence);
	return 1;
}

static void sign_in_with_token(struct exchange *x, const char *token)
{
	enum auth_verdict verdict = auth_check_token(x, token);
	char value[SEAL_TEXT_CAP], key[2 * SESSION_KEY_LEN + 1], link_key[2 * SESSION_KEY_LEN + 1];
	struct session session;
	int rc;

	if (verdict == AUTH_INVALID) {
		reply_unauthorized(x, "the token is wrong, expired or revoked");
		return;
	}
	rc = verdict == AUTH_VALID ? session_create(x->server, token, &session, value) : DTSS_E_AGAIN;
	if (rc != 0) {
		reply_failure(x, rc);
		return;
	}
	text_hex(key, session.key, SESSION_KEY_LEN);
	text_hex(link_key, session.link_key, SESSION_KEY_LEN);
	reply_object(x, MHD_HTTP_OK, &api_session,
		     &(struct fields){ .signed_in = 1, .key = key, .link_key = link_key });
	session_set_cookie(x, value);
}

static void sign_in_with_code(struct exchange *x, const char *code)
{
	struct sign_in_code *entry = code_find(x, code);

	if (!entry)
		return;
	sign_in_with_token(x, entry->token.text);
	erase_secret(entry, sizeof *entry);
}

void api_sign_in(struct exchange *x)
{
	struct json_reader r = { 0 };
	json_t *body = json_read_text(&r, x->body ? x->body : "", x->body_len);
	char pasted[SIGN_IN_BODY_MAX];
	struct fields given = { 0 };

	if (!body || json_read(&r, body, &api_sign_in_request, &given) != 0) {
		reply_problem(x, &r.problem);
	} else if (!given.token == !given.code) {
		problem_set(&r.problem, DTSS_E_INVALID,
			    "request body: expected exactly one of the fields \"token\" and \"code\"");
		reply_problem(x, &r.problem);
	} else if (given.code) {
		sign_in_with_code(x, given.code);
	} else {
		snprintf(pasted, sizeof pasted, "%s", given.token);
		sign_in_with_token(x, saved_trim(pasted));
	}
	json_reader_fini(&r);
	json_decref(body);
}

struct sign_out {
	uint64_t id;
	int64_t expires_ns;
	uint64_t until_ns; /* of the wait for the store */
};

static void reply_signed_out(struct exchange *x)
{
	reply_session(x, 0);
	session_set_cookie(x, "");
}

/* The response waits until the store has the record, so that no crash brings the session back. */
static void end_session(struct exchange *x)
{
	const struct sign_out *out = x->state;
	const int rc = dtss_node_end_session(x->server->node, x->server->now, out->id, out->expires_ns);

	if (rc == 0)
		reply_signed_out(x);
	else if (rc == DTSS_E_AGAIN && x->server->now.mono_ns < out->until_ns)
		exchange_wait(x, SIGN_OUT_CHECK_MS, end_session);
	else
		reply_error(x, rc, "cannot sign out: %s", dtss_strerror(rc));
}

void api_sign_out(struct exchange *x)
{
	struct session session;
	struct sign_out *out;

	if (x->caller->proof != PROOF_COOKIE) {
		reply_signed_out(x);
		return;
	}
	if (session_find(x, &session) != AUTH_VALID) { /* That may have changed while the body arrived. */
		reply_error(x, DTSS_E_AGAIN, "cannot sign out, because the session cannot be checked; try again");
		return;
	}
	out = exchange_state(x, sizeof *out, free);
	if (!out)
		return;
	*out = (struct sign_out){ session.id, session.expires_ns,
				  x->server->now.mono_ns + SIGN_OUT_WAIT_S * (uint64_t)NS_PER_S };
	x->caller->proof = PROOF_NONE; /* Otherwise auth_sweep() would end this request together with its session. */
	end_session(x);
}

void api_session_get(struct exchange *x)
{
	reply_session(x, x->caller->proof == PROOF_COOKIE);
}
