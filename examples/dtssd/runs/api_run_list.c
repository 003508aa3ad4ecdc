/* SPDX-License-Identifier: MIT */
#include "dtssd/runs/api_run.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "common/json/json_warning.h"
#include "dtssd/lists/listing.h"
#include "dtssd/runs/parameters.h"
#include "dtssd/summary/scan.h"

/* Runs as JSON, and GET /runs. */
#define LIMIT_DEFAULT 50 /* also the most runs with tasks=1 */
#define NODES_MAX 20000  /* No further run's tasks are read once the page has this many. */
#define CURSOR_CAP 48

#define WORD(name, value, text) [value] = (text),
static const char *const state_names[] = { DTSS_RUN_STATE_MAP(WORD) };
static const char *const trigger_names[] = { DTSS_RUN_TRIGGER_MAP(WORD) };
#undef WORD
const struct json_words api_run_states = { state_names, DTSS_RUN_QUEUED, DTSS_RUN_STATE_END };
static const struct json_words triggers = { trigger_names, DTSS_TRIGGER_SUBMIT, DTSS_TRIGGER_END };

struct shown_run {
	struct dtss_run run;
	struct brief *nodes; /* NULL: they were not read */
	size_t node_count;
};

static void version_write(struct text *t, const struct json_field *field, const void *base)
{
	const uint64_t version = (uint64_t)json_number_at(field, base);
	char hex[17];

	snprintf(hex, sizeof hex, "%016" PRIx64, version);
	if (version != 0)
		text_put_string(t, field->name, hex);
}

/* An empty array differs from none. */
static void nodes_write(struct text *t, const struct json_field *field, const void *base)
{
	struct json_field always = *field;

	always.flags |= JSON_ALWAYS;
	if (((const struct shown_run *)base)->nodes)
		kind_objects.write(t, &always, base);
}

static void run_warnings_write(struct text *t, const struct json_field *field, const void *base)
{
	const struct dtss_run *run = &((const struct shown_run *)base)->run;
	struct dtss_warning w[2] = {
		{ .reason = DTSS_WARNING_TASK_WARNINGS, .subject = DTSS_SUBJECT_RUN, .count = 1 }
	};
	const int is_removed = (run->flags & DTSS_RUN_REMOVED) != 0;
	size_t count = (run->flags & DTSS_RUN_WARNINGS) != 0;
	const char *option = is_removed ? "--latest" : "--failed";

	(void)field;
	for (size_t i = 0; i < run->stale_count; i++)
		if (run->stale[i].reason == DTSS_REPAIR_DOWNSTREAM_RUN)
			option = "--stale";
	if (count > 0 && is_removed)
		snprintf(w->message, sizeof w->message, "tasks of this run had warnings before they were removed");
	else if (count > 0)
		snprintf(w->message, sizeof w->message,
			 "tasks of this run had warnings; see dtss ls --warnings --group %s", run->name);
	if (run->stale_count > 0) {
		w[count] =
			(struct dtss_warning){ .reason = DTSS_WARNING_STALE, .subject = DTSS_SUBJECT_RUN, .count = 1 };
		snprintf(w[count++].message, sizeof w->message,
			 "%zu %s computed from outdated inputs; repair the run with dtss rerun %s %s", run->stale_count,
			 run->stale_count == 1 ? "task was" : "tasks were", run->name, option);
	}
	json_warnings_put(t, w, count);
}

static void repair_message_write(struct text *t, const struct json_field *field, const void *base)
{
#define WORDING(name, value, code, text) [value] = (text),
	static const char *const wordings[] = { DTSS_REPAIR_MAP(WORDING) };
#undef WORDING
	const struct dtss_repair *repair = base;
	char text[2 * DTSS_NAME_LEN_MAX];

	snprintf(text, sizeof text, "%s%s", wordings[repair->reason], repair->subject ? repair->subject : "");
	text_put_string(t, field->name, text);
}

static void repair_selected_write(struct text *t, const struct json_field *field, const void *base)
{
	kind_truth.write(t, field,
			 &(struct dtss_repair){ .reason = json_number_at(field, base) < DTSS_REPAIR_DROPPED });
}

