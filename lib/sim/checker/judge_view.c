/* SPDX-License-Identifier: MIT */
#include "sim/checker/judge_impl.h"

/* S23, S26: what is shown of tasks, workers and counts is what is stored, and explain tells why it is so. */

/* Was it in that state at that seq, or later? What is too long ago to know passes. */
static int view_was(const struct judge_task *t, uint32_t state, uint64_t since_seq)
{
	uint32_t i, n = t->past_count < JUDGE_PAST_MAX ? t->past_count : JUDGE_PAST_MAX;

	for (i = 1; i <= n; i++) {
		const struct judge_past *p = &t->past[(t->past_count - i) % JUDGE_PAST_MAX];

		if (p->state == state)
			return 1;
		if (p->seq <= since_seq)
			return 0;
	}
	return t->past_count > JUDGE_PAST_MAX;
}

void judge_view_task(struct sim *s, const struct dtss_task_view *v, uint64_t since_seq, int rest)
{
	const struct judge_task *t;

	if (!v->id.v || v->id.v > s->judge.last_id) {
		sim_violate(s, "S26", "a task is shown that is not stored", v->id.v, 0);
		return;
	}
	t = judge_task(s, v->id.v);
	if (!view_was(t, v->state, since_seq))
		sim_violate(s, "S26", "a task is shown in a state that it was not in", v->id.v, v->state);
	if ((v->spec->priority != t->priority &&
	     (v->spec->priority != t->former_priority || since_seq >= t->priority_seq)) ||
	    v->spec->after_count != t->after_count || strcmp(v->spec->queue, t->queue) != 0 ||
	    v->retry_of.v != t->retry_of)
		sim_violate(s, "S26", "a task is shown with the wrong specification", v->id.v, 0);
	if (!rest || t->past[(t->past_count - 1) % JUDGE_PAST_MAX].seq > since_seq)
		return;
	if (v->failed_count != t->failed || v->lost_count != t->lost || v->attempt_count != t->attempts - t->returned)
		sim_violate(s, "S26", "a task's reported counters are wrong", v->id.v, v->failed_count);
	if (t->state == DTSS_TASK_CANCELLED && t->live && !v->stopping)
		sim_violate(s, "S26", "a stopping attempt is not shown as stopping", v->id.v, 0);
}

void judge_view_stats(struct sim *s, const struct dtss_stats *stats)
{
	const struct sim_judge *j = &s->judge;
	uint64_t live[DTSS_TASK_STATES] = { 0 }, workers = 0, id;
	uint32_t i;

	for (id = j->id_base + 1; id <= j->last_id; id = judge_next(j, id))
		if (j->tasks[JUDGE_AT(id)].state < DTSS_TASK_SUCCEEDED)
			live[j->tasks[JUDGE_AT(id)].state]++;
	for (i = DTSS_TASK_BLOCKED; i < DTSS_TASK_SUCCEEDED; i++)
		if (stats->live[i] != live[i])
			sim_violate(s, "S23", "the reported task counts by state are wrong", i, stats->live[i]);
	for (i = 0; i < DTSS_TASK_STATES; i++)
		if (stats->totals[i] != j->totals[i])
			sim_violate(s, "S23", "the reported totals are wrong", i, stats->totals[i]);
	if (stats->grants != j->grants || stats->retries != j->retries || stats->losses != j->losses)
		sim_violate(s, "S23", "the reported counts of leases, retries or losses are wrong", stats->grants,
			    j->grants);
	for (i = 0; i < j->worker_count; i++)
		workers += j->workers[i].now.number != 0;
	for (i = 0; i < DTSS_WORKER_STATUSES; i++)
		workers -= stats->workers[i];
	if (workers)
		sim_violate(s, "S23", "the reported worker counts are wrong", workers, 0);
	SOMETIMES(s, SIM_PROBE_STATS_AT_REST);
}

/* A simulated description has the worker's name as its host, and the incarnation as its process ID. */
static void view_process(struct sim *s, const struct dtss_worker_view *v, const struct dtss_worker_process *process)
{
	if (process->host == NULL)
		return;
	if (strcmp(process->host, v->name) != 0 || process->pid != v->incarnation)
		sim_violate(s, "S26", "a worker has the description of another incarnation", v->number, process->pid);
	SOMETIMES(s, SIM_PROBE_WORKER_DESCRIBED);
}

