/* SPDX-License-Identifier: MIT */
#ifndef DTSS_APP_PRIVATE_H
#define DTSS_APP_PRIVATE_H

#include <inttypes.h>
#include <stdatomic.h>
#include <sys/types.h>
#include "base/units.h"
#include "codec/packed/packed.h"
#include "runtime/app/error.h"
#include "runtime/job.h"

/*
 * <dtss/app.h> on top of the hub. An app is always a client; host/ provides the scheduler if the location asks for one.
 *
 * Locks are taken in this order: offer_lock, the hub's lock, lock. The hub's lock may be held while it waits for the network,
 * so the non-blocking functions take only the last one.
 */

#define APP_TAGS_MAX 32      /* in the options */
#define APP_PREFERRED_MAX 16 /* jobs that a worker asks for by ID */
#define APP_ALREADY_FINISHED "job %" PRIu64 " has already finished in the state %s"
#define APP_KEY_CONFLICT "options.key already belongs to job %" PRIu64 ", which is a different job"

struct app_handler {
	struct app_handler *next;
	int (*function)(struct dtss_job *job, void *ctx);
	void *ctx;
	int is_durable;
	char name[];
};

struct dtss_job {
	struct dtss_app *app;
	struct hub_job base;
	atomic_int has_fatal_step; /* 1: the last step has failed through dtss_job_fatal() */
	int lacks_room;            /* 1: the size limit has refused a submission of the handler */
	/* base.lock protects the rest. */
	void *result; /* NULL: none */
	size_t result_len;
	int failed; /* 1: the next three fields decide the outcome */
	uint32_t control;
	uint64_t delay_ms;
	char message[DTSS_APP_ERROR_MAX];
	struct hub_entry *entry;  /* the job's snapshot, once it is needed */
	struct dtss_app *owner;   /* a connection with the attempt's token, once it is needed */
	atomic_int is_renumbered; /* 1: base.work->attempt is that of dtss_job_attempt() */
};

enum app_phase { APP_SUBMIT, APP_FIND, APP_FOLLOW };

/* A submission, a cancellation or a wait that makes progress in the hub's turns; see pending.c. */
struct app_call {
	struct hub_waiter watch; /* It must be the first member. */
	struct app_call *next, *prev;
	struct app_calls *list; /* NULL while a request is in flight, or once a thread's wait is over */
	struct dtss_app *app;
	struct app_waiter *waiter; /* the thread that waits for it, or NULL */
	int abandoned;             /* 1: that thread has given up */
	struct app_call *partner;  /* It links a watch and its unread progress event, in both directions. */
	int has_read;              /* 1: the job has been read at least once */
	int done;
	/* The next fields belong to whoever holds the hub's lock, until the call is done. */
	enum app_phase phase;
	uint32_t reason; /* of event.error; 0: the general one */
	int watching;    /* 1: watch was added to the hub */
	struct hub_follow follow;
	int wants_progress;
	struct hub_report progress; /* the last one that was announced */
	int waits_for_all;          /* 1: it waits for one unfinished job after another, until it finds none */
	uint64_t conflict, cursor;
	struct dtss_task_spec *spec; /* to submit */
	struct dtss_submitter submitter;
	size_t spec_bytes;
	struct hub_warnings *warnings; /* about the submission */
	struct hub_ask ask;
	struct dtss_app_event event;
};

struct app_calls {
	struct app_call *first, *last;
	uint64_t recheck_ns; /* when some of them are read again; 0: not planned */
};

/* A thread in dtss_app_wait(). */
struct app_waiter {
	struct app_waiter *next;
	pthread_cond_t wake;
	uint64_t task;
	uint64_t deadline_ns;
	struct dtss_job *job;               /* whose handler waits, or NULL */
	int is_checked;                     /* 1: the checks that are needed only once have passed */
	struct hub_handler_wait in_handler; /* only if job is set */
};

/* Ready jobs that the worker has handlers for; see worker.c. */
struct app_survey {
	uint64_t cursor; /* where the next survey starts */
	size_t count;
	char tags[APP_PREFERRED_MAX][DTSS_TAG_LEN_MAX + 1];
};

