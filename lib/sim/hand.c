/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "agent/tune.h"
#include "sim/checker/judge_impl.h"
#include "store/contract.h"

/*
 * What an agent does for a process that has ended, before it tells the end. In three of eight runs, so that the others keep
 * their meaning; and an agent of the first release does nothing of it.
 *
 *      its end ──► FIND the steps ──► RECORD one of its own ──► leave a RESULT, of a success ──► tell it
 *                       ▲ │               whose name is its fence         │
 *                       └─┴── no answer: again, in a while                └── fenced: it gives the task back
 *
 * If the disk chains results, a provisional success follows the result at once, and the last stage only replaces that report.
 * A large result is also read back, by a client of this release or of an older one.
 *
 * S31: a step that was recorded is known to every attempt that asks later, and a success has its whole result.
 */
#define HAND_PATIENCE_NS (5 * SIM_S)
#define HAND_AGAIN_NS SIM_S
#define HAND_GIVE_UP_NS (30 * SIM_S) /* heartbeats may get through, and renew its lease, while answers do not */

enum hand_stage { HAND_FIND = 1, HAND_RECORD, HAND_RESULT, HAND_READ, HAND_TELL };

#define HAND_LARGE (DTSS_RESULT_SMALL_MAX + 1)

int hand_is_large(const struct sim *s, uint64_t fence)
{
	return fence % 4 == 1 && client_uses_large(s);
}

static size_t hand_result(const struct sim *s, uint64_t fence, char ret_text[SIM_RESULT_MAX])
{
	if (client_flows(s) && !hand_is_large(s, fence))
		return client_items(fence, ret_text);
	return (size_t)snprintf(ret_text, SIM_RESULT_MAX, "%llu", (unsigned long long)fence);
}

static int hand_reader_is_older(uint64_t fence)
{
	return fence % 8 == 1;
}

static int hand_is_used(const struct sim *s, uint32_t worker)
{
	return !s->judge.fork.on && worker % 2 == 0 && (client_uses(s, USE_LOGS) || client_flows(s)) &&
	       client_uses(s, USE_VIEWS);
}

int hand_begin(struct sim *s, uint32_t worker, uint64_t task, uint64_t fence, const struct dtss_typed_outcome *o)
{
	struct sim_hand *l = s->workers[worker].hands;
	uint32_t i;

	if (!hand_is_used(s, worker) || o->cause != DTSS_CAUSE_EXIT)
		return 0;
	for (i = 0; i < SIM_PROCS_MAX && l[i].stage; i++)
		;
	if (i == SIM_PROCS_MAX)
		return 0;
	memset(&l[i], 0, sizeof l[i]);
	l[i].stage = HAND_FIND;
	l[i].task = task;
	l[i].fence = fence;
	l[i].outcome = *o;
	l[i].next_ns = s->true_ns + 1;
	l[i].begun_ns = s->true_ns;
	return 1;
}

uint64_t hand_next_ns(const struct sim_worker *w)
{
	uint64_t next = DTSS_NEVER;
	uint32_t i;

	for (i = 0; i < SIM_PROCS_MAX; i++)
		if (w->hands[i].stage && w->hands[i].next_ns && w->hands[i].next_ns < next)
			next = w->hands[i].next_ns;
	return next;
}

/* From here on the attempt may succeed at any moment, and hand_end() then requires its result. */
static void hand_succeed(struct sim *s, uint32_t worker, struct sim_hand *l)
{
	struct judge_fence *f = judge_fence(s, l->fence);

	if (!(s->disk.features & STORE_CHAINS_RESULTS) || client_flows(s) || l->outcome.circumstance || !f ||
	    f->stop_cause)
		return;
	l->outcome.circumstance = DTSS_CIRCUMSTANCE_PROVISIONAL;
	f->left_ns = s->true_ns;
	proc_report(s, worker, l->fence, l->outcome);
}

