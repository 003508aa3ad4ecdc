/* SPDX-License-Identifier: MIT */
#ifndef COMMON_NAMES_H
#define COMMON_NAMES_H

#include <string.h>

/* Returns 1 if one of the count names equals name. */
static inline int names_include(const char *const *names, size_t count, const char *name)
{
	for (size_t i = 0; i < count; i++)
		if (strcmp(names[i], name) == 0)
			return 1;
	return 0;
}

#endif
