/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "core/driver.h"
#include "node/access/access.h"

/* DTSS_REQUEST_TOKEN: create, rotate, revoke and list tokens, and exchange an invitation for a worker token. */
#define TOKEN_INVITATION_PREFIX DTSS_TOKEN_RESERVED "invitation-"
#define TOKEN_INVITATION_DIGITS 12

/* One request in progress. */
struct token_change {
	struct dtss_node *n;
	struct dtss_time now;
	struct node_request *r;
	const struct dtss_token **all; /* before the change */
	size_t count;
	struct dtss_token token; /* the one to store */
	struct dtss_principal who;
	char generated[sizeof TOKEN_INVITATION_PREFIX + TOKEN_INVITATION_DIGITS];
};

static int token_refuse(struct token_change *c, int error, const char *field, const char *expected)
{
	struct dtss_problem problem = { field, expected, 0 };

	node_answer_words(c->r, &problem);
	return error;
}

int token_is_dead(const struct dtss_token *token, struct dtss_time now)
{
	return (token->flags & DTSS_TOKEN_REVOKED) || (token->expires_ns != 0 && token->expires_ns <= now.wall_ns);
}

/* Such a name is remembered after its token has ended, so that no other client gets its tasks unnoticed. */
static int token_may_own(const struct dtss_token *token)
{
	return (token->principal->role != DTSS_ROLE_WORKER && token->owner == NULL) ||
	       (token->flags & DTSS_TOKEN_SUCCESSOR);
}

static int token_is_reserved(const char *name)
{
	return strncmp(name, DTSS_TOKEN_RESERVED, sizeof DTSS_TOKEN_RESERVED - 1) == 0;
}

static const struct dtss_token *token_find(const struct token_change *c, const char *name)
{
	size_t i;

	for (i = 0; i < c->count && name != NULL; i++)
		if (strcmp(c->all[i]->principal->name, name) == 0)
			return c->all[i];
	return NULL;
}

static int token_check_name(struct token_change *c)
{
	const char *name = c->who.name != NULL ? c->who.name : "";
	size_t len = 0;

	/* A tilde separates a worker's name from its suffix. A leading dot could be lost in the path of a URL. */
	while ((unsigned char)name[len] > ' ' && (unsigned char)name[len] < '~')
		len++;
	if (len == 0 || len > DTSS_OWNER_LEN_MAX || name[len] != '\0' || name[0] == '.')
		return token_refuse(c, DTSS_E_INVALID, "name",
				    "1 to 255 printable ASCII characters, without spaces, \"~\" or a leading \".\"");
	if (token_is_reserved(name) && name != c->generated &&
	    (strcmp(name, DTSS_TOKEN_OUTBOX) != 0 || c->who.role != DTSS_ROLE_SUBMITTER))
		return token_refuse(c, DTSS_E_INVALID, "name",
				    "a name that does not start with \"" DTSS_TOKEN_RESERVED "\", or " DTSS_TOKEN_OUTBOX
				    " with the role submitter");
	return 0;
}

static int token_names_fit(const char *const *names, size_t count, size_t count_max, size_t len_max)
{
	size_t i;

	if (count > count_max || (count > 0 && names == NULL))
		return 0;
	for (i = 0; i < count; i++)
		if (names[i] == NULL || names[i][0] == '\0' || strlen(names[i]) > len_max)
			return 0;
	return 1;
}

static int token_check_rights(struct token_change *c)
{
	const struct dtss_principal *who = &c->who;
	const size_t default_users = (c->token.flags & DTSS_TOKEN_DEFAULT_USER) != 0;

	if (who->role < DTSS_ROLE_ADMIN || who->role >= DTSS_ROLE_END)
		return token_refuse(c, DTSS_E_INVALID, "role", "admin, operator, submitter, reader or worker");
	if (!token_names_fit(who->queues, who->queue_count, DTSS_PRINCIPAL_QUEUES_MAX, DTSS_NAME_LEN_MAX))
		return token_refuse(c, DTSS_E_INVALID, "queues", "at most 32 names of 1 to 255 bytes");
	if (!token_names_fit(who->users, who->user_count, DTSS_PRINCIPAL_USERS_MAX, DTSS_USER_LEN_MAX))
		return token_refuse(c, DTSS_E_INVALID, "run_as", "at most 32 names of 1 to 54 bytes");
	if (who->queue_count > 0 && (who->role == DTSS_ROLE_ADMIN || who->role == DTSS_ROLE_OPERATOR))
		return token_refuse(c, DTSS_E_INVALID, "queues", "none, because admins and operators use all queues");
	if (default_users > 0 && (who->user_count == 0 || who->role > DTSS_ROLE_SUBMITTER))
		return token_refuse(c, DTSS_E_INVALID, "user",
				    "a default user only for an admin, operator or submitter");
	if (who->user_count > default_users && who->role != DTSS_ROLE_SUBMITTER)
		return token_refuse(c, DTSS_E_INVALID, "run_as", "none, because it applies only to the role submitter");
	if ((c->token.flags & ~(uint32_t)(DTSS_TOKEN_INVITATION | DTSS_TOKEN_DEFAULT_USER)) != 0)
		return token_refuse(c, DTSS_E_INVALID, "flags", "0, DTSS_TOKEN_INVITATION or DTSS_TOKEN_DEFAULT_USER");
	if ((c->token.flags & DTSS_TOKEN_INVITATION) && (who->role != DTSS_ROLE_WORKER || c->token.expires_ns == 0))
		return token_refuse(c, DTSS_E_INVALID, "role", "the role worker and an expiry time for an invitation");
	if (token_is_dead(&c->token, c->now))
		return token_refuse(c, DTSS_E_INVALID, "expires", "a time in the future");
	return 0;
}

