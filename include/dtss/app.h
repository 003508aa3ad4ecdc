/* SPDX-License-Identifier: MIT */
#ifndef DTSS_APP_H
#define DTSS_APP_H

/*
 * The application API: a durable job queue with handlers and worker threads. Link with libdtss-app.
 *
 *      dtss_app_open(&app, "jobs.db", NULL);
 *      dtss_app_handle(app, "greet", greet, NULL);
 *      dtss_app_start(app, 4);
 *      dtss_app_submit(app, "greet", "world", 5, NULL, &id);
 *      dtss_app_wait(app, id, 5000);
 *      dtss_app_close(app, 10000);
 *
 * A job is a task that a handler runs. It runs at least once, so a handler must be safe to run again after a crash.
 *
 * Errors    A function that fails returns a negative DTSS_E_* code, and dtss_app_error() describes the failure.
 *           Invalid arguments are errors too. The library installs no signal handler, and prints only a failure of its
 *           store or its worker, to stderr.
 * Threads   Any thread may call any function, but a signal handler may not. A forked child cannot use its parent's app.
 * Memory    Arguments are copied. Data returned through a ret_ parameter belongs to the caller.
 * Options   Pass NULL for the defaults. Otherwise set the size field to the size of the struct; a zero field selects its
 *           default.
 * Timeouts  For timeout_ms and grace_ms, -1 means no limit. Functions that have no such parameter wait up to 60 seconds for an
 *           unreachable scheduler, and then fail.
 *
 * See "Embedding in C and C++" in the guide, and dtss_app_open(3) for the reference.
 */
#include <stddef.h>
#include <stdint.h>
#include <dtss/error.h>
#include <dtss/reason.h>
#include <dtss/schedule.h>
#include <dtss/task.h>
#include <dtss/warning.h>

struct dtss_app; /* A connection to a job queue, with its handlers and worker threads. */
struct dtss_job; /* One attempt to run a job. It is valid until its handler returns. */

struct dtss_config;
struct dtss_retention;
struct dtss_store;
struct dtss_transport;
struct dtss_wire;

#define DTSS_APP_ERROR_MAX 1024         /* The size of an error message, including its NUL. */
#define DTSS_APP_THREADS_MAX 1024       /* The most worker threads of one app. */
#define DTSS_APP_LIST_MAX 10000         /* The most jobs that dtss_app_list() returns. */
#define DTSS_APP_PENDING_MAX 65536      /* The most non-blocking calls whose events have not been read. */
#define DTSS_APP_PENDING_BYTES 67108864 /* The most bytes of non-blocking submissions that are not stored yet. */

/* Options for dtss_app_open(). An option that does not apply to the location is an error. */
struct dtss_app_options {
	size_t size;
	/* Set to 1 to share a file with other processes, the dtss command and the web UI. This needs the dtssd program. */
	uint64_t shared;
	/* The cluster's bearer token. The default is the environment variable DTSS_TOKEN. */
	const char *token;
	/* For PostgreSQL: the HOST:PORT on which this process serves the others while it is the leader. Required. */
	const char *listen;
	/* The HOST:PORT at which the others reach this process. The default is listen, with the host name for 0.0.0.0. */
	const char *advertise;
	/* The PostgreSQL schema of the tables. The default is "dtss". */
	const char *schema;
	/* The worker's name. The default is "app". A number is appended if the name is in use. */
	const char *worker;
	/* The worker's tags. It runs a job only if it has all of the job's tags. */
	const char *const *tags;
	size_t tag_count;
	/* The queues whose jobs the worker runs. The default is all queues. */
	const char *const *queues;
	size_t queue_count;
	/* A custom store, for the location NULL. The app closes it, even if dtss_app_open() fails. */
	struct dtss_store *store;
	/* A custom transport to further workers. The app closes it in the same way. */
	struct dtss_transport *transport;
	/* How long finished jobs are kept. The default is 7 days for succeeded jobs and 30 days for the others. */
	const struct dtss_retention *retention;
	/* The scheduler's settings, such as the duration of a job's lease; see <dtss/sched.h>. */
	const struct dtss_config *scheduler;
	/* For PostgreSQL: the term of the leader's lease, and so the time until a failover. The default is 5000. */
	uint64_t lead_ms;
	/* The stack size of each worker thread, from 128 KiB to 1 GiB. The default is libc's, but at least 1 MiB. */
	uint64_t stack_bytes;
	/* If it is not NULL, the app produces DTSS_APP_FAILED events, with this pointer as their user. */
	void *failure_user;
	/* Limits a file with its write-ahead log, or the store in memory; at least 1 MiB. A file keeps its limit. */
	uint64_t store_bytes_max;
	/* The most short jobs that the worker holds in advance. The default is 128, and -1 turns prefetching off. */
	int64_t prefetch;
	/* Set to 1 to make dtss_job_log() do nothing. */
	uint64_t no_logs;
};

