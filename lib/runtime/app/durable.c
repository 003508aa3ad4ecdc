/* SPDX-License-Identifier: MIT */
#include "runtime/app/app.h"

/* Sleeps and messages; see dtss_durable(7). */

int dtss_job_sleep(struct dtss_job *job, uint64_t duration_ms, const char *name)
{
	struct hub_problem problem;
	int rc;

	if ((rc = app_job_check(job)) < 0 || (name != NULL && (rc = app_check_name(name, "name")) < 0))
		return rc;
	return app_explain(job->app, hub_job_sleep(&job->base, duration_ms, name, &problem), &problem);
}

int dtss_job_receive(struct dtss_job *job, const char *name, int64_t timeout_ms, void **ret_value, size_t *ret_len)
{
	const struct dtss_step_record *record;
	struct hub_problem problem;
	int rc = app_job_check(job);

	if (rc < 0)
		return rc;
	rc = hub_job_receive(&job->base, name, timeout_ms, &record, &problem);
	return rc < 0 ? app_explain(job->app, rc, &problem) : app_give_value(job, record, ret_value, ret_len);
}

struct app_sending {
	struct dtss_app *app;
	struct dtss_send send;
	struct dtss_send_result result;
};

/* For struct hub_effect. */
static int app_send_request(void *ctx, const char *step, struct hub_problem *problem)
{
	struct app_sending *sending = ctx;
	struct dtss_app *app = sending->app;
	struct dtss_submitter submitter = app_submitter(app, 0);
	char message[HUB_MESSAGE_MAX];
	int rc;

	submitter.step = step;
	rc = hub_send(app->hub, &sending->send, &submitter, DTSS_LINK_PATIENCE_MS, &sending->result, message);
	if (rc == 0)
		return sending->result.is_repeat != 0;
	(void)app_refused(app, rc, sending->send.task.v, message);
	if (rc == DTSS_E_NOT_FOUND && sending->send.task_key != NULL)
		(void)app_fail(rc, "no job in the queue \"%s\" has the key \"%s\"",
			       sending->send.queue != NULL ? sending->send.queue : "default", sending->send.task_key);
	return app_keep_problem(rc, problem);
}

static int app_send(struct app_sending *sending, const struct dtss_send_options *given)
{
	struct dtss_send *send = &sending->send;
	const struct hub_effect effect = { app_send_request, sending, &sending->result.task };
	struct dtss_send_options options;
	struct hub_problem problem;
	struct hub_job *job;
	int rc;

	if ((rc = app_import(&options, sizeof options, given, "options")) < 0 ||
	    (send->value_len > 0 && (rc = app_require(send->value, "value")) < 0) ||
	    (options.key != NULL && (rc = app_check_name(options.key, "options.key")) < 0))
		return rc;
	if (options.job_key != NULL && send->task.v != 0)
		return app_fail(DTSS_E_INVALID, "with options.job_key, id must be 0");
	if (options.job_key == NULL && options.queue != NULL)
		return app_fail(DTSS_E_INVALID, "options.queue needs options.job_key");
	if (options.job_key == NULL && (rc = app_check_id(send->task)) < 0)
		return rc;
	send->key = options.key;
	send->task_key = options.job_key;
	send->queue = options.queue;
	rc = app_recording_job(sending->app, "a message to another store", &job);
	return rc < 0 ? rc : app_explain(sending->app, hub_job_send(job, send, &effect, &problem), &problem);
}

int dtss_app_send(struct dtss_app *app, dtss_task_id id, const char *name, const void *value, size_t value_len,
		  const struct dtss_send_options *options)
{
	struct app_sending sending = { .app = app,
				       .send = { .size = sizeof sending.send,
						 .task = id,
						 .name = name,
						 .value = value,
						 .value_len = value_len } };
	const int rc = app_enter(app);

	return rc < 0 ? rc : app_leave(app, app_send(&sending, options));
}
