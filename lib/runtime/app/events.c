/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "runtime/app/app.h"

/* The functions for event loops. They take only the app's lock, and leave all I/O to the hub. */

int dtss_app_fd(struct dtss_app *app)
{
	const int rc = app_enter(app);

	return rc < 0 ? rc : app_leave(app, app->events_pipe[0]);
}

/* Takes ownership of the call. */
static int events_begin(struct dtss_app *app, struct app_call *call, void *user)
{
	int rc = 0;

	call->event.user = user;
	pthread_mutex_lock(&app->lock);
	if (app->closed)
		rc = app_fail(DTSS_E_CLOSED, "the app is closed");
	else if (app->unread >= DTSS_APP_PENDING_MAX)
		rc = app_fail(DTSS_E_FULL, "%d non-blocking calls are pending; read events with dtss_app_next_event()",
			      DTSS_APP_PENDING_MAX);
	else if (app->unstored_bytes + call->spec_bytes > DTSS_APP_PENDING_BYTES)
		rc = app_fail(DTSS_E_FULL, "%zu bytes of submissions are not stored yet; wait for their events",
			      app->unstored_bytes);
	if (rc == 0) {
		app->unread++;
		app->unstored += (size_t)app_call_writes(call);
		app->unstored_bytes += call->spec_bytes;
		app_call_queue(call);
	}
	pthread_mutex_unlock(&app->lock);
	if (rc < 0)
		app_call_free(call);
	return rc;
}

static int events_submit(struct dtss_app *app, const struct app_spec *made, void *user)
{
	const struct dtss_task_spec *spec = &made->spec;
	struct app_call *call = app_call_new(app, DTSS_APP_SUBMITTED, 0);

	if (call == NULL || hub_spec_copy(spec, &call->spec) < 0) {
		free(call);
		return app_no_memory();
	}
	call->submitter = app_submitter(app, made->detach);
	call->spec_bytes = dtss_spec_encode(spec, NULL, 0);
	return events_begin(app, call, user);
}

int dtss_app_submit_async(struct dtss_app *app, const char *name, const void *payload, size_t payload_len,
			  const struct dtss_job_options *options, void *user)
{
	const struct dtss_job_request job = { name, payload, payload_len, options };
	struct app_spec made;
	int rc = app_enter(app);

	if (rc < 0)
		return rc;
	rc = app_spec_make(&made, &job);
	if (rc == 0)
		rc = app_check_unrecorded(app, "dtss_app_submit_async()");
	if (rc == 0)
		rc = events_submit(app, &made, user);
	free(made.after);
	return app_leave(app, rc);
}

static int events_follow(struct dtss_app *app, uint32_t type, dtss_task_id id, int wants_progress, void *user)
{
	struct app_call *call;
	int rc;

	if ((rc = app_check_id(id)) < 0 || (rc = app_enter(app)) < 0)
		return rc;
	call = app_call_new(app, type, id.v);
	if (call == NULL)
		return app_leave(app, app_no_memory());
	call->follow.goal = type == DTSS_APP_CANCELLED ? HUB_GOAL_CANCEL : HUB_GOAL_RESULT;
	call->wants_progress = wants_progress;
	return app_leave(app, events_begin(app, call, user));
}

int dtss_app_watch(struct dtss_app *app, dtss_task_id id, void *user)
{
	return events_follow(app, DTSS_APP_FINISHED, id, 0, user);
}

int dtss_app_watch_progress(struct dtss_app *app, dtss_task_id id, void *user)
{
	return events_follow(app, DTSS_APP_FINISHED, id, 1, user);
}

int dtss_app_cancel_async(struct dtss_app *app, dtss_task_id id, void *user)
{
	return events_follow(app, DTSS_APP_CANCELLED, id, 0, user);
}

struct dtss_progress dtss_app_event_progress(const struct dtss_app_event *event)
{
	struct hub_report report;

	if (event == NULL || event->type != DTSS_APP_PROGRESS)
		return (struct dtss_progress){ 0, 0, "" };
	memcpy(&report, event->message + 1, sizeof report);
	return (struct dtss_progress){ report.done, report.total,
				       event->message + 1 + offsetof(struct hub_report, message) };
}

int dtss_app_next_event(struct dtss_app *app, struct dtss_app_event *ret_event)
{
	struct app_call *call;
	char byte;
	int rc;

	if ((rc = app_require(ret_event, "ret_event")) < 0 || (rc = app_enter(app)) < 0)
		return rc;
	pthread_mutex_lock(&app->lock);
	call = app->events.first;
	if (call != NULL) {
		app_call_move(call, NULL);
		if (call->event.type == DTSS_APP_PROGRESS) /* Its watch is freed later, with the last event. */
			call->partner->partner = NULL;
		else
			app->unread--;
		if (app->events.first == NULL)
			(void)!read(app->events_pipe[0], &byte, 1);
	}
	pthread_mutex_unlock(&app->lock);
	if (call == NULL)
		return app_leave(app, 0);
	*ret_event = call->event;
	if (call->event.error < 0)
		(void)app_because(call->reason, call->event.error);
	if (call->event.type == DTSS_APP_SUBMITTED)
		app_warnings_set(call->warnings);
	free(call); /* Its result now belongs to the caller. */
	return app_leave(app, 1);
}
