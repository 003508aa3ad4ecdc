/* SPDX-License-Identifier: MIT */
#include "runtime/app/app.h"

/* The results of a job's dependencies. These reads wait for no job, so they also work while the app is closing. */

static int input_read(struct dtss_app *app, uint64_t id, void **ret_result, size_t *ret_len)
{
	struct hub_task task;
	char *result;
	size_t len;
	int rc = hub_newest_success(app->hub, id, &task);

	if (rc < 0)
		return app_refused(app, rc, id, "");
	if (task.state != DTSS_TASK_SUCCEEDED)
		return app_fail(DTSS_E_FAILED, "job %" PRIu64 " has no result, because its state is %s", task.id,
				dtss_task_state_name(task.state));
	rc = hub_optional_result(app->hub, task.id, &result, &len);
	if (rc < 0)
		return app_refused(app, rc, task.id, "");
	*ret_result = result;
	*ret_len = len;
	return 1;
}

/* A worker's token cannot read other jobs. The attempt's token, which acts for the job's owner, can. */
static int input_read_as_owner(struct dtss_job *job, uint64_t id, void **ret_result, size_t *ret_len)
{
	const struct dtss_app_options options = { .size = sizeof options, .token = job->base.work->token };
	int rc;

	if (job->app->address == NULL || options.token[0] == '\0')
		return input_read(job->app, id, ret_result, ret_len);
	if (job->owner == NULL && (rc = dtss_app_open(&job->owner, job->app->address, &options)) < 0)
		return rc == DTSS_E_DENIED ? rc : app_fail(DTSS_E_NOT_LEADER, "%s", dtss_app_error());
	return input_read(job->owner, id, ret_result, ret_len);
}

int dtss_job_input(struct dtss_job *job, size_t i, void **ret_result, size_t *ret_len)
{
	uint64_t stall_ns;
	size_t len;
	int rc;

	if ((rc = app_job_check(job)) < 0 || (rc = app_require(ret_result, "ret_result")) < 0)
		return rc;
	pthread_mutex_lock(&job->base.lock);
	stall_ns = hub_job_stall_begin(&job->base);
	if (job->entry == NULL)
		rc = app_refused(job->app, hub_describe(job->app->hub, job->base.work->task, &job->entry),
				 job->base.work->task, "");
	if (rc == 0 && i < job->entry->spec->after_count)
		rc = input_read_as_owner(job, job->entry->spec->after[i].task.v, ret_result,
					 ret_len != NULL ? ret_len : &len);
	hub_job_stall_end(&job->base, stall_ns);
	pthread_mutex_unlock(&job->base.lock);
	return app_job_note(job, rc);
}
