/* SPDX-License-Identifier: MIT */
#include "sim/checker/judge_impl.h"

/*
 * S11, S21: retries avoid the workers on which they failed, and only such workers are paused. A pause leaves no event, so the
 * checker counts an upper bound of the evidence, and expects no grant to a worker that may be paused. When the leader is at
 * rest, only a worker that it reports as paused may stay idle.
 */
#define JUDGE_STRIKES 5
#define JUDGE_AVOID_MS 30000 /* the shorter of the two waits */
#define JUDGE_AVOID_COMMAND_MS 300000
#define JUDGE_DECLINE_MS 60000
#define JUDGE_DECLINES 10

int judge_may_be_paused(const struct judge_worker *w)
{
	return !w->is_in_service &&
	       (w->strikes >= JUDGE_STRIKES || (w->failed_indices >= JUDGE_STRIKES && w->is_outdone));
}

int judge_is_manual_retry(const struct sim_judge *j, const struct judge_task *t)
{
	return t->retry_of || (t->array_of && j->tasks[JUDGE_AT(t->array_of)].retry_of);
}

/* An uncordon makes the leader forget the failures, whether or not the worker was cordoned. */
int judge_is_failing(const struct sim *s, const struct judge_worker *w)
{
	return w->failed_reign == s->judge.reign.count && w->failed_incarnation == w->now.incarnation &&
	       !w->uncordon_asked && !w->was_paused;
}

int judge_may_choose(const struct judge_task *t)
{
	return t->failed_on || t->declined_on || t->loss.may_wait;
}

static int was_tried_in_vain(const struct sim_judge *j, const struct judge_task *t, const struct judge_worker *w)
{
	return judge_may_choose(t) && ((t->failed_on | t->unable_on) >> (w - j->workers) & 1);
}

/* Returns 1 if a worker outside the bit set may be able to run the task once it is idle. */
static int may_have_other_worker(const struct sim_judge *j, const struct judge_task *t, uint32_t except)
{
	const struct judge_requirement *n = &j->requirements[t->requirement];

	for (uint32_t i = 0; i < j->worker_count; i++) {
		const struct judge_worker *w = &j->workers[i];
		const int is_available = w->now.number && w->now.kind == DTSS_WORKER_AGENT &&
					 w->now.status != DTSS_WORKER_OFFLINE && !w->now.draining && !w->now.cordoned;

		if (!(except >> i & 1) && (w->changes || (is_available && judge_matches(w, n) && judge_serves(w, n))))
			return 1;
	}
	return 0;
}

int judge_may_have_alternative(const struct sim_judge *j, const struct judge_task *t)
{
	const int was_just_declined = t->declined && t->declined == t->attempts && !t->snoozed;

	return was_just_declined && t->declines_in_row < JUDGE_DECLINES &&
	       may_have_other_worker(j, t, t->unable_on & ~t->failed_on);
}

int judge_may_avoid(const struct sim_judge *j, const struct judge_task *t, const struct judge_worker *w)
{
	if (w->may_be_failing && judge_is_manual_retry(j, t) && !t->failed_on)
		return 1;
	return was_tried_in_vain(j, t, w);
}

/* A manual retry takes any free slot of a worker in service. */
int judge_may_refuse(const struct sim_judge *j, const struct judge_task *t, const struct judge_worker *w)
{
	return judge_may_be_paused(w) || w->leased >= w->now.max_tasks ? judge_may_avoid(j, t, w) :
									 was_tried_in_vain(j, t, w);
}

int judge_wait_is_over(const struct sim_judge *j, const struct judge_task *t, uint64_t ms, uint64_t now_ns)
{
	const uint64_t since_ns = t->fair.ready_reign == j->reign.count ? t->fair.ready_ns : j->reign.lead_ns;

	return since_ns && now_ns > since_ns + ms * NS_PER_MS + JUDGE_SLACK_NS;
}

/* Returns 1 if the task has a start deadline, and the worker that last declined it might run it at a second offer. */
static int is_urgent(const struct judge_task *t)
{
	return t->deadline_ms && t->declined && !t->declined_again;
}

/* A suspect has a longer limit. A retry has none if its alternative is a paused worker. */
int judge_may_await_worker(const struct sim_judge *j, const struct judge_task *t, const struct judge_worker *w,
			   uint64_t now_ns)
{
	const uint64_t handler_ms = t->declined_on ? JUDGE_DECLINE_MS : JUDGE_AVOID_MS;

	if (!judge_may_refuse(j, t, w) || !may_have_other_worker(j, t, 1U << (w - j->workers)))
		return 0;
	if (t->lost || t->loss.may_wait || j->ever_paused)
		return 1;
	if (is_urgent(t) && t->declines_in_row == t->attempts)
		return 0;
	return !judge_wait_is_over(j, t, t->loss.is_command ? JUDGE_AVOID_COMMAND_MS : handler_ms, now_ns);
}

