/* SPDX-License-Identifier: MIT */
#ifndef DTSS_TASK_H
#define DTSS_TASK_H

#include <stddef.h>
#include <stdint.h>
#include <dtss/policy.h>

/* Given by the engine, from 1; 0 is no task. */
typedef struct dtss_task_id {
	uint64_t v;
} dtss_task_id;

/* X(enumerator, value, name). Terminal states are those from DTSS_TASK_SUCCEEDED on. */
#define DTSS_TASK_STATE_MAP(X)                                                                                         \
	X(DTSS_TASK_NEW, 0, "new")         /* not yet a task; never seen from outside */                               \
	X(DTSS_TASK_BLOCKED, 1, "blocked") /* a dependency is missing */                                               \
	X(DTSS_TASK_HELD, 2, "held")       /* somebody holds it */                                                     \
	X(DTSS_TASK_DELAYED, 3, "delayed") /* not before a time, or backing off */                                     \
	X(DTSS_TASK_READY, 4, "ready")     /* waits for a worker */                                                    \
	X(DTSS_TASK_LEASED, 5, "leased")   /* given to a worker, start not yet confirmed */                            \
	X(DTSS_TASK_RUNNING, 6, "running")                                                                             \
	X(DTSS_TASK_SUCCEEDED, 7, "succeeded")                                                                         \
	X(DTSS_TASK_FAILED, 8, "failed")                                                                               \
	X(DTSS_TASK_CANCELLED, 9, "cancelled")                                                                         \
	X(DTSS_TASK_SKIPPED, 10, "skipped")         /* a dependency can no longer hold */                              \
	X(DTSS_TASK_EXPIRED, 11, "expired")         /* the start deadline passed */                                    \
	X(DTSS_TASK_QUARANTINED, 12, "quarantined") /* it took too many workers down */

enum dtss_task_state {
#define DTSS_TASK_STATE_ENUM(name, value, text) name = value,
	DTSS_TASK_STATE_MAP(DTSS_TASK_STATE_ENUM)
#undef DTSS_TASK_STATE_ENUM
		DTSS_TASK_STATES = 13 /* how many there are */
};

struct dtss_pair {
	const char *name;
	const char *value;
};

struct dtss_resource {
	const char *name;
	uint64_t amount; /* 1 to DTSS_RESOURCE_AMOUNT_MAX, in whatever unit the name means */
};

/* What a task waits for in another one. What can no longer hold skips it. X(enumerator, value, name) */
#define DTSS_AFTER_WHEN_MAP(X)                                                                                         \
	X(DTSS_AFTER_OK, 0, "ok")           /* it succeeded */                                                         \
	X(DTSS_AFTER_ANY, 1, "any")         /* it ended, in whatever way */                                            \
	X(DTSS_AFTER_NOTOK, 2, "notok")     /* it failed, expired or was quarantined; or was cancelled while it ran */ \
	X(DTSS_AFTER_EXCEPT, 3, "except")   /* what it ran on failed it: see DTSS_OUTCOME_EXCEPT */                    \
	X(DTSS_AFTER_STARTED, 4, "started") /* it has begun to run */                                                  \
	X(DTSS_AFTER_EACH, 5, "each")       /* of an array, each index in that of the other one: it succeeded */

enum dtss_after_when {
#define DTSS_AFTER_WHEN_ENUM(name, value, text) name = value,
	DTSS_AFTER_WHEN_MAP(DTSS_AFTER_WHEN_ENUM)
#undef DTSS_AFTER_WHEN_ENUM
		DTSS_AFTER_WHENS = 6 /* how many there are */
};

/* What became of a task in a number: its final state, and these. */
enum dtss_outcome_flag {
	DTSS_OUTCOME_STATE = 15,  /* the bits of the state */
	DTSS_OUTCOME_RAN = 16,    /* it had begun to run */
	DTSS_OUTCOME_EXCEPT = 32, /* it ended as start_failed, lost_max or attempts, without an end of its own */
	DTSS_OUTCOME_BITS = 63
};

/* In place of an id in dtss_after: this number and the index of another specification of the same submit. */
#define DTSS_TASK_SIBLING UINT64_C(4611686018427387904)

struct dtss_after {
	dtss_task_id task;
	uint32_t outcome;  /* what became of a task that the engine no longer holds, as above: the node fills it in from
	                     the store; else 0 */
	uint32_t reserved; /* 0 */
};

#define DTSS_LABEL_GROUP "group" /* the label by which tasks belong together: its value is the name of their group */

enum dtss_spec_flag { DTSS_SPEC_HELD = 1 /* starts as held */ };

/*
 * What to run. Zero is the default everywhere, so { sizeof spec } is a valid beginning. Strings end with NUL, are
 * UTF-8 by convention and compared byte by byte. Everything is borrowed for the call.
 */
