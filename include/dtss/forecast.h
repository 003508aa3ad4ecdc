/* SPDX-License-Identifier: MIT */
#ifndef DTSS_FORECAST_H
#define DTSS_FORECAST_H

#include <stddef.h>
#include <stdint.h>
#include <dtss/task.h>

/*
 * The structures of DTSS_REQUEST_ETA and DTSS_REQUEST_WHAT_IF; see dtss_planning(7). Both requests run a private engine in
 * virtual time, and change nothing.
 */

/* How much of an estimate is known. X(enumerator, value, name) */
#define DTSS_ETA_STATUS_MAP(X)                                                                                         \
	X(DTSS_ETA_ESTIMATED, 1, "estimated")   /* start and finish */                                                 \
	X(DTSS_ETA_FINISHED, 2, "finished")     /* The task has finished, and the times are the real ones. */          \
	X(DTSS_ETA_NO_HISTORY, 3, "no_history") /* The task, or a task ahead of it, has too little history. */         \
	X(DTSS_ETA_OVERDUE, 4, "overdue")       /* The task has run for longer than all earlier ones. */               \
	X(DTSS_ETA_STUCK, 5, "stuck")           /* The task needs a release, a signal or a matching worker. */         \
	X(DTSS_ETA_BACKLOG, 6, "backlog")       /* The backlog is too large to simulate. */

enum dtss_eta_status {
#define DTSS_ETA_STATUS_ENUM(name, value, text) name = (value),
	DTSS_ETA_STATUS_MAP(DTSS_ETA_STATUS_ENUM)
#undef DTSS_ETA_STATUS_ENUM
		DTSS_ETA_STATUSES = 7
};

/* Wall clock times. All three are equal for a time in the past, and all are 0 if there is no estimate. */
struct dtss_time_range {
	int64_t earliest_ns;
	int64_t likely_ns;
	int64_t latest_ns;
};

struct dtss_eta {
	size_t size;
	dtss_task_id task;
	uint32_t status;  /* enum dtss_eta_status */
	uint32_t state;   /* enum dtss_task_state */
	uint64_t samples; /* earlier tasks of the same name whose durations were used */
	int64_t now_ns;   /* the scheduler's clock when the estimate was made */
	struct dtss_time_range start;
	struct dtss_time_range finish;
	const char *text; /* the basis of the estimate, or the reason why a part of it is missing */
};

/* A period to replay, and the changes to try. Zero means no change. */
struct dtss_what_if {
	size_t size;
	int64_t since_ns; /* wall clock; required */
	int64_t until_ns; /* 0: now */
	uint64_t add_workers;
	const char *like; /* the worker of which the added ones are copies; NULL: the one with the most slots */
	const char *const *without; /* the names of workers to leave out */
	size_t without_count;
	const struct dtss_resource *weights; /* name: a queue; amount: its weight */
	size_t weight_count;
	uint32_t set_placement; /* 1: placement replaces the scheduler's policy. */
	uint32_t placement;     /* enum dtss_placement_policy */
};

/* The times from being ready to the first assignment. Percentiles are within 4 % of the exact values. */
struct dtss_waits {
	uint64_t started;
	uint64_t never_started; /* These tasks are not part of the times. */
	uint64_t mean_ms;
	uint64_t median_ms;
	uint64_t p90_ms;
	uint64_t p99_ms;
	uint64_t max_ms;
};

struct dtss_scenario {
	uint64_t workers;
	uint64_t slots;
	uint64_t span_ms;              /* from the first ready task to the end of the last attempt */
	uint64_t utilisation_permille; /* the share of all slots that is in use during that span */
	struct dtss_waits waits;
};

struct dtss_queue_waits {
	const char *queue; /* NULL: all queues beyond the first DTSS_QUEUE_STATS_MAX */
	struct dtss_waits recorded;
	struct dtss_waits before;
	struct dtss_waits after;
};

struct dtss_what_if_result {
	size_t size;
	int64_t since_ns;
	int64_t until_ns;
	uint64_t left_out;             /* tasks of the period that have no duration, because they have not started */
	const char *like;              /* the worker that was copied; NULL: none was added */
	struct dtss_scenario recorded; /* the real times; workers and slots are those of before */
	struct dtss_scenario before;   /* the replay with the current workers and settings */
	struct dtss_scenario after;    /* the replay with the changes */
	const struct dtss_queue_waits *queues; /* sorted by name */
	size_t queue_count;
};

#endif
