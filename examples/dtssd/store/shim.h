/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_STORE_SHIM_H
#define DTSSD_STORE_SHIM_H

#include <dtss.h>

/* The first member of a store that wraps another one. Its owner sets ops.submit and ops.poll; the other calls pass through. */
struct shim {
	struct dtss_store store;
	struct dtss_store_ops ops;
	struct dtss_store *inner;
};

/* Replaces *store by a zeroed wrapper of that size, and returns it. NULL: no memory, and the store has been closed. */
void *shim_open(struct dtss_store **store, size_t size);

#endif
