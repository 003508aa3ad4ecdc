/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <unistd.h>
#include "store/replicated/replicated.h"

#define OPEN_WAIT_MS 3000  /* for the first status, so that open can report a final error */
#define CLOSE_WAIT_MS 1000 /* for the threads after the interruption */

/* ---- closing ---- */

static void free_list(struct repl_op *o, int in_order)
{
	for (struct repl_op *next; o != NULL; o = next) {
		next = in_order ? o->next_order : o->next;
		repl_op_free(o);
	}
}

void repl_store_free(struct repl_store *s)
{
	free_list(s->ordered.first, 1);
	free_list(s->overtaking.first, 0);
	free_list(s->lanes[REPLICATED_LANE_LEASE].queue.first, 0);
	free_list(s->lanes[REPLICATED_LANE_MEMBER].queue.first, 0);
	repl_op_free(s->polled);
	repl_op_free(s->slice);
	repl_slices_free(s);
	repl_batches_free(&s->recent);
	replica_close(&s->replica);
	s->log->ops->close(s->log);
	for (int i = 0; i < REPL_LANES; i++) {
		repl_compress_free(&s->lanes[i]);
		(void)pthread_cond_destroy(&s->lanes[i].wake);
	}
	(void)pthread_cond_destroy(&s->changed);
	(void)pthread_mutex_destroy(&s->lock);
	(void)pthread_mutex_destroy(&s->replica_lock);
	(void)pthread_mutex_destroy(&s->file_lock);
	if (s->done_fd >= 0)
		(void)close(s->done_fd);
	free(s);
}

/* A thread that is resolving a name cannot be interrupted. It is left to finish, and frees the store. */
void repl_close(struct dtss_store *store)
{
	struct repl_store *s = (struct repl_store *)store;
	uint64_t until_ms = repl_now_ms() + CLOSE_WAIT_MS;
	int abandoned;

	(void)pthread_mutex_lock(&s->lock);
	s->closing = 1;
	for (int i = 0; i < REPL_LANES; i++)
		(void)pthread_cond_signal(&s->lanes[i].wake);
	(void)pthread_cond_broadcast(&s->changed);
	(void)pthread_mutex_unlock(&s->lock);
	s->log->ops->interrupt(s->log);
	(void)pthread_mutex_lock(&s->lock);
	while (s->threads > 0 && repl_now_ms() < until_ms)
		repl_wait(s, &s->changed, until_ms);
	abandoned = s->abandoned = s->threads > 0;
	for (int i = 0; i < REPL_LANES; i++)
		if (s->lanes[i].started)
			(void)(abandoned ? pthread_detach(s->lanes[i].thread) : pthread_join(s->lanes[i].thread, NULL));
	(void)pthread_mutex_unlock(&s->lock);
	if (!abandoned)
		repl_store_free(s);
}

/* ---- opening ---- */

static void init(struct repl_store *s, struct replicated_log *log)
{
	pthread_condattr_t monotonic;

	s->ops = repl_store_ops;
	s->ops.name = log->ops->name;
	s->base.ops = &s->ops;
	s->log = log;
	s->replica.dir_fd = -1;
	s->durability = DTSS_DURABILITY_D1;
	s->done_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	sqlite3_randomness(sizeof s->origin, &s->origin);
	(void)pthread_mutex_init(&s->file_lock, NULL);
	(void)pthread_mutex_init(&s->replica_lock, NULL);
	(void)pthread_mutex_init(&s->lock, NULL);
	(void)pthread_condattr_init(&monotonic);
	(void)pthread_condattr_setclock(&monotonic, CLOCK_MONOTONIC);
	(void)pthread_cond_init(&s->changed, &monotonic);
	for (int i = 0; i < REPL_LANES; i++) {
		s->lanes[i].store = s;
		s->lanes[i].call.lane = (enum replicated_lane)i; /* The read lane never calls the adapter. */
		(void)pthread_cond_init(&s->lanes[i].wake, &monotonic);
	}
	(void)pthread_condattr_destroy(&monotonic);
}

