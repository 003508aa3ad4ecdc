/* SPDX-License-Identifier: MIT */
#include "node/ops/log/append.h"
#include <string.h>
#include <dtss/durable.h>
#include "core/driver.h"
#include "node/kernel/cluster/gate.h"
#include "node/ops/mail/mail.h"
#include "node/ops/ops.h"

/*
 * A resumed run stores its steps and output under the fencing token of an earlier attempt; see core/task/streams.c.
 *
 * Steps. A worker appends after all the steps that it has read. If the attempt's stream is still empty, the store refuses that
 * offset. The node then reads the inherited steps, and appends them together with the new ones. A store appends all of a chunk or
 * nothing, so no reader ever finds a part of a copy (S31).
 *
 * Output and values. Every run counts them from 0. At its first append, the node asks the store for the end of the continued
 * stream, and the engine keeps that offset, so that a repeated append has no effect after a failover either.
 *
 * A job's log is dropped if the store or the stream lacks room. The text of a failure is not: it follows whatever is stored, and
 * uses the room that a store has beyond DTSS_LOG_STREAM_MAX.
 */
enum append_phase {
	APPEND_FINDS_END, /* of the output */
	APPEND_WRITES,
	APPEND_CLOSES_GAP, /* before the text of a failure */
	APPEND_READS_STEPS,
	APPEND_WRITES_COPY
};

struct node_append {
	dtss_task_id task;
	struct dtss_log_chunk chunk; /* as it was requested; the data is in the request's arena */
	uint64_t stream_fence;
	uint64_t output_at; /* is added to the offset; 0 for steps */
	enum append_phase phase;
};

int node_append_is_continued(uint32_t stream)
{
	return stream == DTSS_LOG_STEPS || stream == DTSS_LOG_STDOUT || stream == DTSS_LOG_STDERR ||
	       stream == DTSS_LOG_VALUES;
}

int node_append_check_steps(struct dtss_node *n, struct node_request *r, const struct dtss_log_chunk *chunk)
{
	if (chunk->len > DTSS_STEPS_CHUNK_MAX) {
		node_answer_error(n, r, DTSS_E_TOO_BIG, "len", "at most 2098180 bytes of step records at a time");
		return 0;
	}
	if (chunk->offset > DTSS_JOB_STEPS_BYTES_MAX - chunk->len) {
		node_answer_error(n, r, DTSS_E_TOO_BIG, "offset", "at most 16777216 bytes of step records in a task");
		return 0;
	}
	return 1;
}

static void append_write(struct dtss_node *n, struct node_request *r, const struct dtss_log_chunk *chunk)
{
	OP_LOG(r).chunk = *chunk;
	OP_LOG(r).chunk.fence = OP_LOG(r).append->stream_fence;
	node_log_ask(n, r, DTSS_STORE_LOG_APPEND, &OP_LOG(r).chunk, node_engine_seq(n));
}

/* Returns 0 and answers the request if its attempt has ended, after which a later attempt may use the stream. */
static int append_is_live(struct dtss_node *n, struct node_request *r, struct streams_view *ret_view)
{
	const struct node_append *a = OP_LOG(r).append;

	if (streams_get(n->sched, a->task, a->chunk.fence, ret_view))
		return 1;
	node_answer(n, r, DTSS_E_FENCED, node_engine_seq(n));
	return 0;
}

static enum record_output append_output_index(const struct node_append *a)
{
	if (a->chunk.stream == DTSS_LOG_VALUES)
		return RECORD_VALUES;
	return a->chunk.stream == DTSS_LOG_STDERR ? RECORD_STDERR : RECORD_STDOUT;
}

/* Release 0.9 ignores the warning's flag, so it needs no release gate. Without memory, only the worker learns of the loss. */
static void append_refuse_log(struct dtss_node *n, struct dtss_time now, struct node_request *r, uint32_t reason,
			      const char *field, const char *expected)
{
	(void)node_engine_dropped_logs(n, now, r->task);
	node_answer_because(n, r, DTSS_E_TOO_BIG, reason, field, expected);
}

int node_append_drop_log(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	const struct dtss_log_chunk *chunk = &OP_LOG(r).chunk;
	const int is_text = chunk->stream == DTSS_LOG_STDOUT || chunk->stream == DTSS_LOG_STDERR;
	struct streams_view view;

	if (!is_text || OP_LOG(r).is_failure || !streams_get(n->sched, r->task, chunk->fence, &view))
		return 0;
	if (!view.has_job_log || node_store_takes_log(n, r->task, &view, chunk->len))
		return 0;
	append_refuse_log(n, now, r, DTSS_REASON_STORE_FULL, "store",
			  "a store that has room for logs; raise store_bytes_max");
	return 1;
}

