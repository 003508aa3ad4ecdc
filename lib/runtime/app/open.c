/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "runtime/app/app.h"
#include "runtime/app/host/host.h"
#include "runtime/app/schedule_names.h"

/* The life of an app. */

#define APP_STOP_PARTS 4            /* Handlers are told to stop in the last of these parts of the grace period, ... */
#define APP_STOP_MS_MAX 5000        /* ... but at most so long before its end. */
#define APP_STOP_UNLIMITED_MS 10000 /* Without a limit, they are told after this time: some return only then. */
#define APP_FLUSH_MS 5000           /* Closing waits at least this long for the last outcomes to be stored. */
#define APP_LOST "; such an attempt can count as lost, and at lost_max its job is quarantined until you retry it"
#define APP_STACK_MIN 131072
#define APP_STACK_MAX 1073741824

int app_enter(struct dtss_app *app)
{
	int closed;

	if (app == NULL)
		return app_require(app, "app");
	if (hub_is_inherited(app->pid))
		return app_fail(DTSS_E_FORKED, "the app belongs to the parent process; open the app after fork()");
	pthread_mutex_lock(&app->lock);
	closed = app->closed;
	app->users += !closed;
	pthread_mutex_unlock(&app->lock);
	return closed ? app_fail(DTSS_E_CLOSED, "the app is closed") : 0;
}

int app_leave(struct dtss_app *app, int rc)
{
	pthread_mutex_lock(&app->lock);
	app->users--;
	if (app->closed)
		pthread_cond_broadcast(&app->changed);
	pthread_mutex_unlock(&app->lock);
	return rc;
}

uint64_t app_deadline_ns(int timeout_ms)
{
	return timeout_ms < 0 ? DTSS_NEVER : dtss_now().mono_ns + (uint64_t)timeout_ms * NS_PER_MS;
}

static int app_remaining_ms(uint64_t deadline_ns)
{
	const uint64_t now_ns = dtss_now().mono_ns;
	const uint64_t ms = deadline_ns > now_ns ? (deadline_ns - now_ns - 1) / NS_PER_MS + 1 : 0;

	return ms < INT32_MAX ? (int)ms : INT32_MAX;
}

int app_sleep(struct dtss_app *app, pthread_cond_t *condition, uint64_t deadline_ns)
{
	const int ms = app_remaining_ms(deadline_ns);
	const struct timespec until = hub_until(ms);

	if (ms > 0)
		(void)pthread_cond_timedwait(condition, &app->lock, &until);
	return ms > 0;
}

/* ---- opening ---- */

static int app_check_names(const char *const *names, size_t count, size_t count_max, size_t len_max, const char *option)
{
	if (count > count_max || (count > 0) != (names != NULL))
		return app_fail(
			DTSS_E_INVALID,
			"options.%ss needs an array and a %s_count from 1 to %zu; for the default, pass NULL and 0",
			option, option, count_max);
	for (size_t i = 0; i < count; i++)
		if (names[i] == NULL || names[i][0] == '\0' || strlen(names[i]) > len_max)
			return app_fail(DTSS_E_INVALID, "options.%ss[%zu] must be a string of 1 to %zu bytes", option,
					i, len_max);
	return 0;
}

/* The strings follow the array in the same block. */
static const char **app_copy_tags(const char *const *tags, size_t count)
{
	const char **copy = malloc((count + 1) * sizeof *copy + count * (DTSS_TAG_LEN_MAX + 1));

	if (copy == NULL)
		return NULL;
	for (size_t i = 0; i < count; i++)
		copy[i] = memcpy((char *)(copy + count + 1) + i * (DTSS_TAG_LEN_MAX + 1), tags[i], strlen(tags[i]) + 1);
	copy[count] = DTSS_TAG_TAKES_PAYLOADS;
	return copy;
}

static void app_free(struct dtss_app *app)
{
	struct app_calls *const lists[] = { &app->submissions, &app->queued, &app->parked, &app->polled, &app->events };

	for (size_t i = 0; i < sizeof lists / sizeof lists[0]; i++)
		for (struct app_call *call = lists[i]->first, *next; call != NULL; call = next) {
			next = call->next;
			app_call_free(call);
		}
	for (struct app_handler *handler = app->handlers, *next; handler != NULL; handler = next) {
		next = handler->next;
		free(handler);
	}
	app_schedule_names_free(app);
	hub_unpipe(app->events_pipe);
	free(app->threads);
	free(app->address);
	free((void *)app->tags);
	free(app);
}

/* A wrapper that calls dtss_app_connect() gives its own advice, for the same reason. */
static int open_add_advice(int error)
{
	const uint32_t reason = dtss_app_reason();
	const char *advice =
		reason == DTSS_REASON_STORE_OPEN ?
			"close it first, and call dtss_app_close() again if it returned DTSS_E_BUSY" :
			"if the file was shared until now, its dtssd exits 10 seconds after the last client and job; "
			"to use a file from several processes, open it as shared:PATH in all of them";

	return error == DTSS_E_BUSY ? app_because(reason, app_fail(error, "%s; %s", dtss_app_error(), advice)) : error;
}

