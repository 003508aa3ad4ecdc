/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>
#include "common/os/unix_peer.h"
#include "common/token_secret.h"
#include "dtssd/auth/api_session.h"
#include "dtssd/auth/caller.h"
#include "dtssd/http/cell_headers.h"
#include "dtssd/auth/session.h"
#include "dtssd/base/file_owner.h"
#include "dtssd/http/server.h"

/* Finds the caller of a new request or link. The order of precedence is token, cookie, certificate and Unix user. */
#define REASON_CAP 256

static int starts_with(const char *text, const char *prefix)
{
	return strncmp(text, prefix, strlen(prefix)) == 0;
}

const char *auth_bearer(const struct exchange *x)
{
	const char *header = exchange_header(x, MHD_HTTP_HEADER_AUTHORIZATION);

	if (!header)
		return NULL;
	return strncasecmp(header, "Bearer ", 7) == 0 ? header + 7 : "";
}

static const char *admin_name(uid_t uid)
{
	if (uid == 0)
		return CALLER_ROOT;
	if (uid == geteuid())
		return CALLER_DAEMON;
	return NULL;
}

/* When root serves another user's file, that user could change the tokens in it anyway. */
static const char *socket_admin(const struct unix_peer *peer)
{
	return peer->uid != 0 && peer->uid == file_owner_adopted() ? CALLER_DAEMON : admin_name(peer->uid);
}

/* The account of a TCP client does not count, because it may be that of a proxy or a tunnel. */
static const char *local_admin(const struct exchange *x)
{
	struct unix_peer peer;

	return x->peer->near && unix_peer_of(x->peer->fd, &peer) == 0 ? socket_admin(&peer) : NULL;
}

/* A store without tokens has no admin socket, so its operator needs TCP while a member loads that store again. */
static int is_local_status_request(const struct exchange *x)
{
	struct server *s = x->server;
	const int had_no_tokens = s->auth->checked && !s->auth->checked_in_use;
	uid_t uid;

	if (!had_no_tokens || (x->route && !(x->route->flags & ROUTE_STANDBY)))
		return 0;
	if (s->users)
		return admin_name(x->peer->user) != NULL;
	return owners_find(&s->auth->owners, x->peer->fd, &uid) == 0 && admin_name(uid);
}

static int is_file_token(const struct exchange *x, const char *bearer)
{
	return x->server->token->text[0] && token_equals(x->server->token, bearer ? bearer : "");
}

static enum auth_verdict by_bearer(const struct exchange *x, const char *bearer, int joins, struct caller **ret_caller)
{
	const struct auth *a = x->server->auth;
	uint8_t hash[DTSS_TOKEN_HASH_LEN];
	const struct dtss_token *token;
	enum auth_verdict verdict;
	dtss_task_id task;
	uint64_t fence;

	if (!joins && is_file_token(x, bearer))
		return caller_new(a, CALLER_BEARER, CALLER_TOKEN_FILE, ret_caller);
	if (!joins && token_attempt_verify(a->tokens.key, bearer, &task, &fence))
		return caller_of_attempt(a, task, fence, ret_caller);
	if (token_secret_hash(bearer, hash) != 0)
		return AUTH_UNKNOWN;
	token = auth_by_hash(a, hash);
	if (!token || !auth_has_hash(token, hash, x->server->now))
		return AUTH_INVALID;
	verdict = caller_new(a, joins ? CALLER_INVITATION : CALLER_BEARER, token->principal->name, ret_caller);
	if (verdict == AUTH_VALID)
		memcpy((*ret_caller)->hash, hash, sizeof hash);
	return verdict;
}

static enum auth_verdict with_tokens(const struct exchange *x, const char *bearer, int joins,
				     struct caller **ret_caller)
{
	const char *admin;

	if (bearer)
		return by_bearer(x, bearer, joins, ret_caller);
	if (joins)
		return AUTH_INVALID;
	if (x->peer->subject)
		return caller_new(x->server->auth, CALLER_CERTIFICATE, x->peer->subject, ret_caller);
	admin = local_admin(x);
	return admin ? caller_new(x->server->auth, CALLER_LOCAL, admin, ret_caller) : AUTH_INVALID;
}

/* Until the store is loaded, only admins and local status requests are served. */
static enum auth_verdict without_tokens(const struct exchange *x, const char *bearer, int known,
					struct caller **ret_caller)
{
	if (x->server->token->text[0] && !x->peer->near && !is_file_token(x, bearer))
		return AUTH_INVALID;
	if (!known && !is_file_token(x, bearer) && !local_admin(x) && !is_local_status_request(x))
		return AUTH_UNKNOWN;
	return caller_new(x->server->auth, CALLER_UNRESTRICTED, NULL, ret_caller);
}

