/* SPDX-License-Identifier: MIT */
#ifndef DTSS_GRAPH_H
#define DTSS_GRAPH_H

/* The check of the dependencies among tasks that are submitted together. See dtss_graph_check(3). */
#include <stddef.h>
#include <stdint.h>
#include <dtss/task.h>

enum dtss_graph_rule {
	DTSS_GRAPH_UNKNOWN = 1, /* The dependency is a position beyond the last task. */
	DTSS_GRAPH_CYCLE = 2,
	DTSS_GRAPH_AFTER_FINAL = 3,    /* The dependency is a final task of the dependent's group. */
	DTSS_GRAPH_EACH_OF_SINGLE = 4, /* The dependency of DTSS_AFTER_EACH is not an array. */
	/* Only with DTSS_GRAPH_STRICT: */
	DTSS_GRAPH_ITEMS_OF_ARRAY = 5, /* The source of items is an array, which has no single result. */
	DTSS_GRAPH_ITEMS_WITHOUT_COMMAND = 6,
	DTSS_GRAPH_STARTED_CONDITION = 7, /* The start of the dependency's condition would meet DTSS_AFTER_STARTED. */
	DTSS_GRAPH_EXCEPT_JOINED = 8      /* An unmet DTSS_AFTER_EXCEPT would skip a join. */
};

enum dtss_graph_flag {
	DTSS_GRAPH_ONE_GROUP = 1, /* The tasks will form one group, and those with after_group are its final tasks. */
	DTSS_GRAPH_STRICT = 2     /* Also reject graphs that can run, but are almost certainly mistakes. */
};

/* The check's working memory and result for one task. This struct and the next one never grow. */
struct dtss_graph_node {
	uint16_t order;        /* nodes[n].order is the position of the task that gets the n-th ID. */
	uint8_t leads_to_join; /* 1: if this task is skipped, a task with DTSS_AFTER_JOIN is skipped too. */
	uint8_t traits;        /* private, as are the next three */
	uint16_t edge;
	uint16_t from;
	uint64_t needs;
};

struct dtss_graph_problem {
	uint32_t rule;        /* enum dtss_graph_rule; 0: an argument is invalid */
	size_t task;          /* its position */
	size_t dependency;    /* the position in the task's after */
	const char *field;    /* static, as in struct dtss_problem */
	const char *expected; /* static, and therefore without the names of tasks */
};

/* Receives a warning about the task at that position. The message is valid during the call. A nonzero result ends the search. */
typedef int dtss_graph_warn_fn(void *ctx, size_t task, uint32_t reason, const char *message);

#ifdef __cplusplus
extern "C" {
#endif

/*
 * Checks the dependencies that specs have on each other, which they give as DTSS_TASK_SIBLING plus a position. The rules for a
 * single task are left to dtss_spec_check(), which specs need not have passed. nodes has room for count elements.
 * Returns 0, or DTSS_E_INVALID with *ret_problem set.
 */
DTSS_API int dtss_graph_check(const struct dtss_task_spec *specs, size_t count, uint32_t flags,
			      struct dtss_graph_node *nodes, struct dtss_graph_problem *ret_problem);
/* Writes problem->expected with the names of the tasks and with advice, in at most cap bytes including the NUL. cap > 0. */
DTSS_API void dtss_graph_describe(const struct dtss_task_spec *specs, const struct dtss_graph_node *nodes,
				  const struct dtss_graph_problem *problem, char *buf, size_t cap);
/*
 * Calls warn for each probable mistake in a graph that dtss_graph_check() accepts, and never for another graph. It does not apply
 * the tasks' fields strict and allow. Returns the last result of warn, or 0.
 */
DTSS_API int dtss_graph_warn(const struct dtss_task_spec *specs, size_t count, uint32_t flags,
			     struct dtss_graph_node *nodes, dtss_graph_warn_fn *warn, void *ctx);

#ifdef __cplusplus
}
#endif
#endif
