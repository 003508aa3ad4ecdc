/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "runtime/app/app.h"

/* The completed steps of a job; see dtss_steps(7). A step has the job's fence once this attempt has recalled or recorded it. */

/* With the job's lock. Sets *ret_link to the link that points to the step, or to the NULL at the end of the list. */
static int app_step_find(struct dtss_job *job, const char *name, struct hub_work ***ret_link)
{
	struct hub_work **link = &job->steps;
	const uint64_t stall_ns = job->steps_read ? DTSS_NEVER : app_job_stall_ns(job);
	const int rc = job->steps_read ? 0 : hub_steps(job->app->hub, job->work->task, job->work->fence, link);

	job->stalled |= dtss_now().mono_ns >= stall_ns;
	job->steps_read = rc == 0;
	while (*link != NULL && strcmp((*link)->name, name) != 0)
		link = &(*link)->next;
	*ret_link = link;
	return app_refused(job->app, app_job_note(job, rc), job->work->task, "");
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
	struct hub_work **link;
	void *value = NULL;
	int rc;

	if ((rc = app_job_check(job)) < 0 || (rc = app_check_name(step, "step")) < 0)
		return rc;
	pthread_mutex_lock(&job->lock);
	rc = app_step_find(job, step, &link);
	/* Unlike dtss_job_stopping(), this ignores a shutdown, during which the job may still finish. */
	if (rc == 0 && *link == NULL && hub_stopping(job->app->hub, job->work->fence) > 0)
		rc = app_fail(DTSS_E_FENCED,
			      "step \"%s\" must not start: the job was cancelled, has timed out or has lost its lease",
			      step);
	if (rc == 0 && *link != NULL && (*link)->fence == job->work->fence)
		rc = app_step_refuse(job, step);
	if (rc == 0 && *link != NULL)
		rc = ret_value == NULL || (value = app_copy((*link)->payload, (*link)->len)) != NULL ? 1 :
												       app_no_memory();
	if (rc == 1 && *link != NULL)
		(*link)->fence = job->work->fence;
	if (rc == 1 && ret_value != NULL)
		*ret_value = value;
	if (rc == 1 && ret_len != NULL && *link != NULL)
		*ret_len = (*link)->len;
	pthread_mutex_unlock(&job->lock);
	return rc;
}

/* Stores the steps from this one to the end of the list. */
static int app_steps_store(struct dtss_job *job, const struct hub_work *first)
{
	const uint64_t stall_ns = app_job_stall_ns(job);
	struct dtss_step *steps;
	size_t count = 1, i = 0;
	int rc;

	for (const struct hub_work *at = first->next; at != NULL; at = at->next)
		count++;
	steps = calloc(count, sizeof *steps);
	if (steps == NULL)
		return DTSS_E_NOMEM;
	for (const struct hub_work *at = first; at != NULL; at = at->next)
		steps[i++] = (struct dtss_step){ at->name, at->payload, at->len };
	rc = hub_record(job->app->hub, job->work->task, job->work->fence, steps, count, &job->steps_offset);
	job->stalled |= dtss_now().mono_ns >= stall_ns;
	free(steps);
	return rc;
}

/* The first record of an attempt repeats the steps of earlier attempts, because a later attempt reads only the last record. */
static int app_step_append(struct dtss_job *job, struct hub_work **link, const struct dtss_task_spec *step)
{
	int rc = job->steps_error;

	if (rc == 0 && (*link = hub_work_new(step, NULL)) == NULL)
		return app_no_memory();
	if (rc == 0 && (rc = app_steps_store(job, job->steps_offset == 0 ? job->steps : *link)) == 0) {
		(*link)->fence = job->work->fence;
		return 0;
	}
	hub_free(*link);
	*link = NULL;
	if (rc == DTSS_E_TOO_BIG)
		return app_fail(
			rc,
			"step \"%s\": all steps of a job can have at most %d bytes, or an eighth of store_bytes_max",
			step->name, DTSS_STEPS_BYTES_MAX);
	if (rc == DTSS_E_UNKNOWN)
		job->steps_error = rc;
	return app_refused(job->app, app_job_note(job, rc), job->work->task, "");
}

int dtss_job_record(struct dtss_job *job, const char *step, const void *value, size_t value_len)
{
	const struct dtss_task_spec entry = {
		.size = sizeof entry, .name = step, .payload = value, .payload_len = value_len
	};
	struct hub_work **link;
	int rc;

	if ((rc = app_job_check(job)) < 0 || (rc = app_check_name(step, "step")) < 0 ||
	    (value_len > 0 && (rc = app_require(value, "value")) < 0))
		return rc;
	if (value_len > DTSS_STEP_VALUE_LEN_MAX)
		return app_fail(DTSS_E_TOO_BIG, "value_len is %zu; expected at most %d", value_len,
				DTSS_STEP_VALUE_LEN_MAX);
	pthread_mutex_lock(&job->lock);
	rc = app_step_find(job, step, &link);
	if (rc == 0)
		rc = *link == NULL ? app_step_append(job, link, &entry) :
				     app_fail(DTSS_E_STATE, "step \"%s\" has already been recorded", step);
	pthread_mutex_unlock(&job->lock);
	return rc;
}
