/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "sim/durable/durable.h"

/* A child's payload has the indices of its parent, of the submit and of itself. Its result is its own ID. */
#define HANDLER_CHILD_PAYLOAD_LEN 3
#define HANDLER_SNOOZE_MS 100

/* ---- records ---- */

static const char *handler_step_name(uint32_t op)
{
	static const char *const names[DURABLE_OPS] = { "0", "1", "2", "3", "4", "5", "6", "7", "8", "9" };

	return names[op];
}

/* Returns 1 and the record at *at, which it advances, or 0 at the end. */
static int handler_next_record(const struct durable_stream *stream, size_t *at, struct dtss_step_record *ret_record)
{
	size_t used;

	ret_record->size = sizeof *ret_record;
	if (dtss_step_record_decode(stream->bytes + *at, stream->len - *at, ret_record, &used) != 0)
		return 0;
	*at += used;
	return 1;
}

int durable_find_record(const struct durable_stream *stream, uint32_t op, struct dtss_step_record *ret_record)
{
	for (size_t at = 0; handler_next_record(stream, &at, ret_record);)
		if (strcmp(ret_record->name, handler_step_name(op)) == 0)
			return 1;
	return 0;
}

static int handler_has_message(const struct dtss_step_record *record, enum durable_name name)
{
	return record->message_name && strcmp(record->message_name, durable_name_text(name)) == 0 &&
	       record->verdict != DTSS_VERDICT_TIMED_OUT;
}

uint32_t durable_count_messages(const struct durable_stream *stream, uint32_t kind, enum durable_name name)
{
	struct dtss_step_record record;
	uint32_t count = 0;

	for (size_t at = 0; handler_next_record(stream, &at, &record);)
		count += record.kind == kind && handler_has_message(&record, name);
	return count;
}

static uint64_t handler_last_message(const struct durable_stream *stream, enum durable_name name)
{
	struct dtss_step_record record;
	uint64_t last = 0;

	for (size_t at = 0; handler_next_record(stream, &at, &record);)
		if (handler_has_message(&record, name) && record.message_number > last)
			last = record.message_number;
	return last;
}

static void handler_record(struct durable_run *run, struct dtss_step_record record)
{
	struct durable_stream *stream = &run->stream;

	record.size = sizeof record;
	record.name = handler_step_name(run->at);
	stream->len +=
		dtss_step_record_encode(&record, stream->bytes + stream->len, sizeof stream->bytes - stream->len);
	DTSS_ASSERT(stream->len <= sizeof stream->bytes);
	run->stage = DURABLE_RECORDING;
}

/* ---- replay ---- */

/* The run may submit a descendant before it goes on with its current stage. */
static void handler_may_spawn(struct durable *d, struct durable_run *run)
{
	run->planned = durable_plan_descendant(d, run);
	run->after_spawning = run->stage;
	if (run->planned != NULL)
		run->stage = DURABLE_SPAWNING;
}

static void handler_end(struct durable_run *run, struct dtss_attempt_facts facts)
{
	facts.size = sizeof facts;
	run->outcome.size = sizeof run->outcome;
	DTSS_ASSERT(dtss_attempt_classify(&facts, &run->outcome) == 0);
	run->stage = DURABLE_ENDING;
	if (run->emitter != NULL)
		run->emitter->has_paused = facts.control != DTSS_CONTROL_NONE;
}

static void handler_suspend(struct durable *d, struct durable_run *run)
{
	if (run->pending & (run->pending - 1))
		SOMETIMES(d->sim, SIM_PROBE_WAITS_CONCURRENT);
	if (run->fence > run->job->suspended_fence) {
		run->job->suspended_fence = run->fence;
		run->job->pending = run->pending;
	}
	handler_end(run, (struct dtss_attempt_facts){ .control = DTSS_CONTROL_SUSPEND });
}

/* A step's value is the fencing token of its run, so a step that is repeated changes its record. */
static void handler_start_op(struct durable_run *run, struct durable_op *op)
{
	const uint8_t value = (uint8_t)run->fence;

	if (op->kind == DURABLE_STEP || op->kind == DURABLE_STEP_ERROR)
		handler_record(run, (struct dtss_step_record){ .kind = op->kind == DURABLE_STEP ? DTSS_STEP_VALUE :
												  DTSS_STEP_ERROR,
							       .value = &value,
							       .value_len = 1 });
	else if (op->kind == DURABLE_SNOOZE)
		handler_end(run, (struct dtss_attempt_facts){ .control = DTSS_CONTROL_SNOOZE,
							      .delay_ms = HANDLER_SNOOZE_MS,
							      .keeps_record = run->stored_len > 0 || run->emitter });
	else if (op->kind == DURABLE_FAIL)
		handler_end(run, (struct dtss_attempt_facts){ .exit_code = 1 });
	else
		run->stage = DURABLE_ASKING;
	op->is_done = op->kind == DURABLE_SNOOZE || op->kind == DURABLE_FAIL;
}