/* The attempts of the new token's tasks get the owner's rights, so the owner may be no more than a submitter. */
static int token_check_owner(struct token_change *c)
{
	const struct dtss_token *owner = token_find(c, c->token.owner);

	if (c->token.owner == NULL)
		return 0;
	if (owner == NULL || !token_can_be_owner(owner) || token_is_dead(owner, c->now))
		return token_refuse(c, DTSS_E_INVALID, "owner",
				    "the name of an active submitter token that has no owner itself");
	if (token_is_reserved(c->token.owner) || token_is_reserved(c->who.name))
		return token_refuse(c, DTSS_E_INVALID, "owner",
				    "no owner, because " DTSS_TOKEN_OUTBOX " cannot have or be one");
	if (c->who.role != DTSS_ROLE_SUBMITTER && c->who.role != DTSS_ROLE_READER)
		return token_refuse(c, DTSS_E_INVALID, "role", "submitter or reader for a token with an owner");
	if (c->who.user_count > 0)
		return token_refuse(c, DTSS_E_INVALID, c->token.flags & DTSS_TOKEN_DEFAULT_USER ? "user" : "run_as",
				    "none, because the token has the users of its owner");
	for (size_t i = 0; i < c->who.queue_count; i++)
		if (!dtss_principal_may_queue(owner->principal, DTSS_RIGHT_CONTROL, c->who.queues[i]))
			return token_refuse(c, DTSS_E_INVALID, "queues", "only queues that the owner may use");
	return 0;
}

static void token_generate_name(struct token_change *c)
{
	char *digits = c->generated + sizeof TOKEN_INVITATION_PREFIX - 1;
	size_t i;

	memcpy(c->generated, TOKEN_INVITATION_PREFIX, sizeof TOKEN_INVITATION_PREFIX - 1);
	for (i = 0; i < TOKEN_INVITATION_DIGITS; i++)
		digits[i] = "0123456789abcdef"[c->token.hash[i] & 15];
	digits[i] = '\0';
	c->who.name = c->generated;
}

/* The response is prepared first, so that a lack of memory cannot hide a change that was made. */
static int token_prepare_answer(struct token_change *c)
{
	const struct dtss_token **one = keep_take(&c->r->keep, sizeof(const struct dtss_token *));
	struct dtss_token *token = keep_bytes(&c->r->keep, &c->token, sizeof c->token);
	struct dtss_principal *who = keep_bytes(&c->r->keep, &c->who, sizeof c->who);
	const char **names = keep_array(&c->r->keep, c->who.queue_count + c->who.user_count + 1, sizeof *names);
	size_t i;

	if (c->r->keep.failed)
		return DTSS_E_NOMEM;
	who->name = keep_string(&c->r->keep, who->name);
	for (i = 0; i < who->queue_count + who->user_count; i++)
		names[i] = keep_string(&c->r->keep,
				       i < who->queue_count ? who->queues[i] : who->users[i - who->queue_count]);
	who->queues = names;
	who->users = names + who->queue_count;
	who->actor = NULL;
	token->principal = who;
	token->owner = keep_string(&c->r->keep, token->owner);
	*one = token;
	c->r->answer.u.tokens.tokens = one;
	c->r->answer.u.tokens.count = 1;
	return c->r->keep.failed ? DTSS_E_NOMEM : 0;
}

static int token_store(struct token_change *c, const uint8_t *key)
{
	int rc;

	c->token.principal = &c->who;
	rc = token_prepare_answer(c);
	return rc < 0 ? rc : token_put(c->n, c->now, &c->r->keep, c->who.name, &c->token, key);
}

static int token_remove(struct token_change *c, const struct dtss_token *token)
{
	return token_put(c->n, c->now, &c->r->keep, token->principal->name, NULL, NULL);
}

