/* SPDX-License-Identifier: MIT */
#ifndef DTSS_STORE_MEMORY_H
#define DTSS_STORE_MEMORY_H

#include <stddef.h>
#include <stdint.h>
#include <dtss/error.h>
#include <dtss/store.h>
#include "base/map.h"

/*
 * The parts of the memory store. Each takes the allocator with the calls that need it, and reserves before it changes
 * anything, so that a commit is all or nothing without memory too.
 *
 *      rows      tasks ──► memory_task ──► TASK, SPEC, ATTEMPTs (newest first)
 *                named ──► KEY and WORKER rows
 *                archive ──► ARCHIVE rows, by name
 *                meta  ──► the one META row
 *      history   finished tasks by id (for lists), and by when they finished (the oldest goes first)
 *      ring      copies of the newest batches: of the events of all, and of all that is in them from the first time
 *                that somebody follows
 *      log       (fence, stream) ──► its bytes; the one that was silent longest goes first
 *      results   likewise, what stays as long as its task
 */
struct memory_row {
	struct memory_row *before; /* of an ATTEMPT: the one before it */
	uint32_t len;
	uint32_t key_len;
	uint32_t sub;
	uint8_t kind;
	uint8_t flags;
	uint8_t claimed; /* 1: a record of the batch that is being committed will be written over it */
	uint8_t inner;   /* 1: it stands in the block of its task, and goes with that */
	uint8_t data[];  /* and behind them the key */
};

/* The rows that come with a new task stand behind it in one block: most tasks never need another. */
struct memory_task {
	struct memory_task *older; /* in the history */
	struct memory_task *newer;
	struct memory_row *task;
	struct memory_row *spec;
	struct memory_row *attempts;
	uint64_t id;
	size_t bytes; /* that the history has counted for it */
	struct memory_task *next_spared;
	struct memory_task **spared_link; /* points to this task if it is past its turn for eviction; otherwise NULL */
	struct memory_task *indices;      /* of an array: its spared indices and earlier tries */
	size_t spared_results;            /* the size of its results at that turn */
	uint8_t done;
	uint8_t succeeded; /* 1: it no longer pins its dependencies */
	uint16_t size;     /* of the block */
	uint16_t used;
};

struct memory_slot {
	uint64_t id;
	struct memory_task *task; /* NULL: it was dropped */
};

/* Above this size of their records, the tasks that finished first are evicted. 100,000 small tasks stay below it. */
#define MEMORY_HISTORY_BYTES_MAX 268435456

struct memory_history {
	struct memory_slot *slots; /* by id */
	size_t slot_count;
	size_t slot_cap;
	size_t count; /* slots that have a task */
	size_t bytes; /* of their records, without the spared tasks */
	size_t spared_count;
	size_t spared_results;
	struct memory_task *next; /* to be evicted; all older tasks have been spared */
	size_t first;             /* none before has one: nearly always where the oldest stands */
	struct memory_task *oldest;
	struct memory_task *newest;
};

/* memory_task.c. Those that make something give NULL without memory. */
struct memory_task *memory_task_new(const struct dtss_mem *mem, const struct dtss_record *records, size_t count);
void memory_task_free(const struct dtss_mem *mem, struct memory_task *t);
size_t memory_task_bytes(const struct memory_task *t); /* of its records */
struct memory_row *memory_row_new(const struct dtss_mem *mem, struct memory_task *t, const struct dtss_record *r);
void memory_row_fill(struct memory_row *row, const struct dtss_record *r);
void memory_row_free(const struct dtss_mem *mem, struct memory_row *row);

/* memory_table.c */
struct memory_task *memory_table_find(const struct map *table, uint64_t id); /* NULL: neither live nor in the history */
int memory_table_add(struct map *table, const struct dtss_mem *mem, struct memory_task *t); /* DTSS_E_NOMEM */
void memory_table_remove(struct map *table, const struct dtss_mem *mem, const struct memory_task *t);
struct memory_task *memory_table_next(const struct map *table, size_t *cursor); /* as map_next(); NULL at the end */
void memory_table_fini(struct map *table, const struct dtss_mem *mem);          /* with its tasks */

