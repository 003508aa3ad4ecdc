/* SPDX-License-Identifier: MIT */
#include "sim/checker/judge_impl.h"

/* A barrier excuses a ready task from starting, and a promotion is the only reason for a wait to end early (S12, S18). */

void judge_bulk_asked(struct sim *s, const struct sim_call *call, uint64_t id)
{
	if (id && client_promotes(s, call))
		judge_task(s, id)->promote_asked = 1;
	if (!client_stops_in_bulk(s, call))
		return;
	for (uint64_t older = s->judge.id_base + 1; older <= id; older = judge_next(&s->judge, older))
		judge_task(s, older)->may_be_barred = 1;
}

int judge_may_be_barred(const struct sim_judge *j, const struct judge_task *t)
{
	return t->may_be_barred || (t->array_of && j->tasks[JUDGE_AT(t->array_of)].may_be_barred);
}

int judge_bulk_replied(struct sim *s, const struct sim_call *call, const struct dtss_answer *a, uint64_t id)
{
	if (!client_stops_in_bulk(s, call) || a->result != 0)
		return a->type == DTSS_REQUEST_PROMOTE || client_stops_in_bulk(s, call);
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
