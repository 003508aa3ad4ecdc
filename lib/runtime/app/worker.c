/* SPDX-License-Identifier: MIT */
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "runtime/app/app.h"

/* Handlers, and the threads that run them. */

#define WORKER_ADMIT_MS 2      /* between two checks of whether the scheduler has accepted the worker */
#define WORKER_RETRY_MS 1000   /* after an error */
#define WORKER_RENUMBER_MAX 32 /* Counting reads all earlier attempts, so a later attempt does it only on demand. */
#define WORKER_DECLINES 32     /* in a row, after which the worker looks for jobs that it can run */
#define WORKER_WARN_MS 60000   /* between two log lines about a lack of room */
#define WORKER_ROOM_STEPS 17   /* The wait for room grows to the square of this, in seconds. */

static __thread struct dtss_job *app_thread_job;

struct dtss_job *app_current_job(const struct dtss_app *app)
{
	return app_thread_job != NULL && app_thread_job->app == app ? app_thread_job : NULL;
}

static int app_shares_store(const struct dtss_app *a, const struct dtss_app *b)
{
	return a == b || (a->address != NULL && b->address != NULL && strcmp(a->address, b->address) == 0);
}

/* A child that the handler has forked cannot use the job. */
static int app_runs_job(void)
{
	return app_thread_job != NULL && !hub_is_inherited(app_thread_job->app->pid);
}

struct hub_job *app_calling_job(const struct dtss_app *app)
{
	struct dtss_job *job = app_thread_job;

	return app_runs_job() && app_shares_store(job->app, app) ? &job->base : NULL;
}

struct dtss_submitter app_submitter(const struct dtss_app *app, uint64_t detach)
{
	const struct dtss_job *job = app_thread_job != NULL ? app_thread_job : app_stepping_job();
	struct dtss_submitter submitter = { .detach = detach };

	if (job != NULL && app_shares_store(job->app, app)) {
		submitter.task.v = job->base.work->task;
		submitter.fence = job->base.work->fence;
		submitter.durable = job->base.is_durable != 0;
	}
	return submitter;
}

int app_check_unrecorded(struct dtss_app *app, const char *what)
{
	struct hub_problem problem;

	if (!app_runs_job())
		return 0;
	return app_explain(app, hub_job_check_unrecorded(&app_thread_job->base, what, &problem), &problem);
}

int app_recording_job(struct dtss_app *app, const char *what, struct hub_job **ret_job)
{
	*ret_job = app_calling_job(app);
	return *ret_job != NULL ? 0 : app_check_unrecorded(app, what);
}

int app_job_note(struct dtss_job *job, int error)
{
	return job != NULL ? hub_job_note(&job->base, error) : error;
}

/* Handlers are only added at the front, and never change. */
static const struct app_handler *app_handler_in(const struct app_handler *list, const char *name)
{
	while (list != NULL && strcmp(list->name, name) != 0)
		list = list->next;
	return list;
}

const struct app_handler *app_handler_find(struct dtss_app *app, const char *name)
{
	const struct app_handler *list;

	pthread_mutex_lock(&app->lock);
	list = app->handlers;
	pthread_mutex_unlock(&app->lock);
	return app_handler_in(list, name);
}

static int app_handle(struct dtss_app *app, const char *name, int (*handler)(struct dtss_job *job, void *ctx),
		      void *ctx, int is_durable)
{
	struct app_handler *added;
	int rc;

	if (handler == NULL)
		return app_require(NULL, "handler");
	if ((rc = app_check_name(name, "name")) < 0 || (rc = app_enter(app)) < 0)
		return rc;
	added = malloc(sizeof *added + strlen(name) + 1);
	if (added == NULL)
		return app_leave(app, app_no_memory());
	added->function = handler;
	added->ctx = ctx;
	added->is_durable = is_durable;
	memcpy(added->name, name, strlen(name) + 1);
	pthread_mutex_lock(&app->lock);
	added->next = app->handlers;
	if (app_handler_in(app->handlers, name) == NULL) {
		app->handlers = added;
	} else {
		free(added);
		rc = app_fail(DTSS_E_CONFLICT, "the name \"%s\" already has a handler", name);
	}
	pthread_mutex_unlock(&app->lock);
	return app_leave(app, rc);
}

