/* SPDX-License-Identifier: MIT */
#ifndef DTSS_SHARE_H
#define DTSS_SHARE_H

#include <stddef.h>
#include <stdint.h>
#include <dtss/sched.h>

/*
 * Queue settings and key overrides. Both are durable, and a change applies at once to the tasks that are already waiting.
 * Running attempts are never stopped by a change. See dtss_limits(7).
 */

/* Selects the members that a call changes. The other members keep their values. */
enum dtss_share_field {
	DTSS_SHARE_PAUSED = 1, /* queues only */
	DTSS_SHARE_CONCURRENCY = 2,
	DTSS_SHARE_RATE = 4,        /* rate_count, rate_period_ms and rate_burst together */
	DTSS_SHARE_MAX_WAITING = 8, /* queues only */
	DTSS_SHARE_WEIGHT = 16,     /* queues only */
	DTSS_SHARE_SHARED = 32,     /* keys only */
	DTSS_SHARE_REMOVE = 64,     /* A selected concurrency, rate, max_waiting or weight that is 0 is removed. */
	DTSS_SHARE_POLICY = 128     /* queues only */
};

/* The rules of a queue's policy. Defaults and caps apply when a task is submitted. */
enum dtss_queue_rule {
	DTSS_QUEUE_DEFAULT_CPU = 0, /* in thousandths of a CPU */
	DTSS_QUEUE_MAX_CPU = 1,
	DTSS_QUEUE_DEFAULT_MEMORY = 2, /* in bytes */
	DTSS_QUEUE_MAX_MEMORY = 3,
	DTSS_QUEUE_DEFAULT_GPU = 4,
	DTSS_QUEUE_MAX_GPU = 5,         /* may be 0 */
	DTSS_QUEUE_DEFAULT_TIMEOUT = 6, /* in milliseconds */
	DTSS_QUEUE_MAX_TIMEOUT = 7,
	DTSS_QUEUE_DEFAULT_PRIORITY = 8,
	DTSS_QUEUE_MAX_PRIORITY = 9,
	DTSS_QUEUE_FAIR_BY_OWNER = 10,  /* Its only value is 1; see dtss_fairness(7). */
	DTSS_QUEUE_DEFAULT_RETRIES = 11 /* for a task whose retry.attempts_max is 0 or 1 */
};

/* Both masks have a bit 1 << enum dtss_queue_rule for each rule. A change keeps the rules that are in neither. */
struct dtss_queue_policy {
	uint64_t set;
	uint64_t remove;    /* 0 in a view */
	int64_t values[16]; /* by enum dtss_queue_rule; 0 unless the rule is in set */
};

/* A selected limit or weight of 0 is an error, unless fields has DTSS_SHARE_REMOVE. */
struct dtss_queue_settings {
	size_t size;
	const char *queue;
	uint64_t fields;         /* enum dtss_share_field; at least one */
	uint64_t paused;         /* 1: no task of the queue starts */
	uint64_t concurrency;    /* attempts at a time, including stopping ones; at most DTSS_LIMIT_MAX */
	uint64_t rate_count;     /* starts per period; at most DTSS_LIMIT_MAX */
	uint64_t rate_period_ms; /* 1 to DTSS_DURATION_MS_MAX if rate_count is set */
	uint64_t rate_burst;     /* at most DTSS_LIMIT_MAX; 0: 1 */
	uint64_t max_waiting;    /* a submission beyond this many waiting tasks fails with DTSS_E_FULL */
	uint64_t weight;         /* at most DTSS_WEIGHT_MAX; see dtss_fairness(7) */
	struct dtss_queue_policy policy;
};

/* Whether a queue keeps up and its attempts succeed; see dtss_sched_queue_stats(3). This struct never grows. */
struct dtss_queue_health {
	uint64_t oldest_ready_ms; /* the longest time for which a task has been in the state ready */
	uint64_t recent_attempts; /* the latest attempts that have succeeded or failed */
	uint64_t recent_failures; /* those of them that have failed */
	uint64_t failing;         /* 1: most attempts fail, and the queue has not recovered */
};

struct dtss_queue_view {
	size_t size;
	const char *queue;
	uint64_t paused; /* The settings are as in struct dtss_queue_settings. */
	uint64_t concurrency;
	uint64_t rate_count;
	uint64_t rate_period_ms;
	uint64_t rate_burst;
	uint64_t max_waiting;
	uint64_t weight;
	uint64_t waiting; /* tasks that are blocked, held, delayed or ready */
	uint64_t ready;
	uint64_t running; /* attempts that are leased, running or stopping */
	struct dtss_queue_policy policy;
	struct dtss_queue_health health; /* zero except in the response to DTSS_REQUEST_QUEUES */
};

