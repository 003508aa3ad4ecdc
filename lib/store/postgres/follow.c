/* SPDX-License-Identifier: MIT */
#include "store/postgres/postgres.h"

/*
 * FOLLOW returns one batch at a time, so the store fetches ahead. The next batch is then ready without a round trip or a
 * switch of threads. The operation that takes the last batch also takes the memory of them all.
 */
#define FOLLOW_BYTES 1048576

/* Completions may point into the fetched batches, so an operation that completes after them frees those. */
static void release(struct pg_store *s, struct pg_batches *heir)
{
	*heir = s->followed;
	s->followed = (struct pg_batches){ 0 };
	s->followed_next = 0;
}

static void take(struct pg_store *s, struct lane_op *o)
{
	o->done.u.batch = s->followed.list[s->followed_next++];
	if (s->followed_next == s->followed.count)
		release(s, &pg_op_of(o)->batches);
}

int pg_follow_cached(struct lane_store *store, struct lane_op *o)
{
	struct pg_store *s = (struct pg_store *)store;
	const struct pg_lane *lane = &s->lanes[PG_LANE_FOLLOW];

	if (o->lane != PG_LANE_FOLLOW || s->followed.count == 0)
		return 0;
	if (o->op.type != DTSS_STORE_FOLLOW || lane->base.busy || lane->base.queue.first != NULL ||
	    s->base.fatal != 0 || s->followed.list[s->followed_next]->first_seq != o->op.u.follow.seq + 1 ||
	    s->followed.fork_epoch != s->fork_epoch) {
		release(s, &pg_op_of(o)->stale);
		return 0;
	}
	take(s, o);
	return 1;
}

int pg_follow(struct pg_lane *lane, struct lane_op *o)
{
	struct pg_store *s = lane->store;
	uint64_t seq = o->op.u.follow.seq;
	struct pg_batches batches;
	int error;

	pg_snapshot_abandon(lane);
	error = pg_batches_read(&lane->conn, 0, &seq, FOLLOW_BYTES, &batches);
	(void)pthread_mutex_lock(&s->base.lock);
	if (error == DTSS_OK && batches.fork_epoch == s->fork_epoch && seq == batches.newest) {
		o->done.result = DTSS_E_AGAIN;
	} else if (error < 0 || batches.fork_epoch != s->fork_epoch || batches.count == 0 ||
		   batches.list[0]->first_seq > seq + 1) {
		o->done.result = DTSS_E_COMPACTED;
	} else if (s->followed.count > 0) { /* Several FOLLOWs were queued, and an earlier one has fetched ahead. */
		o->done.u.batch = batches.list[0];
		pg_op_of(o)->batches = batches;
	} else {
		s->followed = batches;
		take(s, o);
	}
	(void)pthread_mutex_unlock(&s->base.lock);
	if (o->done.result < 0)
		pg_batches_free(&batches);
	return error;
}
