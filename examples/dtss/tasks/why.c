/* SPDX-License-Identifier: MIT */
#include "dtss/tasks/why.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>
#include "common/log.h"
#include "common/saved.h"
#include "common/utf8.h"
#include "dtss/client/again.h"
#include "dtss/client/cells.h"
#include "dtss/client/filter.h"
#include "dtss/events/event_cells.h"
#include "dtss/tasks/history.h"
#include "dtss/tasks/warnings.h"
#include "dtss/view/flow.h"
#include "dtss/view/view.h"

/* Returns the last line that is neither blank nor a note of the agent. Most programs report their error there. */
static const char *last_line(char *text)
{
	const char *last = "";
	char *rest = text, *line;

	while ((line = saved_line(&rest)))
		if ((line = saved_trim(line))[0] && strncmp(line, "dtss-agent: ", strlen("dtss-agent: ")) != 0)
			last = line;
	return last;
}

/* What it wrote last: its end has that, unless an agent of the first release ran it. */
static void print_words(const struct cli *cli, struct call *call)
{
	char path[64], clean[LOG_LINE_MAX], line[SENTENCE_MAX];
	int one = json_is_true(json_object_get(call->json, "one_output"));

	utf8_cut(line, sizeof line, task_words(call->json));
	snprintf(path, sizeof path, "/tasks/%lld/log?stream=%s", (long long)task_number(call->json, "id"),
		 one ? "stdout" : "stderr");
	if (!line[0] && call_fetch(cli, call, path) == 0 && call->len > 0)
		utf8_cut(line, sizeof line, last_line(call->text));
	log_escape(clean, sizeof clean, line);
	printf("%s%s", clean[0] ? "; last output: " : "", clean);
}

void why_add_reason(const struct cli *cli, const json_t *task, char *sentence, size_t cap)
{
	struct call call = { .quiet = 1 };
	char path[64];

	if (task_reason(task) != DTSS_REASON_INVALID_ITEMS && task_reason(task) != DTSS_REASON_REPLACED)
		return;
	snprintf(path, sizeof path, "/tasks/%lld/explain", (long long)task_number(task, "id"));
	if (call_ask(cli, &call, "GET", path, NULL) == 0)
		snprintf(sentence, cap, "%s", task_text(call.json, "text"));
	call_fini(&call);
}

#define END_MAX 64 /* with what stands behind it */

/* The end was the command's own; but the agent may know more of it, such as why its result was not taken. */
static void own_end(const json_t *task, char *buf, size_t cap)
{
	char end[END_MAX - 2], remark[SENTENCE_MAX];

	task_end(task, end, sizeof end);
	task_remark(task, remark, sizeof remark);
	snprintf(buf, cap, "%s%s%s", end, remark[0] ? ": " : "", remark);
}

/* Prints how the task failed. The scheduler has explained invalid items, a rejected row and giving up. */
static void print_failure(const struct cli *cli, struct call *call)
{
	char sentence[END_MAX + SENTENCE_MAX], clean[LOG_LINE_MAX];
	const char *rejection = task_text(json_object_get(call->json, "labels"), "dtss:refused");

	if (task_has_bad_items(call->json) || (task_reason(call->json) == DTSS_REASON_START_FAILED && rejection[0]))
		return;
	(void)task_status(call->json, sentence, sizeof sentence);
	if (!sentence[0])
		own_end(call->json, sentence, sizeof sentence);
	log_escape(clean, sizeof clean, sentence);
	if (!task_gave_up(call->json))
		printf(", %s", clean);
	print_words(cli, call);
}

static void print_note(const char *title, const char *text)
{
	char clean[LOG_LINE_MAX];

	log_escape(clean, sizeof clean, text);
	printf("%s%s", clean[0] ? title : "", clean);
}

