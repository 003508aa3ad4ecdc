/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_RERUN_H
#define DTSS_NODE_RERUN_H

#include "node/ops/ops.h"

/* One task of a run: its tries so far, and what a rerun does with it. */
struct rerun_task {
	const struct run_try *latest; /* NULL: only the latest definition has it. */
	const struct run_try *base;   /* the try that has its definition, since a retry may have only a part of that */
	uint64_t source;              /* the task whose items its latest try has; 0: none */
	uint64_t first;               /* the ID of its first try */
	/* A dependency on another task of the run is DTSS_TASK_SIBLING plus the index of that task. */
	struct dtss_task_spec spec;
	uint64_t *causes; /* for each dependency outside the run: why it was skipped, or 0. May be NULL. */
	uint8_t is_selected;
	uint8_t is_dropped;  /* 1: the definition does not have it. */
	uint8_t is_rewired;  /* 1: it has not succeeded, and the definition gives it other conditions. */
	uint8_t is_reduced;  /* 1: it is an array that runs only its unsuccessful indices. */
	uint8_t reevaluates; /* 1: the whole run or a dependency runs again, so an earlier condition no longer counts. */
	size_t position;     /* in order, from 1; 0: it is not there */
};

/* The rerun of one run. Everything is in the arena of the request. */
struct rerun_plan {
	struct run_read *read;
	struct dtss_run run; /* its new record */
	struct rerun_task *tasks;
	size_t count;
	struct rerun_task **order; /* the selected tasks, each after its dependencies */
	size_t selected;
};

/* Answers the request with a sentence about the run. Returns 1. */
int rerun_refuse(struct dtss_node *n, struct node_request *r, int error, const struct dtss_run *run, const char *format,
		 const char *task);
/* Fills in the plan from plan->read. Returns 1 if it has answered the request. */
int rerun_plan(struct dtss_node *n, struct node_request *r, const struct dtss_run_request *query,
	       struct rerun_plan *plan);
/* Returns 1 if the task is an array whose succeeded indices stay valid. Decide on its dependencies first. */
int rerun_can_reduce(const struct rerun_plan *plan, const struct rerun_task *task);

static inline struct rerun_task *rerun_dependency(const struct rerun_plan *plan, const struct dtss_after *after)
{
	return after->task.v >= DTSS_TASK_SIBLING ? &plan->tasks[after->task.v - DTSS_TASK_SIBLING] : NULL;
}
struct rerun_task *rerun_find_name(const struct rerun_plan *plan, const char *name); /* NULL: there is none. */

/* rerun_select.c. The first two return 1 if they have refused the request. */
int rerun_select(struct dtss_node *n, struct node_request *r, const struct dtss_run_request *query,
		 struct rerun_plan *plan);
int rerun_check_named(struct dtss_node *n, struct node_request *r, const struct rerun_plan *plan,
		      const struct rerun_task *named);
int rerun_order(struct rerun_plan *plan);

/* rerun.c */
void run_rerun(struct dtss_node *n, struct dtss_time now, struct node_request *r, const struct dtss_run_request *query);

#endif
