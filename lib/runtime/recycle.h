/* SPDX-License-Identifier: MIT */
#ifndef DTSS_RUNTIME_RECYCLE_H
#define DTSS_RUNTIME_RECYCLE_H

#include <dtss/mem.h>

#define RECYCLE_STEP 64  /* bytes between the sizes of two lists */
#define RECYCLE_LISTS 32 /* Larger blocks are not kept. */

/*
 * Keeps small released blocks for the next allocation. A worker allocates and frees its attempts in bursts and on different
 * threads, which the thread caches of malloc() serve badly. A zeroed struct is empty. It has no lock.
 */
struct recycler {
	struct recycled *lists[RECYCLE_LISTS];
	size_t bytes;
};

/* Returns an allocator that uses r. Its blocks come from malloc(). */
struct dtss_mem hub_recycler_mem(struct recycler *r);
/* Frees the blocks that r has kept. */
void hub_recycler_clear(struct recycler *r);

#endif
