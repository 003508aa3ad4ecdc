/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "store/sqlite/sqlite.h"

/*
 * A store of an older format is copied into a new file, which then takes its name. So the old one is never changed: it
 * keeps another name for whoever goes back, and whatever ends the copying leaves it whole and in its place.
 *
 *      PATH ── copy ──► PATH.new      then link PATH as PATH.format-2, then rename PATH.new to PATH
 */
#define SQLITE_OLDEST_FORMAT 2 /* of the first release */

/* The history's columns are made row by row, from what was copied before. */
#define SQLITE_UPGRADE_COPY                                                                                            \
	"BEGIN;"                                                                                                       \
	"INSERT OR REPLACE INTO main.meta SELECT key, value FROM old.meta WHERE key <> 'backup';"                      \
	"INSERT INTO main.meta VALUES('kept', 1);"                                                                     \
	"INSERT INTO main.task SELECT id, data, first FROM old.task;"                                                  \
	"INSERT INTO main.spec SELECT id, data FROM old.spec;"                                                         \
	"INSERT INTO main.attempt SELECT id, n, data FROM old.attempt;"                                                \
	"INSERT INTO main.named SELECT 5, key, data FROM old.key;"                                                     \
	"INSERT INTO main.named SELECT 6, name, data FROM old.worker;"                                                 \
	"INSERT INTO main.log SELECT fence, stream, offset, data FROM old.log;"

static int sqlite_format(sqlite3 *db, int *ret_format)
{
	sqlite3_stmt *st;
	int rc = sqlite3_prepare_v2(db, "PRAGMA user_version", -1, &st, NULL);

	if (rc != SQLITE_OK)
		return rc;
	if (sqlite3_step(st) == SQLITE_ROW)
		*ret_format = sqlite3_column_int(st, 0);
	return sqlite3_finalize(st);
}

/* Format 4 is format 5 without packed records. Its readers would take those for damage, and so must refuse the file. */
int sqlite_format_raise(sqlite3 *db, int *ret_format)
{
	int rc = sqlite_format(db, ret_format);

	if (rc != SQLITE_OK || *ret_format != 4)
		return rc;
	*ret_format = 5;
	return sqlite3_exec(db, "PRAGMA user_version=5", NULL, NULL, NULL);
}

static int sqlite_upgrade_say(const struct sqlite_message *message, sqlite3 *db, int rc)
{
	const int is_copying = db != NULL && sqlite3_db_filename(db, "old") != NULL;
	char text[SQLITE_TEXT_MAX];
	int error = is_copying ? sqlite_diagnose(db, "old", SQLITE_OLDEST_FORMAT, rc, text) :
				 sqlite_diagnose(db, "main", 0, rc, text);

	return sqlite_say(message, error, "cannot upgrade the store: %s", text);
}

/* Puts what stands in its WAL into the old file, so that this is all of it. Returns its format. */
static int sqlite_upgrade_settle(const struct sqlite_message *message)
{
	sqlite3 *db = NULL;
	int error, format = 0;
	int rc = sqlite3_open_v2(message->path, &db, SQLITE_OPEN_READWRITE | SQLITE_OPEN_NOMUTEX, NULL);

	if (rc == SQLITE_OK)
		rc = sqlite3_busy_timeout(db, SQLITE_PATIENCE_MS);
	if (rc == SQLITE_OK)
		rc = sqlite_format(db, &format);
	if (rc == SQLITE_OK && format == SQLITE_OLDEST_FORMAT)
		rc = sqlite3_exec(db, "PRAGMA synchronous=FULL; PRAGMA fullfsync=ON; PRAGMA journal_mode=DELETE", NULL,
				  NULL, NULL);
	else if (db != NULL)
		(void)sqlite3_db_config(db, SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1, NULL);
	error = rc == SQLITE_OK ? format : sqlite_upgrade_say(message, db, rc);
	rc = sqlite3_close(db);
	DTSS_ASSERT(rc == SQLITE_OK);
	return error;
}

/* ---- copying ---- */

static int sqlite_upgrade_attach(struct sqlite_store *s, const char *old)
{
	sqlite3_stmt *st;
	int rc = sqlite3_prepare_v2(s->writer, "ATTACH ?1 AS old", -1, &st, NULL);

	if (rc == SQLITE_OK)
		rc = sqlite3_bind_text(st, 1, old, -1, SQLITE_STATIC);
	if (rc != SQLITE_OK)
		return rc;
	(void)sqlite3_step(st);
	return sqlite3_finalize(st); /* says what the step said */
}

static int sqlite_upgrade_history(struct sqlite_store *s)
{
	struct dtss_record task = { .kind = DTSS_RECORD_TASK }, first = { .kind = DTSS_RECORD_ATTEMPT };
	sqlite3_stmt *st;
	int rc = sqlite3_prepare_v2(s->writer, "SELECT id, data, first FROM old.history ORDER BY id", -1, &st, NULL);

	if (rc != SQLITE_OK)
		return rc;
	while ((rc = sqlite3_step(st)) == SQLITE_ROW) {
		task.id = (uint64_t)sqlite3_column_int64(st, 0);
		task.data = sqlite3_column_blob(st, 1);
		task.len = (size_t)sqlite3_column_bytes(st, 1);
		first.data = sqlite3_column_blob(st, 2);
		first.len = (size_t)sqlite3_column_bytes(st, 2);
		rc = sqlite_history_put(s, &task, first.data != NULL ? &first : NULL);
		if (rc == SQLITE_OK)
			rc = sqlite_rows_write(s, SQLITE_LIST_HISTORY); /* The next step takes its bytes away. */
		if (rc != SQLITE_OK)
			break;
	}
	sqlite_history_end(s);
	(void)sqlite3_finalize(st); /* says the same again */
	return rc == SQLITE_DONE ? SQLITE_OK : rc;
}

