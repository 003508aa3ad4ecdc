/* SPDX-License-Identifier: MIT */
#include "common/flow/withheld.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>
#include "common/limits.h"

#define UNUSED_ATIME 1 /* Even with relatime, an access updates a time that is older than the modification time. */

static int mark_unused(const char *link)
{
	const struct timespec times[2] = { { .tv_sec = UNUSED_ATIME }, { .tv_nsec = UTIME_OMIT } };

	return utimensat(AT_FDCWD, link, times, AT_SYMLINK_NOFOLLOW) == 0 ? 0 : errno;
}

int withheld_begin(const char *place)
{
	char link[PATH_LEN_MAX + 16], aside[PATH_LEN_MAX + 16];
	int err;

	snprintf(link, sizeof link, "%s/results", place);
	snprintf(aside, sizeof aside, "%s/withheld", place);
	if (rename(link, aside) != 0 || symlink("incomplete", link) != 0)
		return errno;
	err = mark_unused(link);
	if (err)
		return err;
	(void)access(link, F_OK);
	return withheld_was_used(place) ? mark_unused(link) : ENOTSUP;
}

int withheld_was_used(const char *place)
{
	char link[PATH_LEN_MAX + 16];
	struct stat status;

	snprintf(link, sizeof link, "%s/results", place);
	return lstat(link, &status) != 0 || status.st_atime != UNUSED_ATIME;
}
