/* SPDX-License-Identifier: MIT */
#ifndef DTSS_RECORD_H
#define DTSS_RECORD_H

#include <stddef.h>
#include <stdint.h>
#include <dtss/message.h>

/*
 * ---- records: the unit of state ----
 *
 * A record's bytes are self-contained: format version, kind, checksum, key and value. A store keeps the newest of each
 * (kind, key) and gives them back at load; it needs to look inside only for the columns of its history.
 */

/* What the records of a kind are found by. */
enum dtss_record_shape {
	DTSS_SHAPE_ONE = 1,     /* there is one */
	DTSS_SHAPE_TASK = 2,    /* id: the task */
	DTSS_SHAPE_ATTEMPT = 3, /* id, and sub: which attempt of it */
	DTSS_SHAPE_NAMED = 4    /* key: any bytes. All named kinds are kept alike, and a store need not know them */
};

/*
 * X(enumerator, value, name, shape). In a dtss_record_body, u.NAME is a struct dtss_NAME_record.
 *
 * A kind that is added gets the next value, below 16, a line here, and the functions that the compiler then misses.
 */
#define DTSS_RECORD_MAP(X)                                                                                             \
	X(DTSS_RECORD_META, 1, meta, DTSS_SHAPE_ONE)  /* next ids, fence, seq, totals */                               \
	X(DTSS_RECORD_TASK, 2, task, DTSS_SHAPE_TASK) /* small, rewritten at each transition */                        \
	X(DTSS_RECORD_SPEC, 3, spec, DTSS_SHAPE_TASK) /* written once */                                               \
	X(DTSS_RECORD_ATTEMPT, 4, attempt, DTSS_SHAPE_ATTEMPT)                                                         \
	X(DTSS_RECORD_KEY, 5, key, DTSS_SHAPE_NAMED)          /* of a finished task; queue NUL key */                  \
	X(DTSS_RECORD_WORKER, 6, worker, DTSS_SHAPE_NAMED)    /* its name */                                           \
	X(DTSS_RECORD_ONCE, 7, once, DTSS_SHAPE_NAMED)        /* of a request that was done; its key */                \
	X(DTSS_RECORD_ABSENCE, 8, absence, DTSS_SHAPE_NAMED)  /* there is one */                                       \
	X(DTSS_RECORD_VALUE, 9, value, DTSS_SHAPE_NAMED)      /* what the node keeps beside tasks; its name */         \
	X(DTSS_RECORD_ARCHIVE, 10, archive, DTSS_SHAPE_NAMED) /* not loaded; see DTSS_STORE_SCAN */

enum dtss_record_kind {
#define DTSS_RECORD_ENUM(kind, value, name, shape) kind = value,
	DTSS_RECORD_MAP(DTSS_RECORD_ENUM)
#undef DTSS_RECORD_ENUM
		DTSS_RECORD_ENUM_END = 16
};

enum dtss_record_flag {
	DTSS_RECORD_DELETE = 1, /* drop the record of this key; data is the last value */
	DTSS_RECORD_DONE = 2 /* TASK only: leaves the live set; from now on it, its SPEC and its ATTEMPTs are history,
	                           are not given at load, and are found by get and list; it may come again, alone. With
	                           DELETE: leaves the history, and so do its SPEC, its ATTEMPTs and their output */
};

struct dtss_record {
	uint32_t kind;  /* enum dtss_record_kind */
	uint32_t flags; /* enum dtss_record_flag */
	uint64_t id;    /* the task; else 0 */
	uint32_t sub;   /* the attempt; else 0 */
	uint32_t reserved;
	const void *key; /* of a named kind, without a NUL at the end; else NULL */
	size_t key_len;
	const void *data;
	size_t len;
};

