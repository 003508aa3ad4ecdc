/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include "store/redis/redis.h"

/* The function table, the lock and appends. */

#define TTL_MS_MAX UINT64_C(1000000000000) /* keeps the expiry below 2^53 microseconds */
#define RENEW_SILENCE_MS_MIN 1000

static int read_id(const redisReply *text, uint8_t id[REPLICATED_ID_LEN])
{
	if (text->len != RD_ID_TEXT_LEN || strspn(text->str, "0123456789abcdef") != RD_ID_TEXT_LEN)
		return 0;
	for (size_t i = 0; i < REPLICATED_ID_LEN; i++)
		id[i] = (uint8_t)strtoul((char[]){ text->str[2 * i], text->str[2 * i + 1], '\0' }, NULL, 16);
	return 1;
}

static int log_status(struct replicated_log *base, struct replicated_call *call, struct replicated_status *ret_status)
{
	struct rd_lane *lane = rd_lane_begin(base, call);
	struct rd_log *log = lane->server.log;
	struct replicated_status status = { 0 };
	struct rd_args args = { 0 };
	int error = call->lane == REPLICATED_LANE_WRITE ? DTSS_OK : rd_refresh(lane);

	rd_add_text(&args, "status");
	if (error == DTSS_OK)
		error = rd_call(lane, &args, "siiiii");
	if (error < 0)
		return error;
	if (!read_id(rd_value(lane, 0), status.id))
		return rd_fail(&lane->server, DTSS_E_CORRUPT, "the key %s in %s has an invalid id",
			       log->keys[RD_KEY_HEAD], lane->server.peer);
	status.head = (struct replicated_position){ .index = rd_number(lane, 1), .stamp_us = rd_number(lane, 2) };
	status.now_us = rd_number(lane, 3);
	status.term = rd_number(lane, 4);
	status.snapshot_index = rd_number(lane, 5);
	(void)pthread_mutex_lock(&log->lock);
	memcpy(log->id, rd_value(lane, 0)->str, sizeof log->id);
	status.durability = log->durability;
	status.capacity = log->maxmemory;
	(void)pthread_mutex_unlock(&log->lock);
	*ret_status = status;
	return DTSS_OK;
}

static int log_create(struct replicated_log *base, struct replicated_call *call)
{
	struct rd_lane *lane = rd_lane_begin(base, call);
	struct rd_args args = { 0 };
	uint8_t id[REPLICATED_ID_LEN];
	char text[RD_ID_TEXT_LEN + 1];

	if (!lane->server.log->url.may_create)
		return rd_fail(&lane->server, DTSS_E_STATE,
			       "there is no store at this address; check the database number and the prefix");
	if (getrandom(id, sizeof id, 0) != sizeof id)
		return rd_fail(&lane->server, DTSS_E_IO, "cannot generate the store's ID: %s", strerror(errno));
	for (size_t i = 0; i < sizeof id; i++)
		(void)snprintf(text + 2 * i, 3, "%02x", id[i]);
	rd_add_text(&args, "create");
	rd_add_text(&args, text);
	return rd_call(lane, &args, "");
}

static int log_acquire(struct replicated_log *base, struct replicated_call *call, const char *holder, uint64_t ttl_ms,
		       struct replicated_lock *ret_lock)
{
	struct rd_lane *lane = rd_lane_begin(base, call);
	struct rd_log *log = lane->server.log;
	struct rd_args args = { 0 };
	int error;

	rd_add_text(&args, "acquire");
	rd_add_text(&args, holder);
	rd_add_number(&args, ttl_ms < TTL_MS_MAX ? ttl_ms : TTL_MS_MAX);
	error = rd_call(lane, &args, "ii");
	if (error < 0)
		return error;
	*ret_lock = (struct replicated_lock){ .term = rd_number(lane, 0), .timeline = rd_number(lane, 1) };
	(void)pthread_mutex_lock(&log->lock);
	log->ttl_ms = ttl_ms;
	(void)pthread_mutex_unlock(&log->lock);
	return DTSS_OK;
}

static int call_with_term(struct rd_lane *lane, const char *operation, uint64_t term)
{
	struct rd_args args = { 0 };

	rd_add_text(&args, operation);
	rd_add_number(&args, term);
	return rd_call(lane, &args, "");
}

/* A dead connection must be noticed early enough for a renewal on a new one. */
static int log_renew(struct replicated_log *base, struct replicated_call *call, uint64_t term)
{
	struct rd_lane *lane = rd_lane_begin(base, call);
	struct rd_log *log = lane->server.log;
	uint64_t silence_ms;

	(void)pthread_mutex_lock(&log->lock);
	silence_ms = log->ttl_ms / 3 < RD_SILENCE_MS ? log->ttl_ms / 3 : RD_SILENCE_MS;
	(void)pthread_mutex_unlock(&log->lock);
	rd_set_silence(&lane->server, silence_ms > RENEW_SILENCE_MS_MIN ? silence_ms : RENEW_SILENCE_MS_MIN);
	return call_with_term(lane, "renew", term);
}

static int log_release(struct replicated_log *base, struct replicated_call *call, uint64_t term)
{
	return call_with_term(rd_lane_begin(base, call), "release", term);
}

static int send_append(struct rd_lane *lane, const struct replicated_append *append, const char *mode)
{
	struct rd_args args = { 0 };
	size_t events_len = 0;
	char *events = rd_events(strcmp(mode, "omit") != 0 ? append->batch : NULL, &events_len);
	int error;

	if (events == NULL)
		return rd_fail(&lane->server, DTSS_E_NOMEM, "out of memory");
	rd_add_text(&args, "append");
	rd_add_number(&args, append->term);
	rd_add_number(&args, append->serial);
	rd_add_bytes(&args, append->data, append->len);
	rd_add_text(&args, lane->server.log->keys[RD_CHANNEL]);
	rd_add_bytes(&args, events, events_len);
	rd_add_text(&args, mode);
	error = rd_write(lane, &args, "iiii");
	free(events);
	if (error == DTSS_OK && strcmp(mode, "publish") != 0)
		lane->listeners = rd_value(lane, 3)->integer;
	return error;
}

/* Publishing takes half of the server's time, so the events are left out while it is certain that nobody listens. */
static int log_append(struct replicated_log *base, struct replicated_call *call, const struct replicated_append *append,
		      struct replicated_position *ret_position)
{
	struct rd_lane *lane = rd_lane_begin(base, call);
	struct rd_log *log = lane->server.log;
	const char *mode = "publish";
	int error;

	(void)pthread_mutex_lock(&log->lock);
	if (append->batch != NULL && log->sees_listeners && lane->listeners >= 0)
		mode = lane->listeners > 0 ? "count" : "omit";
	(void)pthread_mutex_unlock(&log->lock);
	error = send_append(lane, append, mode);
	if (error == DTSS_OK && rd_number(lane, 0) == 0)
		error = send_append(lane, append, "publish");
	if (error == DTSS_OK)
		*ret_position = (struct replicated_position){ .index = rd_number(lane, 0),
							      .stamp_us = rd_number(lane, 1),
							      .previous_us = rd_number(lane, 2) };
	return error;
}

const struct replicated_log_ops rd_log_ops = {
	.name = "redis",
	.title = "Redis",
	.status = log_status,
	.create = log_create,
	.acquire = log_acquire,
	.renew = log_renew,
	.release = log_release,
	.append = log_append,
	.read = rd_read,
	.put_snapshot = rd_put_snapshot,
	.get_snapshot = rd_get_snapshot,
	.interrupt = rd_log_interrupt,
	.close = rd_log_close,
};
