/* SPDX-License-Identifier: MIT */
#include "core/dispatch/avoid.h"
#include "core/dispatch/decline.h"
#include "core/dispatch/fair.h"
#include "core/dispatch/isolate.h"
#include "core/dispatch/spare.h"
#include "core/worker/health.h"

/*
 * S21: a worker that fails at once is always the least loaded one, so the placement policy would give it the retries too. A
 * retry therefore goes to a worker of the best rank. Ranks follow from the stored attempts, so they survive a failover.
 * A manual retry has no attempts, so it ranks the workers by whether their latest attempt has failed.
 */

/* Agents report the errno values of Linux, wherever the scheduler runs. */
enum { LINUX_ENOSPC = 28, LINUX_EDQUOT = 122, LINUX_ENOKEY = 126 };

static int is_worker_fault(const struct attempt *a)
{
	const int32_t err = a->cause == DTSS_CAUSE_START_FAILED ? attempt_outcome(a, NULL).err : 0;

	return err == LINUX_ENOKEY || err == LINUX_ENOSPC || err == LINUX_EDQUOT;
}

/* A rejection without an error is only an assignment that did not arrive. */
int avoid_is_failure(const struct attempt *a)
{
	if (a->cause == DTSS_CAUSE_EXIT)
		return a->exit_code != 0;
	if (a->cause == DTSS_CAUSE_REJECTED)
		return a->packed_err != 0 && attempt_circumstance(a) != DTSS_CIRCUMSTANCE_PREFETCHED;
	return a->cause >= DTSS_CAUSE_SIGNAL && a->cause <= DTSS_CAUSE_OOM;
}

enum avoid_rank avoid_rank_of(const struct attempt *a)
{
	if (avoid_is_failure(a))
		return a->cause == DTSS_CAUSE_REJECTED || is_worker_fault(a) ? AVOID_UNABLE : AVOID_FAILED;
	return a->cause == DTSS_CAUSE_RELEASED && attempt_circumstance(a) == DTSS_CIRCUMSTANCE_DECLINED ? AVOID_UNABLE :
													  AVOID_UNTRIED;
}

const struct attempt *avoid_last(const struct task *t, const struct intern *worker)
{
	for (uint32_t i = t->attempt_count; i-- > 0;)
		if (t->tries->at[i].worker_name == worker && avoid_rank_of(&t->tries->at[i]) != AVOID_UNTRIED)
			return &t->tries->at[i];
	return NULL;
}

/* A trial should not use up the last attempt of a task, so a paused worker ranks below those in service. */
enum avoid_rank avoid_worker_rank(const struct task *t, const struct worker *w)
{
	const struct attempt *a = avoid_last(t, w->name);
	enum avoid_rank rank = a ? avoid_rank_of(a) : AVOID_UNTRIED;

	if (w->health.failures && avoid_is_manual_retry(t))
		rank = AVOID_FAILED;
	return w->health.pauses && rank < AVOID_PAUSED ? AVOID_PAUSED : rank;
}

/* Returns the best worker with room whose rank is at most that, or NULL. The others are hidden from the pool meanwhile. */
static struct worker *place_within(const struct dtss_sched *s, const struct task *t, enum avoid_rank rank)
{
	struct worker *w, *hidden = NULL;

	while ((w = (struct worker *)pool_best(s->pool, &t->lane->requirement->pool)) != NULL &&
	       (avoid_worker_rank(t, w) > rank || reserve_blocks(w, t))) {
		w->entry.for_task = 0;
		pool_update(s->pool, &w->entry);
		w->next_hidden = hidden;
		hidden = w;
	}
	for (; hidden; hidden = hidden->next_hidden) {
		hidden->entry.for_task = 1;
		pool_update(s->pool, &hidden->entry);
	}
	return w;
}

/*
 * Returns a worker of at most that rank, busy or not. After a restart all workers are suspicious until they reconnect. Agents
 * do that under their old names, but programs often do not.
 */
static const struct worker *find_within(const struct dtss_sched *s, const struct task *t, enum avoid_rank rank)
{
	const uint8_t status = t->lane->requirement->pool.sort == TAKES_COMMAND ? DTSS_WORKER_SUSPICIOUS :
										  DTSS_WORKER_ONLINE;

	for (const struct worker *w = s->first_worker; w; w = w->next)
		if (w->status <= status && health_could_run(w, t) && avoid_worker_rank(t, w) <= rank)
			return w;
	return NULL;
}

int avoid_excuses(const struct dtss_sched *s, const struct task *t)
{
	const struct attempt *at = t->tries->at;
	uint32_t workers = 0;

	if (!is_worker_fault(&at[t->attempt_count - 1]) || !sched_since(s, RULES_0_4))
		return 0;
	for (uint32_t i = 0; i < t->attempt_count; i++)
		workers += is_worker_fault(&at[i]) && avoid_last(t, at[i].worker_name) == &at[i];
	return workers <= AVOID_FAULTS_MAX && find_within(s, t, AVOID_PAUSED) != NULL;
}

struct worker *avoid_choose(const struct dtss_sched *s, const struct task *t, struct worker *best)
{
	struct worker *w = NULL;

	if (!sched_since(s, RULES_0_4))
		return decline_choose(s, t, best);
	for (enum avoid_rank rank = AVOID_UNTRIED; !w && rank < AVOID_UNABLE; rank++)
		w = avoid_worker_rank(t, best) == rank ? best : place_within(s, t, rank);
	return w ? w : decline_choose(s, t, best);
}

/* No worker has a free slot. A retry that cannot get a spare slot either waits like any other task. */
static const struct worker *find_better_than_spare(const struct dtss_sched *s, const struct task *t)
{
	const struct worker *spare = spare_place(s, t);
	const enum avoid_rank rank = spare ? avoid_worker_rank(t, spare) : AVOID_UNTRIED;

	if (rank == AVOID_UNTRIED || (avoid_has_expired(t) && rank != AVOID_PAUSED))
		return NULL;
	return find_within(s, t, rank - 1);
}

const struct worker *avoid_awaited(const struct dtss_sched *s, const struct task *t)
{
	const struct worker *w = NULL;

	DTSS_ASSERT(avoid_applies(s, t) && t->state == DTSS_TASK_READY);
	if (isolate_waits(s, t))
		return isolate_awaited(s, t);
	if (!pool_best(s->pool, &t->lane->requirement->pool))
		return find_better_than_spare(s, t);
	if (avoid_has_expired(t)) {
		const int is_trial = s->paused && !place_within(s, t, AVOID_FAILED) && place_within(s, t, AVOID_PAUSED);

		return is_trial ? find_within(s, t, AVOID_FAILED) : NULL;
	}
	for (enum avoid_rank rank = AVOID_UNTRIED; !w && rank < AVOID_UNABLE && !place_within(s, t, rank); rank++)
		w = find_within(s, t, rank);
	return w;
}