/* A standby learns of a new token a moment after the leader, so it leaves the decision to the leader where it can. */
static int may_be_new(const struct exchange *x, const char *bearer, int known)
{
	if (known && (!x->server->standby || !x->route || (x->route->flags & ROUTE_STANDBY)))
		return 0;
	return bearer ? starts_with(bearer, TOKEN_PREFIX) || starts_with(bearer, TOKEN_ATTEMPT_PREFIX) :
			x->peer->subject != NULL || session_is_claimed(x);
}

/* Unlike a request, this never succeeds without a valid token. */
static enum auth_verdict by_token(const struct exchange *x, const char *token, struct caller **ret_caller)
{
	if (x->server->auth && auth_in_use(x->server->auth))
		return by_bearer(x, token, 0, ret_caller);
	return is_file_token(x, token) ? caller_new(x->server->auth, CALLER_UNRESTRICTED, NULL, ret_caller) :
					 AUTH_INVALID;
}

enum auth_verdict auth_check_token(const struct exchange *x, const char *token)
{
	int known = !x->server->auth || auth_update(x->server->auth);
	struct caller *c = NULL;
	enum auth_verdict verdict = by_token(x, token, &c);

	free(c);
	return verdict == AUTH_INVALID && may_be_new(x, token, known) ? AUTH_UNKNOWN : verdict;
}

/* An invalid cookie counts as none. A link takes no cookie, because it would outlive the session. */
static enum auth_verdict by_cookie(const struct exchange *x, struct caller **ret_caller)
{
	struct session session;
	enum auth_verdict verdict;

	if (x->route && (x->route->flags & ROUTE_LINK))
		return AUTH_INVALID;
	verdict = session_find(x, &session);
	if (verdict != AUTH_VALID)
		return verdict;
	return by_token(x, session.token.text, ret_caller) == AUTH_VALID ? AUTH_VALID : AUTH_INVALID;
}

static enum caller_proof proof_of(const struct exchange *x, const struct caller *c, const char *bearer)
{
	return bearer && (c->kind != CALLER_UNRESTRICTED || is_file_token(x, bearer)) ? PROOF_BEARER : PROOF_NONE;
}

static void auth_request_end(struct exchange *x)
{
	struct caller *c = x->caller;

	if (c && x->server->auth) {
		*(c->prev ? &c->prev->next : &x->server->auth->open) = c->next;
		if (c->next)
			c->next->prev = c->prev;
	}
	free(c);
	x->caller = NULL;
	x->principal = NULL;
}

enum auth_verdict auth_request(struct exchange *x)
{
	struct auth *a = x->server->auth;
	int known = !a || auth_update(a), joins = x->route && (x->route->flags & ROUTE_JOIN);
	const char *bearer = auth_bearer(x);
	enum auth_verdict verdict = AUTH_INVALID;
	struct caller *c = NULL;
	/* A proxy may ask for a password, so a header with another scheme does not hide the cookie. */
	const enum auth_verdict cookie = (bearer && bearer[0]) || joins ? AUTH_INVALID : by_cookie(x, &c);
	const int has_session = cookie != AUTH_INVALID;

	if (has_session)
		verdict = cookie;
	else if (a && auth_in_use(a))
		verdict = with_tokens(x, bearer, joins, &c);
	else if (!joins)
		verdict = without_tokens(x, bearer, known, &c);
	if (verdict != AUTH_VALID)
		return may_be_new(x, bearer, known) ? AUTH_UNKNOWN : verdict;
	auth_request_end(x);
	c->proof = has_session ? PROOF_COOKIE : proof_of(x, c, bearer);
	x->caller = c;
	x->release_caller = auth_request_end;
	x->principal = caller_principal(c);
	c->exchange = x;
	if (a && (c->next = a->open))
		c->next->prev = c;
	if (a)
		a->open = c;
	return AUTH_VALID;
}

/* The web UI asks for its session before it shows the sign-in form. Without a credential, that is no attempt to get in. */
static int is_visitor(const struct exchange *x)
{
	return x->route && x->route->handle == api_session_get && !auth_bearer(x) && !session_is_claimed(x);
}

void auth_reply_unauthorized(struct exchange *x, uint32_t reason, const char *text, const char *detail)
{
	struct problem p;

	problem_set(&p, DTSS_E_INVALID, "%s", text);
	p.reason = reason;
	reply_status(x, MHD_HTTP_UNAUTHORIZED, &p);
	MHD_add_response_header(x->response, MHD_HTTP_HEADER_WWW_AUTHENTICATE, "Bearer");
	if (x->connection && !is_visitor(x))
		incidents_denied(x, detail);
}

void auth_reply_invalid(struct exchange *x, const char *reason)
{
	auth_reply_unauthorized(x, DTSS_REASON_INVALID_TOKEN, "no valid token: send \"Authorization: Bearer TOKEN\"",
				reason);
}

static const char *why_token_is_invalid(const struct dtss_token *token)
{
	if (!token)
		return "does not exist";
	return token->flags & DTSS_TOKEN_REVOKED ? "was revoked" : "has expired";
}

