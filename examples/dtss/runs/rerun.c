/* SPDX-License-Identifier: MIT */
/* dtss rerun and dtss mark. The scheduler decides what runs again. */
#include "dtss/client/runs.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "common/rfc3339.h"
#include "dtss/client/again.h"
#include "dtss/client/filter.h"
#include "dtss/client/schedule_path.h"
#include "dtss/output/table.h"
#include "dtss/schedule/period.h"
#include "dtss/schedule/schedules.h"
#include "dtss/tasks/rerun_hint.h"
#include "dtss/view/flow.h"
#include "dtss/view/view.h"

#define MARK_WAIT_S 30 /* Most checks of a sensor take a few seconds at most. */

static int check_usage(const struct cli *cli)
{
	const char *schedule = filter_value(cli, "schedule");

	if ((cli->operand_count > 0) == (schedule != NULL))
		return options_refuse(cli->program, "specify either a run, or --schedule NAME with --from TIME");
	if (schedule && !cli->cron.from && !cli->stale)
		return options_refuse(cli->program, "--schedule requires --from TIME or --stale");
	if (!schedule && (cli->cron.from || cli->cron.to || filter_value(cli, "state")))
		return options_refuse(cli->program, "--from, --to and --state require --schedule instead of a run");
	if ((cli->failed || cli->stale) && filter_value(cli, "task"))
		return options_refuse(cli->program, "--%s cannot be combined with --task",
				      cli->failed ? "failed" : "stale");
	if (cli->upstream && !cli->stale)
		return options_refuse(cli->program, "--upstream requires --stale");
	if (cli->dry_run && cli->wait)
		return options_refuse(cli->program, "--dry-run cannot be combined with --wait");
	return CLI_OK;
}

/* Returns the body of the request, or NULL after printing an error. */
static json_t *make_body(const struct cli *cli, const struct period *period)
{
	const char *states = filter_value(cli, "state"), *task = filter_value(cli, "task");
	json_t *body =
		json_pack("{s:b,s:b,s:b}", "failed", cli->failed, "latest", cli->latest, "dry_run", cli->dry_run);
	char from[RFC3339_LEN], to[RFC3339_LEN];
	int rc = json_object_update(body, cli->set) | json_object_update(body, cli->task);

	rfc3339_format(from, period->from_ns, 9);
	rfc3339_format(to, period->to_ns, 9);
	if (task)
		rc |= json_object_set_new(body, "task", json_string(task));
	if (cli->stale)
		rc |= json_object_set_new(body, "stale", json_true());
	if (cli->upstream)
		rc |= json_object_set_new(body, "upstream", json_true());
	if (filter_value(cli, "schedule"))
		rc |= json_object_set_new(body, "from", json_string(from)) |
		      json_object_set_new(body, "to", json_string(to));
	if (states)
		rc |= json_object_set_new(body, "state", json_array());
	for (size_t len = 0; states; states = states[len] ? states + len + 1 : NULL) {
		len = strcspn(states, ",");
		rc |= json_array_append_new(json_object_get(body, "state"), json_stringn(states, len));
	}
	if (rc == 0)
		return body;
	say("--task or --state: invalid UTF-8");
	json_decref(body);
	return NULL;
}

/* Reports the succeeded tasks that differ from the new ones only in the parameters of the run. names is used as a set. */
static void print_kept(json_t *names)
{
	void *first = json_object_iter(names);

	if (json_object_size(names) > 2)
		say("%s and %zu other tasks keep their results", json_object_iter_key(first),
		    json_object_size(names) - 1);
	else if (json_object_size(names) == 2)
		say("%s and %s keep their results", json_object_iter_key(first),
		    json_object_iter_key(json_object_iter_next(names, first)));
	else if (first)
		say("%s keeps its result", json_object_iter_key(first));
}

