/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_H
#define DTSS_NODE_H

#include <stddef.h>
#include <stdint.h>
#include <dtss/access.h>
#include <dtss/audit.h>
#include <dtss/cell.h>
#include <dtss/cell_map.h>
#include <dtss/durable.h>
#include <dtss/forecast.h>
#include <dtss/link.h>
#include <dtss/run.h>
#include <dtss/sched.h>
#include <dtss/schedule.h>
#include <dtss/share.h>
#include <dtss/token.h>
#include <dtss/trace.h>
#include <dtss/transport.h>
#include <dtss/usage.h>

/*
 * The driver: pumps an engine against a store, a transport and a clock, and is the only caller of their vtables. It
 * holds every answer until what it rests on is durable. It asks no clock itself: the time goes in with each call.
 *
 * Six functions are enough for a program that is scheduler and worker at once:
 *
 *      dtss_node_open    a store and a transport, or none: in memory, in process
 *      dtss_node_submit  returns when the task is durable
 *      dtss_node_take    an attempt to work on, for the worker in this process
 *      dtss_node_finish  returns when its end is durable
 *      dtss_node_step    keeps everything going; call it at least every few seconds
 *      dtss_node_close
 *
 * Servers use dtss_node_request() and dtss_node_answer() instead: many requests at once, answered as they become durable.
 */
struct dtss_node;

/* Zero is the default everywhere. */
struct dtss_node_config {
	size_t size;
	struct dtss_store *store;         /* NULL: memory. Owned by the node from here on, also on failure */
	struct dtss_transport *transport; /* NULL: none but the worker in this process. Owned likewise */
	const struct dtss_mem *mem;       /* NULL: dtss_mem_libc() */
	const struct dtss_config *sched;  /* NULL: all defaults */
	const char *holder;               /* who leads, for people; NULL: "node" */
	/* the worker in this process, for take; it exists from the first take on */
	const char *worker; /* its name; NULL: "local" */
	const char *const *tags;
	size_t tag_count;
	uint32_t slots; /* attempts taken and not finished at a time; 0: 1. A program that works on several at
	                              once says so; more would only wait here, away from other workers */
	uint32_t reserved;
	struct dtss_trace *trace; /* NULL: nothing is recorded. Owned likewise */
	uint64_t event_bytes;     /* of the past that the store keeps; 0: its default */
	/* What the file of a time zone holds, until the next call: asked when a schedule names one, and each hour. 0, or a
	 * negative error. NULL: there is UTC alone. */
	int (*zone)(void *ctx, const char *name, const void **ret_bytes, size_t *ret_len);
	void *zone_ctx;
	/* The store is shared with other programs: the file it is in, or "dtss://HOST:PORT". See dtss/link.h. The node leads no
	 * store then, but is linked to who does, and has neither store nor transport nor trace of its own */
	const char *path;
	const char *token;      /* for that address; NULL: that of DTSS_TOKEN; "": none */
	struct dtss_wire *wire; /* another way to whoever leads, in place of path. Owned likewise */
	char *message;          /* receives a sentence when path cannot be opened; NULL: it is not wanted */
	size_t message_cap;
	uint64_t
		lead_ms; /* the term of the leader lease; 0: DTSS_LEAD_MS_DEFAULT, or lease_ms if the store is not shared */
	const char *advertise; /* the URL at which clients and agents reach this scheduler; NULL: none */
	uint32_t release;      /* the protocol release that a link client announces, at least 8; 0: DTSS_RELEASE */
	uint32_t accounting;   /* 1: keep usage totals; 0: only if the store already has some */
	uint64_t paused;       /* 1: set DTSS_PAUSE_OPERATOR when the node begins to lead */
	uint32_t *reason;      /* Receives the enum dtss_reason with which a scheduler rejects the link; may be NULL */
	const char *own_agent; /* The name of an agent on this machine; see dtss_node_extend_leases(). NULL: none */
};

/* Why a leader assigns no task. The reasons are stored, so they outlast a restart or a failover. */
enum dtss_pause {
	DTSS_PAUSE_OPERATOR = 1, /* Schedules and retention are also paused, until dtss_node_resume(). */
	DTSS_PAUSE_RESTORE = 2   /* The store was restored, and the leader waits for its agents. */
};

#define DTSS_RESTORE_WAIT_MS_MAX 600000 /* of DTSS_PAUSE_RESTORE under one leader, or the longest extended lease */

/* An attempt taken: work on spec, then finish it. Valid until the next call on the node; keep task and fence. */
struct dtss_work {
	dtss_task_id task;
	uint64_t fence;
	uint32_t attempt;
	uint32_t stop; /* 0. 1: this is no new work: stop working on it and finish it with DTSS_CAUSE_CANCEL */
	const struct dtss_task_spec *spec;
};

/*
 * How long finished tasks are kept. One of the rules that match a task governs it: a later rule replaces an earlier one if it is
 * more specific, or keeps at least as much. The oldest tasks of a rule are removed while it has more than it allows, and each
 * task when it is too old. A task that matches no rule is kept.
 */
