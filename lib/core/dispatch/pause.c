/* SPDX-License-Identifier: MIT */
#include "core/dispatch/pause.h"
#include "core/engine.h"

uint32_t pause_reasons(const struct dtss_sched *s)
{
	const struct value *v = sched_since(s, RULES_0_5) ? value_find(s, PAUSE_VALUE) : NULL;

	return v && v->len > 0 ? v->data[0] & (PAUSE_OPERATOR | PAUSE_RESTORE) : 0;
}

int explain_pause(const struct dtss_sched *s, struct dtss_explanation *e, struct sentence *out)
{
	const uint32_t reasons = pause_reasons(s);

	if (!reasons)
		return 0;
	e->why = DTSS_WHY_PAUSED;
	sentence_add(out,
		     reasons & PAUSE_OPERATOR ?
			     "the scheduler was started with --paused (dtss cluster resume continues it)" :
			     "the store was restored, so the scheduler waits until its workers have reported and "
			     "have stopped their earlier tasks; for each offline worker that will not return, run: "
			     "dtss workers forget WORKER");
	return 1;
}
