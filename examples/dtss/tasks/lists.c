/* SPDX-License-Identifier: MIT */
#include "dtss/base/cli.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "common/json/json_payload.h"
#include "common/names.h"
#include "dtss/client/again.h"
#include "dtss/client/filter.h"
#include "dtss/client/prefetch.h"
#include "dtss/output/span.h"
#include "dtss/output/table.h"
#include "dtss/tasks/children.h"
#include "dtss/tasks/columns.h"
#include "dtss/tasks/history.h"
#include "dtss/tasks/warnings.h"
#include "dtss/tasks/why.h"
#include "dtss/view/flow.h"
#include "dtss/view/view.h"

static const char *number_text(char *buf, size_t cap, json_int_t number)
{
	snprintf(buf, cap, "%lld", (long long)number);
	return buf;
}

/* ---- workers ---- */

/* "2 cpus, 7.8G mem, gpu=2": each as the option of dtss run has it. */
static const char *resources_text(char *buf, size_t cap, const json_t *resources)
{
	const char *name;
	json_t *amount;
	size_t len = 0;

	buf[0] = '\0';
	json_object_foreach ((json_t *)resources, name, amount) {
		double number = (double)json_integer_value(amount);

		if (len >= cap)
			break;
		if (len > 0)
			len += (size_t)snprintf(buf + len, cap - len, ", ");
		if (len < cap && strcmp(name, "cpu") == 0)
			len += (size_t)snprintf(buf + len, cap - len, "%g cpus", number / 1000);
		else if (len < cap && strcmp(name, "memory") == 0)
			len += (size_t)snprintf(buf + len, cap - len, "%.1fG mem", number / (1 << 30));
		else if (len < cap)
			len += (size_t)snprintf(buf + len, cap - len, "%s=%.0f", name, number);
	}
	return buf;
}

static int any_has(const json_t *workers, const char *member)
{
	for (size_t i = 0; i < json_array_size(workers); i++)
		if (json_object_get(json_array_get(workers, i), member))
			return 1;
	return 0;
}

static const char *queues_text(char *buf, size_t cap, const json_t *worker)
{
	const json_t *queues = json_object_get(worker, "queues");

	return queues ? table_join(buf, cap, queues) : "(all)";
}

const char *worker_status_text(const json_t *worker, char *buf, size_t cap)
{
	snprintf(buf, cap, "%s%s%s%s%s", task_text(worker, "status"),
		 task_number(worker, "pauses") > 0 ? ",paused" : "",
		 json_is_true(json_object_get(worker, "draining")) ? ",draining" : "",
		 json_is_true(json_object_get(worker, "cordoned")) ? ",cordoned" : "",
		 json_is_true(json_object_get(worker, "stopping")) ? ",stopping" : "");
	return buf;
}

#define PAUSE_REASON "tasks fail here but succeed elsewhere"

static const char *reason_text(char *buf, size_t cap, const json_t *worker)
{
	if (json_object_get(worker, "reason") || task_number(worker, "pauses") <= 0)
		return task_text(worker, "reason");
	if (!json_object_get(worker, "failed_task"))
		return PAUSE_REASON;
	snprintf(buf, cap, PAUSE_REASON "; see dtss show %lld", (long long)task_number(worker, "failed_task"));
	return buf;
}

/* Returns the number of columns that the workers need, without those that a terminal appends. */
static size_t worker_columns(const struct cli *cli, const json_t *workers)
{
	if (!cli->terminal && (any_has(workers, "reason") || any_has(workers, "pauses")))
		return 13;
	if (any_has(workers, "cell"))
		return 12;
	if (any_has(workers, "enforce"))
		return 11;
	if (any_has(workers, "containers"))
		return 10;
	if (any_has(workers, "queues"))
		return 9;
	return cli->terminal ? 8 : 7; /* Programs count on the columns of the first release. */
}

