/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "store/sqlite/sqlite.h"
#include "store/sqlite/sqlite_settings.h"

#define SQLITE_STORE_PRAGMAS                                                                                           \
	"PRAGMA synchronous=FULL;"            /* every commit is an fsync of the WAL */                                \
	"PRAGMA fullfsync=ON;"                /* on macOS, that must flush the drive's cache too */                    \
	"PRAGMA journal_size_limit=67108864;" /* a WAL that one huge batch made long is cut again */                   \
	"PRAGMA secure_delete=OFF;"           /* on in some builds: overwrites what is deleted, for nothing here */    \
	"PRAGMA cell_size_check=ON;"          /* damage is found when a page is read */                                \
	"PRAGMA trusted_schema=OFF;"

static const struct {
	const char *text;
	char connection; /* 'W' or 'R' */
} sqlite_statements[STATEMENTS] = {
#define SQLITE_STATEMENT_TEXT(name, connection, text) { text, #connection[0] },
	SQLITE_STORE_STATEMENTS(SQLITE_STATEMENT_TEXT)
#undef SQLITE_STATEMENT_TEXT
};

/* ---- errors ---- */

/* Why a write failed: of the WAL, else of the file. A quota or a size limit is a full disk too, which SQLite does not know. */
static int sqlite_write_errno(sqlite3 *db)
{
	sqlite3_file *wal = NULL;
	int err = 0;

	if (sqlite3_file_control(db, "main", SQLITE_FCNTL_JOURNAL_POINTER, &wal) == SQLITE_OK && wal != NULL &&
	    wal->pMethods != NULL && wal->pMethods->xFileControl(wal, SQLITE_FCNTL_LAST_ERRNO, &err) == SQLITE_OK &&
	    err != 0)
		return err;
	return sqlite3_file_control(db, "main", SQLITE_FCNTL_LAST_ERRNO, &err) == SQLITE_OK ? err : 0;
}

int sqlite_error(sqlite3 *db, int rc)
{
	int extended = db != NULL ? sqlite3_extended_errcode(db) : rc;

	switch (rc & 0xff) {
	case SQLITE_OK:
		return DTSS_OK;
	case SQLITE_FULL:
		return DTSS_E_NOSPC;
	case SQLITE_NOMEM:
		return DTSS_E_NOMEM;
	case SQLITE_CORRUPT:
	case SQLITE_NOTADB:
		return DTSS_E_CORRUPT;
	case SQLITE_BUSY:
	case SQLITE_LOCKED:
		return DTSS_E_BUSY;
	}
	if (extended == SQLITE_IOERR_NOMEM)
		return DTSS_E_NOMEM;
	if (extended == SQLITE_IOERR_SHMSIZE) /* the WAL's index could not grow: it is in no memory, but in a file */
		return DTSS_E_NOSPC;
	if ((rc & 0xff) == SQLITE_CANTOPEN && db != NULL) /* a file beside the store could not be made */
		return sqlite_file_error(sqlite3_system_errno(db));
	/* not SQLITE_IOERR_FSYNC, whatever errno says: then nobody knows what is on the disk */
	return extended == SQLITE_IOERR_WRITE ? sqlite_file_error(sqlite_write_errno(db)) : DTSS_E_IO;
}

int sqlite_fail(struct sqlite_store *s, sqlite3 *db, int rc)
{
	int error = sqlite_error(db, rc);

	DTSS_ASSERT(error < 0);
	if (error == DTSS_E_NOSPC || (error == DTSS_E_NOMEM && db == s->reader))
		return error;
	if (error == DTSS_E_NOMEM || error == DTSS_E_BUSY) {
		s->reopen = 1;
		return DTSS_E_UNKNOWN;
	}
	s->failed = error;
	return error;
}

/* ---- statements ---- */

int sqlite_run(struct sqlite_store *s, int statement)
{
	sqlite3_stmt *st = s->statements[statement];
	int rc = sqlite3_step(st);

	DTSS_ASSERT(rc != SQLITE_ROW);
	if (rc == SQLITE_DONE)
		return sqlite3_reset(st);
	(void)sqlite3_reset(st); /* says the same again */
	return rc;
}