/* Expired invitations would otherwise fill the list. Returns how many tokens remain. */
static size_t token_purge(struct token_change *c)
{
	size_t left = c->count, i;

	for (i = 0; i < c->count; i++)
		if ((c->all[i]->flags & DTSS_TOKEN_INVITATION) && token_is_dead(c->all[i], c->now))
			left -= token_remove(c, c->all[i]) == 0;
	return left;
}

/* Only an admin, who is told so, may hand the tasks of an earlier token to a new one. */
static int token_check_free(struct token_change *c, const struct dtss_token *before, int may_take_over)
{
	if (before == NULL || (token_is_dead(before, c->now) && (may_take_over || !token_may_own(before))))
		return 0;
	return token_refuse(c, DTSS_E_CONFLICT, "name",
			    token_is_dead(before, c->now) ? "an earlier token had it, so choose another name" :
							    "rotate or revoke that token, or choose another name");
}

static int token_create(struct token_change *c, const struct dtss_token_request *request)
{
	const struct dtss_token *before;
	int rc;

	if (request->token == NULL || request->key == NULL ||
	    size_import(&c->token, sizeof c->token, request->token) != 0 || c->token.principal == NULL ||
	    size_import(&c->who, sizeof c->who, c->token.principal) != 0)
		return token_refuse(c, DTSS_E_INVALID, "token", "a token with a principal, and a key");
	if (c->who.name == NULL && (c->token.flags & DTSS_TOKEN_INVITATION))
		token_generate_name(c);
	before = token_find(c, c->who.name);
	if ((rc = token_check_name(c)) < 0 || (rc = token_check_rights(c)) < 0 || (rc = token_check_owner(c)) < 0 ||
	    (rc = token_check_free(c, before, !(c->token.flags & DTSS_TOKEN_INVITATION) && c->token.owner == NULL)) < 0)
		return rc;
	if (token_purge(c) >= DTSS_TOKENS_MAX && before == NULL)
		return token_refuse(c, DTSS_E_FULL, "tokens", "at most 10000, including revoked ones");
	if (before != NULL && token_may_own(before))
		c->token.flags |= DTSS_TOKEN_SUCCESSOR;
	c->token.created_ns = c->now.wall_ns;
	return token_store(c, request->key);
}

static struct dtss_token token_revoked(const struct dtss_token *token)
{
	struct dtss_token revoked = *token;

	revoked.flags = (token->flags | DTSS_TOKEN_REVOKED) & ~(uint32_t)DTSS_TOKEN_ROTATED;
	revoked.overlap_end_ns = 0;
	memset(revoked.hash, 0, sizeof revoked.hash);
	memset(revoked.previous_hash, 0, sizeof revoked.previous_hash);
	return revoked;
}

int token_revoke_again(struct dtss_node *n, struct dtss_time now, struct keep *k, const char *name)
{
	const struct dtss_token *token;
	struct dtss_token revoked;
	const int rc = token_get(n->sched, name, k, &token);

	if (rc < 0 || (token->flags & DTSS_TOKEN_REVOKED))
		return rc == DTSS_E_NOT_FOUND ? 0 : rc;
	revoked = token_revoked(token);
	return token_put(n, now, k, name, token_may_own(token) ? &revoked : NULL, NULL);
}

static int token_revoke(struct token_change *c, const char *name)
{
	const struct dtss_token *token = token_find(c, name);
	int rc;

	if (token == NULL)
		return DTSS_E_NOT_FOUND;
	c->token = token_revoked(token);
	c->who = *token->principal;
	if (token_may_own(token))
		return token_store(c, NULL);
	rc = token_prepare_answer(c);
	return rc < 0 ? rc : token_remove(c, token);
}

/* Only one earlier token is kept, so a second overlap would lock out the clients of the first without warning. */
static int token_check_rotation(struct token_change *c, const struct dtss_token *old)
{
	const int64_t now_ns = c->now.wall_ns, end_ns = c->token.overlap_end_ns;

	if (old->flags & (DTSS_TOKEN_REVOKED | DTSS_TOKEN_INVITATION))
		return token_refuse(c, DTSS_E_STATE, "name",
				    "a token that is neither revoked nor an invitation; create a new one instead");
	if (end_ns > now_ns + DTSS_TOKEN_OVERLAP_MS_MAX * 1000000)
		return token_refuse(c, DTSS_E_INVALID, "overlap", "at most 30 days");
	if (end_ns > now_ns && old->overlap_end_ns > now_ns)
		return token_refuse(
			c, DTSS_E_STATE, "overlap",
			"0, because the token from before the last rotation is still valid; an overlap of 0 "
			"invalidates both older tokens at once");
	if (c->token.expires_ns != 0 && c->token.expires_ns <= now_ns)
		return token_refuse(c, DTSS_E_INVALID, "expires", "a time in the future");
	return 0;
}

