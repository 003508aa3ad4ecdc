/* SPDX-License-Identifier: MIT */
#include "dtss/tasks/columns.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "common/nearest.h"
#include "dtss/client/filter.h"
#include "dtss/client/queues.h"
#include "dtss/output/span.h"
#include "dtss/select/indices.h"
#include "dtss/tasks/warnings.h"
#include "dtss/view/flow.h"
#include "dtss/view/view.h"

/* ---- what is shown ---- */

static void show_text(const struct column *column, const json_t *task, int people, char *buf, size_t cap)
{
	(void)people;
	snprintf(buf, cap, "%s", task_text(task, column->member));
}

static void show_number(const struct column *column, const json_t *task, int people, char *buf, size_t cap)
{
	const json_t *number = json_object_get(task, column->member);

	(void)people;
	buf[0] = '\0';
	if (json_is_integer(number))
		snprintf(buf, cap, "%lld", (long long)json_integer_value(number));
}

static void show_id(const struct column *column, const json_t *task, int people, char *buf, size_t cap)
{
	if (people)
		indices_name(task, buf, cap);
	else
		show_number(column, task, people, buf, cap);
}

static void show_state(const struct column *column, const json_t *task, int people, char *buf, size_t cap)
{
	snprintf(buf, cap, "%s", people ? task_state_text(task) : task_text(task, column->member));
}

static void show_index(const struct column *column, const json_t *task, int people, char *buf, size_t cap)
{
	buf[0] = '\0';
	if (task_number(task, "array_of") > 0)
		show_text(column, task, people, buf, cap);
}

static void show_plain(const struct column *column, const json_t *task, int people, char *buf, size_t cap)
{
	(void)people;
	column->text(task, buf, cap);
}

static void show_time(const struct column *column, const json_t *task, int people, char *buf, size_t cap)
{
	if (people)
		task_when(task, column->member, buf, cap);
	else
		show_text(column, task, people, buf, cap);
}

static int64_t age_ns(const json_t *task)
{
	return task_span_ns(task, "created_at", NULL);
}

static void show_span(const struct column *column, const json_t *task, int people, char *buf, size_t cap)
{
	const int64_t span_ns = column->span_ns(task);

	(void)people;
	buf[0] = '\0';
	if (span_ns >= 0)
		span_text(span_ns, buf, cap);
}

static void show_command(const struct column *column, const json_t *task, int people, char *buf, size_t cap)
{
	const json_t *argv = json_object_get(task, "argv");

	(void)column;
	if (people && json_array_size(argv) == 3 &&
	    strcmp(json_string_value(json_array_get(argv, 0)), "/bin/sh") == 0 &&
	    strcmp(json_string_value(json_array_get(argv, 1)), "-c") == 0)
		snprintf(buf, cap, "%s", json_string_value(json_array_get(argv, 2)));
	else
		task_command(task, buf, cap);
}

static void show_name(const struct column *column, const json_t *task, int people, char *buf, size_t cap)
{
	char far[COMMAND_TEXT_MAX / 2];

	show_text(column, task, people, buf, cap);
	if (!buf[0])
		show_command(column, task, people, buf, cap);
	indices_far(task, far, sizeof far);
	if (people && far[0])
		snprintf(buf + strlen(buf), cap - strlen(buf), " (%s)", far);
	if (people && task_item(task)[0])
		snprintf(buf + strlen(buf), cap - strlen(buf), " (%s)", task_item(task));
	task_progress(task, far, sizeof far);
	if (task_is_sensing(task))
		snprintf(far, sizeof far, "%s", task_words(task));
	if (people && far[0])
		snprintf(buf + strlen(buf), cap - strlen(buf), ": %s", far);
}

static void show_tries(const struct column *column, const json_t *task, int people, char *buf, size_t cap)
{
	(void)people;
	snprintf(buf, cap, "%zu", json_array_size(json_object_get(task, column->member)));
}

static void cause_text(const json_t *task, char *buf, size_t cap)
{
	snprintf(buf, cap, "%s", task_cause(task));
}

/* The state is not always among the columns, and programs get it without this note. */
static void end_text(const json_t *task, char *buf, size_t cap)
{
	task_end(task, buf, cap);
	if (task_is_allowed_failure(task))
		snprintf(buf + strlen(buf), cap - strlen(buf), " (allowed)");
}

static void add_warnings(const json_t *task, char *buf, size_t cap)
{
	char codes[COMMAND_TEXT_MAX / 2];

	warnings_codes(task, codes, sizeof codes);
	if (codes[0])
		snprintf(buf + strlen(buf), cap - strlen(buf), "%swarning: %s", buf[0] ? "; " : "", codes);
}

