/* SPDX-License-Identifier: MIT */
#include "dtss/client/queues.h"

#include "dtss/client/again.h"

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
