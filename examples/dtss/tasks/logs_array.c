/* SPDX-License-Identifier: MIT */
#include "dtss/tasks/logs_array.h"

#include <stdio.h>
#include <stdlib.h>
#include "dtss/base/task_set.h"
#include "dtss/client/again.h"
#include "dtss/client/filter.h"
#include "dtss/client/pages.h"
#include "dtss/follow/merge.h"
#include "dtss/view/flow.h"
#include "dtss/view/view.h"

struct selection {
	struct cli *cli;
	struct task_set tasks; /* in the order in which they were found */
	json_t *seen;          /* their IDs, as keys */
	size_t started;        /* so many of them have been handed out */
	int listed;            /* the first listing is complete */
	int has_array;
	int growing; /* an array was unfinished at the last listing */
	int failed;
	uint64_t next_ms; /* time of the next listing */
};

static int select_task(void *ctx, json_t *task)
{
	struct selection *s = ctx;
	char key[24];

	if (task_is_array(task)) {
		s->has_array = 1;
		s->growing |= !task_is_final(task);
		return 0;
	}
	snprintf(key, sizeof key, "%lld", (long long)task_number(task, "id"));
	if (json_object_get(s->seen, key) || (s->listed && task_number(task, "array_of") <= 0))
		return 0;
	if (json_object_set_new(s->seen, key, json_true()) != 0)
		abort();
	task_set_add(&s->tasks, task_number(task, "id"), 0);
	return 0;
}

/* The filter --array selects the indices alone, so this looks at the array itself, or at its latest retry. */
static int select_array(struct selection *s, json_int_t id)
{
	struct call call = { .reached = s->listed };
	int rc;

	do {
		rc = call_persist_task(s->cli, &call, id);
		id = task_number(call.json, "retried_by");
	} while (rc == 0 && id > 0);
	if (rc == 0 && task_is_array(call.json))
		(void)select_task(s, call.json);
	call_fini(&call);
	return rc;
}

/* An array is seen before its indices, so the listing that finds it finished also finds its last index. */
static void select_more(struct selection *s)
{
	const char *array = filter_value(s->cli, "array");
	uint64_t begin_ms = clock_ms();
	int64_t id;

	s->growing = 0;
	s->failed = (array && option_number(array, 1, DTSS_TASK_ID_MAX, &id) == 0 && select_array(s, id) != 0) ||
		    pages_each(s->cli, PAGES_OLDEST, select_task, s) != 0;
	s->listed = 1;
	s->next_ms = clock_ms() + (clock_ms() - begin_ms) * WAIT_COST + MERGE_ASK_MS;
}

static json_int_t next_task(void *ctx)
{
	struct selection *s = ctx;

	if (s->started == s->tasks.count && s->growing && !s->failed && clock_ms() >= s->next_ms)
		select_more(s);
	if (s->started < s->tasks.count)
		return s->tasks.tasks[s->started++].id;
	return s->growing && !s->failed ? MERGE_LATER : MERGE_END;
}

int logs_follow_arrays(struct cli *cli, int (*follow)(struct cli *cli, json_int_t id), int *ret_status)
{
	struct selection s = { .cli = cli, .seen = json_object() };

	filter_retried(cli);
	select_more(&s);
	if (s.has_array && !s.failed)
		*ret_status = merge_from(cli, follow, next_task, &s);
	if (s.failed)
		*ret_status = CLI_FAILED;
	task_set_fini(&s.tasks);
	json_decref(s.seen);
	return s.has_array || s.failed;
}
