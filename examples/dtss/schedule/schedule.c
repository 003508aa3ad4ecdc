/* SPDX-License-Identifier: MIT */
#include "dtss/schedule/schedules.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "common/json/json_container.h"
#include "common/json/json_schedule.h"
#include "common/rfc3339.h"
#include "common/zoneinfo.h"
#include "common/step.h"
#include "dtss/client/again.h"
#include "dtss/client/cells.h"
#include "dtss/client/key.h"
#include "dtss/client/runs.h"
#include "dtss/client/schedule_path.h"
#include "dtss/files/files.h"
#include "dtss/follow/unused_input.h"
#include "dtss/output/warn.h"
#include "dtss/run/complete.h"
#include "dtss/run/mistakes.h"
#include "dtss/schedule/directory.h"
#include "dtss/spec/affinity.h"
#include "dtss/spec/caller.h"
#include "dtss/spec/needs.h"
#include "dtss/view/schedule.h"
#include "dtss/view/view.h"
#include "dtss/workflow/reader.h"

/* dtss schedule add, and dtss signal. */
#define ON_LEN (sizeof DTSS_TAG_ON - 1)

json_t *schedule_definition(const json_t *view)
{
	json_t *definition = json_object();

	for (size_t i = 0; i < json_schedule.count; i++) {
		const char *name = json_schedule.fields[i].name;

		if (json_object_get(view, name))
			json_object_set(definition, name, json_object_get(view, name));
	}
	return definition;
}

int schedule_state_removed(json_t *definition, const json_t *stored)
{
	static const char *const members[] = { "expect_ms", "max_active_runs" };

	for (size_t i = 0; i < LENGTH(members); i++)
		if (json_object_get(stored, members[i]) && !json_object_get(definition, members[i]) &&
		    json_object_set_new(definition, members[i], json_integer(0)) != 0)
			return out_of_memory();
	if (json_object_get(stored, "dynamic") && !json_object_get(definition, "dynamic") &&
	    json_object_set_new(definition, "dynamic", json_false()) != 0)
		return out_of_memory();
	return 0;
}

static int put(struct cli *cli, struct call *call, const json_t *schedule, int is_new)
{
	char *body = json_dumps(schedule, JSON_COMPACT);
	const char *path = is_new ? "/schedules?new=1" : "/schedules";
	const int rc = body ? call_persist(cli, call, "POST", path, body) : out_of_memory();

	free(body);
	return rc;
}

/* A workflow runs without its source and parameters too, so they must not be the reason for a refusal. */
int schedule_put(struct cli *cli, struct call *call, json_t *schedule, int is_new)
{
	int rc, too_big;

	if (uploads_resolve(cli, json_object_get(schedule, cli->file ? "tasks" : "task"), cli->file, UPLOADS_SEND) != 0)
		return -1;
	if (!json_object_get(schedule, "source") && !json_object_get(schedule, "parameters"))
		return put(cli, call, schedule, is_new);
	call->quiet = 1;
	rc = put(cli, call, schedule, is_new);
	call->quiet = 0;
	too_big = call->status == 413 || strcmp(task_text(call->json, "code"), "TOO_BIG") == 0;
	if (rc == 0 || (!too_big && !runs_are_unavailable(call)))
		return rc == 0 ? 0 : call_tell_quiet(cli, call);
	(void)json_object_del(schedule, "source");
	(void)json_object_del(schedule, "parameters");
	if (!too_big)
		(void)json_object_del(schedule, "description");
	rc = put(cli, call, schedule, is_new);
	if (rc == 0 && too_big)
		say("warning: the schedule was stored without the workflow's source and parameters, "
		    "because the request was too large with them");
	return rc;
}

/* An edit that leaves the programs and their directory alone is not refused for them. */
static int sets_programs(const struct cli *cli)
{
	return !(cli->command->flags & COMMAND_EDITS) || cli->file || cli->operand_count > 1 ||
	       json_object_get(cli->given, "cwd") || json_object_get(cli->given, "notify-run");
}

