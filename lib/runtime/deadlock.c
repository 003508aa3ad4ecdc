/* SPDX-License-Identifier: MIT */
#include "runtime/deadlock.h"
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "base/text.h"
#include "base/units.h"
#include "runtime/impl.h"

/*
 * A worker is stuck if every thread waits for a task that needs one of those threads, or that another handler is running.
 * That is a deadlock if all other workers are stuck too, which they show with a tag.
 *
 * The wait with the earliest deadline fails, because nothing frees a thread before then. Among equals, the newest one fails.
 */

#define DEADLOCK_READS_MAX 100       /* of the dependencies of one awaited task; a larger graph counts as not stuck */
#define DEADLOCK_CHAIN_MAX 1000      /* of the dependencies that the scheduler names as the reason, one after another */
#define DEADLOCK_PAUSE_MS 500        /* between two checks of a wait */
#define DEADLOCK_SLOW_PAUSE_MS 10000 /* after a check that has followed a long chain, and has found nothing */

struct deadlock_edge {
	uint64_t waiter, task;
};

struct deadlock {
	struct hub *hub;
	const struct hub_handler_wait *wait; /* NULL: a thread is free, so only a dependency on a waiter counts */
	struct deadlock_edge *edges;
	size_t count;
	uint64_t serial; /* of the hub's waits, when the edges were copied */
	int reads;
	int is_slow; /* 1: a chain of dependencies is longer than DEADLOCK_READS_MAX */
	/* These describe the tasks that need a thread. */
	int has_tags;        /* 1: one of them requires tags */
	int needs_peer;      /* 1: one of them may fit only other workers */
	uint32_t candidates; /* the most workers that match one of them */
	/* These count the scheduler's workers. */
	size_t visible;
	size_t takers, unstuck_takers; /* those that could run such a task */
};

/* ---- the awaited tasks ---- */

static void deadlock_keep_explanation(struct hub_ask *ask, const struct dtss_answer *answer)
{
	*(struct dtss_explanation *)ask->out = *answer->u.explanation;
}

/* The strings of the explanation are not valid. */
static int deadlock_explain(struct deadlock *d, uint64_t task, struct dtss_explanation *ret_explanation)
{
	struct hub_ask ask = { .keep = deadlock_keep_explanation, .out = ret_explanation, .request.u.task.v = task };

	return hub_ask(d->hub, &ask, DTSS_REQUEST_EXPLAIN);
}

static int deadlock_fits_here(struct hub *h, const struct dtss_task_spec *spec)
{
	int fits;

	pthread_mutex_lock(&h->lock);
	fits = spec->resource_count == 0 &&
	       dtss_tags_serve(h->queues.tags, h->queues.count, spec->queue != NULL ? spec->queue : "default");
	for (size_t i = 0; i < spec->tag_count && fits; i++)
		fits = text_listed(h->tags, h->tag_count, spec->tags[i]);
	pthread_mutex_unlock(&h->lock);
	return fits;
}

/* Returns 1 if a ready or delayed task stays unfinished until a handler's thread runs it. */
static int deadlock_awaits_handler(struct deadlock *d, const struct hub_entry *entry)
{
	const struct dtss_task_spec *spec = entry->spec;
	const int is_command = spec->argc > 0 || spec->image != NULL;
	const int can_expire = spec->start_deadline_ms > 0 && entry->task.attempts == 0;
	struct dtss_explanation explanation;

	if (is_command || can_expire || !d->wait->handles(d->wait->ctx, spec->name != NULL ? spec->name : "") ||
	    deadlock_explain(d, entry->task.id, &explanation) < 0)
		return 0;
	if (!deadlock_fits_here(d->hub, spec)) {
		if (explanation.why != DTSS_WHY_BUSY)
			return 0;
		d->needs_peer = 1;
	}
	d->has_tags |= spec->tag_count > 0;
	if (explanation.candidates > d->candidates)
		d->candidates = explanation.candidates;
	return 1;
}

struct deadlock_runner {
	char name[DTSS_NAME_LEN_MAX + 1];
	int is_peer;
};

