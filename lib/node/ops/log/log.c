/* SPDX-License-Identifier: MIT */
#include <dtss/warning.h>
#include "codec/outcome.h"
#include "codec/prefetch.h"
#include "codec/progress.h"
#include "core/driver.h"
#include "node/ops/ops.h"
#include "node/ops/log/append.h"
#include "node/ops/log/result.h"

/* Log bytes go past the engine, straight to the store; the engine only says whose they may be. */

#define LOG_DROPPED_NOTICE "[dtss: log text of this job was dropped; see dropped_logs in dtss_warnings(7)]\n"

static node_resume log_resume;

static int node_log_is_input(uint32_t stream)
{
	return stream == DTSS_LOG_INPUT || stream == DTSS_LOG_INPUT_END;
}

static int node_log_is_output(uint32_t stream)
{
	return stream == DTSS_LOG_STDOUT || stream == DTSS_LOG_STDERR || stream == DTSS_LOG_STDOUT_REST ||
	       stream == DTSS_LOG_STDERR_REST;
}

/* 0: the answer was given. */
static int node_log_check(struct dtss_node *n, struct node_request *r, const struct dtss_log_chunk *chunk)
{
	const int appends_values = chunk->stream == DTSS_LOG_VALUES && r->answer.type == DTSS_REQUEST_LOG_APPEND;

	if ((chunk->stream < DTSS_LOG_STDOUT || chunk->stream > DTSS_LOG_STEPS) && !appends_values) {
		node_answer_invalid(n, r, "stream", "an enum dtss_log_stream value from 1 (stdout) to 8");
		return 0;
	}
	if (chunk->stream == DTSS_LOG_RESULT)
		return node_result_check(n, r, chunk);
	if (node_log_is_input(chunk->stream) && chunk->offset + chunk->len > DTSS_LOG_STREAM_MAX) {
		node_answer_error(n, r, DTSS_E_TOO_BIG, "offset", "at most 16777216 bytes of input");
		return 0;
	}
	if (chunk->stream == DTSS_LOG_STEPS && r->answer.type == DTSS_REQUEST_LOG_APPEND)
		return node_append_check_steps(n, r, chunk);
	if (chunk->len > DTSS_LOG_CHUNK_MAX) {
		node_answer_error(n, r, DTSS_E_TOO_BIG, "len", "at most 1048576 bytes at a time");
		return 0;
	}
	return 1;
}

void node_log_ask(struct dtss_node *n, struct node_request *r, uint32_t type, const struct dtss_log_chunk *chunk,
		  uint64_t seq)
{
	struct dtss_store_op op = { .type = type };

	op.u.log = *chunk;
	/* A store that was written for release 0.2 may reject a field that it does not know. */
	if (type == DTSS_STORE_LOG_APPEND && n->store_info.size >= sizeof n->store_info)
		op.epoch = n->epoch;
	r->seq = seq;
	node_store_ask(n, r, &op, log_resume);
}

/* Returns 1 for the input of a task that may still read it, or DTSS_E_NOMEM. */
static int node_input_live(struct dtss_node *n, dtss_task_id task, struct dtss_log_chunk *chunk)
{
	struct dtss_task_view view = { 0 };
	const int rc = dtss_sched_task_get(n->sched, task, &view);

	if (rc < 0 || dtss_task_state_terminal(view.state) || view.spec->input == 0)
		return rc == DTSS_E_NOMEM ? rc : 0;
	chunk->fence = DTSS_INPUT_FENCE(view.spec->input);
	return 1;
}

/* Progress stays in the engine's memory, so the response waits for no commit. */
static void node_log_progress(struct dtss_node *n, struct node_request *r, dtss_task_id task,
			      const struct dtss_log_chunk *chunk)
{
	struct progress progress;

	if (chunk->data == NULL || chunk->offset != 0 || progress_decode(&progress, chunk->data, chunk->len) != 0)
		node_answer_invalid(n, r, "data",
				    "\"DONE TOTAL MESSAGE\" at offset 0, with DONE at most TOTAL (unless that is 0) "
				    "and a message of at most 255 bytes");
	else
		node_answer(n, r, progress_set(n->sched, task, chunk->fence, &progress), 0);
}

/*
 * S53: an append proves the start of a prefetched attempt. A loss would otherwise erase the attempt, and with it its steps.
 * Values prove the start of any attempt, so that their readers get a restart if it is given back.
 */
