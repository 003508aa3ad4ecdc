/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include "store/sqlite/sqlite.h"

/*
 * SQLITE_ERROR is ambiguous. A damaged store that lacks a table causes it, but so does a statement that this version of SQLite
 * does not accept. Only the first is corruption, so the tables are examined with statements that every version accepts.
 */
static const struct {
	int oldest; /* the range of formats that have the table */
	int newest;
	const char *table;
	const char *columns;
} diagnose_tables[] = {
	{ 0, 5, "meta", "key, value" },
	{ 2, 5, "task", "id, data, first" },
	{ 2, 5, "spec", "id, data" },
	{ 2, 5, "attempt", "id, n, data" },
	{ 2, 5, "log", "fence, stream, offset, data" },
	{ 2, 2, "key", "key, data" },
	{ 2, 2, "worker", "name, data" },
	{ 2, 2, "history", "id, state, data, first" },
	{ 3, 5, "history", "id, state, finished, size, successor, culprit, queue, name, data, first" },
	{ 3, 5, "named", "kind, name, data" },
	{ 3, 5, "span", "n, first, last, marks, words" },
	{ 3, 5, "tally", "queue, state, count, size" },
	{ 3, 5, "event", "seq, total, data" },
	{ 3, 5, "batch", "seq, total, data" },
	{ 3, 5, "gone", "fence" },
};

static int diagnose_has_tables(sqlite3 *db, const char *schema, int format)
{
	char sql[256];
	size_t i;

	for (i = 0; i < sizeof diagnose_tables / sizeof diagnose_tables[0]; i++) {
		if (format < diagnose_tables[i].oldest || format > diagnose_tables[i].newest)
			continue;
		(void)snprintf(sql, sizeof sql, "SELECT %s FROM %s.%s LIMIT 0", diagnose_tables[i].columns, schema,
			       diagnose_tables[i].table);
		if (sqlite3_exec(db, sql, NULL, NULL, NULL) == SQLITE_ERROR)
			return 0;
	}
	return 1;
}

int sqlite_diagnose(sqlite3 *db, const char *schema, int format, int rc, char ret_text[SQLITE_TEXT_MAX])
{
	const int error = sqlite_error(db, rc);

	(void)snprintf(ret_text, SQLITE_TEXT_MAX, "%s",
		       sqlite3_errcode(db) != SQLITE_OK ? sqlite3_errmsg(db) : sqlite3_errstr(rc));
	return rc == SQLITE_ERROR && !diagnose_has_tables(db, schema, format) ? DTSS_E_CORRUPT : error;
}
