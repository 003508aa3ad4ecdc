/* SPDX-License-Identifier: MIT */
#ifndef DTSS_STORE_SQLITE_H
#define DTSS_STORE_SQLITE_H

#include <limits.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/stat.h>
#include <sqlite3.h>
#include <dtss/store.h>
#include "base/keep.h"
#include "codec/words.h"
#include "base/check.h"
#include "store/sqlite/sqlite_schema.h"

#ifdef __APPLE__
#define st_mtim st_mtimespec
#endif

#define SQLITE_FILE_PATH_MAX PATH_MAX
#define SQLITE_NAME_MAX (SQLITE_FILE_PATH_MAX + 64) /* room for a path and a suffix */
#define SQLITE_LENGTH_MAX 504                       /* SQLite opens no database with a longer path. */
#define SQLITE_FILE_HEADER 100
/* Pages, or KiB if negative. The writer's is small: SQLite walks through all of it at most commits, and old pages are seldom written again. */
#define SQLITE_CACHE "PRAGMA cache_size=1024; PRAGMA cache_spill=-32768;"
#define SQLITE_CACHE_LOAD "PRAGMA cache_size=-1024;"
#define SQLITE_CACHE_LISTS "PRAGMA cache_size=-65536;" /* what the spans of 10,000,000 tasks take, and more */

/* An operation that waits for poll, with its query behind it. */
struct sqlite_op {
	struct sqlite_op *next;
	uint64_t token;
	uint32_t type;
	int32_t result;
	int grouped; /* its answer is that of the open transaction */
	union {
		uint64_t epoch;
		uint64_t seq;
		uint64_t id;
		const struct dtss_task_query *query; /* LIST, FIND */
		struct dtss_log_chunk log;
		struct dtss_scan scan;
	} u;
};

/* What the history has columns for. */
struct sqlite_spec {
	const char *name; /* without a NUL */
	const char *queue;
	uint32_t name_len;
	uint32_t queue_len;
	size_t size; /* of the SPEC record */
};

#define SQLITE_PACKED_MAX 2048 /* bytes of a record that is packed: a longer one would gain less than a twentieth */
#define SQLITE_PACKED_ROOM (SQLITE_PACKED_MAX + 16)

#define SQLITE_SHORT_TEXT 48 /* most names and queues together are shorter */

/* A row that waits to be written with others. Its records stay where they are until then. */
struct sqlite_row {
	const struct dtss_record *record; /* SPEC or TASK */
	const void
		*first; /* the record of the first attempt; NULL: that of a live task stays, a finished one has none */
	size_t first_len;
	/* The rest is for the history. */
	struct sqlite_spec spec;
	int64_t finished_ns;
	uint64_t size;
	uint64_t successor;
	uint64_t culprit;
	uint32_t state;
	char text[SQLITE_SHORT_TEXT];
};

enum sqlite_list { SQLITE_LIST_SPEC, SQLITE_LIST_TASK, SQLITE_LIST_HISTORY, SQLITE_LISTS };

struct sqlite_vfs {
	sqlite3_vfs base;  /* first */
	sqlite3_vfs *real; /* NULL: it is not registered */
	int powersafe;     /* as the database file says */
	int lazy;          /* 1: only checkpoints are synced, as with synchronous=NORMAL */
	char name[32];
};

#define SQLITE_KNOWN_WORDS 8 /* With more, the specification is read again. */

/* Of one of the newest tasks. */
struct sqlite_known {
	uint64_t id; /* 0: none */
	struct sqlite_spec spec;
	uint64_t words[SQLITE_KNOWN_WORDS]; /* of name, queue, labels, dependencies and ancestors */
	uint32_t word_count;
	char text[SQLITE_SHORT_TEXT];
};

#define SQLITE_SWEEP_BYTES 1048576 /* of output that a transaction takes away, and twice what it writes: some ms */

