/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "runtime/app/app.h"

/* The completed steps of a job; see dtss_steps(7). A step has the job's fence once this attempt has recalled or recorded it. */

/* With the job's lock. Sets *ret_step to the step, or to NULL. */
static int app_step_find(struct dtss_job *job, const char *name, struct hub_work **ret_step)
{
	return app_refused(job->app, hub_job_step_find(&job->base, name, ret_step), job->base.work->task, "");
}

/* With the job's lock. A loop that repeats a name would skip all its items but the first, so the job must not succeed. */
static int app_step_refuse(struct dtss_job *job, const char *name)
{
	const int rc =
		app_fail(DTSS_E_STATE,
			 "step \"%s\" was already recalled or recorded in this attempt; give each step its own name, "
			 "for example by including its arguments",
			 name);

	job->failed = job->has_repeated_step = 1;
	job->control = DTSS_CONTROL_FATAL;
	job->delay_ms = 0;
	(void)snprintf(job->message, sizeof job->message, "%s", dtss_app_error());
	return rc;
}

int dtss_job_recall(struct dtss_job *job, const char *step, void **ret_value, size_t *ret_len)
{
	struct hub_work *found;
	void *value = NULL;
	int rc;

	if ((rc = app_job_check(job)) < 0 || (rc = app_check_name(step, "step")) < 0)
		return rc;
	pthread_mutex_lock(&job->base.lock);
	rc = app_step_find(job, step, &found);
	/* Unlike dtss_job_stopping(), this ignores a shutdown, during which the job may still finish. */
	if (rc == 0 && found == NULL && hub_stopping(job->app->hub, job->base.work->fence) > 0)
		rc = app_fail(DTSS_E_FENCED,
			      "step \"%s\" must not start: the job was cancelled, has timed out or has lost its lease",
			      step);
	if (rc == 0 && found != NULL && found->fence == job->base.work->fence)
		rc = app_step_refuse(job, step);
	if (rc == 0 && found != NULL)
		rc = ret_value == NULL || (value = app_copy(found->payload, found->len)) != NULL ? 1 : app_no_memory();
	if (rc == 1 && found != NULL)
		found->fence = job->base.work->fence;
	if (rc == 1 && ret_value != NULL)
		*ret_value = value;
	if (rc == 1 && ret_len != NULL && found != NULL)
		*ret_len = found->len;
	pthread_mutex_unlock(&job->base.lock);
	return rc;
}

/* With the job's lock. */
static int app_step_add(struct dtss_job *job, const struct dtss_step *step)
{
	const int rc = hub_job_step_add(&job->base, step);

	if (rc == DTSS_E_TOO_BIG)
		return app_fail(
			rc,
			"step \"%s\": all steps of a job can have at most %d bytes, or an eighth of store_bytes_max",
			step->name, DTSS_STEPS_BYTES_MAX);
	return app_refused(job->app, rc, job->base.work->task, "");
}

int dtss_job_record(struct dtss_job *job, const char *step, const void *value, size_t value_len)
{
	const struct dtss_step added = { step, value, value_len };
	struct hub_work *found;
	int rc;

	if ((rc = app_job_check(job)) < 0 || (rc = app_check_name(step, "step")) < 0 ||
	    (value_len > 0 && (rc = app_require(value, "value")) < 0))
		return rc;
	if (value_len > DTSS_STEP_VALUE_LEN_MAX)
		return app_fail(DTSS_E_TOO_BIG, "value_len is %zu; expected at most %d", value_len,
				DTSS_STEP_VALUE_LEN_MAX);
	pthread_mutex_lock(&job->base.lock);
	rc = app_step_find(job, step, &found);
	if (rc == 0)
		rc = found == NULL ? app_step_add(job, &added) :
				     app_fail(DTSS_E_STATE, "step \"%s\" has already been recorded", step);
	pthread_mutex_unlock(&job->base.lock);
	return rc;
}