struct dtss_task_spec {
	size_t size;         /* sizeof(struct dtss_task_spec) */
	const char *name;    /* for people and for filters; NULL: "" */
	const char *queue;   /* NULL: "default" */
	const char *key;     /* the caller's own id, unique in the queue: makes submit idempotent; NULL: none */
	const void *payload; /* opaque bytes for programs that embed the library */
	size_t payload_len;
	const char *const *argv; /* for processes */
	size_t argc;
	const struct dtss_pair *env;
	size_t env_count;
	const char *cwd;         /* NULL: the worker's choice */
	const char *const *tags; /* a worker must have all of them */
	size_t tag_count;
	const struct dtss_resource *resources; /* a worker must have that much free of each */
	size_t resource_count;
	const struct dtss_after *after; /* for which it waits: until all succeeded, or see after_when */
	size_t after_count;
	const struct dtss_pair *labels;
	size_t label_count;
	int32_t priority;           /* higher first; among equals the lower id */
	uint32_t flags;             /* enum dtss_spec_flag */
	int64_t not_before_ns;      /* wall clock; 0: at once */
	uint64_t start_deadline_ms; /* from submit to first start; 0: none */
	uint64_t timeout_ms;        /* of one run; 0: none */
	struct dtss_retry retry;
	/* since release 2; an agent of release 1 is given no task that sets one of these */
	uint64_t output_max; /* bytes kept of each stream of an attempt, at most DTSS_LOG_STREAM_MAX; 0: that many */
	/* How a client was called, which it adds by itself: a key does not compare it. Older agents do without, but for
	 * input_min. */
	const char *here;    /* the caller's directory, to run in where the worker has the same one; NULL: none */
	uint64_t here_boot;  /* what that is known by until the machine starts again; 0: nothing */
	uint64_t here_host;  /* likewise, and after it */
	uint64_t one_output; /* 1: stderr goes with stdout, so that their order stays */
	uint64_t input;      /* the number of its standard input: see struct dtss_log_chunk; 0: it is empty */
	uint64_t input_min;  /* so many bytes of it there are at least */
	const char *user;    /* whose rights it has, at most DTSS_USER_LEN_MAX bytes: only agents that run tasks as that
	                        user are given it; NULL: the agent's choice */
	const char *awaits;  /* it is blocked until a signal of that name comes; NULL: it waits for none */
	uint64_t here_env;   /* the number of the caller's environment, which stays where he is; 0: none */
	const char *
		notify_run; /* a command for /bin/sh, which the node submits as a task when this one ends; NULL: none */
	uint64_t notify_on; /* only in these final states: a bit 1 << enum dtss_task_state each; that of failed stands
	                           for expired and quarantined, too. 0: all */
	const uint8_t *after_when; /* enum dtss_after_when of each of after; NULL: all are to succeed */
	uint64_t singleton;        /* 1: it is blocked until no older task of its name and queue is left */
	/* It is an array: the same once for each of these indices, "1-1000", "0-99:10" or "1,5,9-12", each a task of its own.
	 * The task itself never runs, and ends when they all have. NULL: none. */
	const char *array;
	uint64_t array_of;       /* of one of them, given by the engine: the array, and array is its index; else 0 */
	uint64_t max_active;     /* so many have begun and not ended at a time; 0: as many as there are workers for */
	uint64_t max_failed;     /* so many may fail, then no further one begins; 0: all */
	const char *after_group; /* it is blocked until that group has ended, however its tasks did; its own: until all
	                            others in it have, and then the group is closed. NULL: none */
};

#define DTSS_LABEL_ARRAY "dtss:array" /* each index of an array has this label: the array's id */
/* An array that took the place of an ended one, to count the retry of an index, has this label: that array's id. */
#define DTSS_LABEL_CONTINUES "dtss:continues"
/* The id of the task that is this index of an array: 42[7]. Its block of ids has one for each number up to its greatest. */
#define DTSS_ARRAY_TASK(array, index) ((array) + 1 + (index))

enum dtss_attempt_state {
	DTSS_ATTEMPT_LEASED = 1, /* granted, start not yet confirmed */
	DTSS_ATTEMPT_RUNNING = 2,
	DTSS_ATTEMPT_STOPPING =
		3, /* its task has ended without it; it keeps slot and fence until it is reported ended */
	DTSS_ATTEMPT_ENDED = 4
};

struct dtss_attempt_view {
	uint32_t attempt; /* from 1 */
	uint32_t state;   /* enum dtss_attempt_state */
	uint64_t fence;
	const char *worker;
	uint64_t incarnation;
	int64_t granted_ns; /* wall clock; 0: not yet */
	int64_t started_ns;
	int64_t ended_ns;
	struct dtss_outcome outcome; /* of an ended one */
};

/* A task as it stands. Valid until the next call on the handle that it came from. */
struct dtss_task_view {
	dtss_task_id id;
	dtss_task_id retry_of; /* 0: none */
	uint32_t state;        /* enum dtss_task_state */
	uint32_t cause;        /* enum dtss_cause: of a terminal state, or of the last attempt's end */
	uint32_t failed_count; /* attempts that counted against attempts_max */
	uint32_t lost_count;   /* attempts that counted against lost_max */
	uint32_t stopping;     /* 1 while an attempt of a cancelled task has not yet been reported ended */
	uint32_t reserved;
	int64_t created_ns; /* wall clock, as all here; 0: not yet */
	int64_t started_ns; /* first start */
	int64_t finished_ns;
	int64_t due_ns; /* while delayed: until about when */
	const struct dtss_task_spec *spec;
	const struct dtss_attempt_view *attempts;
	size_t attempt_count;
};

#ifdef __cplusplus
extern "C" {
#endif

/* "ready"; for a number that is no state "?". Static storage. */
DTSS_API const char *dtss_task_state_name(uint32_t state);
/* The state of that name, or -1. */
DTSS_API int dtss_task_state_parse(const char *name);
/* 1 when no edge leaves the state, else 0. */
DTSS_API int dtss_task_state_terminal(uint32_t state);
/* 1 when a task may go from one state to the other in one transition, else 0. From DTSS_TASK_NEW: how it may begin. */
DTSS_API int dtss_task_edge(uint32_t from, uint32_t to);

#ifdef __cplusplus
}
#endif
#endif
