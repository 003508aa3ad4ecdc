/* SPDX-License-Identifier: MIT */
#include "runtime/app/app.h"

/* Threads that wait for jobs. */

#define WAIT_FIRST_READ_MS 2000 /* Even a shorter wait gives the scheduler this long to report a finished job. */

void app_waiters_wake(struct dtss_app *app)
{
	for (struct app_waiter *waiter = app->waiters; waiter != NULL; waiter = waiter->next)
		pthread_cond_signal(&waiter->wake);
}

static const char *wait_hint(const struct dtss_app *app)
{
	if (app->worker_error < 0)
		return "; this app's worker cannot take jobs, and dtss_app_close() returns the reason";
	return app->is_alone && app->thread_count == 0 ? "; no worker runs until you call dtss_app_start()" : "";
}

/* A handler must not wait for a job that needs the handler's own job or one of its limits. The wait reports other errors. */
static int wait_check_job(struct dtss_app *app, const struct dtss_job *job, uint64_t task)
{
	char message[HUB_MESSAGE_MAX];

	if (task == job->base.work->task)
		return app_fail(DTSS_E_STATE, "job %" PRIu64 " cannot wait for itself", task);
	if (hub_wait_is_cycle(app->hub, job->base.work->task, task))
		return app_fail(DTSS_E_STATE,
				"deadlock: job %" PRIu64 " depends on job %" PRIu64 ", which is waiting for it", task,
				job->base.work->task);
	if (hub_wait_check(app->hub, task, job->base.work->task, job->base.work->fence, message))
		return app_fail(DTSS_E_STATE, "%s", message);
	return 0;
}

/* The checks need the scheduler. Without a connection they are postponed, because they would outlast the timeout. */
static int wait_check(struct dtss_app *app, struct app_waiter *waiter)
{
	int is_connected, rc;

	pthread_mutex_lock(&app->hub->lock);
	is_connected = hub_is_connected(app->hub);
	pthread_mutex_unlock(&app->hub->lock);
	if (is_connected && !waiter->is_checked) {
		waiter->is_checked = 1;
		if ((rc = wait_check_job(app, waiter->job, waiter->task)) < 0)
			return rc;
	}
	if (!hub_handler_wait_is_deadlocked(app->hub, &waiter->in_handler))
		return 0;
	return app_fail(DTSS_E_STATE,
			"deadlock: job %" PRIu64 " cannot finish, because every worker thread is waiting for a job; "
			"start more threads, or submit a follow-up job with options.after instead of waiting",
			waiter->task);
}

static int wait_has_handler(void *app, const char *name)
{
	return app_handler_find(app, name) != NULL;
}

static void wait_begin_in_handler(struct dtss_app *app, struct app_waiter *waiter)
{
	waiter->in_handler = (struct hub_handler_wait){ .task = waiter->task,
							.waiter = waiter->job->base.work->task,
							.deadline_ns = waiter->deadline_ns,
							.peers_ms = HUB_DEADLOCK_MS,
							.is_private = app->is_alone,
							.wake = app->is_alone ? &waiter->wake : NULL,
							.handles = wait_has_handler,
							.ctx = app };
	hub_handler_wait_begin(app->hub, &waiter->in_handler);
}

