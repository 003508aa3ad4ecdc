/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_OUTBOX_TABLE_H
#define DTSSD_OUTBOX_TABLE_H

#include <stdint.h>
#include <sys/stat.h>
#include "common/json/json.h"

/* The table dtss_outbox in the SQLite file of one application. */
#define OUTBOX_WAITS "task_id IS NULL AND error IS NULL"
#define OUTBOX_SQL                                                                                                     \
	"CREATE TABLE IF NOT EXISTS dtss_outbox(id INTEGER PRIMARY KEY AUTOINCREMENT, task TEXT NOT NULL, "            \
	"payload BLOB, ref BLOB NOT NULL DEFAULT (randomblob(16)), task_id INTEGER, error TEXT); "                     \
	"CREATE INDEX IF NOT EXISTS dtss_outbox_waits ON dtss_outbox(id) WHERE " OUTBOX_WAITS ";"
#define OUTBOX_BATCH_ROWS 1000

struct outbox_table {
	const char *path;
	struct sqlite3 *db;
	struct stat opened; /* tells when another file has taken its place */
	int complained;     /* The log has the present trouble already. */
};

struct outbox_row {
	struct json_reader reader;
	json_t *task;
	struct sqlite3_value *payload;
	char key[48];
};

/* The oldest rows that wait. Their ids have no gaps, so that a receipt names them by the first and their count. */
struct outbox_batch {
	int64_t first;
	size_t count;
	struct problem problem; /* why the first row is refused */
	struct dtss_task_spec specs[OUTBOX_BATCH_ROWS];
	struct outbox_row rows[OUTBOX_BATCH_ROWS];
};

/* 0, also when no row waits; DTSS_E_AGAIN when the table cannot be read now; or why the first row is no task. */
int outbox_table_read(struct outbox_table *table, struct outbox_batch *ret_batch);
void outbox_batch_clear(struct outbox_batch *batch);
/* These two write down what became of the first rows of the batch. They return 0 or DTSS_E_AGAIN. */
int outbox_table_accept(struct outbox_table *table, int64_t first, const dtss_task_id *ids, size_t count);
int outbox_table_refuse(struct outbox_table *table, int64_t id, const char *reason);
void outbox_table_close(struct outbox_table *table);

#endif
