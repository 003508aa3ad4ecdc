/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_CELLS_MERGE_H
#define DTSS_NODE_CELLS_MERGE_H

#include "node/cells/call.h"

/*
 * Requests that cover all cells. Each cell executes a part, and this node merges the responses. There are two ways to make a
 * page from the pages of the cells:
 *
 *      merge_walk()   asks one cell after the other until the page is full
 *      merge_pick()   interleaves pages that were requested together
 *
 * A cell that cannot be reached is named in the response. Without DTSS_CELLS_PARTIAL it also fails the request.
 */
#define MERGE_ID_MASK DTSS_CELL_LAST_ID(0) /* the bits of an ID below the cell number */

/* The successful response of one cell. */
struct merge_source {
	struct node_request *part;
	const struct dtss_answer *answer;
	uint32_t cell;
	size_t count; /* of its elements */
	size_t taken; /* of them, into the page or skipped */
	int more;     /* 1: The cell has further elements. */
};

struct merge_item {
	const struct merge_source *source;
	size_t index;
};

/* A number for each cell of a set. Its text is a cursor, such as "2-1f__a0" for 31 in cell 2 and 160 in cell 4. */
struct merge_positions {
	struct cell_set cells;
	uint64_t at[DTSS_CELLS_MAX]; /* at most MERGE_ID_MASK */
};

struct merge;
typedef int merge_compare(const struct merge *m, struct merge_item a, struct merge_item b);
/* Starts the part for one cell, and returns it as cell_ask() does. */
typedef struct node_request *merge_asker(struct dtss_node *n, struct dtss_time now, struct node_request *r,
					 uint32_t cell, size_t limit);

/* The state of a whole, in node_request.route. */
struct merge {
	struct cell_set cells; /* that are still to be asked */
	struct cell_set missing;
	const struct node_request *absent;    /* the first part whose cell is missing */
	const struct node_request *collected; /* the last part that merge_collect() has seen */
	struct merge_source *sources;         /* in the order of asking; there is room for each member */
	size_t source_count;
	struct merge_item *items; /* the page */
	size_t item_count;
	size_t limit; /* of the page */
	int more;     /* 1: Another page follows. */
	/* for merge_walk() */
	int descending;
	merge_asker *ask;
	cell_all_done *finish;
	/* of the request */
	struct dtss_task_query query;
	struct merge_positions positions;
	void *state;
};

/* --- merge.c --- */
/* Creates the state, with all members as its cells. Returns NULL after answering the request. */
struct merge *merge_begin(struct dtss_node *n, struct node_request *r, size_t limit);
/* Adds the parts that have finished since the last call to the sources or to the missing cells. Returns 1 after answering
 * the request with the error of a part. A part that fails with the error tolerated is dropped. */
int merge_collect(struct dtss_node *n, struct node_request *r, int tolerated);
/* Returns 1 after failing the request, if a cell is missing and the client does not accept that. */
int merge_refuses(struct dtss_node *n, struct node_request *r);
void merge_fail(struct dtss_node *n, struct node_request *r, const struct node_request *part);
void merge_succeed(struct dtss_node *n, struct node_request *r);

/* --- page.c --- */
/* Calls finish with the items of the cells in turn, unless the request fails. */
void merge_walk(struct dtss_node *n, struct dtss_time now, struct node_request *r, merge_asker *ask,
		cell_all_done *finish);
/* Asks all cells at once, and calls done when they have responded. */
void merge_ask_all(struct dtss_node *n, struct dtss_time now, struct node_request *r, merge_asker *ask, size_t limit,
		   cell_all_done *done);
/* Fills the page from the sources. Items that compare equal are neighbours in one page, and count once against the limit. */
void merge_pick(struct node_request *r, merge_compare *compare);
/* Puts the cell of each item into the response. */
void merge_name_cells(struct node_request *r);

/* --- cursor.c --- */
/* Returns 0, or 1 after rejecting the request. */
int merge_cursor_read(struct dtss_node *n, struct node_request *r, const char *cursor, struct merge_positions *ret);
/* Makes the positions the cursor of the response. */
void merge_cursor_write(struct node_request *r, const struct merge_positions *positions);

/* --- the routers of codec/request_types.h. Each returns 1 if it has taken the request. --- */
int merge_stats(struct dtss_node *n, struct dtss_time now, struct node_request *r, const struct dtss_request *request);
int merge_worker(struct dtss_node *n, struct dtss_time now, struct node_request *r, const struct dtss_request *request);
int merge_what_if(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		  const struct dtss_request *request);
int merge_tasks(struct dtss_node *n, struct dtss_time now, struct node_request *r, const struct dtss_request *request);
int merge_audit(struct dtss_node *n, struct dtss_time now, struct node_request *r, const struct dtss_request *request);
int merge_usage(struct dtss_node *n, struct dtss_time now, struct node_request *r, const struct dtss_request *request);
int merge_many(struct dtss_node *n, struct dtss_time now, struct node_request *r, const struct dtss_request *request);
int merge_groups(struct dtss_node *n, struct dtss_time now, struct node_request *r, const struct dtss_request *request);
int merge_names(struct dtss_node *n, struct dtss_time now, struct node_request *r, const struct dtss_request *request);

/* --- names.c --- */
/* Answers the request from the parts that cell_fan_out() has started after merge_begin(). */
void merge_names_done(struct dtss_node *n, struct dtss_time now, struct node_request *r);

/* --- runs.c: a RUNS request with the operation LIST, whose argument has the current size --- */
int merge_runs(struct dtss_node *n, struct dtss_time now, struct node_request *r, const struct dtss_request *request);

/* --- tasks.c --- */
/* Returns the members that can have tasks which match a valid query. */
struct cell_set merge_query_cells(const struct dtss_node *n, const struct dtss_task_query *query);
struct node_request *merge_tasks_ask(struct dtss_node *n, struct dtss_time now, struct node_request *r, uint32_t cell,
				     size_t limit);
/* Answers the request with the page. */
void merge_tasks_respond(struct dtss_node *n, struct node_request *r, int64_t next_ns, uint64_t next);

/* --- recent.c --- */
/* Answers a FIND with the newest tasks of all cells that were submitted before query.after. */
void merge_recent(struct dtss_node *n, struct dtss_time now, struct node_request *r);

/* --- sequence.c: lists whose elements have ascending numbers in each cell, namely tasks and audit entries --- */
/* Limits the cells and sets their positions, for a list that continues after an ID or at a cursor. Returns 0, or 1 after
 * answering the request. */
int merge_sequence_seek(struct dtss_node *n, struct node_request *r, uint64_t after, const char *cursor);
/* Returns the number of elements to request from each cell for an interleaved page. */
size_t merge_sequence_share(const struct merge *m);
/* Returns the ID after which the next page of a walk starts, or 0. */
uint64_t merge_sequence_next(const struct merge *m);
/* Sets the cursor of an interleaved page, if another page follows. */
void merge_sequence_cursor(struct node_request *r);
/* Returns the ID of an item, with the cell in its upper bits. */
uint64_t merge_sequence_id(struct merge_item item);

#endif
