/* SPDX-License-Identifier: MIT */
#include "sim/checker/judge_impl.h"

/* A barrier excuses a ready task from starting, and a promotion is the only reason for a wait to end early (S12, S18). */

#define JUDGE_BARRIER_NS (3000 * NS_PER_MS) /* as dtss_invariants(7) states it */

void judge_bulk_asked(struct sim *s, uint32_t scheduler, const struct sim_call *call, uint64_t id)
{
	struct judge_barrier *b = &s->judge.barriers[scheduler];

	if (id && client_promotes(s, call))
		judge_task(s, id)->promote_asked = 1;
	if (!client_stops_in_bulk(s, call))
		return;
	b->below = 0; /* All requests share one barrier, which this one may lift. */
	b->epoch = b->open++ == 0 && s->judge.reign.scheduler == scheduler ? s->judge.reign.epoch : 0;
	b->asked_ns = judge_now(s, scheduler).mono_ns;
	s->judge.has_barred = 1;
	for (uint64_t older = s->judge.id_base + 1; older <= id; older = judge_next(&s->judge, older))
		judge_task(s, older)->may_be_barred = 1;
}

int judge_may_be_barred(const struct sim_judge *j, const struct judge_task *t)
{
	return t->may_be_barred || (t->array_of && j->tasks[JUDGE_AT(t->array_of)].may_be_barred);
}

void judge_barrier_grant(struct sim *s, uint64_t id)
{
	const struct sim_judge *j = &s->judge;
	const struct judge_barrier *b = &j->barriers[j->reign.scheduler];
	const int is_up = b->epoch == j->reign.epoch && j->event_ns > b->replied_ns &&
			  j->event_ns < b->asked_ns + JUDGE_BARRIER_NS;

	if (is_up && id < b->below)
		sim_violate(s, "S70", "a task was assigned while a barrier selected it", id, b->below);
}

void judge_barrier_rest(struct sim *s, uint64_t now_ns)
{
	const struct judge_barrier *b = &s->judge.barriers[s->judge.reign.scheduler];

	if (!s->judge.has_barred || now_ns < b->replied_ns + JUDGE_BARRIER_NS)
		return;
	for (uint32_t i = 0; i < JUDGE_SCHEDULERS_MAX; i++)
		if (s->judge.barriers[i].open)
			return; /* That scheduler may take over, and then carry out its request. */
	for (uint64_t id = s->judge.id_base + 1; id <= s->judge.last_id; id = judge_next(&s->judge, id))
		judge_task(s, id)->may_be_barred = 0;
	s->judge.has_barred = 0;
}

int judge_bulk_replied(struct sim *s, uint32_t scheduler, const struct sim_call *call, const struct dtss_answer *a,
		       uint64_t id)
{
	struct judge_barrier *b = &s->judge.barriers[scheduler];

	if (!client_stops_in_bulk(s, call))
		return a->type == DTSS_REQUEST_PROMOTE;
	b->open -= b->open > 0;
	b->replied_ns = judge_now(s, scheduler).mono_ns;
	if (a->result != 0)
		return 1;
	if (client_keeps_barrier(id) && !client_access(s)) /* A submitter's barrier selects only its own tasks. */
		b->below = id + 1;
	if (a->u.many->started > 0 && !judge_task(s, id)->fence)
		sim_violate(s, "S70", "a bulk request counts a task as started that was never assigned", id, 0);
	if (a->u.many->done > 0)
		SOMETIMES(s, SIM_PROBE_STOPPED_MANY);
	return a->u.many->done == 0;
}

void judge_promote_wakes(struct sim *s, struct judge_task *t, const struct dtss_event *e)
{
	const uint64_t now_ns = s->judge.event_ns;

	if (!t->promote_asked)
		return;
	t->woke_wall = e->wall_ns;
	t->woke_early = t->not_before_ns > e->wall_ns || (t->wait_ns && now_ns && now_ns < t->due_ns);
	t->wait_fresh = 0;
	if (!t->woke_early)
		return;
	SOMETIMES(s, SIM_PROBE_PROMOTED);
	t->not_before_ns = 0;
	t->due_ns = now_ns;
}

/* A promotion must be stored as a wait that has ended. The shortest wait, of 1 ns, follows a step back of the wall clock. */
void judge_promote_record(struct sim *s, struct judge_task *t, const struct dtss_task_record *r)
{
	const int64_t woke_wall = t->woke_wall;

	t->woke_wall = 0;
	if (!woke_wall || t->wait_fresh)
		return;
	if (t->woke_early && r->due_wait_ns > 1 && r->due_since_ns + (int64_t)r->due_wait_ns > woke_wall)
		sim_violate(s, "S12", "the stored wait of a promoted task has not ended", r->id, 0);
	if (r->due_since_ns != t->since_wall || r->due_wait_ns != t->wait_ns)
		t->not_before_ns = 0;
	t->since_wall = r->due_since_ns;
	t->wait_ns = t->wait_low_ns = t->wait_high_ns = r->due_wait_ns;
}