static int open_replica(struct repl_store *s, const struct replicated_config *config, char *problem)
{
	char name[SQLITE_NAME_MAX];
	int error = DTSS_E_INVALID;

	s->bytes_max = config->bytes_max != 0 ? config->bytes_max : DTSS_REPLICATED_BYTES_DEFAULT;
	if (config->state_dir == NULL || config->state_dir[0] == '\0')
		(void)snprintf(problem, DTSS_STORE_PROBLEM_MAX, "state_dir must name a directory for the replica");
	else if (s->bytes_max < DTSS_REPLICATED_BYTES_MIN)
		(void)snprintf(problem, DTSS_STORE_PROBLEM_MAX, "bytes_max is %llu, but must be at least %d",
			       (unsigned long long)s->bytes_max, DTSS_REPLICATED_BYTES_MIN);
	else if ((error = replica_open(&s->replica, config->state_dir)) < 0)
		memcpy(problem, s->replica.problem, DTSS_STORE_PROBLEM_MAX);
	if (error < 0)
		return error;
	for (int i = 0; i < 2; i++) { /* A crash may have left them. */
		replica_name(&s->replica, i == 0 ? REPL_UPLOAD : REPL_DOWNLOAD, name);
		(void)unlink(name);
	}
	s->rebuild = s->replica.damaged;
	repl_publish(s, NULL, 0);
	return DTSS_OK;
}

struct replicated_position replicated_peek(const char *state_dir, const uint8_t log_id[REPLICATED_ID_LEN])
{
	struct replicated_position position = { 0 };
	struct replica r = { .dir_fd = -1 };

	if (replica_open(&r, state_dir) == DTSS_OK && memcmp(r.head.log_id, log_id, REPLICATED_ID_LEN) == 0)
		position = (struct replicated_position){ .index = r.head.index, .stamp_us = r.head.stamp_us };
	replica_close(&r);
	return position;
}

/* Returns an errno. The threads block all signals, which belong to the program. */
static int start_lanes(struct repl_store *s)
{
	sigset_t all, before;
	int failure = s->done_fd < 0 ? EMFILE : 0;

	(void)sigfillset(&all);
	(void)pthread_sigmask(SIG_SETMASK, &all, &before);
	for (int i = 0; i < REPL_LANES && failure == 0; i++) {
		failure = pthread_create(&s->lanes[i].thread, NULL, repl_lane_main, &s->lanes[i]);
		s->lanes[i].started = failure == 0;
		s->threads += failure == 0;
	}
	(void)pthread_sigmask(SIG_SETMASK, &before, NULL);
	return failure;
}

static int start(struct repl_store *s, char *problem)
{
	uint64_t until_ms = repl_now_ms() + OPEN_WAIT_MS;
	int failure, error;

	(void)pthread_mutex_lock(&s->lock);
	(void)snprintf(s->lanes[REPLICATED_LANE_FOLLOW].problem, DTSS_STORE_PROBLEM_MAX, "connecting to %s",
		       s->log->ops->title);
	failure = start_lanes(s);
	while (failure == 0 && !s->tried && repl_now_ms() < until_ms)
		repl_wait(s, &s->changed, until_ms);
	error = failure != 0 ? DTSS_E_IO : s->fatal;
	if (failure != 0)
		(void)snprintf(problem, DTSS_STORE_PROBLEM_MAX, "cannot start the store's threads: %s",
			       strerror(failure));
	else
		memcpy(problem, s->fatal_problem, DTSS_STORE_PROBLEM_MAX);
	(void)pthread_mutex_unlock(&s->lock);
	return error;
}

int replicated_open(struct dtss_store **ret_store, struct replicated_log *log, const struct replicated_config *config,
		    char *message, size_t message_cap)
{
	char problem[DTSS_STORE_PROBLEM_MAX] = "out of memory";
	struct repl_store *s = calloc(1, sizeof *s);
	int error = DTSS_E_NOMEM;

	if (s == NULL) {
		log->ops->interrupt(log);
		log->ops->close(log);
	} else {
		init(s, log);
		error = open_replica(s, config, problem);
		if (error == DTSS_OK)
			error = start(s, problem);
		if (error == DTSS_OK)
			*ret_store = &s->base;
		else
			repl_close(&s->base);
	}
	if (message != NULL && message_cap > 0)
		(void)snprintf(message, message_cap, "%s", error < 0 ? problem : "");
	return error;
}
