/* SPDX-License-Identifier: MIT */
#ifndef DTSS_RUNTIME_REPLAY_H
#define DTSS_RUNTIME_REPLAY_H

#include <inttypes.h>
#include "base/map.h"
#include "runtime/job.h"

/* Which of its records a run has reached, and which it has yet to store. Call every function with the job's lock. */

#define REPLAY_NAME_SIZE (DTSS_NAME_LEN_MAX + 1)
#define REPLAY_PART_SIZE 201 /* of a user's text in a generated name, which leaves room for the other parts */
#define REPLAY_TRY "#try/"
#define REPLAY_BACKOFF "#backoff/"
/* A C++ job records this step first. data 0.2: it is missing, and the names of steps lack those of the enclosing steps. */
#define HUB_SCOPED_MARK "dtss:scoped"

/* What this run knows about the name of a record, or about a prefix of generated names. */
struct replay_name {
	int is_used;    /* 1: a call of this run has taken the name */
	int is_open;    /* 1: the handler's thread has recalled it in vain, and has yet to record it */
	int has_nested; /* 1: its step has called others */
	uint64_t calls; /* of a prefix: the names that were generated from it */
	const struct replay_name *parent; /* the enclosing step, or NULL */
	struct replay_deferred *deferred; /* its record, if that is not stored yet */
	char text[];
};

/* A step that a thread is running. It lives on that thread's stack. */
struct replay_frame {
	struct replay_frame *next;
	pthread_t thread;
	struct replay_name *name;
};

struct hub_replay {
	struct hub_journal *journal;
	size_t earlier;        /* the number of records from earlier runs */
	size_t effects_cursor; /* No unused record of a submission or a message comes before this index. */
	int is_unscoped;       /* 1: those records lack HUB_SCOPED_MARK */
	struct map names;
	struct replay_deferred *deferred, **deferred_last; /* oldest first */
	struct replay_frame *frames;                       /* newest first */
	size_t open_count;                                 /* of the names with is_open */
};

/* ---- replay.c ---- */

/* Reads the records of earlier runs, unless that has been done. Most other functions need them. */
int replay_load(struct hub_job *job, struct hub_problem *problem);
/* Fails if the job is durable and has been halted. */
int replay_check_halt(const struct hub_job *job, struct hub_problem *problem);
/* Does both, to begin a call of the handler. */
int replay_enter(struct hub_job *job, struct hub_problem *problem);
void replay_free(struct hub_replay *replay); /* NULL is allowed. */
/* Returns the innermost step that the calling thread is running, or NULL. It does not need replay_load(). */
struct replay_name *replay_current_step(const struct hub_job *job);

/* Ends the run with the error that problem describes, and returns that error. */
int replay_halt(struct hub_job *job, enum hub_halt halt, int error, const struct hub_problem *problem);
/*
 * Takes an error of a step or a wait that has no record, and returns it. A handler could mistake it for a failure of the work,
 * and the next run would not see it again, so it halts a durable job.
 */
int replay_fail(struct hub_job *job, int error, struct hub_problem *problem);

/* Returns the entry for this text, and creates it if necessary. Without memory, it describes that error and returns NULL. */
struct replay_name *replay_name_of(struct hub_job *job, const char *text, struct hub_problem *problem);
int replay_is_used(const struct hub_job *job, const char *text);
/* Writes the next unused name of the form PREFIX#K, and takes it. */
int replay_next_name(struct hub_job *job, const char *prefix, char ret_name[REPLAY_NAME_SIZE],
		     struct hub_problem *problem);
/* Copies a text, and ends it with a hash if it is too long. */
void replay_shorten(const char *text, char ret_part[REPLAY_PART_SIZE]);
/* Returns the stored or deferred record with this name, or NULL. A deferred record is valid only while the lock is held. */
const struct dtss_step_record *replay_find(const struct hub_job *job, const char *name);

/* Stores records. DTSS_E_TOO_BIG is left to the caller; any other error has passed through replay_fail(). */
int replay_store(struct hub_job *job, const struct dtss_step_record *records, size_t count,
		 struct hub_problem *problem);
/* The same for generated names, for which DTSS_E_TOO_BIG fails the job. */
int replay_store_own(struct hub_job *job, const struct dtss_step_record *records, size_t count,
		     struct hub_problem *problem);
/* Keeps a copy of a record that counts only if the job goes on, such as an error. If the job fails, it is dropped. */
int replay_defer(struct hub_job *job, const struct dtss_step_record *record, struct hub_problem *problem);
/* Call it before anything starts that has no record yet, which also ends the muting. It does not need replay_load(). */
int replay_store_deferred(struct hub_job *job, struct hub_problem *problem);
/* The same before a snooze. It drops the refusal of a request for lack of room, which is what the job is waiting for. */
int replay_store_before_snooze(struct hub_job *job, struct hub_problem *problem);
/* Frees the names of the steps that a failed step has called, and drops their deferred records. */
void replay_release_nested(struct hub_job *job, const struct replay_name *failed);

/* Defers the record of a request that was refused with this error, as problem describes it. */
int replay_defer_refusal(struct hub_job *job, const char *name, int error, struct hub_problem *problem);
/* Returns and describes the error in such a record. For any other record of an error, that is DTSS_E_FAILED. */
int replay_error_of(const struct dtss_step_record *record, struct hub_problem *problem);

/* Returns an awaited job whose failure is still deferred, so that a retry would wait for it again; or 0. */
uint64_t replay_failed_job(const struct hub_job *job);
/* Adds DTSS_WARNING_UNREPLAYED_STEPS if the run has not reached all earlier records. It does not need replay_load(). */
void replay_warn_unused(struct hub_job *job);

/* ---- suspend.c ---- */

/* Fails the job if a step that the handler has recalled in vain is still to be recorded. what names the refused call. */
int replay_check_closed(struct hub_job *job, const char *what, struct hub_problem *problem);
/* Sleeps durably, unless this name has a record. */
int replay_sleep(struct hub_job *job, const char *name, uint64_t ms, struct hub_problem *problem);

#endif