/* Refuses a chunk of output or values, and returns 1, if it would make its stream too long. */
static int append_overflows(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			    const struct dtss_log_chunk *chunk)
{
	const int is_too_long = chunk->offset > DTSS_LOG_STREAM_MAX - chunk->len;

	if (chunk->stream == DTSS_LOG_VALUES && is_too_long)
		node_answer_error(n, r, DTSS_E_TOO_BIG, "offset",
				  "at most 16777216 bytes of values between two failures");
	else if (chunk->stream == DTSS_LOG_VALUES && chunk->offset + chunk->len > node_store_share(n))
		node_answer_because(n, r, DTSS_E_TOO_BIG, DTSS_REASON_STORE_FULL, "store",
				    "values of at most an eighth of store_bytes_max");
	else if (is_too_long && !OP_LOG(r).is_failure)
		append_refuse_log(n, now, r, DTSS_REASON_NONE, "offset",
				  "at most 16777216 bytes of log between two failures");
	else
		return 0;
	return 1;
}

static void append_write_requested(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	struct node_append *a = OP_LOG(r).append;
	struct dtss_log_chunk chunk = a->chunk;

	a->phase = APPEND_WRITES;
	chunk.offset = chunk.offset > UINT64_MAX - a->output_at ? UINT64_MAX : chunk.offset + a->output_at;
	if (chunk.stream == DTSS_LOG_STEPS || !append_overflows(n, now, r, &chunk))
		append_write(n, r, &chunk);
}

static void append_committed(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			     const struct dtss_store_done *done)
{
	struct streams_view view;

	(void)done;
	if (append_is_live(n, r, &view))
		append_write_requested(n, now, r);
}

/* The next leader must know what the engine has just learned about the data, so the data waits for that commit. */
static void append_write_after_commit(struct dtss_node *n, struct dtss_time now, struct node_request *r,
				      int engine_result)
{
	if (engine_result < 0)
		node_answer(n, r, engine_result, 0);
	else if (!node_hold_unless_stored(n, r, append_committed))
		append_write_requested(n, now, r);
}

/* ---- steps ---- */

/*
 * Returns 1 if a worker of release 0.9 could not read the stream after this chunk, 0 if it could, or DTSS_E_INVALID. That release
 * stored any bytes, so only new data must consist of whole records.
 */
static int append_has_new_steps(const struct dtss_log_chunk *chunk)
{
	const uint8_t *data = chunk->data;
	int is_new = chunk->offset + chunk->len > DTSS_STEPS_BYTES_MAX;
	size_t used;

	for (size_t at = 0; at < chunk->len; at += used) {
		struct dtss_step_record record = { .size = sizeof record };
		struct dtss_step old;

		if (dtss_step_decode(data + at, chunk->len - at, &old, &used) == 0)
			continue;
		if (dtss_step_record_decode(data + at, chunk->len - at, &record, &used) != 0)
			return is_new ? DTSS_E_INVALID : 0;
		is_new = 1;
	}
	return is_new;
}

static void append_begin_steps(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			       const struct streams_view *view)
{
	const int is_new = append_has_new_steps(&OP_LOG(r).append->chunk);

	if (is_new < 0)
		node_answer_invalid(n, r, "data", "whole step records");
	else if (!is_new || view->has_new_steps)
		append_write_requested(n, now, r);
	else if (!node_gate_postpone(n, now, r, "steps"))
		append_write_after_commit(n, now, r, node_engine_new_steps(n, now, r->task));
}

void node_append_refuse_gap(struct dtss_node *n, struct node_request *r)
{
	OP_LOG(r).steps = NULL;
	r->answer.u.log.offset = 0;
	node_answer_error(n, r, DTSS_E_OFFSET, "offset", "the length of the task's steps, some of which were removed");
}

static void append_read_steps(struct dtss_node *n, struct node_request *r)
{
	struct node_append *a = OP_LOG(r).append;
	struct dtss_task_view view = { 0 };
	const int rc = dtss_sched_task_get(n->sched, a->task, &view);

	if (rc < 0) {
		node_answer(n, r, rc, 0);
		return;
	}
	a->phase = APPEND_READS_STEPS;
	OP_LOG(r).chunk = (struct dtss_log_chunk){ .stream = DTSS_LOG_STEPS, .len = (size_t)a->chunk.offset };
	node_steps_task(n, r, &view, r->seq);
}

