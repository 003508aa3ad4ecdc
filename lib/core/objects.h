/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CORE_OBJECTS_H
#define DTSS_CORE_OBJECTS_H

#include <string.h>
#include <dtss/sched.h>
#include "base/units.h"
#include "core/persist/batch.h"
#include "base/check.h"
#include "codec/outcome.h"
#include "core/group/group.h"
#include "base/hash.h"
#include "core/task/ids.h"
#include "base/intern.h"
#include "core/deps/kin.h"
#include "core/limit/hooks.h"
#include "core/mail/parts.h"
#include "base/map.h"
#include "core/task/once.h"
#include "core/pool/pool.h"
#include "core/dispatch/lane.h"
#include "core/driver.h"
#include "core/rules.h"
#include "base/size.h"
#include "base/sort.h"
#include "base/wheel.h"
#include "core/persist/value.h"

/*
 * The engine's objects, and who points to whom:
 *
 *        keys ◄──── task ────► lane ────► requirement ────► pool's view
 *          ▲         │ ▲         │             required tags and resources, shared by all tasks that require the same
 *          │         │ └─────────┘ ready queue (dispatch/lane.h)
 *        queue ◄─────┤
 *                    ├────► policy                             retry policy, shared likewise
 *      parent ◄─dep──┤
 *                    ├────► tries ── at[], the last, while live ──► worker ──► pool's entry
 *                    │                                               └── its live tasks, a list
 *                    └────► kin                                what it is a retry of, and other links (kin.c)
 *
 * At most one attempt of a task is live or stopping, and it is the last.
 */

enum timer_owner { TIMER_TASK = 0, TIMER_WORKER = 1, TIMER_YOUNG = 2, TIMER_KEY = 3 };

/* Volatile; see worker/capable.c. */
struct capable_cache {
	uint64_t version; /* The workers are valid only while this equals dtss_sched.available_version. */
	const struct worker *first, *second; /* NULL: there are fewer */
};

struct requirement {
	struct pool_requirement pool;   /* first: its tags and resources stand behind this block's end */
	struct heap_node *lines[2][2];  /* heaps of those that have tasks, by [aged][weighted] */
	struct ready_place first_place; /* its key in the dispatch heap, with first_priority */
	int32_t first_priority;
	uint64_t hash;
	uint32_t refs;
	uint32_t heap_at; /* index + 1 in the dispatch heap; 0: not there */
	uint32_t parked;  /* 1: has tasks, and no worker fits; waits for one to improve */
	size_t size;      /* of this block */
	struct requirement *next_parked, **link_parked;
	struct requirement *next_indexed, *prev_indexed; /* in parked_index.lists[index_list], while it is parked */
	struct intern **names;                           /* tags, then resources: held as long as this */
	uint32_t name_count, tag_names;
	uint32_t container; /* 1: DTSS_TAG_CONTAINERS is among the tags */
	struct capable_cache capable;
	uint32_t index_list;
};

enum parked_kind { PARKED_BY_TAG, PARKED_BY_SORT, PARKED_BY_SIZE, PARKED_BY_QUEUE, PARKED_KINDS };

/* The parked requirements by tag; see dispatch/parked.c. */
struct parked_index {
	struct requirement **lists;
	size_t cap;   /* of lists */
	size_t count; /* of parked requirements */
	size_t count_by[PARKED_KINDS];
};

/* Volatile; see query/queue_health.c. */
struct recent_attempts {
	uint64_t failures;   /* a bit for each attempt, the latest lowest; 1: it has failed */
	uint64_t expires_ns; /* mono: when they are forgotten, unless another one fails */
	uint32_t count;
};

/* Of a queue, and of all that bear its name after it. */
struct tally {
	struct dtss_queue_stats stats; /* first: without its name, which stands below */
	struct recent_attempts recent; /* unused in the tally of all further queues */
	uint64_t hash;                 /* of the name */
	size_t size;                   /* of this block */
	char name[];                   /* ends with NUL; "": of all further queues */
};