static int token_rotate(struct token_change *c, const struct dtss_token_request *request)
{
	const struct dtss_token *old = token_find(c, request->name);
	int rc;

	if (request->token == NULL || size_import(&c->token, sizeof c->token, request->token) != 0)
		return token_refuse(c, DTSS_E_INVALID, "token", "the hash of a new token");
	rc = old != NULL ? token_check_rotation(c, old) : DTSS_E_NOT_FOUND;
	if (rc < 0)
		return rc;
	c->who = *old->principal;
	c->token.owner = old->owner;
	c->token.flags = old->flags | DTSS_TOKEN_ROTATED;
	c->token.created_ns = c->now.wall_ns;
	memcpy(c->token.previous_hash, old->hash, sizeof old->hash);
	if (c->token.overlap_end_ns <= c->now.wall_ns)
		c->token.overlap_end_ns = 0; /* A member whose clock is behind must reject the old token too. */
	if (old->expires_ns != 0 && c->token.expires_ns == 0)
		c->token.expires_ns = old->expires_ns - old->created_ns > INT64_MAX - c->now.wall_ns ?
					      INT64_MAX :
					      c->now.wall_ns + (old->expires_ns - old->created_ns);
	if (old->expires_ns != 0 && old->expires_ns < c->token.overlap_end_ns)
		c->token.overlap_end_ns = old->expires_ns;
	if (c->token.expires_ns != 0 && c->token.expires_ns < c->token.overlap_end_ns)
		c->token.overlap_end_ns = c->token.expires_ns;
	return token_store(c, NULL);
}

static int token_join(struct token_change *c, const struct dtss_token_request *request)
{
	const struct dtss_token *invitation = NULL, *before;
	size_t i;
	int rc;

	if (request->invitation == NULL || request->token == NULL ||
	    size_import(&c->token, sizeof c->token, request->token) != 0)
		return token_refuse(c, DTSS_E_INVALID, "token", "the hashes of an invitation and of a new token");
	for (i = 0; i < c->count; i++)
		if ((c->all[i]->flags & DTSS_TOKEN_INVITATION) && !token_is_dead(c->all[i], c->now) &&
		    memcmp(c->all[i]->hash, request->invitation, DTSS_TOKEN_HASH_LEN) == 0)
			invitation = c->all[i];
	if (invitation == NULL)
		return DTSS_E_NOT_FOUND;
	c->who = *invitation->principal;
	if (token_is_reserved(c->who.name))
		c->who.name = request->name;
	before = token_find(c, c->who.name);
	if ((rc = token_check_name(c)) < 0 || (before != invitation && (rc = token_check_free(c, before, 0)) < 0))
		return rc;
	c->token.flags = 0;
	c->token.owner = NULL;
	c->token.created_ns = c->now.wall_ns;
	c->token.expires_ns = 0;
	rc = token_store(c, NULL);
	if (rc == 0 && before != invitation && (rc = token_remove(c, invitation)) < 0)
		c->n->torn = 1; /* The invitation must not stay usable beside the new token. */
	return rc;
}

static int token_run(struct token_change *c, const struct dtss_token_request *request)
{
	int rc;

	if (request->op == DTSS_TOKEN_LIST) {
		token_bind_all(c->all, c->count);
		c->r->answer.u.tokens.tokens = c->all;
		c->r->answer.u.tokens.count = c->count;
		return 0;
	}
	if (request->op < DTSS_TOKEN_CREATE || request->op > DTSS_TOKEN_ROTATE)
		return token_refuse(c, DTSS_E_INVALID, "op", "a value of enum dtss_token_op");
	if (c->n->quiet)
		return DTSS_E_NOSPC;
	if (c->n->ops->cells != NULL && (rc = c->n->ops->cells->map_admit_token(c->n, c->now, c->r, request)) < 0)
		return rc;
	if (request->op == DTSS_TOKEN_CREATE)
		return token_create(c, request);
	if (request->op == DTSS_TOKEN_ROTATE)
		return token_rotate(c, request);
	return request->op == DTSS_TOKEN_REVOKE ? token_revoke(c, request->name) : token_join(c, request);
}

void node_op_token(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		   const struct dtss_request *request)
{
	struct dtss_token_request known;
	struct token_change c = { 0 };
	int rc;

	if (request->u.tokens == NULL || size_import(&known, sizeof known, request->u.tokens) != 0) {
		node_answer_invalid(n, r, "tokens", "a struct dtss_token_request with its size set");
		return;
	}
	c.n = n;
	c.now = now;
	c.r = r;
	rc = token_list(n->sched, &r->keep, &c.all, &c.count);
	if (rc == 0)
		rc = token_run(&c, &known);
	node_answer(n, r, rc, n->quiet ? 0 : node_engine_seq(n));
}