static int app_open_hub(struct dtss_app *app, const char *location, struct dtss_app_options *options)
{
	uint32_t reason = DTSS_REASON_NONE;
	struct hub_config config = { .token = options->token,
				     .worker = options->worker != NULL ? options->worker : HOST_WORKER,
				     .reason = &reason };
	char message[HUB_MESSAGE_MAX] = "";
	int rc = app_connect(&config.wire, location, options);

	if (rc < 0)
		return open_add_advice(rc);
	app->is_alone = rc;
	app->wire = config.wire;
	rc = hub_open(&app->hub, &config, message);
	if (rc < 0)
		return open_add_advice(
			app_because(reason, app_fail(rc, "%s", message[0] != '\0' ? message : dtss_strerror(rc))));
	pthread_mutex_init(&app->offer_lock, NULL);
	pthread_mutex_init(&app->lock, NULL);
	pthread_cond_init(&app->changed, &app->hub->clock);
	(void)hub_queues(app->hub, options->queues, options->queue_count); /* They have been checked. */
	hub_resume_enable(app->hub, &config);
	hub_attach(app->hub, app_calls_turn, app);
	return 0;
}

static int app_prepare(struct dtss_app *app, const struct dtss_app_options *options)
{
	int rc = app_check_names(options->tags, options->tag_count, APP_TAGS_MAX, DTSS_TAG_LEN_MAX, "tag");

	app->events_pipe[0] = app->events_pipe[1] = -1;
	if (rc == 0)
		rc = app_check_names(options->queues, options->queue_count, DTSS_WORKER_QUEUES_MAX, DTSS_NAME_LEN_MAX,
				     "queue");
	if (rc == 0 && options->stack_bytes != 0 &&
	    (options->stack_bytes < APP_STACK_MIN || options->stack_bytes > APP_STACK_MAX))
		rc = app_fail(DTSS_E_INVALID, "options.stack_bytes is %" PRIu64 "; expected %d to %d",
			      options->stack_bytes, APP_STACK_MIN, APP_STACK_MAX);
	if (rc == 0 && (options->prefetch < -1 || options->prefetch > DTSS_PREFETCH_MAX))
		rc = app_fail(DTSS_E_INVALID, "options.prefetch is %" PRId64 "; expected -1 (off) to %d",
			      options->prefetch, DTSS_PREFETCH_MAX);
	if (rc == 0 && options->no_logs > 1)
		rc = app_fail(DTSS_E_INVALID, "options.no_logs is %" PRIu64 "; expected 0 or 1", options->no_logs);
	if (rc == 0 && hub_process_id(&app->pid) < 0)
		rc = app_no_memory();
	if (rc < 0)
		return rc;
	if (options->prefetch >= 0)
		packed_write_prefetch(app->prefetch_tag, (uint32_t)options->prefetch);
	app->stack_bytes = (size_t)options->stack_bytes;
	app->no_logs = options->no_logs != 0;
	app->failure_user = options->failure_user;
	app->tag_count = options->tag_count;
	app->tags = app_copy_tags(options->tags, options->tag_count);
	if (app->tags == NULL)
		return app_no_memory();
	if (hub_pipe(app->events_pipe) < 0)
		return app_fail(DTSS_E_IO, "cannot create a pipe: %s", strerror(errno));
	return 0;
}

int dtss_app_open(struct dtss_app **ret_app, const char *location, const struct dtss_app_options *options)
{
	struct dtss_app_options copy;
	struct dtss_app *app = NULL;
	int rc = app_import(&copy, sizeof copy, options, "options");

	if (ret_app == NULL)
		rc = app_require(ret_app, "ret_app");
	else
		*ret_app = NULL; /* Like free(), dtss_app_close() accepts that. */
	if (rc == 0) {
		app = calloc(1, sizeof *app);
		rc = app != NULL ? app_prepare(app, &copy) : app_no_memory();
	}
	if (rc == 0 && app != NULL && location != NULL && hub_is_address(location) &&
	    (app->address = strdup(location)) == NULL)
		rc = app_no_memory();
	if (rc < 0)
		app_options_drop(&copy);
	else if (app != NULL && ret_app != NULL && (rc = app_open_hub(app, location, &copy)) == 0)
		*ret_app = app;
	if (rc < 0 && app != NULL)
		app_free(app);
	return rc;
}

/* ---- closing ---- */

/* A handler that has seen the stop must run again, so it first gets most of the grace period to finish. */
static uint64_t app_stop_ns(uint64_t deadline_ns)
{
	int grace_ms;

	if (deadline_ns == DTSS_NEVER)
		return app_deadline_ns(APP_STOP_UNLIMITED_MS);
	grace_ms = app_remaining_ms(deadline_ns);
	if (grace_ms / APP_STOP_PARTS > APP_STOP_MS_MAX)
		return app_deadline_ns(grace_ms - APP_STOP_MS_MAX);
	return app_deadline_ns(grace_ms - grace_ms / APP_STOP_PARTS);
}

