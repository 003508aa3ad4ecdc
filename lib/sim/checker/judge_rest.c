/* SPDX-License-Identifier: MIT */
#include "sim/checker/judge_impl.h"

/*
 * What must be true when a leader has nothing left to do: all that was due has happened, so each promise about time has
 * an upper end too: L1, L2, L4, S15, S18. And what a new leader makes of what it finds.
 */
#define REST_MANY_SETS 16
#define REST_WALL_SLACK (INT64_C(30) * 1000000000) /* not_before is followed by a monotonic clock in between */

/* A wait that began by the wall clock goes on with what was left of it when the leader began; 0: not known. */
uint64_t judge_continued(const struct sim *s, int64_t since_wall, uint64_t wait_ns)
{
	const struct judge_reign *r = &s->judge.reign;
	uint64_t gone = r->lead_wall > since_wall ? (uint64_t)(r->lead_wall - since_wall) : 0;

	return r->lead_ns ? r->lead_ns + (gone < wait_ns ? wait_ns - gone : 0) : 0;
}

static void reign_live(struct sim *s, struct judge_task *t)
{
	struct judge_fence *f = judge_fence(s, t->fence);
	const struct judge_worker *w = &s->judge.workers[t->worker - 1];
	uint64_t heard = w->heard[s->judge.reign.scheduler].any_ns;

	t->phase_ns = s->judge.silence_ns;
	t->phase_max_ns = 0;
	if (!f)
		return;
	f->renewed_ns = f->told_ns = s->judge.silence_ns;
	f->told_assumed = 0;
	f->doubt_ns = 0;
	f->renewed_true_ns = s->judge.reign.event_true;
	f->forgotten = 0;
	f->renewed_max_ns = heard > s->judge.silence_ns ? heard : s->judge.silence_ns;
}

static void reign_probe(struct sim *s, const struct judge_task *t)
{
	if (t->live)
		SOMETIMES(s,
			  t->live == DTSS_ATTEMPT_STOPPING ? SIM_PROBE_LEAD_WITH_STOPPING : SIM_PROBE_LEAD_WITH_WORK);
	else if (t->state == DTSS_TASK_DELAYED && t->wait_ns)
		SOMETIMES(s, SIM_PROBE_LEAD_WITH_BACKOFF);
	else if (t->state == DTSS_TASK_BLOCKED)
		SOMETIMES(s, judge_missing(s, t) && !judge_doomed(s, t) ? SIM_PROBE_LEAD_WITH_BLOCKED :
									  SIM_PROBE_LEAD_WITH_UNTOLD);
}

static void reign_over(struct sim_judge *j, uint32_t scheduler, uint64_t seq)
{
	struct judge_deposed *d = &j->deposed[scheduler];

	DTSS_ASSERT(seq >= d->seq && j->last_id >= d->last_id);
	d->seq = seq;
	d->last_id = j->last_id;
	d->fence = j->last_fence;
}

void judge_reign(struct sim *s, uint32_t scheduler, uint64_t epoch, const struct dtss_event *e)
{
	struct sim_judge *j = &s->judge;
	struct judge_reign *r = &j->reign;
	uint64_t id;
	uint32_t i;

	if (r->count)
		SOMETIMES(s, r->epoch == epoch         ? SIM_PROBE_SAME_EPOCH_AGAIN :
			     r->scheduler == scheduler ? SIM_PROBE_SAME_LEADER_AGAIN :
							 SIM_PROBE_OTHER_LEADER);
	if (r->count && r->scheduler != scheduler)
		reign_over(j, r->scheduler, e->seq - 1);
	r->scheduler = scheduler;
	r->epoch = epoch;
	r->seq = e->seq;
	r->lead_ns = j->event_ns;
	j->fair = (struct judge_fair){ .lead_ns = j->event_ns };
	r->event_true = j->event_true;
	r->lead_wall = e->wall_ns;
	r->count++;
	s->counts.leads++;
	for (id = j->id_base + 1; id <= j->last_id; id = judge_next(j, id)) {
		struct judge_task *t = &j->tasks[JUDGE_AT(id)];

		reign_probe(s, t);
		if (t->live)
			reign_live(s, t);
		if (t->state >= DTSS_TASK_SUCCEEDED)
			continue;
		if (t->deadline_ms)
			t->deadline_ns = judge_continued(s, t->created_wall, t->deadline_ms * NS_PER_MS);
		t->after_lead = t->wait_ns != 0;
		if (t->wait_ns)
			t->due_ns = judge_continued(s, t->since_wall, t->wait_ns);
		if (t->wait_ns && t->state == DTSS_TASK_DELAYED && t->due_ns == r->lead_ns)
			SOMETIMES(s, SIM_PROBE_BACKOFF_OVER_ON_LEAD);
	}
	for (i = 0; i < j->worker_count; i++)
		j->workers[i].given = j->workers[i].strikes = 0;
	j->strangers = 0;
	judge_comeback_lead(s);
	judge_key_lead(s);
	judge_once_lead(s);
	judge_limit_lead(s);
	r->lead_ns = j->silence_ns; /* from here on silences alone are counted from it */
	judge_absence_lead(s);
}

