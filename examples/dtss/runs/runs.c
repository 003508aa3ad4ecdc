/* SPDX-License-Identifier: MIT */
/* dtss runs */
#include "dtss/client/runs.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "dtss/client/again.h"
#include "dtss/client/filter.h"
#include "dtss/client/pages.h"
#include "dtss/client/schedule_path.h"
#include "dtss/output/table.h"
#include "dtss/schedule/period.h"
#include "dtss/schedule/schedules.h"
#include "dtss/schedule/skipped.h"
#include "dtss/select/group.h"
#include "dtss/view/view.h"

static int count_left_out(void *counts, json_t *task)
{
	group_recount(counts, task);
	return 0;
}

/* The record counts left-out tasks as skipped, so only the tasks themselves can tell them apart. */
static void separate_left_out(const struct cli *cli, const json_t *run)
{
	json_t *counts = json_object_get(run, "tasks");
	struct cli members = *cli;

	if (task_number(counts, "skipped") <= 0 || json_is_true(json_object_get(run, "removed")))
		return;
	(void)filter_set(&members, "group", task_text(run, "name"));
	members = group_members(&members);
	(void)filter_set(&members, "state", "skipped");
	(void)filter_set(&members, "cause", "rule");
	(void)pages_each(&members, PAGES_OLDEST, count_left_out, counts);
}

static void count_tasks(const struct cli *cli, const json_t *run, char counts[TABLE_CELL_MAX])
{
	const long long allowed = task_number(run, "allowed");

	separate_left_out(cli, run);
	group_counts(run, counts, TABLE_CELL_MAX);
	if (allowed > 0)
		snprintf(counts + strlen(counts), TABLE_CELL_MAX - strlen(counts), " (%lld allowed %s)", allowed,
			 allowed == 1 ? "failure" : "failures");
}

/* Returns the most important note about a run apart from its stale tasks, or "". */
static const char *other_note(const json_t *run)
{
	const size_t stale_warnings = task_number(run, "stale") > 0 ? 1 : 0;

	if (json_is_true(json_object_get(run, "removed")))
		return "tasks removed";
	if (json_is_true(json_object_get(run, "incomplete")))
		return "incomplete";
	if (json_array_size(json_object_get(run, "warnings")) > stale_warnings)
		return "warnings";
	return "";
}

static void add_row(struct table *t, const struct period *period, const json_t *run)
{
	char scheduled[PERIOD_TEXT_LEN], tries[24], runtime[32], counts[TABLE_CELL_MAX], brief[32], note[80] = "";
	const long long stale = task_number(run, "stale");
	const char *other = other_note(run);
	const char *commit = task_text(run, "commit");

	snprintf(brief, sizeof brief, "%.12s%s", commit,
		 strlen(commit) > 12 ? commit + 12 + strcspn(commit + 12, "-") : "");
	period_run_text(period, run, t->cli->terminal, scheduled);
	snprintf(tries, sizeof tries, "%lld", (long long)task_number(run, "tries"));
	task_span(run, "started", "finished", runtime, sizeof runtime);
	count_tasks(t->cli, run, counts);
	if (stale > 0)
		snprintf(note, sizeof note, "%lld stale%s", stale, other[0] ? ", " : "");
	snprintf(note + strlen(note), sizeof note - strlen(note), "%s", other);
	if (commit[0] && json_is_true(json_object_get(run, "mixed")))
		snprintf(note + strlen(note), sizeof note - strlen(note), "%smixed commits", note[0] ? ", " : "");
	table_add(t, (const char *[]){ task_text(run, "name"), scheduled, task_text(run, "state"),
				       task_text(run, "trigger"), tries, runtime, counts, note, brief });
}

static void print_runs(const struct cli *cli, const struct period *period, const json_t *runs, size_t count)
{
	char heading[sizeof period->zone.name + 16];
	struct table t = { cli,
			   { "RUN", period_heading(period, heading, sizeof heading), "STATE", "TRIGGER", "TRIES",
			     "RUNTIME", "TASKS", "NOTE", "COMMIT" },
			   .columns = 8 };

	for (size_t i = 0; i < count; i++)
		if (json_object_get(json_array_get(runs, i), "commit"))
			t.columns = 9;
	while (count-- > 0) {
		if (cli->json)
			print_json(json_array_get(runs, count));
		else
			add_row(&t, period, json_array_get(runs, count));
	}
	table_print(&t);
}

/* Skipped times follow only a table that a person reads, and that no option has narrowed to some states. */
static int shows_skipped_times(const struct cli *cli)
{
	return cli->terminal && !cli->json && !cli->stale && !filter_value(cli, "state");
}

