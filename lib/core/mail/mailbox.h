/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CORE_MAILBOX_H
#define DTSS_CORE_MAILBOX_H

#include "core/engine.h"

/* The head of a mailbox, and what the engine's other files need of mailboxes. parts.h describes how they are stored. */

#define MAILBOX_WAITS_MAX                                                                                              \
	((size_t)2 * DTSS_WAITS_MAX) /* the pending waits of a run, and as many that it has not reached again */
#define MAIL_JOB_LEN 8
#define MAIL_KEYS_PER_PAGE 32
/* The newest page may be nearly empty, so the others must hold all keys that are promised. */
#define MAIL_KEY_PAGES ((DTSS_MAILBOX_KEYS_MAX + MAIL_KEYS_PER_PAGE - 1) / MAIL_KEYS_PER_PAGE + 1)

/*
 * A wait exists from its first request until its step has been recorded. P11: its timeout is a duration. The leader that has last
 * seen the request measures it with the monotonic clock, and any other one with the wall clock.
 */
struct mail_wait {
	const char *step;
	const char *message_name; /* NULL: it waits for no message */
	uint64_t jobs;            /* the serial number of the part with the awaited IDs; 0: it waits for no jobs */
	uint64_t recheck_ms;      /* see struct mail_jobs_state */
	int64_t since_ns;         /* wall clock */
	uint64_t timeout_ms;      /* DTSS_NEVER: it has none */
	uint64_t epoch, due_ns;   /* mono: the deadline in that epoch */
	uint64_t fence;           /* of the last run that was told to suspend for it, or 0 */
	/* Not 0: it has been satisfied since then. For messages, the number of the last one that came before the deadline. */
	uint64_t satisfied;
	int64_t jobs_ended_ns; /* wall clock: when the end of its jobs has satisfied it, or 0 */
};

/* A decoded head. Its strings point into the stored value, so they are valid until the mailbox changes. */
struct mailbox {
	uint64_t first;
	int exists;
	uint64_t task;        /* the try that has used it last */
	uint64_t lineage;     /* a hash that differs between two tries if the later one repeats the steps */
	uint64_t steps_from;  /* see mail_steps_begin(); 0: no step has submitted or sent anything */
	uint64_t seq;         /* the event of its last change */
	uint64_t last_number; /* of a message */
	uint64_t key_count;   /* of the keys that it has ever got */
	uint64_t last_jobs;   /* the last serial number in mail_wait.jobs */
	size_t wait_count;
	struct mail_wait waits[MAILBOX_WAITS_MAX]; /* the oldest first */
	size_t unused_count;
	uint64_t unused_jobs[MAILBOX_WAITS_MAX]; /* the parts of forgotten waits, which mailbox_store() drops */
	int drops_children;                      /* 1: it also drops the submissions. */
};

/* What mailbox_store() writes or drops beside the head. A member that is NULL or 0 does nothing. */
struct mailbox_change {
	const struct mail_message *message;
	const uint8_t *key_digest; /* key_count includes this key. */
	const dtss_task_id *jobs;  /* for the part last_jobs */
	size_t job_count;
	const char *read_name; /* The messages of this name are dropped, up to the number read_through. */
	uint64_t read_through;
	const struct mail_submission *submission;
	uint64_t recorded_step; /* The submissions with this mail_step_hash() are dropped. */
};

/* --- mailbox.c --- */
uint64_t mailbox_first(const struct task *t);
int mailbox_check(const void *data, size_t len); /* of a stored head: 0, DTSS_E_CORRUPT or DTSS_E_VERSION */
/* Reads a head as it is stored. A mailbox that does not exist is empty. */
void mailbox_read(const struct dtss_sched *s, uint64_t first, struct mailbox *ret_box);
/* Reads the head for a job's newest try, which forgets the waits of earlier tries if it repeats their steps. DTSS_E_NOMEM. */
int mailbox_open(const struct dtss_sched *s, const struct task *t, struct mailbox *ret_box);
void mailbox_forget_steps(struct mailbox *box);                             /* Forgets the waits and the submissions. */
struct mail_wait *mailbox_find_wait(struct mailbox *box, const char *step); /* or NULL */
void mailbox_forget_wait(struct mailbox *box, struct mail_wait *wait);      /* The later waits move down. */
/* Returns the number of messages that the change drops. */
size_t mailbox_count_read(const struct dtss_sched *s, const struct mailbox *box, const struct mailbox_change *change);
/*
 * Stores the head and the change, and leaves room for one transition of a task. Without now, there is no event. The strings of
 * box are invalid afterwards. DTSS_E_NOMEM: nothing has changed.
 */