struct queue {
	struct intern *name;
	struct tally *tally;
	struct limit *limit;               /* its settings; NULL: none */
	uint32_t refs;                     /* tasks and keys */
	uint32_t waiting;                  /* tasks that wait, counted against queue_tasks_max */
	uint32_t prefetched;               /* live attempts that wait for a slot on their worker */
	uint32_t prepared;                 /* those of the submit under way, likewise */
	uint64_t uncreated;                /* the sum of its arrays' uncreated, counted against max_waiting */
	uint32_t counts[DTSS_TASK_STATES]; /* its tasks that have not been retired, by state */
	struct task *loaded;               /* the last of its tasks whose specification was loaded; NULL: it has left */
	struct task *oldest_ready, *newest_ready; /* its ready tasks, in the order in which they became ready */
	struct recent_attempts recent;            /* used only if it has no tally of its own */
	struct fair_queue fair;
	struct dtss_queue_policy policy; /* part of its settings */
	struct queue *next_by_name;      /* valid while first_queue is set */
};

struct policy {
	uint64_t hash;
	uint32_t refs;
	uint32_t reserved;
	struct dtss_retry retry; /* defaults filled in */
	struct dtss_retry_rule rules[];
};

struct key {
	uint64_t hash;
	struct queue *queue;
	struct task *task; /* while it lives */
	uint64_t id;
	uint64_t spec_hash;
	int64_t finished_ns;
	uint64_t expires_ns;     /* mono; of a finished one */
	struct key *next, *prev; /* finished ones, oldest first */
	uint8_t dirty;           /* in the open batch's list */
	uint8_t gone;            /* deleted; freed when the batch is closed */
	uint8_t staged;          /* built while loading; until the engine leads, it is in the table staged */
	uint8_t is_unique;       /* Its task has DTSS_SPEC_UNIQUE, and spec_hash is key_name_hash(). */
	uint8_t outcome;         /* See key_outcome(). It is not stored, and no decision of the engine uses it. */
	uint16_t len;
	char text[]; /* ends with NUL */
};

/* A child waits for a parent; one block of them per child. */
struct dep {
	struct task *child;
	struct task *parent;      /* NULL: resolved */
	struct dep *next, **link; /* in the parent's list */
	uint8_t when;             /* enum dtss_after_when, AFTER_SINGLE or AFTER_STOPPED */
};

enum attempt_note {
	ATTEMPT_SHARED = 1,        /* Its worker has had another attempt at the same time. */
	ATTEMPT_YIELDED = 2,       /* It has waited for another task. */
	ATTEMPT_STOP_ANNOUNCED = 4 /* Its worker announced a stop before a new incarnation replaced it. */
};

struct attempt {
	uint64_t fence;
	uint64_t incarnation;
	uint64_t worker_number;
	struct intern *worker_name;
	struct worker *worker; /* while live */
	int64_t granted_ns, started_ns, ended_ns;
	uint64_t lease_ms; /* its extended lease while it is live, or 0; see worker/lease.c */
	uint8_t state;     /* enum dtss_attempt_state */
	uint8_t cause;
	uint8_t signal;
	uint8_t rejected;   /* a heartbeat had seen it and does not list it: ends with the next tick */
	uint8_t sent;       /* its ASSIGN was released, so its lease runs */
	uint8_t given_back; /* lost, and its agent said so itself */
	uint8_t waits;      /* volatile: it has waited for a task of its own queue; see limit_wait.c */
	uint8_t notes;      /* volatile: enum attempt_note */
	int32_t exit_code;
	int32_t packed_err; /* It and the detail are kept as they are stored; only codec/packed interprets them. */
	char *detail;       /* owned, or NULL */
};

/* Returns the attempt's enum dtss_circumstance. */
static inline uint32_t attempt_circumstance(const struct attempt *a)
{
	return a->packed_err != 0 ? outcome_circumstance(a->packed_err) : DTSS_CIRCUMSTANCE_NONE;
}

/* Replaces the attempt's errno or circumstance. */
static inline void attempt_set_circumstance(struct attempt *a, uint32_t circumstance)
{
	a->packed_err = outcome_pack_err(&(struct dtss_typed_outcome){ .circumstance = circumstance });
}