static int node_log_note_start(struct dtss_node *n, struct dtss_time now, const struct node_request *r)
{
	const struct dtss_log_chunk *chunk = &OP_LOG(r).chunk;
	struct dtss_report report = {
		.size = sizeof report, .task = r->task, .fence = chunk->fence, .attempt = 1, .kind = DTSS_REPORT_STARTED
	};
	struct streams_view view;

	if (chunk->stream == DTSS_LOG_VALUES && streams_get(n->sched, r->task, chunk->fence, &view) &&
	    !view.has_started)
		report.attempt = view.attempt;
	else if (node_log_is_input(chunk->stream) || !prefetch_holds(n->sched, r->task))
		return 0;
	return node_engine_report(n, now, &report);
}

/* Returns 1 if it has refused the chunk because of the store's size limit. A task goes on without its output. */
static int node_log_lacks_room(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	const struct dtss_log_chunk *chunk = &OP_LOG(r).chunk;

	if (chunk->stream == DTSS_LOG_RESULT || chunk->stream == DTSS_LOG_STEPS)
		return node_store_refuse_chunk(n, now, r);
	if (node_log_is_input(chunk->stream))
		return 0;
	if (node_append_drop_log(n, now, r))
		return 1;
	if (!node_store_lacks_room(n, 0))
		return 0;
	node_answer_full(n, r, DTSS_E_TOO_BIG);
	return 1;
}

void node_op_log_append(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			const struct dtss_request *request)
{
	struct dtss_log_chunk chunk = request->u.log_append.chunk;
	int live, rc;

	if (chunk.stream == DTSS_LOG_PROGRESS) {
		node_log_progress(n, r, request->u.log_append.task, &chunk);
		return;
	}
	OP_LOG(r).is_failure = chunk.stream == DTSS_LOG_FAILURE;
	if (OP_LOG(r).is_failure)
		chunk.stream = DTSS_LOG_STDERR;
	if (!node_log_check(n, r, &chunk))
		return;
	if (chunk.data == NULL && chunk.len > 0) {
		node_answer_invalid(n, r, "data", "a non-NULL pointer to the data to append");
		return;
	}
	if (chunk.stream == DTSS_LOG_VALUES && !node_values_check(n, r, &chunk))
		return;
	if (node_log_is_input(chunk.stream))
		live = node_input_live(n, request->u.log_append.task, &chunk);
	else
		live = dtss_sched_fence_live(n->sched, request->u.log_append.task, chunk.fence);
	if (live == 0 && chunk.stream == DTSS_LOG_RESULT)
		live = node_result_late(n, request->u.log_append.task, chunk.fence);
	if (live <= 0) {
		node_answer(n, r, live < 0 ? live : DTSS_E_FENCED, node_engine_seq(n));
		return;
	}
	r->task = request->u.log_append.task;
	OP_LOG(r).chunk = chunk;
	if (node_log_lacks_room(n, now, r))
		return;
	rc = chunk.stream == DTSS_LOG_RESULT ? node_result_frame(r, &chunk) : 0;
	if (rc == 0)
		rc = node_log_note_start(n, now, r);
	if (rc < 0) {
		node_answer(n, r, rc, 0);
		return;
	}
	if (node_log_is_output(chunk.stream) && chunk.fence > n->ops->output_fence)
		n->ops->output_fence = chunk.fence;
	node_append_begin(n, now, r, &chunk);
}

static void node_log_live_task(struct dtss_node *n, struct node_request *r, const struct dtss_task_view *view)
{
	(void)retry_links(n->sched, r->task, &r->links);
	node_log_task(n, r, view, dtss_sched_seq(n->sched));
}

void node_op_log_read(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		      const struct dtss_request *request)
{
	struct dtss_task_view view = { 0 };
	int rc;

	(void)now;
	if (!node_log_check(n, r, &request->u.log_read.chunk))
		return;
	r->task = request->u.log_read.task;
	OP_LOG(r).attempt = request->u.log_read.attempt;
	OP_LOG(r).chunk = request->u.log_read.chunk;
	OP_LOG(r).chunk.data = NULL;
	if (OP_LOG(r).chunk.stream == DTSS_LOG_RESULT)
		node_result_begin_read(r);
	if (OP_LOG(r).chunk.stream == DTSS_LOG_STEPS)
		node_steps_begin_read(r);
	rc = dtss_sched_task_get(n->sched, r->task, &view);
	if (rc == DTSS_E_NOT_FOUND)
		node_lookup(n, r);
	else if (rc < 0)
		node_answer_engine(n, r, rc, dtss_sched_seq(n->sched));
	else
		node_log_live_task(n, r, &view);
}

