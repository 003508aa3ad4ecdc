/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CORE_SORT_H
#define DTSS_CORE_SORT_H

#include <stddef.h>

typedef int (*sort_before)(const void *a, const void *b); /* nonzero: a comes first */

/* Merge sort of a list, stable: gives its first item. at: where in an item the pointer to the next one stands. */
void *sort_list(void *first, size_t at, sort_before before);

#define SORT_RUNS 64

/* The state of a resumable sort_list(). Set input to the list, and the rest to zero. */
struct sort {
	void *input;
	void *runs[SORT_RUNS]; /* runs[i] is empty, or sorted and 2^i items long. */
	void *sorted;          /* the run that is being merged with runs[level]; in the end, the result */
	void *first, *last;    /* the output of that merge */
	size_t level;
};

/* Sorts on, with at most that many comparisons. Returns 1 if work is left. */
int sort_continue(struct sort *s, size_t at, sort_before before, size_t steps);

#endif
