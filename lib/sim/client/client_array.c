/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <string.h>
#include "sim/sim.h"

/*
 * Somebody who has arrays, a0 to a3, of which the last follows the first, and does to them what can be done to a task. Whether a run has them is not drawn, so that
 * the choices of older runs keep their meaning.
 */
int client_arrays(const struct sim *s)
{
	return client_uses(s, USE_FAN) && client_uses(s, USE_PRIORITY);
}

/* In these runs two arrays are larger, and the first worker fails every task. In some, indices fail everywhere. */
static int client_array_has_bad_sweep(const struct sim *s)
{
	return client_arrays(s) && !client_uses(s, USE_RETRY) && !client_flows(s) && s->worker_count > 1;
}

/* Faults alone fail too few indices and workflows to exercise retries and followers, so in half of the runs every third attempt fails. */
int client_array_fails(const struct sim *s, const struct dtss_task_spec *spec, uint64_t fence, uint32_t worker)
{
	if ((s->faults_on || spec->array_of) && client_array_has_bad_sweep(s))
		return worker == 0 || (spec->array_of && client_uses(s, USE_RULES) && client_uses(s, USE_CHAINS));
	return (spec->array_of || (client_runs(s) && spec->name[0] == 'w')) && s->faults_on &&
	       client_uses(s, USE_RETRY) && fence % 3 == 0;
}

/* Returns an index of that array which failed and was not retried, as a user would find it in a list, or else 0. */
static uint64_t client_array_failed_index(const struct sim *s, uint64_t array)
{
	uint64_t id;

	for (id = array + 1; id <= s->judge.last_id; id = judge_next(&s->judge, id)) {
		const struct judge_task *t = &s->judge.tasks[JUDGE_AT(id)];

		if (t->array_of == array && t->state == DTSS_TASK_FAILED && !t->successor && !t->removed)
			return id;
	}
	return 0;
}

/*
 * Retries the last unsuccessful index of an array that has been retried as a whole, as a user would from an outdated list.
 * Each such index is tried once. Returns 1 if a request was sent.
 */
static int client_array_retry_replaced(struct sim *s, uint32_t which)
{
	const uint64_t array = s->clients[0].arrays[which], old = s->judge.tasks[JUDGE_AT(array)].retry_of;
	uint64_t index = 0;

	for (uint64_t id = old + 1; old && id < array; id = judge_next(&s->judge, id)) {
		const struct judge_task *t = &s->judge.tasks[JUDGE_AT(id)];

		if (t->array_of == old && t->state > DTSS_TASK_SUCCEEDED && !t->successor && !t->removed)
			index = id;
	}
	if (!index || s->judge.tasks[JUDGE_AT(index)].retry_asked)
		return 0;
	client_ask(s, 0, ASK_ARRAY, which, index, DTSS_REQUEST_RETRY, 1);
	return 1;
}

/* Random requests alone seldom retry an unsuccessful array as a whole, so a pointless release does that too. */
static int client_array_is_retryable(const struct sim *s, uint64_t array)
{
	return s->judge.tasks[JUDGE_AT(array)].state > DTSS_TASK_SUCCEEDED &&
	       JUDGE_AT(s->judge.last_id) < SIM_RETRIED_MAX;
}

/* Returns 1 once there is a job that can list the items. Its client must not remove it. */
static int client_array_has_source(struct sim_client *c)
{
	for (uint32_t i = 0; i < c->job_count && !c->array_source; i++)
		c->array_source = c->jobs[i].number % 3 != 1 ? c->jobs[i].id : 0;
	return c->array_source != 0;
}

