/* SPDX-License-Identifier: MIT */
#ifndef DTSS_STORE_POSTGRES_CACHE_H
#define DTSS_STORE_POSTGRES_CACHE_H

#include "store/threaded/lanes.h"

/*
 * The leader's cache of tasks and their short output. A leader is the only writer, so what it has read stays true until it
 * writes to the same task or attempt.
 *
 * Writes are numbered as they are submitted, and each stamps its number on the tasks and attempts that it touches. An entry
 * counts only if it was read after that write. Stamps share slots, so a collision costs a read but never gives a wrong result.
 * All functions need the store's lock.
 */
#define PG_CACHE_SLOTS 16384
#define PG_CACHE_BYTES 33554432
#define PG_STAMP_SLOTS 65536
#define PG_OUTPUT_TOO_LONG UINT32_MAX

/*
 * A task's records, followed by the output of its last attempt. The output is a series of chunks, each with a stream and a
 * length of four bytes, and then the data. The length PG_OUTPUT_TOO_LONG says that the stream is not cached.
 */
struct pg_entry {
	uint64_t id;
	uint64_t fence;     /* of the output; 0: it was not read */
	uint64_t as_of;     /* The entry includes all writes up to this number. */
	size_t records_len; /* 0: the task does not exist, unless it is large */
	size_t output_len;
	int is_large; /* 1: the records were left out, and have to be read alone. */
	uint8_t data[];
};

/* Start with zeros. */
struct pg_cache {
	uint64_t all_stamp, archive_stamp, task_stamps[PG_STAMP_SLOTS], fence_stamps[PG_STAMP_SLOTS];
	struct pg_entry *entries[PG_CACHE_SLOTS];
	uint64_t task_of_fence[PG_CACHE_SLOTS];
	size_t bytes;
	size_t next_victim;
};

/* Stamps all that a write touches. Call it when the write is submitted. */
void pg_cache_stamp(struct pg_cache *c, const struct dtss_store_op *write, uint64_t number);
/* Returns the number of the last write that may have touched the task. */
uint64_t pg_cache_task_stamp(const struct pg_cache *c, uint64_t id);
/* Returns the task's entry, which may be outdated, or NULL. */
const struct pg_entry *pg_cache_find(const struct pg_cache *c, uint64_t id);
/* Takes over an entry from malloc(), and evicts others to stay within PG_CACHE_BYTES. */
void pg_cache_put(struct pg_cache *c, struct pg_entry *e);
/* Frees all entries. The stamps stay. */
void pg_cache_clear(struct pg_cache *c);
/* Returns 1 after it has set the result of a GET or LOG_READ, and 0 if the server has to be asked. */
int pg_cache_serve(const struct pg_cache *c, struct lane_op *o);

/* Sets the result of a GET, SCAN or LOG_READ from o->bytes, without their first skip bytes. This needs no lock. */
void pg_complete_read(struct lane_op *o, uint64_t skip);

#endif
