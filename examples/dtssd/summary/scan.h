/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_SCAN_H
#define DTSSD_SCAN_H

#include "dtssd/summary/summary.h"

#define SCAN_TASKS_MAX 5000   /* that a graph or a list of runs reads */
#define SCAN_MS_MAX 5000      /* and for how long */
#define SCAN_EDGES_MAX 100000 /* dependencies of all kept tasks */

/* The part of a task that a summary can show. Texts are NULL if the task has none, except for name. */
struct brief {
	uint64_t id;
	const char *name;
	const char *command; /* the start of it, if the task has no name */
	const char *queue;
	const char *group;
	const char *slot;   /* the scheduled time of its run */
	const char *marked; /* the reason, which may be empty */
	uint32_t dropped;
	uint32_t state;
	uint32_t cause;
	uint64_t reason, warnings;
	uint64_t *after;         /* The dependencies are kept only with scan.edges. */
	const char **after_when; /* NULL: all are "ok". */
	size_t after_count;
	const char *after_group;
	const char *after_run;
	uint64_t on_failure, allow_failure, check_every_ms;
	uint32_t for_each;
	int64_t created_ns, started_ns, finished_ns;
	uint64_t attempts;
	struct dtss_outcome outcome; /* of the last attempt */
	uint64_t retry_of;
	uint64_t retried_by;
	struct dtss_indices indices;
};

enum scan_verdict { SCAN_KEEP, SCAN_SKIP, SCAN_STOP };

/* Reads the tasks of a query page by page, until one of its limits is reached. It is the state of its exchange. */
struct scan {
	struct dtss_task_query query;
	size_t tasks_max;
	uint64_t ms_max;    /* No further page is requested after this time. */
	uint32_t page_size; /* Tasks per page; 0: as many as is efficient. */
	int edges;
	uint64_t in_cell_of; /* Only the cell of this task is read; 0: all cells. */
	enum scan_verdict (*judge)(struct scan *scan, const struct json_shown *shown); /* NULL: keep all. */
	void (*finish)(struct exchange *x, struct scan *scan);                         /* It replies. */
	uint64_t expected; /* The scan is complete once it has this many tasks that were not retried; 0: unknown. */
	void *context;
	size_t runs_left; /* runs.c: how many more runs are wanted */
	size_t run_at;    /* runs.c: 1 + the index of a task of the run that is being read; 0: none yet */

	struct brief *tasks; /* in the order of the query */
	size_t count;
	int complete; /* 1: the query has no further tasks. */

	size_t edge_count;
	size_t latest_count;
	uint64_t until_ns;
	struct json_reader memory;
};

/* Returns a zeroed scan, or NULL after replying. */
struct scan *scan_new(struct exchange *x);
/* finish() may start it again with another query. The time limit then still counts from the first start. */
void scan_start(struct exchange *x);
/* Returns 1 if the time is up, or the client has left. */
int scan_is_over(const struct exchange *x);
/* Zeroed memory that lives as long as the scan. NULL: there is none. */
void *scan_alloc(struct scan *scan, size_t count, size_t size);
/* Copies a text into that memory. Returns NULL for an empty text, and if there is no memory. */
const char *scan_copy(struct scan *scan, const char *text);
/* For a scan in ID order: these return the task with that ID, or its latest retry, if the scan has it; or NULL. */
const struct brief *scan_find(const struct scan *scan, uint64_t id);
const struct brief *scan_latest(const struct scan *scan, uint64_t id);

/* graph.c: a brief as JSON */
extern const struct json_shape api_graph_node;

#endif
