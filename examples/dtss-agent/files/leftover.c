/* SPDX-License-Identifier: MIT */
#include "dtss-agent/files/leftover.h"

#include <ftw.h>
#include <stdlib.h>
#include <string.h>
#include "common/bundle/pattern.h"
#include "common/memory.h"

/* nftw() passes no context. */
static struct {
	const struct bundle_source *kept;
	uint64_t *hashes;
	size_t count, cap;
	char *found;
} search;

void leftover_exclude(FILE *received, const struct manifest *m, const char *subdir)
{
	const uint64_t prefix = subdir ? text_hash(text_hash(TEXT_HASH, subdir, strlen(subdir)), "/", 1) : TEXT_HASH;

	for (size_t i = 0; received && i < m->entry_count; i++)
		(void)fwrite(&(uint64_t){ text_hash(prefix, m->entries[i].name, strlen(m->entries[i].name)) },
			     sizeof prefix, 1, received);
}

static int compare(const void *a, const void *b)
{
	return memcmp(a, b, sizeof(uint64_t));
}

/* Python writes bytecode beside every uploaded module, and nobody misses that. */
static int visit(const char *full, const struct stat *st, int type, struct FTW *at)
{
	const char *path = full + strlen(search.kept->dir) + (at->level > 0);
	const uint64_t hash = text_hash(TEXT_HASH, path, strlen(path));

	if (type == FTW_NS || S_ISDIR(st->st_mode) || strstr(full, "/__pycache__/") ||
	    (search.count && bsearch(&hash, search.hashes, search.count, sizeof hash, compare)))
		return 0;
	for (size_t i = 0; i < search.kept->count; i++)
		if (pattern_covers(search.kept->patterns[i], path))
			return 0;
	return snprintf(search.found, PATH_LEN_MAX, "%s", path);
}

void leftover_find(FILE *received, const struct bundle_source *kept, char ret_path[PATH_LEN_MAX])
{
	search.kept = kept;
	search.found = ret_path;
	while (received && grow_array(&search.hashes, &search.cap, search.count + 1, sizeof(uint64_t)) == 0 &&
	       fread(search.hashes + search.count, sizeof(uint64_t), 1, received) == 1)
		search.count++;
	if (search.count)
		qsort(search.hashes, search.count, sizeof(uint64_t), compare);
	(void)nftw(kept->dir, visit, 16, FTW_PHYS);
}