/* SQLITE_DONE when there is no such key. */
int sqlite_number_get(struct sqlite_store *s, const char *key, uint64_t *ret_value)
{
	sqlite3_stmt *st = s->statements[STATEMENT_NUMBER_GET];
	int rc = sqlite3_bind_text(st, 1, key, -1, SQLITE_STATIC);

	if (rc != SQLITE_OK)
		return rc;
	rc = sqlite3_step(st);
	if (rc == SQLITE_ROW) {
		rc = sqlite3_column_type(st, 0) == SQLITE_INTEGER ? SQLITE_OK : SQLITE_CORRUPT;
		*ret_value = (uint64_t)sqlite3_column_int64(st, 0);
	}
	(void)sqlite3_reset(st); /* says the same again */
	return rc;
}

int sqlite_run_with(struct sqlite_store *s, int statement, uint64_t number)
{
	int rc = sqlite3_bind_int64(s->statements[statement], 1, (sqlite3_int64)number);

	return rc == SQLITE_OK ? sqlite_run(s, statement) : rc;
}

int sqlite_ask(struct sqlite_store *s, int statement, uint64_t key)
{
	int rc = sqlite3_bind_int64(s->statements[statement], 1, (sqlite3_int64)key);

	return rc == SQLITE_OK ? sqlite3_step(s->statements[statement]) : rc;
}

int sqlite_number_put(struct sqlite_store *s, const char *key, uint64_t value)
{
	sqlite3_stmt *st = s->statements[STATEMENT_NUMBER_PUT];
	int rc = sqlite3_bind_text(st, 1, key, -1, SQLITE_STATIC);

	if (rc == SQLITE_OK)
		rc = sqlite3_bind_int64(st, 2, (sqlite3_int64)value);
	return rc == SQLITE_OK ? sqlite_run(s, STATEMENT_NUMBER_PUT) : rc;
}

int sqlite_identity_put(struct sqlite_store *s, const uint8_t identity[DTSS_IDENTITY_LEN])
{
	sqlite3_stmt *st = s->statements[STATEMENT_NUMBER_PUT];
	int rc = sqlite3_bind_text(st, 1, "identity", -1, SQLITE_STATIC);

	memmove(s->identity, identity, sizeof s->identity);
	if (rc == SQLITE_OK)
		rc = sqlite3_bind_blob(st, 2, s->identity, sizeof s->identity, SQLITE_STATIC);
	return rc == SQLITE_OK ? sqlite_run(s, STATEMENT_NUMBER_PUT) : rc;
}

/* A new store has none, nor has one whose owner took it away after a restore. */
static int sqlite_identity_load(struct sqlite_store *s)
{
	sqlite3_stmt *st = s->statements[STATEMENT_NUMBER_GET];
	int rc = sqlite3_bind_text(st, 1, "identity", -1, SQLITE_STATIC);

	if (rc != SQLITE_OK)
		return rc;
	rc = sqlite3_step(st);
	if (rc == SQLITE_ROW) {
		const void *blob = sqlite3_column_blob(st, 0);
		int len = sqlite3_column_bytes(st, 0);

		rc = blob != NULL && len == DTSS_IDENTITY_LEN ? SQLITE_OK : SQLITE_CORRUPT;
		if (rc == SQLITE_OK)
			memcpy(s->identity, blob, DTSS_IDENTITY_LEN);
	}
	(void)sqlite3_reset(st); /* says the same again */
	if (rc != SQLITE_DONE)
		return rc;
	sqlite3_randomness(sizeof s->identity, s->identity);
	return sqlite_identity_put(s, s->identity);
}

/* ---- connections ---- */

static int sqlite_wal_length(void *store, sqlite3 *db, const char *schema, int pages)
{
	(void)db;
	(void)schema;
	((struct sqlite_store *)store)->wal_pages = pages;
	return SQLITE_OK;
}