/* The records outlive their schedule, so schedule may be NULL although name is not. */
static int list(struct cli *cli, const char *name, const json_t *schedule)
{
	const uint64_t default_limit = cli->cron.from ? 0 : LIST_PAGE_SHOWN;
	const uint64_t limit = cli->limit ? cli->limit : default_limit;
	struct runs_query query = { name, filter_value(cli, "state"), .limit = limit ? limit + !cli->limit : 0,
				    .stale = cli->stale };
	struct call call = { .quiet = 1 };
	json_t *runs = json_array();
	struct period period;
	int rc = period_open(&period, cli, schedule);
	size_t count;

	if (rc == 0 && name)
		rc = period_follow_runs(&period, cli, name);
	query.from_ns = period.from_ns;
	query.to_ns = period.to_ns;
	if (rc == 0 && runs_list(cli, &call, &query, runs) != 0)
		rc = call_tell_quiet(cli, &call);
	count = json_array_size(runs);
	if (rc == 0)
		print_runs(cli, &period, runs, limit && count > limit ? limit : count);
	if (rc == 0 && limit && count > limit)
		say("these are the latest %d runs; use --limit or --from to list more", LIST_PAGE_SHOWN);
	if (rc == 0 && count == 0 && name && !schedule) {
		say("there is no schedule or run %s; use dtss schedule ls to list the schedules", name);
		rc = -1;
	} else if (rc == 0 && count == 0 && json_object_get(schedule, "task")) {
		say("schedule %s runs a single task, so it has no run records; use dtss ls --label schedule=%s", name,
		    name);
	}
	if (rc == 0 && shows_skipped_times(cli) && (schedule || !name))
		rc = skipped_print(cli, schedule, &period);
	period_close(&period);
	json_decref(runs);
	call_fini(&call);
	return rc == 0 ? CLI_OK : CLI_FAILED;
}

static const char *parameter_note(const json_t *parameter)
{
	if (json_is_true(json_object_get(parameter, "set")))
		return " (overridden)";
	if (json_is_true(json_object_get(parameter, "fixed")))
		return " (fixed)";
	return "";
}

static int show(const struct cli *cli, json_t *run)
{
	json_t *parameters, *parameter, *stale, *task;
	char counts[TABLE_CELL_MAX];
	size_t i;

	if (cli->cron.from || cli->cron.to || cli->limit || cli->stale || filter_value(cli, "state"))
		return options_refuse(cli->program,
				      "%s is a run; --from, --to, --state, --stale and --limit apply to lists",
				      cli->operands[0]);
	if (cli->json) {
		print_json(run);
		return CLI_OK;
	}
	parameters = json_incref(json_object_get(run, "parameters"));
	count_tasks(cli, run, counts);
	(void)json_object_set_new(run, "tasks", json_string(counts));
	(void)json_object_del(run, "parameters");
	(void)json_object_del(run, "allowed");
	stale = json_incref(json_object_get(run, "stale_tasks"));
	(void)json_object_del(run, "stale_tasks");
	print_members(run);
	json_array_foreach (stale, i, task)
		output_printf(stdout, "%-18s%s: %s\n", "stale_task", task_text(task, "task"),
			      task_text(task, "message"));
	json_decref(stale);
	json_array_foreach (parameters, i, parameter)
		output_printf(stdout, "%-18s%s=%s%s\n", "parameter", task_text(parameter, "name"),
			      task_text(parameter, "value"), parameter_note(parameter));
	json_decref(parameters);
	return CLI_OK;
}

static int list_skipped(struct cli *cli, const json_t *schedule)
{
	struct period period;
	const int rc = period_open(&period, cli, schedule) == 0 ? skipped_print(cli, schedule, &period) : -1;

	period_close(&period);
	return rc == 0 ? CLI_OK : CLI_FAILED;
}

int command_runs(struct cli *cli)
{
	const char *name = cli->operand_count > 0 ? cli->operands[0] : NULL;
	struct call call = { .quiet = 1 };
	int status = CLI_FAILED;
	char *path;

	if (cli->skipped && (cli->stale || filter_value(cli, "state")))
		return options_refuse(cli->program, "--skipped cannot be combined with --state or --stale");
	if (!name)
		return cli->skipped ? list_skipped(cli, NULL) : list(cli, NULL, NULL);
	if (!name[0])
		return options_refuse(cli->program, "the name of the schedule must not be empty");
	path = schedule_path(name, "");
	if (path && call_ask(cli, &call, "GET", path, NULL) == 0) {
		status = cli->skipped ? list_skipped(cli, call.json) : list(cli, name, call.json);
	} else if (call.status == 404 && cli->skipped) {
		say("there is no schedule %s; use dtss schedule ls to list the schedules", name);
	} else if (call.status == 404) {
		json_t *run = runs_get(cli, name);

		status = run ? show(cli, run) : list(cli, name, NULL);
		json_decref(run);
	} else {
		(void)call_tell_quiet(cli, &call);
	}
	free(path);
	call_fini(&call);
	return status;
}
