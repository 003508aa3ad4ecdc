/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>
#include <dtss/limits.h>
#include <dtss/time.h>
#include "store/ids_left.h"
#include "store/sqlite/sqlite_snapshot.h"

/*
 * The store that is replaced may be lost, or may itself be an old copy, so nobody knows which numbers it has handed out since
 * the backup. The counters therefore skip more than it can plausibly have used. The gap grows with the clock, so that restoring
 * one backup twice gives two ranges. Task IDs have only 40 bits, which is why their rate is lower after the first week.
 */
#define RESTORE_GAP UINT64_C(100000000)
#define RESTORE_FAST_MS (UINT64_C(7) * 24 * 3600 * 1000) /* 10,000 IDs per second for this long, then 100 */
#define RESTORE_NAMES_MAX 1000                           /* of replaced stores within one second */

struct restore {
	struct sqlite_copy copy;
	struct sqlite_outbox_files outboxes;
	struct dtss_meta_record old; /* of the store that is replaced; zeros if it cannot be read */
	uint64_t old_epoch;
	struct sqlite_tokens tokens;
	struct dtss_sqlite_summary *summary;
};

static uint64_t restore_max(uint64_t a, uint64_t b)
{
	return a > b ? a : b;
}

/* ---- the new file ---- */

static void restore_advance(const struct restore *r, struct dtss_meta_record *meta)
{
	int64_t now_ns = dtss_now().wall_ns;
	uint64_t age_ms = now_ns > r->copy.newest_ns ? (uint64_t)(now_ns - r->copy.newest_ns) / 1000000 : 0;
	uint64_t fast_ms = age_ms < RESTORE_FAST_MS ? age_ms : RESTORE_FAST_MS;
	uint64_t gap = RESTORE_GAP + fast_ms * 10 + (age_ms - fast_ms) / 10;
	uint64_t left = contract_ids_left(meta->next_task);

	meta->next_task = restore_max(meta->next_task + (gap < left / 2 ? gap : left / 2), r->old.next_task);
	meta->next_worker = restore_max(meta->next_worker, 1);
	/* Microseconds since 1970 stay below 2^53, the limit of JSON, until the year 2255. */
	meta->fence =
		restore_max(restore_max(meta->fence + gap, r->old.fence), now_ns > 0 ? (uint64_t)now_ns / 1000 : 0);
}

static int restore_put_meta(struct sqlite_snapshot *copy)
{
	struct dtss_record_body body = { .kind = DTSS_RECORD_META, .u.meta = copy->meta };
	unsigned char record[512];
	size_t len = dtss_record_encode(&body, record, sizeof record);
	sqlite3_stmt *st;
	int rc = sqlite3_prepare_v2(copy->db, "INSERT OR REPLACE INTO meta VALUES('record', ?1)", -1, &st, NULL);

	DTSS_ASSERT(len <= sizeof record);
	if (rc != SQLITE_OK)
		return rc;
	rc = sqlite3_bind_blob(st, 1, record, (int)len, SQLITE_STATIC);
	if (rc == SQLITE_OK && sqlite3_step(st) != SQLITE_DONE)
		rc = sqlite3_errcode(copy->db);
	(void)sqlite3_finalize(st);
	return rc;
}

/* Only a store that a scheduler has written to has a cell. */
static int restore_check_cell(const struct restore *r, const struct sqlite_snapshot *copy)
{
	const unsigned backup = DTSS_TASK_CELL(copy->meta.next_task - 1), store = DTSS_TASK_CELL(r->old.next_task - 1);

	if (copy->meta.seq == 0 || r->old.seq == 0 || backup == store)
		return DTSS_OK;
	return sqlite_say(
		copy->message, DTSS_E_CELL,
		"the store belongs to cell %u, but the backup is from cell %u; restore the backup to another path",
		store, backup);
}

static int restore_renew(struct sqlite_snapshot *copy, void *ctx)
{
	struct restore *r = ctx;
	const long long epoch = (long long)restore_max(copy->epoch, r->old_epoch);
	char sql[512];
	int rc, error = restore_check_cell(r, copy);

	if (error == DTSS_OK)
		error = sqlite_outbox_extract(copy, &r->outboxes);
	if (error < 0)
		return error;
	restore_advance(r, &copy->meta);
	(void)snprintf(sql, sizeof sql,
		       SQLITE_VERIFY_UNSEAL
		       "DELETE FROM meta WHERE key = 'moved';"
		       /* See sqlite_epoch_put(). */
		       "UPDATE meta SET value = %lld WHERE key IN ('after_epoch', 'settings_epoch') AND value = %lld;"
		       "INSERT OR REPLACE INTO meta VALUES('identity', randomblob(%d)), ('epoch', %lld)",
		       epoch, (long long)copy->epoch, DTSS_IDENTITY_LEN, epoch);
	rc = sqlite3_exec(copy->db, sql, NULL, NULL, NULL);
	if (rc == SQLITE_OK)
		rc = restore_put_meta(copy);
	if (rc == SQLITE_OK)
		rc = sqlite_tokens_carry(&r->tokens, copy);
	return rc == SQLITE_OK ? sqlite_snapshot_summary(copy, r->summary) : sqlite_snapshot_fail(copy, rc);
}

