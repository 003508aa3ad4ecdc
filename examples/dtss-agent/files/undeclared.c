/* SPDX-License-Identifier: MIT */
#include "dtss-agent/files/undeclared.h"

#include <dirent.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include "common/bundle/manifest.h"
#include "dtss-agent/files/copies.h"

struct selection {
	struct undeclared *found;
	struct copies copies;
	const char *problem;
};

/* Directories, pipes and sockets hold no data of their own. */
static int has_data(const struct walk_entry *entry)
{
	return S_ISREG(entry->st.st_mode) || S_ISLNK(entry->st.st_mode);
}

static int select_entry(void *ctx, const struct walk_entry *entry)
{
	struct selection *s = ctx;
	struct undeclared *u = s->found;
	const size_t size = strlen(entry->path) + 1;
	char *path;

	if (!has_data(entry) || manifest_path_is_hidden(entry->path) || copies_has_received(&s->copies, entry))
		return 0;
	u->bytes += S_ISREG(entry->st.st_mode) ? (uint64_t)entry->st.st_size : 0;
	path = arena_take(&u->names, size);
	if (u->bytes > UNDECLARED_BYTES_MAX)
		s->problem = "they exceed 64 MiB";
	else if (u->count == BUNDLE_ENTRIES_MAX)
		s->problem = "there are too many";
	else if (!path || grow_array(&u->paths, &u->cap, u->count + 1, sizeof *u->paths) != 0)
		s->problem = "out of memory";
	else
		u->paths[u->count++] = memcpy(path, entry->path, size);
	return s->problem != NULL;
}

const char *undeclared_select(struct undeclared *ret, const char *dir, FILE *list)
{
	struct selection s = { .found = ret };

	*ret = (struct undeclared){ 0 };
	copies_read(&s.copies, list);
	if (!walk_tree(dir, select_entry, &s) && !s.problem)
		s.problem = "a directory is unreadable or too deep";
	copies_fini(&s.copies);
	return s.problem;
}

void undeclared_fini(struct undeclared *u)
{
	free((void *)u->paths);
	arena_clear(&u->names);
}

static int lacks_copy(void *copies, const struct walk_entry *entry)
{
	return has_data(entry) && !copies_has(copies, entry);
}

int undeclared_none_left(const char *dir, FILE *list)
{
	struct copies copies;
	int has_all;

	copies_read(&copies, list);
	has_all = walk_tree(dir, lacks_copy, &copies);
	copies_fini(&copies);
	return has_all;
}

int undeclared_is_empty(const char *dir)
{
	DIR *entries = opendir(dir);
	const struct dirent *entry;
	int is_empty;

	if (!entries)
		return errno == ENOENT;
	do {
		errno = 0;
		entry = readdir(entries);
	} while (entry && (strcmp(entry->d_name, ".") == 0 || strcmp(entry->d_name, "..") == 0));
	is_empty = !entry && errno == 0;
	closedir(entries);
	return is_empty;
}
