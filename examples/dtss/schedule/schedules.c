/* SPDX-License-Identifier: MIT */
#include "dtss/schedule/schedules.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "common/rfc3339.h"
#include "dtss/client/again.h"
#include "dtss/client/filter.h"
#include "dtss/client/pages.h"
#include "dtss/client/runs.h"
#include "dtss/client/schedule_path.h"
#include "dtss/output/table.h"
#include "dtss/output/warn.h"
#include "dtss/schedule/directory.h"
#include "dtss/schedule/skipped.h"
#include "dtss/tasks/warnings.h"
#include "dtss/view/flow.h"
#include "dtss/view/schedule.h"
#include "dtss/view/view.h"

#define CLOCK_SLACK_NS INT64_C(60000000000) /* by which the clocks of this machine and the scheduler may differ */

int schedules_each(struct cli *cli, int (*take)(void *ctx, const json_t *schedule), void *ctx)
{
	struct call call = { 0 };
	char *after = NULL, *path;
	int rc = 0;

	do {
		json_t *schedule;
		size_t i;

		if (asprintf(&path, "/schedules%s%s", after ? "?after=" : "", after ? after : "") < 0)
			path = NULL;
		curl_free(after);
		after = NULL;
		rc = path ? call_ask(cli, &call, "GET", path, NULL) : -1;
		free(path);
		json_array_foreach (rc == 0 ? json_object_get(call.json, "schedules") : NULL, i, schedule)
			if (rc == 0)
				rc = take(ctx, schedule);
		if (rc == 0 && task_text(call.json, "next")[0])
			after = curl_easy_escape(NULL, task_text(call.json, "next"), 0);
	} while (after);
	call_fini(&call);
	return rc;
}

/* No slot runs twice, so a scheduler whose clock was ahead has used up the slots until then. */
static void warn_of_future_run(const json_t *schedule)
{
	int64_t last_ns;

	if (rfc3339_parse(task_text(schedule, "last"), &last_ns) == 0 && last_ns > dtss_now().wall_ns + CLOCK_SLACK_NS)
		say("warning: the last run of schedule %s is dated %s, which is in the future; if the scheduler's clock "
		    "was ahead, runs until then may be left out; to reset the schedule, remove it and add it again",
		    task_text(schedule, "name"), task_text(schedule, "last"));
}

/* ---- ls ---- */

/* People read clocks, programs instants. */
static void when_text(const struct cli *cli, const json_t *schedule, const char *member, char buf[32])
{
	if (cli->terminal)
		task_when(schedule, member, buf, 32);
	else
		snprintf(buf, 32, "%s", task_text(schedule, member));
}

static void warn_of_last_run(const json_t *schedule, const json_t *run_or_task)
{
	const json_t *warnings = json_object_get(run_or_task, "warnings");

	for (size_t i = 0; i < json_array_size(warnings); i++)
		say("warning: schedule %s: %s", task_text(schedule, "name"),
		    task_text(json_array_get(warnings, i), "message"));
}

/* Makes the run with the latest scheduled time the schedule's last run, and writes its state. Returns 0 without a record. */
static int take_latest_run(const struct cli *cli, json_t *schedule, char *buf, size_t cap)
{
	const struct runs_query query = { .schedule = task_text(schedule, "name"), .limit = 1 };
	struct call call = { .quiet = 1, .advisory = 1 };
	json_t *runs = json_array(), *run;

	if (json_object_get(schedule, "tasks") && task_number(schedule, "runs") > 0)
		(void)runs_list(cli, &call, &query, runs);
	run = json_array_get(runs, 0);
	if (run) {
		snprintf(buf, cap, "%s", task_text(run, "state"));
		warn_of_last_run(schedule, run);
		(void)json_object_set(schedule, "last", json_object_get(run, "scheduled"));
		(void)json_object_set(schedule, "last_group", json_object_get(run, "name"));
		(void)json_object_set(schedule, "last_task", json_object_get(run, "id"));
	}
	json_decref(runs);
	call_fini(&call);
	return buf[0] != '\0';
}

/* Runs that may overlap are never skipped, so nothing else shows that they hang and take one slot after another. */
static void warn_of_pile(const struct cli *cli, const json_t *schedule)
{
	const json_t *task = json_object_get(schedule, "task");
	char label[sizeof "schedule=" + DTSS_NAME_LEN_MAX];
	struct cli asks = *cli;
	json_int_t oldest;

	if (strcmp(task_text(schedule, "overlap"), "allow") != 0 || !task_text(schedule, "cron")[0] ||
	    task_text(schedule, "each")[0] || task_number(task, "timeout_ms") > 0)
		return;
	snprintf(label, sizeof label, "schedule=%s", task_text(schedule, "name"));
	asks.filter_count = 0;
	(void)filter_set(&asks, "label", label);
	(void)filter_set(&asks, "state", "running");
	oldest = pages_first_id(&asks);
	if (oldest > 0 && oldest < task_number(schedule, "last_task"))
		(void)warn_request(
			task, DTSS_WARNING_OVERDUE,
			"schedule %s still runs the earlier task %lld; runs that hang can take all slots and block "
			"other schedules, so set --timeout or --overlap skip",
			task_text(schedule, "name"), (long long)oldest);
}