/* Returns 1 if the client may learn the reason, which is so unless the attempt has ended. */
static int explain_attempt(const struct server *s, dtss_task_id task, uint64_t fence, char ret[REASON_CAP])
{
	struct dtss_sched *sched = dtss_node_sched(s->node);
	const struct dtss_token *token;
	struct dtss_task_view view;

	if (DTSS_TASK_CELL(task.v) != s->sched->cell) {
		snprintf(ret, REASON_CAP, "the token of task %llu is valid only at cell %u, which runs the task",
			 (unsigned long long)task.v, (unsigned)DTSS_TASK_CELL(task.v));
		return 1;
	}
	snprintf(ret, REASON_CAP, "the token belongs to an attempt of task %llu that has ended",
		 (unsigned long long)task.v);
	if (!sched || !dtss_sched_fence_live(sched, task, fence) || dtss_sched_task_get(sched, task, &view) != 0 ||
	    !view.spec->owner)
		return 0;
	if (strcmp(view.spec->owner, DTSS_TOKEN_OUTBOX) == 0) {
		snprintf(ret, REASON_CAP,
			 "this task cannot use the scheduler until an admin runs dtss token create " DTSS_TOKEN_OUTBOX
			 " --role submitter; that token owns all tasks from database transactions");
		return 1;
	}
	token = auth_by_name(s->auth, view.spec->owner);
	snprintf(ret, REASON_CAP,
		 "this task cannot use the scheduler, because the token of its owner \"%.64s\" %s; "
		 "if a schedule created the task, an admin can give it another owner with dtss schedule edit --owner",
		 view.spec->owner, why_token_is_invalid(token));
	return 1;
}

/* The hash of a revoked token is not kept, so such a token cannot be told from a wrong one. */
static void explain_token(const struct server *s, const char *bearer, char ret[REASON_CAP])
{
	uint8_t hash[DTSS_TOKEN_HASH_LEN];
	const struct dtss_token *token = token_secret_hash(bearer, hash) == 0 ? auth_by_hash(s->auth, hash) : NULL;

	if (token && token->flags & DTSS_TOKEN_SUSPENDED)
		snprintf(ret, REASON_CAP,
			 "the token \"%.64s\" is suspended, because its owner \"%.64s\" leaves it no rights",
			 token->principal->name, token->owner);
	else if (token && !auth_is_current(token, s->now))
		snprintf(ret, REASON_CAP, "the token \"%.64s\" has expired", token->principal->name);
	else if (token && !auth_has_hash(token, hash, s->now))
		snprintf(ret, REASON_CAP, "the token \"%.64s\" was rotated, and the client sent the old one",
			 token->principal->name);
}

void auth_reject(struct exchange *x)
{
	const struct auth *a = x->server->auth;
	const char *bearer = auth_bearer(x);
	char reason[REASON_CAP] = "the bearer token is missing or wrong";
	int tells_client = 0, is_link;
	struct problem p;
	dtss_task_id task;
	uint64_t fence;

	if (bearer && auth_in_use(a) && !(x->route && (x->route->flags & ROUTE_JOIN)) &&
	    token_attempt_verify(a->tokens.key, bearer, &task, &fence))
		tells_client = explain_attempt(x->server, task, fence, reason);
	else if (bearer && auth_in_use(a))
		explain_token(x->server, bearer, reason);
	if (!tells_client) {
		auth_reply_invalid(x, reason);
	} else if (DTSS_TASK_CELL(task.v) == x->server->sched->cell) {
		auth_reply_unauthorized(x, DTSS_REASON_INVALID_OWNER, reason, reason);
	} else if (x->relay) {
		auth_reply_unauthorized(x, DTSS_REASON_NONE, reason, reason);
	} else { /* The client dials again, and a load balancer may then lead it to the right cell. */
		is_link = x->route && (x->route->flags & ROUTE_LINK);
		problem_set(&p, is_link ? DTSS_E_NOT_LEADER : DTSS_E_INVALID, "%s", reason);
		cell_send_elsewhere(x, is_link ? MHD_HTTP_SERVICE_UNAVAILABLE : MHD_HTTP_MISDIRECTED_REQUEST, &p);
	}
}

struct caller *auth_socket(struct auth *a, int fd)
{
	int known = !a || auth_update(a);
	struct caller *c = NULL;
	struct unix_peer peer;

	if (unix_peer_of(fd, &peer) != 0)
		return NULL;
	if (peer.pid == getpid() && auth_in_use(a)) /* the thread that reads the outboxes */
		(void)caller_new(a, CALLER_OUTBOX, DTSS_TOKEN_OUTBOX, &c);
	else if (socket_admin(&peer) && auth_in_use(a))
		(void)caller_new(a, CALLER_LOCAL, socket_admin(&peer), &c);
	else if (auth_in_use(a))
		(void)caller_new(a, CALLER_NOBODY, NULL, &c);
	else if (known || (peer.pid != getpid() && socket_admin(&peer)))
		(void)caller_new(a, CALLER_UNRESTRICTED, NULL, &c);
	return c;
}
