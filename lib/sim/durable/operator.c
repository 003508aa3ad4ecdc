/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include "sim/durable/durable.h"

#define OPERATOR_TIMEOUT_MS_MAX 1500
#define OPERATOR_CANCEL_SHARE 8 /* One in so many chances to cancel a job is taken. */

const char *durable_name_text(uint32_t name)
{
	static const char *const texts[DURABLE_NAMES] = { "a", "b", "peer" };

	return texts[name];
}

/* ---- the programs ---- */

static int operator_is_timed_wait(const struct durable_op *op)
{
	return op->kind == DURABLE_SLEEP || op->kind == DURABLE_RECEIVE;
}

static enum durable_op_kind operator_draw_kind(struct durable *d, int has_children)
{
	const uint64_t kind = sim_choose(d->sim, DURABLE_OP_KINDS + 3);

	if (kind >= DURABLE_OP_KINDS)
		return DURABLE_RECEIVE;
	if (kind == DURABLE_JOIN && !has_children)
		return DURABLE_SUBMIT;
	if (kind == DURABLE_FAIL && d->has_retention) /* A job that has failed no longer protects its children. */
		return has_children ? DURABLE_JOIN : DURABLE_SUBMIT;
	return (enum durable_op_kind)kind;
}

void durable_draw_program(struct durable *d, struct durable_job *job)
{
	uint32_t submit = DURABLE_OPS;

	for (uint32_t i = 0; i < DURABLE_OPS; i++) {
		struct durable_op *op = &job->ops[i];

		op->kind = operator_draw_kind(d, submit < DURABLE_OPS);
		op->name = (enum durable_name)sim_choose(d->sim, DURABLE_NAMES);
		op->has_timeout = sim_choose(d->sim, 2) || op->kind == DURABLE_SLEEP;
		op->has_timeout |= op->kind == DURABLE_RECEIVE && op->name == DURABLE_NAME_PEER;
		op->timeout_ms = op->has_timeout ? sim_choose(d->sim, OPERATOR_TIMEOUT_MS_MAX) : 0;
		op->child_count = 1 + (uint32_t)sim_choose(d->sim, DURABLE_CHILDREN);
		op->submit = submit;
		if (op->kind == DURABLE_SUBMIT)
			submit = i;
		job->needed[op->name] += op->kind == DURABLE_RECEIVE;
		if (i > 0 && operator_is_timed_wait(op - 1) && operator_is_timed_wait(op))
			op[-1].is_concurrent = (int)sim_choose(d->sim, 2);
	}
}

/* ---- requests ---- */

static void operator_request(struct durable *d, struct dtss_request request)
{
	request.size = sizeof request;
	request.token = ++d->tokens;
	d->outsider.type = request.type;
	if (dtss_node_request(d->scheduler, d->now, &request) == 0)
		d->outsider.token = request.token;
}

static void operator_key(const struct durable *d, const struct durable_job *job, char key[SIM_NAME_MAX])
{
	snprintf(key, SIM_NAME_MAX, "job%d", (int)(job - d->jobs));
}

static void operator_submit(struct durable *d, const struct durable_job *job)
{
	const uint8_t index = (uint8_t)(job - d->jobs);
	char key[SIM_NAME_MAX];
	const struct dtss_task_spec spec = {
		.size = sizeof spec,
		.name = "durable",
		.key = key,
		.payload = &index,
		.payload_len = 1,
		.retry = { .attempts_max = 1 + index % 2, .lost_max = DTSS_ATTEMPTS_MAX, .backoff_ms_min = 100 }
	};

	operator_key(d, job, key);
	operator_request(d, (struct dtss_request){ .type = DTSS_REQUEST_SUBMIT, .u.submit = { &spec, 1 } });
}

/* All three addresses must lead to the newest retry. */
static void operator_send(struct durable *d)
{
	struct durable_operator *o = &d->outsider;
	const uint8_t value = (uint8_t)o->value;
	char task_key[SIM_NAME_MAX], key[SIM_NAME_MAX];
	struct dtss_send send = {
		.size = sizeof send, .name = durable_name_text(o->name), .value = &value, .value_len = 1, .key = key
	};
	const uint64_t address = sim_choose(d->sim, 3);

	snprintf(key, sizeof key, "%s%u", send.name, (unsigned)value);
	operator_key(d, o->job, task_key);
	if (address == 2)
		send.task_key = task_key;
	else
		send.task = address == 1 ? o->job->first : o->job->newest;
	o->is_undecided = 1;
	operator_request(d, (struct dtss_request){ .type = DTSS_REQUEST_SEND, .u.send = &send });
}

static void operator_begin_send(struct durable *d, struct durable_job *job)
{
	struct durable_operator *o = &d->outsider;
	const enum durable_name name = sim_choose(d->sim, 2) ? DURABLE_NAME_B : DURABLE_NAME_A;
	const uint32_t surplus = d->has_faults ? 1 : 0;

	o->name = name;
	if (d->has_faults && job->sent[name] > 0 && sim_choose(d->sim, 4) == 3)
		o->value = 1 + (uint32_t)sim_choose(d->sim, job->sent[name]);
	else if (job->sent[name] < job->needed[name] + surplus)
		o->value = job->sent[name] + 1;
	else
		return;
	operator_send(d);
}

