/* SPDX-License-Identifier: MIT */
#ifndef DTSS_STORE_H
#define DTSS_STORE_H

#include <stddef.h>
#include <stdint.h>
#include <dtss/record.h>

/* X(enumerator, value, name): what an event says */
#define DTSS_EVENT_MAP(X)                                                                                              \
	X(DTSS_EVENT_TASK, 1, "task")       /* a transition; the first has from = DTSS_TASK_NEW */                     \
	X(DTSS_EVENT_ATTEMPT, 2, "attempt") /* an attempt that is stopping has ended */                                \
	X(DTSS_EVENT_RETIRED, 3, "retired") /* a finished task left the engine */                                      \
	X(DTSS_EVENT_WORKER, 4, "worker")   /* registered, changed, drained, cordoned, offline, back, forgotten */     \
	X(DTSS_EVENT_KEY, 5, "key")         /* the key of a finished task was forgotten */                             \
	X(DTSS_EVENT_LEAD, 6, "lead")       /* a scheduler began to lead with a new epoch */                           \
	X(DTSS_EVENT_LEAVE, 7, "leave")     /* one went in good order, to is 1; or its workers were heard again, 0 */  \
	X(DTSS_EVENT_BLAMED, 8, "blamed")   /* a skipped task waits for the retry of another than before */            \
	X(DTSS_EVENT_REMOVED, 9, "removed") /* a finished task left the store; from: how it had ended */               \
	X(DTSS_EVENT_VALUE, 10, "value")    /* a value was put, or removed: to is 0 */                                 \
	X(DTSS_EVENT_HEARD, 11, "heard")    /* the signal came that a task awaits, which still waits for others */

enum dtss_event_type {
#define DTSS_EVENT_ENUM(name, value, text) name = value,
	DTSS_EVENT_MAP(DTSS_EVENT_ENUM)
#undef DTSS_EVENT_ENUM
		DTSS_EVENT_ENUM_END = 64
};

/* One durable change. seq has no gaps. */
struct dtss_event {
	uint64_t seq;
	uint64_t task;   /* 0: none */
	uint64_t fence;  /* 0: none */
	uint64_t worker; /* number; 0: none */
	uint64_t incarnation;
	int64_t wall_ns;
	uint32_t type; /* enum dtss_event_type */
	uint32_t attempt;
	uint32_t from; /* enum dtss_task_state, or enum dtss_worker_status */
	uint32_t to;
	uint32_t cause;    /* enum dtss_cause */
	uint32_t reserved; /* in a batch: who caused it, the number of its actor from 1; 0: the scheduler itself */
};

/* The unit of persistence, replication, watching and recovery. Borrowed; named by last_seq. */
struct dtss_batch {
	size_t size;
	uint64_t epoch;
	uint64_t first_seq;
	uint64_t last_seq;
	uint64_t prev_hash;                /* of the batch before */
	uint64_t hash;                     /* of prev_hash, the events and the sums of the records but META */
	const struct dtss_record *records; /* the newest value of each record that changed, once */
	size_t record_count;
	const struct dtss_event *events;
	size_t event_count;
	const char *const *actors; /* who asked for what is in it */
	size_t actor_count;
};

/*
 * ---- the store vtable ----
 *
 * One completion model: submit, then poll. A store that works synchronously has the answer ready at the next poll. It
 * never calls up. One thread at a time. Operations are carried out and answered in the order of their submission; a read
 * sees every write submitted before it, and may see those submitted after it and before its answer. Writes that wait
 * together may share one fsync; if that fails, each of them has failed.
 */
enum dtss_durability {
	DTSS_DURABILITY_D0 = 0, /* memory */
	DTSS_DURABILITY_D1 = 1, /* fsync later, or a failover may lose what was acknowledged */
	DTSS_DURABILITY_D2 = 2, /* local fsync before the answer */
	DTSS_DURABILITY_D3 = 3  /* fsync by a majority before the answer */
};

struct dtss_store_info {
	size_t size;
	uint8_t identity[DTSS_IDENTITY_LEN]; /* random, given at creation, renewed by a restore */
	uint32_t durability;                 /* enum dtss_durability */
	uint32_t lead_expires; /* 1: leadership ends unless it is renewed within its ttl_ms; 0: it ends with the
	                                        process, or by another LEAD */
};

