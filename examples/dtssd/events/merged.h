/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_EVENTS_MERGED_H
#define DTSSD_EVENTS_MERGED_H

#include "common/text.h"
#include "dtssd/http/server.h"

/*
 * Gives the events of all cells one sequence of numbers, for clients that remember a single number. The sequence exists only
 * in this process, as a list of spans. It starts at a random number, so that a number from another process is not part of it.
 */
struct merged_span {
	uint64_t number; /* in the sequence, before the span's first event */
	uint64_t seq;    /* the same position in the cell's own numbers */
	uint64_t count;
	uint32_t cell;
};

struct merged {
	uint64_t latest;
	uint64_t first;                  /* the number before the first event that was ever added */
	uint64_t seqs[DTSS_CELLS_MAX];   /* of the latest event of each cell that has a number */
	uint32_t stores[DTSS_CELLS_MAX]; /* the members_store() that has those events */
	size_t count;
	struct merged_span spans[];
};

/* Makes s->merged, or restarts it with other numbers. Returns 0 or an error. */
int merged_begin(struct server *s);
/* Gives numbers to the events of the cell up to seq. */
void merged_extend(const struct server *s, uint32_t cell, uint64_t seq);
/* Returns 1 if the cell has been restored since its events got their numbers. */
int merged_is_outdated(const struct server *s, uint32_t cell);
/* Appends the spans of up to limit events after the number. Returns 0, or -1 if the number is unknown. */
int merged_read(const struct server *s, uint64_t after, uint64_t limit, struct text *ret_spans);
/* Returns the cell's own number at that position. For an unknown number, no cell has reached the result. */
uint64_t merged_position(const struct server *s, uint64_t number, uint32_t cell);

#endif
