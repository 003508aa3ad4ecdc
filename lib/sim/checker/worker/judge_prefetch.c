/* SPDX-License-Identifier: MIT */
#include "sim/checker/judge_impl.h"

/* S53: which tasks a full worker may hold, and what happens to those that it does not start. */

uint32_t judge_prefetch_room(struct sim *s, const struct judge_worker *w)
{
	return draw_is_brief(s) && w->now.tags & judge_tag_bit(s, JUDGE_PREFETCH_TAG) ? JUDGE_PREFETCH : 0;
}

static int prefetch_is_forbidden(const struct sim_judge *j, const struct judge_task *t)
{
	const struct judge_array *a = t->array_of ? &j->arrays[j->tasks[JUDGE_AT(t->array_of)].array - 1] : NULL;

	for (uint32_t i = 0; i < JUDGE_RESOURCES_MAX; i++)
		if (j->requirements[t->requirement].amounts[i])
			return 1;
	for (uint32_t i = 0; i < SIM_LIMIT_KEYS; i++)
		if (t->keys.concurrency[i] || t->keys.rates[i].interval_ns)
			return 1;
	if (a && (a->max_active || a->max_failed))
		return 1;
	return t->attempts > t->returned || t->policy.lost_max == 1 || t->deadline_ms || t->container || t->no_requeue;
}

/* The checks of every grant cover the order, as if the worker had a free slot for this task's requirement. */
void judge_prefetch_grant(struct sim *s, uint64_t id, const struct judge_worker *w)
{
	const struct sim_judge *j = &s->judge;
	struct judge_task *t = judge_task(s, id);

	t->prefetched = w->leased >= w->now.max_tasks && judge_prefetch_room(s, w);
	if (!t->prefetched)
		return;
	SOMETIMES(s, SIM_PROBE_PREFETCHED);
	if (w->leased >= w->successes / 2)
		SOMETIMES(s, SIM_PROBE_PREFETCH_WIDENED);
	if (prefetch_is_forbidden(j, t))
		sim_violate(s, "S53", "a retry or a task with a limit was prefetched", id, w->now.number);
	for (const struct judge_worker *v = j->workers; v < j->workers + j->worker_count; v++)
		if (judge_fits(v, &j->requirements[t->requirement]) && judge_open(s, v, j->silence_ns, j->event_true))
			sim_violate(s, "S53", "a task was prefetched although a worker was idle", id, v->now.number);
}

/* A loss that the worker reports is that of a started attempt, and delays the task. */
int judge_prefetch_ended(struct sim *s, struct judge_task *t, const struct dtss_outcome *o, const struct dtss_event *e)
{
	const struct judge_fence *f = judge_fence(s, t->fence);

	s->judge.workers[t->worker - 1].successes += o->cause == DTSS_CAUSE_EXIT && o->exit_code == 0;
	t->returned = t->prefetched && o->cause == DTSS_CAUSE_RELEASED && o->err == JUDGE_UNSTARTED;
	if (t->returned && f && f->launched)
		sim_violate(s, "S53", "a task was returned although it had started", e->task, t->fence);
	if (t->returned)
		SOMETIMES(s, t->cancel_asked ? SIM_PROBE_PREFETCH_CANCELLED : SIM_PROBE_PREFETCH_RETURNED);
	t->voided = t->returned;
	if (t->prefetched && t->live == DTSS_ATTEMPT_STOPPING)
		t->voided |= f && f->record.err == JUDGE_UNSTARTED;
	else if (t->prefetched)
		t->voided |= o->cause == DTSS_CAUSE_LOST ? e->to != DTSS_TASK_DELAYED :
							   o->cause == DTSS_CAUSE_REJECTED && !o->err;
	t->replaceable = t->voided && o->cause != DTSS_CAUSE_LOST; /* S6: a task that may have run gets a new number. */
	if (!t->voided || o->cause != DTSS_CAUSE_LOST || t->live == DTSS_ATTEMPT_STOPPING)
		return t->voided;
	SOMETIMES(s, SIM_PROBE_PREFETCH_LOST);
	s->judge.losses++;
	s->counts.losses++;
	t->lost_last = 1;
	return 1;
}

void judge_prefetch_recalled(struct sim *s, uint32_t worker, const struct dtss_message_stop *m)
{
	const struct sim_worker *w = &s->workers[worker];
	struct judge_fence *f = judge_fence(s, m->fence);

	SOMETIMES(s, SIM_PROBE_PREFETCH_RECALLED);
	if (f && f->received_ns && m->incarnation == w->incarnation && m->epoch >= w->absent.epoch)
		f->recalled = 1;
}

/* A repeated request shares the refusal of its first copy, which has waited for longer. */
void judge_prefetch_held(struct sim *s, uint64_t id, int32_t result, const struct judge_asked *asked)
{
	const struct judge_task *t = judge_task(s, id);

	if (result == 0)
		SOMETIMES(s, SIM_PROBE_PREFETCH_HELD);
	if (result == DTSS_E_STATE && t->state == DTSS_TASK_LEASED && t->fence == asked->prefetched && !s->wild &&
	    s->true_ns < t->hold_true_ns + DTSS_PREFETCH_WAIT_MS * NS_PER_MS)
		sim_violate(s, "S53", "a hold of a prefetched task was refused without a recall", id, t->fence);
}

void judge_prefetch_appends(struct sim *s, uint64_t fence)
{
	struct judge_fence *f = judge_fence(s, fence);

	if (f && f->task && judge_task(s, f->task)->prefetched)
		f->started_reported = 1;
}

void judge_prefetch_launched(struct sim *s, uint32_t worker, uint64_t fence)
{
	struct judge_fence *f = judge_fence(s, fence);

	if (!f)
		return;
	f->launched = 1;
	if (f->attempt != 1 || s->judge.fork.on || !judge_task(s, f->task)->prefetched)
		return;
	if (f->recalled)
		sim_violate(s, "S53", "a prefetched task started after its recall", f->task, fence);
	if (s->workers[worker].absent.known_ns == s->true_ns)
		return; /* S73: it had a slot, and has waited for the release of a new leader like any other attempt. */
	if (clock_now(s, SIM_PLACE_WORKERS + worker).mono_ns > f->received_ns + DTSS_PREFETCH_WAIT_MS * NS_PER_MS)
		sim_violate(s, "S53", "a prefetched task waited too long on its worker", f->task, fence);
}
