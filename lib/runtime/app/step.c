/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "codec/cut.h"
#include "runtime/app/app.h"

/* The steps of a job; see dtss_steps(7). */

#define APP_STEP_FATAL "fatal" /* the type of the error of dtss_job_fatal() */

/* A call of dtss_job_step(). */
struct app_step {
	struct dtss_job *job;
	int (*function)(struct dtss_job *job, void *ctx);
	void *ctx;
	/* The rest is about the current try. */
	struct hub_try *outcome;
	void *value;
	int error; /* 0, or the result of the try that its function has decided on */
};

static __thread struct app_step *app_thread_step;

static struct app_step *app_current_step(const struct dtss_job *job)
{
	return app_thread_step != NULL && app_thread_step->job == job ? app_thread_step : NULL;
}

const struct dtss_job *app_stepping_job(void)
{
	return app_thread_step != NULL ? app_thread_step->job : NULL;
}

int app_step_decide(struct dtss_job *job, uint32_t control, const char *message)
{
	struct app_step *step = app_current_step(job);
	const int is_failure = control == DTSS_CONTROL_NONE || control == DTSS_CONTROL_FATAL;

	if (step == NULL)
		return 0;
	step->error = is_failure ? DTSS_E_FAILED : DTSS_E_SUSPENDED;
	step->outcome->is_fatal = control == DTSS_CONTROL_FATAL;
	cut_text(step->outcome->message, sizeof step->outcome->message, message);
	return is_failure;
}

void app_step_stop(struct dtss_job *job, int error)
{
	struct app_step *step = app_current_step(job);

	if (step == NULL)
		return;
	step->error = error;
	(void)snprintf(step->outcome->message, sizeof step->outcome->message, "it was asked to stop");
}

int app_step_set_value(struct dtss_job *job, const void *value, size_t len)
{
	struct app_step *step = app_current_step(job);

	if (step == NULL)
		return 0;
	free(step->value);
	step->value = NULL;
	step->outcome->len = len;
	if (len > DTSS_JOB_STEP_LEN_MAX) /* The length alone makes the step fail when it is stored. */
		return app_fail(DTSS_E_TOO_BIG, "result_len is %zu; expected at most %d", len, DTSS_JOB_STEP_LEN_MAX);
	if (value == NULL && len > 0) {
		(void)app_require(value, "result");
		(void)app_step_decide(job, DTSS_CONTROL_FATAL, dtss_app_error());
		return DTSS_E_INVALID;
	}
	step->value = app_copy(value, len);
	if (step->value == NULL) {
		step->error = app_job_note(job, app_no_memory());
		return step->error;
	}
	step->outcome->value = step->value;
	return 1;
}

/* For struct hub_step_call. */
static int app_step_run(void *ctx, struct hub_try *ret_try)
{
	struct app_step *step = ctx, *outer = app_thread_step;
	const unsigned errors = app_error_count();
	int status;

	step->outcome = ret_try;
	step->error = 0;
	app_thread_step = step;
	status = step->function(step->job, step->ctx);
	app_thread_step = outer;
	if (hub_is_inherited(step->job->app->pid))
		return DTSS_E_FORKED;
	if (ret_try->len > DTSS_JOB_STEP_LEN_MAX) /* The work has been done, so this must not count as its failure. */
		return 0;
	if (status != 0 && step->error == 0) {
		step->error = status == DTSS_E_SUSPENDED ? status : DTSS_E_FAILED;
		ret_try->is_fatal = status == DTSS_E_FAILED && step->job->has_fatal_step;
		app_describe_status("its function", status, errors, ret_try->message);
	}
	if (step->error == DTSS_E_SUSPENDED && outer != NULL && outer->job == step->job)
		outer->error = step->error;
	if (ret_try->is_fatal)
		(void)snprintf(ret_try->type, sizeof ret_try->type, APP_STEP_FATAL);
	return step->error;
}

int app_give_value(struct dtss_job *job, const struct dtss_step_record *record, void **ret_value, size_t *ret_len)
{
	if (ret_value != NULL) {
		void *value = app_copy(record->value, record->value_len);

		if (value == NULL)
			return app_job_note(job, app_no_memory());
		*ret_value = value;
	}
	if (ret_len != NULL)
		*ret_len = record->value_len;
	return 0;
}

int dtss_job_step(struct dtss_job *job, const char *name, int (*function)(struct dtss_job *job, void *ctx), void *ctx,
		  const struct dtss_step_options *given, void **ret_value, size_t *ret_len)
{
	struct app_step step = { .job = job, .function = function, .ctx = ctx };
	struct hub_step_call call = { .name = name, .run = app_step_run, .ctx = &step };
	const struct dtss_step_record *record;
	struct dtss_step_options options;
	struct hub_problem problem;
	int rc;

	if ((rc = app_job_check(job)) < 0 || (rc = app_check_name(name, "name")) < 0 ||
	    (rc = app_import(&options, sizeof options, given, "options")) < 0)
		return rc;
	if (function == NULL)
		return app_require(NULL, "function");
	call.retries = options.retries;
	call.backoff_ms = options.backoff_ms;
	rc = hub_job_step(&job->base, &call, &record, &problem);
	free(step.value);
	if (rc == DTSS_E_FORKED)
		return app_job_check(job);
	job->has_fatal_step = rc == DTSS_E_FAILED && strcmp(call.last.type, APP_STEP_FATAL) == 0;
	return rc < 0 ? app_explain(job->app, rc, &problem) : app_give_value(job, record, ret_value, ret_len);
}

int dtss_job_recall(struct dtss_job *job, const char *step, void **ret_value, size_t *ret_len)
{
	const struct dtss_step_record *record = NULL;
	struct hub_problem problem;
	int rc;

	if ((rc = app_job_check(job)) < 0 || (rc = app_check_name(step, "step")) < 0)
		return rc;
	rc = hub_job_recall(&job->base, step, &record, &problem);
	if (rc <= 0)
		return app_explain(job->app, rc, &problem);
	rc = app_give_value(job, record, ret_value, ret_len);
	return rc < 0 ? rc : 1;
}

int dtss_job_record(struct dtss_job *job, const char *step, const void *value, size_t value_len)
{
	struct hub_problem problem;
	int rc;

	if ((rc = app_job_check(job)) < 0 || (rc = app_check_name(step, "step")) < 0 ||
	    (value_len > 0 && (rc = app_require(value, "value")) < 0))
		return rc;
	if (value_len > DTSS_JOB_STEP_LEN_MAX)
		return app_fail(DTSS_E_TOO_BIG, "value_len is %zu; expected at most %d", value_len,
				DTSS_JOB_STEP_LEN_MAX);
	return app_explain(job->app, hub_job_record(&job->base, step, value, value_len, &problem), &problem);
}
