/* SPDX-License-Identifier: MIT */
#include "core/flow/flow.h"
#include "core/dispatch/fair.h"
#include "core/dispatch/parked.h"
#include "core/dispatch/prefetch.h"
#include "core/worker/capable.h"
#include "base/sentence.h"

/* Every invariant of the engine, by the identifier it has in dtss_invariants(7). since: 0.1 */
struct verify {
	struct dtss_violation *at;
	size_t cap, count;
};

static void verify(struct verify *v, int holds, const char *id, const char *text, uint64_t task, uint64_t worker)
{
	if (holds)
		return;
	if (v->count < v->cap) {
		v->at[v->count].id = id;
		v->at[v->count].text = MESSAGE_OR(text, "");
		v->at[v->count].task = task;
		v->at[v->count].worker = worker;
	}
	v->count++;
}

static void verify_attempts(const struct dtss_sched *s, const struct task *t, struct verify *v)
{
	const struct attempt *a = task_live(t);
	uint64_t id = t->ready.id, fence = 0;
	uint32_t i;

	for (i = 0; i < t->attempt_count; i++) {
		verify(v, t->tries->at[i].fence > fence, "S6", "a task's fencing tokens must increase", id, 0);
		verify(v, i + 1 == t->attempt_count || t->tries->at[i].state == DTSS_ATTEMPT_ENDED, "S4",
		       "only a task's last attempt may be active", id, 0);
		fence = t->tries->at[i].fence;
	}
	verify(v, fence <= s->meta.fence, "S6", "no fencing token may exceed the last one granted", id, 0);
	verify(v, t->attempt_count <= DTSS_ATTEMPTS_MAX && t->failed_count <= t->policy->retry.attempts_max, "S11",
	       "the attempt count must not exceed its limit", id, 0);
	verify(v, t->lost_count <= t->policy->retry.lost_max, "S11", "the lost attempt count must not exceed lost_max",
	       id, 0);
	if (t->state == DTSS_TASK_LEASED)
		verify(v, a && a->state == DTSS_ATTEMPT_LEASED, "S9", "a leased task must have a leased attempt", id,
		       0);
	else if (t->state == DTSS_TASK_RUNNING && !array_own(t))
		verify(v, a && a->state == DTSS_ATTEMPT_RUNNING, "S9", "a running task must have a running attempt", id,
		       0);
	else if (dtss_task_state_terminal(t->state))
		verify(v, !a || a->state == DTSS_ATTEMPT_STOPPING, "S10",
		       "a finished task must not have a running attempt", id, 0);
	else
		verify(v, !a, "S9", "a waiting task must not have an active attempt", id, 0);
	if (a && a->sent)
		verify(v, t->timer.link != NULL, "L2", "a lease must have a timer", id, 0);
}

static void verify_array(const struct array *a, struct verify *v)
{
	const struct record_array *far = &a->task->kin->links.array;
	uint64_t id = a->task->ready.id, live = 0, waiting = 0, started = 0;
	const struct task *t;

	for (t = a->first; t; t = t->kin->behind) {
		live++;
		started += t->attempt_count > 0;
		waiting += (uint64_t)task_waits(t->state);
		verify(v, t->kin->array == a && !dtss_task_state_terminal(t->state), "S35",
		       "an array must list only its own unfinished indices", t->ready.id, 0);
	}
	verify(v,
	       live == a->live && waiting == a->waiting && started == a->started && a->uncreated == array_uncreated(a),
	       "S35", "an array's counters must match its indices", id, 0);
	verify(v, far->succeeded + far->failed + far->cancelled + far->skipped + live == far->begun, "S35",
	       "an array's started indices must be active or finished", id, 0);
	verify(v, !dtss_task_state_terminal(a->task->state) || !live || a->task->state == DTSS_TASK_CANCELLED, "S35",
	       "an array must not finish before its indices", id, 0);
}