int memory_history_reserve(struct memory_history *h, const struct dtss_mem *mem, size_t extra); /* DTSS_E_NOMEM */
void memory_history_add(struct memory_history *h, struct memory_task *t);   /* room reserved before */
void memory_history_count(struct memory_history *h, struct memory_task *t); /* Call it when its rows have changed. */
/* Exempts the task from the limits, and moves it to the list. */
void memory_history_spare(struct memory_history *h, struct memory_task *t, struct memory_task **list);
void memory_history_remove(struct memory_history *h, struct memory_task *t);
size_t memory_history_after(const struct memory_history *h, uint64_t id); /* the first slot beyond */
void memory_history_fini(struct memory_history *h, const struct dtss_mem *mem);

struct memory_archive {
	struct memory_row **rows;
	size_t count;
	size_t cap;
};

/* memory_archive.c. The row replaces that of the record's name; NULL deletes it. Reserve room for it first. */
void memory_archive_put(struct memory_archive *a, const struct dtss_mem *mem, const struct dtss_record *r,
			struct memory_row *row);
void memory_archive_fini(struct memory_archive *a, const struct dtss_mem *mem);

struct memory_rows {
	struct map tasks; /* memory_table.c */
	struct map named;
	struct memory_archive archive;
	struct memory_row *meta;
	struct memory_history history;
	struct memory_task *gone;     /* those that the last commit dropped */
	struct map pins;              /* memory_evict.c */
	struct memory_task *unpinned; /* spared tasks that have lost their pin */
};

/* Where load is. Zero to begin. */
struct memory_cursor {
	int phase;
	size_t slot;
	struct memory_task *task;
	struct memory_row *row;
};

void memory_rows_init(struct memory_rows *m);
void memory_rows_fini(struct memory_rows *m, const struct dtss_mem *mem);
/* DTSS_E_NOMEM: nothing was changed. Afterwards memory_rows_gone() is to be called until it gives NULL. */
int memory_rows_commit(struct memory_rows *m, const struct dtss_mem *mem, const struct dtss_record *records,
		       size_t count);
/* A task that was dropped, to be freed, or NULL. */
struct memory_task *memory_rows_gone(struct memory_rows *m);
void memory_rows_task_drop(struct memory_rows *m, const struct dtss_mem *mem, struct memory_task *t);
/* --- memory_walk.c --- */
/* The records of the task, at most cap of them written. Returns how many there are. */
size_t memory_rows_of(const struct memory_task *t, struct dtss_record *records, size_t cap);
/* The next live row, or NULL at the end. */
const struct memory_row *memory_rows_next(const struct memory_rows *m, struct memory_cursor *cursor);

struct memory_batch {
	struct dtss_batch *batch; /* and all that it points to, in one block */
	size_t len;
};

struct memory_ring {
	struct memory_batch *batches;
	size_t cap;
	size_t first;
	size_t count;
	size_t bytes;
	size_t count_max;
	uint64_t bytes_max;
	uint64_t last_seq;
	uint64_t unasked; /* bytes since somebody followed */
	int on;           /* 0: no batch is copied */
	int whole;        /* 0: without their records */
};

/* A copy of the batch, not yet in the ring; its batch is NULL when the ring is not on. DTSS_E_NOMEM. */
int memory_ring_prepare(struct memory_ring *r, const struct dtss_mem *mem, const struct dtss_batch *batch,
			struct memory_batch *ret_copy);
/* It does not go into the ring after all. */
void memory_ring_forget(const struct dtss_mem *mem, const struct memory_batch *copy);
void memory_ring_push(struct memory_ring *r, const struct dtss_mem *mem, const struct memory_batch *copy,
		      uint64_t last_seq);
/* Where the first batch stands that goes beyond seq. DTSS_E_AGAIN, DTSS_E_COMPACTED. */
int memory_ring_find(const struct memory_ring *r, uint64_t seq, size_t *ret_at);
const struct dtss_batch *memory_ring_at(const struct memory_ring *r, size_t i);
void memory_ring_fini(struct memory_ring *r, const struct dtss_mem *mem);

struct memory_stream;

struct memory_log {
	struct map streams;
	struct memory_stream *oldest; /* by its last append */
	struct memory_stream *newest;
	size_t bytes;
	size_t bytes_max; /* then the one that was silent longest goes */
};