/* With the lock. Returns 0 when the call is done. */
static int wait_until_done(struct dtss_app *app, struct app_waiter *waiter, struct app_call *call, int timeout_ms)
{
	const uint64_t first_read_ns = app_deadline_ns(WAIT_FIRST_READ_MS);

	while (!call->done) {
		uint64_t deadline_ns = waiter->deadline_ns, check_ns = DTSS_NEVER;
		int rc = 0;

		if (waiter->job != NULL && app->closing)
			waiter->job->base.interrupted = 1;
		if (app->closed || (waiter->job != NULL && app->closing))
			return app_fail(DTSS_E_CLOSED, "stopped waiting because the app is closing");
		if (waiter->job != NULL && timeout_ms != 0 && call->has_read) {
			pthread_mutex_unlock(&app->lock);
			rc = wait_check(app, waiter);
			pthread_mutex_lock(&app->lock);
			check_ns = app->closing ? 0 : waiter->in_handler.check_ns;
		}
		if (call->done || rc < 0)
			return call->done ? 0 : rc;
		if (!call->has_read && deadline_ns < first_read_ns)
			deadline_ns = first_read_ns;
		if (dtss_now().mono_ns >= deadline_ns && call->event.message[0] != '\0')
			return app_fail(DTSS_E_AGAIN, "timed out after %d ms: %s%s", timeout_ms, call->event.message,
					wait_hint(app));
		if (dtss_now().mono_ns >= deadline_ns)
			return app_fail(DTSS_E_AGAIN, "timed out: the scheduler has not responded");
		(void)app_sleep(app, &waiter->wake, check_ns < deadline_ns ? check_ns : deadline_ns);
	}
	return 0;
}

/* Returns 0 if the call is done. Otherwise the call no longer belongs to the caller. */
static int wait_for_call(struct dtss_app *app, struct app_call *call, int timeout_ms)
{
	struct app_waiter waiter = { .task = call->follow.task, .deadline_ns = app_deadline_ns(timeout_ms) }, **link;
	int rc;

	waiter.job = app_current_job(app);
	pthread_cond_init(&waiter.wake, &app->hub->clock);
	if (waiter.job != NULL)
		wait_begin_in_handler(app, &waiter);
	pthread_mutex_lock(&app->lock);
	waiter.next = app->waiters;
	app->waiters = call->waiter = &waiter;
	app_call_queue(call);
	rc = wait_until_done(app, &waiter, call, timeout_ms);
	call->waiter = NULL;
	call->abandoned = rc < 0;
	if (rc < 0 && call->list == &app->parked)
		app_call_queue(call);
	for (link = &app->waiters; *link != &waiter; link = &(*link)->next)
		;
	*link = waiter.next;
	pthread_mutex_unlock(&app->lock);
	if (waiter.job != NULL)
		hub_handler_wait_end(app->hub, &waiter.in_handler);
	pthread_cond_destroy(&waiter.wake);
	return rc;
}

static int wait_in_thread(struct dtss_app *app, dtss_task_id id, int timeout_ms, void **ret_result, size_t *ret_len)
{
	struct app_call *call;
	int rc;

	call = app_call_new(app, DTSS_APP_FINISHED, id.v);
	if (call == NULL)
		return app_no_memory();
	call->follow.goal = ret_result != NULL ? HUB_GOAL_RESULT : HUB_GOAL_STATE;
	if ((rc = wait_for_call(app, call, timeout_ms)) < 0)
		return rc;
	if (call->event.error < 0) {
		rc = app_because(call->reason, app_fail(app_job_note(app_current_job(app), call->event.error), "%s",
							call->event.message));
	} else if (ret_result != NULL) {
		*ret_result = call->event.result;
		call->event.result = NULL;
		if (ret_len != NULL)
			*ret_len = call->event.result_len;
	}
	app_call_free(call);
	return rc;
}

/* Returns the first failure, unless there is another error. */
static int wait_in_thread_for_many(struct dtss_app *app, const dtss_task_id *ids, size_t count, int timeout_ms)
{
	const uint64_t deadline_ns = app_deadline_ns(timeout_ms);
	struct hub_problem failure;
	int outcome = 0;

	for (size_t i = 0; i < count; i++) {
		const uint64_t now_ns = dtss_now().mono_ns;
		const uint64_t left_ms = deadline_ns > now_ns ? (deadline_ns - now_ns - 1) / NS_PER_MS + 1 : 0;
		const int rc = wait_in_thread(app, ids[i], timeout_ms < 0 ? -1 : (int)left_ms, NULL, NULL);

		if (rc < 0 && rc != DTSS_E_FAILED)
			return rc;
		if (outcome == 0)
			outcome = app_keep_problem(rc, &failure);
	}
	return app_explain(app, outcome, &failure);
}

