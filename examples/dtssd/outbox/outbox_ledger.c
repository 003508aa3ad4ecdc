/* SPDX-License-Identifier: MIT */
#include "dtssd/outbox/outbox_ledger.h"

#include <sqlite3.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>
#include <dtss.h>
#include "dtssd/base/file_owner.h"

#define LOCKED_MS 100
#define REQUEST_LOCKED_MS 5000 /* A request that writes may have to wait for a commit of the outbox thread. */

/*
 * The next submit replaces the store's receipt, so every commit must survive a power cut. A restore creates the first three tables
 * in the library's sqlite_outbox.c.
 */
static const char schema[] =
	"PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL; BEGIN IMMEDIATE;"
	"CREATE TABLE IF NOT EXISTS outboxes(number INTEGER PRIMARY KEY, path TEXT NOT NULL UNIQUE, "
	"position INTEGER NOT NULL DEFAULT 0, forgotten_id INTEGER NOT NULL DEFAULT 0, "
	"forgotten_created REAL NOT NULL DEFAULT 0);"
	"CREATE TABLE IF NOT EXISTS entries(ref TEXT NOT NULL, id INTEGER NOT NULL, outbox INTEGER NOT NULL, "
	"created REAL NOT NULL, task_id INTEGER, error TEXT, task TEXT, payload BLOB, UNIQUE(ref, id));"
	"CREATE TABLE IF NOT EXISTS holds(outbox INTEGER PRIMARY KEY, held_before REAL NOT NULL, "
	"decision INTEGER NOT NULL DEFAULT 0);"
	"CREATE TABLE IF NOT EXISTS verdicts(outbox INTEGER PRIMARY KEY, id INTEGER NOT NULL, ref TEXT NOT NULL, "
	"reason TEXT NOT NULL);"
	"CREATE TABLE IF NOT EXISTS sweeps(outbox INTEGER PRIMARY KEY, after_task INTEGER NOT NULL, "
	"until_task INTEGER NOT NULL);"
	"CREATE INDEX IF NOT EXISTS entries_by_task ON entries(outbox, task_id, id);"
	"CREATE INDEX IF NOT EXISTS entries_by_outbox ON entries(outbox, id); COMMIT";

/* Runs and frees a statement from sqlite3_mprintf(). */
static int run(struct outbox_ledger *ledger, char *sql)
{
	int rc = sql && sqlite3_exec(ledger->db, sql, NULL, NULL, NULL) == SQLITE_OK ? 0 : -1;

	sqlite3_free(sql);
	return rc;
}

void outbox_ledger_close(struct outbox_ledger *ledger)
{
	sqlite3_finalize(ledger->find);
	sqlite3_finalize(ledger->task);
	sqlite3_finalize(ledger->add);
	sqlite3_close(ledger->db);
	ledger->find = ledger->task = ledger->add = NULL;
	ledger->db = NULL;
}

static int ledger_open(struct outbox_ledger *ledger, int locked_ms)
{
	static const char find[] = "SELECT 1 FROM entries WHERE ref = ? AND id = ?";
	static const char task[] = "SELECT task_id FROM entries WHERE ref = lower(?)";
	static const char add[] = "INSERT OR REPLACE INTO entries VALUES (?, ?, ?, ?, ?, ?, ?, ?)";
	int rc;

	if (ledger->add)
		return 0;
	outbox_ledger_close(ledger);
	file_owner_enter();
	rc = sqlite3_open(ledger->path, &ledger->db);
	file_owner_leave();
	if (rc != SQLITE_OK || sqlite3_busy_timeout(ledger->db, locked_ms) != SQLITE_OK ||
	    sqlite3_exec(ledger->db, schema, NULL, NULL, NULL) != SQLITE_OK ||
	    sqlite3_prepare_v2(ledger->db, find, -1, &ledger->find, NULL) != SQLITE_OK ||
	    sqlite3_prepare_v2(ledger->db, task, -1, &ledger->task, NULL) != SQLITE_OK ||
	    sqlite3_prepare_v2(ledger->db, add, -1, &ledger->add, NULL) != SQLITE_OK)
		return -1;
	return 0;
}

