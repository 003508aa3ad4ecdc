/* SPDX-License-Identifier: MIT */
#ifndef DTSS_SIM_JUDGE_RUN_H
#define DTSS_SIM_JUDGE_RUN_H

#include <dtss/run.h>

#define JUDGE_RERUNS_MAX 256 /* the newest requests */

/* A group, which is a workflow run if it has a record. Sets of tasks have a bit for each member number. */
struct judge_run {
	char name[24];
	struct dtss_run now, was; /* Its record without the strings, and the same before this batch. State 0: none. */
	uint64_t created_seq, changed_seq, succeeded_seq;
	uint64_t counts[DTSS_TASK_STATES], unmet, allowed; /* The latest tries of its tasks. */
	uint64_t forgotten_id; /* If this batch removes the record: the newest task before it. */
	uint64_t rerun_batch;  /* of its last rerun, which had this label and so many tasks */
	uint32_t rerun_try, rerun_count;
	uint32_t shape;      /* The tasks that it must have after this batch; 0: unknown. */
	uint32_t members;    /* The tasks that it has. */
	uint8_t is_busy;     /* A task is unfinished or stopping. */
	uint8_t is_held;     /* The engine still holds a retry. */
	uint8_t is_started;  /* An unfinished task is neither blocked nor held. */
	uint8_t is_delayed;  /* It was created to wait for a backfill or a repair. */
	uint8_t is_repeated; /* This batch has created another run for its time. */
	uint8_t has_tasks;   /* Some are still stored. */
	uint8_t may_warn;    /* A task has had a warning. */
	uint8_t lost_task;   /* A task has been removed. */
	uint8_t lost_index;  /* The retry of an index was removed before the run. */
	uint8_t expired;     /* Retention has removed a task in this batch. */
	uint8_t prunable;    /* See judge_run_prunable(). */
	uint8_t forgotten;   /* Retention has removed the record. */
};

struct judge_rerun {
	struct dtss_run_request request;
	uint64_t seq;      /* The last durable event when it arrived. */
	uint8_t is_open;   /* The scheduler may still carry it out. */
	uint8_t is_stored; /* A stored rerun matches no other request. */
};

/* The indices that have to count as stale, and those that are allowed to. A task as a whole has all bits. */
struct judge_stale {
	uint32_t must, may;
	int may_wait;  /* A run that it has waited for may have been active since the request. */
	int is_broken; /* Such a run has finished without success. */
};

#endif
