/* SPDX-License-Identifier: MIT */
#include "dtss-agent/filewatch/watch_rights.h"

#include <errno.h>
#include <sys/fsuid.h>
#include <sys/syscall.h>
#include <unistd.h>

/* The number with 32 is where ids once had 16 bits. */
#ifdef SYS_setgroups32
#define WATCH_SETGROUPS SYS_setgroups32
#else
#define WATCH_SETGROUPS SYS_setgroups
#endif

/*
 * The ids that count for files belong to a thread, and so do its groups when the kernel is asked itself, since the C library
 * would change those of all threads. The other ids stay root's: so no task may send signals to this thread.
 */
int watch_enter(const struct watch *watch)
{
	if (!watch->drop)
		return 0;
	if (syscall(WATCH_SETGROUPS, watch->group_count, watch->groups) < 0)
		return errno;
	(void)setfsgid(watch->gid);
	(void)setfsuid(watch->uid);
	/* they tell what was, and -1 changes nothing */
	return (uid_t)setfsuid((uid_t)-1) == watch->uid && (gid_t)setfsgid((gid_t)-1) == watch->gid ? 0 : EPERM;
}

void watch_leave(const struct watch *watch)
{
	if (!watch->drop)
		return;
	(void)setfsuid(geteuid());
	(void)setfsgid(getegid());
	(void)syscall(WATCH_SETGROUPS, 0, NULL);
}