struct dtss_retention_rule {
	const char *queue;  /* NULL: any */
	uint32_t states;    /* bit set of 1 << enum dtss_task_state, of those that have ended; 0: all of them */
	uint32_t reserved;  /* 0 */
	uint64_t age_ms;    /* since it ended, by the wall clock; 0: any */
	uint64_t count_max; /* 0: any */
	uint64_t bytes_max; /* of records and output; 0: any */
};

struct dtss_retention {
	size_t size;
	const struct dtss_retention_rule *rules;
	size_t rule_count; /* at most DTSS_RETENTION_RULES_MAX */
	/* The record of a workflow run outlives its tasks. These limits apply only if there is a rule. */
	uint64_t run_age_ms;    /* since the run finished; 0: DTSS_RUN_AGE_MS_DEFAULT */
	uint64_t run_count_max; /* 0: DTSS_RUN_COUNT_DEFAULT */
};

enum dtss_node_state {
	DTSS_NODE_LOADING = 1,
	DTSS_NODE_STANDBY = 2, /* another node leads */
	DTSS_NODE_LEADING = 3,
	DTSS_NODE_RECOVERING =
		4,           /* a commit's outcome is unknown, or there was no space: it loads again, with backoff */
	DTSS_NODE_FAILED = 5 /* fsync failed, or damage: nothing more is accepted until the process starts again */
};

enum dtss_request_type {
	DTSS_REQUEST_SUBMIT = 1,    /* u.submit */
	DTSS_REQUEST_CANCEL = 2,    /* u.task */
	DTSS_REQUEST_RETRY = 3,     /* u.task */
	DTSS_REQUEST_HOLD = 4,      /* u.task */
	DTSS_REQUEST_RELEASE = 5,   /* u.task */
	DTSS_REQUEST_GET = 6,       /* u.task */
	DTSS_REQUEST_LIST = 7,      /* u.list */
	DTSS_REQUEST_EXPLAIN = 8,   /* u.task */
	DTSS_REQUEST_HEARTBEAT = 9, /* u.heartbeat: of a placement worker; agents use the transport */
	DTSS_REQUEST_PLACE = 10,    /* u.place */
	DTSS_REQUEST_DRAIN = 11,    /* u.worker */
	DTSS_REQUEST_CORDON = 12,   /* u.worker */
	DTSS_REQUEST_UNCORDON = 13, /* u.worker */
	DTSS_REQUEST_WORKERS = 14,  /* all, by name */
	DTSS_REQUEST_STATS = 15,
	DTSS_REQUEST_LOG_APPEND =
		16,                 /* u.log_append: refused with DTSS_E_FENCED unless the fence is live or stopping */
	DTSS_REQUEST_LOG_READ = 17, /* u.log_read */
	DTSS_REQUEST_EVENTS = 18,   /* u.events; DTSS_E_COMPACTED: the first of them is not kept any more */
	DTSS_REQUEST_FIND = 19,     /* u.find, answered as LIST is */
	DTSS_REQUEST_REMOVE = 20,   /* u.task: a finished one, with all its records and its output */
	DTSS_REQUEST_MANY = 21,     /* u.many: one of these verbs, on all tasks that a query finds */
	DTSS_REQUEST_ETA = 22,      /* u.task */
	DTSS_REQUEST_WHAT_IF = 23,  /* u.what_if; not over a link */
	DTSS_REQUEST_SCHEDULE = 24, /* u.schedule */
	DTSS_REQUEST_GROUP = 25,    /* u.group */
	DTSS_REQUEST_GROUPS = 26,   /* u.groups: as they came */
	DTSS_REQUEST_TOKEN = 27,    /* u.tokens; not over a link */
	DTSS_REQUEST_AUDIT = 28,    /* u.audit; not over a link */
	DTSS_REQUEST_QUEUES = 29,   /* u.queues: by name */
	DTSS_REQUEST_RECENT_GROUPS = 30, /* u.groups: the most recently active first; not over a link */
	DTSS_REQUEST_QUEUE_SET = 31,     /* u.queue_settings; the response is u.queue */
	DTSS_REQUEST_LIMITS = 32,        /* u.limit_query, which may be NULL; the response is u.limits */
	DTSS_REQUEST_LIMIT_SET = 33,     /* u.limit_settings; the response is u.limits, with the keys of that name */
	DTSS_REQUEST_WAIT_CHECK = 34,    /* u.wait_check: may a running attempt wait for a task? */
	DTSS_REQUEST_CELLS = 35,         /* u.cells */
	DTSS_REQUEST_RELAY = 36,    /* u.relay, for another cell's server; the response is u.log; not over a link */
	DTSS_REQUEST_FORGET = 37,   /* u.worker: declares it dead */
	DTSS_REQUEST_RUNS = 38,     /* u.runs */
	DTSS_REQUEST_USAGE = 39,    /* u.usage; not over a link */
	DTSS_REQUEST_CHECK = 40,    /* u.submit: validates one task without creating it */
	DTSS_REQUEST_PRIORITY = 41, /* u.priority */
	DTSS_REQUEST_PROMOTE = 42,  /* u.task: ends its delay or backoff */
	DTSS_REQUEST_TIMEOUT = 43,  /* u.timeout */
	DTSS_REQUEST_DESCRIBE_WORKER = 44, /* u.description */
	DTSS_REQUEST_WAIT = 45,            /* u.wait */
	DTSS_REQUEST_SEND = 46,            /* u.send */
	DTSS_REQUEST_MAILBOX = 47,         /* u.task; the response is u.mailbox */
	DTSS_REQUEST_VALUES = 48           /* u.values; the response is u.values */
};

