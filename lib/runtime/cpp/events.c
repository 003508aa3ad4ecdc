/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include <unistd.h>
#include "base/size.h"
#include "base/units.h"
#include "runtime/cpp/impl.h"

/*
 * dtss::events: a thread that makes the blocking calls for an event loop. It reads the watched tasks in rounds.
 *
 *      cancels, due ──► the thread ──► unread ──► the program
 *               ▲           │                         │ progress
 *               └─ round ─ resting ◄──────────────────┘
 *
 * A watch is in only one list, so its progress events cannot pile up.
 */

#define CPP_ROUND_MS_MAX 250
#define CPP_ROUND_READS_MAX 200

struct cpp_pending {
	struct cpp_pending *next;
	struct dtss_cpp_node *node;
	uint64_t task;
	uint32_t type;              /* of its next event */
	void *event;                /* while it is unread */
	struct hub_report progress; /* the last one that was announced */
};

struct cpp_pendings {
	struct cpp_pending *first, *last;
};

struct dtss_cpp_events {
	struct dtss_cpp_event_maker maker;
	int pipe[2]; /* It holds one byte while there are unread events. */
	pthread_t thread;
	pthread_mutex_t lock; /* protects the rest */
	pthread_cond_t wake;
	struct cpp_pendings cancels, due, resting, unread;
	uint64_t count;    /* of all pending calls */
	uint64_t round_ms; /* from the start of one round to the next */
	int closing;
};

static void cpp_pending_push(struct cpp_pendings *list, struct cpp_pending *pending)
{
	pending->next = NULL;
	*(list->first != NULL ? &list->last->next : &list->first) = pending;
	list->last = pending;
}

static struct cpp_pending *cpp_pending_pop(struct cpp_pendings *list)
{
	struct cpp_pending *pending = list->first;

	if (pending != NULL)
		list->first = pending->next;
	return pending;
}

/* Reads a watched task, and returns an event or NULL. A watch lasts through an outage. */
static void *cpp_events_look(const struct dtss_cpp_event_maker *maker, struct cpp_pending *watch)
{
	struct dtss_cpp_call *call = maker->call;
	struct cpp_task latest;
	int rc = cpp_latest(watch->node, watch->task, &latest, call);
	const int has_read = rc == 0;

	if (has_read && !dtss_task_state_terminal(latest.task.state)) {
		if (!hub_report_update(&watch->progress, &latest.task))
			return NULL;
		return maker->make(call->ctx, DTSS_APP_PROGRESS, watch->task, 0, 1);
	}
	if (has_read)
		rc = cpp_result_of(watch->node, &latest, call);
	if (hub_watch_outlasts(rc))
		return NULL;
	watch->type = DTSS_APP_FINISHED;
	return maker->make(call->ctx, watch->type, watch->task, rc, has_read);
}

static void *cpp_events_serve(const struct dtss_cpp_event_maker *maker, struct cpp_pending *pending)
{
	struct dtss_cpp_call *call = maker->call;
	int rc = pending->node != NULL ? cpp_enter(&pending->node, call) :
					 cpp_fail_about(call, DTSS_E_CLOSED, "the node is not open");

	if (rc == 0 && pending->type == DTSS_APP_PROGRESS)
		return cpp_events_look(maker, pending);
	if (rc == 0)
		rc = dtss_private_cpp_cancel(pending->node, pending->task, call);
	if (pending->type == DTSS_APP_PROGRESS)
		pending->type = DTSS_APP_FINISHED;
	return maker->make(call->ctx, pending->type, pending->task, rc, 0);
}

/* With the lock. Begins the next round if it is due, and otherwise sleeps. *round_ns is the start of the last one. */
static void cpp_events_rest(struct dtss_cpp_events *events, uint64_t *round_ns)
{
	const uint64_t now_ns = dtss_now().mono_ns, rested_ms = (now_ns - *round_ns) / NS_PER_MS;

	if (rested_ms < events->round_ms) {
		const struct timespec until = hub_until((int)(events->round_ms - rested_ms));

		(void)pthread_cond_timedwait(&events->wake, &events->lock, &until);
		return;
	}
	*round_ns = now_ns;
	events->round_ms = 2 * events->round_ms < CPP_ROUND_MS_MAX ? 2 * events->round_ms : CPP_ROUND_MS_MAX;
	for (int i = 0; i < CPP_ROUND_READS_MAX && events->resting.first != NULL; i++)
		cpp_pending_push(&events->due, cpp_pending_pop(&events->resting));
}