static int sqlite_use_wal(sqlite3 *db)
{
	sqlite3_stmt *st;
	int end, rc = sqlite3_prepare_v2(db, "PRAGMA journal_mode=WAL", -1, &st, NULL);

	if (rc != SQLITE_OK)
		return rc;
	rc = sqlite3_step(st);
	if (rc == SQLITE_ROW) {
		const unsigned char *mode = sqlite3_column_text(st, 0);

		rc = mode != NULL && strcmp((const char *)mode, "wal") == 0 ? SQLITE_OK : SQLITE_CANTOPEN;
	}
	end = sqlite3_finalize(st); /* it is written into the file only now */
	return rc == SQLITE_OK ? end : rc;
}

/* This does not change the file yet. */
int sqlite_open_writer(struct sqlite_store *s)
{
	int rc = sqlite_vfs_register(&s->vfs);

	if (rc == SQLITE_OK)
		rc = sqlite3_open_v2(s->path, &s->writer, SQLITE_OPEN_READWRITE | SQLITE_OPEN_NOMUTEX, s->vfs.name);
	if (rc == SQLITE_OK)
		rc = sqlite3_extended_result_codes(s->writer, 1);
	if (rc == SQLITE_OK)
		rc = sqlite3_busy_timeout(s->writer, s->patience_ms);
	return rc;
}

static int sqlite_configure_writer(struct sqlite_store *s)
{
	int rc = sqlite_use_wal(s->writer);

	if (rc == SQLITE_OK)
		rc = sqlite3_exec(s->writer, SQLITE_STORE_PRAGMAS SQLITE_CACHE, NULL, NULL, NULL);
	if (rc == SQLITE_OK)
		(void)sqlite3_wal_hook(s->writer, sqlite_wal_length, s); /* in place of its own checkpoints */
	return rc;
}

static int sqlite_open_reader(struct sqlite_store *s)
{
	int rc = sqlite3_open_v2(s->path, &s->reader, SQLITE_OPEN_READONLY | SQLITE_OPEN_NOMUTEX, NULL);

	if (rc == SQLITE_OK)
		rc = sqlite3_extended_result_codes(s->reader, 1);
	if (rc == SQLITE_OK)
		rc = sqlite3_busy_timeout(s->reader, s->patience_ms);
	if (rc == SQLITE_OK)
		rc = sqlite3_exec(s->reader, SQLITE_STORE_PRAGMAS SQLITE_CACHE_LISTS, NULL, NULL, NULL);
	return rc;
}

int sqlite_prepare(struct sqlite_store *s, sqlite3 **ret_db)
{
	int i, rc = sqlite_rows_open(s);

	if (rc == SQLITE_OK)
		rc = sqlite_unpacked_register(s->writer);
	if (rc == SQLITE_OK)
		rc = sqlite_unpacked_register(s->reader);
	for (i = 0; i < STATEMENTS && rc == SQLITE_OK; i++) {
		*ret_db = sqlite_statements[i].connection == 'W' ? s->writer : s->reader;
		rc = sqlite3_prepare_v3(*ret_db, sqlite_statements[i].text, -1, SQLITE_PREPARE_PERSISTENT,
					&s->statements[i], NULL);
	}
	return rc;
}

static int sqlite_logged_load(struct sqlite_store *s)
{
	sqlite3_stmt *st = s->statements[STATEMENT_LOG_LAST];
	int rc = sqlite3_step(st);

	if (rc == SQLITE_ROW && sqlite3_column_int64(st, 0) > 0) /* below are inputs */
		s->logged = (uint64_t)sqlite3_column_int64(st, 0);
	(void)sqlite3_reset(st); /* says the same again */
	return rc == SQLITE_ROW ? SQLITE_OK : rc;
}