/* Without --latest, the environment differs in parameters. The array that --task names keeps only some of its results. */
static int has_old_parameters(const struct cli *cli, const json_t *step)
{
	const char *name = task_text(step, "task"), *named = filter_value(cli, "task");
	const int is_named = named && strcspn(named, "[") == strlen(name) && strncmp(named, name, strlen(name)) == 0;

	return !cli->latest && !is_named && strcmp(task_text(step, "reason"), "changed") == 0 &&
	       strcmp(task_text(step, "subject"), "environment") == 0;
}

/* Prints each task that does not run, or runs only to choose a branch, once, however many runs have it. */
static void print_notices(const struct cli *cli, const json_t *plan)
{
	json_t *counts = json_object(), *kept = json_object(), *step;
	char line[4 * DTSS_NAME_LEN_MAX];
	const char *text;
	size_t i;

	json_array_foreach (plan, i, step) {
		const char *reason = task_text(step, "reason");
		const int chooses = strcmp(reason, "condition") == 0 || strcmp(reason, "branch") == 0;

		snprintf(line, sizeof line, "%s is %s%s", task_text(step, "task"), task_text(step, "message"),
			 chooses ? "; its dependents run again even if the verdict stays the same" : "");
		if (has_old_parameters(cli, step)) {
			json_object_set_new(kept, task_text(step, "task"), json_true());
		} else if (chooses || json_is_false(json_object_get(step, "selected"))) {
			json_object_set_new(counts, line,
					    json_integer(json_integer_value(json_object_get(counts, line)) + 1));
		}
	}
	json_object_foreach (counts, text, step)
		say("%s (%lld %s)", text, (long long)json_integer_value(step),
		    json_integer_value(step) == 1 ? "run" : "runs");
	print_kept(kept);
	json_decref(kept);
	json_decref(counts);
}

/* The plan has the selected tasks in the order of the runs. */
static const char *next_reason(const json_t *plan, size_t *at, char text[TABLE_CELL_MAX])
{
	const json_t *step;

	do
		step = json_array_get(plan, (*at)++);
	while (json_is_false(json_object_get(step, "selected")));
	snprintf(text, TABLE_CELL_MAX, "%s%s%s", task_text(step, "message"),
		 task_text(step, "indices")[0] ? "; indices " : "", task_text(step, "indices"));
	return text;
}

/* Returns 1 if it has named a run that stays stale, because the scheduler cannot repair a run upstream of it. */
static int tell_still_stale(const struct cli *cli, const struct period *period)
{
	const struct runs_query query = {
		filter_value(cli, "schedule"), filter_value(cli, "state"), period->from_ns, period->to_ns, 1, 1
	};
	struct call call = { .quiet = 1 };
	json_t *runs = json_array();
	const int is_found = runs_list(cli, &call, &query, runs) == 0 && json_array_size(runs) > 0;

	if (is_found)
		say("nothing runs again; see dtss runs %s for a stale run that must be repaired separately",
		    task_text(json_array_get(runs, 0), "name"));
	json_decref(runs);
	call_fini(&call);
	return is_found;
}

/* Completes the sentence "no runs ...". */
static const char *selection_words(const struct cli *cli)
{
	if (cli->stale)
		return "are stale";
	if (cli->failed)
		return "need a repair";
	return "match";
}

