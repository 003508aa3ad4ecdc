/* SPDX-License-Identifier: MIT */
#include "store/postgres/postgres.h"

/* When the read lane applies the log: before a read that needs it, and otherwise shortly after a commit. */

#define APPLY_DELAY_MS 100
#define BUSY_BYTES 262144 /* With this backlog the store waits longer, so that more tasks are written only once. */
#define BUSY_DELAY_MS 500
#define APPLY_RETRY_MS 1000
#define BACKLOG_MAX 50331648 /* bytes of unapplied batches */
#define BEHIND_MS_MAX 1000
#define PRUNE_IDLE_MS 3000 /* Batches also grow old while nothing is committed. */

static uint64_t apply_delay_ms(const struct pg_store *s)
{
	if (s->backlog < BUSY_BYTES)
		return APPLY_DELAY_MS;
	return s->backlog < PG_APPLY_BYTES ? BUSY_DELAY_MS : 0;
}

uint64_t pg_apply_due_ms(const struct pg_store *s)
{
	if (s->base.fatal != 0)
		return 0;
	if (s->behind_ms != 0)
		return s->behind_ms + apply_delay_ms(s);
	return s->leading ? s->applied_ms + PRUNE_IDLE_MS : 0;
}

/*
 * A read waits for the whole backlog, and the completions of later commits wait for that read. So the backlog is also
 * limited in time. Otherwise one read on a slow server could delay every response until the leases expire.
 */
int pg_too_far_behind(const struct pg_store *s)
{
	return s->backlog > BACKLOG_MAX || (s->backlog >= BUSY_BYTES && lanes_now_ms() > s->behind_ms + BEHIND_MS_MAX);
}

void pg_note_change(struct pg_store *s, size_t bytes)
{
	if (s->behind_ms == 0 || (s->backlog < PG_APPLY_BYTES && s->backlog + bytes >= PG_APPLY_BYTES))
		(void)pthread_cond_signal(&s->lanes[PG_LANE_READ].base.wake);
	if (s->behind_ms == 0)
		s->behind_ms = lanes_now_ms();
	s->changes++;
	s->backlog += bytes;
}

/* The next server may be a replica that lacks the latest commits. A crash can also undo apply(), which is not durable. */
void pg_note_lost_connection(struct pg_store *s)
{
	pg_cache_clear(&s->cache);
	if (!s->leading)
		return;
	pg_note_change(s, 0);
	s->last_removal = s->changes;
	s->writes_applied = 0;
}

uint64_t pg_tables_as_of(struct pg_store *s)
{
	if (s->changes_applied == s->changes)
		s->writes_applied = s->base.writes_finished;
	return s->writes_applied;
}

static void note_progress(struct pg_store *s, size_t bytes)
{
	(void)pthread_mutex_lock(&s->base.lock);
	s->backlog -= bytes < s->backlog ? bytes : s->backlog;
	(void)pthread_cond_broadcast(&s->base.changed);
	(void)pthread_mutex_unlock(&s->base.lock);
}

int pg_catch_up(struct pg_lane *lane, int prunes)
{
	struct pg_store *s = lane->store;
	struct pg_applied applied;
	uint64_t changes, writes, goal = 0, began_ms = lanes_now_ms();
	int error;

	(void)pthread_mutex_lock(&s->base.lock);
	changes = s->changes;
	writes = s->base.writes_finished;
	(void)pthread_mutex_unlock(&s->base.lock);
	do {
		error = pg_apply_step(&lane->conn, prunes, &applied);
		goal = goal != 0 ? goal : applied.newest;
		if (error == DTSS_OK)
			note_progress(s, applied.bytes);
	} while (error == DTSS_OK && applied.seq < goal && applied.seq < applied.newest);
	(void)pthread_mutex_lock(&s->base.lock);
	s->applied_ms = prunes ? began_ms : s->applied_ms;
	if (error < 0) {
		s->behind_ms = lanes_now_ms() + APPLY_RETRY_MS;
	} else if (s->changes == changes) {
		s->backlog = 0; /* Another process may have applied some of it. */
		s->behind_ms = applied.sweeping && s->leading ? began_ms : 0;
	} else {
		s->behind_ms = began_ms;
	}
	if (error == DTSS_OK) {
		s->changes_applied = changes;
		s->writes_applied = writes;
	}
	(void)pthread_cond_broadcast(&s->base.changed);
	(void)pthread_mutex_unlock(&s->base.lock);
	return error;
}
