/* SPDX-License-Identifier: MIT */
#include <time.h>
#include <dtss/time.h>
#include "base/check.h"

#ifdef CLOCK_BOOTTIME
#define POSIX_MONO CLOCK_BOOTTIME /* runs on in suspend, as leases do elsewhere */
#else
#define POSIX_MONO CLOCK_MONOTONIC
#endif

struct dtss_time dtss_now(void)
{
	struct timespec mono, wall;
	struct dtss_time now;
	int rc = clock_gettime(POSIX_MONO, &mono);

	DTSS_ASSERT(rc == 0);
	rc = clock_gettime(CLOCK_REALTIME, &wall);
	DTSS_ASSERT(rc == 0);
	now.mono_ns = (uint64_t)mono.tv_sec * 1000000000u + (uint64_t)mono.tv_nsec;
	now.wall_ns = (int64_t)wall.tv_sec * 1000000000 + (int64_t)wall.tv_nsec;
	return now;
}
