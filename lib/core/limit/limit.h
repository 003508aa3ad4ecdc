/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CORE_LIMIT_H
#define DTSS_CORE_LIMIT_H

#include <dtss/share.h>
#include "codec/wire.h"
#include "core/dispatch/heap.h"
#include "core/engine.h"

/*
 * S16: concurrency keys, rate keys, debounce keys and queue settings.
 *
 *      task ──► limit_use ── slots[] ──► claim ──► limiter ──► limit ──► root (the same key without an owner)
 *                                        a value   counters    a key, or the settings of a queue
 *
 * Only settings and rate buckets are stored, as values. All counters follow from the tasks and their attempts, so a restart
 * or a failover cannot leak a slot. A limit is freed as soon as no task, setting or bucket needs it.
 */
enum limit_type { LIMIT_KEY, LIMIT_QUEUE, LIMIT_DEBOUNCE };
enum limiter_kind { LIMITER_CONCURRENCY, LIMITER_RATE, LIMITER_KINDS };

/* A concurrency limit uses only count. A count of 0 means no limit. */
struct quota {
	uint32_t count;
	uint32_t burst;
	uint64_t period_ms;
};

struct limiter {
	struct limiter *counted; /* the limiter that counts these tasks: itself, or the root's if the key is shared */
	struct limit *limit;
	struct waiters *waiters; /* a list */
	struct quota quota;      /* in force */
	uint32_t tasks;          /* including those that run */
	uint32_t running;        /* attempts, including stopping ones; not those of twins */
	uint32_t twins;          /* tasks that name this rate key as a concurrency key too */
	uint8_t kind;            /* enum limiter_kind */
	uint8_t closed;          /* 1: it allows no start */
	struct claim *claims;    /* a list, strictest first */
	struct quota override;
};

/* The tasks that specify the same value for a key. */
struct claim {
	struct claim *next;
	struct limit_slot *first, **end; /* the admitted tasks, oldest first */
	struct quota quota;
	uint32_t refs; /* also counts tasks that are only prepared */
};

/* The state of a rate limit; see limit_rate.c. */
struct bucket {
	struct value *value; /* its record, which is in the table only while charged is set */
	int64_t last_ns;     /* mono: the latest start */
	uint64_t debt_ns;    /* The bucket is full again this long after that start. */
	uint64_t interval_ns;
	uint32_t heap_at; /* index + 1 in limits.heap; 0: nothing is due */
	uint32_t charged;
};

/* An entry of limits.heap. The hash breaks ties without a look at the limit. */
struct bucket_timer {
	uint64_t due_ns; /* mono */
	uint64_t hash;
	struct limit *limit;
};

/* The reservation of a concurrency key's last place; see limit_keep.c. */
struct limit_keep {
	struct heap_node *starved;  /* struct limit_starved, best first */
	uint64_t holders;           /* the sum of the key set hashes of the running attempts that have several keys */
	uint64_t watched_id;        /* the task for which the waiters wait */
	struct limit *next, **link; /* in limits.kept */
};

/* A task with several keys has one of these for each slot, after its slots. */
struct limit_starved {
	struct heap_node node;
	const struct task *task;
};

/* Dispatch reads only the first members, which share a cache line with the concurrency limiter. */
struct limit {
	uint8_t type; /* enum limit_type */
	uint8_t paused, shared;
	uint8_t configured; /* 1: it has stored settings */
	uint32_t refs;      /* of claims, members, debounced tasks, stored settings and a charged bucket */
	struct limiter limiters[LIMITER_KINDS];
	struct bucket bucket;
	uint64_t hash;
	struct queue *queue;                      /* of LIMIT_QUEUE and LIMIT_DEBOUNCE, with a reference */
	struct limit *root;                       /* of a key with an owner, with a reference */
	struct limit *members;                    /* of a root: the keys with owners */
	struct limit *next_member, **link_member; /* in that list */
	struct limit *next_listed;                /* used while a listing is sorted */
	struct task *front, *successor;           /* of LIMIT_DEBOUNCE */
	struct limit_keep keep;
	uint32_t max_waiting, weight;
	const char *owner; /* "": none */
	char name[];       /* followed by the owner */
};

struct limit_slot {
	struct limiter *limiter;
	struct claim *claim;
	struct limit_slot *next, **link; /* in the claim's list */
	struct task *task;
	uint8_t twin;
	uint8_t rate; /* the kind of the limiter, so that its limit can be located without a cache miss */
};

/* The keys of one task, until its last attempt has ended. A submitted task has them in its own block, before its record. */
struct limit_use {
	struct waiters *waiters; /* It is one of these waiters, or their scout; see limit_gate.c. */
	struct waiters *peers;   /* likewise */
	struct limit *debounce;
	struct task *replaces; /* set only during its submission */
	uint8_t count, cap;
	uint8_t admitted;
	struct limit_slot slots[]; /* concurrency keys, then rate keys, each sorted by name */
};

