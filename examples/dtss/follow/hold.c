/* SPDX-License-Identifier: MIT */
#include "dtss/follow/hold.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "dtss/base/cli.h"

/* /tmp is often in memory, so the default is /var/tmp. */
static FILE *create_file(void)
{
	const char *dir = getenv("TMPDIR");
	char path[PATH_LEN_MAX];
	int fd;

	snprintf(path, sizeof path, "%s/dtss-output-XXXXXX", dir && dir[0] ? dir : "/var/tmp");
	fd = mkstemp(path);
	if (fd < 0)
		return tmpfile();
	(void)unlink(path); /* Safe to delete: mkstemp() has just created it. */
	return fdopen(fd, "w+");
}

/* Returns 1 if the bytes differ from those of an earlier attempt that they are about to overwrite. */
static int differs_from_earlier(const struct hold *h, const char *bytes, size_t len)
{
	char old[SINK_WRITE_MAX];

	for (size_t at = 0; at < len && h->len + at < h->earlier_len; at += sizeof old) {
		const ssize_t n = pread(fileno(h->file), old, len - at < sizeof old ? len - at : sizeof old,
					(off_t)(h->len + at));

		if (n <= 0 || memcmp(old, bytes + at, (size_t)n) != 0)
			return 1;
	}
	return 0;
}

int hold_add(struct hold *h, const char *bytes, size_t len)
{
	if (!h->is_on)
		return 0;
	if (!h->file)
		h->file = create_file();
	h->has_lost |= differs_from_earlier(h, bytes, len);
	h->is_on = h->file && h->len + len <= HOLD_BYTES_MAX &&
		   pwrite(fileno(h->file), bytes, len, (off_t)h->len) == (ssize_t)len;
	if (h->is_on)
		h->len += len;
	return h->is_on;
}

int hold_is_releasing(const struct hold *h)
{
	return !h->is_on && h->passed < h->len;
}

int hold_release(struct hold *h, int fd)
{
	char buf[SINK_WRITE_MAX];
	const uint64_t left = h->len - h->passed;
	ssize_t n = pread(fileno(h->file), buf, left < sizeof buf ? (size_t)left : sizeof buf, (off_t)h->passed);

	if (n == 0)
		errno = EIO;
	if (n <= 0 || (n = write(fd, buf, (size_t)n)) < 0)
		return -1;
	h->passed += (uint64_t)n;
	if (h->passed == h->len)
		hold_clear(h);
	return 0;
}

void hold_restart(struct hold *h)
{
	if (h->len > h->earlier_len)
		h->earlier_len = h->len;
	h->len = 0;
}

void hold_clear(struct hold *h)
{
	if (h->file)
		(void)fclose(h->file);
	*h = (struct hold){ .is_on = h->is_on, .has_lost = h->has_lost || h->len < h->earlier_len };
}