/* What is known of a task once it was tried, in one block: those that wait for the first time have none. */
struct tries {
	struct task *next_live, **link_live; /* in its worker's list */
	uint64_t renewed_ns;                 /* mono: of the live attempt's lease */
	uint64_t phase_ns;                   /* mono: since when it is leased or running */
	uint64_t stop_ns;                    /* mono: the live attempt's stop deadline plus a lease, or 0 */
	uint64_t report_ns;                  /* mono: see contact_awaits_report(); no snapshot has it */
	uint64_t due_ns;                     /* mono: end of the backoff */
	int64_t due_since_ns;
	uint64_t due_wait_ns;
	uint64_t back_after, back_turn; /* its struct ready_place while ready.came_back is set */
	uint64_t wall_offset;           /* wall - mono, to which its instants belong: wall.c */
	struct progress *progress;      /* of the live attempt; volatile, and NULL until it reports any */
	uint64_t avoid_ns;         /* mono: until when the ready task waits for a better worker, or 0; see avoid.c */
	struct avoiders *avoiders; /* NULL: it is not diverted for that reason */
	uint64_t log_bytes;        /* volatile; see streams_count_log() */
	uint32_t listed;           /* its worker's listing that listed it last */
	uint16_t from, to;         /* of the attempts those marked */
	uint32_t cap;
	uint32_t empties; /* 1: a worker may be isolated for the ready task; see dispatch/isolate.c */
	struct attempt at[];
};

#define TRIES_BYTES(cap) (sizeof(struct tries) + (cap) * sizeof(struct attempt))

enum mark { MARK_TASK = 1, MARK_SPEC = 2, MARK_ATTEMPT = 4 };

/* Which of its records were seen; MORE: its specification has a group, parents or a deadline, which the lead sees to; the
 * last two are of a snapshot: it is joined, and its own section was seen. */
enum loaded { LOADED_TASK = 1, LOADED_SPEC = 2, LOADED_MORE = 4, LOADED_JOINED = 8, LOADED_RESTORED = 16 };
/* In the same byte: what it waits for beside its parents. */
#define TASK_AWAITS 32      /* a signal */
#define TASK_AFTER_GROUP 64 /* the end of a group */
#define TASK_STOPPING 128   /* It was cancelled, and its work has not stopped yet; see task/stopping.c. */

/*
 * A backlog is millions of these, so what only some have stands in blocks of their own (bytes, with pointers of 8):
 *
 *      0        32       64                      120                                     232
 *      +--------+--------+-----------------------+---------------------------------------+- - - - - - - - -+
 *      | ready  | timer  | lane, queue,          | times, deps, children, counts, flags  | its SPEC record |
 *      |        |        | policy, key, record,  |                                       |                 |
 *      +--------+--------+-----------------------+---------------------------------------+- - - - - - - - -+
 *        │                                 └──► tries: live list, lease, backoff, attempts
 *        └── while it waits: ready queue; ended: next in resolving, then in retiring
 */
