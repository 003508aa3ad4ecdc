/* SPDX-License-Identifier: MIT */
#include "dtss/schedule/schedules.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "dtss/client/again.h"
#include "dtss/output/table.h"
#include "dtss/tasks/view.h"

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

/* ---- ls ---- */

/* People read clocks, programs instants. */
static void when_text(const struct cli *cli, const json_t *schedule, const char *member, char buf[32])
{
	if (cli->terminal)
		task_when(schedule, member, buf, 32);
	else
		snprintf(buf, 32, "%s", task_text(schedule, member));
}

/* "running", "succeeded", "failed, exit 1"; "" when its last task has not begun to be, or was removed. Of one that was
 * retried it is what has come of that. */
static void result_text(const struct cli *cli, const json_t *schedule, char *buf, size_t cap)
{
	json_int_t id = task_number(schedule, "last_task");
	struct call call = { .quiet = 1 };
	char path[64], end[64];

	buf[0] = '\0';
	while (id > 0) {
		snprintf(path, sizeof path, "/tasks/%lld", (long long)id);
		if (call_ask(cli, &call, "GET", path, NULL) != 0)
			break;
		task_end(call.json, end, sizeof end);
		snprintf(buf, cap, "%s%s%s", task_text(call.json, "state"),
			 strcmp(task_text(call.json, "state"), "failed") == 0 ? ", " : "",
			 strcmp(task_text(call.json, "state"), "failed") == 0 ? end : "");
		id = task_number(call.json, "retried_by");
	}
	call_fini(&call);
}

/* On a terminal the result stands beside the time; programs have it behind what they knew before. */
static int add_row(void *ctx, const json_t *schedule)
{
	const char *cron = task_text(schedule, "cron"), *signal = task_text(schedule, "signal");
	char when[2 * DTSS_NAME_LEN_MAX + 16], command[COMMAND_TEXT_MAX], next[32], last[32], runs[24], skips[24],
		result[96];
	struct table *t = ctx;

	if (t->cli->json) {
		print_json(schedule);
		return 0;
	}
	snprintf(when, sizeof when, "%s%s%s", cron, cron[0] && signal[0] ? "; " : "", signal);
	task_command(json_object_get(schedule, "task"), command, sizeof command);
	when_text(t->cli, schedule, "next", next);
	when_text(t->cli, schedule, "last", last);
	snprintf(runs, sizeof runs, "%lld", (long long)task_number(schedule, "runs"));
	snprintf(skips, sizeof skips, "%lld", (long long)task_number(schedule, "skips"));
	result_text(t->cli, schedule, result, sizeof result);
	table_add(t, (const char *[]){ task_text(schedule, "name"), when,
				       json_is_true(json_object_get(schedule, "paused")) ? "paused" : next, last,
				       t->cli->terminal ? result : runs, t->cli->terminal ? runs : skips,
				       t->cli->terminal ? skips : command, t->cli->terminal ? command : result });
	return 0;
}

int command_schedule_ls(struct cli *cli)
{
	struct table t = { cli,
			   { "NAME", "WHEN", "NEXT", "LAST", "RESULT", "RUNS", "SKIPPED", "COMMAND" },
			   .columns = 8 };
	int rc = schedules_each(cli, add_row, &t);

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
		char *path = schedule_path(cli->operands[i], rest);

		if (!path || call_ask(cli, &call, method, path, NULL) != 0)
			status = CLI_FAILED;
		else if (cli->json)
			print_json(call.json);
		else if (answered && answered(cli, call.json) != 0)
			status = CLI_FAILED;
		free(path);
	}
	call_fini(&call);
	return status;
}

static int show(struct cli *cli, const json_t *schedule)
{
	static const char *const not_shown[] = { "argv", "here", "here_boot", "here_host" };
	json_t *plain = json_copy((json_t *)schedule), *task = json_copy(json_object_get(schedule, "task"));
	char words[SENTENCE_MAX], command[COMMAND_TEXT_MAX], result[96];

	result_text(cli, schedule, result, sizeof result);
	json_object_del(plain, "task");
	schedule_words(schedule, words, sizeof words);
	task_command(task, command, sizeof command);
	for (size_t i = 0; i < sizeof not_shown / sizeof not_shown[0]; i++)
		json_object_del(task, not_shown[i]);
	print_members(plain);
	print_members(json_object_size(task) ? task : NULL);
	printf("%-18s%s\n%-18s%s\n", "command", command, "in words", words);
	if (result[0])
		printf("%-18s%s\n", "last result", result);
	json_decref(plain);
	json_decref(task);
	return 0;
}

int command_schedule_show(struct cli *cli)
{
	return each_schedule(cli, "GET", "", show);
}

/* A schedule for each worker may skip them all; its last task is then an older one. */
static int fired(struct cli *cli, const json_t *schedule)
{
	(void)cli;
	if (task_text(schedule, "each")[0] && strcmp(task_text(schedule, "skipped"), task_text(schedule, "last")) > 0) {
		say("schedule %s created no task for any worker with tag \"%s\": %s", task_text(schedule, "name"),
		    task_text(schedule, "each"), task_text(schedule, "skipped_for"));
		return -1;
	}
	printf("%lld\n", (long long)task_number(schedule, "last_task"));
	return 0;
}

int command_schedule_verb(struct cli *cli)
{
	const char *verb = strchr(cli->command->name, ' ') + 1;
	char rest[16];

	snprintf(rest, sizeof rest, "/%s", strcmp(verb, "rm") == 0 ? "remove" : verb);
	return each_schedule(cli, "POST", rest, strcmp(verb, "fire") == 0 ? fired : NULL);
}