/* People see the warnings here. Programs parse this column, so they get them in the free text of the next function. */
static void show_end(const struct column *column, const json_t *task, int people, char *buf, size_t cap)
{
	column->text(task, buf, cap);
	if (people)
		add_warnings(task, buf, cap);
}

static void show_reason(const struct column *column, const json_t *task, int people, char *buf, size_t cap)
{
	column->text(task, buf, cap);
	if (!people)
		add_warnings(task, buf, cap);
}

static void reason_code_text(const json_t *task, char *buf, size_t cap)
{
	snprintf(buf, cap, "%s",
		 task_text(task, "reason")[0] ? task_text(task, "reason") : dtss_reason_code(task_reason(task)));
}

static void item_text(const json_t *task, char *buf, size_t cap)
{
	snprintf(buf, cap, "%s", task_item(task));
}

static void reason_text(const json_t *task, char *buf, size_t cap)
{
	task_remark(task, buf, cap);
	if (task_words(task)[0])
		snprintf(buf, cap, "%s", task_words(task));
}

/* "17,18", or "team=a,urgent=yes". */
static void show_many(const struct column *column, const json_t *task, int people, char *buf, size_t cap)
{
	json_t *many = json_object_get(task, column->member), *one;
	const char *name;
	size_t len = 0, i;

	(void)people;
	buf[0] = '\0';
	json_array_foreach (many, i, one)
		if (len < cap)
			len += (size_t)(json_is_string(one) ? snprintf(buf + len, cap - len, "%s%s", len ? "," : "",
								       json_string_value(one)) :
							      snprintf(buf + len, cap - len, "%s%lld", len ? "," : "",
								       (long long)json_integer_value(one)));
	json_object_foreach (many, name, one)
		if (len < cap)
			len += (size_t)snprintf(buf + len, cap - len, "%s%s=%s", len ? "," : "", name,
						json_string_value(one) ? json_string_value(one) : "");
}

/* The queues by name; see columns_load_queues(). */
static json_t *queues;

void columns_load_queues(const struct cli *cli, const struct column *column, const json_t *task)
{
	if (!queues && strcmp(column->name, "waits") == 0 && strcmp(task_text(task, "state"), "ready") == 0)
		queues = queues_fetch(cli);
}

/* Only the scheduler knows whether a limit is what keeps the task waiting; dtss why asks it. */
static const char *ready_waits_for(const json_t *task)
{
	const json_t *queue =
		json_object_get(queues, task_text(task, "queue")[0] ? task_text(task, "queue") : "default");

	if (json_is_true(json_object_get(queue, "paused")))
		return "paused queue";
	if (json_object_get(task, "concurrency") || json_object_get(task, "rate") ||
	    json_object_get(task, "debounce") || json_object_get(queue, "concurrency") ||
	    json_object_get(queue, "rate"))
		return "limit or worker";
	return "worker";
}

void columns_memory_text(json_int_t bytes, char *buf, size_t cap)
{
	const double mib = (double)bytes / (1 << 20);

	if (mib < 1)
		snprintf(buf, cap, "%.0fK", mib * 1024);
	else
		snprintf(buf, cap, mib < 1024 ? "%.1fM" : "%.2fG", mib < 1024 ? mib : mib / 1024);
}

/* A suspended job may also wake up before its time, such as "message or Thu 23:10". */
static void show_due(const json_t *task, int people, char *buf, size_t cap)
{
	static const struct column due = { .member = "due_at" };
	const uint32_t reason = task_reason(task);
	char when[64];

	show_time(&due, task, people, when, sizeof when);
	if (reason == DTSS_REASON_AWAITING_MESSAGE || reason == DTSS_REASON_AWAITING_JOBS)
		snprintf(buf, cap, "%s%s%s", reason == DTSS_REASON_AWAITING_JOBS ? "jobs" : "message",
			 when[0] ? " or " : "", when);
	else
		snprintf(buf, cap, "%s", when);
}

/* What must happen before it starts. */
static void show_waits(const struct column *column, const json_t *task, int people, char *buf, size_t cap)
{
	const char *schedule = task_text(task, "after_run");
	const char *state = task_text(task, "state");

	buf[0] = '\0';
	if (strcmp(state, "blocked") == 0 && json_object_get(task, "after"))
		show_many(column, task, people, buf, cap);
	else if (strcmp(state, "blocked") == 0 && task_text(task, "after_group")[0])
		snprintf(buf, cap, "group %s", task_text(task, "after_group"));
	else if (strcmp(state, "blocked") == 0 && task_text(task, "awaits")[0])
		snprintf(buf, cap, "signal %s", task_text(task, "awaits"));
	else if (strcmp(state, "blocked") == 0 && !schedule[0])
		snprintf(buf, cap, "another %s", json_is_true(json_object_get(task, "singleton")) ? "task" : "run");
	else if (strcmp(state, "held") == 0)
		snprintf(buf, cap, "release");
	else if (strcmp(state, "delayed") == 0)
		show_due(task, people, buf, cap);
	else if (strcmp(state, "ready") == 0)
		snprintf(buf, cap, "%s", ready_waits_for(task));
	if (strcmp(state, "blocked") == 0 && schedule[0])
		snprintf(buf + strlen(buf), cap - strlen(buf), "%srun of %s", buf[0] ? "," : "", schedule);
}

