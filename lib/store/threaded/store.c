/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>
#include "base/check.h"
#include "store/threaded/lanes.h"

/* The function table, and the life of the threads. Only open, load and close wait for the lanes. */

#define OPEN_WAIT_MS 3000 /* for the server's first response, so that open can report a final error */

static struct lane_store *store_of(struct dtss_store *store)
{
	return (struct lane_store *)store;
}

static int next_slice(struct lane_store *s)
{
	struct dtss_store_op op = { .size = sizeof op, .type = DTSS_STORE_LOAD, .u.load.first = s->slice == NULL };
	struct lane_op *o = NULL, *old = s->slice;
	int error = lane_op_new(s, &op, 0, &o);

	(void)pthread_mutex_lock(&s->lock);
	s->slice = o;
	s->slice_next = 0;
	if (error == DTSS_OK) {
		lanes_enqueue(s, o);
		while (!o->finished)
			lanes_wait(s, &s->changed, 0); /* The lane's own waits are bounded. */
		error = o->done.result;
	}
	(void)pthread_mutex_unlock(&s->lock);
	lane_op_free(s, old);
	return error;
}

static int store_load(struct dtss_store *store, const void **ret_data, size_t *ret_len)
{
	struct lane_store *s = store_of(store);
	struct lane_op *last;
	int error = s->slice == NULL ? next_slice(s) : DTSS_OK;

	while (error == DTSS_OK && s->slice_next == s->slice->done.u.rows.count && s->slice->done.u.rows.next != 0)
		error = next_slice(s);
	last = s->slice;
	if (error == DTSS_OK && s->slice_next < last->done.u.rows.count) {
		*ret_data = last->done.u.rows.records[s->slice_next].data;
		*ret_len = last->done.u.rows.records[s->slice_next++].len;
		return 1;
	}
	(void)pthread_mutex_lock(&s->lock);
	s->slice = NULL;
	(void)pthread_mutex_unlock(&s->lock);
	lane_op_free(s, last);
	return error;
}

static int store_submit(struct dtss_store *store, const struct dtss_store_op *op, uint64_t token)
{
	struct lane_store *s = store_of(store);
	struct lane_op *o;
	int error = s->op_count < DTSS_STORE_OPS_MAX ? lane_op_new(s, op, token, &o) : DTSS_E_FULL;

	if (error < 0)
		return error;
	s->op_count++;
	(void)pthread_mutex_lock(&s->lock);
	o->writes_before = s->writes_submitted;
	if (s->backend->serve_cached(s, o)) {
		lanes_order(s, o);
		lanes_finish(s, o, DTSS_OK);
	} else {
		lanes_enqueue(s, o);
	}
	(void)pthread_mutex_unlock(&s->lock);
	return DTSS_OK;
}

static struct lane_op *take_completion(struct lane_store *s)
{
	struct lane_op *o = s->overtaking.first;
	eventfd_t count;

	if (o != NULL)
		s->overtaking.first = o->next;
	else if (s->ordered.first != NULL && s->ordered.first->finished)
		s->ordered.first = (o = s->ordered.first)->next_order;
	if (s->signalled && s->overtaking.first == NULL && (s->ordered.first == NULL || !s->ordered.first->finished))
		s->signalled = eventfd_read(s->done_fd, &count) != 0;
	return o;
}

static int store_poll(struct dtss_store *store, struct dtss_store_done *ret_done)
{
	struct lane_store *s = store_of(store);

	lane_op_free(s, s->polled);
	(void)pthread_mutex_lock(&s->lock);
	s->polled = take_completion(s);
	(void)pthread_mutex_unlock(&s->lock);
	if (s->polled == NULL)
		return 0;
	s->op_count--;
	*ret_done = s->polled->done;
	return 1;
}

static int store_fd(struct dtss_store *store)
{
	return store_of(store)->done_fd;
}

/* ---- closing ---- */

static void store_free(struct lane_store *s)
{
	for (int i = 0; i < s->lane_count; i++) {
		struct lane *lane = s->lanes[i];

		for (struct lane_op *o = lane->queue.first, *next; o != NULL; o = next) {
			next = o->next;
			if (o->overtakes) /* The others are also in s->ordered. */
				lane_op_free(s, o);
		}
		(void)pthread_cond_destroy(&lane->wake);
	}
	for (struct lane_op *o = s->ordered.first, *next; o != NULL; o = next) {
		next = o->next_order;
		lane_op_free(s, o);
	}
	lane_queue_free(s, &s->overtaking);
	lane_op_free(s, s->polled);
	lane_op_free(s, s->slice);
	s->backend->fini(s);
	(void)pthread_cond_destroy(&s->changed);
	(void)pthread_mutex_destroy(&s->lock);
	if (s->done_fd >= 0)
		(void)close(s->done_fd);
	free(s);
}

