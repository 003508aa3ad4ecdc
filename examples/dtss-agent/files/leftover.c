/* SPDX-License-Identifier: MIT */
#include "dtss-agent/files/leftover.h"

#include <fnmatch.h>
#include <ftw.h>
#include <stdlib.h>
#include <string.h>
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

/* Returns 1 if the pattern matches the path or one of its parents, by the rules of bundle_send(). */
static int covers(const char *pattern, const char *path)
{
	const size_t len = strcspn(pattern, "/"), name_len = strcspn(path, "/");
	const char *rest = pattern + len + strspn(pattern + len, "/"),
		   *below = path + name_len + (path[name_len] == '/');
	char part[DTSS_ARTIFACT_LEN_MAX + 1], name[NAME_MAX + 1];

	if (len == 0 || name_len == 0)
		return len == 0;
	if (strncmp(pattern, "**/", 3) == 0)
		return covers(rest, path) || (path[0] != '.' && covers(pattern, below));
	snprintf(part, sizeof part, "%.*s", (int)len, pattern);
	snprintf(name, sizeof name, "%.*s", (int)name_len, path);
	if (strcmp(part, ".") == 0)
		return covers(rest, path);
	return (strcmp(part, name) == 0 || fnmatch(part, name, FNM_PERIOD) == 0) && covers(rest, below);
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
		if (covers(search.kept->patterns[i], path))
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
