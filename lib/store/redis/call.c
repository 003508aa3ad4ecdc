/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "store/redis/redis.h"

/* Runs the script, and turns its response into an error code and a message. */

const redisReply *rd_value(const struct rd_lane *lane, size_t i)
{
	return lane->reply->element[i + 1];
}

uint64_t rd_number(const struct rd_lane *lane, size_t i)
{
	return (uint64_t)rd_value(lane, i)->integer;
}

static redisReply *evaluate(struct rd_conn *conn, const struct rd_args *args)
{
	struct rd_log *log = conn->log;
	struct rd_args all = { 0 };
	char id[sizeof log->id];

	(void)pthread_mutex_lock(&log->lock);
	memcpy(id, log->id, sizeof id);
	(void)pthread_mutex_unlock(&log->lock);
	rd_add_text(&all, "EVALSHA");
	rd_add_text(&all, conn->sha);
	rd_add_number(&all, RD_KEYS);
	for (int i = 0; i < RD_KEYS; i++)
		rd_add_text(&all, log->keys[i]);
	rd_add_text(&all, conn->server_id);
	rd_add_text(&all, id);
	for (int i = 0; i < args->count; i++)
		rd_add_bytes(&all, args->values[i], args->lens[i]);
	return rd_send(conn, &all);
}

static int explain_foreign(struct rd_conn *conn)
{
	return rd_fail(conn, DTSS_E_NOT_OURS,
		       "%s has keys named %s:* that do not belong to a store; add prefix=NAME to the URL", conn->peer,
		       conn->log->url.prefix);
}

/* Redis 6.2 puts its own words before an error that comes from inside the script. */
static int explain_error(struct rd_conn *conn, const char *text)
{
	/* The server reports these before the script's first write. */
	static const char *const refusals[] = { "READONLY ",   "LOADING ", "BUSY ",   "MISCONF ", "NOREPLICAS ",
						"MASTERDOWN ", "NOAUTH ",  "NOPERM ", "NOSCRIPT " };
	int error = DTSS_E_UNKNOWN;

	if (strstr(text, "OOM command not allowed") != NULL)
		return rd_fail(conn, DTSS_E_NOSPC, "%s has reached maxmemory; raise it, or delete other keys",
			       conn->peer);
	if (strstr(text, "WRONGTYPE ") != NULL)
		return explain_foreign(conn);
	for (size_t i = 0; i < sizeof refusals / sizeof refusals[0] && error != DTSS_E_AGAIN; i++) {
		const char *found = strstr(text, refusals[i]);

		error = found != NULL ? DTSS_E_AGAIN : error;
		text = found != NULL ? found : text;
	}
	rd_hang_up(conn); /* The next connection finds the primary and logs in again. */
	return rd_fail(conn, error, "%s rejected a request: %s", conn->peer, text);
}

static int explain_word(struct rd_conn *conn, const char *word, const char *detail)
{
	const char *prefix = conn->log->url.prefix;

	if (strcmp(word, "fenced") == 0)
		return DTSS_E_EPOCH;
	if (strcmp(word, "held") == 0)
		return DTSS_E_NOT_LEADER;
	if (strcmp(word, "compacted") == 0)
		return DTSS_E_COMPACTED;
	if (strcmp(word, "replaced") == 0)
		return rd_fail(conn, DTSS_E_AGAIN, "the snapshot in %s was replaced while it was read", conn->peer);
	if (strcmp(word, "missing") == 0)
		return rd_fail(conn, DTSS_E_NOT_FOUND, "%s has no key %s:head", conn->peer, prefix);
	if (strcmp(word, "recreated") == 0)
		return rd_fail(
			conn, DTSS_E_REPLACED,
			"the data in %s under the prefix %s was deleted, and a new store was created there; see RECOVERY in dtss_redis(7)",
			conn->peer, prefix);
	if (strcmp(word, "damaged") == 0)
		return rd_fail(conn, DTSS_E_CORRUPT,
			       "the key %s in %s was deleted or changed; see RECOVERY in dtss_redis(7)", detail,
			       conn->peer);
	if (strcmp(word, "newer") == 0)
		return rd_fail(conn, DTSS_E_VERSION, "the store in %s has the newer format %s; upgrade this program",
			       conn->peer, detail);
	return explain_foreign(conn);
}

static int reply_type_of(char letter)
{
	switch (letter) {
	case 'i':
		return REDIS_REPLY_INTEGER;
	case 's':
		return REDIS_REPLY_STRING;
	default:
		return REDIS_REPLY_ARRAY;
	}
}

static int has_shape(const redisReply *reply, const char *shape)
{
	if (reply->elements != strlen(shape) + 1)
		return 0;
	for (size_t i = 0; shape[i] != '\0'; i++)
		if (reply->element[i + 1]->type != reply_type_of(shape[i]))
			return 0;
	return 1;
}

static int explain(struct rd_conn *conn, const redisReply *reply, const char *shape)
{
	const char *word = reply->elements > 0 ? reply->element[0]->str : NULL;

	if (reply->type == REDIS_REPLY_ERROR)
		return explain_error(conn, reply->str);
	if (word != NULL && strcmp(word, "ok") != 0)
		return explain_word(conn, word, has_shape(reply, "s") ? reply->element[1]->str : "");
	if (word != NULL && has_shape(reply, shape))
		return DTSS_OK;
	rd_hang_up(conn);
	return rd_fail(conn, DTSS_E_UNKNOWN, "%s sent an unexpected response to EVALSHA", conn->peer);
}

int rd_write(struct rd_lane *lane, const struct rd_args *args, const char *shape)
{
	struct rd_conn *conn = &lane->server;
	redisReply *reply;
	int error = rd_connect(lane);

	if (error < 0)
		return error;
	reply = evaluate(conn, args);
	if (reply != NULL && reply->type == REDIS_REPLY_ERROR && strncmp(reply->str, "NOSCRIPT", 8) == 0) {
		freeReplyObject(reply);
		if (rd_load_script(conn) < 0)
			return DTSS_E_AGAIN;
		reply = evaluate(conn, args);
	}
	freeReplyObject(lane->reply); /* Not earlier, because an argument may point into it. */
	lane->reply = reply;
	return reply != NULL ? explain(conn, reply, shape) : DTSS_E_UNKNOWN;
}

int rd_call(struct rd_lane *lane, const struct rd_args *args, const char *shape)
{
	int error = rd_write(lane, args, shape);

	return error == DTSS_E_UNKNOWN ? DTSS_E_AGAIN : error;
}
