/* SPDX-License-Identifier: MIT */
#ifndef DTSS_DURABLE_H
#define DTSS_DURABLE_H

#include <stddef.h>
#include <stdint.h>
#include <dtss/task.h>

/*
 * Step records, waits and messages; see dtss_durable(7).
 *
 * A durable job waits by ending its run. The next run starts at the top of the handler, and replays the records of the
 * earlier ones. The scheduler decides each wait, and the worker records the verdict as a step.
 */

/* X(enumerator, value, name) */
#define DTSS_STEP_KIND_MAP(X)                                                                                          \
	X(DTSS_STEP_VALUE, 0, "value")           /* A step has returned value. */                                      \
	X(DTSS_STEP_ERROR, 1, "error")           /* A step has failed for good, with the message in value. */          \
	X(DTSS_STEP_WAIT, 2, "wait")             /* A wait has ended with verdict, and perhaps a message in value. */  \
	X(DTSS_STEP_CHILD, 3, "child")           /* The job has submitted children. */                                 \
	X(DTSS_STEP_FAILED_TRY, 4, "failed_try") /* Like an error, but the step is tried again. */                     \
	X(DTSS_STEP_SEND, 5, "send")             /* The job has sent a message. */

enum dtss_step_kind {
#define DTSS_STEP_KIND_ENUM(name, value, text) name = (value),
	DTSS_STEP_KIND_MAP(DTSS_STEP_KIND_ENUM)
#undef DTSS_STEP_KIND_ENUM
		DTSS_STEP_KINDS = 6 /* how many there are */
};

/* X(enumerator, value, name) */
#define DTSS_VERDICT_MAP(X)                                                                                            \
	X(DTSS_VERDICT_MESSAGE, 1, "message")       /* A message has arrived. */                                       \
	X(DTSS_VERDICT_JOBS_ENDED, 2, "jobs_ended") /* All awaited jobs have finished. */                              \
	X(DTSS_VERDICT_TIMED_OUT, 3, "timed_out")   /* The deadline has passed, which is how a sleep ends. */          \
	X(DTSS_VERDICT_SUSPEND, 4, "suspend")       /* The wait is pending. This verdict is never recorded. */

enum dtss_verdict {
	DTSS_VERDICT_NONE = 0,
#define DTSS_VERDICT_ENUM(name, value, text) name = (value),
	DTSS_VERDICT_MAP(DTSS_VERDICT_ENUM)
#undef DTSS_VERDICT_ENUM
		DTSS_VERDICTS = 5 /* how many there are */
};

/* What an assignment says about the steps of the task's earlier attempts. */
enum dtss_steps_history {
	DTSS_HISTORY_COPY = 0,      /* Read them. The attempt's own stream starts at offset 0, with a copy of them. */
	DTSS_HISTORY_NONE = 1,      /* There are none, so they need not be read. */
	DTSS_HISTORY_CONTINUED = 2, /* Read them, and append after them. The scheduler makes any copy that is needed. */
	/*
	 * Like CONTINUED, and the last run was suspended. Its log and values are stored, so this run writes none until it
	 * reaches a step or a wait that has no record.
	 */
	DTSS_HISTORY_RESUMED = 3
};

/* One record in a stream of steps. A field that its kind does not use is 0 or NULL. */
struct dtss_step_record {
	size_t size;
	const char *name; /* 1 to DTSS_NAME_LEN_MAX bytes, and unique in the job */
	uint32_t kind;    /* enum dtss_step_kind */
	uint32_t verdict; /* WAIT: enum dtss_verdict */
	const void *value;
	size_t value_len;         /* at most DTSS_JOB_STEP_LEN_MAX */
	const char *message_name; /* SEND, and a WAIT for a message, even one that has timed out */
	uint64_t message_number;  /* WAIT: that of the message that it has received */
	const char *error_type;   /* ERROR and FAILED_TRY: such as the name of an exception class; NULL: unknown */
	/* CHILD: the submitted jobs. SEND: the recipient, if its ID is known. Read them with dtss_step_record_job(). */
	const void *jobs; /* Each ID takes eight bytes, the lowest first. */
	size_t job_count; /* at most DTSS_SUBMIT_MANY_MAX */
};