static void *cpp_events_run(void *arg)
{
	struct dtss_cpp_events *events = arg;
	uint64_t round_ns = dtss_now().mono_ns;

	pthread_mutex_lock(&events->lock);
	while (!events->closing || events->cancels.first != NULL) {
		struct cpp_pending *pending =
			cpp_pending_pop(events->cancels.first != NULL ? &events->cancels : &events->due);

		if (pending == NULL) {
			cpp_events_rest(events, &round_ns);
			continue;
		}
		pthread_mutex_unlock(&events->lock);
		pending->event = cpp_events_serve(&events->maker, pending);
		pthread_mutex_lock(&events->lock);
		if (pending->event != NULL && events->unread.first == NULL)
			(void)!write(events->pipe[1], "", 1);
		cpp_pending_push(pending->event != NULL ? &events->unread : &events->resting, pending);
	}
	pthread_mutex_unlock(&events->lock);
	return NULL;
}

static void cpp_events_free(struct dtss_cpp_events *events)
{
	struct cpp_pendings *const lists[] = { &events->due, &events->resting, &events->unread };
	struct cpp_pending *pending;

	for (size_t i = 0; i < sizeof lists / sizeof lists[0]; i++)
		while ((pending = cpp_pending_pop(lists[i])) != NULL) {
			if (pending->event != NULL)
				events->maker.release(pending->event);
			free(pending);
		}
	hub_unpipe(events->pipe);
	pthread_cond_destroy(&events->wake);
	pthread_mutex_destroy(&events->lock);
	free(events);
}

int dtss_private_cpp_events_open(struct dtss_cpp_events **ret_events, const struct dtss_cpp_event_maker *maker)
{
	struct dtss_cpp_events *events = calloc(1, sizeof *events);
	pthread_condattr_t clock;
	int rc;

	if (events == NULL)
		return DTSS_E_NOMEM;
	events->round_ms = CPP_ROUND_MS_MAX;
	hub_clock_init(&clock);
	pthread_cond_init(&events->wake, &clock);
	pthread_condattr_destroy(&clock);
	pthread_mutex_init(&events->lock, NULL);
	if ((rc = hub_pipe(events->pipe)) < 0 || (rc = size_import(&events->maker, sizeof events->maker, maker)) < 0 ||
	    (rc = hub_thread_start(&events->thread, cpp_events_run, events)) < 0) {
		cpp_events_free(events);
		return rc;
	}
	*ret_events = events;
	return events->pipe[0];
}

void dtss_private_cpp_events_close(struct dtss_cpp_events *events)
{
	pthread_mutex_lock(&events->lock);
	events->closing = 1;
	pthread_cond_signal(&events->wake);
	pthread_mutex_unlock(&events->lock);
	pthread_join(events->thread, NULL);
	cpp_events_free(events);
}

int dtss_private_cpp_events_begin(struct dtss_cpp_events *events, struct dtss_cpp_node *node, uint32_t type,
				  uint64_t task)
{
	struct cpp_pending *pending;
	int is_full;

	if (type != DTSS_APP_CANCELLED && type != DTSS_APP_PROGRESS)
		return DTSS_E_INVALID;
	pending = malloc(sizeof *pending);
	if (pending == NULL)
		return DTSS_E_NOMEM;
	*pending = (struct cpp_pending){ .node = node, .task = task, .type = type };
	pthread_mutex_lock(&events->lock);
	is_full = events->count == DTSS_APP_PENDING_MAX;
	if (!is_full) {
		cpp_pending_push(type == DTSS_APP_CANCELLED ? &events->cancels : &events->due, pending);
		events->count++;
		/* Most tasks are brief, so the next round comes soon unless it has much to read. */
		events->round_ms = events->count < CPP_ROUND_MS_MAX ? events->count : CPP_ROUND_MS_MAX;
		pthread_cond_signal(&events->wake);
	}
	pthread_mutex_unlock(&events->lock);
	if (is_full)
		free(pending);
	return is_full ? DTSS_E_FULL : 0;
}

void *dtss_private_cpp_events_next(struct dtss_cpp_events *events)
{
	struct cpp_pending *pending;
	void *event = NULL;
	char byte;

	pthread_mutex_lock(&events->lock);
	pending = cpp_pending_pop(&events->unread);
	if (pending != NULL) {
		event = pending->event;
		pending->event = NULL;
		if (pending->type == DTSS_APP_PROGRESS) {
			cpp_pending_push(&events->resting, pending);
		} else {
			events->count--;
			free(pending);
		}
		if (events->unread.first == NULL)
			(void)!read(events->pipe[0], &byte, 1);
	}
	pthread_mutex_unlock(&events->lock);
	return event;
}
