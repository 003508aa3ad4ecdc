/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_NEEDED_H
#define DTSS_NODE_NEEDED_H

#include <dtss/node.h>
#include "base/map.h"
#include "node/kernel/keep.h"
#include "node/kernel/queue.h"
#include "node/ops/remove/chain.h"

struct dtss_node;
struct node_found;
struct node_request;

#define EXPIRY_SOON_NS INT64_C(3600000000000) /* Retention looks at a task that it has passed only this often. */

enum needed_state { NEEDED_UNKNOWN = 0, NEEDED_SCANNING, NEEDED_KNOWN };

/* The dependents that may still need each task. It is a cache in memory, built at the first removal; see needed.c. */
struct node_needed {
	enum needed_state state;
	struct map tasks; /* By the ID of the dependency. */
	struct keep keep;
	size_t edges;                    /* Allocated from keep, including those that were dropped. */
	size_t edges_max;                /* With more than this, the cache is discarded. */
	uint64_t after;                  /* The scan continues after this ID. */
	uint64_t below;                  /* It ends here, because later tasks note their own dependencies. */
	const struct node_request *page; /* The scan's pending request, or NULL. */
	struct node_queue waiting;       /* Removals that wait for the scan. */
	size_t expiring;                 /* Pending removals that retention has requested. */
	int kept;                        /* 1: one of them was refused. */
	int awaits_chains;               /* 1: one of the waiting removals needs the chains too. */
	struct node_chains chains;
};

/* Why a task is selected for removal. Each reason overrides more protections than the one before it. */
enum expiry_reason {
	EXPIRY_AGE,
	EXPIRY_LIMIT,   /* A count or size limit is exceeded, so ages do not matter. */
	EXPIRY_OVERFLOW /* The store is far beyond its size limit, so unfinished arrays and groups lose tasks too. */
};

/* A removal that no user has requested. */
struct node_expiry {
	enum expiry_reason reason;
	size_t rule;        /* the number of the retention rule, from 1; 0: none */
	uint64_t bytes;     /* of the task, if known */
	int is_kept;        /* 1: the task's array, group or run has kept it. */
	uint8_t is_index;   /* 1: the task is an index of an array. */
	uint8_t passes_run; /* 1: no run keeps the task. */
	uint8_t has_awaited_chains;
	uint8_t is_released; /* 1: its parent has been read, and no longer keeps the task. */
	uint64_t parent;     /* the try of the parent that is being read from the store */
};

/* needed.c */
int node_needed(struct dtss_node *n, struct dtss_time now); /* Continues the scan. Returns 1 if it did something. */
/* Returns 1 if node_chains_have() can decide about this removal. Otherwise it must join the waiting ones. The scan must be done. */
int node_needed_has_chains(struct dtss_node *n, struct dtss_time now, struct node_expiry *expiry);
void node_needed_answered(struct dtss_node *n, struct node_request *r); /* r is an internal request. */
void node_needed_forget(struct dtss_node *n);
/* Notes the dependencies of a new task. siblings: the IDs of all tasks in its submission, or NULL. */
void node_needed_add(struct dtss_node *n, dtss_task_id id, const struct dtss_task_spec *spec,
		     const dtss_task_id *siblings);
/* Notes the tasks of groups that have finished without success in this batch, and counts its pruned task keys. */
void node_needed_batch(struct dtss_node *n, const struct dtss_batch *batch);
uint64_t node_needed_group(const char *name); /* Returns the ID that stands for a group's final tasks. */
uint64_t node_needed_by(const struct dtss_node *n, uint64_t id); /* Returns a possible dependent, or 0. */
/* Returns 1 if the task has a possible dependent for which is_inside returns 0. */
int node_needed_outside(const struct dtss_node *n, uint64_t id, int (*is_inside)(const void *ctx, uint64_t id),
			const void *ctx);
void node_needed_drop(struct dtss_node *n, uint64_t id, uint64_t dependent);

/* remove.c */
/* Continues a REMOVE with the task that it looked up; found is NULL if that does not exist. Returns 0 if it is not handled. */
int node_remove_found(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		      const struct node_found *found);
/* Starts to remove a finished task, unless a dependent, an array, a group or a run needs it. Returns 0 or DTSS_E_NOMEM. */
int node_remove_expired(struct dtss_node *n, dtss_task_id id, struct node_expiry expiry);
/* Ends such a removal without removing the task. is_soon: the task may be due before retention's next hourly pass. */
void node_remove_decline(struct dtss_node *n, struct node_request *r, int is_soon);
int node_remove_now(struct dtss_node *n, struct dtss_time now, dtss_task_id id, uint32_t state); /* without any check */

/* run_expire.c, run_worker.c */
/* Returns 1 if it has taken over a removal by retention. It looks the task up again if the task may go. */
int node_run_removal(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		     const struct dtss_task_view *view);
void run_expire_next(struct dtss_node *n, struct dtss_time now);
void run_expire_records(struct dtss_node *n, struct dtss_time now, struct node_request *r);
int node_runs_work(struct dtss_node *n, struct dtss_time now);
uint64_t node_runs_next_ns(const struct dtss_node *n);
void node_runs_answered(struct dtss_node *n, struct node_request *r); /* An internal request is about to be freed. */

#endif
