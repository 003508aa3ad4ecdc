/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include <string.h>
#include "codec/parts.h"
#include "codec/wire.h"
#include "core/driver.h"
#include "node/access/access.h"
#include "node/ops/task/kept_rights.h"

/* Tokens as values of the engine, and the copy from which a server authenticates. */
#define TOKEN_VALUE_PREFIX "token/"
#define TOKEN_ACTOR_PREFIX "actor/" /* It has the same length. */
#define TOKEN_VALUE_NAME_CAP (sizeof TOKEN_VALUE_PREFIX + DTSS_OWNER_LEN_MAX)
#define TOKEN_BYTES_MAX                                                                                                \
	(192 + (size_t)(2 + DTSS_PRINCIPAL_QUEUES_MAX + DTSS_PRINCIPAL_USERS_MAX) * (DTSS_NAME_LEN_MAX + 5))
#define TOKEN_FLAGS                                                                                                    \
	(DTSS_TOKEN_INVITATION | DTSS_TOKEN_REVOKED | DTSS_TOKEN_SUCCESSOR | DTSS_TOKEN_ROTATED |                      \
	 DTSS_TOKEN_DEFAULT_USER)

static void token_value_name(const char *name, int has_owner, char ret_name[TOKEN_VALUE_NAME_CAP])
{
	DTSS_ASSERT(strlen(name) <= DTSS_OWNER_LEN_MAX);
	memcpy(ret_name, has_owner ? TOKEN_ACTOR_PREFIX : TOKEN_VALUE_PREFIX, sizeof TOKEN_VALUE_PREFIX - 1);
	memcpy(ret_name + sizeof TOKEN_VALUE_PREFIX - 1, name, strlen(name) + 1);
}

static int token_is_value(const char *value_name)
{
	return strncmp(value_name, TOKEN_VALUE_PREFIX, sizeof TOKEN_VALUE_PREFIX - 1) == 0 ||
	       strncmp(value_name, TOKEN_ACTOR_PREFIX, sizeof TOKEN_ACTOR_PREFIX - 1) == 0;
}

static int token_get_value(const struct dtss_sched *s, const char *name, int has_owner, const void **ret_data,
			   size_t *ret_len)
{
	char value_name[TOKEN_VALUE_NAME_CAP];

	token_value_name(name, has_owner, value_name);
	return value_get(s, value_name, ret_data, ret_len);
}

static int token_is_listed(const struct dtss_sched *s, const char *value_name)
{
	const void *data;
	size_t len;

	if (strncmp(value_name, TOKEN_ACTOR_PREFIX, sizeof TOKEN_ACTOR_PREFIX - 1) != 0)
		return token_is_value(value_name);
	value_name += sizeof TOKEN_ACTOR_PREFIX - 1;
	return strlen(value_name) <= DTSS_OWNER_LEN_MAX && token_get_value(s, value_name, 0, &data, &len) != 0;
}

static void token_put_names(struct wire_out *out, const char *const *names, size_t count)
{
	wire_put32(out, (uint32_t)count);
	parts_put_strings(out, names, count);
}

static size_t token_encode(const struct dtss_token *token, void *buf, size_t cap)
{
	const struct dtss_principal *who = token->principal;
	struct wire_out out;

	wire_begin(&out, buf, cap, WIRE_TOKEN, token->flags);
	wire_put_string(&out, who->name);
	wire_put8(&out, who->role);
	token_put_names(&out, who->queues, who->queue_count);
	token_put_names(&out, who->users, who->user_count);
	wire_put_bytes(&out, token->hash, sizeof token->hash);
	wire_put64(&out, (uint64_t)token->created_ns);
	wire_put64(&out, (uint64_t)token->expires_ns);
	if (token->flags & DTSS_TOKEN_ROTATED) {
		wire_put_bytes(&out, token->previous_hash, sizeof token->previous_hash);
		wire_put64(&out, (uint64_t)token->overlap_end_ns);
	}
	wire_put_news(&out, WIRE_NEWS_KIND | (token->owner != NULL ? TOKEN_NEWS_OWNER : 0));
	if (token->owner != NULL)
		wire_put_string(&out, token->owner);
	return wire_end(&out);
}

static const char *const *token_get_names(struct wire_in *in, struct keep *k, size_t max, size_t *ret_count)
{
	size_t count = wire_get_count(in, max, 1), i;
	const char **names = keep_array(k, count, sizeof *names);

	for (i = 0; i < count && names != NULL; i++)
		names[i] = keep_string(k, wire_get_string(in, DTSS_NAME_LEN_MAX));
	*ret_count = count;
	return names;
}

