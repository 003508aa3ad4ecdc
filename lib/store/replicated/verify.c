/* SPDX-License-Identifier: MIT */
/*
 * SQLite's pages have no checksum, so damage can make a row vanish without any error. A scheduler with such a replica would lose
 * the task for the whole cluster once it leads. The replica is therefore verified at the start, before it is used.
 */
#include "store/replicated/replicated.h"
#include "store/sqlite/sqlite_snapshot.h"

#define VERIFY_STEPS 100000 /* instructions of SQLite between two looks at whether the store is closing */

static int is_interrupted(void *store)
{
	return !repl_pause(store, 0);
}

static int verify_file(struct sqlite_snapshot *file, void *store)
{
	sqlite3_progress_handler(file->db, VERIFY_STEPS, is_interrupted, store);
	return sqlite_verify(file);
}

/* Any other error recurs when the replica is used, and is reported then. */
void repl_verify(struct repl_store *s)
{
	struct replica *r = &s->replica;
	const struct sqlite_message quiet = { NULL, 0, r->path };
	int error, is_usable;

	(void)pthread_mutex_lock(&s->replica_lock);
	is_usable = r->bound && !r->damaged && !r->head.importing;
	(void)pthread_mutex_unlock(&s->replica_lock);
	error = is_usable ? sqlite_snapshot_read(&quiet, verify_file, s) : DTSS_OK;
	if (error != DTSS_E_CORRUPT)
		return;
	(void)pthread_mutex_lock(&s->replica_lock);
	(void)replica_fail(r, error);
	(void)pthread_mutex_unlock(&s->replica_lock);
	repl_discard(s);
}
