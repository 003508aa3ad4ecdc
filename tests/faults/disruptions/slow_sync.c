/* SPDX-License-Identifier: MIT */
/*
 * Loaded with LD_PRELOAD. When the file that SLOW_SYNC_TRIGGER names appears, the next sync of dtssd removes it and takes a minute.
 * SLOW_SYNC_MS adds that many milliseconds to every sync.
 */
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#define SLOW_SYNC_S 60

int fsync(int fd)
{
	const char *trigger = getenv("SLOW_SYNC_TRIGGER"), *ms = getenv("SLOW_SYNC_MS");
	char name[16] = "";

	if (trigger && prctl(PR_GET_NAME, name) == 0 && strcmp(name, "dtssd") == 0 && unlink(trigger) == 0)
		for (unsigned left = SLOW_SYNC_S; left > 0;)
			left = sleep(left);
	if (ms)
		(void)poll(NULL, 0, (int)strtol(ms, NULL, 10));
	return (int)syscall(SYS_fsync, fd);
}

int fdatasync(int fd)
{
	return fsync(fd);
}
