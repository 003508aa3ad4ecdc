/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CORE_SORT_H
#define DTSS_CORE_SORT_H

#include <stddef.h>

typedef int (*sort_before)(const void *a, const void *b); /* nonzero: a comes first */

/* Merge sort of a list, stable: gives its first item. at: where in an item the pointer to the next one stands. */
void *sort_list(void *first, size_t at, sort_before before);

#endif
