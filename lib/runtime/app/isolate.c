/* SPDX-License-Identifier: MIT */
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include "runtime/app/app.h"

/*
 * A crash counts against every attempt that the worker holds, started or not. A suspect, which is a job that one more crash
 * would quarantine, therefore runs alone: the worker offers a single slot, and returns the jobs that it has not started. It
 * stays at one slot until it gets an ordinary job, because suspects come in groups.
 */

#define ISOLATE_MS 60000       /* After this time, a long or hung suspect no longer holds up ordinary jobs. */
#define ISOLATE_SNOOZE_MS 5000 /* for other suspects from then on */
#define ISOLATE_SETTLE_MS 5000 /* the longest wait for the scheduler to take the other jobs back */
#define ISOLATE_POLL_MS 10

struct isolate_check {
	char worker[DTSS_NAME_LEN_MAX + 1];
	uint32_t admitted;
	int holds_others;
};

/* With the hub's lock. */
static void isolate_set(struct dtss_app *app, int is_active)
{
	app->isolation.is_active = app->hub->is_serial = is_active;
	(void)hub_resize(app->hub, dtss_now()); /* The full count has been accepted before. */
	hub_poke(app->hub);
}

static void isolate_keep_name(struct hub_ask *ask, const struct dtss_answer *answer)
{
	const struct dtss_task_view *task = answer->u.task;
	struct isolate_check *check = ask->out;

	if (task->attempt_count > 0)
		(void)snprintf(check->worker, sizeof check->worker, "%s",
			       task->attempts[task->attempt_count - 1].worker);
}

static void isolate_keep_worker(struct hub_ask *ask, const struct dtss_answer *answer)
{
	struct isolate_check *check = ask->out;

	for (size_t i = 0; i < answer->u.workers.count; i++) {
		const struct dtss_worker_view *worker = &answer->u.workers.workers[i];

		if (strcmp(worker->name, check->worker) == 0)
			check->holds_others = worker->max_tasks > 1 || worker->leased > check->admitted;
	}
}

/* Assignments may still be on their way, so only the scheduler knows when the worker holds no unstarted job. */
static void isolate_settle(const struct dtss_job *job)
{
	const uint64_t deadline_ns = app_deadline_ns(ISOLATE_SETTLE_MS);
	struct isolate_check check = { .worker = "" };
	struct hub_ask ask = { .keep = isolate_keep_name, .out = &check, .request.u.task.v = job->work->task };

	if (hub_ask(job->app->hub, &ask, DTSS_REQUEST_GET) < 0)
		return;
	while (dtss_now().mono_ns < deadline_ns) {
		ask = (struct hub_ask){ .keep = isolate_keep_worker, .out = &check };
		check.admitted = (uint32_t)job->app->isolation.admitted;
		if (hub_ask(job->app->hub, &ask, DTSS_REQUEST_WORKERS) < 0 || !check.holds_others)
			return;
		(void)poll(NULL, 0, ISOLATE_POLL_MS);
	}
}

uint64_t app_admit(const struct dtss_job *job)
{
	struct dtss_app *app = job->app;
	struct app_isolation *isolation = &app->isolation;
	uint64_t snooze_ms = 0;

	if (job->is_suspect || isolation->is_active) {
		pthread_mutex_lock(&app->hub->lock);
		if (isolation->fence != 0 && dtss_node_stopping(app->hub->node, isolation->fence) == 0) {
			snooze_ms = isolation->is_active ? 1 : ISOLATE_SNOOZE_MS;
		} else {
			isolation->fence = job->is_suspect ? job->work->fence : 0;
			isolation->until_ns = app_deadline_ns(ISOLATE_MS);
			isolate_set(app, job->is_suspect);
		}
		pthread_mutex_unlock(&app->hub->lock);
	}
	isolation->admitted += snooze_ms == 0;
	if (snooze_ms == 0 && job->is_suspect)
		isolate_settle(job);
	return snooze_ms;
}

/* A handler that is still running would occupy the single slot. */
void app_isolation_yield(const struct dtss_job *job)
{
	struct dtss_app *app = job->app;

	if (!job->is_suspect)
		return;
	pthread_mutex_lock(&app->hub->lock);
	if (app->isolation.fence == job->work->fence) {
		app->isolation.fence = 0;
		if (app->isolation.admitted > 0)
			isolate_set(app, 0);
	}
	pthread_mutex_unlock(&app->hub->lock);
}

void app_dismiss(const struct dtss_job *job)
{
	job->app->isolation.admitted--;
	app_isolation_yield(job);
}

/* The worker's heartbeats cause enough turns. */
void app_isolation_turn(struct dtss_app *app, struct dtss_time now)
{
	if (app->isolation.is_active && now.mono_ns >= app->isolation.until_ns)
		isolate_set(app, 0);
}