#define LIMIT_RECORD_MAX (DTSS_OWNER_LEN_MAX + 96) /* the data of a value */
#define LIMIT_VALUE_NAME_MAX (DTSS_NAME_LEN_MAX + 32)

/* --- limit_table.c --- */
struct limit_name {
	uint32_t type;
	const char *name; /* "" for a queue */
	const char *owner;
	struct queue *queue;
};
struct limit *limit_find(const struct dtss_sched *s, const struct limit_name *name);
struct limit *limit_get(struct dtss_sched *s, const struct limit_name *name); /* +1; NULL: no memory */
/* As limit_get(), but for LIMIT_QUEUE it takes the queue of that name, which is made if necessary. */
struct limit *limit_get_named(struct dtss_sched *s, const struct limit_name *name, const char *queue);
void limit_put(struct dtss_sched *s, struct limit *l);
int quota_stricter(const struct quota *a, const struct quota *b);
struct quota quota_of_rate(uint64_t count, uint64_t period_ms, uint64_t burst);
uint64_t quota_interval_ns(const struct quota *q);
int limiter_overridden(const struct limiter *g);
void limiter_resolve(struct dtss_sched *s, struct limiter *g); /* The quota in force may have changed. */
void limiter_refresh(struct dtss_sched *s, struct limiter *g); /* It may have opened or closed. */

/* --- limit_use.c --- */
void limit_share(struct dtss_sched *s, struct limit *root, int shared);

/* --- limit_gate.c --- */
/* Returns the first limiter that keeps the task from starting, or NULL. now is NULL for the time of the latest tick. */
const struct limiter *limit_blocker(const struct task *t, const struct dtss_time *now);
void waiters_wake(struct dtss_sched *s, struct limiter *g);
void waiters_flush(struct dtss_sched *s, struct limiter *g); /* Returns all of them to dispatch. */
int waiters_sound(const struct task *t);

/* --- limit_keep.c --- */
const struct task *keep_holder(const struct dtss_sched *s, const struct limiter *g); /* NULL: no place is reserved */
void keep_running(const struct task *t, int sign);
void keep_count(const struct limit_slot *slot, int sign); /* The slot leaves (-1) or enters (1) its counted limiter. */
void keep_watch(struct dtss_sched *s, struct limiter *g); /* A task waits for its reserved place. */
void keep_unwatch(struct limit *l);

/* --- limit_rate.c --- */
/* Makes room for bucket_merge() after a change of sharing. DTSS_E_NOMEM. */
int bucket_merge_reserve(struct dtss_sched *s, struct limit *root, int shared);
void bucket_merge(struct dtss_sched *s, struct limit *root);
int bucket_closed(const struct dtss_sched *s, const struct limit *l);
uint64_t bucket_wait_ms(const struct limit *l, struct dtss_time now);
void bucket_arm(struct dtss_sched *s, struct limit *l);
int bucket_load(struct dtss_sched *s, struct dtss_time now, struct limit *l, struct value *v, struct wire_in *in);
void bucket_drop(struct dtss_sched *s, struct limit *l);

/* --- limit_debounce.c --- */
int debounce_prepare(struct dtss_sched *s, const struct dtss_task_spec *spec, struct task *t);
void debounce_admit(struct dtss_sched *s, struct dtss_time now, const struct dtss_task_spec *spec, struct task *t);
int debounce_join(struct dtss_sched *s, struct task *t); /* DTSS_E_CORRUPT */
void debounce_release(struct dtss_sched *s, struct task *t);

/* --- limit_store.c --- */
enum limit_record { LIMIT_RECORD_SETTINGS, LIMIT_RECORD_BUCKET };
struct limit_settings {
	struct dtss_queue_policy policy;
	struct quota overrides[LIMITER_KINDS];
	uint32_t max_waiting, weight;
	uint8_t paused, shared;
};
void limit_value_name(const struct limit *l, enum limit_record record, char name[LIMIT_VALUE_NAME_MAX]);
struct limit *limit_of_value(const struct dtss_sched *s, const struct value *v); /* NULL: it is no record of a limit */
void limit_record_begin(struct wire_out *out, const struct limit *l, uint8_t *data, size_t cap);
size_t limit_record_end(struct wire_out *out);
/* Stores the settings and applies them. On an error, nothing has changed. */
int limit_configure(struct dtss_sched *s, struct dtss_time now, struct limit *l, const struct limit_settings *to);

/* --- limit_set.c --- */
int limit_rate_valid(const struct quota *q);

#endif