enum dtss_many_flag {
	DTSS_MANY_COUNT = 1,       /* only how many those are */
	DTSS_MANY_KEEP_BARRIER = 2 /* the barrier of a cancel or hold outlasts the last page, until it expires */
};

/*
 * Answered after about a second, however many tasks there are. Then there may be more: ask again with what the answer says,
 * which may be said twice without harm.
 */
struct dtss_many {
	size_t size;
	uint32_t verb;  /* DTSS_REQUEST_CANCEL, RETRY, HOLD, RELEASE or REMOVE; PROMOTE or PRIORITY */
	uint32_t flags; /* enum dtss_many_flag */
	/* The oldest first; its limit is not used. Without states: those that the verb can change, and of RETRY those that
	 * ended badly by themselves. */
	const struct dtss_task_query *query;
	uint64_t below;   /* only ids below this one; 0: those of all tasks that there are */
	int32_t priority; /* the new one, for PRIORITY; otherwise 0 */
	uint32_t reserved;
};

struct dtss_many_done {
	size_t size;
	uint64_t found;
	uint64_t done;
	uint64_t left;    /* they had changed when their turn came */
	uint64_t after;   /* for the query */
	int64_t after_ns; /* likewise */
	uint64_t below;   /* as it was asked for */
	uint32_t more;    /* 1: there may be more */
	uint32_t reserved;
	uint64_t started; /* tasks that had started before a CANCEL, HOLD or PRIORITY reached them */
};

/* The tasks of a queue that are unfinished, or finished and still stored. */
struct dtss_queue_counts {
	const char *name;
	uint64_t tasks[DTSS_TASK_STATES];   /* by state; [0]: all of them */
	const struct dtss_queue_view *view; /* its settings and its load; never NULL */
};

/* Whether a retry skips the steps that its task has completed. By default it does, unless the task has succeeded. */
enum dtss_steps_choice { DTSS_STEPS_DEFAULT = 0, DTSS_STEPS_KEEP = 1, DTSS_STEPS_REPEAT = 2 };

/* How a retry differs from its task. A member that is 0 or NULL keeps the task's value. */
struct dtss_retry_change {
	size_t size;
	const void *payload; /* Only the task's owner or an admin may replace it. A unique key is then dropped. */
	size_t payload_len;
	const char *changed_names;             /* of the arguments that differ, for the audit log; at most 255 bytes */
	const struct dtss_resource *resources; /* They replace those of the same name. */
	size_t resource_count;
	uint64_t timeout_ms;
	uint32_t attempts_max;
	uint32_t steps; /* enum dtss_steps_choice */
};

/* The attempt that makes a submission. The scheduler refuses one that was cancelled, has timed out or was superseded. */
struct dtss_submitter {
	dtss_task_id task; /* a task of the store that gets the request; 0: the submission comes from no attempt */
	uint64_t fence;    /* the attempt's fencing token; 0 only if task is 0 */
	uint64_t detach;   /* 1: accept the submission after a cancellation or a timeout too; otherwise 0 */
	/* The step that will record this request. The scheduler then executes it once, whichever run repeats it. NULL: none */
	const char *step;
	/* 1: the attempt's handler is durable, so its submission is attached to it even without a step; otherwise 0 */
	uint64_t durable;
};

