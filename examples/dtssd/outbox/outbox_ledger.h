/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_OUTBOX_LEDGER_H
#define DTSSD_OUTBOX_LEDGER_H

#include <stdint.h>
#include "common/problem.h"
#include "dtssd/outbox/outbox_ref.h"

struct dtss_answer;
struct sqlite3_value;

#define OUTBOX_ROWS_KEPT 100000 /* The outcome of a row is kept for this many more rows, and while its task exists. */

/*
 * The ledger is the scheduler's own SQLite file FILE.outboxes.db. It stores the outcome of each row.
 * A row is identified by its random ref, because an application that restores a backup reuses row IDs.
 *
 * The functions that take a ledger return 0, or -1 with the error in ledger->db.
 */
struct outbox_ledger {
	char path[PATH_LEN_MAX + 16];
	struct sqlite3 *db;
	struct sqlite3_stmt *find, *task, *add;
};

/* The operator's order for the held rows of an outbox. The values are stored. */
enum outbox_decision { OUTBOX_UNDECIDED = 0, OUTBOX_ACCEPT = 1, OUTBOX_DROP = 2 };

struct outbox_row_name {
	int64_t id;
	double created;
	char ref[OUTBOX_REF_CAP];
};

/* The ledger's record of one outbox. */
struct outbox_account {
	int64_t number;   /* 0 until it is loaded */
	int64_t position; /* the first row of the last submit if older rows were left waiting, otherwise 0 */
	/* Rows with an ID and a creation time up to these were processed, and their entries have been deleted. */
	int64_t forgotten_id;
	double forgotten_created;
	/* Rows that were created before this time are held, because another store may have processed them. 0: none are. */
	double held_before;
	enum outbox_decision decision; /* that has yet to be carried out */
	/* The row that is being rejected, without its creation time; see outbox_rejection.h. Its ID is 0 if there is none. */
	struct outbox_row_name condemned;
	char verdict[PROBLEM_SENTENCE_MAX];
};

/* A sweep looks for the entries of removed tasks, among the task IDs above after and up to until. */
struct outbox_sweep {
	uint64_t after;
	uint64_t until;
};

struct outbox_outcome {
	uint64_t task_id;                 /* 0 if the row has not become a task */
	char error[PROBLEM_SENTENCE_MAX]; /* why the row was rejected, or "" */
};

/* Creates the ledger and the account if they do not exist. A new account holds all rows that are older than itself. */
int outbox_ledger_load(struct outbox_ledger *ledger, const char *path, struct outbox_account *ret_account);
void outbox_ledger_close(struct outbox_ledger *ledger);
int outbox_ledger_set_position(struct outbox_ledger *ledger, struct outbox_account *account, int64_t position);
/* Returns 1 if the row has been processed. */
int outbox_ledger_has(struct outbox_ledger *ledger, const struct outbox_account *account,
		      const struct outbox_row_name *row);
/* Returns 1 if a row with this ref has been processed. Its task ID is 0 if it was rejected. */
int outbox_ledger_task(struct outbox_ledger *ledger, const char *ref, uint64_t *ret_task);
/* Records the rows' task IDs. */
int outbox_ledger_accept(struct outbox_ledger *ledger, const struct outbox_account *account,
			 const struct outbox_row_name *rows, const dtss_task_id *ids, size_t count);
/* Records why a row is about to be rejected. With a NULL row and reason, it records that the rejection is complete. */
int outbox_ledger_set_verdict(struct outbox_ledger *ledger, struct outbox_account *account,
			      const struct outbox_row_name *row, const char *reason);
/* Returns the rest of the current sweep, or else a new one for the rows with IDs below keep_from. It may be empty. */
int outbox_ledger_sweep(struct outbox_ledger *ledger, const struct outbox_account *account, int64_t keep_from,
			struct outbox_sweep *ret_sweep);
/*
 * Advances the sweep by a page of the tasks after sweep->after. Of the rows with IDs below keep_from, it deletes the entries of
 * those that were rejected, and of those whose task is missing from the page.
 */
int outbox_ledger_forget(struct outbox_ledger *ledger, struct outbox_account *account, int64_t keep_from,
			 struct outbox_sweep *sweep, const struct dtss_answer *page);
/* The entry keeps the row's contents, because the application will delete the row. */
int outbox_ledger_reject(struct outbox_ledger *ledger, const struct outbox_account *account,
			 const struct outbox_row_name *row, const char *reason, const struct sqlite3_value *task,
			 const struct sqlite3_value *payload);
/* Stops holding rows. This and the next function carry out the account's decision; load the account again afterwards. */
int outbox_ledger_release(struct outbox_ledger *ledger, const struct outbox_account *account);
/* Makes the rows count as processed whose IDs and creation times are at most these. */
int outbox_ledger_drop(struct outbox_ledger *ledger, const struct outbox_account *account, int64_t id, double created);

/* The following functions use a connection of their own to the ledger at path, so any thread may call them. 0 or DTSS_E_IO. */

/* Replaces all task IDs by an error, because they are those of another store. The rows still count as processed. */
int outbox_ledger_disown(const char *path, struct problem *p);
/* Creates the account of an outbox durably, unless it exists. */
int outbox_ledger_enroll(const char *path, const char *outbox, struct problem *p);
/* Records a decision durably, unless an earlier one has yet to be carried out. */
int outbox_ledger_decide(const char *path, const char *outbox, enum outbox_decision decision, struct problem *p);
int outbox_ledger_outcome(const char *path, const char *ref, struct outbox_outcome *ret_outcome, struct problem *p);

#endif