/* In some runs, a query becomes the cancel of one of the array's last indices. Nothing is drawn. Returns 1 if it was sent. */
static int client_array_cancel_late_index(struct sim *s, uint32_t which)
{
	const uint64_t array = s->clients[0].arrays[which];
	const uint32_t number = s->judge.tasks[JUDGE_AT(array)].array;
	struct judge_array *a = number ? &s->judge.arrays[number - 1] : NULL;
	uint32_t index = 0;

	if (s->sched_cfg.seed % 23 >= 6 || !a || a->origin || !(a->all & ~a->begun))
		return 0;
	while (a->all >> index >> (1 + s->clients[0].array_turns % 2))
		index++;
	s->judge.has_early_indices = 1;
	client_ask(s, 0, ASK_ARRAY, which, DTSS_ARRAY_TASK(array, index), DTSS_REQUEST_CANCEL, 1);
	return 1;
}

void client_array_turn(struct sim *s)
{
	static const uint32_t verbs[] = { DTSS_REQUEST_GET,     DTSS_REQUEST_GET,     DTSS_REQUEST_HOLD,
					  DTSS_REQUEST_RELEASE, DTSS_REQUEST_RELEASE, DTSS_REQUEST_CANCEL,
					  DTSS_REQUEST_RETRY,   DTSS_REQUEST_RETRY };
	struct sim_client *c = &s->clients[0];
	uint32_t which = c->array_turns++ % SIM_ARRAYS, verb = DTSS_REQUEST_SUBMIT;
	uint64_t failed = 0;

	c->array_ns = 0;
	if (!s->faults_on)
		return; /* they end by themselves */
	if (client_flows(s) && !client_array_has_source(c)) {
		c->array_turns = 0;
		c->array_ns = s->true_ns + SIM_S;
		return;
	}
	if (which == SIM_ARRAYS - 1 && !c->array_lead)
		c->array_lead = c->arrays[0]; /* that stays, for its key stands for it */
	for (uint32_t i = 0; i < SIM_ARRAYS && JUDGE_AT(s->judge.last_id) < SIM_RETRIED_MAX; i++)
		if (client_array_retry_replaced(s, i))
			return;
	if (c->arrays[which])
		verb = verbs[sim_choose(s, sizeof verbs / sizeof *verbs)];
	if (verb == DTSS_REQUEST_RETRY && JUDGE_AT(s->judge.last_id) >= SIM_RETRIED_MAX)
		verb = DTSS_REQUEST_GET;
	if (verb == DTSS_REQUEST_GET && client_array_cancel_late_index(s, which))
		return;
	if (verb == DTSS_REQUEST_GET && JUDGE_AT(s->judge.last_id) < SIM_RETRIED_MAX)
		failed = client_array_failed_index(s, c->arrays[which]);
	if (failed)
		client_ask(s, 0, ASK_ARRAY, which, failed, DTSS_REQUEST_RETRY, 1);
	else if (verb == DTSS_REQUEST_RELEASE && client_array_is_retryable(s, c->arrays[which]))
		client_ask(s, 0, ASK_ARRAY, which, c->arrays[which], DTSS_REQUEST_RETRY, 0);
	else if (verb == DTSS_REQUEST_RETRY && sim_choose(s, 2)) /* one index of it, if there is one */
		client_ask(s, 0, ASK_ARRAY, which, c->arrays[which] + 1 + sim_choose(s, 8), verb, 1);
	else if (verb == DTSS_REQUEST_RETRY && c->array_turns % 3 == 0)
		client_ask(s, 0, ASK_ARRAY, which, c->arrays[which], DTSS_REQUEST_MANY, 1);
	else
		client_ask(s, 0, ASK_ARRAY, which, c->arrays[which], verb, 0);
}

void client_array_answer(struct sim *s, const struct sim_call *call, const struct sim_reply *reply)
{
	struct sim_client *c = &s->clients[0];
	/* A quick client submits the last array while the first one, which it follows, still runs. */
	int quick = call->more == DTSS_REQUEST_SUBMIT && reply && reply->result == 0 && client_uses(s, USE_RETRY);

	c->array_ns = s->true_ns + (200 + sim_choose(s, 6000)) * SIM_MS / (quick ? 50 : 1);
	if (reply && reply->result == 0 && !call->kind &&
	    (call->more == DTSS_REQUEST_SUBMIT || call->more == DTSS_REQUEST_RETRY))
		c->arrays[call->index] = reply->ids[0];
}