/* Returns 0 once every worker thread has exited. */
static int app_stop_workers(struct dtss_app *app, uint64_t deadline_ns)
{
	const uint64_t stop_ns = app_stop_ns(deadline_ns);
	int live;

	pthread_mutex_lock(&app->lock);
	if (app->has_closer) {
		pthread_mutex_unlock(&app->lock);
		return app_fail(DTSS_E_STATE, "another thread is closing the app");
	}
	app->has_closer = 1;
	if (!app->closing || stop_ns < app->stop_ns)
		app->stop_ns = stop_ns;
	app->closing = 1;
	app_waiters_wake(app);
	pthread_cond_broadcast(&app->changed);
	pthread_mutex_unlock(&app->lock);
	if (app->is_alone) /* Its wire is the first member of its host. */
		host_mark_closing((struct host *)app->wire, 1);
	(void)app_offer(app); /* Giving up slots cannot fail. */
	if (deadline_ns != DTSS_NEVER)
		(void)hub_stop_by(app->hub, (uint64_t)app_remaining_ms(deadline_ns));

	pthread_mutex_lock(&app->lock);
	/* An idle thread exits at once, so the deadline applies only while a handler runs. */
	while (app->live_threads > 0 && app_sleep(app, &app->changed, app->running > 0 ? deadline_ns : DTSS_NEVER))
		;
	live = app->live_threads > 0 ? app->running : 0;
	app->has_closer = live == 0;
	pthread_mutex_unlock(&app->lock);
	/* The caller may exit next. Without a mark, any response shows that the offer is stored. */
	if (live > 0 && app->is_alone && ((struct host *)app->wire)->mark_fd < 0)
		(void)hub_ask(app->hub, &(struct hub_ask){ 0 }, DTSS_REQUEST_WORKERS);
	if (live > 0)
		return app_fail(DTSS_E_BUSY, "%d %s still running after the grace period; the app stays open", live,
				live == 1 ? "handler is" : "handlers are");
	for (int i = 0; i < app->started_threads; i++)
		pthread_join(app->threads[i], NULL);
	return 0;
}

/* Limits the caller's deadline to the shortest and the longest time for a flush. */
static uint64_t app_flush_deadline_ns(uint64_t deadline_ns)
{
	const uint64_t least_ns = app_deadline_ns(APP_FLUSH_MS), most_ns = app_deadline_ns(DTSS_LINK_PATIENCE_MS);

	if (deadline_ns < least_ns)
		return least_ns;
	return deadline_ns < most_ns ? deadline_ns : most_ns;
}

static int app_flush(struct dtss_app *app, uint64_t deadline_ns)
{
	const uint64_t until_ns = app_flush_deadline_ns(deadline_ns);
	const int outcomes = hub_flush(app->hub, app_remaining_ms(until_ns));
	const int is_marked = app->is_alone && ((const struct host *)app->wire)->mark_fd >= 0;
	size_t submissions;
	int rc;

	pthread_mutex_lock(&app->lock);
	while (app->unstored > 0 && app_sleep(app, &app->changed, until_ns))
		;
	submissions = app->unstored;
	app->closed = 1;
	app_waiters_wake(app);
	pthread_cond_broadcast(&app->changed);
	pthread_mutex_unlock(&app->lock);
	if (outcomes > 0 && !is_marked) /* Few programs check the result of a close. */
		(void)fprintf(stderr, "dtss: the app is closing with unconfirmed outcomes" APP_LOST "\n");
	if (submissions > 0)
		return app_fail(DTSS_E_UNKNOWN,
				"the scheduler has not confirmed %zu non-blocking call%s, which may be lost%s",
				submissions, submissions == 1 ? "" : "s",
				outcomes > 0 ? "; some finished jobs may also run again" : "");
	if ((rc = app_failure_check(app)) < 0)
		return rc;
	if (outcomes > 0)
		return app_fail(DTSS_E_UNKNOWN,
				"the scheduler has not confirmed the outcome of %d job%s, which may run again%s",
				outcomes, outcomes == 1 ? "" : "s", is_marked ? "" : APP_LOST);
	return app_refused(app, app->worker_error, 0, "");
}

int dtss_app_close(struct dtss_app *app, int grace_ms)
{
	uint64_t deadline_ns;
	int rc;

	if (app == NULL)
		return 0;
	deadline_ns = app_deadline_ns(grace_ms);
	if ((rc = app_check_timeout(grace_ms, "grace_ms")) < 0 || (rc = app_enter(app)) < 0)
		return rc;
	if (app_current_job(app) != NULL)
		return app_leave(app, app_fail(DTSS_E_STATE, "a handler cannot close its own app"));
	if ((rc = app_stop_workers(app, deadline_ns)) < 0)
		return app_leave(app, rc);
	rc = app_flush(app, deadline_ns);
	hub_close(app->hub); /* This ends the calls of other threads. */
	pthread_mutex_lock(&app->lock);
	while (app->users > 1)
		pthread_cond_wait(&app->changed, &app->lock);
	pthread_mutex_unlock(&app->lock);
	hub_destroy(app->hub);
	pthread_cond_destroy(&app->changed);
	pthread_mutex_destroy(&app->lock);
	pthread_mutex_destroy(&app->offer_lock);
	app_free(app);
	return rc;
}
