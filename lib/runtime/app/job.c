/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <stdlib.h>
#include "codec/cut.h"
#include "runtime/app/app.h"

/* The functions that a handler calls on its job. The app stays open while a handler runs, so they need not enter it. */

int app_job_check(const struct dtss_job *job)
{
	if (job == NULL)
		return app_require(job, "job");
	return hub_is_inherited(job->app->pid) ? app_fail(DTSS_E_FORKED, "the job belongs to the parent process") : 0;
}

/* For a NULL job, the accessors set the error and return zeros and empty strings. */
static const struct hub_work *job_work(const struct dtss_job *job)
{
	static const struct hub_work none = { .payload = "", .name = "", .scheduled = "" };

	(void)app_require(job, "job");
	return job != NULL ? job->base.work : &none;
}

const void *dtss_job_payload(const struct dtss_job *job, size_t *ret_len)
{
	if (ret_len != NULL)
		*ret_len = job_work(job)->len;
	return job_work(job)->payload;
}

dtss_task_id dtss_job_id(const struct dtss_job *job)
{
	return (dtss_task_id){ job_work(job)->task };
}

const char *dtss_job_name(const struct dtss_job *job)
{
	return job_work(job)->name;
}

/* Fetches job->entry unless the job has it. Returns 1 if it is available. The caller holds job->base.lock. */
static int job_load_entry(struct dtss_job *job)
{
	return job->entry != NULL || hub_describe(job->app->hub, job->base.work->task, &job->entry) == 0;
}

/* The scheduler also numbers the attempts that do not count. If it cannot be asked, its number stands. */
static void job_renumber(struct dtss_job *job)
{
	struct hub_work *work = job->base.work;

	pthread_mutex_lock(&job->base.lock);
	if (!job->is_renumbered && work->attempt > 1 && job_load_entry(job) && job->entry->runs < work->attempt)
		work->attempt = job->entry->runs > 0 ? job->entry->runs : 1;
	job->is_renumbered = 1;
	pthread_mutex_unlock(&job->base.lock);
}

uint32_t dtss_job_attempt(const struct dtss_job *job)
{
	if (job != NULL && !job->is_renumbered && !hub_is_inherited(job->app->pid))
		job_renumber((struct dtss_job *)job);
	return job_work(job)->attempt;
}

int dtss_job_failures(struct dtss_job *job)
{
	int rc = app_job_check(job);

	if (rc < 0)
		return rc;
	pthread_mutex_lock(&job->base.lock);
	if (job->entry == NULL && job->base.work->attempt > 1)
		rc = hub_describe(job->app->hub, job->base.work->task, &job->entry);
	if (job->entry != NULL)
		rc = (int)job->entry->failures;
	pthread_mutex_unlock(&job->base.lock);
	return rc < 0 ? app_refused(job->app, rc, job->base.work->task, "") : rc;
}

uint64_t dtss_job_fence(const struct dtss_job *job)
{
	return job_work(job)->fence;
}

const char *dtss_job_scheduled(const struct dtss_job *job)
{
	return job_work(job)->scheduled;
}

struct dtss_app *dtss_job_app(const struct dtss_job *job)
{
	(void)app_require(job, "job");
	return job != NULL ? job->app : NULL;
}

static int job_stop_is_due(struct dtss_app *app)
{
	uint64_t stop_ns;

	pthread_mutex_lock(&app->lock);
	stop_ns = app->stop_ns;
	pthread_mutex_unlock(&app->lock);
	return dtss_now().mono_ns >= stop_ns;
}

int dtss_job_stopping(struct dtss_job *job)
{
	int rc = app_job_check(job);

	if (rc < 0)
		return rc;
	rc = hub_stopping(job->app->hub, job->base.work->fence);
	if (rc != 0) {
		app_step_stop(job, DTSS_E_FENCED);
		return rc == 2 ? DTSS_JOB_TIMED_OUT : DTSS_JOB_CANCELLED;
	}
	if (!job->app->closing || !job_stop_is_due(job->app))
		return 0;
	job->base.interrupted = 1;
	app_step_stop(job, DTSS_E_CLOSED);
	return DTSS_JOB_CLOSING;
}

