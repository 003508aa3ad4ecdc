/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "runtime/app/app.h"

/* Checks of arguments, and the messages for failed requests and failed jobs. */

int app_check_name(const char *name, const char *argument)
{
	if (name == NULL || name[0] == '\0' || strlen(name) > DTSS_NAME_LEN_MAX)
		return app_fail(DTSS_E_INVALID, "%s must be a string of 1 to %d bytes", argument, DTSS_NAME_LEN_MAX);
	return 0;
}

int app_check_timeout(int timeout_ms, const char *argument)
{
	if (timeout_ms < -1)
		return app_fail(DTSS_E_INVALID, "%s is %d; expected 0 or more, or -1 for no limit", argument,
				timeout_ms);
	return 0;
}

int app_check_id(dtss_task_id id)
{
	if (id.v == 0 || id.v > DTSS_TASK_ID_MAX)
		return app_fail(DTSS_E_INVALID, "id is %" PRIu64 ", which is not the ID of a job", id.v);
	return 0;
}

void *app_copy(const void *data, size_t len)
{
	char *copy = calloc(1, len + 1);

	return copy != NULL && len > 0 ? memcpy(copy, data, len) : copy;
}

void app_describe_error(struct dtss_app *app, int error, uint64_t task, const char *message, char *ret_text)
{
	const size_t cap = DTSS_APP_ERROR_MAX;
	const char *why = app->hub->closing ? "" : app->wire->ops->why(app->wire);
	char job[sizeof "job : " + 20] = "";

	if (task != 0)
		(void)snprintf(job, sizeof job, "job %" PRIu64 ": ", task);
	if (error == DTSS_E_NOT_FOUND && task != 0)
		(void)snprintf(ret_text, cap, "job %" PRIu64 " does not exist, or its retention period has passed",
			       task);
	else if (message[0] != '\0')
		(void)snprintf(ret_text, cap, "%s%s", job, message);
	else if (error == DTSS_E_CLOSED)
		(void)snprintf(ret_text, cap, "the app is closed");
	else if (error == DTSS_E_NOT_LEADER)
		(void)snprintf(ret_text, cap, "the scheduler is unavailable%s%.900s", why[0] != '\0' ? ": " : "", why);
	else
		(void)snprintf(ret_text, cap, "%s%s%s%.800s", job, dtss_strerror(error), why[0] != '\0' ? ": " : "",
			       why);
}

void app_advise(uint32_t reason, char *message)
{
	if (reason == DTSS_REASON_SUBMITS_ITSELF)
		strncat(message, "; to run it again, call dtss_job_snooze()", HUB_MESSAGE_MAX - 1 - strlen(message));
}

int app_refused(struct dtss_app *app, int error, uint64_t task, const char *message)
{
	char text[DTSS_APP_ERROR_MAX];

	if (error >= 0)
		return error;
	pthread_mutex_lock(&app->hub->lock);
	app_describe_error(app, error, task, message, text);
	pthread_mutex_unlock(&app->hub->lock);
	return app_because((uint32_t)hub_failure(error, NULL),
			   app_fail(app_job_note(app_current_job(app), error), "%s", text));
}

int app_explain(struct dtss_app *app, int rc, const struct hub_problem *problem)
{
	if (rc >= 0)
		return rc;
	if (problem->message[0] == '\0')
		(void)app_refused(app, rc, 0, "");
	else
		(void)app_fail(rc, "%s", problem->message);
	return app_because(problem->reason, rc);
}

int app_keep_problem(int rc, struct hub_problem *problem)
{
	if (rc < 0) {
		(void)hub_problem_set(problem, rc, "%s", dtss_app_error());
		problem->reason = dtss_app_reason();
	}
	return rc;
}

void app_describe_status(const char *function, int status, unsigned errors, char ret_text[DTSS_APP_ERROR_MAX])
{
	const int has_error = errors != app_error_count();

	(void)snprintf(ret_text, DTSS_APP_ERROR_MAX, "%s returned %d%s%.900s", function, status,
		       has_error ? " after this error: " : "", has_error ? dtss_app_error() : "");
}

/* Returns the word before the name of a terminal state, as in "has expired" and "was cancelled". */
static const char *app_auxiliary_verb(const struct hub_task *task)
{
	switch (task->state) {
	case DTSS_TASK_SUCCEEDED:
	case DTSS_TASK_FAILED:
		return "";
	case DTSS_TASK_EXPIRED:
		return "has ";
	default:
		return "was ";
	}
}

void app_describe_job(const struct hub_task *task, const char *name, char *ret_text)
{
	const size_t len = (size_t)snprintf(ret_text, DTSS_APP_ERROR_MAX, "job %" PRIu64 " (%s) ", task->id,
					    name != NULL ? name : "");
	/* The state says all about these two, and the detail of a handler's error. */
	const int is_plain = task->reason == DTSS_REASON_EXIT || task->reason == DTSS_REASON_CANCEL ||
			     task->reason == DTSS_REASON_SUCCEEDED;
	const int has_failed = task->state == DTSS_TASK_FAILED;
	const char *colon = task->detail[0] != '\0' ? ": " : "";
	const size_t cap = DTSS_APP_ERROR_MAX - len;
	char *rest = ret_text + len;

	if (!dtss_task_state_terminal(task->state))
		(void)snprintf(rest, cap, "has not finished%s%s",
			       colon[0] != '\0' ? "; its last attempt ended with: " : "", task->detail);
	else if (task->state == DTSS_TASK_SKIPPED && task->culprit != 0)
		(void)snprintf(rest, cap, "was skipped because job %" PRIu64 " did not succeed", task->culprit);
	else if (task->reason == DTSS_REASON_LOST_MAX)
		(void)snprintf(rest, cap, "was quarantined because its worker was lost %" PRIu32 " time%s; %s",
			       task->lost, task->lost == 1 ? "" : "s",
			       colon[0] != '\0' ? task->detail : "another job may have caused that");
	else
		(void)snprintf(rest, cap, "%s%s%s%s%s%s", app_auxiliary_verb(task), dtss_task_state_name(task->state),
			       is_plain ? "" : ": ", is_plain ? "" : dtss_reason_text((uint32_t)task->reason),
			       has_failed ? colon : "", has_failed ? task->detail : "");
}
