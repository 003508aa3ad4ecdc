/* SPDX-License-Identifier: MIT */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>
#include "common/descriptors.h"
#include "common/files.h"
#include "common/os/libc.h"
#include "dtssd/files/storage.h"

#define RESERVE_BYTES (UINT64_C(1) << 30) /* The task store may be on the same disk, and must stay writable. */

static char *path_of(char path[PATH_LEN_MAX], const struct storage *s, const char *key)
{
	snprintf(path, PATH_LEN_MAX, "%s/%s", s->location, key);
	return path;
}

static int code_of_errno(int err)
{
	switch (err) {
	case ENOENT:
		return DTSS_E_NOT_FOUND;
	case ENOSPC:
	case EDQUOT:
		return DTSS_E_NOSPC;
	case EMFILE:
	case ENOMEM:
	case ESTALE:
		return DTSS_E_AGAIN;
	default:
		return DTSS_E_IO;
	}
}

static int fail(struct storage *s, const char *verb, int err)
{
	return problem_set(&s->problem, code_of_errno(err), "cannot %s the file storage: %s", verb, strerror(err));
}

/*
 * Returns rc, or DTSS_E_AGAIN if the directory has been unmounted. A bare mount point accepts writes and shows every object as
 * missing, so an operation counts only if the marker exists before and after it.
 */
static int if_mounted(struct storage *s, int rc)
{
	char path[PATH_LEN_MAX];

	if (!*s->marker || access(path_of(path, s, *s->marker), F_OK) == 0 || errno != ENOENT)
		return rc;
	return problem_set(&s->problem, DTSS_E_AGAIN,
			   "the file storage is not mounted; mount it, or restart the scheduler if it was replaced");
}

/* This and the next two functions return 0 or an errno. */
static int sync_parent(const char *path)
{
	char parent[PATH_LEN_MAX];

	snprintf(parent, sizeof parent, "%.*s.", (int)(path_last_part(path) - path), path);
	return file_sync(parent) == 0 ? 0 : errno;
}

/* The parents of the location itself are not created, because they may be a missing mount. */
static int make_parents(const struct storage *s, char *path)
{
	int err = 0;

	for (char *slash = path + strlen(s->location); slash && !err; slash = strchr(slash + 1, '/')) {
		*slash = '\0';
		if (mkdir(path, 0700) == 0)
			err = sync_parent(path);
		else if (errno != EEXIST)
			err = errno;
		*slash = '/';
	}
	return err;
}

static int write_durably(int fd, const char *data, size_t len)
{
	struct statvfs disk;

	if (fstatvfs(fd, &disk) == 0 && (uint64_t)disk.f_bavail * disk.f_frsize < RESERVE_BYTES &&
	    disk.f_bavail < disk.f_blocks / 20)
		return ENOSPC;
	for (size_t at = 0; at < len;) {
		const ssize_t n = write(fd, data + at, len - at);

		if (n < 0)
			return errno;
		at += (size_t)n;
	}
	return descriptor_sync_data(fd) == 0 ? 0 : errno;
}

static int directory_put(struct storage *s, const char *key, const void *data, size_t len)
{
	char path[PATH_LEN_MAX], temporary[PATH_LEN_MAX + 8];
	int err, fd;

	if (if_mounted(s, 0) != 0)
		return DTSS_E_AGAIN;
	err = make_parents(s, path_of(path, s, key));
	snprintf(temporary, sizeof temporary, "%s.XXXXXX", path);
	fd = err ? -1 : mkostemp(temporary, O_CLOEXEC);
	if (fd < 0)
		err = err ? err : errno;
	else if (len > 0)
		err = write_durably(fd, data, len);
	if (fd >= 0 && (close(fd) != 0 || err || rename(temporary, path) != 0)) {
		err = err ? err : errno;
		(void)unlink(temporary); /* Safe to delete: this call has created it. */
	}
	if (!err && len > 0)
		err = sync_parent(path);
	if (err && fail(s, "write to", err) == DTSS_E_NOT_FOUND)
		s->problem.code = DTSS_E_IO;
	return if_mounted(s, err ? s->problem.code : 0);
}

static int directory_link(struct storage *s, const char *key, const char *new_key)
{
	char path[PATH_LEN_MAX], new_path[PATH_LEN_MAX];
	int err;

	if (if_mounted(s, 0) != 0)
		return DTSS_E_AGAIN;
	err = make_parents(s, path_of(new_path, s, new_key));
	if (!err)
		err = link(path_of(path, s, key), new_path) == 0 ? sync_parent(new_path) : errno;
	return if_mounted(s, err ? fail(s, "write to", err) : 0);
}

static int directory_get(struct storage *s, const char *key, struct text *ret)
{
	char path[PATH_LEN_MAX];
	struct stat st;
	ssize_t n = 0;
	int err, fd;

	if (if_mounted(s, 0) != 0)
		return DTSS_E_AGAIN;
	fd = open(path_of(path, s, key), O_RDONLY | O_CLOEXEC);
	if (fd < 0)
		return if_mounted(s, fail(s, "read", errno));
	if (ret) {
		text_fini(ret);
		n = fstat(fd, &st);
		s->modified = n == 0 ? st.st_mtime : -1;
		*ret = (struct text){
			.cap = (n == 0 && st.st_size < MANIFEST_BYTES_MAX ? (size_t)st.st_size : MANIFEST_BYTES_MAX) + 1
		};
		ret->bytes = malloc(ret->cap);
		while ((n = ret->bytes ? read(fd, ret->bytes + ret->len, ret->cap - 1 - ret->len) : -1) > 0)
			ret->len += (size_t)n;
	}
	err = errno;
	close(fd);
	return n < 0 ? fail(s, "read", err) : 0;
}

static int directory_remove(struct storage *s, const char *key)
{
	char path[PATH_LEN_MAX];

	return unlink(path_of(path, s, key)) == 0 || errno == ENOENT ? if_mounted(s, 0) : fail(s, "clean up", errno);
}

static int directory_list(struct storage *s, const char *key, storage_visit_fn *visit, void *ctx)
{
	char path[PATH_LEN_MAX];
	const struct dirent *entry;
	struct stat st;
	int rc = if_mounted(s, 0);
	DIR *dir;

	if (rc != 0)
		return rc;
	dir = opendir(path_of(path, s, key));
	if (!dir)
		return errno == ENOENT ? if_mounted(s, 0) : fail(s, "list", errno);
	do {
		errno = 0;
		entry = readdir(dir);
		if (!entry || fstatat(dirfd(dir), entry->d_name, &st, 0) != 0)
			rc = errno == 0 || errno == ENOENT ? 0 : fail(s, "list", errno);
		else if (S_ISREG(st.st_mode) && entry->d_name[0] != '.')
			rc = visit(ctx, &(struct storage_object){ entry->d_name, (uint64_t)st.st_size, st.st_mtime });
	} while (rc == 0 && entry);
	closedir(dir);
	return if_mounted(s, rc);
}

const struct storage_ops storage_directory = {
	.put = directory_put,
	.get = directory_get,
	.remove = directory_remove,
	.list = directory_list,
	.link = directory_link,
};