struct task {
	struct ready_item ready; /* first: the ready queue gives it back; holds id and priority */
	struct timer timer;      /* whatever is due next in its state */
	struct lane *lane;
	struct queue *queue;
	struct policy *policy;
	struct key *key;     /* NULL: none */
	struct group *group; /* until it has ended; NULL: it is in none */
	uint8_t *record;     /* the SPEC record, behind the task in its block; NULL: it has not come yet */
	uint32_t record_len;
	uint32_t spec_len;    /* the specification is its last spec_len bytes */
	struct tries *tries;  /* NULL: it was never tried; task_tries() gives zeros then */
	uint64_t deadline_ns; /* mono: to start first; DTSS_NEVER */
	union {
		uint64_t timeout_ms;  /* while it may run */
		uint64_t retired_seq; /* done: it leaves when this is stored */
	} u;
	int64_t not_before_ns;
	struct kin *kin;          /* NULL: no other is linked to it; task_kin() gives zeros then */
	struct limit_use *limits; /* NULL: it has no keys, or has released them */
	int64_t created_ns, started_ns, finished_ns;
	struct dep *deps;                       /* own: one per parent that it waited for at submit */
	struct dep *children;                   /* others' */
	struct task *older_ready, *newer_ready; /* in its queue's list, while it is ready */
	uint32_t ready_ms; /* mono, its low bits: since when it is ready, for waits of up to 49 days */
	/* 16 bits hold DTSS_AFTER_MAX and DTSS_ATTEMPTS_MAX */
	uint16_t attempt_count; /* of tries */
	uint16_t dep_count;
	uint16_t waiting; /* of them not yet resolved */
	uint16_t failed_count, lost_count, free_count;
	uint16_t expected; /* attempts, by its loaded record */
	uint8_t state, cause;
	uint8_t marks;          /* enum mark: records in the open batch */
	uint8_t flags;          /* enum loaded, and what it waits for */
	uint8_t ready_ms_high;  /* the next 8 bits of ready_ms, which only the health of its queue reads */
	unsigned resolving : 1; /* ended, its children are still to be told */
	unsigned done : 1;
	unsigned barrier : 4; /* The ready task waits behind s->barriers[barrier - 1], or 0; see dispatch/barrier.c. */
};

int group_blocks(const struct task *t); /* it waits for a group, which has not ended */

/* Returns 1 if its workflow run waits for another run. */
static inline int task_queued(const struct task *t)
{
	return t->group && t->group->run == GROUP_RUN_QUEUED && t->state < DTSS_TASK_SUCCEEDED;
}

/* It waits for parents, for a signal, for the end of a group, or for its run's turn. */
static inline int task_blocked(const struct task *t)
{
	return t->waiting || t->flags & TASK_AWAITS || (t->flags & TASK_AFTER_GROUP && group_blocks(t)) ||
	       task_queued(t);
}

static inline int task_limited(const struct task *t)
{
	return t->limits || t->queue->limit;
}

static inline int task_stopping(const struct task *t)
{
	return (t->flags & TASK_STOPPING) != 0;
}

/* Its live or stopping attempt, or NULL. */
static inline struct attempt *task_live(const struct task *t)
{
	struct attempt *a = t->attempt_count ? &t->tries->at[t->attempt_count - 1] : NULL;

	return a && a->state != DTSS_ATTEMPT_ENDED ? a : NULL;
}

/* The next in resolving or retiring: it has ended, so it is in no ready queue, and that link of it is free. */
static inline struct task *task_next(const struct task *t)
{
	DTSS_ASSERT(!t->ready.queued && (t->resolving || t->done));
	return (struct task *)(void *)t->ready.higher;
}

#define YOUNG_BUCKETS 16 /* of the placement grace */

/*
 * What a heartbeat or a record says about a worker; made before anything changes, so that taking it over cannot fail.
 *
 *      said   | len | name | 0 | len | address | 0 | len | tag | 0 | ... | len | resource | 0 | amount | ...
 *
 * as it was said, in one piece: the next heartbeat, which nearly always says the same, is compared with it alone.
 */
struct worker_shape {
	char *said;
	uint32_t said_len;
	uint16_t said_tags;
	uint8_t said_resources;
	uint32_t tag_count, resource_count;
	uint32_t tag_cap, resource_cap;
	int made;                        /* 0: there is none */
	const char *address;             /* NULL: none */
	const char **tags;               /* sorted; the interned texts */
	uint32_t *tag_numbers;           /* sorted, for the pool */
	struct dtss_resource *resources; /* what it has in all, by name */
	struct pool_amount *amounts;     /* likewise, by number */
	struct pool_amount *free;        /* what is free of it */
	uint64_t *taken;                 /* what its attempts took of it: may be more than there is, after it shrank */
	uint32_t *queues;                /* for the pool, with room for tag_cap + 1; NULL: it serves all */
};

