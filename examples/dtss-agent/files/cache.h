/* SPDX-License-Identifier: MIT */
#ifndef AGENT_FILES_CACHE_H
#define AGENT_FILES_CACHE_H

#include <sys/types.h>
#include "common/bundle/manifest.h"

/*
 * The blocks that this agent has received, in one file each. The courier checks every block, so errors are ignored here.
 * The file .lock holds the total size. Its byte 0 is locked to change the cache, and a byte per bundle to fetch that bundle.
 */
struct cache {
	const char *path;
	int dir_fd, lock_fd;
	uint64_t bytes_max; /* 0: the cache is off */
	off_t bundle;       /* the byte of the current bundle; 0: its blocks are not kept */
	int is_fetching;    /* 1: this process has locked that byte */
};

void cache_open(struct cache *c, const char *path, uint64_t bytes_max);
/* These two enclose the transfer of a bundle. */
void cache_select(struct cache *c, const struct manifest *m);
void cache_release(struct cache *c);
/* Empties the cache to make room on the disk, and turns it off for this process. Returns 0 if it was off already. */
int cache_abandon(struct cache *c);
/* The hooks of struct courier. After a miss, cache_get() waits for any process that is fetching the same bundle. */
int cache_get(void *ctx, const char *hash, void *data, size_t len);
void cache_put(void *ctx, const char *hash, const void *data, size_t len);

#endif
