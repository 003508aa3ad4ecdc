/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "node/ops/ops.h"
#include "node/ops/log/result.h"

/*
 * What an attempt leaves for others is a stream of its log, and as durable as its end. It is stored in one piece behind its
 * length, so that an empty one is one too, and nothing that comes later can change it:
 *
 *      1 ─ length: three bytes, the lowest first ─ the bytes
 *
 * To change this, give the first byte another number, and read both.
 */
#define RESULT_FORMAT 1
#define RESULT_HEAD 4

int node_result_check(struct dtss_node *n, struct node_request *r, const struct dtss_log_chunk *chunk)
{
	if (chunk->offset != 0) {
		node_answer_invalid(n, r, "offset", "0, because a result cannot be split into chunks");
		return 0;
	}
	if (chunk->len <= DTSS_RESULT_LEN_MAX || r->answer.type == DTSS_REQUEST_LOG_READ)
		return 1;
	node_answer_error(n, r, DTSS_E_TOO_BIG, "len", "a result of at most 65536 bytes");
	return 0;
}

/* A lost attempt that succeeded is believed while nobody else was given the task; so is what it leaves. */
int node_result_late(const struct dtss_node *n, dtss_task_id task, uint64_t fence)
{
	const struct dtss_attempt_view *last;
	struct dtss_task_view view = { 0 };

	if (dtss_sched_task_get(n->sched, task, &view) < 0 || view.attempt_count == 0)
		return 0;
	last = &view.attempts[view.attempt_count - 1];
	return last->fence == fence && last->state == DTSS_ATTEMPT_ENDED && last->outcome.cause == DTSS_CAUSE_LOST &&
	       dtss_task_edge(view.state, DTSS_TASK_SUCCEEDED);
}

int node_result_frame(struct node_request *r, struct dtss_log_chunk *chunk)
{
	unsigned char *bytes = keep_take(&r->keep, RESULT_HEAD + chunk->len);

	DTSS_ASSERT(chunk->len <= DTSS_RESULT_LEN_MAX);
	if (bytes == NULL)
		return DTSS_E_NOMEM;
	bytes[0] = RESULT_FORMAT;
	bytes[1] = (unsigned char)(chunk->len & 0xff);
	bytes[2] = (unsigned char)(chunk->len >> 8 & 0xff);
	bytes[3] = (unsigned char)(chunk->len >> 16);
	if (chunk->len > 0)
		memcpy(bytes + RESULT_HEAD, chunk->data, chunk->len);
	chunk->data = bytes;
	chunk->len += RESULT_HEAD;
	return 0;
}

void node_result_whole(struct dtss_log_chunk *chunk)
{
	chunk->offset = 0;
	chunk->len = RESULT_HEAD + DTSS_RESULT_LEN_MAX;
}

int node_result_read(struct node_request *r, const struct dtss_log_chunk *stored)
{
	const unsigned char *bytes = stored->data;
	size_t len;

	if (stored->len == 0)
		return DTSS_E_NOT_FOUND;
	if (bytes[0] != RESULT_FORMAT)
		return DTSS_E_VERSION;
	len = stored->len < RESULT_HEAD ? SIZE_MAX : bytes[1] | (size_t)bytes[2] << 8 | (size_t)bytes[3] << 16;
	if (len > stored->len - RESULT_HEAD)
		return DTSS_E_CORRUPT;
	r->answer.u.log.data = keep_bytes(&r->keep, bytes + RESULT_HEAD, len);
	r->answer.u.log.len = len;
	return r->keep.failed ? DTSS_E_NOMEM : 0;
}