static void deadlock_keep_runner(struct hub_ask *ask, const struct dtss_answer *answer)
{
	const struct dtss_task_view *task = answer->u.task;
	struct deadlock_runner *runner = ask->out;

	if (task->state == DTSS_TASK_RUNNING && task->attempt_count > 0 && task->spec->timeout_ms == 0)
		(void)snprintf(runner->name, sizeof runner->name, "%s", task->attempts[task->attempt_count - 1].worker);
}

static void deadlock_keep_peer(struct hub_ask *ask, const struct dtss_answer *answer)
{
	struct deadlock_runner *runner = ask->out;

	for (size_t i = 0; i < answer->u.workers.count; i++) {
		const struct dtss_worker_view *w = &answer->u.workers.workers[i];

		if (strcmp(w->name, runner->name) == 0)
			runner->is_peer = w->status != DTSS_WORKER_OFFLINE && !w->stopping && w->max_tasks > 0 &&
					  text_listed(w->tags, w->tag_count, DTSS_TAG_TAKES_PAYLOADS);
	}
}

/* Returns 1 if the task is running on a worker that deadlock_keep_workers() counts. */
static int deadlock_runs_on_peer(struct deadlock *d, uint64_t task)
{
	struct deadlock_runner runner = { "", 0 };
	struct hub_ask get = { .keep = deadlock_keep_runner, .out = &runner, .request.u.task.v = task };
	struct hub_ask workers = { .keep = deadlock_keep_peer, .out = &runner };

	return hub_ask(d->hub, &get, DTSS_REQUEST_GET) == 0 && hub_ask(d->hub, &workers, DTSS_REQUEST_WORKERS) == 0 &&
	       runner.is_peer;
}

/* Returns 1 if the task cannot finish before a worker thread is free. DEADLOCK_READS_MAX bounds the recursion. */
static int deadlock_needs_thread(struct deadlock *d, uint64_t task)
{
	struct hub_entry *entry;
	uint32_t state;
	int needs = 0;

	for (size_t i = 0; i < d->count; i++)
		needs |= d->edges[i].waiter == task;
	if (needs || DTSS_TASK_CELL(task) != DTSS_TASK_CELL(d->edges[0].waiter) || d->reads++ >= DEADLOCK_READS_MAX ||
	    hub_describe(d->hub, task, &entry) < 0)
		return needs;
	state = entry->task.state;
	if (d->wait != NULL && (state == DTSS_TASK_READY || state == DTSS_TASK_DELAYED))
		needs = deadlock_awaits_handler(d, entry);
	if (d->wait != NULL && state == DTSS_TASK_RUNNING && !d->wait->is_private)
		needs = deadlock_runs_on_peer(d, task);
	if (entry->task.retried_by != 0)
		needs = deadlock_needs_thread(d, entry->task.retried_by);
	for (size_t i = 0; state == DTSS_TASK_BLOCKED && i < entry->spec->after_count && !needs; i++)
		if (entry->spec->after_when == NULL || entry->spec->after_when[i] != DTSS_AFTER_STARTED)
			needs = deadlock_needs_thread(d, entry->spec->after[i].task.v);
	hub_entries_free(entry);
	return needs;
}

int hub_wait_is_cycle(struct hub *h, uint64_t waiter, uint64_t task)
{
	struct deadlock d = { .hub = h, .edges = &(struct deadlock_edge){ waiter, task }, .count = 1 };

	return deadlock_needs_thread(&d, task);
}

/* The scheduler's explanations skip finished dependencies, so they reach further into a large graph than the search does. */
static int deadlock_wait_needs_thread(struct deadlock *d, uint64_t task)
{
	struct dtss_explanation explanation;
	uint64_t blocker = task;

	d->reads = 0;
	if (deadlock_needs_thread(d, task))
		return 1;
	for (int i = 0; i < DEADLOCK_CHAIN_MAX; i++) {
		if (deadlock_explain(d, blocker, &explanation) < 0 || explanation.why != DTSS_WHY_DEPENDENCY)
			break;
		blocker = explanation.task.v;
		d->is_slow |= i >= DEADLOCK_READS_MAX;
	}
	d->reads = 0;
	return blocker != task && deadlock_needs_thread(d, blocker);
}

