/* SPDX-License-Identifier: MIT */
#ifndef DTSS_STORE_H
#define DTSS_STORE_H

#include <stddef.h>
#include <stdint.h>
#include <dtss/limits.h>
#include <dtss/record.h>

/* X(enumerator, value, name): what an event says */
#define DTSS_EVENT_MAP(X)                                                                                              \
	X(DTSS_EVENT_TASK, 1, "task")       /* a transition; the first has from = DTSS_TASK_NEW */                     \
	X(DTSS_EVENT_ATTEMPT, 2, "attempt") /* an attempt has changed, but not the state of its task */                \
	X(DTSS_EVENT_RETIRED, 3, "retired") /* a finished task left the engine */                                      \
	X(DTSS_EVENT_WORKER, 4, "worker")   /* registered, changed, drained, cordoned, offline, back, forgotten */     \
	X(DTSS_EVENT_KEY, 5, "key")         /* the key of a finished task was forgotten */                             \
	X(DTSS_EVENT_LEAD, 6, "lead")       /* a scheduler began to lead with a new epoch */                           \
	X(DTSS_EVENT_LEAVE, 7, "leave")     /* one went in good order, to is 1; or its workers were heard again, 0 */  \
	X(DTSS_EVENT_BLAMED, 8, "blamed")   /* a skipped task waits for the retry of another than before */            \
	X(DTSS_EVENT_REMOVED, 9, "removed") /* a finished task left the store; from: how it had ended */               \
	X(DTSS_EVENT_VALUE, 10, "value")    /* a value was put, or removed: to is 0 */                                 \
	X(DTSS_EVENT_HEARD, 11, "heard")    /* the signal came that a task awaits, which still waits for others */     \
	X(DTSS_EVENT_PRIORITY, 12, "priority") /* the priority of a task was changed */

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
	const struct dtss_record *records; /* applied in order: a deleted key may be written again */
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
 *
 * A shared store (dtss_store_info.shared) serves several schedulers, and none of its functions but load and close waits for
 * the network. RENEW, MEMBER, LOAD and FOLLOW may overtake other operations, and be overtaken. A lost connection is never
 * DTSS_E_IO: a write completes with DTSS_E_UNKNOWN, any other operation with DTSS_E_AGAIN, and the store reconnects.
 *
 * A read with the flag DTSS_STORE_MAY_OVERTAKE may complete before earlier operations, and a GET with it also after later ones.
 * It still sees every earlier write, so it cannot overtake an unfinished write to the same task or attempt.
 */
enum dtss_durability {
	DTSS_DURABILITY_D0 = 0, /* memory */
	DTSS_DURABILITY_D1 = 1, /* fsync later, or a failover may lose what was acknowledged */
	DTSS_DURABILITY_D2 = 2, /* local fsync before the answer */
	DTSS_DURABILITY_D3 = 3  /* fsync by a majority before the answer */
};

enum dtss_store_feature {
	DTSS_STORE_HAS_ARCHIVE = 1, /* It supports SCAN. Without this, workflow runs have no records. */
	/* A read can cost a round trip, so a node asks for more at a time, and lets some reads overtake. */
	DTSS_STORE_HAS_REMOTE_READS = 2,
	/* An operator can recover lost batches, so a leader that learns of a loss pauses until it is resumed. */
	DTSS_STORE_PAUSES_AFTER_LOSS = 4
};

/* Only a store with DTSS_STORE_HAS_REMOTE_READS gets these flags, and it may ignore them. */
enum dtss_store_op_flag { DTSS_STORE_MAY_OVERTAKE = 1 /* for GET and LOG_READ */ };

struct dtss_store_info {
	size_t size;
	uint8_t identity[DTSS_IDENTITY_LEN]; /* random, given at creation, renewed by a restore */
	uint32_t durability;                 /* enum dtss_durability */
	uint32_t lead_expires; /* 1: leadership ends unless it is renewed within its ttl_ms; 0: it ends with the
	                                        process, or by another LEAD */
	uint32_t shared;       /* 1: it supports LOAD and MEMBER. Its identity is zero until it has first connected */
	uint32_t reserved;     /* enum dtss_store_feature */
	char problem[DTSS_STORE_PROBLEM_MAX]; /* why a shared store is unavailable, without secrets; "": it works */
	uint64_t bytes;                       /* the size of a store that has a limit */
	uint64_t bytes_max; /* 0: no limit. Near it a node prunes history; at it, it rejects new tasks */
};

/* One scheduler of a shared store. */
struct dtss_member {
	const char *holder; /* unique to the process */
	const char *url;    /* where clients and agents reach it; "": nowhere */
	uint64_t epoch;     /* of the last batch that it stored or applied */
	uint64_t seq;       /* the last event of that batch */
	uint64_t lag_ms;    /* how long it has been behind the store's head; 0: it is current */
	uint64_t age_ms;    /* in a response: since it last registered, by the store's clock */
	uint32_t release;   /* its DTSS_RELEASE */
	uint32_t state;     /* enum dtss_node_state; 0 in a request: remove the member */
	uint32_t leader;    /* in a response: 1 if it holds an unexpired leader lease */
	uint32_t reserved;  /* its wall clock when it last registered, in seconds since 1970; 0: unknown */
};

