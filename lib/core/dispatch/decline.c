/* SPDX-License-Identifier: MIT */
#include "core/dispatch/decline.h"
#include "base/hash.h"
#include "core/dispatch/avoid.h"
#include "core/dispatch/fair.h"
#include "core/worker/capable.h"
#include "core/worker/health.h"

/*
 * S21, L4: a worker that declines tasks is usually idle, so the placement policy would choose it again and again. A declined
 * task therefore has one of two states:
 *
 *   - It has an alternative: an online worker could run it and has not declined it, and the limits in decline.h have not been
 *     reached. The task keeps its place in line, and waits for such a worker even if that one is busy.
 *   - It has none. The task goes to the back of the line, so that a backlog of such tasks cannot starve the others. It is then
 *     offered to the worker that declined it longest ago.
 *
 * compat 0.9: an assignment tells its worker which of the two would follow. That release's Python and Go workers run a task
 * with an unknown field if it has no alternative.
 *
 * A task with a start deadline must not expire beside a worker that could have run it. Only a free worker is its alternative,
 * and it waits for a busy one only after a worker that was told of no alternative has declined it a second time.
 */
static int is_declined(const struct attempt *a)
{
	return a->state == DTSS_ATTEMPT_ENDED && a->cause == DTSS_CAUSE_RELEASED &&
	       attempt_circumstance(a) == DTSS_CIRCUMSTANCE_DECLINED;
}

int decline_was_last(const struct task *t)
{
	return t->attempt_count > 0 && is_declined(&t->tries->at[t->attempt_count - 1]);
}

int decline_any(const struct task *t)
{
	for (uint32_t i = 0; i < t->attempt_count; i++)
		if (is_declined(&t->tries->at[i]))
			return 1;
	return 0;
}

int decline_only(const struct task *t)
{
	for (uint32_t i = 0; i < t->attempt_count; i++)
		if (!is_declined(&t->tries->at[i]))
			return 0;
	return t->attempt_count > 0 && task_kin(t)->links.snoozes == 0; /* The next attempt may overwrite a snooze. */
}

static uint32_t last_declined_by(const struct task *t, const struct intern *worker)
{
	uint32_t number = t->attempt_count;

	while (number > 0 &&
	       !(t->tries->at[number - 1].worker_name == worker && is_declined(&t->tries->at[number - 1])))
		number--;
	return number;
}

/* Returns 1 if every attempt of t was declined, by a worker that has declined the other task too. */
static int has_only_declines_of(const struct task *t, const struct task *other)
{
	for (uint32_t i = 0; i < t->attempt_count; i++)
		if (!is_declined(&t->tries->at[i]) || !last_declined_by(other, t->tries->at[i].worker_name))
			return 0;
	return 1;
}

int decline_by_same_workers(const struct task *a, const struct task *b)
{
	return has_only_declines_of(a, b) && has_only_declines_of(b, a);
}

/* Returns the rest of the wait at that time, judging by the declines in a row that end with attempt number last. */
static uint64_t wait_left_ms(const struct task *t, uint32_t last, int64_t wall_ns)
{
	const struct attempt *at = t->tries->at;
	uint32_t first = last;
	uint64_t waited_ms = 0;

	while (first > 0 && is_declined(&at[first - 1]))
		first--;
	if (first < last && wall_ns > at[first].ended_ns)
		waited_ms = ((uint64_t)wall_ns - (uint64_t)at[first].ended_ns) / NS_PER_MS;
	return last - first < DECLINE_WAIT_COUNT && waited_ms < DECLINE_WAIT_MS ? DECLINE_WAIT_MS - waited_ms : 0;
}

static int is_urgent(const struct dtss_sched *s, const struct task *t)
{
	return t->deadline_ns != DTSS_NEVER && sched_since(s, RULES_0_8);
}