static void handler_replay(struct durable *d, struct durable_run *run)
{
	struct dtss_step_record record;

	for (;; run->at++) {
		struct durable_op *op = &run->job->ops[run->at];

		if (run->pending && !op[-1].is_concurrent) {
			handler_suspend(d, run);
			return;
		}
		if (run->at == DURABLE_OPS) {
			handler_end(run, (struct dtss_attempt_facts){ 0 });
			return;
		}
		if (!op->is_done && !durable_find_record(&run->stream, run->at, &record)) {
			handler_start_op(run, op);
			if (op->kind == DURABLE_STEP)
				handler_may_spawn(d, run);
			return;
		}
	}
}

/* ---- requests ---- */

static void handler_request(struct durable *d, struct dtss_node *node, struct durable_run *run,
			    struct dtss_request request)
{
	request.size = sizeof request;
	request.token = ++d->tokens;
	run->asked_ns = d->now.mono_ns;
	run->known_len = run->job->known.len;
	if (dtss_node_request(node, d->now, &request) == 0)
		run->token = request.token;
}

static void handler_ask_wait(struct durable *d, struct dtss_node *node, struct durable_run *run)
{
	struct durable_op *op = &run->job->ops[run->at];
	struct dtss_wait wait = { .size = sizeof wait,
				  .task = run->task,
				  .fence = run->fence,
				  .step = handler_step_name(run->at),
				  .has_timeout = (uint64_t)op->has_timeout,
				  .timeout_ms = op->timeout_ms };

	if (op->kind == DURABLE_RECEIVE) {
		wait.message_name = durable_name_text(op->name);
		wait.last_message = handler_last_message(&run->stream, op->name);
	} else if (op->kind == DURABLE_JOIN) {
		wait.jobs = run->job->ops[op->submit].children;
		wait.job_count = run->job->ops[op->submit].child_count;
	}
	if (op->first_asked_ns == 0) {
		op->first_asked_ns = d->now.mono_ns;
		op->sent_before = run->job->sent[op->name];
	}
	handler_request(d, node, run, (struct dtss_request){ .type = DTSS_REQUEST_WAIT, .u.wait = &wait });
}

static struct dtss_submitter handler_submitter(const struct durable_run *run)
{
	return (struct dtss_submitter){ .task = run->task, .fence = run->fence, .step = handler_step_name(run->at) };
}

static void handler_ask_submit(struct durable *d, struct dtss_node *node, struct durable_run *run)
{
	const uint32_t count = run->job->ops[run->at].child_count;
	uint8_t payloads[DURABLE_CHILDREN][HANDLER_CHILD_PAYLOAD_LEN];
	struct dtss_task_spec specs[DURABLE_CHILDREN];

	for (uint32_t i = 0; i < count; i++) {
		payloads[i][0] = (uint8_t)(run->job - d->jobs);
		payloads[i][1] = (uint8_t)run->at;
		payloads[i][2] = (uint8_t)i;
		specs[i] = (struct dtss_task_spec){ .size = sizeof specs[i],
						    .name = "child",
						    .queue = DURABLE_CHILD_QUEUE,
						    .payload = payloads[i],
						    .payload_len = sizeof payloads[i],
						    .delay_ms = (run->at + i) % 3 * UINT64_C(400),
						    .retry.lost_max = DTSS_ATTEMPTS_MAX };
	}
	handler_request(d, node, run,
			(struct dtss_request){ .type = DTSS_REQUEST_SUBMIT,
					       .u.submit = { specs, count },
					       .submitter = handler_submitter(run) });
}

static void handler_ask_spawn(struct durable *d, struct dtss_node *node, struct durable_run *run)
{
	const struct dtss_task_spec spec = durable_descendant_spec(d, run->planned);
	const struct dtss_submitter submitter = { .task = run->task,
						  .fence = run->fence,
						  .detach = (uint64_t)run->planned->is_detached,
						  .durable = run->after_spawning == DURABLE_RECORDING };

	handler_request(
		d, node, run,
		(struct dtss_request){ .type = DTSS_REQUEST_SUBMIT, .u.submit = { &spec, 1 }, .submitter = submitter });
}

