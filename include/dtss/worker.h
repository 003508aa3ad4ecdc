/* SPDX-License-Identifier: MIT */
#ifndef DTSS_WORKER_H
#define DTSS_WORKER_H

#include <stddef.h>
#include <stdint.h>
#include <dtss/limits.h>
#include <dtss/task.h>

/* X(enumerator, value, name) */
#define DTSS_WORKER_STATUS_MAP(X)                                                                                      \
	X(DTSS_WORKER_ONLINE, 1, "online")                                                                             \
	X(DTSS_WORKER_SUSPICIOUS, 2, "suspicious") /* silent for suspicious_ms: gets no new work */                    \
	X(DTSS_WORKER_OFFLINE, 3, "offline")       /* silent for offline_ms */

enum dtss_worker_status {
#define DTSS_WORKER_STATUS_ENUM(name, value, text) name = value,
	DTSS_WORKER_STATUS_MAP(DTSS_WORKER_STATUS_ENUM)
#undef DTSS_WORKER_STATUS_ENUM
		DTSS_WORKER_STATUSES = 4
};

enum dtss_worker_kind {
	DTSS_WORKER_AGENT = 1,    /* runs tasks; chosen by place too when it has an address */
	DTSS_WORKER_PLACEMENT = 2 /* known by /api/v1 alone: place may choose it, no task is ever leased to it */
};

/*
 * An agent has one tag for each protocol release that its program implements, from "dtss:2" on. A task requires the tag
 * of the newest feature that it uses, so it is never given to an agent that would ignore a part of it.
 */
#define DTSS_TAG_RELEASE "dtss:"
#define DTSS_TAG_RELEASE_2 "dtss:2"
#define DTSS_TAG_RELEASE_3 "dtss:3"
#define DTSS_TAG_RELEASE_4 "dtss:4" /* A task of more than DTSS_SPEC_SMALL_MAX bytes requires it. */
#define DTSS_TAG_ON "dtss:on:"      /* then its name, or that of its host: for tasks that belong to one */
#define DTSS_TAG_USER "dtss:user:"  /* then the name of a user as whom it runs tasks: a task with a user requires it */
#define DTSS_TAG_SECRETS "dtss:secrets" /* the worker resolves secrets; a task with secrets requires it */
#define DTSS_TAG_ENFORCE "dtss:enforce" /* the worker limits tasks to the memory and CPUs that they request */

#define DTSS_TAG_FILES "dtss:files"                 /* it transfers files, as tasks with uploads or artifacts require */
#define DTSS_TAG_PREFETCH "dtss:prefetch:"          /* then the number of tasks that it may hold beyond its slots */
#define DTSS_TAG_PREFETCH_AUTO "dtss:prefetch:auto" /* offers DTSS_PREFETCH_AUTO */
#define DTSS_TAG_SPARE_SLOT "dtss:spare-slot"       /* it starts one notification beyond its slots */
#define DTSS_TAG_LOCAL "dtss:local"                 /* see local_id_max in struct dtss_config */

/* Only the agent enforces this worker's time limits, so the limit of an assigned task can be changed. */
#define DTSS_TAG_TIMEOUTS "dtss:7:timeouts" /* It is hidden, because it starts like a release tag. */

/* The number of an earlier incarnation follows: the agent knows that all processes of that one have exited. */
#define DTSS_TAG_REPLACES "dtss:replaces:"

/* An agent has these tags only while its container engine works; see dtss_agent_containers(3). */
#define DTSS_TAG_CONTAINERS "dtss:containers"                /* a task with an image requires it */
#define DTSS_TAG_HOST_NETWORK "dtss:containers:host-network" /* a task with DTSS_NETWORK_HOST requires it */
#define DTSS_TAG_VOLUMES "dtss:containers:volumes"           /* a task with volumes requires it */

/*
 * A worker with one or more of these tags is given only tasks of the sorts that they name, so that agents and programs can
 * share a store. One without any is given all.
 */
#define DTSS_TAG_TAKES "dtss:takes:"
#define DTSS_TAG_TAKES_COMMANDS "dtss:takes:commands" /* tasks with argv or an image */
#define DTSS_TAG_TAKES_PAYLOADS "dtss:takes:payloads" /* tasks without */
#define DTSS_TAG_TAKES_TAGGED "dtss:takes:tagged"     /* tasks without argv that require at least one tag */

/*
 * A worker with queue tags is given only tasks of the queues that they name. A worker without any serves all queues.
 * A short name follows this prefix, and a long name takes several tags; see dtss_queue_tags_make(3).
 */
#define DTSS_TAG_QUEUE "dtss:queue:"

/* The tags point into text, so do not copy this structure. */
struct dtss_queue_tags {
	size_t count;
	const char *tags[DTSS_QUEUE_TAGS_MAX];
	char text[DTSS_QUEUE_TAGS_MAX][DTSS_TAG_LEN_MAX + 1];
};

/* One attempt that a worker has, in its heartbeat. */
struct dtss_held {
	dtss_task_id task;
	uint64_t fence;
	uint32_t attempt;
	uint32_t
		state; /* enum dtss_attempt_state: LEASED, RUNNING or STOPPING; ENDED: the report is not yet acknowledged */
};