/* Borrowed for the call. */
struct dtss_request {
	size_t size;
	uint64_t token; /* comes back with the answer */
	uint32_t type;  /* enum dtss_request_type */
	uint32_t reserved;
	union {
		struct {
			const struct dtss_task_spec *specs;
			size_t count; /* 1 to DTSS_SUBMIT_MANY_MAX: all or nothing */
		} submit;
		dtss_task_id task;
		struct dtss_task_filter list;
		const struct dtss_task_query *find;
		const struct dtss_many *many;
		const struct dtss_what_if *what_if;
		const struct dtss_audit_query *audit;
		const struct dtss_heartbeat *heartbeat;
		const struct dtss_worker_description *description;
		struct {
			const char *const *tags;
			size_t tag_count;
		} place;
		const char *worker;
		struct {
			dtss_task_id task;
			struct dtss_log_chunk chunk;
		} log_append;
		struct {
			dtss_task_id task;
			uint32_t attempt;            /* 0: the last */
			struct dtss_log_chunk chunk; /* fence is filled in by the node */
		} log_read;
		struct {
			uint64_t after;
			uint32_t limit; /* 0: DTSS_EVENTS_MAX */
		} events;
		const struct dtss_schedule_request *schedule;
		const struct dtss_token_request *tokens;
		const struct dtss_cell_request *cells;
		const struct dtss_run_request *runs;
		const struct dtss_usage_query *usage;
		const struct dtss_wait *wait;
		const struct dtss_send *send;
		const struct dtss_values_read *values;
		const struct dtss_queue_settings *queue_settings;
		const struct dtss_limit_settings *limit_settings;
		const struct dtss_limit_query *limit_query;
		struct {
			dtss_task_id task;   /* the awaited task */
			dtss_task_id waiter; /* the running task */
			uint64_t fence;      /* of the waiter's attempt */
		} wait_check;
		struct {
			dtss_task_id task; /* a waiting task, or an unfinished array */
			int32_t value;
		} priority;
		struct {
			dtss_task_id task; /* an unfinished task or array */
			uint64_t ms;       /* the new time limit of each attempt: 1 to DTSS_DURATION_MS_MAX */
		} timeout;
		struct {
			const void *data;
			size_t len;
			uint32_t kind; /* 0 */
		} relay;
		struct {
			const char *name;
			uint32_t close; /* 1: from now on it ends as soon as nothing in it lives */
		} group;
		struct {
			const char *after; /* those behind it; NULL: from the first on */
			size_t limit;      /* 1 to DTSS_LIST_MAX */
		} groups, queues;
	} u;
	const char *actor; /* who asks, for the log of events: at most DTSS_ACTOR_LEN_MAX bytes; NULL: not told */
	/* Of a verb, such as SUBMIT or DRAIN: it is done once, however often it comes, and the answer is that of the first
	 * time. NULL: each time anew. */
	const struct dtss_once *once;
	/* The client whose rights apply; a request beyond them fails with DTSS_E_DENIED. NULL: no restriction. */
	const struct dtss_principal *principal;
	/* 1: EVENTS also looks up names, for dtss_node_answer_event(); not over a link. */
	uint64_t describe;
	/* See dtss_node_cells(3). */
	uint32_t cell_flags; /* enum dtss_cell_flag */
	uint32_t cell;       /* with DTSS_CELLS_ONE; otherwise 0 */
	const char *cursor;  /* the position of a list in every cell; "": its start; NULL: it is paged by after */
	/* For SUBMIT, SCHEDULE and RUNS; see struct dtss_workflow. NULL: none. */
	const struct dtss_workflow *workflow;
	/* For RETRY: the new task succeeds without running, for this reason, which may be "". NULL: it runs.
	 * For DRAIN and CORDON: the reason to show with the worker; "" removes it, and NULL keeps it. */
	const char *mark;
	/* For RETRY, and not over a link. It fails if the task has been retried before. NULL: nothing changes. */
	const struct dtss_retry_change *change;
	/* For SUBMIT and SEND; otherwise zero. */
	struct dtss_submitter submitter;
};

/* Valid until the next call on the node. With result < 0 only problem is filled in. */
struct dtss_answer {
	size_t size;
	uint64_t token;
	uint32_t type;
	int32_t result; /* 0 or DTSS_E_*. DTSS_E_UNKNOWN, DTSS_E_NOSPC, DTSS_E_IO, DTSS_E_NOT_LEADER: HTTP's 503 */
	struct dtss_problem problem;
	union {
		struct {
			const dtss_task_id *ids;
			const uint8_t *known; /* 1: the key was known, nothing new was made */
			size_t count;
			dtss_task_id conflict; /* with DTSS_E_CONFLICT: who has the key; 0: another of these */
		} submit;
		struct {
			uint32_t stopping;
		} cancel;
		dtss_task_id retry; /* the new task */
		const struct dtss_task_view *task;
		struct {
			const struct dtss_task_view *const *tasks;
			size_t count;
			uint64_t next;   /* 0: that was all */
			int64_t next_ns; /* FIND: goes with it */
		} list;
		const struct dtss_many_done *many;
		const struct dtss_eta *eta;
		const struct dtss_what_if_result *what_if;
		const struct dtss_audit_page *audit;
		const struct dtss_explanation *explanation;
		struct dtss_placement placement;
		struct {
			const struct dtss_worker_view *workers;
			size_t count;
			const struct dtss_worker_health *health;     /* of each worker; NULL: all zero */
			const struct dtss_worker_process *processes; /* likewise */
		} workers;
		const struct dtss_stats *stats;
		struct {
			uint64_t offset; /* append: the length stored; read: of data */
			const void *data;
			size_t len;
			uint32_t attempt;
			uint32_t ended; /* read: 1 when the attempt has ended, so that no more can come */
		} log;
		struct {
			const struct dtss_event *events; /* perhaps not yet all: go on after the last of them */
			const char *const *actors;       /* who caused each; NULL: the scheduler itself */
			size_t count;                    /* 0: there is none yet */
			uint64_t last;                   /* the newest event there is */
		} events;
		struct {
			const struct dtss_schedule_view *views; /* one, but for LIST */
			size_t count;                           /* of SIGNAL: that it runs; there are no views */
			uint32_t more;                          /* of LIST: there are others behind these; of SIGNAL:
			                                           how many tasks await it, at most 1,000 */
		} schedules;
		struct {
			const struct dtss_group *groups; /* of GROUP: one */
			size_t count;
			uint32_t more; /* of GROUPS: there are others behind these */
		} groups;
		struct {
			const struct dtss_token *const *tokens; /* of LIST: all, by name; else the one that changed */
			size_t count;
		} tokens;
		struct {
			const struct dtss_queue_counts *queues;
			size_t count;
			uint32_t more; /* 1: more queues follow these */
		} queues;
		const struct dtss_queue_view *queue;
		const struct dtss_cell_report *cells;
		const struct dtss_run_page *runs;
		const struct dtss_usage_report *usage;
		const struct dtss_wait_result *wait;
		struct dtss_send_result send;
		const struct dtss_mailbox *mailbox;
		const struct dtss_values_page *values;
		struct {
			const struct dtss_limit_view *const *views; /* sorted by key, then by owner */
			size_t count;
			uint32_t more; /* 1: more keys follow these */
		} limits;
		struct {
			const char *conflict; /* why the wait could deadlock; NULL: it cannot */
			uint32_t limited; /* 0: no limit applies to the attempt, so no other wait conflicts either */
		} wait_check;
	} u;
};