/* The application's file is on this machine, so its rows take their creation times from the same clock. */
static int add_account(struct outbox_ledger *ledger, const char *path)
{
	return run(ledger, sqlite3_mprintf("BEGIN IMMEDIATE; INSERT OR IGNORE INTO outboxes(path) VALUES (%Q);"
					   "REPLACE INTO holds(outbox, held_before) "
					   "SELECT last_insert_rowid(), julianday('now') WHERE changes() > 0; COMMIT",
					   path));
}

int outbox_ledger_load(struct outbox_ledger *ledger, const char *path, struct outbox_account *ret_account)
{
	static const char sql[] = "SELECT number, position, forgotten_id, forgotten_created, held_before, decision, "
				  "id, ifnull(ref, ''), ifnull(reason, '') FROM outboxes "
				  "LEFT JOIN holds ON holds.outbox = number "
				  "LEFT JOIN verdicts ON verdicts.outbox = number WHERE path = ?";
	sqlite3_stmt *select;
	int found;

	if (ledger_open(ledger, LOCKED_MS) != 0 || add_account(ledger, path) != 0 ||
	    sqlite3_prepare_v2(ledger->db, sql, -1, &select, NULL) != SQLITE_OK)
		return -1;
	sqlite3_bind_text(select, 1, path, -1, SQLITE_STATIC);
	found = sqlite3_step(select) == SQLITE_ROW;
	if (found) {
		*ret_account = (struct outbox_account){
			.number = sqlite3_column_int64(select, 0),
			.position = sqlite3_column_int64(select, 1),
			.forgotten_id = sqlite3_column_int64(select, 2),
			.forgotten_created = sqlite3_column_double(select, 3),
			.held_before = sqlite3_column_double(select, 4),
			.decision = (enum outbox_decision)sqlite3_column_int(select, 5),
			.condemned.id = sqlite3_column_int64(select, 6),
		};
		(void)snprintf(ret_account->condemned.ref, OUTBOX_REF_CAP, "%s", sqlite3_column_text(select, 7));
		(void)snprintf(ret_account->verdict, sizeof ret_account->verdict, "%s", sqlite3_column_text(select, 8));
	}
	sqlite3_finalize(select);
	return found ? 0 : -1;
}

int outbox_ledger_set_position(struct outbox_ledger *ledger, struct outbox_account *account, int64_t position)
{
	if (account->position != position &&
	    run(ledger, sqlite3_mprintf("UPDATE outboxes SET position = %lld WHERE number = %lld", (long long)position,
					(long long)account->number)) != 0)
		return -1;
	account->position = position;
	return 0;
}

/* Translates the result of sqlite3_step(): 1 for a row, 0 for none, and -1 for an error. */
static int row_found(int rc)
{
	if (rc == SQLITE_ROW)
		return 1;
	return rc == SQLITE_DONE ? 0 : -1;
}

int outbox_ledger_has(struct outbox_ledger *ledger, const struct outbox_account *account,
		      const struct outbox_row_name *row)
{
	int rc;

	if (row->id <= account->forgotten_id && row->created <= account->forgotten_created)
		return 1;
	sqlite3_bind_text(ledger->find, 1, row->ref, -1, SQLITE_STATIC);
	sqlite3_bind_int64(ledger->find, 2, row->id);
	rc = sqlite3_step(ledger->find);
	sqlite3_reset(ledger->find);
	return row_found(rc);
}

int outbox_ledger_task(struct outbox_ledger *ledger, const char *ref, uint64_t *ret_task)
{
	int rc;

	sqlite3_bind_text(ledger->task, 1, ref, -1, SQLITE_STATIC);
	rc = sqlite3_step(ledger->task);
	*ret_task = rc == SQLITE_ROW ? (uint64_t)sqlite3_column_int64(ledger->task, 0) : 0;
	sqlite3_reset(ledger->task);
	return row_found(rc);
}

