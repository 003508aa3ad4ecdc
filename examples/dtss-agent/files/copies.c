/* SPDX-License-Identifier: MIT */
#include "dtss-agent/files/copies.h"

#include <stdlib.h>
#include <string.h>
#include "common/bundle/scan.h"
#include "common/memory.h"

void copies_add(FILE *list, const char *dir, const char *path, enum copy_origin origin)
{
	char full[2 * PATH_LEN_MAX];
	struct stat st;

	snprintf(full, sizeof full, "%s/%s", dir, path);
	if (list && lstat(full, &st) == 0)
		(void)fwrite(&(uint64_t){ received_hash(path, &st, (int)origin) }, sizeof(uint64_t), 1, list);
}

static int compare(const void *a, const void *b)
{
	return memcmp(a, b, sizeof(uint64_t));
}

void copies_read(struct copies *ret, FILE *list)
{
	*ret = (struct copies){ 0 };
	if (!list || fseek(list, 0, SEEK_SET) != 0)
		return;
	while (grow_array(&ret->hashes, &ret->cap, ret->count + 1, sizeof(uint64_t)) == 0 &&
	       fread(ret->hashes + ret->count, sizeof(uint64_t), 1, list) == 1)
		ret->count++;
	if (ret->count > 0)
		qsort(ret->hashes, ret->count, sizeof(uint64_t), compare);
	(void)fseek(list, 0, SEEK_END); /* A write may follow. */
}

void copies_fini(struct copies *c)
{
	free(c->hashes);
	*c = (struct copies){ 0 };
}

static int has_origin(const struct copies *c, const struct walk_entry *entry, enum copy_origin origin)
{
	const uint64_t hash = received_hash(entry->path, &entry->st, (int)origin);

	return c->count > 0 && bsearch(&hash, c->hashes, c->count, sizeof hash, compare);
}

int copies_has_received(const struct copies *c, const struct walk_entry *entry)
{
	return has_origin(c, entry, COPY_OF_UPLOAD) || has_origin(c, entry, COPY_OF_DEPENDENCY);
}

int copies_has(const struct copies *c, const struct walk_entry *entry)
{
	return copies_has_received(c, entry) || has_origin(c, entry, COPY_SENT);
}