/* The largest peak, or the total CPU time, of all attempts. Returns -1 if no attempt was measured. */
static json_int_t usage_of(const struct column *column, const json_t *task)
{
	const int is_total = strcmp(column->member, "cpu_ms") == 0;
	const json_t *attempt;
	json_int_t usage = -1;
	size_t i;

	json_array_foreach (json_object_get(task, "attempts"), i, attempt) {
		const json_int_t one = json_integer_value(json_object_get(attempt, column->member));

		if (!json_object_get(attempt, "peak_memory"))
			continue;
		if (is_total && usage > 0)
			usage += one;
		else if (one > usage)
			usage = one;
	}
	return usage;
}

/* Programs get bytes and milliseconds, which they can add up. */
static void show_usage(const struct column *column, const json_t *task, int people, char *buf, size_t cap)
{
	const json_int_t usage = usage_of(column, task);

	if (usage < 0)
		buf[0] = '\0';
	else if (!people)
		snprintf(buf, cap, "%lld", (long long)usage);
	else if (strcmp(column->member, "cpu_ms") == 0)
		span_text(usage * 1000000, buf, cap);
	else
		columns_memory_text(usage, buf, cap);
}

/* ---- what it is sorted by ---- */

static void sortable(int64_t number, char *buf, size_t cap)
{
	snprintf(buf, cap, "%020llu", (unsigned long long)number + (UINT64_C(1) << 63));
}

static void key_number(const struct column *column, const json_t *task, char *buf, size_t cap)
{
	const json_t *member = json_object_get(task, column->member);

	buf[0] = '\0';
	if (member)
		sortable(json_is_integer(member) ? json_integer_value(member) : (json_int_t)json_array_size(member),
			 buf, cap);
}

static void key_usage(const struct column *column, const json_t *task, char *buf, size_t cap)
{
	const json_int_t usage = usage_of(column, task);

	buf[0] = '\0';
	if (usage >= 0)
		sortable(usage, buf, cap);
}

static void key_index(const struct column *column, const json_t *task, char *buf, size_t cap)
{
	show_index(column, task, 0, buf, cap);
	if (buf[0])
		sortable(atoll(buf), buf, cap);
}

static void key_text(const struct column *column, const json_t *task, char *buf, size_t cap)
{
	show_text(column, task, 0, buf, cap);
}

static void key_span(const struct column *column, const json_t *task, char *buf, size_t cap)
{
	int64_t span_ns = column->span_ns(task);

	buf[0] = '\0';
	if (span_ns >= 0)
		sortable(span_ns, buf, cap);
}

static const struct column columns[] = {
	{ "id", "ID", show_id, key_number, .member = "id" },
	{ "state", "STATE", show_state, .member = "state" },
	{ "name", "NAME", show_name, .member = "name" },
	{ "queue", "QUEUE", show_text, .member = "queue" },
	{ "worker", "WORKER", show_text, .member = "worker" },
	{ "tries", "TRIES", show_tries, key_number, .member = "attempts" },
	{ "age", "AGE", show_span, key_span, .span_ns = age_ns },
	{ "runtime", "RUNTIME", show_span, key_span, .span_ns = task_runtime_ns },
	{ "end", "END", show_end, .text = end_text },
	{ "waits", "WAITS FOR", show_waits, .member = "after" },
	{ "created", "CREATED", show_time, key_text, .member = "created_at" },
	{ "started", "STARTED", show_time, key_text, .member = "started_at" },
	{ "finished", "FINISHED", show_time, key_text, .member = "finished_at" },
	{ "reason", "REASON", show_reason, .text = reason_text, .is_wide = 1 },
	/* up to here for programs, which count them: new ones go behind these */
	{ "command", "COMMAND", show_command, .member = "argv" },
	{ "labels", "LABELS", show_many, .member = "labels" },
	{ "tags", "TAGS", show_many, .member = "tags" },
	{ "key", "KEY", show_text, .member = "key" },
	{ "priority", "PRIORITY", show_number, key_number, .member = "priority" },
	{ "cause", "CAUSE", show_plain, .text = cause_text },
	{ "retry_of", "RETRY OF", show_number, key_number, .member = "retry_of" },
	{ "retried_by", "RETRIED BY", show_number, key_number, .member = "retried_by" },
	{ "indices", "INDICES", show_plain, .text = indices_far },
	{ "index", "INDEX", show_index, key_index, .member = "array" },
	{ "owner", "OWNER", show_text, .member = "owner" },
	{ "image", "IMAGE", show_text, .member = "image" },
	{ "progress", "PROGRESS", show_plain, .text = task_progress },
	{ "snoozes", "SNOOZES", show_number, key_number, .member = "snoozes" },
	{ "peak_memory", "PEAK MEMORY", show_usage, key_usage, .member = "peak_memory" },
	{ "cpu_time", "CPU TIME", show_usage, key_usage, .member = "cpu_ms" },
	{ "item", "ITEM", show_plain, .text = item_text },
	{ "reason_code", "REASON CODE", show_plain, .text = reason_code_text },
	{ "warnings", "WARNINGS", show_plain, .text = warnings_codes },
	{ "args", "ARGS", show_text, .member = "args_preview", .is_wide = 1 },
	{ "error", "ERROR", show_text, .member = "error_message", .is_wide = 1 },
};

