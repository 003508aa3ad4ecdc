/* SPDX-License-Identifier: MIT */
#include "dtssd/outbox/outbox_table.h"

#include <sqlite3.h>
#include <stdio.h>
#include <string.h>
#include "common/log.h"

#define BATCH_BYTES (4 << 20) /* A batch ends after the row that reaches this size. */
#define SCAN_ROWS 2000 /* A read looks at no more rows than this, because it holds up the application's commits. */

enum column { COLUMN_ID, COLUMN_TASK, COLUMN_PAYLOAD, COLUMN_REF, COLUMN_CREATED };

static int file_failed(struct outbox_table *table)
{
	return outbox_file_failed(&table->file, table->file.db);
}

static int ledger_failed(struct outbox_table *table)
{
	int rc = outbox_file_failed(&table->file, table->ledger->db);

	sqlite3_exec(table->ledger->db, "ROLLBACK", NULL, NULL, NULL);
	return rc;
}

/* ---- reading ---- */

/* The search for the rows that one row depends on. */
struct lookup {
	struct outbox_table *table;
	int64_t row;
	int any_waits; /* An earlier row has not been submitted yet. */
	int error;
};

/* As outbox_ledger_task(). Such a table has no index on ref, but the row is usually close. */
static int write_back_task(const struct lookup *lookup, const char *ref, uint64_t *ret_task)
{
	static const char sql[] = "SELECT task_id, NOT (" OUTBOX_WAITS
				  ") FROM dtss_outbox WHERE id < ? AND " OUTBOX_REF_SQL
				  " = lower(?) ORDER BY id DESC LIMIT 1";
	sqlite3_stmt *select;
	int rc;

	if (sqlite3_prepare_v2(lookup->table->file.db, sql, -1, &select, NULL) != SQLITE_OK)
		return -1;
	sqlite3_bind_int64(select, 1, lookup->row);
	sqlite3_bind_text(select, 2, ref, -1, SQLITE_STATIC);
	rc = sqlite3_step(select);
	*ret_task = rc == SQLITE_ROW ? (uint64_t)sqlite3_column_int64(select, 0) : 0;
	rc = rc == SQLITE_ROW ? sqlite3_column_int(select, 1) : rc == SQLITE_DONE ? 0 : -1;
	sqlite3_finalize(select);
	return rc;
}

static int find_ref(void *ctx, const char *ref, uint64_t *ret_task)
{
	struct lookup *lookup = ctx;
	struct outbox_table *table = lookup->table;
	int done = outbox_ledger_task(table->ledger, ref, ret_task); /* It outlasts the row. */

	if (done > 0 && *ret_task == 0 && !table->read_only)
		done = 0; /* The application may have corrected the rejected row, and cleared its error. */
	if (done < 0)
		lookup->error = ledger_failed(table);
	else if (!done && !table->read_only && (done = write_back_task(lookup, ref, ret_task)) < 0)
		lookup->error = file_failed(table);
	if (done < 0 || (!done && lookup->any_waits))
		return DTSS_E_AGAIN;
	return *ret_task != 0 ? 0 : DTSS_E_NOT_FOUND;
}

int outbox_table_find_ref(struct outbox_table *table, int64_t row, const char *ref, uint64_t *ret_task)
{
	return find_ref(&(struct lookup){ table, row, table->has_skipped_task, 0 }, ref, ret_task);
}

/* Only the rows of a read-only outbox have a creation time. */
static uint64_t row_age_ms(const struct outbox_row_name *name)
{
	const double now_ms = (double)dtss_now().wall_ns / 1e6;
	const double age_ms = now_ms - (name->created - OUTBOX_JULIAN_1970) * 86400e3;

	return name->created > OUTBOX_JULIAN_1970 && age_ms > 0 ? (uint64_t)age_ms : 0;
}

static int is_condemned(const struct outbox_account *account, const struct outbox_row_name *name)
{
	return account->verdict[0] && account->condemned.id == name->id &&
	       strcmp(account->condemned.ref, name->ref) == 0;
}