void judge_health_ended(struct sim *s, struct judge_task *t, const struct dtss_outcome *o)
{
	struct judge_worker *w = &s->judge.workers[t->worker - 1];
	const uint32_t bit = 1U << (t->worker - 1);

	if (o->cause == DTSS_CAUSE_EXIT && o->exit_code == 0) {
		for (uint32_t i = 0; i < s->judge.worker_count; i++)
			if (t->failed_on >> i & 1 && ++s->judge.workers[i].strikes == JUDGE_STRIKES)
				SOMETIMES(s, SIM_PROBE_PAUSED_WORKER);
		for (uint32_t i = 0; t->array_of && i < s->judge.worker_count; i++)
			s->judge.workers[i].is_outdone |= s->judge.workers[i].failed_indices > 0;
		w->strikes = w->failed_indices = 0;
		w->is_outdone = w->may_be_failing = 0;
		w->failed_reign = 0;
		return;
	}
	w->may_be_failing |= o->cause <= DTSS_CAUSE_OOM || o->cause == DTSS_CAUSE_REJECTED;
	w->failed_indices += t->array_of && (o->cause <= DTSS_CAUSE_OOM || o->cause == DTSS_CAUSE_REJECTED);
	if (o->cause == DTSS_CAUSE_EXIT && o->err == 0 && t->live != DTSS_ATTEMPT_STOPPING && t->array_of &&
	    w->changes == 0) {
		w->failed_reign = s->judge.reign.count;
		w->failed_incarnation = w->now.incarnation;
	}
	if (o->cause <= DTSS_CAUSE_OOM)
		t->failed_on |= bit;
	if (o->err == JUDGE_DECLINED || o->err == JUDGE_NO_SECRET)
		t->unable_on |= bit;
}

void judge_health_pauses(struct sim *s, const struct dtss_sched *leader)
{
	for (uint32_t i = 0; i < s->worker_count; i++) {
		struct dtss_worker_health health;
		struct judge_worker *w;

		if (dtss_sched_worker_health(leader, s->workers[i].name, &health) != 0)
			continue;
		w = judge_worker_named(s, s->workers[i].name);
		w->is_in_service = !health.pauses;
		if (w->is_in_service)
			continue;
		s->judge.ever_paused |= 1U << i;
		w->was_paused = 1;
		if (w->strikes < JUDGE_STRIKES)
			SOMETIMES(s, SIM_PROBE_PAUSED_BY_ARRAY);
		if (!judge_may_be_paused(w))
			sim_violate(s, "L4", "a worker was paused without enough evidence", w->now.number, w->strikes);
	}
}

/* Returns 1 if a worker outside the bit set could surely run the task once it is idle. */
static int has_other_worker(const struct sim *s, const struct judge_task *t, uint32_t except, uint64_t true_ns)
{
	const struct judge_requirement *n = &s->judge.requirements[t->requirement];

	for (uint32_t i = 0; i < s->judge.worker_count; i++) {
		const struct judge_worker *w = &s->judge.workers[i];
		int fits = !(except >> i & 1) && w->now.kind == DTSS_WORKER_AGENT && w->now.max_tasks > 0;

		for (uint32_t r = 0; r < JUDGE_RESOURCES_MAX; r++)
			fits &= n->amounts[r] <= w->now.amounts[r];
		if (fits && judge_matches(w, n) && judge_serves(w, n) && judge_open(s, w, s->judge.silence_ns, true_ns))
			return 1;
	}
	return 0;
}

/* Only tasks without retries lack a secret, so the new state shows whether the failure has counted. */
int judge_fault_excused(struct sim *s, const struct judge_task *t, const struct dtss_outcome *o, uint32_t to)
{
	if (o->err != JUDGE_NO_SECRET)
		return 0;
	if (to != DTSS_TASK_DELAYED) /* A worker that was heard at the same moment may have come after the report. */
		return s->judge.event_true && has_other_worker(s, t, t->unable_on, s->judge.event_true - 1);
	SOMETIMES(s, SIM_PROBE_FAULT_EXCUSED);
	return may_have_other_worker(&s->judge, t, t->unable_on);
}

void judge_health_grant(struct sim *s, uint64_t id, const struct judge_worker *w)
{
	const struct sim_judge *j = &s->judge;
	const struct judge_task *t = judge_task(s, id);

	if (!t->failed_on || t->loss.may_wait || !judge_may_avoid(j, t, w) || t->fair.ready_reign != j->reign.count ||
	    !t->fair.ready_ns || !j->event_ns)
		return;
	if (j->event_ns < t->fair.ready_ns + JUDGE_AVOID_MS * NS_PER_MS &&
	    has_other_worker(s, t, t->failed_on | t->unable_on, j->event_true))
		sim_violate(s, "S21", "a retry did not wait for a worker on which it had not failed", id,
			    w->now.number);
}

/* The engine counts the wait on the wall clock, so only the first half of a first decline's wait, on a steady clock, is certain. */
void judge_decline_grant(struct sim *s, uint64_t id, const struct judge_worker *w)
{
	const struct sim_judge *j = &s->judge;
	const struct judge_task *t = judge_task(s, id);
	const int is_timed = t->fair.ready_reign == j->reign.count && t->fair.ready_ns && j->event_ns && !s->wild &&
			     j->clocks[j->reign.scheduler].count <= 1;

	if (!t->comeback.is_unsure || t->declines_in_row > 1 || t->loss.may_wait || !is_timed || t->after_lead)
		return;
	if (w != &j->workers[t->worker - 1])
		SOMETIMES(s, SIM_PROBE_DECLINE_PASSED_ON);
	else if (!is_urgent(t) && j->event_ns < t->fair.ready_ns + JUDGE_DECLINE_MS / 2 * NS_PER_MS &&
		 has_other_worker(s, t, t->unable_on, j->event_true))
		sim_violate(s, "S21", "a declined task did not wait for a worker that had not declined it", id,
			    w->now.number);
}