/* The caller has bound the outcome. */
static int add_entry(struct outbox_ledger *ledger, const struct outbox_account *account,
		     const struct outbox_row_name *row)
{
	int rc;

	sqlite3_bind_text(ledger->add, 1, row->ref, -1, SQLITE_STATIC);
	sqlite3_bind_int64(ledger->add, 2, row->id);
	sqlite3_bind_int64(ledger->add, 3, account->number);
	sqlite3_bind_double(ledger->add, 4, row->created);
	rc = sqlite3_step(ledger->add);
	sqlite3_reset(ledger->add);
	sqlite3_clear_bindings(ledger->add);
	return rc == SQLITE_DONE ? 0 : -1;
}

int outbox_ledger_accept(struct outbox_ledger *ledger, const struct outbox_account *account,
			 const struct outbox_row_name *rows, const dtss_task_id *ids, size_t count)
{
	int rc = run(ledger, sqlite3_mprintf("BEGIN IMMEDIATE"));

	for (size_t i = 0; i < count && rc == 0; i++) {
		sqlite3_bind_int64(ledger->add, 5, (int64_t)ids[i].v);
		rc = add_entry(ledger, account, &rows[i]);
	}
	return rc == 0 ? run(ledger, sqlite3_mprintf("COMMIT")) : rc;
}

/* Safe to delete: the caller has recorded the row's outcome. */
int outbox_ledger_set_verdict(struct outbox_ledger *ledger, struct outbox_account *account,
			      const struct outbox_row_name *row, const char *reason)
{
	const long long number = account->number;
	char *sql = row ? sqlite3_mprintf("REPLACE INTO verdicts VALUES (%lld, %lld, %Q, %Q)", number,
					  (long long)row->id, row->ref, reason) :
			  sqlite3_mprintf("DELETE FROM verdicts WHERE outbox = %lld", number);

	if (run(ledger, sql) != 0)
		return -1;
	account->condemned = row ? *row : (struct outbox_row_name){ .id = 0 };
	(void)snprintf(account->verdict, sizeof account->verdict, "%s", row ? reason : "");
	return 0;
}

/*
 * Task IDs grow with row IDs, except where a key has matched an older task. A new sweep therefore ends at the highest one among
 * the last rows before keep_from. It skips the IDs that no entry has.
 */
int outbox_ledger_sweep(struct outbox_ledger *ledger, const struct outbox_account *account, int64_t keep_from,
			struct outbox_sweep *ret_sweep)
{
	static const char sql[] =
		"WITH sweep(after_task, until_task) AS ("
		"SELECT after_task, until_task FROM sweeps WHERE outbox = ?1 AND after_task < until_task UNION ALL "
		"SELECT 0, ifnull(max(task_id), 0) FROM (SELECT task_id FROM entries INDEXED BY entries_by_outbox "
		"WHERE outbox = ?1 AND id < ?2 ORDER BY id DESC LIMIT 1000) LIMIT 1) "
		"SELECT min(until_task, ifnull((SELECT min(task_id) - 1 FROM entries "
		"WHERE outbox = ?1 AND task_id > after_task), until_task)), until_task FROM sweep";
	sqlite3_stmt *select;
	int found;

	if (sqlite3_prepare_v2(ledger->db, sql, -1, &select, NULL) != SQLITE_OK)
		return -1;
	sqlite3_bind_int64(select, 1, account->number);
	sqlite3_bind_int64(select, 2, keep_from);
	found = sqlite3_step(select) == SQLITE_ROW;
	ret_sweep->after = (uint64_t)sqlite3_column_int64(select, 0);
	ret_sweep->until = (uint64_t)sqlite3_column_int64(select, 1);
	sqlite3_finalize(select);
	return found ? 0 : -1;
}

