/* SPDX-License-Identifier: MIT */
#include "base/sort.h"
#include <stdint.h>
#include <string.h>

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

static void sort_append(struct sort *s, size_t at, void *item)
{
	if (s->last)
		sort_link(s->last, at, item);
	else
		s->first = item;
	s->last = item;
}

/* Finishes a merge. The result moves up a level, unless its level was empty and there is more input. */
static void sort_carry(struct sort *s, size_t at)
{
	const int moves_up = s->last || !s->input;

	sort_append(s, at, s->runs[s->level] ? s->runs[s->level] : s->sorted);
	s->last = NULL;
	s->runs[s->level] = moves_up ? NULL : s->first;
	s->sorted = moves_up ? s->first : s->input;
	s->level = moves_up ? s->level + 1 : 0;
	if (moves_up)
		return;
	s->input = sort_next(s->sorted, at);
	sort_link(s->sorted, at, NULL);
}

int sort_continue(struct sort *s, size_t at, sort_before before, size_t steps)
{
	for (; steps > 0 && s->level < SORT_RUNS; steps--) {
		void **from = &s->runs[s->level];

		if (*from && s->sorted) {
			from = before(s->sorted, *from) ? &s->sorted : from;
			sort_append(s, at, *from);
			*from = sort_next(*from, at);
		} else {
			sort_carry(s, at);
		}
	}
	return s->level < SORT_RUNS;
}

void *sort_list(void *first, size_t at, sort_before before)
{
	struct sort s = { .input = first };

	while (sort_continue(&s, at, before, SIZE_MAX))
		;
	return s.sorted;
}
