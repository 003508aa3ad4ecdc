/* SPDX-License-Identifier: MIT */
#include "runtime/job.h"

/* Reads the results of the tasks that a running job depends on. */

int hub_newest_success(struct hub *h, uint64_t task, struct hub_task *ret_task)
{
	int rc = hub_task(h, task, ret_task);
	struct hub_task later;

	if (rc < 0)
		return rc;
	later = *ret_task;
	while (later.retried_by != 0 && (rc = hub_task(h, later.retried_by, &later)) == 0)
		if (later.state == DTSS_TASK_SUCCEEDED || ret_task->state != DTSS_TASK_SUCCEEDED)
			*ret_task = later;
	return rc == DTSS_E_NOT_FOUND ? 0 : rc; /* A retry may have been removed. */
}

int hub_optional_result(struct hub *h, uint64_t task, char **ret_result, size_t *ret_len)
{
	struct hub_follow follow = { .task = task, .goal = HUB_GOAL_RESULT, .step = HUB_STEP_READ_RESULT };
	const int rc = hub_follow_run(h, &follow, NULL);

	*ret_result = follow.result;
	*ret_len = follow.result_len;
	return rc < 0 ? rc : 0;
}
