/* SPDX-License-Identifier: MIT */
#include "dtss/tasks/logs.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "dtss/client/again.h"
#include "dtss/client/filter.h"
#include "dtss/client/prefetch.h"
#include "dtss/follow/follow.h"
#include "dtss/follow/merge.h"
#include "dtss/follow/watch.h"
#include "dtss/output/data.h"
#include "dtss/output/live.h"
#include "dtss/output/records.h"
#include "dtss/select/group.h"
#include "dtss/select/indices.h"
#include "dtss/tasks/logs_array.h"
#include "dtss/tasks/logs_new.h"
#include "dtss/view/flow.h"
#include "dtss/view/view.h"

#define OFFSET_BEYOND_END (UINT64_C(1) << 52)
#define LOG_PATH_MAX 128

static int hinted;  /* 1: hint_stderr() has printed its hint. */
static int has_gap; /* 1: tell_gap() has reported missing bytes since print_log() began. */

/* Standard error and JSON records are logs, and so is everything that --new prints. */
static int prints_data(const struct cli *cli)
{
	return data_is_expected() && !cli->from_stderr && !cli->json && !cli->new_tasks;
}

/* attempt 0 is the last one. */
static void log_path(char path[LOG_PATH_MAX], json_int_t id, int is_stderr, uint64_t attempt)
{
	const int len = snprintf(path, LOG_PATH_MAX, "/tasks/%lld/log?stream=%s", (long long)id,
				 is_stderr ? "stderr" : "stdout");

	if (attempt)
		snprintf(path + len, LOG_PATH_MAX - (size_t)len, "&attempt=%" PRIu64, attempt);
}

/* Where the last lines begin, so many of them. */
static size_t tail_at(const char *text, size_t len, uint64_t lines)
{
	size_t at = len;

	while (at > 0 && (text[at - 1] != '\n' || at == len || --lines > 0))
		at--;
	return at;
}

static void tell_gap(json_int_t id, uint64_t bytes)
{
	has_gap |= bytes > 0;
	if (bytes > 0)
		say("task %lld: output truncated: %llu bytes are missing from the middle", (long long)id,
		    (unsigned long long)bytes);
}

/* Appends what a running attempt has written beyond its output limit. Returns the offset after the last byte. */
static uint64_t fetch_recent(struct cli *cli, struct call *call, json_int_t id, const char *log)
{
	struct call recent = { .quiet = 1, .reached = 1 };
	uint64_t end = call->len;
	char path[LOG_PATH_MAX + 64];

	snprintf(path, sizeof path, "%s&recent=1&offset=%" PRIu64, log, end);
	if (call_fetch(cli, &recent, path) == 0) {
		call->cap = call->len + FOLLOW_NOTICE_MAX + recent.len + 1;
		call->text = realloc(call->text, call->cap);
		if (!call->text)
			abort();
		if (recent.left_out && recent.len > 0)
			call->len += (size_t)snprintf(call->text + call->len, FOLLOW_NOTICE_MAX, FOLLOW_NOTICE,
						      (unsigned long long)recent.left_out);
		if (recent.len > 0)
			memcpy(call->text + call->len, recent.text, recent.len);
		call->len += recent.len;
		end += recent.left_out + recent.len;
		tell_gap(id, recent.left_out);
	}
	call_fini(&recent);
	return end;
}

/* Unless call->left_out is set, which means that the attempt has ended, *ret_end is the offset at which to continue. */
static int fetch_log(struct cli *cli, struct call *call, json_int_t id, uint64_t attempt, uint64_t *ret_end)
{
	char log[LOG_PATH_MAX], path[LOG_PATH_MAX + 16];
	int rc;

	log_path(log, id, cli->from_stderr, attempt);
	snprintf(path, sizeof path, "%s&whole=1", log);
	call->quiet = 0;
	rc = call_fetch(cli, call, path);
	tell_gap(id, call->left_out);
	if (rc == 0 && !call->left_out)
		*ret_end = fetch_recent(cli, call, id, log);
	return rc;
}

