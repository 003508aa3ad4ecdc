/* SPDX-License-Identifier: MIT */
#ifndef DTSS_STORE_REPLICATED_H
#define DTSS_STORE_REPLICATED_H

#include <zstd.h>
#include "codec/wire.h"
#include "store/replicated/replica.h"
#include "store/threaded/lanes.h"

/*
 * A shared store on top of a replicated log (log.h). Every change is an entry of the log, and every scheduler applies all entries
 * to its own replica (replica.h). Applying is deterministic, so it also decides the result of each operation.
 *
 *                 ┌─► write    LEAD, RESIGN, COMMIT, LOG_APPEND, IMPORT ─┬─► append ─► log ─► follow ─┐
 *      submit ────┼─► member   MEMBER ───────────────────────────────────┘     └─ the next entry? ────┴─► apply ─► replica
 *                 ├─► lease    RENEW ─► log                                                                 │        │
 *                 ├─► read     LOAD and queries ◄───────────────────────────────────────────────────────────│────────┤
 *                 └─► FOLLOW, at once ◄─────────────────── recent batches ◄─────────────────────────────────┘        │
 *                                                                                           log ◄── snapshot ◄───────┘
 *
 * Each lane is a thread (store/threaded/lanes.h). A write completes when the log has its entry and the replica has applied it.
 * RENEW, MEMBER and FOLLOW overtake. The input of an operation is its part of an entry; it is empty if the operation adds none,
 * or has failed already.
 *
 * Locks are taken in this order: file_lock, replica_lock, base.lock. No lock is held during a call to the adapter.
 */
#define REPL_LANE_READ REPLICATED_LANES
#define REPL_LANES (REPLICATED_LANES + 1)
#define REPL_RETRY_MS 100                         /* after a failure */
#define REPL_MEMBER_EXPIRY_US UINT64_C(600000000) /* A member that is silent for this long is removed. */
#define REPL_UPLOAD ".upload"                     /* the suffixes of snapshots on their way */
#define REPL_DOWNLOAD ".download"

/*
 * An entry is a header and a compressed list of changes. Numbers and strings are encoded as in codec/wire.h.
 *
 *      header       u8 format, u64 origin, number, seen_epoch, seen_seq, term and timeline
 *      change       u8 type of the operation, u32 length of the rest, u64 epoch, and then:
 *      LEAD         holder, u64 event_bytes, u64 seen_epoch, u64 seen_seq
 *      COMMIT       the encoded batch
 *      LOG_APPEND   u64 fence, u32 stream, u64 offset, the bytes
 *      MEMBER       holder or NULL, url, u64 epoch, seq and lag_ms, u32 release and state, u32 count, the names and values
 *      IMPORT       u32 step and flags, u64 seq, hash and epoch, the identity
 *
 * Origin and number let a process recognize its own entry. To change the meaning of any entry, raise REPL_FORMAT, and write
 * the new format only when all members can read it.
 */
#define REPL_FORMAT 1
#define REPL_HEADER (1 + 6 * 8)

struct repl_lane {
	struct lane base;
	struct repl_store *store;
	struct replicated_call call;
	uint64_t failures;
	ZSTD_CCtx *compressor; /* Both are created on first use. */
	ZSTD_DCtx *decompressor;
	struct buffer changes;                /* of the entry that it is appending or applying, uncompressed */
	struct buffer entry;                  /* that it is appending */
	char problem[DTSS_STORE_PROBLEM_MAX]; /* of its last piece of work */
	/* The operations in the entry that it is appending. They stay while another lane holds replica_lock. */
	struct lane_op *proposed;
	uint64_t number;
	int applied;
};

/* An applied batch, for FOLLOW. */
struct repl_batch {
	struct repl_batch *next;
	uint64_t first_seq;
	uint64_t last_seq;
	size_t len;
	uint8_t data[];
};

struct repl_batches {
	struct repl_batch *first;
	struct repl_batch *last;
	size_t bytes;
};

struct repl_store {
	struct lane_store base;
	struct replicated_log *log;
	uint64_t origin;    /* random */
	uint64_t bytes_max; /* unless the cluster sets one */
	/* Only the read lane uses this: the remaining slices of a LOAD. */
	struct lane_queue slices;
	/* Only the write lane uses these. */
	uint64_t serial; /* of the term's last append */
	uint64_t timeline;

	pthread_mutex_t file_lock; /* held while the replica's file is copied or replaced */
	pthread_mutex_t replica_lock;
	struct replica replica;

	/* base.lock guards all that follows. */
	struct repl_lane lanes[REPL_LANES];
	uint64_t proposals; /* the number of this process's last entry */
	char fatal_problem[DTSS_STORE_PROBLEM_MAX];
	/* Why the log was full. It still takes registrations and LEADs, so only a batch or output proves that it has room. */
	char full_problem[DTSS_STORE_PROBLEM_MAX];
	struct replica_head head; /* a copy of the replica's */
	uint64_t bytes;           /* likewise */
	/* The last identity of a current replica. One that replays the log passes older ones. */
	uint8_t identity[DTSS_IDENTITY_LEN];
	struct repl_batches recent;
	uint32_t durability;
	uint64_t snapshot_index; /* of the log */
	uint64_t capacity;       /* likewise */
	int wants_snapshot;      /* likewise */
	uint64_t snapshot_us;    /* of the last snapshot that this process stored, or else when it connected */
	uint64_t trim_index;     /* of that snapshot */
	uint64_t full_index;     /* of the last snapshot that it stored because the log was full */
	int connected;           /* the replica belongs to the log, and may apply its entries */
	int rebuild;             /* the replica must be replaced first */
	uint64_t goal;           /* the replica can be read once it has applied this index */
	uint64_t wanted;         /* a lane waits for this index */
	uint64_t seen_epoch;     /* the head of a replica that was discarded, until the log has been told */
	uint64_t seen_seq;
	uint64_t damages; /* since damage_ms */
	uint64_t damage_ms;
	uint64_t term;  /* of the lock that this store holds; 0: none */
	uint64_t epoch; /* that was granted under it */
	int leading;    /* 0: that epoch must not write any more */
};

