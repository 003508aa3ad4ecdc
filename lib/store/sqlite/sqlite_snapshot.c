/* SPDX-License-Identifier: MIT */
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>
#include "store/sqlite/sqlite_snapshot.h"

int sqlite_snapshot_fail(const struct sqlite_snapshot *s, int rc)
{
	char text[SQLITE_TEXT_MAX];
	int error = sqlite_diagnose(s->db, "main", s->format, rc, text);

	return sqlite_say(s->message, error,
			  error == DTSS_E_CORRUPT ? "the store is corrupt: %s" : "cannot access the file: %s", text);
}

int sqlite_snapshot_number(const struct sqlite_snapshot *s, const char *sql, uint64_t *ret_number)
{
	sqlite3_stmt *st;
	int rc = sqlite3_prepare_v2(s->db, sql, -1, &st, NULL);

	*ret_number = 0;
	if (rc == SQLITE_OK) {
		if (sqlite3_step(st) == SQLITE_ROW)
			*ret_number = (uint64_t)sqlite3_column_int64(st, 0);
		rc = sqlite3_finalize(st);
	}
	return rc == SQLITE_OK ? DTSS_OK : sqlite_snapshot_fail(s, rc);
}

int sqlite_snapshot_summary(const struct sqlite_snapshot *s, struct dtss_sqlite_summary *ret_summary)
{
	int error;

	memset(ret_summary, 0, sizeof *ret_summary);
	ret_summary->next_task = s->meta.next_task > 0 ? s->meta.next_task : 1;
	ret_summary->fence = s->meta.fence;
	error = sqlite_snapshot_number(s, "SELECT count(*) FROM task", &ret_summary->unfinished);
	return error < 0 ? error : sqlite_snapshot_number(s, "SELECT count(*) FROM history", &ret_summary->finished);
}

static int snapshot_meta_decode(struct sqlite_snapshot *s, sqlite3_stmt *st)
{
	const void *data = sqlite3_column_blob(st, 0);
	struct dtss_record_body *body;
	int error = data == NULL ?
			    DTSS_E_CORRUPT :
			    dtss_record_decode(data, (size_t)sqlite3_column_bytes(st, 0), dtss_mem_libc(), &body);

	if (error == DTSS_OK) {
		if (body->kind == DTSS_RECORD_META)
			s->meta = body->u.meta;
		else
			error = DTSS_E_CORRUPT;
		dtss_record_free(body, dtss_mem_libc());
	}
	return error < 0 ? sqlite_say(s->message, error, "cannot read the store's counters: %s", dtss_strerror(error)) :
			   DTSS_OK;
}

/* Begins the transaction in which everything else is read. */
static int snapshot_start_reading(struct sqlite_snapshot *s)
{
	sqlite3_stmt *st;
	uint64_t format;
	int error, rc = sqlite3_busy_timeout(s->db, SQLITE_PATIENCE_MS);

	if (rc == SQLITE_OK)
		rc = sqlite3_exec(s->db, "PRAGMA cell_size_check=ON; PRAGMA trusted_schema=OFF; BEGIN", NULL, NULL,
				  NULL);
	error = rc == SQLITE_OK ? sqlite_snapshot_number(s, "PRAGMA user_version", &format) :
				  sqlite_snapshot_fail(s, rc);
	if (rc != SQLITE_OK || error < 0)
		return error;
	if (format > SQLITE_FILE_VERSION_MARKED)
		return sqlite_say(s->message, DTSS_E_VERSION,
				  "the store has format %llu, but this version supports formats up to %d",
				  (unsigned long long)format, SQLITE_FILE_VERSION_MARKED);
	s->format = format == SQLITE_FILE_VERSION_MARKED ? SQLITE_FILE_VERSION : (int)format;
	error = sqlite_snapshot_number(s, "SELECT value FROM meta WHERE key = 'epoch'", &s->epoch);
	if (error < 0)
		return error;
	rc = sqlite3_prepare_v2(s->db, "SELECT value FROM meta WHERE key = 'record'", -1, &st, NULL);
	if (rc == SQLITE_OK && sqlite3_step(st) == SQLITE_ROW)
		error = snapshot_meta_decode(s, st);
	if (rc == SQLITE_OK)
		rc = sqlite3_finalize(st);
	return rc == SQLITE_OK ? error : sqlite_snapshot_fail(s, rc);
}

void sqlite_snapshot_uri(const char *path, const char *query, char ret_uri[SQLITE_URI_MAX])
{
	size_t len = (size_t)sprintf(ret_uri, "file:");

	for (; *path != '\0'; path++)
		len += (size_t)sprintf(ret_uri + len, strchr("%?#", *path) != NULL ? "%%%02x" : "%c", *path);
	memcpy(ret_uri + len, query, strlen(query) + 1);
}