/* A task that wrote nothing may have indices or a retry that did. */
static void tell_elsewhere(const json_t *task)
{
	json_int_t next = task_number(task, "retried_by");
	long long id = task_number(task, "id");

	if (task_is_left_out(task))
		say("task %lld has no output, because it was left out", id);
	else if (task_is_sensing(task) || task_gave_up(task))
		say("task %lld %s%s%s", id, task_gave_up(task) ? "gave up" : "waits for its next check",
		    task_words(task)[0] ? "; last check: " : "", task_words(task));
	else if (task_has_items(task) && !json_object_get(task, "indices"))
		say("task %lld has no output, because it has no items; see dtss why %lld", id, id);
	else if (task_is_array(task))
		say("task %lld is an array; use dtss logs --array %lld to print the output of its indices", id, id);
	else if (next > 0)
		say("task %lld has no output; it was retried as task %lld", id, (long long)next);
}

/* A terminal gets stderr after stdout. */
static int stream_count(const struct cli *cli)
{
	return cli->terminal && !cli->from_stderr ? 2 : 1;
}

/*
 * The log of a function job is mostly on its standard error. Where that does not follow standard output, which may be data, it
 * goes to our own standard error.
 */
static int passes_stderr(const struct cli *cli, const json_t *task)
{
	return task_is_function(task) && !cli->terminal && !cli->from_stderr;
}

/* Does that, and leaves the stream in call. Otherwise like fetch_log(). */
static int pass_stderr(const struct cli *cli, struct call *call, json_int_t id, uint64_t attempt, uint64_t *ret_end)
{
	const int had_gap = has_gap;
	struct cli one = *cli;
	size_t at;

	one.from_stderr = 1;
	fflush(stdout);
	if (fetch_log(&one, call, id, attempt, ret_end) != 0)
		return -1;
	has_gap = had_gap; /* A log need not be whole. */
	at = cli->tail ? tail_at(call->text, call->len, cli->tail) : 0;
	if (at < call->len)
		fwrite(call->text + at, 1, call->len - at, stderr);
	return 0;
}

/* Prints the first or second of the streams of stream_count(), and leaves it in call. Otherwise like fetch_log(). */
static int print_stream(const struct cli *cli, struct call *call, json_int_t id, uint64_t attempt, int is_second,
			uint64_t *ret_end)
{
	struct cli one = *cli;
	size_t at;

	one.from_stderr |= is_second;
	if (fetch_log(&one, call, id, attempt, ret_end) != 0)
		return -1;
	at = cli->tail ? tail_at(call->text, call->len, cli->tail) : 0;
	/* Without --tail a script gets the bytes alone, as it did from the first release. */
	if (at < call->len && !cli->follow && cli->operand_count > 1 && (cli->terminal || cli->tail))
		merge_print(id, call->text + at, call->len - at);
	else if (at < call->len)
		fwrite(call->text + at, 1, call->len - at, stdout); /* A failed write is noticed at the end. */
	return 0;
}

/* Points to a task's stderr if that was left out, at most once for each command. Returns 1 if it has done so now. */
static int hint_stderr(const struct cli *cli, json_int_t id)
{
	struct call call = { .quiet = 1, .reached = 1 };
	char path[LOG_PATH_MAX];

	if (hinted || cli->terminal || cli->from_stderr)
		return 0;
	log_path(path, id, 1, cli->attempt);
	hinted = call_fetch(cli, &call, path) == 0 && call.len > 0;
	call_fini(&call);
	fflush(stdout);
	if (hinted)
		say("task %lld wrote to stderr; add --stderr to print that", (long long)id);
	return hinted;
}

static int logs_of(struct cli *cli, json_int_t id);

/* Unlike a continuation, the retry of a whole array has its own indices, which --array does not select. */
static void tell_retries(const struct cli *cli, json_int_t array)
{
	struct call call = { .quiet = 1, .advisory = 1 };

	for (json_int_t id = array; id > 0 && call_ask_task(cli, &call, id) == 0;
	     id = task_number(call.json, "retried_by"))
		if (id != array && task_is_array(call.json) &&
		    !json_object_get(json_object_get(call.json, "labels"), DTSS_LABEL_CONTINUES))
			say("array %lld was retried; print that output with dtss logs --array %lld", (long long)array,
			    (long long)id);
	call_fini(&call);
}