/* ---- the workers ---- */

/* Returns 1 if a worker with these tags takes the sort of task that needs a thread. */
static int deadlock_takes_tasks(const struct deadlock *d, const char *const *tags, size_t count)
{
	const int takes_tagged = text_listed(tags, count, DTSS_TAG_TAKES_TAGGED);
	const int takes_all = !takes_tagged && !text_listed(tags, count, DTSS_TAG_TAKES_COMMANDS);

	return takes_all || text_listed(tags, count, DTSS_TAG_TAKES_PAYLOADS) || (takes_tagged && d->has_tags);
}

static void deadlock_keep_workers(struct hub_ask *ask, const struct dtss_answer *answer)
{
	struct deadlock *d = ask->out;

	d->visible = answer->u.workers.count;
	for (size_t i = 0; i < answer->u.workers.count; i++) {
		const struct dtss_worker_view *w = &answer->u.workers.workers[i];
		const int is_online = w->kind == DTSS_WORKER_AGENT && w->status != DTSS_WORKER_OFFLINE && !w->stopping;
		/* The only worker that fits a task may be starting or restarting, and have no slots yet. */
		const int may_run = w->max_tasks > 0 || d->needs_peer;

		if (is_online && may_run && deadlock_takes_tasks(d, w->tags, w->tag_count)) {
			d->takers++;
			d->unstuck_takers += !text_listed(w->tags, w->tag_count, DTSS_TAG_STUCK);
		}
	}
}

/* Returns 1 if this worker is stuck. Unless its scheduler is private, that also counts the workers. */
static int deadlock_is_stuck(struct deadlock *d)
{
	struct hub_ask workers = { .keep = deadlock_keep_workers, .out = d };
	int is_taker;

	for (size_t i = 0; i < d->count; i++)
		if (!deadlock_wait_needs_thread(d, d->edges[i].task))
			return 0;
	pthread_mutex_lock(&d->hub->lock);
	is_taker = deadlock_takes_tasks(d, d->hub->tags, d->hub->tag_count);
	pthread_mutex_unlock(&d->hub->lock);
	if (!is_taker || d->wait->is_private)
		return is_taker;
	/* A worker's token lists only its own workers, so the explanations must not have counted any further ones. */
	return hub_ask(d->hub, &workers, DTSS_REQUEST_WORKERS) == 0 && d->candidates <= d->visible;
}

/* Adds or removes DTSS_TAG_STUCK. It reads the state under the hub's lock, so the last call sends the latest state. */
static void deadlock_update_tag(struct hub *h)
{
	if (hub_enter(h) < 0)
		return;
	pthread_mutex_lock(&h->handler_waits.lock);
	h->has_stuck_tag = h->handler_waits.is_stuck;
	pthread_mutex_unlock(&h->handler_waits.lock);
	hub_advertise(h, dtss_now());
	hub_turn(h);
	pthread_mutex_unlock(&h->lock);
}

/* ---- the waits ---- */

void hub_handler_wait_begin(struct hub *h, struct hub_handler_wait *wait)
{
	struct hub_handler_waits *waits = &h->handler_waits;

	pthread_mutex_lock(&waits->lock);
	wait->next = waits->newest;
	waits->newest = wait;
	waits->count++;
	waits->serial++;
	pthread_mutex_unlock(&waits->lock);
}

void hub_handler_wait_end(struct hub *h, struct hub_handler_wait *wait)
{
	struct hub_handler_waits *waits = &h->handler_waits;
	struct hub_handler_wait **link = &waits->newest;
	int was_stuck;

	pthread_mutex_lock(&waits->lock);
	while (*link != wait)
		link = &(*link)->next;
	*link = wait->next;
	waits->count--;
	waits->serial++;
	was_stuck = waits->is_stuck;
	waits->is_stuck = 0;
	pthread_mutex_unlock(&waits->lock);
	if (was_stuck)
		deadlock_update_tag(h);
}

