/* SPDX-License-Identifier: MIT */
#ifndef DTSS_RUNTIME_CPP_IMPL_H
#define DTSS_RUNTIME_CPP_IMPL_H

#include <inttypes.h>
#include <signal.h>
#include <dtss/cpp.h>
#include "runtime/job.h"

/*
 * <dtss/cpp.h> on top of the hub: the rules and messages of dtss_cpp(7) that the other languages do not share.
 *
 * Locks are taken in this order: join_lock, offer_lock, the hub's lock, lock.
 */

struct cpp_thread {
	struct cpp_thread *next;
	struct dtss_cpp_node *node;
	pthread_t thread;
	struct dtss_cpp_workers workers; /* without the contexts */
	void *ctx;
	sigset_t handler_mask;
	/* The node's lock protects the rest. */
	int is_live;   /* 0: ctx has been released */
	uint64_t task; /* whose handler it runs, or 0 */
};

struct dtss_cpp_node {
	struct hub *hub;
	pid_t pid;
	atomic_uintptr_t child; /* in a forked child, the node that replaces this one; or 0 */
	/* These three open the store again. The location is NULL if the scheduler is in this process. */
	struct dtss_cpp_config config;
	struct dtss_app_options options;
	struct dtss_tls_config files;
	const char *tags[DTSS_WORKER_TAGS_MAX];
	size_t tag_count;
	char prefetch_tag[DTSS_TAG_LEN_MAX + 1];
	atomic_int stopped;   /* It changes under both offer_lock and lock. */
	atomic_uint stops;    /* the calls of dtss_private_cpp_stop() */
	atomic_int abandoned; /* 1: a handler has closed the node */
	atomic_int running;   /* handlers */
	pthread_mutex_t join_lock, offer_lock;
	pthread_mutex_t lock; /* protects the rest */
	pthread_cond_t has_stopped;
	struct cpp_thread *threads; /* that have not been joined, newest first */
	uint32_t working;           /* the live ones */
	int failure;                /* the error that has stopped the worker, or 0 */
};

struct cpp_attempt {
	struct dtss_cpp_attempt view; /* It must be the first member. */
	struct hub_job job;
	struct cpp_thread *thread;
	struct dtss_cpp_node *node;
	char *payload; /* if it had references; otherwise NULL */
	char **inputs;
	size_t *input_lens;
};

/* What the calling thread is doing. Each member may be NULL. */
struct cpp_scope {
	struct cpp_attempt *handler;  /* whose handler it runs */
	struct cpp_attempt *stepping; /* whose step it runs, which any thread may do */
	struct cpp_wait *wait;        /* its wait for a task */
};

/* A task, with the two further fields that messages need. */
struct cpp_task {
	struct hub_task task;
	int exit_code; /* of its last attempt */
	char name[DTSS_NAME_LEN_MAX + 1];
};

/* ---- scope.c ---- */

/* Returns the calling thread's scope, which is never NULL. */
const struct cpp_scope *cpp_scope_get(void);
/* Replaces it. The caller sets the previous one again before the new one goes away. */
void cpp_scope_set(const struct cpp_scope *scope);
/* Returns the attempt whose handler the calling thread runs, if its task is in the store of node; otherwise NULL. */
struct cpp_attempt *cpp_calling_attempt(const struct dtss_cpp_node *node);
/* Returns the job of that attempt, or NULL. */
struct hub_job *cpp_calling_job(const struct dtss_cpp_node *node);
/* Like cpp_calling_attempt(), but also in another thread that runs one of the attempt's steps. */
const struct cpp_attempt *cpp_submitting_attempt(const struct dtss_cpp_node *node);
/* Fails if the calling thread runs a durable handler outside a step, because it would repeat this request. */
int cpp_check_unrecorded(const char *what, struct dtss_cpp_call *call);
/* Like cpp_calling_attempt(), if node itself runs that attempt. */
struct cpp_attempt *cpp_own_attempt(const struct dtss_cpp_node *node);
/* For struct hub_limit, with a node as ctx: limits the requests that would delay a stop. */
uint64_t cpp_request_limit_ms(void *ctx);

/* ---- open.c ---- */