/* Returns DTSS_E_AGAIN if the row has to wait for an earlier one. */
static int row_read(struct outbox_row *row, struct outbox_row_name name, sqlite3_stmt *select, struct lookup *lookup,
		    struct dtss_task_spec *ret_spec)
{
	const char *text;
	int rc;

	*row = (struct outbox_row){ .text = sqlite3_value_dup(sqlite3_column_value(select, COLUMN_TASK)),
				    .payload = sqlite3_value_dup(sqlite3_column_value(select, COLUMN_PAYLOAD)) };
	text = (const char *)sqlite3_column_text(select, COLUMN_TASK);
	if (!text || !row->text || !row->payload)
		return DTSS_E_NOMEM;
	if (is_condemned(&lookup->table->account, &name))
		return problem_set(&row->task.reader.problem, DTSS_E_INVALID, "%s", lookup->table->account.verdict);
	rc = outbox_task_read(&row->task, text, (size_t)sqlite3_column_bytes(select, COLUMN_TASK),
			      sqlite3_value_type(row->payload) != SQLITE_NULL,
			      &(struct outbox_refs){ find_ref, lookup }, ret_spec);
	if (rc != 0)
		return rc;
	if (outbox_task_is_message(&row->task)) {
		row->task.message.send.value = sqlite3_value_blob(row->payload);
		row->task.message.send.value_len = (size_t)sqlite3_value_bytes(row->payload);
		return 0;
	}
	if (ret_spec->start_deadline_ms != 0)
		outbox_task_age(ret_spec, row_age_ms(&name));
	snprintf(row->key, sizeof row->key, "outbox-%s", name.ref);
	if (!ret_spec->key && !(ret_spec->flags & DTSS_SPEC_UNIQUE)) /* The scheduler rejects the latter. */
		ret_spec->key = row->key;
	ret_spec->payload = sqlite3_value_blob(row->payload);
	ret_spec->payload_len = (size_t)sqlite3_value_bytes(row->payload);
	return outbox_task_link(&row->task, ret_spec);
}

static void row_clear(struct outbox_row *row)
{
	outbox_task_clear(&row->task);
	sqlite3_value_free(row->text);
	sqlite3_value_free(row->payload);
}

void outbox_batch_clear(struct outbox_batch *batch)
{
	while (batch->count > 0)
		row_clear(&batch->rows[--batch->count]);
}

/* Moves the pass beyond a row that has been processed or has to wait. */
static void pass_over(struct outbox_table *table, const struct outbox_row_name *name, int waits)
{
	table->stall.skipped += (uint64_t)waits;
	if (table->stall.skipped > 0)
		table->from = name->id + 1;
	else
		table->processed = *name;
}

/* Returns 1 if a row that this store has not processed is held. A pass may see it again, but it is counted once. */
static int hold(struct outbox_table *table, const struct outbox_row_name *name)
{
	struct outbox_held *held = &table->held;

	if (!table->read_only || name->created >= table->account.held_before)
		return 0;
	if (name->id > held->last_id) {
		held->count++;
		held->last_id = name->id;
	}
	if (name->created > held->last_created)
		held->last_created = name->created;
	return 1;
}

/* Returns 1 if the valid row that follows the batch can be part of it. */
static int batch_takes_next(const struct outbox_table *table, const struct outbox_batch *batch)
{
	const struct outbox_task *next = &batch->rows[batch->count].task;

	if (outbox_task_is_message(next) != outbox_task_is_message(&batch->rows[0].task))
		return 0;
	if (outbox_task_is_message(next))
		return batch->count < OUTBOX_SENDS_MAX && !outbox_blocked_has(&table->blocked, &next->message);
	return !outbox_stall_has(&table->stall, batch->specs[batch->count].queue);
}

/*
 * Adds the current row to the batch, or passes over it if the batch is still empty. Returns 1 to continue, 0 if the batch
 * ends before this row, or an error. A bad row ends the batch, and is rejected when it is the first of the next.
 */