static void token_get_hash(struct wire_in *in, uint8_t ret_hash[DTSS_TOKEN_HASH_LEN])
{
	const void *hash = wire_get_bytes(in, DTSS_TOKEN_HASH_LEN);

	if (hash != NULL)
		memcpy(ret_hash, hash, DTSS_TOKEN_HASH_LEN);
}

static int token_decode(const void *data, size_t len, struct keep *k, const struct dtss_token **ret_token)
{
	struct dtss_token *token = keep_take(k, sizeof *token);
	struct dtss_principal *who = keep_take(k, sizeof *who);
	struct wire_in in;
	uint32_t kind;
	int rc = k->failed ? DTSS_E_NOMEM : wire_open(&in, data, len, &kind, &token->flags);

	if (rc < 0)
		return rc;
	if (kind != WIRE_TOKEN || (token->flags & ~(uint32_t)TOKEN_FLAGS) != 0)
		return wire_error(&in);
	token->size = sizeof *token;
	token->principal = who;
	who->size = sizeof *who;
	who->name = keep_string(k, wire_get_string(&in, DTSS_OWNER_LEN_MAX));
	who->role = wire_in_range(&in, wire_get8(&in), DTSS_ROLE_ADMIN, DTSS_ROLE_END - 1);
	who->queues = token_get_names(&in, k, DTSS_PRINCIPAL_QUEUES_MAX, &who->queue_count);
	who->users = token_get_names(&in, k, DTSS_PRINCIPAL_USERS_MAX, &who->user_count);
	token_get_hash(&in, token->hash);
	token->created_ns = (int64_t)wire_get64(&in);
	token->expires_ns = (int64_t)wire_get64(&in);
	if (token->flags & DTSS_TOKEN_ROTATED) {
		token_get_hash(&in, token->previous_hash);
		token->overlap_end_ns = (int64_t)wire_get64(&in);
	}
	if (wire_get_news(&in, TOKEN_NEWS_OWNER) & TOKEN_NEWS_OWNER)
		token->owner = keep_string(k, wire_get_string(&in, DTSS_OWNER_LEN_MAX));
	*ret_token = token;
	return k->failed ? DTSS_E_NOMEM : wire_close(&in);
}

int token_owns_value(const char *value_name)
{
	return token_is_value(value_name) || strcmp(value_name, RECORD_VALUE_TOKENS) == 0;
}

int token_check_value(const char *value_name, const void *data, size_t len, struct keep *k)
{
	const struct dtss_token *token;

	if (token_is_value(value_name))
		return token_decode(data, len, k, &token);
	return token_owns_value(value_name) && len == TOKEN_HEAD_LEN ? 0 : DTSS_E_VERSION;
}

int token_in_use(const struct dtss_sched *s)
{
	const void *data;
	size_t len;

	return value_get(s, RECORD_VALUE_TOKENS, &data, &len) == 0;
}

int token_get(const struct dtss_sched *s, const char *name, struct keep *k, const struct dtss_token **ret_token)
{
	const void *data;
	size_t len;

	if (token_get_value(s, name, 0, &data, &len) != 0 && token_get_value(s, name, 1, &data, &len) != 0)
		return DTSS_E_NOT_FOUND;
	return token_decode(data, len, k, ret_token);
}

static int token_by_name(const void *a, const void *b)
{
	return strcmp((*(const struct dtss_token *const *)a)->principal->name,
		      (*(const struct dtss_token *const *)b)->principal->name);
}

int token_list(const struct dtss_sched *s, struct keep *k, const struct dtss_token ***ret_list, size_t *ret_count)
{
	const struct dtss_token **list;
	size_t count = 0, len;
	const char *name = NULL;
	const void *data;
	int rc = 0;

	while (value_after(s, name, &name, &data, &len) == 0)
		count += (size_t)token_is_value(name);
	list = keep_array(k, count, sizeof(const struct dtss_token *));
	if (k->failed)
		return DTSS_E_NOMEM;
	for (name = NULL, count = 0; rc == 0 && value_after(s, name, &name, &data, &len) == 0;)
		if (token_is_listed(s, name))
			rc = token_decode(data, len, k, &list[count++]);
	if (rc == 0 && count > 1)
		qsort(list, count, sizeof(const struct dtss_token *), token_by_name);
	*ret_list = list;
	*ret_count = count;
	return rc;
}

static int token_head(const struct dtss_sched *s, uint8_t ret_head[TOKEN_HEAD_LEN])
{
	const void *data;
	size_t len;

	memset(ret_head, 0, TOKEN_HEAD_LEN);
	if (value_get(s, RECORD_VALUE_TOKENS, &data, &len) != 0)
		return 0;
	if (len != TOKEN_HEAD_LEN)
		return DTSS_E_VERSION;
	memcpy(ret_head, data, len);
	return 1;
}

