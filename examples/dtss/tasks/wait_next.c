/* SPDX-License-Identifier: MIT */
#include "dtss/tasks/wait.h"

#include <string.h>
#include "dtss/client/again.h"
#include "dtss/select/group.h"
#include "dtss/view/flow.h"
#include "dtss/view/view.h"

/* The scheduler does not reconsider a skip whose cause is a success, as under a notok condition. */
static int failure_was_retried(const struct cli *cli, json_int_t id)
{
	struct call call = { .quiet = 1, .reached = 1 };
	int retried;

	retried = call_persist_task(cli, &call, id) == 0 && task_number(call.json, "retried_by") > 0 &&
		  strcmp(task_text(call.json, "state"), "succeeded") != 0;
	call_fini(&call);
	return retried;
}

/*
 * The scheduler answers a retry first, and then retries what was skipped because of that task:
 *
 *	A failed ◄── culprit ── B skipped      A was retried, and B was not yet: B will be
 */
json_int_t wait_next(const struct cli *cli, const json_t *task)
{
	json_int_t next = task_number(task, "retried_by"), culprit = task_number(task, "culprit");
	const char *state = task_text(task, "state");

	if (strcmp(state, "succeeded") == 0)
		return 0;
	if (next > 0)
		return next;
	return strcmp(state, "skipped") == 0 && culprit > 0 && failure_was_retried(cli, culprit) ? WAIT_NEXT_SOON : 0;
}

int wait_as_meant(const struct cli *cli, const json_t *task, struct wait_meant *last)
{
	json_int_t culprit = task_number(task, "culprit");
	struct call call = { .quiet = 1, .reached = 1 };

	if (strcmp(task_substitute(task), "dropped") == 0 || task_is_left_out(task))
		return 1;
	if (strcmp(task_text(task, "state"), "skipped") != 0 || culprit <= 0)
		return group_is_unused_handler(task);
	if (last->culprit == culprit)
		return last->meant;
	last->culprit = culprit;
	last->meant = call_persist_task(cli, &call, culprit) == 0 &&
		      (strcmp(task_text(call.json, "state"), "succeeded") == 0 || group_is_unused_handler(call.json));
	call_fini(&call);
	return last->meant;
}
