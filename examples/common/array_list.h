/* SPDX-License-Identifier: MIT */
#ifndef COMMON_ARRAY_LIST_H
#define COMMON_ARRAY_LIST_H

#include <stddef.h>
#include <stdint.h>
#include "common/limits.h"

/* Lists the indices of an accepted array, such as "1,5-9:2". Returns their number, or 0 if there are too many. */
size_t array_list(const char *text, uint32_t ret_indices[ARRAY_RESULTS_MAX]);
/* Returns 1 if the index is among the first count indices of such an array. */
int array_starts_with(const char *text, uint64_t count, uint64_t index);
/* Returns the index at that position of such an array, counted from 0, or -1 if it has no more. */
int64_t array_index_at(const char *text, uint64_t position);

#endif
