/* SPDX-License-Identifier: MIT */
#ifndef DTSS_STORE_SQLITE_SNAPSHOT_H
#define DTSS_STORE_SQLITE_SNAPSHOT_H

#include "store/sqlite/sqlite.h"

/* Checking, backing up and restoring a store. These read the file without taking the store's lock. */

/* A connection to a store file of any released format. */
struct sqlite_snapshot {
	const struct sqlite_message *message;
	sqlite3 *db;
	int format;
	uint64_t epoch;
	struct dtss_meta_record meta; /* next_task is 0 if no scheduler has used the store */
	int64_t newest_ns;            /* the latest time in any task; set by sqlite_verify() */
};

/* ---- sqlite_snapshot.c ---- */

#define SQLITE_URI_MAX (3 * (SQLITE_LENGTH_MAX + 16) + 32) /* for a store's path, a suffix and a short query */
void sqlite_snapshot_uri(const char *path, const char *query, char ret_uri[SQLITE_URI_MAX]);
/* Calls use() with a read-only connection to message->path, and returns its result. It may be called twice. */
int sqlite_snapshot_read(const struct sqlite_message *message, int (*use)(struct sqlite_snapshot *from, void *ctx),
			 void *ctx);
/* Calls change() with a connection to path, a private copy, and then syncs that file. */
int sqlite_snapshot_change(const struct sqlite_message *message, const char *path,
			   int (*change)(struct sqlite_snapshot *copy, void *ctx), void *ctx);
/* Reports an SQLite result code. */
int sqlite_snapshot_fail(const struct sqlite_snapshot *s, int rc);
/* The first column of the first row of a query; 0 if there is no row. */
int sqlite_snapshot_number(const struct sqlite_snapshot *s, const char *sql, uint64_t *ret_number);
int sqlite_snapshot_summary(const struct sqlite_snapshot *s, struct dtss_sqlite_summary *ret_summary);

/* ---- sqlite_verify.c ---- */

int sqlite_verify(struct sqlite_snapshot *s);
/* Checks the structure of the database that is attached as schema. DTSS_E_CORRUPT comes with SQLite's first finding. */
int sqlite_verify_pages(struct sqlite_snapshot *s, const char *schema);
/* The part of sqlite_verify() that compares the table log with its checksums. Its message needs unpacked(). */
int sqlite_verify_chunks(struct sqlite_snapshot *s);
/* Stores a checksum of all rows, which sqlite_verify() compares until a scheduler uses the file. */
int sqlite_verify_seal(struct sqlite_snapshot *copy);
#define SQLITE_VERIFY_UNSEAL "DELETE FROM meta WHERE key = 'backup';"

/* ---- sqlite_backup.c ---- */

struct sqlite_copy {
	const struct sqlite_message *target;
	char path[SQLITE_NAME_MAX]; /* of a temporary file next to the target; the caller removes it; "": none */
	int64_t newest_ns;          /* as in the snapshot */
};

/* Creates a temporary file next to target->path. Returns its descriptor, or an error with ret_path empty. */
int sqlite_copy_create(const struct sqlite_message *target, char ret_path[SQLITE_NAME_MAX]);
/* Verifies the store at source->path and copies it, together with the state of its outboxes. */
int sqlite_copy_make(const struct sqlite_message *source, struct sqlite_copy *copy);

/* ---- sqlite_tokens.c ---- */

/* The access tokens of a store that is replaced, and of its replacement. A zeroed structure is empty. */
struct sqlite_tokens {
	sqlite3 *old;      /* a copy in memory of those of the replaced store; NULL: it cannot be read */
	sqlite3 *restored; /* likewise, those of the backup; NULL if they were replaced */
	int are_carried;   /* 1: the replacement has the tokens of the replaced store. */
	int has_cells;     /* 1: The backup has a cell map. */
};

/* Reads the tokens of the store that is replaced. It may be damaged. */
void sqlite_tokens_note_old(struct sqlite_tokens *t, const struct sqlite_snapshot *old);
/* Puts them into the private copy of the backup, unless they are older or unrelated. Returns an SQLite result code. */
int sqlite_tokens_carry(struct sqlite_tokens *t, const struct sqlite_snapshot *copy);
/* If the tokens were not carried over, appends a line to the message that says who has access now. */
void sqlite_tokens_warn(const struct sqlite_tokens *t, int had_store, const struct sqlite_message *message);
void sqlite_tokens_close(struct sqlite_tokens *t);

/* ---- sqlite_outbox.c ---- */

#define SQLITE_OUTBOX_LEDGER ".outboxes.db"

/* Temporary files next to the store, or "". The caller closes the descriptor, and removes the files after an error. */
struct sqlite_outbox_files {
	char list[SQLITE_NAME_MAX];
	char ledger[SQLITE_NAME_MAX];
	int ledger_fd;
};

/* Copies the outbox files of the store at source->path into tables of its copy. */
int sqlite_outbox_embed(const struct sqlite_snapshot *copy, const struct sqlite_message *source);
/* Moves those tables into files for the store at copy->message->path. May leave a warning in the message. */
int sqlite_outbox_extract(const struct sqlite_snapshot *copy, struct sqlite_outbox_files *files);
/* Gives the files their names. The previous ledger must be out of the way. Returns 0, or -1 with errno. */
int sqlite_outbox_place(const char *store, const struct sqlite_outbox_files *files);

#endif
