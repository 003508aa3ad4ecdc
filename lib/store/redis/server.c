/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "store/redis/redis.h"

/* The server's version, role and settings, and the user's permissions. */

#define VALUE_MAX 48

/* Returns value, which is "" if INFO lacks the name. */
static const char *info_value(const char *info, const char *name, char value[VALUE_MAX])
{
	const char *at;

	(void)snprintf(value, VALUE_MAX, "\n%s:", name);
	at = strstr(info, value);
	at = at != NULL ? at + strlen(value) : "";
	(void)snprintf(value, VALUE_MAX, "%.*s", (int)strcspn(at, "\r\n"), at);
	return value;
}

static int info_is(const char *info, const char *name, const char *expected)
{
	char value[VALUE_MAX];

	return strcmp(info_value(info, name, value), expected) == 0;
}

static uint64_t info_number(const char *info, const char *name)
{
	char value[VALUE_MAX];

	return strtoull(info_value(info, name, value), NULL, 10);
}

static int check_kind(struct rd_conn *conn, const char *info)
{
	char version[VALUE_MAX], *rest;
	long major = strtol(info_value(info, "redis_version", version), &rest, 10);
	long minor = rest[0] == '.' ? strtol(rest + 1, NULL, 10) : 0;

	if (info_is(info, "redis_mode", "sentinel") || info_is(info, "server_mode", "sentinel"))
		return rd_fail(conn, DTSS_E_INVALID, "%s is a Sentinel; use redis+sentinel://HOST:PORT/NAME",
			       conn->peer);
	if (major < 6 || (major == 6 && minor < 2))
		return rd_fail(conn, DTSS_E_UNSUPPORTED, "%s has version \"%s\"; version 6.2 or later is required",
			       conn->peer, version);
	if (info_is(info, "cluster_enabled", "1"))
		return rd_fail(conn, DTSS_E_UNSUPPORTED,
			       "%s runs in cluster mode, which is not supported; use a single primary, or Sentinel",
			       conn->peer);
	if (info_is(info, "run_id", ""))
		return rd_fail(conn, DTSS_E_UNSUPPORTED,
			       "%s reports no run_id in INFO, which the store needs to detect a failover", conn->peer);
	if (info_is(info, "role", "slave"))
		return rd_fail(conn, DTSS_E_AGAIN, "%s is a replica; the store needs the primary", conn->peer);
	if (info_is(info, "loading", "1"))
		return rd_fail(conn, DTSS_E_AGAIN, "%s is loading its data", conn->peer);
	return DTSS_OK;
}

/* Returns 1 or 0, or -1 if the server does not show the setting. */
static int config_is(struct rd_conn *conn, const char *name, const char *expected)
{
	redisReply *reply = conn->config_hidden ? NULL : rd_say(conn, "CONFIG", "GET", name, NULL);
	const redisReply *value = rd_field(reply, name);
	int result = value == NULL ? -1 : strcmp(value->str, expected) == 0;
	const int is_busy = reply != NULL && reply->type == REDIS_REPLY_ERROR && strncmp(reply->str, "BUSY", 4) == 0;

	/* A managed service may respond with an empty list instead of an error. */
	conn->config_hidden |= reply != NULL && value == NULL && !is_busy;
	freeReplyObject(reply);
	return result;
}

/*
 * After appendonly is switched on, the file is useless until its first rewrite ends. INFO shows that rewrite like any other, so
 * a rewrite counts as harmless only if the server had a file and no rewrite before.
 */
static int has_aof(struct rd_log *log, const char *info)
{
	char run[VALUE_MAX];
	int complete = info_is(info, "aof_enabled", "1");

	(void)info_value(info, "run_id", run);
	(void)pthread_mutex_lock(&log->lock);
	if (info_is(info, "aof_rewrite_in_progress", "1") || info_is(info, "aof_rewrite_scheduled", "1"))
		complete = complete && strcmp(log->aof_run, run) == 0;
	(void)snprintf(log->aof_run, sizeof log->aof_run, "%s", complete ? run : "");
	(void)pthread_mutex_unlock(&log->lock);
	return complete;
}

/* INFO shows whether there is an append-only file. Only CONFIG shows when it is synchronized. */
static enum rd_sync read_sync(struct rd_conn *conn, const char *info, int is_complete)
{
	int always, during_rewrite;

	if (!info_is(info, "aof_enabled", "1"))
		return RD_SYNC_OFF;
	always = config_is(conn, "appendfsync", "always");
	during_rewrite = config_is(conn, "no-appendfsync-on-rewrite", "no");
	if (always == 0 || during_rewrite == 0)
		return RD_SYNC_LATE;
	if (conn->config_hidden)
		return RD_SYNC_HIDDEN;
	return always == 1 && during_rewrite == 1 && is_complete ? RD_SYNC_ALWAYS : RD_SYNC_PENDING;
}

/* Sets the sync mode and the durability class. Without an append-only file, the class depends on the RDB files. */
static void read_durability(struct rd_conn *conn, const char *info, struct rd_server *server)
{
	const int is_complete = has_aof(conn->log, info);
	const int may_fail_over = conn->log->url.service != NULL || !info_is(info, "connected_slaves", "0");

	server->sync = read_sync(conn, info, is_complete);
	if (server->policy[0] != '\0' || (!is_complete && config_is(conn, "save", "") != 0))
		server->durability = DTSS_DURABILITY_D0;
	else if (server->sync == RD_SYNC_ALWAYS && !may_fail_over)
		server->durability = DTSS_DURABILITY_D2;
	else
		server->durability = DTSS_DURABILITY_D1;
}

