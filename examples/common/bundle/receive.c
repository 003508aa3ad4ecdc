/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "common/bundle/courier.h"
#include "common/bundle/libarchive.h"
#include "common/descriptors.h"
#include "common/os/libc.h"

/* Each file is written under a temporary name and then renamed, so an interruption leaves no truncated file. */
#define EXTRACT_FLAGS                                                                                                  \
	(ARCHIVE_EXTRACT_SECURE_SYMLINKS | ARCHIVE_EXTRACT_SECURE_NODOTDOT | ARCHIVE_EXTRACT_SECURE_NOABSOLUTEPATHS |  \
	 ARCHIVE_EXTRACT_NO_OVERWRITE)

struct receiving {
	struct courier *courier;
	const char *path;
	const struct manifest *manifest;
	unsigned flags;
	struct archive *disk;
	size_t requested, opened; /* blocks */
	const char *data;         /* the unread part of the open block */
	size_t left;
	size_t conflicts;
	char conflict[200]; /* the first one */
	char last_conflict[PATH_LEN_MAX];
	char temporary[48];
};

/* ---- blocks ---- */

static void request_block(struct receiving *r, size_t i)
{
	const struct manifest_record *block = &r->manifest->blocks[i];
	struct courier *c = r->courier;
	struct parcel *p = &c->state->parcels[i % COURIER_WINDOW];

	if (c->cache_get && !p->body)
		p->body = malloc(BLOCK_BYTES_MAX);
	if (!c->cache_get || !p->body || !c->cache_get(c->ctx, block->name, p->body, (size_t)block->size) ||
	    !digest_matches(block->name, p->body, (size_t)block->size))
		courier_queue(p, "GET", "%s&block=%zu", r->path, i + 1);
}

static int open_block(struct receiving *r)
{
	const struct manifest_record *block = &r->manifest->blocks[r->opened];
	struct courier *c = r->courier;
	struct parcel *p = &c->state->parcels[r->opened % COURIER_WINDOW];
	int is_cached, rc;

	courier_switch(c, 0);
	while (r->requested < r->manifest->block_count && r->requested < r->opened + COURIER_WINDOW)
		request_block(r, r->requested++);
	is_cached = p->state == PARCEL_IDLE;
	rc = courier_wait(c, p);
	r->opened++;
	r->data = is_cached ? p->body : p->response.bytes;
	r->left = (size_t)block->size;
	if (rc != 0 || is_cached)
		return rc;
	if (p->response.len != r->left || !digest_matches(block->name, r->data, r->left))
		return problem_set(&c->problem, DTSS_E_CORRUPT,
				   "block %s has a wrong checksum; the file storage may be damaged", block->name);
	courier_switch(c, 0);
	if (c->cache_put)
		c->cache_put(c->ctx, block->name, r->data, r->left);
	courier_switch(c, 1);
	return 0;
}

/* If err is 0, libarchive has the error. */
static int cannot_write(struct receiving *r, const char *path, int err)
{
	const char *why = err ? strerror(err) : libarchive_error(r->disk);

	r->courier->write_err = err ? err : libarchive.error_number(r->disk);
	return problem_set(&r->courier->problem, DTSS_E_IO, "cannot write \"%.200s\": %s", path, why);
}

/* Writes the next bytes to the open file, or discards them if path is NULL. */
static int copy_data(struct receiving *r, uint64_t size, const char *path, int fd)
{
	while (size > 0) {
		const int rc = r->left > 0 ? 0 : open_block(r);
		const size_t len = size < r->left ? (size_t)size : r->left;

		if (rc != 0)
			return rc;
		if (path && libarchive.write_data(r->disk, r->data, len) != (la_ssize_t)len)
			return cannot_write(r, path, 0);
		/* Gigabytes of unwritten pages would later stall the commits of a store on the same disk. */
		if (fd >= 0 && len == BLOCK_BYTES_MAX)
			descriptor_start_sync(fd);
		r->data += len;
		r->left -= len;
		r->courier->state->done_bytes += len;
		size -= len;
	}
	return 0;
}

/* ---- entries ---- */