/* Reports it if the selected array or group has lost tasks. Returns the exit status. */
static int check_stored(const struct cli *cli, int status)
{
	const char *array = filter_value(cli, "array");
	int is_incomplete = 0;

	if (status == CLI_OK && array) {
		tell_retries(cli, atoll(array));
		is_incomplete = indices_warn_removed(cli, atoll(array));
	} else if (status == CLI_OK && filter_value(cli, "group") && !filter_value(cli, "since")) {
		is_incomplete = group_warn_removed(cli, 1);
	}
	return is_incomplete && prints_data(cli) ? CLI_FAILED : status;
}

/* An array has no output of its own, so following it means following its indices. */
static int follow_array(const struct cli *cli, json_int_t id)
{
	struct cli indices = *cli;
	int status = CLI_FAILED;
	char text[24];

	snprintf(text, sizeof text, "%lld", (long long)id);
	indices.operand_count = 0;
	indices.filter_count = 0;
	if (!filter_set(&indices, "array", text) && indices_filter(&indices) == 0)
		(void)logs_follow_arrays(&indices, logs_of, &status);
	return check_stored(&indices, status);
}

/* Prints the stored lines of one stream. *ret_end is the offset at which to continue. */
static int fetch_records(const struct cli *cli, struct records *r, uint64_t *ret_end)
{
	struct cli one = *cli;
	struct call call = { 0 };
	int rc;

	one.from_stderr = strcmp(r->stream, "stderr") == 0;
	*ret_end = OFFSET_BEYOND_END; /* This stays if the attempt has ended with truncated output. */
	rc = fetch_log(&one, &call, task_number(r->task, "id"), r->attempt, ret_end);
	if (rc == 0 && call.len > 0) {
		const size_t at = cli->tail ? tail_at(call.text, call.len, cli->tail) : 0;

		records_add(r, call.text + at, call.len - at);
	}
	if (!cli->follow)
		records_end(r);
	call_fini(&call);
	return rc;
}

static int print_records(struct cli *cli, const json_t *task)
{
	const unsigned attempts = (unsigned)json_array_size(json_object_get(task, "attempts"));
	const unsigned attempt = cli->attempt ? (unsigned)cli->attempt : attempts && !cli->new_tasks ? attempts : 1;
	const int fetches = cli->follow ? cli->tail && attempt <= attempts : attempts || cli->attempt;
	struct records both[] = { { task, "stdout", attempt, 0, "" }, { task, "stderr", attempt, 0, "" } };
	struct watch_plan plan = {
		.id = task_number(task, "id"), .attempt = attempt, .one_attempt = cli->attempt != 0, .to_stdout = 1
	};
	json_t *end;

	plan.streams = cli->from_stderr ? WATCH_STDERR : WATCH_STDOUT | WATCH_STDERR;
	plan.records = &both[cli->from_stderr];
	for (size_t i = 0; fetches && plan.records + i < both + LENGTH(both); i++)
		if (fetch_records(cli, &plan.records[i], &plan.offsets[i]) != 0)
			return CLI_FAILED;
	if (!cli->follow) {
		if (attempts == 0 && cli->operand_count == 1)
			tell_elsewhere(task);
		return CLI_OK;
	}
	end = watch_task(cli, &plan);
	records_end(&both[0]);
	records_end(&both[1]);
	json_decref(end);
	return end ? CLI_OK : CLI_FAILED;
}

