/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>
#include "store/postgres/postgres.h"

#define OPEN_WAIT_MS 3000 /* for the first connection, so that open can report a final error */
#define CLOSE_WAIT_MS 500 /* for running statements, and again for the threads after an interruption */

/* ---- closing ---- */

static void free_list(struct pg_op *o, int in_order)
{
	for (struct pg_op *next; o != NULL; o = next) {
		next = in_order ? o->next_order : o->next;
		pg_op_free(o);
	}
}

void pg_store_free(struct pg_store *s)
{
	free_list(s->ordered.first, 1);
	free_list(s->overtaking.first, 0);
	free_list(s->lanes[PG_LANE_LEASE].queue.first, 0);
	free_list(s->lanes[PG_LANE_FOLLOW].queue.first, 0);
	pg_op_free(s->polled);
	pg_op_free(s->slice);
	pg_batches_free(&s->followed);
	for (int i = 0; i < PG_LANES; i++)
		(void)pthread_cond_destroy(&s->lanes[i].wake);
	(void)pthread_cond_destroy(&s->changed);
	(void)pthread_mutex_destroy(&s->lock);
	if (s->done_fd >= 0)
		(void)close(s->done_fd);
	if (s->stop_fd >= 0)
		(void)close(s->stop_fd);
	if (s->target.conninfo != NULL)
		explicit_bzero(s->target.conninfo, strlen(s->target.conninfo));
	free(s->target.conninfo);
	free(s);
}

static void await_threads(struct pg_store *s)
{
	uint64_t until_ms = pg_now_ms() + CLOSE_WAIT_MS;

	while (s->threads > 0 && pg_now_ms() < until_ms)
		pg_wait(s, &s->changed, until_ms);
}

/* A thread that is resolving a name or connecting cannot be interrupted. It is left to finish, and frees the store. */
void pg_close(struct dtss_store *store)
{
	struct pg_store *s = (struct pg_store *)store;
	int abandoned;

	(void)pthread_mutex_lock(&s->lock);
	s->closing = 1;
	for (int i = 0; i < PG_LANES; i++)
		(void)pthread_cond_signal(&s->lanes[i].wake);
	(void)pthread_cond_broadcast(&s->changed);
	await_threads(s);
	if (s->threads > 0 && eventfd_write(s->stop_fd, 1) == 0)
		await_threads(s);
	abandoned = s->abandoned = s->threads > 0;
	for (int i = 0; i < PG_LANES; i++)
		if (s->lanes[i].started)
			(void)(abandoned ? pthread_detach(s->lanes[i].thread) : pthread_join(s->lanes[i].thread, NULL));
	(void)pthread_mutex_unlock(&s->lock);
	if (!abandoned)
		pg_store_free(s);
}

/* ---- opening ---- */

static void init(struct pg_store *s)
{
	pthread_condattr_t monotonic;

	s->base.ops = &pg_store_ops;
	s->info = (struct dtss_store_info){ .durability = DTSS_DURABILITY_D1, .lead_expires = 1, .shared = 1 };
	s->done_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	s->stop_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	(void)pthread_mutex_init(&s->lock, NULL);
	(void)pthread_condattr_init(&monotonic);
	(void)pthread_condattr_setclock(&monotonic, CLOCK_MONOTONIC);
	(void)pthread_cond_init(&s->changed, &monotonic);
	for (int i = 0; i < PG_LANES; i++) {
		s->lanes[i].store = s;
		s->lanes[i].conn =
			(struct pg_conn){ .target = &s->target, .stop_fd = s->stop_fd, .silence_ms = PG_SILENCE_MS };
		(void)pthread_cond_init(&s->lanes[i].wake, &monotonic);
	}
	(void)pthread_condattr_destroy(&monotonic);
}

/* Returns an errno. The threads block all signals, which belong to the program. */
static int start_lanes(struct pg_store *s)
{
	sigset_t all, before;
	int failure = s->done_fd < 0 || s->stop_fd < 0 ? EMFILE : 0;

	(void)sigfillset(&all);
	(void)pthread_sigmask(SIG_SETMASK, &all, &before);
	for (int i = 0; i < PG_LANES && failure == 0; i++) {
		failure = pthread_create(&s->lanes[i].thread, NULL, pg_lane_main, &s->lanes[i]);
		s->lanes[i].started = failure == 0;
		s->threads += failure == 0;
	}
	(void)pthread_sigmask(SIG_SETMASK, &before, NULL);
	return failure;
}

static int start(struct pg_store *s, char *problem)
{
	uint64_t until_ms = pg_now_ms() + OPEN_WAIT_MS;
	int failure, error;

	(void)pthread_mutex_lock(&s->lock);
	(void)snprintf(s->info.problem, sizeof s->info.problem, "connecting to PostgreSQL");
	failure = start_lanes(s);
	while (failure == 0 && !s->tried && pg_now_ms() < until_ms)
		pg_wait(s, &s->changed, until_ms);
	error = failure != 0 ? DTSS_E_IO : s->fatal;
	if (failure != 0)
		(void)snprintf(problem, DTSS_STORE_PROBLEM_MAX, "cannot start the store's threads: %s",
			       strerror(failure));
	else
		memcpy(problem, error < 0 ? s->info.problem : s->warning, DTSS_STORE_PROBLEM_MAX);
	(void)pthread_mutex_unlock(&s->lock);
	return error;
}

int dtss_postgres_open(struct dtss_store **ret_store, const struct dtss_postgres_config *cfg, char *message,
		       size_t message_cap)
{
	char problem[DTSS_STORE_PROBLEM_MAX] = "out of memory";
	struct pg_store *s = calloc(1, sizeof *s);
	int error = DTSS_E_NOMEM;

	if (s != NULL) {
		init(s);
		error = pg_target_init(&s->target, cfg, problem);
		if (error == DTSS_OK)
			error = start(s, problem);
		if (error == DTSS_OK)
			*ret_store = &s->base;
		else
			pg_close(&s->base);
	}
	if (message != NULL && message_cap > 0)
		(void)snprintf(message, message_cap, "%s", problem);
	return error;
}
