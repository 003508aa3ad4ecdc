/* SPDX-License-Identifier: MIT */
#include "dtss/tasks/children.h"

#include <stdio.h>
#include <stdlib.h>
#include <dtss.h>
#include "dtss/client/again.h"
#include "dtss/client/cells.h"
#include "dtss/client/filter.h"
#include "dtss/client/pages.h"
#include "dtss/client/prefetch.h"
#include "dtss/view/view.h"

#define ID_TEXT_CAP sizeof "-9223372036854775808"

int children_are_possible(const json_t *task)
{
	return task_is_function(task) || json_object_get(task, "parent");
}

static const char *id_text(char ret[ID_TEXT_CAP], json_int_t id)
{
	snprintf(ret, ID_TEXT_CAP, "%lld", (long long)id);
	return ret;
}

/* Returns a copy of cli that lists only the IDs and states of a job's relatives. It borrows id. */
static struct cli select_relatives(const struct cli *cli, const char *filter, const char *id)
{
	struct cli relatives = *cli;

	relatives.filter_count = 0;
	(void)filter_set(&relatives, filter, id);
	(void)filter_set(&relatives, "fields", "id,state");
	return relatives;
}

/* ---- dtss show ---- */

struct tally {
	size_t by_state[DTSS_TASK_STATES];
	size_t count;
	int is_cut;
};

static int tally_child(void *ctx, json_t *task)
{
	const int state = dtss_task_state_parse(task_text(task, "state"));
	struct tally *tally = ctx;

	tally->is_cut |= tally->count == CHILDREN_COUNTED_MAX || cells_response_is_partial();
	if (tally->count == CHILDREN_COUNTED_MAX)
		return 1;
	tally->count++;
	if (state > 0)
		tally->by_state[state]++;
	return 0;
}

void children_print(const struct cli *cli, const json_t *task)
{
	char id[ID_TEXT_CAP];
	struct cli children = select_relatives(cli, "parent", id_text(id, task_number(task, "id")));
	struct tally tally = { 0 };
	const char *separator = ": ";

	children.advisory = 1;
	(void)filter_set(&children, "retried", "no");
	(void)filter_set(&children, "indices", "no");
	if (pages_each(&children, PAGES_OLDEST, tally_child, &tally) != 0 || cells_response_is_partial())
		tally.is_cut = 1;
	if (tally.count == 0 && tally.is_cut)
		printf("%-18sunknown\n", "children");
	if (tally.count == 0)
		return;
	printf("%-18s%s%zu", "children", tally.is_cut ? "at least " : "", tally.count);
	for (uint32_t state = DTSS_TASK_BLOCKED; state < DTSS_TASK_STATES; state++) {
		if (tally.by_state[state] == 0)
			continue;
		printf("%s%zu %s", separator, tally.by_state[state], dtss_task_state_name(state));
		separator = ", ";
	}
	printf("; see dtss ls --parent %s\n", id);
}

/* ---- dtss cancel --dry-run ---- */

struct reach {
	json_t *seen;     /* The names are the IDs of the operands, and of the descendants that have been counted. */
	json_int_t count; /* of those descendants */
	int has_any;      /* 1: the current operand has an unfinished descendant, which may have been seen before */
	int is_partial;
};

static int reach_descendant(void *ctx, json_t *task)
{
	struct reach *reach = ctx;
	char id[ID_TEXT_CAP];

	reach->has_any = 1;
	if (json_object_get(reach->seen, id_text(id, task_number(task, "id"))))
		return 0;
	reach->is_partial |= reach->count == DESCENDANTS_COUNTED_MAX;
	if (reach->count == DESCENDANTS_COUNTED_MAX)
		return 1;
	if (json_object_set_new(reach->seen, id, json_null()) != 0)
		abort();
	reach->count++;
	return 0;
}

/* Returns 1 if the task has a retry, and the scheduler would refuse to cancel it, as it does while that is unfinished. */
static int is_superseded(const struct cli *cli, const json_t *task)
{
	struct call call = { .quiet = 1 };
	char path[96];
	int is_refused;

	if (!json_object_get(task, "retried_by"))
		return 0;
	snprintf(path, sizeof path, "/tasks/%lld/cancel?dry_run=yes", (long long)task_number(task, "id"));
	is_refused = call_ask(cli, &call, "POST", path, NULL) != 0 && call_reason(&call) == DTSS_REASON_TASK_FINISHED;
	call_fini(&call);
	return is_refused;
}

/* Returns 0, or -1 after printing an error. */
static int reach_below(const struct cli *cli, struct reach *reach, const json_t *task)
{
	char id[ID_TEXT_CAP];
	struct cli below = select_relatives(cli, "ancestor", id_text(id, task_number(task, "id")));

	reach->has_any = 0;
	(void)filter_set(&below, "state", "blocked,held,delayed,ready,leased,running");
	if (!children_are_possible(task) || is_superseded(cli, task))
		return 0;
	return pages_each(&below, PAGES_OLDEST, reach_descendant, reach);
}

/* Returns 0, or -1 after printing an error. */
static int try_cancel(const struct cli *cli, struct reach *reach, struct call *call, json_int_t id)
{
	const json_int_t before = reach->count;

	if (call_ask_task(cli, call, id) != 0 || reach_below(cli, reach, call->json) != 0)
		return -1;
	if (cli->json) {
		if (reach->count > before)
			(void)json_object_set_new(call->json, "descendants", json_integer(reach->count - before));
		if (reach->is_partial)
			(void)json_object_set_new(call->json, "descendants_partial", json_true());
		print_json(call->json);
	} else if (task_is_final(call->json) && !reach->has_any) {
		say("cannot cancel task %lld in state %s", (long long)id, task_text(call->json, "state"));
		return -1;
	}
	return 0;
}

/* The scheduler's own dry run takes one job, and the operands may share descendants, so this lists them. */
int children_cancel_dry_run(struct cli *cli)
{
	json_int_t *ids = calloc((size_t)cli->operand_count, sizeof *ids);
	struct reach reach = { .seen = json_object() };
	struct call call = { 0 };
	char id[ID_TEXT_CAP];
	int status = CLI_OK;

	if (!ids)
		abort();
	for (int i = 0; i < cli->operand_count; i++) {
		ids[i] = operand_id(cli, cli->operands[i]);
		(void)json_object_set_new(reach.seen, id_text(id, ids[i]), json_null());
	}
	for (int i = 0; i < cli->operand_count; i++) {
		prefetch_operands(cli, i, "", NULL);
		if (ids[i] == 0 || try_cancel(cli, &reach, &call, ids[i]) != 0)
			status = CLI_FAILED;
	}
	if (!cli->json)
		children_print_cancelled(reach.count, reach.is_partial || cells_missing_text()[0]);
	call_fini(&call);
	json_decref(reach.seen);
	free(ids);
	return status;
}

void children_print_cancelled(json_int_t count, int is_partial)
{
	if (count > 0)
		printf("%s%lld unfinished %s would be cancelled too\n", is_partial ? "at least " : "", (long long)count,
		       count == 1 ? "descendant" : "descendants");
	else if (is_partial)
		say("could not search all tasks for descendants, which would be cancelled too");
}
