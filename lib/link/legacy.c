/* SPDX-License-Identifier: MIT */
#include "link/legacy.h"
#include <string.h>
#include <dtss/error.h>

uint32_t link_legacy_reason(const struct dtss_answer *answer)
{
	static const struct {
		const char *start;
		uint32_t reason;
	} all[] = {
		{ "fewer unfinished tasks", DTSS_REASON_TOO_MANY_TASKS },
		{ "fewer tasks at once than may be unfinished", DTSS_REASON_TOO_MANY_TASKS },
		{ "fewer tasks at once than may wait in the queue", DTSS_REASON_TOO_MANY_WAITING },
		{ "fewer waiting tasks in the queue", DTSS_REASON_TOO_MANY_WAITING },
		{ "fewer queues in use", DTSS_REASON_TOO_MANY_QUEUES },
		{ "at most as many tasks at once as the queue's max_waiting", DTSS_REASON_QUEUE_FULL },
		{ "fewer waiting tasks than the queue's max_waiting", DTSS_REASON_QUEUE_FULL },
		{ "a task that has ended", DTSS_REASON_TASK_UNFINISHED },
		{ "a task that has not ended", DTSS_REASON_TASK_FINISHED },
		{ "a task that has not succeeded", DTSS_REASON_TASK_SUCCEEDED },
		{ "a store below its size limit", DTSS_REASON_STORE_FULL },
		{ "fewer registered workers", DTSS_REASON_TOO_MANY_WORKERS },
		{ "a queue in the task's cell ", DTSS_REASON_QUEUE_MOVED },
		{ "release 0.4 in cell ", DTSS_REASON_CELL_OUTDATED },
	};
	const struct dtss_problem *p = &answer->problem;

	if (answer->result >= 0 || p->field == NULL || p->expected == NULL)
		return DTSS_REASON_NONE;
	if ((answer->result == DTSS_E_NOT_LEADER || answer->result == DTSS_E_UNKNOWN) &&
	    strcmp(p->field, DTSS_CELL_FIELD) == 0 && strncmp(p->expected, "cell ", strlen("cell ")) == 0)
		return DTSS_REASON_CELL_UNAVAILABLE;
	for (size_t i = 0; i < sizeof all / sizeof all[0]; i++)
		if (strncmp(p->expected, all[i].start, strlen(all[i].start)) == 0)
			return all[i].reason;
	return DTSS_REASON_NONE;
}

uint32_t link_legacy_dial_reason(const char *message)
{
	if (strstr(message, "the cell secret was replaced") != NULL)
		return DTSS_REASON_CELL_SECRET_REPLACED;
	return strstr(message, "this task cannot use the scheduler") != NULL ? DTSS_REASON_INVALID_OWNER :
									       DTSS_REASON_NONE;
}