/* Safe to delete: keep_from is at most the table's oldest row, so these rows are gone and cannot be submitted again. */
static int forget(struct outbox_ledger *ledger, long long number, long long keep_from, const char *condition)
{
	return run(ledger,
		   sqlite3_mprintf(
			   "UPDATE outboxes SET (forgotten_id, forgotten_created) = (SELECT "
			   "max(forgotten_id, ifnull(max(id), 0)), max(forgotten_created, ifnull(max(created), 0)) "
			   "FROM entries INDEXED BY entries_by_task WHERE outbox = %lld AND id < %lld AND %s) "
			   "WHERE number = %lld;"
			   "DELETE FROM entries INDEXED BY entries_by_task WHERE outbox = %lld AND id < %lld AND %s",
			   number, keep_from, condition, number, number, keep_from, condition));
}

/* Returns an SQL condition for the task IDs in the range that the page lacks, or NULL. The caller frees it. */
static char *missing_from(const struct dtss_answer *page, uint64_t after, uint64_t last)
{
	sqlite3_str *sql = sqlite3_str_new(NULL);

	sqlite3_str_appendf(sql, "task_id > %lld AND task_id <= %lld AND task_id NOT IN (0", (long long)after,
			    (long long)last);
	for (size_t i = 0; i < page->u.list.count; i++)
		sqlite3_str_appendf(sql, ",%lld", (long long)page->u.list.tasks[i]->id.v);
	sqlite3_str_appendall(sql, ")");
	return sqlite3_str_finish(sql);
}

int outbox_ledger_forget(struct outbox_ledger *ledger, struct outbox_account *account, int64_t keep_from,
			 struct outbox_sweep *sweep, const struct dtss_answer *page)
{
	const long long number = account->number;
	const uint64_t next = page->u.list.next, last = next != 0 && next < sweep->until ? next : sweep->until;
	char *missing = missing_from(page, sweep->after, last);
	int rc = missing ? run(ledger, sqlite3_mprintf("BEGIN IMMEDIATE")) : -1;

	if (rc == 0)
		rc = forget(ledger, number, keep_from, missing);
	if (rc == 0)
		rc = forget(ledger, number, keep_from, "task_id IS NULL");
	if (rc == 0)
		rc = run(ledger, sqlite3_mprintf("REPLACE INTO sweeps VALUES (%lld, %lld, %lld); COMMIT", number,
						 (long long)last, (long long)sweep->until));
	sqlite3_free(missing);
	sweep->after = last;
	account->number = 0; /* Its limits may have moved, so it must be loaded again. */
	return rc;
}

int outbox_ledger_reject(struct outbox_ledger *ledger, const struct outbox_account *account,
			 const struct outbox_row_name *row, const char *reason, const struct sqlite3_value *task,
			 const struct sqlite3_value *payload)
{
	sqlite3_bind_text(ledger->add, 6, reason, -1, SQLITE_STATIC);
	sqlite3_bind_value(ledger->add, 7, task);
	sqlite3_bind_value(ledger->add, 8, payload);
	return add_entry(ledger, account, row);
}

/* Safe to delete: the operator has accepted the held rows. */
int outbox_ledger_release(struct outbox_ledger *ledger, const struct outbox_account *account)
{
	return run(ledger, sqlite3_mprintf("DELETE FROM holds WHERE outbox = %lld", (long long)account->number));
}

/* The hold stays, because the application's file may yet be replaced with one that has further old rows. */
int outbox_ledger_drop(struct outbox_ledger *ledger, const struct outbox_account *account, int64_t id, double created)
{
	static const char sql[] = "UPDATE outboxes SET forgotten_id = max(forgotten_id, ?), "
				  "forgotten_created = max(forgotten_created, ?) WHERE number = ?";
	sqlite3_stmt *update;
	int rc;

	if (sqlite3_prepare_v2(ledger->db, sql, -1, &update, NULL) != SQLITE_OK)
		return -1;
	sqlite3_bind_int64(update, 1, id);
	sqlite3_bind_double(update, 2, created);
	sqlite3_bind_int64(update, 3, account->number);
	rc = sqlite3_step(update);
	sqlite3_finalize(update);
	if (rc != SQLITE_DONE)
		return -1;
	return run(ledger, sqlite3_mprintf("UPDATE holds SET decision = %d WHERE outbox = %lld", OUTBOX_UNDECIDED,
					   (long long)account->number));
}

