/* SPDX-License-Identifier: MIT */
/*
 * Cuts a torn write off libraft's open segments where libraft 0.22 cannot. It frees its buffer twice if a batch reaches past the
 * end of the file, and it rejects a segment whose first sector was not written. The witness then shows whether more than a
 * torn write is gone.
 *
 * A segment is a word with the format, and batches. A batch is a word with two checksums, the number of its entries, two words
 * for each entry that end with its 32-bit length, and the entries.
 */
#include <dirent.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "store/raft/member.h"

#define OPEN_PREFIX "open-"
#define WORD 8
#define PAIR 16
#define BATCH_ENTRIES_MAX 262144 /* libraft stops at a greater number, as it does at 0. */

/* Returns 0 if the file ends before them, and -1 after an error. */
static int pair_read(int fd, uint64_t offset, uint64_t *ret_second)
{
	unsigned char pair[PAIR] = { 0 };
	ssize_t len = pread(fd, pair, sizeof pair, (off_t)offset);

	*ret_second = rs_word_get(pair, 1);
	return len < 0 ? -1 : len == sizeof pair;
}

/* Returns the size that the file should have, or -1. */
static off_t whole_batches(int fd, uint64_t size)
{
	uint64_t start = WORD, format = 0, count, word;

	if (pread(fd, &format, sizeof format, 0) < 0)
		return -1;
	while (format != 0 && start < size) {
		uint64_t end = start + PAIR;
		int rc = pair_read(fd, start, &count);

		if (rc > 0 && (count == 0 || count > BATCH_ENTRIES_MAX))
			return (off_t)size;
		for (uint64_t i = 1; rc > 0 && i <= count && end <= size; i++) {
			rc = pair_read(fd, start + i * PAIR, &word);
			end += PAIR + (word >> 32);
		}
		if (rc < 0)
			return -1;
		if (end > size)
			break;
		start = end;
	}
	return start > WORD ? (off_t)start : 0;
}

/* After an error, the file stays as it is, and libraft reports that error. */
void rs_segments_trim(const struct rs *s)
{
	DIR *dir = opendir(s->log_dir);
	const struct dirent *file;

	if (dir == NULL)
		return;
	while ((file = readdir(dir)) != NULL) {
		int is_open = strncmp(file->d_name, OPEN_PREFIX, strlen(OPEN_PREFIX)) == 0;
		int fd = is_open ? openat(dirfd(dir), file->d_name, O_RDWR | O_CLOEXEC) : -1;
		struct stat status;
		off_t size;

		if (fd < 0)
			continue;
		/*
		 * Safe to delete: an incomplete batch was never synced, so it was never acknowledged; otherwise the
		 * witness detects the loss.
		 */
		if (fstat(fd, &status) == 0 && (size = whole_batches(fd, (uint64_t)status.st_size)) >= 0 &&
		    size < status.st_size)
			(void)!ftruncate(fd, size);
		close(fd);
	}
	closedir(dir);
}