#define SQLITE_PATIENCE_MS 5000 /* for readers of the file, while it is opened */
#define SQLITE_KNOWN_MAX 8192   /* 1.3 MB, taken only as there are tasks */

struct sqlite_index;

#define SQLITE_TALLIES 64
#define SQLITE_TALLY_QUEUE 48                                   /* most names are shorter */
#define SQLITE_TALLY_BYTES (8 + 8 + 1 + 1 + SQLITE_TALLY_QUEUE) /* of one in the row of all, at most */

struct sqlite_tally {
	int64_t count;
	int64_t size;
	uint32_t state;
	uint32_t queue_len;
	char queue[SQLITE_TALLY_QUEUE];
};

/* To be added to what stands in the table. */
struct sqlite_tallies {
	struct sqlite_tally all[SQLITE_TALLIES];
	uint32_t count;
	int loaded;
	int changed; /* since the last commit */
	uint8_t row[SQLITE_TALLIES * SQLITE_TALLY_BYTES];
};

/* A table of batches, of which the newest are kept. */
struct sqlite_kept {
	uint64_t total; /* bytes that ever were in it */
	uint64_t gone;  /* bytes that are in it no more */
};

/* What the transaction may change, beside the file. */
struct sqlite_head {
	uint64_t epoch;
	uint64_t seq;
	uint64_t hash;  /* of the batch that ended at seq */
	int hash_known; /* 0: no readable META record names that batch */
	int leads;
	struct sqlite_kept events;
	struct sqlite_kept batches;
};

#define SQLITE_WATCH_BYTES 12288

enum sqlite_moved { SQLITE_IN_PLACE, SQLITE_WAL_UNLINKED, SQLITE_UNLINKED, SQLITE_OVERWRITTEN };

/* The files that the store has open, as they were last seen. */
struct sqlite_watch {
	struct stat database; /* st_nlink is 0 before the first connection */
	struct stat wal;
	struct stat shm;
	sqlite3_file *file;             /* of the database; NULL while there is no connection */
	const volatile uint32_t *index; /* of the WAL, in shared memory; may be NULL */
	uint32_t checkpoints[3];        /* changes with every checkpoint */
	int has_pages;
	int bytes;                               /* that are compared */
	unsigned char pages[SQLITE_WATCH_BYTES]; /* the start of the database at that checkpoint */
	enum sqlite_moved moved;
	int is_sound; /* nothing else had failed when it was unlinked */
};

struct sqlite_limit {
	uint64_t bytes_max; /* 0: there is none, and used is not maintained */
	uint64_t page_bytes;
	uint64_t used;     /* bytes of the pages that hold data */
	int cannot_shrink; /* 1: a VACUUM has failed, and is not repeated */
	int has_room;      /* 1: the disk had ample space earlier in this transaction */
	int is_shrinkable; /* 1: the file has auto_vacuum=INCREMENTAL */
};

struct sqlite_shrink {
	int is_behind;   /* 1: the file had too many free pages after the last transaction */
	int has_stepped; /* 1: the last transaction has shortened the file */
	uint64_t due_ns; /* the earliest time of the next step */
	uint64_t pages;  /* of the file after the last step */
};

