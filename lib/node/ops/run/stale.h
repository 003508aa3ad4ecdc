/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_STALE_H
#define DTSS_NODE_STALE_H

#include "node/ops/ops.h"
#include "node/ops/run/index_set.h"

/*
 * A finished task is stale when one of its inputs has a newer successful try; see dtss_runs(7). This is decided whenever a run
 * is read, so there is no stored verdict to keep up to date:
 *
 *      a dependency     The task's specification names the try that it waited for.          (tries.c)
 *      an awaited run   An input record has a stamp of the runs that ended the wait.        (inputs.c)
 *      its own inputs   An awaited run is assessed in turn, and may be stale itself.        (stale.c)
 *
 * A run that has neither of RUN_MAY_BE_STALE costs no read.
 */
#define RUN_MAY_BE_STALE (DTSS_RUN_UNVERIFIED | DTSS_RUN_HAS_INPUTS)

/* One task of a run, with all of its tries. */
struct run_task {
	uint64_t first;               /* the ID of its first try */
	const struct run_try *newest; /* the head of the list of its tries and those of its indices */
	const struct run_try *latest;
	const struct run_try *base;  /* the try that has its definition, since a retry may have only a part of that */
	const struct run_try *basis; /* the try that has its inputs; later ones kept some indices or its condition */
	uint64_t since;              /* Its output is not older than the task with this ID; 0: only basis tells. */
	uint32_t stale;              /* DTSS_REPAIR_STALE, _STALE_RUN, _DOWNSTREAM_RUN or 0 */
	const char *subject;         /* of that reason */
	struct index_set behind;     /* the stale indices; empty if the task is stale as a whole, or not at all */
};

/* Summarizes the succeeded runs of a period. A new successful try raises tries, and normally finished_ns too. */
struct run_stamp {
	uint64_t tries; /* or RUN_TRIES_UNKNOWN */
	int64_t finished_ns;
};
#define RUN_TRIES_UNKNOWN                                                                                              \
	UINT64_MAX /* Not all runs were read. No count exceeds this one, so only their times decide. */

/* The runs that a task has waited for. It also preserves the verdict on a stale task that retention has removed. */
struct run_input {
	struct run_input *next;
	uint64_t first; /* as in struct run_task */
	const char *task;
	uint32_t reason;    /* DTSS_REPAIR_STALE_RUN for a wait, DTSS_REPAIR_STALE for such a verdict */
	const char *source; /* the awaited schedule, or the subject of the verdict */
	struct span times;
	struct run_stamp stamp;
	const char *newer;  /* not stored: the name of the newer input, or NULL */
	const char *broken; /* not stored: the name of an awaited run whose later try did not succeed, or NULL */
};

#define RUN_CHAIN_MAX 50000 /* One request follows at most so many waits to runs that may be stale. */
#define RUN_CHAIN_BUCKETS 509

/* A run that others have waited for. A request assesses it once. */
struct run_upstream {
	struct run_upstream *next; /* in its bucket */
	struct run_read read;      /* Its history is NULL until the assessment begins. */
	int is_planned;            /* 1: the rerun has a plan for it. */
};

/* The upstream runs of one request, by ID. */
struct run_chain {
	struct run_upstream *buckets[RUN_CHAIN_BUCKETS];
	size_t waits, try_count; /* read so far */
};

/* A succeeded run in the period of an input. Runs of the same schedule, and those in other cells, are left out. */
struct run_awaited {
	struct run_awaited *next;
	const struct run_input *input;
	struct run_upstream *upstream;
};

/* The result of run_assess(), in the arena of its request. */
struct run_history {
	struct run_task *tasks; /* by first try; none if the tries were not read */
	size_t count;
	struct run_try **by_id; /* the tries of the run */
	size_t try_count;
	struct run_input *inputs;
	int lacks_first;             /* 1: the first try of a task has been removed. */
	int has_outside;             /* 1: a task depends on one outside the run. */
	struct run_chain *chain;     /* NULL: the awaited runs are not assessed. */
	struct run_awaited *awaited; /* those that may be stale; for each input, the earliest first */
	const char *behind;          /* the name of one that needs a repair, or NULL */
	/* while reading */
	struct run_read *waiter; /* the run whose assessment continues after this one, or NULL */
	struct run_awaited *awaited_at;
	int64_t visited_ns;
	run_read_done *done;
	int needs_tries;
	struct run_list *list; /* the request's own */
	const struct dtss_principal *owner;
	struct run_input *input;
	struct run_stamp stamp;
	int may_hide_success; /* 1: an awaited run has earlier tries, and its latest has not succeeded. */
	size_t task_at, after_at;
	uint64_t asked, unchanged; /* tasks outside the run */
};

