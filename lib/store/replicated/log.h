/* SPDX-License-Identifier: MIT */
#ifndef DTSS_STORE_REPLICATED_LOG_H
#define DTSS_STORE_REPLICATED_LOG_H

#include <dtss/store.h>

/*
 * The interface between the replicated store and an adapter, such as Redis or Raft.
 *
 * An adapter provides a log of opaque entries, one snapshot, and a lock. It knows nothing about tasks, epochs, members or
 * settings. The store derives all of those by applying the entries, in order, to a local SQLite replica.
 *
 *      index      1 ....... trim_index ....... snapshot ................ head
 *                 └─ may be dropped ─┘└────────── can be read ─────────────┘
 *
 * Threads. Every function except interrupt and close may block, and must give up after a stated time. The store calls them
 * from one thread per lane. Calls on different lanes run concurrently and must not wait for each other. An adapter never
 * calls the store. Arguments are borrowed for the call.
 *
 * Errors. Any function may return these, and then sets call->problem to an error message without secrets:
 *
 *      DTSS_E_AGAIN       The log is unavailable, and nothing was changed. The store tries again later.
 *      DTSS_E_NOMEM       Likewise.
 *      DTSS_E_NOSPC       The log is full, and nothing was changed.
 *      DTSS_E_NOT_FOUND   The log does not exist. The store calls create only if its replica is empty, and otherwise fails.
 *
 * Any error that is listed neither here nor with its function is final: the store fails with that message.
 */
enum replicated_lane {
	REPLICATED_LANE_WRITE,    /* acquire, release, status, append with a term */
	REPLICATED_LANE_LEASE,    /* renew */
	REPLICATED_LANE_MEMBER,   /* status, append without a term */
	REPLICATED_LANE_FOLLOW,   /* status, create, read, get_snapshot */
	REPLICATED_LANE_SNAPSHOT, /* put_snapshot */
	REPLICATED_LANES
};

#define REPLICATED_ID_LEN 16
#define REPLICATED_READ_BYTES 1048576 /* of compressed entries in one read, not counting the last entry */

struct replicated_call {
	enum replicated_lane lane;
	uint64_t snapshot_interval; /* for status: the bytes of entries that make a snapshot due; 0: unknown */
	char problem[DTSS_STORE_PROBLEM_MAX];
};

/* The place of an entry. All fields are zero before the first entry. */
struct replicated_position {
	uint64_t index; /* 1, 2, 3, ... without gaps */
	/* The log's wall clock at the append, in microseconds since 1970, but always greater than previous_us. It also
	 * distinguishes two entries that got the same index because the log lost its tail in between. */
	uint64_t stamp_us;
	uint64_t previous_us; /* stamp_us of the entry before */
};

struct replicated_entry {
	struct replicated_position position;
	const void *data;
	size_t len;
};

struct replicated_status {
	uint8_t id[REPLICATED_ID_LEN]; /* random; it is set when the log is created and never changes */
	/* The newest committed entry; previous_us is not used. With local_copies, the newest that this member knows of. */
	struct replicated_position head;
	uint64_t now_us;         /* the log's wall clock */
	uint64_t term;           /* of the lock; 0: nobody holds it, or it has expired */
	uint64_t snapshot_index; /* 0: there is no snapshot */
	uint64_t capacity;       /* bytes that the log and its snapshots can take; 0: unknown */
	uint32_t durability;     /* enum dtss_durability */
	int wants_snapshot;      /* 1: the log needs a new snapshot now, whether or not one is due */
};

struct replicated_lock {
	uint64_t term; /* not 0, and different from the term of every earlier acquire on this timeline */
	/* Not 0. It changes whenever committed entries may have been lost, for example in a failover of the server. The
	 * change ends the current term. The store then skips task IDs, epochs and fencing tokens. */
	uint64_t timeline;
};

struct replicated_append {
	uint64_t term;   /* 0: any member may append this entry, without the lock; serial is 0 too */
	uint64_t serial; /* 1 for the first append of a term, then 2, 3, ... */
	const void *data;
	size_t len;                     /* usually below 16 MiB; a single batch may be larger */
	const struct dtss_batch *batch; /* the batch in the entry, for publishing its events; NULL: there is none */
};

struct replicated_snapshot {
	uint64_t term;       /* 0 with local_copies */
	uint64_t index;      /* of the last entry that it includes */
	uint64_t trim_index; /* at most index; entries up to this one may be dropped once the snapshot is complete */
	int fd;              /* a regular file, to be read with pread(2) or mmap(2); it is closed after the call */
	uint64_t size;
};

