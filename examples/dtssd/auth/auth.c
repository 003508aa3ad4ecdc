/* SPDX-License-Identifier: MIT */
#include "dtssd/auth/auth.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "common/log.h"
#include "common/options.h"
#include "common/token_secret.h"
#include "dtssd/base/admin_listener.h"
#include "dtssd/base/listen.h"
#include "dtssd/http/server.h"

/* The stored tokens as dtssd sees them, and the conditions under which it may serve the store. */

#define EXPIRY_NOTICE_NS (INT64_C(7) * 86400 * 1000000000)

int auth_in_use(const struct auth *a)
{
	return a && a->known && a->tokens.version != 0;
}

int auth_is_current(const struct dtss_token *token, struct dtss_time now)
{
	return !(token->flags & (DTSS_TOKEN_REVOKED | DTSS_TOKEN_SUSPENDED)) &&
	       (token->expires_ns == 0 || now.wall_ns < token->expires_ns);
}

size_t auth_count_expiring(const struct auth *a, uint32_t role, struct dtss_time now)
{
	size_t count = 0;

	for (size_t i = 0; auth_in_use(a) && i < a->tokens.count; i++) {
		const struct dtss_token *t = a->tokens.tokens[i];

		if (t->expires_ns == 0 ||
		    (t->flags & (DTSS_TOKEN_REVOKED | DTSS_TOKEN_SUSPENDED | DTSS_TOKEN_INVITATION)) ||
		    (!auth_is_current(t, now) && t->principal->role == DTSS_ROLE_READER))
			continue;
		count += (role == 0 || t->principal->role == role) && t->expires_ns - now.wall_ns < EXPIRY_NOTICE_NS &&
			 t->expires_ns - now.wall_ns < now.wall_ns - t->created_ns;
	}
	return count;
}

static int compare_name(const void *name, const void *element)
{
	return strcmp(name, (*(const struct dtss_token *const *)element)->principal->name);
}

/* The time that this takes depends on hashes, which tell nothing about the tokens. */
static int compare_hash(const void *hash, const void *element)
{
	return memcmp(hash, (*(const struct dtss_token *const *)element)->hash, DTSS_TOKEN_HASH_LEN);
}

static int order_by_hash(const void *a, const void *b)
{
	return compare_hash((*(const struct dtss_token *const *)a)->hash, b);
}

static const struct dtss_token *search(const struct auth *a, const struct dtss_token *const *list, const void *key,
				       int (*compare)(const void *key, const void *element))
{
	const struct dtss_token *const *found = NULL;

	if (auth_in_use(a) && a->tokens.count > 0)
		found = bsearch(key, list, a->tokens.count, sizeof(const struct dtss_token *), compare);
	return found ? *found : NULL;
}

const struct dtss_token *auth_by_name(const struct auth *a, const char *name)
{
	return search(a, a->tokens.tokens, name, compare_name);
}

const struct dtss_token *auth_by_hash(const struct auth *a, const uint8_t hash[DTSS_TOKEN_HASH_LEN])
{
	const struct dtss_token *token = search(a, a->by_hash, hash, compare_hash);

	for (size_t i = 0; !token && auth_in_use(a) && i < a->tokens.count; i++)
		if ((a->by_hash[i]->flags & DTSS_TOKEN_ROTATED) &&
		    memcmp(hash, a->by_hash[i]->previous_hash, DTSS_TOKEN_HASH_LEN) == 0)
			token = a->by_hash[i];
	return token;
}

int auth_has_hash(const struct dtss_token *token, const uint8_t hash[DTSS_TOKEN_HASH_LEN], struct dtss_time now)
{
	return memcmp(hash, token->hash, DTSS_TOKEN_HASH_LEN) == 0 ||
	       (now.wall_ns < token->overlap_end_ns && memcmp(hash, token->previous_hash, DTSS_TOKEN_HASH_LEN) == 0);
}