struct sqlite_store {
	struct dtss_store base;
	struct sqlite_store *next; /* of those that are locked */
	char path[SQLITE_FILE_PATH_MAX + 8];
	int lock_fd;
	int claim_fd; /* of the database, for sqlite_claim(); valid only while lock_fd is */
	int index_fd; /* likewise of PATH-shm, for sqlite_pin() */
	struct sqlite_watch watch;
	struct sqlite_limit limit;
	struct sqlite_shrink shrink;
	int patience_ms;          /* how long a connection that is made now waits for others that read the file */
	struct sqlite_vfs vfs;    /* of the writer */
	struct sqlite_rows *rows; /* likewise */
	sqlite3 *writer;
	sqlite3 *reader;
	sqlite3_stmt *statements[STATEMENTS];
	sqlite3_stmt *checksum_put; /* Both are NULL until their table exists. */
	sqlite3_stmt *checksum_get;
	sqlite3_stmt *checksum_from;
	uint8_t identity[DTSS_IDENTITY_LEN];
	struct sqlite_head head;  /* durable */
	struct sqlite_head group; /* as it will be when the open transaction is */
	int group_open;
	size_t group_bytes;
	int64_t sweep_left;     /* bytes of output that the open transaction may still take away */
	int swept;              /* 1: the table gone is empty */
	uint64_t logged;        /* no attempt with a greater fence has output */
	uint64_t event_bytes;   /* to keep */
	uint64_t unasked;       /* bytes of batches since somebody followed */
	int followed;           /* 0: batches are not kept whole */
	unsigned char *encoded; /* room for a batch as bytes */
	size_t encoded_cap;
	int wal_pages;           /* in the WAL after the last commit */
	int wal_commits;         /* that were synced since the last checkpoint */
	int failed;              /* 0, or the error of every further operation */
	int reopen;              /* 1: what is in the file must be settled before it is used again */
	struct sqlite_op *first; /* submitted and not yet polled */
	struct sqlite_op **last;
	size_t op_count;
	struct sqlite_known *known; /* by id % SQLITE_KNOWN_MAX */
	uint64_t spec_at;           /* the row on which STATEMENT_SPECS_FROM stands; 0: none */
	struct sqlite_index *index; /* sqlite_index.c */
	struct sqlite_tallies tallies;
	const struct dtss_record *pending; /* an ATTEMPT that goes into the row of the TASK that follows */
	uint64_t run_first, run_length;    /* rows of live tasks that go: sqlite_record.c */
	int early;                         /* 1: a record of the batch came before another that it needs */
	int load_phase;
	int load_column;                    /* the next of the row that the reader stands on; 0: it stands on none */
	uint64_t load_id;                   /* of that row */
	int load_tried;                     /* its attempts but the first are still to come */
	uint8_t loaded[SQLITE_PACKED_ROOM]; /* the last record of the load, if it was packed */
	struct keep keep;                   /* what the last completion points to */
	struct dtss_record *records;
	size_t record_count;
	size_t record_cap;
	struct dtss_ended *ended;
	size_t ended_count;
	size_t ended_cap;
	struct dtss_sum *sums;
	size_t sum_count;
	size_t sum_cap;
	struct dtss_batch **batches;
	size_t batch_count;
	size_t batch_cap;
};

/* A sentence for people, about one file. */
struct sqlite_message {
	char *text; /* NULL: nobody wants it */
	size_t cap;
	const char *path;
};

/* ---- sqlite_file.c: what is done to the file without SQLite ---- */

/* Writes "PATH: reason" and returns error. */
int sqlite_say(const struct sqlite_message *message, int error, const char *format, ...)
	__attribute__((format(printf, 3, 4)));
/* 0: a store of ours, as far as the header tells. 1: nothing there, or an empty file. Or an error. */
int sqlite_file_check(const struct sqlite_message *message);
int sqlite_file_check_header(const struct sqlite_message *message, const unsigned char *header, off_t size);
int sqlite_file_uses_wal(const unsigned char *header);
/* The format of the tables, as the header has it. */
int sqlite_file_format(const struct sqlite_message *message);
/* Puts a new store there, whole or not at all. page_bytes 0 selects the default. */
int sqlite_file_create(const struct sqlite_message *message, int page_bytes);
/* The two halves of that: an empty store, *ret_path of SQLITE_FILE_PATH_MAX + 8 bytes; and its name. */
int sqlite_file_new(const struct sqlite_message *message, int page_bytes, char *ret_path);
int sqlite_file_place(const struct sqlite_message *message, const char *path);
int sqlite_file_sync(int fd);                                 /* like fsync() */
int sqlite_file_sync_directory(const char *path);             /* a new name must survive a power cut too */
int sqlite_file_settle(const struct sqlite_message *message); /* before the first connection */
int sqlite_file_error(int err);                               /* of an errno */
int sqlite_file_say(const struct sqlite_message *message, const char *what); /* with what errno says */