/* Returns the wait that fails in a deadlock. There must be at least one. */
static const struct hub_handler_wait *deadlock_victim(const struct hub_handler_waits *waits)
{
	const struct hub_handler_wait *victim = waits->newest;

	for (const struct hub_handler_wait *wait = victim; wait != NULL; wait = wait->next)
		if (wait->deadline_ns < victim->deadline_ns)
			victim = wait;
	return victim;
}

/*
 * With the hub's lock. Allocates d->edges if every thread waits. Returns 0 instead if another wait would fail in a deadlock,
 * and so does the check.
 */
static int deadlock_copy_waits(struct deadlock *d)
{
	struct hub_handler_waits *waits = &d->hub->handler_waits;
	const struct hub_handler_wait *victim = NULL;

	pthread_mutex_lock(&waits->lock);
	if (d->hub->slots > 0 && waits->count >= d->hub->slots)
		victim = deadlock_victim(waits);
	if (victim == d->wait)
		d->edges = malloc(waits->count * sizeof *d->edges);
	else if (victim != NULL && victim->wake != NULL)
		pthread_cond_signal(victim->wake);
	for (const struct hub_handler_wait *wait = waits->newest; wait != NULL && d->edges != NULL; wait = wait->next)
		d->edges[d->count++] = (struct deadlock_edge){ wait->waiter, wait->task };
	d->serial = waits->serial;
	pthread_mutex_unlock(&waits->lock);
	return victim == NULL || victim == d->wait;
}

/* Stores the result of a check. Returns 0 if a wait has begun or ended since the check began, so that it does not count. */
static int deadlock_record(struct deadlock *d, int is_stuck)
{
	struct hub_handler_waits *waits = &d->hub->handler_waits;
	const int needs_tag = is_stuck && !d->wait->is_private;
	int is_current, has_changed;

	pthread_mutex_lock(&waits->lock);
	is_current = d->serial == waits->serial;
	has_changed = is_current && waits->is_stuck != needs_tag;
	if (has_changed)
		waits->is_stuck = needs_tag;
	pthread_mutex_unlock(&waits->lock);
	if (has_changed)
		deadlock_update_tag(d->hub);
	return is_current;
}

/* Returns 1 if all workers are stuck at this moment, and d->wait is the one to fail. */
static int deadlock_find(struct deadlock *d)
{
	int is_due, is_stuck;

	if (hub_enter(d->hub) < 0)
		return 0;
	/* Without a connection, the requests would outlast the wait's timeout. */
	is_due = hub_is_connected(d->hub) && deadlock_copy_waits(d);
	pthread_mutex_unlock(&d->hub->lock);
	if (!is_due)
		return 0;
	is_stuck = d->edges != NULL && deadlock_is_stuck(d);
	free(d->edges);
	if (!deadlock_record(d, is_stuck) || !is_stuck)
		return 0;
	/* A sole taker is this worker, whose tag may not have arrived yet. */
	return d->unstuck_takers == 0 || d->takers == 1;
}

int hub_handler_wait_is_deadlocked(struct hub *h, struct hub_handler_wait *wait)
{
	struct deadlock d = { .hub = h, .wait = wait };
	const int is_found = deadlock_find(&d);
	const uint64_t now_ns = dtss_now().mono_ns;
	const uint64_t confirm_ms = d.takers > 1 ? wait->peers_ms : HUB_DEADLOCK_MS;
	const uint64_t pause_ms = d.is_slow && !is_found ? DEADLOCK_SLOW_PAUSE_MS : DEADLOCK_PAUSE_MS;

	wait->check_ns = now_ns + pause_ms * NS_PER_MS;
	if (!is_found) {
		wait->deadlocked_ns = 0;
		return 0;
	}
	if (wait->deadlocked_ns == 0)
		wait->deadlocked_ns = now_ns;
	return wait->is_private || now_ns - wait->deadlocked_ns >= confirm_ms * NS_PER_MS;
}
