/* SPDX-License-Identifier: MIT */
#include "dtssd/summary/scan.h"

#include "common/json/json_reason.h"
#include "common/json/json_warning.h"
#include "dtssd/http/cell_headers.h"

/* GET /groups/{name}/graph */
#define GRAPH_TRIES_MAX ((size_t)4 * SCAN_TASKS_MAX) /* tasks, including those that were retried */

/* A number is shorter than a text, and a chart needs no parser for it. */
static void unix_ms_write(struct text *t, const struct json_field *field, const void *base)
{
	const int64_t ns = *(const int64_t *)((const char *)base + field->offset);

	if (ns != 0 || field->flags & JSON_ALWAYS)
		text_put_integer(t, field->name, ns / 1000000);
}

/* An empty reason still shows that the task was marked. */
static void marked_write(struct text *t, const struct json_field *field, const void *base)
{
	const struct brief *task = base;

	if (task->marked)
		text_put_string(t, field->name, task->marked);
}

#define NODE(member) JSON_MEMBER(struct brief, member)
#define UNIX_MS(title, member)                                                                                         \
	.name = (title), .kind = &kind_number, .write = unix_ms_write, JSON_AT(struct brief, member)
static const struct json_field node_fields[] = {
	{ NODE(id), .kind = &kind_number, .flags = JSON_THERE },
	{ NODE(name), .kind = &kind_text, .flags = JSON_THERE },
	{ NODE(state), .kind = &kind_word, .words = &summary_states, .flags = JSON_THERE },
	{ NODE(cause), .kind = &kind_word, .words = &json_causes },
	JSON_REASON_CODE(struct brief, reason),
	{ .name = "after",
	  .kind = &kind_numbers,
	  JSON_MANY(struct brief, after, after_count),
	  .about = "IDs of the dependencies, or of their latest retries; they can be outside the group" },
	{ .name = "after_when",
	  .kind = &kind_texts,
	  JSON_MANY(struct brief, after_when, after_count),
	  .about = "The condition of each dependency; absent if all are ok" },
	{ NODE(after_group), .kind = &kind_text },
	{ NODE(on_failure), .kind = &kind_truth },
	{ UNIX_MS("created_ms", created_ns), .flags = JSON_THERE, .about = "Submission, in milliseconds since 1970" },
	{ UNIX_MS("started_ms", started_ns), .about = "First start, in milliseconds since 1970" },
	{ UNIX_MS("finished_ms", finished_ns), .about = "Completion, in milliseconds since 1970" },
	{ NODE(attempts), .kind = &kind_number, .about = "Number of attempts" },
	{ NODE(retry_of), .kind = &kind_number, .about = "ID of the task that this one replaced" },
	{ NODE(marked), .kind = &kind_text, .write = marked_write,
	  .about = "Present if the task did not run but was marked as succeeded: the reason, which can be empty" },
	{ NODE(dropped), .kind = &kind_truth,
	  .about = "True if the task was skipped because the latest definition of its workflow lacks it" },
	{ NODE(allow_failure), .kind = &kind_truth },
	{ NODE(check_every_ms), .kind = &kind_number },
	{ NODE(after_run), .kind = &kind_text },
	{ NODE(for_each), .kind = &kind_truth,
	  .about = "True if the task runs once for each item in a result; without items, it has no indices" },
	{ .name = "warning_codes",
	  .kind = &kind_warning_set,
	  JSON_AT(struct brief, warnings),
	  .about = "The codes of the warnings of the task and its indices" },
	{ NODE(indices), .kind = &kind_indices, .of = &json_indices, .about = "Progress of a task array" },
};
const struct json_shape api_graph_node = { JSON_SHAPE("GraphNode", node_fields, struct brief), .tolerant = 1 };

struct graph {
	const char *name;
	uint32_t complete;
	struct brief *nodes;
	size_t count;
};
static const struct json_field graph_fields[] = {
	{ JSON_MEMBER(struct graph, name), .kind = &kind_text, .flags = JSON_THERE },
	{ JSON_MEMBER(struct graph, complete), .kind = &kind_truth, .flags = JSON_THERE,
	  .about = "False if the group is too large, so that its newest tasks are missing" },
	{ .name = "nodes",
	  .kind = &kind_objects,
	  JSON_MANY(struct graph, nodes, count),
	  .flags = JSON_THERE,
	  .of = &api_graph_node },
};
const struct json_shape api_graph = { JSON_SHAPE("Graph", graph_fields, struct graph), .tolerant = 1 };

/* The continuation of an array has no dependencies of its own, so it shows those of the array that it replaced. */
static void inherit_edges(struct brief *retry, const struct brief *task)
{
	if (retry->indices.count == 0 || retry->after_count > 0 || retry->after_group)
		return;
	retry->for_each = task->for_each;
	retry->after = task->after;
	retry->after_when = task->after_when;
	retry->after_count = task->after_count;
	retry->after_group = task->after_group;
}

static void reply_graph(struct exchange *x, struct scan *scan)
{
	struct graph graph = { x->segment, (uint32_t)scan->complete, NULL, 0 };

	if (scan->count == 0 && cell_headers_lacks(x)) {
		reply_error(x, DTSS_E_NOT_LEADER,
			    "group %s was not found, but it may be in a cell that is unreachable; see dtss cell ls",
			    x->segment);
		return;
	}
	if (scan->count == 0 && scan->complete) {
		reply_error(x, DTSS_E_NOT_FOUND, "there is no task in group %s", x->segment);
		return;
	}
	graph.nodes = scan_alloc(scan, scan->count + 1, sizeof *graph.nodes);
	if (!graph.nodes) {
		reply_nomem(x);
		return;
	}
	for (const struct brief *task = scan->tasks; task < scan->tasks + scan->count; task++) {
		const struct brief *latest = scan_latest(scan, task->id);

		if (latest != task) {
			inherit_edges(&scan->tasks[latest - scan->tasks], task);
			continue;
		}
		if (task->retried_by && !scan->complete) /* Its outcome is outdated, and its retry was not read. */
			continue;
		for (size_t i = 0; i < task->after_count; i++) {
			const struct brief *dependency = scan_latest(scan, task->after[i]);

			if (dependency)
				task->after[i] = dependency->id;
		}
		graph.nodes[graph.count++] = *task;
	}
	reply_object(x, MHD_HTTP_OK, &api_graph, &graph);
}

/* A retry takes the place of its original, so only the latest tries count toward the size of the graph. */
static enum scan_verdict judge_task(struct scan *scan, const struct json_shown *shown)
{
	(void)shown;
	return scan->latest_count < SCAN_TASKS_MAX ? SCAN_KEEP : SCAN_STOP;
}

void api_group_graph(struct exchange *x)
{
	struct scan *scan = scan_new(x);

	if (!scan)
		return;
	scan->query.group = x->segment;
	scan->query.flags = DTSS_FIND_NO_INDICES;
	scan->tasks_max = GRAPH_TRIES_MAX;
	scan->ms_max = SCAN_MS_MAX;
	scan->edges = 1;
	scan->judge = judge_task;
	scan->finish = reply_graph;
	scan_start(x);
}