static const char *client_array_items(char *list, size_t cap)
{
	for (size_t i = 0, len = 0; i < 32; i++)
		len += (size_t)snprintf(list + len, cap - len, "0.%zu\n", i);
	return list;
}

int client_array_deliver(struct sim *s, uint32_t scheduler, const struct sim_call *call, struct dtss_request *r)
{
	static const char *const indices[SIM_ARRAYS] = { "0-5", "1-9:2", "0,3,4,7", "2-6" };
	static const char slow[250] = "works"; /* The length of the payload decides how long a task runs. */
	static const uint8_t each = DTSS_AFTER_EACH, items = DTSS_AFTER_ITEMS;
	const struct dtss_after source = { { s->clients[0].array_source }, 0, 0 };
	struct dtss_task_spec spec = { .size = sizeof spec };
	struct dtss_after lead = { { s->clients[0].array_lead }, 0, 0 };
	const dtss_task_id id = { call->arg };
	const struct dtss_task_query query = { .size = sizeof query,
					       .states = 1U << DTSS_TASK_SUCCEEDED | 1U << DTSS_TASK_FAILED,
					       .ids = &id,
					       .id_count = 1 };
	const struct dtss_many rerun = { .size = sizeof rerun, .verb = DTSS_REQUEST_RETRY, .query = &query };
	char name[8], queue[8], list[32 * sizeof "0.31\n"];

	snprintf(name, sizeof name, "a%u", (unsigned)call->index);
	snprintf(queue, sizeof queue, "q%u", (unsigned)call->index % SIM_QUEUES);
	spec.name = spec.key = name;
	spec.queue = queue;
	spec.payload = "works";
	spec.payload_len = 1 + call->index;
	spec.retry.lost_max = 1000;
	spec.array = indices[call->index];
	spec.max_active = call->index % 3;
	spec.max_failed = call->index % 2 * 2;
	if (call->index == 2 && client_retains(s)) { /* It outlasts the age limit in the queue that retention covers. */
		spec.queue = "default";
		spec.payload = slow;
		spec.payload_len = sizeof slow;
		spec.max_active = 1;
	}
	if (call->index < 2 && client_array_has_bad_sweep(s)) {
		spec.array = "0-29";
		spec.max_active = 3;
		spec.max_failed = 0;
	}
	if (call->index == SIM_ARRAYS - 1 && lead.task.v) {
		spec.after = &lead;
		spec.after_when = &each;
		spec.after_count = 1;
		spec.max_active = (uint64_t)client_uses(s, USE_CHAINS); /* With 1 it lags behind. */
	}
	if (call->index == 0 && source.task.v) {
		spec.array = DTSS_ITEMS_ARRAY;
		spec.after = &source;
		spec.after_when = &items;
		spec.after_count = 1;
		spec.max_active = source.task.v % 3;
	}
	if (client_flows(s))
		client_flow_spec((uint32_t)s->sched_cfg.seed + call->index, &spec);
	client_allow_any_graph(&spec);
	if (spec.strict && spec.after_when != &items) /* Like strict, the field needs release 5. */
		spec.items = client_array_items(list, sizeof list);
	if (client_limits(s))
		client_limit_spec(call->index + 1, 0, &spec);
	r->type = call->more;
	if (r->type == DTSS_REQUEST_SUBMIT) {
		r->u.submit.specs = &spec;
		r->u.submit.count = 1;
	} else if (r->type == DTSS_REQUEST_MANY) {
		r->u.many = &rerun;
	} else {
		r->u.task = id;
	}
	if (r->type == DTSS_REQUEST_GET)
		client_priority_swap(s, r);
	return link_request(s, scheduler, r);
}