/* ---- requests ---- */

/* The ledger must be ended with request_end() in any case. */
static int request_begin(struct outbox_ledger *ret_ledger, const char *path)
{
	*ret_ledger = (struct outbox_ledger){ .db = NULL };
	(void)snprintf(ret_ledger->path, sizeof ret_ledger->path, "%s", path);
	return ledger_open(ret_ledger, REQUEST_LOCKED_MS);
}

static int request_end(struct outbox_ledger *ledger, int rc, struct problem *p)
{
	if (rc != 0)
		rc = problem_set(p, DTSS_E_IO, "%s: %s", ledger->path, sqlite3_errmsg(ledger->db));
	outbox_ledger_close(ledger);
	return rc;
}

/* Safe to overwrite: this store will give the same IDs to other tasks. */
int outbox_ledger_disown(const char *path, struct problem *p)
{
	struct outbox_ledger ledger;
	int rc = request_begin(&ledger, path);

	if (rc == 0)
		rc = run(&ledger,
			 sqlite3_mprintf("UPDATE entries SET task_id = NULL, error = 'the row became task ' || "
					 "task_id || ' of a store that has been removed' WHERE task_id NOT NULL"));
	return request_end(&ledger, rc, p);
}

int outbox_ledger_enroll(const char *path, const char *outbox, struct problem *p)
{
	struct outbox_ledger ledger;
	int rc = request_begin(&ledger, path);

	if (rc == 0)
		rc = add_account(&ledger, outbox);
	return request_end(&ledger, rc, p);
}

int outbox_ledger_decide(const char *path, const char *outbox, enum outbox_decision decision, struct problem *p)
{
	struct outbox_ledger ledger;
	int rc = request_begin(&ledger, path);

	if (rc == 0)
		rc = run(&ledger, sqlite3_mprintf("UPDATE holds SET decision = %d WHERE decision = %d AND "
						  "outbox = (SELECT number FROM outboxes WHERE path = %Q)",
						  (int)decision, OUTBOX_UNDECIDED, outbox));
	return request_end(&ledger, rc, p);
}

int outbox_ledger_outcome(const char *path, const char *ref, struct outbox_outcome *ret_outcome, struct problem *p)
{
	static const char sql[] = "SELECT task_id, ifnull(error, '') FROM entries WHERE ref = lower(?)";
	sqlite3_stmt *select = NULL;
	sqlite3 *db;
	int rc;

	memset(ret_outcome, 0, sizeof *ret_outcome);
	if (access(path, F_OK) != 0)
		return 0;
	if (sqlite3_open_v2(path, &db, SQLITE_OPEN_READWRITE, NULL) == SQLITE_OK &&
	    sqlite3_busy_timeout(db, LOCKED_MS) == SQLITE_OK &&
	    sqlite3_prepare_v2(db, sql, -1, &select, NULL) == SQLITE_OK &&
	    sqlite3_bind_text(select, 1, ref, -1, SQLITE_STATIC) == SQLITE_OK && sqlite3_step(select) == SQLITE_ROW) {
		ret_outcome->task_id = (uint64_t)sqlite3_column_int64(select, 0);
		(void)snprintf(ret_outcome->error, sizeof ret_outcome->error, "%s", sqlite3_column_text(select, 1));
	}
	rc = sqlite3_errcode(db);
	/* A ledger that is locked or has no tables is still being created. */
	if (rc == SQLITE_ROW || rc == SQLITE_DONE || rc == SQLITE_OK || rc == SQLITE_BUSY || rc == SQLITE_ERROR)
		rc = 0;
	else
		rc = problem_set(p, DTSS_E_IO, "%s: %s", path, sqlite3_errmsg(db));
	sqlite3_finalize(select);
	sqlite3_close(db);
	return rc;
}
