/* SPDX-License-Identifier: MIT */
#include "dtss-agent/container/program.h"

#include <errno.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>
#include "dtss-agent/container/init/protocol.h"

#define FRESH "new"

extern const char init_program[], init_program_end[]; /* from init/embedded.S */

static size_t program_size(void)
{
	return (uintptr_t)init_program_end - (uintptr_t)init_program;
}

/* The file gets its name last, so that a full disk leaves no partial program. Returns 0, or -1 with errno. */
static int program_write(int dir)
{
	/* Safe to overwrite: the directory is the agent's own, and the file's content is part of this program. */
	const int fd = openat(dir, FRESH, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0700);
	int ok;

	if (fd < 0)
		return -1;
	errno = ENOSPC; /* A short write sets none. */
	ok = write(fd, init_program, program_size()) == (ssize_t)program_size() && fchmod(fd, 0755) == 0;
	if (close(fd) < 0 || !ok || fchmod(dir, 0755) < 0 || (symlinkat(INIT_NAME, dir, "dtss") < 0 && errno != EEXIST))
		return -1;
	return renameat(dir, FRESH, dir, INIT_NAME);
}

const char *init_program_install(const char *dir, int replace)
{
	static char refusal[128];
	const char *why = NULL;
	struct statvfs fs;
	int fd;

	if (program_size() == 0)
		return "this agent was built without containers, which need a static C library (libc6-dev or glibc-static)";
	(void)mkdir(dir, 0700); /* If this fails, so does open(). */
	fd = open(dir, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	if (fd < 0 || ((replace || faccessat(fd, INIT_NAME, F_OK, 0) < 0) && program_write(fd) < 0)) {
		snprintf(refusal, sizeof refusal, "cannot write " INIT_NAME " to the work directory: %s",
			 strerror(errno));
		why = refusal;
	} else if (fstatvfs(fd, &fs) == 0 && (fs.f_flag & ST_NOEXEC)) {
		why = "the work directory is on a file system that is mounted with noexec; choose another --work-dir";
	}
	if (fd >= 0)
		close(fd);
	return why;
}
