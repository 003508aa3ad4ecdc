/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include <string.h>
#include <dtss/durable.h>
#include "node/ops/log/append.h"
#include "node/ops/ops.h"

/*
 *      task ──► its attempts, the last first ──► the first with steps: all that is known
 *       ▲                 │ none
 *       └── the task whose place it took, unless that succeeded or this is a rerun: then all steps run again
 */
struct node_steps {
	uint64_t *fences;
	size_t left;         /* to look at */
	uint64_t live_fence; /* under which the live attempt stores its steps, or 0 */
	dtss_task_id before;
	const char *try; /* DTSS_LABEL_TRY, which a rerun changes and a retry does not */
	uint64_t offset; /* of the bytes that are wanted */
	size_t len;
	int is_probing; /* 1: The stream has nothing at that offset, and the current read shows whether it is empty. */
};

int node_steps_is_searching(const struct node_request *r)
{
	return (r->answer.type == DTSS_REQUEST_LOG_READ || r->answer.type == DTSS_REQUEST_LOG_APPEND) &&
	       OP_LOG(r).steps != NULL;
}

static void steps_answer_empty(struct dtss_node *n, struct node_request *r)
{
	r->answer.u.log.offset = OP_LOG(r).steps->offset;
	node_steps_hide_messages(r, NULL);
	OP_LOG(r).steps = NULL;
	node_answer(n, r, 0, r->seq);
}

void node_steps_none(struct dtss_node *n, struct node_request *r)
{
	if (r->answer.type == DTSS_REQUEST_LOG_APPEND) {
		node_append_refuse_gap(n, r);
		return;
	}
	r->answer.u.log.ended = 1;
	steps_answer_empty(n, r);
}

static void steps_look(struct dtss_node *n, struct node_request *r)
{
	struct node_steps *steps = OP_LOG(r).steps;
	struct dtss_task_view view = { 0 };
	int rc;

	if (steps->left > 0) {
		OP_LOG(r).chunk.fence = steps->fences[--steps->left];
		OP_LOG(r).chunk.offset = steps->offset;
		OP_LOG(r).chunk.len = steps->len;
		steps->is_probing = 0;
		if (r->answer.type == DTSS_REQUEST_LOG_READ)
			r->answer.u.log.ended = OP_LOG(r).chunk.fence != steps->live_fence;
		node_log_ask(n, r, DTSS_STORE_LOG_READ, &OP_LOG(r).chunk, r->seq);
		return;
	}
	if (steps->before.v == 0) {
		node_steps_none(n, r);
		return;
	}
	r->task = steps->before;
	rc = dtss_sched_task_get(n->sched, r->task, &view);
	if (rc == DTSS_E_NOT_FOUND)
		node_lookup(n, r);
	else if (rc < 0)
		node_answer_engine(n, r, rc, r->seq);
	else
		node_steps_task(n, r, &view, r->seq);
}

/* A later retry copies the label, but then has another predecessor, whose steps it does inherit. */
static int steps_are_repeated(const struct dtss_task_view *view)
{
	const char *label = slot_label(view->spec, DTSS_LABEL_REPEATS_STEPS);

	return label != NULL && strtoull(label, NULL, 10) == view->retry_of.v;
}

void node_steps_task(struct dtss_node *n, struct node_request *r, const struct dtss_task_view *view, uint64_t seq)
{
	struct node_steps *steps = OP_LOG(r).steps != NULL ? OP_LOG(r).steps : keep_take(&r->keep, sizeof *steps);
	const char *label = slot_label(view->spec, DTSS_LABEL_TRY);

	label = label != NULL ? label : "";
	r->seq = seq > r->seq ? seq : r->seq;
	if (OP_LOG(r).steps != NULL && (view->state == DTSS_TASK_SUCCEEDED || strcmp(label, steps->try) != 0)) {
		node_steps_none(n, r);
		return;
	}
	if (steps != NULL) {
		steps->fences = keep_array(&r->keep, view->attempt_count, sizeof steps->fences[0]);
		steps->try = keep_string(&r->keep, label);
	}
	if (steps == NULL || r->keep.failed) {
		node_answer(n, r, DTSS_E_NOMEM, 0);
		return;
	}
	if (OP_LOG(r).steps == NULL) {
		steps->offset = OP_LOG(r).chunk.offset;
		steps->len = OP_LOG(r).chunk.len;
	}
	steps->left = 0;
	steps->live_fence = 0;
	for (size_t i = 0; i < view->attempt_count; i++) {
		if (!node_log_is_continuation(view, i))
			steps->fences[steps->left++] = view->attempts[i].fence;
		if (view->attempts[i].state != DTSS_ATTEMPT_ENDED)
			steps->live_fence = node_log_fence(view, i);
	}
	steps->before.v = steps_are_repeated(view) ? 0 : view->retry_of.v;
	OP_LOG(r).steps = steps;
	steps_look(n, r);
}

int node_steps_go_on(struct dtss_node *n, struct node_request *r, const struct dtss_store_done *done)
{
	struct node_steps *steps = OP_LOG(r).steps;

	if (steps == NULL || done->result != 0 || (done->u.log.len > 0 && !steps->is_probing))
		return 0;
	if (done->u.log.len > 0) {
		steps_answer_empty(n, r);
	} else if (OP_LOG(r).chunk.offset > 0) {
		steps->is_probing = 1;
		OP_LOG(r).chunk.offset = 0;
		OP_LOG(r).chunk.len = 1;
		node_log_ask(n, r, DTSS_STORE_LOG_READ, &OP_LOG(r).chunk, r->seq);
	} else {
		steps_look(n, r);
	}
	return 1;
}

/* ---- readers ---- */

/* The record of a message is shorter than this. */
#define STEPS_MESSAGE_RECORD_MAX (DTSS_MESSAGE_VALUE_LEN_MAX + DTSS_STEPS_CHUNK_MAX - DTSS_JOB_STEP_LEN_MAX)

/* Records can be found only from the start of the stream, and the last one that the page touches must be whole. */
void node_steps_begin_read(struct node_request *r)
{
	struct dtss_log_chunk *chunk = &OP_LOG(r).chunk;

	if (r->principal == NULL || r->principal->role != DTSS_ROLE_READER || chunk->offset >= DTSS_JOB_STEPS_BYTES_MAX)
		return;
	OP_LOG(r).hides_messages = 1;
	OP_LOG(r).page_offset = (uint32_t)chunk->offset;
	OP_LOG(r).page_len = (uint32_t)chunk->len;
	chunk->len += (size_t)chunk->offset + STEPS_MESSAGE_RECORD_MAX;
	chunk->offset = 0;
}

void node_steps_hide_messages(struct node_request *r, uint8_t *data)
{
	const size_t len = data != NULL ? r->answer.u.log.len : 0, from = OP_LOG(r).page_offset;
	struct dtss_step_record record = { .size = sizeof record };
	size_t used;

	if (!OP_LOG(r).hides_messages)
		return;
	for (size_t at = 0; at < len && dtss_step_record_decode(data + at, len - at, &record, &used) == 0; at += used)
		if (record.kind == DTSS_STEP_WAIT && record.verdict == DTSS_VERDICT_MESSAGE)
			memset(data + at + used - record.value_len, 0, record.value_len);
	r->answer.u.log.offset = from;
	r->answer.u.log.data = from < len ? data + from : NULL;
	r->answer.u.log.len = from < len ? len - from : 0;
	if (r->answer.u.log.len > OP_LOG(r).page_len)
		r->answer.u.log.len = OP_LOG(r).page_len;
}
