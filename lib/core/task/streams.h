/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CORE_STREAMS_H
#define DTSS_CORE_STREAMS_H

#include <dtss/sched.h>
#include "codec/record.h"

/* Decides where the steps and the output of an attempt are stored, and which workers can read the steps. */
struct task;

/* ---- for the engine ---- */

/*
 * Keeps workers that are older than release 0.10 from getting the task, or a retry that inherits its steps. The task must have a
 * live attempt, and the caller must add an event to the batch. DTSS_E_NOMEM: nothing has changed.
 */
int streams_require_release(struct dtss_sched *s, struct task *t);
/* Applies that requirement to a task that was loaded or is a new retry, before it is queued. DTSS_E_NOMEM. */
int streams_join(struct dtss_sched *s, struct task *t);
/* Returns the tag of the oldest release that can run the task, or NULL if any release can. */
const char *streams_release_tag(const struct task *t, const struct dtss_task_spec *spec);
/* Returns the enum dtss_steps_history for the assignment of the task's live attempt. */
uint32_t streams_history(const struct dtss_sched *s, const struct task *t);
/* Returns 1 if the task's last attempt has snoozed or suspended, and no stream is stored under its own fencing token. */
int streams_allow_overwrite(const struct task *t);
/* Remembers how the task's last attempt has ended. Call it before the next attempt is granted, which may overwrite that one. */
void streams_note_last_run(struct task *t);
/* Decides whether the attempt that was just granted continues the streams of the one before it. It may mark that one's record. */
void streams_grant(struct dtss_sched *s, struct task *t);

/* ---- for the driver ---- */

struct streams_view {
	uint64_t fence;                     /* under which the attempt's steps, stdout, stderr and values are stored */
	uint64_t output_at[RECORD_OUTPUTS]; /* the offsets of its own data in the last three, or STREAMS_UNPLACED */
	uint64_t log_bytes;                 /* of the task; see streams_count_log() */
	const char *queue;                  /* It is valid until the engine changes. */
	uint32_t attempt;
	int has_started;    /* 1: its start has been reported. */
	int has_new_steps;  /* 1: streams_note_new_steps() is not needed any more. */
	int has_job_log;    /* 1: its stdout and stderr are a handler's log, and its worker knows DTSS_LOG_FAILURE. */
	int counts_snoozes; /* 1: the next run continues its streams only after streams_keep_attempt(). */
};

#define STREAMS_UNPLACED UINT64_MAX /* The driver must find the stream's end, and call streams_place_output(). */

/* Returns 1 and fills in the view if that attempt is live, and otherwise 0. */
int streams_get(const struct dtss_sched *s, dtss_task_id id, uint64_t fence, struct streams_view *ret_view);

/*
 * Counts bytes of the log of a task that has a live attempt, until the task leaves the engine. The counts are not stored and
 * decide nothing in the engine, so they start at 0 on a new leader.
 */
void streams_count_log(struct dtss_sched *s, dtss_task_id id, size_t len);
/* Returns the counted bytes of all tasks in the engine. */
uint64_t streams_log_bytes(const struct dtss_sched *s);

/* These four concern the live attempt. An error changes nothing: DTSS_E_STATE, DTSS_E_NOMEM. */
/* The attempt stores steps that a worker of release 0.9 cannot read. */
int streams_note_new_steps(struct dtss_sched *s, struct dtss_time now, dtss_task_id id);
/* The attempt stores data under its own fencing token, so its record must stay, even if it continues another attempt. */
int streams_keep_attempt(struct dtss_sched *s, struct dtss_time now, dtss_task_id id);
/* A part of the attempt's log was not stored, so the task gets a warning. */
int streams_note_dropped_logs(struct dtss_sched *s, struct dtss_time now, dtss_task_id id);
/* The attempt's output starts at this offset of the stream that it continues. The index is an enum record_output. */
int streams_place_output(struct dtss_sched *s, struct dtss_time now, dtss_task_id id, uint32_t index, uint32_t offset);

#endif
