/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "common/json/json_reason.h"
#include "dtssd/lists/listing.h"
#include "dtssd/http/cell_headers.h"
#include "dtssd/summary/scan.h"

/* GET /failures */
#define FAILURES_TASKS_MAX 2000
#define FAILURES_MS_MAX 200

struct failure {
	struct brief latest;
	uint64_t count;
};

#define LATEST(title, member) .name = (title), JSON_AT(struct failure, latest.member)
static const struct json_field failure_fields[] = {
	{ LATEST("name", name), .kind = &kind_text, .flags = JSON_THERE },
	{ LATEST("command", command), .kind = &kind_text, .about = "Start of the command, if the tasks have no name" },
	{ LATEST("cause", cause), .kind = &kind_word, .words = &json_causes },
	{ JSON_MEMBER(struct failure, count), .kind = &kind_number, .flags = JSON_THERE,
	  .about = "Number of tasks with this name, command and cause; the other members describe the latest of them" },
	{ LATEST("task", id), .kind = &kind_number, .flags = JSON_THERE },
	{ LATEST("state", state), .kind = &kind_word, .words = &summary_states, .flags = JSON_THERE },
	JSON_REASON(struct failure, latest.reason),
	{ LATEST("finished_at", finished_ns), .kind = &kind_time_ms, .flags = JSON_THERE },
	{ LATEST("queue", queue), .kind = &kind_text, .flags = JSON_THERE },
	{ LATEST("group", group), .kind = &kind_text },
	{ LATEST("exit_code", outcome.exit_code), .kind = &kind_number, .min = INT32_MIN, .max = INT32_MAX },
	{ LATEST("signal", outcome.signal), .kind = &kind_number },
	{ LATEST("detail", outcome.detail), .kind = &kind_text, .about = "The agent's message about the last attempt" },
	JSON_DETAIL_PARTS(offsetof(struct failure, latest.outcome)),
	{ LATEST("indices", indices), .kind = &kind_indices, .of = &json_indices,
	  .about = "Progress of a task array, whose cause dependency refers to its own indices" },
};
static const struct json_shape failure_shape = { JSON_SHAPE("Failure", failure_fields, struct failure), .tolerant = 1 };

struct failures {
	struct failure *failures;
	size_t count;
	uint64_t tasks;
	uint32_t complete;
};
static const struct json_field failures_fields[] = {
	{ .name = "failures",
	  .kind = &kind_objects,
	  JSON_MANY(struct failures, failures, count),
	  .flags = JSON_THERE,
	  .of = &failure_shape },
	{ .name = "count",
	  .kind = &kind_number,
	  JSON_AT(struct failures, tasks),
	  .flags = JSON_THERE,
	  .about = "Number of tasks in all entries" },
	{ JSON_MEMBER(struct failures, complete), .kind = &kind_truth, .flags = JSON_THERE,
	  .about =
		  "False if a cell is missing or only the latest failures were read, so that the counts are lower bounds" },
};
const struct json_shape api_failures = { JSON_SHAPE("Failures", failures_fields, struct failures), .tolerant = 1 };

static const struct json_field query_fields[] = {
	{ JSON_MEMBER(struct listing, since), .kind = &kind_text,
	  .about = "Only tasks finished at or after this time or age (default: 24h)" },
};
const struct json_shape api_failures_query = { JSON_SHAPE("FailuresQuery", query_fields, struct listing) };

/* The node could drop these tasks too, but would then read up to 100 pages of them before the time limit is checked. */
static enum scan_verdict judge_task(struct scan *scan, const struct json_shown *shown)
{
	const struct dtss_task_spec *spec = shown->task->spec;
	const int is_allowed = spec->allow_failure && shown->links.reason != DTSS_REASON_INDEX_CANCELLED;

	(void)scan;
	return shown->links.retried_by.v || spec->array_of || is_allowed ? SCAN_SKIP : SCAN_KEEP;
}

static int is_same_failure(const struct brief *a, const struct brief *b)
{
	return a->cause == b->cause && strcmp(a->name, b->name) == 0 &&
	       strcmp(a->command ? a->command : "", b->command ? b->command : "") == 0;
}

static void reply_failures(struct exchange *x, struct scan *scan)
{
	struct failures all = { scan_alloc(scan, scan->count + 1, sizeof *all.failures), 0, scan->count,
				scan->complete && !cell_headers_lacks(x) };

	if (!all.failures) {
		reply_nomem(x);
		return;
	}
	for (const struct brief *task = scan->tasks; task < scan->tasks + scan->count; task++) {
		struct failure *same = all.failures;

		while (same->count > 0 && !is_same_failure(&same->latest, task))
			same++;
		if (same->count++ == 0)
			all.failures[all.count++].latest = *task;
	}
	reply_object(x, MHD_HTTP_OK, &api_failures, &all);
}

void api_failures_list(struct exchange *x)
{
	struct listing listing = { .state = "failed,expired,quarantined", .since = "24h" };
	struct scan *scan;

	if (exchange_query(x, &listing) != 0 || listing_read(x, &listing) != 0)
		return;
	scan = scan_new(x);
	if (!scan)
		return;
	scan->query.states = listing.query.states;
	scan->query.since_ns = listing.query.since_ns > 0 ? listing.query.since_ns : 1; /* 0 would sort by ID. */
	scan->query.order = DTSS_ORDER_NEWEST;
	scan->tasks_max = FAILURES_TASKS_MAX;
	scan->ms_max = FAILURES_MS_MAX;
	scan->judge = judge_task;
	scan->finish = reply_failures;
	scan_start(x);
}