#define CODE(name, value, code, text) [value] = (code),
static const char *const repair_codes[] = { DTSS_REPAIR_MAP(CODE) };
#undef CODE
static const struct json_words repair_reasons = { repair_codes, DTSS_REPAIR_REQUESTED, DTSS_REPAIR_END };
#define REPAIR(member) JSON_MEMBER(struct dtss_repair, member)
#define REPAIR_PLAN_FIELDS 2 /* The last ones apply only to a plan. */
static const struct json_field repair_fields[] = {
	{ REPAIR(run), .kind = &kind_text, .flags = JSON_THERE },
	{ REPAIR(task), .kind = &kind_text, .flags = JSON_THERE, .about = "Name of the task" },
	{ REPAIR(id), .kind = &kind_number,
	  .about = "ID of its latest try before any rerun; absent if it is new or was removed" },
	{ REPAIR(reason), .kind = &kind_word, .words = &repair_reasons, .flags = JSON_THERE },
	{ REPAIR(subject), .kind = &kind_text,
	  .about = "The task, run or part of the definition that the reason refers to" },
	{ .name = "message",
	  .kind = &kind_text,
	  .write = repair_message_write,
	  .flags = JSON_THERE,
	  .about = "The reason and its subject, for people" },
	{ REPAIR(indices), .kind = &kind_text, .about = "Present if only these indices of an array run" },
	{ .name = "selected",
	  JSON_AT(struct dtss_repair, reason),
	  .kind = &kind_truth,
	  .write = repair_selected_write,
	  .flags = JSON_THERE,
	  .about = "True if the task runs again" },
};
static const struct json_shape planned_task = { JSON_SHAPE("PlannedTask", repair_fields, struct dtss_repair),
						.tolerant = 1 };
static const struct json_shape stale_task = { .name = "StaleTask",
					      .fields = repair_fields,
					      .count = sizeof repair_fields / sizeof repair_fields[0] -
						       REPAIR_PLAN_FIELDS,
					      .size = sizeof(struct dtss_repair),
					      .tolerant = 1 };

