/* SPDX-License-Identifier: MIT */
#ifndef DTSS_SCHED_H
#define DTSS_SCHED_H

#include <stddef.h>
#include <stdint.h>
#include <dtss/message.h>
#include <dtss/reason.h>
#include <dtss/store.h>
#include <dtss/time.h>

/*
 * The scheduler engine: no I/O, no clock, no threads. Verbs go in with the time, batches and actions come out.
 *
 *   verb(now, args) --> changes memory, marks records and events in the open batch
 *   dtss_sched_batch() --> closes it; the caller stores it
 *   dtss_sched_stored(now, seq) --> releases the actions that it caused
 *   dtss_sched_next_action() --> hands them out
 *
 * Every verb gets what it may need before it changes anything: an error, DTSS_E_NOMEM included, leaves no trace. A verb
 * never dispatches by itself; it makes dtss_sched_next_ns() due, and dtss_sched_tick() dispatches.
 *
 * Besides those named with a function, every verb may return DTSS_E_NOMEM, and DTSS_E_NOT_LEADER before dtss_sched_lead().
 */
struct dtss_sched;

/* Zero is the default everywhere. */
struct dtss_config {
	size_t size;
	uint64_t seed;      /* for jitter and hash tables; recorded with a trace */
	uint32_t placement; /* enum dtss_placement_policy */
	uint32_t tasks_max;
	uint32_t queue_tasks_max; /* waiting tasks of one queue; 0: as tasks_max */
	uint32_t workers_max;
	uint32_t keys_max;
	uint32_t queues_max;
	uint32_t requirements_max;
	uint64_t lease_ms;
	uint64_t heartbeat_ms; /* at most a fifth of lease_ms; 0: 3000, or that fifth */
	uint64_t suspicious_ms;
	uint64_t offline_ms;
	uint64_t start_confirm_ms;
	uint64_t kill_grace_ms;
	uint64_t placement_grace_ms;
	uint64_t key_ttl_ms;
	uint64_t worker_forget_ms;
	uint64_t orphan_ms; /* how long agents may go on while the port refuses them, since no other machine could lead;
	                       0: they may not */
	uint64_t door; /* a number for the address at which they find it; when it changes, orphan_ms is waited for */
	uint64_t ageing_ms;    /* a task that has been ready for so long competes with the highest priority; 0: never */
	uint64_t reserve_ms;   /* a large task that has been ready for so long may reserve a worker; 0: never */
	uint64_t cell;         /* below DTSS_CELLS_MAX; it becomes bits 40 to 47 of every task ID */
	uint64_t local_id_max; /* a command without tags, up to this ID, requires DTSS_TAG_LOCAL */
};

/* A request that is to be done once, however often it arrives. */
struct dtss_once {
	size_t size;
	const char *key;    /* 1 to DTSS_NAME_LEN_MAX bytes; no other request of anybody has it */
	const char *client; /* who asks: of each the last DTSS_ONCE_CLIENT_MAX are remembered; NULL: "" */
	uint64_t hash;      /* of all that is asked: the same key with another is refused */
	uint64_t part;      /* of a request whose parts are done one by one: which this is, from 0 */
};

/* How far dtss_sched_signal() has come with one signal. The caller zeroes it before the first call. */
struct dtss_signal_cursor {
	uint64_t below; /* tasks with lower ids were there when the signal came */
	uint64_t at;    /* the id at which the next call goes on */
};

enum dtss_action_type {
	DTSS_ACTION_SEND = 1, /* a message to a worker */
	DTSS_ACTION_EVENT = 2 /* a durable change, for whoever watches */
};

/* Valid until the next call on the handle. */
struct dtss_action {
	size_t size;
	uint32_t type; /* enum dtss_action_type */
	uint32_t reserved;
	union {
		struct {
			const char *worker;
			const struct dtss_message *message;
		} send;
		struct dtss_event event;
	} u;
};