/* How far an array is. */
struct dtss_indices {
	uint64_t count; /* how many indices it has; 0: it is none */
	uint64_t begun; /* of them: each of these is a task */
	uint64_t succeeded;
	uint64_t failed; /* or expired, or quarantined */
	uint64_t cancelled;
	uint64_t skipped;
};

/* How retries and skips link a task to others, and an array to its indices. The caller fills in size. */
struct dtss_task_links {
	size_t size;
	dtss_task_id retried_by; /* the task that took its place; 0: none */
	dtss_task_id culprit;    /* of a skipped task: the first one because of whose end it was; 0: none */
	uint64_t known;          /* RETRY: 1 when it had been retried before, and u.retry is the newest in its place */
	struct dtss_indices indices;
	uint64_t snoozes;              /* how often the task has snoozed */
	struct dtss_progress progress; /* of its live attempt; message is NULL if there is no progress */
	uint64_t reason;               /* GET, LIST and FIND: an enum dtss_reason, or 0; see dtss_task_reason() */
	uint64_t
		warnings; /* likewise: the set of its own warnings and those of its indices; see dtss_task_warnings() */
};

/* Memory for dtss_node_authorize_heartbeat(). It needs no initialisation, and must not be moved while it is in use. */
struct dtss_heartbeat_room {
	const char *tags[DTSS_WORKER_TAGS_MAX];
	struct dtss_queue_tags queues;
	char expected[192];
};

struct dtss_node_info {
	size_t size;
	uint32_t state;      /* enum dtss_node_state */
	uint32_t durability; /* enum dtss_durability */
	int32_t error; /* the last store error, while RECOVERING or FAILED; DTSS_E_NOMEM while memory is refused */
	uint32_t reserved;
	uint64_t epoch;
	uint8_t identity[DTSS_IDENTITY_LEN];
	const char *store;   /* its name */
	uint32_t tracing;    /* 1: what happens is recorded */
	int32_t trace_error; /* why it is not; 0: nothing is wrong */
};

#ifdef __cplusplus
DTSS_CXX_BEGIN
#endif

/* cfg NULL: in memory. Loads the store and leads, if nobody else does. The errors of the store's load; DTSS_E_NOMEM;
 * DTSS_E_INVALID. On failure nothing is left open. */
DTSS_API int dtss_node_open(struct dtss_node **ret_node, const struct dtss_node_config *cfg, struct dtss_time now);
/* What is not durable is lost, and unanswered requests are unknown. NULL is fine. */
DTSS_API void dtss_node_close(struct dtss_node *node);
/* Processes messages, requests and timers, and commits their changes. It does not wait for input, but it blocks while a
 * synchronous store such as SQLite syncs the disk. Returns 0, or the error that made the node fail. */
DTSS_API int dtss_node_step(struct dtss_node *node, struct dtss_time now);
/* When to step next if nothing arrives before: 0 at once, DTSS_NEVER. */
DTSS_API uint64_t dtss_node_next_ns(const struct dtss_node *node);

/* Returns when the task is durable: 0, or 1 when the key was known. Errors of dtss_sched_submit(); DTSS_E_UNKNOWN when the
 * store has not answered within DTSS_NODE_WAIT_MS: repeat it with the same key. */
DTSS_API int dtss_node_submit(struct dtss_node *node, struct dtss_time now, const struct dtss_task_spec *spec,
			      dtss_task_id *ret_id);
/* Runs the schedules that have that signal and releases the tasks that await it. payload and key may be NULL. Returns 0 when
 * the signal is durable. DTSS_E_INVALID, DTSS_E_FULL, DTSS_E_REUSED; DTSS_E_UNKNOWN: repeat it with the same key. */
DTSS_API int dtss_node_signal(struct dtss_node *node, struct dtss_time now, const char *name, const char *payload,
			      const char *key);
/* Returns 1 and an attempt, or 0 if there is none now. Like dtss_node_step(), it can block on the disk. */
DTSS_API int dtss_node_take(struct dtss_node *node, struct dtss_time now, struct dtss_work *ret_work);
/* For whoever works on it, as often as he likes: 1 when he should stop and finish it with DTSS_CAUSE_CANCEL, or 0, as of the
 * last step. Unlike take it hands out nothing. DTSS_E_NOT_FOUND: no such attempt was taken here, or it was finished. */
DTSS_API int dtss_node_stopping(const struct dtss_node *node, uint64_t fence);
/* Call this when the work has finished, before you store its result. Waiting for the scheduler then does not count against
 * the task's timeout, and a lost lease does not turn a success into an interruption. */
