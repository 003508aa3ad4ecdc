/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_OUTBOX_TABLE_H
#define DTSSD_OUTBOX_TABLE_H

#include "dtssd/outbox/outbox_delivery.h"
#include "dtssd/outbox/outbox_file.h"
#include "dtssd/outbox/outbox_ledger.h"
#include "dtssd/outbox/outbox_rejection.h"
#include "dtssd/outbox/outbox_stall.h"

/*
 * The table dtss_outbox in the SQLite file of one application. The outcome of a row is written to the ledger. A write-back
 * outbox gets it in the row too; a read-only outbox has no column task_id.
 */
#define OUTBOX_WAITS "task_id IS NULL AND error IS NULL"
#define OUTBOX_CREATE                                                                                                  \
	"CREATE TABLE IF NOT EXISTS dtss_outbox(id INTEGER PRIMARY KEY AUTOINCREMENT, task TEXT NOT NULL, "            \
	"payload BLOB, ref BLOB NOT NULL DEFAULT (randomblob(16)), "
#define OUTBOX_SQL                                                                                                     \
	OUTBOX_CREATE "task_id INTEGER, error TEXT); "                                                                 \
		      "CREATE INDEX IF NOT EXISTS dtss_outbox_waits ON dtss_outbox(id) WHERE " OUTBOX_WAITS ";"
#define OUTBOX_READ_ONLY_SQL OUTBOX_CREATE "created REAL NOT NULL DEFAULT (julianday('now')));"
#define OUTBOX_REF_SQL "substr(lower(hex(ref)), 1, 32)"
#define OUTBOX_BATCH_ROWS 1000
#define OUTBOX_JULIAN_1970 2440587.5

/* The held rows that have been read so far; see held_before in struct outbox_account. */
struct outbox_held {
	uint64_t count;
	int64_t last_id;
	double last_created;
};

struct outbox_table {
	struct outbox_file file;
	struct outbox_ledger *ledger;
	struct outbox_account account;
	struct outbox_stall stall;
	struct outbox_blocked blocked;
	int has_skipped_task; /* 1: this pass may have left a row waiting that is no message. */
	int resumed;          /* The pass that the last scheduler had begun was taken up. */
	int read_only;
	int64_t oldest;    /* the lowest ID in the table */
	int64_t keep_from; /* The ledger may forget the rows below this ID. 0: not known yet */
	int64_t from;      /* After it has skipped a row, the pass continues at this ID. */
	/* In a read-only outbox, this row and all rows before it are processed or held. Its ID is 0 if there is none. */
	struct outbox_row_name processed;
	struct outbox_held held;
};

struct outbox_row {
	struct outbox_task task;
	struct sqlite3_value *text, *payload;
	char key[48];
};

/*
 * The next rows, which are all tasks or all messages. Their IDs have no gaps, so that a receipt names them by the first and their
 * count.
 */
struct outbox_batch {
	size_t count;
	int last;               /* No row follows the batch. */
	struct problem problem; /* why the first row is rejected */
	struct dtss_task_spec specs[OUTBOX_BATCH_ROWS];
	struct outbox_row_name names[OUTBOX_BATCH_ROWS];
	struct outbox_row rows[OUTBOX_BATCH_ROWS];
};

/*
 * Returns 0, also for an empty batch, or DTSS_E_AGAIN if the table cannot be read now. Any other error is the reason why the
 * batch's only row is not a task. The file must be open.
 */
int outbox_table_read(struct outbox_table *table, struct outbox_batch *ret_batch);
void outbox_batch_clear(struct outbox_batch *batch);
/* Looks up a ref for the row with this ID, as in struct outbox_refs. The file must be open. */
int outbox_table_find_ref(struct outbox_table *table, int64_t row, const char *ref, uint64_t *ret_task);
/* Call this before submitting a batch. It and the following functions return 0 or DTSS_E_AGAIN. */
int outbox_table_prepare(struct outbox_table *table, const struct outbox_batch *batch);
/* Records the batch's problem as the verdict on its first row, and replaces that row's specification and key by a stand-in's. */
int outbox_table_condemn(struct outbox_table *table, struct outbox_batch *batch);
/* These record the outcome of the first rows of the batch. */
int outbox_table_accept(struct outbox_table *table, const struct outbox_batch *batch, const dtss_task_id *ids,
			size_t count);
int outbox_table_reject(struct outbox_table *table, const struct outbox_batch *batch);
/* These call outbox_ledger_sweep() and outbox_ledger_forget() for the table. */
int outbox_table_sweep(struct outbox_table *table, struct outbox_sweep *ret_sweep);
int outbox_table_forget(struct outbox_table *table, struct outbox_sweep *sweep, const struct dtss_answer *page);
/* Starts a new pass at the oldest waiting row. The outcome of the last submit must have been recorded. */
void outbox_table_rewind(struct outbox_table *table);
/* Carries out the account's decision about the held rows, and starts a new pass, under the same condition. 0 or DTSS_E_AGAIN. */
int outbox_table_settle_held(struct outbox_table *table);

#endif
