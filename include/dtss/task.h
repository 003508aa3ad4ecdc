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

/* A rate limit: tasks with this key start at most count times in each period. */
struct dtss_rate {
	const char *key;
	uint64_t count;     /* 1 to DTSS_LIMIT_MAX */
	uint64_t period_ms; /* 1 to DTSS_DURATION_MS_MAX */
	uint64_t burst;     /* starts that may happen at once after an idle time, at most DTSS_LIMIT_MAX; 0: 1 */
};

/* What a task waits for in another one. What can no longer hold skips it. X(enumerator, value, name) */
#define DTSS_AFTER_WHEN_MAP(X)                                                                                         \
	X(DTSS_AFTER_OK, 0, "ok")           /* it succeeded */                                                         \
	X(DTSS_AFTER_ANY, 1, "any")         /* it ended, in whatever way */                                            \
	X(DTSS_AFTER_NOTOK, 2, "notok")     /* it failed, expired or was quarantined; or was cancelled while it ran */ \
	X(DTSS_AFTER_EXCEPT, 3, "except")   /* what it ran on failed it: see DTSS_OUTCOME_EXCEPT */                    \
	X(DTSS_AFTER_STARTED, 4, "started") /* it has begun to run */                                                  \
	X(DTSS_AFTER_EACH, 5, "each")       /* of an array, each index in that of the other one: it succeeded */       \
	X(DTSS_AFTER_JOIN, 6, "join")       /* It succeeded or was left out; one of these must succeed. */             \
	X(DTSS_AFTER_ELSE, 7, "else")       /* As notok, but its success leaves the dependent out. */                  \
	X(DTSS_AFTER_ITEMS, 8, "items")     /* As ok, and its result lists the items of the dependent array. */

enum dtss_after_when {
#define DTSS_AFTER_WHEN_ENUM(name, value, text) name = value,
	DTSS_AFTER_WHEN_MAP(DTSS_AFTER_WHEN_ENUM)
#undef DTSS_AFTER_WHEN_ENUM
		DTSS_AFTER_WHENS = 9 /* how many there are */
};

/* What became of a task in a number: its final state, and these. */
enum dtss_outcome_flag {
	DTSS_OUTCOME_STATE = 15,  /* the bits of the state */
	DTSS_OUTCOME_RAN = 16,    /* it had begun to run */
	DTSS_OUTCOME_EXCEPT = 32, /* it ended as start_failed, lost_max or attempts, without an end of its own */
	DTSS_OUTCOME_BITS = 63,
	DTSS_OUTCOME_HARMLESS = 64 /* It was left out, or its failure is allowed. */
};

/* In place of an id in dtss_after: this number and the index of another specification of the same submit. */
#define DTSS_TASK_SIBLING 4611686018427387904U

struct dtss_after {
	dtss_task_id task;
	uint32_t outcome;  /* what became of a task that the engine no longer holds, as above: the node fills it in from
	                     the store; else 0 */
	uint32_t reserved; /* 0 */
};

#define DTSS_LABEL_GROUP "group" /* the label by which tasks belong together: its value is the name of their group */
/* A task with this label relies on its submitted time limit, which cannot be changed. The value is the reason. */
#define DTSS_LABEL_FIXED_TIMEOUT "fixed_timeout"
/* A cancellation or a timeout gives a task with this label 30 seconds to stop. The value is the reason. */
#define DTSS_LABEL_LONG_GRACE "long_grace"

enum dtss_spec_flag {
	DTSS_SPEC_HELD = 1, /* starts as held */
	/* The key matches only while the task is unfinished, and only the name is compared. */
	DTSS_SPEC_UNIQUE = 2
};

/* A flag has no effect while its setting has another value. */
enum dtss_explicit_zero {
	DTSS_ZERO_RETRIES = 1, /* retry.attempts_max is 0 or 1. */
	DTSS_ZERO_PRIORITY = 2,
	DTSS_ZERO_TIMEOUT = 4,
	DTSS_ZERO_GPUS = 8 /* The task has no resource "gpu". */
};

/* Where a command runs that has the field here, and no cwd, image, tags, preferences or resources. */
enum dtss_affinity {
	DTSS_AFFINITY_DEFAULT = 0,   /* on any worker */
	DTSS_AFFINITY_HOST = 1,      /* on affinity_host, if an agent there can run it */
	DTSS_AFFINITY_DIRECTORY = 2, /* Likewise, but it is refused or fails if it cannot run in that directory. */
	DTSS_AFFINITY_ANYWHERE =
		3 /* on any worker. Any command gets DTSS_ANYWHERE_VARIABLE, for its own submissions. */
};
#define DTSS_ANYWHERE_VARIABLE "DTSS_ANYWHERE"

