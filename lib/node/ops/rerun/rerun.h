/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_RERUN_H
#define DTSS_NODE_RERUN_H

#include "base/text.h"
#include "node/ops/run/outdated.h"

/* One task of a run, and what a rerun does with it. */
struct rerun_task {
	const struct run_task *past;  /* NULL: only the latest definition has it. */
	const struct run_try *latest; /* NULL: likewise, or its latest try has been removed. */
	/* A dependency on another task of the run is DTSS_TASK_SIBLING plus the index of that task. */
	struct dtss_task_spec spec;
	uint64_t *causes;    /* for each dependency outside the run: why it was skipped, or 0. May be NULL. */
	uint32_t reason;     /* enum dtss_repair_reason: why it is selected */
	const char *subject; /* of that reason */
	const char *change;  /* the part of spec that differs from its past definition, such as "command"; or NULL */
	const char *awaited; /* a run that it has waited for, and that is active again or has failed since; or NULL */
	uint8_t is_selected;
	uint8_t is_dropped;     /* 1: the definition does not have it. */
	uint8_t is_edited;      /* 1: the definition gives it another condition. */
	uint8_t has_new_script; /* 1: its condition may call a script, and its uploads or environment have changed. */
	uint8_t is_rewired;     /* 1: the definition gives it other dependencies. */
	uint8_t is_reduced;     /* 1: it is an array that runs only some indices. */
	uint8_t waits_again;    /* 1: it is selected to wait for that run again. */
	uint8_t reevaluates;    /* 1: an earlier verdict of its condition no longer counts. */
	uint8_t has_branches;   /* 1: the other branches of its joins have been considered. */
	uint8_t marks;          /* for searches in the graph */
	size_t position;        /* in order, from 1; 0: it is not there */
};

/* The rerun of one run. */
struct rerun_plan {
	struct run_read *read;
	struct dtss_run run;      /* its new record */
	struct rerun_task *tasks; /* Those of read->history come first, in the same order. */
	size_t count;
	struct rerun_task *named;  /* the task that the request names, or NULL */
	const char *indices;       /* the indices of it that the request names, or NULL */
	struct rerun_task **order; /* the selected tasks, each after its dependencies */
	size_t selected;
	int is_upstream; /* 1: the request does not name the run, but one that has waited for it. */
};

/* The state of a request. Everything is in its arena. */
struct rerun {
	struct dtss_run_request query;
	struct rerun_plan *plans; /* the earliest scheduled time first, but each after the runs upstream of it */
	size_t count, at;
	struct run_chain *chain;      /* NULL: no run has needed one yet. */
	size_t upstream_count;        /* the plans with is_upstream */
	size_t task_at, after_at;     /* the dependency outside plans[at] that is being read */
	size_t task_count, run_count; /* selected so far */
	int waits_for_itself;         /* 1: a task that was planned so far waits for a run of its own schedule. */
	size_t array_at;              /* the task of plans[at] whose indices are being read */
	node_resume *reduced;
	uint32_t reads;
};

static inline struct rerun_task *rerun_dependency(const struct rerun_plan *plan, const struct dtss_after *after)
{
	return after->task.v >= DTSS_TASK_SIBLING ? &plan->tasks[after->task.v - DTSS_TASK_SIBLING] : NULL;
}

/* Returns the latest try of a dependency in the run that does not run again, or NULL. */
static inline const struct dtss_task_view *rerun_kept_try(const struct rerun_plan *plan, const struct dtss_after *after)
{
	const struct rerun_task *dependency = rerun_dependency(plan, after);

	return dependency != NULL && !dependency->is_selected ? dependency->latest->view : NULL;
}

/* Returns a dependency on a finished try, with its outcome. */
static inline struct dtss_after rerun_after(const struct dtss_task_view *view, const struct record_links *links)
{
	return (struct dtss_after){ view->id, retry_outcome(view->state, view->cause, view->started_ns, links), 0 };
}

/* Returns the task that has or had a try with this ID, or NULL. */
static inline struct rerun_task *rerun_find_id(const struct rerun_plan *plan, uint64_t id)
{
	const struct run_task *past = run_history_find(plan->read->history, id);

	return past != NULL ? &plan->tasks[past - plan->read->history->tasks] : NULL;
}

/* Returns 1 if the task has no try in the run, or only one that records that it was dropped. */
static inline int rerun_is_absent(const struct rerun_task *task)
{
	return task->latest == NULL || slot_label(task->latest->view->spec, DTSS_LABEL_DROPPED) != NULL;
}