/*
 * A download extends the start timeout, and an upload of artifacts the run timeout. A task that release 0.4 has stored does not
 * record whether its dependencies have artifacts, so any of them may.
 */
static int rest_may_transfer(struct sim *s, const struct judge_task *t)
{
	if (t->live != DTSS_ATTEMPT_LEASED)
		return t->has_artifacts;
	return t->has_uploads || t->after_count > 0 || (t->array_of && judge_task(s, t->array_of)->after_count > 0);
}

static void rest_live(struct sim *s, uint64_t id, uint64_t now)
{
	const struct judge_task *t = judge_task(s, id);
	const struct judge_fence *f = judge_fence(s, t->fence);
	const struct judge_shape *worker = &s->judge.workers[t->worker - 1].now;
	const struct dtss_config *c = &s->judge.cfg;
	uint64_t most = judge_timeout_longest_ms(t) + c->kill_grace_ms + c->lease_ms;

	if (!f || now <= judge_absence_ns(s, &s->judge.workers[t->worker - 1]))
		return;
	if (s->judge.quiet && t->live_seq > s->judge.reign.seq && t->live == DTSS_ATTEMPT_STOPPING && f->told_ns &&
	    !f->stop_told)
		sim_violate(s, "S22", "the worker of a cancelled task was not told to stop it", id, f->fence);
	if (s->judge.quiet && t->live == DTSS_ATTEMPT_STOPPING && f->stop_owed == s->judge.reign.count)
		sim_violate(s, "S22", "the stop message for a cancelled task was not resent", id, f->fence);
	if (s->judge.quiet && t->live_seq > s->judge.reign.seq && t->live == DTSS_ATTEMPT_LEASED && !f->told_ns)
		sim_violate(s, "L4", "a lease was granted, but no assignment was sent", id, f->fence);
	if (s->judge.quiet && t->live == DTSS_ATTEMPT_LEASED && f->assign_owed == s->judge.reign.count &&
	    /* The remaining lease is sent in whole milliseconds. */
	    now + NS_PER_MS <= (f->heard_early && f->renewed_ns < f->told_ns ? f->renewed_ns : f->told_ns) +
				       c->lease_ms * NS_PER_MS)
		sim_violate(s, "L4", "a lost assignment was not resent", id, f->fence);
	if (f->forgotten)
		sim_violate(s, "L2", "an attempt is still active although its worker dropped it", id, f->fence);
	if (worker->incarnation == f->incarnation + 1 || worker->replaces == f->incarnation)
		sim_violate(s, "L2", "an attempt of a replaced worker process is still active", id, f->fence);
	if (f->told_ns && f->renewed_max_ns && now > judge_terms_end_ns(s, f))
		sim_violate(s, "L2", "a lease was not reclaimed in time", id,
			    (now - f->renewed_max_ns) / NS_PER_MS - c->lease_ms);
	if (rest_may_transfer(s, t) && worker->tags & judge_tag_bit(s, "dtss:files"))
		now -= now < DTSS_PULL_MS_MAX * NS_PER_MS ? now : DTSS_PULL_MS_MAX * NS_PER_MS;
	if (t->live == DTSS_ATTEMPT_LEASED && f->told_ns && now > f->told_ns + judge_start_ms(s, t) * NS_PER_MS)
		sim_violate(s, "L2", "an attempt whose start was never confirmed is still active", id, f->fence);
	/* With an extended lease, only a heartbeat after that time shows that the worker has failed to stop the attempt. */
	if (t->live == DTSS_ATTEMPT_RUNNING && judge_timeout_longest_ms(t) && t->phase_ns &&
	    (f->extended_ms && f->renewed_ns < now ? f->renewed_ns : now) >
		    (t->phase_ns > t->phase_max_ns ? t->phase_ns : t->phase_max_ns) + most * NS_PER_MS)
		sim_violate(s, "L2", "an attempt is still running long after its timeout", id, f->fence);
}

static void rest_deadline(struct sim *s, uint64_t id, uint64_t now)
{
	const struct judge_task *t = judge_task(s, id);

	if (t->deadline_ns && !judge_has_met_deadline(t) && now > t->deadline_ns)
		sim_violate(s, "S18", "a task did not expire at its start deadline", id,
			    (now - t->deadline_ns) / NS_PER_MS);
}

