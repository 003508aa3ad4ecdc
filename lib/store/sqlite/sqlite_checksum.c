/* SPDX-License-Identifier: MIT */
#include "base/hash.h"
#include "store/sqlite/sqlite.h"

/*
 * Checksums for the rows of the table log: output, results, steps and standard input.
 *
 * They have a table of their own, and the trigger removes the checksums of deleted rows. data 0.3: a row may have no
 * checksum. A checksum without a row therefore proves damage too.
 *
 * The first append creates the table. Opening a file must not, because that would invalidate the checksum of a backup.
 */
#define CHECKSUM_SCHEMA                                                                                                \
	"CREATE TABLE log_checksum(fence INTEGER, stream INTEGER, offset INTEGER, size INTEGER, crc INTEGER,"          \
	" PRIMARY KEY(fence, stream, offset)) WITHOUT ROWID;"                                                          \
	"CREATE TRIGGER log_removed AFTER DELETE ON log BEGIN DELETE FROM log_checksum"                                \
	" WHERE fence = old.fence AND stream = old.stream AND offset = old.offset; END"
#define CHECKSUM_PUT "INSERT INTO log_checksum VALUES(?1, ?2, ?3, ?4, ?5)"
#define CHECKSUM_GET                                                                                                   \
	"SELECT offset, size, crc FROM log_checksum WHERE fence = ?1 AND stream = ?2 AND offset <= ?3"                 \
	" ORDER BY offset DESC LIMIT 1"
#define CHECKSUM_FROM                                                                                                  \
	"SELECT offset, size, crc FROM log_checksum WHERE fence = ?1 AND stream = ?2 AND offset >= ?3 ORDER BY offset"

/* Prepares the statement if necessary, and steps it once. SQLITE_ERROR means that the table does not exist. */
static int checksum_step(sqlite3 *db, const char *sql, sqlite3_stmt **st, const uint64_t *values, int count)
{
	int i, rc = *st != NULL ? SQLITE_OK : sqlite3_prepare_v3(db, sql, -1, SQLITE_PREPARE_PERSISTENT, st, NULL);

	for (i = 0; i < count && rc == SQLITE_OK; i++)
		rc = sqlite3_bind_int64(*st, i + 1, (sqlite3_int64)values[i]);
	return rc == SQLITE_OK ? sqlite3_step(*st) : rc;
}

static int checksum_insert(struct sqlite_store *s, const struct dtss_log_chunk *row)
{
	const uint64_t values[] = { row->fence, row->stream, row->offset, row->len,
				    hash_crc32c(0, row->data, row->len) };
	int rc = checksum_step(s->writer, CHECKSUM_PUT, &s->checksum_put, values, 5);

	(void)sqlite3_reset(s->checksum_put); /* It repeats the error of the step. */
	return rc == SQLITE_DONE ? SQLITE_OK : rc;
}

int sqlite_checksum_put(struct sqlite_store *s, const struct dtss_log_chunk *row)
{
	int rc = checksum_insert(s, row);

	if (rc == SQLITE_ERROR) {
		rc = sqlite3_exec(s->writer, CHECKSUM_SCHEMA, NULL, NULL, NULL);
		if (rc == SQLITE_OK)
			rc = checksum_insert(s, row);
	}
	/* The table is damaged, or the row that was stored at this offset is lost. */
	return rc == SQLITE_ERROR || (rc & 0xff) == SQLITE_CONSTRAINT ? SQLITE_CORRUPT : rc;
}

static int checksum_contradicts(sqlite3_stmt *st, const struct dtss_log_chunk *row)
{
	const uint64_t offset = (uint64_t)sqlite3_column_int64(st, 0), size = (uint64_t)sqlite3_column_int64(st, 1);

	if (offset != row->offset)
		return row->offset - offset < size;
	return size != row->len || sqlite3_column_int64(st, 2) != hash_crc32c(0, row->data, row->len);
}

int sqlite_checksum_verify(struct sqlite_store *s, const struct dtss_log_chunk *row)
{
	const uint64_t values[] = { row->fence, row->stream, row->offset };
	const int rc = checksum_step(s->reader, CHECKSUM_GET, &s->checksum_get, values, 3);
	const int error = rc == SQLITE_ROW && checksum_contradicts(s->checksum_get, row) ? DTSS_E_CORRUPT : DTSS_OK;

	(void)sqlite3_reset(s->checksum_get); /* It repeats the error of the step. */
	return rc == SQLITE_ROW || rc == SQLITE_DONE || rc == SQLITE_ERROR ? error : sqlite_fail(s, s->reader, rc);
}

/* A search for each row would take most of the time of reading thousands of small steps. */
int sqlite_checksum_verify_next(struct sqlite_store *s, const struct dtss_log_chunk *row)
{
	const uint64_t values[] = { row->fence, row->stream, row->offset };
	const int rc = sqlite3_stmt_busy(s->checksum_from) ?
			       sqlite3_step(s->checksum_from) :
			       checksum_step(s->reader, CHECKSUM_FROM, &s->checksum_from, values, 3);

	if (rc == SQLITE_ROW && (uint64_t)sqlite3_column_int64(s->checksum_from, 0) == row->offset)
		return checksum_contradicts(s->checksum_from, row) ? DTSS_E_CORRUPT : DTSS_OK;
	sqlite_checksum_end(s);
	return sqlite_checksum_verify(s, row);
}

void sqlite_checksum_end(struct sqlite_store *s)
{
	(void)sqlite3_reset(s->checksum_from); /* After an error, sqlite_checksum_verify() has tried again. */
}