/* "running", "succeeded", "failed, exit 1"; "" when its last task has not begun to be, or was removed. Of one that was
 * retried it is what has come of that. */
static void result_text(const struct cli *cli, json_t *schedule, char *buf, size_t cap)
{
	json_int_t id = task_number(schedule, "last_task");
	struct call call = { .quiet = 1 };
	char end[64];

	buf[0] = '\0';
	if (take_latest_run(cli, schedule, buf, cap))
		return;
	if (task_text(schedule, "last_group")[0]) {
		schedule_run_outcome(cli, task_text(schedule, "last_group"), buf, cap);
		return;
	}
	while (id > 0) {
		if (call_ask_task(cli, &call, id) != 0)
			break;
		task_end(call.json, end, sizeof end);
		snprintf(buf, cap, "%s%s%s", task_state_text(call.json),
			 strcmp(task_text(call.json, "state"), "failed") == 0 ? ", " : "",
			 strcmp(task_text(call.json, "state"), "failed") == 0 ? end : "");
		id = task_number(call.json, "retried_by");
		if (id <= 0) {
			warn_of_last_run(schedule, call.json);
			warnings_check_notice(cli, call.json);
		}
		if (id <= 0 && !task_is_final(call.json))
			warn_of_pile(cli, schedule);
	}
	call_fini(&call);
}

/* On a terminal the result stands beside the time; programs have it behind what they knew before. */
static void add_row(struct table *t, json_t *schedule)
{
	const char *cron = task_text(schedule, "cron"), *signal = task_text(schedule, "signal");
	char when[2 * DTSS_NAME_LEN_MAX + 16], command[COMMAND_TEXT_MAX], next[32], last[32], runs[24], skips[24],
		result[96];

	warn_of_future_run(schedule);
	schedule_print_warnings(schedule);
	if (t->cli->json) {
		print_json(schedule);
		return;
	}
	snprintf(when, sizeof when, "%s%s%s", cron, cron[0] && signal[0] ? "; " : "", signal);
	schedule_command_text(schedule, command, sizeof command);
	result_text(t->cli, schedule, result, sizeof result);
	when_text(t->cli, schedule, "next", next);
	when_text(t->cli, schedule, "last", last);
	snprintf(runs, sizeof runs, "%lld", (long long)task_number(schedule, "runs"));
	snprintf(skips, sizeof skips, "%lld", (long long)task_number(schedule, "skips"));
	table_add(t, (const char *[]){ task_text(schedule, "name"), when,
				       json_is_true(json_object_get(schedule, "paused")) ? "paused" : next, last,
				       t->cli->terminal ? result : runs, t->cli->terminal ? runs : skips,
				       t->cli->terminal ? skips : command, t->cli->terminal ? command : result,
				       schedule_owner(schedule) });
}

static int collect(void *ctx, const json_t *schedule)
{
	return json_array_append(ctx, (json_t *)schedule) == 0 ? 0 : out_of_memory();
}

/* All schedules are read first, because the last column appears only if one of them has an owner. */
int command_schedule_ls(struct cli *cli)
{
	struct table t = { cli,
			   { "NAME", "WHEN", "NEXT", "LAST", "RESULT", "RUNS", "SKIPPED", "COMMAND", "OWNER" },
			   .columns = 8,
			   .whole = 1 };
	json_t *all = json_array();
	const char *owner = filter_value(cli, "owner");
	int rc = schedules_each(cli, collect, all);

	for (size_t i = json_array_size(all); owner && i-- > 0;)
		if (strcmp(schedule_owner(json_array_get(all, i)), owner) != 0)
			json_array_remove(all, i);
	for (size_t i = 0; i < json_array_size(all); i++)
		if (schedule_owner(json_array_get(all, i))[0])
			t.columns = 9;
	for (size_t i = 0; i < json_array_size(all); i++)
		add_row(&t, json_array_get(all, i));
	json_decref(all);
	table_print(&t);
	return rc == 0 ? CLI_OK : CLI_FAILED;
}

/* ---- for each operand ---- */

static int each_schedule(struct cli *cli, const char *method, const char *rest,
			 int (*answered)(struct cli *cli, const json_t *schedule))
{
	struct call call = { .once = strcmp(method, "GET") != 0 };
	int status = CLI_OK;

	for (int i = 0; i < cli->operand_count; i++) {
		char *path = schedule_path(cli->operands[i], rest), *body = NULL;

		if (!path || schedule_overrides(cli, cli->operands[i], &body) != 0 ||
		    call_ask(cli, &call, method, path, body) != 0)
			status = CLI_FAILED;
		else if (answered && answered(cli, call.json) != 0)
			status = CLI_FAILED;
		else if (cli->json)
			print_json(call.json);
		free(body);
		free(path);
	}
	call_fini(&call);
	return status;
}

