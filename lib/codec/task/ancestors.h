/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CODEC_ANCESTORS_H
#define DTSS_CODEC_ANCESTORS_H

#include <dtss/task.h>

/* The task field ancestors: decimal task IDs that are separated by commas, from the root to the parent. */

struct ancestors {
	uint64_t ids[DTSS_ANCESTORS_MAX];
	size_t count;
};

/* NULL and "" are an empty list. Returns 0 or DTSS_E_INVALID. */
int ancestors_parse(const char *text, struct ancestors *ret);
/* Writes a list that is not empty. */
void ancestors_format(const struct ancestors *all, char ret[DTSS_ANCESTORS_LEN_MAX + 1]);
/* Returns the parent of a valid task, or 0 if it has none. */
uint64_t ancestors_parent(const struct dtss_task_spec *spec);

#endif