static void hand_ask(struct sim *s, uint32_t worker, uint32_t slot)
{
	struct sim_hand *l = &s->workers[worker].hands[slot];
	struct sim_call call;

	memset(&call, 0, sizeof call);
	call.ask = l->stage == HAND_FIND || l->stage == HAND_READ ? ASK_LOG_READ : ASK_LOG_APPEND;
	call.worker = worker + 1;
	call.index = slot;
	call.arg = l->fence;
	call.task = l->task;
	call.kind = l->stage;
	call.timeout_ns = HAND_PATIENCE_NS;
	call.step_count = l->step_count;
	memcpy(call.steps, l->steps, sizeof call.steps);
	l->next_ns = 0;
	l->asked_ns = s->true_ns;
	l->power_cuts = s->disk.power_cuts;
	net_call(s, 0, s->workers[worker].scheduler, &call);
	if (l->stage == HAND_RESULT)
		hand_succeed(s, worker, l);
}

static void hand_tell(struct sim *s, uint32_t worker, struct sim_hand *l)
{
	struct dtss_time now = clock_now(s, SIM_PLACE_WORKERS + worker);
	const int amends = l->outcome.circumstance == DTSS_CIRCUMSTANCE_PROVISIONAL;
	struct dtss_outcome packed;

	l->stage = 0;
	l->outcome.circumstance = amends ? DTSS_CIRCUMSTANCE_NONE : l->outcome.circumstance;
	packed = proc_pack(l->outcome);
	if (packed.cause == DTSS_CAUSE_RELEASED) /* Until now, the agent could repeat its provisional success. */
		judge_exited(s, &(struct sim_proc){ .task = l->task, .fence = l->fence }, &packed);
	if (amends)
		dtss_private_amend(s->workers[worker].agent, now, l->fence, &packed);
	else
		proc_report(s, worker, l->fence, l->outcome);
}

void hand_turn(struct sim *s, uint32_t worker)
{
	struct sim_hand *l = s->workers[worker].hands;
	uint32_t i;

	for (i = 0; i < SIM_PROCS_MAX; i++) {
		if (!l[i].stage || !l[i].next_ns || l[i].next_ns > s->true_ns)
			continue;
		if (l[i].stage == HAND_TELL)
			hand_tell(s, worker, &l[i]);
		else
			hand_ask(s, worker, i);
	}
}

/* ---- at the scheduler ---- */

/* The result is the fencing token, padded with zeros. */
static int hand_deliver_large(struct sim *s, uint32_t scheduler, struct dtss_request *r)
{
	struct dtss_log_chunk *chunk = &r->u.log_append.chunk;
	char *bytes = arena_alloc_large(&s->arena, HAND_LARGE);
	int rc;

	if (bytes == NULL)
		return DTSS_E_NOMEM;
	chunk->data = memcpy(memset(bytes, 0, HAND_LARGE), chunk->data, chunk->len);
	chunk->len = HAND_LARGE;
	rc = dtss_node_request(s->schedulers[scheduler].node, clock_now(s, SIM_PLACE_SCHEDULERS + scheduler), r);
	arena_free(&s->arena, bytes, HAND_LARGE);
	return rc;
}

int hand_deliver(struct sim *s, uint32_t scheduler, const struct sim_call *call, uint64_t token)
{
	struct dtss_log_chunk *chunk;
	struct dtss_request r;
	char bytes[SIM_PAGE_MAX * 32], name[16];
	struct dtss_step step = { name, NULL, 0 };
	uint32_t i;

	memset(&r, 0, sizeof r);
	r.size = sizeof r;
	r.token = token;
	r.type = call->ask == ASK_LOG_READ ? DTSS_REQUEST_LOG_READ : DTSS_REQUEST_LOG_APPEND;
	if (call->ask == ASK_LOG_READ) {
		r.u.log_read.task.v = call->task;
		r.u.log_read.chunk.stream = call->kind == HAND_FIND ? DTSS_LOG_STEPS : DTSS_LOG_RESULT;
		r.u.log_read.chunk.len =
			call->kind == HAND_FIND || hand_reader_is_older(call->arg) ? sizeof bytes : DTSS_RESULT_LEN_MAX;
		return dtss_node_request(s->schedulers[scheduler].node, clock_now(s, SIM_PLACE_SCHEDULERS + scheduler),
					 &r);
	}
	chunk = &r.u.log_append.chunk;
	r.u.log_append.task.v = call->task;
	judge_prefetch_appends(s, call->arg);
	chunk->fence = call->arg;
	chunk->stream = call->kind == HAND_RECORD ? DTSS_LOG_STEPS : DTSS_LOG_RESULT;
	chunk->data = bytes;
	for (i = 0; call->kind == HAND_RECORD && i < call->step_count; i++) {
		snprintf(name, sizeof name, "%u", (unsigned)call->steps[i]);
		chunk->len += dtss_step_encode(&step, bytes + chunk->len, sizeof bytes - chunk->len);
	}
	if (call->kind == HAND_RESULT)
		chunk->len = hand_result(s, call->arg, bytes);
	if (call->kind == HAND_RESULT && hand_is_large(s, call->arg))
		return hand_deliver_large(s, scheduler, &r);
	return dtss_node_request(s->schedulers[scheduler].node, clock_now(s, SIM_PLACE_SCHEDULERS + scheduler), &r);
}

