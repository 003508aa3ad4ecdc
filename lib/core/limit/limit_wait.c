/* SPDX-License-Identifier: MIT */
#include "core/limit/limit.h"

/*
 * Decides whether a running task may wait for another task.
 *
 * A common key is a conflict whatever its limit, because N waiting holders deadlock a limit of N. A queue's limit is an
 * operator's choice that must not break every parent task, so it is a conflict only for the last holder that begins to wait.
 * For that purpose, a check marks the attempt. No decision of the engine depends on the mark, so it is not stored or traced.
 */
#define WAIT_TASKS_MAX 1000 /* that one check examines */
#define WAIT_SEEN_SLOTS 4096

/* A breadth-first walk from the awaited task through its unresolved dependencies. */
struct wait_walk {
	const struct task *tasks[WAIT_TASKS_MAX];
	uint16_t seen[WAIT_SEEN_SLOTS]; /* a hash set of indices into tasks, plus 1 */
	size_t count;
};

static void wait_visit(struct wait_walk *w, const struct task *t)
{
	size_t at = (size_t)(t->ready.id * 2654435761u % WAIT_SEEN_SLOTS);

	while (w->seen[at] && w->tasks[w->seen[at] - 1] != t)
		at = (at + 1) % WAIT_SEEN_SLOTS;
	if (w->seen[at])
		return;
	w->tasks[w->count++] = t;
	w->seen[at] = (uint16_t)w->count;
}

static const struct limiter *wait_queue_limiter(const struct task *t)
{
	const struct limiter *g = t->queue->limit ? &t->queue->limit->limiters[LIMITER_CONCURRENCY] : NULL;

	return g && g->quota.count ? g : NULL;
}

/* Returns 1 if the queue is full of attempts that wait for its tasks. */
static int wait_queue_stuck(const struct dtss_sched *s, const struct task *waiter)
{
	const struct limiter *g = wait_queue_limiter(waiter);
	uint32_t waiting = 0;

	if (!g || g->running < g->quota.count)
		return 0;
	for (const struct worker *w = s->first_worker; w; w = w->next)
		for (const struct task *t = w->live; t; t = t->tries->next_live)
			waiting += t->queue == waiter->queue && task_live(t)->waits;
	return waiting >= g->quota.count;
}

/* Reads the specification, because an array has no keys of its own and its indices may not exist yet. */
static int wait_common_key(const struct dtss_sched *s, const struct limit_use *held, const struct task *t,
			   const struct limit **ret_key)
{
	struct dtss_task_spec *spec;
	int error = dtss_spec_decode(task_spec(t), t->spec_len, &s->mem, &spec);

	if (error)
		return error;
	for (size_t i = 0; i < held->count && held->slots[i].limiter->kind == LIMITER_CONCURRENCY; i++) {
		const struct limit *l = held->slots[i].limiter->counted->limit;

		if (!l->shared && strcmp(l->owner, spec->owner ? spec->owner : "") != 0)
			continue;
		for (size_t j = 0; j < spec->concurrency_count && !*ret_key; j++)
			if (strcmp(l->name, spec->concurrency[j].name) == 0)
				*ret_key = l;
	}
	dtss_spec_free(spec, &s->mem);
	return 0;
}

static int wait_explain(const struct task *waiter, const struct task *t, const struct limit *key, struct sentence *out)
{
	sentence_add(out, "task ");
	sentence_number(out, waiter->ready.id);
	if (key)
		sentence_quoted(out, key->shared ? " holds shared key " : " holds key ", key->name, "");
	else
		sentence_quoted(out, " holds the last slot of queue ", t->queue->name->text, "");
	sentence_add(out, ", which task ");
	sentence_number(out, t->ready.id);
	sentence_add(out, " needs, so waiting could deadlock; ");
	sentence_add(out, key ? "use different keys" : "use different queues");
	sentence_add(out, ", or move the remaining work to a task that depends on it");
	return 1;
}

/* Returns 1 if t needs a key that the waiter holds, and explains that. Otherwise returns 0 or DTSS_E_NOMEM. */
static int wait_needs_key(const struct dtss_sched *s, const struct task *waiter, const struct task *t,
			  struct sentence *out)
{
	const struct limit *key = NULL;

	if (t->limits && waiter->limits->debounce == t->limits->debounce)
		key = t->limits->debounce;
	if (wait_common_key(s, waiter->limits, t, &key) != 0)
		return DTSS_E_NOMEM;
	return key ? wait_explain(waiter, t, key, out) : 0;
}

int limit_wait_holds(const struct dtss_sched *s, dtss_task_id waiter, uint64_t fence)
{
	const struct task *t = task_any(s, waiter.v);

	return t && task_live(t) && task_live(t)->fence == fence && (t->limits || wait_queue_limiter(t));
}

int limit_wait_conflict(struct dtss_sched *s, dtss_task_id waiter, dtss_task_id awaited, struct sentence *out)
{
	const struct task *holder = task_any(s, waiter.v), *t = task_any(s, awaited.v), *queued = NULL;
	struct wait_walk *w = sched_view_room(s, sizeof *w);
	int rc = 0;

	if (!w)
		return DTSS_E_NOMEM;
	memset(w->seen, 0, sizeof w->seen);
	w->count = 0;
	if (t)
		wait_visit(w, t);
	for (size_t i = 0; i < w->count && rc == 0; i++) {
		t = w->tasks[i];
		if (dtss_task_state_terminal(t->state))
			continue;
		task_live(holder)->waits |= t->queue == holder->queue;
		if (task_live(t))
			continue;
		if (!queued && t->queue == holder->queue)
			queued = t;
		rc = holder->limits ? wait_needs_key(s, holder, t, out) : 0;
		for (size_t j = 0; t->waiting && j < t->dep_count && w->count < WAIT_TASKS_MAX; j++)
			if (t->deps[j].parent)
				wait_visit(w, t->deps[j].parent);
	}
	if (rc != 0 || !queued || !wait_queue_stuck(s, holder))
		return rc;
	task_live(holder)->waits = 0; /* It gets an error instead. */
	return wait_explain(holder, queued, NULL, out);
}