/* A setting that all schedulers of a shared store have in common. The store does not interpret it. */
struct dtss_setting {
	const char *name;
	const char *value; /* NULL in a request: remove the setting */
};

/* The schedulers of a shared store, and the state of its log. */
struct dtss_cluster {
	size_t size;
	uint64_t epoch;                    /* the last that was granted */
	uint64_t seq;                      /* the last stored event */
	const struct dtss_member *members; /* by holder; at most DTSS_MEMBERS_MAX */
	size_t member_count;
	const struct dtss_setting *settings; /* by name */
	size_t setting_count;
	/* The last failover of the storage server itself, which may have lost the end of the log; zeros: there was none. */
	uint64_t fork_seq;   /* the last event that survived it */
	uint64_t fork_fence; /* the last fencing token that survived it */
	uint64_t fork_epoch; /* the first epoch after it */
	uint64_t lost;       /* at least this many events were lost in it; 0: no loss is proven */
};

/* The argument of DTSS_STORE_MEMBER. */
struct dtss_registration {
	size_t size;
	const struct dtss_member *member;    /* NULL: only read */
	const struct dtss_setting *settings; /* to change; the others stay */
	size_t setting_count;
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
	DTSS_STORE_SUMS = 13,   /* -> u.sums: how much history there is */
	DTSS_STORE_LOAD =
		14, /* -> u.rows: the next slice of a consistent snapshot of the live records, of which only data
	                              and len are set; next is 0 after the last slice. An error abandons the snapshot */
	DTSS_STORE_MEMBER = 15,  /* u.registration -> u.cluster */
	DTSS_STORE_STREAMS = 16, /* the output streams after u.log.fence and u.log.stream (0: all) -> u.streams */
	DTSS_STORE_IMPORT = 17,  /* u.import; see enum dtss_import_step */
	DTSS_STORE_SCAN = 18     /* u.scan -> u.rows: ARCHIVE records, of which only data and len are set */
};

/* Filling an empty store with a copy of another. Between the steps, the caller uses COMMIT and LOG_APPEND. */
enum dtss_import_step {
	DTSS_IMPORT_BEGIN =
		1, /* -> u.epoch, for the writes. DTSS_E_CONFLICT: the store is not empty. A shared store erases an
	                          unfinished import, and admits no scheduler until END */
	DTSS_IMPORT_HEAD = 2, /* drops all events and batches, but no record; the log continues after seq and hash */
	DTSS_IMPORT_END = 3   /* sets the identity and the flags; later epochs are greater than epoch */
};

struct dtss_import {
	size_t size;
	uint32_t step;  /* enum dtss_import_step */
	uint32_t flags; /* enum dtss_sums_flag */
	uint64_t seq;
	uint64_t hash;
	uint64_t epoch;
	uint8_t identity[DTSS_IDENTITY_LEN];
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
	DTSS_LOG_STEPS = 8,  /* what need not be done again, kept likewise: as dtss_step_record_encode() */
	DTSS_LOG_VALUES = 10 /* the values that a job has emitted, as JSON with one value on each line */
};
/* An append to this stream replaces the attempt's progress; see dtss_node_progress(3). It never reaches a store. */
#define DTSS_LOG_PROGRESS 9
/* An append to this stream goes to stderr, even if the job's log is being dropped. It is for the text of a failure. */
#define DTSS_LOG_FAILURE 11

enum dtss_task_order { DTSS_ORDER_OLDEST = 0, DTSS_ORDER_NEWEST = 1 /* first */ };

