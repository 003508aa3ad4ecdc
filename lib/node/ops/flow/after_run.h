/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_AFTER_RUN_H
#define DTSS_NODE_AFTER_RUN_H

#include "base/sentence.h"
#include "codec/spec_flow.h"
#include "node/ops/ops.h"

/* Tasks that wait for the run of a schedule; see dtss_flow(7). */

#define AFTER_RUN_DAY_MS INT64_C(86400000)
#define AFTER_RUN_ZONES_NS (INT64_C(26) * 3600 * 1000000000) /* the most that two time zones differ */
#define AFTER_RUN_LOCAL "DTSS_SLOT_LOCAL"

/* The scheduled times whose runs a task waits for: one day, or one instant. */
struct run_window {
	struct span times;
	int64_t day;       /* its local date, in days since 1970 */
	int32_t is_own;    /* 1: the task belongs to the schedule that it waits for. */
	int32_t is_manual; /* 1: the task's own run was started manually. */
	/* Schedules that share a time zone compare local times, which a move to another zone does not change. */
	enum { WINDOW_INSTANTS, WINDOW_IN_ZONE, WINDOW_IN_FORMER_ZONE } clock;
	int32_t former_s; /* the UTC offset of the task's former zone */
};

static inline int after_run_has(struct span times, int64_t ns)
{
	return ns >= times.first_ns && ns <= times.last_ns;
}

/* after_run.c */
int after_run_look(struct dtss_node *n, struct dtss_time now, const struct dtss_task_view *task, uint64_t pending_ns);
/* Records that this new mark has gone without its runs, so that their next success makes it stale. 0 or DTSS_E_NOMEM. */
int after_run_mark(struct dtss_node *n, struct dtss_time now, dtss_task_id id);
/* Forgets the windows that no task has needed since the previous call, or all of them. */
void after_run_sweep(struct dtss_node *n, int all);
/* Call this when the schedule's runs or timetable change between these two times, inclusive. run may be NULL. */
void after_run_outdate(struct dtss_node *n, const char *schedule, int64_t first_ns, int64_t last_ns,
		       const struct dtss_run *run);
/* Returns 1 if an unfinished task waits for this run, or will do so. Without memory, it also returns 1. */
int after_run_is_awaited(struct dtss_node *n, const struct dtss_run *run);
/* Extends an explanation. Returns 1 if it has to read the runs first; resume must then call it again. */
int after_run_explain(struct dtss_node *n, struct dtss_time now, struct node_request *r, node_resume *resume);

/* after_run_window.c */
const struct node_schedule *after_run_target(const struct dtss_node *n, const struct dtss_principal *p,
					     const char *name);
/* Returns the current name of the schedule that the task waits for. */
const char *after_run_name(const struct dtss_node *n, const struct dtss_task_view *task);
/* owner has the rights of the task's owner, or is NULL. Returns 0 if the task's DTSS_SLOT_LOCAL is invalid. */
int after_run_window(const struct dtss_node *n, const struct dtss_principal *owner, const struct dtss_task_view *task,
		     struct run_window *ret_window);
/* Returns 1 if this run of the awaited schedule belongs to the window. */
int after_run_includes(const struct dtss_node *n, const struct run_window *window, const struct dtss_run *run);
/* Returns the flags for a new run at that time; see RUN_DAY_TIMES_SHIFT. */
uint32_t after_run_day_flags(const struct node_schedule *one, int64_t slot_ns);
/* Returns 1 for a cancelled regular run at a time that its schedule no longer has. one may be NULL. */
int after_run_is_abandoned(const struct node_schedule *one, const struct dtss_run *run);
/* Returns 1 if the day of such a run has since got a run at a current time, and the page has that run. */
int after_run_is_replaced(const struct node_schedule *one, const struct dtss_run_page *page, size_t i);
/* Makes the specification of a retry remember when the first try was submitted. */
void after_run_keep_day(struct keep *k, struct dtss_task_spec *spec, int64_t created_ns);

/* after_run_rule.c */
/* Prepends a timetable that is being replaced to the value "former/NAME". Returns 0 or an engine error. */
int after_run_keep_times(struct dtss_node *n, struct dtss_time now, const struct dtss_schedule *def);
/* Returns the query for a schedule's runs at those times. It borrows the name. */
struct dtss_run_request after_run_query(const char *schedule, struct span times);
/* Lists the runs that may belong to the window. done must call after_run_select() first. */
void after_run_list(struct dtss_node *n, struct node_request *r, const char *schedule, const struct run_window *window,
		    node_resume *done);
/*
 * Reduces that list to the runs of the window, and returns times that include only those. Returns 1 if it has to read the
 * runs again; done is then called again.
 */
int after_run_select(struct dtss_node *n, struct node_request *r, const struct run_window *window,
		     struct span *ret_times);
/* Returns 1 if the runs that the request has listed end the wait. Otherwise it describes what is missing. */
int after_run_is_met(const struct dtss_node *n, const struct node_request *r, const struct run_window *window,
		     struct sentence *out);

/* after_run_check.c. These return 1 if they have rejected the request. */
int after_run_check_submit(struct dtss_node *n, struct node_request *r, const struct dtss_task_spec *specs,
			   size_t count);
int after_run_check_schedule(struct dtss_node *n, struct node_request *r, const struct dtss_schedule *def,
			     int is_preview);
int after_run_check_manual(struct dtss_node *n, struct node_request *r, const struct plan *plan);
/* Refuses a schedule if an awaited daily run has another date in its zone, at any season. Returns 1 if it has answered r. */
int after_run_check_zones(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			  const struct node_schedule *one);

#endif