void judge_view_workers(struct sim *s, const struct dtss_answer *a, int rest)
{
	size_t i;

	for (i = 0; i < a->u.workers.count; i++) {
		const struct dtss_worker_view *v = &a->u.workers.workers[i];
		const struct judge_worker *w = judge_worker_named(s, v->name);

		if (i && strcmp(v[-1].name, v->name) >= 0)
			sim_violate(s, "S26", "workers are not listed by name", v->number, i);
		if (a->u.workers.processes != NULL)
			view_process(s, v, &a->u.workers.processes[i]);
		if (!rest)
			continue;
		if (v->number != w->now.number || v->incarnation != w->now.incarnation ||
		    v->max_tasks != w->now.max_tasks || !v->draining != !w->now.draining ||
		    !v->cordoned != !w->now.cordoned)
			sim_violate(s, "S26", "a reported worker differs from its record", v->number, w->now.number);
		if (a->u.workers.health && a->u.workers.health[i].pauses && !judge_may_be_paused(w))
			sim_violate(s, "L4", "a worker was paused without enough evidence", v->number, w->strikes);
		if (v->leased != w->leased)
			sim_violate(s, "S23", "a worker's reported lease count is wrong", v->leased, w->leased);
		SOMETIMES(s, SIM_PROBE_WORKERS_AT_REST);
	}
}

/* Of those with all tags: how many there are, could hold it in all, are open beyond doubt, are closed beyond doubt. */
static uint32_t why_ready(struct sim *s, const struct judge_requirement *n, uint64_t now)
{
	uint32_t i, r, known = 0, tagged = 0, big = 0, open = 0, shut = 0;

	for (i = 0; i < s->judge.worker_count; i++) {
		const struct judge_worker *w = &s->judge.workers[i];
		int fits = 1;

		known += w->now.number != 0;
		if (!w->now.number || w->now.kind != DTSS_WORKER_AGENT || !judge_matches(w, n) || !judge_serves(w, n))
			continue;
		tagged++;
		for (r = 0; r < JUDGE_RESOURCES_MAX; r++)
			fits &= n->amounts[r] <= w->now.amounts[r];
		big += (uint32_t)fits;
		open += fits && judge_open(s, w, now, s->true_ns);
		shut += fits && (w->now.draining || w->now.cordoned || w->now.status == DTSS_WORKER_OFFLINE ||
				 judge_is_closed(s, w, s->true_ns));
	}
	if (!known)
		return DTSS_WHY_NO_WORKERS;
	if (!tagged)
		return DTSS_WHY_NO_TAG;
	if (!big)
		return DTSS_WHY_RESOURCE;
	if (shut == big)
		return DTSS_WHY_NOT_ONLINE;
	return open == big ? DTSS_WHY_BUSY : 0;
}

/* Only a tick updates dependents, and a leader that is shutting down does not tick: see dtss_sched_leave(3). */
static int dependencies_may_lag(const struct sim *s, const struct judge_task *t, uint32_t missing)
{
	return s->schedulers[s->judge.reign.scheduler].leaves_ns &&
	       missing < t->after_count + (t->singleton != 0) + (t->retry_of != 0);
}

uint32_t judge_why(struct sim *s, uint64_t id, struct dtss_time now, uint32_t *ret_count)
{
	const struct judge_task *t = judge_task(s, id);
	uint32_t why;

	switch (t->state) {
	case DTSS_TASK_NEW:
		return 0;
	case DTSS_TASK_BLOCKED:
		if (judge_queued(s, t))
			return DTSS_WHY_GROUP;
		*ret_count = judge_missing(s, t);
		if (dependencies_may_lag(s, t, *ret_count))
			return 0;
		if (!*ret_count && t->awaits && !t->heard)
			return DTSS_WHY_SIGNAL;
		if (!*ret_count && (*ret_count = judge_team_lives(s, t)) != 0)
			return judge_doomed(s, t) || judge_unsure(s, t) ? 0 : DTSS_WHY_GROUP;
		return *ret_count && !judge_doomed(s, t) && !judge_unsure(s, t) ? DTSS_WHY_DEPENDENCY : 0;
	case DTSS_TASK_HELD:
		return DTSS_WHY_HELD;
	case DTSS_TASK_DELAYED:
		if (t->not_before_ns || !t->due_ns || t->due_ns <= now.mono_ns)
			return 0;
		*ret_count = (uint32_t)((t->due_ns - now.mono_ns) / NS_PER_MS);
		return DTSS_WHY_DELAYED;
	case DTSS_TASK_READY:
		*ret_count = 1;
		judge_limit_count(s, now.mono_ns);
		if (judge_limited(&s->judge, t))
			return judge_limit_why(&s->judge, t);
		if (judge_gated(&s->judge, t))
			return judge_task(s, t->array_of)->state == DTSS_TASK_HELD ? DTSS_WHY_HELD :
										     DTSS_WHY_DEPENDENCY;
		*ret_count = 0;
		why = why_ready(s, &s->judge.requirements[t->requirement], now.mono_ns);
		/* it may be granted with the tick that follows */
		return why == DTSS_WHY_BUSY && s->judge.dirty ? 0 : why;
	case DTSS_TASK_LEASED:
		return DTSS_WHY_LEASED;
	case DTSS_TASK_RUNNING:
		return DTSS_WHY_RUNNING;
	default:
		return DTSS_WHY_FINISHED;
	}
}
