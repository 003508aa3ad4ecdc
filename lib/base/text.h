/* SPDX-License-Identifier: MIT */
#ifndef DTSS_BASE_TEXT_H
#define DTSS_BASE_TEXT_H

#include <string.h>

/* Returns 1 if the two strings are equal. NULL counts as the empty string. */
static inline int text_same(const char *a, const char *b)
{
	return strcmp(a != NULL ? a : "", b != NULL ? b : "") == 0;
}

/* Returns 1 if one of the count strings in list equals text. None of them may be NULL. */
static inline int text_listed(const char *const *list, size_t count, const char *text)
{
	for (size_t i = 0; i < count; i++)
		if (strcmp(list[i], text) == 0)
			return 1;
	return 0;
}

#endif
