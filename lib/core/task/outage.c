/* SPDX-License-Identifier: MIT */
#include "core/task/outage.h"

/* Counts the consecutive transient attempts at the end of the first count attempts. */
static uint32_t outage_streak(const struct task *t, uint32_t count)
{
	uint32_t first = count;

	while (first > 0 && t->tries->at[first - 1].cause == DTSS_CAUSE_RELEASED &&
	       outcome_is_outage(attempt_circumstance(&t->tries->at[first - 1])))
		first--;
	return count - first;
}

/* The delay grows with the square, so a task resumes soon after a short outage, and a day takes only 326 attempts. */
static uint64_t outage_delay_ms(uint64_t streak)
{
	const uint64_t delay_ms = streak * streak * DTSS_BACKOFF_FREE_MS;

	return delay_ms < DTSS_BACKOFF_MS_MAX_DEFAULT ? delay_ms : DTSS_BACKOFF_MS_MAX_DEFAULT;
}

int outage_was_last(const struct task *t)
{
	return outage_streak(t, t->attempt_count) > 0;
}

uint64_t outage_backoff_ns(const struct dtss_sched *s, const struct task *t)
{
	const uint64_t delay_ms = outage_delay_ms(outage_streak(t, t->attempt_count));
	const struct dtss_retry fixed = { .backoff_ms_min = delay_ms, .backoff_ms_max = delay_ms };

	DTSS_ASSERT(delay_ms > 0);
	return backoff_ns(s->cfg.seed, t->ready.id, t->attempt_count, &fixed, 1); /* for its jitter */
}

/* The bound adds up the delays instead of reading a clock, so neither downtime nor a wrong clock shortens the wait. */
void outage_limit(const struct dtss_sched *s, const struct task *t, struct dtss_typed_outcome *o)
{
	uint64_t waited_ms = 0;

	if (o->cause != DTSS_CAUSE_RELEASED || !outcome_is_outage(o->circumstance) || !sched_since(s, RULES_0_5))
		return;
	for (uint32_t n = outage_streak(t, t->attempt_count - 1); n > 0; n--)
		waited_ms += outage_delay_ms(n);
	if (waited_ms < DTSS_OUTAGE_MS_MAX && t->attempt_count < DTSS_ATTEMPTS_MAX)
		return;
	o->cause = DTSS_CAUSE_START_FAILED;
	o->circumstance = DTSS_CIRCUMSTANCE_PERMANENT;
	o->exit_code = 0;
	o->signal = 0;
}