struct dtss_app {
	struct hub *hub;
	struct dtss_wire *wire; /* belongs to the hub */
	char *address;          /* the location, if that is the address of a scheduler; otherwise NULL */
	pid_t pid;
	int is_alone;                            /* 1: no other worker can connect to its scheduler */
	const char **tags;                       /* from the options, then DTSS_TAG_TAKES_PAYLOADS */
	size_t tag_count;                        /* from the options */
	char prefetch_tag[DTSS_TAG_LEN_MAX + 1]; /* "" if prefetching is off */
	int events_pipe[2];
	int no_logs;                       /* the option of that name */
	size_t stack_bytes;                /* of a worker thread; 0: the default */
	void *failure_user;                /* NULL: no DTSS_APP_FAILED events */
	char hub_message[HUB_MESSAGE_MAX]; /* about the response to a call; protected by the hub's lock */
	pthread_mutex_t offer_lock;
	pthread_mutex_t lock;   /* protects the rest, and is never held during I/O that can block */
	pthread_cond_t changed; /* for the closing thread and the sleeping ones */
	int users;              /* threads that are in a function of the app */
	int has_closer;
	atomic_int closing; /* 1: no further job starts */
	uint64_t stop_ns;   /* While it is closing: from then on, dtss_job_stopping() tells the handlers. */
	int closed;         /* 1: every call fails */
	struct app_handler *handlers;
	struct app_schedule *schedules; /* see schedule_names.h */
	pthread_t *threads;
	int thread_count; /* as requested, and so the number of slots */
	int started_threads, live_threads;
	int running;      /* handlers */
	int worker_error; /* why the worker cannot take jobs */
	int failure;      /* why the app cannot run jobs, while that lasts */
	struct app_waiter *waiters;
	uint64_t warn_ns;         /* No lack of room is logged before this time. */
	int declines;             /* consecutive jobs without a handler */
	struct app_survey survey; /* the last one */
	struct hub_ask survey_ask;
	int is_surveying; /* 1: survey_ask is in use */
	struct app_calls submissions, queued, parked, polled, events;
	const struct app_call *barrier; /* a submission in flight that later ones must wait for, or NULL */
	size_t turns, in_flight, unread, unstored, unstored_bytes;
};

/* A specification, and the memory that it points to. */
struct app_spec {
	struct dtss_task_spec spec;
	struct dtss_after *after;
	uint64_t detach; /* the option of that name */
};

/* open.c. Every function of the API calls app_enter(), and after its success app_leave(), which returns rc. */
int app_enter(struct dtss_app *app);
int app_leave(struct dtss_app *app, int rc);
uint64_t app_deadline_ns(int timeout_ms);
/* With the lock: waits for the condition until the deadline at the latest. Returns 0 if the deadline had already passed. */
int app_sleep(struct dtss_app *app, pthread_cond_t *condition, uint64_t deadline_ns);

/* connect.c. Takes ownership of the store and the transport. Returns 1 if no other worker can connect to the scheduler. */
int app_connect(struct dtss_wire **ret_wire, const char *location, struct dtss_app_options *options);
void app_options_drop(const struct dtss_app_options *options);

/* message.c. message is the hub's description of the error, or "". task is the job that the request was about, or 0. */
int app_refused(struct dtss_app *app, int error, uint64_t task, const char *message);
/* The same with the hub's lock. The text goes to ret_text, which has DTSS_APP_ERROR_MAX bytes. */
void app_describe_error(struct dtss_app *app, int error, uint64_t task, const char *message, char *ret_text);
/* For the result of a function of job.h. After an error, it makes the problem the thread's error. Returns rc. */
int app_explain(struct dtss_app *app, int rc, const struct hub_problem *problem);
/* The reverse: copies the thread's error to the problem. Returns rc. */
int app_keep_problem(int rc, struct hub_problem *problem);
/* Describes the failure of a function that has only returned a status. errors is app_error_count() from before its call. */
void app_describe_status(const char *function, int status, unsigned errors, char ret_text[DTSS_APP_ERROR_MAX]);
/* Appends the fix, in the terms of this API, to the hub's message about a refusal. message has HUB_MESSAGE_MAX bytes. */
void app_advise(uint32_t reason, char *message);
void app_describe_job(const struct hub_task *task, const char *name, char *ret_text);
int app_check_name(const char *name, const char *argument);
int app_check_timeout(int timeout_ms, const char *argument);
int app_check_id(dtss_task_id id);
void *app_copy(const void *data, size_t len); /* appends a NUL; returns NULL without memory */