static int node_log_wants_success(const struct node_request *r)
{
	return OP_LOG(r).attempt == RESULT_OF_SUCCESS && OP_LOG(r).chunk.stream == DTSS_LOG_RESULT &&
	       r->sender.guest != NULL;
}

static void node_log_none(struct dtss_node *n, struct node_request *r, uint64_t seq)
{
	const struct dtss_problem problem = { "result", "an attempt that stored a result", 0 };

	if (node_log_wants_success(r)) {
		r->answer.u.log.attempt = 0;
		node_answer(n, r, 0, seq);
		return;
	}
	node_answer_words(r, &problem);
	node_answer(n, r, DTSS_E_NOT_FOUND, seq);
}

int node_log_is_continuation(const struct dtss_task_view *view, size_t index)
{
	const struct dtss_outcome *before = index > 0 ? &view->attempts[index - 1].outcome : NULL;

	return before != NULL && before->cause == DTSS_CAUSE_RELEASED &&
	       outcome_circumstance(before->err) == DTSS_CIRCUMSTANCE_CONTINUED;
}

uint64_t node_log_fence(const struct dtss_task_view *view, size_t index)
{
	return view->attempts[node_log_is_continuation(view, index) ? index - 1 : index].fence;
}

static const struct dtss_attempt_view *node_log_attempt(const struct dtss_task_view *view, uint32_t attempt)
{
	size_t i;

	for (i = view->attempt_count; i > 0; i--) {
		if (attempt == 0 || view->attempts[i - 1].attempt == attempt)
			return &view->attempts[i - 1];
	}
	return NULL;
}

/* S53: the next attempt takes the number of a returned one, so a client that follows this number must keep waiting. */
static int node_log_is_returned(const struct dtss_task_view *view)
{
	return prefetch_never_started(view) && view->attempts->outcome.cause != DTSS_CAUSE_LOST &&
	       !dtss_task_state_terminal(view->state);
}

int node_log_may_see_payload(const struct node_request *r, const struct dtss_task_view *view)
{
	return dtss_principal_may_task(r->principal, DTSS_RIGHT_CONTROL, view) ||
	       dtss_principal_may_task(r->principal, DTSS_RIGHT_WORK, view);
}

/* Returns 1 if an empty stream gets a notice. The job must have finished, or real text could follow at those offsets. */
static int node_log_needs_notice(const struct node_request *r, const struct dtss_task_view *view)
{
	const struct dtss_log_chunk *chunk = &OP_LOG(r).chunk;
	const int is_text = chunk->stream == DTSS_LOG_STDOUT || chunk->stream == DTSS_LOG_STDERR;
	const int is_final = dtss_task_state_terminal(view->state) && r->answer.u.log.ended;

	return is_text && is_final && chunk->offset == 0 && (r->links.flow & FLOW_DROPPED_LOGS) != 0;
}