static void rest_waits(struct sim *s, uint64_t id, struct dtss_time now)
{
	const struct judge_task *t = judge_task(s, id);
	int jumped = s->judge.clocks[s->judge.reign.scheduler].count > 1;

	rest_deadline(s, id, now.mono_ns);
	if ((t->state == DTSS_TASK_BLOCKED || t->state == DTSS_TASK_HELD) && judge_doomed(s, t))
		sim_violate(s, "S15", "a task whose dependency cannot be met was not skipped", id, 0);
	if (judge_leaves_out(s, t) && !judge_unsure(s, t))
		sim_violate(s, "S46", "a task was not left out with its dependencies", id, 0);
	if (t->awaits && !t->heard && t->state != DTSS_TASK_DELAYED) {
		if (id < s->judge.told_below)
			sim_violate(s, "S14", "a task missed the signal that it waits for", id, s->judge.told_below);
		return;
	}
	if (t->state == DTSS_TASK_BLOCKED && !judge_missing(s, t) && !judge_unsure(s, t) && !judge_team_lives(s, t) &&
	    !judge_queued(s, t) && !judge_is_pending(t))
		sim_violate(s, "L1", "a task is blocked although all its dependencies are met", id, 0);
	if (t->state != DTSS_TASK_DELAYED || (t->wait_ns && (!t->due_ns || t->due_ns >= now.mono_ns)))
		return;
	if (judge_key_overtaken(s, t, now.wall_ns - REST_WALL_SLACK))
		return;
	if (!t->not_before_ns || (!jumped && !s->wild && now.wall_ns > t->not_before_ns + REST_WALL_SLACK))
		sim_violate(s, "S18", "a task is still delayed after its start time", id, 0);
}

/* L4: nobody who could take it stands by. */
static void rest_ready(struct sim *s, uint64_t now)
{
	const struct sim_judge *j = &s->judge;
	uint8_t asked[JUDGE_REQUIREMENTS_MAX] = { 0 };
	uint32_t i, n, sets = 0;

	for (i = 0; i < j->list_count[JUDGE_READY]; i++) {
		const struct judge_task *t = &j->tasks[JUDGE_AT(j->ready[i])];

		rest_deadline(s, j->ready[i], now);
		if (asked[t->requirement] || judge_gated(j, t) || judge_limited(j, t))
			continue;
		asked[t->requirement] = !judge_may_choose(t);
		sets += asked[t->requirement];
		for (n = 0; n < j->worker_count; n++) {
			if (!judge_fits(&j->workers[n], &j->requirements[t->requirement]) ||
			    !judge_open(s, &j->workers[n], now, s->true_ns) ||
			    judge_may_await_worker(j, t, &j->workers[n], now))
				continue;
			if (judge_may_be_reserved(s, &j->workers[n], t, now))
				SOMETIMES(s, SIM_PROBE_WORKER_RESERVED);
			else
				sim_violate(s, "L4", "a task is waiting although a matching worker is idle",
					    j->ready[i], j->workers[n].now.number);
		}
		SOMETIMES(s, SIM_PROBE_READY_AT_REST);
	}
	if (sets >= REST_MANY_SETS)
		SOMETIMES(s, SIM_PROBE_MANY_TAG_SETS);
}

static void rest_workers(struct sim *s, uint64_t now)
{
	const struct judge_reign *r = &s->judge.reign;
	uint32_t i;

	for (i = 0; i < s->judge.worker_count; i++) {
		const struct judge_worker *w = &s->judge.workers[i];
		uint64_t from = w->heard[r->scheduler].any_ns;

		from = from > r->lead_ns ? from : r->lead_ns;
		if (w->now.number && w->now.status == DTSS_WORKER_ONLINE && r->lead_ns &&
		    now > from + s->judge.cfg.offline_ms * NS_PER_MS)
			sim_violate(s, "S18", "an unresponsive worker is still marked online", w->now.number,
				    (now - from) / NS_PER_MS);
	}
}

void judge_rest(struct sim *s, struct dtss_time now)
{
	const struct sim_judge *j = &s->judge;
	uint32_t i;

	if (!j->reign.lead_ns)
		return;
	for (i = 0; i < j->list_count[JUDGE_LIVE]; i++)
		rest_live(s, j->live[i], now.mono_ns);
	for (i = 0; i < j->list_count[JUDGE_WAITS]; i++)
		rest_waits(s, j->waits[i], now);
	if (j->quiet && j->strangers)
		sim_violate(s, "S5", "a worker was not told to stop a superseded attempt", j->strangers,
			    j->reign.count);
	judge_limit_count(s, now.mono_ns);
	judge_barrier_rest(s, now.mono_ns);
	rest_ready(s, now.mono_ns);
	rest_workers(s, now.mono_ns);
	judge_key_rest(s, now.mono_ns);
	judge_schedule_rest(s, now);
	judge_array_rest(s);
	if (!j->list_count[JUDGE_LIVE] && !j->list_count[JUDGE_READY] && !j->list_count[JUDGE_WAITS])
		SOMETIMES(s, SIM_PROBE_ALL_DONE);
}