int schedule_warn(const struct cli *cli, const json_t *schedule, int is_stored)
{
	int rc = 0, checks = is_stored;

	if (is_stored)
		warn_accepted();
	for (size_t i = 0; i < json_schedule_task_count(schedule); i++)
		checks |= json_is_true(json_object_get(json_schedule_task(schedule, i), "strict"));
	if (!is_stored && needs_check_memory(cli->task) != 0) /* The tasks of a file were checked when it was read. */
		return -1;
	/* In a workflow, an earlier task may create the program of a later one. */
	for (size_t i = 0; !is_stored && sets_programs(cli) && rc == 0 && i < json_schedule_task_count(schedule); i++)
		rc = mistakes_check_programs(json_schedule_task(schedule, i), json_schedule_task(schedule, i),
					     !json_object_get(schedule, "tasks"));
	for (size_t i = 0; checks && rc == 0 && i < json_schedule_task_count(schedule); i++)
		needs_note(json_schedule_task(schedule, i));
	if (checks && rc == 0 && (rc = schedule_warn_unwatched(cli, schedule, 0)) == 0)
		rc = needs_check(cli);
	return rc < 0 ? -1 : 0;
}

/* Returns 1 if the command line has a script, such as that of sh -c, which can hide a failure in a pipe. */
static int gives_unchecked_pipe(const struct cli *cli)
{
	const json_t *argv = json_object_get(cli->task, "argv");
	const size_t position = script_position(argv);

	return position > 0 && !json_lists(cli->task, "argv", "pipefail") &&
	       script_has_unchecked_pipe(json_string_value(json_array_get(argv, position)));
}

/* The name alone, for scripts; people are told how it was understood. */
void schedule_told(const struct cli *cli, const json_t *schedule)
{
	char words[SENTENCE_MAX], next[32];

	(void)schedule_warn(cli, schedule, 1);
	/* This check comes after the schedule is stored, because earlier releases accepted such a strict schedule. */
	if (gives_unchecked_pipe(cli))
		(void)warn_request(json_object_get(schedule, "task"), DTSS_WARNING_UNCHECKED_COMMAND,
				   SCRIPT_UNCHECKED_PIPE);
	if (cli->json) {
		print_json(schedule);
		return;
	}
	output_printf(stdout, "%s\n", task_text(schedule, "name"));
	if (!cli->terminal)
		return;
	schedule_words(schedule, words, sizeof words);
	task_when(schedule, "next", next, sizeof next);
	say("%s%s%s", words, next[0] ? "; next run: " : "", next);
}

/* ---- what the command line says ---- */

static int has_trigger(const struct cli *cli)
{
	return json_object_get(cli->schedule, "cron") || json_object_get(cli->schedule, "signal");
}

static int mentions_file(char **words, int count)
{
	for (int i = 1; i < count; i++)
		if (strncmp(words[i], "-f", 2) == 0 || strncmp(words[i], "--file", 6) == 0)
			return 1;
	return 0;
}

/* With an image, a schedule needs no command and therefore no "--". */
static int mentions_image(char **words, int count)
{
	for (int i = 1; i < count; i++)
		if (strcmp(words[i], "--image") == 0 || strncmp(words[i], "--image=", strlen("--image=")) == 0)
			return 1;
	return 0;
}

static int ends_with_yaml(const char *word)
{
	const char *dot = strrchr(word, '.');

	return dot && (strcmp(dot, ".yaml") == 0 || strcmp(dot, ".yml") == 0);
}