static struct durable_job *handler_peer(struct durable *d, const struct durable_run *run)
{
	return &d->jobs[(run->job - d->jobs + 1) % DURABLE_JOBS];
}

static uint8_t handler_peer_value(const struct durable_run *run)
{
	return (uint8_t)(durable_count_messages(&run->stream, DTSS_STEP_SEND, DURABLE_NAME_PEER) + 1);
}

static void handler_ask_send(struct durable *d, struct dtss_node *node, struct durable_run *run)
{
	const uint8_t value = handler_peer_value(run);
	const struct dtss_send send = { .size = sizeof send,
					.task = handler_peer(d, run)->first,
					.name = durable_name_text(DURABLE_NAME_PEER),
					.value = &value,
					.value_len = 1 };

	if (send.task.v == 0)
		return;
	handler_request(d, node, run,
			(struct dtss_request){
				.type = DTSS_REQUEST_SEND, .u.send = &send, .submitter = handler_submitter(run) });
}

static void handler_ask_read(struct durable *d, struct dtss_node *node, struct durable_run *run, dtss_task_id task,
			     uint32_t stream)
{
	handler_request(
		d, node, run,
		(struct dtss_request){
			.type = DTSS_REQUEST_LOG_READ,
			.u.log_read = { .task = task, .chunk = { .stream = stream, .len = DURABLE_STREAM_MAX } } });
}

static void handler_ask_append(struct durable *d, struct dtss_node *node, struct durable_run *run,
			       struct dtss_log_chunk chunk)
{
	chunk.fence = run->fence;
	handler_request(d, node, run,
			(struct dtss_request){ .type = DTSS_REQUEST_LOG_APPEND, .u.log_append = { run->task, chunk } });
}

static void handler_ask_emit(struct durable *d, struct dtss_node *node, struct durable_run *run)
{
	char line[DURABLE_VALUE_LEN + 1];

	handler_ask_append(d, node, run, durable_next_value(run, line));
}

static void handler_ask_op(struct durable *d, struct dtss_node *node, struct durable_run *run)
{
	const enum durable_op_kind kind = run->job->ops[run->at].kind;

	if (kind == DURABLE_SUBMIT)
		handler_ask_submit(d, node, run);
	else if (kind == DURABLE_SEND)
		handler_ask_send(d, node, run);
	else
		handler_ask_wait(d, node, run);
}

static dtss_task_id handler_fetched_child(const struct durable_run *run)
{
	const struct durable_op *ops = run->job->ops;

	return ops[ops[run->at].submit].children[run->fetched];
}

static void handler_report(struct durable *d, struct dtss_node *node, struct durable_run *run)
{
	const struct dtss_outcome outcome = proc_pack(run->outcome);
	const int rc = dtss_node_end(node, d->now, run->fence, &outcome);

	if (rc != DTSS_E_AGAIN && rc != DTSS_E_UNKNOWN)
		run->stage = DURABLE_FREE;
}

static void handler_advance(struct durable *d, struct dtss_node *node, struct durable_run *run)
{
	switch (run->stage) {
	case DURABLE_READING:
		handler_ask_read(d, node, run, run->task, DTSS_LOG_STEPS);
		break;
	case DURABLE_REPLAYING:
		if (durable_plan_value(d, run))
			run->stage = DURABLE_EMITTING;
		else
			handler_replay(d, run);
		break;
	case DURABLE_EMITTING:
		handler_ask_emit(d, node, run);
		break;
	case DURABLE_ASKING:
		handler_ask_op(d, node, run);
		break;
	case DURABLE_SPAWNING:
		handler_ask_spawn(d, node, run);
		break;
	case DURABLE_FETCHING:
		handler_ask_read(d, node, run, handler_fetched_child(run), DTSS_LOG_RESULT);
		break;
	case DURABLE_RECORDING:
		handler_ask_append(d, node, run,
				   (struct dtss_log_chunk){ .stream = DTSS_LOG_STEPS,
							    .offset = run->stored_len,
							    .data = run->stream.bytes + run->stored_len,
							    .len = run->stream.len - run->stored_len });
		break;
	case DURABLE_RETURNING:
		handler_ask_append(d, node, run,
				   (struct dtss_log_chunk){ .stream = DTSS_LOG_RESULT,
							    .data = &run->task.v,
							    .len = sizeof run->task.v });
		break;
	case DURABLE_ENDING:
		handler_report(d, node, run);
		break;
	case DURABLE_FREE:
		break;
	}
}

