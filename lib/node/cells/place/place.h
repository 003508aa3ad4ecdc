/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_CELLS_PLACE_H
#define DTSS_NODE_CELLS_PLACE_H

#include "node/cells/cells.h"

/*
 * Placement decides which cell creates a task or a schedule, and finds the cell of a named object. See dtss_cells(7).
 *
 *      submit.c ──► plan.c ──► this cell ── a new group, or a key of another cell ──► lookup.c ──► plan.c again
 *                      ├─────► another cell, which plans again with its own map
 *                      └─────► several cells: split.c
 */

/* The cases of route.c. Each returns 1 if it has taken the request. With stay, nothing may be created in another cell. */
int cell_route_submit(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		      const struct dtss_request *request, int stay);
int cell_route_schedule(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			const struct dtss_request *request, int stay);
int cell_route_group(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		     const struct dtss_request *request);
int cell_route_runs(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		    const struct dtss_request *request);
int cell_route_queue_set(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			 const struct dtss_request *request);
int cell_route_limit_set(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			 const struct dtss_request *request);
int cell_route_wait_check(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			  const struct dtss_request *request);

/* Checks for requests that run in this cell. They need n->cells. The first two return 1 if they have failed the request. */
/* For a submit that has waited for the store: its keys may have been moved or claimed meanwhile. */
int cell_submit_is_stale(struct dtss_node *n, struct node_request *r, const struct dtss_task_spec *specs, size_t count);
int cell_retry_is_refused(struct dtss_node *n, struct node_request *r, const char *queue);
/* Notes that the submit belongs to this cell by the current map, before it waits for the store. */
void cell_submit_will_wait(const struct dtss_node *n, struct node_request *r);
/* Returns 0 if the submitting task belongs to this cell. Otherwise it reads the task from its cell, for submitter_found(). */
int cell_submitter_look_up(struct dtss_node *n, struct dtss_time now, struct node_request *r);
/* Passes a request that has a step to the cell of its submitter. Returns 0 if that is this cell, or none of the map. */
int cell_submitter_forward(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			   const struct dtss_request *request);
/* Reads a task with all rights, for a request that this cell executes. It fills in read->result, or answers r with an error. */
void cell_read_task(struct dtss_node *n, struct dtss_time now, struct node_request *r, dtss_task_id id,
		    struct node_remote_read *read);
/* Returns the submitter for a part of the submit r that goes to that cell. */
struct dtss_submitter cell_submitter_for(const struct dtss_node *n, const struct node_request *r, uint32_t cell);
int cell_has_queue(const struct dtss_node *n, const char *queue);
int cell_is_lookup(const struct node_request *r); /* 1: it was sent with CELL_ASK_LOOKUP. */
/* Adds the task's cell to an explanation that is about missing workers. */
void cell_explain(const struct dtss_node *n, struct node_request *r, struct dtss_explanation *explanation);
/*
 * Returns 0 if the schedule of r->runs.list has been in this cell at all the times of its query. Otherwise it adds the runs in
 * other cells and calls the list's done, now or later, or answers the request with an error.
 */
int cell_list_elsewhere(struct dtss_node *n, struct dtss_time now, struct node_request *r);
int cell_any_removed(const struct dtss_node *n);        /* 1: a cell was removed, and its runs with it. */
int cell_list_is_partial(const struct node_request *r); /* 1: a cell has not responded to that list. */

/* claim.c */
void cell_claims_round(struct dtss_node *n, struct dtss_time now);
int place_claims_queue(const struct dtss_node *n,
		       const char *queue); /* 1: This cell has a claim for a key of the queue. */

#endif
