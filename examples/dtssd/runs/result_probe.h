/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_RESULT_PROBE_H
#define DTSSD_RESULT_PROBE_H

#include "dtssd/server.h"

/* A search for any result among the indices of an array. The exchange's state must begin with it. */
struct result_probe {
	void (*then)(struct exchange *x); /* NULL: the search has not begun. */
	int has_found;
	int is_sample;
	char *indices; /* of the try that is being searched; the owner of the state frees it */
	uint64_t array, earlier_array;
	uint64_t position, stride, end;
	uint64_t until_ns;
};

/*
 * Searches the array and its earlier tries, and then calls then. A try that cannot be read counts as having no result.
 * is_sample is for an array that has lost indices, whose own results cannot be known: a few of the others stand for them.
 */
void result_probe(struct exchange *x, uint64_t array, int is_sample, void (*then)(struct exchange *x));

#endif