/* No command can begin before an option has said when it runs. Without "--", the word may be a command in the wrong place. */
int schedule_take_name(struct cli *cli, char **words, int count)
{
	int dashes = 1;

	while (dashes < count && strcmp(words[dashes], "--") != 0)
		dashes++;
	if (json_object_get(cli->task, "name") || (count > 1 && words[1][0] != '-'))
		return 0;
	if (cli->file || (!has_trigger(cli) && (dashes < count || mentions_file(words, count) ||
						json_task_has_image(cli->task) || mentions_image(words, count))))
		return json_object_set_new(cli->task, "name", json_string(words[0])) == 0;
	if ((dashes == 1 && count > 1) || (count == 3 && mentions_file(words, count) && ends_with_yaml(words[2])))
		say("treating \"%.64s\" as the command; "
		    "to name the schedule, put the name before the options or use --name",
		    words[0]);
	return 0;
}

/* Returns the position of the command in operands such as "NAME --cron @daily COMMAND", or 0 if they have another form. */
static int command_after_options(const struct cli *cli)
{
	static const char *const triggers[] = { "cron", "every", "on-signal", "on-file" };
	struct option_def defs[COMMAND_OPTIONS_MAX];
	const size_t count = cli->table->options(cli->command, defs);
	int at = 1, names_trigger = 0;

	while (at < cli->operand_count && strncmp(cli->operands[at], "--", 2) == 0) {
		const char *name = cli->operands[at++] + 2;

		for (size_t i = 0; i < LENGTH(triggers); i++)
			names_trigger |= strncmp(name, triggers[i], strlen(triggers[i])) == 0;
		for (size_t i = 0; i < count; i++)
			at += defs[i].value && strcmp(defs[i].name, name) == 0;
	}
	return names_trigger && at < cli->operand_count ? at : 0;
}

static int refuse_without_dashes(const struct cli *cli, int command_at)
{
	json_t *line = json_pack("{s:[]}", "argv"), *words = json_object_get(line, "argv");
	char text[SENTENCE_MAX];

	for (int i = 0; i < cli->operand_count; i++) {
		if (i == command_at)
			(void)json_array_append_new(words, json_string("--"));
		(void)json_array_append_new(words, json_string(cli->operands[i]));
	}
	task_command(line, text, sizeof text);
	json_decref(line);
	return options_refuse("dtss schedule add",
			      "without --, the options must come before the command \"%.64s\"; "
			      "if that is the schedule's name, write: dtss schedule add %s%s",
			      cli->operands[0], json_object_size(cli->given) > 0 ? "... " : "", text);
}

static int refuse_without_trigger(const struct cli *cli)
{
	static const char expected[] =
		"expected --cron EXPRESSION, --every DURATION, --on-signal NAME or --on-file PATTERN";

	if (command_after_options(cli) > 0 && !json_object_get(cli->given, "--"))
		return refuse_without_dashes(cli, command_after_options(cli));
	if (cli->operand_count <= 1)
		return options_refuse("dtss schedule add", "%s%s", expected,
				      cli->file ? ", or \"schedule:\" in the file" : "");
	return options_refuse("dtss schedule add",
			      "%s before the command \"%.64s\", as in: [NAME] --every 5s -- COMMAND", expected,
			      cli->operands[0]);
}

/* Returns "report" for the image registry.example:5000/team/report:2. */
static json_t *name_of_image(const char *image)
{
	const char *name = strrchr(image, '/') ? strrchr(image, '/') + 1 : image;

	return json_stringn(name, strcspn(name, ":@"));
}

/* --name is that of the schedule; its tasks are called so unless they say otherwise. */
static int take_name(struct cli *cli)
{
	const char *given = json_string_value(json_object_get(cli->task, "name"));
	const char *program = cli->operand_count > 0 ? cli->operands[0] : NULL;
	const char *slash = program ? strrchr(program, '/') : NULL;
	const char *own = slash && slash[1] ? slash + 1 : program;
	int rc = given || own ? json_object_set_new(cli->schedule, "name", json_string(given ? given : own)) : 0;

	if (!given && !own && json_task_has_image(cli->task))
		rc = json_object_set_new(cli->schedule, "name", name_of_image(task_text(cli->task, "image")));
	json_object_del(cli->task, "name");
	if (rc != 0)
		say("--name: invalid UTF-8");
	return rc;
}