#define PLAIN "id,state,name,queue,worker,tries,age,runtime,end,waits,created,started,finished,reason"

/* ---- which ---- */

void columns_names(char *buf, size_t cap)
{
	size_t len = 0;

	for (size_t i = 0; i < LENGTH(columns) && len < cap; i++)
		len += (size_t)snprintf(buf + len, cap - len, "%s%s", i ? ", " : "", columns[i].name);
}

static const struct column *column_find(const char *name, size_t len)
{
	for (size_t i = 0; i < LENGTH(columns); i++)
		if (strlen(columns[i].name) == len && strncasecmp(columns[i].name, name, len) == 0)
			return &columns[i];
	return NULL;
}

static const char *no_column(const char *name, size_t len, char sentence[PROBLEM_SENTENCE_MAX])
{
	char word[64], names[PROBLEM_SENTENCE_MAX - 128];
	struct nearest near = { word, NULL, 0 };

	snprintf(word, sizeof word, "%.*s", (int)(len < sizeof word ? len : sizeof word - 1), name);
	for (size_t i = 0; i < LENGTH(columns); i++)
		nearest_try(&near, columns[i].name);
	columns_names(names, sizeof names);
	snprintf(sentence, PROBLEM_SENTENCE_MAX, "unknown column \"%s\"%s%s%s; the columns are %s", word,
		 near.best ? " (did you mean " : "", near.best ? near.best : "", near.best ? "?)" : "", names);
	return sentence;
}

const char *columns_parse(struct columns *chosen, const char *text, int sort, char sentence[PROBLEM_SENTENCE_MAX])
{
	chosen->count = 0;
	for (const char *at = text;;) {
		size_t len;

		at += strspn(at, " ");
		chosen->descending[chosen->count] = sort && at[0] == '-';
		at += sort && at[0] == '-';
		len = strcspn(at, ", ");
		chosen->all[chosen->count] = column_find(at, len);
		if (!chosen->all[chosen->count])
			return no_column(at, len, sentence);
		at += len;
		at += strspn(at, " ");
		if (at[0] == '\0') {
			chosen->count++;
			return NULL;
		}
		if (at[0] != ',' || ++chosen->count == COLUMNS_MAX)
			return "expected up to 20 column names separated by commas";
		at++;
	}
}

void columns_choose(struct columns *chosen, const struct cli *cli)
{
	const char *text = "id,state,name,queue,worker,tries,age,runtime,end";
	char unused[PROBLEM_SENTENCE_MAX];
	size_t kept = 0;

	if (!cli->terminal)
		text = cli->indices || filter_value(cli, "array") ? PLAIN ",index" : PLAIN;
	else if (filter_is_by_error(cli) || filter_value(cli, "arg"))
		text = "id,state,name,finished,error";
	else if (filter_states(cli, " leased running "))
		text = "id,state,name,queue,worker,started,runtime";
	else if (filter_states(cli, " blocked held delayed ready "))
		text = "id,state,name,queue,age,waits";
	else if (filter_states(cli, " failed quarantined "))
		text = "id,state,name,worker,finished,end,reason";
	else if (filter_states(cli, " succeeded failed cancelled skipped expired quarantined "))
		text = "id,state,name,queue,worker,finished,runtime,end";
	(void)columns_parse(chosen, text, 0, unused);
	for (size_t i = 0; i < chosen->count; i++) { /* what a filter says of all of them needs no column */
		const char *value = filter_value(cli, chosen->all[i]->name);

		if (!cli->terminal || !value || strchr(value, ',') || strcmp(chosen->all[i]->name, "name") == 0 ||
		    strcmp(chosen->all[i]->name, "error") == 0)
			chosen->all[kept++] = chosen->all[i];
	}
	if (cli->terminal)
		chosen->all[kept++] = column_find("args", strlen("args"));
	chosen->count = kept;
}