/* Scripts rely on three columns, so the reasons go to stderr unless stdout is a terminal. */
static void print_plan(const struct cli *cli, const struct period *period, const json_t *runs, const json_t *plan)
{
	char heading[sizeof period->zone.name + 16], scheduled[PERIOD_TEXT_LEN], reason[TABLE_CELL_MAX];
	struct table t = { cli,
			   { "RUN", period_heading(period, heading, sizeof heading), "TASK", "REASON" },
			   .columns = plan && cli->terminal ? 4 : 3 };
	const json_t *run, *task;
	size_t i, k, at = 0, tasks = 0;

	json_array_foreach (runs, i, run) {
		const json_t *selected = json_object_get(run, "selected");

		tasks += json_array_size(selected);
		period_run_text(period, run, cli->terminal, scheduled);
		if (!cli->dry_run)
			output_printf(stdout, "%s\n", task_text(run, "name"));
		json_array_foreach (cli->dry_run ? selected : NULL, k, task) {
			const char *row[] = { task_text(run, "name"), scheduled,
					      json_is_string(task) ? json_string_value(task) : "",
					      next_reason(plan, &at, reason) };

			table_add(&t, row);
			if (plan && !cli->terminal)
				say("%s: %s: %s", row[0], row[2], reason);
		}
	}
	if (t.count > 0)
		table_print(&t);
	print_notices(cli, plan);
	if (i == 0 && plan)
		say("nothing runs again");
	else if (i == 0 && !(cli->stale && tell_still_stale(cli, period)))
		say("no runs that you may read %s; use dtss runs to list the runs", selection_words(cli));
	else if (tasks > 0) /* The response to a repeated request does not list them. */
		say("%s %zu %s in %zu %s", cli->dry_run ? "would rerun" : "rerunning", tasks,
		    tasks == 1 ? "task" : "tasks", i, i == 1 ? "run" : "runs");
}

/* The values are left out, because they may be confidential. */
static void tell_kept_overrides(const struct cli *cli, const json_t *runs)
{
	const json_t *given = json_object_get(cli->set, "set"), *run, *parameter;
	size_t i, k;

	json_array_foreach (runs, i, run)
		json_array_foreach (json_object_get(run, "parameters"), k, parameter) {
			const char *name = task_text(parameter, "name");

			if (json_is_true(json_object_get(parameter, "set")) && !json_object_get(given, name))
				say("run %s keeps its earlier --set value of %s; to change it, rerun it with --set %s=VALUE",
				    task_text(run, "name"), name, name);
		}
}

static void tell_queued(const json_t *runs)
{
	const char *name = NULL;
	const json_t *run;
	size_t i, count = 0;

	json_array_foreach (runs, i, run)
		if (strcmp(task_text(run, "state"), "queued") == 0) {
			name = task_text(run, "name");
			count++;
		}
	if (count == 1)
		say("run %s is queued until the schedule's earlier runs have finished", name);
	else if (count > 1)
		say("%zu runs are queued until the schedule's earlier runs have finished", count);
}

static int wait_for_runs(const struct cli *cli, const json_t *runs)
{
	int status = CLI_OK;
	const json_t *run;
	size_t i;

	tell_queued(runs);
	json_array_foreach (runs, i, run) {
		struct cli one = *cli;

		one.operand_count = 0;
		one.filter_count = 0;
		one.json = 0;
		(void)filter_set(&one, "group", task_text(run, "name"));
		if (command_wait(&one) != CLI_OK)
			status = CLI_FAILED;
	}
	return status;
}

static int rerun(const struct cli *cli, const char *path, const struct period *period)
{
	struct call call = { .once = !cli->dry_run, .quiet = 1 };
	json_t *body = make_body(cli, period);
	int status = CLI_FAILED;

	if (body && call_post(cli, &call, path, body) == 0) {
		const json_t *runs = json_object_get(call.json, "runs"), *step;
		size_t i;

		if (cli->json)
			print_json(call.json);
		else
			print_plan(cli, period, runs, json_object_get(call.json, "plan"));
		tell_kept_overrides(cli, runs);
		status = cli->wait ? wait_for_runs(cli, runs) : CLI_OK;
		json_array_foreach (json_object_get(call.json, "plan"), i, step)
			if (strcmp(task_text(step, "reason"), "removed") == 0)
				status = CLI_FAILED; /* That run stays stale. */
	} else {
		(void)call_tell_quiet(cli, &call);
	}
	json_decref(body);
	call_fini(&call);
	return status;
}

