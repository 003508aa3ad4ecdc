/* SPDX-License-Identifier: MIT */
#include "codec/control.h"
#include <dtss/error.h>
#include "base/permanent.h"

static int32_t control_delay(uint64_t ms)
{
	return CONTROL_DELAYED | (int32_t)(ms < CONTROL_SECONDS ? ms : CONTROL_SECONDS | (ms + 999) / 1000);
}

int dtss_outcome_set_control(struct dtss_outcome *outcome, uint32_t control, uint64_t delay_ms)
{
	if (control < DTSS_CONTROL_FATAL || control > DTSS_CONTROL_SNOOZE ||
	    (control == DTSS_CONTROL_FATAL && delay_ms != 0))
		return DTSS_E_INVALID;
	if (delay_ms > DTSS_DURATION_MS_MAX)
		return DTSS_E_TOO_BIG;
	outcome->signal = 0;
	outcome->err = control == DTSS_CONTROL_FATAL ? OUTCOME_PERMANENT : control_delay(delay_ms);
	outcome->cause = control == DTSS_CONTROL_SNOOZE ? DTSS_CAUSE_RELEASED : DTSS_CAUSE_EXIT;
	if (control == DTSS_CONTROL_SNOOZE)
		outcome->exit_code = 0;
	else if (outcome->exit_code == 0)
		outcome->exit_code = 1;
	return 0;
}

uint32_t dtss_outcome_control(const struct dtss_outcome *outcome, uint64_t *ret_delay_ms)
{
	const int failed = outcome->cause == DTSS_CAUSE_EXIT && outcome->exit_code != 0;
	uint64_t ms;

	if (ret_delay_ms != NULL)
		*ret_delay_ms = 0;
	if (outcome->err == OUTCOME_PERMANENT && failed)
		return DTSS_CONTROL_FATAL;
	if (outcome->err < CONTROL_DELAYED || (!failed && outcome->cause != DTSS_CAUSE_RELEASED))
		return DTSS_CONTROL_NONE;
	ms = (uint64_t)(outcome->err & (CONTROL_SECONDS - 1)) * (outcome->err & CONTROL_SECONDS ? 1000 : 1);
	if (ret_delay_ms != NULL)
		*ret_delay_ms = ms < DTSS_DURATION_MS_MAX ? ms : DTSS_DURATION_MS_MAX;
	return failed ? DTSS_CONTROL_RETRY : DTSS_CONTROL_SNOOZE;
}

int control_is_replaceable(uint32_t cause, int32_t err)
{
	return cause == DTSS_CAUSE_RELEASED && err >= CONTROL_DELAYED && !(err & CONTROL_STORED);
}
