/* SPDX-License-Identifier: MIT */
#include "common/array_list.h"

#include <stdlib.h>

size_t array_list(const char *text, uint32_t ret_indices[ARRAY_RESULTS_MAX])
{
	size_t count = 0;

	for (char *end; text; text = *end == ',' ? end + 1 : NULL) {
		uint64_t first = strtoull(text, &end, 10);
		uint64_t last = *end == '-' ? strtoull(end + 1, &end, 10) : first;
		uint64_t step = *end == ':' ? strtoull(end + 1, &end, 10) : 1;

		for (uint64_t index = first; index <= last; index += step) {
			if (count == ARRAY_RESULTS_MAX)
				return 0;
			ret_indices[count++] = (uint32_t)index;
		}
	}
	return count;
}