static void append_write_copy(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			      const struct dtss_log_chunk *inherited)
{
	struct node_append *a = OP_LOG(r).append;
	uint8_t *data;

	OP_LOG(r).steps = NULL;
	r->task = a->task;
	if (inherited->len == DTSS_LOG_CHUNK_MAX && a->chunk.offset > DTSS_LOG_CHUNK_MAX) {
		node_answer_error(n, r, DTSS_E_TOO_BIG, "store",
				  "a store that reads and writes more than 1 MiB of steps at once");
		return;
	}
	if (inherited->len != a->chunk.offset) {
		node_append_refuse_gap(n, r);
		return;
	}
	OP_LOG(r).chunk = (struct dtss_log_chunk){ .stream = DTSS_LOG_STEPS, .len = inherited->len + a->chunk.len };
	if (node_store_refuse_chunk(n, now, r))
		return;
	data = keep_take(&r->keep, OP_LOG(r).chunk.len);
	if (data == NULL) {
		node_answer(n, r, DTSS_E_NOMEM, 0);
		return;
	}
	memcpy(data, inherited->data, inherited->len);
	if (a->chunk.len > 0)
		memcpy(data + inherited->len, a->chunk.data, a->chunk.len);
	OP_LOG(r).chunk.data = data;
	a->phase = APPEND_WRITES_COPY;
	append_write(n, r, &OP_LOG(r).chunk);
}

static void append_resume_steps(struct dtss_node *n, struct dtss_time now, struct node_request *r,
				const struct dtss_store_done *done)
{
	const struct node_append *a = OP_LOG(r).append;
	const int needs_copy = a->phase == APPEND_WRITES && done->result == DTSS_E_OFFSET && done->u.log.offset == 0;
	struct streams_view view;

	/* If the lease was lost while a step was being stored, the next attempt may not have seen that step. */
	if ((done->result == 0 || needs_copy) && !append_is_live(n, r, &view))
		return;
	if (needs_copy) {
		append_read_steps(n, r);
	} else if (a->phase == APPEND_READS_STEPS && done->result == 0) {
		append_write_copy(n, now, r, &done->u.log);
	} else {
		if (done->result == 0)
			node_mail_recorded(n, now, a->task, a->chunk.fence, a->chunk.data, a->chunk.len);
		r->answer.u.log.offset = done->u.log.offset;
		node_answer(n, r, done->result, r->seq);
	}
}

/* ---- output ---- */

static void append_place_output(struct dtss_node *n, struct dtss_time now, struct node_request *r, uint64_t end)
{
	const enum record_output index = append_output_index(OP_LOG(r).append);
	struct streams_view view;
	int rc = 0;

	if (!append_is_live(n, r, &view))
		return;
	if (view.output_at[index] == STREAMS_UNPLACED) { /* Otherwise another append of this run has been faster. */
		view.output_at[index] = end;
		rc = node_engine_output_at(n, now, r->task, index, (uint32_t)end);
	}
	OP_LOG(r).append->output_at = view.output_at[index];
	append_write_after_commit(n, now, r, rc);
}

static void append_resume_output(struct dtss_node *n, struct dtss_time now, struct node_request *r,
				 const struct dtss_store_done *done)
{
	struct node_append *a = OP_LOG(r).append;

	if (a->phase == APPEND_FINDS_END && done->result == 0) {
		append_place_output(n, now, r, done->u.log.offset);
		return;
	}
	if (a->phase == APPEND_WRITES && done->result == DTSS_E_OFFSET && OP_LOG(r).is_failure) {
		struct dtss_log_chunk chunk = a->chunk;

		chunk.offset = done->u.log.offset;
		a->phase = APPEND_CLOSES_GAP;
		append_write(n, r, &chunk);
		return;
	}
	if (a->chunk.stream == DTSS_LOG_VALUES)
		node_values_wake(n, a->task.v);
	if (a->phase != APPEND_FINDS_END && done->u.log.offset > a->output_at)
		r->answer.u.log.offset = done->u.log.offset - a->output_at;
	node_answer(n, r, done->result, r->seq);
}

/* ---- all streams ---- */

