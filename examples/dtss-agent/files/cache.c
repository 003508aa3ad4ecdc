/* SPDX-License-Identifier: MIT */
#include "dtss-agent/files/cache.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>
#include "common/memory.h"
#include "dtss-agent/base/limits.h"

struct cached {
	int64_t used_ns;
	uint64_t bytes;
	char hash[DIGEST_LEN + 1];
};

static int lock(const struct cache *c, off_t byte, short type)
{
	return fcntl(c->lock_fd, F_SETLKW, &(struct flock){ .l_type = type, .l_start = byte, .l_len = 1 });
}

static uint64_t charge(uint64_t len)
{
	return len > CACHE_BLOCK_BYTES_MIN ? len : CACHE_BLOCK_BYTES_MIN;
}

static int newest_first(const void *a, const void *b)
{
	const struct cached *x = a, *y = b;

	return (x->used_ns < y->used_ns) - (x->used_ns > y->used_ns);
}

/*
 * Removes the least recently used blocks, and returns the size of the others.
 * Safe to delete: a block is a copy from the file storage in the agent's own directory, and tasks get copies of it.
 */
static uint64_t trim(const struct cache *c, uint64_t bytes_max)
{
	DIR *dir = opendir(c->path);
	struct cached *all = NULL;
	size_t count = 0, cap = 0;
	uint64_t bytes = 0;
	struct stat st;

	for (const struct dirent *e; dir && (e = readdir(dir));) {
		if (!digest_is_valid(e->d_name) || fstatat(c->dir_fd, e->d_name, &st, 0) < 0 ||
		    grow_array(&all, &cap, count + 1, sizeof *all) != 0)
			continue;
		all[count] = (struct cached){ st.st_mtim.tv_sec * NS_PER_S + st.st_mtim.tv_nsec,
					      charge((uint64_t)st.st_size), "" };
		memcpy(all[count].hash, e->d_name, DIGEST_LEN);
		bytes += all[count++].bytes;
	}
	if (dir)
		closedir(dir);
	if (all)
		qsort(all, count, sizeof *all, newest_first);
	while (count-- > 0 && bytes > bytes_max)
		bytes -= unlinkat(c->dir_fd, all[count].hash, 0) == 0 ? all[count].bytes : 0;
	free(all);
	return bytes;
}

/* A task cannot reclaim the space of an idle cache, so the cache takes only a share of the space that is otherwise free. */
static void fit_disk(struct cache *c)
{
	uint64_t bytes = 0, share;
	struct statvfs disk;

	if (c->bytes_max == 0 || fstatvfs(c->lock_fd, &disk) < 0 || disk.f_blocks == 0 || lock(c, 0, F_WRLCK) < 0)
		return;
	(void)!pread(c->lock_fd, &bytes, sizeof bytes, 0);
	share = ((uint64_t)disk.f_bavail * disk.f_frsize + bytes) / CACHE_DISK_SHARE;
	c->bytes_max = share < c->bytes_max ? share : c->bytes_max;
	if (bytes > c->bytes_max) {
		bytes = trim(c, c->bytes_max);
		(void)!pwrite(c->lock_fd, &bytes, sizeof bytes, 0);
	}
	(void)lock(c, 0, F_UNLCK);
}

void cache_open(struct cache *c, const char *path, uint64_t bytes_max)
{
	(void)mkdir(path, 0700);
	*c = (struct cache){ .path = path, .dir_fd = open(path, O_PATH | O_DIRECTORY | O_NOFOLLOW) };
	c->lock_fd = openat(c->dir_fd, ".lock", O_RDWR | O_CREAT | O_NOFOLLOW, 0600);
	c->bytes_max = c->lock_fd < 0 ? 0 : bytes_max;
	fit_disk(c);
}

/* A bundle that does not fit would evict all others, and then its own first blocks. */
void cache_select(struct cache *c, const struct manifest *m)
{
	c->bundle = charge(m->bytes) > c->bytes_max ? 0 : (off_t)(text_hash(TEXT_HASH, m->text, m->len) >> 34) + 1;
}

void cache_release(struct cache *c)
{
	if (c->is_fetching)
		(void)lock(c, c->bundle, F_UNLCK);
	c->is_fetching = 0;
}

int cache_abandon(struct cache *c)
{
	if (c->bytes_max == 0)
		return 0;
	cache_release(c);
	(void)trim(c, 0); /* The next eviction corrects the total. */
	c->bytes_max = c->bundle = 0;
	return 1;
}

static int read_block(const struct cache *c, const char *hash, void *data, size_t len)
{
	const int fd = openat(c->dir_fd, hash, O_RDONLY | O_NOFOLLOW);
	const int found = fd >= 0 && read(fd, data, len) == (ssize_t)len && futimens(fd, NULL) == 0;

	if (fd >= 0)
		close(fd);
	return found;
}

int cache_get(void *ctx, const char *hash, void *data, size_t len)
{
	struct cache *c = ctx;
	int found = read_block(c, hash, data, len);

	if (found || !c->bundle || c->is_fetching)
		return found;
	c->is_fetching = lock(c, c->bundle, F_WRLCK) == 0;
	found = read_block(c, hash, data, len);
	if (found)
		cache_release(c);
	return found;
}

/* The total is raised first, so a killed process cannot leave it too low. Evicting a tenth makes scans rare. */
void cache_put(void *ctx, const char *hash, const void *data, size_t len)
{
	const struct cache *c = ctx;
	const uint64_t needed = charge(len);
	uint64_t bytes = 0;
	int fd;

	if (!c->bundle || lock(c, 0, F_WRLCK) < 0)
		return;
	if (pread(c->lock_fd, &bytes, sizeof bytes, 0) < 0 || bytes + needed > c->bytes_max)
		bytes = trim(c, c->bytes_max - (needed > c->bytes_max / 10 ? needed : c->bytes_max / 10));
	bytes += needed;
	/* Safe to overwrite: the name is the hash of the data, and every reader checks it. */
	if (pwrite(c->lock_fd, &bytes, sizeof bytes, 0) > 0 &&
	    (fd = openat(c->dir_fd, hash, O_WRONLY | O_CREAT | O_NOFOLLOW, 0600)) >= 0) {
		if (write(fd, data, len) == BLOCK_BYTES_MAX) /* Unwritten pages must not pile up. */
			(void)sync_file_range(fd, 0, 0, SYNC_FILE_RANGE_WRITE);
		close(fd);
	}
	(void)lock(c, 0, F_UNLCK);
}
