/* SPDX-License-Identifier: MIT */
#include "dtss/schedule/retry_hint.h"

#include "dtss/client/pages.h"
#include "dtss/tasks/filter.h"
#include "dtss/tasks/view.h"

static int take_first(void *ctx, json_t *task)
{
	*(json_int_t *)ctx = task_number(task, "id");
	return 1;
}

void retry_hint(const struct cli *cli)
{
	struct cli asks = *cli;
	json_int_t id = 0;

	if (filter_set(&asks, "state", "cancelled") != NULL)
		return; /* The user chose the states. */
	asks.advisory = 1;
	(void)filter_set(&asks, "retried", "no");
	if (pages_each(&asks, PAGES_OLDEST, take_first, &id) == 0 && id > 0)
		say("cancelled tasks, such as task %lld, are not retried by default; add --state cancelled to retry them",
		    (long long)id);
}