/* ---- responses ---- */

static void handler_got_steps(struct durable *d, struct durable_run *run, const struct dtss_answer *answer)
{
	run->stream.len = answer->u.log.len;
	if (run->stream.len > 0)
		memcpy(run->stream.bytes, answer->u.log.data, run->stream.len);
	if (run->history >= DTSS_HISTORY_CONTINUED) {
		SOMETIMES(d->sim, SIM_PROBE_STEPS_CONTINUED);
		run->stored_len = run->stream.len;
	}
	durable_check_stream(d, run);
	run->stage = DURABLE_REPLAYING;
}

static void handler_got_verdict(struct durable *d, struct durable_run *run, const struct dtss_wait_result *result)
{
	struct durable_op *op = &run->job->ops[run->at];

	durable_check_verdict(d, run, result);
	if (result->verdict == DTSS_VERDICT_SUSPEND) {
		if (op->first_pending_ns == 0)
			op->first_pending_ns = d->now.mono_ns;
		run->pending |= 1u << run->at++;
		run->stage = DURABLE_REPLAYING;
	} else if (result->verdict == DTSS_VERDICT_JOBS_ENDED) {
		run->fetched = 0;
		run->stage = DURABLE_FETCHING;
	} else {
		handler_record(run, (struct dtss_step_record){ .kind = DTSS_STEP_WAIT,
							       .verdict = result->verdict,
							       .message_name = op->kind == DURABLE_RECEIVE ?
										       durable_name_text(op->name) :
										       NULL,
							       .message_number = result->message_number,
							       .value = result->value,
							       .value_len = result->value_len });
	}
}

static void handler_got_children(struct durable *d, struct durable_run *run, const struct dtss_answer *answer)
{
	for (size_t i = 0; i < answer->u.submit.count; i++)
		durable_check_child(d, &run->job->ops[run->at].children[i], answer->u.submit.ids[i]);
	if (answer->u.submit.known[0])
		SOMETIMES(d->sim, SIM_PROBE_CHILD_REPEATED);
	handler_record(run, (struct dtss_step_record){ .kind = DTSS_STEP_CHILD });
}

static void handler_got_result(struct durable *d, struct durable_run *run, const struct dtss_answer *answer)
{
	const struct durable_op *ops = run->job->ops;
	const dtss_task_id child = handler_fetched_child(run);
	uint64_t result = 0;

	if (answer->result == 0 && answer->u.log.len == sizeof result)
		memcpy(&result, answer->u.log.data, sizeof result);
	/* A cancelled child has no result, and its retry returns a higher ID. */
	if (result != child.v && !(run->job->may_be_cancelled && (result == 0 || result > child.v)))
		sim_violate(d->sim, "S79", "a child has the wrong result", child.v, answer->u.log.len);
	if (++run->fetched < ops[ops[run->at].submit].child_count)
		return;
	SOMETIMES(d->sim, SIM_PROBE_CHILDREN_JOINED);
	handler_record(run, (struct dtss_step_record){ .kind = DTSS_STEP_WAIT, .verdict = DTSS_VERDICT_JOBS_ENDED });
}

static void handler_got_sent(struct durable *d, struct durable_run *run)
{
	uint32_t *sent = &handler_peer(d, run)->sent[DURABLE_NAME_PEER];

	if (handler_peer_value(run) > *sent)
		*sent = handler_peer_value(run);
	handler_record(run, (struct dtss_step_record){ .kind = DTSS_STEP_SEND,
						       .message_name = durable_name_text(DURABLE_NAME_PEER) });
}

/* A run that is still live may be refused only when it sends to a finished job. */
static void handler_refused(struct durable *d, struct durable_run *run, const struct dtss_answer *answer,
			    uint32_t reason)
{
	struct dtss_sched *sched = dtss_node_sched(d->scheduler);
	struct dtss_task_view view = { 0 };

	if (answer->type == DTSS_REQUEST_SEND && reason == DTSS_REASON_TASK_FINISHED) {
		handler_record(run, (struct dtss_step_record){ .kind = DTSS_STEP_ERROR });
		return;
	}
	if (reason == DTSS_REASON_SUBMITTER_CANCELLED)
		SOMETIMES(d->sim, SIM_PROBE_LATE_CHILD_REFUSED);
	if (answer->result != DTSS_E_FENCED && sched && dtss_sched_fence_live(sched, run->task, run->fence) &&
	    dtss_sched_task_get(sched, run->task, &view) == 0 && !view.stopping)
		sim_violate(d->sim, "S79", "a request of a durable job was refused", answer->type, reason);
	handler_end(run, (struct dtss_attempt_facts){ .cause = DTSS_CAUSE_RELEASED });
}

