/* SPDX-License-Identifier: MIT */
#include "dtssd/api/api_token.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "common/os/libc.h"
#include "common/token_secret.h"
#include "dtssd/auth/caller.h"

/* A new token exists only in its exchange and in one response. The node gets its hash, so nothing can replay it. */
/* The name is not repeated in the error, because users paste the token itself by mistake. */
#define NO_SUCH_TOKEN "token with that name; dtss token ls lists the names"

struct creation {
	char secret[TOKEN_SECRET_CAP];
	char name[DTSS_OWNER_LEN_MAX + 1];
};

static const char *token_state(const struct dtss_token *token, struct dtss_time now)
{
	if (token->flags & DTSS_TOKEN_REVOKED)
		return "revoked";
	if (token->flags & DTSS_TOKEN_SUSPENDED)
		return "suspended";
	if (!auth_is_current(token, now))
		return "expired";
	return token->flags & DTSS_TOKEN_INVITATION ? "invitation" : "active";
}

static struct json_token shown_token(const struct exchange *x, const struct dtss_token *token)
{
	return (struct json_token){ .principal = token->principal,
				    .state = token_state(token, x->server->now),
				    .owner = token->owner,
				    .user = token->flags & DTSS_TOKEN_DEFAULT_USER && token->principal->user_count > 0 ?
						    token->principal->users[0] :
						    NULL,
				    .created_ns = token->created_ns,
				    .expires_ns = token->expires_ns,
				    .overlap_end_ns =
					    token->overlap_end_ns > x->server->now.wall_ns ? token->overlap_end_ns : 0,
				    .takes_over = (token->flags & DTSS_TOKEN_SUCCESSOR) != 0 };
}

static void ask(struct exchange *x, struct dtss_token_request *tokens, answered_fn *answered)
{
	struct dtss_request request = { .type = DTSS_REQUEST_TOKEN, .u.tokens = tokens };

	tokens->size = sizeof *tokens;
	exchange_ask(x, &request, answered);
}

/* ---- new tokens ---- */

static void creation_free(void *state)
{
	erase_secret(state, sizeof(struct creation));
	free(state);
}

static void created(struct exchange *x, const struct dtss_answer *answer)
{
	const struct creation *c = x->state;
	struct json_token shown;
	struct problem p;

	if (answer->result == DTSS_E_NOT_FOUND && (x->route->flags & ROUTE_JOIN)) {
		auth_reply_invalid(x, "the invitation has been used");
	} else if (answer->result == DTSS_E_CONFLICT) {
		problem_set(&p, answer->result, "the token name \"%s\" is taken; %s", c->name,
			    answer->problem.expected);
		snprintf(p.field, sizeof p.field, "name");
		reply_problem(x, &p);
	} else if (answer->result != 0) {
		reply_refusal(x, answer, NO_SUCH_TOKEN);
	} else {
		shown = shown_token(x, answer->u.tokens.tokens[0]);
		shown.secret = c->secret;
		reply_object(x, MHD_HTTP_CREATED, &json_token, &shown);
		MHD_add_response_header(x->response, MHD_HTTP_HEADER_CACHE_CONTROL, "no-store");
	}
}

static int ask_to_create(struct exchange *x, struct json_token_wanted *wanted, uint32_t flags, struct problem *p)
{
	struct dtss_token token = {
		.size = sizeof token, .principal = &wanted->principal, .flags = flags, .owner = wanted->owner
	};
	struct dtss_token_request request = { .op = DTSS_TOKEN_CREATE, .token = &token };
	struct creation *c = calloc(1, sizeof *c);
	uint8_t key[DTSS_TOKEN_KEY_LEN];

	if (!c)
		return problem_set(p, DTSS_E_NOMEM, "%s", dtss_strerror(DTSS_E_NOMEM));
	x->state = c;
	x->release = creation_free;
	if (token_secret_new(c->secret, token.hash, p) != 0)
		return p->code;
	if (token_secret_random(key, sizeof key) != 0)
		return problem_set(p, DTSS_E_IO, "cannot generate a key: the system has no random numbers");
	snprintf(c->name, sizeof c->name, "%s", wanted->principal.name ? wanted->principal.name : "");
	wanted->principal.size = sizeof wanted->principal;
	if (wanted->expires_ms)
		token.expires_ns = x->server->now.wall_ns + (int64_t)(wanted->expires_ms * NS_PER_MS);
	request.key = key;
	if (x->route->flags & ROUTE_JOIN) {
		request.op = DTSS_TOKEN_JOIN;
		request.name = wanted->principal.name;
		request.invitation = x->caller->hash;
	} else if (x->route->handle == api_token_rotate) {
		request.op = DTSS_TOKEN_ROTATE;
		request.name = x->segment;
		if (wanted->overlap_ms)
			token.overlap_end_ns = x->server->now.wall_ns + (int64_t)(wanted->overlap_ms * NS_PER_MS);
	}
	ask(x, &request, created);
	return 0;
}

