/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CORE_LIMIT_HOOKS_H
#define DTSS_CORE_LIMIT_HOOKS_H

#include <dtss/sched.h>
#include "base/map.h"

/* The calls that the rest of the engine makes into lib/core/limit. limit.h has the data structures. */
struct bucket_timer;
struct limit;
struct limiter;
struct queue;
struct sentence;
struct task;
struct wire_in;

struct limits {
	struct map table;   /* struct limit */
	struct map waiters; /* struct waiters */
	struct bucket_timer *heap;
	struct limit *kept; /* a list of the keys whose waiters wait for a reserved place */
	size_t heap_count, heap_cap;
	size_t buckets;    /* that are charged */
	size_t overrides;  /* keys with stored settings */
	size_t policies;   /* queues with a policy */
	uint64_t now_ns;   /* mono: the latest tick. Rate limits open only in a tick. */
	char refusal[192]; /* the text of the latest problem with a cap */
};

static inline int limit_named(const struct dtss_task_spec *spec)
{
	return spec->concurrency_count || spec->rate_count || spec->debounce;
}

/* --- limit_use.c. limit_admit() and limit_release() need t->limits. --- */
size_t limit_room(const struct dtss_task_spec *spec); /* the bytes that limit_prepare() uses right after the task */
/* Sets t->limits for a task that names keys. Only a new submission is debounced. DTSS_E_NOMEM, DTSS_E_FULL. */
int limit_prepare(struct dtss_sched *s, const struct dtss_task_spec *spec, struct task *t, int submitted);
int limit_join(struct dtss_sched *s, const struct dtss_task_spec *spec, struct task *t); /* The task was loaded. */
void limit_admit(struct dtss_sched *s, struct dtss_time now, const struct dtss_task_spec *spec, struct task *t);
void limit_running(struct dtss_sched *s, struct task *t, int sign); /* An attempt began (1) or ended (-1). */
void limit_release(struct dtss_sched *s, struct task *t);           /* It has finished and has no live attempt. */

/* --- limit_gate.c --- */
int limit_closed(const struct task *t);                 /* 1: a limit keeps this ready task from starting. */
int limit_divert(struct dtss_sched *s, struct task *t); /* Takes such a task out of dispatch. DTSS_E_NOMEM. */
/* A ready task with t->limits is unqueued. Returns 1 if it was diverted, and so is not in dispatch. */
int limit_unqueue(struct dtss_sched *s, struct task *t);

/* --- limit_keep.c --- */
int limit_needs_several(const struct task *t);                         /* 1: it has several concurrency keys. */
void limit_starved(struct dtss_sched *s, struct task *t, int starved); /* That mark or the task's rank has changed. */
/* Returns a key whose last place is reserved against this ready task, or NULL. */
const struct limiter *limit_kept(const struct dtss_sched *s, const struct task *t);
void limits_review(struct dtss_sched *s); /* Wakes the waiters of the reservations that have ended. */

/* --- limit_rate.c --- */
int limit_refund(struct dtss_sched *s, const struct task *t);  /* The live attempt was declined. DTSS_E_NOMEM. */
int limit_reserve(struct dtss_sched *s, const struct task *t); /* Makes room for limit_charge(). DTSS_E_NOMEM. */
void limit_charge(struct dtss_sched *s, struct dtss_time now, const struct task *t);
int limits_tick(struct dtss_sched *s, struct dtss_time now, size_t *budget); /* DTSS_E_NOMEM */
uint64_t limits_next_ns(const struct dtss_sched *s);
uint64_t limits_digest(const struct dtss_sched *s);
int limits_snapshot(struct dtss_sched *s, struct dtss_snapshot *c, const void **ret_piece, size_t *ret_len);
int limits_restore(struct dtss_sched *s, struct wire_in *in);

/* --- limit_debounce.c --- */
/* Returns 1 if submitting this task would replace a waiting one. */
int debounce_replaces(const struct dtss_sched *s, struct dtss_time now, const struct dtss_task_spec *spec);
void debounce_submitted(struct dtss_sched *s, struct dtss_time now, struct task *t); /* Cancels the replaced task. */
void debounce_attempt_ended(struct dtss_sched *s, struct dtss_time now, struct task *t);

/* --- limit_store.c --- */
struct value;
/* Loads the value *at, if it is a limit, and advances *at. Returns 1, 0 at the end, DTSS_E_NOMEM or DTSS_E_CORRUPT. */
int limits_load_next(struct dtss_sched *s, struct dtss_time now, struct value **at);
void limits_drop(struct dtss_sched *s); /* after all tasks have released their keys */

/* --- limit_set.c --- */
uint32_t limit_max_waiting(const struct queue *q); /* UINT32_MAX: none */

/* --- limit_explain.c --- */
/* Returns 1 if a limit keeps this ready task from starting, and explains that. */
int explain_limit(const struct dtss_sched *s, struct dtss_time now, const struct task *t, struct dtss_explanation *e,
		  struct sentence *out);
/* Extends the explanation of a running array if its next index waits for a limit. */
void explain_array_limit(const struct dtss_sched *s, struct dtss_time now, const struct task *t, struct sentence *out);
void explain_debounce(const struct task *t, struct sentence *out); /* Extends the explanation of a delay. */

/* --- limit_verify.c --- */
const char *limits_violation(const struct dtss_sched *s); /* NULL: S16 holds */

#endif