/* Whose clocks count: this machine's, by a name that the scheduler knows too. */
static int take_zone(struct cli *cli)
{
	struct problem p = { 0 };
	struct zoneinfo zone;
	int rc;

	if (json_object_get(cli->schedule, "tz"))
		return 0;
	if (zoneinfo_open(&zone, NULL, &p) != 0) {
		say("%s", p.sentence);
		return -1;
	}
	rc = zone.name[0] ? 0 : -1;
	if (rc != 0)
		say("cannot determine the name of the local time zone; specify --tz ZONE");
	else if (strcmp(zone.name, "UTC") != 0 && strcmp(zone.name, "Etc/UTC") != 0)
		rc = json_object_set_new(cli->schedule, "tz", json_string(zone.name));
	zoneinfo_close(&zone);
	return rc;
}

int schedule_take_times(const struct cli *cli, json_t *definition)
{
	static const char *const bounds[] = { "begin", "end" };

	for (size_t i = 0; i < LENGTH(bounds); i++) {
		const char *text = task_text(cli->given, bounds[i]);
		struct problem p = { 0 };

		if (text[0] && rfc3339_parse(text, &(int64_t){ 0 }) != 0 &&
		    json_time_take(&p, definition, bounds[i], text,
				   task_text(definition, "tz")[0] ? task_text(definition, "tz") : "UTC") != 0) {
			say("--%s: %s", bounds[i], p.sentence);
			return -1;
		}
	}
	return 0;
}

/* A schedule passes no environment, so here_env is free to tell an agent that it runs on the same machine. */
int schedule_place(struct cli *cli)
{
	return caller_place(cli) != 0 ? -1 : caller_machine(cli);
}

/* ---- files ---- */

/* The worker that the task is for; NULL: any. */
static const char *task_on(const json_t *task)
{
	json_t *tag;
	size_t i;

	json_array_foreach (json_object_get(task, "tags"), i, tag)
		if (strncmp(json_string_value(tag), DTSS_TAG_ON, ON_LEN) == 0)
			return json_string_value(tag) + ON_LEN;
	return NULL;
}

/* A file is where it is: the task runs there, on this machine if nothing else was said. */
static int take_host(json_t *task, char host[DTSS_NAME_LEN_MAX + 1])
{
	json_t *tags = json_object_get(task, "tags");
	char tag[DTSS_TAG_LEN_MAX + 1];

	if (gethostname(host, DTSS_NAME_LEN_MAX) != 0 ||
	    snprintf(tag, sizeof tag, DTSS_TAG_ON "%s", host) >= (int)sizeof tag) {
		say("this machine's host name is unavailable or too long; specify --on WORKER");
		return -1;
	}
	if (!tags)
		json_object_set_new(task, "tags", tags = json_array());
	return json_array_append_new(tags, json_string(tag));
}

/* The scheduler refuses what would lose a file. This one it could not tell from what find(1) takes. */
static int files_refuse(const json_t *task)
{
	json_t *word;
	size_t i;

	json_array_foreach (json_object_get(task, "argv"), i, word) {
		const char *text = json_string_value(word);

		if (strstr(text, "{}") && strcmp(text, "{}") != 0) {
			say("\"%.64s\": {} must be a separate argument; in a shell command, use \"$DTSS_FILE\" for the path",
			    text);
			return -1;
		}
	}
	return 0;
}