/* Options for submitting a job. */
struct dtss_job_options {
	size_t size;
	const char *queue;       /* The default is "default". */
	const char *key;         /* An idempotency key. Submitting the same job again returns the existing job's ID. */
	int32_t priority;        /* Jobs with a higher priority start first. */
	uint32_t retries;        /* The number of further attempts after a failure, at most 999. */
	uint64_t backoff_ms;     /* The delay before the first retry. It doubles each time. The default is 1000. */
	uint64_t backoff_max_ms; /* The longest delay before a retry. The default is 5 minutes. */
	uint64_t timeout_ms;     /* After this time, an attempt fails and is asked to stop. The default is no limit. */
	uint64_t delay_ms;       /* The job starts no earlier than this long after its submission. */
	/* The job starts after these jobs have succeeded. It is skipped if one of them does not succeed. */
	const dtss_task_id *after;
	size_t after_count;
	/* Further settings, such as tags, labels, concurrency limits and rate limits. Setting a field twice is an error. */
	const struct dtss_task_spec *spec;
	/* 1: the key matches only while its job is unfinished, and then whatever the payload and the other options are. */
	uint64_t unique;
	uint64_t strict; /* 1: a warning refuses or fails the job; see dtss_warnings(7). */
	uint64_t allow;  /* The warnings to omit, as a set of DTSS_WARNING_BIT(). */
	/* The job is quarantined after this many lost attempts, as in crashes. At most 1000; the default is 3. */
	uint64_t lost_max;
	/* 1: the job is not cancelled with its submitter, which may even have been cancelled already, as for a cleanup. */
	uint64_t detach;
};

/* One job of a batch. The fields are the arguments of dtss_app_submit(). */
struct dtss_job_request {
	const char *name;
	const void *payload;
	size_t payload_len;
	const struct dtss_job_options *options;
};

/* Options for dtss_app_schedule(). */
struct dtss_schedule_options {
	size_t size;
	const char *name; /* The schedule's name. The default is the name of its job. */
	const char *zone; /* The time zone of the cron expression, such as "Europe/Berlin". The default is UTC. */
	uint32_t missed;  /* An enum dtss_missed. By default, one job runs for all times missed during downtime. */
	uint32_t overlap; /* An enum dtss_overlap. By default, a time is skipped if the previous job is unfinished. */
	const struct dtss_job_options *job; /* The options of each job. */
};

/* Options for dtss_job_step(). */
struct dtss_step_options {
	size_t size;
	uint64_t retries;    /* The number of further tries after a failure, at most 999. */
	uint64_t backoff_ms; /* The delay before the first retry. It doubles up to 5 minutes. The default is 1000. */
};

/* Options for dtss_app_send(). */
struct dtss_send_options {
	size_t size;
	const char *key;     /* An idempotency key. The job ignores a later message with the same key. */
	const char *job_key; /* Selects the recipient by its options.key instead of its ID. */
	const char *queue;   /* The queue of job_key. The default is "default". */
};

/* Selects jobs for dtss_app_list(). A zero field matches every job. */
struct dtss_job_filter {
	size_t size;
	uint32_t states; /* A set of states, such as 1 << DTSS_TASK_FAILED | 1 << DTSS_TASK_SKIPPED. */
	uint32_t limit;  /* The most jobs to return. The default is 100. */
	const char *name;
	const char *queue;
	const char *label_name;
	const char *label_value;
	dtss_task_id before; /* Only jobs older than this one. For the next page, pass the ID of the last job. */
};