/* Whether it has ended is looked at before its bytes are: what came last is then in them. */
void node_log_task(struct dtss_node *n, struct node_request *r, const struct dtss_task_view *view, uint64_t seq)
{
	const struct dtss_attempt_view *attempt = node_log_attempt(view, OP_LOG(r).attempt);

	if (node_log_is_output(OP_LOG(r).chunk.stream) && view->spec->argc == 0 && !node_log_may_see_payload(r, view)) {
		node_deny_role(n, r, "admin, operator or submitter to read a job's log, which may show its payload");
		return;
	}
	if (node_log_wants_success(r)) {
		r->answer.u.log.offset = (uint64_t)view->created_ns;
		attempt = view->state == DTSS_TASK_SUCCEEDED ? node_log_attempt(view, 0) : NULL;
		if (dtss_task_warnings(view, NULL, &(struct dtss_warning){ 0 }, 1) > 0)
			attempt = NULL; /* The client then reads the task, and so gets its warnings. */
	}
	if (OP_LOG(r).chunk.stream == DTSS_LOG_STEPS && OP_LOG(r).attempt == 0) {
		node_steps_task(n, r, view, seq);
		return;
	}
	if (node_log_is_input(OP_LOG(r).chunk.stream)) {
		OP_LOG(r).chunk.fence = DTSS_INPUT_FENCE(view->spec->input);
		r->answer.u.log.ended = dtss_task_state_terminal(view->state) != 0;
		node_log_ask(n, r, DTSS_STORE_LOG_READ, &OP_LOG(r).chunk, seq);
		return;
	}
	if (attempt == NULL && OP_LOG(r).attempt != 0 && !node_log_wants_success(r)) {
		node_answer_error(n, r, DTSS_E_NOT_FOUND, "attempt", "the number of an existing attempt of this task");
		return;
	}
	if (attempt == NULL && OP_LOG(r).chunk.stream == DTSS_LOG_RESULT) {
		node_log_none(n, r, seq);
		return;
	}
	if (attempt == NULL) {
		r->answer.u.log.offset = OP_LOG(r).chunk.offset;
		r->answer.u.log.ended = dtss_task_state_terminal(view->state) != 0;
		node_answer(n, r, 0, seq);
		return;
	}
	OP_LOG(r).chunk.fence = node_append_is_continued(OP_LOG(r).chunk.stream) ?
					node_log_fence(view, (size_t)(attempt - view->attempts)) :
					attempt->fence;
	r->answer.u.log.attempt = attempt->attempt;
	r->answer.u.log.ended = attempt->state == DTSS_ATTEMPT_ENDED && !node_log_is_returned(view);
	OP_LOG(r).needs_notice = node_log_needs_notice(r, view);
	/* A client that follows a new attempt reads its empty streams several times, which is not worth the round trips. */
	if (node_store_is_remote(n) && node_log_is_output(OP_LOG(r).chunk.stream) && !OP_LOG(r).needs_notice &&
	    OP_LOG(r).chunk.fence > n->ops->output_fence) {
		r->answer.u.log.offset = OP_LOG(r).chunk.offset;
		node_answer(n, r, 0, seq);
		return;
	}
	node_log_ask(n, r, DTSS_STORE_LOG_READ, &OP_LOG(r).chunk, seq);
}

/* A store that has mixed up its answers: whoever asked has room for what was asked for, and for no more. */
static int node_log_is_it(const struct node_request *r, const struct dtss_store_done *done)
{
	const struct dtss_log_chunk *got = &done->u.log;

	return done->type != DTSS_STORE_LOG_READ || done->result != 0 ||
	       (got->offset == OP_LOG(r).chunk.offset && got->len <= OP_LOG(r).chunk.len &&
		(got->data != NULL || got->len == 0));
}

static void node_log_result(struct dtss_node *n, struct node_request *r, const struct dtss_store_done *done)
{
	int rc = done->result;

	if (rc == 0 && done->type == DTSS_STORE_LOG_READ)
		rc = node_result_read(r, &done->u.log);
	else if (rc == 0)
		r->answer.u.log.offset = OP_LOG(r).chunk.len;
	if (rc == DTSS_E_NOT_FOUND)
		node_log_none(n, r, r->seq);
	else if (rc == 1)
		node_log_ask(n, r, DTSS_STORE_LOG_READ, &OP_LOG(r).chunk, r->seq);
	else
		node_answer(n, r, rc, r->seq);
}

static void log_resume(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		       const struct dtss_store_done *done)
{
	if (!node_log_is_it(r, done)) {
		node_answer(n, r, DTSS_E_CORRUPT, 0);
		return;
	}
	if (OP_LOG(r).chunk.stream == DTSS_LOG_RESULT) {
		node_log_result(n, r, done);
		return;
	}
	if (done->type == DTSS_STORE_LOG_READ && node_steps_go_on(n, r, done))
		return;
	if (OP_LOG(r).append != NULL) {
		node_append_resume(n, now, r, done);
		return;
	}
	r->answer.u.log.offset = done->u.log.offset;
	if (done->result == 0 && done->u.log.len == 0 && OP_LOG(r).needs_notice) {
		const size_t len = sizeof LOG_DROPPED_NOTICE - 1;

		r->answer.u.log.data = LOG_DROPPED_NOTICE;
		r->answer.u.log.len = len < OP_LOG(r).chunk.len ? len : OP_LOG(r).chunk.len;
	} else if (done->result == 0 && done->type == DTSS_STORE_LOG_READ) {
		uint8_t *data = keep_bytes(&r->keep, done->u.log.data, done->u.log.len);

		r->answer.u.log.data = data;
		r->answer.u.log.len = done->u.log.len;
		node_steps_hide_messages(r, data);
	}
	node_answer(n, r, done->result, r->seq);
}
