/* SPDX-License-Identifier: MIT */
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include "runtime/app/app.h"
#include "runtime/output/reader.h"

/* Writing and reading the log and the values of a job. */

#define APP_LOG_LINE_SIZE 1024 /* A shorter line needs no allocation. */

int dtss_job_log(struct dtss_job *job, const char *format, ...)
{
	char small[APP_LOG_LINE_SIZE], *large;
	va_list arguments;
	int len, rc = app_job_check(job);

	if (rc < 0 || (rc = app_require(format, "format")) < 0 || job->app->no_logs)
		return rc;
	va_start(arguments, format);
	len = vsnprintf(small, sizeof small, format, arguments);
	va_end(arguments);
	if (len < 0)
		return app_fail(DTSS_E_INVALID, "the arguments cannot be printed in the format \"%.100s\"", format);
	if ((size_t)len < sizeof small) {
		hub_job_log(&job->base, small, (size_t)len);
	} else if ((large = malloc((size_t)len + 1)) != NULL) {
		va_start(arguments, format);
		(void)vsnprintf(large, (size_t)len + 1, format, arguments);
		va_end(arguments);
		hub_job_log(&job->base, large, (size_t)len);
		free(large);
	}
	return 0;
}

int dtss_job_emit(struct dtss_job *job, const char *json, size_t json_len)
{
	struct hub_problem problem;
	int rc = app_job_check(job);

	if (rc < 0 || (rc = app_require(json, "json")) < 0)
		return rc;
	return app_explain(job->app, hub_job_emit(&job->base, json, json_len, &problem), &problem);
}

/* For the result of a function of reader.h. */
static int app_explain_read(struct dtss_app *app, int rc, uint64_t task, const struct hub_problem *problem)
{
	return rc < 0 ? app_because(problem->reason, app_refused(app, rc, task, problem->message)) : rc;
}

int dtss_app_logs(struct dtss_app *app, dtss_task_id id, char **ret_text, size_t *ret_len)
{
	struct hub_follow follow = { .task = id.v };
	struct hub_problem problem;
	size_t len;
	int rc;

	if ((rc = app_require(ret_text, "ret_text")) < 0 || (rc = app_check_id(id)) < 0 || (rc = app_enter(app)) < 0)
		return rc;
	rc = hub_follow_run(app->hub, &follow, problem.message);
	if (rc < 0)
		return app_leave(app, app_refused(app, rc, follow.task, problem.message));
	rc = hub_reader_logs(app->hub, follow.task, ret_text, ret_len != NULL ? ret_len : &len, &problem);
	return app_leave(app, app_explain_read(app, rc, follow.task, &problem));
}

/* Closing waits for the handlers, so their waits end first. It ends those of other threads when it closes the hub. */
static int app_reader_must_stop(void *ctx)
{
	const struct dtss_app *app = ctx;
	struct dtss_job *job = app_current_job(app);

	if (job == NULL || !app->closing)
		return 0;
	job->base.interrupted = 1;
	return 1;
}

int dtss_app_stream(struct dtss_app *app, dtss_task_id id, const char *cursor, int timeout_ms,
		    struct dtss_stream_event **ret_list)
{
	const struct hub_reader reader = { id.v, cursor, timeout_ms, app_reader_must_stop, app };
	struct hub_problem problem;
	int rc;

	if ((rc = app_require(ret_list, "ret_list")) < 0)
		return rc;
	*ret_list = NULL;
	if ((rc = app_check_id(id)) < 0 || (rc = app_check_timeout(timeout_ms, "timeout_ms")) < 0 ||
	    (rc = app_enter(app)) < 0)
		return rc;
	rc = hub_reader_stream(app->hub, &reader, ret_list, &problem);
	return app_leave(app, app_explain_read(app, rc, id.v, &problem));
}