static void verify_task(const struct dtss_sched *s, const struct task *t, struct verify *v)
{
	uint64_t id = t->ready.id;
	uint32_t i, waiting = 0;

	verify(v, id < s->meta.next_task, "S3", "a task ID must be below the next ID to assign", id, 0);
	verify(v, (t->ready.queued != 0) == (t->state == DTSS_TASK_READY), "L4",
	       "a task must be queued if and only if it is ready", id, 0);
	for (i = 0; i < t->dep_count; i++)
		waiting += t->deps[i].parent != NULL;
	verify(v, waiting == t->waiting, "S14", "the count of unmet dependencies must be correct", id, 0);
	verify(v, !task_blocked(t) || t->state == DTSS_TASK_BLOCKED || t->state == DTSS_TASK_HELD, "S14",
	       "a task that waits for a task or signal must be blocked or held", id, 0);
	verify(v,
	       task_blocked(t) || t->flags & TASK_AFTER_GROUP || flow_needs_driver(t) || t->state != DTSS_TASK_BLOCKED,
	       "L1", "a blocked task must be waiting for something", id, 0);
	if (t->state == DTSS_TASK_DELAYED)
		verify(v, t->timer.link != NULL, "L1", "a delayed task must have a timer", id, 0);
	if (dtss_task_state_terminal(t->state))
		verify(v, depend_told(t) || t->resolving, "S15", "the dependents of a finished task must be notified",
		       id, 0);
	else if (t->started_ns && !(flow_of(t) & FLOW_CONDITION))
		verify(v, !task_kin(t)->at_start || task_kin(t)->starting, "L1",
		       "dependents that wait for a task to start must be notified", id, 0);
	if (t->key)
		verify(v, dtss_task_state_terminal(t->state) || t->key->task == t, "S2",
		       "an idempotency key must refer to its task", id, 0);
	if (array_own(t))
		verify_array(array_own(t), v);
	verify_attempts(s, t, v);
}

static uint64_t verify_tallied(const struct dtss_sched *s, uint32_t state)
{
	uint64_t count = 0;
	size_t i;

	for (i = 0; i < s->tally_count; i++)
		count += s->tallies[i]->stats.tasks[state];
	return count;
}

static uint64_t verify_queued(const struct dtss_sched *s, uint32_t state)
{
	uint64_t count = 0;
	size_t cursor = 0;
	void *queue;

	while (map_next(&s->queues, &cursor, &queue))
		count += ((const struct queue *)queue)->counts[state];
	return count;
}

static void verify_tasks(const struct dtss_sched *s, struct verify *v)
{
	uint64_t live[DTSS_TASK_STATES] = { 0 }, count = 0;
	const struct task *t;
	uint32_t state;

	for (t = ids_next(&s->tasks, 0); t; t = ids_next(&s->tasks, t->ready.id)) {
		if (t->done)
			continue;
		count++;
		live[t->state]++;
		verify_task(s, t, v);
	}
	verify(v, fair_check(s), "S21", "each queue and tenant must be charged for exactly its own attempts", 0, 0);
	verify(v, count == s->task_count, "S23", "the count of unfinished tasks must be correct", 0, 0);
	for (state = DTSS_TASK_BLOCKED; state < DTSS_TASK_STATES; state++)
		verify(v, live[state] == verify_queued(s, state) || !s->epoch, "S23",
		       "each queue must count its own tasks", 0, 0);
	for (state = DTSS_TASK_BLOCKED; state < DTSS_TASK_SUCCEEDED; state++) {
		verify(v, live[state] == s->stats.live[state], "S23", "the task counts per state must be correct", 0,
		       0);
		verify(v, live[state] == verify_tallied(s, state) || !s->epoch, "S23",
		       "the task counts per queue must be correct", 0, 0);
	}
}