#define AS(title, member) .name = (title), JSON_AT(struct shown_run, run.member)
#define RUN(member) AS(#member, member)
#define MANY(member, length) .name = #member, JSON_MANY(struct shown_run, run.member, run.length)
static const struct json_field run_fields[] = {
	{ RUN(name), .kind = &kind_text, .flags = JSON_THERE, .about = "Name of the run, and of its tasks' group" },
	{ RUN(workflow), .kind = &kind_text, .flags = JSON_THERE, .about = "Name of its workflow or schedule" },
	{ RUN(schedule), .kind = &kind_text, .about = "Absent if the run was submitted" },
	{ RUN(owner), .kind = &kind_text },
	{ RUN(queue), .kind = &kind_text, .flags = JSON_THERE, .about = "Queue of its first task" },
	{ RUN(id), .kind = &kind_number, .flags = JSON_THERE, .about = "ID of its first task" },
	{ AS("scheduled", scheduled_ns), .kind = &kind_time, .flags = JSON_THERE,
	  .about = "The scheduled time, or the time of the submission" },
	{ RUN(local_time), .kind = &kind_text,
	  .about =
		  "The scheduled time in the zone that the schedule had when it created the run, as in DTSS_SLOT_LOCAL" },
	{ RUN(trigger), .kind = &kind_word, .words = &triggers, .flags = JSON_THERE },
	{ RUN(state), .kind = &kind_word, .words = &api_run_states, .flags = JSON_THERE },
	{ RUN(tries), .kind = &kind_number, .flags = JSON_THERE, .about = "How often the run has become active" },
	{ RUN(version), .kind = &kind_text, .write = version_write,
	  .about = "A hash of the definition that the latest try used, as 16 hexadecimal digits; absent if unknown" },
	{ RUN(commit), .kind = &kind_text, .about = "Git commit of that definition; absent if unknown" },
	{ AS("mixed", flags), .kind = &kind_truth, .bit = DTSS_RUN_MIXED,
	  .about = "True if some of its tasks last ran with an earlier definition than version and commit name" },
	{ RUN(tasks), .kind = &kind_counts, .words = &summary_counts, .flags = JSON_THERE,
	  .about = "The latest tries of its tasks, counted by state" },
	{ RUN(allowed), .kind = &kind_number, .about = "Number of allowed failures, which tasks counts as succeeded" },
	{ AS("paused", flags), .kind = &kind_truth, .bit = DTSS_RUN_PAUSED,
	  .about = "Whether the run stays queued until its schedule is resumed" },
	{ AS("removed", flags), .kind = &kind_truth, .bit = DTSS_RUN_REMOVED,
	  .about = "True if retention has removed its tasks" },
	{ AS("incomplete", flags), .kind = &kind_truth, .bit = DTSS_RUN_INCOMPLETE,
	  .about =
		  "True if some of its tasks were removed by a user, or before the run had a record, so its state may be wrong" },
	{ .name = "warnings",
	  .kind = &kind_objects,
	  .write = run_warnings_write,
	  .of = &json_warning,
	  .about = "Present if a task has finished with a warning, in any try, or is stale" },
	{ AS("stale", stale_count), .kind = &kind_number,
	  .about = "Number of finished tasks with an input that has a newer successful try, or is a stale run" },
	{ .name = "stale_tasks",
	  JSON_MANY(struct shown_run, run.stale, run.stale_count),
	  .kind = &kind_objects,
	  .of = &stale_task },
	{ AS("created", created_ns), .kind = &kind_time_ms, .flags = JSON_THERE },
	{ AS("first_started", first_started_ns), .kind = &kind_time_ms, .about = "Start of the first try" },
	{ AS("first_finished", first_finished_ns), .kind = &kind_time_ms, .about = "End of the first try" },
	{ AS("started", started_ns), .kind = &kind_time_ms, .about = "Start of the latest try" },
	{ AS("finished", finished_ns), .kind = &kind_time_ms, .about = "End of the latest try" },
	{ MANY(parameters, parameter_count), .kind = &kind_objects, .of = &api_parameter_shown,
	  .about = "Lists omit the parameters" },
	{ MANY(selected, selected_count), .kind = &kind_texts,
	  .about = "In the response to a rerun: the names of the tasks that run again" },
	{ .name = "nodes",
	  .kind = &kind_objects,
	  .write = nodes_write,
	  JSON_MANY(struct shown_run, nodes, node_count),
	  .of = &api_graph_node,
	  .about = "With tasks=1: the latest tries of its tasks; absent if the page has too many tasks" },
};
const struct json_shape api_run = { JSON_SHAPE("WorkflowRun", run_fields, struct shown_run), .tolerant = 1 };

struct shown_page {
	struct shown_run *runs;
	size_t count;
	const struct dtss_repair *plan;
	size_t plan_count;
	char next[CURSOR_CAP];
	size_t at;    /* the run whose tasks are being read */
	size_t nodes; /* of all runs before it */
};
static const struct json_field page_fields[] = {
	{ .name = "runs",
	  .kind = &kind_objects,
	  JSON_MANY(struct shown_page, runs, count),
	  .flags = JSON_THERE,
	  .of = &api_run },
	{ .name = "plan",
	  .kind = &kind_objects,
	  JSON_MANY(struct shown_page, plan, plan_count),
	  .of = &planned_task,
	  .about = "In the response to a rerun: why each task runs again, and which changed tasks do not" },
	{ JSON_MEMBER(struct shown_page, next), .kind = &kind_text, .flags = JSON_WITHIN,
	  .about = "Present if there may be more runs; pass it as the parameter after to get the next page" },
};
const struct json_shape api_run_page = { JSON_SHAPE("WorkflowRunPage", page_fields, struct shown_page), .tolerant = 1 };

void api_run_reply(struct exchange *x, const struct dtss_run *run)
{
	reply_object(x, MHD_HTTP_OK, &api_run, &(struct shown_run){ .run = *run });
}