/* The node expects the default user first among the token's users. */
static int put_user_first(struct json_reader *r, struct dtss_principal *who, const char *user)
{
	const char **users = json_reader_alloc(r, who->user_count + 1, sizeof *users);
	size_t count = 0;

	if (!users)
		return DTSS_E_NOMEM;
	users[count++] = user;
	for (size_t i = 0; i < who->user_count; i++)
		if (strcmp(who->users[i], user) != 0)
			users[count++] = who->users[i];
	who->users = users;
	who->user_count = count;
	return 0;
}

static int read_wanted(struct json_reader *r, json_t *body, const struct json_shape *shape,
		       struct json_token_wanted *wanted)
{
	const int rc = json_read(r, body, shape, wanted);

	if (rc != 0 || !wanted->user)
		return rc;
	return put_user_first(r, &wanted->principal, wanted->user);
}

static void create(struct exchange *x, struct json_token_wanted wanted, uint32_t flags)
{
	struct json_reader r = { 0 };
	json_t *body = json_read_text(&r, x->body ? x->body : "", x->body_len);

	if (!body || read_wanted(&r, body, x->route->takes, &wanted) != 0 ||
	    ask_to_create(x, &wanted, wanted.user ? DTSS_TOKEN_DEFAULT_USER : flags, &r.problem) != 0)
		reply_problem(x, &r.problem);
	json_reader_fini(&r);
	json_decref(body);
}

void api_token_create(struct exchange *x)
{
	create(x, (struct json_token_wanted){ 0 }, 0);
}

void api_token_rotate(struct exchange *x)
{
	create(x, (struct json_token_wanted){ .overlap_ms = TOKEN_OVERLAP_MS_DEFAULT }, 0);
}

void api_invite(struct exchange *x)
{
	const struct json_token_wanted worker = { .principal.role = DTSS_ROLE_WORKER,
						  .expires_ms = INVITATION_EXPIRES_MS_DEFAULT };

	create(x, worker, DTSS_TOKEN_INVITATION);
}

void api_join(struct exchange *x)
{
	create(x, (struct json_token_wanted){ 0 }, 0);
}

/* ---- existing tokens ---- */

static void listed(struct exchange *x, const struct dtss_answer *answer)
{
	struct json_token *all = answer->result == 0 ? calloc(answer->u.tokens.count + 1, sizeof *all) : NULL;
	const struct dtss_answer no_memory = { .result = DTSS_E_NOMEM };

	if (!all) {
		reply_refusal(x, answer->result != 0 ? answer : &no_memory, NULL);
		return;
	}
	for (size_t i = 0; i < answer->u.tokens.count; i++)
		all[i] = shown_token(x, answer->u.tokens.tokens[i]);
	reply_object(x, MHD_HTTP_OK, &json_token_page, &(struct json_token_page){ all, answer->u.tokens.count });
	free(all);
}

void api_tokens_list(struct exchange *x)
{
	ask(x, &(struct dtss_token_request){ .op = DTSS_TOKEN_LIST }, listed);
}

static void revoked(struct exchange *x, const struct dtss_answer *answer)
{
	struct json_token shown;

	if (answer->result != 0) {
		reply_refusal(x, answer, NO_SUCH_TOKEN);
		return;
	}
	shown = shown_token(x, answer->u.tokens.tokens[0]);
	reply_object(x, MHD_HTTP_OK, &json_token, &shown);
}

void api_token_revoke(struct exchange *x)
{
	ask(x, &(struct dtss_token_request){ .op = DTSS_TOKEN_REVOKE, .name = x->segment }, revoked);
}

void api_whoami(struct exchange *x)
{
	static const struct dtss_principal nobody;

	reply_object(x, MHD_HTTP_OK, &json_principal, x->principal ? x->principal : &nobody);
}
