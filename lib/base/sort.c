/* SPDX-License-Identifier: MIT */
#include "base/sort.h"
#include <string.h>
#include "base/check.h"

#define SORT_RUNS 64 /* of 2^i items each: more than memory has */

static void *sort_next(const void *item, size_t at)
{
	void *next;

	memcpy(&next, (const char *)item + at, sizeof next);
	return next;
}

static void sort_link(void *item, size_t at, void *next)
{
	memcpy((char *)item + at, &next, sizeof next);
}

/* What stands in a came before what stands in b. */
static void *sort_merge(void *a, void *b, size_t at, sort_before before)
{
	void *first = NULL, *last = NULL;

	while (a && b) {
		void **from = before(b, a) ? &b : &a, *item = *from;

		*from = sort_next(item, at);
		if (last)
			sort_link(last, at, item);
		else
			first = item;
		last = item;
	}
	if (!last)
		return a ? a : b;
	sort_link(last, at, a ? a : b);
	return first;
}

/* Bottom up: run[i] is empty or sorted and 2^i long. */
void *sort_list(void *first, size_t at, sort_before before)
{
	void *run[SORT_RUNS] = { NULL }, *item = first, *next, *sorted = NULL;
	size_t i;

	for (; item; item = next) {
		next = sort_next(item, at);
		sort_link(item, at, NULL);
		for (i = 0; run[i]; i++) {
			item = sort_merge(run[i], item, at, before);
			run[i] = NULL;
		}
		DTSS_ASSERT(i < SORT_RUNS);
		run[i] = item;
	}
	for (i = 0; i < SORT_RUNS; i++)
		sorted = sort_merge(run[i], sorted, at, before);
	return sorted;
}
