/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>
#include "store/contract.h"
#include "store/replicated/replicated.h"

#define CLOSE_WAIT_MS 1000 /* for the threads after the interruption */

static const char *first_problem(const struct repl_store *s)
{
	static const int order[REPL_LANES] = {
		REPLICATED_LANE_FOLLOW, REPLICATED_LANE_MEMBER, REPLICATED_LANE_WRITE,
		REPLICATED_LANE_LEASE,  REPL_LANE_READ,         REPLICATED_LANE_SNAPSHOT
	};

	for (int i = 0; i < REPL_LANES && s->base.fatal == 0; i++)
		if (s->lanes[order[i]].problem[0] != '\0')
			return s->lanes[order[i]].problem;
	return s->base.fatal != 0 ? s->fatal_problem : s->full_problem;
}

static int store_info(struct dtss_store *store, struct dtss_store_info *ret_info)
{
	struct dtss_store_info info = { .lead_expires = 1,
					.shared = 1,
					.reserved = DTSS_STORE_HAS_ARCHIVE | STORE_TAKES_HINTS };
	struct repl_store *s = (struct repl_store *)store;

	if (s->log->pauses_after_loss)
		info.reserved |= DTSS_STORE_PAUSES_AFTER_LOSS;
	info.size = ret_info->size >= sizeof info ? sizeof info : CONTRACT_INFO_SIZE_FIRST;
	(void)pthread_mutex_lock(&s->base.lock);
	memcpy(info.identity, s->identity, DTSS_IDENTITY_LEN);
	memcpy(info.problem, first_problem(s), sizeof info.problem);
	info.durability = s->durability;
	info.bytes = s->bytes;
	info.bytes_max = repl_bytes_max(s, &s->head);
	(void)pthread_mutex_unlock(&s->base.lock);
	memcpy(ret_info, &info, info.size);
	return DTSS_OK;
}

static void store_interrupt(struct lane_store *store)
{
	struct replicated_log *log = ((struct repl_store *)store)->log;

	log->ops->interrupt(log);
	(void)lanes_await(store, CLOSE_WAIT_MS);
}

static void store_fini(struct lane_store *store)
{
	struct repl_store *s = (struct repl_store *)store;

	lane_queue_free(store, &s->slices);
	repl_batches_free(&s->recent);
	replica_close(&s->replica);
	s->log->ops->close(s->log);
	for (int i = 0; i < REPL_LANES; i++)
		repl_compress_free(&s->lanes[i]);
	(void)pthread_mutex_destroy(&s->replica_lock);
	(void)pthread_mutex_destroy(&s->file_lock);
}

static const struct lane_backend backend = {
	.op_size = sizeof(struct lane_op),
	.write_lane = REPLICATED_LANE_WRITE,
	.read_lane = REPL_LANE_READ,
	.info = store_info,
	.prepare = repl_op_prepare,
	.serve_cached = repl_batches_follow,
	.run = repl_lane_run,
	.interrupt = store_interrupt,
	.fini = store_fini,
};

struct replicated_log *replicated_log_of(struct dtss_store *store)
{
	return store->ops->info == store_info ? ((struct repl_store *)store)->log : NULL;
}

/* ---- opening ---- */

static void init(struct repl_store *s, struct replicated_log *log)
{
	lanes_init(&s->base, log->ops->name, &backend);
	s->log = log;
	s->replica.dir_fd = -1;
	s->durability = DTSS_DURABILITY_D1;
	sqlite3_randomness(sizeof s->origin, &s->origin);
	(void)pthread_mutex_init(&s->file_lock, NULL);
	(void)pthread_mutex_init(&s->replica_lock, NULL);
	for (int i = 0; i < REPL_LANES; i++) {
		lanes_add(&s->base, &s->lanes[i].base);
		s->lanes[i].store = s;
		s->lanes[i].call.lane = (enum replicated_lane)i; /* The read lane never calls the adapter. */
	}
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
	/* Safe to delete: we hold the lock, so a crash has left these temporary copies. */
	for (int i = 0; i < 2; i++) {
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

static int start(struct repl_store *s, char *problem)
{
	int error;

	(void)pthread_mutex_lock(&s->base.lock);
	(void)snprintf(s->lanes[REPLICATED_LANE_FOLLOW].problem, DTSS_STORE_PROBLEM_MAX, "connecting to %s",
		       s->log->ops->title);
	error = lanes_start(&s->base, 0, problem);
	if (error == DTSS_OK) {
		error = s->base.fatal;
		memcpy(problem, s->fatal_problem, DTSS_STORE_PROBLEM_MAX);
	}
	(void)pthread_mutex_unlock(&s->base.lock);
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
			*ret_store = &s->base.store;
		else
			s->base.ops.close(&s->base.store);
	}
	if (message != NULL && message_cap > 0)
		(void)snprintf(message, message_cap, "%s", error < 0 ? problem : "");
	return error;
}
