/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "sim/durable/durable.h"

#define INVARIANT_OVERDUE_TICKS 3 /* A wake-up may need a tick of the engine. */
#define INVARIANT_MAILBOX_PREFIX "mail/"

void durable_check_stream(struct durable *d, const struct durable_run *run)
{
	struct durable_stream *known = &run->job->known;
	const size_t common = known->len < run->stream.len ? known->len : run->stream.len;

	if (run->stage == DURABLE_READING && run->stream.len < run->known_len)
		sim_violate(d->sim, "S31", "a later run cannot see a stored step", run->task.v, run->fence);
	if (memcmp(known->bytes, run->stream.bytes, common) != 0)
		sim_violate(d->sim, "S78", "a recorded step, verdict or error has changed", run->task.v, run->fence);
	if (run->stream.len > known->len)
		*known = run->stream;
}

void durable_check_child(struct durable *d, dtss_task_id *slot, dtss_task_id task)
{
	if (slot->v != 0 && slot->v != task.v)
		sim_violate(d->sim, "S79", "one submit has created two children", slot->v, task.v);
	*slot = task;
}

/* ---- verdicts ---- */

static int invariant_is_past_deadline(const struct durable_op *op, uint64_t now_ns)
{
	return op->has_timeout && op->first_pending_ns != 0 && now_ns > op->first_pending_ns + op->timeout_ms * SIM_MS;
}

void durable_check_verdict(struct durable *d, const struct durable_run *run, const struct dtss_wait_result *result)
{
	const struct durable_op *op = &run->job->ops[run->at];
	const uint32_t received = durable_count_messages(&run->stream, DTSS_STEP_WAIT, op->name);
	const int has_missed_message = op->kind == DURABLE_RECEIVE && op->sent_before > received;
	struct sim *s = d->sim;

	if (result->verdict == DTSS_VERDICT_MESSAGE) {
		if (result->value_len != 1 || *(const uint8_t *)result->value != received + 1)
			sim_violate(s, "S77", "a message was repeated, skipped or reordered", run->task.v, received);
		SOMETIMES(s, op->first_pending_ns ? SIM_PROBE_MESSAGE_WOKE : SIM_PROBE_MESSAGE_EARLY);
		return;
	}
	if (has_missed_message)
		sim_violate(s, "S77", "a wait has missed an unread message", run->task.v, run->at);
	if (result->verdict == DTSS_VERDICT_SUSPEND && invariant_is_past_deadline(op, run->asked_ns))
		sim_violate(s, "S78", "the deadline of a wait has moved", run->task.v, run->at);
	if (result->verdict != DTSS_VERDICT_TIMED_OUT)
		return;
	if (!op->has_timeout || d->now.mono_ns < op->first_asked_ns + op->timeout_ms * SIM_MS)
		sim_violate(s, "S78", "a wait has timed out early", run->task.v, run->at);
	SOMETIMES(s, SIM_PROBE_WAIT_TIMED_OUT);
}

/* ---- the engine's state ---- */

/* The retry of a child has its payload, which begins with the indices of its parent and of the submit. */
static int invariant_have_finished(struct durable *d, const struct durable_job *job, uint32_t submit)
{
	struct dtss_task_filter filter = { .states = DURABLE_UNFINISHED, .limit = 1, .queue = DURABLE_CHILD_QUEUE };
	struct dtss_task_view view = { 0 };

	for (; dtss_sched_task_next(dtss_node_sched(d->scheduler), &filter, &view) == 0; filter.after = view.id.v) {
		const uint8_t *payload = view.spec->payload;
		const int is_child = view.spec->payload_len != DURABLE_DESCENDANT_PAYLOAD_LEN;

		if (is_child && payload[0] == job - d->jobs && payload[1] == submit)
			return 0;
	}
	return 1;
}

static int invariant_is_satisfied(struct durable *d, const struct durable_job *job, const struct durable_op *op)
{
	if (invariant_is_past_deadline(op, d->now.mono_ns))
		return 1;
	if (op->kind == DURABLE_RECEIVE)
		return job->sent[op->name] > durable_count_messages(&job->known, DTSS_STEP_WAIT, op->name);
	return op->kind == DURABLE_JOIN && invariant_have_finished(d, job, op->submit);
}

static int invariant_was_suspended(const struct dtss_attempt_view *attempt)
{
	struct dtss_typed_outcome outcome = { .size = sizeof outcome };

	dtss_outcome_unpack(&attempt->outcome, &outcome, NULL);
	return outcome.cause == DTSS_CAUSE_RELEASED && (outcome.circumstance == DTSS_CIRCUMSTANCE_SUSPENDED ||
							outcome.circumstance == DTSS_CIRCUMSTANCE_CONTINUED);
}

static void invariant_check_attempts(struct durable *d, const struct dtss_task_view *view)
{
	for (size_t i = 2; i < view->attempt_count; i++)
		if (invariant_was_suspended(&view->attempts[i - 2]) && invariant_was_suspended(&view->attempts[i - 1]))
			sim_violate(d->sim, "S31", "suspensions have added attempt records", view->id.v, i);
}