int token_put(struct dtss_node *n, struct dtss_time now, struct keep *k, const char *name,
	      const struct dtss_token *token, const uint8_t *key)
{
	const int has_owner = token != NULL && token->owner != NULL;
	char value_name[TOKEN_VALUE_NAME_CAP];
	uint8_t head[TOKEN_HEAD_LEN];
	const void *other;
	void *bytes = token != NULL ? keep_take(k, TOKEN_BYTES_MAX) : NULL;
	size_t len = bytes != NULL ? token_encode(token, bytes, TOKEN_BYTES_MAX) : 0;
	int rc = k->failed ? DTSS_E_NOMEM : token_head(n->sched, head);

	if (rc < 0)
		return rc;
	DTSS_ASSERT(len <= TOKEN_BYTES_MAX);
	if (rc == 0)
		memcpy(head, key, DTSS_TOKEN_KEY_LEN);
	(void)wire_add64(wire_add64(head + DTSS_TOKEN_KEY_LEN, (uint64_t)now.wall_ns), snapshot_seq(n->sched));
	token_value_name(name, has_owner, value_name);
	if (token != NULL || value_get(n->sched, value_name, &other, &len) == 0)
		rc = node_engine_put(n, now, value_name, bytes, token != NULL ? len : 0);
	if (rc < 0)
		return rc;
	token_value_name(name, !has_owner, value_name);
	rc = value_get(n->sched, value_name, &other, &len) == 0 ? node_engine_put(n, now, value_name, NULL, 0) : 0;
	if (rc == 0)
		rc = node_engine_put(n, now, RECORD_VALUE_TOKENS, head, sizeof head);
	if (rc == 0)
		rc = kept_rights_end(n, now);
	if (rc == 0 && n->ops->cells != NULL)
		rc = n->ops->cells->map_touch(n, now);
	node_pending_wake(n, PENDING_AT_ONCE); /* An owner may now read the schedule that its task waits for. */
	if (rc < 0)
		n->torn = 1; /* Without a new stamp no server would notice the change, so the batch is given up. */
	return rc;
}

void node_tokens_close(struct dtss_node *n)
{
	keep_fini(&n->tokens->keep);
}

/* After a failure the node has no copy, so that its server cannot go on accepting a revoked token. */
static int tokens_refresh(struct dtss_node *n, const struct dtss_sched *s)
{
	struct node_tokens *t = n->tokens;
	uint8_t head[TOKEN_HEAD_LEN];
	int in_use = token_head(s, head), rc = in_use;

	if (rc >= 0 && t->known && memcmp(head, t->head, sizeof head) == 0)
		return 0;
	keep_fini(&t->keep);
	keep_init(&t->keep, &n->mem);
	t->list = NULL;
	t->count = 0;
	if (in_use > 0)
		rc = token_list(s, &t->keep, &t->list, &t->count);
	if (rc == 0)
		token_bind_all(t->list, t->count);
	for (size_t i = 0; rc == 0 && i < t->count; i++)
		if (t->list[i]->flags &
		    DTSS_TOKEN_SUSPENDED) /* A server that embeds the node need not check the flag. */
			((struct dtss_principal *)t->list[i]->principal)->role = 0;
	memcpy(t->head, head, sizeof head);
	t->version = in_use > 0 ? ++t->copies : 0;
	t->known = rc == 0;
	return rc;
}

int dtss_node_tokens(struct dtss_node *node, struct dtss_tokens *ret_tokens)
{
	const struct dtss_sched *s = node->sched;
	const struct node_tokens *t = node->tokens;
	int rc;

	DTSS_ASSERT(ret_tokens != NULL);
	if (!node_is_own(node))
		return DTSS_E_FORKED;
	if (node->cfg.wire != NULL)
		return DTSS_E_UNSUPPORTED;
	if (ret_tokens->size < sizeof *ret_tokens)
		return DTSS_E_INVALID;
	if (s == NULL && node->cluster != NULL && node->cluster->standby.loaded)
		s = node->cluster->standby.sched;
	rc = s != NULL ? tokens_refresh(node, s) : 0;
	if (rc < 0 || !t->known)
		return rc < 0 ? rc : DTSS_E_AGAIN;
	ret_tokens->version = t->version;
	ret_tokens->tokens = t->list;
	ret_tokens->count = t->count;
	ret_tokens->key = t->version != 0 ? t->head : NULL;
	return 0;
}
