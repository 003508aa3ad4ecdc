/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_RESULT_PROBE_H
#define DTSSD_RESULT_PROBE_H

#include "dtssd/http/server.h"

/* A search for any result among the indices of an array. The exchange's state must begin with it. */
struct result_probe {
	void (*then)(struct exchange *x);
	int has_found;
	int may_change; /* 1: the array is unfinished, or a read has failed */
	char *indices;  /* of the try that is being searched; the owner of the state frees it */
	uint64_t newest_array, array, earlier_array;
	uint64_t position, end;
	uint64_t until_ns;
};

/* Searches the array and its earlier tries, and then calls then. A try that cannot be read counts as having no result. */
void result_probe(struct exchange *x, uint64_t array, void (*then)(struct exchange *x));

#endif
