/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CORE_MAIL_H
#define DTSS_CORE_MAIL_H

#include <dtss/durable.h>
#include <dtss/sched.h>

/*
 * The waits and messages of jobs, for the driver; see dtss_durable(7). A job and its retries share one mailbox, which is named
 * after the ID of the first of them.
 *
 * Every function that changes something may fail with DTSS_E_NOT_LEADER or DTSS_E_NOMEM, and an error changes nothing. After a
 * refusal, dtss_sched_problem() has the details. The structures must have their current size.
 */

#define MAIL_PREFIX "mail/"        /* of the names of all values that belong to mailboxes */
#define MAIL_MESSAGE_BYTES_MIN 128 /* A shorter message counts as this many bytes of DTSS_MAILBOX_BYTES_MAX. */
#define MAIL_DIGEST_LEN 16         /* A message's key is remembered as a digest. */

/* What the driver has found out about the jobs of a wait. It is zero for any other wait. */
struct mail_jobs_state {
	uint64_t have_ended; /* 1: all of them have finished. */
	/* A suspension lasts at most this long, because nothing may report their end. 0: no limit */
	uint64_t recheck_ms;
};

/* --- mail_wait.c --- */
/* Returns the error with which mail_wait() would refuse this wait before it looks at the mailbox, or 0. */
int mail_wait_check(struct dtss_sched *s, const struct dtss_wait *wait);
/*
 * Decides a wait, and registers it if it is pending. The result is valid until the next call on the engine, and may be reported
 * once dtss_sched_seq() is stored. DTSS_E_INVALID, DTSS_E_TOO_BIG, DTSS_E_FENCED, DTSS_E_STATE (cannot_wait, too_many_waits).
 */
int mail_wait(struct dtss_sched *s, struct dtss_time now, const struct dtss_wait *wait,
	      const struct mail_jobs_state *jobs, struct dtss_wait_result *ret_result);
/*
 * The live attempt has durably stored this record, so its wait, message or submission is dropped. Returns 1 if that has changed
 * the mailbox, or 0. The change has no event, and is stored with the next one that has.
 */
int mail_recorded(struct dtss_sched *s, dtss_task_id id, uint64_t fence, const struct dtss_step_record *record);

/* --- mail_jobs.c: the jobs of a wait are given by their first tries, unless they are in another cell --- */
/* What the stored wait for the same step still knows. The caller zeroes it. */
struct mail_jobs_memory {
	uint8_t *is_known; /* for each job, in the caller's memory. 1: the stored wait has that ID in the same place. */
	int64_t since_ns;  /* wall clock: the first request */
	size_t polled;     /* the index from mail_jobs_note_polled(), which is not stored */
};

void mail_jobs_recall(const struct dtss_sched *s, const struct dtss_wait *wait, struct mail_jobs_memory *memory);
/* Notes for the driver where its polling of other cells has stopped. No decision of the engine uses this. */
void mail_jobs_note_polled(struct dtss_sched *s, const struct dtss_wait *wait, size_t index);
/* Returns the try of this job that has not finished, or 0. An index that has no task yet is unfinished. */
uint64_t mail_job_unfinished(const struct dtss_sched *s, uint64_t first);
/* Returns 1 if an unfinished job has a wait for this one. */
int mail_job_is_awaited(const struct dtss_sched *s, uint64_t first);

/* --- mail_children.c --- */
/* The tasks that one step of a job has submitted. */
struct mail_submission {
	uint64_t first;      /* the job's first try */
	uint64_t steps_from; /* from mail_steps_begin() */
	uint64_t step;       /* from mail_step_hash() */
	uint64_t tag;        /* Submissions with different tags have nothing to do with each other. */
	dtss_task_id *ids;
	size_t count;
};

uint64_t mail_step_hash(const char *step);
/*
 * Finds the try in which the task's steps have begun. It stays the same for each retry that keeps the steps. Returns 1 if it has
 * changed the mailbox, or 0. DTSS_E_NOT_FOUND: the engine does not hold the task.
 */
int mail_steps_begin(struct dtss_sched *s, struct dtss_time now, dtss_task_id id, uint64_t *ret_steps_from);
/* Returns 1 if the job has begun such steps, and has neither succeeded nor been removed since. */
int mail_keeps_steps(const struct dtss_sched *s, uint64_t first);
/*
 * Returns 1 and fills in submission->ids if the step has submitted its tasks, and has not been recorded since. Otherwise it returns
 * 0 if there is room to add the submission. DTSS_E_FULL; DTSS_E_REUSED: the number of tasks differs.
 */
int mail_submission_find(struct dtss_sched *s, struct mail_submission *submission);
/* Returns 1, or 0 if the mailbox has that submission, or the job no longer has those steps. DTSS_E_FULL. */
int mail_submission_add(struct dtss_sched *s, struct dtss_time now, const struct mail_submission *submission);

/* --- mail_send.c --- */
/* Checks the name, value and key of a message. DTSS_E_INVALID, DTSS_E_TOO_BIG. */
int mail_send_check(struct dtss_sched *s, const struct dtss_send *send);
/*
 * Adds the message to the mailbox of the unfinished task send->task, and resumes the task if it waits for that message. Returns 1
 * for a repeated key, or 0. Errors of mail_send_check(), DTSS_E_STATE (task_finished, cannot_wait), DTSS_E_FULL (mailbox_full).
 */
int mail_send(struct dtss_sched *s, struct dtss_time now, const struct dtss_send *send);
void mail_key_digest(const char *key, uint8_t ret_digest[MAIL_DIGEST_LEN]);
/* Returns 1 if the mailbox remembers a message with this key. */
int mail_has_key(const struct dtss_sched *s, uint64_t first, const char *key);
/*
 * Finds the task that has the key of spec, of which only queue, key and owner count. An unfinished task is preferred, and may
 * be unique. DTSS_E_NOT_FOUND; DTSS_E_CONFLICT: several unique tasks have the key.
 */
int mail_find_recipient(const struct dtss_sched *s, const struct dtss_task_spec *spec, dtss_task_id *ret_id);

/* --- mail_end.c --- */
/* Deletes a mailbox, because the job's newest try has been removed. DTSS_E_NOT_FOUND. */
int mail_remove(struct dtss_sched *s, struct dtss_time now, uint64_t first);

/* --- mail_view.c --- */
/* Returns the ID after which the mailbox of a task is named, or 0 if the engine does not hold the task. */
uint64_t mail_first(const struct dtss_sched *s, dtss_task_id id);
/* Returns 1 if the engine holds the task, and the task has a mailbox. */
int mail_exists(const struct dtss_sched *s, dtss_task_id id);
/*
 * Describes a mailbox until the next call on the engine. newest is the job's newest try, which has no pending waits if it has
 * finished. DTSS_E_NOMEM.
 */
int mail_view(struct dtss_sched *s, struct dtss_time now, uint64_t first, dtss_task_id newest,
	      struct dtss_mailbox *ret_mailbox);
uint64_t mail_unread_bytes(const struct dtss_sched *s); /* Returns the size of the unread messages of all jobs. */
/* Returns 1 if the task is suspended until a message of this name comes. */
int mail_is_expected(const struct dtss_sched *s, dtss_task_id id, const char *name);
/* Returns the reason that says what a suspended task waits for, or DTSS_REASON_SUSPENDED if it no longer waits. */
uint32_t mail_reason(const struct dtss_sched *s, dtss_task_id id);
/* Returns the wall clock time at which the first wait of a suspended task times out, or 0. */
int64_t mail_deadline_ns(const struct dtss_sched *s, struct dtss_time now, dtss_task_id id);

#endif