enum dtss_store_op_type {
	DTSS_STORE_LEAD =
		1, /* -> u.epoch, greater than any before; DTSS_E_NOT_LEADER: somebody else does. Who is holder
	                              already gets a new epoch at once, so the holder's name must be his own */
	DTSS_STORE_RENEW = 2, /* for ttl_ms more, from when it is carried out. DTSS_E_EPOCH: lost */
	DTSS_STORE_RESIGN = 3,
	DTSS_STORE_COMMIT = 4, /* all or nothing. DTSS_E_EPOCH: deposed, nothing was written. DTSS_E_NOSPC: nothing was
	                              written. DTSS_E_UNKNOWN: it may have been. DTSS_E_IO, DTSS_E_CORRUPT: the store is failed
	                              until the process starts again, every further operation says so */
	DTSS_STORE_FOLLOW = 5, /* batches after u.follow.seq -> u.batch, one per done; DTSS_E_AGAIN: none yet;
	                              DTSS_E_COMPACTED. Kept from the first time that somebody asks */
	DTSS_STORE_GET = 6,    /* -> u.rows, live or history; DTSS_E_NOT_FOUND */
	DTSS_STORE_LIST = 7,   /* -> u.rows, history only */
	DTSS_STORE_LOG_APPEND =
		8, /* idempotent: what is stored already is skipped; DTSS_E_OFFSET: a gap, u.log.offset is where
	                              it goes on; DTSS_E_TOO_BIG: the stream is full */
	DTSS_STORE_LOG_READ = 9, /* -> u.log; len 0 at the end of what is stored */
	DTSS_STORE_EVENTS = 10, /* batches after u.follow.seq without their records -> u.events, at least one, the first
	                              may begin before; DTSS_E_AGAIN: none yet; DTSS_E_COMPACTED */
	DTSS_STORE_FIND = 11,   /* -> u.rows, history only. DTSS_E_INVALID from submit: a store that does not know it */
	DTSS_STORE_ENDED = 12,  /* u.find -> u.ended: the same tasks, but only what tells whether to keep them */
	DTSS_STORE_SUMS = 13    /* -> u.sums: how much history there is */
};

/* Which tasks of the history. Zero, or NULL: any. */
struct dtss_task_filter {
	uint32_t states; /* bit set of 1 << enum dtss_task_state */
	uint32_t limit;  /* 1 to DTSS_LIST_MAX */
	uint64_t after;  /* ids greater than this, in growing order */
	const char *queue;
	const char *name;
	const char *label_name;
	const char *label_value; /* with label_name; NULL: any value */
};

enum dtss_log_stream {
	DTSS_LOG_STDOUT = 1,
	DTSS_LOG_STDERR = 2,
	DTSS_LOG_INPUT = 3,       /* what a task reads: appended by whoever submitted it */
	DTSS_LOG_INPUT_END = 4,   /* a byte in it: that is all */
	DTSS_LOG_STDOUT_REST = 5, /* the end of a stream whose middle is left out, behind a line that says how much */
	DTSS_LOG_STDERR_REST = 6,
	DTSS_LOG_RESULT = 7, /* what an attempt leaves for others: in one piece, and kept as long as its task */
	DTSS_LOG_STEPS = 8   /* what need not be done again, kept likewise: as dtss_step_encode() */
};

enum dtss_task_order { DTSS_ORDER_OLDEST = 0, DTSS_ORDER_NEWEST = 1 /* first */ };

enum dtss_find_flag {
	DTSS_FIND_RETRIED = 1,     /* only tasks whose place another took */
	DTSS_FIND_NOT_RETRIED = 2, /* none of them */
	DTSS_FIND_NO_INDICES = 4   /* an array is one task: none of its indices */
};

/*
 * Which tasks, in which order, and from where on. Zero, or NULL: any.
 *
 * Tasks are listed by id, which is the order in which they were submitted. With since_ns or until_ns they are those alone
 * that have finished, by when they did. To go on, after and after_ns are next and next_ns of the answer before.
 */
