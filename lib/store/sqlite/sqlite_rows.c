/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include <string.h>
#include "store/sqlite/sqlite.h"

/*
 * A statement costs SQLite more than the row that it writes: cursors are opened, and the tree is descended from its root. So
 * the rows of a batch wait in lists, which SQLite sees as a virtual table, and one statement writes a whole list:
 *
 *      sqlite_row_add() ──► a list ──► INSERT INTO history SELECT ... FROM waiting
 *
 * Whoever reads or changes a table in another way writes its lists first.
 */
#define ROWS_MAX 256 /* of a list: more would save nothing that can be measured */

#define ROWS_TABLE "CREATE TABLE x(id, data, first, state, finished, size, successor, culprit, queue, name)"
enum rows_column {
	ROWS_ID,
	ROWS_DATA,
	ROWS_FIRST,
	ROWS_STATE,
	ROWS_FINISHED,
	ROWS_SIZE,
	ROWS_SUCCESSOR,
	ROWS_CULPRIT,
	ROWS_QUEUE,
	ROWS_NAME
};

static const int rows_statements[SQLITE_LISTS] = {
	[SQLITE_LIST_SPEC] = STATEMENT_SPEC_PUT,
	[SQLITE_LIST_TASK] = STATEMENT_TASK_PUT,
	[SQLITE_LIST_HISTORY] = STATEMENT_HISTORY_PUT,
};

/* One statement runs at a time, so one cursor is enough. */
struct sqlite_rows {
	sqlite3_vtab table; /* first */
	sqlite3_vtab_cursor cursor;
	const struct sqlite_row *at, *end;
	uint8_t data[SQLITE_PACKED_ROOM], first[SQLITE_PACKED_ROOM]; /* of the row that it is at */
	size_t counts[SQLITE_LISTS];
	struct sqlite_row lists[SQLITE_LISTS][ROWS_MAX];
};

/* ---- the virtual table ---- */

static struct sqlite_rows *rows_of(sqlite3_vtab_cursor *cursor)
{
	return (struct sqlite_rows *)cursor->pVtab;
}

static int rows_connect(sqlite3 *db, void *rows, int argc, const char *const *argv, sqlite3_vtab **ret_table,
			char **ret_error)
{
	(void)argc;
	(void)argv;
	(void)ret_error;
	*ret_table = rows;
	return sqlite3_declare_vtab(db, ROWS_TABLE);
}

static int rows_best_index(sqlite3_vtab *table, sqlite3_index_info *info)
{
	(void)table;
	info->estimatedCost = ROWS_MAX;
	return SQLITE_OK;
}

static int rows_disconnect(sqlite3_vtab *table)
{
	(void)table;
	return SQLITE_OK;
}

static int rows_open(sqlite3_vtab *table, sqlite3_vtab_cursor **ret_cursor)
{
	*ret_cursor = &((struct sqlite_rows *)table)->cursor;
	return SQLITE_OK;
}

static int rows_close(sqlite3_vtab_cursor *cursor)
{
	(void)cursor;
	return SQLITE_OK;
}

/* sqlite_rows_write() has put the cursor on the first row. */
static int rows_filter(sqlite3_vtab_cursor *cursor, int index, const char *text, int argc, sqlite3_value **argv)
{
	(void)cursor;
	(void)index;
	(void)text;
	(void)argc;
	(void)argv;
	return SQLITE_OK;
}

static int rows_next(sqlite3_vtab_cursor *cursor)
{
	rows_of(cursor)->at++;
	return SQLITE_OK;
}

static int rows_eof(sqlite3_vtab_cursor *cursor)
{
	return rows_of(cursor)->at == rows_of(cursor)->end;
}

static sqlite3_int64 rows_number(const struct sqlite_row *row, int column)
{
	switch (column) {
	case ROWS_STATE:
		return row->state;
	case ROWS_FINISHED:
		return row->finished_ns;
	case ROWS_SIZE:
		return (sqlite3_int64)row->size;
	case ROWS_SUCCESSOR:
		return (sqlite3_int64)row->successor;
	case ROWS_CULPRIT:
		return (sqlite3_int64)row->culprit;
	default:
		return (sqlite3_int64)row->record->id;
	}
}