/*
 * Overrides the limits that tasks specify for a key. The concurrency applies to the tasks that name the key in
 * dtss_task_spec.concurrency, and the rate applies to those that name it in dtss_task_spec.rates. A selected limit of 0 is an
 * error, unless fields has DTSS_SHARE_REMOVE.
 *
 * Each owner has its own key of a given name, unless that name is shared. An override without an owner applies to each of
 * those keys. An override with an owner takes precedence, but is suspended while the name is shared.
 */
struct dtss_limit_settings {
	size_t size;
	const char *key;
	const char *owner; /* NULL: every owner */
	uint64_t fields;   /* enum dtss_share_field; at least one */
	uint64_t concurrency;
	uint64_t rate_count;
	uint64_t rate_period_ms;
	uint64_t rate_burst;
	uint64_t shared; /* 1: the tasks of all owners count against one key. owner must be NULL. */
};

/* A key that an unfinished task names, or that has an override. */
struct dtss_limit_view {
	size_t size;
	const char *key;
	const char *owner;   /* NULL: a shared key, the key of tasks without an owner, or an override for every owner */
	uint64_t overridden; /* enum dtss_share_field: the limits below that come from an override */
	uint64_t shared;     /* 1: all owners use this key */
	uint64_t concurrency; /* the limit in force; 0: none */
	uint64_t rate_count;  /* the rate in force; 0: none */
	uint64_t rate_period_ms;
	uint64_t rate_burst;
	uint64_t waiting; /* tasks that name the key and are blocked, held, delayed or ready */
	uint64_t running; /* attempts that name the key and are leased, running or stopping */
	uint64_t next_ms; /* the time until the rate allows another start; 0: it allows one now */
};

/* Selects one page of keys, sorted by key and then by owner. Zero is the default everywhere. */
struct dtss_limit_query {
	size_t size;
	const char *key;         /* only keys of this name; NULL: all */
	const char *owner;       /* only the keys of this owner, and shared keys; NULL: all */
	const char *after_key;   /* the key of the last view on the previous page; NULL: the first page */
	const char *after_owner; /* the owner of that view */
	uint64_t limit;          /* at most DTSS_LIST_MAX; 0: that many */
};

#ifdef __cplusplus
extern "C" {
#endif

/* The queue need not have tasks. DTSS_E_INVALID, DTSS_E_TOO_BIG, DTSS_E_FULL; see dtss_sched_problem(). */
DTSS_API int dtss_sched_queue_set(struct dtss_sched *s, struct dtss_time now,
				  const struct dtss_queue_settings *settings);
/* The caller sets ret_view->size. DTSS_E_NOT_FOUND: the queue has neither tasks nor settings. */
DTSS_API int dtss_sched_queue_get(struct dtss_sched *s, const char *queue, struct dtss_queue_view *ret_view);
/* Returns the queue with the smallest name above after, or the first queue if after is NULL. DTSS_E_NOT_FOUND: none. */
DTSS_API int dtss_sched_queue_next(struct dtss_sched *s, const char *after, struct dtss_queue_view *ret_view);
/* An unknown queue gets zeros. NULL combines the queues beyond DTSS_QUEUE_STATS_MAX. */
DTSS_API void dtss_sched_queue_health(const struct dtss_sched *s, struct dtss_time now, const char *queue,
				      struct dtss_queue_health *ret_health);

/* The key need not be in use. DTSS_E_INVALID, DTSS_E_TOO_BIG, DTSS_E_FULL; see dtss_sched_problem(). */
DTSS_API int dtss_sched_limit_set(struct dtss_sched *s, struct dtss_time now,
				  const struct dtss_limit_settings *settings);
/* Returns 1 if more pages follow, else 0. The views are valid until the next call on the handle. Step through them by their
 * size member. query may be NULL. DTSS_E_INVALID, DTSS_E_TOO_BIG. */
DTSS_API int dtss_sched_limit_list(struct dtss_sched *s, struct dtss_time now, const struct dtss_limit_query *query,
				   const struct dtss_limit_view **ret_views, size_t *ret_count);

#ifdef __cplusplus
}
#endif
#endif