/* Prints the scheduler's explanation, and the details of the last attempt if they can be had. Returns the task, or NULL. */
static json_t *print_attempt(const struct cli *cli, const json_t *answer, const char *text)
{
	const char *why = task_text(answer, "why");
	const int is_active = strcmp(why, "running") == 0 || strcmp(why, "leased") == 0;
	struct call call = { .quiet = 1 };
	char remark[SENTENCE_MAX];
	json_t *task = NULL;
	int is_marked;

	if (!cli->at && call_ask_task(cli, &call, task_number(answer, "id")) == 0)
		task = json_incref(call.json);
	/* The scheduler counts all indices of a marked array as succeeded, although none has run. */
	is_marked = task && json_object_get(task, "indices") && task_reason(task) == DTSS_REASON_MARKED;
	fputs(is_marked ? task_text(task, "state") : text, stdout);
	if (task && (is_active || strcmp(why, "delayed") == 0 || is_marked ||
		     (strcmp(why, "finished") == 0 && !json_object_get(answer, "indices")))) {
		const int state = dtss_task_state_parse(task_text(call.json, "state"));

		task_remark(call.json, remark, sizeof remark);
		if (is_active) /* An agent that waits for the file storage reports the cause as its progress. */
			print_note("; progress: ", task_text(json_object_get(call.json, "progress"), "message"));
		else if (state == DTSS_TASK_FAILED && cli->terminal && task_exception(task)[0])
			print_note(": ", task_exception(task)); /* Scripts keep the released "exit 1". */
		else if (state == DTSS_TASK_FAILED)
			print_failure(cli, &call);
		else if (state == DTSS_TASK_SUCCEEDED || state == DTSS_TASK_QUARANTINED)
			print_note("; ", remark);
		else if (task_is_sensing(call.json) && task_words(call.json)[0])
			print_words(cli, &call);
		else if (state == DTSS_TASK_DELAYED && !task_is_suspended(task))
			print_note("; last error: ",
				   cli->terminal ? task_text(task, "error_message") : task_exception(task));
	}
	call_fini(&call);
	return task;
}

/* Because of whom it was skipped, and how that one ended, if that is still to be had. */
static void print_culprit(const struct cli *cli, json_int_t id)
{
	static const char *const ends[][2] = { { "succeeded", " succeeded" },
					       { "failed", " failed" },
					       { "cancelled", " was cancelled" },
					       { "expired", " expired" },
					       { "quarantined", " was quarantined" } };
	const char *end = " did not end as required", *state;
	struct call call = { 0 };

	state = call_ask_task(cli, &call, id) == 0 ? task_text(call.json, "state") : "";
	for (size_t i = 0; i < sizeof ends / sizeof ends[0]; i++)
		end = strcmp(state, ends[i][0]) == 0 ? ends[i][1] : end;
	printf(", because task %lld%s", (long long)id, end);
	call_fini(&call);
}

/* What it has to do with others. */
static void print_links(const struct cli *cli, const json_t *answer)
{
	json_int_t culprit = task_number(answer, "culprit"), next = task_number(answer, "retried_by");

	if (culprit > 0)
		print_culprit(cli, culprit);
	if (next > 0)
		printf("; retried as task %lld", (long long)next);
}

void why_suggest_promote(const struct cli *cli, const json_t *task)
{
	if (task && task_reason(task) == DTSS_REASON_AWAITING_MESSAGE)
		history_suggest_send(cli, task_number(task, "id"));
	else if (task && strcmp(task_text(task, "state"), "delayed") == 0 && !task_is_suspended(task))
		say("to end its delay or backoff, run dtss promote %lld", (long long)task_number(task, "id"));
}

/* The explanation names only one of its dependencies. */
static int is_skipped_fan_in(const json_t *task)
{
	return strcmp(task_text(task, "reason"), dtss_reason_code(DTSS_REASON_DEPENDENCY)) == 0 &&
	       json_array_size(json_object_get(task, "after")) > 1 && !json_object_get(task, "after_when") &&
	       !json_object_get(task, "retried_by");
}

