/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "base/hash.h"
#include "codec/record.h"
#include "store/sqlite/sqlite_snapshot.h"

#define VERIFY_HASH_START UINT64_C(0xcbf29ce484222325) /* FNV-1a */
#define VERIFY_HASH_PRIME UINT64_C(0x100000001b3)

typedef int verify_row(struct sqlite_snapshot *s, sqlite3_stmt *st, void *ctx);

static int verify_rows(struct sqlite_snapshot *s, const char *sql, verify_row *each, void *ctx)
{
	sqlite3_stmt *st;
	int error = DTSS_OK, rc = sqlite3_prepare_v2(s->db, sql, -1, &st, NULL);

	if (rc != SQLITE_OK)
		return sqlite_snapshot_fail(s, rc);
	while (error == DTSS_OK && sqlite3_step(st) == SQLITE_ROW)
		error = each(s, st, ctx);
	rc = sqlite3_finalize(st);
	return rc == SQLITE_OK || error < 0 ? error : sqlite_snapshot_fail(s, rc);
}

/* ---- what a single row proves ---- */

/* Each row of the query describes a defect. */
static int verify_defect(struct sqlite_snapshot *s, sqlite3_stmt *st, void *ctx)
{
	const char *text = (const char *)sqlite3_column_text(st, 0), *line;

	(void)ctx;
	if (text == NULL || strcmp(text, "ok") == 0)
		return DTSS_OK;
	line = strrchr(text, '\n'); /* SQLite puts a heading before its first finding. */
	return sqlite_say(s->message, DTSS_E_CORRUPT, "the store is corrupt: %s", line != NULL ? line + 1 : text);
}

int sqlite_verify_pages(struct sqlite_snapshot *s, const char *schema)
{
	char sql[64];

	/* The function pragma_quick_check() will not do: newer versions of SQLite take its argument for a table's name. */
	(void)snprintf(sql, sizeof sql, "PRAGMA %s.quick_check(1)", schema);
	return verify_rows(s, sql, verify_defect, NULL);
}

static int verify_body(struct sqlite_snapshot *s, const struct dtss_record_body *body)
{
	if (body->kind == DTSS_RECORD_TASK) {
		const struct dtss_task_record *task = &body->u.task;
		int64_t newest_ns = task->finished_ns > task->created_ns ? task->finished_ns : task->created_ns;

		if (newest_ns > s->newest_ns)
			s->newest_ns = newest_ns;
		return task->id < s->meta.next_task ? DTSS_OK : DTSS_E_CORRUPT;
	}
	return body->kind == DTSS_RECORD_ATTEMPT && body->u.attempt.view.fence > s->meta.fence ? DTSS_E_CORRUPT :
												 DTSS_OK;
}

/* The columns are the kind of record, the task ID or 0, and the record. */
static int verify_record(struct sqlite_snapshot *s, sqlite3_stmt *st, void *ctx)
{
	uint64_t id = (uint64_t)sqlite3_column_int64(st, 1);
	const void *data = sqlite3_column_blob(st, 2);
	size_t len = (size_t)sqlite3_column_bytes(st, 2);
	struct dtss_record_body *body;
	struct dtss_record record;
	int error = data != NULL ? dtss_record_peek(data, len, &record) : DTSS_E_CORRUPT;

	(void)ctx;
	if (error == DTSS_OK && (record.kind != (uint32_t)sqlite3_column_int(st, 0) || record.id != id))
		error = DTSS_E_CORRUPT;
	if (error == DTSS_OK)
		error = dtss_record_decode(data, len, dtss_mem_libc(), &body);
	if (error == DTSS_OK) {
		error = verify_body(s, body);
		dtss_record_free(body, dtss_mem_libc());
	}
	if (error == DTSS_OK)
		return DTSS_OK;
	if (id == 0)
		return sqlite_say(s->message, error, "cannot read a record of kind %d: %s", sqlite3_column_int(st, 0),
				  dtss_strerror(error));
	return sqlite_say(s->message, error, "cannot read a record of task %llu: %s", (unsigned long long)id,
			  dtss_strerror(error));
}

/* The columns are the number of the last event, and the batch. */
static int verify_events(struct sqlite_snapshot *s, sqlite3_stmt *st, void *ctx)
{
	const void *row = sqlite3_column_blob(st, 1);
	size_t row_len = (size_t)sqlite3_column_bytes(st, 1), len = sqlite_unpacked_len(row, row_len);
	uint8_t *bytes = row != NULL ? malloc(len + 1) : NULL;
	struct dtss_batch *batch;
	int error = row == NULL ? DTSS_E_CORRUPT : DTSS_E_NOMEM;

	(void)ctx;
	if (bytes != NULL)
		error = sqlite_unpack_events(row, row_len, bytes);
	if (error == DTSS_OK)
		error = dtss_batch_decode(bytes, len, dtss_mem_libc(), &batch);
	if (error == DTSS_OK)
		dtss_batch_free(batch, dtss_mem_libc());
	free(bytes);
	return error == DTSS_OK ? DTSS_OK :
				  sqlite_say(s->message, error, "cannot read event %lld: %s",
					     (long long)sqlite3_column_int64(st, 0), dtss_strerror(error));
}