/* Adds a worker's row. The columns that a terminal appends start at the index "appended". */
static void worker_add(struct table *t, size_t appended, const json_t *worker)
{
	char status[64], used[24], slots[24], tags[TABLE_CELL_MAX], seen[32], resources[TABLE_CELL_MAX];
	char queues[TABLE_CELL_MAX], containers[TABLE_CELL_MAX], cell[24], reason[96], version[24], pid[24], age[32];
	/* A program that has exited has lost the tags that tell its release. */
	const int has_exited = task_number(worker, "max_tasks") == 0 &&
			       strcmp(task_text(worker, "status"), "offline") == 0;
	const char *cells[COLUMNS_MAX] = {
		task_text(worker, "name"),
		worker_status_text(worker, status, sizeof status),
		number_text(used, sizeof used, task_number(worker, "used")),
		number_text(slots, sizeof slots, task_number(worker, "max_tasks")),
		table_join(tags, sizeof tags, json_object_get(worker, "tags")),
		task_text(worker, "address"),
		seen,
		resources_text(resources, sizeof resources, json_object_get(worker, "resources")),
		queues_text(queues, sizeof queues, worker),
		table_join(containers, sizeof containers, json_object_get(worker, "containers")),
		json_is_true(json_object_get(worker, "enforce")) ? "mem,cpus" : "",
		json_object_get(worker, "cell") ? number_text(cell, sizeof cell, task_number(worker, "cell")) : "",
		reason_text(reason, sizeof reason, worker)
	};

	task_span(worker, "last_seen_at", NULL, seen, sizeof seen);
	task_span(worker, "started_at", NULL, age, sizeof age);
	cells[appended] = has_exited ? "" : table_version(version, sizeof version, worker);
	cells[appended + 1] = task_text(worker, "host");
	cells[appended + 2] =
		json_object_get(worker, "pid") ? number_text(pid, sizeof pid, task_number(worker, "pid")) : "";
	cells[appended + 3] = age;
	table_add(t, cells);
}

int command_workers(struct cli *cli)
{
	struct table t = { .cli = cli,
			   .heads = { "NAME", "STATUS", "TASKS", "SLOTS", "TAGS", "ADDRESS", "SEEN", "RESOURCES",
				      "QUEUES", "CONTAINERS", "ENFORCE", "CELL", "REASON" } };
	struct call call = { 0 };
	const json_t *workers, *worker;
	char reason[96];
	size_t appended, i;

	if (call_ask(cli, &call, "GET", "/workers", NULL) != 0) {
		call_fini(&call);
		return CLI_FAILED;
	}
	if (cli->json)
		print_json(call.json);
	workers = cli->json ? NULL : json_object_get(call.json, "workers");
	t.columns = appended = worker_columns(cli, workers);
	if (cli->terminal)
		t.heads[t.columns++] = "VERSION";
	if (cli->terminal && any_has(workers, "host")) {
		t.heads[t.columns++] = "HOST";
		t.heads[t.columns++] = "PID";
		t.heads[t.columns++] = "STARTED";
	}
	json_array_foreach (workers, i, worker)
		worker_add(&t, appended, worker);
	table_print(&t);
	/* On a terminal, a column would be too narrow for a sentence. */
	json_array_foreach (cli->terminal ? workers : NULL, i, worker) {
		const char *text = reason_text(reason, sizeof reason, worker);

		if (text[0])
			output_printf(stdout, "%s: %s\n", task_text(worker, "name"), text);
	}
	call_fini(&call);
	return CLI_OK;
}

/* ---- show, stats: whatever members there are ---- */

static void print_value(const json_t *value)
{
	const char *name;
	json_t *one;
	size_t i;

	if (json_is_string(value)) {
		output_printf(stdout, "%s", json_string_value(value));
	} else if (json_is_object(value)) {
		json_object_foreach ((json_t *)value, name, one) {
			output_printf(stdout, "%s", name);
			putchar('=');
			print_value(one);
			putchar(' ');
		}
	} else if (json_is_array(value)) {
		json_array_foreach (value, i, one) {
			fputs(i ? " " : "", stdout);
			print_value(one);
		}
	} else {
		json_dumpf(value, stdout, JSON_ENCODE_ANY);
	}
}