/* ---- sqlite_path.c: where it is, and what stands beside it ---- */

/* Without symbolic links, so that a file has one lock whatever name it is opened by. DTSS_E_IO. */
int sqlite_file_resolve(const struct sqlite_message *message, const char *path, char *ret_path);
/* Before a store is made there. DTSS_E_CORRUPT: a part of another was left. */
int sqlite_beside_check_new(const struct sqlite_message *message);
void sqlite_beside_protect(const struct sqlite_message *message); /* the files are their owner's alone */

/* The size of the file with that suffix; -1 if there is none. */
off_t sqlite_beside_size(const char *path, const char *suffix);
/* Frees a name by renaming the file, if it exists, and its WAL to NAME.N with the lowest unused N. 0, or -1 with errno. */
int sqlite_beside_vacate(const char *name);
/* Makes the next process read the WAL from the disk, where the system supports that. */
void sqlite_beside_uncache(const char *path);
/* Renames the WAL, which belongs to another database, to PATH-wal.stale. 0, or -1 with errno. */
int sqlite_beside_set_aside(const char *path);
/* If this process is root, gives the file to the owner of the store, or optionally of its directory if there is no store. */
void sqlite_beside_give(int fd, const char *path, int or_directory);

/* ---- sqlite_moved.c: a database that was removed or replaced while it was open ---- */

void sqlite_moved_watch(struct sqlite_store *s); /* after connecting */
int sqlite_moved_check(struct sqlite_store *s);  /* DTSS_E_REPLACED, which every later operation returns too */
void sqlite_moved_close(struct sqlite_store *s); /* before disconnecting */

/* ---- sqlite_lock.c: whose it is ---- */

/* Locks PATH.lock, made if create is set; lock_fd stays -1 when it is not there. DTSS_E_BUSY, DTSS_E_FORKED, DTSS_E_IO,
 * DTSS_E_NOSPC, DTSS_E_NOMEM. */
int sqlite_lock(struct sqlite_store *s, const struct sqlite_message *message, int create);
/* Locks the database file itself, if it exists. Call it with the lock held and no connection open. DTSS_E_BUSY. */
int sqlite_claim(struct sqlite_store *s, const struct sqlite_message *message);
/* Duplicates SQLite's read locks after connecting, or releases the duplicates before disconnecting. It cannot fail. */
void sqlite_pin(struct sqlite_store *s, int is_connected);
void sqlite_unlock(struct sqlite_store *s); /* if it is locked */

/* ---- sqlite_open.c: connections ---- */

int sqlite_error(sqlite3 *db, int rc);
int sqlite_connect(struct sqlite_store *s, const struct sqlite_message *message);
int sqlite_connect_first(struct sqlite_store *s, const struct sqlite_message *message);
void sqlite_disconnect(struct sqlite_store *s);
/* Opens the connections again when that is needed. The error that every operation has to answer, or 0. */
int sqlite_ready(struct sqlite_store *s);
/* Takes note of what went wrong in an operation, and returns the store's word for it. */
int sqlite_fail(struct sqlite_store *s, sqlite3 *db, int rc);
/* Runs a statement that gives no rows. SQLITE_OK or what it answered. */
int sqlite_run(struct sqlite_store *s, int statement);
int sqlite_run_with(struct sqlite_store *s, int statement, uint64_t number); /* binds number first */
int sqlite_number_get(struct sqlite_store *s, const char *key, uint64_t *ret_value);
int sqlite_number_put(struct sqlite_store *s, const char *key, uint64_t value);
int sqlite_identity_put(struct sqlite_store *s, const uint8_t identity[DTSS_IDENTITY_LEN]);
/* The next row of a statement that gives some, or SQLITE_DONE; the caller resets it. */
int sqlite_ask(struct sqlite_store *s, int statement, uint64_t key);
int sqlite_open_writer(struct sqlite_store *s);
int sqlite_prepare(struct sqlite_store *s, sqlite3 **ret_db);