/* ---- output, results, steps and standard input ---- */

/* The columns are a task ID and an attempt. Names the task if the damaged chunk belongs to that attempt. */
static int verify_owner(struct sqlite_snapshot *s, sqlite3_stmt *st, void *fence)
{
	const void *data = sqlite3_column_blob(st, 1);

	if (data == NULL || record_fence(data, (size_t)sqlite3_column_bytes(st, 1)) != *(uint64_t *)fence)
		return DTSS_OK;
	return sqlite_say(s->message, DTSS_E_CORRUPT,
			  "the store is corrupt: bad checksum in the output, result or steps of task %lld",
			  (long long)sqlite3_column_int64(st, 0));
}

/* The columns are the fencing token, the bytes, and their expected size and checksum. */
static int verify_chunk(struct sqlite_snapshot *s, sqlite3_stmt *st, void *missing)
{
	uint64_t fence = (uint64_t)sqlite3_column_int64(st, 0);
	const void *data = sqlite3_column_blob(st, 1);
	const int len = data != NULL ? sqlite3_column_bytes(st, 1) : 0;

	--*(uint64_t *)missing;
	if (len == sqlite3_column_int64(st, 2) && hash_crc32c(0, data, (size_t)len) == sqlite3_column_int64(st, 3))
		return DTSS_OK;
	(void)sqlite_say(s->message, DTSS_E_CORRUPT, "the store is corrupt: bad checksum in the %s of a task",
			 fence > INT64_MAX ? "standard input" : "output");
	(void)verify_rows(s,
			  "SELECT id, unpacked(first) FROM task UNION ALL SELECT id, unpacked(first) FROM history"
			  " UNION ALL SELECT id, data FROM attempt",
			  verify_owner, &fence);
	return DTSS_E_CORRUPT;
}

/* CROSS JOIN makes log the outer table, because each search in it would read several large rows. */
int sqlite_verify_chunks(struct sqlite_snapshot *s)
{
	uint64_t exists = 0, missing = 0;
	int error = sqlite_snapshot_number(
		s, "SELECT 1 FROM sqlite_master WHERE name IN ('log_checksum', 'log_removed')", &exists);

	if (error < 0 || !exists)
		return error;
	error = sqlite_snapshot_number(s, "SELECT count(*) FROM log_checksum", &missing);
	if (error == DTSS_OK)
		error = verify_rows(
			s,
			"SELECT fence, data, size, crc FROM log CROSS JOIN log_checksum USING(fence, stream, offset)",
			verify_chunk, &missing);
	if (error < 0 || missing == 0)
		return error;
	return sqlite_say(s->message, DTSS_E_CORRUPT,
			  "the store is corrupt: part of a task's output, result, steps or standard input is missing");
}

/* ---- the checksum of a backup, which also covers the rows that have none of their own ---- */

static int verify_hash_row(struct sqlite_snapshot *s, sqlite3_stmt *st, void *ctx)
{
	uint64_t *ret_hash = ctx, hash = *ret_hash;
	int column, i;

	(void)s;
	for (column = 0; column < sqlite3_column_count(st); column++) {
		const unsigned char *bytes = sqlite3_column_blob(st, column);
		int len = bytes != NULL ? sqlite3_column_bytes(st, column) : 0;

		hash = (hash ^ (uint64_t)len) * VERIFY_HASH_PRIME;
		for (i = 0; i < len; i++)
			hash = (hash ^ bytes[i]) * VERIFY_HASH_PRIME;
	}
	*ret_hash = hash;
	return DTSS_OK;
}

static int verify_hash_table(struct sqlite_snapshot *s, sqlite3_stmt *st, void *ctx)
{
	const char *name = (const char *)sqlite3_column_text(st, 0);
	const char *rows = name != NULL && strcmp(name, "meta") == 0 ? "WHERE key NOT IN ('backup', 'identity')" : "";
	char *sql = sqlite3_mprintf("SELECT * FROM \"%w\" NOT INDEXED %s", name, rows);
	int error = sql != NULL ? verify_rows(s, sql, verify_hash_row, ctx) : sqlite_snapshot_fail(s, SQLITE_NOMEM);

	sqlite3_free(sql);
	return error < 0 ? error : verify_hash_row(s, st, ctx);
}

/* The upper half is the epoch. Every scheduler raises that, so the checksum of a file that has been used is ignored. */
static int verify_checksum(struct sqlite_snapshot *s, uint64_t *ret_checksum)
{
	uint64_t hash = VERIFY_HASH_START;
	int error = verify_rows(s, "SELECT name, sql FROM sqlite_master WHERE type = 'table' ORDER BY name",
				verify_hash_table, &hash);

	*ret_checksum = (s->epoch + 1) << 32 | (uint32_t)(hash ^ hash >> 32);
	return error;
}