/* Returns 1 if the worker of the task's last attempt has declined an earlier one. */
static int is_second_offer(const struct task *t)
{
	const struct attempt *last = &t->tries->at[t->attempt_count - 1];

	for (const struct attempt *a = t->tries->at; a < last; a++)
		if (a->worker_name == last->worker_name && is_declined(a))
			return 1;
	return 0;
}

static int is_free_for(const struct worker *w, const struct task *t)
{
	return pool_fits(&w->entry, &t->lane->requirement->pool) && !reserve_blocks(w, t);
}

static int is_alternative(const struct worker *w, const struct task *t, int must_be_free)
{
	return w->status == DTSS_WORKER_ONLINE && health_could_run(w, t) && avoid_worker_rank(t, w) < AVOID_UNABLE &&
	       (!must_be_free || is_free_for(w, t));
}

/* Returns 1 if the task could go to a worker other than that one, which may be NULL. */
static int has_other_worker(const struct dtss_sched *s, const struct task *t, const struct worker *except,
			    int must_be_free)
{
	for (const struct worker *w = capable_next(s, t, NULL); w; w = capable_next(s, t, w))
		if (w != except && is_alternative(w, t, must_be_free))
			return 1;
#ifdef DTSS_POOL_STRAINED
	for (const struct worker *w = s->first_worker; w; w = w->next)
		DTSS_ASSERT(w == except || !is_alternative(w, t, must_be_free));
#endif
	return 0;
}

uint64_t decline_wait_ms(const struct dtss_sched *s, struct dtss_time now, const struct task *t)
{
	if (!sched_since(s, RULES_0_7) || !decline_any(t) || (is_urgent(s, t) && !is_second_offer(t)))
		return 0;
	return wait_left_ms(t, t->attempt_count, now.wall_ns);
}

int decline_goes_to_back(const struct dtss_sched *s, struct dtss_time now, const struct task *t)
{
	if (!sched_since(s, RULES_0_7) || !decline_was_last(t))
		return 0;
	return wait_left_ms(t, t->attempt_count, now.wall_ns) == 0 || !has_other_worker(s, t, NULL, 0);
}

/* Only a handler can make use of the flag, so a command does not pay for the search. */
int decline_has_alternative(const struct dtss_sched *s, const struct task *t)
{
	const struct attempt *a = task_live(t);

	if (!sched_since(s, RULES_0_7) || !a->worker->has_release_7 || t->lane->requirement->pool.sort == TAKES_COMMAND)
		return 0;
	if (wait_left_ms(t, t->attempt_count - 1, a->granted_ns) == 0 || (is_urgent(s, t) && is_second_offer(t)))
		return 0;
	return has_other_worker(s, t, a->worker, is_urgent(s, t));
}

/*
 * The delay grows linearly, so that the limit on attempts lasts for about ten hours. The jitter spreads a backlog over
 * time, so that a worker with the handler soon gets another task whenever it has a free slot.
 */
uint64_t decline_backoff_ns(const struct task *t)
{
	uint64_t half_ms = (uint64_t)t->attempt_count * DTSS_BACKOFF_FREE_MS / 2;

	DTSS_ASSERT(t->attempt_count > 0);
	return (half_ms + hash_word(t->ready.id * DTSS_ATTEMPTS_MAX + t->attempt_count) % half_ms) * NS_PER_MS;
}

uint32_t decline_last_by(const struct task *t, const struct worker *w)
{
	return last_declined_by(t, w->name);
}

struct worker *decline_choose(const struct dtss_sched *s, const struct task *t, struct worker *best)
{
	uint32_t slot, oldest = decline_last_by(t, best);

	for (slot = 0; oldest > 0 && slot < pool_slots(s->pool); slot++) {
		struct pool_entry *e = pool_at(s->pool, slot);
		uint32_t declined;

		if (e == NULL || !pool_fits(e, &t->lane->requirement->pool) || reserve_blocks((struct worker *)e, t))
			continue;
		declined = decline_last_by(t, (struct worker *)e);
		if (declined < oldest) {
			oldest = declined;
			best = (struct worker *)e;
		}
	}
	return best;
}