static int batch_add(struct outbox_table *table, struct outbox_batch *batch, sqlite3_stmt *select)
{
	struct outbox_row_name *name = &batch->names[batch->count];
	struct outbox_row *row = &batch->rows[batch->count];
	const char *ref = (const char *)sqlite3_column_text(select, COLUMN_REF);
	int done, rc;

	if (!ref)
		return DTSS_E_NOMEM;
	name->id = sqlite3_column_int64(select, COLUMN_ID);
	name->created = sqlite3_column_double(select, COLUMN_CREATED);
	snprintf(name->ref, sizeof name->ref, "%s", ref);
	if (batch->count > 0 && name->id != name[-1].id + 1)
		return 0;
	done = table->read_only ? outbox_ledger_has(table->ledger, &table->account, name) : 0;
	if (done < 0)
		return ledger_failed(table);
	done = done || hold(table, name);
	if (!done) {
		struct lookup lookup = { table, name->id, batch->count > 0 || table->has_skipped_task, 0 };

		rc = row_read(row, *name, select, &lookup, &batch->specs[batch->count]);
		if (rc == 0 ? batch_takes_next(table, batch) : rc != DTSS_E_AGAIN && batch->count == 0) {
			batch->problem = row->task.reader.problem;
			batch->count++;
			return rc == 0 ? 1 : rc;
		}
		table->has_skipped_task |= batch->count == 0 && !outbox_task_is_message(&row->task);
		row_clear(row);
		if (lookup.error != 0)
			return lookup.error;
	}
	if (batch->count > 0)
		return 0;
	pass_over(table, name, !done);
	return 1;
}

static int batch_fill(struct outbox_table *table, struct outbox_batch *batch)
{
	static const char write_back[] = "SELECT id, task, payload, " OUTBOX_REF_SQL ", 0 FROM dtss_outbox "
					 "WHERE id >= ? AND " OUTBOX_WAITS " ORDER BY id";
	static const char read_only[] = "SELECT id, task, payload, " OUTBOX_REF_SQL ", created FROM dtss_outbox "
					"WHERE id >= ? ORDER BY id";
	int64_t from = table->processed.id != 0 ? table->processed.id + 1 : table->oldest;
	sqlite3_stmt *select;
	size_t bytes = 0;
	int rc = 1;

	if (sqlite3_prepare_v2(table->file.db, table->read_only ? read_only : write_back, -1, &select, NULL) !=
	    SQLITE_OK)
		return file_failed(table);
	sqlite3_bind_int64(select, 1, table->stall.skipped > 0 ? table->from : from);
	for (int seen = 0; rc == 1 && seen < SCAN_ROWS && batch->count < OUTBOX_BATCH_ROWS && bytes < BATCH_BYTES;
	     seen++) {
		int step = sqlite3_step(select);

		batch->last = step == SQLITE_DONE;
		rc = step == SQLITE_ROW ? batch_add(table, batch, select) : batch->last ? 0 : file_failed(table);
		if (rc == 1 && batch->count > 0 && !outbox_task_is_message(&batch->rows[0].task))
			bytes += (size_t)sqlite3_column_bytes(select, COLUMN_TASK) +
				 batch->specs[batch->count - 1].payload_len;
	}
	sqlite3_finalize(select);
	return rc < 0 ? rc : 0;
}

/* Only the first row of the last submit matches the store's receipt, so a new scheduler must continue at that row. */
static int load_account(struct outbox_table *table)
{
	if (table->account.number == 0 && outbox_ledger_load(table->ledger, table->file.path, &table->account) != 0)
		return ledger_failed(table);
	if (!table->resumed) {
		table->from = table->account.position;
		table->stall.skipped = table->from != 0;
		/* The rows before that one are unknown, and later messages must not overtake them. */
		table->has_skipped_task = table->blocked.is_everyone = table->from != 0;
		table->resumed = 1;
	}
	return 0;
}

static void start_over(struct outbox_table *table)
{
	if (table->processed.id != 0)
		table->held = (struct outbox_held){ 0 };
	table->processed.id = 0;
}

