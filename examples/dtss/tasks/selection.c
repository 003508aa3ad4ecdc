/* SPDX-License-Identifier: MIT */
#include "dtss/client/filter.h"

#include <stdlib.h>
#include "dtss/client/pages.h"
#include "dtss/select/group.h"
#include "dtss/select/indices.h"
#include "dtss/view/view.h"

/* Commands that read tasks one by one know ids only. Filters are turned into ids before such a command runs. */

static int add_id(void *ids, json_t *task)
{
	if (json_array_append_new(ids, json_sprintf("%lld", (long long)task_number(task, "id"))) != 0)
		abort();
	return json_array_size(ids) > SELECTION_MAX;
}

/* Returns 0, or -1 after it has said what is wrong. */
static int select_ids(struct cli *cli, json_t *ids)
{
	filter_retried(cli);
	if (pages_each(cli, PAGES_OLDEST, add_id, ids) != 0)
		return -1;
	if (json_array_size(ids) > SELECTION_MAX) {
		say("more than %d tasks match; use narrower filters", SELECTION_MAX);
		return -1;
	}
	if (json_array_size(ids) > 0)
		return 0;
	if ((filter_value(cli, "group") && group_check(cli, filter_value(cli, "group")) != 0) ||
	    (filter_value(cli, "array") && indices_check(cli) != 0))
		return -1;
	say("no tasks match the filters");
	return 0;
}

static int run_with(const struct cli *cli, const json_t *ids, int (*run)(struct cli *cli))
{
	struct cli selected = *cli;
	int status;

	selected.filter_count = 0;
	selected.operand_count = (int)json_array_size(ids);
	selected.operands = calloc(json_array_size(ids) + 1, sizeof *selected.operands);
	if (!selected.operands)
		abort();
	for (size_t i = 0; i < json_array_size(ids); i++)
		selected.operands[i] = (char *)json_string_value(json_array_get(ids, i));
	status = run(&selected);
	free(selected.operands);
	return status;
}

int filter_select(struct cli *cli, int (*run)(struct cli *cli))
{
	int status = filter_check(cli);
	json_t *ids;

	if (status != CLI_OK)
		return status;
	if (cli->operand_count > 0)
		return run(cli);
	ids = json_array();
	status = select_ids(cli, ids) == 0 ? run_with(cli, ids, run) : CLI_FAILED;
	json_decref(ids);
	return status;
}
