/* SPDX-License-Identifier: MIT */
#include "dtss/tasks/retry_hint.h"

#include "dtss/client/filter.h"
#include "dtss/client/pages.h"

void retry_hint(const struct cli *cli)
{
	struct cli asks = *cli;
	json_int_t id;

	if (filter_set(&asks, "state", "cancelled") != NULL)
		return; /* The user chose the states. */
	(void)filter_set(&asks, "retried", "no");
	id = pages_first_id(&asks);
	if (id > 0)
		say("cancelled tasks, such as task %lld, are not retried by default; add --state cancelled to retry them",
		    (long long)id);
}