int outbox_table_read(struct outbox_table *table, struct outbox_batch *ret_batch)
{
	static const char sql[] =
		"SELECT NOT EXISTS (SELECT 1 FROM pragma_table_info('dtss_outbox') WHERE name = 'task_id'), "
		"(SELECT min(id) FROM dtss_outbox), "
		"EXISTS (SELECT 1 FROM dtss_outbox WHERE id = ? AND " OUTBOX_REF_SQL " = ?)";
	sqlite3_stmt *survey;
	int rc;

	ret_batch->last = 0;
	if (load_account(table) != 0)
		return DTSS_E_AGAIN;
	if (sqlite3_prepare_v2(table->file.db, sql, -1, &survey, NULL) != SQLITE_OK) {
		ret_batch->last = strcmp(sqlite3_errmsg(table->file.db), "no such table: dtss_outbox") == 0;
		return ret_batch->last ? 0 : file_failed(table); /* The application may create the table later. */
	}
	sqlite3_bind_int64(survey, 1, table->processed.id);
	sqlite3_bind_text(survey, 2, table->processed.ref, -1, SQLITE_TRANSIENT);
	rc = sqlite3_step(survey) == SQLITE_ROW ? 0 : file_failed(table);
	if (rc == 0) { /* The unfinished statement keeps the read transaction open. */
		table->read_only = sqlite3_column_int(survey, 0);
		table->oldest = sqlite3_column_int64(survey, 1);
		if (!table->read_only || !sqlite3_column_int(survey, 2))
			start_over(table); /* The file was replaced, so any of its rows may be new. */
		rc = batch_fill(table, ret_batch);
	}
	sqlite3_finalize(survey);
	return rc;
}

void outbox_table_rewind(struct outbox_table *table)
{
	table->stall.count = 0;
	table->stall.skipped = 0;
	table->has_skipped_task = 0;
	outbox_blocked_clear(&table->blocked);
}

/* ---- writing ---- */

int outbox_table_settle_held(struct outbox_table *table)
{
	const struct outbox_held *held = &table->held;
	const int rc = table->account.decision == OUTBOX_ACCEPT ?
			       outbox_ledger_release(table->ledger, &table->account) :
			       outbox_ledger_drop(table->ledger, &table->account, held->last_id, held->last_created);

	if (rc != 0)
		return ledger_failed(table);
	log_line(LOG_INFO, "outbox %s: %s the held rows (%llu)", table->file.path,
		 table->account.decision == OUTBOX_ACCEPT ? "accepted" : "dropped", (unsigned long long)held->count);
	table->account.number = 0;
	table->processed.id = 0;
	table->held = (struct outbox_held){ 0 };
	outbox_table_rewind(table);
	return 0;
}

int outbox_table_prepare(struct outbox_table *table, const struct outbox_batch *batch)
{
	int64_t position = table->stall.skipped > 0 ? batch->names[0].id : 0;

	return outbox_ledger_set_position(table->ledger, &table->account, position) == 0 ? 0 : ledger_failed(table);
}

int outbox_table_condemn(struct outbox_table *table, struct outbox_batch *batch)
{
	struct outbox_row *row = &batch->rows[0];
	struct outbox_rejection rejection = { .reason = batch->problem.sentence };

	if (outbox_table_prepare(table, batch) != 0)
		return DTSS_E_AGAIN;
	if (!is_condemned(&table->account, &batch->names[0]) &&
	    outbox_ledger_set_verdict(table->ledger, &table->account, &batch->names[0], rejection.reason) != 0)
		return ledger_failed(table);
	rejection.text = (const char *)sqlite3_value_text(row->text);
	rejection.text_len = (size_t)sqlite3_value_bytes(row->text);
	rejection.payload = sqlite3_value_blob(row->payload);
	rejection.payload_len = (size_t)sqlite3_value_bytes(row->payload);
	snprintf(row->key, sizeof row->key, "rejected-%s", batch->names[0].ref);
	return rejection.text && outbox_rejection_spec(&row->task, &rejection, &batch->specs[0]) == 0 ? 0 :
													DTSS_E_AGAIN;
}

/* The statement is given from sqlite3_mprintf(), and freed here. */
static int table_run(struct outbox_table *table, char *sql)
{
	int rc = sql && sqlite3_exec(table->file.db, sql, NULL, NULL, NULL) == SQLITE_OK ? 0 : file_failed(table);

	sqlite3_free(sql);
	return rc;
}

