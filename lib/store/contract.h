/* SPDX-License-Identifier: MIT */
#ifndef DTSS_STORE_CONTRACT_H
#define DTSS_STORE_CONTRACT_H

#include <stddef.h>
#include <string.h>
#include <dtss/error.h>
#include <dtss/record.h>
#include <dtss/store.h>

/* Rules of the store contract that the stores share. They are inline because most stores are libraries of their own. */

/* The smallest sizes that a caller may give for these structures. */
#define CONTRACT_INFO_SIZE_FIRST offsetof(struct dtss_store_info, shared)
#define CONTRACT_OP_SIZE_FIRST offsetof(struct dtss_store_op, epoch)

/* A private feature, which provisional successes need: a COMMIT fails while the failure of a result has not been polled. */
#define STORE_CHAINS_RESULTS 0x80000000u
/* Another one: the store must stay below twice its bytes_max, so the node also limits unfinished tasks, results and steps. */
#define STORE_IS_BOUNDED 0x40000000u
/* Another one: FIND accepts a query with QUERY_HINTED; see codec/hints.h. */
#define STORE_TAKES_HINTS 0x20000000u

/* Resets the caller's structure. The caller need not have set its size, so it may hold any number. */
static inline void contract_info_reset(struct dtss_store_info *info)
{
	size_t size = info->size == sizeof *info ? sizeof *info : CONTRACT_INFO_SIZE_FIRST;

	memset(info, 0, size);
	info->size = size;
	if (size == sizeof *info)
		info->reserved = DTSS_STORE_HAS_ARCHIVE | STORE_TAKES_HINTS;
}

/* Reports the size of a store that must stay below limit. A limit of 0 means none, here and in the next function. */
static inline void contract_info_bound(struct dtss_store_info *info, uint64_t bytes, uint64_t limit)
{
	if (info->size != sizeof *info || limit == 0)
		return;
	info->reserved |= STORE_IS_BOUNDED;
	info->bytes = bytes;
	info->bytes_max = limit / 2;
}

/* Returns how many of the wanted bytes of events such a store keeps. */
static inline uint64_t contract_event_bytes(uint64_t wanted, uint64_t limit)
{
	return limit != 0 && limit / 16 < wanted ? limit / 16 : wanted;
}

enum contract_batch { CONTRACT_NEXT, CONTRACT_RESENT, CONTRACT_FOREIGN };

/* Compares a batch of the current epoch with the head of the log. A batch without a hash cannot be recognized when resent. */
static inline enum contract_batch contract_batch_place(const struct dtss_batch *batch, uint64_t seq, uint64_t hash)
{
	if (batch->first_seq == seq + 1 && batch->prev_hash == hash)
		return CONTRACT_NEXT;
	return batch->last_seq == seq && batch->hash == hash && hash != 0 ? CONTRACT_RESENT : CONTRACT_FOREIGN;
}

/* Returns the most bytes of one LOG_APPEND or LOG_READ. A result or a copy of steps is written at once, so that it is never
 * incomplete. */
static inline size_t contract_chunk_max(const struct dtss_log_chunk *chunk)
{
	if (chunk->stream == DTSS_LOG_STEPS)
		return DTSS_JOB_STEPS_BYTES_MAX;
	return chunk->stream == DTSS_LOG_RESULT ? DTSS_RESULT_CHUNK_MAX : DTSS_LOG_CHUNK_MAX;
}

/* Returns 1 if a LOG_APPEND comes from a deposed leader. */
static inline int contract_append_fenced(const struct dtss_store_op *op, int leads, uint64_t epoch)
{
	return op->size >= CONTRACT_OP_SIZE_FIRST + sizeof op->epoch && op->epoch != 0 &&
	       (!leads || op->epoch != epoch);
}

/* Returns 1 if the task in these records passes the query, 0 if not, or an error of the decoder. */
static inline int contract_records_match(const struct dtss_task_query *query, const struct dtss_record *records,
					 size_t count, const struct dtss_mem *mem)
{
	struct dtss_task_view *view;
	size_t used;
	int match = dtss_task_view_decode(records, count, mem, &view, &used);

	if (match < 0)
		return match;
	match = dtss_task_query_match(query, view);
	dtss_task_view_free(view, mem);
	return match;
}

#endif