DTSS_API void dtss_node_work_done(struct dtss_node *node, uint64_t fence);
/* The token with which a taken attempt acts for its task's owner, valid until the next call on the node; or NULL. */
DTSS_API const char *dtss_node_work_token(const struct dtss_node *node, uint64_t fence);
/* Returns 1 if another worker would get the task if this taken attempt were declined, and otherwise 0. */
DTSS_API int dtss_node_work_has_alternative(const struct dtss_node *node, uint64_t fence);
/* Returns the enum dtss_steps_history of the attempt's assignment. */
DTSS_API uint32_t dtss_node_work_history(const struct dtss_node *node, uint64_t fence);
/* Before it is finished with success: what it leaves for others, at most DTSS_RESULT_LEN_MAX bytes. Returns when that is
 * durable. The first one counts: DTSS_E_STATE: there is one. DTSS_E_TOO_BIG; else as finish, and it may be called again. */
DTSS_API int dtss_node_result(struct dtss_node *node, struct dtss_time now, uint64_t fence, const void *data,
			      size_t len);
/* A step of that name: 1 when this attempt, one before it or a task in whose place it is has done it, and what it came to,
 * valid until the next call on the node. 0: it is to be done, and then recorded. Errors as of finish. */
DTSS_API int dtss_node_recall(struct dtss_node *node, struct dtss_time now, uint64_t fence, const char *name,
			      const void **ret_value, size_t *ret_len);
/* It is done. Returns when that is durable. DTSS_E_STATE: it was recorded before; DTSS_E_TOO_BIG: the value, or all steps
 * together are longer than they may be; DTSS_E_INVALID: the name; else as finish, and it may be called again. */
DTSS_API int dtss_node_record(struct dtss_node *node, struct dtss_time now, uint64_t fence, const char *name,
			      const void *value, size_t len);
/* Reports how far a taken attempt is. It never waits and causes no commit. DTSS_E_INVALID, DTSS_E_TOO_BIG, DTSS_E_NOT_FOUND,
 * DTSS_E_NOMEM. */
DTSS_API int dtss_node_progress(struct dtss_node *node, struct dtss_time now, uint64_t fence,
				const struct dtss_progress *progress);
/* outcome NULL: exit code 0, success. Returns when it is durable. DTSS_E_FENCED: refused, somebody else has the task;
 * DTSS_E_NOT_FOUND: no such attempt was taken here; DTSS_E_UNKNOWN as for submit: finish it again. */
DTSS_API int dtss_node_finish(struct dtss_node *node, struct dtss_time now, uint64_t fence,
			      const struct dtss_outcome *outcome);
/* As finish, but it never waits. DTSS_E_AGAIN: that is on its way; step, and ask again until it says something else. */
DTSS_API int dtss_node_end(struct dtss_node *node, struct dtss_time now, uint64_t fence,
			   const struct dtss_outcome *outcome);
/* Another number than cfg.slots, from now on; 0: it is given nothing. What was taken is not touched. DTSS_E_TOO_BIG. */
DTSS_API int dtss_node_slots(struct dtss_node *node, struct dtss_time now, uint32_t slots);
/*
 * Tells the scheduler that this worker stops its attempts within stop_ms, so that no leader waits for them for more
 * than another lease. The worker enforces that: from then on, only heartbeats renew its leases. A later call can only shorten
 * the time. Returns 0, DTSS_E_FORKED, or DTSS_E_TOO_BIG for more than a year.
 */
DTSS_API int dtss_node_stop_by(struct dtss_node *node, struct dtss_time now, uint64_t stop_ms);
/* A worker has this tag while all its handlers wait for other tasks, so that workers can detect a deadlock. */
#define DTSS_TAG_STUCK "dtss:app:stuck"
/* Adds that tag to the worker in this process, or removes it. DTSS_E_FULL: it has too many tags; DTSS_E_NOMEM. */
DTSS_API int dtss_node_stuck(struct dtss_node *node, struct dtss_time now, int is_stuck);

/* 0: there will be exactly one answer. DTSS_E_FULL, DTSS_E_NOMEM, DTSS_E_INVALID: not begun. */
DTSS_API int dtss_node_request(struct dtss_node *node, struct dtss_time now, const struct dtss_request *request);
/* 1 and an answer, or 0. */
DTSS_API int dtss_node_answer(struct dtss_node *node, struct dtss_answer *ret_answer);
/* The task ids[i] of the SUBMIT that was answered last, as it is stored; valid until the next call on the node. NULL: it has
 * changed since, which is not stored yet, or it is history: DTSS_REQUEST_GET waits for it. */
DTSS_API const struct dtss_task_view *dtss_node_answer_task(struct dtss_node *node, size_t i);
/* The links of the i-th task of the answer that was handed out last, to SUBMIT, GET, LIST, FIND, EXPLAIN or RETRY. 0, or
 * DTSS_E_NOT_FOUND: it has no such task. */
DTSS_API int dtss_node_answer_links(struct dtss_node *node, size_t i, struct dtss_task_links *ret_links);
/* The names for the i-th event of the last response; valid as long as that response. NULL: there is no such event, or the
 * request did not set describe. */
