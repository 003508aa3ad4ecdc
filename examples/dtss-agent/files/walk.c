/* SPDX-License-Identifier: MIT */
#include "dtss-agent/files/walk.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>
#include "common/limits.h"
#include "dtss-agent/base/limits.h"

struct walker {
	walk_visit_fn *visit;
	void *ctx;
	dev_t device; /* of the top directory */
	int has_ended, is_incomplete;
	char path[PATH_LEN_MAX];
};

static DIR *open_directory(struct walker *w, int parent, const char *name, int depth)
{
	const int fd = openat(parent, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	DIR *dir = NULL;
	struct stat st;

	if (fd < 0)
		return NULL;
	if (depth < WALK_DEPTH_MAX && fstat(fd, &st) == 0 && (depth == 0 || st.st_dev == w->device)) {
		w->device = st.st_dev;
		dir = fdopendir(fd);
	}
	if (!dir)
		close(fd);
	return dir;
}

/* Returns NULL at the end of the directory, and after an error. */
static const char *next_name(struct walker *w, DIR *dir)
{
	const struct dirent *found;

	do {
		errno = 0;
		found = readdir(dir);
	} while (found && (strcmp(found->d_name, ".") == 0 || strcmp(found->d_name, "..") == 0));
	w->is_incomplete |= !found && errno != 0;
	return found ? found->d_name : NULL;
}

static void walk_directory(struct walker *w, int parent, const char *name, int depth)
{
	DIR *dir = open_directory(w, parent, name, depth);
	const size_t len = strlen(w->path), room = sizeof w->path - len;
	struct walk_entry entry = { .path = w->path };

	if (!dir) {
		w->is_incomplete = 1;
		return;
	}
	entry.parent = dirfd(dir);
	while (!w->has_ended && (entry.name = next_name(w, dir))) {
		if ((size_t)snprintf(w->path + len, room, "%s%s", len ? "/" : "", entry.name) >= room ||
		    fstatat(entry.parent, entry.name, &entry.st, AT_SYMLINK_NOFOLLOW) != 0) {
			w->is_incomplete = 1;
			continue;
		}
		if (S_ISDIR(entry.st.st_mode))
			walk_directory(w, entry.parent, entry.name, depth + 1);
		if (!w->has_ended)
			w->has_ended = w->visit(w->ctx, &entry);
	}
	w->path[len] = '\0';
	closedir(dir);
}

int walk_tree(const char *dir, walk_visit_fn *visit, void *ctx)
{
	struct walker w = { .visit = visit, .ctx = ctx };

	walk_directory(&w, AT_FDCWD, dir, 0);
	return !w.has_ended && !w.is_incomplete;
}