static int rerun_period(const struct cli *cli, const char *schedule)
{
	char *get = schedule_path(schedule, ""), *post = schedule_path(schedule, "/rerun");
	struct period period = { 0 };
	struct call call = { .quiet = 1 };
	const int exists = get && post && call_ask(cli, &call, "GET", get, NULL) == 0;
	int status = CLI_FAILED;

	if (!exists && call.status != 404) /* The runs outlive their schedule. */
		(void)call_tell_quiet(cli, &call);
	else if (period_open(&period, cli, exists ? call.json : NULL) == 0 &&
		 period_follow_runs(&period, cli, schedule) == 0 && period_limit_to_past(&period) == 0)
		status = rerun(cli, post, &period);
	period_close(&period);
	call_fini(&call);
	free(get);
	free(post);
	return status;
}

int command_rerun(struct cli *cli)
{
	const struct period utc = { .zone.name = "UTC" };
	char path[CALL_PATH_MAX];

	if (check_usage(cli) != CLI_OK)
		return CLI_USAGE;
	if (cli->operand_count == 0)
		return rerun_period(cli, filter_value(cli, "schedule"));
	return runs_path(path, cli->operands[0], "/rerun") == 0 ? rerun(cli, path, &utc) : CLI_FAILED;
}

/* Fetches the newest try of a task, and returns 1 if it is an unfinished sensor. */
static int fetch_sensor(const struct cli *cli, struct call *call, json_int_t id)
{
	for (; id > 0; id = task_number(call->json, "retried_by"))
		if (call_ask_task(cli, call, id) != 0)
			return 0;
	return json_object_get(call->json, "check_every_ms") && !task_is_array(call->json) &&
	       !task_is_final(call->json);
}

/* A running task cannot be marked, so a sensor is marked in the pause after its check. */
static int post_mark(const struct cli *cli, struct call *call, json_int_t id, const json_t *body)
{
	const uint64_t until_ns = dtss_now().mono_ns + NS_PER_MS * 1000 * MARK_WAIT_S;
	struct call sensor = { .quiet = 1 };
	char path[64];
	int rc, waits;

	snprintf(path, sizeof path, "/tasks/%lld/mark", (long long)id);
	rc = call_post(cli, call, path, body);
	waits = call->status == 409 && fetch_sensor(cli, &sensor, id);
	if (waits)
		say("task %lld is running a check; waiting up to %ds for it to finish", (long long)id, MARK_WAIT_S);
	while (waits && call->status == 409 && dtss_now().mono_ns < until_ns) {
		usleep(WAIT_MS_MIN * 1000);
		waits = fetch_sensor(cli, &sensor, id);
		if (strcmp(task_text(sensor.json, "state"), "running") != 0)
			rc = call_post(cli, call, path, body);
	}
	call_fini(&sensor);
	return rc;
}

int command_mark(struct cli *cli)
{
	struct call call = { .once = 1, .quiet = 1 };
	json_int_t id;
	json_t *body, *marked;
	int rc;

	if (strcmp(cli->operands[1], "succeeded") != 0)
		return options_refuse(
			cli->program,
			"cannot mark a task as \"%.64s\": the only state is succeeded; to stop a task, use "
			"dtss cancel",
			cli->operands[1]);
	body = json_pack("{s:s,s:s}", "state", "succeeded", "reason",
			 filter_value(cli, "reason") ? filter_value(cli, "reason") : "");
	if (!body)
		return options_refuse(cli->program, "--reason: invalid UTF-8");
	if (!filter_value(cli, "reason"))
		(void)json_object_del(body, "reason");
	id = operand_id(cli, cli->operands[0]);
	rc = id > 0 && post_mark(cli, &call, id, body) == 0 ? 0 : call_tell_quiet(cli, &call);
	if (rc == 0 && cli->json)
		print_json(call.json);
	else if (rc == 0)
		printf("%lld\n", (long long)task_number(call.json, "id"));
	marked = rc == 0 ? json_pack("[O]", call.json) : NULL;
	rerun_hint_tasks(cli, marked);
	json_decref(marked);
	json_decref(body);
	call_fini(&call);
	return rc == 0 ? CLI_OK : CLI_FAILED;
}
