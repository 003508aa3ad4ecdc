/* SPDX-License-Identifier: MIT */
#ifndef HUB_JOB_H
#define HUB_JOB_H

#include <stdatomic.h>
#include "runtime/follow.h"

#define HUB_PROBLEM_MAX 1024

/* Why a call of a handler has failed. If message is "", the error of a request says all that is known. */
struct hub_problem {
	uint32_t reason; /* enum dtss_reason */
	char message[HUB_PROBLEM_MAX];
};

/* What ends a run, whatever its handler does afterwards. A later value overrides an earlier one. */
enum hub_halt {
	HUB_HALT_NONE,
	HUB_HALT_SUSPEND,
	HUB_HALT_ABORT, /* The run cannot succeed, and the handler's decision or an outage explains why. */
	HUB_HALT_FATAL
};

/* An attempt whose handler runs in a thread of this process. The application API and the C++ wrapper both embed it. */
struct hub_job {
	struct hub *hub;
	struct hub_work *work;
	pthread_t thread;          /* of the handler */
	int marks_scopes;          /* 1: it is a C++ job; see HUB_SCOPED_MARK */
	atomic_int is_durable;     /* It is set before the handler's first call. */
	atomic_int outages;        /* calls of the handler that have failed because of an outage */
	atomic_int stalled;        /* 1: an outage has delayed one of its steps or inputs */
	atomic_int interrupted;    /* 1: the handler has learned that its worker is stopping */
	atomic_int is_muted;       /* 1: the run is repeating one whose log and values are stored */
	pthread_mutex_t lock;      /* protects the rest, and the fields of the enclosing struct that say so */
	struct hub_replay *replay; /* NULL until the records are needed */
	int has_unrecorded_step;   /* 1: a step has run, but its value is too large */
	enum hub_halt halt;
	int halt_error; /* In a durable job, each later call returns it. */
	char halt_message[HUB_PROBLEM_MAX];
};

/* ---- job.c ---- */

/* Call it in the handler's thread. The job takes ownership of work, which hub_job_clear() frees. */
void hub_job_init(struct hub_job *job, struct hub *hub, struct hub_work *work);
void hub_job_clear(struct hub_job *job);
/* Returns error. If it is an outage, a failure of the job will use no retry. */
int hub_job_note(struct hub_job *job, int error);
/* Call these two around the requests for a step or an input. If those take long, a timeout of the job will use no retry. */
uint64_t hub_job_stall_begin(const struct hub_job *job);
void hub_job_stall_end(struct hub_job *job, uint64_t begun);
/*
 * Adds outages, stalls and a halt to the facts, and reports the outcome that follows from them. result, which may be NULL,
 * is stored only for a success. A message that is too long for the outcome also becomes the attempt's stderr.
 */
void hub_job_report(struct hub_job *job, struct dtss_attempt_facts facts, const void *result, size_t result_len);

/* Describes an error with its general reason, and returns it. An argument may be the problem's previous message. */
int hub_problem_set(struct hub_problem *problem, int error, const char *format, ...)
	__attribute__((format(printf, 3, 4)));

/*
 * The rules of dtss_steps(7) and dtss_durable(7) follow. Call these functions without the job's lock. Each describes its error
 * in problem, and has noted an outage. A record that it returns is valid until hub_job_clear().
 */

/* ---- steps.c: a step that another one calls is stored as "outer/inner" ---- */

/* The outcome of one try of a step. */
struct hub_try {
	const void *value; /* It must stay valid until the next try, or until hub_job_step() returns. */
	size_t len;
	int is_fatal; /* 1: the failure permits no further try */
	char type[DTSS_NAME_LEN_MAX + 1];
	char message[HUB_PROBLEM_MAX];
};

struct hub_step_call {
	const char *name;
	uint64_t retries;
	uint64_t backoff_ms; /* 0: the default */
	/*
	 * Does the work. Returns 0, DTSS_E_FAILED for a failure, or another error if something else has ended the try, such as a
	 * snooze. After DTSS_E_FORKED, the job is not touched again.
	 */
	int (*run)(void *ctx, struct hub_try *ret_try);
	void *ctx;
	struct hub_try last; /* After DTSS_E_FAILED, it has the type and the message of the final error. */
};

