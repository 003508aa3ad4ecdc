/* SPDX-License-Identifier: MIT */
#include <poll.h>
#include <stdio.h>
#include <sys/statvfs.h>
#include <unistd.h>
#include "store/sqlite/sqlite.h"

/*
 * The size limit of a file and its WAL. It is a row of the table meta, so every scheduler that opens the file applies it.
 *
 * No write is refused for it, because accepted tasks must finish. Instead, the node keeps the used pages below half of the limit,
 * and the WAL is restarted at an eighth. The rest is room for one commit, which is written to both files.
 *
 * With or without a limit, new tasks and output leave a reserve on the disk, because opening the store and removing tasks write too.
 * Results may use a part of that reserve. Otherwise no job of a backlog that has filled the disk could finish, or be removed.
 */
#define LIMIT_KEY "bytes_max"
#define LIMIT_PAGE_BYTES 1024        /* Small pages waste less space, and a commit writes fewer bytes. */
#define LIMIT_SMALL_BYTES 1073741824 /* Above this limit, a file keeps the faster default pages. */
#define LIMIT_WAL_PARTS 8
#define LIMIT_INCREMENTAL 2             /* as PRAGMA auto_vacuum reports it */
#define LIMIT_VACUUM_BYTES_MAX 67108864 /* Rewriting more would stall a running scheduler. */
#define LIMIT_WAIT_MS 2000              /* for another process that is setting the same limit */
#define LIMIT_POLL_MS 20
#define LIMIT_DISK_LOW_BYTES 134217728    /* With more free space, the disk needs no attention. */
#define LIMIT_DISK_AMPLE_BYTES 1073741824 /* With more, one measurement per transaction is enough. */
#define LIMIT_RESERVE_BYTES 262144        /* plus this part of the file, for the progress of accepted tasks: */
#define LIMIT_RESERVE_PARTS 16
#define LIMIT_RESULT_DIVISOR 2 /* A result must leave only half of that part, and of LIMIT_DISK_LOW_BYTES. */

static int limit_number(sqlite3 *db, const char *sql, uint64_t *ret_number)
{
	sqlite3_stmt *st;
	const int rc = sqlite3_prepare_v2(db, sql, -1, &st, NULL);

	if (rc != SQLITE_OK)
		return rc;
	*ret_number = sqlite3_step(st) == SQLITE_ROW ? (uint64_t)sqlite3_column_int64(st, 0) : 0;
	return sqlite3_finalize(st);
}

static int limit_read(sqlite3 *db, uint64_t *ret_limit)
{
	return limit_number(db, "SELECT value FROM meta WHERE key = '" LIMIT_KEY "'", ret_limit);
}

/* Updates the used bytes, and returns the size of the file. After an error, which the next write meets too, it returns 0. */
static uint64_t limit_measure(struct sqlite_store *s)
{
	uint64_t pages = 0, unused = 0;

	if (limit_number(s->writer, "PRAGMA page_count", &pages) != SQLITE_OK ||
	    limit_number(s->writer, "PRAGMA freelist_count", &unused) != SQLITE_OK)
		return 0;
	s->limit.used = (pages - unused) * s->limit.page_bytes;
	return pages * s->limit.page_bytes;
}

int sqlite_limit_load(struct sqlite_store *s)
{
	char sql[64];
	uint64_t vacuum = 0;
	int rc = limit_read(s->writer, &s->limit.bytes_max);

	if (rc == SQLITE_OK)
		rc = limit_number(s->writer, "PRAGMA auto_vacuum", &vacuum);
	s->limit.is_shrinkable = vacuum == LIMIT_INCREMENTAL;
	if (rc == SQLITE_OK)
		rc = limit_number(s->writer, "PRAGMA page_size", &s->limit.page_bytes);
	if (rc != SQLITE_OK || s->limit.bytes_max == 0)
		return rc;
	(void)limit_measure(s);
	(void)snprintf(sql, sizeof sql, "PRAGMA journal_size_limit=%llu",
		       (unsigned long long)(s->limit.bytes_max / LIMIT_WAL_PARTS));
	return sqlite3_exec(s->writer, sql, NULL, NULL, NULL);
}

/* Shrinks a file that is too large, once the node has removed enough. Returns 1 if it has tried. */
static int limit_shrink(struct sqlite_store *s, uint64_t used_max)
{
	struct sqlite_limit *l = &s->limit;
	int rc;

	if (limit_measure(s) <= l->bytes_max / 4 * 3 || l->used > l->bytes_max / 2 || l->used > used_max ||
	    l->cannot_shrink)
		return 0;
	rc = sqlite3_exec(s->writer, "VACUUM", NULL, NULL, NULL);
	l->cannot_shrink = rc != SQLITE_OK;
	if (rc != SQLITE_OK)
		sqlite_wal_forget(s->writer);
	if ((rc & 0xff) == SQLITE_IOERR || (rc & 0xff) == SQLITE_CORRUPT)
		(void)sqlite_fail(s, s->writer, rc);
	(void)limit_measure(s);
	return 1;
}