/* Volatile; see worker/health.c. */
struct health {
	uint64_t since;        /* the newest fencing token at the worker's last success */
	uint32_t strikes;      /* tasks that have failed on it since, and succeeded elsewhere */
	uint32_t failures;     /* attempts that have failed on it since */
	uint32_t indices;      /* of them, those that were indices of one array, and had no retries */
	uint32_t last_index;   /* the value of failures after the last of those */
	uint32_t is_confirmed; /* 1: an index of that array has succeeded elsewhere since the first of those failed. */
	uint64_t array;        /* the ID of that array, or 0 */
	uint64_t failed_ns;    /* how long the last of those indices ran */
	uint32_t pauses;       /* 0: it is not paused, and the following fields are 0 too */
	uint64_t due_ns;       /* mono: the end of the pause or of the trial; 0: the worker takes tasks */
	uint64_t trial;        /* the fencing token of its trial attempt, or 0 */
	uint64_t task;
	int64_t trial_wall_ns;
};

/* Volatile; see dispatch/prefetch.c. */
struct prefetch {
	uint32_t max;   /* from the worker's tags */
	uint32_t count; /* of its leases, those that are prefetched and unstarted */
	uint32_t pace;
	uint32_t is_listed;   /* in dtss_sched.prefetching */
	uint64_t period;      /* in which the pace was updated */
	uint32_t lag_us;      /* the average delay from a grant until the worker confirms it */
	uint32_t task_us;     /* the average duration of its tasks, or 0 if unknown */
	uint64_t timed_fence; /* the fencing token of the grant whose delay is being measured, or 0 */
	uint64_t timed_ns;    /* mono: the time of that grant */
	struct worker *next;
};

/* Derived from the worker's tags and attempts; see dispatch/spare.c. */
struct spare {
	uint32_t notices; /* of its leases, those of notifications */
	uint8_t is_offered, is_open;
};

#define WORKER_SAID 112 /* what most say is shorter */

/*
 * Workers speak in no order, and what the cache does not hold of one is waited for. So what a heartbeat that says what the
 * one before said is compared with, and what it changes, stands in one piece; and before it what another load changes:
 *
 *      entry | live ... counted | kind, status ... incarnation | said ........ | what only changes look at
 *                               └── two lines of a cache or three, more when more is said ──┘
 *      └── another load ───────────────────────────────────────────────────────┘
 */
struct worker {
	struct pool_entry entry;              /* first: the pool gives it back */
	struct task *live;                    /* attempts on it, stopping ones included */
	uint32_t listing;                     /* counts heartbeats, to find what they do not list */
	uint32_t young_total, old_total;      /* placements without a task */
	uint32_t counted_slots, counted_used; /* in the stats */
	uint32_t most_tasks; /* the most that this incarnation had: it may have shrunk below what runs */
	uint8_t draining, cordoned;
	uint8_t dirty, gone, improved;
	uint8_t reachable; /* 1: its shape has an address */
	uint8_t kind, status, stopping;
	uint8_t deaf; /* 1: deaf_fence is not 0 */
	uint8_t away; /* 1: what it has is not given away before it has heard from this leader: absence.c */
	uint8_t said_resources;
	uint16_t said_tags;
	uint32_t max_tasks;
	uint32_t leased;
	uint32_t foreign;         /* used beyond those, by its own count */
	uint32_t members_version; /* acknowledged in this epoch; only the driver reads it, so no snapshot has it */
	uint64_t incarnation;
	uint64_t heartbeat;    /* the newest number */
	uint64_t fence_seen;   /* by its own word */
	uint64_t event_seq;    /* its last durable change */
	uint64_t last_seen_ns; /* mono */
	uint64_t follows_ns;   /* mono: its last heartbeat if that named this epoch, or 0; no snapshot has it */
	int64_t last_seen_wall_ns, skew_ns;
	char said[WORKER_SAID]; /* as in its shape; empty: too long for here */
	struct prefetch prefetch;
	struct spare spare;
	uint8_t has_release_7;  /* 1: it has that release's tag, and so can read has_alternative in an assignment */
	uint8_t has_release_10; /* likewise for history */
	uint8_t takes_leases;   /* 1: it stands for an HTTP or gRPC client */
	struct health health;
	struct worker_shape shape;
	struct worker *lower, *higher, *prev, *next; /* in the roster */
	uint64_t hash;                               /* of its name */
	struct intern *name;
	struct timer timer; /* its silence */
	struct timer young_timer;
	uint64_t number;
	uint64_t deaf_fence; /* lost, though it spoke all the time and never knew of it; 0: it hears */
	uint64_t deaf_task;
	size_t record_bytes; /* while dirty: room for its record in the open batch */
	uint64_t young_from; /* the bucket number of young[0]'s round */
	uint16_t young[YOUNG_BUCKETS];
	struct dtss_worker_process *process; /* NULL: none; see worker/description.h */
	struct worker *next_improved;
	struct task *reserved_for; /* NULL: none; see dispatch/reserve.c */
	struct worker *next_reserved;
	struct task *isolated; /* The suspect that runs alone on it, or for which it is being emptied; or NULL. */
	struct worker *next_paused, *next_hidden;
	struct worker *next_available, **link_available; /* link_available is NULL unless it is available. */
};

