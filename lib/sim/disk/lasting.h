/* SPDX-License-Identifier: MIT */
#ifndef DTSS_SIM_LASTING_H
#define DTSS_SIM_LASTING_H

#include <dtss.h>

/* A store in memory that outlives the nodes that use it, one after the other. */
struct lasting_store {
	struct dtss_store base; /* first: the handle for a node */
	struct dtss_store *inner;
	int crashed; /* 1: nothing reaches the store any more. */
	int stalled; /* 1: operations take effect, but their completions are held back. */
};

/* The allocation must not fail. The caller closes store->inner in the end. */
void lasting_open(struct lasting_store *store, const struct dtss_mem *mem);

#endif
