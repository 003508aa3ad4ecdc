/* SPDX-License-Identifier: MIT */
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <dtss/time.h>
#include "store/redis/redis.h"

/* Keeps a lane connected to the primary. */

struct rd_lane *rd_lane_begin(struct replicated_log *log, struct replicated_call *call)
{
	struct rd_lane *lane = &((struct rd_log *)log)->lanes[call->lane];

	freeReplyObject(lane->reply);
	lane->reply = NULL;
	lane->server.problem = lane->sentinel.problem = call->problem;
	return lane;
}

int rd_load_script(struct rd_conn *conn)
{
	redisReply *reply = rd_say(conn, "SCRIPT", "LOAD", rd_script, NULL);

	if (reply == NULL || reply->type != REDIS_REPLY_STRING || reply->len != RD_SHA_LEN)
		return rd_unexpected(conn, "SCRIPT LOAD", reply);
	memcpy(conn->sha, reply->str, sizeof conn->sha);
	freeReplyObject(reply);
	return DTSS_OK;
}

static int select_database(struct rd_conn *conn, int database)
{
	char number[16];
	redisReply *reply;
	int error = DTSS_OK;

	(void)snprintf(number, sizeof number, "%d", database);
	reply = rd_say(conn, "SELECT", number, NULL);
	if (reply != NULL && reply->type == REDIS_REPLY_ERROR && strstr(reply->str, "out of range") != NULL)
		error = rd_fail(conn, DTSS_E_INVALID,
				"%s has no database %d; use a lower number, or raise \"databases\"", conn->peer,
				database);
	else if (reply == NULL || reply->type != REDIS_REPLY_STATUS)
		return rd_unexpected(conn, "SELECT", reply);
	freeReplyObject(reply);
	return error;
}

static void note_settings(struct rd_log *log, const struct rd_server *server)
{
	(void)pthread_mutex_lock(&log->lock);
	log->durability = server->durability;
	log->maxmemory = server->maxmemory;
	log->sees_listeners = server->sees_listeners;
	(void)pthread_mutex_unlock(&log->lock);
}

#define ACCEPT_RISK "add allow_data_loss=yes to the URL's parameters"
#define SYNC_SETTINGS "appendonly yes, appendfsync always and no-appendfsync-on-rewrite no"

static int check_sync(struct rd_conn *conn, enum rd_sync sync)
{
	switch (sync) {
	case RD_SYNC_OFF:
	case RD_SYNC_LATE:
		return rd_fail(conn, DTSS_E_UNSUPPORTED,
			       "%s does not sync every write, so a crash would lose tasks; set " SYNC_SETTINGS
			       ", also in redis.conf, or " ACCEPT_RISK,
			       conn->peer);
	case RD_SYNC_HIDDEN:
		return rd_fail(conn, DTSS_E_UNSUPPORTED,
			       "%s hides appendfsync and no-appendfsync-on-rewrite, so a crash may lose tasks; allow "
			       "CONFIG GET, or " ACCEPT_RISK,
			       conn->peer);
	case RD_SYNC_PENDING:
		return rd_fail(conn, DTSS_E_AGAIN, "%s is busy, or is still writing its append-only file", conn->peer);
	case RD_SYNC_ALWAYS:
		break;
	}
	return DTSS_OK;
}

/* Fails for a server that can lose acknowledged writes. A running store that accepts the risk goes on even under eviction. */
static int check_settings(struct rd_conn *conn, const struct rd_server *server, int established)
{
	const struct rd_url *url = &conn->log->url;

	if (server->policy[0] != '\0' && !(established && url->allows_data_loss))
		return rd_fail(
			conn, DTSS_E_UNSUPPORTED,
			"%s has maxmemory-policy %s, which could evict the store's keys; set it to noeviction or "
			"to a volatile-* policy",
			conn->peer, server->policy);
	if (url->allows_data_loss)
		return DTSS_OK;
	if (url->service != NULL)
		return rd_fail(conn, DTSS_E_UNSUPPORTED,
			       "Redis replicates asynchronously, so a Sentinel failover can lose tasks; use a single "
			       "Redis server, Raft or PostgreSQL, or " ACCEPT_RISK);
	return check_sync(conn, server->sync);
}