int dtss_app_handle(struct dtss_app *app, const char *name, int (*handler)(struct dtss_job *job, void *ctx), void *ctx)
{
	return app_handle(app, name, handler, ctx, 0);
}

int dtss_app_handle_durable(struct dtss_app *app, const char *name, int (*handler)(struct dtss_job *job, void *ctx),
			    void *ctx)
{
	return app_handle(app, name, handler, ctx, 1);
}

int app_offer(struct dtss_app *app)
{
	const char *tags[APP_TAGS_MAX + 2 + APP_PREFERRED_MAX];
	size_t count = app->tag_count + 1;
	struct app_survey survey;
	int slots, rc;

	memcpy((void *)tags, (const void *)app->tags, count * sizeof *tags);
	pthread_mutex_lock(&app->offer_lock);
	pthread_mutex_lock(&app->lock);
	slots = app->closing ? 0 : app->thread_count;
	survey = app->survey;
	pthread_mutex_unlock(&app->lock);
	if (app->prefetch_tag[0] != '\0')
		tags[count++] = app->prefetch_tag;
	for (size_t i = 0; i < survey.count; i++)
		tags[count++] = survey.tags[i];
	rc = hub_slots(app->hub, (uint32_t)slots, app->closing ? NULL : tags, count, 0);
	pthread_mutex_unlock(&app->offer_lock);
	return rc;
}

/* ---- jobs without a handler ---- */

static void app_keep_survey(struct hub_ask *ask, const struct dtss_answer *answer)
{
	struct dtss_app *app = ask->owner;
	struct app_survey *survey = &app->survey;

	pthread_mutex_lock(&app->lock);
	*survey = (struct app_survey){ .cursor = answer->u.list.next };
	for (size_t i = 0; i < answer->u.list.count && survey->count < APP_PREFERRED_MAX; i++) {
		const struct dtss_task_view *view = answer->u.list.tasks[i];

		if (view->spec->name != NULL && app_handler_in(app->handlers, view->spec->name) != NULL)
			packed_write_preference(survey->tags[survey->count++], view->id.v);
		if (survey->count == APP_PREFERRED_MAX)
			survey->cursor = view->id.v;
	}
	pthread_mutex_unlock(&app->lock);
}

static void app_survey_answered(struct hub_ask *ask)
{
	struct dtss_app *app = ask->owner;

	pthread_mutex_lock(&app->lock);
	app->is_surveying = 0;
	pthread_cond_broadcast(&app->changed);
	pthread_mutex_unlock(&app->lock);
}

/* Closing waits without a limit for a thread that runs no handler, so it must end this wait. The request outlives it. */
static void app_survey(struct dtss_app *app, uint64_t cursor)
{
	struct hub_ask *ask = &app->survey_ask;

	pthread_mutex_lock(&app->hub->lock);
	*ask = (struct hub_ask){ .keep = app_keep_survey, .answered = app_survey_answered, .owner = app };
	ask->request.type = DTSS_REQUEST_LIST;
	ask->request.u.list.after = cursor;
	ask->request.u.list.states = 1U << DTSS_TASK_READY;
	ask->request.u.list.limit = DTSS_LIST_MAX;
	if (hub_begin(app->hub, ask) == 0)
		hub_turn(app->hub);
	else
		app_survey_answered(ask);
	pthread_mutex_unlock(&app->hub->lock);
	pthread_mutex_lock(&app->lock);
	while (app->is_surveying && !app->closing)
		pthread_cond_wait(&app->changed, &app->lock);
	pthread_mutex_unlock(&app->lock);
}

/*
 * The oldest jobs are assigned first, and a declined job soon returns, so a backlog of them would starve all newer jobs.
 * After a series of declines, the worker therefore reads the next page of ready jobs, and asks for those that it can run.
 */
static void app_count_decline(struct dtss_app *app)
{
	uint64_t cursor;
	int is_due;

	pthread_mutex_lock(&app->lock);
	app->declines = (app->declines + 1) % WORKER_DECLINES;
	is_due = app->declines == 0 && !app->is_surveying;
	app->is_surveying |= is_due;
	cursor = app->survey.cursor;
	pthread_mutex_unlock(&app->lock);
	if (!is_due)
		return;
	app_survey(app, cursor);
	(void)app_offer(app); /* After a failure, the next series tries again. */
}

