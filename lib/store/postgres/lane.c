/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "store/postgres/postgres.h"

#define RETRY_MS 100           /* between attempts on a lane after a failure */
#define BACKLOG_WAIT_MS 2000   /* the longest that a commit waits for the read lane */
#define UPGRADE_FIRST_MS 2000  /* after a failed upgrade of the schema */
#define UPGRADE_RETRY_MS 60000 /* after further failures */
#define LEASE_SILENCE_MIN 1000 /* milliseconds */

/* ---- running ---- */

static int run(struct pg_lane *lane, struct lane_op *o)
{
	switch (o->op.type) {
	case DTSS_STORE_LEAD:
		return pg_lead(lane, o);
	case DTSS_STORE_RENEW:
	case DTSS_STORE_RESIGN:
		return pg_renew(lane, o);
	case DTSS_STORE_COMMIT:
	case DTSS_STORE_LOG_APPEND:
		return pg_write(lane, o);
	case DTSS_STORE_MEMBER:
		return pg_member(lane, o);
	case DTSS_STORE_LOAD:
		return pg_load_slice(lane, o);
	case DTSS_STORE_FOLLOW:
		return pg_follow(lane, o);
	case DTSS_STORE_IMPORT:
		return pg_import(lane, o);
	default:
		return pg_read(lane, o);
	}
}

/* A silent connection must be replaced early enough to renew the lease through a new one. */
static void prepare(struct pg_lane *lane)
{
	struct pg_store *s = lane->store;
	uint64_t third = s->ttl_ms / 3;

	lane->base.busy = 1;
	lane->conn.established = s->established;
	lane->conn.fatal = s->base.fatal;
	if (lane == &s->lanes[PG_LANE_LEASE] && s->ttl_ms > 0 && third < PG_SILENCE_MS)
		lane->conn.silence_ms = (int64_t)(third > LEASE_SILENCE_MIN ? third : LEASE_SILENCE_MIN);
	if (lane->resets != s->resets && !(lane == &s->lanes[PG_LANE_FOLLOW] && s->snapshot.open))
		pg_disconnect(&lane->conn);
	lane->resets = s->resets;
}

/* Tells the caller and the other lanes what this lane has found out about the server. */
static void publish(struct pg_lane *lane, int error)
{
	struct pg_store *s = lane->store;
	struct pg_conn *conn = &lane->conn;

	lane->base.busy = 0;
	lane->retry_ms = error < 0 ? lanes_now_ms() + RETRY_MS : 0;
	if (conn->suspect)
		lane->resets = ++s->resets;
	if (conn->was_lost)
		pg_note_lost_connection(s);
	conn->suspect = conn->was_lost = 0;
	if (conn->established && !s->established) {
		s->established = 1;
		s->fork_epoch = conn->fork_epoch;
		s->info.durability = conn->durability;
		memcpy(s->info.identity, conn->identity, DTSS_IDENTITY_LEN);
		memcpy(s->warning, conn->warning, sizeof s->warning);
		s->upgrade_ms = s->warning[0] != '\0' ? lanes_now_ms() + UPGRADE_FIRST_MS : 0;
		(void)pthread_cond_signal(&s->lanes[PG_LANE_READ].base.wake);
	}
	if (s->base.fatal == 0) {
		s->base.fatal = conn->fatal;
		memcpy(s->info.problem, conn->problem, sizeof s->info.problem);
	}
}

/* first NULL: the read lane's background work, or the first connection. */
static void work(struct pg_lane *lane, struct lane_op *first)
{
	struct pg_store *s = lane->store;
	int error, connected = s->established;

	prepare(lane);
	(void)pthread_mutex_unlock(&s->base.lock);
	error = pg_connect(&lane->conn);
	if (error == DTSS_OK && !connected) { /* The operation may depend on the state that this publishes. */
		(void)pthread_mutex_lock(&s->base.lock);
		publish(lane, error);
		lane->base.busy = 1;
		(void)pthread_mutex_unlock(&s->base.lock);
	}
	if (error == DTSS_OK && first != NULL)
		error = run(lane, first);
	else if (error == DTSS_OK && lane == &s->lanes[PG_LANE_READ])
		error = pg_catch_up(lane, 1);
	(void)pthread_mutex_lock(&s->base.lock);
	publish(lane, error);
	lanes_finish(&s->base, first, error);
	if (error == DTSS_E_AGAIN && lane->conn.db == NULL) { /* Otherwise each would wait for its own timeout. */
		lanes_finish(&s->base, lane->base.queue.first, error);
		lane->base.queue.first = NULL;
	}
}

static void upgrade(struct pg_lane *lane)
{
	struct pg_store *s = lane->store;
	int error;

	prepare(lane);
	(void)pthread_mutex_unlock(&s->base.lock);
	error = pg_connect(&lane->conn);
	if (error == DTSS_OK)
		error = pg_schema_upgrade(&lane->conn);
	(void)pthread_mutex_lock(&s->base.lock);
	publish(lane, error);
	s->upgrade_ms = error < 0 || lane->conn.warning[0] != '\0' ? lanes_now_ms() + UPGRADE_RETRY_MS : 0;
}

/* ---- waiting ---- */

static void await_backlog(struct pg_lane *lane)
{
	struct pg_store *s = lane->store;
	uint64_t until_ms = lanes_now_ms() + BACKLOG_WAIT_MS;

	while (pg_too_far_behind(s) && !s->base.closing && lanes_now_ms() < until_ms)
		lanes_wait(&s->base, &s->base.changed, until_ms);
}

static void step(struct pg_lane *lane)
{
	struct pg_store *s = lane->store;
	const struct lane_op *o = lane->base.queue.first;
	int reads = lane == &s->lanes[PG_LANE_READ];
	uint64_t due_ms = reads ? pg_apply_due_ms(s) : 0, now_ms = lanes_now_ms();
	uint64_t upgrade_ms = reads ? s->upgrade_ms : 0;

	if (now_ms < lane->retry_ms) {
		lanes_wait(&s->base, &lane->base.wake, lane->retry_ms);
	} else if (upgrade_ms != 0 && upgrade_ms <= now_ms) {
		upgrade(lane);
	} else if (o != NULL && lane_is_ready(&lane->base)) {
		if (o->op.type == DTSS_STORE_COMMIT || o->op.type == DTSS_STORE_LOG_APPEND)
			await_backlog(lane);
		work(lane, lane_take(&lane->base, DTSS_STORE_GROUP_BYTES_MAX));
	} else if (due_ms != 0 && due_ms <= now_ms) {
		work(lane, NULL);
	} else {
		lanes_wait(&s->base, &lane->base.wake, due_ms != 0 ? due_ms : upgrade_ms);
	}
}

void pg_lane_run(struct lane *base)
{
	struct pg_lane *lane = (struct pg_lane *)base;
	struct pg_store *s = lane->store;

	if (lane == &s->lanes[PG_LANE_LEASE]) {
		work(lane, NULL);
		s->base.tried = 1;
		(void)pthread_cond_broadcast(&s->base.changed);
	}
	while (!s->base.closing)
		step(lane);
	if (lane == &s->lanes[PG_LANE_READ] && s->behind_ms != 0 && s->info.problem[0] == '\0')
		work(lane, NULL); /* The views of a stopped cluster should be current. */
	pg_disconnect(&lane->conn);
}
