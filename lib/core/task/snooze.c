/* SPDX-License-Identifier: MIT */
#include "core/task/snooze.h"

uint32_t snooze_control(const struct dtss_sched *s, const struct dtss_typed_outcome *o, uint64_t *ret_wait_ns)
{
	uint64_t delay_ms;
	const uint32_t control = outcome_control(o, &delay_ms);
	const enum sched_rules since = control == DTSS_CONTROL_SUSPEND ? RULES_0_10 : RULES_0_3;

	*ret_wait_ns = (delay_ms > 0 ? delay_ms : 1) * NS_PER_MS; /* A record's wait of 0 means that there is none. */
	return sched_since(s, since) ? control : DTSS_CONTROL_NONE;
}

int snooze_was_last(const struct task *t)
{
	const struct attempt *a = t->attempt_count && task_kin(t)->links.snoozes ? &t->tries->at[t->attempt_count - 1] :
										   NULL;

	if (!a || a->cause != DTSS_CAUSE_RELEASED)
		return 0;
	return attempt_circumstance(a) == DTSS_CIRCUMSTANCE_DELAY ||
	       attempt_circumstance(a) == DTSS_CIRCUMSTANCE_CONTINUED ||
	       attempt_circumstance(a) == DTSS_CIRCUMSTANCE_SUSPENDED;
}
