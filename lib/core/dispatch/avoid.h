/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CORE_AVOID_H
#define DTSS_CORE_AVOID_H

#include "core/engine.h"

/* How long a retry waits for a busy worker. Handlers are usually short, and the busy program may not even have the handler. */
#define AVOID_COMMAND_MS 300000
#define AVOID_HANDLER_MS 30000
#define AVOID_FAULTS_MAX 32 /* A misspelled secret must not visit every worker of a large cluster. */

/* How well a worker suits a task, judging by the task's attempts. The lowest rank is the best. */
enum avoid_rank { AVOID_UNTRIED, AVOID_FAILED, AVOID_PAUSED, AVOID_UNABLE };

static inline int avoid_waits(const struct task *t)
{
	return t->tries && t->tries->avoid_ns;
}

/* Returns 1 if the task has had no attempt, and it or its array was created by a manual retry. */
static inline int avoid_is_manual_retry(const struct task *t)
{
	return t->kin && !t->attempt_count &&
	       (t->kin->retry_of || (t->kin->array && t->kin->array->task->kin->retry_of));
}

/* Returns 1 if the task may have to wait for a better worker. */
static inline int avoid_applies(const struct dtss_sched *s, const struct task *t)
{
	return avoid_waits(t) || (s->paused && avoid_is_manual_retry(t) && sched_since(s, RULES_0_5));
}

/* Once its wait has expired, a retry avoids only paused workers. A manual retry starts that way. */
static inline int avoid_has_expired(const struct task *t)
{
	return !avoid_waits(t) || t->tries->avoid_ns == DTSS_NEVER;
}

int avoid_is_failure(const struct attempt *a);
/* Returns the task's last attempt that failed on the worker or was declined by it, or NULL. */
const struct attempt *avoid_last(const struct task *t, const struct intern *worker);
/* Returns 1 if the last attempt failed through its worker's fault, and another worker could run the task. */
int avoid_excuses(const struct dtss_sched *s, const struct task *t);
/* Returns the worker for a task with attempts or a manual retry, given the best one by the placement policy. */
struct worker *avoid_choose(const struct dtss_sched *s, const struct task *t, struct worker *best);
/* Returns a busy worker that the task prefers to all workers with room, or NULL. Requires avoid_applies(). */
const struct worker *avoid_awaited(const struct dtss_sched *s, const struct task *t);
/* Returns how well the worker suits the task, given the task's attempts and the worker's health. */
enum avoid_rank avoid_worker_rank(const struct task *t, const struct worker *w);
/* Is 0 for an attempt that says nothing about its worker. */
enum avoid_rank avoid_rank_of(const struct attempt *a);

/* --- avoid_wait.c --- */
void avoid_begin(struct dtss_sched *s, struct dtss_time now, struct task *t); /* The task has become ready. */
void avoid_expire(struct dtss_sched *s, struct task *t);
void avoid_end(struct dtss_sched *s, struct task *t);
int avoid_divert(struct dtss_sched *s, struct task *t); /* DTSS_E_NOMEM */
void avoid_unqueue(struct dtss_sched *s, struct task *t);
/* Returns the first diverted task that other workers have declined and that this one could run, or NULL. */
struct task *avoid_first_declined(const struct dtss_sched *s, const struct worker *w);
void avoid_review(struct dtss_sched *s);

/* query/explain_workers.c: returns 1 if the task waits for a better worker, and explains that. */
int explain_avoid(const struct dtss_sched *s, struct dtss_time now, const struct task *t, struct dtss_explanation *e,
		  struct sentence *out);

#endif
