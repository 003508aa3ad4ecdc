/* SPDX-License-Identifier: MIT */
#ifndef DTSS_SCHEDULE_H
#define DTSS_SCHEDULE_H

#include <stddef.h>
#include <stdint.h>
#include <dtss/task.h>
#include <dtss/warning.h>

/*
 * A schedule submits a task whenever it is time:
 *
 *	slots:    02:00 ────── 03:00 ────── 04:00 ────── 05:00 ─────►
 *	           task 17     skipped:      task 23      ...
 *	                       17 still runs
 *
 * Each slot is decided once, in the batch that holds its task: so none is run twice, whoever leads, and none is forgotten.
 */

/* What becomes of slots that came while nobody could run them, for longer than DTSS_SLOT_LATE_MS. */
enum dtss_missed {
	DTSS_MISSED_ONCE = 0, /* the last of them runs */
	DTSS_MISSED_SKIP = 1,
	DTSS_MISSED_ALL = 2 /* the last missed_max of them run, in their order */
};

/* What becomes of a slot while a task of an earlier one lives. */
enum dtss_overlap {
	DTSS_OVERLAP_SKIP = 0,
	DTSS_OVERLAP_ALLOW = 1,
	DTSS_OVERLAP_QUEUE = 2, /* the last of them runs when that has ended */
	DTSS_OVERLAP_CANCEL = 3 /* the earlier ones are cancelled */
};

/* X(enumerator, value, name): why a slot did not run */
#define DTSS_SLOT_MAP(X)                                                                                               \
	X(DTSS_SLOT_RUNS, 0, "runs")                                                                                   \
	X(DTSS_SLOT_MISSED, 1, "missed")   /* it came while nobody could run it */                                     \
	X(DTSS_SLOT_RUNNING, 2, "running") /* a task of an earlier slot still lives */                                 \
	X(DTSS_SLOT_PAUSED, 3, "paused")                                                                               \
	X(DTSS_SLOT_REFUSED, 4, "refused")   /* the task was not accepted: the queue was full */                       \
	X(DTSS_SLOT_EXCLUDED, 5, "excluded") /* that day */                                                            \
	X(DTSS_SLOT_AWAY, 6, "away")         /* no worker for it was online: see each */

enum dtss_slot {
#define DTSS_SLOT_ENUM(name, value, text) name = value,
	DTSS_SLOT_MAP(DTSS_SLOT_ENUM)
#undef DTSS_SLOT_ENUM
		DTSS_SLOT_ENUM_END = 16
};

#define DTSS_SCHEDULE_TASKS_MAX 1000    /* tasks of a scheduled workflow */
#define DTSS_SCHEDULE_BYTES_MAX 1048576 /* its encoded definition */
#define DTSS_SCHEDULE_RUN_MARK "@"      /* A run's group is named SCHEDULE@ID, after the ID of its first task. */

#define DTSS_SKIPS_MAX 100        /* records of skipped times that a schedule keeps; the oldest is dropped first */
#define DTSS_SKIP_COUNT_MAX 10000 /* times that one downtime adds to a record; from here on, a count is a lower bound */

enum dtss_skip_flag {
	DTSS_SKIP_SIGNAL = 1,  /* These were signals, which arrived at those times. */
	DTSS_SKIP_PARTIAL = 2, /* The schedule runs on each worker, and the other workers got their tasks. */
	DTSS_SKIP_FILLABLE = 4 /* A backfill from first_ns up to and including last_ns runs them. */
};

/* Consecutive scheduled times that were skipped for one reason and have not run since. This struct never grows. */
struct dtss_skip {
	int64_t first_ns, last_ns;
	uint64_t count;  /* Of the times that one downtime has missed, at most 10,000 are counted. */
	uint32_t reason; /* enum dtss_slot */
	uint32_t flags;  /* enum dtss_skip_flag */
};

/* More about a schedule as it stands. */
struct dtss_schedule_status {
	size_t size;
	const struct dtss_skip *skips; /* oldest first */
	size_t skip_count;
	uint64_t unlisted; /* skips whose records were dropped, or never written */
	const struct dtss_warning *warnings;
	size_t warning_count;
};