/* The result is that of the last job. */
static int wait_durably(struct dtss_app *app, const dtss_task_id *ids, size_t count, int timeout_ms, void **ret_result,
			size_t *ret_len)
{
	struct hub_job *job = app_calling_job(app);
	const struct dtss_step_record *record = NULL;
	struct hub_problem problem;
	uint32_t state;
	int rc = hub_job_await(job, app->hub, ids, count, timeout_ms, &problem);

	for (size_t i = 0; i < count && rc == 0; i++)
		rc = hub_job_outcome(job, ids[i].v, &record, &state, &problem);
	if (rc < 0 || record == NULL)
		return app_explain(app, rc, &problem);
	return app_give_value(app_current_job(app), record, ret_result, ret_len);
}

static int wait_for_job(struct dtss_app *app, dtss_task_id id, int timeout_ms, void **ret_result, size_t *ret_len)
{
	int rc;

	if ((rc = app_check_id(id)) < 0 || (rc = app_check_timeout(timeout_ms, "timeout_ms")) < 0)
		return rc;
	if (hub_job_suspends(app_calling_job(app)))
		return wait_durably(app, &id, 1, timeout_ms, ret_result, ret_len);
	return wait_in_thread(app, id, timeout_ms, ret_result, ret_len);
}

static int wait_for_many(struct dtss_app *app, const dtss_task_id *ids, size_t count, int timeout_ms)
{
	int rc = app_check_timeout(timeout_ms, "timeout_ms");

	if (rc == 0 && count > DTSS_SUBMIT_MANY_MAX)
		rc = app_fail(DTSS_E_TOO_BIG, "count is %zu; expected at most %d", count, DTSS_SUBMIT_MANY_MAX);
	if (rc == 0 && count > 0)
		rc = app_require(ids, "ids");
	for (size_t i = 0; i < count && rc == 0; i++)
		rc = app_check_id(ids[i]);
	if (rc < 0)
		return rc;
	if (hub_job_suspends(app_calling_job(app)))
		return wait_durably(app, ids, count, timeout_ms, NULL, NULL);
	return wait_in_thread_for_many(app, ids, count, timeout_ms);
}

int dtss_app_wait_many(struct dtss_app *app, const dtss_task_id *ids, size_t count, int timeout_ms)
{
	const int rc = app_enter(app);

	return rc < 0 ? rc : app_leave(app, wait_for_many(app, ids, count, timeout_ms));
}

int dtss_app_wait(struct dtss_app *app, dtss_task_id id, int timeout_ms)
{
	const int rc = app_enter(app);

	return rc < 0 ? rc : app_leave(app, wait_for_job(app, id, timeout_ms, NULL, NULL));
}

int dtss_app_result(struct dtss_app *app, dtss_task_id id, int timeout_ms, void **ret_result, size_t *ret_len)
{
	int rc;

	if ((rc = app_require(ret_result, "ret_result")) < 0 || (rc = app_enter(app)) < 0)
		return rc;
	return app_leave(app, wait_for_job(app, id, timeout_ms, ret_result, ret_len));
}

static int wait_for_all(struct dtss_app *app, int timeout_ms)
{
	struct app_call *call = app_call_new(app, DTSS_APP_FINISHED, 0);
	int rc;

	if (call == NULL)
		return app_no_memory();
	call->phase = APP_FIND;
	call->waits_for_all = 1;
	if ((rc = wait_for_call(app, call, timeout_ms)) < 0)
		return rc;
	if (call->event.error < 0)
		rc = app_because(call->reason, app_fail(call->event.error, "%s", call->event.message));
	app_call_free(call);
	return rc;
}

int dtss_app_wait_all(struct dtss_app *app, int timeout_ms)
{
	int rc;

	if ((rc = app_check_timeout(timeout_ms, "timeout_ms")) < 0 || (rc = app_enter(app)) < 0)
		return rc;
	if (app_current_job(app) != NULL)
		return app_leave(app,
				 app_fail(DTSS_E_STATE, "a handler cannot wait for all jobs, which include its own"));
	return app_leave(app, wait_for_all(app, timeout_ms));
}