DTSS_API const struct dtss_event_info *dtss_node_answer_event(struct dtss_node *node, size_t i);
/* For a transport, before it hands a heartbeat to the node. Returns 0, and may add the principal's queues to the message, which
 * then points into room. DTSS_E_DENIED, DTSS_E_TOO_BIG: see ret_problem. DTSS_E_NOT_LEADER, DTSS_E_INVALID, DTSS_E_NOMEM. */
DTSS_API int dtss_node_authorize_heartbeat(struct dtss_node *node, const struct dtss_principal *principal,
					   struct dtss_message *message, struct dtss_heartbeat_room *room,
					   struct dtss_problem *ret_problem);
/* 1 and a durable change, or 0. A program that never asks misses nothing: they are dropped at each step. */
DTSS_API int dtss_node_event(struct dtss_node *node, struct dtss_event *ret_event);
/* Returns 1 and a task that has finished since you read it, or 0. The ID 0 means: read all your tasks again.
 * DTSS_E_STATE: this client uses dtss_node_event(). */
DTSS_API int dtss_node_completion(struct dtss_node *node, dtss_task_id *ret_task);
DTSS_API void dtss_node_info(const struct dtss_node *node, struct dtss_node_info *ret_info);
/* The members and settings of a shared store, as last read; valid until the next call on the node. The node's own entry is
 * current. DTSS_E_UNSUPPORTED: the store is not shared. DTSS_E_AGAIN: they have not been read yet. */
DTSS_API int dtss_node_cluster(struct dtss_node *node, struct dtss_cluster *ret_cluster,
			       const struct dtss_member **ret_self);
/* How far a member's wall clock is ahead of those of most other members; negative: behind. Returns 1, or 0 if that is unknown.
 * A member that is off by more than DTSS_CLOCK_SKEW_S_MAX lets the others lead. */
#define DTSS_CLOCK_SKEW_S_MAX 5
DTSS_API int dtss_cluster_skew(const struct dtss_cluster *cluster, const struct dtss_member *member,
			       int64_t *ret_seconds);
/* Change settings of a shared store. They are copied, and sent until the store has them. DTSS_E_UNSUPPORTED, DTSS_E_INVALID,
 * DTSS_E_TOO_BIG, DTSS_E_NOMEM. */
DTSS_API int dtss_node_settings(struct dtss_node *node, const struct dtss_setting *settings, size_t count);
/* Replace the engine's configuration. If it differs, the node loads the store again. DTSS_E_INVALID;
 * DTSS_E_UNSUPPORTED: the node is a client of another. */
DTSS_API int dtss_node_reconfigure(struct dtss_node *node, struct dtss_time now, const struct dtss_config *sched);
/* The engine, for queries that need not be durable, as in tests; NULL unless it leads. */
DTSS_API struct dtss_sched *dtss_node_sched(struct dtss_node *node);
/* How long it stood still in all, by what it was called too late: its process was stopped, its machine suspended, or a disk
 * held it up. No lease and no silence counts that time. For people: when it grows, say so in a log. */
DTSS_API uint64_t dtss_node_stood_ns(const struct dtss_node *node);
/* It goes in good order: from here on it begins nothing and gives nothing away, and if it leads it tells each agent that
 * whoever leads next leaves it what it has for away_ms. 1: some agent that has work was not told yet; step and call it again,
 * for as long as there is time. 0: all know; close it. DTSS_E_TOO_BIG, DTSS_E_NOMEM: nothing has changed. */
DTSS_API int dtss_node_leave(struct dtss_node *node, struct dtss_time now, uint64_t away_ms);
/*
 * From now on, this node grants extended leases while it leads, so that an attempt outlives a silence of away_ms.
 * An attempt gets one once it has run for long_job_ms, unless that is 0, and at its start if its task has no_requeue.
 * Unless the store is shared, an attempt of dtss_node_config.own_agent gets one after five seconds.
 * With away_ms 0, which is the default, it grants none. Earlier grants stay. Returns 0, or DTSS_E_TOO_BIG for more than a year.
 */
DTSS_API int dtss_node_extend_leases(struct dtss_node *node, uint64_t long_job_ms, uint64_t away_ms);
/* From now on; until then, and with NULL, everything is kept. It is copied. DTSS_E_INVALID, DTSS_E_TOO_BIG, DTSS_E_NOMEM:
 * what was said before stays. */
DTSS_API int dtss_node_retention(struct dtss_node *node, const struct dtss_retention *retention);
/* Returns 1 once the node has received a submission or a worker's heartbeat. Reads and schedules do not count. */
DTSS_API int dtss_node_has_activity(const struct dtss_node *node);
/*
 * For a server that reads outboxes: the node has been given every row that was committed before the monotonic time read_ns.
 * DTSS_NEVER, the default: there are no outboxes. A send to an unknown key, and the timeout of a wait for a message, await this.
 */
DTSS_API void dtss_node_outboxes_read(struct dtss_node *node, struct dtss_time now, uint64_t read_ns);
#define DTSS_OUTBOX_WAIT_MS 5000     /* One request waits at most this long for the outboxes. */
#define DTSS_OUTBOX_LAG_MS_MAX 60000 /* No request waits once read_ns has not changed for this long. */
/* Refuses new tasks while dtss_node_tasks_bytes() is at least bytes_max. 0, the default, removes the limit.
 * DTSS_E_UNSUPPORTED: the node is a client of another. */
