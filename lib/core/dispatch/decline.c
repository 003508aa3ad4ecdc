/* SPDX-License-Identifier: MIT */
#include "core/dispatch/decline.h"
#include "base/hash.h"
#include "core/dispatch/fair.h"

/*
 * A worker that declines tasks is usually idle, so the placement policy would choose it again and again. A declined task
 * therefore goes to a worker that has not declined it, or else to the one that declined it longest ago. That also holds
 * after a snooze or a retry.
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
	uint32_t number = t->attempt_count;

	while (number > 0 &&
	       !(t->tries->at[number - 1].worker_name == w->name && is_declined(&t->tries->at[number - 1])))
		number--;
	return number;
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