static void handler_answered(struct durable *d, struct dtss_node *node, struct durable_run *run,
			     const struct dtss_answer *answer)
{
	run->token = 0;
	if (dtss_error_is_temporary(answer->result))
		return;
	if (run->stage == DURABLE_FETCHING && (answer->result == 0 || run->job->may_be_cancelled)) {
		handler_got_result(d, run, answer);
	} else if (answer->result != 0) {
		handler_refused(d, run, answer, dtss_node_answer_reason(node, answer));
	} else if (run->stage == DURABLE_READING) {
		handler_got_steps(d, run, answer);
	} else if (run->stage == DURABLE_EMITTING) {
		run->emitter->acknowledged++;
		run->stage = DURABLE_REPLAYING;
	} else if (run->stage == DURABLE_SPAWNING) {
		run->planned->task = answer->u.submit.ids[0];
		run->stage = run->after_spawning;
	} else if (run->stage == DURABLE_RETURNING) {
		handler_end(run, (struct dtss_attempt_facts){ 0 });
	} else if (run->stage == DURABLE_RECORDING) {
		run->stored_len = run->stream.len;
		durable_check_stream(d, run);
		run->stage = DURABLE_REPLAYING;
	} else if (answer->type == DTSS_REQUEST_WAIT) {
		handler_got_verdict(d, run, answer->u.wait);
	} else if (answer->type == DTSS_REQUEST_SUBMIT) {
		handler_got_children(d, run, answer);
	} else {
		handler_got_sent(d, run);
	}
}

/* ---- the worker ---- */

/* A child that was cancelled with its parent is retried with it too. Only the engine can tell such a retry from a duplicate. */
static int handler_may_be_retry(struct durable *d, const struct durable_run *run)
{
	struct dtss_sched *sched = dtss_node_sched(d->scheduler);
	struct dtss_task_view view = { 0 };

	return run->job->may_be_cancelled &&
	       (sched == NULL || dtss_sched_task_get(sched, run->task, &view) != 0 || view.retry_of.v != 0);
}

static void handler_take(struct durable *d, struct dtss_node *node, struct durable_run *run)
{
	struct dtss_work work;
	const uint8_t *payload;

	if (dtss_node_take(node, d->now, &work) != 1 || work.stop)
		return;
	payload = work.spec->payload;
	*run = (struct durable_run){ .job = &d->jobs[payload[0]], .task = work.task, .fence = work.fence };
	if (work.spec->payload_len == HANDLER_CHILD_PAYLOAD_LEN && !handler_may_be_retry(d, run))
		durable_check_child(d, &run->job->ops[payload[1]].children[payload[2]], work.task);
	if (work.spec->payload_len == DURABLE_DESCENDANT_PAYLOAD_LEN)
		run->descendant = &d->descendants[payload[1]];
	if (strcmp(work.spec->queue, DURABLE_CHILD_QUEUE) == 0) {
		run->stage = DURABLE_RETURNING;
		handler_may_spawn(d, run);
		return;
	}
	run->history = dtss_node_work_history(node, work.fence);
	run->stage = run->history == DTSS_HISTORY_NONE ? DURABLE_REPLAYING : DURABLE_READING;
}

void durable_work(struct durable *d, struct durable_worker *w)
{
	struct dtss_answer answer = { .size = sizeof answer };

	(void)dtss_node_step(w->node, d->now);
	while (dtss_node_answer(w->node, &answer) == 1) {
		durable_got_values(d, w, &answer);
		for (struct durable_run *run = w->runs; run < w->runs + DURABLE_SLOTS; run++)
			if (run->token == answer.token)
				handler_answered(d, w->node, run, &answer);
	}
	if (w == d->workers)
		durable_read_values(d, w);
	for (struct durable_run *run = w->runs; run < w->runs + DURABLE_SLOTS; run++) {
		if (run->stage == DURABLE_FREE)
			handler_take(d, w->node, run);
		else if (run->token == 0 && sim_choose(d->sim, 4) < 3)
			handler_advance(d, w->node, run);
	}
}