/* When the agent pulls the image of a container task. */
enum dtss_pull {
	DTSS_PULL_MISSING = 0, /* only if the container engine does not have the image */
	DTSS_PULL_ALWAYS = 1,  /* before every attempt */
	DTSS_PULL_NEVER = 2
};

/* The network of a container task. */
enum dtss_network {
	DTSS_NETWORK_DEFAULT = 0, /* the container engine's default, which is normally a bridge */
	DTSS_NETWORK_NONE = 1,
	DTSS_NETWORK_BRIDGE = 2,
	DTSS_NETWORK_HOST = 3 /* requires an agent with DTSS_TAG_HOST_NETWORK */
};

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
	/* A task that sets one of these requires a worker with DTSS_TAG_RELEASE_2. */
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
	uint64_t array_of;   /* of one of them, given by the engine: the array, and array is its index; else 0 */
	uint64_t max_active; /* so many have begun and not ended at a time; 0: as many as there are workers for */
	uint64_t max_failed; /* so many may fail, then no further one begins; 0: all */
	/* The task waits for this group, and is skipped unless the group succeeds; see dtss-group(1). A task that names its
	 * own group closes it. NULL: none */
	const char *after_group;

	/* 1: a failure handler, whose after_group must be its own group. It runs if a task of the group has failed, expired or
	 * been quarantined, and is skipped otherwise. It requires an agent with DTSS_TAG_RELEASE_3. */
	uint64_t on_failure;
	/* The task starts no earlier than this long after its submission. The scheduler stores it as not_before_ns, which
	 * must be 0 here; an idempotency key compares the delay. 0: none */
	uint64_t delay_ms;
	/* The name of the principal that submitted the task. The node sets it if the request has a principal. NULL: none */
	const char *owner;
	/* The names of secrets that the agent adds to the environment. They require an agent with DTSS_TAG_SECRETS. */
	const char *const *secrets;
	size_t secret_count; /* at most DTSS_SECRETS_MAX */
	/* The task runs in a container of this image, on an agent with DTSS_TAG_CONTAINERS. Without argv, the image's own command
	 * runs. NULL: no container, and the fields below must be 0. */
	const char *image;
	uint64_t pull;    /* enum dtss_pull */
	uint64_t network; /* enum dtss_network */
	/* Each is "SOURCE:TARGET", optionally followed by ":ro" or ":rw". Both paths are absolute and contain no colon. They
	 * require an agent with DTSS_TAG_VOLUMES. */
	const char *const *volumes;
	size_t volume_count; /* at most DTSS_VOLUMES_MAX */
	/* The program that replaces the image's ENTRYPOINT and CMD; argv are its arguments. "": argv runs directly. NULL: the
	 * image's ENTRYPOINT applies. At most DTSS_VOLUME_LEN_MAX bytes. */
	const char *entrypoint;
	/* Concurrency limits; see dtss_limits(7). At most `amount` attempts hold the key `name` at once. */
	const struct dtss_resource *concurrency;
	size_t concurrency_count;      /* at most DTSS_LIMIT_KEYS_MAX */
	const struct dtss_rate *rates; /* Each start is charged to all of them. */
	size_t rate_count;             /* at most DTSS_LIMIT_KEYS_MAX */
	/* The task replaces the waiting task that has the same debounce key, queue and owner. NULL: no debounce */
	const char *debounce;
	uint64_t debounce_ms; /* The task starts after this long without a replacement. Required with debounce. */
	uint64_t
		debounce_max_ms; /* the longest wait, from the first replaced task on; 0: DTSS_DEBOUNCE_MAX_FACTOR * debounce_ms */
	const char *fair_key; /* the tenant, for fair share inside the queue; see dtss_fairness(7). NULL: none */
	const char *const *prefer_tags; /* Workers with these tags are chosen first. */
	size_t prefer_tag_count;        /* at most DTSS_PREFERENCES_MAX */
	const char *const *avoid_tags;  /* Workers with these tags are chosen last. */
	size_t avoid_tag_count;         /* at most DTSS_PREFERENCES_MAX */
	/* Metadata for the handler, such as a W3C traceparent. An idempotency key does not compare it. */
	const struct dtss_pair *headers;
	size_t header_count; /* at most DTSS_HEADERS_MAX */
	/* See dtss_flow(7). A task that sets one of these requires a worker with DTSS_TAG_RELEASE_4. */
	const char *run_if;      /* A command for /bin/sh. Status 1 leaves the task out. NULL: none */
	const char *run_unless;  /* Likewise, but status 0 leaves it out. */
	uint64_t allow_failure;  /* 1: its dependents and its group treat a failure as a success. */
	uint64_t check_every_ms; /* A sensor: the command repeats at this interval until it succeeds. 0: no sensor */
	uint64_t give_up_ms;     /* A sensor or after_run fails after this long. 0: DTSS_GIVE_UP_MS_DEFAULT */
	/* The task waits for this schedule's run of the same day. Without a command or payload, it then succeeds. */
	const char *after_run;
	uint64_t after_run_same_time; /* 1: the run of the same scheduled time instead */
	int64_t after_run_offset_ms;  /* added to the task's own scheduled time before the comparison */
	/* See dtss_files(7). A task that sets one of these requires an agent with DTSS_TAG_FILES. */
	const char *uploads;          /* the ID of an upload, as dtssd returned it; NULL: none */
	const char *const *artifacts; /* patterns of the files to keep, relative to the task's directory */
	size_t artifact_count;        /* at most DTSS_ARTIFACTS_MAX */
	/* See dtss_warnings(7). */
	uint64_t
		strict; /* 1: a warning refuses the submission or fails the attempt. It requires the worker tag "dtss:5". */
	uint64_t allow; /* the warnings to omit, as a set of DTSS_WARNING_BIT() */
	/* The items of an array, one per line, from index 0; \n stands for a newline and \\ for a backslash. An index gets its
	 * item in DTSS_ITEM, and in place of {} in argv; {.} is the item without its extension. */
	const char *items;
	/* A task that sets one of these requires a worker with the tag "dtss:6". */
	/* The submitter's environment, for a task whose cwd is on a shared file system. env and the worker's own variables
	 * override it, and an idempotency key does not compare it. */
	const struct dtss_pair *shared_env;
	size_t shared_env_count; /* at most DTSS_ENV_MAX */
	uint64_t no_requeue;     /* 1: the task fails if an attempt that may have started is lost or released. */
	/* 1: the tokens of the task's attempts have all rights of the admin or operator who owns it. 0: at most a submitter's */
	uint64_t owner_rights;
	/* The settings whose 0 is a request, which no default of the queue replaces: a set of enum dtss_explicit_zero. */
	uint64_t explicit_zeros;
	/* The scheduler stores these two as a tag, cwd, preference or variable. An idempotency key does not compare them. */
	uint64_t affinity;         /* enum dtss_affinity */
	const char *affinity_host; /* the host name of the submitter's machine; NULL: unknown */
	/* 1: argv is "sh", "-c" and a script, which fails at its first failure, also in a pipe. An older agent runs it as it is. */
	uint64_t checked_shell;
	/* 1: the agent kills the command's background processes after a success, with a warning, instead of waiting for them. */
	uint64_t kills_background;
	/* Set by the scheduler on an attached job: the root and up to 15 more ancestors, as in "3,17,40". The parent
	 * is last, and each ID is that of the job's first try. NULL: none */
	const char *ancestors;
};

#define DTSS_ANCESTORS_MAX 16
#define DTSS_ANCESTORS_LEN_MAX 271 /* that many IDs of 16 digits, with commas */

/* The newest release that has added a field to a task. */
#define DTSS_SPEC_RELEASE 10

/* A task that was left out by a condition is skipped with this cause. */
#define DTSS_CAUSE_LEFT_OUT DTSS_CAUSE_RULE
#define DTSS_ITEMS_ARRAY "0-9999"     /* The array of a task with DTSS_AFTER_ITEMS: DTSS_ITEMS_MAX possible indices. */
#define DTSS_LABEL_FINAL "dtss:final" /* The indices of an array that waits for its own group have this label. */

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

/* How far a running attempt is. The scheduler keeps it in memory only. */
struct dtss_progress {
	uint64_t done;       /* at most total, unless that is 0 */
	uint64_t total;      /* 0: unknown */
	const char *message; /* at most DTSS_PROGRESS_MESSAGE_LEN_MAX bytes; NULL: "" */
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