/* The runs of shown have room for all. They borrow the texts of the node's response. */
static void show_page(struct shown_page *shown, const struct dtss_run_page *page)
{
	for (shown->count = 0; shown->count < page->count; shown->count++)
		shown->runs[shown->count].run = *page->runs[shown->count];
	if (page->next != 0)
		snprintf(shown->next, sizeof shown->next, "%" PRId64 ".%" PRIu64, page->next_ns, page->next);
}

void api_run_reply_page(struct exchange *x, const struct dtss_run_page *page)
{
	struct shown_page shown = { .runs = calloc(page->count + 1, sizeof *shown.runs),
				    .plan = page->plan,
				    .plan_count = page->plan_count };

	if (!shown.runs) {
		reply_nomem(x);
		return;
	}
	show_page(&shown, page);
	reply_object(x, MHD_HTTP_OK, &api_run_page, &shown);
	free(shown.runs);
}

/* ---- tasks=1: one scan for each run, which the store serves from its index of labels ---- */

static void read_next_run(struct exchange *x, struct scan *scan)
{
	struct shown_page *page = scan->context;
	const struct dtss_run *run;

	while (page->at < page->count && page->runs[page->at].run.flags & DTSS_RUN_REMOVED)
		page->at++;
	if (page->at == page->count || page->nodes >= NODES_MAX || scan_is_over(x)) {
		reply_object(x, MHD_HTTP_OK, &api_run_page, page);
		return;
	}
	run = &page->runs[page->at].run;
	scan->query = (struct dtss_task_query){ .group = run->name, .after = run->id - 1 };
	scan->query.flags = DTSS_FIND_NO_INDICES;
	scan->in_cell_of = run->id;
	scan->expected = run->tasks[0];
	scan_start(x);
}

static void run_scanned(struct exchange *x, struct scan *scan)
{
	struct shown_page *page = scan->context;
	struct shown_run *shown = &page->runs[page->at++];

	if (scan->complete)
		shown->nodes = scan_alloc(scan, scan->count, sizeof *shown->nodes);
	for (const struct brief *task = scan->tasks; shown->nodes && task < scan->tasks + scan->count; task++)
		if (!scan_find(scan, task->retry_of))
			shown->nodes[shown->node_count++] = *scan_latest(scan, task->id);
	page->nodes += scan->count;
	read_next_run(x, scan);
}

/* The node's response ends with the first scan. */
static void keep_stale_tasks(struct scan *scan, struct dtss_run *run)
{
	struct dtss_repair *copy = run->stale_count ? scan_alloc(scan, run->stale_count, sizeof *copy) : NULL;

	for (size_t i = 0; copy && i < run->stale_count; i++) {
		copy[i] = run->stale[i];
		copy[i].run = run->name;
		copy[i].task = scan_copy(scan, copy[i].task);
		copy[i].subject = scan_copy(scan, copy[i].subject);
	}
	run->stale = copy;
}

static void grid_fetched(struct exchange *x, const struct dtss_answer *answer)
{
	static struct brief none;
	struct scan *scan = scan_new(x);
	struct shown_page *page = scan ? scan_alloc(scan, 1, sizeof *page) : NULL;

	if (!scan)
		return;
	if (!page || !(page->runs = scan_alloc(scan, answer->u.runs->count + 1, sizeof *page->runs))) {
		reply_nomem(x);
		return;
	}
	show_page(page, answer->u.runs);
	for (size_t i = 0; i < page->count; i++) {
		struct dtss_run *run = &page->runs[i].run;
		const char **texts[] = { &run->name,  &run->workflow,   &run->schedule, &run->owner,
					 &run->queue, &run->local_time, &run->commit };

		for (size_t k = 0; k < sizeof texts / sizeof texts[0]; k++)
			*texts[k] = scan_copy(scan, *texts[k]);
		run->parameter_count = 0;
		keep_stale_tasks(scan, run);
		page->runs[i].nodes = run->flags & DTSS_RUN_REMOVED ? &none : NULL;
	}
	if (scan->memory.problem.code != 0) {
		reply_nomem(x);
		return;
	}
	scan->context = page;
	scan->tasks_max = SCAN_TASKS_MAX;
	scan->ms_max = SCAN_MS_MAX;
	scan->finish = run_scanned;
	read_next_run(x, scan);
}

