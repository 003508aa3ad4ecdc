/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include <string.h>
#include "store/redis/redis.h"

/*
 * Finding the primary. A Sentinel that was cut off still names the old primary, so the highest configuration epoch decides.
 * The old primary may also keep accepting writes for a while, so a connected scheduler keeps asking.
 */

static int read_epoch(struct rd_conn *conn, uint64_t *ret_epoch)
{
	const char *service = conn->log->url.service;
	redisReply *reply = rd_say(conn, "SENTINEL", "MASTER", service, NULL);
	const redisReply *epoch = rd_field(reply, "config-epoch");
	const char *error_text = reply != NULL && reply->type == REDIS_REPLY_ERROR ? reply->str : "";
	int error = DTSS_OK;

	if (epoch != NULL)
		*ret_epoch = strtoull(epoch->str, NULL, 10);
	else if (strstr(error_text, "No such master") != NULL)
		error = rd_fail(conn, DTSS_E_INVALID,
				"%s monitors no primary named \"%s\"; use the name from \"sentinel monitor\"",
				conn->peer, service);
	else if (strstr(error_text, "unknown command") != NULL) /* text-match: from Redis */
		error = rd_fail(
			conn, DTSS_E_INVALID,
			"%s is a Redis server, not a Sentinel; put the Sentinels' addresses in the URL, or use a redis:// URL",
			conn->peer);
	else
		return rd_unexpected(conn, "SENTINEL MASTER", reply);
	freeReplyObject(reply);
	return error;
}

/* During a failover, only this command already names the promoted replica. */
static int read_address(struct rd_conn *conn, struct rd_address *ret_address)
{
	redisReply *reply = rd_say(conn, "SENTINEL", "GET-MASTER-ADDR-BY-NAME", conn->log->url.service, NULL);
	int is_pair = reply != NULL && reply->elements == 2 && reply->element[0]->type == REDIS_REPLY_STRING &&
		      reply->element[1]->type == REDIS_REPLY_STRING;
	long port = is_pair ? strtol(reply->element[1]->str, NULL, 10) : 0;

	if (port <= 0 || port > UINT16_MAX || reply->element[0]->len == 0 || reply->element[0]->len > RD_HOST_LEN_MAX)
		return rd_unexpected(conn, "SENTINEL GET-MASTER-ADDR-BY-NAME", reply);
	memcpy(ret_address->host, reply->element[0]->str, reply->element[0]->len + 1);
	ret_address->port = (int)port;
	freeReplyObject(reply);
	return DTSS_OK;
}

/* The epoch is read first, so that a failover in between cannot give the old address a new epoch. */
static int ask(struct rd_conn *conn, size_t i, struct rd_primary *ret_primary)
{
	const struct rd_url *url = &conn->log->url;
	int error = rd_dial(conn, "Sentinel", &url->addresses[i], RD_SENTINEL_MS);

	if (error == DTSS_OK)
		error = rd_login(conn, &url->sentinel_login);
	if (error == DTSS_OK)
		error = read_epoch(conn, &ret_primary->epoch);
	if (error == DTSS_OK)
		error = read_address(conn, &ret_primary->address);
	rd_hang_up(conn);
	return error;
}

/* Call it with the lock held. Lanes that wait for the old primary give up at once. */
static void adopt(struct rd_log *log, const struct rd_primary *primary)
{
	const struct rd_address *old = &log->primary.address;

	if (old->port != primary->address.port || strcmp(old->host, primary->address.host) != 0)
		for (int i = 0; i < REPLICATED_LANES; i++)
			rd_cancel(&log->lanes[i].server);
	log->primary = *primary;
}

int rd_sentinel_ask_all(struct rd_lane *lane, struct rd_address *ret_address)
{
	struct rd_log *log = lane->sentinel.log;
	struct rd_primary best = { 0 }, one = { 0 };
	size_t responses = 0;
	char problem[DTSS_STORE_PROBLEM_MAX] = "";
	uint64_t known_epoch;
	int error = DTSS_E_AGAIN;

	(void)pthread_mutex_lock(&log->lock);
	known_epoch = log->primary.epoch;
	(void)pthread_mutex_unlock(&log->lock);
	for (size_t i = 0; i < log->url.address_count; i++) {
		int result = ask(&lane->sentinel, i, &one);

		if (result == DTSS_OK && (responses++ == 0 || one.epoch > best.epoch))
			best = one;
		if (result < 0 && error == DTSS_E_AGAIN) { /* A fault of the setup is the most useful message. */
			error = result;
			memcpy(problem, lane->sentinel.problem, sizeof problem);
		}
	}
	(void)pthread_mutex_lock(&log->lock);
	/* The epoch goes back only if all Sentinels agree, as they do after they were set up again. */
	if (responses > 0 && (best.epoch >= log->primary.epoch ||
			      (responses == log->url.address_count && log->primary.epoch == known_epoch)))
		adopt(log, &best);
	*ret_address = log->primary.address;
	(void)pthread_mutex_unlock(&log->lock);
	return ret_address->host[0] != '\0' ? DTSS_OK : rd_fail(&lane->sentinel, error, "%s", problem);
}

void rd_sentinel_ask_next(struct rd_lane *lane)
{
	struct rd_log *log = lane->sentinel.log;
	struct rd_primary primary = { 0 };
	size_t i;

	(void)pthread_mutex_lock(&log->lock);
	i = log->next_sentinel++ % log->url.address_count;
	(void)pthread_mutex_unlock(&log->lock);
	if (ask(&lane->sentinel, i, &primary) < 0)
		return;
	(void)pthread_mutex_lock(&log->lock);
	if (primary.epoch > log->primary.epoch)
		adopt(log, &primary);
	(void)pthread_mutex_unlock(&log->lock);
}