/* A tag can move between attempts, so each change of the digest gets a line. */
static void print_digests(const json_t *attempts)
{
	const char *previous = "";
	const json_t *a;
	size_t i;

	json_array_foreach (attempts, i, a) {
		const char *digest = task_text(a, "image_digest");

		if (!digest[0] || strcmp(digest, previous) == 0)
			continue;
		output_printf(stdout, "%-18s%s", "image_digest", digest);
		if (previous[0])
			printf(" (since attempt %lld)", (long long)task_number(a, "attempt"));
		putchar('\n');
		previous = digest;
	}
}

/* Both texts are empty if the worker did not measure the attempt. */
static void usage_texts(const json_t *attempt, char peak[32], char cpu[32])
{
	peak[0] = cpu[0] = '\0';
	if (!json_object_get(attempt, "peak_memory"))
		return;
	columns_memory_text(task_number(attempt, "peak_memory"), peak, 32);
	span_text(task_number(attempt, "cpu_ms") * 1000000, cpu, 32);
}

static void print_usage(const json_t *attempts)
{
	char peak[32] = "", cpu[32];

	for (size_t i = json_array_size(attempts); i > 0 && !peak[0]; i--)
		usage_texts(json_array_get(attempts, i - 1), peak, cpu);
	if (peak[0])
		printf("%-18s%s\n%-18s%s\n", "peak_memory", peak, "cpu_time", cpu);
}

/* Programs count on the seven columns of the first release, so only a terminal gets the usage. */
static void print_attempts(const struct cli *cli, const json_t *attempts)
{
	struct table t = { cli,
			   { "ATTEMPT", "STATE", "WORKER", "END", "WAITED", "RUNTIME", "CPU", "PEAK", "DETAIL" },
			   .columns = cli->terminal ? 9 : 7,
			   .wide = 1U << 8 };
	char number[24], end[64], waited[32], span[32], peak[32], cpu[32];
	const json_t *a;
	size_t i;

	json_array_foreach (attempts, i, a) {
		number_text(number, sizeof number, task_number(a, "attempt"));
		task_end(a, end, sizeof end);
		task_span(a, "granted_at", task_text(a, "started_at")[0] ? "started_at" : "ended_at", waited,
			  sizeof waited);
		task_span(a, "started_at", "ended_at", span, sizeof span);
		usage_texts(a, peak, cpu);
		table_add(&t, (const char *[]){ number, task_text(a, "state"), task_text(a, "worker"), end, waited,
						span, cli->terminal ? cpu : task_text(a, "detail"), peak,
						task_text(a, "detail") });
	}
	table_print(&t);
}

/* Only the agent has a use for these fields of a task. */
static int is_internal(const char *name)
{
	static const char *const names[] = { "here_boot", "here_host", "here_env", "input", "input_min", "one_output" };

	return names_include(names, LENGTH(names), name);
}

void print_members(const json_t *object)
{
	char command[COMMAND_TEXT_MAX];
	const char *name;
	json_t *value;

	json_object_foreach ((json_t *)object, name, value) {
		if (strcmp(name, "attempts") == 0 || strcmp(name, "warnings") == 0 ||
		    (is_internal(name) && isatty(STDOUT_FILENO)) ||
		    (json_object_get(object, "attempts") &&
		     (strcmp(name, "reason") == 0 || strcmp(name, "reason_text") == 0)))
			continue;
		output_printf(stdout, "%-17s ", name);
		task_command(object, command, sizeof command);
		if (strcmp(name, "progress") == 0)
			task_progress(object, command, sizeof command);
		if (strcmp(name, "argv") == 0 || strcmp(name, "progress") == 0)
			output_printf(stdout, "%s", command);
		else if (strcmp(name, "cause") == 0)
			output_printf(stdout, "%s", task_cause(object));
		else if (strcmp(name, "shared_env") == 0)
			printf("%zu variables", json_object_size(value));
		else
			print_value(value);
		putchar('\n');
	}
	warnings_show(object, "warning           ");
}

