/* SPDX-License-Identifier: MIT */
#include "core/dispatch/comeback.h"
#include "core/dispatch/fair.h"
#include "core/engine.h"
#include "core/dispatch/avoid.h"
#include "core/task/warned.h"

/*
 * The life of a task: one table, written by one function.
 *
 *   new ──► blocked ──► delayed ──► ready ──► leased ──► running ──► succeeded, failed, cancelled, quarantined
 *    │         ▲           ▲ ▲        ▲ ▲        │          │
 *    │         └── held ───┘ └────────┼─┴────────┴──────────┘  released, rejected, lost or failed: once more
 *    │              ▲ └───────────────┘
 *    └──────────────┘        waiting ends as cancelled, expired, skipped; or as succeeded: a late report of success
 *                            from a lost attempt, while no newer fence was granted
 *
 * An array goes from delayed to running at once: nobody is given it.
 *
 * dtss_task_states(7) and `dtss states --dot` come from here.
 */
#define TO(state) (1u << (state))
#define TO_WAITING_END (TO(DTSS_TASK_CANCELLED) | TO(DTSS_TASK_EXPIRED) | TO(DTSS_TASK_SKIPPED))

static const uint16_t task_edges[DTSS_TASK_STATES] = {
	[DTSS_TASK_NEW] = TO(DTSS_TASK_BLOCKED) | TO(DTSS_TASK_HELD) | TO(DTSS_TASK_DELAYED) | TO(DTSS_TASK_READY),
	[DTSS_TASK_BLOCKED] = TO(DTSS_TASK_READY) | TO(DTSS_TASK_DELAYED) | TO(DTSS_TASK_HELD) | TO_WAITING_END,
	[DTSS_TASK_HELD] = TO(DTSS_TASK_BLOCKED) | TO(DTSS_TASK_DELAYED) | TO(DTSS_TASK_READY) | TO_WAITING_END |
			   TO(DTSS_TASK_SUCCEEDED),
	[DTSS_TASK_DELAYED] = TO(DTSS_TASK_READY) | TO(DTSS_TASK_RUNNING) | TO(DTSS_TASK_HELD) | TO_WAITING_END |
			      TO(DTSS_TASK_SUCCEEDED),
	[DTSS_TASK_READY] = TO(DTSS_TASK_LEASED) | TO(DTSS_TASK_HELD) | TO_WAITING_END | TO(DTSS_TASK_SUCCEEDED),
	[DTSS_TASK_LEASED] = TO(DTSS_TASK_RUNNING) | TO(DTSS_TASK_READY) | TO(DTSS_TASK_DELAYED) |
			     TO(DTSS_TASK_FAILED) | TO(DTSS_TASK_CANCELLED) | TO(DTSS_TASK_QUARANTINED) |
			     TO(DTSS_TASK_SUCCEEDED),
	[DTSS_TASK_RUNNING] = TO(DTSS_TASK_SUCCEEDED) | TO(DTSS_TASK_FAILED) | TO(DTSS_TASK_DELAYED) |
			      TO(DTSS_TASK_READY) | TO(DTSS_TASK_CANCELLED) | TO(DTSS_TASK_QUARANTINED),
};

int dtss_task_edge(uint32_t from, uint32_t to)
{
	return from < DTSS_TASK_STATES && to < DTSS_TASK_STATES && (task_edges[from] & TO(to)) != 0;
}

/* Counters, and the queue's share: derived from the edge alone, so that they cannot drift. */
static void fsm_count(struct dtss_sched *s, struct task *t, uint32_t from, uint32_t to, int ends)
{
	DTSS_ASSERT(from == DTSS_TASK_NEW || s->stats.live[from] > 0 || dtss_task_state_terminal(from));
	DTSS_ASSERT(!task_waits(from) || task_waits(to) || t->queue->waiting > 0);
	if (from != DTSS_TASK_NEW)
		s->stats.live[from]--;
	if (!ends)
		s->stats.live[to]++;
	else
		s->meta.totals[to]++;
	if (task_waits(from) && !task_waits(to))
		t->queue->waiting--;
	if (!task_waits(from) && task_waits(to))
		t->queue->waiting++;
}

static void fsm_leave_ready(struct dtss_sched *s, struct task *t)
{
	dispatch_unqueue(s, t);
	fair_count_ready(s, t, -1);
	if (avoid_waits(t))
		avoid_end(s, t);
	if (t->ready.aged || t->ready.starved)
		starve_end(s, t);
	t->ready.came_back = 0;
}

void task_move(struct dtss_sched *s, struct dtss_time now, struct task *t, uint32_t to, uint32_t cause)
{
	struct attempt *a = t->attempt_count ? &t->tries->at[t->attempt_count - 1] : NULL;
	struct dtss_event e = { 0 };
	uint32_t from = t->state;
	int ends = dtss_task_state_terminal(to);

	DTSS_ASSERT(dtss_task_edge(from, to)); /* S9, S10 */
	DTSS_ASSERT(!t->done);
	if (t->tries && ends)
		wall_note(s, now, t);
	if (from == DTSS_TASK_READY)
		fsm_leave_ready(s, t);
	fsm_count(s, t, from, to, ends);
	tally_move(now, t, from, to);
	t->state = (uint8_t)to;
	t->cause = (uint8_t)cause;
	if (ends) {
		stopping_begin(s, t);
		warned_finish(s, t);
	}
	if (t->group)
		group_moved(s, t, from, to);
	if (t->kin && t->kin->group)
		group_wait_moved(s, t, to);
	ids_mark(&s->tasks, t->ready.id, query_mark(to, cause));
	e.type = DTSS_EVENT_TASK;
	e.task = t->ready.id;
	e.from = from;
	e.to = to;
	e.cause = cause;
	if (a) {
		e.attempt = t->attempt_count;
		e.fence = a->fence;
		e.worker = a->worker_number;
		e.incarnation = a->incarnation;
	}
	if (!(t->marks & MARK_TASK))
		batch_mark_task(s, t, MARK_TASK);
	batch_event(s, now, &e);
	if (ends) {
		t->finished_ns = now.wall_ns;
		if (to == DTSS_TASK_SUCCEEDED && t->attempt_count && t->kin && t->kin->retry_of &&
		    sched_since(s, RULES_0_5))
			t->kin->links.last_fence = s->meta.fence; /* S67 */
		depend_unlink_all(s, t);
		signal_forget(s, t);
		if (t->key)
			key_finish(s, now, t->key);
		depend_ended(s, t);
		if (t->limits && !task_live(t))
			limit_release(s, t);
	}
	if (t->kin && t->kin->array)
		array_moved(s, t, from);
	if (to == DTSS_TASK_READY) {
		if (a) {
			comeback_begin(s, now, t);
			avoid_begin(s, now, t);
		}
		fair_count_ready(s, t, 1);
		dispatch_queue(s, t);
	}
	task_arm(s, now, t);
	if (ends)
		task_retire(s, now, t);
}