struct dtss_meta_record {
	uint64_t next_task;
	uint64_t fence; /* the last that was granted */
	uint64_t seq;   /* the last event */
	uint64_t hash;  /* of the batch that ended there */
	uint64_t next_worker;
	uint64_t totals[DTSS_TASK_STATES]; /* how many tasks ever reached each terminal state; [0]: ever submitted */
	uint64_t grants;
	uint64_t retries; /* attempts after a task's first */
	uint64_t losses;  /* attempts that ended as lost */
};

struct dtss_task_record {
	uint64_t id;
	uint64_t retry_of;
	uint32_t state;
	uint32_t cause;
	uint32_t done; /* 1: history */
	uint32_t failed_count;
	uint32_t lost_count;
	uint32_t free_count; /* ends that counted nowhere */
	uint32_t attempt_count;
	int64_t created_ns;
	int64_t started_ns;
	int64_t finished_ns;
	int64_t due_since_ns; /* while delayed by a backoff: when it began */
	uint64_t due_wait_ns; /* and how long it is; 0: not by a backoff */
};

struct dtss_spec_record {
	uint64_t id;
	const void *data; /* dtss_spec_encode() */
	size_t len;
};

struct dtss_attempt_record {
	uint64_t id;
	struct dtss_attempt_view view;
	uint64_t worker_number;
};

struct dtss_key_record {
	const char *queue;
	const char *key;
	uint64_t id;
	uint64_t spec_hash;
	int64_t finished_ns;
};

struct dtss_worker_record {
	struct dtss_worker_view view; /* the durable fields: name to kind, draining, cordoned, max_tasks, address, tags,
	                                 resources; status is OFFLINE or ONLINE */
};

/* What became of parts of a request that stand in a row. */
struct dtss_once_run {
	uint64_t id;    /* of the task that the first has to do with, the next has the next id; 0: none */
	uint32_t part;  /* the first, from 0 */
	uint32_t count; /* 1 without an id */
	uint32_t flag;  /* of the answer to each: known, or stopping */
	uint32_t reserved;
};

struct dtss_once_record {
	const char *key;
	const char *client;
	uint64_t hash; /* of what was asked */
	uint64_t seq;  /* the last event when it was done */
	int64_t done_ns;
	const struct dtss_once_run *runs; /* by part */
	size_t run_count;
};

/* What was promised for when no scheduler is there. */
struct dtss_absence_record {
	uint64_t wait_ms; /* so long the next leader waits for workers before it gives away what they had; 0: a lease */
	uint64_t orphan_ms; /* as in struct dtss_config */
	uint64_t door;      /* likewise */
};

struct dtss_value_record {
	const char *name;
	const void *data;
	size_t len;
};

struct dtss_archive_record {
	const char *name;
	const void *data;
	size_t len;
};

/* A record, decoded. One block from the allocator; strings point into the bytes, which must outlive it. */
struct dtss_record_body {
	uint32_t kind;
	uint32_t flags;
	union {
#define DTSS_RECORD_MEMBER(kind, value, name, shape) struct dtss_##name##_record name;
		DTSS_RECORD_MAP(DTSS_RECORD_MEMBER)
#undef DTSS_RECORD_MEMBER
	} u;
};

#ifdef __cplusplus
extern "C" {
#endif

/* Length as for dtss_spec_encode(). A body with flags DTSS_RECORD_DELETE or DTSS_RECORD_DONE keeps them. */
DTSS_API size_t dtss_record_encode(const struct dtss_record_body *body, void *buf, size_t cap);
DTSS_API int dtss_record_decode(const void *data, size_t len, const struct dtss_mem *mem,
				struct dtss_record_body **ret_body);
DTSS_API void dtss_record_free(struct dtss_record_body *body, const struct dtss_mem *mem);
/* Only what stands in front of the value: kind, flags, id, sub and key, with data and len as given; checks the sum. */
DTSS_API int dtss_record_peek(const void *data, size_t len, struct dtss_record *ret_record);

#ifdef __cplusplus
}
#endif
#endif