void hand_pack(const struct sim_call *call, const struct dtss_answer *a, struct sim_reply *ret)
{
	const char *bytes = a->u.log.data;
	struct dtss_step step;
	size_t at = 0, used;

	memset(ret, 0, sizeof *ret);
	ret->result = a->result;
	if (call->kind == HAND_READ && a->result == 0) {
		char start[24] = "";

		memcpy(start, bytes, a->u.log.len < sizeof start ? a->u.log.len : sizeof start - 1);
		ret->ids[0] = strtoull(start, NULL, 10);
		ret->ids[1] = a->u.log.len;
	}
	while (call->kind == HAND_FIND && a->result == 0 && at < a->u.log.len && ret->count < SIM_PAGE_MAX) {
		if (dtss_step_decode(bytes + at, a->u.log.len - at, &step, &used) < 0) {
			ret->result = DTSS_E_CORRUPT;
			return;
		}
		ret->ids[ret->count++] = strtoul(step.name, NULL, 10);
		at += used;
	}
}

/* ---- at the agent ---- */

static int hand_has(const uint32_t *steps, uint32_t count, uint64_t fence)
{
	while (count > 0)
		if (steps[--count] == fence)
			return 1;
	return 0;
}

/* Of each attempt before it that was told that its step is recorded, before it asked. */
static void hand_judge(struct sim *s, const struct sim_hand *l)
{
	uint32_t i;

	for (i = 0; i < JUDGE_FENCES_MAX; i++) {
		const struct judge_fence *f = &s->judge.fences[i];

		if (f->task == l->task && f->fence && f->fence < l->fence && f->stepped_ns &&
		    f->stepped_ns < l->asked_ns && !hand_has(l->steps, l->step_count, f->fence))
			sim_violate(s, "S31", "a later attempt cannot see a stored step", l->fence, f->fence);
	}
}

static void hand_found(struct sim *s, struct sim_hand *l, const struct sim_reply *reply)
{
	for (uint32_t i = 0; i < SIM_PAGE_MAX; i++)
		l->steps[i] = (uint32_t)reply->ids[i];
	l->step_count = reply->count;
	if (l->step_count > 0)
		SOMETIMES(s, SIM_PROBE_STEPS_FOUND);
	hand_judge(s, l);
	l->stage = HAND_RECORD;
	if (l->step_count < SIM_PAGE_MAX && !hand_has(l->steps, l->step_count, l->fence))
		l->steps[l->step_count++] = (uint32_t)l->fence;
	else
		l->stage = HAND_RESULT;
}

static void hand_done(struct sim *s, struct sim_hand *l, const struct sim_reply *reply)
{
	/* the answer may have been under way when the power was cut, and with it went what it speaks of */
	struct judge_fence *f = l->power_cuts == s->disk.power_cuts ? judge_fence(s, l->fence) : NULL;
	int success = l->outcome.exit_code == 0;

	if (l->stage == HAND_FIND) {
		hand_found(s, l, reply);
	} else if (l->stage == HAND_RECORD) {
		if (f)
			f->stepped_ns = s->true_ns;
		l->stage = HAND_RESULT;
	} else {
		if (f)
			f->left_ns = s->true_ns;
		l->stage = hand_is_large(s, l->fence) ? HAND_READ : HAND_TELL;
	}
	if (l->stage == HAND_RESULT && !success)
		l->stage = HAND_TELL;
}

