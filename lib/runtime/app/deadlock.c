/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "base/text.h"
#include "runtime/app/app.h"

/*
 * Detects handlers that wait for jobs which no thread is left to run. A worker is stuck if every thread waits for a job that
 * needs one of those threads, or that another handler is running. That is a deadlock if all other workers are stuck too,
 * which they show with a tag.
 *
 * The wait with the earliest deadline fails, because nothing frees a thread before then. Among equals, the newest one fails.
 */

#define DEADLOCK_READS_MAX 100 /* of the dependencies of one awaited job; a larger graph counts as not stuck */
#define DEADLOCK_CHECKS 3      /* The tags of other workers may be out of date, so they must agree this often. */

struct deadlock {
	struct dtss_app *app;
	size_t count;
	uint64_t awaited[DTSS_APP_THREADS_MAX];
	uint64_t waiting[DTSS_APP_THREADS_MAX]; /* the jobs of the waiting handlers */
	int has_free_thread;                    /* 1: only a dependency on a waiting job counts */
	int reads;
	int has_tags;       /* 1: one of the jobs requires tags */
	int others;         /* workers that are not stuck, and that could run such a job */
	uint64_t unstarted; /* one of the jobs that need a thread */
	size_t visible;     /* the number of workers in the list */
};

static int deadlock_runs_here(struct deadlock *d, const struct dtss_task_spec *spec)
{
	const struct dtss_queue_tags *queues = &d->app->hub->queues;

	for (size_t i = 0; i < spec->tag_count; i++)
		if (!text_listed(d->app->tags, d->app->tag_count, spec->tags[i]))
			return 0;
	d->has_tags |= spec->tag_count > 0;
	if (spec->argc > 0 || spec->image != NULL || spec->resource_count > 0)
		return 0;
	if (spec->name == NULL || app_handler_find(d->app, spec->name) == NULL)
		return 0;
	return dtss_tags_serve(queues->tags, queues->count, spec->queue != NULL ? spec->queue : "default");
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

/* Returns 1 if the job is running on a worker that deadlock_is_everywhere() counts unless it is stuck. */
static int deadlock_runs_on_peer(struct deadlock *d, uint64_t task)
{
	struct deadlock_runner runner = { "", 0 };
	struct hub_ask get = { .keep = deadlock_keep_runner, .out = &runner, .request.u.task.v = task };
	struct hub_ask workers = { .keep = deadlock_keep_peer, .out = &runner };

	return hub_ask(d->app->hub, &get, DTSS_REQUEST_GET) == 0 &&
	       hub_ask(d->app->hub, &workers, DTSS_REQUEST_WORKERS) == 0 && runner.is_peer;
}

/* Returns 1 if the job cannot finish before a worker thread is free. DEADLOCK_READS_MAX bounds the recursion. */
static int deadlock_needs_thread(struct deadlock *d, uint64_t task)
{
	struct hub_entry *entry;
	int needs = 0;

	for (size_t i = 0; i < d->count; i++)
		needs |= d->waiting[i] == task;
	if (needs || DTSS_TASK_CELL(task) != DTSS_TASK_CELL(d->waiting[0]) || d->reads++ >= DEADLOCK_READS_MAX ||
	    hub_describe(d->app->hub, task, &entry) < 0)
		return needs;
	if (entry->task.state == DTSS_TASK_READY || entry->task.state == DTSS_TASK_DELAYED)
		needs = !d->has_free_thread && deadlock_runs_here(d, entry->spec);
	if (needs)
		d->unstarted = task;
	if (entry->task.state == DTSS_TASK_RUNNING && !d->has_free_thread && !d->app->is_alone)
		needs = deadlock_runs_on_peer(d, task);
	if (entry->task.retried_by != 0)
		needs = deadlock_needs_thread(d, entry->task.retried_by);
	for (size_t i = 0; entry->task.state == DTSS_TASK_BLOCKED && i < entry->spec->after_count && !needs; i++)
		if (entry->spec->after_when == NULL || entry->spec->after_when[i] != DTSS_AFTER_STARTED)
			needs = deadlock_needs_thread(d, entry->spec->after[i].task.v);
	hub_entries_free(entry);
	return needs;
}

int app_check_cycle(const struct dtss_job *job, uint64_t task)
{
	struct deadlock d = { .app = job->app, .count = 1, .waiting = { job->work->task }, .has_free_thread = 1 };

	if (task == job->work->task)
		return app_fail(DTSS_E_STATE, "job %" PRIu64 " cannot wait for itself", task);
	if (deadlock_needs_thread(&d, task))
		return app_fail(DTSS_E_STATE,
				"deadlock: job %" PRIu64 " depends on job %" PRIu64 ", which is waiting for it", task,
				job->work->task);
	return 0;
}

static int deadlock_takes_jobs(const struct deadlock *d, const struct dtss_worker_view *worker)
{
	const int tagged = text_listed(worker->tags, worker->tag_count, DTSS_TAG_TAKES_TAGGED);

	return text_listed(worker->tags, worker->tag_count, DTSS_TAG_TAKES_PAYLOADS) || (tagged && d->has_tags) ||
	       !(tagged || text_listed(worker->tags, worker->tag_count, DTSS_TAG_TAKES_COMMANDS));
}

static void deadlock_keep_workers(struct hub_ask *ask, const struct dtss_answer *answer)
{
	struct deadlock *d = ask->out;

	d->visible = answer->u.workers.count;
	for (size_t i = 0; i < answer->u.workers.count; i++) {
		const struct dtss_worker_view *worker = &answer->u.workers.workers[i];

		d->others += worker->kind == DTSS_WORKER_AGENT && worker->status != DTSS_WORKER_OFFLINE &&
			     !worker->stopping && worker->max_tasks > 0 && deadlock_takes_jobs(d, worker) &&
			     !text_listed(worker->tags, worker->tag_count, DTSS_TAG_STUCK);
	}
}

static void deadlock_keep_candidates(struct hub_ask *ask, const struct dtss_answer *answer)
{
	struct deadlock *d = ask->out;

	d->others += answer->u.explanation->candidates > d->visible;
}

/* A worker's token lists only its own workers, so the job's explanation must not count any further ones. */
static int deadlock_is_everywhere(struct deadlock *d)
{
	struct hub_ask workers = { .keep = deadlock_keep_workers, .out = d };
	struct hub_ask why = { .keep = deadlock_keep_candidates, .out = d, .request.u.task.v = d->unstarted };

	return hub_ask(d->app->hub, &workers, DTSS_REQUEST_WORKERS) == 0 && d->others == 0 &&
	       (d->unstarted == 0 || hub_ask(d->app->hub, &why, DTSS_REQUEST_EXPLAIN) == 0) && d->others == 0;
}

/* With the lock. Returns 1 if every thread waits and this waiter is the one to fail. Otherwise that one is woken. */
static int deadlock_is_candidate(struct deadlock *d, const struct app_waiter *self)
{
	struct app_waiter *first = NULL;

	for (struct app_waiter *waiter = d->app->waiters; waiter != NULL; waiter = waiter->next) {
		if (waiter->job == NULL)
			continue;
		d->awaited[d->count] = waiter->task;
		d->waiting[d->count++] = waiter->job->work->task;
		if (first == NULL || waiter->deadline_ns < first->deadline_ns)
			first = waiter;
	}
	if (first == NULL || d->count < (size_t)d->app->thread_count)
		return 0;
	if (first != self && d->app->is_alone)
		pthread_cond_signal(&first->wake);
	return first == self;
}

int app_check_deadlock(struct dtss_app *app, struct app_waiter *waiter)
{
	struct deadlock d = { .app = app };
	int stuck, changed;
	uint64_t serial;

	pthread_mutex_lock(&app->lock);
	serial = app->waits_serial;
	stuck = deadlock_is_candidate(&d, waiter);
	pthread_mutex_unlock(&app->lock);
	if (!stuck) {
		waiter->stuck_checks = 0;
		return 0;
	}
	for (size_t i = 0; i < d.count && stuck; i++) {
		d.reads = 0;
		stuck = deadlock_needs_thread(&d, d.awaited[i]);
	}
	pthread_mutex_lock(&app->lock);
	stuck = stuck && serial == app->waits_serial;
	changed = !app->is_alone && app->is_stuck != stuck;
	app->is_stuck = stuck && !app->is_alone;
	pthread_mutex_unlock(&app->lock);
	if (changed)
		(void)app_offer(app); /* Without memory, this worker counts as not stuck. */
	if (stuck && !app->is_alone)
		stuck = deadlock_is_everywhere(&d);
	waiter->stuck_checks = stuck ? waiter->stuck_checks + 1 : 0;
	if (waiter->stuck_checks < (app->is_alone ? 1 : DEADLOCK_CHECKS))
		return 0;
	return app_fail(DTSS_E_STATE,
			"deadlock: job %" PRIu64 " cannot finish, because every worker thread is waiting for a job; "
			"start more threads, or submit a follow-up job with options.after instead of waiting",
			waiter->task);
}