/* ---- compress.c ---- */

/* Builds lane->entry from the header and lane->changes. DTSS_E_NOMEM. */
int repl_compress(struct repl_lane *lane, const uint8_t header[REPL_HEADER]);
/* Sets lane->changes from an entry that has a whole header. DTSS_E_CORRUPT, DTSS_E_NOMEM. */
int repl_decompress(struct repl_lane *lane, const struct replicated_entry *entry);
void repl_compress_reset(struct repl_lane *lane); /* empties both buffers */
void repl_compress_free(struct repl_lane *lane);

/* ---- op.c ---- */

int repl_op_prepare(struct lane_op *o);
int repl_op_decode_batch(struct lane_op *o); /* sets op.u.commit of a COMMIT */

/* ---- lane.c; call these with the lock held ---- */

void repl_lane_run(struct lane *lane);
/* Publishes the outcome of a lane's work, with call.problem. Any error that cannot pass is final for the store. */
void repl_report(struct repl_lane *lane, int error);
int repl_is_current(const struct repl_store *s);
uint64_t repl_bytes_max(const struct repl_store *s, const struct replica_head *head);
/* Without the lock: */
int repl_pause(struct repl_store *s, uint64_t ms); /* Returns 0 if the store is closing. */
int repl_fail(struct repl_lane *lane, int error, const char *format, ...) __attribute__((format(printf, 3, 4)));

/*
 * ---- the work of the lanes, which they do without a lock ----
 *
 * These return 0 with each operation's own result in done.result, or an error of the log or the replica.
 */
int repl_lead(struct repl_lane *lane, struct lane_op *o); /* lead.c */
int repl_resign(struct repl_lane *lane, struct lane_op *o);
int repl_renew(struct repl_lane *lane, struct lane_op *first); /* a list of RENEWs of one epoch; NULL: for an import */
int repl_import(struct repl_lane *lane, struct lane_op *o);
int repl_refuse_import(struct repl_lane *lane); /* the final error of a scheduler on an unfinished import */
int repl_write(struct repl_lane *lane,
	       struct lane_op *first); /* append.c: LOG_APPENDs, of which the last may be a COMMIT */
int repl_member(struct repl_lane *lane, struct lane_op *o);  /* member.c */
int repl_read(struct repl_lane *lane, struct lane_op *o);    /* read.c */
int repl_follow(struct repl_lane *lane);                     /* follow.c: one step */
void repl_verify(struct repl_store *s);                      /* verify.c: has a damaged replica rebuilt */
int repl_snapshot(struct repl_lane *lane);                   /* snapshot.c: stores one */
int repl_snapshot_is_due(const struct repl_store *s);        /* with the lock held */
uint64_t repl_snapshot_interval(const struct repl_store *s); /* likewise */
int repl_snapshot_install(struct repl_lane *lane);           /* replaces the replica */

/* ---- append.c ---- */

/* Appends the changes of a list of operations as one entry, and waits until it is applied. term 0: without the lock. */
int repl_append(struct repl_lane *lane, struct lane_op *first, uint64_t term);

/* ---- follow.c ---- */

/* Reads the status, and checks that the replica belongs to this log and is not ahead of it. */
int repl_status(struct repl_lane *lane, struct replicated_status *ret_status);
/* Waits until the replica can be read and has applied that index. wait_ms 0: for as long as it makes progress. */
int repl_await(struct repl_lane *lane, uint64_t index, uint64_t wait_ms);
void repl_discard(struct repl_store *s); /* Has the replica rebuilt. The lock must not be held. */
/* With replica_lock held, after an error of the replica: returns DTSS_E_AGAIN, or a final error. */
int repl_replica_failed(struct repl_lane *lane, int error);

/* ---- apply.c, apply_cluster.c; call these with replica_lock held ---- */

/* One change that is being applied. */
struct repl_change {
	struct replica *replica;
	struct wire_in in;
	uint64_t epoch;
	uint64_t stamp_us;
	struct replicated_lock lock;
	int fork_renews_identity;
	struct dtss_store_done *done;
};

/* Applies the entries that the replica lacks, in one transaction. */
int repl_apply(struct repl_lane *lane, const struct replicated_entry *entries, size_t count);
void repl_publish(struct repl_store *s, struct repl_batches *applied, int is_own); /* applied may be NULL */
const char *repl_get_text(struct wire_in *in);                                     /* NULL is a valid value */
/* These return a result of SQLite. */
int repl_apply_witness(struct replica *r, uint64_t epoch, uint64_t seq, uint64_t stamp_us);
int repl_apply_lead(struct repl_change *c);
int repl_apply_member(struct repl_change *c);

/* ---- recent.c; call these with the lock held, unless the list is private ---- */

int repl_batches_add(struct repl_batches *list, const struct dtss_batch *batch, const void *data, size_t len);
void repl_batches_join(struct repl_batches *list, struct repl_batches *more, size_t bytes_max);
void repl_batches_free(struct repl_batches *list);
int repl_batches_follow(struct lane_store *store,
			struct lane_op *o); /* completes a FOLLOW, and returns 1 if it is one */

#endif
