/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <stdlib.h>
#include "runtime/app/app.h"

/* Reports the failures for which no call is waiting. */

/*
 * With the hub's lock. A failed node is not final while the hub may still replace it; see resume.c. An app without a worker
 * reports only a failure of its own store here, because its calls report the rest.
 */
static int failure_now(const struct hub *hub, int reported)
{
	struct dtss_node_info info = { .size = sizeof info };

	dtss_node_info(hub->node, &info);
	if (info.state == DTSS_NODE_FAILED && hub->resume.wire != NULL)
		return reported;
	if (info.state == DTSS_NODE_FAILED)
		return hub->works || info.error == DTSS_E_IO ? info.error : 0;
	/* The store of another process has failed. This ends when that scheduler restarts. */
	if (hub->works && (info.error == DTSS_E_IO || info.error == DTSS_E_CORRUPT))
		return info.error;
	return hub->take_error != DTSS_E_NOMEM ? hub->take_error : 0;
}

void app_failure_turn(struct dtss_app *app)
{
	const int error = failure_now(app->hub, app->failure);
	struct app_call *call = NULL;

	if (error == app->failure || (error != 0 && (call = app_call_new(app, DTSS_APP_FAILED, 0)) == NULL))
		return;
	if (call != NULL) {
		call->event.error = error;
		call->event.user = app->failure_user;
		app_describe_error(app, error, 0, "", call->event.message);
		(void)fprintf(stderr, "dtss: this app cannot run jobs: %s\n", call->event.message);
	}
	pthread_mutex_lock(&app->lock);
	app->failure = error;
	if (call != NULL && app->failure_user != NULL) {
		app->unread++;
		app_event_add(app, call);
	} else { /* Unless the program has asked for this event, it expects only those of its own calls. */
		free(call);
	}
	pthread_mutex_unlock(&app->lock);
}

int app_failure_check(struct dtss_app *app)
{
	const struct dtss_app_event *first = NULL;
	size_t count = 0;
	int rc;

	pthread_mutex_lock(&app->lock);
	for (const struct app_call *call = app->events.first; call != NULL; call = call->next)
		if (app_call_writes(call) && call->event.error < 0 &&
		    (call->phase == APP_SUBMIT || call->reason != DTSS_REASON_TASK_FINISHED) && count++ == 0)
			first = &call->event;
	if (first == NULL)
		rc = app->failure;
	else
		rc = app_fail(first->error, "%zu non-blocking call%s failed, with unread events; the first: %s", count,
			      count == 1 ? "" : "s", first->message);
	pthread_mutex_unlock(&app->lock);
	return count > 0 ? rc : app_refused(app, rc, 0, "");
}