/* "file:/in/" and a pattern becomes "file:WORKER:/in/…" or "file:WORKER:USER:/in/…": agents know themselves by that. */
static int take_files(json_t *schedule)
{
	const char *signal = task_text(schedule, "signal"), *path = strchr(signal, '/');
	json_t *task = json_schedule_task(schedule, 0);
	char host[DTSS_NAME_LEN_MAX + 1] = "", *made = NULL;
	const char *on = task_on(task), *user = task_text(task, "user");
	int rc;

	if (strncmp(signal, DTSS_SIGNAL_FILE, FILE_LEN) != 0 || !path)
		return 0;
	for (size_t i = 0; i < json_schedule_task_count(schedule); i++)
		if (files_refuse(json_schedule_task(schedule, i)) != 0)
			return -1;
	if (!on && path - signal > (ptrdiff_t)FILE_LEN) /* of one that is changed, and whose task may run anywhere */
		snprintf(host, sizeof host, "%.*s", (int)strcspn(signal + FILE_LEN, ":"), signal + FILE_LEN);
	else if (!on && take_host(task, host) != 0)
		return -1;
	rc = asprintf(&made, DTSS_SIGNAL_FILE "%s:%s%s%s", on ? on : host, user, user[0] ? ":" : "", path);
	if (rc >= 0)
		rc = json_object_set_new(schedule, "signal", json_string(made));
	free(made);
	return rc;
}

/* "@reboot" becomes the signal that the agent of the task's machine sends when that has started. */
static int take_reboot(json_t *schedule)
{
	json_t *task = json_schedule_task(schedule, 0);
	char host[DTSS_NAME_LEN_MAX + 1] = "";
	const char *signal = task_text(schedule, "signal");

	if (strcmp(task_text(schedule, "cron"), "@reboot") != 0)
		return 0;
	if ((signal[0] && strncmp(signal, SCHEDULE_BOOT, strlen(SCHEDULE_BOOT)) != 0) ||
	    task_text(schedule, "each")[0]) {
		say("@reboot cannot be combined with --on-signal, --on-file or --on-each");
		return -1;
	}
	if (!task_on(task) && take_host(task, host) != 0)
		return -1;
	json_object_del(schedule, "cron");
	return json_object_set_new(schedule, "signal", json_sprintf(SCHEDULE_BOOT "%s", task_on(task)));
}

/* The tasks of a workflow run on the machine that has the file or has booted, unless they ask for another worker. */
static int bind_workflow(const json_t *schedule)
{
	const char *signal = task_text(schedule, "signal"), *worker = strchr(signal, ':');
	json_t *task;
	size_t i;

	if (strncmp(signal, DTSS_SIGNAL_FILE, FILE_LEN) != 0 &&
	    strncmp(signal, SCHEDULE_BOOT, strlen(SCHEDULE_BOOT)) != 0)
		return 0;
	json_array_foreach (json_object_get(schedule, "tasks"), i, task)
		if (json_array_size(json_object_get(task, "tags")) == 0 &&
		    json_object_set_new(task, "tags",
					json_pack("[s+%]", DTSS_TAG_ON, worker + 1, strcspn(worker + 1, ":"))) != 0)
			return -1;
	return 0;
}

int schedule_lacks_watcher(const json_t *schedule)
{
	return !task_on(json_schedule_task(schedule, 0)) &&
	       (strcmp(task_text(schedule, "cron"), "@reboot") == 0 ||
		strncmp(task_text(schedule, "signal"), DTSS_SIGNAL_FILE "/", FILE_LEN + 1) == 0);
}

int schedule_bind(json_t *schedule)
{
	return take_reboot(schedule) == 0 && take_files(schedule) == 0 ? bind_workflow(schedule) : -1;
}

static int take_task(struct cli *cli)
{
	if (cli->operand_count > 0 && task_take_command(cli, cli->operands, cli->operand_count) != 0)
		return -1;
	return json_object_set(cli->schedule, "task", cli->task);
}

static void advise_on_conflict(const struct cli *cli, const char *name)
{
	char *path = schedule_path(name, "");
	struct call call = { .quiet = 1 };

	if (path && call_ask(cli, &call, "GET", path, NULL) != 0 && call.status == 404)
		say("the name %s belongs to a schedule of another owner; choose another name with --name", name);
	else
		say("choose another name with --name, or change the existing schedule with dtss schedule edit %s",
		    name);
	call_fini(&call);
	free(path);
}

