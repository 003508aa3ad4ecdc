/* SPDX-License-Identifier: MIT */
#ifndef HUB_JOB_H
#define HUB_JOB_H

#include <stdatomic.h>
#include "runtime/follow.h"

/* An attempt whose handler runs in a thread of this process. The application API and the C++ wrapper both embed it. */
struct hub_job {
	struct hub *hub;
	struct hub_work *work;
	atomic_int saw_outage;  /* 1: a call of the handler has failed because of an outage */
	atomic_int stalled;     /* 1: an outage has delayed one of its steps or inputs */
	pthread_mutex_t lock;   /* protects the rest, and the fields of the enclosing struct that say so */
	struct hub_work *steps; /* of this and earlier attempts, oldest first */
	int steps_read;
	uint64_t steps_offset; /* the bytes that this attempt has stored */
	int steps_error;       /* of an append that may have been stored, after which the offset is unknown */
};

/* ---- job.c ---- */

/* The job takes ownership of work, which hub_job_clear() frees. */
void hub_job_init(struct hub_job *job, struct hub *hub, struct hub_work *work);
void hub_job_clear(struct hub_job *job);
/* Returns error. If it is an outage, a failure of the job will use no retry. */
int hub_job_note(struct hub_job *job, int error);
/* Call these two around the requests for a step or an input. If those take long, a timeout of the job will use no retry. */
uint64_t hub_job_stall_begin(const struct hub_job *job);
void hub_job_stall_end(struct hub_job *job, uint64_t begun);
/*
 * Adds outages and stalls to the facts, and reports the outcome that follows from them. result, which may be NULL, is stored
 * only for a success. A message that is too long for the outcome also becomes the attempt's stderr.
 */
void hub_job_report(struct hub_job *job, struct dtss_attempt_facts facts, const void *result, size_t result_len);

/* ---- steps.c: call both with the job's lock. A step is valid until hub_job_clear(). ---- */

/* Sets *ret_step to the completed step of that name, or to NULL. The first call reads the steps, and may fail. */
int hub_job_step_find(struct hub_job *job, const char *name, struct hub_work **ret_step);
/*
 * Stores a step that hub_job_step_find() has not found, and gives it the job's fence. Returns 0 once it is durable, or an error:
 * DTSS_E_TOO_BIG if the job's steps would exceed their limit.
 */
int hub_job_step_add(struct hub_job *job, const struct dtss_step *step);

/* ---- dependency.c: these reads wait for no task, so they also work during a shutdown ---- */

/* Reads the newest successful try of a task, or its last try if none has succeeded. */
int hub_newest_success(struct hub *hub, uint64_t task, struct hub_task *ret_task);
/* Reads the result of a task that has succeeded, as struct hub_follow has it. The caller frees it. */
int hub_optional_result(struct hub *hub, uint64_t task, char **ret_result, size_t *ret_len);

#endif
