/* SPDX-License-Identifier: MIT */
/* dtss priority. The scheduler checks each task's state and its queue's cap. */
#include "dtss/base/cli.h"

#include <stdio.h>
#include "dtss/client/again.h"
#include "dtss/client/filter.h"
#include "dtss/tasks/many.h"

static int set_each(struct cli *cli, int64_t priority)
{
	json_t *body = json_pack("{s:I}", "priority", (json_int_t)priority);
	struct call call = { .once = 1 };
	int status = CLI_OK;

	for (int i = 0; i < cli->operand_count; i++) {
		const json_int_t id = operand_id(cli, cli->operands[i]);
		char path[64];

		snprintf(path, sizeof path, "/tasks/%lld/priority", (long long)id);
		if (id == 0 || call_post(cli, &call, path, body) != 0)
			status = CLI_FAILED;
		else if (cli->json)
			print_json(call.json);
		else /* If N was forgotten, this shows that the last ID was taken for it. */
			printf("task %s now has priority %lld\n", cli->operands[i], (long long)priority);
	}
	json_decref(body);
	call_fini(&call);
	return status;
}

int command_priority(struct cli *cli)
{
	const char *number = cli->operands[--cli->operand_count];
	int64_t priority;

	if (cli->operand_count == 0 && cli->filter_count == 0 && !cli->all)
		return options_refuse(cli->program, "missing argument: expected ID... N, or a filter and N");
	if (option_number(number, INT32_MIN, INT32_MAX, &priority) != 0)
		return options_refuse(cli->program, "invalid priority \"%.64s\": expected an integer from %d to %d",
				      number, INT32_MIN, INT32_MAX);
	if (filter_check(cli) != CLI_OK)
		return CLI_USAGE;
	if (cli->operand_count == 0)
		return many_set_priority(cli, priority);
	if (cli->dry_run)
		return options_refuse(cli->program, "--dry-run needs a filter or --all in place of task IDs");
	return set_each(cli, priority);
}