int command_schedule_add(struct cli *cli)
{
	struct call call = { 0 };
	int rc;

	if (cli->operand_count == 0 && !cli->file && !json_task_has_image(cli->task))
		return options_refuse("dtss schedule add", "missing argument: expected %s or --file FILE",
				      cli->command->operands);
	if (!has_trigger(cli) && !cli->file)
		return refuse_without_trigger(cli);
	if (schedule_check_options(cli, cli->file != NULL, cli->operand_count > 0) != CLI_OK)
		return CLI_USAGE;
	rc = take_name(cli);
	if (rc == 0 && has_trigger(cli))
		rc = take_zone(cli);
	if (rc == 0)
		rc = schedule_directory_choose(cli, cli->schedule);
	if (rc == 0)
		rc = cli->file ? schedule_take_workflow(cli, cli->schedule) : take_task(cli);
	if (rc == 0 && !has_trigger(cli))
		return refuse_without_trigger(cli);
	if (rc == 0 && (schedule_bind(cli->schedule) != 0 || affinity_bind_schedule(cli, cli->schedule) != 0 ||
			schedule_take_times(cli, cli->schedule) != 0 || (!cli->file && unused_input_refuse(cli) != 0) ||
			schedule_warn(cli, cli->schedule, 0) != 0))
		rc = -1;
	if (rc == 0 && (rc = schedule_put(cli, &call, cli->schedule, 1)) != 0 && call.status == 409 &&
	    strcmp(task_text(call.json, "field"), "renamed_from") != 0)
		advise_on_conflict(cli, task_text(cli->schedule, "name"));
	if (rc == 0)
		schedule_told(cli, call.json);
	call_fini(&call);
	return rc == 0 ? CLI_OK : CLI_FAILED;
}

/* ---- a signal ---- */

const char *signal_set_key(const struct option_arg *arg)
{
	const char *key = arg->value;
	size_t len = 0;

	while ((unsigned char)key[len] >= ' ' && key[len] != '\177')
		len++;
	((struct cli *)arg->ctx)->key = key;
	return len == 0 || len > DTSS_NAME_LEN_MAX || key[len] ? "expected 1 to 255 bytes without control characters" :
								 NULL;
}

static int send_signal(struct cli *cli)
{
	char key[TASK_KEY_LEN];
	struct call call = { .once = 1, .own_key = cli->key, .skips_cells = 1 };
	char *name = curl_easy_escape(NULL, cli->operands[0], 0), *path = NULL;
	int rc = name ? asprintf(&path, "/signals/%s", name) : -1;

	if (!call.own_key && task_new_key(key) == 0) /* The user needs the key to complete a partial delivery. */
		call.own_key = key;
	if (rc < 0)
		say("out of memory");
	else
		rc = call_persist(cli, &call, "POST", path, cli->operand_count > 1 ? cli->operands[1] : "");
	if (rc != 0 && call.status && cells_response_is_partial()) {
		call_tell(cli, &call);
		if (call.own_key)
			say("to deliver the signal to the remaining cells, repeat the command with --key %s",
			    call.own_key);
	} else if (rc == 0 && cli->json)
		print_json(call.json);
	else if (rc == 0 && task_number(call.json, "schedules") + task_number(call.json, "tasks") == 0)
		say("no schedule or task is waiting for signal %s", cli->operands[0]);
	curl_free(name);
	free(rc >= 0 || path ? path : NULL);
	call_fini(&call);
	return rc == 0 ? CLI_OK : CLI_FAILED;
}

/* In a rehearsal, the signal goes to the process that runs the workflow. */
int signal_is_offline(const struct cli *cli)
{
	(void)cli;
	return getenv("DTSS_REHEARSAL") != NULL;
}

int command_signal(struct cli *cli)
{
	return signal_is_offline(cli) ? step_signal(cli->operands[0]) : send_signal(cli);
}
