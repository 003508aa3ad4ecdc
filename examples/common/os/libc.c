/* SPDX-License-Identifier: MIT */
#include "common/os/libc.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

int build_is_portable(void)
{
#ifdef DTSS_PORTABLE
	return 1;
#else
	return 0;
#endif
}

void erase_secret(void *bytes, size_t len)
{
	/* The compiler cannot know what a volatile pointer calls, so it must keep the call. */
	static void *(*const volatile set)(void *, int, size_t) = memset;

	if (len > 0)
		set(bytes, 0, len);
}

const char *path_last_part(const char *path)
{
	const char *slash = strrchr(path, '/');

	return slash ? slash + 1 : path;
}

char *current_directory(void)
{
	const char *typed = getenv("PWD");
	struct stat named, here;
	const int is_current = typed && stat(typed, &named) == 0 && stat(".", &here) == 0 &&
			       named.st_dev == here.st_dev && named.st_ino == here.st_ino;

	return is_current ? strdup(typed) : getcwd(NULL, 0);
}

const char *program_short_name(void)
{
#ifdef __APPLE__
	return getprogname();
#else
	return program_invocation_short_name;
#endif
}

struct timespec stat_modified(const struct stat *st)
{
#ifdef __APPLE__
	return st->st_mtimespec;
#else
	return st->st_mtim;
#endif
}

struct timespec stat_changed(const struct stat *st)
{
#ifdef __APPLE__
	return st->st_ctimespec;
#else
	return st->st_ctim;
#endif
}
