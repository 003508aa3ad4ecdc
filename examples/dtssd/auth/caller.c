/* SPDX-License-Identifier: MIT */
#include "dtssd/auth/caller.h"

#include <stdlib.h>
#include <string.h>
#include "common/token_secret.h"
#include "dtssd/http/server.h"

static const char *copy_text(char **at, const char *text)
{
	char *copy = *at;

	*at = stpcpy(copy, text) + 1;
	return copy;
}

static struct caller *allocate(enum caller_kind kind, const struct dtss_principal *who, const uint8_t *hash)
{
	size_t count = who->queue_count + who->user_count, size = strlen(who->name) + 1;
	struct caller *c;
	char *text;

	size += who->actor ? strlen(who->actor) + 1 : 0;
	for (size_t i = 0; i < count; i++)
		size += strlen(i < who->queue_count ? who->queues[i] : who->users[i - who->queue_count]) + 1;
	c = calloc(1, sizeof *c + count * sizeof c->names[0] + size);
	if (!c)
		return NULL;
	text = (char *)(c->names + count);
	for (size_t i = 0; i < count; i++)
		c->names[i] =
			copy_text(&text, i < who->queue_count ? who->queues[i] : who->users[i - who->queue_count]);
	c->kind = kind;
	c->principal = *who;
	c->principal.name = copy_text(&text, who->name);
	c->principal.actor = who->actor ? copy_text(&text, who->actor) : NULL;
	c->principal.queues = c->names;
	c->principal.users = c->names + who->queue_count;
	memcpy(c->hash, hash, sizeof c->hash);
	return c;
}

struct caller *caller_copy(const struct caller *c)
{
	struct caller *copy = allocate(c->kind, &c->principal, c->hash);

	if (copy)
		copy->is_capped = c->is_capped;
	return copy;
}

struct caller *caller_of_principal(const struct dtss_principal *principal)
{
	static const uint8_t no_hash[DTSS_TOKEN_HASH_LEN];

	return allocate(CALLER_BEARER, principal, no_hash);
}

const struct dtss_principal *caller_principal(const struct caller *c)
{
	return c && c->kind != CALLER_UNRESTRICTED && c->kind != CALLER_INVITATION ? &c->principal : NULL;
}

/* A revoked token still limits the rows, because revoking it must not give them more rights. */
const struct dtss_principal *caller_of_outbox(const struct auth *a)
{
	static const struct dtss_principal all_queues = { .size = sizeof all_queues,
							  .name = DTSS_TOKEN_OUTBOX,
							  .role = DTSS_ROLE_SUBMITTER };
	const struct dtss_token *token;

	if (!auth_in_use(a))
		return NULL;
	token = auth_by_name(a, DTSS_TOKEN_OUTBOX);
	return token ? token->principal : &all_queues;
}

/* A certificate can stand in only for a stored token, whatever name it has. Returns 1 if the name has rights now. */
static int resolve(const struct auth *a, enum caller_kind kind, const char *name, struct dtss_principal *ret_who,
		   uint8_t ret_hash[DTSS_TOKEN_HASH_LEN])
{
	const struct dtss_token *token = auth_by_name(a, name);
	const char *file_token = a->server->token->text;

	memset(ret_hash, 0, DTSS_TOKEN_HASH_LEN);
	*ret_who = (struct dtss_principal){ .size = sizeof *ret_who, .name = name, .role = DTSS_ROLE_ADMIN };
	if (token) {
		*ret_who = *token->principal;
		if (token->owner &&
		    kind == CALLER_ATTEMPT) /* It owns no task, so this one is from an earlier use of its name. */
			return 0;
		if (token->owner) {
			ret_who->actor = ret_who->name;
			ret_who->name = token->owner;
		}
		memcpy(ret_hash, token->hash, DTSS_TOKEN_HASH_LEN);
		return kind == CALLER_OUTBOX ||
		       (auth_is_current(token, a->server->now) &&
			!(token->flags & DTSS_TOKEN_INVITATION) == (kind != CALLER_INVITATION));
	}
	if (!auth_in_use(a) || kind == CALLER_CERTIFICATE)
		return 0;
	if (kind ==
	    CALLER_OUTBOX) { /* Only rows get this default. For an attempt it would exceed the rights of a database role. */
		*ret_who = *caller_of_outbox(a);
		return 1;
	}
	if (strcmp(name, CALLER_TOKEN_FILE) == 0 && file_token[0])
		return token_secret_hash(file_token, ret_hash) == 0;
	if (strcmp(name, CALLER_TOKEN_FILE) == 0) /* The task may have been submitted with the file of another cell. */
		return kind == CALLER_ATTEMPT && dtss_node_cell_secret(a->server->node) != NULL;
	return strcmp(name, CALLER_ROOT) == 0 || strcmp(name, CALLER_DAEMON) == 0;
}