DTSS_API int dtss_node_limit_tasks_bytes(struct dtss_node *node, uint64_t bytes_max);
/* Returns about how much memory the unfinished tasks take, or 0 unless the node leads. */
DTSS_API uint64_t dtss_node_tasks_bytes(const struct dtss_node *node);
/* For a server that stores files. NULL lets the node accept tasks with uploads or artifacts. Any other text, which is copied,
 * says what is expected first. DTSS_E_UNSUPPORTED: the node is a client of another. */
DTSS_API int dtss_node_files(struct dtss_node *node, const char *expected);
/* Returns 1 if the member has no file storage although another one of its cluster has, else 0. member is one from
 * the last dtss_node_cluster(), or NULL for this node. Such a member leads only while no other can. */
DTSS_API int dtss_node_lacks_files(const struct dtss_node *node, const struct dtss_member *member);
/* Returns why the node has failed, if its error code does not explain that. Otherwise NULL. Static storage. */
DTSS_API const char *dtss_node_failure(const struct dtss_node *node);
/* Returns the newest release whose data the node's cluster may store, or 0 unless the node leads a cluster. */
DTSS_API uint32_t dtss_node_cluster_release(const struct dtss_node *node);
/* Returns a set of enum dtss_pause. It is 0 for a client, and while the store is not loaded. */
DTSS_API uint32_t dtss_node_paused(const struct dtss_node *node);
/* Ends DTSS_PAUSE_OPERATOR. Returns 0 if that is durable, and 1 if you must step and call it again.
 * DTSS_E_NOT_LEADER, DTSS_E_NOSPC, DTSS_E_NOMEM; DTSS_E_UNSUPPORTED: the node is a client of another. */
DTSS_API int dtss_node_resume(struct dtss_node *node, struct dtss_time now);
/* Returns how many scheduled times and signals this node has skipped for that enum dtss_slot. */
DTSS_API uint64_t dtss_node_skipped(const struct dtss_node *node, uint32_t reason);
/* Returns the latest time among the schedules whose last skip had that reason, or 0. Only a leader knows it. */
DTSS_API int64_t dtss_node_last_skip(const struct dtss_node *node, uint32_t reason);
/* For a log: returns 1 and a warning, once for each schedule that has begun to skip or is overdue, and for
 * undelivered notifications, and then 0. */
DTSS_API int dtss_node_skipping(struct dtss_node *node, struct dtss_warning *ret_warning);
/* Returns the number of overdue schedules, which is 0 unless the node leads. */
DTSS_API uint64_t dtss_node_overdue(const struct dtss_node *node);
/* Copies the notification command for schedules that have none; NULL or "" removes it. DTSS_E_TOO_BIG;
 * DTSS_E_UNSUPPORTED: the node is a client of another. */
DTSS_API int dtss_node_notify_default(struct dtss_node *node, const char *command);
#define DTSS_NOTIFY_DEFAULT_LEN_MAX 2047
/* Iterates over the usage, by owner and queue, of the attempts that have ended under this leader. Pass NULL for the
 * first row. Returns NULL after the last. A row is valid until any other call on the node. */
DTSS_API const struct dtss_usage *dtss_node_usage(const struct dtss_node *node, const struct dtss_usage *previous);
/* Starts the audit trail, or changes its configuration; NULL: the defaults. DTSS_E_INVALID, DTSS_E_NOMEM;
 * DTSS_E_UNSUPPORTED: the node is a client of another. */
DTSS_API int dtss_node_audit(struct dtss_node *node, const struct dtss_audit_config *config);
/* Records an administrative action that was not a request to the node. It is stored by the next step. principal and address
 * may be NULL. DTSS_E_UNSUPPORTED: the audit trail was not started. DTSS_E_NOT_LEADER, DTSS_E_NOSPC, DTSS_E_NOMEM. */
DTSS_API int dtss_node_audit_add(struct dtss_node *node, struct dtss_time now, const struct dtss_principal *principal,
				 const char *address, const char *action, const char *object);
/* The last event that is durable: an answer of the engine that rests on no later one, dtss_sched_seq(), may be told. */
DTSS_API uint64_t dtss_node_stored(const struct dtss_node *node);
/* The cell of the node's store. It differs from the configured cell only if the node has failed with DTSS_E_CELL. */
DTSS_API uint32_t dtss_node_store_cell(const struct dtss_node *node);

/* lib/node/posix.c, in the amalgamation with DTSS_FULL: steps until timeout_ms (-1: for ever) have passed or an answer
 * is there, waiting on the descriptors of store and transport. 1: a response, an event or work to take is available;
 * 0: timeout; negative: an error. */
DTSS_API int dtss_node_run(struct dtss_node *node, int timeout_ms);
/* A descriptor that becomes readable when dtss_node_step() has something to do before dtss_node_next_ns(). -1: there is
 * none, or both store and transport have one; then dtss_node_run() waits for them. */
DTSS_API int dtss_node_fd(const struct dtss_node *node);
/* Changes whenever that descriptor may be another: a new connection often gets the number of the one before. */
DTSS_API uint64_t dtss_node_fd_serial(const struct dtss_node *node);

#ifdef __cplusplus
DTSS_CXX_END
#endif
#endif
