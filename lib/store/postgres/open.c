/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>
#include "store/contract.h"
#include "store/postgres/outbox.h"
#include "store/postgres/postgres.h"

#define CLOSE_WAIT_MS 500 /* for running statements, and again for the threads after an interruption */

/* Callers of the first releases did not set the size. */
static int store_info(struct dtss_store *store, struct dtss_store_info *ret_info)
{
	struct pg_store *s = (struct pg_store *)store;
	size_t size = ret_info->size >= sizeof *ret_info ? sizeof *ret_info : CONTRACT_INFO_SIZE_FIRST;

	(void)pthread_mutex_lock(&s->base.lock);
	memcpy(ret_info, &s->info, size);
	(void)pthread_mutex_unlock(&s->base.lock);
	ret_info->size = size;
	return DTSS_OK;
}

static int prepare_commit(struct pg_op *o, const struct dtss_batch *batch)
{
	int error;

	for (size_t i = 0; i < batch->record_count; i++)
		o->removes |= batch->records[i].flags == (DTSS_RECORD_DELETE | DTSS_RECORD_DONE);
	buffer_add_batch(&o->base.input, batch);
	error = pg_outbox_receipt(batch, &o->receipt, &o->receipt_len);
	return error < 0 && error != DTSS_E_NOMEM ? DTSS_E_INVALID : error;
}

static int op_prepare(struct lane_op *o)
{
	const uint32_t type = o->op.type;

	if (type == DTSS_STORE_RENEW || type == DTSS_STORE_MEMBER)
		o->lane = PG_LANE_LEASE;
	else if (type == DTSS_STORE_LOAD || type == DTSS_STORE_FOLLOW)
		o->lane = PG_LANE_FOLLOW;
	else
		o->lane = lane_op_writes(o) ? PG_LANE_WRITE : PG_LANE_READ;
	/* A GET may have to apply the log first, and later commits need not wait for that. */
	o->overtakes = o->lane < PG_LANE_WRITE || (type == DTSS_STORE_GET && o->op.flags & DTSS_STORE_MAY_OVERTAKE);
	if (type == DTSS_STORE_LOG_APPEND)
		buffer_add(&o->input, o->op.u.log.data, o->op.u.log.len);
	return type == DTSS_STORE_COMMIT ? prepare_commit(pg_op_of(o), o->op.u.commit) : DTSS_OK;
}

static void op_fini(struct lane_op *base)
{
	struct pg_op *o = pg_op_of(base);

	pg_batches_free(&o->batches);
	pg_batches_free(&o->stale);
	PQclear(o->result);
	free(o->receipt);
}

static int serve_cached(struct lane_store *store, struct lane_op *o)
{
	struct pg_store *s = (struct pg_store *)store;

	if (o->lane == PG_LANE_WRITE)
		pg_cache_stamp(&s->cache, &o->op, store->writes_submitted + 1);
	if (o->lane != PG_LANE_READ)
		return pg_follow_cached(store, o);
	if (store->fatal != 0 || !pg_is_only_writer(s) || !pg_cache_serve(&s->cache, o))
		return 0;
	o->overtakes = (o->op.flags & DTSS_STORE_MAY_OVERTAKE) != 0;
	return 1;
}

static void store_interrupt(struct lane_store *store)
{
	if (!lanes_await(store, CLOSE_WAIT_MS) && eventfd_write(((struct pg_store *)store)->stop_fd, 1) == 0)
		(void)lanes_await(store, CLOSE_WAIT_MS);
}

static void store_fini(struct lane_store *store)
{
	struct pg_store *s = (struct pg_store *)store;

	pg_batches_free(&s->followed);
	pg_cache_clear(&s->cache);
	if (s->stop_fd >= 0)
		(void)close(s->stop_fd);
	if (s->target.conninfo != NULL)
		explicit_bzero(s->target.conninfo, strlen(s->target.conninfo));
	free(s->target.conninfo);
}

static const struct lane_backend backend = {
	.op_size = sizeof(struct pg_op),
	.write_lane = PG_LANE_WRITE,
	.read_lane = PG_LANE_READ,
	.info = store_info,
	.prepare = op_prepare,
	.op_fini = op_fini,
	.serve_cached = serve_cached,
	.run = pg_lane_run,
	.interrupt = store_interrupt,
	.fini = store_fini,
};

static void init(struct pg_store *s)
{
	lanes_init(&s->base, "postgres", &backend);
	s->info = (struct dtss_store_info){ .durability = DTSS_DURABILITY_D1,
					    .lead_expires = 1,
					    .shared = 1,
					    .reserved = DTSS_STORE_HAS_ARCHIVE | DTSS_STORE_HAS_REMOTE_READS |
							STORE_TAKES_HINTS };
	s->stop_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	for (int i = 0; i < PG_LANES; i++) {
		lanes_add(&s->base, &s->lanes[i].base);
		s->lanes[i].store = s;
		s->lanes[i].conn =
			(struct pg_conn){ .target = &s->target, .stop_fd = s->stop_fd, .silence_ms = PG_SILENCE_MS };
	}
}

static int start(struct pg_store *s, char *problem)
{
	int error;

	(void)pthread_mutex_lock(&s->base.lock);
	(void)snprintf(s->info.problem, sizeof s->info.problem, "connecting to PostgreSQL");
	error = lanes_start(&s->base, s->stop_fd < 0 ? EMFILE : 0, problem);
	if (error == DTSS_OK) {
		error = s->base.fatal;
		memcpy(problem, error < 0 ? s->info.problem : s->warning, DTSS_STORE_PROBLEM_MAX);
	}
	(void)pthread_mutex_unlock(&s->base.lock);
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
			*ret_store = &s->base.store;
		else
			s->base.ops.close(&s->base.store);
	}
	if (message != NULL && message_cap > 0)
		(void)snprintf(message, message_cap, "%s", problem);
	return error;
}