/* ---- one attempt ---- */

/* A snooze adds no record to the full store. It grows, so that the newer jobs, which free the room, get their turn. */
static void app_wait_for_room(struct dtss_job *job)
{
	struct hub_task task;
	uint64_t step = 1;
	int is_due;

	pthread_mutex_lock(&job->app->lock);
	if ((is_due = dtss_now().mono_ns >= job->app->warn_ns))
		job->app->warn_ns = app_deadline_ns(WORKER_WARN_MS);
	pthread_mutex_unlock(&job->app->lock);
	if (is_due)
		(void)fprintf(stderr,
			      "dtss: job %" PRIu64 " will run again because the store has no room for the jobs that it "
			      "submits; raise store_bytes_max, or tasks_bytes_max of dtssd\n",
			      job->base.work->task);
	if (hub_task(job->app->hub, job->base.work->task, &task) == 0)
		step = task.snoozes < WORKER_ROOM_STEPS ? task.snoozes + 1 : WORKER_ROOM_STEPS;
	job->control = DTSS_CONTROL_SNOOZE;
	job->delay_ms = step * step * WORKER_RETRY_MS;
}

/* Returns the facts about a handler that has returned this status. One that has seen the stop may have returned early. */
static struct dtss_attempt_facts app_facts(const struct dtss_job *job, int status)
{
	const int has_failed = status != 0 || job->failed;

	return (struct dtss_attempt_facts){ .size = sizeof(struct dtss_attempt_facts),
					    .cause = DTSS_CAUSE_EXIT,
					    .exit_code = status > 0 ? status : has_failed,
					    .message = job->message,
					    .delay_ms = job->delay_ms,
					    .control = job->control,
					    .is_interrupted = job->base.interrupted != 0 };
}

static void app_call_handler(struct dtss_job *job, const struct app_handler *handler)
{
	const unsigned errors = app_error_count();
	int status;

	app_thread_job = job;
	status = handler->function(job, handler->ctx);
	app_thread_job = NULL;
	if (hub_is_inherited(job->app->pid)) /* The handler has forked, and has returned in the child too. */
		_exit(status != 0);
	/* After a timeout, the handler has only obeyed the request to stop. The cause of the outcome explains that. */
	if (status != 0 && !job->failed && hub_stopping(job->app->hub, job->base.work->fence) != 2)
		app_describe_status("the handler", status, errors, job->message);
	if (status == DTSS_E_FAILED && !job->failed && job->has_fatal_step)
		job->control = DTSS_CONTROL_FATAL;
	if (job->lacks_room && (status != 0 || job->failed) && !job->base.interrupted &&
	    job->control == DTSS_CONTROL_NONE)
		app_wait_for_room(job);
	hub_job_report(&job->base, app_facts(job, status), job->result, job->result_len);
}

static void app_count_running(struct dtss_app *app, int change)
{
	pthread_mutex_lock(&app->lock);
	app->running += change;
	app->worker_error = 0;
	app->declines = 0;
	if (app->closing)
		pthread_cond_broadcast(&app->changed);
	pthread_mutex_unlock(&app->lock);
}

static void app_run_job(struct dtss_app *app, struct hub_work *work)
{
	const struct app_handler *handler = app_handler_find(app, work->name);
	struct dtss_attempt_facts unstarted = { .size = sizeof unstarted, .cause = DTSS_CAUSE_RELEASED };
	struct dtss_job job = { .app = app };

	hub_job_init(&job.base, app->hub, work);
	if (handler != NULL && !app->closing) {
		app_count_running(app, 1);
		job.base.is_durable = handler->is_durable;
		if (work->attempt <= WORKER_RENUMBER_MAX && !handler->is_durable) /* It would delay every resume. */
			(void)dtss_job_attempt(&job);
		app_call_handler(&job, handler);
		app_count_running(app, -1);
	} else {
		unstarted.is_declined = handler == NULL;
		hub_job_report(&job.base, unstarted, NULL, 0);
		if (!app->closing)
			app_count_decline(app);
	}
	(void)dtss_app_close(job.owner, 0); /* It has only read. */
	hub_entries_free(job.entry);
	free(job.result);
	hub_job_clear(&job.base);
}