/* An attempt that its agent stopped and reported is listed as lost, but is not in lost_count. */
static void label_lost_count(json_t *task)
{
	json_int_t counted = task_number(task, "lost_count"), listed = 0;
	const json_t *attempt;
	char end[64];
	size_t i;

	json_array_foreach (json_object_get(task, "attempts"), i, attempt) {
		task_end(attempt, end, sizeof end);
		listed += strcmp(end, "lost") == 0;
	}
	if (listed > counted) /* Without memory, the plain number stays. */
		(void)json_object_set_new(task, "lost_count",
					  json_sprintf("%lld (counted against lost_max; %lld lost in total)",
						       (long long)counted, (long long)listed));
}

static void print_substitute(const json_t *task)
{
	char remark[SENTENCE_MAX];

	task_remark(task, remark, sizeof remark);
	if (task_substitute(task)[0])
		output_printf(stdout, "%-18s%s\n", "note", remark);
}

/* The array of a task with for_each is only the range of IDs that it has reserved. */
static void label_items(json_t *task)
{
	const long long count = task_number(json_object_get(task, "indices"), "count");

	if (json_object_get(task, "items")) /* The list may be very long, and --json has it. */
		(void)json_object_set_new(task, "items", json_integer(count));
	if (task_has_items(task) && strcmp(task_text(task, "array"), DTSS_ITEMS_ARRAY) == 0)
		(void)json_object_set_new(task, "array",
					  count > 0 ? json_sprintf("%lld item%s", count, count == 1 ? "" : "s") :
						      json_string(task_is_final(task) ? "no items" :
											"items not known yet"));
}

static void print_flow(const struct cli *cli, const json_t *task)
{
	char note[SENTENCE_MAX];

	snprintf(note, sizeof note, "%s", task_state_text(task));
	if (task_has_bad_items(task))
		why_add_reason(cli, task, note, sizeof note);
	if (strcmp(note, task_text(task, "state")) != 0)
		output_printf(stdout, "%-18s%s\n", "note", note);
	if (task_item(task)[0])
		output_printf(stdout, "%-18s%s\n", "item", task_item(task));
	if ((task_is_sensing(task) || task_gave_up(task)) && task_words(task)[0])
		output_printf(stdout, "%-18s%s\n", "last_check", task_words(task));
}

static void print_download(const json_t *task)
{
	if (json_object_get(task, "artifacts") && task_is_final(task) && json_object_get(task, "started_at"))
		printf("%-18sdtss artifacts %lld --to DIR\n", "download", (long long)task_number(task, "id"));
}

static void shorten_list(json_t *task, const char *name)
{
	json_t *list = json_object_get(task, name);
	const size_t count = json_array_size(list);

	while (json_array_size(list) > SHOW_ELEMENTS_MAX)
		(void)json_array_remove(list, json_array_size(list) - 1);
	if (count > SHOW_ELEMENTS_MAX)
		(void)json_array_append_new(list, json_sprintf("... (%zu in all; see --json)", count));
}

/* Removes an exception from the attempts, and with it the exit status, which is 1 for every exception. */
static void omit_exception(json_t *task)
{
	json_t *attempts = json_object_get(task, "attempts"), *attempt;
	const json_t *last = json_array_get(attempts, json_array_size(attempts) - 1);
	size_t i;

	json_array_foreach (attempts, i, attempt) {
		if (task_reason(attempt) != DTSS_REASON_EXIT)
			continue;
		(void)json_object_set_new(attempt, "cause", json_string("error"));
		if (strcmp(task_text(attempt, "detail"), task_text(last, "detail")) == 0)
			(void)json_object_del(attempt, "detail");
	}
	(void)json_object_del(task, "exit_code");
	if (task_reason(task) == DTSS_REASON_EXIT)
		(void)json_object_del(task, "cause");
}