static int why_answered(struct cli *cli, json_int_t id, const struct call *call)
{
	const json_t *answer = call->json;
	char clean[LOG_LINE_MAX];
	json_t *task;

	(void)id;

	log_escape(clean, sizeof clean, task_text(answer, "text"));
	if (cli->operand_count > 1)
		printf("%lld: ", (long long)task_number(answer, "id"));
	if (cli->at)
		printf("%s: ", task_text(answer, "time"));
	task = print_attempt(cli, answer, clean);
	print_links(cli, answer);
	putchar('\n');
	if (cli->terminal && task_text(task, "error_message")[0] && task_text(task, "args_preview")[0])
		output_printf(stdout, "  args %s\n", task_text(task, "args_preview"));
	warnings_show(task, "  warning ");
	warnings_check_notice(cli, task);
	if (cli->operand_count == 1 && isatty(STDOUT_FILENO))
		why_suggest_promote(cli, task);
	if (cli->operand_count == 1 && cli->terminal && is_skipped_fan_in(task))
		say("other dependencies may have failed too; it follows once you have retried them all; see dtss errors");
	json_decref(task);
	return CLI_OK;
}

/* Returns the event number for one task, or 0 after printing an error. */
static json_int_t event_for(const struct cli *cli, const struct event_cells *cells, json_int_t id)
{
	const unsigned number = (unsigned)(id >> DTSS_CELL_SHIFT) % DTSS_CELLS_MAX;
	const struct event_cell *cell = &cells->all[cells->is_number ? 0 : number];

	if (!cell->is_given)
		say("--at %s: task %lld is in cell %u; give the position of an event of that cell", cli->at,
		    (long long)id, number);
	else if (cell->store[0] && cell->latest_store[0] && strcmp(cell->store, cell->latest_store) != 0)
		say("--at %s: that event is from another store, or from before a restore; the store is now %s", cli->at,
		    cell->latest_store);
	else
		return cell->after;
	return 0;
}

static int parse_at(const struct cli *cli, struct event_cells *cells)
{
	int rc = event_cells_parse(cells, cli->at);

	for (unsigned i = 0; i < DTSS_CELLS_MAX; i++)
		if (cells->all[i].is_given && cells->all[i].after == 0)
			rc = -1;
	if (rc == 0)
		return CLI_OK;
	return options_refuse("dtss why",
			      "--at %s: expected an event number of 1 or more, or a position as dtss events prints it, "
			      "such as 1041:9f2c41d0",
			      cli->at);
}

/* Each cell numbers its own events, so the event depends on the task. */
static int why_at(struct cli *cli)
{
	struct reader r = { .cli = cli, .call.quiet = 1 };
	struct event_cells cells = { 0 };
	int status = parse_at(cli, &cells);
	char path[96];

	if (status == CLI_OK && !cells.is_number && event_cells_find(&cells, &r) < 0)
		status = CLI_FAILED;
	cells_forget(); /* Only the cells of the tasks matter. */
	r.call.quiet = 0;
	for (int i = 0, count = status == CLI_OK ? cli->operand_count : 0; i < count; i++) {
		const json_int_t id = operand_id(cli, cli->operands[i]), at = id ? event_for(cli, &cells, id) : 0;

		snprintf(path, sizeof path, "/tasks/%lld/explain?at=%lld", (long long)id, (long long)at);
		if (at == 0 || call_ask(cli, &r.call, "GET", path, NULL) != 0)
			status = CLI_FAILED;
		else if (cli->json)
			print_json(r.call.json);
		else
			(void)why_answered(cli, id, &r.call);
	}
	call_fini(&r.call);
	return status;
}

static int why_each(struct cli *cli)
{
	return cli->at ? why_at(cli) : each_task(cli, "GET", "/explain", why_answered);
}

int command_why(struct cli *cli)
{
	return filter_select(cli, why_each);
}
