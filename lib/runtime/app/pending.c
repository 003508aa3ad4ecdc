/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "base/check.h"
#include "runtime/app/app.h"

/*
 * Submissions, cancellations and waits that no thread has to drive. The caller only queues one; the hub's turns do the rest,
 * with the requests that follow.c chooses.
 *
 *      queued ──► a request is in flight ──► done: an event, or a waiting thread wakes
 *        ▲                │
 *        └──── parked ◄───┘  The job is unfinished. It is read again when the scheduler reports its completion.
 *
 * That report can be lost with a connection, so parked calls are also read again in rotation. The scheduler announces
 * no progress, so a watch for it rests in the list "polled" instead, whose rotation is faster.
 */

#define PENDING_IN_FLIGHT_MAX 256
#define PENDING_RECHECK_MS 1000
#define PENDING_POLL_MS 250
#define PENDING_RECHECKS_MAX 200 /* in each such period */
#define PENDING_UNFINISHED ((1U << DTSS_TASK_SUCCEEDED) - (1U << DTSS_TASK_BLOCKED))

void app_call_move(struct app_call *call, struct app_calls *list)
{
	if (call->list != NULL) {
		*(call->prev != NULL ? &call->prev->next : &call->list->first) = call->next;
		*(call->next != NULL ? &call->next->prev : &call->list->last) = call->prev;
	}
	call->list = list;
	if (list == NULL)
		return;
	call->next = NULL;
	call->prev = list->last;
	*(list->last != NULL ? &list->last->next : &list->first) = call;
	list->last = call;
}

void app_call_queue(struct app_call *call)
{
	struct app_calls *list = call->phase == APP_SUBMIT ? &call->app->submissions : &call->app->queued;

	if (list->first == NULL)
		hub_poke(call->app->hub);
	app_call_move(call, list);
}

int app_call_writes(const struct app_call *call)
{
	return call->event.type == DTSS_APP_SUBMITTED || call->event.type == DTSS_APP_CANCELLED;
}

/* A call whose request is in flight notices this when the response arrives. */
static void pending_heard(struct hub_waiter *watch)
{
	struct app_call *call = (struct app_call *)watch;

	call->watching = 0;
	pthread_mutex_lock(&call->app->lock);
	if (call->list == &call->app->parked || call->list == &call->app->polled)
		app_call_move(call, &call->app->queued);
	pthread_mutex_unlock(&call->app->lock);
}

struct app_call *app_call_new(struct dtss_app *app, uint32_t type, uint64_t task)
{
	struct app_call *call = calloc(1, sizeof *call);

	if (call == NULL)
		return NULL;
	call->app = app;
	call->phase = type == DTSS_APP_SUBMITTED ? APP_SUBMIT : APP_FOLLOW;
	call->event.type = type;
	call->event.id.v = call->follow.task = task;
	call->follow.awaits_revival = type == DTSS_APP_FINISHED;
	call->watch.heard = pending_heard;
	return call;
}

void app_call_free(struct app_call *call)
{
	dtss_spec_free(call->spec, dtss_mem_libc());
	free(call->event.result);
	hub_warnings_free(call->warnings);
	free(call);
}

static void pending_unwatch(struct app_call *call)
{
	if (call->watching)
		hub_waiter_remove(call->app->hub, &call->watch);
	call->watching = 0;
}

void app_event_add(struct dtss_app *app, struct app_call *call)
{
	if (app->events.first == NULL)
		(void)!write(app->events_pipe[1], "", 1); /* The pipe holds one byte while there are events. */
	app_call_move(call, &app->events);
}

/* Returns 1 if nobody wants the call any more. */
static int pending_deliver(struct dtss_app *app, struct app_call *call)
{
	call->done = 1;
	if (app->barrier == call)
		app->barrier = NULL;
	if (app_call_writes(call)) {
		app->unstored--;
		app->unstored_bytes -= call->spec_bytes;
		if (app->closing)
			pthread_cond_broadcast(&app->changed);
	}
	if (call->abandoned)
		return 1;
	if (call->waiter != NULL) {
		pthread_cond_signal(&call->waiter->wake);
		return 0;
	}
	app_event_add(app, call);
	return 0;
}

/* ---- responses, with the hub's lock ---- */

/*
 * With both locks. A newer report replaces an unread one. Without memory, the next poll tries again. The size of
 * struct dtss_app_event is fixed, so the event keeps the report in the unused space after its empty message.
 */
static void pending_announce(struct app_call *call, const struct hub_task *task)
{
	struct hub_report report = call->progress;

	if (!hub_report_update(&report, task))
		return;
	if (call->partner == NULL) {
		if ((call->partner = app_call_new(call->app, DTSS_APP_PROGRESS, call->event.id.v)) == NULL)
			return;
		call->partner->partner = call;
		call->partner->event.user = call->event.user;
		app_event_add(call->app, call->partner);
	}
	call->progress = report;
	memcpy(call->partner->event.message + 1, &report, sizeof report);
}

