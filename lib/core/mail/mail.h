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
	uint64_t
		recheck_ms; /* A suspension lasts at most this long, because nothing may report their end. 0: no limit */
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
 * The live attempt has durably stored this record, so its wait and the message in it are dropped. Returns 1 if that has changed
 * the mailbox, or 0. The change has no event, and is stored with the next one that has.
 */
int mail_recorded(struct dtss_sched *s, dtss_task_id id, uint64_t fence, const struct dtss_step_record *record);
/*
 * Marks the task's wait for jobs with this step name as satisfied, and resumes the task if that wait has suspended it.
 * DTSS_E_NOT_FOUND: the task has finished, or has no such wait.
 */
int mail_satisfy(struct dtss_sched *s, struct dtss_time now, dtss_task_id id, const char *step);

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
/* Returns the reason that says what a suspended task waits for, or DTSS_REASON_SUSPENDED if it no longer waits. */
uint32_t mail_reason(const struct dtss_sched *s, dtss_task_id id);
/* Returns the wall clock time at which the first wait of a suspended task times out, or 0. */
int64_t mail_deadline_ns(const struct dtss_sched *s, struct dtss_time now, dtss_task_id id);

#endif
