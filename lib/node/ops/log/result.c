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
 * A result of more than DTSS_RESULT_SMALL_MAX bytes begins with 2, so that an earlier release reports DTSS_E_VERSION.
 */
#define RESULT_FORMAT 1
#define RESULT_FORMAT_LARGE 2
#define RESULT_HEAD 4

int node_result_check(struct dtss_node *n, struct node_request *r, const struct dtss_log_chunk *chunk)
{
	if (chunk->offset != 0) {
		node_answer_invalid(n, r, "offset", "0, because a result cannot be split into chunks");
		return 0;
	}
	if (chunk->len <= DTSS_RESULT_LEN_MAX || r->answer.type == DTSS_REQUEST_LOG_READ)
		return 1;
	node_answer_error(n, r, DTSS_E_TOO_BIG, "len", "a result of at most 2097152 bytes");
	return 0;
}

/* A lost attempt that succeeded is believed while nobody else was given the task; so is what it leaves. */
int node_result_late(const struct dtss_node *n, dtss_task_id task, uint64_t fence)
{
	const struct dtss_attempt_view *last;
	struct dtss_task_view view = { 0 };
	const int rc = dtss_sched_task_get(n->sched, task, &view);

	if (rc < 0 || view.attempt_count == 0)
		return rc == DTSS_E_NOMEM ? rc : 0;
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
	bytes[0] = chunk->len > DTSS_RESULT_SMALL_MAX ? RESULT_FORMAT_LARGE : RESULT_FORMAT;
	bytes[1] = (unsigned char)(chunk->len & 0xff);
	bytes[2] = (unsigned char)(chunk->len >> 8 & 0xff);
	bytes[3] = (unsigned char)(chunk->len >> 16);
	if (chunk->len > 0)
		memcpy(bytes + RESULT_HEAD, chunk->data, chunk->len);
	chunk->data = bytes;
	chunk->len += RESULT_HEAD;
	return 0;
}

/* A store may allocate all that it is asked for, so the first read covers only a small result. */
void node_result_begin_read(struct node_request *r)
{
	OP_LOG(r).takes_large = OP_LOG(r).chunk.len >= DTSS_RESULT_LEN_MAX;
	OP_LOG(r).chunk.len = RESULT_HEAD + DTSS_RESULT_SMALL_MAX;
}

int node_result_read(struct node_request *r, const struct dtss_log_chunk *stored)
{
	static const struct dtss_problem too_large = {
		"result", "a client that accepts results of more than 64 KiB (release 0.4 or later)", 0
	};
	const unsigned char *bytes = stored->data;
	size_t len;

	if (stored->len == 0)
		return DTSS_E_NOT_FOUND;
	if (bytes[0] != RESULT_FORMAT && bytes[0] != RESULT_FORMAT_LARGE)
		return DTSS_E_VERSION;
	len = stored->len < RESULT_HEAD ? SIZE_MAX : bytes[1] | (size_t)bytes[2] << 8 | (size_t)bytes[3] << 16;
	if (bytes[0] == RESULT_FORMAT_LARGE && len <= DTSS_RESULT_LEN_MAX && RESULT_HEAD + len > OP_LOG(r).chunk.len) {
		if (!OP_LOG(r).takes_large) { /* It would cut the result, or overflow its buffer. */
			node_answer_words(r, &too_large);
			return DTSS_E_VERSION;
		}
		OP_LOG(r).chunk.len = RESULT_HEAD + len;
		return 1;
	}
	if (stored->len < RESULT_HEAD || len > stored->len - RESULT_HEAD)
		return DTSS_E_CORRUPT;
	r->answer.u.log.data = keep_bytes(&r->keep, bytes + RESULT_HEAD, len);
	r->answer.u.log.len = len;
	return r->keep.failed ? DTSS_E_NOMEM : 0;
}
