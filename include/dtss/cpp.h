/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CPP_H
#define DTSS_CPP_H

#include <dtss/app.h>
#include <dtss/classify.h>
#include <dtss/node.h>
#include <dtss/tls.h>

/*
 * The functions of libdtss that <dtss.hpp> calls. They are not part of the API; use the C++ classes, which dtss_cpp(7)
 * describes. They are part of the ABI, because the header compiles the calls into programs. So a function keeps its meaning,
 * and a struct with a size field grows only at its end.
 *
 * Any thread may call any function. A function with a struct dtss_cpp_call returns 0, or a negative error that it describes in
 * that struct. No callback may let an exception escape.
 */

/* A node with a background thread and worker threads. In a forked child, the first call opens a connection for that child. */
struct dtss_cpp_node;

/* A task requires this tag if its payload has references to the results of other tasks; see dtss_results(7). */
#define DTSS_CPP_INPUTS_TAG "dtss:inputs"
#define DTSS_CPP_ERROR_MAX 1024

/* The callbacks and the error of one call. Each callback gets ctx, and may be NULL. */
struct dtss_cpp_call {
	size_t size;
	void *ctx;
	/* Receives a successful response, in any thread and with the node's lock. It may only read from node. */
	void (*on_answer)(void *ctx, const struct dtss_answer *answer, struct dtss_node *node);
	/* The next two run in the calling thread, without a lock. */
	void (*on_warning)(void *ctx, const struct dtss_warning *warning);
	void (*on_value)(void *ctx, const char *value, size_t len);
	/* The library sets the rest after an error. */
	uint64_t conflict; /* the task that has the idempotency key, or 0 */
	uint64_t reason;   /* enum dtss_reason */
	char message[DTSS_CPP_ERROR_MAX];
};

/* One call of a step. */
struct dtss_cpp_step {
	size_t size;
	const char *name;
	uint64_t retries;
	uint64_t backoff_ms; /* 0: the default */
	void *ctx;
	/*
	 * Tries the step in the calling thread, and sets the next five fields. Returns 0, DTSS_E_FAILED for a failure, or another
	 * error if something else has ended the try, such as a snooze.
	 */
	int (*run)(void *ctx, struct dtss_cpp_step *step);
	const char *value; /* It stays valid until the next try, or until the call returns. */
	size_t value_len;
	uint64_t is_fatal; /* 1: the failure permits no further try */
	/* After DTSS_E_FAILED from the library, these two describe the final error, which an earlier run may have recorded. */
	char error_type[DTSS_NAME_LEN_MAX + 1];
	char error_message[DTSS_CPP_ERROR_MAX];
};

/* The node borrows the strings of options and files, and their arrays, until dtss_private_cpp_close() returns 0. */
struct dtss_cpp_config {
	size_t size;
	const char *location;
	const struct dtss_app_options *options; /* without shared, stack_bytes and failure_user */
	const struct dtss_tls_config *files;
	uint64_t stop_wait_ms;
	/* Each of the rest is NULL unless the program links the library that has this function. */
	int (*tls_open)(struct dtss_wire **ret_wire, const char *path, const char *token,
			const struct dtss_tls_config *cfg, const struct dtss_mem *mem);
	int (*app_connect)(struct dtss_wire **ret_wire, const char *location, const struct dtss_app_options *options);
	const char *(*app_error)(void);
	uint32_t (*app_reason)(void);
};

/* An attempt whose handler is about to run. It belongs to the library, and is valid until dtss_private_cpp_finish(). */
struct dtss_cpp_attempt {
	size_t size;
	uint64_t task;
	uint64_t fence;
	uint64_t number;
	const struct dtss_task_spec *spec;
	const char *token;   /* "" if no tokens are in use */
	const char *payload; /* with the results of other tasks in place of the references */
	size_t payload_len;
	const char *const *inputs; /* those results, in the order of the payload */
	const size_t *input_lens;
	size_t input_count;
};

/* Worker threads to start. Each callback gets the context of one thread. */
struct dtss_cpp_workers {
	size_t size;
	void *const *contexts; /* one for each thread */
	size_t count;
	/* Runs the handler, and then calls dtss_private_cpp_finish(). */
	void (*run)(void *ctx, struct dtss_cpp_attempt *attempt);
	/* Returns 1 if there is a handler for this name. Any thread may call it. NULL: one function gets all tasks. */
	int (*has_handler)(void *ctx, const char *name);
	/* Frees the context, when its thread exits or could not be started. */
	void (*release)(void *ctx);
	uint64_t may_decline; /* 1: without has_handler, it is unknown which tasks the function accepts */
};