static void pending_keep(struct hub_ask *ask, const struct dtss_answer *answer)
{
	struct app_call *call = ask->owner;
	struct hub_task task;

	if (call->phase == APP_SUBMIT) {
		call->event.id = answer->u.submit.ids[0];
	} else if (call->phase == APP_FIND) {
		call->follow.task = answer->u.list.count > 0 ? answer->u.list.tasks[0]->id.v : 0;
		call->cursor = call->follow.task == 0 ? answer->u.list.next : 0;
	} else if (hub_follow_keep(call->app->hub, &call->follow, answer, &task)) {
		pthread_mutex_lock(&call->app->lock); /* A waiting thread shows this text after its timeout. */
		app_describe_job(&task, answer->u.task->spec->name, call->event.message);
		if (call->wants_progress)
			pending_announce(call, &task);
		pthread_mutex_unlock(&call->app->lock);
	}
}

/* The next three functions return the list to which the call moves, or NULL if it is done. */
static struct app_calls *pending_after_follow(struct dtss_app *app, struct app_call *call, int verdict)
{
	if (verdict == HUB_UNFINISHED && call->watching)
		return call->wants_progress ? &app->polled : &app->parked;
	pending_unwatch(call);
	if (verdict == HUB_UNFINISHED || verdict == HUB_CONTINUE)
		return &app->queued;
	if (verdict == HUB_CONTINUE_LATER)
		return &app->parked;
	call->event.result = call->follow.result;
	call->event.result_len = call->follow.result_len;
	if (verdict == HUB_ENDED && call->follow.goal == HUB_GOAL_CANCEL) {
		call->event.error = DTSS_E_STATE;
		call->reason = DTSS_REASON_TASK_FINISHED;
	} else if (verdict == HUB_ENDED && call->follow.state != DTSS_TASK_SUCCEEDED) {
		call->event.error = DTSS_E_FAILED;
	}
	return NULL;
}

/* A page may be empty although more follow. */
static struct app_calls *pending_after_find(struct dtss_app *app, struct app_call *call)
{
	call->phase = call->follow.task != 0 ? APP_FOLLOW : APP_FIND;
	return call->follow.task != 0 || call->cursor != 0 ? &app->queued : NULL;
}

static struct app_calls *pending_advance(struct dtss_app *app, struct app_call *call, int rc)
{
	const int is_over = rc == DTSS_E_NOT_FOUND || (rc == 0 && dtss_task_state_terminal(call->follow.state));

	if (call->phase == APP_FIND && rc == 0)
		return pending_after_find(app, call);
	if (call->phase == APP_FOLLOW && call->waits_for_all && is_over) {
		pending_unwatch(call);
		call->phase = APP_FIND;
		return &app->queued;
	}
	if (call->phase == APP_FOLLOW && (rc = hub_follow_advance(&call->follow, rc)) >= 0)
		return pending_after_follow(app, call, rc);
	if (!app_call_writes(call) && hub_watch_outlasts(rc))
		return &app->parked;
	call->event.error = rc;
	return NULL;
}

static void pending_describe(struct app_call *call)
{
	struct dtss_app_event *event = &call->event;

	if (event->error == 0)
		event->message[0] = '\0';
	else if (event->error == DTSS_E_CONFLICT && call->conflict != 0)
		(void)snprintf(event->message, sizeof event->message, APP_KEY_CONFLICT, call->conflict);
	else if (call->reason == DTSS_REASON_TASK_FINISHED && event->type == DTSS_APP_CANCELLED)
		(void)snprintf(event->message, sizeof event->message, APP_ALREADY_FINISHED, call->follow.task,
			       dtss_task_state_name(call->follow.state));
	else if (event->error != DTSS_E_FAILED)
		app_describe_error(call->app, event->error, call->follow.task, call->app->hub_message, event->message);
}

static void pending_answered(struct hub_ask *ask)
{
	struct app_call *call = ask->owner;
	struct dtss_app *app = call->app;
	struct app_calls *list;
	int unwanted = 0;

	DTSS_ASSERT(app != NULL); /* So the address of one of its lists is never NULL. */
	list = pending_advance(app, call, ask->result);
	if (list == NULL)
		pending_unwatch(call);
	pthread_mutex_lock(&app->lock);
	app->in_flight--;
	if (list == NULL) {
		call->reason = call->event.error == ask->result ? ask->reason : call->reason;
		app_advise(ask->reason, app->hub_message);
		pending_describe(call);
		unwanted = pending_deliver(app, call);
	} else {
		app_call_move(call, call->abandoned ? &app->queued : list);
		if (list == &app->parked && !call->has_read && call->waiter != NULL)
			pthread_cond_signal(&call->waiter->wake);
		call->has_read |= list == &app->parked;
	}
	pthread_mutex_unlock(&app->lock);
	app->hub_message[0] = '\0';
	if (unwanted)
		app_call_free(call);
}