static int restore_note_old(struct sqlite_snapshot *old, void *ctx)
{
	struct restore *r = ctx;

	r->old = old->meta;
	r->old_epoch = old->epoch;
	sqlite_tokens_note_old(&r->tokens, old);
	return DTSS_OK;
}

/* ---- the old files ---- */

/* The trace and the outbox ledger describe the history of the old store, so they go with it. */
static const char *const restore_parts[] = { "",
					     "-wal",
					     "-journal",
					     "-shm",
					     ".trace",
					     ".outboxes.db",
					     ".outboxes.db-wal",
					     ".outboxes.db-shm",
					     ".outboxes.db-journal" };
#define RESTORE_PARTS (sizeof restore_parts / sizeof restore_parts[0])
#define RESTORE_LINKED 2 /* This many parts stay in place until the new file has its name. */

static int restore_part_exists(const char *path, const char *kept, size_t part)
{
	char suffix[64];

	(void)snprintf(suffix, sizeof suffix, "%s%s", kept, restore_parts[part]);
	return sqlite_beside_size(path, suffix) >= 0;
}

static int restore_any_exists(const char *path, const char *kept)
{
	size_t part = 0;

	while (part < RESTORE_PARTS && !restore_part_exists(path, kept, part))
		part++;
	return part < RESTORE_PARTS;
}

static int restore_choose_name(const char *path, char *ret_kept, size_t cap)
{
	time_t now = time(NULL);
	struct tm utc;
	size_t len = gmtime_r(&now, &utc) != NULL ? strftime(ret_kept, cap, ".replaced-%Y%m%dT%H%M%SZ", &utc) : 0;
	int number;

	for (number = 2; len > 0 && number < RESTORE_NAMES_MAX; number++) {
		if (!restore_any_exists(path, ret_kept))
			return 0;
		(void)snprintf(ret_kept + len, cap - len, ".%d", number);
	}
	errno = EEXIST;
	return -1;
}

/* Safe to overwrite: restore_choose_name() has found all of these names unused, and the store's lock is held. */
static int restore_keep(const char *path, const char *kept)
{
	char from[SQLITE_NAME_MAX], to[SQLITE_NAME_MAX];
	size_t part;

	for (part = 0; part < RESTORE_PARTS; part++) {
		if (snprintf(from, sizeof from, "%s%s", path, restore_parts[part]) < 0 ||
		    snprintf(to, sizeof to, "%s%s%s", path, kept, restore_parts[part]) < 0)
			return -1;
		if ((part >= RESTORE_LINKED || link(from, to) < 0) && rename(from, to) < 0 && errno != ENOENT)
			return -1;
	}
	return sqlite_file_sync_directory(path);
}

/* Removes the WAL of a store durably, if there is one. Returns 0, or -1 with errno set. */
static int restore_remove_wal(const char *path)
{
	char wal[SQLITE_NAME_MAX];

	if (snprintf(wal, sizeof wal, "%s-wal", path) < 0)
		return -1;
	if (unlink(wal) < 0 && errno != ENOENT)
		return -1;
	return sqlite_file_sync_directory(path);
}

/*
 * After a crash at any point, the path names either the whole old store or the new one. The old WAL is removed last: the new
 * file is not in WAL mode yet, by which sqlite_file_settle() recognizes a WAL that does not belong to it. The outbox
 * ledger is replaced first, because one that is older than its store loses no task.
 *
 * Safe to overwrite: the lock proves that no scheduler uses the store, and restore_keep() has made its files durable under
 * another name, including the WAL that is deleted here.
 */
static int restore_place(const struct sqlite_message *store, struct restore *r)
{
	char *kept = r->summary->kept;

	if (restore_any_exists(store->path, "") &&
	    (restore_choose_name(store->path, kept, sizeof r->summary->kept) < 0 ||
	     restore_keep(store->path, kept) < 0))
		return sqlite_file_say(store, "cannot keep the existing store");
	if (!restore_part_exists(store->path, kept, 0) || kept[0] == '\0')
		kept[0] = '\0';
	if (sqlite_outbox_place(store->path, &r->outboxes) < 0 || rename(r->copy.path, store->path) < 0 ||
	    sqlite_file_sync_directory(store->path) < 0 || restore_remove_wal(store->path) < 0)
		return sqlite_file_say(store, "cannot replace the store");
	return DTSS_OK;
}