/* On a terminal, the error and the arguments come first. This prints them, and removes what would repeat them. */
static void print_heading(json_t *task)
{
	const char *payload = task_text(task, "payload");
	char args[COMMAND_TEXT_MAX / 2];

	if (task_text(task, "error_message")[0])
		output_printf(stdout, "%-18s%s\n", "error", task_text(task, "error_message"));
	if (payload[0] && json_payload_readable(args, sizeof args, payload, strlen(payload)))
		output_printf(stdout, "%-18s%s\n", "args", args);
	if (strlen(payload) > sizeof args - 8) /* json_payload_readable() needs that room. */
		printf("%-18sdtss show --args %lld\n", "all args", (long long)task_number(task, "id"));
	if (task_exception(task)[0])
		omit_exception(task);
	(void)json_object_del(task, "error_message");
	(void)json_object_del(task, "payload");
	shorten_list(task, "after");
	shorten_list(task, "after_when");
}

/* Returns 0, or -1 after printing an error. */
static int print_task(const struct cli *cli, json_t *task)
{
	const uint32_t reason = task_reason(task);
	const int is_exception = reason == DTSS_REASON_EXIT && task_exception(task)[0];
	int rc;

	if (cli->terminal) {
		label_lost_count(task);
		print_heading(task);
	}
	(void)json_object_del(task, "args_preview");
	label_items(task);
	print_members(task);
	if (cli->terminal && !is_exception) /* Programs count on the released lines, and get the reason with --json. */
		printf("%-18s%s (%s)\n", "reason", dtss_reason_code(reason), dtss_reason_text(reason));
	print_substitute(task);
	print_flow(cli, task);
	print_download(task);
	print_digests(json_object_get(task, "attempts"));
	print_usage(json_object_get(task, "attempts"));
	rc = history_print(cli, task);
	/* A durable job records its submits as steps, so a plain job needs no search. */
	if ((rc > 0 && task_is_function(task)) || json_object_get(task, "parent"))
		children_print(cli, task);
	print_attempts(cli, json_object_get(task, "attempts"));
	return rc < 0 ? -1 : 0;
}

/* A pipe gets the payload unchanged. Returns 0, or -1 after printing an error. */
static int print_args(const struct cli *cli, struct call *call, json_int_t id)
{
	char path[64], *text;

	snprintf(path, sizeof path, "/tasks/%lld/args", (long long)id);
	if (call_fetch(cli, call, path) != 0)
		return -1;
	text = cli->terminal ? malloc(call->len + 8) : NULL;
	if (text && json_payload_readable(text, call->len + 8, call->text, call->len))
		output_printf(stdout, "%s", text);
	else if (cli->terminal)
		printf("(%zu bytes of binary data; redirect them to a file)", call->len);
	else if (call->len > 0)
		(void)fwrite(call->text, 1, call->len, stdout);
	if (cli->terminal || cli->operand_count > 1)
		putchar('\n');
	free(text);
	return 0;
}

static int show_each(struct cli *cli)
{
	struct call call = { 0 };
	int status = CLI_OK;

	for (int i = 0; i < cli->operand_count; i++) {
		json_int_t id = operand_id(cli, cli->operands[i]);

		prefetch_operands(cli, i, cli->args ? "/args" : "", cli->args || cli->json ? NULL : history_prefetch);
		if (id != 0 && cli->args) {
			status = print_args(cli, &call, id) == 0 ? status : CLI_FAILED;
		} else if (id == 0 || call_ask_task(cli, &call, id) != 0) {
			status = CLI_FAILED;
		} else if (cli->json) {
			print_json(call.json);
		} else {
			fputs(i ? "\n" : "", stdout);
			status = print_task(cli, call.json) == 0 ? status : CLI_FAILED;
		}
	}
	call_fini(&call);
	return status;
}

int command_show(struct cli *cli)
{
	if (cli->args && cli->json)
		return options_refuse(cli->program, "--args cannot be combined with --json");
	return filter_select(cli, show_each);
}

int command_stats(struct cli *cli)
{
	struct call call = { 0 };
	int rc = call_ask(cli, &call, "GET", "/stats", NULL);

	if (rc == 0 && cli->json)
		print_json(call.json);
	else if (rc == 0)
		print_members(call.json);
	call_fini(&call);
	return rc == 0 ? CLI_OK : CLI_FAILED;
}
