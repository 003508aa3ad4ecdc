/* SPDX-License-Identifier: MIT */
#include "core/dispatch/isolate.h"
#include "core/dispatch/avoid.h"
#include "core/dispatch/fair.h"
#include "core/task/loss.h"
#include "core/worker/health.h"

/*
 * S11: a crash of a program takes all its attempts with it, so a suspect (task/loss.h) gets a worker to itself.
 *
 *      ready ──► a worker gets no new tasks ──► it is idle ──► the suspect runs, and the worker gets no new tasks
 *
 * An isolated worker counts as full. The suspect waits outside its lane, as a retry does (avoid_wait.c). Each phase ends after
 * isolate_ms(), and the suspect then shares a worker. Nothing here is stored: a new leader derives it from the attempts.
 */
static uint64_t isolate_period_ms(const struct task *t)
{
	uint64_t ms = ISOLATE_MS;

	for (uint32_t i = loss_excuses(t); i > 0; i--)
		ms *= 10;
	return ms;
}

/* Only the run after a loss is isolated. A suspect that snoozes often would otherwise empty a worker each time. */
uint64_t isolate_ms(const struct dtss_sched *s, const struct task *t)
{
	for (uint32_t i = loss_is_suspect(s, t) ? t->attempt_count : 0; i-- > 0;) {
		const struct attempt *a = &t->tries->at[i];

		if (a->state == DTSS_ATTEMPT_ENDED && a->cause != DTSS_CAUSE_REJECTED &&
		    avoid_rank_of(a) != AVOID_UNABLE)
			return a->cause == DTSS_CAUSE_LOST ? isolate_period_ms(t) : 0;
	}
	return 0;
}

int isolate_waits(const struct dtss_sched *s, const struct task *t)
{
	return avoid_waits(t) && !avoid_has_expired(t) && isolate_ms(s, t) != 0;
}

/* A worker cannot be emptied while one of its attempts waits for another task, which may need a slot there. */
enum isolate_rank { ISOLATE_IDLE, ISOLATE_EMPTYING, ISOLATE_BUSY, ISOLATE_WAITING, ISOLATE_UNFIT };

static enum isolate_rank isolate_rank(const struct worker *w, const struct task *t)
{
	const struct attempt *last = avoid_last(t, w->name);

	if (!w->entry.for_task || reserve_blocks(w, t) || (last && avoid_rank_of(last) == AVOID_UNABLE))
		return ISOLATE_UNFIT;
	if (w->isolated && w->isolated != w->live && health_could_run(w, t))
		return ISOLATE_EMPTYING;
	if (!pool_fits(&w->entry, &t->lane->requirement->pool))
		return ISOLATE_UNFIT;
	for (const struct task *other = w->live; other; other = other->tries->next_live)
		if (task_live(other)->notes & ATTEMPT_YIELDED)
			return ISOLATE_WAITING;
	return w->live ? ISOLATE_BUSY : ISOLATE_IDLE;
}

static struct worker *isolate_pick(const struct dtss_sched *s, const struct task *t, enum isolate_rank *ret_rank)
{
	struct worker *best = NULL;

	*ret_rank = ISOLATE_UNFIT;
	for (struct worker *w = s->first_worker; w && *ret_rank != ISOLATE_IDLE; w = w->next) {
		const enum isolate_rank rank = isolate_rank(w, t);

		if (rank < *ret_rank || (best && rank == *ret_rank && w->leased < best->leased)) {
			best = w;
			*ret_rank = rank;
		}
	}
	return best;
}

const struct worker *isolate_awaited(const struct dtss_sched *s, const struct task *t)
{
	enum isolate_rank rank;
	const struct worker *w = isolate_pick(s, t, &rank);

	return rank == ISOLATE_EMPTYING || rank == ISOLATE_WAITING ? w : NULL;
}

struct worker *isolate_choose(struct dtss_sched *s, struct task *t, struct worker *best)
{
	enum isolate_rank rank;
	struct worker *w = isolate_rank(best, t) == ISOLATE_IDLE ? best : isolate_pick(s, t, &rank);

	if (!w || !w->live)
		return w ? w : avoid_choose(s, t, best);
	DTSS_ASSERT(!w->isolated);
	w->isolated = t;
	t->tries->empties = 1;
	worker_refresh(s, w);
	return NULL;
}

void isolate_end(struct dtss_sched *s, struct worker *w)
{
	if (!w->isolated)
		return;
	w->isolated = NULL;
	worker_refresh(s, w);
}

void isolate_cancel(struct dtss_sched *s, struct task *t)
{
	for (struct worker *w = s->first_worker; w && t->tries->empties; w = w->next)
		if (w->isolated == t && w->live != t)
			isolate_end(s, w);
	t->tries->empties = 0;
}

/* If the worker has several attempts, all of them have been marked already. */
void isolate_link(const struct dtss_sched *s, struct task *t, struct worker *w)
{
	w->isolated = !w->live && t->lost_count && isolate_ms(s, t) ? t : NULL;
	if (w->live && sched_since(s, RULES_0_5)) {
		task_live(t)->notes |= ATTEMPT_SHARED;
		task_live(w->live)->notes |= ATTEMPT_SHARED;
	}
}

void isolate_unlink(struct dtss_sched *s, const struct task *t, struct worker *w)
{
	if (!w->live)
		w->isolated = NULL;
	s->due_at_once |= s->avoiding && (!w->live || task_live(t)->notes & ATTEMPT_YIELDED) &&
			  sched_since(s, RULES_0_5);
}

uint64_t isolate_due_ns(const struct task *t)
{
	return task_live(t)->worker->isolated == t ? t->tries->phase_ns + isolate_period_ms(t) * NS_PER_MS : DTSS_NEVER;
}

int isolate_yield(struct dtss_sched *s, struct dtss_time now, dtss_task_id id)
{
	struct task *t = task_find(s, id.v);
	struct attempt *a = t ? task_live(t) : NULL;

	if (!a || (a->notes & ATTEMPT_YIELDED && !a->worker->isolated))
		return DTSS_E_STATE;
	a->notes |= ATTEMPT_YIELDED;
	isolate_end(s, a->worker);
	task_arm(s, now, t);
	return 0;
}

int isolate_waive(struct dtss_sched *s, struct dtss_time now, dtss_task_id id)
{
	struct task *t = task_find(s, id.v);

	if (!t || !isolate_waits(s, t))
		return DTSS_E_STATE;
	avoid_expire(s, t);
	task_arm(s, now, t);
	return 0;
}