enum dtss_find_flag {
	DTSS_FIND_RETRIED = 1,     /* only tasks whose place another took */
	DTSS_FIND_NOT_RETRIED = 2, /* none of them */
	DTSS_FIND_NO_INDICES = 4,  /* an array is one task: none of its indices */
	DTSS_FIND_UNMET = 8,       /* only tasks skipped because a dependency outside their group did not succeed */
	DTSS_FIND_WARNINGS = 16    /* only tasks that have a warning, or whose indices have one */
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
	const char *owner;       /* in a DTSS_REQUEST_FIND or MANY; a store is asked with NULL */
	/* A link carries only the key. A store may ignore the next three, because the node checks them again. */
	const char *search;      /* the name, or else the command, contains this text; ASCII case is ignored */
	const char *key;         /* the task was submitted with this key */
	dtss_task_id depends_on; /* the task's after list contains this ID */
	const dtss_task_id *ids; /* only these tasks; not with a time range. A store is asked with NULL */
	size_t id_count;         /* at most DTSS_QUERY_IDS_MAX */
	/* Further labels that the task must have; a NULL value matches any. A store is asked with none. */
	const struct dtss_pair *labels;
	size_t label_count; /* at most DTSS_LABELS_MAX */
	/* See dtss_task_failure(3). A store is asked without these three. */
	const char *error;    /* the task's error message contains this text; ASCII case is ignored */
	const char *arg;      /* VALUE or NAME=VALUE: the task has this argument */
	uint64_t fingerprint; /* that of the task's error */
	/* See dtss_durable(7). A job is named by the ID of its first try. A store is asked without these three. */
	dtss_task_id parent;   /* only the attached children of this job */
	dtss_task_id ancestor; /* only its attached descendants, at any depth */
	uint64_t attached;     /* 1: only tasks that have a parent */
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

enum dtss_sums_flag {
	DTSS_SUMS_KEPT = 1,      /* data 0.1: the release that made the store promised to keep all of it */
	DTSS_SUMS_CONFIGURED = 2 /* The store has the mark of dtss_sqlite_mark_retention(). */
};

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

/* A range of ARCHIVE records. Names are compared byte by byte. Fewer than limit records are returned only if that is all. */
struct dtss_scan {
	const char *from; /* the lowest name */
	const char *to;   /* Names are lower than this. */
	uint32_t limit;   /* 1 to DTSS_LIST_MAX */
	uint32_t order;   /* enum dtss_task_order; DTSS_ORDER_NEWEST starts with the highest name */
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
		struct {
			uint32_t first; /* 1: begin a new snapshot */
		} load;
		const struct dtss_registration *registration;
		const struct dtss_import *import;
		struct dtss_scan scan;
	} u;
	uint64_t epoch; /* LOG_APPEND, IMPORT: DTSS_E_EPOCH unless it is the store's; 0: not checked */
	/* LEAD: the last batch that this scheduler, or one of its clients, knows to have been stored; zeros: none. If the store
	 * has lost that batch, it renews its identity. */
	uint64_t seen_epoch;
	uint64_t seen_seq;
	uint64_t flags; /* enum dtss_store_op_flag */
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
		const struct dtss_cluster *cluster;
		struct {
			const struct dtss_log_chunk *streams; /* fence, stream and len, in the store's own order */
			size_t count;                         /* at most DTSS_LIST_MAX; 0: there are no more */
		} streams;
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
	 * DTSS_E_INVALID, DTSS_E_TOO_BIG (a chunk over DTSS_LOG_CHUNK_MAX, for a result DTSS_RESULT_CHUNK_MAX, or for steps
	 * DTSS_JOB_STEPS_BYTES_MAX): not begun.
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
/* Returns 1 if this process has the store at path open, which explains DTSS_E_BUSY; otherwise 0. */
DTSS_API int dtss_sqlite_is_open(const char *path);
#define DTSS_STORE_BYTES_MIN 1048576
/* Saves a size limit in the store at path, which it creates if necessary; UINT64_MAX removes the limit. It fails
 * like dtss_sqlite_open(), but with DTSS_E_BUSY only if the store is in use with another limit. */
DTSS_API int dtss_sqlite_limit(const char *path, uint64_t bytes_max, char *message, size_t message_cap);
/*
 * Durably records whether the store's owner has configured retention. A scheduler that starts automatically applies
 * no retention to a marked store. A store with DTSS_SUMS_KEPT is left unchanged. Returns 0, DTSS_E_UNSUPPORTED if the store is
 * not from dtss_sqlite_open(), or the error of a failed write.
 */
DTSS_API int dtss_sqlite_mark_retention(struct dtss_store *store, int is_configured);

struct dtss_postgres_config {
	size_t size;
	const char *conninfo; /* a libpq connection string or URL */
	const char *schema;   /* NULL: "dtss" */
};

/* In libdtss-postgres: a shared store; see dtss_postgres_open(3). An unreachable server is no error: the store keeps trying. */
DTSS_API int dtss_postgres_open(struct dtss_store **ret_store, const struct dtss_postgres_config *cfg, char *message,
				size_t message_cap);

struct dtss_redis_config {
	size_t size;
	const char *url;
	const char *password;  /* NULL: the one in the URL, if any */
	const char *state_dir; /* for the local replica */
	uint64_t bytes_max;    /* 0: DTSS_REPLICATED_BYTES_DEFAULT */
};

/* In libdtss-redis: a shared store; see dtss_redis_open(3). An unreachable server is no error: the store keeps trying. */
DTSS_API int dtss_redis_open(struct dtss_store **ret_store, const struct dtss_redis_config *cfg, char *message,
			     size_t message_cap);

struct dtss_sqlite_summary {
	uint64_t unfinished; /* tasks */
	uint64_t finished;
	uint64_t next_task; /* the ID of the next task */
	uint64_t fence;     /* new fencing tokens are greater */
	char kept[40]; /* after a restore: the suffix under which the previous store was kept; "" if there was none */
};

/* In libdtss-sqlite; see dtss_sqlite_backup(3). A store may be in use while it is checked or backed up. */
DTSS_API int dtss_sqlite_check(const char *path, struct dtss_sqlite_summary *ret_summary, char *message,
			       size_t message_cap);
DTSS_API int dtss_sqlite_backup(const char *path, const char *backup, struct dtss_sqlite_summary *ret_summary,
				char *message, size_t message_cap);
DTSS_API int dtss_sqlite_restore(const char *path, const char *backup, struct dtss_sqlite_summary *ret_summary,
				 char *message, size_t message_cap);

#ifdef __cplusplus
}
#endif
#endif
