/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>
#include "node/worker/tune.h"
#include "runtime/impl.h"

/*
 * A waiter is added first and then reads its task, which subscribes to the task's completion. If the subscriptions are lost,
 * for example with a connection, all waiters wake and start again.
 *
 *      hub_wait():  a thread that sleeps             ◄── came ──┐
 *                                                               ├── hub_turn_events() ◄── node
 *      hub_watch(): a descriptor, for an event loop  ◄── told ──┘
 */
struct waiter_thread {
	struct hub_waiter waiter; /* It must be the first member. */
	pthread_cond_t came;
};

static void waiter_wake(struct hub_waiter *w)
{
	pthread_cond_signal(&((struct waiter_thread *)w)->came);
}

static struct hub_waiter **waiter_place(struct hub *h, uint64_t task)
{
	return &h->waiters[task % HUB_WAITERS];
}

static void waiter_tell(struct hub *h, struct hub_waiter *w)
{
	w->next = h->told;
	h->told = w;
	while (write(h->tell[1], "", 1) < 0 && errno == EINTR)
		;
}

static void waiter_end(struct hub *h, struct hub_waiter *w)
{
	w->ended = 1;
	h->waiting--;
	if (w->heard != NULL)
		w->heard(w);
	else
		waiter_tell(h, w);
}

static void waiter_hear(struct hub *h, uint64_t task)
{
	struct hub_waiter **link = waiter_place(h, task), *w;

	while ((w = *link) != NULL) {
		if (w->task != task) {
			link = &w->next;
			continue;
		}
		*link = w->next;
		waiter_end(h, w);
	}
}

void hub_turn_events(struct hub *h)
{
	dtss_task_id task;

	if (h->waiting > 0)
		h->idle_turns = 0;
	else if (h->idle_turns < HUB_UNWATCH_TURNS && ++h->idle_turns == HUB_UNWATCH_TURNS)
		dtss_private_unwatch(h->node);
	while (h->waiting > 0 && dtss_node_completion(h->node, &task) == 1)
		if (task.v != 0)
			waiter_hear(h, task.v);
		else
			hub_waiters_wake(h);
}

void hub_waiter_add(struct hub *h, struct hub_waiter *w)
{
	h->waiting++;
	hub_turn_events(h); /* This starts the watch. Earlier completions and losses do not concern the new waiter. */
	w->ended = 0;
	w->next = *waiter_place(h, w->task);
	*waiter_place(h, w->task) = w;
}

void hub_waiter_remove(struct hub *h, struct hub_waiter *w)
{
	struct hub_waiter **link = waiter_place(h, w->task);

	if (w->ended)
		return;
	while (*link != w)
		link = &(*link)->next;
	*link = w->next;
	h->waiting--;
}

int hub_await(struct hub *h, uint64_t task, int timeout_ms, int (*must_sleep)(void *ctx), void *ctx)
{
	struct waiter_thread w = { .waiter = { .task = task, .heard = waiter_wake } };
	struct timespec until = hub_until(timeout_ms);
	int rc;

	if (hub_enter(h) < 0)
		return DTSS_E_CLOSED;
	pthread_cond_init(&w.came, &h->clock);
	hub_waiter_add(h, &w.waiter);
	pthread_mutex_unlock(&h->lock);
	rc = must_sleep(ctx);
	pthread_mutex_lock(&h->lock);
	if (rc == 1) {
		while (!w.waiter.ended && pthread_cond_timedwait(&w.came, &h->lock, &until) == 0)
			;
		rc = w.waiter.ended;
	}
	hub_waiter_remove(h, &w.waiter);
	pthread_mutex_unlock(&h->lock);
	pthread_cond_destroy(&w.came);
	return rc;
}

struct waiter_read {
	struct hub *hub;
	uint64_t id;
	struct hub_task *task;
};

static int waiter_is_unfinished(void *ctx)
{
	const struct waiter_read *reading = ctx;
	const int rc = hub_task(reading->hub, reading->id, reading->task);

	return rc < 0 ? rc : !dtss_task_state_terminal(reading->task->state);
}

int hub_wait(struct hub *h, uint64_t task, int timeout_ms, struct hub_task *ret_task)
{
	return hub_await(h, task, timeout_ms, waiter_is_unfinished, &(struct waiter_read){ h, task, ret_task });
}

int hub_watch_fd(struct hub *h)
{
	int rc = 0;

	pthread_mutex_lock(&h->lock);
	if (h->tell[0] < 0)
		rc = hub_pipe(h->tell);
	pthread_mutex_unlock(&h->lock);
	return rc < 0 ? rc : h->tell[0];
}

int hub_watch(struct hub *h, uint64_t task, uint64_t ticket)
{
	struct hub_waiter *w;
	int rc = DTSS_E_NOMEM;

	if (hub_enter(h) < 0)
		return DTSS_E_CLOSED;
	w = calloc(1, sizeof *w);
	if (w != NULL) {
		w->task = task;
		w->ticket = ticket;
		hub_waiter_add(h, w);
		hub_turn(h);
		rc = 0;
	}
	pthread_mutex_unlock(&h->lock);
	return rc;
}

struct waiter_values {
	struct hub_waiter waiter; /* It must be the first member. */
	struct hub_ask ask;
	struct hub *hub;
};

static void waiter_values_answered(struct hub_ask *ask)
{
	struct waiter_values *w = ask->owner;

	waiter_tell(w->hub, &w->waiter);
}

int hub_watch_values(struct hub *h, const struct dtss_values_read *read, uint64_t ticket)
{
	struct waiter_values *w = malloc(sizeof *w);
	int rc;

	if (w == NULL)
		return DTSS_E_NOMEM;
	*w = (struct waiter_values){ .waiter = { .ticket = ticket }, .hub = h };
	w->ask.request.type = DTSS_REQUEST_VALUES;
	w->ask.request.u.values = read;
	w->ask.answered = waiter_values_answered;
	w->ask.owner = w;
	pthread_mutex_lock(&h->lock);
	rc = hub_begin(h, &w->ask);
	if (rc == 0)
		hub_turn_while_connected(h);
	else
		free(w);
	pthread_mutex_unlock(&h->lock);
	return rc;
}

int hub_watched(struct hub *h, uint64_t *ret_tickets, int max)
{
	struct hub_waiter *w;
	char drained[64];
	int count = 0;

	pthread_mutex_lock(&h->lock);
	while (read(h->tell[0], drained, sizeof drained) == (ssize_t)sizeof drained)
		;
	for (; count < max && (w = h->told) != NULL; count++) {
		ret_tickets[count] = w->ticket;
		h->told = w->next;
		free(w);
	}
	pthread_mutex_unlock(&h->lock);
	return count;
}

void hub_waiters_wake(struct hub *h)
{
	for (size_t i = 0; i < HUB_WAITERS; i++)
		while (h->waiters[i] != NULL)
			waiter_hear(h, h->waiters[i]->task);
}

void hub_waiters_drop(struct hub *h)
{
	struct hub_waiter *w;
	size_t i;

	for (i = 0; i <= HUB_WAITERS; i++) {
		struct hub_waiter **list = i < HUB_WAITERS ? &h->waiters[i] : &h->told;

		while ((w = *list) != NULL) {
			*list = w->next;
			free(w);
		}
	}
}
