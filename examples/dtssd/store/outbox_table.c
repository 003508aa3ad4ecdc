/* SPDX-License-Identifier: MIT */
#include "dtssd/store/outbox_table.h"

#include <poll.h>
#include <sqlite3.h>
#include <stdio.h>
#include <string.h>
#include "common/log.h"

#define BATCH_BYTES (4 << 20) /* A batch ends behind the row that reaches this size. */
#define ROWS_KEPT 100000      /* So many accepted rows stay, to tell the application their task ids. */
#define LOCKED_MS 20          /* One locked file holds up the others no longer than this. */

/* SQLite's own handler sleeps ever longer, and would miss the short gaps between a busy application's transactions. */
static int wait_for_lock(void *ctx, int tries)
{
	(void)ctx;
	poll(NULL, 0, 1);
	return tries < LOCKED_MS;
}

/* A lock is no trouble, and neither is a table that the application has not made yet. */
static int complain(struct outbox_table *table)
{
	if (!table->complained && sqlite3_errcode(table->db) != SQLITE_BUSY &&
	    strcmp(sqlite3_errmsg(table->db), "no such table: dtss_outbox") != 0) {
		log_line(LOG_WARNING, "outbox %s: %s", table->path, sqlite3_errmsg(table->db));
		table->complained = 1;
	}
	return DTSS_E_AGAIN;
}

void outbox_table_close(struct outbox_table *table)
{
	sqlite3_close(table->db);
	table->db = NULL;
}

static int table_open(struct outbox_table *table)
{
	struct stat st = { 0 };

	if (stat(table->path, &st) != 0 || st.st_ino != table->opened.st_ino || st.st_dev != table->opened.st_dev)
		outbox_table_close(table);
	if (table->db)
		return 0;
	table->opened = st;
	if (sqlite3_open_v2(table->path, &table->db, SQLITE_OPEN_READWRITE, NULL) == SQLITE_OK) {
		sqlite3_busy_handler(table->db, wait_for_lock, NULL);
		return 0;
	}
	complain(table);
	outbox_table_close(table);
	return DTSS_E_AGAIN;
}

/* ---- reading ---- */

/* The HTTP API requires a command. A row with a payload needs none, so it has a stand-in while it is checked. */
static int row_read_task(struct outbox_row *row, int has_payload, struct dtss_task_spec *ret_spec)
{
	int for_program = has_payload && json_is_object(row->task) && !json_object_get(row->task, "argv");
	int rc;

	if (for_program && json_object_set_new(row->task, "argv", json_pack("[s]", "-")) != 0)
		return DTSS_E_NOMEM;
	rc = json_read_task(&row->reader, row->task, ret_spec);
	if (rc == 0 && for_program) {
		ret_spec->argv = NULL;
		ret_spec->argc = 0;
	}
	return rc;
}

static int row_read(struct outbox_row *row, sqlite3_stmt *select, struct dtss_task_spec *ret_spec)
{
	const char *text = (const char *)sqlite3_column_text(select, 1);
	const char *ref = (const char *)sqlite3_column_text(select, 3);
	int rc;

	*row = (struct outbox_row){ .payload = sqlite3_value_dup(sqlite3_column_value(select, 2)) };
	if (!text || !ref || !row->payload)
		return DTSS_E_NOMEM;
	row->task = json_read_text(&row->reader, text, (size_t)sqlite3_column_bytes(select, 1));
	if (!row->task)
		return row->reader.problem.code;
	rc = row_read_task(row, sqlite3_value_type(row->payload) != SQLITE_NULL, ret_spec);
	if (rc != 0)
		return rc;
	snprintf(row->key, sizeof row->key, "outbox-%.32s", ref);
	ret_spec->key = ret_spec->key ? ret_spec->key : row->key;
	ret_spec->payload = sqlite3_value_blob(row->payload);
	ret_spec->payload_len = (size_t)sqlite3_value_bytes(row->payload);
	return 0;
}

static void row_clear(struct outbox_row *row)
{
	json_reader_fini(&row->reader);
	json_decref(row->task);
	sqlite3_value_free(row->payload);
}

void outbox_batch_clear(struct outbox_batch *batch)
{
	while (batch->count > 0)
		row_clear(&batch->rows[--batch->count]);
}

