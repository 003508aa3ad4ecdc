/* SPDX-License-Identifier: MIT */
#include "dtss/client/key.h"

#include <stdint.h>
#include <stdio.h>
#include <sys/random.h>
#include <unistd.h>
#include "dtss/base/member.h"
#include "dtss/client/again.h"

int task_new_key(char key[TASK_KEY_LEN])
{
	uint64_t noise[2];

	if (getentropy(noise, sizeof noise) != 0)
		return -1;
	snprintf(key, TASK_KEY_LEN, "dtss-%016llx%016llx", (unsigned long long)noise[0], (unsigned long long)noise[1]);
	return 0;
}

/*
 * Tasks are kept longer than their keys. The scheduler refuses two different tasks with one key, and names the first of them
 * only if it remembers that key, so the probe finds that out and never submits anything.
 */
static enum key_state probe_key(const struct cli *cli, const char *key, json_t *queue)
{
	json_t *probe = json_pack("[{s:s, s:O*, s:[s]}, {s:s, s:O*, s:[s]}]", "key", key, "queue", queue, "argv",
				  "probe 1", "key", key, "queue", queue, "argv", "probe 2");
	struct call call = { .quiet = 1, .advisory = 1 };
	enum key_state state = KEY_UNUSED;
	const char *member = "";

	if (call_post(cli, &call, "/tasks", probe) != 0 && call.status == 409)
		state = call_rejected_task(&call, &member) == 1 ? KEY_EXPIRED : KEY_REMEMBERED;
	call_fini(&call);
	json_decref(probe);
	return state;
}

enum key_state key_look_up(const struct cli *cli, const char *key, long long *ret_id)
{
	char *escaped = curl_easy_escape(NULL, key, 0), path[CALL_PATH_MAX];
	struct call call = { .quiet = 1, .advisory = 1 };
	enum key_state state = KEY_UNUSED;
	const json_t *task;

	snprintf(path, sizeof path, "/tasks?limit=1&order=newest&key=%s", escaped ? escaped : "");
	(void)call_round(cli, &call, "GET", path, CALL_JSON, NULL);
	task = json_array_get(json_object_get(call.json, "tasks"), 0);
	*ret_id = task_number(task, "id");
	if (*ret_id > 0)
		state = probe_key(cli, key, json_object_get(task, "queue"));
	call_fini(&call);
	curl_free(escaped);
	return state;
}
