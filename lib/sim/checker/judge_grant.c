/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <string.h>
#include "sim/checker/judge_impl.h"

/* Which task goes to which worker: S6, S13, S14, S21, and the policy of placement. The engine grants in its tick, after
 * the messages of the same moment, so what its workers had said by then is known here too. */

static int grant_open(const struct sim *s, const struct judge_worker *w)
{
	return judge_open(s, w, s->judge.silence_ns, s->judge.event_true);
}

/* Could the worker beyond doubt take the task at that moment? */
static int grant_could_take(const struct sim *s, const struct judge_worker *w, const struct judge_task *t)
{
	return judge_fits(w, &s->judge.requirements[t->requirement]) && grant_open(s, w) &&
	       !judge_may_refuse(&s->judge, t, w) && !judge_may_be_reserved(s, w, t, s->judge.event_ns);
}

static int grant_somebody_fits(const struct sim *s, const struct judge_task *t)
{
	uint32_t i;

	for (i = 0; i < s->judge.worker_count; i++)
		if (grant_could_take(s, &s->judge.workers[i], t))
			return 1;
	return 0;
}

/*
 * Returns 1 if u could surely have started instead of t, which went to w. What fits where t went fits too, unless t may have
 * taken the spare slot: processes without a lease can fill a worker, and they leave no event.
 */
static int grant_could_start(const struct sim *s, const struct judge_task *u, const struct judge_task *t,
			     const struct judge_worker *w, int may_be_spare)
{
	const struct sim_judge *j = &s->judge;

	return (u->requirement == t->requirement && !may_be_spare && !judge_may_choose(u) &&
		!judge_may_refuse(j, u, w) && !judge_may_be_reserved(s, w, u, j->event_ns) &&
		(w->changes == 0 || !judge_any_may_reserve(s))) ||
	       grant_somebody_fits(s, u);
}

/* S21, S68: no task that is ready, fits, and is better. */
static void grant_order(struct sim *s, uint64_t id, const struct judge_task *t, const struct judge_worker *w,
			int may_be_spare)
{
	const struct sim_judge *j = &s->judge;
	uint32_t i;

	for (i = 0; i < j->list_count[JUDGE_READY]; i++) {
		const struct judge_task *u = &j->tasks[JUDGE_AT(j->ready[i])];

		if (j->ready[i] == id || judge_gated(j, u) || judge_limited(j, u))
			continue;
		if (t->comeback.is_back && !t->comeback.is_unsure && judge_fair_peers(s, u, t) &&
		    grant_could_start(s, u, t, w, may_be_spare))
			judge_comeback_overtakes(s, id, j->ready[i]);
		if (!judge_fair_ahead(s, j->ready[i], id))
			continue;
		if (grant_could_start(s, u, t, w, may_be_spare)) {
			sim_violate(s, "S21", "a task was assigned before one that is ahead of it", id, j->ready[i]);
			return;
		}
		SOMETIMES(s, SIM_PROBE_PASSED_ONE_THAT_FITS_NOWHERE);
	}
}

/* 1: a comes before b by the policy; the exact load first, then who was given work longest ago. */
static int grant_prefers(const struct sim *s, const struct judge_worker *a, const struct judge_worker *b)
{
	uint64_t load_a = (uint64_t)a->leased * b->now.max_tasks, load_b = (uint64_t)b->leased * a->now.max_tasks;

	if (s->judge.cfg.placement == DTSS_PLACE_LEAST_LOAD && load_a != load_b)
		return load_a < load_b;
	if (s->judge.cfg.placement == DTSS_PLACE_PACK && load_a != load_b)
		return load_a > load_b;
	return !s->judge.places && a->given < b->given;
}