static inline const char *worker_said(const struct worker *w)
{
	return w->said[0] ? w->said : w->shape.said;
}

/* An action that waits for its seq, or to be handed out. */
struct pending {
	uint64_t seq;
	uint32_t type; /* 0: EVENT; else enum dtss_message_type */
	uint32_t cause;
	union {
		struct dtss_event event;
		struct {
			uint64_t task, fence, incarnation;
			uint64_t lease_ms;  /* ASSIGN: what was left of it ... */
			uint64_t heartbeat; /* ... when this was the worker's newest */
			struct intern *worker;
		} message;
	} u;
};

struct ring {
	struct pending *at;
	size_t cap, head, count; /* cap is a power of two */
	size_t released;         /* of count: those that may be handed out */
};

/* Derived from the values; see deps/cascade.c. */
struct cascades {
	struct value *oldest[CASCADE_STAGES], *newest[CASCADE_STAGES];
	size_t count;
	uint64_t cursor; /* the next ID for the oldest one that is sweeping; 0: it has not begun */
};

/* The progress of sched_lead_slice(). */
struct lead_cursor {
	size_t phase;
	uint64_t epoch, task;
	struct value *value;
	int has_finished_tasks;
	struct sort keys;
};

struct dtss_sched {
	struct dtss_mem mem;
	struct dtss_config cfg; /* defaults filled in */
	uint64_t key0, key1;    /* of hash tables */
	uint64_t epoch;         /* 0: does not lead */
	struct dtss_meta_record meta;
	struct dtss_absence_record absence;
	uint64_t away_until_ns; /* mono: for workers that are away */
	uint64_t terms_seq;     /* the event of the last change of an attempt's terms; only the driver reads it */
	uint32_t away_count;    /* how many are */
	int leaving;            /* 1: it goes, and gives nothing away any more ... */
	uint64_t left_ns;       /* ... since then */
	uint64_t stored_seq, closed_seq;
	struct dtss_problem problem;
	const char *reason_of; /* The reason applies while problem.expected is this very pointer. */
	uint32_t reason;
	struct ids tasks;
	uint64_t task_count; /* not done */
	uint64_t spec_bytes; /* of those tasks */
	uint64_t log_bytes;  /* the total of log_bytes in struct tries */
	uint64_t awaiting;   /* of them, those that wait for a signal */
	struct map keys, workers, queues, requirements, policies, onces, clients, values, removals;
	struct map staged;                      /* keys of loaded tasks: persist/staged_key.c */
	struct map successors;                  /* kin of tasks that are retries, by what they are one of */
	struct map retries;                     /* the same, by their first tries */
	struct kin *following, *following_last; /* of those behind which others are still to be submitted, by id */
	uint64_t late_count; /* of tasks skipped because of one that was retried already; for the driver alone */
	struct interns names, tags, resources; /* worker and queue names; tags; resource names */
	struct interns served;                 /* queues that workers name: dispatch/queues.c */
	int unsplit; /* 1: tasks of such a queue may still share a requirement with other queues */
	struct worker *roster, *first_worker; /* by name */
	struct queue *first_queue;            /* by name; NULL: the queues have changed since they were sorted */
	size_t worker_count;
	struct worker *available;        /* see worker/capable.h */
	uint64_t available_version;      /* counts the changes of that list, and of the shapes in it */
	struct key *key_head, *key_tail; /* finished, oldest first */
	uint64_t key_count;
	uint64_t key_bytes, once_bytes; /* see key_stored_bytes() */
	struct removal *removal_head, *removal_tail;
	struct once *once_first, *once_last; /* requests that were done, oldest first */
	uint64_t once_runs;                  /* of them */
	struct once_begun begun;
	struct value *value_first, *value_last;
	size_t claims; /* values with the prefix RECORD_VALUE_CLAIM */
	struct mail_state mail;
	struct cascades cascades;
	size_t group_count, group_idle, group_fresh;
	struct group *group_oldest, *group_newest; /* of the idle ones */
	struct group *ending;                      /* who waits for them is to be told */
	struct limits limits;
	struct pool *pool;
	struct wheel wheel;
	struct timer key_timer;
	struct requirement **heap; /* by their best task */
	size_t heap_count, heap_cap;
	struct requirement *parked;
	struct parked_index parked_index;
	struct fair_state fair;
	struct worker *improved;
	struct worker *paused;
	struct worker *prefetching; /* empty between ticks */
	struct map avoiders;        /* see dispatch/avoid.c */
	struct avoiders *first_avoiders;
	size_t avoiding;                        /* tasks with an avoid_ns */
	struct barrier *barriers[BARRIERS_MAX]; /* A free place is NULL. */
	size_t barrier_count;
	struct task *resolving_head, *resolving_tail;
	size_t array_count;                   /* without any, nobody looks for what they keep */
	struct kin *starting, *starting_last; /* of tasks that began: who waits for that is to be told */
	struct task **prepared; /* of the submit under way, so many, whose ids begin with next_task; or NULL */
	size_t prepared_count;
	struct task *retiring_head, *retiring_tail;
	struct open_batch open;
	struct closed_batch closed;
	struct ring ring;
	struct dtss_stats stats;
	struct dtss_attempt_stats attempt_stats;
	struct tally *tallies[DTSS_QUEUE_STATS_MAX + 1]; /* the last one: of all further queues */
	size_t tally_count;
	uint64_t led_ns;             /* mono: when it became the leader; only monitors read it, so no snapshot has it */
	uint32_t stamp;              /* of the last gift */
	uint64_t wall_offset;        /* wall - mono, as of the last jump of the wall clock: wall.c */
	struct dtss_message message; /* of the action handed out last */
	struct dtss_task_spec *view_spec; /* of the last view; or NULL */
	void *view;                       /* block behind the last view or explanation */
	size_t view_cap;
	const struct explain_reader *reader; /* of the explanation under way; NULL: it may name every task */
	uint8_t *scratch;                    /* for encoding one record */
	size_t scratch_cap;
	uint8_t *assigned; /* the specification of the last assignment, if flow/check.c has rewritten it */
	size_t assigned_cap;
	uint64_t pending_changes;     /* Only the driver reads it, so no snapshot has it. */
	int due_at_once, notices;     /* 1: a tick has work left; and: the end of a task is to be told */
	enum sched_rules rules;       /* The release whose decisions this engine makes. */
	int restoring;                /* 1: the volatile part of a snapshot has begun: no record comes any more */
	uint64_t restored_ns;         /* the latest time in it */
	uint64_t broken_ticks;        /* ticks cut short and assignments dropped for lack of memory */
	uint64_t answer_seq;          /* what the last answer rests on; DTSS_NEVER: on everything so far */
	struct intern *action_worker; /* of the action handed out last */
	struct lead_cursor lead;
	struct {
		int has_begun;
		uint64_t unlinked, freed;
		size_t key, staged;
	} drop; /* the progress of sched_destroy_slice() */
};

#endif
