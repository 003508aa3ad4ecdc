/* SPDX-License-Identifier: MIT */
#include "dtss-agent/attempt/attempt_flow.h"

#include <errno.h>
#include "common/flow/condition.h"
#include "common/flow/withheld.h"
#include "dtss-agent/attempt/attempt.h"

static int is_crashed_condition(const struct attempt *a)
{
	char line[LAST_LINE_LOOK + 1];
	int is_redrawn;

	if (!a->files.is_condition || a->outcome.exit_code != 1 ||
	    a->warnings.allow & DTSS_WARNING_BIT(DTSS_WARNING_CONDITION_ERROR))
		return 0;
	is_redrawn = stream_last_line(&a->streams[1], line, sizeof line);
	return condition_has_crashed(line, is_redrawn);
}

/* With an errno, the scheduler takes the status neither for a false condition nor for a sensor that must check again. */
void attempt_check_flow(struct attempt *a)
{
	if (a->outcome.cause != DTSS_CAUSE_EXIT || a->interrupted)
		return;
	if (a->heritage.incomplete && withheld_was_used(a->heritage.place)) {
		attempt_remark(a, "the command used $DTSS_RESULTS, but " HERITAGE_INCOMPLETE_TEXT,
			       (unsigned long long)a->heritage.incomplete);
		a->outcome.exit_code = a->outcome.exit_code ? a->outcome.exit_code : EXIT_RESULT_REFUSED;
		a->outcome.err = ENOENT;
	} else if (is_crashed_condition(a)) {
		attempt_remark(a, CONDITION_ERROR_TEXT);
		a->outcome.err = EINVAL;
	}
}