/* NULL is SQL's NULL. SQLite has written a row before it asks for the next, so the room serves them all. */
static void rows_record(sqlite3_context *result, const void *record, size_t len, uint8_t room[SQLITE_PACKED_ROOM])
{
	size_t packed = record != NULL ? sqlite_pack_record(record, len, room) : 0;

	sqlite3_result_blob(result, packed > 0 ? room : record, (int)(packed > 0 ? packed : len), SQLITE_STATIC);
}

static int rows_column(sqlite3_vtab_cursor *cursor, sqlite3_context *result, int column)
{
	const struct sqlite_row *row = rows_of(cursor)->at;

	if (column == ROWS_DATA)
		rows_record(result, row->record->data, row->record->len, rows_of(cursor)->data);
	else if (column == ROWS_FIRST)
		rows_record(result, row->first, row->first_len, rows_of(cursor)->first);
	else if (column == ROWS_QUEUE)
		sqlite3_result_text(result, row->spec.queue, (int)row->spec.queue_len, SQLITE_STATIC);
	else if (column == ROWS_NAME)
		sqlite3_result_text(result, row->spec.name, (int)row->spec.name_len, SQLITE_STATIC);
	else
		sqlite3_result_int64(result, rows_number(row, column));
	return SQLITE_OK;
}

static int rows_rowid(sqlite3_vtab_cursor *cursor, sqlite3_int64 *ret_id)
{
	*ret_id = rows_number(rows_of(cursor)->at, ROWS_ID);
	return SQLITE_OK;
}

/* Without xCreate it is there under its own name, and nothing of it stands in the file. */
static const sqlite3_module rows_module = {
	.xConnect = rows_connect,
	.xBestIndex = rows_best_index,
	.xDisconnect = rows_disconnect,
	.xOpen = rows_open,
	.xClose = rows_close,
	.xFilter = rows_filter,
	.xNext = rows_next,
	.xEof = rows_eof,
	.xColumn = rows_column,
	.xRowid = rows_rowid,
};

/* ---- the lists ---- */

/* SQLite frees them with the connection, and also when this fails. */
int sqlite_rows_open(struct sqlite_store *s)
{
	s->rows = calloc(1, sizeof *s->rows);
	return s->rows != NULL ? sqlite3_create_module_v2(s->writer, "waiting", &rows_module, s->rows, free) :
				 SQLITE_NOMEM;
}

/* A task's row without a first attempt must keep the stored one. If no row is like that, SQLite need not read the old rows. */
static int rows_statement(const struct sqlite_rows *rows, enum sqlite_list list)
{
	if (list != SQLITE_LIST_TASK)
		return rows_statements[list];
	for (const struct sqlite_row *row = rows->at; row != rows->end; row++)
		if (row->first == NULL)
			return rows_statements[list];
	return STATEMENT_TASK_REPLACE;
}

int sqlite_rows_write(struct sqlite_store *s, enum sqlite_list list)
{
	struct sqlite_rows *rows = s->rows;

	if (rows->counts[list] == 0)
		return SQLITE_OK;
	rows->at = rows->lists[list];
	rows->end = rows->at + rows->counts[list];
	rows->counts[list] = 0;
	return sqlite_run(s, rows_statement(rows, list));
}

int sqlite_rows_write_all(struct sqlite_store *s)
{
	int list, rc = SQLITE_OK;

	for (list = 0; list < SQLITE_LISTS && rc == SQLITE_OK; list++)
		rc = sqlite_rows_write(s, (enum sqlite_list)list);
	return rc;
}

int sqlite_row_add(struct sqlite_store *s, enum sqlite_list list, const struct sqlite_row *row)
{
	struct sqlite_rows *rows = s->rows;
	struct sqlite_row *copy = &rows->lists[list][rows->counts[list]++];
	int fits = row->spec.queue_len + row->spec.name_len <= sizeof copy->text;

	*copy = *row;
	if (list == SQLITE_LIST_HISTORY && fits) {
		copy->spec.queue = memcpy(copy->text, row->spec.queue, row->spec.queue_len);
		copy->spec.name = memcpy(copy->text + row->spec.queue_len, row->spec.name, row->spec.name_len);
	}
	return rows->counts[list] == ROWS_MAX || !fits ? sqlite_rows_write(s, list) : SQLITE_OK;
}

void sqlite_rows_forget(struct sqlite_store *s)
{
	memset(s->rows->counts, 0, sizeof s->rows->counts);
}