/* A snapshot of a job. Free it with dtss_job_info_free(). No string is NULL. */
struct dtss_job_info {
	struct dtss_job_info *next; /* The next job of a list, or NULL. */
	dtss_task_id id;
	uint32_t state;    /* An enum dtss_task_state; dtss_task_state_name() gives its name. */
	uint32_t attempts; /* The number of attempts so far, counted as by dtss_job_attempt(). */
	const char *name;
	const char *queue;
	const void *payload; /* A NUL byte follows the payload. */
	size_t payload_len;
	const char *error;       /* Why the last attempt failed, or "". */
	dtss_task_id retried_by; /* The job that dtss_app_retry() created from this one, or 0. */
	int64_t created_ns;      /* Times are in nanoseconds since 1970, or 0 if they have not happened yet. */
	int64_t started_ns;
	int64_t finished_ns;
	struct dtss_progress progress;     /* The last progress report of the running attempt, or zeros and "". */
	const struct dtss_task_spec *spec; /* All settings of the job, including its dependencies. */
};

/* A snapshot of a schedule. Free it with dtss_app_schedules_free(). No string is NULL. */
struct dtss_schedule_info {
	struct dtss_schedule_info *next; /* The next schedule of the list, or NULL. */
	const char *name;
	const char *cron;
	const char *zone;
	const char *job; /* The name of its jobs, or "" for a workflow. */
	uint64_t paused;
	int64_t next_ns; /* The next scheduled time, or 0. */
	int64_t last_ns; /* The last time for which a job was submitted, or 0. */
	dtss_task_id last_job;
	uint64_t runs;  /* The number of times for which a job was submitted. */
	uint64_t skips; /* The number of times that were skipped. */
};

/* The jobs of a queue. Finished jobs count until they are removed. */
struct dtss_job_counts {
	uint64_t paused;  /* 1 after dtss_app_pause(). */
	uint64_t waiting; /* Jobs that are blocked, held, delayed or ready. */
	uint64_t running;
	uint64_t by_state[DTSS_TASK_STATES]; /* The index is an enum dtss_task_state, or 0 for all jobs. */
};

enum dtss_app_event_type {
	DTSS_APP_SUBMITTED = 1, /* The event of dtss_app_submit_async(): the job is stored, unless error is set. */
	DTSS_APP_FINISHED = 2,  /* The event of dtss_app_watch(): the job has succeeded, unless error is set. */
	DTSS_APP_FAILED = 3,    /* The app cannot run jobs; error is set. Needs options.failure_user. */
	DTSS_APP_CANCELLED = 4, /* The event of dtss_app_cancel_async(): it is stored, unless error is set. */
	DTSS_APP_PROGRESS = 5   /* A job has reported progress; see dtss_app_watch_progress(). */
};

/* The completion of a non-blocking call. */
struct dtss_app_event {
	uint32_t type; /* An enum dtss_app_event_type. */
	int32_t error; /* 0, or the error that the blocking function would have returned. */
	dtss_task_id id;
	void *user;   /* The pointer that was passed to the call. */
	void *result; /* The result of a succeeded job, followed by a NUL byte; otherwise NULL. Free it with free(). */
	size_t result_len;
	char message[DTSS_APP_ERROR_MAX]; /* A description of the error, or "". */
};

enum dtss_stream_event_type {
	DTSS_STREAM_VALUE = 1,  /* The job has called dtss_job_emit(). */
	DTSS_STREAM_RESTART = 2 /* The values so far were those of a failed attempt, and another attempt starts over. */
};

/* An item of the list that dtss_app_stream() returns. */
struct dtss_stream_event {
	struct dtss_stream_event *next; /* The next event of the list, or NULL. */
	uint32_t type;                  /* An enum dtss_stream_event_type. */
	const char *value;              /* JSON, followed by a NUL byte; "" for a restart. */
	size_t value_len;
	char cursor[32]; /* Pass it to dtss_app_stream() to get the events after this one. */
};

/* The reasons that dtss_job_stopping() returns. */
enum dtss_job_stop {
	DTSS_JOB_CANCELLED = 1, /* The job was cancelled, or the attempt has lost its lease. */
	DTSS_JOB_TIMED_OUT = 2, /* The attempt has exceeded timeout_ms. */
	DTSS_JOB_CLOSING = 3    /* The app is closing. Whatever the handler returns, the job runs again. */
};

