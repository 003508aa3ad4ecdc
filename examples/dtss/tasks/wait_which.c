/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "dtss/client/again.h"
#include "dtss/client/filter.h"
#include "dtss/client/pages.h"
#include "dtss/client/runs.h"
#include "dtss/select/group.h"
#include "dtss/tasks/wait.h"
#include "dtss/tasks/warnings.h"
#include "dtss/view/view.h"

/* dtss wait: which tasks those are. */

/* add() puts the tasks with an ID above after into set. */
struct found {
	const struct cli *cli;
	struct task_set *set;
	json_int_t after;
};

static int add(void *ctx, json_t *task)
{
	const struct found *found = ctx;
	struct task_set *set = found->set;

	if (task_number(task, "id") <= found->after)
		return 0;
	warnings_note(found->cli, task); /* Nothing looks again at a task that has succeeded already. */
	task_set_add(set, task_number(task, "id"), wait_state(task));
	set->tasks[set->count - 1].may_fail = json_is_true(json_object_get(task, "allow_failure"));
	return 0;
}

static json_int_t last_id(const struct task_set *set)
{
	return set->count > 0 ? set->tasks[set->count - 1].id : 0; /* the oldest came first */
}

/* An array tells of its indices, but not of one that was retried and runs by itself. */
static int find_living(struct cli *cli, struct task_set *set)
{
	int rc;

	(void)filter_drop(cli, "indices");
	(void)filter_set(cli, "state", "blocked,held,delayed,ready,leased,running");
	rc = pages_each(cli, PAGES_OLDEST, add, &(struct found){ cli, set, 0 });
	(void)filter_drop(cli, "state");
	(void)filter_set(cli, "indices", "no");
	return rc;
}

static int wait_for_more(struct cli *cli, const char *group, json_int_t after, int status)
{
	int lives = group != NULL;

	while (lives) {
		struct task_set later = { 0 }; /* the tasks that have joined the group meanwhile */

		lives = group_lives(cli, group);
		if (pages_each(cli, PAGES_OLDEST, add, &(struct found){ cli, &later, after }) != 0)
			return CLI_FAILED;
		if (later.count > 0)
			after = last_id(&later);
		else if (find_living(cli, &later) != 0)
			return CLI_FAILED;
		if (later.count == 0)
			continue;
		lives = 1;
		status = wait_for(cli, &later) == CLI_OK ? status : CLI_FAILED;
	}
	return status;
}

/* The remaining tasks of an incomplete run may all have succeeded although the run has not, and so have those of a stale run. */
static int check_run(const struct cli *cli, const char *name)
{
	json_t *run = runs_get(cli, name);
	int status = CLI_OK;

	if (json_is_true(json_object_get(run, "incomplete"))) {
		say("run %s is incomplete, because some of its tasks were removed; its recorded state is %s", name,
		    task_text(run, "state"));
		if (strcmp(task_text(run, "state"), "failed") == 0 || strcmp(task_text(run, "state"), "cancelled") == 0)
			status = CLI_FAILED;
	}
	if (task_number(run, "stale") > 0) {
		say("run %s is stale: tasks were computed from outdated inputs; use dtss rerun %s --stale", name, name);
		status = CLI_FAILED;
	}
	json_decref(run);
	return status;
}

int wait_check_run_of(const struct cli *cli, json_int_t id)
{
	struct call call = { .quiet = 1, .advisory = 1 };
	const char *group = call_ask_task(cli, &call, id) == 0 ?
				    task_text(json_object_get(call.json, "labels"), DTSS_LABEL_GROUP) :
				    "";
	const int status = group[0] ? check_run(cli, group) : CLI_OK;

	call_fini(&call);
	return status;
}

int command_wait(struct cli *cli)
{
	struct task_set set = { 0 };
	int64_t begin_ns = dtss_now().wall_ns;
	int status = filter_check(cli), chosen = cli->operand_count == 0;
	const char *group = chosen ? filter_value(cli, "group") : NULL;
	int whole = group && cli->filter_count == 1; /* then also what is added to it meanwhile */

	if (chosen)
		(void)filter_set(cli, "retried", "no"); /* what took their place counts */
	if (group)
		(void)filter_set(cli, "indices", "no"); /* their array counts, or what took its place */
	for (int i = 0; status == CLI_OK && i < cli->operand_count; i++) {
		json_int_t id = operand_id(cli, cli->operands[i]);

		if (id == 0)
			status = CLI_USAGE;
		task_set_add(&set, id, 0);
	}
	if (status == CLI_OK && chosen && pages_each(cli, PAGES_OLDEST, add, &(struct found){ cli, &set, 0 }) != 0)
		status = CLI_FAILED;
	if (status == CLI_OK && set.count == 0) {
		if (!group || group_check(cli, group) == 0)
			say("no tasks match the filters");
		status = CLI_FAILED;
	}
	if (status == CLI_OK && whole && task_set_live(&set) == 0 && runs_tell_removed(cli, group))
		status = CLI_FAILED; /* The tasks that outlive their run do not tell its outcome. */
	if ((filter_value(cli, "state") || filter_value(cli, "cause")) && task_set_live(&set) == set.count)
		set.since_ns = begin_ns;
	if (status == CLI_OK) {
		json_int_t last = last_id(&set);

		status = wait_for_more(cli, whole ? group : NULL, last, wait_for(cli, &set));
		return status == CLI_OK && whole ? check_run(cli, group) : status;
	}
	task_set_fini(&set);
	return status;
}