/* After the faults, the operator only releases, retries and sends what is still needed, so it wakes no job by itself. */
static uint32_t operator_draw_control(struct durable *d, const struct durable_job *job)
{
	const uint64_t choice = d->has_faults ? sim_choose(d->sim, 6) : 0;
	const int retries_cancelled = job->state == DTSS_TASK_CANCELLED && choice == 1 && !d->has_retention;

	if (job->is_retry_due || retries_cancelled || (job->state == DTSS_TASK_FAILED && choice < 3))
		return DTSS_REQUEST_RETRY;
	if (job->state == DTSS_TASK_HELD && choice < 3)
		return DTSS_REQUEST_RELEASE;
	if (choice == 3)
		return DTSS_REQUEST_HOLD;
	if (choice == 4)
		return DTSS_REQUEST_PROMOTE;
	if (choice == 5 && sim_choose(d->sim, OPERATOR_CANCEL_SHARE) == OPERATOR_CANCEL_SHARE - 1)
		return DTSS_REQUEST_CANCEL;
	return DTSS_REQUEST_GET;
}

static void operator_control(struct durable *d, struct durable_job *job)
{
	const uint32_t type = operator_draw_control(d, job);

	if (type == DTSS_REQUEST_RELEASE) /* It may take effect without a response. */
		job->state = DTSS_TASK_NEW;
	if (type == DTSS_REQUEST_RETRY) {
		job->is_retry_due = 1;
		job->is_cancelled = 0;
	}
	job->may_be_cancelled |= type == DTSS_REQUEST_CANCEL;
	operator_request(d, (struct dtss_request){ .type = type, .u.task = job->newest });
}

static void operator_cancel_descendant(struct durable *d)
{
	struct durable_descendant *descendant = &d->descendants[sim_choose(d->sim, DURABLE_DESCENDANTS)];

	if (descendant->task.v == 0)
		return;
	d->outsider.descendant = descendant;
	operator_request(d, (struct dtss_request){ .type = DTSS_REQUEST_CANCEL, .u.task = descendant->task });
}

static void operator_act(struct durable *d)
{
	struct durable_job *job = &d->jobs[sim_choose(d->sim, DURABLE_JOBS)];
	const uint64_t action = sim_choose(d->sim, 8);

	d->outsider.job = job;
	d->outsider.descendant = NULL;
	if (job->first.v == 0)
		operator_submit(d, job);
	else if (action < 2)
		operator_control(d, job);
	else if (action == 2)
		operator_begin_send(d, job);
	else if (action == 3 && d->has_faults && sim_choose(d->sim, 4) == 3)
		operator_cancel_descendant(d);
}

/* ---- responses ---- */

static void operator_sent(struct durable *d, const struct dtss_answer *answer)
{
	struct durable_operator *o = &d->outsider;
	uint32_t *sent = &o->job->sent[o->name];

	if (dtss_error_is_temporary(answer->result))
		return;
	o->is_undecided = 0;
	if (answer->result != 0) {
		if (dtss_node_answer_reason(d->scheduler, answer) != DTSS_REASON_TASK_FINISHED)
			sim_violate(d->sim, "S77", "a message was refused", o->job->first.v, (uint64_t)-answer->result);
		return;
	}
	if (o->value <= *sent && !answer->u.send.is_repeat)
		sim_violate(d->sim, "S77", "a repeated message was added again", o->job->first.v, o->value);
	if (answer->u.send.is_repeat)
		SOMETIMES(d->sim, SIM_PROBE_MESSAGE_REPEATED);
	if (o->value > *sent)
		*sent = o->value;
}

static void operator_answered(struct durable *d, const struct dtss_answer *answer)
{
	struct durable_job *job = d->outsider.job;

	d->outsider.token = 0;
	if (answer->type == DTSS_REQUEST_SEND)
		operator_sent(d, answer);
	if (answer->result != 0)
		return;
	if (answer->type == DTSS_REQUEST_SUBMIT) {
		job->first = job->newest = answer->u.submit.ids[0];
	} else if (answer->type == DTSS_REQUEST_GET) {
		job->state = answer->u.task->state;
	} else if (answer->type == DTSS_REQUEST_RETRY) {
		SOMETIMES(d->sim, SIM_PROBE_DURABLE_RETRIED);
		if (job->state == DTSS_TASK_CANCELLED)
			SOMETIMES(d->sim, SIM_PROBE_CANCELLED_RETRIED);
		job->newest = answer->u.retry;
		job->state = DTSS_TASK_NEW;
		job->is_retry_due = 0;
	} else if (answer->type == DTSS_REQUEST_CANCEL && d->outsider.descendant != NULL) {
		SOMETIMES(d->sim, SIM_PROBE_DESCENDANT_CANCELLED);
		d->outsider.descendant->is_cancelled = 1;
	} else if (answer->type == DTSS_REQUEST_CANCEL) {
		job->is_cancelled = 1;
	}
}

void durable_operate(struct durable *d)
{
	struct dtss_answer answer = { .size = sizeof answer };

	if (d->outsider.token != 0) {
		if (dtss_node_answer(d->scheduler, &answer) == 1)
			operator_answered(d, &answer);
	} else if (d->outsider.is_undecided) {
		operator_send(d);
	} else {
		operator_act(d);
	}
}

int durable_is_finished(const struct durable *d)
{
	for (const struct durable_job *job = d->jobs; job < d->jobs + DURABLE_JOBS; job++)
		if (job->is_retry_due || (job->state != DTSS_TASK_SUCCEEDED && job->state != DTSS_TASK_CANCELLED))
			return 0;
	return !d->outsider.is_undecided;
}
