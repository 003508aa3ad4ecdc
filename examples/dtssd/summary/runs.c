/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <string.h>
#include "common/task_spec.h"
#include "dtssd/summary/scan.h"

/*
 * GET /schedules/{name}/runs. The tasks of a run are submitted together, so they are neighbours in a list by ID. Retries come
 * later, and are therefore read first.
 */
#define RUNS_DEFAULT 20
#define RUNS_MAX 100

struct run {
	const char *slot;
	const char *group;
	struct brief *tasks;
	size_t count;
};
static const struct json_field run_fields[] = {
	{ JSON_MEMBER(struct run, slot), .kind = &kind_text, .flags = JSON_THERE,
	  .about = "The scheduled time of the run, in RFC 3339 format" },
	{ JSON_MEMBER(struct run, group), .kind = &kind_text, .about = "The group of the run's tasks" },
	{ .name = "tasks",
	  .kind = &kind_objects,
	  JSON_MANY(struct run, tasks, count),
	  .flags = JSON_THERE,
	  .of = &api_graph_node },
};
static const struct json_shape run_shape = { JSON_SHAPE("Run", run_fields, struct run), .tolerant = 1 };

struct runs {
	struct run *runs;
	size_t count;
	uint32_t more;
};
static const struct json_field runs_fields[] = {
	{ .name = "runs",
	  .kind = &kind_objects,
	  JSON_MANY(struct runs, runs, count),
	  .flags = JSON_THERE,
	  .of = &run_shape },
	{ JSON_MEMBER(struct runs, more), .kind = &kind_truth, .flags = JSON_THERE,
	  .about = "True if older runs may exist" },
};
const struct json_shape api_runs = { JSON_SHAPE("Runs", runs_fields, struct runs), .tolerant = 1 };

struct query {
	uint32_t limit;
};
static const struct json_field query_fields[] = {
	{ JSON_MEMBER(struct query, limit), .kind = &kind_number, .min = 1, .max = RUNS_MAX,
	  .about = "Maximum number of runs to return (default: 20)" },
};
const struct json_shape api_runs_query = { JSON_SHAPE("RunsQuery", query_fields, struct query) };

static int is_in_run(const struct brief *task, const char *slot, const char *group)
{
	return strcmp(task->slot, slot) == 0 && strcmp(task->group ? task->group : "", group ? group : "") == 0;
}

static enum scan_verdict judge_task(struct scan *scan, const struct json_shown *shown)
{
	const char *slot = task_spec_label(shown->task->spec, "slot"),
		   *group = task_spec_label(shown->task->spec, DTSS_LABEL_GROUP);

	if (!slot || !slot[0])
		return SCAN_SKIP; /* Somebody has set the label "schedule" by hand. */
	if (shown->task->retry_of.v || (scan->run_at && is_in_run(&scan->tasks[scan->run_at - 1], slot, group)))
		return SCAN_KEEP;
	scan->run_at = scan->runs_left ? scan->count + 1 : 0;
	return scan->runs_left-- ? SCAN_KEEP : SCAN_STOP;
}

static void reply_runs(struct exchange *x, struct scan *scan)
{
	struct runs runs = { scan_alloc(scan, RUNS_MAX, sizeof *runs.runs), 0, !scan->complete };
	struct brief *tasks = scan_alloc(scan, scan->count + 1, sizeof *tasks);
	struct run *run = NULL;

	if (!runs.runs || !tasks) {
		reply_nomem(x);
		return;
	}
	tasks += scan->count; /* They are filled in backwards, so that the tasks of each run are in their own order. */
	for (const struct brief *task = scan->tasks; task < scan->tasks + scan->count; task++) {
		if (task->retry_of)
			continue;
		if (!run || !is_in_run(task, run->slot, run->group))
			run = &runs.runs[runs.count++];
		*--tasks = *scan_latest(scan, task->id);
		*run = (struct run){ task->slot, task->group, tasks, run->count + 1 };
	}
	if (!scan->complete && scan->run_at && scan->run_at <= scan->count && runs.count > 1)
		runs.count--; /* A limit has ended the scan, so this run may lack tasks. */
	reply_object(x, MHD_HTTP_OK, &api_runs, &runs);
}

static void schedule_answered(struct exchange *x, const struct dtss_answer *answer)
{
	char what[DTSS_NAME_LEN_MAX + sizeof "schedule "];

	snprintf(what, sizeof what, "schedule %s", x->segment);
	if (answer->result != 0) {
		reply_refusal(x, answer, what);
		return;
	}
	((struct scan *)x->state)->in_cell_of = answer->u.schedules.views->last_task.v;
	scan_start(x);
}

void api_schedule_runs(struct exchange *x)
{
	const struct dtss_schedule_request get = { .size = sizeof get, .what = DTSS_SCHEDULE_GET, .name = x->segment };
	struct query query = { RUNS_DEFAULT };
	struct scan *scan = exchange_query(x, &query) == 0 ? scan_new(x) : NULL;

	if (!scan)
		return;
	scan->query.label_name = "schedule";
	scan->query.label_value = x->segment;
	scan->query.order = DTSS_ORDER_NEWEST;
	scan->query.flags = DTSS_FIND_NO_INDICES;
	scan->tasks_max = SCAN_TASKS_MAX;
	scan->ms_max = SCAN_MS_MAX;
	scan->runs_left = query.limit;
	scan->judge = judge_task;
	scan->finish = reply_runs;
	exchange_ask(x, &(struct dtss_request){ .type = DTSS_REQUEST_SCHEDULE, .u.schedule = &get }, schedule_answered);
}