static void verify_worker(const struct dtss_sched *s, const struct worker *w, struct verify *v)
{
	uint32_t leased = 0, running = 0, prefetched = 0, i;
	uint64_t taken[DTSS_RESOURCES_MAX] = { 0 };
	const struct task *t;

	for (t = w->live; t; t = t->tries->next_live) {
		leased++;
		prefetched += task_live(t) && prefetch_unstarted(task_live(t));
		running += task_live(t) && task_live(t)->incarnation == w->incarnation;
		verify(v, task_live(t) && task_live(t)->worker == w, "S23",
		       "an active attempt must be listed under its own worker", t->ready.id, w->number);
		for (i = 0; i < w->shape.resource_count; i++) {
			uint16_t j;

			for (j = 0; j < t->lane->requirement->pool.resource_count; j++)
				if (t->lane->requirement->pool.resources[j].resource == w->shape.amounts[i].resource)
					taken[i] += t->lane->requirement->pool.resources[j].amount;
		}
	}
	verify(v, !w->reserved_for || w->reserved_for->ready.starved, "L4",
	       "a worker may be reserved only for a starved task", 0, w->number);
	verify(v, leased == w->leased && prefetched == w->prefetch.count, "S23",
	       "a worker's lease count must be correct", 0, w->number);
	verify(v, !w->away || (leased && s->absence.wait_ms), "S29",
	       "a worker awaited after downtime must hold a lease", 0, w->number);
	verify(v, running <= w->most_tasks, "S13", "a worker must not have more leases than slots", 0, w->number);
	for (i = 0; i < w->shape.resource_count; i++)
		verify(v, taken[i] == w->shape.taken[i], "S23", "a worker's resource usage must match its attempts", 0,
		       w->number);
	verify(v, w->timer.link != NULL || w->status == DTSS_WORKER_OFFLINE || !s->epoch, "L2",
	       "a worker that is not offline must have a heartbeat timer", 0, w->number);
}

static void verify_once(const struct dtss_sched *s, struct verify *v)
{
	const struct once *o;
	uint64_t runs = 0, clients = 0;
	size_t count = 0;

	for (o = s->once_first; o; o = o->next, count++) {
		runs += o->run_count;
		clients += o->client->first == o ? o->client->runs : 0;
		verify(v, !s->epoch || !o->next || o->seq <= o->next->seq, "S30",
		       "idempotent requests must be listed in execution order", 0, 0);
		verify(v, once_valid(o->runs, o->run_count), "S30", "an idempotent request must be executed only once",
		       0, 0);
	}
	verify(v, runs == s->once_runs && runs == clients && count == s->onces.count, "S23",
	       "the count of idempotent requests must be correct", 0, 0);
}

size_t dtss_sched_check(const struct dtss_sched *s, struct dtss_violation *ret_violations, size_t cap)
{
	struct verify v = { ret_violations, cap, 0 };
	uint32_t slot = 0;
	uint64_t slots = 0, used = 0;
	const struct worker *w;
	uint32_t away = 0;
	size_t keys = 0;
	const struct key *k;
	const char *limits;

	if (s->epoch) /* what belongs to a task is joined by lead */
		verify_tasks(s, &v);
	for (w = s->first_worker; w; w = w->next) {
		verify_worker(s, w, &v);
		away += w->away;
		slots += w->status == DTSS_WORKER_ONLINE ? w->max_tasks : 0;
		used += w->status == DTSS_WORKER_ONLINE ? worker_used(w) : 0;
		verify(&v, roster_above(s, w->name->text) == w->next, "S26", "the worker list must be sorted by name",
		       0, w->number);
	}
	verify(&v, roster_above(s, "") == s->first_worker, "S26", "the worker list must begin with the first name", 0,
	       0);
	for (k = s->key_head; k; k = k->next, keys++)
		verify(&v, !k->next || k->expires_ns <= k->next->expires_ns, "S2",
		       "idempotency keys must expire oldest first", k->id, 0);
	verify_once(s, &v);
	limits = limits_violation(s);
	verify(&v, !limits, "S16", limits, 0, 0);
	verify(&v, slots == s->stats.slots && used == s->stats.used, "S23", "the slot counts must be correct", 0, 0);
	verify(&v, away == s->away_count, "S29", "the count of workers awaited after downtime must be correct", 0, 0);
	verify(&v, keys == s->key_count, "S23", "the count of idempotency keys must be correct", 0, 0);
	verify(&v, s->stored_seq <= s->closed_seq && s->closed_seq <= s->meta.seq, "S19",
	       "sequence numbers must never decrease", 0, 0);
	verify(&v, s->closed_seq + s->open.event_count == s->meta.seq, "S19", "event numbers must have no gaps", 0, 0);
	verify(&v, capable_check(s), "S21", "the caches of capable workers must match the workers", 0, 0);
	verify(&v, parked_check(s), "L4", "the index of waiting tag sets must agree with a scan", 0, 0);
	verify(&v, pool_check(s->pool, &slot), "S21", "the placement caches must match the workers", 0, slot);
	return v.count;
}