/* A bad row ends the batch, and is refused when it is the first of the next. */
static int batch_fill(struct outbox_batch *batch, sqlite3_stmt *select)
{
	size_t bytes = 0;

	batch->first = sqlite3_column_int64(select, 0);
	do {
		struct outbox_row *row = &batch->rows[batch->count];
		int rc = row_read(row, select, &batch->specs[batch->count]);

		if (rc != 0) {
			batch->problem = row->reader.problem;
			row_clear(row);
			return batch->count > 0 ? 0 : rc;
		}
		bytes += (size_t)sqlite3_column_bytes(select, 1) + batch->specs[batch->count++].payload_len;
	} while (batch->count < OUTBOX_BATCH_ROWS && bytes < BATCH_BYTES && sqlite3_step(select) == SQLITE_ROW &&
		 sqlite3_column_int64(select, 0) == batch->first + (int64_t)batch->count);
	return 0;
}

int outbox_table_read(struct outbox_table *table, struct outbox_batch *ret_batch)
{
	static const char sql[] = "SELECT id, task, payload, lower(hex(ref)) FROM dtss_outbox WHERE " OUTBOX_WAITS
				  " ORDER BY id";
	sqlite3_stmt *select = NULL;
	int rc;

	if (table_open(table) != 0)
		return DTSS_E_AGAIN;
	rc = sqlite3_prepare_v2(table->db, sql, -1, &select, NULL);
	if (rc == SQLITE_OK)
		rc = sqlite3_step(select);
	if (rc == SQLITE_DONE)
		table->complained = 0;
	rc = rc == SQLITE_ROW ? batch_fill(ret_batch, select) : rc == SQLITE_DONE ? 0 : complain(table);
	sqlite3_finalize(select);
	return rc;
}

/* ---- writing ---- */

/* The statement is given from sqlite3_mprintf(), and freed here. */
static int table_run(struct outbox_table *table, char *sql)
{
	int rc = sql && sqlite3_exec(table->db, sql, NULL, NULL, NULL) == SQLITE_OK ? 0 : complain(table);

	sqlite3_free(sql);
	return rc;
}

static int accept_rows(struct outbox_table *table, int64_t first, const dtss_task_id *ids, size_t count)
{
	static const char sql[] = "UPDATE dtss_outbox SET task_id = ?, task = '', payload = NULL WHERE id = ?";
	sqlite3_stmt *update = NULL;
	int rc = sqlite3_prepare_v2(table->db, sql, -1, &update, NULL) == SQLITE_OK ? 0 : complain(table);

	for (size_t i = 0; i < count && rc == 0; i++) {
		sqlite3_bind_int64(update, 1, (int64_t)ids[i].v);
		sqlite3_bind_int64(update, 2, first + (int64_t)i);
		rc = sqlite3_step(update) == SQLITE_DONE ? 0 : complain(table);
		sqlite3_reset(update);
	}
	sqlite3_finalize(update);
	return rc;
}

/* The next submit replaces the store's receipt, so this transaction must survive a power cut in every journal mode. */
int outbox_table_accept(struct outbox_table *table, int64_t first, const dtss_task_id *ids, size_t count)
{
	int rc =
		table_run(table, sqlite3_mprintf("PRAGMA synchronous = EXTRA; BEGIN IMMEDIATE;"
						 "DELETE FROM dtss_outbox WHERE id < %lld - %d AND task_id IS NOT NULL",
						 (long long)first, ROWS_KEPT));

	if (rc == 0)
		rc = accept_rows(table, first, ids, count);
	if (rc == 0 && sqlite3_exec(table->db, "COMMIT", NULL, NULL, NULL) != SQLITE_OK)
		rc = complain(table);
	if (rc != 0)
		sqlite3_exec(table->db, "ROLLBACK", NULL, NULL, NULL);
	return rc;
}

int outbox_table_refuse(struct outbox_table *table, int64_t id, const char *reason)
{
	int rc = table_run(
		table, sqlite3_mprintf("PRAGMA synchronous = EXTRA; UPDATE dtss_outbox SET error = %Q WHERE id = %lld",
				       reason, (long long)id));

	if (rc == 0)
		log_line(LOG_WARNING, "%s: row %lld of dtss_outbox was rejected: %s", table->path, (long long)id,
			 reason);
	return rc;
}