static int follow(struct cli *cli, struct call *call, json_int_t id)
{
	struct watch_plan plan = {
		.id = id,
		.attempt = (unsigned)cli->attempt,
		.one_attempt = cli->attempt != 0,
		.streams = cli->from_stderr ? WATCH_STDERR : WATCH_STDOUT | (cli->terminal ? WATCH_STDERR : 0),
		.to_stdout = 1,
	};
	int is_wrong = 0, is_passing;
	json_t *end;

	plan.ret_is_wrong = prints_data(cli) ? &is_wrong : NULL;
	call->reached = cli->new_tasks;
	if ((cli->new_tasks ? call_persist_task : call_ask_task)(cli, call, id) != 0)
		return CLI_FAILED;
	if (task_is_array(call->json) && cli->operand_count == 1 &&
	    (json_object_get(call->json, "indices") || !task_is_final(call->json)))
		return follow_array(cli, id);
	if (cli->json)
		return print_records(cli, call->json);
	is_passing = passes_stderr(cli, call->json);
	plan.streams |= is_passing ? WATCH_STDERR : 0;
	plan.to_stdout = !is_passing;
	if (plan.attempt == 0 && !cli->new_tasks)
		plan.attempt = (unsigned)json_array_size(json_object_get(call->json, "attempts"));
	if (cli->tail && plan.attempt) {
		int final = task_is_final(call->json), ended = 0;

		for (int i = 0; i < stream_count(cli); i++) {
			if (print_stream(cli, call, id, plan.attempt, i, &plan.offsets[i]) != 0)
				return CLI_FAILED;
			ended |= call->left_out != 0;
		}
		if (is_passing && pass_stderr(cli, call, id, plan.attempt, &plan.offsets[1]) != 0)
			return CLI_FAILED;
		ended |= call->left_out != 0;
		if (ended && (final || plan.one_attempt))
			return CLI_OK;
		if (ended)
			plan.offsets[0] = plan.offsets[1] = 0;
		plan.attempt += (unsigned)ended;
	}
	plan.attempt += plan.attempt == 0;
	end = watch_task(cli, &plan);
	if (json_array_size(json_object_get(end, "attempts")) == 0 || task_gave_up(end))
		tell_elsewhere(end);
	else if (task_words(end)[0] && !is_passing)
		(void)hint_stderr(cli, id);
	json_decref(end);
	return end && !is_wrong ? CLI_OK : CLI_FAILED;
}

/* Explains the empty output of a command that is still running or was killed. */
static void hint_buffering(const json_t *task)
{
	const json_t *attempts = json_object_get(task, "attempts");
	const json_t *last = json_array_get(attempts, json_array_size(attempts) - 1);
	const int is_running = strcmp(task_text(task, "state"), "running") == 0;

	if (json_object_get(task, "argv") && !task_is_sensing(task) && (is_running || task_number(last, "signal") > 0))
		say("task %lld %s; without a terminal, many programs buffer their output: "
		    "use python -u, --env PYTHONUNBUFFERED=1 or stdbuf -oL",
		    (long long)task_number(task, "id"), is_running ? "has no output yet" : "was killed without output");
}

/* Explains output that is empty, or that of a failure. */
static void print_hints(const struct cli *cli, const json_t *task, size_t len)
{
	if ((len == 0 || task_words(task)[0]) && !task_is_function(task) && hint_stderr(cli, task_number(task, "id")))
		return;
	/* A group includes the indices of its arrays. */
	if (len == 0 && !(json_object_get(cli->given, "group") && task_is_array(task)))
		tell_elsewhere(task);
	if (len == 0 && cli->operand_count == 1 && !cli->from_stderr && !cli->attempt)
		hint_buffering(task);
}

/* Returns 1 if the printed output of the task is partial or altered. */
static int is_wrong_data(const struct cli *cli, const json_t *task)
{
	const int is_last = !cli->attempt || cli->attempt == json_array_size(json_object_get(task, "attempts"));

	if (!data_is_expected_of(task))
		return 0;
	if (!is_last || !data_is_altered(task))
		return has_gap;
	say(DATA_ALTERED, (long long)task_number(task, "id"));
	return 1;
}

static int print_log(struct cli *cli, struct call *call, json_int_t id)
{
	const int must_be_whole = prints_data(cli) && !cli->tail;
	uint64_t end;
	size_t len = 0;
	struct call errors = { 0 };
	int rc = 0;

	if (cli->json)
		return call_ask_task(cli, call, id) == 0 ? print_records(cli, call->json) : CLI_FAILED;
	has_gap = 0;
	for (int i = 0; i < stream_count(cli); i++) {
		if (print_stream(cli, call, id, cli->attempt, i, &end) != 0)
			return CLI_FAILED;
		len += call->len;
	}
	if (len > 0 && cli->operand_count > 1 && (cli->terminal || cli->from_stderr))
		return CLI_OK;
	call->quiet = !must_be_whole;
	if (call_ask_task(cli, call, id) != 0)
		return must_be_whole ? CLI_FAILED : CLI_OK;
	if (passes_stderr(cli, call->json))
		rc = pass_stderr(cli, &errors, id, cli->attempt, &end);
	len += errors.len;
	call_fini(&errors);
	if (rc != 0)
		return CLI_FAILED;
	if (len == 0 || cli->operand_count <= 1)
		print_hints(cli, call->json, len);
	return must_be_whole && is_wrong_data(cli, call->json) ? CLI_FAILED : CLI_OK;
}