enum auth_verdict caller_new(const struct auth *a, enum caller_kind kind, const char *name, struct caller **ret_caller)
{
	struct dtss_principal who = { .size = sizeof who, .name = DTSS_TOKEN_RESERVED "nobody" };
	uint8_t hash[DTSS_TOKEN_HASH_LEN] = { 0 };

	if (name && !resolve(a, kind, name, &who, hash))
		return AUTH_INVALID;
	*ret_caller = allocate(kind, &who, hash);
	return *ret_caller ? AUTH_VALID : AUTH_UNKNOWN;
}

static enum auth_verdict check_lease(const struct auth *a, dtss_task_id task, uint64_t fence)
{
	struct dtss_sched *sched = dtss_node_sched(a->server->node);

	if (!sched)
		return AUTH_UNKNOWN;
	return dtss_sched_fence_live(sched, task, fence) ? AUTH_VALID : AUTH_INVALID;
}

enum auth_verdict caller_of_attempt(const struct auth *a, dtss_task_id task, uint64_t fence, struct caller **ret_caller)
{
	enum auth_verdict verdict = check_lease(a, task, fence);
	uint8_t hash[DTSS_TOKEN_HASH_LEN];
	struct dtss_principal who;
	struct dtss_task_view view;
	uint32_t owners_role;
	int rc;

	if (verdict != AUTH_VALID)
		return verdict;
	rc = dtss_sched_task_get(dtss_node_sched(a->server->node), task, &view);
	if (rc != 0 || !view.spec->owner)
		return rc == DTSS_E_NOMEM ? AUTH_UNKNOWN : AUTH_INVALID;
	if (!resolve(a, CALLER_ATTEMPT, view.spec->owner, &who, hash))
		return AUTH_INVALID;
	owners_role = who.role;
	dtss_node_limit_attempt(a->server->node, &view, &who);
	who.task = task;
	who.fence = fence;
	*ret_caller = allocate(CALLER_ATTEMPT, &who, hash);
	if (!*ret_caller)
		return AUTH_UNKNOWN;
	(*ret_caller)->is_capped = who.role != owners_role;
	return AUTH_VALID;
}

static int same_names(const char *const *a, size_t a_count, const char *const *b, size_t b_count)
{
	for (size_t i = 0; i < a_count && i < b_count; i++)
		if (strcmp(a[i], b[i]) != 0)
			return 0;
	return a_count == b_count;
}

static int same_rights(const struct dtss_principal *had, const struct dtss_principal *has)
{
	return had->role == has->role && strcmp(had->name, has->name) == 0 &&
	       same_names(had->queues, had->queue_count, has->queues, has->queue_count) &&
	       same_names(had->users, had->user_count, has->users, has->user_count);
}

/* An attempt, a certificate and an outbox do not send the stored token, so its rotation does not concern them. */
static int survives_rotation(const struct auth *a, const struct caller *c, const struct dtss_principal *who)
{
	const struct dtss_token *token = auth_by_name(a, auth_client_name(who));

	if (!token || !(token->flags & DTSS_TOKEN_ROTATED))
		return 0;
	if (c->kind == CALLER_BEARER)
		return auth_has_hash(token, c->hash, a->server->now);
	if (c->is_capped) /* Its rights differ from those of the token. */
		return who->role == DTSS_ROLE_ADMIN || who->role == DTSS_ROLE_OPERATOR;
	return same_rights(&c->principal, who);
}

enum auth_verdict caller_check(const struct auth *a, const struct caller *c)
{
	uint8_t hash[DTSS_TOKEN_HASH_LEN];
	struct dtss_principal who;

	if (!a->known)
		return AUTH_UNKNOWN;
	if (c->kind == CALLER_NOBODY)
		return AUTH_VALID; /* It has no rights to lose. */
	if (c->kind == CALLER_UNRESTRICTED)
		return auth_in_use(a) ? AUTH_INVALID : AUTH_VALID;
	if (!resolve(a, c->kind, auth_client_name(&c->principal), &who, hash) ||
	    (memcmp(hash, c->hash, sizeof hash) != 0 && !survives_rotation(a, c, &who)))
		return AUTH_INVALID;
	if (who.actor && !same_rights(&c->principal, &who)) /* The token of its owner has been replaced. */
		return AUTH_INVALID;
	return c->kind == CALLER_ATTEMPT ? check_lease(a, c->principal.task, c->principal.fence) : AUTH_VALID;
}
