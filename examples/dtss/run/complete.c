/* SPDX-License-Identifier: MIT */
#include "dtss/run/complete.h"

#include "dtss/client/key.h"
#include "dtss/files/files.h"
#include "dtss/run/each.h"
#include "dtss/run/mistakes.h"
#include "dtss/spec/affinity.h"
#include "dtss/spec/needs.h"

static int task_give_key(json_t *task)
{
	char key[TASK_KEY_LEN];

	if (json_object_get(task, "key"))
		return 0;
	return task_new_key(key) == 0 ? json_object_set_new(task, "key", json_string(key)) : -1;
}

int task_take_command(struct cli *cli, char **words, int count)
{
	json_t *argv = json_array();

	for (int i = 0; i < count; i++) {
		if (json_array_append_new(argv, json_string(words[i])) != 0) {
			say("argument %d of the command is not valid UTF-8", i + 1);
			json_decref(argv);
			return -1;
		}
	}
	return json_object_set_new(cli->task, "argv", argv) == 0 ? mistakes_check(cli, words, count) : out_of_memory();
}

int task_complete(struct cli *cli, char **ret_body)
{
	needs_note(cli->task);
	if (needs_check_memory(cli->task) != 0 || (!cli->dry_run && needs_refuse(cli) != 0))
		return -1;
	if (cli->operand_count > 0 &&
	    (task_take_command(cli, cli->operands, cli->operand_count) != 0 || each_complete(cli->task) != 0))
		return -1;
	if (mistakes_check_programs(cli->task, cli->task, 0) != 0 ||
	    (!cli->dry_run && affinity_request(cli, cli->task) != 0) ||
	    uploads_resolve(cli, cli->task, NULL, cli->dry_run ? UPLOADS_CHECK : UPLOADS_SEND) != 0)
		return -1;
	if (task_give_key(cli->task) == 0)
		*ret_body = json_dumps(cli->task, JSON_COMPACT);
	return *ret_body ? 0 : out_of_memory();
}
