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

/* Once the store runs, an unsafe eviction policy only lowers the durability class. Stopping would not protect the keys. */
static int prepare(struct rd_conn *conn, int established)
{
	struct rd_log *log = conn->log;
	struct rd_server server = { 0 };
	int error = rd_login(conn, &log->url.login);

	if (error == DTSS_OK)
		error = rd_server_read(conn, &server);
	if (error == DTSS_OK && server.policy[0] != '\0' && !established)
		error = rd_fail(
			conn, DTSS_E_UNSUPPORTED,
			"%s has maxmemory-policy %s, which could evict the store's keys; set it to noeviction or "
			"to a volatile-* policy",
			conn->peer, server.policy);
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
	if (error == DTSS_OK)
		note_settings(log, &server);
	if (error < 0)
		rd_hang_up(conn);
	if (error == DTSS_OK && strcmp(server.id, conn->server_id) != 0) { /* All lanes must learn the new ID. */
		(void)pthread_mutex_lock(&log->lock);
		for (int i = 0; i < REPLICATED_LANES; i++)
			rd_cancel(&log->lanes[i].server);
		(void)pthread_mutex_unlock(&log->lock);
	}
	return error < 0 ? DTSS_E_AGAIN : DTSS_OK;
}