/* The META record holds the hash of the last batch. If the record is damaged, loading reports it. */
static int sqlite_hash_load(struct sqlite_store *s)
{
	sqlite3_stmt *st = s->statements[STATEMENT_NUMBER_GET];
	struct dtss_record_body *body;
	int rc = sqlite3_bind_text(st, 1, "record", -1, SQLITE_STATIC);
	const void *data;

	if (rc != SQLITE_OK)
		return rc;
	s->head.hash = 0;
	s->head.hash_known = s->head.seq == 0;
	rc = sqlite3_step(st);
	data = rc == SQLITE_ROW ? sqlite3_column_blob(st, 0) : NULL;
	if (data != NULL &&
	    dtss_record_decode(data, (size_t)sqlite3_column_bytes(st, 0), dtss_mem_libc(), &body) == 0) {
		s->head.hash_known = body->kind == DTSS_RECORD_META && body->u.meta.seq == s->head.seq;
		s->head.hash = s->head.hash_known ? body->u.meta.hash : 0;
		dtss_record_free(body, dtss_mem_libc());
	}
	(void)sqlite3_reset(st); /* It repeats the error of the step. */
	return rc == SQLITE_ROW || rc == SQLITE_DONE ? SQLITE_OK : rc;
}

static int sqlite_load_head(struct sqlite_store *s)
{
	int rc = sqlite_identity_load(s);

	if (rc == SQLITE_OK)
		rc = sqlite_number_get(s, "epoch", &s->head.epoch);
	if (rc == SQLITE_OK)
		rc = sqlite_number_get(s, "seq", &s->head.seq);
	if (rc == SQLITE_OK)
		rc = sqlite_hash_load(s);
	if (rc == SQLITE_OK)
		rc = sqlite_logged_load(s);
	if (rc == SQLITE_OK)
		rc = sqlite_events_load(s);
	if (rc == SQLITE_OK)
		rc = sqlite_limit_load(s);
	if (rc == SQLITE_OK)
		rc = sqlite_settings_drop_outdated(s);
	return rc == SQLITE_DONE ? SQLITE_CORRUPT : rc;
}

/* The header of the file was looked at before; but a newer release may have said it in the WAL alone. Nothing is changed. */
static int sqlite_refuse(struct sqlite_store *s, const struct sqlite_message *message, int format)
{
	s->failed = format > SQLITE_FILE_VERSION_MARKED ? DTSS_E_VERSION : DTSS_E_CORRUPT;
	sqlite_disconnect(s);
	return sqlite_say(message, s->failed, "the store has format %d, but this version supports formats up to %d",
			  format, SQLITE_FILE_VERSION_MARKED);
}

/* Why a sound file must not be used as a store. */
enum sqlite_veto { VETO_NONE = 0, VETO_BACKUP = 1, VETO_MOVED = 2 };

/*
 * A backup has a checksum with the next epoch in its upper half; see sqlite_verify.c. dtss store copy adds the row "moved" to its
 * source. Later steps report a missing table.
 */
static int sqlite_veto_load(struct sqlite_store *s, enum sqlite_veto *ret_veto)
{
	static const char sql[] =
		"SELECT 1 FROM meta AS seal, meta AS epoch WHERE seal.key = 'backup' AND epoch.key = 'epoch'"
		" AND (seal.value >> 32) & 0xffffffff = (epoch.value + 1) & 0xffffffff"
		" UNION ALL SELECT 2 FROM meta WHERE key = 'moved'";
	sqlite3_stmt *st;
	const int rc = sqlite3_prepare_v2(s->writer, sql, -1, &st, NULL);

	if (rc != SQLITE_OK)
		return rc == SQLITE_ERROR ? SQLITE_OK : rc;
	if (sqlite3_step(st) == SQLITE_ROW)
		*ret_veto = (enum sqlite_veto)sqlite3_column_int(st, 0);
	return sqlite3_finalize(st);
}

static int sqlite_refuse_marked(struct sqlite_store *s, const struct sqlite_message *message, enum sqlite_veto veto)
{
	sqlite_disconnect(s);
	s->failed = DTSS_E_STATE;
	if (veto == VETO_MOVED)
		return sqlite_say(message, s->failed,
				  "the store was moved with dtss store copy; use the copy, or run dtss store reopen %s",
				  s->path);
	return sqlite_say(message, s->failed,
			  "the file is a backup, and would reuse task IDs; run dtss store restore --path %s %s",
			  s->path, s->path);
}

