/* SPDX-License-Identifier: MIT */
#ifndef DTSS_STORE_IDS_LEFT_H
#define DTSS_STORE_IDS_LEFT_H

#include <stdint.h>
#include <dtss/limits.h>

/* Returns the number of unused task IDs after next_task in its cell. next_task is 0 in an unused store. */
static inline uint64_t contract_ids_left(uint64_t next_task)
{
	const uint64_t last = DTSS_CELL_LAST_ID(next_task != 0 ? DTSS_TASK_CELL(next_task - 1) : 0);

	return next_task < last ? last - next_task : 0;
}

#endif