/* submit.c. Free ret->after, also after an error. */
int app_spec_make(struct app_spec *ret, const struct dtss_job_request *job);

/* warning.c: replaces the warnings that dtss_app_warning() returns in this thread. It takes ownership of them. */
void app_warnings_set(struct hub_warnings *warnings);

/* pending.c */
struct app_call *app_call_new(struct dtss_app *app, uint32_t type, uint64_t task);
void app_call_free(struct app_call *call);
int app_call_writes(const struct app_call *call);                  /* Returns 1 for a submission or a cancellation. */
void app_call_queue(struct app_call *call);                        /* with the lock */
void app_call_move(struct app_call *call, struct app_calls *list); /* with the lock; list may be NULL */
int app_is_awaited(struct dtss_app *app,
		   uint64_t task); /* Without a lock: returns 1 while a call still has to read the job. */
uint64_t app_calls_turn(void *app, struct dtss_time now);
void app_event_add(struct dtss_app *app, struct app_call *call); /* with the lock */

/* failure.c */
void app_failure_turn(struct dtss_app *app); /* With the hub's lock: announces that the app cannot run jobs. */
/* Returns an error, with its message, if the app has failed or has an unread event of a failed submission or cancellation; or 0. */
int app_failure_check(struct dtss_app *app);

/* wait.c */
void app_waiters_wake(struct dtss_app *app); /* with the lock */

/* worker.c */
/* Names the job whose handler or step the calling thread runs, if it came from the app's store. detach is the option of the submission. */
struct dtss_submitter app_submitter(const struct dtss_app *app, uint64_t detach);
struct dtss_job *app_current_job(const struct dtss_app *app); /* whose handler the calling thread runs, or NULL */
/* Returns the job whose handler the calling thread runs, if it came from the app's store; otherwise NULL. */
struct hub_job *app_calling_job(const struct dtss_app *app);
/*
 * Sets *ret_job to that job, which records a submission or a message. It fails if the thread runs a durable job of another
 * store, and what then names the request.
 */
int app_recording_job(struct dtss_app *app, const char *what, struct hub_job **ret_job);
/* Fails if the calling thread runs a durable handler outside a step, because it would repeat this request. */
int app_check_unrecorded(struct dtss_app *app, const char *what);
/* Returns error. If it is an outage, a failure of this job, which may be NULL, will use no retry. */
int app_job_note(struct dtss_job *job, int error);
const struct app_handler *app_handler_find(struct dtss_app *app, const char *name);
int app_offer(struct dtss_app *app); /* sends the worker's slots and tags to the scheduler */

/* job.c */
int app_job_check(const struct dtss_job *job);

/* step.c. The first three do nothing, and return 0, unless the calling thread runs the function of a dtss_job_step(). */
/* Ends the current try. Returns 1 for a failure, which concerns only the step, and 0 for a decision about the job. */
int app_step_decide(struct dtss_job *job, uint32_t control, const char *message);
/* Keeps the try from succeeding, because its function has seen a stop request and may return early. */
void app_step_stop(struct dtss_job *job, int error);
int app_step_set_value(struct dtss_job *job, const void *value, size_t len); /* Returns 1 or an error. */
const struct dtss_job *app_stepping_job(void); /* whose step the calling thread runs, or NULL */
/* Returns a copy of the record's value, with a NUL after it. job, ret_value and ret_len may be NULL. */
int app_give_value(struct dtss_job *job, const struct dtss_step_record *record, void **ret_value, size_t *ret_len);

#endif