/* ---- the request ---- */

struct run_query {
	struct dtss_run_request runs;
	const char *state;
	const char *after;
	uint32_t tasks, stale;
};
#define QUERY(title, member) .name = (title), JSON_AT(struct run_query, runs.member)
static const struct json_field query_fields[] = {
	{ QUERY("schedule", schedule), .kind = &kind_text, .about = "Only the runs of this schedule" },
	{ QUERY("from", from_ns), .kind = &kind_time, .about = "Only runs scheduled at or after this time" },
	{ QUERY("to", to_ns), .kind = &kind_time, .about = "Only runs scheduled before this time" },
	{ JSON_MEMBER(struct run_query, state), .kind = &kind_text, .words = &api_run_states,
	  .about = "Only runs in one of these states" },
	{ JSON_MEMBER(struct run_query, stale), .kind = &kind_number, .max = 1,
	  .about = "Set to 1 to get only runs with stale tasks" },
	{ QUERY("limit", limit), .kind = &kind_number, .min = 1, .max = DTSS_LIST_MAX,
	  .about = "Maximum number of runs to return (default: 50)" },
	{ JSON_MEMBER(struct run_query, after), .kind = &kind_text,
	  .about = "The value of next from the previous page" },
	{ JSON_MEMBER(struct run_query, tasks), .kind = &kind_number, .max = 1,
	  .about = "Set to 1 to get the tasks of each run as nodes; limit must then be at most 50" },
};
const struct json_shape api_run_query = { JSON_SHAPE("WorkflowRunQuery", query_fields, struct run_query) };

/* Only a text that show_page() could have written is accepted. */
static int read_cursor(struct exchange *x, const char *text, struct dtss_run_request *runs)
{
	char again[CURSOR_CAP], *dot;

	if (!text)
		return 0;
	runs->after_ns = strtoll(text, &dot, 10);
	runs->after = *dot ? strtoull(dot + 1, NULL, 10) : 0;
	snprintf(again, sizeof again, "%" PRId64 ".%" PRIu64, runs->after_ns, runs->after);
	if (runs->after != 0 && strcmp(again, text) == 0)
		return 0;
	return reply_field(x, DTSS_E_INVALID, "after", "the value of next from the previous page");
}

static const char *state_name(uint32_t state)
{
	return state_names[state];
}

static void page_fetched(struct exchange *x, const struct dtss_answer *answer)
{
	api_run_reply_page(x, answer->u.runs);
}

void api_runs_list(struct exchange *x)
{
	static const struct listing_choice states = { "state", state_name, DTSS_RUN_QUEUED, DTSS_RUN_STATE_END };
	struct run_query query = {
		.runs = { .size = sizeof query.runs, .op = DTSS_RUNS_LIST, .to_ns = INT64_MAX, .limit = LIMIT_DEFAULT }
	};
	struct dtss_request request = { .type = DTSS_REQUEST_RUNS, .u.runs = &query.runs };
	uint64_t state_set;

	if (exchange_query(x, &query) != 0 || listing_read_set(x, &states, query.state, &state_set) != 0 ||
	    api_run_check_period(x, query.runs.from_ns, query.runs.to_ns) != 0 ||
	    read_cursor(x, query.after, &query.runs) != 0)
		return;
	query.runs.states = (uint32_t)state_set;
	query.runs.flags = query.stale ? DTSS_RERUN_STALE : 0;
	if (query.runs.to_ns == INT64_MAX)
		query.runs.to_ns = 0;
	if (query.tasks && query.runs.limit > LIMIT_DEFAULT)
		reply_field(x, DTSS_E_INVALID, "limit", "at most 50 together with tasks=1");
	else
		exchange_fetch(x, &request, query.tasks ? grid_fetched : page_fetched);
}
