/* SPDX-License-Identifier: MIT */
#ifndef COMMON_BUNDLE_SCAN_H
#define COMMON_BUNDLE_SCAN_H

#include <string.h>
#include <sys/stat.h>
#include "common/bundle/bundle.h"
#include "common/memory.h"
#include "common/os/libc.h"

struct scanned {
	struct manifest_record record; /* first, so that an entry can be compared with a record */
	const char *source; /* the path to read, which differs from the name if a link is replaced by its target */
	int is_checked;     /* 1: settle_links() has seen it. */
	int is_named;       /* 1: it is a link that a pattern has matched, and not only a part of a directory. */
	dev_t device;       /* These three show whether the file changes before it has been read. */
	ino_t inode;
	struct timespec modified;
	mode_t mode; /* 0777 for a link */
};

struct tree_scan {
	struct scanned *entries; /* sorted by path */
	size_t count, cap;
	uint64_t bytes;
	struct arena names;
};

/*
 * Identifies a version of a file. origin is 1 for an upload and 0 for a dependency's artifact. The ctime is not used, because a
 * script often makes an upload executable.
 */
static inline uint64_t received_hash(const char *path, const struct stat *st, int origin)
{
	const int64_t stamp[] = { st->st_size, stat_modified(st).tv_sec, stat_modified(st).tv_nsec, origin };

	return text_hash(text_hash(TEXT_HASH, path, strlen(path)), stamp, sizeof stamp);
}

/* Finds the entries that the patterns select in the current directory. Call tree_scan_fini() in any case. */
int tree_scan(struct tree_scan *scan, struct courier *c, const struct bundle_source *source);
void tree_scan_fini(struct tree_scan *scan);

#endif