static void invariant_check_job(struct durable *d, struct durable_job *job)
{
	struct dtss_task_view view = { 0 };
	int is_overdue = 0;

	if (job->newest.v == 0 || dtss_sched_task_get(dtss_node_sched(d->scheduler), job->newest, &view) != 0)
		return;
	invariant_check_attempts(d, &view);
	if (view.state == DTSS_TASK_DELAYED && view.attempt_count > 0) {
		const struct dtss_attempt_view *last = &view.attempts[view.attempt_count - 1];
		const uint32_t pending =
			invariant_was_suspended(last) && last->fence == job->suspended_fence ? job->pending : 0;

		for (uint32_t i = 0; i < DURABLE_OPS; i++)
			is_overdue |= (pending >> i & 1) && invariant_is_satisfied(d, job, &job->ops[i]);
	}
	job->overdue_ticks = is_overdue ? job->overdue_ticks + 1 : 0;
	if (job->overdue_ticks > INVARIANT_OVERDUE_TICKS)
		sim_violate(d->sim, "S76", "a job stays suspended although its wait is over", job->newest.v,
			    job->pending);
}

void durable_check_tick(struct durable *d)
{
	if (d->store_fault_ticks > 0 || !dtss_node_sched(d->scheduler))
		return;
	for (struct durable_job *job = d->jobs; job < d->jobs + DURABLE_JOBS; job++)
		invariant_check_job(d, job);
	durable_check_family(d);
}

/* ---- the end ---- */

/* A cancelled run may have stored a record whose acknowledgement was lost. */
static void invariant_read_steps(struct durable *d, struct durable_job *job)
{
	struct durable_run run = {
		.stage = DURABLE_READING, .job = job, .task = job->newest, .known_len = job->known.len
	};
	struct dtss_request request = { .type = DTSS_REQUEST_LOG_READ };
	struct dtss_answer answer;

	request.u.log_read.task = job->newest;
	request.u.log_read.chunk = (struct dtss_log_chunk){ .stream = DTSS_LOG_STEPS, .len = DURABLE_STREAM_MAX };
	answer = durable_ask(d, request);
	run.stream.len = answer.result == 0 ? answer.u.log.len : 0;
	if (run.stream.len > 0)
		memcpy(run.stream.bytes, answer.u.log.data, run.stream.len);
	durable_check_stream(d, &run);
}

static int invariant_is_unread(const struct dtss_mailbox *mailbox, enum durable_name name, uint32_t value)
{
	for (size_t i = 0; i < mailbox->message_count; i++) {
		const struct dtss_unread_message *message = &mailbox->messages[i];

		if (strcmp(message->name, durable_name_text(name)) == 0 && *(const uint8_t *)message->value == value)
			return 1;
	}
	return 0;
}

static void invariant_check_unread(struct durable *d, const struct durable_job *job)
{
	const struct dtss_answer answer =
		durable_ask(d, (struct dtss_request){ .type = DTSS_REQUEST_MAILBOX, .u.task = job->newest });

	for (enum durable_name name = DURABLE_NAME_A; name < DURABLE_NAMES; name++) {
		const uint32_t received = durable_count_messages(&job->known, DTSS_STEP_WAIT, name);

		for (uint32_t value = received + 1; value <= job->sent[name]; value++) {
			if (answer.result != 0 || !invariant_is_unread(answer.u.mailbox, name, value))
				sim_violate(d->sim, "S77", "an acknowledged message is lost", job->newest.v, value);
			SOMETIMES(d->sim, SIM_PROBE_MESSAGE_UNREAD);
		}
	}
}

/* A cancelled job can be removed only once its attempt has stopped. */
static void invariant_remove(struct durable *d, dtss_task_id task)
{
	while (task.v != 0) {
		const struct dtss_answer found =
			durable_ask(d, (struct dtss_request){ .type = DTSS_REQUEST_GET, .u.task = task });
		dtss_task_id retry_of;

		if (found.result != 0)
			return;
		if (found.u.task->stopping)
			continue;
		retry_of = found.u.task->retry_of;
		if (durable_ask(d, (struct dtss_request){ .type = DTSS_REQUEST_REMOVE, .u.task = task }).result != 0)
			sim_violate(d->sim, "S80", "a finished durable job cannot be removed", task.v, 0);
		task = retry_of;
	}
}

static void invariant_check_no_mailbox(struct durable *d)
{
	const struct dtss_mem *mem = &d->sim->arena.mem;
	struct dtss_store *store = d->store.inner;
	struct dtss_record_body *body;
	const void *data;
	size_t len;

	while (store->ops->load(store, &data, &len) == 1) {
		DTSS_ASSERT(dtss_record_decode(data, len, mem, &body) == 0);
		if (body->kind == DTSS_RECORD_VALUE &&
		    strncmp(body->u.value.name, INVARIANT_MAILBOX_PREFIX, strlen(INVARIANT_MAILBOX_PREFIX)) == 0)
			sim_violate(d->sim, "S80", "a mailbox has outlived its job", len, 0);
		dtss_record_free(body, mem);
	}
}

void durable_check_end(struct durable *d)
{
	struct dtss_violation violation = { 0 };

	for (struct durable_job *job = d->jobs; job < d->jobs + DURABLE_JOBS; job++) {
		invariant_read_steps(d, job);
		invariant_check_unread(d, job);
		durable_check_values(d, job);
	}
	if (dtss_sched_check(dtss_node_sched(d->scheduler), &violation, 1) > 0)
		sim_violate(d->sim, "S76", "the engine's own check fails after durable jobs", 0, 0);
	for (const struct durable_job *job = d->jobs; job < d->jobs + DURABLE_JOBS; job++)
		invariant_remove(d, job->newest);
	invariant_check_no_mailbox(d);
}