enum dtss_heartbeat_flag {
	DTSS_HEARTBEAT_STOPPING = 1, /* the agent takes no more work */
	/* the worker would not use an extended lease, so it is granted none */
	DTSS_HEARTBEAT_NO_EXTENSION = 2,
	/* the assignments so far have reached the worker. Unlike fence_seen, this only measures its lag. */
	DTSS_HEARTBEAT_RECEIVED = 4
};
/* The upper 24 bits of the flags acknowledge a member list: they repeat dtss_message_answer.members_version. */
#define DTSS_HEARTBEAT_MEMBERS_SHIFT 8
#define DTSS_MEMBERS_VERSION_MAX 16777215

/* A worker announces itself, and lists the attempts whose leases it renews. Borrowed for the call. */
struct dtss_heartbeat {
	size_t size;
	const char *name;     /* not empty, at most DTSS_NAME_LEN_MAX */
	uint64_t incarnation; /* the greater wins; 0 for a placement worker */
	uint64_t number;      /* grows by one with each heartbeat of an incarnation; 0: not numbered */
	uint64_t epoch;       /* the highest that the worker has seen; 0: none */
	uint64_t fence_seen;  /* the highest fence that the worker had seen when it made this */
	uint32_t kind;        /* enum dtss_worker_kind */
	uint32_t flags;       /* enum dtss_heartbeat_flag */
	uint32_t max_tasks;   /* at most DTSS_WORKER_TASKS_MAX; 0: full */
	uint32_t used; /* of them in use by the worker's own count, listed attempts that have not ended included */
	const char *address; /* NULL: none */
	const char *const *tags;
	size_t tag_count;
	const struct dtss_resource *resources; /* what it has in all */
	size_t resource_count;
	const struct dtss_held *held;
	size_t held_count;
	int64_t sent_wall_ns; /* the worker's own clock; recorded as skew, never believed; 0: not told */
};

enum dtss_report_kind { DTSS_REPORT_STARTED = 1, DTSS_REPORT_ENDED = 2 };

/* What became of an attempt. Borrowed for the call. */
struct dtss_report {
	size_t size;
	dtss_task_id task;
	uint64_t fence;
	uint32_t attempt;
	uint32_t kind;               /* enum dtss_report_kind */
	struct dtss_outcome outcome; /* for ENDED */
};

/* A worker as the scheduler sees it. Valid until the next call on the handle that it came from. */
struct dtss_worker_view {
	const char *name;
	uint64_t number; /* durable, never used again */
	uint64_t incarnation;
	uint32_t kind;     /* enum dtss_worker_kind */
	uint32_t status;   /* enum dtss_worker_status */
	uint32_t draining; /* 1: an operator drains it: no new work, what runs may finish */
	uint32_t cordoned; /* 1: an operator keeps new work away */
	uint32_t stopping; /* 1: its agent is shutting down */
	uint32_t max_tasks;
	uint32_t used;
	uint32_t leased;         /* attempts that the engine counts on it, stopping ones included */
	const char *address;     /* NULL: none */
	const char *const *tags; /* sorted */
	size_t tag_count;
	const struct dtss_resource *resources;
	size_t resource_count;
	int64_t last_seen_ns; /* wall clock of the receipt; 0: not since the load */
	int64_t skew_ns;      /* its clock minus ours, at the last heartbeat that told */
};

/* Why a worker is out of service; all zero for a worker in service. */
struct dtss_worker_health {
	uint32_t pauses; /* how many times in a row the scheduler has paused it; 0: it is not paused */
	uint32_t reserved;
	int64_t trial_ns;   /* the wall clock time from which a paused worker may get a trial task */
	dtss_task_id task;  /* a task that failed on the paused worker and succeeded on another */
	const char *reason; /* the operator's reason for a drain or cordon; NULL: none */
};

/* The process in which a worker runs, as the worker has reported it; all zero if it has not. */
struct dtss_worker_process {
	const char *host;   /* the name of its machine or container: 1 to DTSS_NAME_LEN_MAX bytes */
	uint64_t pid;       /* its process ID on that host; 0: not reported */
	int64_t started_ns; /* when the worker started, by its own wall clock; 0: not reported */
};

/* The argument of DTSS_REQUEST_DESCRIBE_WORKER. The leader keeps it in memory only. */
struct dtss_worker_description {
	size_t size;
	const char *worker;   /* the name in its heartbeats */
	uint64_t incarnation; /* the incarnation in its heartbeats; the description ends with it */
	struct dtss_worker_process process;
};

#ifdef __cplusplus
extern "C" {
#endif

/* "online"; for a number that is no status "?". Static storage. */
DTSS_API const char *dtss_worker_status_name(uint32_t status);
/* Makes the tags that restrict a worker to these queues. DTSS_E_INVALID, DTSS_E_TOO_BIG. */
DTSS_API int dtss_queue_tags_make(struct dtss_queue_tags *ret_tags, const char *const *queues, size_t count);
/* Returns 1 if the tag restricts a worker's queues, else 0. */
DTSS_API int dtss_tag_is_queue(const char *tag);
/* Returns 1 and the next queue that the tags name, or 0. Start with *cursor 0. ret_queue has DTSS_NAME_LEN_MAX + 1 bytes. */
DTSS_API int dtss_tags_next_queue(const char *const *tags, size_t count, size_t *cursor, char *ret_queue);
/* Returns 1 if a worker with these tags may run tasks of the queue, else 0. */
DTSS_API int dtss_tags_serve(const char *const *tags, size_t count, const char *queue);

#ifdef __cplusplus
}
#endif
#endif
