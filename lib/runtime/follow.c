/* SPDX-License-Identifier: MIT */
#include "runtime/follow.h"
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include "base/units.h"

/* Follows a task through its manual retries, to its result or its cancellation. */

/* A skipped task is retried shortly after its failed dependency. It counts as final after both of these limits. */
#define FOLLOW_REVIVAL_MS 1000
#define FOLLOW_REVIVAL_REREADS 3
#define FOLLOW_PAUSE_MS 10
#define FOLLOW_REFUSALS_MAX 3

void hub_follow_request(const struct hub_follow *follow, struct dtss_request *ret_request)
{
	if (follow->step == HUB_STEP_READ_RESULT) {
		*ret_request =
			(struct dtss_request){ .type = DTSS_REQUEST_LOG_READ, .u.log_read.task.v = follow->task };
		ret_request->u.log_read.chunk.stream = DTSS_LOG_RESULT;
		ret_request->u.log_read.chunk.len = DTSS_RESULT_LEN_MAX;
	} else {
		ret_request->type = follow->step == HUB_STEP_CANCEL ? DTSS_REQUEST_CANCEL : DTSS_REQUEST_GET;
		ret_request->u.task.v = follow->step == HUB_STEP_GET_CULPRIT ? follow->culprit : follow->task;
	}
}

static void follow_keep_result(struct hub_follow *follow, const void *data, size_t len)
{
	follow->result = malloc(len + 1);
	if (follow->result == NULL)
		return;
	if (len > 0)
		memcpy(follow->result, data, len);
	follow->result[len] = '\0';
	follow->result_len = len;
}

int hub_follow_keep(struct hub *h, struct hub_follow *follow, const struct dtss_answer *answer,
		    struct hub_task *ret_task)
{
	struct hub_task culprit;

	if (follow->step == HUB_STEP_READ_RESULT) {
		follow_keep_result(follow, answer->u.log.data, answer->u.log.len);
	} else if (follow->step == HUB_STEP_CONFIRM_NO_RESULT) {
		follow_keep_result(follow, "", 0);
	} else if (follow->step == HUB_STEP_GET_CULPRIT) {
		hub_task_of(h, answer->u.task, 0, &culprit);
		follow->retried_by = culprit.retried_by;
	} else if (follow->step == HUB_STEP_GET) {
		hub_task_of(h, answer->u.task, 0, ret_task);
		follow->state = ret_task->state;
		follow->retried_by = ret_task->retried_by;
		follow->culprit = ret_task->culprit;
	}
	return follow->step == HUB_STEP_GET;
}

static int follow_continue(struct hub_follow *follow, enum hub_step step)
{
	follow->step = step;
	return HUB_CONTINUE;
}

/* The newest retry has been read. */
static int follow_conclude(struct hub_follow *follow)
{
	const int has_ended = dtss_task_state_terminal(follow->state);

	if (follow->goal == HUB_GOAL_CANCEL && (!has_ended || follow->refusals == 0))
		return follow_continue(follow, HUB_STEP_CANCEL);
	if (follow->goal == HUB_GOAL_RESULT && follow->state == DTSS_TASK_SUCCEEDED)
		return follow_continue(follow, HUB_STEP_READ_RESULT);
	return has_ended ? HUB_ENDED : HUB_UNFINISHED;
}

static int follow_may_revive(struct hub_follow *follow)
{
	if (!follow->awaits_revival || follow->state != DTSS_TASK_SKIPPED || follow->culprit == 0)
		return 0;
	if (follow->skips++ == 0)
		follow->skipped_ns = dtss_now().mono_ns;
	return follow->skips <= FOLLOW_REVIVAL_REREADS ||
	       dtss_now().mono_ns - follow->skipped_ns < FOLLOW_REVIVAL_MS * NS_PER_MS;
}

static int follow_after_get(struct hub_follow *follow)
{
	const int is_final = follow->stops_at_success && follow->state == DTSS_TASK_SUCCEEDED;

	if (follow->retried_by != 0 && !is_final) {
		follow->task = follow->retried_by;
		follow->skips = 0;
		follow->refusals = 0;
		return HUB_CONTINUE;
	}
	return follow_may_revive(follow) ? follow_continue(follow, HUB_STEP_GET_CULPRIT) : follow_conclude(follow);
}