/* DTSS_REQUEST_WAIT: checks a wait, and registers it if it is pending. Without a message name or jobs, it is a sleep. */
struct dtss_wait {
	size_t size;
	dtss_task_id task;
	uint64_t fence;           /* of the live attempt */
	const char *step;         /* the name under which the verdict will be recorded; it identifies the wait */
	const char *message_name; /* NULL: it waits for no message */
	uint64_t last_message;    /* the highest message_number in the job's records for that name; 0: none */
	const dtss_task_id *jobs; /* It waits until all of these, or their newest retries, have finished. */
	size_t job_count;         /* at most DTSS_SUBMIT_MANY_MAX; 0 if there is a message name */
	uint64_t has_timeout;     /* 0: there is no deadline, which a sleep must have */
	uint64_t timeout_ms;      /* from the first request for this step; at most DTSS_WAIT_MS_MAX */
};

struct dtss_wait_result {
	size_t size;
	uint32_t verdict; /* enum dtss_verdict */
	uint32_t reserved;
	uint64_t message_number; /* MESSAGE: it counts the job's messages from 1 */
	const void *value;       /* MESSAGE */
	size_t value_len;
	/* Wall clock: when the wait was over; 0: SUSPEND. Concurrent waits end in the order of this and message_number. */
	int64_t over_ns;
};

/* DTSS_REQUEST_SEND: adds a message to a job's mailbox. Set either task or task_key. */
struct dtss_send {
	size_t size;
	dtss_task_id task;    /* After a retry, an ID stands for the newest task in its place. */
	const char *task_key; /* the idempotency key of the recipient */
	const char *queue;    /* of task_key; NULL: "default" */
	const char *name;     /* 1 to DTSS_MESSAGE_NAME_LEN_MAX bytes */
	const void *value;
	size_t value_len; /* at most DTSS_MESSAGE_VALUE_LEN_MAX */
	const char *key;  /* A repetition with this key, of at most DTSS_NAME_LEN_MAX bytes, adds nothing. NULL: none */
	/* Wall clock: when it was written to an outbox, which then counts as the time of the send. 0: it is sent directly. */
	int64_t written_ns;
};

struct dtss_send_result {
	dtss_task_id task;  /* the recipient */
	uint64_t is_repeat; /* 1: the job had already got a message with this key */
};

struct dtss_pending_wait {
	const char *step;
	const char *message_name; /* NULL: it waits for no message */
	const dtss_task_id *jobs; /* the awaited jobs that have not finished */
	size_t job_count;
	int64_t since_ns;    /* wall clock */
	int64_t deadline_ns; /* wall clock; 0: none */
};

struct dtss_unread_message {
	uint64_t number;
	const char *name;
	int64_t sent_ns;   /* wall clock */
	const void *value; /* NULL if the caller may not read the task's payload */
	size_t value_len;
};

/* The response to DTSS_REQUEST_MAILBOX. Both lists start with the oldest entry. */
struct dtss_mailbox {
	size_t size;
	const struct dtss_pending_wait *waits;
	size_t wait_count;
	const struct dtss_unread_message *messages;
	size_t message_count;
};

/* DTSS_REQUEST_VALUES: reads the values that a job has emitted. The cursor is attempt and offset; both are 0 at first. */
struct dtss_values_read {
	size_t size;
	dtss_task_id task;
	uint64_t offset;
	uint32_t attempt;
	uint32_t wait_ms; /* how long to wait if there is nothing to report; at most DTSS_VALUES_WAIT_MS_MAX */
};

/* The values of one attempt. The cursor of a value is attempt, and offset plus the length of data up to its newline. */
struct dtss_values_page {
	size_t size;
	uint64_t offset; /* of data */
	uint32_t attempt;
	uint32_t has_restarted; /* 1: the attempt at the request's cursor has failed, and this one starts over */
	uint32_t has_ended;     /* 1: the task has finished, and no value follows data */
	uint32_t state;         /* enum dtss_task_state */
	const char *data;       /* whole lines, each with one JSON value */
	size_t len;
};

#ifdef __cplusplus
extern "C" {
#endif

/*
 * Returns the size of the record's encoding, and writes it if cap is large enough. A value of at most
 * DTSS_STEP_VALUE_LEN_MAX bytes is encoded as by dtss_step_encode(). The record must be within its limits.
 */
DTSS_API size_t dtss_step_record_encode(const struct dtss_step_record *record, void *buf, size_t cap);
/*
 * Decodes the first record in data, and returns its length in ret_used. Set ret_record->size first; its pointers then point
 * into data. DTSS_E_AGAIN: data ends inside the record. DTSS_E_CORRUPT, DTSS_E_VERSION.
 */
DTSS_API int dtss_step_record_decode(const void *data, size_t len, struct dtss_step_record *ret_record,
				     size_t *ret_used);
/* Returns the ID at this index, which must be below record->job_count. */
DTSS_API dtss_task_id dtss_step_record_job(const struct dtss_step_record *record, size_t index);

#ifdef __cplusplus
}
#endif
#endif