static int snapshot_open(struct sqlite_snapshot *s, const char *query)
{
	char uri[SQLITE_URI_MAX];
	int rc;

	sqlite_snapshot_uri(s->message->path, query, uri);
	rc = sqlite3_open_v2(uri, &s->db, SQLITE_OPEN_READONLY | SQLITE_OPEN_URI | SQLITE_OPEN_NOMUTEX, NULL);
	if (rc == SQLITE_OK)
		return DTSS_OK;
	if (s->db == NULL || sqlite3_system_errno(s->db) == 0)
		return sqlite_snapshot_fail(s, rc);
	return sqlite_say(s->message, DTSS_E_IO, "cannot open the store: %s", strerror(sqlite3_system_errno(s->db)));
}

/* Returns 1 if the file's WAL has to be read too. The header is read through SQLite to keep this process's locks. */
static int snapshot_header(const struct sqlite_snapshot *s, const struct stat *st)
{
	unsigned char header[SQLITE_FILE_HEADER];
	sqlite3_file *file = NULL;
	int error, rc = sqlite3_file_control(s->db, "main", SQLITE_FCNTL_FILE_POINTER, &file);

	if (rc == SQLITE_OK)
		rc = file->pMethods->xRead(file, header, sizeof header, 0);
	if (rc != SQLITE_OK && rc != SQLITE_IOERR_SHORT_READ)
		return sqlite_snapshot_fail(s, rc);
	error = sqlite_file_check_header(s->message, header, st->st_size);
	return error < 0 ? error : sqlite_file_uses_wal(header) && sqlite_beside_size(s->message->path, "-wal") >= 0;
}

static int snapshot_has_changed(const char *path, const struct stat *before)
{
	struct stat now;

	return stat(path, &now) < 0 || now.st_size != before->st_size || now.st_mtim.tv_sec != before->st_mtim.tv_sec ||
	       now.st_mtim.tv_nsec != before->st_mtim.tv_nsec;
}

static int snapshot_read_shared(const struct sqlite_message *message, int (*use)(struct sqlite_snapshot *, void *),
				void *ctx)
{
	struct sqlite_snapshot s = { .message = message };
	int error = snapshot_open(&s, "");

	if (error == DTSS_OK)
		error = snapshot_start_reading(&s);
	if (error == DTSS_OK)
		error = use(&s, ctx);
	(void)sqlite3_close(s.db);
	return error;
}

/*
 * A file without a WAL is read as immutable: that works on read-only media and creates no files next to it. If a scheduler
 * starts and changes the file meanwhile, it is read again under SQLite's locks.
 */
int sqlite_snapshot_read(const struct sqlite_message *message, int (*use)(struct sqlite_snapshot *from, void *ctx),
			 void *ctx)
{
	struct sqlite_snapshot s = { .message = message };
	struct stat before;
	int result;

	if (stat(message->path, &before) < 0)
		return sqlite_file_say(message, "cannot open the store");
	if (!S_ISREG(before.st_mode))
		return sqlite_say(message, DTSS_E_NOT_OURS, "not a store: the path is not a regular file");
	result = snapshot_open(&s, "?immutable=1");
	if (result == DTSS_OK)
		result = snapshot_header(&s, &before);
	if (result == DTSS_OK)
		result = snapshot_start_reading(&s);
	if (result == DTSS_OK)
		result = use(&s, ctx);
	(void)sqlite3_close(s.db);
	if (result == 1 || snapshot_has_changed(message->path, &before))
		return snapshot_read_shared(message, use, ctx);
	return result;
}

static int snapshot_sync(const struct sqlite_message *message, const char *path)
{
	int fd = open(path, O_RDWR | O_CLOEXEC | O_NOFOLLOW);
	int error = fd >= 0 && sqlite_file_sync(fd) == 0 ? DTSS_OK : sqlite_file_say(message, "cannot write the file");

	if (fd >= 0)
		(void)close(fd);
	return error;
}

int sqlite_snapshot_change(const struct sqlite_message *message, const char *path,
			   int (*change)(struct sqlite_snapshot *copy, void *ctx), void *ctx)
{
	struct sqlite_snapshot s = { .message = message };
	int error,
		rc = sqlite3_open_v2(path, &s.db, SQLITE_OPEN_READWRITE | SQLITE_OPEN_URI | SQLITE_OPEN_NOMUTEX, NULL);

	if (rc == SQLITE_OK)
		rc = sqlite3_exec(s.db, "PRAGMA main.journal_mode=OFF; PRAGMA main.synchronous=OFF", NULL, NULL, NULL);
	error = rc == SQLITE_OK ? snapshot_start_reading(&s) : sqlite_snapshot_fail(&s, rc);
	if (error == DTSS_OK)
		error = change(&s, ctx);
	if (error == DTSS_OK) {
		rc = sqlite3_exec(s.db, "COMMIT", NULL, NULL, NULL);
		error = rc == SQLITE_OK ? DTSS_OK : sqlite_snapshot_fail(&s, rc);
	}
	(void)sqlite3_close(s.db);
	return error < 0 ? error : snapshot_sync(message, path);
}
