/* SPDX-License-Identifier: MIT */
#include "core/engine.h"

/*
 * S29: the time in which the judge himself stood still is nobody else's silence.
 *
 *      worker   beats   beats   beats   beats   beats ...        all the time
 *      engine   hears   ────────── stopped ──────────   hears    as if it had been that much shorter
 */
static uint64_t standstill_later(uint64_t from_ns, uint64_t ns, uint64_t now_ns)
{
	DTSS_ASSERT(from_ns <= now_ns);
	return now_ns - from_ns > ns ? from_ns + ns : now_ns;
}

/* The timers stay: whoever fires looks when it would really be due. */
int dtss_sched_standstill(struct dtss_sched *s, struct dtss_time now, uint64_t ns)
{
	struct worker *w;
	struct task *t;

	DTSS_ASSERT(s->worker_count == s->workers.count);
	if (!s->epoch)
		return DTSS_E_NOT_LEADER;
	s->answer_seq = DTSS_NEVER;
	for (w = s->first_worker; w; w = w->next) {
		w->last_seen_ns = standstill_later(w->last_seen_ns, ns, now.mono_ns);
		for (t = w->live; t; t = t->tries->next_live) {
			t->tries->renewed_ns = standstill_later(t->tries->renewed_ns, ns, now.mono_ns);
			t->tries->phase_ns = standstill_later(t->tries->phase_ns, ns, now.mono_ns);
			t->tries->report_ns = DTSS_NEVER;
		}
	}
	return 0;
}