int logs_replay(const struct cli *cli, json_int_t id)
{
	struct cli one = *cli;
	struct call call = { .reached = 1 };
	uint64_t end;
	int rc = 0, is_truncated = 0;

	for (one.from_stderr = 0; rc == 0 && one.from_stderr <= 1; one.from_stderr++) {
		rc = fetch_log(&one, &call, id, 0, &end);
		is_truncated |= !one.from_stderr && call.left_out > 0;
		if (rc == 0 && call.len > 0)
			fwrite(call.text, 1, call.len, one.from_stderr ? stderr : stdout);
		if (rc == 0 && call.len > 0 && call.text[call.len - 1] != '\n' && live_is_on() &&
		    (cli->terminal || one.from_stderr))
			fputc('\n', one.from_stderr ? stderr : stdout); /* The progress bar would erase that line. */
		fflush(stdout);
	}
	call_fini(&call);
	return rc != 0 ? -1 : is_truncated;
}

static int logs_of(struct cli *cli, json_int_t id)
{
	struct call call = { 0 };
	int status = cli->follow ? follow(cli, &call, id) : print_log(cli, &call, id);

	call_fini(&call);
	return status;
}

/* Queues the requests that fetch_recent() and hint_stderr() make after this log. */
static void prefetch_rest(const struct cli *cli, json_int_t id, const char *path, const struct call *log)
{
	char errors[LOG_PATH_MAX];

	prefetch_get(NULL, id, "%.*s&recent=1&offset=%zu", (int)(strrchr(path, '&') - path), path, log->len);
	log_path(errors, id, 1, cli->attempt);
	if (log->len == 0 && !hinted && !cli->json && !cli->terminal && !cli->from_stderr)
		prefetch_get(NULL, id, "%s", errors);
}

/* Queues the requests of fetch_log() for a task. Only print_records() names the last attempt. */
static void prefetch_logs(const struct cli *cli, json_int_t id, const char *path, const struct call *response)
{
	json_t *task = json_loadb(response->text, response->len, 0, NULL);
	const uint64_t last = cli->json ? json_array_size(json_object_get(task, "attempts")) : 0;
	const uint64_t attempt = cli->attempt ? cli->attempt : last;
	const int wants_stderr = cli->from_stderr || cli->json || cli->terminal || task_is_function(task);
	char log[LOG_PATH_MAX];

	(void)path;
	for (int is_stderr = cli->from_stderr; is_stderr <= wants_stderr; is_stderr++) {
		log_path(log, id, is_stderr, attempt);
		prefetch_get(prefetch_rest, id, "%s&whole=1", log);
	}
	json_decref(task);
}

static int logs_each(struct cli *cli)
{
	int status = CLI_OK;

	if (cli->follow && cli->operand_count > 1)
		return merge_each(cli, logs_of);
	for (int i = 0; i < cli->operand_count; i++) {
		json_int_t id = operand_id(cli, cli->operands[i]);

		prefetch_operands(cli, i, "", prefetch_logs);
		if (id == 0 || logs_of(cli, id) != CLI_OK)
			status = CLI_FAILED;
	}
	return status;
}

int command_logs(struct cli *cli)
{
	int status;

	(void)data_is_expected(); /* The children that follow several tasks write to pipes. */
	if (cli->new_tasks)
		return logs_follow_new(cli, logs_of);
	status = filter_check(cli);
	if (status != CLI_OK)
		return status;
	if (cli->follow && cli->operand_count == 0 && logs_follow_arrays(cli, logs_of, &status))
		return check_stored(cli, status);
	return check_stored(cli, filter_select(cli, logs_each));
}
