/* SPDX-License-Identifier: MIT */
#ifndef DTSS_SIM_JUDGE_SCHEDULE_H
#define DTSS_SIM_JUDGE_SCHEDULE_H

#include <stdint.h>
#include <dtss/limits.h>
#include <dtss/schedule.h>
#include <dtss/sim.h>

/* Clients ask again and again for this slot and the next minutes, which are so old that no schedule comes to them itself. */
#define SIM_PAST_SLOT_NS (INT64_C(86400) * 1000000000)

/* In some simulations this schedule has a workflow; see client_schedule.c. */
#define SIM_WORKFLOW_SCHEDULE 0
#define SIM_WORKFLOW_INDICES "0-1"

/* The signals that the store has, by their numbers. */
struct judge_signals {
	uint64_t stored[DTSS_SIGNALS_MAX];
	uint32_t count;
	uint64_t removed; /* the highest that has left the store */
};

/* The spans of time in which a schedule says that its slots ran. */
#define JUDGE_SPANS_MAX 8
struct judge_spans {
	uint32_t count;
	struct {
		int64_t first_ns, last_ns;
	} at[JUDGE_SPANS_MAX];
};

/* The records of a schedule's skipped times, without those of signals. */
struct judge_skips {
	uint32_t count;
	int64_t kept_ns; /* The records of earlier times may have been dropped. */
	struct {
		int64_t first_ns, last_ns;
		uint64_t count;
		uint32_t is_partial;
	} at[DTSS_SKIPS_MAX];
};

/* What the store says of a schedule, when the last batch was over and now. */
struct judge_schedule {
	struct {
		int64_t decided_ns, created_ns, clock_ns;
		struct judge_spans ran;
		uint64_t runs, skips, signals, signal;
		int64_t open_ns; /* a time that is queued, or has not reached all workers yet; 0: none */
		uint32_t queued;
		int live, paused;
		int overlapped;        /* The record's last skip is new, and was due to the overlap policy. */
		int paused_signal;     /* All new skips are signals, and the last one met a pause. */
		int refused_signal;    /* All new skips are signals, and the last one was refused. */
		uint32_t is_under_way; /* A slot for each worker has not reached all of them yet. */
	} was, now;
	struct judge_skips skips_was, skips_now;
	int skips_written;      /* The batch has those records. */
	int past_in_order;      /* The last backfill was submitted while the schedule allowed no overlap. */
	uint32_t made, by_hand; /* tasks, in the batch under way */
	int edited;             /* its definition stands in that batch */
	int subscribes;         /* to the signal */
	uint64_t past_task, past_task_before; /* of backfills: the newest, and the newest of earlier batches */
	uint64_t idle_ns;                     /* since when none of its tasks lives; 0: one does */
	uint64_t awaits_report_ns; /* true: until when it may wait for a report; see judge_may_await_report() */
	uint64_t newest;           /* task */
	uint64_t inherited;        /* tasks up to this one may be of a removed schedule of that name */
	int is_too_big;            /* Its definition has more tasks than its queue can hold. */
	uint64_t overtaken;        /* the run before a manual run of this batch that does not wait for it; 0: none */
	int runs_alone;            /* Its definition allows no overlap. */
	uint32_t max_active_runs;
	int awaits_runs;      /* Its overlap policy is skip or queue. */
	uint64_t predecessor; /* The run before this batch's last regular run; 0: none. */
	uint64_t twice;       /* a task whose slot had one before; 0: none */
	int64_t reached_ns;   /* the highest decided_ns so far */
	int64_t made_ns;      /* the latest scheduled time that has got a task in this batch */
	uint64_t again;       /* a task whose slot is not after that of the one before; 0: none */
	char slot[32];        /* of its last task, and the worker that this is for; "": none */
	int left_over;        /* the clock was set back by hours while a slot waited in the queue */
};

/* The schedule that runs on each worker with a tag. Bit sets are of workers, by their index. */
struct judge_each {
	uint64_t last[DTSS_SIM_WORKERS_MAX]; /* the newest task of each worker; 0: not known */
	int is_under_way;                    /* The stored progress is in the middle of a slot. */
	struct {
		uint64_t must_end[DTSS_SIM_WORKERS_MAX]; /* a task that was followed by one that may not overlap it */
		uint32_t given;                          /* bit set of those that got a task */
	} batch;
	struct {                    /* of the batches since the last one that left no slot under way */
		uint64_t due, told; /* the slots that were decided; the tasks and skips */
		uint32_t
			absent; /* bit set of those that lacked the tag, were offline or changed in one of the batches */
		uint32_t slots; /* so many slots made tasks */
		char slot[32];  /* the last of them */
		int is_split;   /* An earlier batch has left a slot under way. */
	} round;
};

/* A file of which the scheduler is told. */
struct judge_file {
	uint64_t task;       /* the newest that it started; 0: none */
	uint32_t started;    /* tasks, in the batch under way */
	uint32_t remembered; /* 1: the key of its request stands in that batch */
};

#endif