static int accept_rows(struct outbox_table *table, int64_t first, const dtss_task_id *ids, size_t count)
{
	static const char sql[] = "UPDATE dtss_outbox SET task_id = ?, task = '', payload = NULL WHERE id = ?";
	sqlite3_stmt *update = NULL;
	int rc = sqlite3_prepare_v2(table->file.db, sql, -1, &update, NULL) == SQLITE_OK ? 0 : file_failed(table);

	for (size_t i = 0; i < count && rc == 0; i++) {
		sqlite3_bind_int64(update, 1, (int64_t)ids[i].v);
		sqlite3_bind_int64(update, 2, first + (int64_t)i);
		rc = sqlite3_step(update) == SQLITE_DONE ? 0 : file_failed(table);
		sqlite3_reset(update);
	}
	sqlite3_finalize(update);
	return rc;
}

/*
 * The next submit replaces the store's receipt, so this transaction must survive a power cut in every journal mode.
 * Safe to delete: a row that has a task ID has been stored as a task.
 */
static int write_back(struct outbox_table *table, int64_t first, const dtss_task_id *ids, size_t count)
{
	int rc =
		table_run(table, sqlite3_mprintf("PRAGMA synchronous = EXTRA; BEGIN IMMEDIATE;"
						 "DELETE FROM dtss_outbox WHERE id < %lld - %d AND task_id IS NOT NULL",
						 (long long)first, OUTBOX_ROWS_KEPT));

	if (rc == 0)
		rc = accept_rows(table, first, ids, count);
	if (rc == 0 && sqlite3_exec(table->file.db, "COMMIT", NULL, NULL, NULL) != SQLITE_OK)
		rc = file_failed(table);
	if (rc != 0)
		sqlite3_exec(table->file.db, "ROLLBACK", NULL, NULL, NULL);
	return rc;
}

int outbox_table_accept(struct outbox_table *table, const struct outbox_batch *batch, const dtss_task_id *ids,
			size_t count)
{
	const int64_t first = batch->names[0].id;
	const size_t present = count < batch->count ? count : batch->count; /* A restore may have removed rows. */

	if (outbox_ledger_accept(table->ledger, &table->account, batch->names, ids, present) != 0)
		return ledger_failed(table);
	table->keep_from = first > OUTBOX_ROWS_KEPT ? first - OUTBOX_ROWS_KEPT : 0;
	if (!table->read_only)
		return write_back(table, first, ids, count);
	if (table->keep_from > table->oldest) /* A row keeps its entry for as long as it is in the table. */
		table->keep_from = table->oldest;
	for (size_t i = 0; i < present; i++)
		pass_over(table, &batch->names[i], 0);
	return 0;
}

int outbox_table_sweep(struct outbox_table *table, struct outbox_sweep *ret_sweep)
{
	if (load_account(table) != 0)
		return DTSS_E_AGAIN;
	if (outbox_ledger_sweep(table->ledger, &table->account, table->keep_from, ret_sweep) != 0)
		return ledger_failed(table);
	return 0;
}

int outbox_table_forget(struct outbox_table *table, struct outbox_sweep *sweep, const struct dtss_answer *page)
{
	if (outbox_ledger_forget(table->ledger, &table->account, table->keep_from, sweep, page) != 0)
		return ledger_failed(table);
	return 0;
}

int outbox_table_reject(struct outbox_table *table, const struct outbox_batch *batch)
{
	const char *reason = batch->problem.sentence;
	long long id = batch->names[0].id;
	int rc = 0;

	if (!table->read_only)
		rc = table_run(table, sqlite3_mprintf("PRAGMA synchronous = EXTRA; "
						      "UPDATE dtss_outbox SET error = %Q WHERE id = %lld",
						      reason, id));
	if (rc == 0 && outbox_ledger_reject(table->ledger, &table->account, &batch->names[0], reason,
					    batch->rows[0].text, batch->rows[0].payload) != 0)
		rc = ledger_failed(table);
	if (rc != 0)
		return rc;
	log_line(LOG_WARNING, "%s: row %lld of dtss_outbox was rejected: %s", table->file.path, id, reason);
	return outbox_ledger_set_verdict(table->ledger, &table->account, NULL, NULL) == 0 ? 0 : ledger_failed(table);
}
