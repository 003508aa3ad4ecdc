/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include "store/redis/redis.h"

/* Following the log. */

#define READ_COUNT_MAX 1024 /* entries in one response, so that the script blocks the server only briefly */
#define WAIT_MS_MAX (RD_SILENCE_MS / 2)

/* item is [ID, [name, value, ...]]. Returns 0 unless it is the entry with this index. */
static int take_entry(const redisReply *item, uint64_t index, struct replicated_entry *ret_entry)
{
	const char *id = item->elements == 2 ? item->element[0]->str : NULL;
	const redisReply *fields = id != NULL ? item->element[1] : NULL;
	const redisReply *stamp = rd_field(fields, "stamp"), *previous = rd_field(fields, "previous");
	const redisReply *data = rd_field(fields, "data");

	if (id == NULL || stamp == NULL || previous == NULL || data == NULL || strtoull(id, NULL, 10) != index)
		return 0;
	*ret_entry = (struct replicated_entry){
		.position = { index, strtoull(stamp->str, NULL, 10), strtoull(previous->str, NULL, 10) },
		.data = data->str,
		.len = data->len,
	};
	return 1;
}

static int read_range(struct rd_lane *lane, uint64_t after, size_t *ret_count)
{
	struct rd_args args = { 0 };
	const redisReply *items;
	int error;

	rd_add_text(&args, "read");
	rd_add_number(&args, after);
	rd_add_number(&args, READ_COUNT_MAX);
	rd_add_number(&args, REPLICATED_READ_BYTES);
	error = rd_call(lane, &args, "a");
	if (error < 0)
		return error;
	items = rd_value(lane, 0);
	for (size_t i = 0; i < items->elements; i++)
		if (i == READ_COUNT_MAX || !take_entry(items->element[i], after + 1 + i, &lane->entries[i]))
			return rd_fail(&lane->server, DTSS_E_CORRUPT,
				       "the key %s in %s has an invalid entry; see RECOVERY in dtss_redis(7)",
				       lane->server.log->keys[RD_KEY_LOG], lane->server.peer);
	*ret_count = items->elements;
	return DTSS_OK;
}

/* A script cannot wait. If XREAD returns anything but the next entry, the script explains it in the next call. */
static int await_entry(struct rd_lane *lane, uint64_t after, uint32_t wait_ms, size_t *ret_count)
{
	struct rd_args args = { 0 };
	const redisReply *stream;
	redisReply *reply;

	rd_add_text(&args, "XREAD");
	rd_add_text(&args, "COUNT");
	rd_add_number(&args, 1);
	rd_add_text(&args, "BLOCK");
	rd_add_number(&args, wait_ms < WAIT_MS_MAX ? wait_ms : WAIT_MS_MAX);
	rd_add_text(&args, "STREAMS");
	rd_add_text(&args, lane->server.log->keys[RD_KEY_LOG]);
	rd_add_number(&args, after);
	reply = rd_send(&lane->server, &args);
	if (reply == NULL || reply->type == REDIS_REPLY_ERROR) {
		(void)rd_unexpected(&lane->server, "XREAD", reply);
		rd_hang_up(&lane->server);
		return DTSS_E_AGAIN;
	}
	freeReplyObject(lane->reply);
	lane->reply = reply;
	stream = reply->elements == 1 && reply->element[0]->elements == 2 ? reply->element[0]->element[1] : NULL;
	*ret_count = stream != NULL && stream->elements == 1 &&
		     take_entry(stream->element[0], after + 1, lane->entries);
	return DTSS_OK;
}

int rd_read(struct replicated_log *log, struct replicated_call *call, uint64_t after, uint32_t wait_ms,
	    const struct replicated_entry **ret_entries, size_t *ret_count)
{
	struct rd_lane *lane = rd_lane_begin(log, call);
	size_t count = 0;
	int error;

	if (lane->entries == NULL && (lane->entries = calloc(READ_COUNT_MAX, sizeof *lane->entries)) == NULL)
		return rd_fail(&lane->server, DTSS_E_NOMEM, "out of memory");
	error = read_range(lane, after, &count);
	if (error == DTSS_OK && count == 0 && wait_ms > 0)
		error = await_entry(lane, after, wait_ms, &count);
	if (error < 0)
		return error;
	*ret_entries = lane->entries;
	*ret_count = count;
	return DTSS_OK;
}