static void grant_placement(struct sim *s, const struct judge_task *t, const struct judge_worker *w)
{
	const struct judge_requirement *n = &s->judge.requirements[t->requirement];
	const int has_declined = t->declined_on >> (w - s->judge.workers) & 1;
	uint32_t i, fit = 0, old = 0;

	if (!grant_open(s, w) || t->loss.may_wait)
		return;
	for (i = 0; i < s->judge.worker_count; i++) {
		const struct judge_worker *v = &s->judge.workers[i];

		old += v->now.number && n->tags & ~v->now.tags & judge_tag_bit(s, "dtss:2") && grant_open(s, v);
		if (v == w || !grant_could_take(s, v, t) || judge_may_avoid(&s->judge, t, v))
			continue;
		fit++;
		if (!t->failed_on && !has_declined && judge_may_avoid(&s->judge, t, w) &&
		    (t->attempts || t->snoozed || t->voided || !judge_is_failing(s, w)))
			continue; /* The leader may have forgotten the failure that a manual retry would avoid. */
		if (judge_may_avoid(&s->judge, t, w))
			sim_violate(s, "S21", "a retry returned to a failed worker, although another had room",
				    s->judge.last_fence, v->now.number);
		if (t->declined) { /* Avoiding a worker takes precedence over the policy. */
			if (t->declined == t->attempts && !t->snoozed && w == &s->judge.workers[t->worker - 1])
				sim_violate(s, "S21",
					    "a task returned to the worker that declined it, although another had room",
					    s->judge.last_fence, v->now.number);
			continue;
		}
		if (judge_penalty(t, v) < judge_penalty(t, w))
			sim_violate(s, "S21", "a worker that suits the task's tag preferences better had room",
				    s->judge.last_fence, v->now.number);
		if (judge_penalty(t, v) != judge_penalty(t, w)) {
			SOMETIMES(s, SIM_PROBE_PLACED_BY_PREFERENCE);
			continue;
		}
		if (!grant_prefers(s, w, v) && !grant_prefers(s, v, w))
			SOMETIMES(s, SIM_PROBE_PLACED_TIE);
		if (grant_prefers(s, v, w))
			sim_violate(s, "S21", "the placement policy should have chosen another worker",
				    s->judge.last_fence, v->now.number);
	}
	if (old)
		SOMETIMES(s, SIM_PROBE_NEWS_GRANTED);
	if (fit)
		SOMETIMES(s, s->judge.cfg.placement == DTSS_PLACE_PACK        ? SIM_PROBE_GRANT_PACK :
			     s->judge.cfg.placement == DTSS_PLACE_ROUND_ROBIN ? SIM_PROBE_GRANT_ROUND_ROBIN :
										SIM_PROBE_PLACED_AMONG_SEVERAL);
}

/* Nobody gets work who is known not to take any. */
static void grant_allowed(struct sim *s, uint64_t id, const struct judge_worker *w)
{
	const struct judge_reign *r = &s->judge.reign;
	const struct judge_heard *h = &w->heard[r->scheduler];
	uint64_t now = s->judge.silence_ns, patience = s->judge.cfg.suspicious_ms * NS_PER_MS;
	uint32_t i;

	if (w->changes > 1)
		return;
	if (w->now.draining || w->now.cordoned)
		sim_violate(s, "S13", "a task was assigned to a drained or cordoned worker", id, w->now.number);
	if (w->now.status != DTSS_WORKER_ONLINE)
		sim_violate(s, "S13", "a task was assigned to an offline worker", id, w->now.number);
	if (!now || !r->lead_ns)
		return;
	if (judge_is_closed(s, w, s->judge.event_true))
		sim_violate(s, "S13", "a task was assigned to a worker whose connection had closed", id, w->now.number);
	if (h->stopping && h->last_ns >= r->lead_ns && h->any_true_ns <= s->judge.event_true &&
	    h->incarnation == w->now.incarnation)
		sim_violate(s, "S13", "a task was assigned to an agent that is shutting down", id, w->now.number);
	for (i = 0; i < JUDGE_HEARD_MAX; i++)
		if (h->ring[i] && h->ring[i] >= r->lead_ns && h->ring[i] <= now && now < h->ring[i] + patience)
			return;
	if (h->ring_count < JUDGE_HEARD_MAX || h->ring[h->ring_count % JUDGE_HEARD_MAX] < now)
		sim_violate(s, "S13", "a task was assigned to an unresponsive worker", id, w->now.number);
}