/* Returns an empty chain, or NULL if the run has no waits and so needs none. Check k->failed. */
static inline struct run_chain *run_chain_new(struct keep *k, const struct dtss_run *run)
{
	return run->flags & DTSS_RUN_HAS_INPUTS ? keep_take(k, sizeof(struct run_chain)) : NULL;
}

/* Returns 1 if an assessed run is stale, or if a rerun has found that something upstream of it is being repaired. */
static inline int run_needs_repair(const struct run_read *read)
{
	return read->run->stale_count > 0 || read->history->needs_tries || read->history->behind != NULL;
}

/* ---- tries.c: none of these reads the store. Check k->failed. ---- */

/* Fills in the tasks of read->history, and finds those that are stale because of another task of the run. */
void run_history_build(struct keep *k, const struct run_read *read);
/* Returns the task that has or had a try with this ID, or NULL. */
struct run_task *run_history_find(const struct run_history *h, uint64_t id);
/* Returns 1 if the task has finished, and was neither marked nor skipped as a whole. Other tasks use no input. */
int run_task_has_inputs(const struct run_task *task);
/* Returns 1 if a successful try of dependency i, later than the one that the task names, was too late for the task. */
int run_task_has_missed(const struct run_task *task, size_t i, const struct dtss_task_view *try, uint64_t last_fence);
/* Returns 1 for a continuation of an array, and for a retry that may lack some of the indices. */
int run_is_partial_array(const struct dtss_task_spec *spec);
/* Returns the set of all indices of a task whose basis is an array. */
struct index_set run_task_indices(struct keep *k, const struct run_task *task);

/* ---- inputs.c. These return 0 or an error of the engine or the store. ---- */

/* Adds a run to the stamp. Returns 1 if it is the latest success so far. */
int run_stamp_add(struct run_stamp *stamp, const struct dtss_run *run);
/* Records the wait of a task, if it is in a run. Call it before the verdict; it invalidates the specification of task. */
int run_input_record(struct dtss_node *n, struct dtss_time now, const struct dtss_task_view *task, struct span times,
		     struct run_stamp stamp);
/* Asks the store for the next page of the records of r->runs.read. */
void run_inputs_ask(struct dtss_node *n, struct node_request *r, node_resume *resume);
/* Adds that page to the history. Returns 1 if there may be another. */
int run_inputs_take(struct dtss_node *n, struct node_request *r, const struct dtss_store_done *done);
/* Returns the task whose current output rests on this wait, or NULL. */
struct run_task *run_input_task(const struct run_history *h, const struct run_input *input);
/* The same, but NULL if the task went without the runs, because it gave up or was marked. */
struct run_task *run_input_reader(const struct run_history *h, const struct run_input *input);
/* Before the tasks of an assessed run are removed, reduces its records to those that still count, and updates its flags. */
int run_inputs_settle(struct dtss_node *n, struct dtss_time now, const struct run_history *h, struct dtss_run *run);

/* ---- stale.c. An error answers the request. ---- */

/* Sets read->history and the stale tasks of read->run, then calls done. The tries are read only if needed, or on request. */
void run_assess(struct dtss_node *n, struct dtss_time now, struct node_request *r, struct run_read *read,
		int needs_tries, run_read_done *done);
/*
 * The same, but unless chain is NULL, it also assesses the runs upstream. A wait for a stale run is then stale, except in a
 * rerun, which only gets history->behind: repeating that task is useless until the other run is repaired.
 */
void run_assess_chain(struct dtss_node *n, struct dtss_time now, struct node_request *r, struct run_read *read,
		      int needs_tries, struct run_chain *chain, run_read_done *done);

#endif