/* ---- requests, with the hub's lock ---- */

static void pending_begin(struct dtss_app *app, struct app_call *call)
{
	const struct dtss_task_query unfinished = { .size = sizeof unfinished,
						    .states = PENDING_UNFINISHED,
						    .limit = 1,
						    .order = DTSS_ORDER_NEWEST,
						    .after = call->cursor };
	struct hub_ask *ask = &call->ask;

	*ask = (struct hub_ask){ .keep = pending_keep, .answered = pending_answered, .owner = call };
	ask->out = &call->conflict;
	ask->message = app->hub_message;
	if (call->phase == APP_SUBMIT) {
		ask->request.type = DTSS_REQUEST_SUBMIT;
		ask->request.u.submit.specs = call->spec;
		ask->request.u.submit.count = 1;
		ask->request.submitter = call->submitter;
		ask->warnings = &call->warnings;
	} else if (call->phase == APP_FIND) {
		ask->request.type = DTSS_REQUEST_FIND;
		ask->request.u.find = &unfinished;
	} else {
		hub_follow_request(&call->follow, &ask->request);
	}
	/* It watches first, so that it cannot miss the completion. */
	if (call->phase == APP_FOLLOW && call->follow.step == HUB_STEP_GET && !call->watching) {
		call->watching = 1;
		call->watch.task = call->follow.task;
		hub_waiter_add(app->hub, &call->watch);
	}
	ask->result = hub_begin(app->hub, ask);
	dtss_spec_free(call->spec, dtss_mem_libc());
	call->spec = NULL;
	if (ask->result < 0)
		pending_answered(ask);
}

int app_is_awaited(struct dtss_app *app, uint64_t task)
{
	const struct app_calls *const lists[] = { &app->queued, &app->parked, &app->polled };
	int found = 0;

	pthread_mutex_lock(&app->hub->lock);
	pthread_mutex_lock(&app->lock);
	for (const struct hub_ask *ask = app->hub->asks; ask != NULL; ask = ask->next)
		found |= ask->answered == pending_answered &&
			 ((const struct app_call *)ask->owner)->follow.task == task;
	for (size_t i = 0; i < sizeof lists / sizeof lists[0] && !app->closed; i++)
		for (const struct app_call *call = lists[i]->first; call != NULL; call = call->next)
			found |= call->follow.task == task;
	pthread_mutex_unlock(&app->lock);
	pthread_mutex_unlock(&app->hub->lock);
	return found;
}

/* Returns when the list needs its next turn. */
static uint64_t pending_recheck(struct dtss_app *app, struct app_calls *list, struct dtss_time now, uint64_t period_ms)
{
	if (list->first != NULL && now.mono_ns < list->recheck_ns)
		return list->recheck_ns;
	for (int i = 0; i < PENDING_RECHECKS_MAX && list->recheck_ns != 0 && list->first != NULL; i++)
		app_call_move(list->first, &app->queued);
	list->recheck_ns = list->first != NULL ? now.mono_ns + period_ms * NS_PER_MS : 0;
	return list->first != NULL ? list->recheck_ns : DTSS_NEVER;
}

/* While the scheduler reads a job's dependencies from its store, a later submission would overtake that job. */
static struct app_call *pending_choose(struct dtss_app *app)
{
	struct app_call *call = app->submissions.first;

	/* Submissions and the other calls take turns, so that neither kind can starve the other. */
	if (call == NULL || app->barrier != NULL || (app->queued.first != NULL && app->turns++ % 2 == 0))
		return app->queued.first;
	if (call->spec->after_count > 0)
		app->barrier = call;
	return call;
}

uint64_t app_calls_turn(void *ctx, struct dtss_time now)
{
	struct dtss_app *app = ctx;
	struct app_call *call;
	uint64_t due_ns, poll_ns;

	hub_abandon(app->hub, now);
	app_failure_turn(app);
	pthread_mutex_lock(&app->lock);
	due_ns = pending_recheck(app, &app->parked, now, PENDING_RECHECK_MS);
	poll_ns = pending_recheck(app, &app->polled, now, PENDING_POLL_MS);
	due_ns = poll_ns < due_ns ? poll_ns : due_ns;
	while (app->in_flight < PENDING_IN_FLIGHT_MAX && (call = pending_choose(app)) != NULL) {
		const int abandoned = call->abandoned;

		app_call_move(call, NULL);
		app->in_flight += !abandoned;
		pthread_mutex_unlock(&app->lock);
		if (abandoned) {
			pending_unwatch(call);
			app_call_free(call);
		} else {
			pending_begin(app, call);
		}
		due_ns = 0;
		pthread_mutex_lock(&app->lock);
	}
	pthread_mutex_unlock(&app->lock);
	return due_ns;
}