/* Zero is the default everywhere. */
struct dtss_schedule {
	size_t size;
	const char *name;    /* which is its own, 1 to DTSS_NAME_LEN_MAX bytes */
	const char *when;    /* an expression: dtss_cron_parse(); NULL: with a signal, that alone */
	const char *signal;  /* it runs whenever that comes, too; NULL: none */
	const char *zone;    /* whose clocks count, a zone that the node finds; NULL: UTC */
	const char *except;  /* days on which it does not run, "2026-12-24 2026-12-31..2027-01-02"; NULL: none */
	uint32_t rules;      /* enum dtss_cron_rule */
	uint32_t missed;     /* enum dtss_missed */
	uint32_t overlap;    /* enum dtss_overlap */
	uint32_t missed_max; /* 1 to DTSS_MISSED_RUNS_MAX; 0: 100 */
	uint64_t missed_ms;  /* older slots do not run any more; 0: however old */
	uint64_t splay_ms;   /* each slot runs up to so much later, always by the same time */
	int64_t begin_ns;    /* no slot before; 0: from now on */
	int64_t end_ns;      /* no slot from then on; 0: for ever */
	const struct dtss_task_spec *task; /* it gets the labels schedule and slot, and DTSS_SLOT in its environment */
	const char *each; /* a task for each worker that has this tag and is online then; NULL: one task */
	/* A workflow: task points to this many specifications, and each run submits them as one group. 0: a single task. */
	size_t task_count;
	/* The time zone file that the store has for zone. Only the node that leads sets it, in its own answer to
	 * DTSS_SCHEDULE_GET. It is not part of the definition. */
	const void *zone_data;
	size_t zone_len;
	/* It is set in a view and is not part of the definition. NULL: there is nothing to report. */
	const struct dtss_schedule_status *status;
	uint64_t expect_ms;       /* It is overdue after this long without a success, at most a year. 0: never */
	uint64_t max_active_runs; /* So many runs of a workflow may execute at once. 0: as overlap implies */
	const char *renamed_from; /* The schedule's former name; NULL: none */
	uint64_t dynamic;         /* 1: A program has created it at run time, so --prune leaves it alone. */
};

/* A schedule as it stands. */
struct dtss_schedule_view {
	size_t size;
	const struct dtss_schedule *schedule;
	uint32_t paused;
	uint32_t skipped_for; /* enum dtss_slot: why the last one was skipped */
	int64_t created_ns;
	int64_t next_ns;        /* the next slot; 0: there is none */
	int64_t last_ns;        /* the last that ran; 0: none */
	dtss_task_id last_task; /* and its task; of a workflow, the first */
	int64_t skipped_ns;     /* the last that was skipped; 0: none */
	uint64_t runs;          /* so many slots ran */
	uint64_t skips;         /* and were skipped */
};

/* What DTSS_REQUEST_SCHEDULE does. */
enum dtss_schedule_verb {
	DTSS_SCHEDULE_PUT = 1,    /* schedule: a new one, or in place of that of its name */
	DTSS_SCHEDULE_REMOVE = 2, /* name; its tasks stay */
	DTSS_SCHEDULE_PAUSE = 3,
	DTSS_SCHEDULE_RESUME = 4,
	DTSS_SCHEDULE_FIRE = 5, /* Submits a run now, or for the past time slot_ns if that is known to have had none. */
	DTSS_SCHEDULE_GET = 6,
	DTSS_SCHEDULE_LIST = 7,   /* by name, behind name, at most limit */
	DTSS_SCHEDULE_SIGNAL = 9, /* name: of a signal, and payload: runs what has it; count says how many those are */
	DTSS_SCHEDULE_ADD = 8,    /* schedule: DTSS_E_CONFLICT if there is one of its name */
	DTSS_SCHEDULE_FILE =
		10, /* name, and if slot_ns is set, created then: a file has come for it, whose path is payload */
	DTSS_SCHEDULE_CHECK = 11, /* Makes the checks of PUT that involve no other schedule. */
	DTSS_SCHEDULE_FIRE_FORCED =
		12 /* As FIRE, but also for a time whose run may have been removed from the history. */
};

struct dtss_schedule_request {
	size_t size;
	uint32_t what; /* enum dtss_schedule_verb */
	uint32_t limit;
	const char *name;
	const struct dtss_schedule *schedule;
	int64_t slot_ns;
	const char *payload; /* up to DTSS_SIGNAL_LEN_MAX bytes; NULL: none */
	const char *signal;  /* LIST: those alone whose signal begins so; NULL: all */
};

#endif