int mailbox_store(struct dtss_sched *s, const struct dtss_time *now, struct mailbox *box,
		  const struct mailbox_change *change);
/* Deletes all parts of a mailbox that exists. DTSS_E_NOMEM: nothing has changed. */
int mailbox_delete(struct dtss_sched *s, struct dtss_time now, const struct mailbox *box);
/* Returns the number of IDs that a wait awaits, and where they are stored. Read them with mailbox_job(). */
size_t mailbox_jobs(const struct dtss_sched *s, const struct mailbox *box, const struct mail_wait *wait,
		    const uint8_t **ret_jobs);

static inline uint64_t mailbox_job(const uint8_t *jobs, size_t index)
{
	return wire_load64(jobs + index * MAIL_JOB_LEN);
}

/* --- suspend.c --- */
/* Returns the time until the wait's deadline: 0 if it has passed, and DTSS_NEVER if there is none. */
uint64_t suspend_left_ns(const struct dtss_sched *s, struct dtss_time now, const struct mail_wait *wait);
/* Returns the fencing token of the last run that was told to suspend, or 0. Only the waits of that run can resume the job. */
uint64_t suspend_last_run(const struct mailbox *box);
int suspend_was_last(const struct task *t); /* Returns 1 if the task's last attempt has suspended. */
/* Returns the length of the suspension that the last attempt has just reported: 0 if one of its waits is over already. */
uint64_t suspend_wait_ns(const struct dtss_sched *s, struct dtss_time now, const struct task *t);
/* Records that the suspension is over. The caller moves the task. */
void suspend_end(struct dtss_time now, struct task *t);
/* Makes a suspended task ready if it is delayed and one of its waits is over. Reserve a transition. */
void suspend_wake(struct dtss_sched *s, struct dtss_time now, struct task *t);
/* Ends the suspension of a held task if one of its waits is over. The caller then releases the task. */
void suspend_release(const struct dtss_sched *s, struct dtss_time now, struct task *t);

/* --- mail_send.c --- */
int mail_check_name(struct dtss_sched *s, const char *field, const char *name); /* of a message */

/* --- mail_jobs.c --- */
/* Returns 1 if a finished task may not leave before mail_job_ended() has run. */
int mail_awaits_job(const struct dtss_sched *s, const struct task *t);
/* Resumes the jobs that have waited only for this finished task. After DTSS_E_NOMEM, call it again. */
int mail_job_ended(struct dtss_sched *s, struct dtss_time now, const struct task *t);

/* --- mail_children.c --- */
int children_check(const void *data, size_t len); /* of a stored part: 0 or DTSS_E_CORRUPT */
int children_have_step(const struct dtss_sched *s, const struct mailbox *box, uint64_t step);
/* Returns the length of the submissions after the change, and writes them if cap is large enough. */
size_t children_encode(const struct dtss_sched *s, const struct mailbox *box, const struct mailbox_change *change,
		       uint8_t *buf, size_t cap);

/* --- mail_end.c --- */
/* Returns 1 if a finished task may not leave before mail_finish() has cleaned up its mailbox. */
int mail_needs_finish(const struct dtss_sched *s, const struct task *t);
int mail_finish(struct dtss_sched *s, struct dtss_time now, const struct task *t); /* DTSS_E_NOMEM */

/* --- mail_view.c --- */
/* Says what a suspended task waits for, and returns the time until it resumes anyway, in milliseconds. */
uint64_t explain_suspension(const struct dtss_sched *s, struct dtss_time now, const struct task *t,
			    struct sentence *out);

#endif