/* S13: a full worker may take a notification if it has a spare slot, and runs no other notification. */
static int grant_may_be_spare(struct sim *s, const struct judge_task *t, const struct judge_worker *w)
{
	if (!t->is_notice || s->sched_cfg.seed % 2 == 0 || !(w->now.tags & judge_tag_bit(s, "dtss:spare-slot")))
		return 0;
	if (!t->is_overdue && (w->changes > 1 ? w->most_tasks : w->now.max_tasks) == 1)
		return 0;
	for (uint32_t i = 0; i < s->judge.list_count[JUDGE_LIVE]; i++) {
		const struct judge_task *u = &s->judge.tasks[JUDGE_AT(s->judge.live[i])];

		if (u->live && u->is_notice && &s->judge.workers[u->worker - 1] == w)
			return 0;
	}
	return 1;
}

/* S13: a notification may be prefetched instead of getting the spare slot. It must then keep all rules of S53. */
static int grant_says_prefetched(struct sim *s, uint64_t fence)
{
	const struct judge_fence *f = judge_fence(s, fence);

	return f && f->record.err == JUDGE_UNSTARTED;
}

/* A record shows only the last change of a batch, in which a worker may have offered its slots and withdrawn them again. */
static uint32_t grant_slots(const struct sim *s, const struct judge_worker *w)
{
	const uint32_t offered = w->heard[s->judge.reign.scheduler].most_tasks;

	if (w->changes <= 1)
		return w->now.max_tasks;
	return offered > w->most_tasks ? offered : w->most_tasks;
}

static void grant_room(struct sim *s, uint64_t id, const struct judge_task *t, const struct judge_worker *w,
		       uint32_t spare)
{
	const struct judge_requirement *n = &s->judge.requirements[t->requirement];
	uint32_t i;

	if (!judge_matches(w, n) && w->changes <= 1)
		sim_violate(s, "S21", "a worker without the tags was given the task", id, w->now.number);
	if (!judge_serves(w, n) && w->changes <= 1)
		sim_violate(s, "S21", "a worker was given a task of a queue that it does not serve", id, w->now.number);
	if (w->leased >= grant_slots(s, w) + judge_prefetch_room(s, w) + spare)
		sim_violate(s, "S13", "a worker has more leases than slots", id, w->now.number);
	for (i = 0; i < JUDGE_RESOURCES_MAX && w->changes <= 1; i++)
		if (n->amounts[i] && w->taken[i] + n->amounts[i] > w->now.amounts[i])
			sim_violate(s, "S13", "a worker's resource is overcommitted", id, w->now.number);
	for (i = 0; i < JUDGE_RESOURCES_MAX; i++)
		if (n->amounts[i] && w->taken[i] + n->amounts[i] == w->now.amounts[i])
			SOMETIMES(s, SIM_PROBE_WORKER_RESOURCE_USED_UP);
	if (w->leased + 1 == w->now.max_tasks)
		SOMETIMES(s, SIM_PROBE_WORKER_FULL);
}

static void grant_fence(struct sim *s, uint64_t id, const struct dtss_event *e, struct judge_task *t,
			const struct judge_worker *w)
{
	struct judge_fence *f = judge_fence(s, e->fence);

	if (e->fence != s->judge.last_fence + 1 || e->fence <= t->fence)
		sim_violate(s, "S6", "a fencing token was granted twice or decreased", id, e->fence);
	if (e->attempt != t->attempts + !t->replaceable || !f || f->task != id)
		sim_violate(s, "S6", "a lease was granted without an attempt record", id, e->fence);
	if (e->incarnation != w->now.incarnation && w->changes <= 1)
		sim_violate(s, "S13", "a task was assigned to a replaced worker process", id, e->incarnation);
	if (s->violation.id)
		return;
	f->live = 1;
	f->is_condition = t->flow.needs_condition;
	f->worker = (uint32_t)(w - s->judge.workers);
	f->renewed_ns = s->judge.event_ns ? judge_now(s, s->judge.reign.scheduler).mono_ns : 0;
	f->stood = s->judge.silence_ns > s->judge.event_ns; /* The leader stalled before the grant was stored. */
}