/* Runs a step unless it has a record, and returns the record of its value. DTSS_E_FAILED: the step has failed. */
int hub_job_step(struct hub_job *job, struct hub_step_call *step, const struct dtss_step_record **ret_record,
		 struct hub_problem *problem);
/* The two halves of a step whose work the caller does in between. The first returns 1 and the record, or 0 if there is none. */
int hub_job_recall(struct hub_job *job, const char *name, const struct dtss_step_record **ret_record,
		   struct hub_problem *problem);
int hub_job_record(struct hub_job *job, const char *name, const void *value, size_t len, struct hub_problem *problem);

/* ---- suspend.c: a wait that is not over returns DTSS_E_SUSPENDED, and a timeout_ms of -1 means no limit ---- */

/* Returns 1 if the calling thread runs a durable handler outside any step. Its waits for jobs then use hub_job_await(). */
int hub_job_suspends(struct hub_job *job);
int hub_job_sleep(struct hub_job *job, uint64_t ms, const char *name,
		  struct hub_problem *problem); /* name may be NULL */
/* Returns the record that has the message, or DTSS_E_AGAIN after the timeout. */
int hub_job_receive(struct hub_job *job, const char *name, int64_t timeout_ms,
		    const struct dtss_step_record **ret_record, struct hub_problem *problem);
/* Waits until all these jobs have finished, and reads their outcomes through reader. DTSS_E_AGAIN: the timeout has passed. */
int hub_job_await(struct hub_job *job, struct hub *reader, const dtss_task_id *ids, size_t count, int64_t timeout_ms,
		  struct hub_problem *problem);
/* After that, returns the record of a job's result. DTSS_E_FAILED: the job has finished in the state *ret_state instead. */
int hub_job_outcome(struct hub_job *job, uint64_t id, const struct dtss_step_record **ret_record, uint32_t *ret_state,
		    struct hub_problem *problem);

/* ---- effect.c: the submissions and messages of a handler ---- */

/* A request that a replay must not repeat. */
struct hub_effect {
	/*
	 * Makes the request, with this step in its submitter, and stores the IDs. step is NULL if the request gets no record.
	 * Returns 0 or more, or an error that it describes in problem.
	 */
	int (*request)(void *ctx, const char *step, struct hub_problem *problem);
	void *ctx;
	dtss_task_id *ids; /* those of the submitted jobs, or that of the recipient */
};

/*
 * Both functions make the request unless it has a record. They return 0 if it gets one, and otherwise the request's result.
 * job is NULL outside a handler.
 */
int hub_job_submit(struct hub_job *job, const struct dtss_task_spec *specs, size_t count,
		   const struct hub_effect *effect, struct hub_problem *problem);
int hub_job_send(struct hub_job *job, const struct dtss_send *send, const struct hub_effect *effect,
		 struct hub_problem *problem);
/* Call it before a submission or a message that cannot be recorded. It fails the job, which may be NULL, if a resume would repeat it. */
int hub_job_check_unrecorded(struct hub_job *job, const char *what, struct hub_problem *problem);

/* ---- output/handler.c: these never wait, and write nothing while the job is muted ---- */

/* Adds a line to the job's log. The text may lack its newline. */
void hub_job_log(struct hub_job *job, const char *text, size_t len);
/* Checks that the text is one JSON value, and emits it without its white space. Errors: as hub_write(). */
int hub_job_emit(struct hub_job *job, const char *json, size_t len, struct hub_problem *problem);

/* ---- dependency.c: these reads wait for no task, so they also work during a shutdown ---- */

/* Reads the newest successful try of a task, or its last try if none has succeeded. */
int hub_newest_success(struct hub *hub, uint64_t task, struct hub_task *ret_task);
/* Reads the result of a task that has succeeded, as struct hub_follow has it. The caller frees it. */
int hub_optional_result(struct hub *hub, uint64_t task, char **ret_result, size_t *ret_len);

#endif