#ifdef __cplusplus
extern "C" {
#endif

/* ---- Opening and closing ---- */

/*
 * Opens a job queue. The location selects the deployment:
 *
 *      ":memory:"            In memory, in this process. NULL is an error, except with options.store.
 *      "jobs.db"             An SQLite file, in this process. The file is created if it does not exist.
 *      "shared:jobs.db"      The same file, shared with other processes. This needs the dtssd program.
 *      "dtss://HOST:PORT"    A client of a scheduler. For a cluster, separate the addresses with commas.
 *      "postgres:CONNINFO"   A member of a cluster whose processes elect a leader. This needs listen and a token.
 */
DTSS_API int dtss_app_open(struct dtss_app **ret_app, const char *location, const struct dtss_app_options *options);

/*
 * Stops starting jobs, waits up to grace_ms for running handlers, and frees the app. Unstarted jobs stay in the queue.
 * If a handler is still running then, this returns DTSS_E_BUSY and frees nothing; you can call it again or exit.
 * Any other error reports lost work or a failed store or worker, and the app is freed.
 */
DTSS_API int dtss_app_close(struct dtss_app *app, int grace_ms);

/* Describes the calling thread's last error. The text is valid until another call fails in that thread. */
DTSS_API const char *dtss_app_error(void);
/* Returns the enum dtss_reason for that error, or for the failed event that this thread has read since. */
DTSS_API uint32_t dtss_app_reason(void);
/*
 * Returns the i-th warning about this thread's last submission or schedule, or NULL. Call it after a success.
 * Reading a DTSS_APP_SUBMITTED event counts as a submission. The warning is valid until the thread's next submission.
 */
DTSS_API const struct dtss_warning *dtss_app_warning(size_t i);

/* ---- Running jobs ---- */

/* Registers the handler for jobs with this name. The handler returns 0 for success; any other value fails the attempt. */
DTSS_API int dtss_app_handle(struct dtss_app *app, const char *name, int (*handler)(struct dtss_job *job, void *ctx),
			     void *ctx);

/*
 * Registers a handler that can wait without holding a thread; see dtss_durable(7). When a call returns DTSS_E_SUSPENDED, the
 * handler must return. It is later called again, and its steps, waits, submissions and messages then return what they did before.
 */
DTSS_API int dtss_app_handle_durable(struct dtss_app *app, const char *name,
				     int (*handler)(struct dtss_job *job, void *ctx), void *ctx);

/* Starts this many worker threads, which inherit the caller's signal mask. A process that only submits needs none. */
DTSS_API int dtss_app_start(struct dtss_app *app, int threads);

/* ---- Submitting jobs ---- */

/* Submits a job and returns once it is stored. Returns 0, or 1 if its key was already known. ret_id may be NULL. */
DTSS_API int dtss_app_submit(struct dtss_app *app, const char *name, const void *payload, size_t payload_len,
			     const struct dtss_job_options *options, dtss_task_id *ret_id);

/*
 * Submits up to 10,000 jobs in one transaction. ret_ids has room for count IDs, or is NULL.
 * To depend on jobs[i] of the same batch, use the ID DTSS_TASK_SIBLING + i.
 */
DTSS_API int dtss_app_submit_many(struct dtss_app *app, const struct dtss_job_request *jobs, size_t count,
				  dtss_task_id *ret_ids);

/* Submits a job at each time of a cron expression. The schedule is stored, and replaces any schedule of the same name. */
DTSS_API int dtss_app_schedule(struct dtss_app *app, const char *cron, const char *name, const void *payload,
			       size_t payload_len, const struct dtss_schedule_options *options);

/* Removes a schedule. The jobs that it has already submitted remain. */
DTSS_API int dtss_app_unschedule(struct dtss_app *app, const char *name);

/* Lists all schedules by name, and returns their number. The list is NULL if there is none. */
DTSS_API int dtss_app_schedules(struct dtss_app *app, struct dtss_schedule_info **ret_list);
/* Frees a list of schedules. NULL is allowed. */
DTSS_API void dtss_app_schedules_free(struct dtss_schedule_info *list);

/* ---- Inspecting and controlling jobs ---- */

/* After dtss_app_retry(), a job's ID stands for its newest retry except in dtss_app_get(), _stream() and _remove(). */

/*
 * Waits for a job to finish. Returns 0 if it succeeded, DTSS_E_FAILED if it finished in another state, and DTSS_E_AGAIN
 * after the timeout. In a handler, it returns DTSS_E_STATE if the wait would deadlock. A durable handler is suspended instead
 * of waiting.
 */
DTSS_API int dtss_app_wait(struct dtss_app *app, dtss_task_id id, int timeout_ms);

/* Waits until all of up to 10,000 jobs have finished. Returns DTSS_E_FAILED if one of them did not succeed. */
DTSS_API int dtss_app_wait_many(struct dtss_app *app, const dtss_task_id *ids, size_t count, int timeout_ms);

/* Waits until the store has no unfinished jobs. Returns DTSS_E_AGAIN after the timeout. */
DTSS_API int dtss_app_wait_all(struct dtss_app *app, int timeout_ms);

/* Like dtss_app_wait(), but also returns the job's result, followed by a NUL byte. Free it with free(). ret_len may be NULL. */
DTSS_API int dtss_app_result(struct dtss_app *app, dtss_task_id id, int timeout_ms, void **ret_result, size_t *ret_len);

/* Reads a job. Returns DTSS_E_NOT_FOUND if it does not exist. */
DTSS_API int dtss_app_get(struct dtss_app *app, dtss_task_id id, struct dtss_job_info **ret_info);

/* Lists jobs, newest first. Returns their number. The list is NULL if no job matches. */
DTSS_API int dtss_app_list(struct dtss_app *app, const struct dtss_job_filter *filter, struct dtss_job_info **ret_list);

/* Returns the enum dtss_reason for the state in a job's snapshot; see dtss_reasons(7). */
DTSS_API uint32_t dtss_job_info_reason(const struct dtss_job_info *info);
/* Returns the i-th stored warning of a job, or NULL. It is valid as long as the snapshot. */
DTSS_API const struct dtss_warning *dtss_job_info_warning(const struct dtss_job_info *info, size_t i);

/* Frees a job's snapshot and the rest of its list. NULL is allowed. */
DTSS_API void dtss_job_info_free(struct dtss_job_info *info);

/* Explains why a job is waiting or how it finished. Free the text with free(). */
DTSS_API int dtss_app_why(struct dtss_app *app, dtss_task_id id, char **ret_text);

/* Returns the log of a job's latest attempt, followed by a NUL byte. Free it with free(). ret_len may be NULL. */
DTSS_API int dtss_app_logs(struct dtss_app *app, dtss_task_id id, char **ret_text, size_t *ret_len);

/*
 * Waits until a job has emitted values after the cursor, which is NULL at first. Returns the number of events in the list, 0 if
 * the job has finished and no event is left, or DTSS_E_AGAIN after the timeout. One free() frees the whole list.
 */
DTSS_API int dtss_app_stream(struct dtss_app *app, dtss_task_id id, const char *cursor, int timeout_ms,
			     struct dtss_stream_event **ret_list);

/* Cancels a job, and the jobs that a durable job has started. dtss_job_stopping() tells a running handler. */
DTSS_API int dtss_app_cancel(struct dtss_app *app, dtss_task_id id);

/*
 * Sends a message of at most 64 KiB to an unfinished job, and returns once it is stored; see dtss_job_receive(). Returns 0, or 1
 * if the job already had a message with options.key.
 */
DTSS_API int dtss_app_send(struct dtss_app *app, dtss_task_id id, const char *name, const void *value, size_t value_len,
			   const struct dtss_send_options *options);

/* Runs a finished job again as a new job, together with the jobs that its failure skipped. ret_id may be NULL. */
DTSS_API int dtss_app_retry(struct dtss_app *app, dtss_task_id id, dtss_task_id *ret_id);

/*
 * Deletes a finished job with its payload, result and steps. Returns DTSS_E_STATE if it has not finished, and
 * DTSS_E_CONFLICT if another job still needs it.
 */
DTSS_API int dtss_app_remove(struct dtss_app *app, dtss_task_id id);

/* No job of a paused queue starts, even after a restart. Running jobs continue, and submissions are accepted. */
DTSS_API int dtss_app_pause(struct dtss_app *app, const char *queue);
DTSS_API int dtss_app_resume(struct dtss_app *app, const char *queue);

/* Counts the jobs of a queue. All counts of an unused queue are 0. */
DTSS_API int dtss_app_counts(struct dtss_app *app, const char *queue, struct dtss_job_counts *ret_counts);

/* ---- Event loops: these functions never wait for the disk or the network ---- */

/* Returns a descriptor that is readable while dtss_app_next_event() has an event. Do not read or close it. */
DTSS_API int dtss_app_fd(struct dtss_app *app);

/* Begins to submit a job. If this returns 0, exactly one DTSS_APP_SUBMITTED event follows. */
DTSS_API int dtss_app_submit_async(struct dtss_app *app, const char *name, const void *payload, size_t payload_len,
				   const struct dtss_job_options *options, void *user);

/* Begins to wait for a job, which may have finished already. If this returns 0, exactly one DTSS_APP_FINISHED event follows. */
DTSS_API int dtss_app_watch(struct dtss_app *app, dtss_task_id id, void *user);

/* Like dtss_app_watch(), but DTSS_APP_PROGRESS events precede the last event, up to four a second. */
DTSS_API int dtss_app_watch_progress(struct dtss_app *app, dtss_task_id id, void *user);

/* Returns the report in a DTSS_APP_PROGRESS event, or else zeros and "". Its message points into the event. */
DTSS_API struct dtss_progress dtss_app_event_progress(const struct dtss_app_event *event);

/* Begins to cancel a job. If this returns 0, exactly one DTSS_APP_CANCELLED event follows. */
DTSS_API int dtss_app_cancel_async(struct dtss_app *app, dtss_task_id id, void *user);

/* Returns 1 and the oldest unread event, or 0 if there is none. */
DTSS_API int dtss_app_next_event(struct dtss_app *app, struct dtss_app_event *ret_event);

/* ---- In a handler: the returned pointers are valid until it returns ---- */

/* Returns the payload, which is aligned for any type and followed by a NUL byte. ret_len may be NULL. */
DTSS_API const void *dtss_job_payload(const struct dtss_job *job, size_t *ret_len);

/*
 * Returns 1 and the result of the dependency options.after[i], followed by a NUL byte, or 0 if the job has no such
 * dependency. Free the result with free(). ret_len may be NULL. Unlike dtss_app_result(), this works while the app is closing.
 */
DTSS_API int dtss_job_input(struct dtss_job *job, size_t i, void **ret_result, size_t *ret_len);

/* Returns the job's ID. */
DTSS_API dtss_task_id dtss_job_id(const struct dtss_job *job);

/* Returns the name under which the job was submitted. */
DTSS_API const char *dtss_job_name(const struct dtss_job *job);

/* Returns 1 plus the number of earlier attempts that failed or were lost. Snoozes and clean stops do not count. */
DTSS_API uint32_t dtss_job_attempt(const struct dtss_job *job);

/* Returns the number of earlier attempts that used a retry, or an error. It may have to ask the scheduler. */
DTSS_API int dtss_job_failures(struct dtss_job *job);

/* Returns the attempt's fencing token, which is greater than that of any earlier attempt. */
DTSS_API uint64_t dtss_job_fence(const struct dtss_job *job);

/* Returns the time for which a schedule submitted the job, in RFC 3339 format, or "" if no schedule did. */
DTSS_API const char *dtss_job_scheduled(const struct dtss_job *job);

/* Returns the app that runs the job. */
DTSS_API struct dtss_app *dtss_job_app(const struct dtss_job *job);

/* Returns 0, or an enum dtss_job_stop if the handler should stop. A handler that has seen that cannot succeed. */
DTSS_API int dtss_job_stopping(struct dtss_job *job);

/* Sets the result, of at most 2 MiB. It is stored if the attempt succeeds. An invalid result fails the job. */
DTSS_API int dtss_job_set_result(struct dtss_job *job, const void *result, size_t result_len);

/* Reports progress without writing to the disk. total may be 0 if it is unknown, and message may be NULL. */
DTSS_API int dtss_job_progress(struct dtss_job *job, uint64_t done, uint64_t total, const char *message);

/* Adds a line to the job's log, in the format of printf(). It never waits, and text that cannot be stored is no error. */
DTSS_API int dtss_job_log(struct dtss_job *job, const char *format, ...) DTSS_PRINTF(2, 3);

/* Passes one JSON value of at most 64 KiB to the job's readers, without waiting; see dtss_app_stream(). */
DTSS_API int dtss_job_emit(struct dtss_job *job, const char *json, size_t json_len);

/*
 * Stores a warning with the attempt's outcome, such as DTSS_WARNING_IGNORED_FIELD; see dtss_warnings(7). detail names
 * the field or parameter, and may be NULL. The first detail of a reason counts. DTSS_E_FULL: the attempt has four other warnings.
 */
DTSS_API int dtss_job_warn(struct dtss_job *job, uint32_t reason, const char *detail);

/*
 * Returns 1 if an earlier attempt has recorded the step, and otherwise 0. With 1 it returns the step's value, followed by
 * a NUL byte. Free the value with free(). ret_value and ret_len may be NULL.
 * DTSS_E_STATE: this attempt has already recalled or recorded the step, so the job fails without further attempts.
 * DTSS_E_FENCED: the step has no record and must not start, because the job was cancelled, timed out or lost its lease.
 */
DTSS_API int dtss_job_recall(struct dtss_job *job, const char *step, void **ret_value, size_t *ret_len);

/* Stores a completed step with a value of at most 2 MiB, so that later attempts can skip the step. */
DTSS_API int dtss_job_record(struct dtss_job *job, const char *step, const void *value, size_t value_len);

/*
 * Calls the function unless the step has a record, and returns the step's value as dtss_job_recall() does. The function is
 * written like a handler, but dtss_job_set_result(), dtss_job_fail() and dtss_job_fatal() concern only the step.
 * DTSS_E_FAILED: its last try has failed. In a durable job, or with retries, later runs get the same error.
 */
DTSS_API int dtss_job_step(struct dtss_job *job, const char *name, int (*function)(struct dtss_job *job, void *ctx),
			   void *ctx, const struct dtss_step_options *options, void **ret_value, size_t *ret_len);

/* In a durable handler: returns 0 once this time has passed, and until then DTSS_E_SUSPENDED. name may be NULL. */
DTSS_API int dtss_job_sleep(struct dtss_job *job, uint64_t duration_ms, const char *name);

/*
 * In a durable handler: returns 0 and the job's next message with this name, followed by a NUL byte. Free it with free().
 * ret_value and ret_len may be NULL. Returns DTSS_E_AGAIN after the timeout, and until then DTSS_E_SUSPENDED.
 */
DTSS_API int dtss_job_receive(struct dtss_job *job, const char *name, int64_t timeout_ms, void **ret_value,
			      size_t *ret_len);

/* The next four functions decide the attempt's outcome. They return nonzero: write "return dtss_job_fail(job, ...);". */

/* Fails the attempt with this message. The job runs again if it has retries left. */
DTSS_API int dtss_job_fail(struct dtss_job *job, const char *message);

/* Fails the job with this message, without further attempts. */
DTSS_API int dtss_job_fatal(struct dtss_job *job, const char *message);

/* Like dtss_job_fail(), but the next attempt starts after delay_ms instead of the backoff. */
DTSS_API int dtss_job_retry_after(struct dtss_job *job, uint64_t delay_ms, const char *message);

/* Runs the job again after delay_ms. The attempt does not count as a failure. */
DTSS_API int dtss_job_snooze(struct dtss_job *job, uint64_t delay_ms);

/* ---- For wrappers ---- */

/*
 * Opens a location like dtss_app_open(), but returns only the connection, for the wire field of struct dtss_node_config.
 * Closing the connection stops the scheduler in this process, if there is one. The options tags, queues, stack_bytes,
 * failure_user and no_logs do not apply.
 */
DTSS_API int dtss_app_connect(struct dtss_wire **ret_wire, const char *location,
			      const struct dtss_app_options *options);

#ifdef __cplusplus
}
#endif
#endif