/* ---- the threads ---- */

/* An error may pass, as when a rejected token becomes valid, so the thread keeps trying. */
static void *app_work(void *arg)
{
	struct dtss_app *app = arg;
	struct hub_work *work = NULL;

	while (!app->closing) {
		const int rc = hub_take(app->hub, INT32_MAX, &work);

		if (rc == 1) {
			app_run_job(app, work);
			continue;
		}
		pthread_mutex_lock(&app->lock);
		app->worker_error = rc;
		if (!app->closing)
			(void)app_sleep(app, &app->changed, app_deadline_ns(WORKER_RETRY_MS));
		pthread_mutex_unlock(&app->lock);
	}
	pthread_mutex_lock(&app->lock);
	app->live_threads--;
	pthread_cond_broadcast(&app->changed);
	pthread_mutex_unlock(&app->lock);
	return NULL;
}

/* Registers the worker without slots, so that a token without the right to work is reported to the caller. */
static int app_await_admission(struct dtss_app *app)
{
	const uint64_t deadline_ns = app_deadline_ns(DTSS_LINK_PATIENCE_MS);
	int rc = app_offer(app);

	while (rc == 0 && (rc = hub_admit(app->hub)) == 0 && !app->closing) {
		if (dtss_now().mono_ns >= deadline_ns)
			rc = DTSS_E_NOT_LEADER;
		(void)poll(NULL, 0, WORKER_ADMIT_MS);
	}
	if (rc == DTSS_E_DENIED)
		return app_fail(rc,
				"the scheduler does not let this worker run jobs; check the token's role and queues");
	return app_refused(app, rc < 0 ? rc : 0, 0, "");
}

static int app_start_threads(struct dtss_app *app, int count)
{
	int error = 0, rc;

	pthread_mutex_lock(&app->lock);
	app->thread_count = count;
	pthread_mutex_unlock(&app->lock);
	rc = app_refused(app, app_offer(app), 0, "");
	pthread_mutex_lock(&app->lock);
	while (rc == 0 && !app->closing && app->started_threads < count &&
	       (error = hub_thread_create(&app->threads[app->started_threads], app->stack_bytes, app_work, app)) == 0)
		app->live_threads = ++app->started_threads;
	app->thread_count = app->started_threads;
	if (rc == 0 && app->closing)
		rc = app_fail(DTSS_E_CLOSED, "the app is closing");
	else if (error != 0)
		rc = app_fail(DTSS_E_NOMEM, "started only %d of %d threads: %s", app->started_threads, count,
			      strerror(error));
	pthread_mutex_unlock(&app->lock);
	if (rc < 0)
		(void)app_offer(app);
	return rc;
}

int dtss_app_start(struct dtss_app *app, int threads)
{
	int rc;

	if (threads < 1 || threads > DTSS_APP_THREADS_MAX)
		return app_fail(DTSS_E_INVALID, "threads is %d; expected 1 to %d", threads, DTSS_APP_THREADS_MAX);
	if ((rc = app_enter(app)) < 0)
		return rc;
	pthread_mutex_lock(&app->lock);
	if (app->threads != NULL)
		rc = app_fail(DTSS_E_STATE, "the worker threads have already been started");
	else if (app->handlers == NULL)
		rc = app_fail(DTSS_E_STATE, "the app has no handler; call dtss_app_handle() first");
	else if ((app->threads = calloc((size_t)threads, sizeof *app->threads)) == NULL)
		rc = app_no_memory();
	pthread_mutex_unlock(&app->lock);
	if (rc < 0)
		return app_leave(app, rc);
	if ((rc = app_await_admission(app)) == 0)
		return app_leave(app, app_start_threads(app, threads));
	pthread_mutex_lock(&app->lock); /* The caller may try again. */
	free(app->threads);
	app->threads = NULL;
	pthread_mutex_unlock(&app->lock);
	return app_leave(app, rc);
}