struct dtss_placement {
	const char *worker; /* valid until the next call on the handle */
	const char *address;
};

/* X(enumerator, value): why a task does not run. */
enum dtss_why {
	DTSS_WHY_FINISHED = 1,
	DTSS_WHY_RUNNING = 2,
	DTSS_WHY_LEASED = 3,
	DTSS_WHY_HELD = 4,
	DTSS_WHY_DEPENDENCY = 5,   /* waits for other tasks */
	DTSS_WHY_DELAYED = 6,      /* not_before, or a backoff */
	DTSS_WHY_NO_WORKERS = 7,   /* none is registered */
	DTSS_WHY_NO_TAG = 8,       /* no worker has one of the tags */
	DTSS_WHY_NO_TAG_SET = 9,   /* each tag exists, no worker has them all */
	DTSS_WHY_NOT_ONLINE = 10,  /* those that would fit are suspicious, offline, drained, cordoned or stopping */
	DTSS_WHY_RESOURCE = 11,    /* no worker has that much of a resource in all */
	DTSS_WHY_BUSY = 12,        /* those that would fit are full */
	DTSS_WHY_DISPATCHING = 13, /* nothing: it goes out with the next tick */
	DTSS_WHY_SIGNAL = 14,      /* waits for a signal, and for no task */
	DTSS_WHY_GROUP = 15,       /* waits for the end of a group, and for nothing else */
	/* subject is the key or the queue, count is the task's position, and task is a holder. */
	DTSS_WHY_CONCURRENCY = 16, /* a concurrency key is full */
	DTSS_WHY_RATE = 17,        /* a rate key allows no start yet */
	DTSS_WHY_DEBOUNCE = 18,    /* an earlier task with the same debounce key has not ended */
	DTSS_WHY_PAUSED = 19,      /* the queue is paused, or a bulk cancel or hold is in progress */
	DTSS_WHY_QUEUE_CONCURRENCY = 20,
	DTSS_WHY_QUEUE_RATE = 21
};

/* <windows.h> defines near as an empty macro. A file that has included it calls that member near_tag. */
#ifdef near
#pragma push_macro("near")
#undef near
#define near near_tag
#endif
struct dtss_explanation {
	size_t size;
	uint32_t why;        /* enum dtss_why */
	uint32_t candidates; /* workers that have all tags */
	const char *subject; /* the tag, resource, worker, signal or group that it is about; NULL: none */
	const char *near;    /* NO_TAG: the most alike tag that a worker has; NULL: none */
	dtss_task_id task;   /* DEPENDENCY: the first that is waited for */
	uint64_t count;      /* DEPENDENCY: how many are waited for; DELAYED: about how many ms more */
	const char *text;    /* one sentence, for example: no worker has tag "gpuu" (did you mean "gpu"?) */
};
#ifdef near
#pragma pop_macro("near")
#endif

struct dtss_stats {
	size_t size;
	uint64_t live[DTSS_TASK_STATES];   /* tasks in the engine by state */
	uint64_t totals[DTSS_TASK_STATES]; /* tasks that ever reached each terminal state; [0]: ever submitted */
	uint64_t workers[DTSS_WORKER_STATUSES];
	uint64_t grants;
	uint64_t retries;
	uint64_t losses;
	uint64_t fenced;     /* refused as stale since the load; volatile */
	uint64_t placements; /* answered by place since the load; volatile */
	uint64_t slots;      /* of online workers */
	uint64_t used;
	uint64_t seq;
	uint64_t epoch;
};

/* How often something took how long. Element i counts what took up to 4 to the power of i ms, and longer than what the one
 * before it counts; the last one what took longer still. */
struct dtss_spans {
	uint64_t counts[DTSS_SPANS];
	uint64_t sum_us;
};