static void grant_probe(struct sim *s, const struct judge_task *t, const struct judge_worker *w)
{
	uint32_t i;

	if (t->attempts)
		SOMETIMES(s, &s->judge.workers[t->worker - 1] == w ? SIM_PROBE_GRANT_SAME_WORKER :
								     SIM_PROBE_GRANT_OTHER_WORKER);
	if (t->attempts == 4)
		SOMETIMES(s, SIM_PROBE_FIVE_ATTEMPTS);
	for (i = 0; i < s->judge.list_count[JUDGE_LIVE]; i++) {
		const struct judge_task *u = &s->judge.tasks[JUDGE_AT(s->judge.live[i])];

		if (u->live == DTSS_ATTEMPT_STOPPING && &s->judge.workers[u->worker - 1] == w)
			SOMETIMES(s, SIM_PROBE_GRANT_BESIDE_STOPPING);
	}
}

/* S21: a worker that asks for a task may get it out of order. */
static int grant_asked_for(const struct sim *s, uint64_t id, const struct judge_worker *w)
{
	char tag[40];

	snprintf(tag, sizeof tag, "dtss:prefers:%llu", (unsigned long long)id);
	for (uint32_t i = 0; i < s->judge.tag_count; i++)
		if (strcmp(s->judge.tags[i], tag) == 0)
			return (w->now.tags >> i & 1) != 0;
	return 0;
}

void judge_grant(struct sim *s, uint64_t id, const struct dtss_event *e)
{
	struct judge_task *t = judge_task(s, id);
	struct judge_worker *w = judge_worker_number(s, e->worker);
	uint32_t i, spare;
	int may_be_spare;

	if (!w) {
		sim_violate(s, "S13", "a task was assigned to an unregistered worker", id, e->worker);
		return;
	}
	if (judge_missing(s, t))
		sim_violate(s, "S14", "a task was assigned before its dependencies were met", id, 0);
	if (judge_gated(&s->judge, t))
		sim_violate(s, "S35", "an index started despite its array's hold or limits", id, t->array_of);
	judge_barrier_grant(s, id);
	judge_limit_count(s, s->judge.event_ns);
	judge_debounce_grant(s, t, id);
	judge_after_probe(s, t);
	grant_fence(s, id, e, t, w);
	grant_allowed(s, id, w);
	may_be_spare = grant_may_be_spare(s, t, w);
	spare = may_be_spare && w->leased >= w->now.max_tasks && !grant_says_prefetched(s, e->fence);
	if (spare)
		SOMETIMES(s, SIM_PROBE_NOTICE_SPARE);
	grant_room(s, id, t, w, spare);
	if (spare || (w->leased < grant_slots(s, w) && !grant_says_prefetched(s, e->fence)))
		t->prefetched = 0;
	else
		judge_prefetch_grant(s, id, w);
	s->judge.last_fence = e->fence;
	if (!spare && !grant_asked_for(s, id, w) && !judge_may_reserve(s, t, s->judge.event_ns)) {
		if (s->judge.event_ns)
			grant_order(s, id, t, w, may_be_spare && !grant_open(s, w));
		grant_placement(s, t, w);
	}
	judge_fair_grant(s, id, w, grant_asked_for(s, id, w));
	judge_limit_grant(s, t, e);
	judge_health_grant(s, id, w);
	judge_decline_grant(s, id, w);
	judge_loss_grant(s, id, w, grant_asked_for(s, id, w) || judge_may_reserve(s, t, s->judge.event_ns));
	grant_probe(s, t, w);
	s->judge.grants++;
	s->judge.retries += t->attempts != 0 && !t->snoozed && !t->replaceable;
	if (!t->replaceable)
		t->anchor = t->snoozed ? t->fence : 0;
	t->attempts += !t->replaceable;
	t->snoozed = t->replaceable = t->returned = t->voided = 0;
	t->fence = e->fence;
	t->live = DTSS_ATTEMPT_LEASED;
	t->live_seq = e->seq;
	t->lost_last = 0;
	t->wait_ns = 0;
	t->not_before_ns = 0;
	t->worker = (uint32_t)(w - s->judge.workers) + 1;
	t->phase_ns = s->judge.event_ns; /* It begins later, when the grant is stored. */
	t->phase_max_ns = 0;
	w->given = ++s->judge.gifts;
	w->leased++;
	for (i = 0; i < JUDGE_RESOURCES_MAX; i++)
		w->taken[i] += s->judge.requirements[t->requirement].amounts[i];
}
