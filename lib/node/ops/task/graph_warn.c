/* SPDX-License-Identifier: MIT */
#include "node/ops/task/graph_warn.h"
#include <stdio.h>
#include <string.h>
#include "codec/indices.h"
#include "codec/spec_flow.h"
#include "node/kernel/warn.h"
#include "node/ops/task/image_check.h"
#include "node/ops/task/results_check.h"

#define GRAPH_WARN_RESULTS_MAX 10000 /* the most indices whose results an agent fetches */

struct graph_warn {
	struct dtss_node *n;
	struct node_request *r;
	const struct dtss_task_spec *specs;
	size_t count;
};

static const struct dtss_task_spec *graph_warn_spec(const struct graph_warn *g, size_t i)
{
	return (const void *)((const char *)g->specs + i * g->specs->size);
}

static int graph_warn_add(void *ctx, size_t task, uint32_t reason, const char *message)
{
	const struct graph_warn *g = ctx;
	char text[DTSS_WARNING_LEN_MAX + 64];

	(void)snprintf(text, sizeof text, "dependencies that work as intended, but %s", message);
	return node_refuse_guess(g->n, g->r, graph_warn_spec(g, task), reason,
				 &(struct dtss_problem){ "after", text, task });
}

/* A dependency that only the store has is checked when it has been read. Returns 1 if it has answered the request. */
static int graph_refuse_duplicates(const struct graph_warn *g, size_t at)
{
	struct dtss_task_spec task;

	if (graph_warn_spec(g, at)->after_count == 0 || size_import(&task, sizeof task, graph_warn_spec(g, at)) != 0 ||
	    !results_are_all_listed(&task) || dtss_spec_check(&task, NULL) != 0)
		return 0;
	for (size_t i = 0; i < task.after_count; i++) {
		const dtss_task_id id = task.after[i].task;
		struct dtss_task_view view = { 0 };
		const char *name = NULL;

		if (spec_is_sibling(id.v, g->count))
			name = graph_warn_spec(g, (size_t)(id.v - DTSS_TASK_SIBLING))->name;
		else if (dtss_sched_task_get(g->n->sched, id, &view) == 0)
			name = view.spec->name;
		if (results_refuse_name(g->n, g->r, &task, at, name))
			return 1;
	}
	return 0;
}

/* Returns 1 if the command reads upstream results, and a dependency in the request or in the engine has too many indices. */
static int graph_warn_lacks_results(const struct graph_warn *g, size_t at)
{
	const struct dtss_task_spec *theirs = graph_warn_spec(g, at);
	struct dtss_task_spec task, array;
	struct record_links links;
	int reads = 0;

	for (size_t i = 0; theirs->after_count > 0 && theirs->argv != NULL && i < theirs->argc && i < DTSS_ARGC_MAX;
	     i++)
		reads |= theirs->argv[i] != NULL && strstr(theirs->argv[i], "DTSS_RESULTS") != NULL;
	if (!reads || spec_resolve(&task, theirs) != 0 || dtss_spec_check(&task, NULL) != 0 ||
	    spec_has_text(task.array))
		return 0;
	for (size_t i = 0; i < task.after_count; i++) {
		const dtss_task_id id = task.after[i].task;

		links.array.count = 0;
		if (!spec_is_sibling(id.v, g->count))
			(void)retry_links(g->n->sched, id, &links);
		else if (spec_resolve(&array, graph_warn_spec(g, (size_t)(id.v - DTSS_TASK_SIBLING))) == 0 &&
			 spec_has_text(array.array))
			links.array.count = indices_count(array.array);
		if (links.array.count > GRAPH_WARN_RESULTS_MAX)
			return 1;
	}
	return 0;
}

int node_warn_graph(struct dtss_node *n, struct node_request *r, const struct dtss_task_spec *specs, size_t count,
		    uint32_t flags)
{
	struct graph_warn g = { n, r, specs, count };
	struct dtss_graph_node one, *nodes;
	struct dtss_task_spec first;
	size_t at = 0;

	if (image_refuse_latest(n, r, specs, count))
		return 1;
	if (specs->size <
	    offsetof(struct dtss_task_spec, labels)) /* The program's struct ends before the dependencies. */
		return 0;
	while (at < count && graph_warn_spec(&g, at)->size == specs->size && graph_warn_spec(&g, at)->after_count == 0)
		at++;
	if (at == count || spec_resolve(&first, specs) != 0)
		return 0;
	for (size_t i = at; i < count && graph_warn_spec(&g, i)->size == specs->size; i++)
		if (graph_refuse_duplicates(&g, i))
			return 1;
	for (; at < count && graph_warn_spec(&g, at)->size == specs->size; at++)
		if (graph_warn_lacks_results(&g, at) &&
		    graph_warn_add(&g, at, DTSS_WARNING_DOUBTFUL_DEPENDENCY,
				   "the task reads $DTSS_RESULTS, but gets no results from an array of more than 10000 "
				   "indices; split the array, or let its indices write files"))
			return 1;
	nodes = count > 1 ? keep_array(&r->keep, count, sizeof *nodes) : &one;
	if (nodes == NULL)
		node_answer(n, r, DTSS_E_NOMEM, 0);
	return nodes == NULL || dtss_graph_warn(specs, count, flags, nodes, graph_warn_add, &g);
}