/* Of one queue, since the engine was made. */
struct dtss_queue_stats {
	size_t size;
	const char *queue; /* NULL: of all the queues that came when DTSS_QUEUE_STATS_MAX had come before */
	uint64_t tasks
		[DTSS_TASK_STATES]; /* unfinished ones by state; how many reached each terminal one; [0]: submitted */
	struct dtss_spans waits;    /* from being ready to being given to a worker */
	uint64_t attempts_succeeded, attempts_failed; /* a lost, released or snoozed attempt is neither */
};

/* Of attempts, since the engine was made. */
struct dtss_attempt_stats {
	size_t size;
	uint64_t succeeded;
	uint64_t others[DTSS_CAUSE_ENUM_END]; /* by enum dtss_cause */
	struct dtss_spans starts;             /* from being given to a worker to its word that it runs */
	uint64_t warnings[64]; /* the tasks that have finished with each, by reason - DTSS_WARNING_FIRST */
};

/* All tasks that have the label "group" with its name as the value. Those that were retried count no more. */
struct dtss_group {
	size_t size;
	const char *name;
	uint32_t closed;                  /* 1: it takes another task only while one of its own lives */
	uint32_t ended;                   /* 1: it is closed, and none does */
	uint64_t tasks[DTSS_TASK_STATES]; /* by state, also those that were removed; [0]: all of them */
};

/* Where a snapshot has come to; begins with all zero but its size. */
struct dtss_snapshot {
	size_t size;
	uint32_t phase; /* all of it is the engine's */
	uint32_t sub;
	uint64_t at;
	const void *next;
};

/* For dtss_sched_answer(). Only size, acks and ack_cap are required. */
struct dtss_answer_config {
	size_t size;
	struct dtss_ack *acks;   /* room for the acknowledgements, to which the response points */
	size_t ack_cap;          /* from 1; reports beyond it are not applied, and the worker repeats them */
	const uint8_t *identity; /* DTSS_IDENTITY_LEN bytes that identify your storage; NULL: all zeros */
	/* If set, these are called in place of dtss_sched_report() and dtss_sched_heartbeat(), to record or delay them. */
	int (*report)(void *ctx, struct dtss_time now, const struct dtss_report *report);
	int (*heartbeat)(void *ctx, struct dtss_time now, const struct dtss_heartbeat *heartbeat);
	void *ctx;
};

/* What a broken invariant looks like. */
struct dtss_violation {
	const char *id; /* "S13" of the failure model */
	const char *text;
	uint64_t task; /* 0: none */
	uint64_t worker;
};

