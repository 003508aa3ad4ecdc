/* SPDX-License-Identifier: MIT */
#ifndef DTSS_STORE_REPLICATED_H
#define DTSS_STORE_REPLICATED_H

#include <pthread.h>
#include <zstd.h>
#include "codec/wire.h"
#include "store/replicated/replica.h"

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
 * Each lane is a thread. A write completes when the log has its entry and the replica has applied it. A read starts after the
 * writes that were submitted before it. RENEW, MEMBER and FOLLOW overtake; all other operations complete in order.
 *
 * Locks are taken in this order: file_lock, replica_lock, lock. No lock is held during a call to the adapter.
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

/* A growing array. After an allocation has failed, further additions do nothing. */
struct repl_buf {
	uint8_t *data;
	size_t len;
	size_t cap;
	int failed;
};

/* Memory that stays in place until it is freed all at once. */
struct repl_arena {
	struct repl_block *blocks;
	int failed;
};

struct repl_op {
	struct repl_op *next;       /* on its lane, or among the completions that overtake */
	struct repl_op *next_order; /* among the operations that complete in order */
	uint64_t writes_before;
	int finished;
	struct dtss_store_op op; /* points into arena */
	uint8_t *change;         /* its part of an entry, in arena; NULL: it adds none, or has failed already */
	size_t change_len;
	struct dtss_store_done done; /* points into arena and items */
	struct repl_arena arena;
	struct repl_buf items;
};

struct repl_queue {
	struct repl_op *first;
	struct repl_op *last;
};

struct repl_lane {
	struct repl_store *store;
	struct replicated_call call;
	pthread_t thread;
	int started;
	pthread_cond_t wake;
	struct repl_queue queue;
	int busy;
	uint64_t failures;
	ZSTD_CCtx *compressor; /* Both are created on first use. */
	ZSTD_DCtx *decompressor;
	struct repl_buf changes;              /* of the entry that it is appending or applying, uncompressed */
	struct repl_buf entry;                /* that it is appending */
	char problem[DTSS_STORE_PROBLEM_MAX]; /* of its last piece of work */
	/* The operations in the entry that it is appending. They stay while another lane holds replica_lock. */
	struct repl_op *proposed;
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
	struct dtss_store base;
	struct dtss_store_ops ops;
	struct replicated_log *log;
	uint64_t origin;    /* random */
	uint64_t bytes_max; /* unless the cluster sets one */
	int done_fd;        /* readable while completions are ready */
	/* Only the caller's thread uses these. */
	struct repl_op *polled; /* the last completion, whose data must stay valid */
	struct repl_op *slice;  /* of load() */
	size_t slice_next;
	size_t op_count;
	/* Only the read lane uses this: the remaining slices of a LOAD. */
	struct repl_queue slices;
	/* Only the write lane uses these. */
	uint64_t serial; /* of the term's last append */
	uint64_t timeline;

	pthread_mutex_t file_lock; /* held while the replica's file is copied or replaced */
	pthread_mutex_t replica_lock;
	struct replica replica;

