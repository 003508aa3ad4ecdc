/* SPDX-License-Identifier: MIT */
#include "dtss/view/deadlock.h"

#include <stdio.h>
#include <stdlib.h>
#include "dtss/client/again.h"

int deadlock_check(const struct cli *cli, json_int_t awaited)
{
	static int unlimited; /* No limit applies to this task, so further checks are not needed. */
	const char *id = getenv("DTSS_TASK"), *fence = getenv("DTSS_FENCE"), *conflict = NULL;
	struct call call = { .quiet = 1 };
	char path[128];

	if (unlimited || !id || !fence)
		return 0;
	snprintf(path, sizeof path, "/tasks/%lld/wait-check?waiter=%lld&fence=%lld", (long long)awaited,
		 strtoll(id, NULL, 10), strtoll(fence, NULL, 10));
	if (call_persist(cli, &call, "GET", path, NULL) == 0)
		conflict = json_string_value(json_object_get(call.json, "conflict"));
	unlimited = !json_is_true(json_object_get(call.json, "limited"));
	if (conflict)
		say("%s", conflict);
	call_fini(&call);
	return conflict ? -1 : 0;
}