#ifdef __cplusplus
extern "C" {
#endif

/* mem NULL: dtss_mem_libc(). cfg NULL: all defaults. DTSS_E_INVALID, DTSS_E_NOMEM. */
DTSS_API int dtss_sched_create(struct dtss_sched **ret_sched, const struct dtss_config *cfg,
			       const struct dtss_mem *mem);
DTSS_API void dtss_sched_destroy(struct dtss_sched *s); /* NULL is fine */

/* Before lead: the records of a store, in any order, once each. DTSS_E_CORRUPT; DTSS_E_VERSION: it is newer, or the
 * specification in it; DTSS_E_STATE: it leads. */
DTSS_API int dtss_sched_load(struct dtss_sched *s, const void *record, size_t len);
/* From here on it decides. Leases, backoffs and the workers' silence count from now. DTSS_E_STATE: it leads already;
 * DTSS_E_EPOCH: the epoch is not above 0; DTSS_E_CORRUPT: the records do not belong together, or cannot be true. */
DTSS_API int dtss_sched_lead(struct dtss_sched *s, struct dtss_time now, uint64_t epoch);
/* As a standby, before lead: what the leader stored. DTSS_E_CORRUPT: it does not follow what was applied before;
 * DTSS_E_STATE: it leads. After another error the engine is to be destroyed. */
DTSS_API int dtss_sched_apply(struct dtss_sched *s, const struct dtss_batch *batch);

/* DTSS_E_INVALID, DTSS_E_TOO_BIG (dtss_sched_problem() says what), DTSS_E_FULL (likewise), DTSS_E_CONFLICT (*ret_id is the
 * task that has the key), DTSS_E_STATE (its group has ended), DTSS_E_NOT_FOUND (an after that neither the engine nor its
 * outcome knows, or a group that does not exist). Returns 0 for a new
 * task, 1 when key and specification are those of task *ret_id. */
DTSS_API int dtss_sched_submit(struct dtss_sched *s, struct dtss_time now, const struct dtss_task_spec *spec,
			       dtss_task_id *ret_id);
/* All or nothing; ids and known (1 where the key was known, may be NULL) have count elements. Errors as submit; with
 * DTSS_E_CONFLICT the id at the problem's index is set, to 0 when it is another of these that has the key. */
DTSS_API int dtss_sched_submit_many(struct dtss_sched *s, struct dtss_time now, const struct dtss_task_spec *specs,
				    size_t count, dtss_task_id *ret_ids, uint8_t *ret_known);
/* DTSS_E_NOT_FOUND, DTSS_E_STATE: it has ended. *ret_stopping (may be NULL): 1 when an attempt must still be stopped. */
DTSS_API int dtss_sched_cancel(struct dtss_sched *s, struct dtss_time now, dtss_task_id id, int *ret_stopping);
/* Submits a finished task again as a new task, which takes over its key. spec is NULL while the engine holds the task;
 * otherwise it is the stored specification, with the outcomes of its dependencies. DTSS_E_NOT_FOUND, DTSS_E_STATE, DTSS_E_FULL. */
DTSS_API int dtss_sched_retry(struct dtss_sched *s, struct dtss_time now, dtss_task_id id,
			      const struct dtss_task_spec *spec, dtss_task_id *ret_id);
/* Keeps a task that waits from running, and lets it go again. DTSS_E_NOT_FOUND, DTSS_E_STATE. */
DTSS_API int dtss_sched_hold(struct dtss_sched *s, struct dtss_time now, dtss_task_id id);
DTSS_API int dtss_sched_release(struct dtss_sched *s, struct dtss_time now, dtss_task_id id);
/* Ends the delay or backoff of a delayed task. DTSS_E_NOT_FOUND, DTSS_E_STATE. */
DTSS_API int dtss_sched_promote(struct dtss_sched *s, struct dtss_time now, dtss_task_id id);
/* Releases the tasks that await that signal, some at a time. 1: call it again with the same cursor; 0: all have heard it.
 * DTSS_E_INVALID, DTSS_E_TOO_BIG. */
DTSS_API int dtss_sched_signal(struct dtss_sched *s, struct dtss_time now, const char *name,
			       struct dtss_signal_cursor *cursor);
/* A finished task leaves the store, with all its records and its output. state: how it ended, by the store, since the
 * engine does not hold it. DTSS_E_NOT_FOUND; DTSS_E_STATE: the engine still holds it. */
DTSS_API int dtss_sched_remove(struct dtss_sched *s, struct dtss_time now, dtss_task_id id, uint32_t state);

/* DTSS_E_INVALID, DTSS_E_TOO_BIG, DTSS_E_FULL, DTSS_E_STALE (an older incarnation), DTSS_E_STATE (a placement heartbeat
 * under an agent's name), DTSS_E_EPOCH (the worker has seen a newer epoch than ours). */
DTSS_API int dtss_sched_heartbeat(struct dtss_sched *s, struct dtss_time now, const struct dtss_heartbeat *hb);
/* DTSS_E_INVALID, DTSS_E_FENCED: a stale fence, or a task that the engine does not hold; counted, nothing changed. */
DTSS_API int dtss_sched_report(struct dtss_sched *s, struct dtss_time now, const struct dtss_report *rep);
/* Applies a HEARTBEAT message with its reports, and builds the response, also to a rejected heartbeat. Send it once
 * event *ret_seq is stored. DTSS_E_INVALID: the message is no heartbeat, or cfg is incomplete. */
DTSS_API int dtss_sched_answer(struct dtss_sched *s, struct dtss_time now, const struct dtss_message *message,
			       const struct dtss_answer_config *cfg, struct dtss_message *ret_answer,
			       uint64_t *ret_seq);
/* Which worker should run this? Counts at once, is a reservation and no task, and is never stored.
 * DTSS_E_NO_WORKER, DTSS_E_INVALID, DTSS_E_TOO_BIG. */
DTSS_API int dtss_sched_place(struct dtss_sched *s, struct dtss_time now, const char *const *tags, size_t tag_count,
			      struct dtss_placement *ret_placement);
/* For an operator; they last over incarnations until uncordon, which ends both. DTSS_E_NOT_FOUND. */
DTSS_API int dtss_sched_drain(struct dtss_sched *s, struct dtss_time now, const char *worker);
DTSS_API int dtss_sched_cordon(struct dtss_sched *s, struct dtss_time now, const char *worker);
DTSS_API int dtss_sched_uncordon(struct dtss_sched *s, struct dtss_time now, const char *worker);
/* The caller itself did not run for the last so many ns, and heard nobody: no lease and no silence counts that time. */
DTSS_API int dtss_sched_standstill(struct dtss_sched *s, struct dtss_time now, uint64_t ns);
/*
 * Before a verb, and after it when it succeeded, so that the request is remembered in the same batch as what it did:
 *
 *      dtss_sched_once() ── 0 ──► the verb ──► dtss_sched_once_done()
 *             └── 1: it was done; ids and flags are those that dtss_sched_once_done() was given then
 *
 * count: how many parts it has, from once->part on, 1 to DTSS_SUBMIT_MANY_MAX. DTSS_E_REUSED: the key is that of another
 * request. DTSS_E_INVALID, DTSS_E_TOO_BIG.
 */
DTSS_API int dtss_sched_once(struct dtss_sched *s, struct dtss_time now, const struct dtss_once *once,
			     dtss_task_id *ret_ids, uint8_t *ret_flags, size_t count);
/* For each part the task that it has to do with, or 0, and a number for its answer. Cannot fail. 1; or 0: nothing changed
 * since the last batch, so there is nothing to remember. */
DTSS_API int dtss_sched_once_done(struct dtss_sched *s, struct dtss_time now, const dtss_task_id *ids,
				  const uint8_t *flags);
/* It goes in good order. Whoever leads next gives no attempt away for away_ms before it has heard from its worker; and this
 * one gives and takes nothing more: it only listens. DTSS_E_TOO_BIG. */
DTSS_API int dtss_sched_leave(struct dtss_sched *s, struct dtss_time now, uint64_t away_ms);
/* Whatever became due, at most DTSS_STEP_MAX transitions. */
DTSS_API int dtss_sched_tick(struct dtss_sched *s, struct dtss_time now);
/* The monotonic time of the next tick: 0 at once, DTSS_NEVER. */
DTSS_API uint64_t dtss_sched_next_ns(const struct dtss_sched *s);

/* Closes the open batch: 1 and a batch (valid until the next call), 0: nothing changed. Only one may be open to be stored. */
DTSS_API int dtss_sched_batch(struct dtss_sched *s, struct dtss_batch *ret_batch);
/* Everything up to seq is durable; leases granted in it run from here. */
DTSS_API void dtss_sched_stored(struct dtss_sched *s, struct dtss_time now, uint64_t seq);
/* The last event that the answer of the verb or query before rests on. */
DTSS_API uint64_t dtss_sched_seq(const struct dtss_sched *s);
/* 1 and an action, or 0. */
DTSS_API int dtss_sched_next_action(struct dtss_sched *s, struct dtss_action *ret_action);

/* The engine's own tasks and workers; finished ones are in the store. DTSS_E_NOT_FOUND. */
DTSS_API int dtss_sched_task_get(struct dtss_sched *s, dtss_task_id id, struct dtss_task_view *ret_view);
/* The task with the smallest id above after that passes the filter (its limit is not used). DTSS_E_NOT_FOUND: none. */
DTSS_API int dtss_sched_task_next(struct dtss_sched *s, const struct dtss_task_filter *filter,
				  struct dtss_task_view *ret_view);
DTSS_API int dtss_sched_worker_get(struct dtss_sched *s, const char *name, struct dtss_worker_view *ret_view);
/* The worker with the smallest name (byte by byte) above after; NULL: the first. DTSS_E_NOT_FOUND: none. */
DTSS_API int dtss_sched_worker_next(struct dtss_sched *s, const char *after, struct dtss_worker_view *ret_view);
/* DTSS_E_NOT_FOUND. */
DTSS_API int dtss_sched_worker_health(const struct dtss_sched *s, const char *name,
				      struct dtss_worker_health *ret_health);
/* 1 when the attempt with this fence is live or stopping, else 0. */
DTSS_API int dtss_sched_fence_live(const struct dtss_sched *s, dtss_task_id id, uint64_t fence);
/* Returns the highest fencing token that has been granted. */
DTSS_API uint64_t dtss_sched_fence_last(const struct dtss_sched *s);
/* Why it does not run. DTSS_E_NOT_FOUND, DTSS_E_NOT_LEADER. */
DTSS_API int dtss_sched_explain(struct dtss_sched *s, struct dtss_time now, dtss_task_id id,
				struct dtss_explanation *ret_explanation);
DTSS_API void dtss_sched_stats(const struct dtss_sched *s, struct dtss_stats *ret_stats);
/* Of the queue that came as number i, from 0. DTSS_E_NOT_FOUND: there were fewer. */
DTSS_API int dtss_sched_queue_stats(const struct dtss_sched *s, size_t i, struct dtss_queue_stats *ret_stats);
DTSS_API void dtss_sched_attempt_stats(const struct dtss_sched *s, struct dtss_attempt_stats *ret_stats);
/* What the last DTSS_E_INVALID, DTSS_E_TOO_BIG, DTSS_E_FULL, DTSS_E_NOT_FOUND or DTSS_E_STATE was about. */
DTSS_API void dtss_sched_problem(const struct dtss_sched *s, struct dtss_problem *ret_problem);
/* Of the durable state: meta, live tasks, keys, durable worker fields; equal on every machine. */
DTSS_API uint64_t dtss_sched_digest(const struct dtss_sched *s);
/* The volatile state too: leases, timers, load, what is queued. */
DTSS_API uint64_t dtss_sched_digest_all(const struct dtss_sched *s);
/*
 * Piece by piece, everything that the future depends on: what is durable, and, if it leads, what is volatile. 1 and a
 * piece (valid until the next call), 0: that was all. DTSS_E_NOMEM; DTSS_E_STATE: something is under way, so that it
 * would not be whole: a batch is open or not yet stored, or actions wait. No verb may come in between.
 */
DTSS_API int dtss_sched_snapshot(struct dtss_sched *s, struct dtss_snapshot *snapshot, const void **ret_piece,
				 size_t *ret_len);
/* The pieces, in their order, into a new engine of the same configuration: which then is as the other was, and leads if
 * that did. DTSS_E_CORRUPT, DTSS_E_VERSION, DTSS_E_STATE: it leads. After an error the engine is to be destroyed. */
DTSS_API int dtss_sched_restore(struct dtss_sched *s, const void *piece, size_t len);
/* Every invariant, by name; slow. The number that do not hold, of which at most cap are written. Before lead: those of
 * what was loaded alone. */
DTSS_API size_t dtss_sched_check(const struct dtss_sched *s, struct dtss_violation *ret_violations, size_t cap);

#ifdef __cplusplus
}
#endif
#endif