int sqlite_connect(struct sqlite_store *s, const struct sqlite_message *message)
{
	char text[SQLITE_TEXT_MAX];
	enum sqlite_veto veto = VETO_NONE;
	int rc, error, format = 0;
	sqlite3 *db;

	DTSS_ASSERT(s->writer == NULL && s->reader == NULL);
	rc = sqlite_open_writer(s);
	db = s->writer;
	if (rc == SQLITE_OK)
		rc = sqlite_veto_load(s, &veto);
	if (rc == SQLITE_OK && veto != VETO_NONE)
		return sqlite_refuse_marked(s, message, veto);
	if (rc == SQLITE_OK)
		rc = sqlite_configure_writer(s);
	if (rc == SQLITE_OK)
		rc = sqlite_format_raise(s->writer, &format);
	if (rc == SQLITE_OK && format != SQLITE_FILE_VERSION && format != SQLITE_FILE_VERSION_MARKED)
		return sqlite_refuse(s, message, format);
	if (rc == SQLITE_OK) {
		rc = sqlite_open_reader(s);
		db = s->reader;
	}
	if (rc == SQLITE_OK)
		rc = sqlite_prepare(s, &db);
	if (rc == SQLITE_OK) {
		rc = sqlite_load_head(s);
		db = s->writer;
	}
	if (rc == SQLITE_OK) {
		sqlite_moved_watch(s);
		return DTSS_OK;
	}
	error = sqlite_diagnose(db, "main", SQLITE_FILE_VERSION, rc, text);
	(void)sqlite_say(message, error,
			 error == DTSS_E_CORRUPT ? "the store is corrupt: %s" : "cannot open the store: %s",
			 error == DTSS_E_NOSPC ? dtss_strerror(error) : text);
	sqlite_disconnect(s);
	return error;
}

/* Others may read the file, and be the first to look into the WAL that a killed process left, which locks it for a while. */
int sqlite_connect_first(struct sqlite_store *s, const struct sqlite_message *message)
{
	int error;

	s->patience_ms = SQLITE_PATIENCE_MS;
	error = sqlite_connect(s, message);
	s->patience_ms = 0; /* whoever uses the store has other things to do than to wait */
	if (error < 0)
		return error;
	(void)sqlite3_busy_timeout(s->writer, 0); /* it can only fail for no connection */
	(void)sqlite3_busy_timeout(s->reader, 0);
	return DTSS_OK;
}

void sqlite_disconnect(struct sqlite_store *s)
{
	int i, rc;

	for (i = 0; i < STATEMENTS; i++) {
		(void)sqlite3_finalize(s->statements[i]); /* says again what its last step said */
		s->statements[i] = NULL;
	}
	(void)sqlite3_finalize(s->checksum_put);
	(void)sqlite3_finalize(s->checksum_get);
	(void)sqlite3_finalize(s->checksum_from);
	s->checksum_put = s->checksum_get = s->checksum_from = NULL;
	sqlite_moved_close(s);
	/* After a failed fsync nobody knows what the kernel still has of the WAL: the next process will read it again. */
	if (s->failed && s->writer != NULL)
		(void)sqlite3_db_config(s->writer, SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, 1, NULL);
	rc = sqlite3_close(s->reader);
	DTSS_ASSERT(rc == SQLITE_OK);
	rc = sqlite3_close(s->writer);
	DTSS_ASSERT(rc == SQLITE_OK);
	if (s->failed == DTSS_E_IO && s->writer != NULL)
		sqlite_beside_uncache(s->path);
	s->reader = NULL;
	s->writer = NULL;
	s->rows = NULL;
	sqlite_vfs_unregister(&s->vfs);
}

int sqlite_ready(struct sqlite_store *s)
{
	struct sqlite_message nobody = { NULL, 0, NULL };
	int error;

	if (s->failed || sqlite_moved_check(s) < 0)
		return s->failed;
	if (!s->reopen)
		return DTSS_OK;
	sqlite_disconnect(s);
	error = sqlite_connect(s, &nobody);
	if (error == DTSS_E_IO || error == DTSS_E_CORRUPT)
		s->failed = error;
	s->reopen = error < 0;
	return error == DTSS_E_NOMEM || error == DTSS_E_BUSY ? DTSS_E_UNKNOWN : error;
}