int dtss_job_progress(struct dtss_job *job, uint64_t done, uint64_t total, const char *message)
{
	char text[DTSS_PROGRESS_MESSAGE_LEN_MAX + 1];
	int rc = app_job_check(job);

	if (rc < 0)
		return rc;
	cut_text(text, sizeof text, message != NULL ? message : "");
	rc = hub_progress(job->app->hub, job->base.work->fence, done, total, text);
	if (rc == DTSS_E_INVALID || rc == DTSS_E_TOO_BIG)
		return app_fail(rc, "done is %" PRIu64 " and total is %" PRIu64 "; expected done <= total < 2^53", done,
				total);
	return app_refused(job->app, rc == DTSS_E_NOT_FOUND ? DTSS_E_FENCED : rc, job->base.work->task, "");
}

int dtss_job_warn(struct dtss_job *job, uint32_t reason, const char *detail)
{
	int rc = app_job_check(job);

	if (rc < 0)
		return rc;
	rc = hub_warn(job->app->hub, job->base.work->fence, reason, detail);
	if (rc == DTSS_E_INVALID)
		return app_fail(rc, "reason is %u; expected a warning, such as DTSS_WARNING_VALUE_CHANGED",
				(unsigned)reason);
	if (rc == DTSS_E_FULL)
		return app_fail(rc, "the attempt already has %d warnings, which is the limit",
				DTSS_OUTCOME_WARNINGS_MAX);
	return app_refused(job->app, rc, job->base.work->task, "");
}

/* Returns 1, which is a handler's status for a failure. The last decision counts. */
static int job_decide(struct dtss_job *job, uint32_t control, uint64_t delay_ms, const char *message)
{
	const int rc = app_job_check(job);

	if (rc < 0)
		return rc;
	if (delay_ms > DTSS_DURATION_MS_MAX) {
		(void)app_fail(DTSS_E_TOO_BIG, "delay_ms is %" PRIu64 "; expected at most a year", delay_ms);
		message = dtss_app_error();
		control = DTSS_CONTROL_NONE;
		delay_ms = 0;
	}
	if (message == NULL)
		message = "the handler reported a failure";
	if (app_step_decide(job, control, message))
		return 1;
	pthread_mutex_lock(&job->base.lock);
	job->failed = 1;
	job->control = control;
	job->delay_ms = delay_ms;
	cut_text(job->message, sizeof job->message, message);
	pthread_mutex_unlock(&job->base.lock);
	return 1;
}

int dtss_job_fail(struct dtss_job *job, const char *message)
{
	return job_decide(job, DTSS_CONTROL_NONE, 0, message);
}

int dtss_job_fatal(struct dtss_job *job, const char *message)
{
	return job_decide(job, DTSS_CONTROL_FATAL, 0, message);
}

int dtss_job_retry_after(struct dtss_job *job, uint64_t delay_ms, const char *message)
{
	return job_decide(job, DTSS_CONTROL_RETRY, delay_ms, message);
}

int dtss_job_snooze(struct dtss_job *job, uint64_t delay_ms)
{
	char message[sizeof "snoozed for  ms" + 20];

	(void)snprintf(message, sizeof message, "snoozed for %" PRIu64 " ms", delay_ms);
	return job_decide(job, DTSS_CONTROL_SNOOZE, delay_ms, message);
}

/* A handler may ignore the error. Its job must not succeed without the result then. */
int dtss_job_set_result(struct dtss_job *job, const void *result, size_t result_len)
{
	void *copy = NULL;
	int rc = app_job_check(job);

	if (rc < 0 || (rc = app_step_set_value(job, result, result_len)) != 0)
		return rc < 0 ? rc : 0;
	if (result_len > DTSS_RESULT_LEN_MAX)
		rc = app_fail(DTSS_E_TOO_BIG, "result_len is %zu; expected at most %d", result_len,
			      DTSS_RESULT_LEN_MAX);
	else if (result == NULL && result_len > 0)
		rc = app_require(result, "result");
	else if ((copy = app_copy(result, result_len)) == NULL)
		rc = app_job_note(job, app_no_memory());
	if (copy == NULL) {
		(void)job_decide(job, rc == DTSS_E_NOMEM ? DTSS_CONTROL_NONE : DTSS_CONTROL_FATAL, 0, dtss_app_error());
		return rc;
	}
	pthread_mutex_lock(&job->base.lock);
	free(job->result);
	job->result = copy;
	job->result_len = result_len;
	pthread_mutex_unlock(&job->base.lock);
	return 0;
}
