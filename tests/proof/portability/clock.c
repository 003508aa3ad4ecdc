/* SPDX-License-Identifier: MIT */
/* Moves the library's clock 20 years ahead, beyond 2038, as the guide's chapter on embedding shows. */
/* NOLINTBEGIN(bugprone-reserved-identifier): The C library chooses these names. */
#define _GNU_SOURCE
#define _FILE_OFFSET_BITS 64
#define _TIME_BITS 64
/* NOLINTEND(bugprone-reserved-identifier) */
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#ifndef SYS_clock_gettime64
#define SYS_clock_gettime64 SYS_clock_gettime
#endif

int clock_gettime(clockid_t clock, struct timespec *now)
{
	int rc = (int)syscall(SYS_clock_gettime64, clock, now);

	if (clock == CLOCK_REALTIME)
		now->tv_sec += 20L * 365 * 86400;
	return rc;
}
