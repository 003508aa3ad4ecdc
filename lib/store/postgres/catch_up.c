/* SPDX-License-Identifier: MIT */
#include "store/postgres/postgres.h"

/* When the read lane applies the log: before a read that needs it, and otherwise shortly after a commit. */

#define APPLY_DELAY_MS 100
#define APPLY_RETRY_MS 1000

void pg_note_change(struct pg_store *s, size_t bytes)
{
	int was_small = s->backlog < PG_APPLY_BYTES;

	s->changes++;
	s->backlog += bytes;
	if (s->apply_ms != 0 && !(was_small && s->backlog >= PG_APPLY_BYTES))
		return;
	s->apply_ms = pg_now_ms() + (s->backlog < PG_APPLY_BYTES ? APPLY_DELAY_MS : 0);
	(void)pthread_cond_signal(&s->lanes[PG_LANE_READ].wake);
}

static void note_progress(struct pg_store *s, size_t bytes)
{
	(void)pthread_mutex_lock(&s->lock);
	s->backlog -= bytes < s->backlog ? bytes : s->backlog;
	(void)pthread_cond_broadcast(&s->changed);
	(void)pthread_mutex_unlock(&s->lock);
}

int pg_catch_up(struct pg_lane *lane)
{
	struct pg_store *s = lane->store;
	struct pg_applied applied;
	uint64_t changes, goal = 0, began_ms = pg_now_ms();
	int error;

	(void)pthread_mutex_lock(&s->lock);
	changes = s->changes;
	(void)pthread_mutex_unlock(&s->lock);
	do {
		error = pg_apply_step(&lane->conn, &applied);
		goal = goal != 0 ? goal : applied.newest;
		if (error == DTSS_OK)
			note_progress(s, applied.bytes);
	} while (error == DTSS_OK && applied.seq < goal && applied.seq < applied.newest);
	(void)pthread_mutex_lock(&s->lock);
	if (error < 0) {
		s->apply_ms = pg_now_ms() + APPLY_RETRY_MS;
	} else if (s->changes == changes) {
		s->backlog = 0; /* Another process may have applied some of it. */
		s->apply_ms = applied.sweeping && s->leading ? began_ms + APPLY_DELAY_MS : 0;
	} else {
		s->apply_ms = began_ms + (s->backlog < PG_APPLY_BYTES ? APPLY_DELAY_MS : 0);
	}
	if (error == DTSS_OK)
		s->changes_applied = changes;
	(void)pthread_mutex_unlock(&s->lock);
	return error;
}