/* These two return 1, 0 or an error. */
static int files_are_equal(struct courier *c, const char *first, const char *second)
{
	const int a = open(first, O_RDONLY | O_NOFOLLOW | O_CLOEXEC),
		  b = open(second, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
	char data[2][32768];
	ssize_t n;
	int rc;

	do {
		rc = courier_tick(c);
		n = read(a, data[0], sizeof data[0]);
	} while (rc == 0 && n > 0 && read(b, data[1], sizeof data[1]) == n && memcmp(data[0], data[1], (size_t)n) == 0);
	close(a);
	close(b);
	return rc != 0 ? rc : n == 0;
}

static int is_same(struct courier *c, const struct manifest_record *e, const char *temporary, const char *path,
		   const struct stat *old)
{
	char target[PATH_LEN_MAX] = "";
	struct stat st; /* Some file systems ignore the mode that the manifest asks for. */

	if (e->target)
		return readlink(path, target, sizeof target - 1) > 0 && strcmp(target, e->target) == 0;
	if (lstat(temporary, &st) != 0 || st.st_size != old->st_size ||
	    (st.st_mode ^ old->st_mode) & (S_IFMT | S_IXUSR))
		return 0;
	return files_are_equal(c, temporary, path);
}

static void note_conflict(struct receiving *r, const char *path)
{
	if (strcmp(r->last_conflict, path) != 0 && r->conflicts++ == 0)
		snprintf(r->conflict, sizeof r->conflict, "%.199s", path);
	snprintf(r->last_conflict, sizeof r->last_conflict, "%s", path);
}

/* Returns 1 if a file or link stands where path needs a directory. With BUNDLE_FORCE it is removed, but never followed. */
static int is_obstructed(struct receiving *r, char *path)
{
	int found = 0;

	for (char *slash = strchr(path, '/'); slash && !found; slash = strchr(slash + 1, '/')) {
		struct stat st;

		*slash = '\0';
		/* Safe to delete: the user has passed --force or --previous, and unlink() never removes a directory. */
		found = lstat(path, &st) == 0 && !S_ISDIR(st.st_mode) &&
			(!(r->flags & BUNDLE_FORCE) || unlink(path) != 0);
		if (found)
			note_conflict(r, path);
		*slash = '/';
	}
	return found;
}

static mode_t file_type(const struct manifest_record *e)
{
	if (e->target)
		return S_IFLNK;
	return e->type == RECORD_DIRECTORY ? S_IFDIR : S_IFREG;
}

/* A private entry stays private. The receiver's umask applies to the result. */
static mode_t file_permissions(const struct manifest *m, const struct manifest_record *e)
{
	const mode_t sent = manifest_mode(m, (size_t)(e - m->entries));
	const mode_t all = e->type == RECORD_FILE ? 0666 : 0777;

	if (sent & S_IROTH)
		return all;
	return all & (sent & S_IRGRP ? 0770 : 0700);
}

static int create(struct receiving *r, const struct manifest_record *e, const char *as, const char *path)
{
	struct archive_entry *entry = libarchive.entry_new();
	int rc, fd;

	if (!entry)
		return cannot_write(r, path, ENOMEM);
	libarchive.entry_copy_pathname(entry, as);
	libarchive.entry_copy_symlink(entry, e->target);
	libarchive.entry_set_mode(entry, file_type(e) | file_permissions(r->manifest, e));
	rc = libarchive.write_header(r->disk, entry) == ARCHIVE_OK ? 0 : cannot_write(r, path, 0);
	/* NFS may report a full disk only from close(). libarchive ignores that, but a second descriptor gets the error too. */
	fd = rc == 0 && e->size > 0 ? open(as, O_WRONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC) : -1;
	if (rc == 0)
		rc = copy_data(r, e->size, path, fd);
	if (fd >= 0 && close(fd) != 0 && rc == 0)
		rc = cannot_write(r, path, errno);
	if (libarchive.write_finish_entry(r->disk) != ARCHIVE_OK && rc == 0)
		rc = cannot_write(r, path, 0);
	libarchive.entry_free(entry);
	return rc;
}

/*
 * Safe to overwrite: only with --force or --previous, and with a complete file whose blocks have been checked. Otherwise link()
 * refuses to replace a file that has appeared meanwhile; rename() is the fallback for file systems without hard links.
 */
static int publish(struct receiving *r, const char *temporary, const char *path, int exists)
{
	const int is_forced = (r->flags & BUNDLE_FORCE) != 0;

	if (!is_forced && !exists && linkat(AT_FDCWD, temporary, AT_FDCWD, path, 0) == 0)
		return 0;
	if (!is_forced && (exists || errno == EEXIST))
		note_conflict(r, path);
	else if (rename(temporary, path) != 0)
		return cannot_write(r, path, errno);
	return 0;
}

static int receive_entry(struct receiving *r, const struct manifest_record *e, const char *subdir)
{
	char path[PATH_LEN_MAX], temporary[PATH_LEN_MAX + sizeof r->temporary];
	struct stat st;
	int rc, exists;

	if (snprintf(path, sizeof path, "%s%s%s%s", subdir, subdir[0] ? "/" : "", e->name,
		     e->type == RECORD_DIRECTORY ? "/" : "") >= PATH_LEN_MAX)
		return cannot_write(r, path, ENAMETOOLONG);
	if (is_obstructed(r, path))
		return copy_data(r, e->size, NULL, -1);
	if (e->type == RECORD_DIRECTORY)
		return lstat(path, &st) == 0 ? 0 : create(r, e, path, path);
	snprintf(temporary, sizeof temporary, "%.*s%s", (int)(path_last_part(path) - path), path, r->temporary);
	rc = create(r, e, temporary, path);
	if (rc == 0 && r->manifest->times) /* A file system that cannot set the time must not prevent the transfer. */
		(void)utimensat(AT_FDCWD, temporary,
				(struct timespec[]){ { .tv_nsec = UTIME_OMIT },
						     manifest_time(r->manifest, (size_t)(e - r->manifest->entries)) },
				AT_SYMLINK_NOFOLLOW);
	exists = lstat(path, &st) == 0;
	if (rc == 0 && exists)
		rc = is_same(r->courier, e, temporary, path, &st);
	if (rc == 0)
		rc = publish(r, temporary, path, exists);
	(void)unlink(temporary); /* Safe to delete: the name has this process's ID and the time of the transfer. */
	return rc < 0 ? rc : 0;
}

int bundle_receive(struct courier *c, const char *path, const struct manifest *m, const char *dir, const char *subdir,
		   unsigned flags)
{
	struct receiving r = { .courier = c, .path = path, .manifest = m, .flags = flags };
	int rc;

	if (subdir && !manifest_path_is_valid(subdir))
		return problem_set(&c->problem, DTSS_E_INVALID,
				   "cannot write to \"%.200s\": expected a relative path without \"..\"", subdir);
	rc = manifest_check(m, NULL, 0, &c->problem);
	if (rc != 0)
		return rc;
	rc = courier_enter(c, dir);
	if (rc == DTSS_E_INVALID) /* The receiver has made the directory, so this is not the fault of the files. */
		rc = c->problem.code = DTSS_E_IO;
	if (rc != 0)
		return rc;
	c->state->total_bytes = m->bytes;
	snprintf(r.temporary, sizeof r.temporary, ".dtss-%x-%llx.part", (unsigned)getpid(),
		 (unsigned long long)dtss_now().wall_ns);
	r.disk = libarchive.write_disk_new();
	if (!r.disk || libarchive.write_disk_set_options(r.disk, EXTRACT_FLAGS) != ARCHIVE_OK)
		rc = cannot_write(&r, dir, ENOMEM);
	for (size_t i = 0; rc == 0 && i < m->entry_count; i++) {
		rc = receive_entry(&r, &m->entries[i], subdir ? subdir : "");
		rc = rc != 0 ? rc : courier_tick(c);
	}
	libarchive.free(r.disk);
	courier_leave(c);
	if (rc == 0 && r.conflicts > 1)
		return problem_set(&c->problem, DTSS_E_CONFLICT, "different files exist at \"%s\" and %zu more",
				   r.conflict, r.conflicts - 1);
	if (rc == 0 && r.conflicts == 1)
		return problem_set(&c->problem, DTSS_E_CONFLICT, "a different file exists at \"%s\"", r.conflict);
	return rc;
}