struct dtss_task_query {
	size_t size;
	uint32_t states;  /* bit set of 1 << enum dtss_task_state */
	uint32_t limit;   /* 1 to DTSS_LIST_MAX */
	uint32_t order;   /* enum dtss_task_order */
	uint32_t flags;   /* enum dtss_find_flag, in a DTSS_REQUEST_FIND; a store is asked with 0 */
	uint64_t causes;  /* bit set of UINT64_C(1) << enum dtss_cause */
	uint64_t after;   /* the task behind which to begin */
	int64_t after_ns; /* and when it finished; by id: 0 */
	int64_t since_ns; /* finished then or later, by the wall clock */
	int64_t until_ns; /* finished before */
	const char *queue;
	const char *name;
	const char *label_name;
	const char *label_value; /* with label_name; NULL: any value */
	const char *worker;      /* one of its attempts is or was there */
	const char *group;       /* it has this value of the label "group" */
};

/* A finished task, in few words. */
struct dtss_ended {
	uint64_t id;
	int64_t finished_ns;
	uint64_t bytes; /* of its records and its output */
	const char *queue;
	uint32_t state; /* enum dtss_task_state */
	uint32_t reserved;
};

/* All finished tasks of a queue that ended so. */
struct dtss_sum {
	const char *queue;
	uint64_t count;
	uint64_t bytes;
	uint32_t state;
	uint32_t reserved;
};

enum dtss_sums_flag { DTSS_SUMS_KEPT = 1 /* an older release made the store, which promised to keep all of it */ };

struct dtss_log_chunk {
	uint64_t fence;  /* the attempt; of an input DTSS_INPUT_FENCE() of its number */
	uint32_t stream; /* enum dtss_log_stream */
	uint32_t reserved;
	uint64_t offset;
	const void *data; /* NULL in a request to read */
	size_t len;       /* to read: at most */
};

/* A part of a task's work that is done, so that no later attempt does it again. */
struct dtss_step {
	const char *name;  /* 1 to DTSS_NAME_LEN_MAX bytes; when it was used before, with its number: "resize#2" */
	const void *value; /* what it came to; any bytes */
	size_t value_len;  /* at most DTSS_STEP_VALUE_LEN_MAX */
};

/* Everything it points to is borrowed for the call of submit; the store copies what it keeps. */
struct dtss_store_op {
	size_t size;
	uint32_t type; /* enum dtss_store_op_type */
	uint32_t reserved;
	union {
		struct {
			const char *holder; /* who leads */
			uint64_t ttl_ms;
			uint64_t event_bytes; /* of events to keep; 0: the store's default */
		} lead;
		struct {
			uint64_t epoch;
		} renew; /* and RESIGN */
		const struct dtss_batch *commit;
		struct {
			uint64_t seq;
		} follow; /* and EVENTS */
		struct {
			uint64_t id;
		} get;
		struct dtss_task_filter list;
		const struct dtss_task_query *find;
		struct dtss_log_chunk log;
	} u;
};

/* A completion. What it points to is valid until the next call on the store. */
struct dtss_store_done {
	size_t size;
	uint64_t token;
	uint32_t type;  /* of the operation */
	int32_t result; /* 0 or DTSS_E_* */
	union {
		uint64_t epoch;
		const struct dtss_batch *batch;
		struct {
			const struct dtss_batch *const *batches;
			size_t count;
		} events;
		struct {
			const struct dtss_record *records; /* for each task, in order: TASK, SPEC, then its ATTEMPTs */
			size_t count;
			uint64_t next;   /* LIST, FIND: the cursor to go on with; 0: that was all */
			int64_t next_ns; /* FIND: its other half */
		} rows;
		struct {
			const struct dtss_ended *tasks;
			size_t count;
			uint64_t next; /* as of rows */
			int64_t next_ns;
		} ended;
		struct {
			const struct dtss_sum *sums; /* each queue and state once, if there are any */
			size_t count;
			uint32_t flags; /* enum dtss_sums_flag */
			uint32_t reserved;
		} sums;
		struct dtss_log_chunk log;
	} u;
};

struct dtss_store {
	const struct dtss_store_ops *ops; /* first in every implementation */
};