	pthread_mutex_t lock; /* of all that follows, and of the lanes' queues */
	pthread_cond_t changed;
	struct repl_lane lanes[REPL_LANES];
	int threads;
	int closing;
	int abandoned; /* close has returned, and the last thread frees the store */
	int signalled;
	struct repl_queue ordered, overtaking;
	uint64_t writes_submitted, writes_finished;
	uint64_t proposals; /* the number of this process's last entry */
	int fatal;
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
	int tried;               /* the first attempt to reach the log has ended */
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

/* ---- buffer.c ---- */

int repl_buf_reserve(struct repl_buf *buf, size_t len); /* Returns 1 if it has room for len more bytes. */
void repl_buf_add(struct repl_buf *buf, const void *data, size_t len);
void *repl_arena_take(struct repl_arena *arena, size_t size);                  /* NULL and arena->failed: no memory */
void *repl_arena_copy(struct repl_arena *arena, const void *data, size_t len); /* NULL gives NULL */
const char *repl_arena_text(struct repl_arena *arena, const char *text);       /* likewise */
/* The batch points into data. DTSS_E_CORRUPT, DTSS_E_VERSION, DTSS_E_NOMEM. */
int repl_arena_batch(struct repl_arena *arena, const void *data, size_t len, const struct dtss_batch **ret_batch);
void repl_arena_free(struct repl_arena *arena);

/* ---- compress.c ---- */

/* Builds lane->entry from the header and lane->changes. DTSS_E_NOMEM. */
int repl_compress(struct repl_lane *lane, const uint8_t header[REPL_HEADER]);
/* Sets lane->changes from an entry that has a whole header. DTSS_E_CORRUPT, DTSS_E_NOMEM. */
int repl_decompress(struct repl_lane *lane, const struct replicated_entry *entry);
void repl_compress_reset(struct repl_lane *lane); /* empties both buffers */
void repl_compress_free(struct repl_lane *lane);

/* ---- op.c ---- */

/* Checks and copies an operation. DTSS_E_INVALID, DTSS_E_TOO_BIG, DTSS_E_NOMEM. */
int repl_op_new(const struct dtss_store_op *op, uint64_t token, struct repl_op **ret_op);
void repl_op_free(struct repl_op *o);
int repl_op_lane(uint32_t type);
int repl_op_overtakes(uint32_t type);
int repl_op_decode_batch(struct repl_op *o); /* sets op.u.commit of a COMMIT */

/* ---- lane.c; call these with the lock held ---- */

uint64_t repl_now_ms(void);
void repl_wait(struct repl_store *s, pthread_cond_t *condition, uint64_t until_ms); /* 0: no limit */
void repl_queue_push(struct repl_queue *queue, struct repl_op *o);
void repl_enqueue(struct repl_store *s, struct repl_op *o);
void repl_finish(struct repl_store *s, struct repl_op *o);
/* Publishes the outcome of a lane's work, with call.problem. Any error that cannot pass is final for the store. */
void repl_report(struct repl_lane *lane, int error);
int repl_is_current(const struct repl_store *s);
uint64_t repl_bytes_max(const struct repl_store *s, const struct replica_head *head);
/* Without the lock: */
void *repl_lane_main(void *lane);
int repl_pause(struct repl_store *s, uint64_t ms); /* Returns 0 if the store is closing. */
int repl_fail(struct repl_lane *lane, int error, const char *format, ...) __attribute__((format(printf, 3, 4)));
void repl_store_free(struct repl_store *s); /* in open.c */

/*
 * ---- the work of the lanes, which they do without a lock ----
 *
 * These return 0 with each operation's own result in done.result, or an error of the log or the replica.
 */
int repl_lead(struct repl_lane *lane, struct repl_op *o); /* lead.c */
int repl_resign(struct repl_lane *lane, struct repl_op *o);
int repl_renew(struct repl_lane *lane, struct repl_op *first); /* a list of RENEWs of one epoch; NULL: for an import */
int repl_import(struct repl_lane *lane, struct repl_op *o);
int repl_refuse_import(struct repl_lane *lane); /* the final error of a scheduler on an unfinished import */
int repl_write(struct repl_lane *lane,
	       struct repl_op *first); /* append.c: LOG_APPENDs, of which the last may be a COMMIT */
int repl_member(struct repl_lane *lane, struct repl_op *o); /* member.c */
int repl_read(struct repl_lane *lane, struct repl_op *o);   /* read.c */
void repl_slices_free(struct repl_store *s);
int repl_follow(struct repl_lane *lane);                     /* follow.c: one step */
void repl_verify(struct repl_store *s);                      /* verify.c: has a damaged replica rebuilt */
int repl_snapshot(struct repl_lane *lane);                   /* snapshot.c: stores one */
int repl_snapshot_is_due(const struct repl_store *s);        /* with the lock held */
uint64_t repl_snapshot_interval(const struct repl_store *s); /* likewise */
int repl_snapshot_install(struct repl_lane *lane);           /* replaces the replica */

/* ---- append.c ---- */

/* Appends the changes of a list of operations as one entry, and waits until it is applied. term 0: without the lock. */
int repl_append(struct repl_lane *lane, struct repl_op *first, uint64_t term);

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
void repl_batches_follow(struct repl_store *s, struct repl_op *o); /* sets the result of a FOLLOW */

extern const struct dtss_store_ops repl_store_ops;
void repl_close(struct dtss_store *store);

#endif