/* Returns the node of the calling process through *node, and opens it first in a forked child. */
int cpp_enter(struct dtss_cpp_node **node, struct dtss_cpp_call *call);
/* Returns rc. If it is an outage of its own store, a failure of the calling handler will use no retry. */
int cpp_leave(const struct dtss_cpp_node *node, int rc);
/* Opens another node on the same store, with this token. The node must have a location. */
int cpp_reopen(struct dtss_cpp_node **ret_node, const struct dtss_cpp_node *node, const char *token,
	       struct dtss_cpp_call *call);

/* ---- location.c ---- */

/* Checks the location, and fills in how the hub reaches it. Takes ownership of the store and the transport. */
int cpp_connect(struct dtss_cpp_node *node, const char *location, struct hub_config *ret_config,
		struct dtss_cpp_call *call);
/* Closes the store and the transport of the options, if they have any. */
void cpp_close_parts(const struct dtss_app_options *options);

/* ---- message.c: each function that returns an int describes an error in call, and returns that error ---- */

int cpp_fail(struct dtss_cpp_call *call, int error, const char *format, ...) __attribute__((format(printf, 3, 4)));
/* The message is the subject, unless that is "", and then the general text of the error. */
int cpp_fail_about(struct dtss_cpp_call *call, int error, const char *subject);
/* For the result of a function of the hub. It does nothing unless rc is an error. */
int cpp_fail_request(struct dtss_cpp_call *call, int rc);
/* For the result of a function of job.h. It does nothing unless rc is an error. */
int cpp_fail_problem(struct dtss_cpp_call *call, int rc, const struct hub_problem *problem);
/* The reverse: copies the call's error to the problem. */
int cpp_keep_problem(const struct dtss_cpp_call *call, int rc, struct hub_problem *problem);
void cpp_append(struct dtss_cpp_call *call, const char *format, ...) __attribute__((format(printf, 2, 3)));
void cpp_describe_refusal(struct dtss_cpp_call *call, const struct dtss_answer *answer, uint32_t reason);
/* Explains why a task has no result. It may read the task's failed dependency. */
int cpp_fail_unsuccessful(struct dtss_cpp_node *node, const struct cpp_task *end, struct dtss_cpp_call *call);

/* ---- task.c ---- */

/* Reads a task, and passes it to on_answer too. */
int cpp_get(struct dtss_cpp_node *node, uint64_t id, struct cpp_task *ret_task, struct dtss_cpp_call *call);
/* The same, but follows a task that did not succeed to its newest retry. */
int cpp_latest(struct dtss_cpp_node *node, uint64_t id, struct cpp_task *ret_task, struct dtss_cpp_call *call);
/* Passes the result of a task that has succeeded to on_value, without the names of time zones. */
int cpp_read_result(struct dtss_cpp_node *node, uint64_t id, struct dtss_cpp_call *call);
/* The same for any task that has ended. It fails with DTSS_E_STATE unless the task has succeeded. */
int cpp_result_of(struct dtss_cpp_node *node, const struct cpp_task *end, struct dtss_cpp_call *call);

/* ---- wait.c ---- */

/* Returns 1 if the node has been stopped during this wait for one of its tasks. It takes no lock. */
int cpp_wait_is_stopped(struct cpp_wait *wait, const struct dtss_cpp_node *node);

/* ---- worker.c ---- */

/* Returns 1 if the node runs the task's handler, or is storing its outcome. */
int cpp_is_running(struct dtss_cpp_node *node, uint64_t task);
/* For struct hub_handler_wait, with a node as ctx. */
int cpp_handles(void *ctx, const char *name);
/* Waits for the threads of a stopped node, and then up to stop_wait_ms for their outcomes. */
void cpp_join_threads(struct dtss_cpp_node *node);
/* Lets the threads start no further attempt, without ending anybody's wait. Waits up to stop_wait_ms for the outcomes. */
void cpp_abandon(struct dtss_cpp_node *node);

/* ---- attempt.c, input.c ---- */

/* Runs one attempt in the calling thread and reports its outcome. Takes ownership of work. */
void cpp_run(struct cpp_thread *thread, struct hub_work *work);
/*
 * Puts results in place of the payload's references. After an error, the handler must not run, and *ret_failure has the facts
 * for dtss_private_cpp_finish(). Their message is in ret_text.
 */
int cpp_inputs_load(struct cpp_attempt *attempt, struct dtss_attempt_facts *ret_failure,
		    struct dtss_cpp_call *ret_text);
void cpp_inputs_free(struct cpp_attempt *attempt);

#endif
