/* SPDX-License-Identifier: MIT */
#include "common/array_list.h"

#include <stdlib.h>

struct range {
	uint64_t first, last, step;
};

/* Returns the text of the next range, or NULL. */
static const char *range_read(const char *text, struct range *ret)
{
	char *end;

	ret->first = strtoull(text, &end, 10);
	ret->last = *end == '-' ? strtoull(end + 1, &end, 10) : ret->first;
	ret->step = *end == ':' ? strtoull(end + 1, &end, 10) : 1;
	return *end == ',' ? end + 1 : NULL;
}

size_t array_list(const char *text, uint32_t ret_indices[ARRAY_RESULTS_MAX])
{
	size_t count = 0;

	for (struct range r; text;) {
		text = range_read(text, &r);
		for (uint64_t index = r.first; index <= r.last; index += r.step) {
			if (count == ARRAY_RESULTS_MAX)
				return 0;
			ret_indices[count++] = (uint32_t)index;
		}
	}
	return count;
}

int array_starts_with(const char *text, uint64_t count, uint64_t index)
{
	uint64_t before = 0;

	for (struct range r; text; before += (r.last - r.first) / r.step + 1) {
		text = range_read(text, &r);
		if (index >= r.first && index <= r.last)
			return (index - r.first) % r.step == 0 && before + (index - r.first) / r.step < count;
	}
	return 0;
}

int64_t array_index_at(const char *text, uint64_t position)
{
	for (struct range r; text; position -= (r.last - r.first) / r.step + 1) {
		text = range_read(text, &r);
		if (position <= (r.last - r.first) / r.step)
			return (int64_t)(r.first + position * r.step);
	}
	return -1;
}