void node_append_resume(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			const struct dtss_store_done *done)
{
	if (OP_LOG(r).append->chunk.stream == DTSS_LOG_STEPS)
		append_resume_steps(n, now, r, done);
	else
		append_resume_output(n, now, r, done);
}

/* Returns 0 if it has answered the request with an error. */
static int append_keep(struct dtss_node *n, struct node_request *r, const struct dtss_log_chunk *chunk,
		       uint64_t stream_fence)
{
	struct node_append *a = keep_take(&r->keep, sizeof *a);
	const void *data = keep_bytes(&r->keep, chunk->len > 0 ? chunk->data : "", chunk->len);

	if (a == NULL || r->keep.failed) {
		node_answer(n, r, DTSS_E_NOMEM, 0);
		return 0;
	}
	*a = (struct node_append){
		.task = r->task, .chunk = *chunk, .stream_fence = stream_fence, .phase = APPEND_WRITES
	};
	a->chunk.data = data;
	OP_LOG(r).append = a;
	return 1;
}

/* Returns 1 if the store has the task's record as it is now. */
static int append_task_is_stored(struct dtss_node *n, dtss_task_id id)
{
	struct dtss_task_view task = { 0 };

	return dtss_sched_task_get(n->sched, id, &task) == 0 && dtss_sched_seq(n->sched) <= n->stored;
}

static void append_continue_output(struct dtss_node *n, struct dtss_time now, struct node_request *r,
				   const struct streams_view *view)
{
	struct node_append *a = OP_LOG(r).append;
	const uint64_t output_at = view->output_at[append_output_index(a)];

	if (output_at == STREAMS_UNPLACED) {
		a->phase = APPEND_FINDS_END;
		append_write(n, r, &(struct dtss_log_chunk){ .stream = a->chunk.stream, .data = "" });
		return;
	}
	a->output_at = output_at;
	/* A repetition of the run's first append may come while that one still waits for the commit of its offset. */
	if (a->chunk.offset == 0 && !append_task_is_stored(n, a->task))
		append_write_after_commit(n, now, r, 0);
	else
		append_write_requested(n, now, r);
}

/* Returns 1 if the engine must be told to keep the attempt's record. */
static int append_needs_record(const struct dtss_node *n, const struct node_request *r,
			       const struct dtss_log_chunk *chunk, const struct streams_view *view)
{
	const int may_pass_gate = n->cluster == NULL || dtss_node_cluster_release(n) == DTSS_RELEASE;

	if (!node_append_is_continued(chunk->stream))
		return view->fence != chunk->fence;
	if (chunk->stream == DTSS_LOG_STEPS || OP_LOG(r).is_failure)
		return 0;
	return view->has_job_log && view->counts_snoozes && may_pass_gate;
}

/* Prepares the engine for data of an attempt. Returns 0 if it has answered the request with an error. */
static int append_note(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		       const struct dtss_log_chunk *chunk, const struct streams_view *view)
{
	int rc;

	if (chunk->stream == DTSS_LOG_VALUES && node_gate_refuse(n, now, r, DTSS_RELEASE, "values"))
		return 0;
	if (!append_needs_record(n, r, chunk, view))
		return 1;
	rc = node_gate_open_unshared(n, now);
	if (rc == 0)
		rc = node_engine_keep_attempt(n, now, r->task);
	if (rc < 0)
		node_answer(n, r, rc, 0);
	return rc == 0;
}

void node_append_begin(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		       const struct dtss_log_chunk *chunk)
{
	struct streams_view view;
	const int is_live =
		streams_get(n->sched, r->task, chunk->fence, &view); /* 0 for input, and for a late result */

	if (is_live && !append_note(n, now, r, chunk, &view))
		return;
	if (is_live && chunk->stream == DTSS_LOG_STEPS) {
		if (append_keep(n, r, chunk, view.fence))
			append_begin_steps(n, now, r, &view);
	} else if (is_live && view.fence != chunk->fence && node_append_is_continued(chunk->stream)) {
		if (append_keep(n, r, chunk, view.fence))
			append_continue_output(n, now, r, &view);
	} else if (chunk->stream == DTSS_LOG_VALUES || OP_LOG(r).is_failure) {
		if (append_keep(n, r, chunk, chunk->fence))
			append_write_requested(n, now, r);
	} else {
		node_log_ask(n, r, DTSS_STORE_LOG_APPEND, chunk, 0);
	}
}