int sqlite_verify_seal(struct sqlite_snapshot *copy)
{
	char sql[96];
	uint64_t checksum;
	int rc, error = verify_checksum(copy, &checksum);

	if (error < 0)
		return error;
	(void)snprintf(sql, sizeof sql, "INSERT OR REPLACE INTO meta VALUES('backup', %lld)", (long long)checksum);
	rc = sqlite3_exec(copy->db, sql, NULL, NULL, NULL);
	return rc == SQLITE_OK ? DTSS_OK : sqlite_snapshot_fail(copy, rc);
}

static int verify_seal(struct sqlite_snapshot *s)
{
	uint64_t stored, actual;
	int error = sqlite_snapshot_number(s, "SELECT value FROM meta WHERE key = 'backup'", &stored);

	if (error < 0 || stored >> 32 != (uint32_t)(s->epoch + 1))
		return error;
	error = verify_checksum(s, &actual);
	if (error < 0 || actual == stored)
		return error;
	return sqlite_say(s->message, DTSS_E_CORRUPT, "the backup is corrupt: its contents do not match its checksum");
}

/* ---- the whole store ---- */

/* The numbers are values of enum dtss_record_kind. A query that selects no rows checks that its columns exist. */
static const struct {
	int oldest; /* the range of table formats that it applies to */
	int newest;
	verify_row *each;
	const char *sql;
} verify_steps[] = {
	{ 2, 5, verify_defect, "PRAGMA integrity_check(1)" },
	{ 2, 5, verify_defect,
	  "SELECT 'the table meta is incomplete' WHERE 2 <> (SELECT count(*) FROM meta"
	  " WHERE key IN ('epoch', 'seq') AND typeof(value) = 'integer')" },
	{ 2, 5, verify_defect,
	  "SELECT 'its identity is invalid' FROM meta WHERE key = 'identity' AND length(value) <> 16" },
	{ 2, 5, verify_defect, "SELECT 'it is the replica of an unfinished copy' FROM meta WHERE key = 'importing'" },
	{ 2, 5, verify_record, "SELECT 2, id, unpacked(data) FROM task" },
	{ 2, 5, verify_record, "SELECT 2, id, unpacked(data) FROM history" },
	{ 2, 5, verify_record, "SELECT 3, id, unpacked(data) FROM spec" },
	{ 2, 5, verify_record, "SELECT 4, id, unpacked(first) FROM task WHERE first IS NOT NULL" },
	{ 2, 5, verify_record, "SELECT 4, id, unpacked(first) FROM history WHERE first IS NOT NULL" },
	{ 2, 5, verify_record, "SELECT 4, id, data, n FROM attempt" },
	{ 2, 2, verify_record, "SELECT 5, 0, data FROM key UNION ALL SELECT 6, 0, data FROM worker" },
	{ 3, 5, verify_record, "SELECT kind, 0, data, name FROM named" },
	{ 2, 5, verify_defect,
	  "SELECT 'task ' || id || ' has no specification' FROM (SELECT id FROM task UNION ALL SELECT id FROM history)"
	  " WHERE id NOT IN (SELECT id FROM spec)" },
	{ 2, 5, verify_defect,
	  "SELECT 'task ' || id || ' is missing' FROM spec"
	  " WHERE id NOT IN (SELECT id FROM history) AND id NOT IN (SELECT id FROM task)" },
	{ 3, 5, verify_events, "SELECT seq, data, total FROM event" },
	{ 2, 5, verify_defect, "SELECT fence, stream, offset, data FROM log LIMIT 0" },
	{ 3, 5, verify_defect, "SELECT * FROM span, tally, batch, gone LIMIT 0" },
};

int sqlite_verify(struct sqlite_snapshot *s)
{
	int rc = sqlite_unpacked_register(s->db);
	int error = rc == SQLITE_OK ? DTSS_OK : sqlite_snapshot_fail(s, rc);
	size_t i;

	for (i = 0; error == DTSS_OK && i < sizeof verify_steps / sizeof verify_steps[0]; i++)
		if (s->format >= verify_steps[i].oldest && s->format <= verify_steps[i].newest)
			error = verify_rows(s, verify_steps[i].sql, verify_steps[i].each, NULL);
	if (error == DTSS_OK)
		error = verify_seal(s);
	return error < 0 ? error : sqlite_verify_chunks(s);
}

static int verify_and_count(struct sqlite_snapshot *s, void *summary)
{
	int error = sqlite_verify(s);

	return error < 0 ? error : sqlite_snapshot_summary(s, summary);
}

int dtss_sqlite_check(const char *path, struct dtss_sqlite_summary *ret_summary, char *message, size_t message_cap)
{
	char real[SQLITE_FILE_PATH_MAX];
	struct sqlite_message say = { message, message_cap, path };
	int error = sqlite_file_resolve(&say, path, real);

	say.path = real;
	return error < 0 ? error : sqlite_snapshot_read(&say, verify_and_count, ret_summary);
}