struct dtss_store_ops {
	size_t size;
	const char *name; /* "sqlite" */
	int (*info)(struct dtss_store *store, struct dtss_store_info *ret_info);
	/*
	 * The live records, one per call, in any order: 1 and a record, 0 at the end (the next call begins anew), or an
	 * error: DTSS_E_CORRUPT, DTSS_E_IO, DTSS_E_NOMEM. Between first and last call the caller submits nothing. The
	 * bytes are valid until the next call; who takes a record checks its sum, the store need not.
	 */
	int (*load)(struct dtss_store *store, const void **ret_data, size_t *ret_len);
	/*
	 * 0: the completion will come, whatever happens. DTSS_E_FULL (more than DTSS_STORE_OPS_MAX wait), DTSS_E_NOMEM,
	 * DTSS_E_INVALID, DTSS_E_TOO_BIG (a chunk over DTSS_LOG_CHUNK_MAX): not begun.
	 */
	int (*submit)(struct dtss_store *store, const struct dtss_store_op *op, uint64_t token);
	/* Never waits. 1 and a completion, or 0: none now. */
	int (*poll)(struct dtss_store *store, struct dtss_store_done *ret_done);
	/* A descriptor that becomes readable when poll has something, or -1: it always has its answers at the next poll. */
	int (*fd)(struct dtss_store *store);
	/* Frees the store. What was submitted and not polled is abandoned: its outcome is unknown. */
	void (*close)(struct dtss_store *store);
};

#ifdef __cplusplus
extern "C" {
#endif

/* A batch as bytes, for stores that keep them whole. */
DTSS_API size_t dtss_batch_encode(const struct dtss_batch *batch, void *buf, size_t cap);
DTSS_API int dtss_batch_decode(const void *data, size_t len, const struct dtss_mem *mem, struct dtss_batch **ret_batch);
DTSS_API void dtss_batch_free(struct dtss_batch *batch, const struct dtss_mem *mem);

/* A view of the rows of one task: its TASK, its SPEC, then its ATTEMPTs. Sets *ret_used to how many records it took.
 * Strings point into their data, which must outlive it. DTSS_E_CORRUPT, DTSS_E_VERSION, DTSS_E_NOMEM. */
DTSS_API int dtss_task_view_decode(const struct dtss_record *records, size_t count, const struct dtss_mem *mem,
				   struct dtss_task_view **ret_view, size_t *ret_used);
DTSS_API void dtss_task_view_free(struct dtss_task_view *view, const struct dtss_mem *mem);
/* 1 when the task passes states, queue, name and label of the filter (after and limit are the list's business). */
DTSS_API int dtss_task_filter_match(const struct dtss_task_filter *filter, const struct dtss_task_view *view);
/* 1 when the task passes the query (limit, order and after are the list's business). */
DTSS_API int dtss_task_query_match(const struct dtss_task_query *query, const struct dtss_task_view *view);

/* As a stream of steps has them, one behind the other. Gives the size; writes nothing when cap is less. */
DTSS_API size_t dtss_step_encode(const struct dtss_step *step, void *buf, size_t cap);
/* The first of those in data, and how long it is; both point into data. DTSS_E_CORRUPT, DTSS_E_VERSION. */
DTSS_API int dtss_step_decode(const void *data, size_t len, struct dtss_step *ret_step, size_t *ret_used);

/* In memory, durability D0. DTSS_E_NOMEM. mem NULL: dtss_mem_libc(). */
DTSS_API int dtss_memory_open(struct dtss_store **ret_store, const struct dtss_mem *mem);

/*
 * In libdtss-sqlite: a file in WAL mode with synchronous=FULL, durability D2, locked by PATH.lock. Made with mode 0600
 * when it does not exist. message (may be NULL) receives a sentence on failure.
 * DTSS_E_BUSY, DTSS_E_NOT_OURS, DTSS_E_VERSION, DTSS_E_CORRUPT, DTSS_E_IO, DTSS_E_NOSPC, DTSS_E_NOMEM.
 */
DTSS_API int dtss_sqlite_open(struct dtss_store **ret_store, const char *path, char *message, size_t message_cap);

#ifdef __cplusplus
}
#endif
#endif