/*
 * The ID changes whenever the server may have lost writes: run_id with each start, and master_replid2 with each promotion.
 * master_replid is of no use, because it also changes when the first replica connects.
 */
static void identify(const char *info, char id[RD_SERVER_ID_MAX])
{
	char run[VALUE_MAX], promotion[VALUE_MAX];

	(void)info_value(info, "master_replid2", promotion);
	(void)snprintf(id, RD_SERVER_ID_MAX, "%s/%s", info_value(info, "run_id", run),
		       promotion[strspn(promotion, "0")] != '\0' ? promotion : "");
}

int rd_server_read(struct rd_conn *conn, struct rd_server *ret_server)
{
	redisReply *reply = rd_say(conn, "INFO", NULL);
	char value[VALUE_MAX];
	int error, safe;

	if (reply == NULL || reply->type != REDIS_REPLY_STRING)
		return rd_unexpected(conn, "INFO", reply);
	error = check_kind(conn, reply->str);
	if (error == DTSS_OK) {
		identify(reply->str, ret_server->id);
		ret_server->maxmemory = info_number(reply->str, "maxmemory");
		ret_server->used_memory =
			info_number(reply->str, "used_memory") - info_number(reply->str, "mem_not_counted_for_evict");
		/* The volatile policies evict only keys that expire, and the store's keys never do. */
		(void)info_value(reply->str, "maxmemory_policy", value);
		safe = value[0] == '\0' || strcmp(value, "noeviction") == 0 || strncmp(value, "volatile-", 9) == 0;
		(void)snprintf(ret_server->policy, sizeof ret_server->policy, "%.31s", safe ? "" : value);
		read_durability(conn, reply->str, ret_server);
		ret_server->sees_listeners = safe && !conn->config_hidden && conn->log->url.service == NULL &&
					     info_is(reply->str, "connected_slaves", "0");
	}
	freeReplyObject(reply);
	return error == DTSS_OK && conn->context == NULL ? DTSS_E_AGAIN : error;
}

/* ---- permissions ---- */

/* Each command of the store with enough arguments, where K is a key and C is the channel. */
static const char *const needed[][6] = {
	{ "EVALSHA", "0", "0" },
	{ "TIME" },
	{ "EXISTS", "K" },
	{ "HGETALL", "K" },
	{ "HMGET", "K", "f" },
	{ "HSET", "K", "f", "v" },
	{ "HDEL", "K", "f" },
	{ "HLEN", "K" },
	{ "UNLINK", "K" },
	{ "RENAME", "K", "K" },
	{ "XADD", "K", "1", "f", "v" },
	{ "XLEN", "K" },
	{ "XRANGE", "K", "1", "1" },
	{ "XTRIM", "K", "MINID", "0" },
	{ "XREAD", "STREAMS", "K", "0" },
	{ "PUBLISH", "C", "m" },
};

static int check_command(struct rd_conn *conn, const char *const *words, enum rd_key key)
{
	struct rd_args args = { 0 };
	char command[RD_KEY_MAX + 16];
	const char *object = "";
	redisReply *reply;

	for (size_t i = 0; words[i] != NULL; i++) {
		int named = strcmp(words[i], "K") == 0 || strcmp(words[i], "C") == 0;

		if (named)
			object = conn->log->keys[words[i][0] == 'K' ? key : RD_CHANNEL];
		rd_add_text(&args, named ? object : words[i]);
	}
	reply = rd_send(conn, &args);
	/* Other errors, such as a full memory, are temporary and do not concern permissions. */
	if (reply != NULL && (reply->type != REDIS_REPLY_ERROR ||
			      (strncmp(reply->str, "NOPERM", 6) != 0 && strncmp(reply->str, "ERR unknown", 11) != 0))) {
		freeReplyObject(reply);
		return DTSS_OK;
	}
	(void)snprintf(command, sizeof command, "%s%s%s", words[0], object[0] != '\0' ? " " : "", object);
	return rd_unexpected(conn, command, reply);
}

static int expect_ok(struct rd_conn *conn, const char *command)
{
	redisReply *reply = rd_say(conn, command, NULL);

	if (reply == NULL || reply->type != REDIS_REPLY_STATUS)
		return rd_unexpected(conn, command, reply);
	freeReplyObject(reply);
	return DTSS_OK;
}

/*
 * Redis does not undo a script that fails halfway, so a missing permission must be found first. The server checks a command
 * when it is queued after MULTI. No EXEC follows, so none of them runs. After an error the caller closes the connection.
 */
int rd_server_check_rights(struct rd_conn *conn)
{
	int error = expect_ok(conn, "MULTI");

	for (size_t i = 0; error == DTSS_OK && i < sizeof needed / sizeof needed[0]; i++)
		error = check_command(conn, needed[i], RD_KEY_LOG);
	for (int key = 0; error == DTSS_OK && key < RD_KEYS; key++)
		error = check_command(conn, (const char *const[]){ "UNLINK", "K", NULL }, (enum rd_key)key);
	return error == DTSS_OK ? expect_ok(conn, "DISCARD") : error;
}