/* Nobody takes what it has: somebody else has the task, or will. */
static void hand_refused(struct sim *s, struct sim_hand *l)
{
	const int is_provisional = l->outcome.circumstance == DTSS_CIRCUMSTANCE_PROVISIONAL;

	SOMETIMES(s, SIM_PROBE_RESULT_REFUSED);
	l->outcome = (struct dtss_typed_outcome){ .cause = DTSS_CAUSE_RELEASED };
	if (is_provisional)
		l->outcome.circumstance = DTSS_CIRCUMSTANCE_PROVISIONAL;
	l->stage = HAND_TELL;
}

/* The result may be that of a later attempt by now. */
static void hand_read(struct sim *s, struct sim_hand *l, const struct sim_reply *reply)
{
	const int is_older = hand_reader_is_older(l->fence);

	l->stage = HAND_TELL;
	if (reply && reply->result == DTSS_E_VERSION && is_older) {
		SOMETIMES(s, SIM_PROBE_LARGE_REFUSED);
	} else if (reply && (reply->result == DTSS_E_VERSION || reply->result == DTSS_E_CORRUPT)) {
		sim_violate(s, "S31", "a stored result cannot be read", l->task, l->fence);
	} else if (reply && reply->result == 0 && hand_is_large(s, reply->ids[0])) {
		if (is_older || reply->ids[1] != HAND_LARGE)
			sim_violate(s, "S31", "a large result was cut, or given to an older client", l->task, l->fence);
		SOMETIMES(s, SIM_PROBE_LARGE_RESULT);
	}
}

void hand_answer(struct sim *s, const struct sim_call *call, const struct sim_reply *reply)
{
	struct sim_worker *w = &s->workers[call->worker - 1];
	struct sim_hand *l = &w->hands[call->index];

	if (!w->agent || l->fence != call->arg || l->stage != call->kind || l->next_ns)
		return; /* it died meanwhile */
	l->next_ns = s->true_ns + 1;
	if (l->stage == HAND_READ)
		hand_read(s, l, reply);
	else if (reply && reply->result == 0)
		hand_done(s, l, reply);
	else if (reply && reply->result == DTSS_E_FENCED)
		hand_refused(s, l);
	else if (reply && reply->result == DTSS_E_CORRUPT)
		sim_violate(s, "S31", "a stored step cannot be read", l->task, l->fence);
	else if (s->true_ns - l->begun_ns > HAND_GIVE_UP_NS)
		hand_refused(s, l);
	else
		l->next_ns = s->true_ns + HAND_AGAIN_NS;
	if (w->paused_ns <= s->true_ns && l->next_ns < s->wake_ns[SIM_PLACE_WORKERS + call->worker - 1])
		s->wake_ns[SIM_PLACE_WORKERS + call->worker - 1] = l->next_ns;
}

/* The disk's journal has no logs: what was left before a power cut is gone, and nothing is said of it. */
void hand_power(struct sim *s)
{
	uint32_t i;

	for (i = 0; i < JUDGE_FENCES_MAX; i++)
		s->judge.fences[i].stepped_ns = s->judge.fences[i].left_ns = 0;
}

void hand_end(struct sim *s, uint64_t id)
{
	const struct judge_task *t = judge_task(s, id);
	const struct judge_fence *f = judge_fence(s, t->fence);
	struct dtss_store_done done;
	struct dtss_store_op op;
	char expected[SIM_RESULT_MAX];
	size_t len;

	if (t->removed || !f || !f->left_ns)
		return;
	memset(&op, 0, sizeof op);
	op.size = sizeof op;
	op.type = DTSS_STORE_LOG_READ;
	op.u.log.fence = f->fence;
	op.u.log.stream = DTSS_LOG_RESULT;
	op.u.log.len = sizeof expected;
	len = hand_result(s, f->fence, expected);
	if (disk_inner(s, &op, &done) != 0 ||
	    done.u.log.len != (hand_is_large(s, f->fence) ? sizeof expected : len + 4) ||
	    memcmp((const char *)done.u.log.data + 4, expected, len) != 0)
		sim_violate(s, "S31", "a succeeded task has an incomplete result", id, f->fence);
	SOMETIMES(s, SIM_PROBE_RESULT_LEFT);
}
