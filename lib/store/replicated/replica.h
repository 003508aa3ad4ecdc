/* SPDX-License-Identifier: MIT */
#ifndef DTSS_STORE_REPLICATED_REPLICA_H
#define DTSS_STORE_REPLICATED_REPLICA_H

#include "store/replicated/log.h"
#include "store/sqlite/sqlite.h"

/*
 * The replica is an ordinary SQLite store with three additions: the tables member and setting, and its head in the table meta.
 * One transaction applies entries and moves the head, so a commit needs no fsync. A crash only makes the replica older.
 *
 * Functions that return an error of the store also set r->problem. Those marked "rc" return a result of SQLite.
 */
#define REPLICA_FILE "replica.db"
#define REPLICA_AHEAD ".ahead" /* the suffix of a replica that was set aside */

/* To add a field, append it here and to head_fields in replica.c. Heads that lack it are read with a zero. */
struct replica_head {
	uint8_t log_id[REPLICATED_ID_LEN];
	uint8_t identity[DTSS_IDENTITY_LEN];
	uint64_t index; /* the position of the last entry that was applied */
	uint64_t stamp_us;
	uint64_t epoch; /* the last that was granted */
	uint64_t leads; /* 1: that epoch may still write */
	uint64_t term;  /* of the lock under which it was granted */
	uint64_t timeline;
	uint64_t importing;
	uint64_t seq; /* of the last batch */
	uint64_t hash;
	uint64_t written_us; /* the position of its entry */
	uint64_t written_index;
	uint64_t event_bytes;
	uint64_t bytes_max; /* the cluster setting; 0: it is not set */
	uint64_t fork_seq;  /* these four as in struct dtss_cluster */
	uint64_t fork_fence;
	uint64_t fork_epoch;
	uint64_t lost;
	uint64_t seen_seq; /* not 0: a scheduler has seen this event, which the log lacks; the next LEAD forks */
	/* The remaining fields differ between replicas. */
	uint64_t snapshot_index; /* of the log's snapshot, as far as this replica knows */
	uint64_t log_bytes;      /* of the entries since then */
};

struct replica {
	char path[SQLITE_FILE_PATH_MAX];
	int dir_fd;               /* holds the lock on the state directory */
	struct sqlite_store *db;  /* NULL: the file is damaged, and must be replaced */
	int damaged;              /* likewise, but it may still be open */
	int is_ahead;             /* 1: it has a batch that the log has lost, so it is set aside when it is replaced */
	int bound;                /* 1: head.log_id is set */
	struct replica_head head; /* includes the open transaction */
	struct replica_head committed; /* does not */
	uint64_t page_size;
	uint64_t bytes; /* of the pages in use */
	char problem[DTSS_STORE_PROBLEM_MAX];
};

/* Locks the state directory and opens its replica. A damaged file is no error; it sets r->damaged. */
int replica_open(struct replica *r, const char *state_dir);
void replica_close(struct replica *r);
/* Puts the snapshot at path in the replica's place, or an empty file if path is NULL. The head's log_id stays. */
int replica_replace(struct replica *r, const char *path);
/* Records durably that an empty replica belongs to that log. */
int replica_bind(struct replica *r, const uint8_t log_id[REPLICATED_ID_LEN]);
void replica_name(const struct replica *r, const char *suffix, char ret_path[SQLITE_NAME_MAX]); /* a file next to it */

int replica_begin(struct replica *r);
int replica_commit(struct replica *r);
int replica_rollback(struct replica *r, int rc); /* Returns the store's error for rc. */
int replica_fail(struct replica *r, int error);  /* Words an error of the SQLite store, notes damage, and returns it. */

/* These take the formats of sqlite3_mprintf(). rc. */
int replica_exec(struct replica *r, const char *format, ...);
int replica_number(struct replica *r, uint64_t *ret_number, const char *format, ...); /* 0 without a row */
int replica_set_epoch(struct replica *r, uint64_t epoch);                             /* rc */
int replica_erase(struct replica *r); /* Deletes all tasks, output, events and settings. rc. */

/* Reads the head of any replica or snapshot. Returns 1, 0 if the file has none, or an error. */
int replica_head_read(sqlite3 *db, struct replica_head *ret_head);

#endif