int hub_follow_advance(struct hub_follow *follow, int error)
{
	switch (follow->step) {
	case HUB_STEP_GET:
		return error < 0 ? error : follow_after_get(follow);
	case HUB_STEP_GET_CULPRIT: /* If the dependency has been retried, the skipped task's outcome may not be final. */
		follow->step = HUB_STEP_GET;
		return error == 0 && follow->retried_by != 0 ? HUB_CONTINUE_LATER : follow_conclude(follow);
	case HUB_STEP_CANCEL: /* The scheduler cancels only tasks in its memory, so a read has to explain a refusal. */
		if ((error == DTSS_E_NOT_FOUND || error == DTSS_E_STATE) && follow->refusals++ < FOLLOW_REFUSALS_MAX)
			return follow_continue(follow, HUB_STEP_GET);
		return error < 0 ? error : HUB_CANCELLED;
	case HUB_STEP_READ_RESULT: /* The task has no result, unless the task itself was removed a moment ago. */
		if (error == DTSS_E_NOT_FOUND)
			return follow_continue(follow, HUB_STEP_CONFIRM_NO_RESULT);
		break;
	case HUB_STEP_CONFIRM_NO_RESULT:
		break;
	}
	if (error < 0)
		return error;
	return follow->result != NULL ? HUB_ENDED : DTSS_E_NOMEM;
}

int hub_follow_ask(struct hub *h, struct hub_follow *follow, struct hub_ask *ask)
{
	for (;;) {
		int verdict;

		hub_follow_request(follow, &ask->request);
		verdict = hub_follow_advance(follow, hub_ask(h, ask, ask->request.type));
		if (verdict == HUB_CONTINUE_LATER)
			(void)poll(NULL, 0, FOLLOW_PAUSE_MS);
		else if (verdict != HUB_CONTINUE)
			return verdict;
	}
}

static void follow_keep(struct hub_ask *ask, const struct dtss_answer *answer)
{
	struct hub_task task;

	(void)hub_follow_keep(ask->owner, ask->out, answer, &task);
}

int hub_follow_run(struct hub *h, struct hub_follow *follow, char *message)
{
	struct hub_ask ask = { .keep = follow_keep, .owner = h, .out = follow, .message = message };

	return hub_follow_ask(h, follow, &ask);
}

static void follow_keep_read(struct hub_ask *ask, const struct dtss_answer *answer)
{
	struct hub_read *reading = ask->out;

	(void)hub_follow_keep(ask->owner, &reading->follow, answer, &reading->task);
}

void hub_read_results(struct hub *h, struct hub_read *reads, size_t count)
{
	struct hub_ask *asks[HUB_READS_MAX];
	size_t active = count;

	for (size_t i = 0; i < count; i++) {
		reads[i].follow.goal = HUB_GOAL_RESULT;
		reads[i].follow.stops_at_success = 1;
		reads[i].ask = (struct hub_ask){ .keep = follow_keep_read, .owner = h, .out = &reads[i] };
		hub_follow_request(&reads[i].follow, &reads[i].ask.request);
		asks[i] = &reads[i].ask;
	}
	while (active > 0) {
		const size_t asked = active;

		hub_ask_all(h, asks, asked);
		active = 0;
		for (size_t i = 0; i < asked; i++) {
			struct hub_read *reading = asks[i]->out;

			reading->verdict = hub_follow_advance(&reading->follow, reading->ask.result);
			if (reading->verdict == HUB_CONTINUE) {
				hub_follow_request(&reading->follow, &reading->ask.request);
				asks[active++] = &reading->ask;
			}
		}
	}
}

/* A read gets DTSS_E_NOSPC while the scheduler reloads after a write to a full disk. */
int hub_watch_outlasts(int error)
{
	return error == DTSS_E_NOT_LEADER || error == DTSS_E_UNKNOWN || error == DTSS_E_AGAIN || error == DTSS_E_FULL ||
	       error == DTSS_E_NOSPC;
}

int hub_report_update(struct hub_report *last, const struct hub_task *task)
{
	const int is_same = task->done == last->done && task->total == last->total &&
			    strcmp(task->progress, last->message) == 0;

	if (!task->has_progress || is_same)
		return 0;
	last->done = task->done;
	last->total = task->total;
	memcpy(last->message, task->progress, sizeof last->message);
	return 1;
}