/* ---- sqlite_diagnose.c: the cause of a failed statement ---- */

#define SQLITE_TEXT_MAX 160
/*
 * Like sqlite_error(), and copies SQLite's message into ret_text. SQLITE_ERROR becomes DTSS_E_CORRUPT only if the database
 * that is attached as schema lacks a table or a column of this format. Pass 0 if the format is not known.
 */
int sqlite_diagnose(sqlite3 *db, const char *schema, int format, int rc, char ret_text[SQLITE_TEXT_MAX]);

/* ---- sqlite_upgrade.c: stores that an older release wrote ---- */

/* The format of the tables, after it was raised if that needs no copy. */
int sqlite_format_raise(sqlite3 *db, int *ret_format);
/* Brings the store up to date if it is of an older format, before the first connection. */
int sqlite_upgrade(const struct sqlite_message *message);

/* ---- sqlite_write.c: the open transaction ---- */

/* LEAD, COMMIT or LOG_APPEND: leaves the result in o, which is in the queue already, or lets it be the transaction's. */
void sqlite_write(struct sqlite_store *s, const struct dtss_store_op *op, struct sqlite_op *o);
/* Makes all that was written durable, and the results of the operations in it final. They also get its error. */
int sqlite_group_commit(struct sqlite_store *s);
/* The parts of sqlite_write(), for a replica, which decides itself when to commit. */
int sqlite_group_begin(struct sqlite_store *s); /* unless a transaction is open */
int sqlite_group_add(struct sqlite_store *s, const struct dtss_store_op *op,
		     struct sqlite_op *o);             /* a result of SQLite */
int sqlite_group_fail(struct sqlite_store *s, int rc); /* Rolls back, and returns the store's error for rc. */

/* ---- sqlite_wal.c: a commit in few system calls ---- */

int sqlite_vfs_register(struct sqlite_vfs *vfs);
void sqlite_vfs_unregister(struct sqlite_vfs *vfs); /* when its connection is closed */
void sqlite_wal_forget(sqlite3 *db);                /* the transaction was rolled back */

/* ---- sqlite_rows.c: many rows in one statement ---- */

int sqlite_rows_open(struct sqlite_store *s); /* before statements are prepared */
int sqlite_row_add(struct sqlite_store *s, enum sqlite_list list, const struct sqlite_row *row); /* texts are copied */
int sqlite_rows_write(struct sqlite_store *s, enum sqlite_list list);
int sqlite_rows_write_all(struct sqlite_store *s);
void sqlite_rows_forget(struct sqlite_store *s); /* the transaction was rolled back */

/* ---- sqlite_record.c: what a batch says of the state ---- */

int sqlite_records_write(struct sqlite_store *s, const struct dtss_batch *batch);
int sqlite_record_drop(struct sqlite_store *s, const struct dtss_record *r, int statement);

/* ---- sqlite_remove.c: what goes with a task ---- */

/* All but its row in the history. */
int sqlite_remove(struct sqlite_store *s, uint64_t id);
/* Output whose task went, as much as the open transaction may take away. */
int sqlite_sweep(struct sqlite_store *s);

/* ---- sqlite_history.c ---- */

/* A SPEC record is written, which will be asked for when its task finishes. */
void sqlite_history_learn(struct sqlite_store *s, const struct dtss_record *record);
/* The row of a finished task, with its columns. first: the record of its first attempt; NULL: that which is stored.
 * With one, the row may wait in its list. */
int sqlite_history_put(struct sqlite_store *s, const struct dtss_record *task, const struct dtss_record *first);
/* Must follow a series of sqlite_history_put(), also after an error, before the transaction ends. */
void sqlite_history_end(struct sqlite_store *s);

/* ---- sqlite_index.c: what the history is found by, beside its own columns ---- */