uint64_t sqlite_limit_disk_free(struct sqlite_store *s)
{
	struct statvfs disk;

	if (s->limit.has_room || fstatvfs(s->lock_fd, &disk) < 0 || disk.f_blocks == 0)
		return UINT64_MAX;
	s->limit.has_room = (uint64_t)disk.f_bavail * disk.f_frsize > LIMIT_DISK_AMPLE_BYTES;
	if (s->limit.has_room)
		return UINT64_MAX;
	return (uint64_t)(geteuid() == 0 ? disk.f_bfree : disk.f_bavail) * disk.f_frsize;
}

int sqlite_limit_reserve(struct sqlite_store *s, const struct dtss_store_op *op)
{
	const uint64_t file = (uint64_t)s->watch.database.st_size;
	int adds = op->type == DTSS_STORE_LOG_APPEND;
	const uint64_t divisor = adds && op->u.log.stream == DTSS_LOG_RESULT ? LIMIT_RESULT_DIVISOR : 1;
	const uint64_t reserve = LIMIT_RESERVE_BYTES + file / LIMIT_RESERVE_PARTS / divisor;
	uint64_t room, pages = 0, size;

	for (size_t i = 0; op->type == DTSS_STORE_COMMIT && !adds && i < op->u.commit->record_count; i++)
		adds = op->u.commit->records[i].kind == DTSS_RECORD_SPEC && op->u.commit->records[i].flags == 0;
	if (!adds || (room = sqlite_limit_disk_free(s)) > LIMIT_DISK_LOW_BYTES / divisor)
		return SQLITE_OK;
	const int rc = limit_number(s->writer, "PRAGMA page_count", &pages);

	size = pages * s->limit.page_bytes;
	if (rc != SQLITE_OK || size <= file)
		return rc;
	return size - file + s->group_bytes + reserve > room ? SQLITE_FULL : SQLITE_OK;
}

int sqlite_limit_checkpoint(struct sqlite_store *s)
{
	const uint64_t share = s->limit.bytes_max / LIMIT_WAL_PARTS, wal = (uint64_t)s->wal_pages * s->limit.page_bytes;

	if (share != 0 && (limit_shrink(s, LIMIT_VACUUM_BYTES_MAX) || wal >= 2 * share))
		return SQLITE_CHECKPOINT_TRUNCATE;
	/* A WAL that has filled the disk could not be copied into the file any more. */
	return (share != 0 && wal >= share) || wal >= sqlite_limit_disk_free(s) / LIMIT_WAL_PARTS ?
		       SQLITE_CHECKPOINT_PASSIVE :
		       -1;
}

/* Returns 1 if a file that another scheduler has open has this limit. */
static int limit_is_set(const char *path, uint64_t wanted)
{
	uint64_t limit = 0;
	sqlite3 *db = NULL;
	int rc = sqlite3_open_v2(path, &db, SQLITE_OPEN_READONLY | SQLITE_OPEN_NOMUTEX, NULL);

	if (rc == SQLITE_OK)
		rc = limit_read(db, &limit);
	(void)sqlite3_close(db); /* It has no open statement. */
	return rc == SQLITE_OK && limit == wanted;
}

static int limit_write(struct sqlite_store *s, uint64_t limit, const struct sqlite_message *message)
{
	int rc = limit != s->limit.bytes_max ? sqlite_number_put(s, LIMIT_KEY, limit) : SQLITE_OK;

	if (rc == SQLITE_OK)
		rc = sqlite_limit_load(s);
	if (rc == SQLITE_OK && limit != 0)
		(void)limit_shrink(s, UINT64_MAX);
	if (rc == SQLITE_OK && !s->failed)
		return DTSS_OK;
	return sqlite_say(message, s->failed ? s->failed : sqlite_fail(s, s->writer, rc), "cannot set the size limit");
}

int dtss_sqlite_limit(const char *path, uint64_t bytes_max, char *message, size_t message_cap)
{
	const struct sqlite_message say = { message, message_cap, path };
	const uint64_t limit = bytes_max <= INT64_MAX ? bytes_max : 0;
	const int page_bytes = bytes_max <= LIMIT_SMALL_BYTES ? LIMIT_PAGE_BYTES : 0;
	struct dtss_store *store = NULL;
	int error;

	if (bytes_max < DTSS_STORE_BYTES_MIN)
		return sqlite_say(&say, DTSS_E_INVALID, "the size limit must be at least %d", DTSS_STORE_BYTES_MIN);
	for (int ms = 0; (error = sqlite_store_open(&store, say, page_bytes)) == DTSS_E_BUSY; ms += LIMIT_POLL_MS) {
		if (limit_is_set(path, limit))
			return DTSS_OK;
		if (ms >= LIMIT_WAIT_MS)
			return sqlite_say(&say, error, "the size limit cannot change while the store is in use");
		(void)poll(NULL, 0, LIMIT_POLL_MS);
	}
	if (error < 0)
		return error;
	error = limit_write((struct sqlite_store *)store, limit, &say);
	store->ops->close(store);
	return error;
}
