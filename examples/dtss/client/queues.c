/* SPDX-License-Identifier: MIT */
#include "dtss/client/queues.h"

#include <stdio.h>
#include "dtss/base/member.h"
#include "dtss/client/again.h"
#include "dtss/output/span.h"

json_t *queues_fetch(const struct cli *cli)
{
	struct call call = { .quiet = 1, .advisory = 1 };
	json_t *by_name = json_object(), *queue;
	size_t i;

	if (call_ask(cli, &call, "GET", "/queues?limit=1000", NULL) == 0)
		json_array_foreach (json_object_get(call.json, "queues"), i, queue)
			(void)json_object_set(by_name, json_string_value(json_object_get(queue, "name")), queue);
	call_fini(&call);
	return by_name;
}

int queue_failing_text(const json_t *queue, char text[QUEUE_FAILING_TEXT_MAX])
{
	const json_int_t ready_ms = task_number(queue, "oldest_ready_ms");
	char age[32] = "";

	if (!json_is_true(json_object_get(queue, "failing")))
		return 0;
	if (ready_ms > 0)
		span_text(ready_ms * (int64_t)NS_PER_MS, age, sizeof age);
	snprintf(text, QUEUE_FAILING_TEXT_MAX, "%s: %lld of the last %lld attempts failed%s%s",
		 task_text(queue, "name"), (long long)task_number(queue, "recent_failures"),
		 (long long)task_number(queue, "recent_attempts"), age[0] ? "; oldest ready task " : "", age);
	return 1;
}
