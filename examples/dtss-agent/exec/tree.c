/* SPDX-License-Identifier: MIT */
#include "dtss-agent/exec/tree.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>
#include "common/descriptors.h"
#include "dtss-agent/base/limits.h"
#include "dtss-agent/exec/closer.h"
#include "dtss-agent/exec/kin.h"

/* Each level takes a descriptor, so a directory below TREE_DEPTH_MAX is moved to the top, where another pass finds it. */
struct walk {
	int top;
	unsigned long moved;
	int err; /* the first error; the walk removes everything else */
};

static int tree_open(int parent, const char *name)
{
	int fd = openat(parent, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);

	if (fd < 0 && errno == EACCES && fchmodat(parent, name, 0700, AT_SYMLINK_NOFOLLOW) == 0)
		fd = openat(parent, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	if (fd >= 0)
		(void)fchmod(fd,
			     0700); /* a task may have closed it even to itself; if it is not ours, removing says so */
	return fd;
}

/* Returns 1 if the entry is gone, 0 if it is a directory with entries, and -1 on failure. A mount point fails with EBUSY. */
static int tree_unlink(int parent, const char *name)
{
	if (unlinkat(parent, name, 0) == 0 || errno == ENOENT)
		return 1;
	if ((errno == EISDIR || errno == EPERM) && unlinkat(parent, name, AT_REMOVEDIR) == 0)
		return 1;
	return errno == ENOTEMPTY || errno == EEXIST ? 0 : -1;
}

static int tree_move_up(struct walk *w, int parent, const char *name)
{
	char fresh[32];
	int rc;

	do { /* Safe to overwrite: whatever has that name is being deleted too. */
		snprintf(fresh, sizeof fresh, "deep-%lu", w->moved++);
		rc = renameat(parent, name, w->top, fresh);
	} while (rc < 0 && (errno == ENOTEMPTY || errno == EEXIST || errno == ENOTDIR));
	return rc;
}

/* Removes the entries of a directory. */
static void tree_pass(struct walk *w, int parent, const char *name, int depth)
{
	const int fd = tree_open(parent, name);
	DIR *dir = fd < 0 ? NULL : fdopendir(fd);
	const struct dirent *entry;

	if (!dir || (depth > TREE_DEPTH_MAX && tree_move_up(w, parent, name) < 0))
		w->err = w->err ? w->err : errno;
	while (dir && depth <= TREE_DEPTH_MAX && (entry = readdir(dir))) {
		int rc = strcmp(entry->d_name, ".") == 0 || strcmp(entry->d_name, "..") == 0 ?
				 1 :
				 tree_unlink(fd, entry->d_name);

		if (rc == 0) {
			tree_pass(w, fd, entry->d_name, depth + 1);
			rc = tree_unlink(fd, entry->d_name);
		}
		if (rc < 0 && !w->err)
			w->err = errno;
	}
	if (fd >= 0)
		(void)(dir ? closedir(dir) : close(fd));
}

int tree_empty(const char *path)
{
	struct walk w = { .top = tree_open(AT_FDCWD, path) };
	unsigned long before;

	if (w.top < 0)
		return errno == ENOENT ? 0 : -1;
	do {
		before = w.moved;
		tree_pass(&w, w.top, ".", 0);
	} while (w.moved != before && !w.err);
	close(w.top);
	errno = w.err;
	return w.err ? -1 : 0;
}

int tree_remove(const char *path)
{
	int rc = tree_unlink(AT_FDCWD, path);

	if (rc == 0 && tree_empty(path) == 0)
		rc = tree_unlink(AT_FDCWD, path);
	return rc == 1 ? 0 : -1;
}

/*
 * A file system frees a directory with its last descriptor, and may wait for the disk then: that is left to another thread.
 * 1: the directory is gone.
 */
static int tree_remove_empty(const char *path)
{
	int fd = open(path, O_PATH | O_NOFOLLOW | O_CLOEXEC);
	int gone = (fd < 0 && errno == ENOENT) || rmdir(path) == 0 || errno == ENOENT;

	closer_close(fd);
	return gone;
}

void tree_remove_aside(const char *path)
{
	if (tree_remove_empty(path) || fork() != 0)
		return; /* done, or being done; what cannot be done now is done at the next start */
	(void)prctl(PR_SET_NAME, KIN_GUARD_NAME);
	/* our lock, and the pipe whose end tells the guard that we have died, must not live on in it */
	descriptors_close(3, DESCRIPTOR_LAST);
	_exit(tree_remove(path) < 0);
}