/* ---- the whole operation ---- */

/* A damaged store may look like any other file, but it has a lock file. */
static int restore_check_target(const struct sqlite_message *store, int has_lock)
{
	struct stat st;
	int error;

	if (stat(store->path, &st) < 0)
		return errno == ENOENT ? DTSS_OK : sqlite_file_say(store, "cannot open the store");
	if (has_lock && S_ISREG(st.st_mode))
		return DTSS_OK;
	error = sqlite_file_check(store);
	return error == DTSS_E_NOT_OURS ? error : DTSS_OK;
}

/* With the first byte of the lock file locked, a dtssd that a client starts meanwhile waits instead of failing. */
static int restore_lock(struct sqlite_store *s, const struct sqlite_message *store)
{
	int error = sqlite_lock(s, store, 0);

	if (error == DTSS_OK)
		error = restore_check_target(store, s->lock_fd >= 0);
	if (error == DTSS_OK && s->lock_fd < 0)
		error = sqlite_lock(s, store, 1);
#ifdef F_OFD_SETLK
	if (error == DTSS_OK) {
		struct flock byte = { .l_type = F_WRLCK, .l_whence = SEEK_SET, .l_len = 1 };

		(void)fcntl(s->lock_fd, F_OFD_SETLK, &byte);
	}
#endif
	return error;
}

static int restore_locked(const struct sqlite_message *store, const struct sqlite_message *backup, int lock_fd,
			  struct restore *r)
{
	struct sqlite_message quiet = { NULL, 0, store->path };
	int fd, error = sqlite_copy_make(backup, &r->copy);
	struct stat st;

	if (error < 0)
		return error;
	if (r->copy.newest_ns == 0 && stat(backup->path, &st) == 0) /* It has no tasks. */
		r->copy.newest_ns = (int64_t)st.st_mtime * 1000000000;
	if (strcmp(store->path, backup->path) != 0) /* A backup that was moved into place has replaced the old store. */
		(void)sqlite_snapshot_read(&quiet, restore_note_old, r); /* It may be missing or damaged. */
	if (store->text != NULL && store->cap > 0)
		store->text[0] = '\0'; /* On success, it holds a warning or nothing. */
	fd = open(r->copy.path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
	if (fd < 0)
		return sqlite_file_say(store, "cannot create the store");
	error = sqlite_snapshot_change(store, r->copy.path, restore_renew, r);
	sqlite_beside_give(fd, store->path, 1);
	sqlite_beside_give(lock_fd, store->path, 1);
	(void)close(fd);
	return error < 0 ? error : restore_place(store, r);
}

/* Safe to delete: these are the temporary names that this restore got from mkostemp(). */
static void restore_clean_up(const struct restore *r, int error)
{
	const char *const temporary[] = { r->copy.path, r->outboxes.list, r->outboxes.ledger };
	size_t i;

	for (i = 0; error < 0 && i < sizeof temporary / sizeof temporary[0]; i++)
		if (temporary[i][0] != '\0')
			(void)unlink(temporary[i]);
	if (r->outboxes.ledger_fd >= 0)
		(void)close(r->outboxes.ledger_fd);
}

int dtss_sqlite_restore(const char *path, const char *backup, struct dtss_sqlite_summary *ret_summary, char *message,
			size_t message_cap)
{
	char real_backup[SQLITE_FILE_PATH_MAX];
	struct sqlite_message store = { message, message_cap, path }, source = { message, message_cap, backup };
	struct restore r = { .copy.target = &store, .outboxes.ledger_fd = -1, .summary = ret_summary };
	struct sqlite_store *s = calloc(1, sizeof *s);
	int error;

	if (s == NULL)
		return sqlite_say(&store, DTSS_E_NOMEM, "cannot restore the store: out of memory");
	s->lock_fd = -1;
	error = sqlite_file_resolve(&source, backup, real_backup);
	if (error == DTSS_OK)
		error = sqlite_file_resolve(&store, path, s->path);
	source.path = real_backup;
	store.path = s->path;
	if (error == DTSS_OK)
		error = restore_lock(s, &store);
	if (error == DTSS_OK)
		error = restore_locked(&store, &source, s->lock_fd, &r);
	if (error == DTSS_OK)
		sqlite_tokens_warn(&r.tokens, ret_summary->kept[0] != '\0', &store);
	sqlite_tokens_close(&r.tokens);
	restore_clean_up(&r, error);
	sqlite_unlock(s);
	free(s);
	return error;
}