/* The non-blocking calls of an event loop, and the thread that makes them. */
struct dtss_cpp_events;

/* Turns what that thread has read into the program's events. */
struct dtss_cpp_event_maker {
	size_t size;
	struct dtss_cpp_call *call; /* The thread uses it for all its calls, until dtss_private_cpp_events_close(). */
	/*
	 * Returns a new event of an enum dtss_app_event_type, and never NULL. It gets the ctx of call, and error is the result of
	 * that call. has_task is 1 if the last task that on_answer has received belongs to the event.
	 */
	void *(*make)(void *ctx, uint32_t type, uint64_t task, int error, int has_task);
	void (*release)(void *event); /* frees one that was never read */
};

#ifdef __cplusplus
extern "C" {
#endif

/* ---- nodes ---- */

/* Takes ownership of the store and the transport in the options, even if it fails. */
DTSS_API int dtss_private_cpp_open(struct dtss_cpp_node **ret_node, const struct dtss_cpp_config *config,
				   struct dtss_cpp_call *call);
/*
 * Stops the node, waits for its handlers, and frees it. Returns DTSS_E_BUSY if threads may still use the node and all that it
 * has borrowed: in one of its handlers, which may be calling exit(), and in a forked child.
 */
DTSS_API int dtss_private_cpp_close(struct dtss_cpp_node *node);
/* Sends any request of dtss_node_request(3), and waits for the response. */
DTSS_API int dtss_private_cpp_ask(struct dtss_cpp_node *node, const struct dtss_request *request,
				  struct dtss_cpp_call *call);

/* ---- tasks ---- */

/* Submits a task, on behalf of the calling handler. If there are inputs, the payload must refer to exactly these sorted IDs. */
DTSS_API int dtss_private_cpp_submit(struct dtss_cpp_node *node, const struct dtss_task_spec *spec,
				     const uint64_t *inputs, size_t input_count, int detach, uint64_t *ret_id,
				     struct dtss_cpp_call *call);
/* Sends a message, on behalf of the calling handler. Returns 0, or 1 if its key was known. */
DTSS_API int dtss_private_cpp_send(struct dtss_cpp_node *node, const struct dtss_send *send,
				   struct dtss_cpp_call *call);
/* Returns 1 and the W3C trace context that a task inherits from the calling thread, or 0. The state may be "". */
DTSS_API int dtss_private_cpp_trace_context(const char **ret_parent, const char **ret_state);

/*
 * In the next six functions, a task that did not succeed stands for its newest retry. on_answer gets the response to each
 * request about those tasks, and the last one counts.
 */
DTSS_API int dtss_private_cpp_read(struct dtss_cpp_node *node, uint64_t task, struct dtss_cpp_call *call);
/*
 * Waits until the task has ended. DTSS_E_CLOSED: the node was stopped. DTSS_E_STATE: the wait would deadlock. A durable handler
 * gets no response: it gets the task's state as the result, and the task's error, if any, through on_value.
 */
DTSS_API int dtss_private_cpp_wait(struct dtss_cpp_node *node, uint64_t task, struct dtss_cpp_call *call);
/* Waits likewise for all tasks, and passes their results to on_value. DTSS_E_STATE also means that one did not succeed. */
DTSS_API int dtss_private_cpp_results(struct dtss_cpp_node *node, const uint64_t *tasks, size_t count,
				      struct dtss_cpp_call *call);
DTSS_API int dtss_private_cpp_cancel(struct dtss_cpp_node *node, uint64_t task, struct dtss_cpp_call *call);
DTSS_API int dtss_private_cpp_retry(struct dtss_cpp_node *node, uint64_t task, struct dtss_cpp_call *call);
/* Passes the log of the latest attempt to on_value. */
DTSS_API int dtss_private_cpp_logs(struct dtss_cpp_node *node, uint64_t task, struct dtss_cpp_call *call);

/* Like dtss_app_stream(), but returns 0 for any success. DTSS_E_CLOSED: the node was stopped. */
DTSS_API int dtss_private_cpp_stream(struct dtss_cpp_node *node, uint64_t task, const char *cursor, int64_t timeout_ms,
				     struct dtss_stream_event **ret_list, struct dtss_cpp_call *call);

/* ---- workers ---- */

/* Starts more threads, also after a stop. Takes ownership of the contexts. dtss_private_cpp_join() repeats an error. */
DTSS_API int dtss_private_cpp_work(struct dtss_cpp_node *node, const struct dtss_cpp_workers *workers,
				   struct dtss_cpp_call *call);
/* Starts no further attempt, and ends the waits for tasks that the node is not running. */
DTSS_API void dtss_private_cpp_stop(struct dtss_cpp_node *node);
/* Waits for a stop, the handlers and their outcomes. Returns the error that has stopped the worker, if there is one. */
DTSS_API int dtss_private_cpp_join(struct dtss_cpp_node *node, struct dtss_cpp_call *call);

/* ---- attempts ---- */

/* Returns 1 if the handler should return, and otherwise 0. */
DTSS_API int dtss_private_cpp_stopping(struct dtss_cpp_attempt *attempt);
/* Reports progress without waiting. A long message is cut off. */
DTSS_API int dtss_private_cpp_progress(struct dtss_cpp_attempt *attempt, uint64_t done, uint64_t total,
				       const char *message, struct dtss_cpp_call *call);
/* These two are like dtss_job_log() and dtss_job_emit(). */
DTSS_API void dtss_private_cpp_log(struct dtss_cpp_attempt *attempt, const char *text, size_t len);
DTSS_API int dtss_private_cpp_emit(struct dtss_cpp_attempt *attempt, const char *json, size_t len,
				   struct dtss_cpp_call *call);
/* Adds a warning to the outcome. Returns 0 or an error, as dtss_job_warn() does. */
DTSS_API int dtss_private_cpp_warn(struct dtss_cpp_attempt *attempt, uint32_t reason, const char *detail);
/* Passes the result of each dependency to on_value, in the order of the specification. */
DTSS_API int dtss_private_cpp_dependency_results(struct dtss_cpp_attempt *attempt, struct dtss_cpp_call *call);
/*
 * Runs a step unless it has a record, and passes its value to on_value. DTSS_E_FAILED: the step has failed. The name is relative
 * to the step that the calling thread is running.
 */
DTSS_API int dtss_private_cpp_step(struct dtss_cpp_attempt *attempt, struct dtss_cpp_step *step,
				   struct dtss_cpp_call *call);
/* Makes the handler durable. Its waits then return DTSS_E_SUSPENDED until they are over. */
DTSS_API void dtss_private_cpp_set_durable(struct dtss_cpp_attempt *attempt);
/* name may be NULL. */
DTSS_API int dtss_private_cpp_sleep(struct dtss_cpp_attempt *attempt, uint64_t ms, const char *name,
				    struct dtss_cpp_call *call);
/* Passes the message to on_value. A timeout_ms of -1 means no limit. DTSS_E_AGAIN: the timeout has passed. */
DTSS_API int dtss_private_cpp_receive(struct dtss_cpp_attempt *attempt, const char *name, int64_t timeout_ms,
				      struct dtss_cpp_call *call);
/*
 * Ends the attempt, and stores its outcome in the background. facts has the handler's decision, and is_interrupted if the
 * handler has failed with DTSS_E_CLOSED; the library adds what it has observed. result may be NULL. In a child that the handler
 * has forked, this function exits the process.
 */
DTSS_API void dtss_private_cpp_finish(struct dtss_cpp_attempt *attempt, const struct dtss_attempt_facts *facts,
				      const char *result, size_t result_len);

/* ---- event loops: only dtss_private_cpp_events_close() blocks ---- */

/* Returns a descriptor that is readable while there is an unread event, or an error. */
DTSS_API int dtss_private_cpp_events_open(struct dtss_cpp_events **ret_events,
					  const struct dtss_cpp_event_maker *maker);
/* Completes the cancellations, and frees everything else. */
DTSS_API void dtss_private_cpp_events_close(struct dtss_cpp_events *events);
/*
 * Cancels the task if type is DTSS_APP_CANCELLED, and watches it if type is DTSS_APP_PROGRESS. After a 0, exactly one last event
 * follows, which has DTSS_E_CLOSED if node is NULL. DTSS_E_FULL: DTSS_APP_PENDING_MAX calls are pending.
 */
DTSS_API int dtss_private_cpp_events_begin(struct dtss_cpp_events *events, struct dtss_cpp_node *node, uint32_t type,
					   uint64_t task);
/* Returns the oldest unread event, which the caller then owns, or NULL. */
DTSS_API void *dtss_private_cpp_events_next(struct dtss_cpp_events *events);

#ifdef __cplusplus
}
#endif
#endif
