/* SPDX-License-Identifier: MIT */
#ifndef DTSS_STORE_POSTGRES_H
#define DTSS_STORE_POSTGRES_H

#include <pthread.h>
#include "store/postgres/client.h"

/*
 * The store copies each operation and queues it on a lane: a thread with a connection of its own.
 *
 *                 ┌─► lease    RENEW, MEMBER ──────────────────────┬─► completed at once ───┐
 *      submit ────┼─► follow   LOAD, FOLLOW ───────────────────────┘                        ├──► poll
 *                 ├─► write    LEAD, RESIGN, COMMIT, LOG_APPEND ───┬─► completed in order ──┘
 *                 └─► read     all others; it also applies the log ┘
 *
 * A read starts after the writes that were submitted before it.
 */
enum pg_lane_name { PG_LANE_LEASE, PG_LANE_FOLLOW, PG_LANE_WRITE, PG_LANE_READ, PG_LANES };

struct pg_op {
	struct pg_op *next;       /* on its lane, or among the completions that overtake */
	struct pg_op *next_order; /* among the operations that complete in order */
	uint64_t writes_before;
	int finished;
	struct dtss_store_op op; /* points into input */
	struct pg_buf input;
	struct dtss_batch commit; /* only the numbers; input is the encoded batch */
	int removes;              /* the batch removes finished tasks */
	void *receipt;            /* for the outbox */
	size_t receipt_len;
	struct dtss_store_done done; /* points into the following */
	PGresult *result;
	struct pg_buf bytes;
	struct pg_buf items;
	struct pg_batches batches;
	struct pg_batches stale; /* fetched ahead in vain; earlier completions may still point into them */
};

struct pg_queue {
	struct pg_op *first;
	struct pg_op *last;
};

struct pg_lane {
	struct pg_store *store;
	struct pg_conn conn;
	pthread_t thread;
	int started;
	pthread_cond_t wake;
	struct pg_queue queue;
	int busy;
	uint64_t resets;   /* of the store, when the connection was last used */
	uint64_t retry_ms; /* after a failure: the earliest time of the next attempt */
};

/* A snapshot that is being read. Only the follow lane uses it. */
struct pg_snapshot {
	int open;
	int began; /* the header has been read */
	uint64_t fork_epoch;
};

struct pg_store {
	struct dtss_store base;
	struct pg_target target;
	int done_fd; /* readable while completions are ready */
	int stop_fd;
	struct pg_snapshot snapshot;
	/* Only the caller's thread uses these. */
	struct pg_op *polled; /* the last completion, whose data must stay valid */
	struct pg_op *slice;  /* of load() */
	size_t slice_next;
	size_t op_count;

	pthread_mutex_t lock; /* of all that follows, and of the lanes' queues */
	pthread_cond_t changed;
	struct pg_lane lanes[PG_LANES];
	int threads;
	int closing;
	int abandoned; /* close has returned, and the last thread frees the store */
	struct pg_queue ordered, overtaking;
	int signalled;
	uint64_t writes_submitted, writes_finished;
	uint64_t resets; /* raised to make all lanes reconnect */
	int tried;       /* the first attempt to connect has ended */
	int established;
	int fatal;
	struct dtss_store_info info;
	char warning[DTSS_STORE_PROBLEM_MAX]; /* for open: why the first connection could not upgrade the schema */
	uint64_t upgrade_ms;                  /* when the read lane tries that again; 0: no need */
	uint64_t fork_epoch;                  /* of the state that the caller has loaded */
	int leading;
	uint64_t ttl_ms;
	struct pg_batches followed; /* fetched ahead */
	size_t followed_next;
	/* How far the tables are behind the log. */
	uint64_t changes, changes_applied, last_removal; /* counts of commits */
	size_t backlog;                                  /* bytes */
	uint64_t behind_ms;                              /* since when; 0: they are current */
	uint64_t applied_ms;                             /* when the read lane last did its background work */
};

/* ---- op.c ---- */

/* Checks and copies an operation. DTSS_E_INVALID, DTSS_E_TOO_BIG, DTSS_E_NOMEM. */
int pg_op_new(const struct dtss_store_op *op, uint64_t token, struct pg_op **ret_op);
void pg_op_free(struct pg_op *o);
enum pg_lane_name pg_op_lane(uint32_t type);
/* Appends the records that stand one after the other in data to o->items. DTSS_E_CORRUPT, DTSS_E_NOMEM. */
int pg_op_add_records(struct pg_op *o, const void *data, size_t len);

/* ---- lane.c; call these with the lock held ---- */

uint64_t pg_now_ms(void);
void pg_wait(struct pg_store *s, pthread_cond_t *condition, uint64_t until_ms); /* 0: no limit */
void pg_enqueue(struct pg_store *s, struct pg_op *o);
void pg_finish(struct pg_store *s, struct pg_op *o);
void *pg_lane_main(void *lane);
void pg_store_free(struct pg_store *s); /* in open.c; without the lock */

/*
 * ---- the operations, which lanes run without the lock ----
 *
 * They return an error of the connection, or 0 with the operation's own result in o->done.result.
 */
int pg_write(struct pg_lane *lane, struct pg_op *first); /* a list of LOG_APPENDs, of which the last may be a COMMIT */
int pg_lead(struct pg_lane *lane, struct pg_op *o);
int pg_renew(struct pg_lane *lane, struct pg_op *first); /* a list of RENEWs of one epoch, or a RESIGN */
int pg_member(struct pg_lane *lane, struct pg_op *o);
int pg_load_slice(struct pg_lane *lane, struct pg_op *o);
void pg_snapshot_abandon(struct pg_lane *lane);
int pg_follow(struct pg_lane *lane, struct pg_op *o);
int pg_follow_cached(struct pg_store *s, struct pg_op *o); /* with the lock held; 1 if it had the batch */
int pg_read(struct pg_lane *lane, struct pg_op *o);
int pg_import(struct pg_lane *lane, struct pg_op *o);
int pg_streams(struct pg_conn *conn, struct pg_op *o);
int pg_catch_up(struct pg_lane *lane, int prunes);     /* applies all that has been committed; see pg_apply_step() */
void pg_note_change(struct pg_store *s, size_t bytes); /* with the lock held */
uint64_t pg_apply_due_ms(const struct pg_store *s);    /* likewise: when to apply in the background; 0: no need */
int pg_too_far_behind(const struct pg_store *s);       /* likewise: 1 if commits should wait for the read lane */

extern const struct dtss_store_ops pg_store_ops;
void pg_close(struct dtss_store *store);

#endif
