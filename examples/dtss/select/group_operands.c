/* SPDX-License-Identifier: MIT */
#include "dtss/select/group.h"

#include <stdlib.h>
#include <string.h>
#include "dtss/client/again.h"
#include "dtss/client/filter.h"
#include "dtss/client/runs.h"
#include "dtss/client/schedule_path.h"

/* The name of a group in place of a task ID, as in "dtss wait etl-x7k2qm", means the same as --group. */

#define RANGE_IDS_MAX 10000

/* Returns 1 or 0, or -1 if the scheduler is unreachable, which was reported. */
static int exists(const struct cli *cli, const char *path)
{
	struct call call = { .quiet = 1 };
	int found = path && call_ask(cli, &call, "GET", path, NULL) == 0;

	if (path && !found && call.status == 0)
		found = -1;
	call_fini(&call);
	return found;
}

/* A schedule of the same name comes first, for the commands that accept one. */
int group_is_operand(const struct cli *cli, const char *operand)
{
	char path[CALL_PATH_MAX], *schedule;
	int64_t array, index;
	int found;

	if (!operand[strspn(operand, "0123456789")] || option_index(operand, &array, &index) == 0 ||
	    strlen(operand) > DTSS_LABEL_VALUE_LEN_MAX || group_path(path, operand, "") != 0)
		return 0;
	found = exists(cli, path);
	if (found == 0 && runs_path(path, operand, "") == 0) /* The record of a run outlives its group. */
		found = exists(cli, path);
	if (found != 1 || cli->command->flags & COMMAND_CHANGES_TASKS)
		return found;
	schedule = schedule_path(operand, "");
	found = exists(cli, schedule);
	free(schedule);
	return found < 0 ? -1 : !found;
}

static int run_for_group(const struct cli *cli, const char *group)
{
	struct cli one = *cli;

	one.operand_count = 0;
	if (filter_set(&one, "group", group))
		return options_refuse("dtss", "group %s cannot be combined with --group", group);
	return cli->command->run(&one);
}

/* Returns 1 for a range of IDs, such as 100-103. A schedule of that name comes first. */
static int is_range(const struct cli *cli, const char *operand, int64_t *first, int64_t *last)
{
	char from[16], to[16], more, *schedule;
	int found;

	if (sscanf(operand, "%15[0-9]-%15[0-9]%c", from, to, &more) != 2 || from[0] == '0' || to[0] == '0' ||
	    option_number(from, 1, DTSS_TASK_ID_MAX, first) != 0 || option_number(to, 1, DTSS_TASK_ID_MAX, last) != 0)
		return 0;
	schedule = schedule_path(operand, "");
	found = exists(cli, schedule);
	free(schedule);
	return found == 0;
}

/* Runs the command with each range among its first id_count operands replaced by its IDs. */
static int run_for_ids(struct cli *cli, int id_count)
{
	static char ids[RANGE_IDS_MAX][24];
	char **given = cli->operands, **all = calloc((size_t)cli->operand_count + RANGE_IDS_MAX + 1, sizeof *all);
	int count = 0, used = 0, status = CLI_OK;
	int64_t id, last;

	if (!all)
		abort();
	for (int i = 0; i < cli->operand_count && status == CLI_OK; i++) {
		if (i >= id_count || !is_range(cli, given[i], &id, &last))
			all[count++] = given[i];
		else if (last < id || last - id >= RANGE_IDS_MAX - used)
			status = options_refuse(cli->program,
						"invalid range %s: expected ascending IDs, at most %d in total",
						given[i], RANGE_IDS_MAX);
		else
			for (; id <= last; all[count++] = ids[used++])
				snprintf(ids[used], sizeof ids[used], "%lld", (long long)id++);
	}
	cli->operands = all;
	cli->operand_count = count;
	if (status == CLI_OK)
		status = cli->command->run(cli);
	cli->operands = given;
	cli->operand_count = 0;
	free(all);
	return status;
}

int group_run_command(struct cli *cli)
{
	const int takes_groups = cli->command->flags & COMMAND_SELECTS &&
				 !(cli->command->flags & COMMAND_SETS_PRIORITY);
	int count = takes_groups ? cli->operand_count : 0;
	int ids = 0, groups = 0, status = CLI_OK;
	char **names = calloc((size_t)count + 1, sizeof *names);

	if (!names)
		abort();
	for (int i = 0; i < count && status == CLI_OK; i++) {
		int found = group_is_operand(cli, cli->operands[i]);

		status = found < 0 ? CLI_FAILED : CLI_OK;
		if (found > 0)
			names[groups++] = cli->operands[i];
		else
			cli->operands[ids++] = cli->operands[i];
	}
	cli->operand_count -= groups;
	if (cli->command->flags & COMMAND_SETS_PRIORITY)
		ids = cli->operand_count - 1;
	if (status == CLI_OK && (groups == 0 || ids > 0))
		status = ids > 0 ? run_for_ids(cli, ids) : cli->command->run(cli);
	for (int i = 0; i < groups && status != CLI_USAGE; i++) {
		int next = run_for_group(cli, names[i]);

		status = next > status ? next : status;
	}
	free(names);
	return status;
}
