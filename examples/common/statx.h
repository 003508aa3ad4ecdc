/* SPDX-License-Identifier: MIT */
#ifndef COMMON_STATX_H
#define COMMON_STATX_H

#include <sys/stat.h>

/* Provides statx() for C libraries that lack it, such as musl before 1.2.5. */
#ifndef STATX_BTIME
#include <linux/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

static inline int statx(int dir, const char *path, int flags, unsigned mask, struct statx *ret_stat)
{
	return (int)syscall(SYS_statx, dir, path, flags, mask, ret_stat);
}
#endif

#endif