static void show_tasks(const json_t *tasks)
{
	char command[COMMAND_TEXT_MAX];
	json_t *task, *line;
	size_t i;

	json_array_foreach (tasks, i, task) {
		const char *condition = task_condition(task);
		const char *key = json_object_get(task, "run_if") ? " (if: " : " (unless: ";

		task_command(task, command, sizeof command);
		line = json_pack("{s:s++++++}", "task", task_text(task, "name"), ": ",
				 json_object_get(task, "check_every_ms") ? "until " : "", command, condition ? key : "",
				 condition ? condition : "", condition ? ")" : "");
		print_members(line);
		json_decref(line);
	}
}

static int show(struct cli *cli, const json_t *schedule)
{
	json_t *plain, *task;
	char words[SENTENCE_MAX], command[COMMAND_TEXT_MAX], result[96];

	warn_of_future_run(schedule);
	schedule_print_warnings(schedule);
	schedule_add_origin(cli, (json_t *)schedule);
	if (cli->json)
		return 0;
	plain = json_copy((json_t *)schedule);
	task = json_copy(json_object_get(schedule, "task"));
	result_text(cli, plain, result, sizeof result);
	json_object_del(plain, "task");
	json_object_del(plain, "tasks");
	(void)json_object_del(plain, "skipped_times");
	(void)json_object_del(plain, "skips_unlisted");
	(void)json_object_del(plain, "warnings");
	if (!task && schedule_owner(schedule)[0])
		(void)json_object_set_new(plain, "owner", json_string(schedule_owner(schedule)));
	schedule_words(schedule, words, sizeof words);
	schedule_command_text(schedule, command, sizeof command);
	json_object_del(task, "argv");
	schedule_directory_forget(task);
	print_members(plain);
	print_members(json_object_size(task) ? task : NULL);
	schedule_directory_show(schedule);
	output_printf(stdout, "%-18s%s\n%-18s%s\n", "command", command, "in words", words);
	if (result[0])
		output_printf(stdout, "%-18s%s\n", "last result", result);
	show_tasks(json_object_get(schedule, "tasks"));
	json_decref(plain);
	json_decref(task);
	return skipped_print(cli, schedule, &(struct period){ 0 });
}

int command_schedule_show(struct cli *cli)
{
	return each_schedule(cli, "GET", "", show);
}

static void note_if_waiting(const struct cli *cli, const json_t *schedule)
{
	const char *name = task_text(schedule, "last_group");
	struct call call = { .quiet = 1 };
	json_t *run;

	if (strcmp(task_text(schedule, "overlap"), "allow") == 0 && !name[0])
		return;
	run = name[0] ? runs_get(cli, name) : NULL;
	if (strcmp(task_text(run, "state"), "queued") == 0)
		say("run %s is queued until the schedule's earlier runs have finished", name);
	if (!name[0] && call_ask_task(cli, &call, task_number(schedule, "last_task")) == 0 &&
	    json_is_true(json_object_get(call.json, "singleton")) &&
	    strcmp(task_text(call.json, "state"), "blocked") == 0)
		say("task %lld waits until the schedule's earlier runs have finished",
		    (long long)task_number(call.json, "id"));
	json_decref(run);
	call_fini(&call);
}

/* A schedule for each worker may skip them all; its last task is then an older one. */
static int fired(struct cli *cli, const json_t *schedule)
{
	note_if_waiting(cli, schedule);
	if (cli->json)
		return 0;
	if (task_text(schedule, "each")[0] && strcmp(task_text(schedule, "skipped"), task_text(schedule, "last")) > 0) {
		say("schedule %s created no task for any worker with tag \"%s\": %s", task_text(schedule, "name"),
		    task_text(schedule, "each"), task_text(schedule, "skipped_for"));
		return -1;
	}
	schedule_print_run(schedule);
	return 0;
}

int command_schedule_fire(struct cli *cli)
{
	return each_schedule(cli, "POST", "/fire", fired);
}

/* Only a workflow has queued runs. The backfill of a single command consists of ordinary tasks. */
static int paused(struct cli *cli, const json_t *schedule)
{
	const char *name = task_text(schedule, "name");
	const size_t count = json_object_get(schedule, "tasks") ? schedule_count_queued(cli, name) : 0;
	char label[sizeof "dtss:backfill=" + DTSS_NAME_LEN_MAX];
	struct cli asks = *cli;

	if (task_number(schedule, "expect_ms") > 0)
		say("note: --expect reports nothing for %s while it is paused", name);
	snprintf(label, sizeof label, "dtss:backfill=%s", name);
	(void)filter_set(&asks, "label", label);
	(void)filter_set(&asks, "state", "blocked,delayed,ready");
	if (count > 0)
		say("%zu queued %s until `dtss schedule resume %s`", count, count == 1 ? "run waits" : "runs wait",
		    name);
	else if (pages_first_id(&asks) > 0)
		say("the tasks of a backfill continue; stop them with `dtss schedule backfill %s --cancel`", name);
	return 0;
}

int command_schedule_verb(struct cli *cli)
{
	char rest[16];

	snprintf(rest, sizeof rest, "/%s", cli->command->operation);
	return each_schedule(cli, "POST", rest, strcmp(rest, "/pause") == 0 ? paused : NULL);
}