static void cancel_lanes(struct rd_log *log)
{
	(void)pthread_mutex_lock(&log->lock);
	for (int i = 0; i < REPLICATED_LANES; i++)
		rd_cancel(&log->lanes[i].server);
	(void)pthread_mutex_unlock(&log->lock);
}

/* Whichever lane finds that the server has become unsafe, the others must stop writing through their open connections. */
static int enforce_settings(struct rd_conn *conn, const struct rd_server *server, int established)
{
	const int error = check_settings(conn, server, established);

	if (error == DTSS_E_UNSUPPORTED && established)
		cancel_lanes(conn->log);
	return error;
}

static int prepare(struct rd_conn *conn, int established)
{
	struct rd_log *log = conn->log;
	struct rd_server server = { 0 };
	int error = rd_login(conn, &log->url.login);

	if (error == DTSS_OK)
		error = rd_server_read(conn, &server);
	if (error == DTSS_OK)
		error = enforce_settings(conn, &server, established);
	if (error == DTSS_OK && log->url.database != 0)
		error = select_database(conn, log->url.database);
	if (error == DTSS_OK)
		error = rd_server_check_rights(conn);
	if (error == DTSS_OK)
		error = rd_load_script(conn);
	if (error < 0)
		return error;
	memcpy(conn->server_id, server.id, sizeof conn->server_id);
	note_settings(log, &server);
	return DTSS_OK;
}

/* A server may close an idle connection. Noticing that first spares the next write an unknown outcome. */
static int is_open(const struct rd_conn *conn)
{
	return conn->context != NULL && poll(&(struct pollfd){ conn->fd, POLLRDHUP, 0 }, 1, 0) == 0;
}

int rd_connect(struct rd_lane *lane)
{
	struct rd_conn *conn = &lane->server;
	struct rd_log *log = conn->log;
	struct rd_address address;
	int established, interrupted, error = DTSS_OK;

	if (is_open(conn))
		return DTSS_OK;
	rd_hang_up(conn);
	(void)pthread_mutex_lock(&log->lock);
	established = log->established;
	interrupted = log->interrupted;
	(void)pthread_mutex_unlock(&log->lock);
	if (interrupted)
		return rd_fail(conn, DTSS_E_AGAIN, "the store is closing");
	address = log->url.addresses[0];
	if (log->url.service != NULL)
		error = rd_sentinel_ask_all(lane, &address);
	if (error == DTSS_OK)
		error = rd_dial(conn, "Redis", &address, RD_CONNECT_MS);
	if (error == DTSS_OK)
		error = prepare(conn, established);
	(void)pthread_mutex_lock(&log->lock);
	if (error == DTSS_OK && log->url.service != NULL &&
	    (address.port != log->primary.address.port || strcmp(address.host, log->primary.address.host) != 0))
		error = rd_fail(conn, DTSS_E_AGAIN, "%s is no longer the primary", conn->peer);
	log->established |= error == DTSS_OK;
	(void)pthread_mutex_unlock(&log->lock);
	if (error < 0)
		rd_hang_up(conn);
	return error < 0 && established ? DTSS_E_AGAIN : error;
}

int rd_refresh(struct rd_lane *lane)
{
	struct rd_conn *conn = &lane->server;
	struct rd_log *log = conn->log;
	uint64_t now_ms = dtss_now().mono_ns / 1000000;
	struct rd_server server = { 0 };
	int due, error;

	(void)pthread_mutex_lock(&log->lock);
	due = conn->context != NULL && now_ms >= log->refreshed_ms + RD_REFRESH_MS;
	log->refreshed_ms = due ? now_ms : log->refreshed_ms;
	(void)pthread_mutex_unlock(&log->lock);
	if (due && log->url.service != NULL)
		rd_sentinel_ask_next(lane);
	if (!due || !is_open(conn))
		return DTSS_OK;
	error = rd_server_read(conn, &server);
	if (error == DTSS_OK) {
		note_settings(log, &server);
		error = enforce_settings(conn, &server, 1);
	}
	if (error < 0)
		rd_hang_up(conn);
	if (error == DTSS_OK && strcmp(server.id, conn->server_id) != 0) /* All lanes must learn the new ID. */
		cancel_lanes(log);
	return error < 0 ? DTSS_E_AGAIN : DTSS_OK;
}