int lanes_await(struct lane_store *s, uint64_t ms)
{
	uint64_t until_ms = lanes_now_ms() + ms;
	int ended;

	(void)pthread_mutex_lock(&s->lock);
	while (s->threads > 0 && lanes_now_ms() < until_ms)
		lanes_wait(s, &s->changed, until_ms);
	ended = s->threads == 0;
	(void)pthread_mutex_unlock(&s->lock);
	return ended;
}

/* A thread that is resolving a name or connecting cannot be interrupted. It is left to finish, and frees the store. */
static void store_close(struct dtss_store *store)
{
	struct lane_store *s = store_of(store);
	int abandoned;

	(void)pthread_mutex_lock(&s->lock);
	s->closing = 1;
	for (int i = 0; i < s->lane_count; i++)
		(void)pthread_cond_signal(&s->lanes[i]->wake);
	(void)pthread_cond_broadcast(&s->changed);
	(void)pthread_mutex_unlock(&s->lock);
	s->backend->interrupt(s);
	(void)pthread_mutex_lock(&s->lock);
	abandoned = s->abandoned = s->threads > 0;
	for (int i = 0; i < s->started; i++)
		(void)(abandoned ? pthread_detach(s->lanes[i]->thread) : pthread_join(s->lanes[i]->thread, NULL));
	(void)pthread_mutex_unlock(&s->lock);
	if (!abandoned)
		store_free(s);
}

/* ---- opening ---- */

static void condition_init(pthread_cond_t *condition)
{
	pthread_condattr_t monotonic;

	(void)pthread_condattr_init(&monotonic);
	(void)pthread_condattr_setclock(&monotonic, CLOCK_MONOTONIC);
	(void)pthread_cond_init(condition, &monotonic);
	(void)pthread_condattr_destroy(&monotonic);
}

void lanes_init(struct lane_store *s, const char *name, const struct lane_backend *backend)
{
	s->ops = (struct dtss_store_ops){
		sizeof s->ops, name, backend->info, store_load, store_submit, store_poll, store_fd, store_close,
	};
	s->store.ops = &s->ops;
	s->backend = backend;
	s->done_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	(void)pthread_mutex_init(&s->lock, NULL);
	condition_init(&s->changed);
}

void lanes_add(struct lane_store *s, struct lane *lane)
{
	DTSS_ASSERT(s->lane_count < LANES_MAX);
	s->lanes[s->lane_count++] = lane;
	lane->store = s;
	condition_init(&lane->wake);
}

static void *lane_main(void *argument)
{
	struct lane *lane = argument;
	struct lane_store *s = lane->store;
	int last;

	(void)pthread_mutex_lock(&s->lock);
	s->backend->run(lane);
	last = --s->threads == 0 && s->abandoned;
	(void)pthread_cond_broadcast(&s->changed);
	(void)pthread_mutex_unlock(&s->lock);
	if (last)
		store_free(s);
	return NULL;
}

int lanes_start(struct lane_store *s, int failure, char problem[DTSS_STORE_PROBLEM_MAX])
{
	uint64_t until_ms = lanes_now_ms() + OPEN_WAIT_MS;
	sigset_t all, before;

	if (s->done_fd < 0)
		failure = EMFILE;
	(void)sigfillset(&all); /* The threads block all signals, which belong to the program. */
	(void)pthread_sigmask(SIG_SETMASK, &all, &before);
	for (int i = 0; i < s->lane_count && failure == 0; i++) {
		failure = pthread_create(&s->lanes[i]->thread, NULL, lane_main, s->lanes[i]);
		s->started += failure == 0;
	}
	s->threads = s->started;
	(void)pthread_sigmask(SIG_SETMASK, &before, NULL);
	if (failure != 0) {
		(void)snprintf(problem, DTSS_STORE_PROBLEM_MAX, "cannot start the store's threads: %s",
			       strerror(failure));
		return DTSS_E_IO;
	}
	while (!s->tried && lanes_now_ms() < until_ms)
		lanes_wait(s, &s->changed, until_ms);
	return DTSS_OK;
}