struct sqlite_index *sqlite_index_new(void); /* NULL: no memory; to be freed */
struct record_end;
/* A task has finished: counts it, and for a row that it had before. Its words go into *ret_words. */
int sqlite_index_add(struct sqlite_store *s, uint64_t id, const struct record_end *end, uint8_t **ret_words);
int sqlite_index_drop(struct sqlite_store *s, uint64_t id); /* its row is going */
/* Writes the group's epoch; previous is the epoch that it replaces. Returns a result of SQLite. */
int sqlite_epoch_put(struct sqlite_store *s, uint64_t previous);
/* The first ID from which the spans have the dependencies of every task. DTSS_OK, or an error. */
int sqlite_after_from(struct sqlite_store *s, uint64_t *ret_id);
int sqlite_index_write(struct sqlite_store *s);   /* what was collected, before a transaction ends */
void sqlite_index_forget(struct sqlite_store *s); /* it was rolled back */

/* ---- sqlite_tally.c: how much there is ---- */

/* So many more of that queue and state. */
int sqlite_tally(struct sqlite_store *s, const char *queue, size_t queue_len, uint32_t state, int64_t count,
		 int64_t size);
int sqlite_tally_load(struct sqlite_store *s);    /* if they were forgotten */
int sqlite_tally_write(struct sqlite_store *s);   /* before a transaction ends */
void sqlite_tally_forget(struct sqlite_store *s); /* it was rolled back */

/* ---- sqlite_sums.c ---- */

int sqlite_sums(struct sqlite_store *s, struct dtss_store_done *done);

/* ---- sqlite_import.c: copying a whole store ---- */

int sqlite_streams(struct sqlite_store *s, const struct dtss_log_chunk *after, struct dtss_store_done *done);
int sqlite_import(struct sqlite_store *s, const struct dtss_store_op *op, struct sqlite_op *o); /* as a write */

/* ---- sqlite_event.c: batches ---- */

int sqlite_events_load(struct sqlite_store *s); /* how much there is */
int sqlite_events_write(struct sqlite_store *s, const struct dtss_batch *batch);
int sqlite_events_read(struct sqlite_store *s, uint64_t seq, struct dtss_store_done *done);
int sqlite_follow(struct sqlite_store *s, uint64_t seq, struct dtss_store_done *done);
void sqlite_events_forget(struct sqlite_store *s); /* what the last completion pointed to */

/* ---- sqlite_pack_events.c: events in few bytes ---- */

/* Of an encoded batch, into as many bytes at most. The length; 0: it would not become shorter. */
size_t sqlite_pack_events(const uint8_t *batch, size_t len, uint8_t *ret_row);
/* These two also take a row that is not packed. DTSS_E_CORRUPT. */
size_t sqlite_unpacked_len(const uint8_t *row, size_t row_len);
int sqlite_unpack_events(const uint8_t *row, size_t row_len, uint8_t *ret_batch);

/* ---- sqlite_pack_record.c: the records of tasks in few bytes ---- */

/* Both return the length of what they made; 0: the bytes are to be used as they are. */
size_t sqlite_pack_record(const uint8_t *record, size_t len, uint8_t ret_row[SQLITE_PACKED_ROOM]);
size_t sqlite_unpack_record(const uint8_t *row, size_t row_len, uint8_t ret_record[SQLITE_PACKED_ROOM]);
int sqlite_unpacked_register(sqlite3 *db); /* the SQL function unpacked(row) */

/* ---- sqlite_checksum.c ---- */

/* Stores the checksum of a new row of the table log. Returns an SQLite result code. */
int sqlite_checksum_put(struct sqlite_store *s, const struct dtss_log_chunk *row);
/* Verifies a row, or, with a length of 0, that no row covers the offset. A mismatch leaves the store usable. */
int sqlite_checksum_verify(struct sqlite_store *s, const struct dtss_log_chunk *row);
/* The same, but faster for the consecutive rows of one stream. Call sqlite_checksum_end() after the last of them. */
int sqlite_checksum_verify_next(struct sqlite_store *s, const struct dtss_log_chunk *row);
void sqlite_checksum_end(struct sqlite_store *s);

