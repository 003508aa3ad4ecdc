/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include "runtime/impl.h"

/* The attempts of a task. */

struct attempt_history {
	struct hub_attempt *attempts;
	uint64_t *count;
};

/* A released attempt and a snoozed one did not fail: the task runs again, and they do not count. */
static int history_failed(const struct dtss_attempt_view *attempt)
{
	const struct dtss_outcome *outcome = &attempt->outcome;

	if (attempt->state != DTSS_ATTEMPT_ENDED || outcome->cause == DTSS_CAUSE_RELEASED ||
	    outcome->cause == DTSS_CAUSE_REJECTED || dtss_outcome_control(outcome, NULL) == DTSS_CONTROL_SNOOZE)
		return 0;
	return outcome->cause != DTSS_CAUSE_EXIT || outcome->exit_code != 0;
}

static int history_declined(const struct dtss_attempt_view *attempt)
{
	struct dtss_typed_outcome outcome = { .size = sizeof outcome };

	dtss_outcome_unpack(&attempt->outcome, &outcome, NULL);
	return attempt->state == DTSS_ATTEMPT_ENDED && outcome.circumstance == DTSS_CIRCUMSTANCE_DECLINED;
}

static void history_keep_attempts(struct hub_ask *ask, const struct dtss_answer *answer)
{
	const struct dtss_task_view *view = answer->u.task;
	const struct attempt_history *history = ask->out;

	for (size_t i = 0; i < view->attempt_count && i < *history->count; i++) {
		const struct dtss_attempt_view *from = &view->attempts[i];
		const char *detail = dtss_outcome_image(&from->outcome, NULL);
		struct hub_attempt *to = &history->attempts[i];

		to->number = from->attempt;
		to->cause = from->state == DTSS_ATTEMPT_ENDED ? from->outcome.cause : DTSS_CAUSE_NONE;
		to->failed = (uint32_t)history_failed(from);
		to->declined = (uint32_t)history_declined(from);
		to->started_ns = from->started_ns != 0 ? from->started_ns : from->granted_ns;
		snprintf(to->worker, sizeof to->worker, "%s", from->worker != NULL ? from->worker : "");
		snprintf(to->detail, sizeof to->detail, "%s", detail != NULL ? detail : "");
	}
	*history->count = view->attempt_count;
}

int hub_attempts(struct hub *h, uint64_t task, struct hub_attempt *ret_attempts, uint64_t *count)
{
	struct attempt_history history = { ret_attempts, count };
	struct hub_ask ask = { .keep = history_keep_attempts, .out = &history };

	ask.request.u.task.v = task;
	return hub_ask(h, &ask, DTSS_REQUEST_GET);
}