static int index_hashes(struct auth *a)
{
	free(a->by_hash);
	a->by_hash = calloc(a->tokens.count + 1, sizeof(const struct dtss_token *));
	if (!a->by_hash)
		return DTSS_E_NOMEM;
	for (size_t i = 0; i < a->tokens.count; i++)
		a->by_hash[i] = a->tokens.tokens[i];
	qsort(a->by_hash, a->tokens.count, sizeof(const struct dtss_token *), order_by_hash);
	return 0;
}

int auth_refuse_address(const char *listen)
{
	return options_refuse("dtssd",
			      "--listen %s is not a loopback address, and any client that connects can run commands; "
			      "set a token with --token-file, or first store one with dtss token create",
			      listen);
}

/* Returns 0, or the exit status. */
static int check_protection(const struct auth *a)
{
	const struct server *s = a->server;
	struct problem p;

	if (a->tokens.version != 0 && !token_secret_supported()) {
		log_line(LOG_ERROR, "the store has tokens, and checking them needs GnuTLS; install libgnutls28-dev and "
				    "build dtssd again");
		return EXIT_FAILURE;
	}
	if (a->tokens.version != 0) {
		log_line(LOG_INFO,
			 "the store has tokens: clients need one, except this user and root on a Unix socket");
		return 0;
	}
	if (s->token->text[0])
		return 0;
	if (a->exposed[0])
		return auth_refuse_address(a->exposed);
	if (s->users && users_announce(s->users, &p) != 0)
		return options_refuse("dtssd", "%s", p.sentence);
	return 0;
}

/* With --token-file, that token is the way in for local admins. */
void auth_open_admin_socket(struct auth *a)
{
	const struct server *s = a->server;

	if (s->listening && !s->token->text[0] && !s->stopping && !a->admin)
		a->admin = admin_listener_open(a->listen_fd);
}

int auth_update(struct auth *a)
{
	uint64_t before = a->tokens.version;
	int rc;

	if (a->exit_status)
		return 0;
	a->tokens.size = sizeof a->tokens;
	rc = dtss_node_tokens(a->server->node, &a->tokens);
	if (rc == 0 && a->known && a->tokens.version == before)
		return 1;
	if (rc == 0)
		rc = index_hashes(a);
	if (rc == 0 && (!a->checked || a->checked_in_use != (a->tokens.version != 0))) {
		a->exit_status = check_protection(a);
		if (!a->exit_status && a->tokens.version != 0)
			auth_open_admin_socket(a);
		a->checked = 1;
		a->checked_in_use = a->tokens.version != 0;
	} else if (rc != 0 && rc != DTSS_E_AGAIN && rc != DTSS_E_NOMEM) {
		log_line(LOG_ERROR, "cannot read the tokens in the store: %s", dtss_strerror(rc));
		a->exit_status = EXIT_FAILURE;
	}
	a->known = rc == 0 && !a->exit_status;
	return a->known;
}

/* The node calls this, so the tokens cannot be read again here. A task with an owner was submitted after they had been. */
static int issue_attempt_token(void *ctx, dtss_task_id task, uint64_t fence,
			       char ret_token[DTSS_ATTEMPT_TOKEN_LEN_MAX + 1])
{
	const struct auth *a = ctx;

	return auth_in_use(a) ? token_attempt_sign(a->tokens.key, task, fence, ret_token) : DTSS_E_AGAIN;
}

int auth_open(struct auth *a, struct server *s, int listen_fd, const char *listen)
{
	*a = (struct auth){ .server = s, .listen_fd = listen_fd, .owners = { OWNER_UNTOLD, -1, 0 } };
	s->auth = a;
	if (listen_fd >= 0 && !listen_is_loopback(listen_fd))
		snprintf(a->exposed, sizeof a->exposed, "%s", listen);
	if (listen_fd >= 0 && !s->users)
		owners_open(&a->owners, listen_fd);
	dtss_node_attempt_tokens(s->node, issue_attempt_token, a);
	(void)auth_update(a); /* A shared store is loaded later. */
	return a->exit_status;
}

void auth_close(struct auth *a)
{
	if (!a->server)
		return;
	admin_listener_close(a->admin);
	owners_close(&a->owners);
	free(a->by_hash);
	free(a->codes);
}
