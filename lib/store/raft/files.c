/* SPDX-License-Identifier: MIT */
/* File operations, and the files that hold the data of snapshots. They can take long, so the loop only opens and renames files. */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "store/raft/member.h"

#define PREFIX "data-" /* libraft uses "snapshot-" */
#define UNFINISHED PREFIX "new-"
#define NAME_CAP 32
#define COPY_BYTES 262144
#define SYNC_BYTES 8388608 /* Writes to the log would otherwise queue behind one huge flush. */

struct file_source {
	struct rs_source base;
	int fd;
	off_t offset;
};

int rs_path(char ret[PATH_MAX], const char *dir, const char *name)
{
	if (snprintf(ret, PATH_MAX, "%s/%s", dir, name) < PATH_MAX)
		return 0;
	errno = ENAMETOOLONG;
	return -1;
}

int rs_write_all(int fd, const void *data, size_t len)
{
	for (size_t done = 0; done < len;) {
		ssize_t part = write(fd, (const char *)data + done, len - done);

		if (part < 0 && errno != EINTR)
			return -1;
		done += part > 0 ? (size_t)part : 0;
	}
	return 0;
}

/* Closes the descriptor, and keeps errno for a result that is -1. */
static int close_with(int fd, int result)
{
	int error = errno;

	close(fd);
	errno = error;
	return result;
}

int rs_rename(const char *dir, const char *from, const char *to)
{
	int fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	if (fd < 0)
		return -1;
	if (renameat(fd, from, fd, to) != 0)
		return close_with(fd, -1);
	return close_with(fd, fsync(fd));
}

/* Each new directory is made durable in its parent. */
int rs_make_dir(const char *dir)
{
	char path[PATH_MAX], parent[PATH_MAX];

	if (rs_path(path, dir, "") != 0)
		return -1;
	for (char *slash = strchr(path + 1, '/'); slash != NULL; slash = strchr(slash + 1, '/')) {
		int fd;

		*slash = '\0';
		if (mkdir(path, 0700) == 0) {
			if (rs_path(parent, path, "..") != 0 || (fd = open(parent, O_RDONLY | O_CLOEXEC)) < 0 ||
			    close_with(fd, fsync(fd)) != 0)
				return -1;
		} else if (errno != EEXIST) {
			return -1;
		}
		*slash = '/';
	}
	return 0;
}

static int error_of_errno(int number)
{
	switch (number) {
	case ENOSPC:
	case EDQUOT:
		return DTSS_E_NOSPC;
	case ENOMEM:
		return DTSS_E_NOMEM;
	case ECANCELED:
	case EMFILE:
	case ENFILE:
		return DTSS_E_AGAIN;
	default:
		return DTSS_E_IO;
	}
}

int rs_file_problem(char problem[DTSS_STORE_PROBLEM_MAX], const char *action, const char *path)
{
	int error = error_of_errno(errno);

	return rs_problem(problem, error, "cannot %s %s: %s", action, path, strerror(errno));
}

/* ---- snapshot files ---- */

static const char *file_name(char ret[NAME_CAP], uint64_t index)
{
	snprintf(ret, NAME_CAP, PREFIX "%" PRIu64, index);
	return ret;
}

int rs_file_open(const struct rs *s, uint64_t index)
{
	char path[PATH_MAX], name[NAME_CAP];

	return rs_path(path, s->log_dir, file_name(name, index)) == 0 ? open(path, O_RDONLY | O_CLOEXEC) : -1;
}

static int file_read(struct rs_source *source, void *buffer, size_t len)
{
	struct file_source *file = (struct file_source *)source;
	ssize_t got = pread(file->fd, buffer, len, file->offset);

	file->offset += (off_t)len;
	if (got >= 0 && (size_t)got != len)
		errno = EIO;
	return got >= 0 && (size_t)got == len ? 0 : -1;
}

/* Appends to a file that has the given size so far, and flushes it at each multiple of SYNC_BYTES. */
static int file_append(int fd, uint64_t size, const void *data, size_t len)
{
	if (rs_write_all(fd, data, len) != 0)
		return -1;
	return (size + len) % SYNC_BYTES == 0 ? fdatasync(fd) : 0;
}

static int file_copy(struct rs *s, struct rs_source *source, uint64_t size, int to, uint64_t *ret_checksum)
{
	void *buffer = malloc(COPY_BYTES);
	int rc = buffer != NULL ? 0 : -1;

	*ret_checksum = size;
	for (uint64_t done = 0; rc == 0 && done < size; done += COPY_BYTES) {
		size_t len = size - done < COPY_BYTES ? (size_t)(size - done) : COPY_BYTES;

		errno = ECANCELED;
		if (s->interrupted || source->read(source, buffer, len) != 0 ||
		    (to >= 0 && file_append(to, done, buffer, len) != 0))
			rc = -1;
		else
			*ret_checksum = rs_checksum(*ret_checksum, buffer, len);
	}
	free(buffer);
	return rc;
}

int rs_file_create(struct rs *s, struct rs_file *ret, uint64_t size, struct rs_source *source)
{
	int fd = rs_path(ret->path, s->log_dir, UNFINISHED "XXXXXX") == 0 ? mkostemp(ret->path, O_CLOEXEC) : -1;

	if (fd < 0)
		return -1;
	if (file_copy(s, source, size, fd, &ret->checksum) != 0)
		return close_with(fd, -1);
	return close_with(fd, fsync(fd));
}

int rs_file_import(struct rs *s, struct rs_file *ret, uint64_t size, int from)
{
	struct file_source source = { { file_read }, from, 0 };

	return rs_file_create(s, ret, size, &source.base);
}

int rs_file_place(const struct rs *s, const struct rs_file *file, uint64_t index)
{
	char name[NAME_CAP];

	/* Safe to overwrite: the callers place only a snapshot that is newer than the recorded one. */
	return rs_rename(s->log_dir, strrchr(file->path, '/') + 1, file_name(name, index));
}

int rs_file_export(struct rs *s, int from, int to, uint64_t *ret_checksum)
{
	struct file_source source = { { file_read }, from, 0 };
	struct stat status;

	return fstat(from, &status) == 0 ? file_copy(s, &source.base, (uint64_t)status.st_size, to, ret_checksum) : -1;
}

/*
 * A file that cannot be removed only takes space, and the next call tries again. Safe to delete: keep is the index of the
 * snapshot that libraft has recorded, and the other files are older, unfinished or were never recorded.
 */
void rs_files_remove(const struct rs *s, uint64_t keep, int starting)
{
	DIR *dir = opendir(s->log_dir);
	const struct dirent *file;

	if (dir == NULL)
		return;
	while ((file = readdir(dir)) != NULL) {
		uint64_t index;

		if (strncmp(file->d_name, PREFIX, strlen(PREFIX)) != 0)
			continue;
		index = strtoull(file->d_name + strlen(PREFIX), NULL, 10); /* 0: it is unfinished */
		if (starting ? index == 0 || index != keep : index != 0 && index < keep)
			unlinkat(dirfd(dir), file->d_name, 0);
	}
	closedir(dir);
}
