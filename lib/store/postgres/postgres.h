/* SPDX-License-Identifier: MIT */
#ifndef DTSS_STORE_POSTGRES_H
#define DTSS_STORE_POSTGRES_H

#include "store/postgres/cache.h"
#include "store/postgres/client.h"
#include "store/threaded/lanes.h"

/*
 * Each lane (store/threaded/lanes.h) has a connection of its own.
 *
 *                 ┌─► lease    RENEW, MEMBER ──────────────────────┬─► completed at once ───┐
 *      submit ────┼─► follow   LOAD, FOLLOW ───────────────────────┘                        ├──► poll
 *                 ├─► write    LEAD, RESIGN, COMMIT, LOG_APPEND ───┬─► completed in order ──┘
 *                 └─► read     all others; it also applies the log ┘
 *
 * A read that the cache can serve needs no lane. With DTSS_STORE_MAY_OVERTAKE, such a read and any GET complete out of order.
 */
enum pg_lane_name { PG_LANE_LEASE, PG_LANE_FOLLOW, PG_LANE_WRITE, PG_LANE_READ, PG_LANES };

struct pg_op {
	struct lane_op base; /* input is the encoded batch, or the output */
	int removes;         /* the batch removes finished tasks */
	int is_read;         /* the statement of an earlier read has set its result */
	void *receipt;       /* for the outbox */
	size_t receipt_len;
	PGresult *result; /* The completion may point into this and the following. */
	struct pg_batches batches;
	struct pg_batches stale; /* fetched ahead in vain; earlier completions may still point into them */
};

static inline struct pg_op *pg_op_of(struct lane_op *o)
{
	return (struct pg_op *)o;
}

struct pg_lane {
	struct lane base;
	struct pg_store *store;
	struct pg_conn conn;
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
	struct lane_store base;
	struct pg_target target;
	int stop_fd;
	struct pg_snapshot snapshot;
	/* base.lock guards all that follows. */
	struct pg_lane lanes[PG_LANES];
	uint64_t resets; /* raised to make all lanes reconnect */
	int established;
	struct dtss_store_info info;
	char warning[DTSS_STORE_PROBLEM_MAX]; /* for open: why the first connection could not upgrade the schema */
	uint64_t upgrade_ms;                  /* when the read lane tries that again; 0: no need */
	uint64_t fork_epoch;                  /* of the state that the caller has loaded */
	int leading;
	uint64_t lease_ends_ms; /* From then on, another scheduler may lead without this one knowing. */
	uint64_t ttl_ms;
	struct pg_batches followed; /* fetched ahead */
	size_t followed_next;
	/* How far the tables are behind the log. */
	uint64_t changes, changes_applied, last_removal; /* counts of commits */
	size_t backlog;                                  /* bytes */
	uint64_t behind_ms;                              /* since when; 0: they are current */
	uint64_t applied_ms;                             /* when the read lane last did its background work */
	uint64_t writes_applied;                         /* see pg_tables_as_of() */
	struct pg_cache cache;                           /* empty unless it leads */
};

void pg_lane_run(struct lane *lane); /* lane.c */

/*
 * ---- the operations, which lanes run without the lock ----
 *
 * They return an error of the connection, or 0 with the operation's own result in o->done.result.
 */
int pg_write(struct pg_lane *lane,
	     struct lane_op *first); /* a list of LOG_APPENDs, of which the last may be a COMMIT */
int pg_lead(struct pg_lane *lane, struct lane_op *o);
int pg_renew(struct pg_lane *lane, struct lane_op *first); /* a list of RENEWs of one epoch, or a RESIGN */
int pg_member(struct pg_lane *lane, struct lane_op *o);
int pg_load_slice(struct pg_lane *lane, struct lane_op *o);
void pg_snapshot_abandon(struct pg_lane *lane);
int pg_follow(struct pg_lane *lane, struct lane_op *o);
int pg_follow_cached(struct lane_store *store, struct lane_op *o); /* with the lock held; 1 if it had the batch */
int pg_read(struct pg_lane *lane, struct lane_op *o);
/* Reads the task of a GET into the cache, with others. Returns 1 if it has set the result, and 0 if the task must be read alone. */
int pg_fetch_tasks(struct pg_lane *lane, struct lane_op *o);
int pg_reads_together(const struct lane_op *o); /* 1 if the next function takes this kind of read */
/* Runs the read, and those of its kind in the queue that wait for no write. */
int pg_read_together(struct pg_lane *lane, struct lane_op *first);
int pg_catch_up_for(struct pg_lane *lane, uint32_t type); /* applies the log if a read of this type may need it */
int pg_damaged(struct pg_conn *conn, int error);          /* reports the result of decoding a record, and returns it */
int pg_import(struct pg_lane *lane, struct lane_op *o);
int pg_streams(struct pg_conn *conn, struct lane_op *o);
int pg_catch_up(struct pg_lane *lane, int prunes);     /* applies all that has been committed; see pg_apply_step() */
void pg_note_change(struct pg_store *s, size_t bytes); /* with the lock held */
uint64_t pg_apply_due_ms(const struct pg_store *s);    /* likewise: when to apply in the background; 0: no need */
int pg_too_far_behind(const struct pg_store *s);       /* likewise: 1 if commits should wait for the read lane */
uint64_t pg_tables_as_of(struct pg_store *s);          /* likewise: the number of the last write that the tables have */
void pg_set_leading(struct pg_store *s, int leading);  /* likewise */
int pg_is_only_writer(const struct pg_store *s);       /* likewise: 1 if it leads, and its lease cannot have expired */
void pg_note_lost_connection(struct pg_store *s);      /* likewise: forgets all that it knew about the tables */

#endif