struct replicated_log {
	const struct replicated_log_ops *ops;         /* first in every adapter */
	void (*warn)(void *ctx, const char *message); /* reports repaired damage; may be NULL */
	void *warn_ctx;
	int pauses_after_loss; /* 1: the store has DTSS_STORE_PAUSES_AFTER_LOSS */
};

struct replicated_log_ops {
	const char *name;  /* of the store: "redis" */
	const char *title; /* in messages: "Redis" */
	/* 1: every member has its own copy of the log, so each one calls put_snapshot. 0: only the lock's holder does. */
	int local_copies;
	/* 1: a new timeline always renews the store's identity. 0: only if a scheduler proves that entries were lost. */
	int timeline_renews_identity;

	int (*status)(struct replicated_log *log, struct replicated_call *call, struct replicated_status *ret_status);
	/* Creates an empty log unless one exists. It may be NULL if no function returns DTSS_E_NOT_FOUND. */
	int (*create)(struct replicated_log *log, struct replicated_call *call);

	/*
	 * Takes the lock for ttl_ms, which is not 0. The current holder gets a new term at once. DTSS_E_NOT_LEADER: this
	 * member cannot lead, or another holder may still rely on its term. A holder does so until it releases the lock,
	 * or for its ttl_ms after its last renewal. After a change of the timeline, that renewal may have been lost.
	 */
	int (*acquire)(struct replicated_log *log, struct replicated_call *call, const char *holder, uint64_t ttl_ms,
		       struct replicated_lock *ret_lock);
	/* Extends the term by its ttl_ms. DTSS_E_EPOCH: the term is over. */
	int (*renew)(struct replicated_log *log, struct replicated_call *call, uint64_t term);
	/* Lets another member acquire the lock at once. DTSS_E_EPOCH: the term was over. */
	int (*release)(struct replicated_log *log, struct replicated_call *call, uint64_t term);

	/*
	 * Returns 0 once the entry is committed. DTSS_E_UNKNOWN: it may have been, or may still be.
	 *
	 * With a term, the serial must follow that of the term's last entry; otherwise, or if the term is over, the result
	 * is DTSS_E_EPOCH and nothing is written. After DTSS_E_UNKNOWN the store repeats the call. If the serial is that
	 * of the term's last entry, the adapter writes nothing and returns the position of that entry.
	 *
	 * Each scheduler appends one small entry per second without a term. The store never repeats such a call.
	 */
	int (*append)(struct replicated_log *log, struct replicated_call *call, const struct replicated_append *append,
		      struct replicated_position *ret_position);
	/*
	 * Returns the committed entries from index after + 1 on, which stay valid until the next call on this lane. If there
	 * are none, it waits up to wait_ms for one (0: not at all) and may return none; that includes an index past the
	 * head. DTSS_E_COMPACTED: the entry after + 1 was dropped. The leader does not read its own entries back.
	 */
	int (*read)(struct replicated_log *log, struct replicated_call *call, uint64_t after, uint32_t wait_ms,
		    const struct replicated_entry **ret_entries, size_t *ret_count);

	/* Replaces the snapshot atomically, and only then drops entries: up to index if the log is nearly full.
	 * DTSS_E_EPOCH: the term is over. */
	int (*put_snapshot)(struct replicated_log *log, struct replicated_call *call,
			    const struct replicated_snapshot *snapshot);
	/* Writes the snapshot to an empty file, or nothing if there is none. DTSS_E_AGAIN also if it was replaced meanwhile. */
	int (*get_snapshot)(struct replicated_log *log, struct replicated_call *call, int fd);

	/* From any thread, before close: makes running and later calls return soon, with DTSS_E_AGAIN or DTSS_E_UNKNOWN. */
	void (*interrupt)(struct replicated_log *log);
	/* No call is running. If one ignored interrupt for a second, its thread calls close after the store was closed. */
	void (*close)(struct replicated_log *log);
};

struct replicated_config {
	const char *state_dir; /* holds replica.db; it is created with mode 0700 if it is missing */
	uint64_t bytes_max;    /* 0: DTSS_REPLICATED_BYTES_DEFAULT */
};

/*
 * Opens a shared store on the log, which it owns from now on, also after an error. It waits up to 3 seconds for the first status,
 * so that it can return a final error. An unavailable log is no error. message may be NULL.
 */
int replicated_open(struct dtss_store **ret_store, struct replicated_log *log, const struct replicated_config *config,
		    char *message, size_t message_cap);
/* The position of the replica in a state directory that is not in use. Zeros: it has no readable replica of this log. */
struct replicated_position replicated_peek(const char *state_dir, const uint8_t log_id[REPLICATED_ID_LEN]);
/* The log of a store from replicated_open(), or NULL if the store is of another kind. */
struct replicated_log *replicated_log_of(struct dtss_store *store);

#endif