/* The result of a LOG_APPEND; *ret_offset is where the stream ends now. DTSS_E_NOMEM: nothing was changed. */
int memory_log_append(struct memory_log *l, const struct dtss_mem *mem, const struct dtss_log_chunk *chunk,
		      uint64_t *ret_offset);
/* data and len of what is stored at the chunk's offset, at most its len. */
void memory_log_read(const struct memory_log *l, struct dtss_log_chunk *chunk);
size_t memory_log_bytes(const struct memory_log *l, uint64_t fence);
void memory_log_forget(struct memory_log *l, const struct dtss_mem *mem, uint64_t fence);
void memory_log_init(struct memory_log *l, size_t bytes_max);
void memory_log_fini(struct memory_log *l, const struct dtss_mem *mem);

/* An operation that waits for poll, with its query behind it. */
struct memory_op {
	struct memory_op *next;
	size_t block_len;
	uint64_t token;
	uint32_t type;
	int32_t result;
	union {
		uint64_t epoch;
		uint64_t seq;
		uint64_t id;
		const struct dtss_task_query *query; /* LIST, FIND */
		struct dtss_log_chunk log;
		struct dtss_scan scan;
	} u;
};

/* DTSS_E_INVALID, DTSS_E_TOO_BIG. */
int memory_op_check(const struct dtss_store_op *op);
struct memory_op *memory_op_new(const struct dtss_mem *mem, const struct dtss_store_op *op,
				uint64_t token); /* or NULL */
void memory_op_free(struct memory_op *o, const struct dtss_mem *mem);

struct memory_store {
	struct dtss_store base;
	const struct dtss_mem *mem;
	uint8_t identity[DTSS_IDENTITY_LEN];
	uint64_t epoch;
	uint64_t seq; /* the head of the log */
	uint64_t hash;
	int leads;
	struct memory_rows rows;
	struct memory_ring events;
	struct memory_ring followed;
	struct memory_log log;
	struct memory_log inputs; /* Apart from the log, so that output cannot displace the input of a waiting task. */
	struct memory_log results;
	struct memory_cursor cursor;
	struct memory_op *head; /* submitted and not yet polled */
	struct memory_op **tail;
	size_t op_count;
	/* what the last completion points to */
	struct dtss_record *records;
	size_t record_cap;
	struct dtss_ended *ended;
	size_t ended_cap;
	struct dtss_sum *sums;
	size_t sum_cap;
	const struct dtss_batch **batches;
	size_t batch_cap;
};

/* Where the bytes of a stream are. */
struct memory_log *memory_log_of(struct memory_store *m, uint32_t stream);

/* memory_read.c: the answer of an operation that only reads; its result is in done. */
void memory_read(struct memory_store *m, const struct memory_op *o, struct dtss_store_done *done);
void memory_read_fini(struct memory_store *m);
/* The records of a task, behind the used ones. DTSS_E_NOMEM. */
int memory_collect(struct memory_store *m, const struct memory_task *t, size_t used, size_t *ret_count);

/* Room for need elements, of which used are there. DTSS_E_NOMEM. */
int memory_room(const struct dtss_mem *mem, void **array, size_t *cap, size_t used, size_t need, size_t size);

/* memory_archive.c */
int memory_scan(struct memory_store *m, const struct dtss_scan *scan, struct dtss_store_done *done);

/* memory_evict.c. These two pin and unpin the dependencies in a SPEC row, and ignore NULL and other rows. */
int memory_pin(struct memory_rows *m, const struct dtss_mem *mem, const struct memory_row *row); /* DTSS_E_NOMEM */
void memory_unpin(struct memory_rows *m, const struct dtss_mem *mem, const struct memory_row *row);
void memory_pins_fini(struct memory_rows *m, const struct dtss_mem *mem);
/* Drops or spares one finished task. Returns 0 if none is due. */
int memory_evict(struct memory_store *m);

/* memory_find.c */
int memory_find(struct memory_store *m, const struct dtss_task_query *q, struct dtss_store_done *done);

/* memory_ended.c: finished tasks in few words, and how many there are */
struct dtss_ended memory_ended(const struct memory_task *t);
int memory_sums(struct memory_store *m, struct dtss_store_done *done);

#endif