/* Nobody misses the new file until it has its name, so nothing is synced before the end. */
static int sqlite_upgrade_fill(struct sqlite_store *s, const char *old, sqlite3 **ret_db)
{
	int rc = sqlite3_open_v2(s->path, &s->writer, SQLITE_OPEN_READWRITE | SQLITE_OPEN_NOMUTEX, NULL);

	*ret_db = s->writer;
	if (rc == SQLITE_OK)
		rc = sqlite3_exec(s->writer, "PRAGMA journal_mode=OFF; PRAGMA synchronous=OFF;" SQLITE_CACHE, NULL,
				  NULL, NULL);
	if (rc == SQLITE_OK)
		rc = sqlite3_open_v2(s->path, &s->reader, SQLITE_OPEN_READONLY | SQLITE_OPEN_NOMUTEX, NULL);
	if (rc == SQLITE_OK)
		rc = sqlite_prepare(s, ret_db);
	if (rc == SQLITE_OK)
		rc = sqlite_upgrade_attach(s, old);
	if (rc == SQLITE_OK)
		rc = sqlite3_exec(s->writer, SQLITE_UPGRADE_COPY, NULL, NULL, NULL);
	s->logged = UINT64_MAX; /* any may have output */
	if (rc == SQLITE_OK)
		rc = sqlite_upgrade_history(s);
	if (rc == SQLITE_OK)
		rc = sqlite_index_write(s);
	if (rc == SQLITE_OK)
		rc = sqlite_tally_write(s);
	return rc == SQLITE_OK ? sqlite3_exec(s->writer, "COMMIT", NULL, NULL, NULL) : rc;
}

static int sqlite_upgrade_copy(const struct sqlite_message *message, const char *path)
{
	struct sqlite_store *s = calloc(1, sizeof *s);
	sqlite3 *db = NULL;
	int rc, error = DTSS_OK;

	if (s != NULL) {
		s->known = calloc(SQLITE_KNOWN_MAX, sizeof s->known[0]);
		s->index = sqlite_index_new();
	}
	if (s == NULL || s->known == NULL || s->index == NULL) {
		if (s != NULL) {
			free(s->known);
			free(s->index);
		}
		free(s);
		return sqlite_say(message, DTSS_E_NOMEM, "cannot upgrade the store: out of memory");
	}
	memcpy(s->path, path, strlen(path) + 1);
	rc = sqlite_upgrade_fill(s, message->path, &db);
	if (rc != SQLITE_OK)
		error = sqlite_upgrade_say(message, db, rc);
	sqlite_disconnect(s);
	free(s->known);
	free(s->index);
	free(s);
	return error;
}

/* ---- names ---- */

/* The new file belongs to whom the old one does. */
static int sqlite_upgrade_own(const char *old, const char *path)
{
	struct stat st, own;
	int result, fd = open(path, O_RDWR | O_CLOEXEC);

	if (fd < 0)
		return -1;
	result = stat(old, &st);
	if (result == 0)
		result = fstat(fd, &own);
	if (result == 0 && (own.st_uid != st.st_uid || own.st_gid != st.st_gid))
		result = fchown(fd, st.st_uid, st.st_gid);
	if (result == 0)
		result = fchmod(fd, st.st_mode & 0777);
	if (result == 0)
		result = sqlite_file_sync(fd);
	return close(fd) < 0 ? -1 : result;
}

/* The older name must be on the disk before the newer file takes the place. */
static int sqlite_upgrade_keep(const char *old)
{
	char kept[SQLITE_FILE_PATH_MAX + 16];
	struct stat own, st;

	if (snprintf(kept, sizeof kept, "%s.format-%d", old, SQLITE_OLDEST_FORMAT) < 0)
		return -1;
	if (stat(old, &own) == 0 && lstat(kept, &st) == 0 && st.st_dev == own.st_dev && st.st_ino == own.st_ino)
		return sqlite_file_sync_directory(old); /* An interrupted upgrade has made this link. */
	return sqlite_beside_vacate(kept) < 0 || link(old, kept) < 0 ? -1 : sqlite_file_sync_directory(old);
}

int sqlite_upgrade(const struct sqlite_message *message)
{
	char path[SQLITE_FILE_PATH_MAX + 8];
	int error, format = sqlite_file_format(message);

	if (format != SQLITE_OLDEST_FORMAT)
		return format < 0 ? format : DTSS_OK; /* sqlite_connect() looks again */
	format = sqlite_upgrade_settle(message);
	if (format != SQLITE_OLDEST_FORMAT)
		return format < 0 ? format : DTSS_OK;
	error = sqlite_file_new(message, 0, path);
	if (error < 0)
		return error;
	error = sqlite_upgrade_copy(message, path);
	if (error == DTSS_OK && (sqlite_upgrade_own(message->path, path) < 0 || sqlite_upgrade_keep(message->path) < 0))
		error = sqlite_file_say(message, "cannot back up the store before upgrading it");
	if (error == DTSS_OK)
		return sqlite_file_place(message, path);
	(void)unlink(path); /* Safe to delete: it is this call's copy, and the original is in its place. */
	return error;
}