/* Returns 1 if the rerun leaves the run alone unless it is stale, or has waited for a run that is being repaired. */
static inline int rerun_wants_only_stale(const struct rerun *all, const struct rerun_plan *plan)
{
	return all->query.flags & DTSS_RERUN_STALE || plan->is_upstream;
}

/* ---- rerun_plan.c ---- */

/* Returns 1 if the request sets this parameter for the run of the plan. */
int rerun_overrides(const struct node_request *r, const struct rerun_plan *plan, const char *name);
/* Answers the request with an error message about the run, in which task replaces "TASK". Returns 1. */
int rerun_refuse(struct dtss_node *n, struct node_request *r, int error, const struct dtss_run *run, const char *format,
		 const char *task);
/* Fills in the plan from plan->read. Returns 1 if it has answered the request. */
int rerun_plan(struct dtss_node *n, struct node_request *r, const struct dtss_run_request *query,
	       struct rerun_plan *plan);

/* ---- rerun_match.c. Check k->failed. ---- */

/* Returns the task whose name has these len bytes, or NULL. */
struct rerun_task *rerun_find_name(const struct rerun_plan *plan, const char *name, size_t len);
/* Gives the tasks of the plan the specifications of a definition, which are in k. The plan has room for the new ones. */
void rerun_match(struct keep *k, struct rerun_plan *plan, const struct dtss_task_spec *specs, size_t count);
/* Returns 1 if the text of the task's condition refers to this environment variable. */
int rerun_condition_reads(const struct dtss_task_spec *spec, const char *variable);
/* Returns 1 if the text of the task's command or condition refers to this environment variable. It cannot see into files. */
int rerun_names_variable(const struct dtss_task_spec *spec, const char *variable);
/* Returns 1 if the text of the condition has one of the operators -d, -e, -f and -s of test(1). */
int rerun_condition_tests_file(const struct dtss_task_spec *spec);
/* Returns 1 if that text has a file name, other than of a result or a device. is_relative restricts it to relative paths. */
int rerun_condition_names_file(const struct dtss_task_spec *spec, int is_relative);
/* Sets change, is_edited, has_new_script and is_rewired of a task that has a past. */
void rerun_compare(struct keep *k, const struct rerun_plan *plan, struct rerun_task *task);
/* Adds DTSS_INPUT_NAME_ENV for each dependency that has output under a former name. */
void rerun_name_inputs(struct keep *k, const struct rerun_plan *plan, struct rerun_task *task);

/* ---- rerun_select.c ---- */

/* Selects the tasks. Returns 1 if it has refused the request. */
int rerun_select(struct dtss_node *n, struct node_request *r, struct rerun_plan *plan);
/* Fills in plan->order. Returns 0 if the tasks have a cycle, which reruns of parts with different definitions can leave. */
int rerun_order(struct rerun_plan *plan);

/* ---- rerun_indices.c ---- */

/* Returns 1 if the task is an array that has the items of an earlier try of its source. */
int rerun_has_old_items(const struct rerun_plan *plan, const struct rerun_task *task);
/* Reduces the selected arrays of the current plan to the indices that must run, and calls done unless it answers r. */
void rerun_reduce(struct dtss_node *n, struct dtss_time now, struct node_request *r, node_resume *done);

/* ---- rerun_upstream.c ---- */

/*
 * Inserts plans for the stale runs upstream of the current plan, which has been assessed, and makes the first of them current.
 * Returns 1 if it has inserted any, 0, DTSS_E_TOO_BIG or DTSS_E_NOMEM.
 */
int rerun_add_upstream(struct dtss_node *n, struct node_request *r);

/* ---- rerun_refusals.c ---- */

/* Refuses a finished plan that needs a choice which the caller has not made. Returns 1 if it has answered the request. */
int rerun_refuse_undecided(struct dtss_node *n, struct node_request *r, const struct rerun_plan *plan);

/* ---- rerun_report.c ---- */

/* Returns 1 if the task has succeeded with another definition and is not selected. */
int rerun_leaves_alone(const struct rerun_task *task);
/* Sets the response. Without is_planned, it is that of a repeated request, which lists only the runs. */
void rerun_report(struct node_request *r, int is_planned);

/* ---- rerun.c ---- */

void run_rerun(struct dtss_node *n, struct dtss_time now, struct node_request *r, const struct dtss_run_request *query);

#endif