/* ---- sqlite_read.c ---- */

int sqlite_get(struct sqlite_store *s, uint64_t id, struct dtss_store_done *done);
int sqlite_scan(struct sqlite_store *s, const struct dtss_scan *scan, struct dtss_store_done *done);
int sqlite_log_read(struct sqlite_store *s, const struct dtss_log_chunk *chunk, struct dtss_store_done *done);
/* Damage found in a record is damage of the store: takes note of it, and returns error. */
int sqlite_damage(struct sqlite_store *s, int error);
/* What the last completion pointed to is no longer valid. */
void sqlite_forget(struct sqlite_store *s);
void *sqlite_bytes(struct sqlite_store *s, size_t len); /* for the next completion; NULL: no memory */
/* Room for one more element behind count of them. DTSS_E_NOMEM. */
int sqlite_grow(void **array, size_t *cap, size_t count, size_t size);

/* How much there is for the next completion; and back to that, with the room of what came since. */
struct sqlite_mark {
	const struct keep_chunk *chunks;
	size_t used;
	size_t count; /* of the records */
};
struct sqlite_mark sqlite_mark(const struct sqlite_store *s);
void sqlite_rewind(struct sqlite_store *s, const struct sqlite_mark *mark);

/* TASK, SPEC and ATTEMPTs of a task, behind the records that there are. DTSS_E_NOT_FOUND. */
int sqlite_task_get(struct sqlite_store *s, uint64_t id);

/* ---- sqlite_find.c ---- */

int sqlite_find(struct sqlite_store *s, const struct dtss_task_query *query, struct dtss_store_done *done);

/* ---- sqlite_load.c ---- */

int sqlite_load(struct dtss_store *store, const void **ret_data, size_t *ret_len);

/* sqlite_retention.c: reads the retention mark as enum dtss_sums_flag. Returns an SQLite result code. */
int sqlite_retention_flags(struct sqlite_store *s, uint32_t *ret_flags);
/* Sets DTSS_SUMS_KEPT in the open transaction. Returns an SQLite result code. */
int sqlite_retention_keep_all(struct sqlite_store *s);
/* Implements dtss_sqlite_mark_retention(). If the mark changes, it also commits the open transaction. */
int sqlite_retention_mark(struct sqlite_store *s, int is_configured);

/* sqlite.c: dtss_sqlite_open() for say.path, with the page size of sqlite_file_create(). */
int sqlite_store_open(struct dtss_store **ret_store, struct sqlite_message say, int page_bytes);

/* ---- sqlite_shrink.c: returning free pages to the file system ---- */

/* Shortens the file by a few milliseconds' work if that is due. Call it before COMMIT. Returns an SQLite result code. */
int sqlite_shrink_step(struct sqlite_store *s);
/* Commits a step by itself if one is due. Call it while no operation waits; the next one reports a lasting failure. */
void sqlite_shrink_idle(struct sqlite_store *s);
/* Returns 1 after a commit whose step has left enough space for a checkpoint to return. */
int sqlite_shrink_needs_checkpoint(const struct sqlite_store *s);

/* sqlite_limit.c: applies the file's size limit to a new connection. Returns an SQLite result code. */
int sqlite_limit_load(struct sqlite_store *s);
/* Measures the file after a commit, and may shrink it. Returns the mode of the checkpoint that the limit needs, or -1. */
int sqlite_limit_checkpoint(struct sqlite_store *s);
/* Call this after adding op to the transaction. Returns SQLITE_FULL if its new data would use the disk's reserve. */
int sqlite_limit_reserve(struct sqlite_store *s, const struct dtss_store_op *op);
/* Returns the free bytes of the disk, or UINT64_MAX if they are ample or unknown. */
uint64_t sqlite_limit_disk_free(struct sqlite_store *s);

#endif
