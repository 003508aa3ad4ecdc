/* SPDX-License-Identifier: MIT */
/*
 * A library for LD_PRELOAD that stops the clock at the time in the file $FIXED_CLOCK: 8 bytes, the nanoseconds since 1970.
 * If $FIXED_CLOCK_MONOTONIC is set, the monotonic clocks follow that file too, so that a scheduler's timers expire only
 * when the test moves the time.
 */
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#define NS_PER_S 1000000000

static const volatile int64_t *fixed_ns;
static int fixes_monotonic;

__attribute__((constructor)) static void map_clock(void)
{
	const char *path = getenv("FIXED_CLOCK");
	const int fd = path ? open(path, O_RDONLY) : -1;
	void *map = mmap(NULL, sizeof *fixed_ns, PROT_READ, MAP_SHARED, fd, 0);

	if (map == MAP_FAILED)
		abort();
	(void)close(fd);
	fixed_ns = map;
	fixes_monotonic = getenv("FIXED_CLOCK_MONOTONIC") != NULL;
}

int clock_gettime(clockid_t clock, struct timespec *now)
{
	const int is_monotonic = clock == CLOCK_MONOTONIC || clock == CLOCK_BOOTTIME;
	const int is_fixed = clock == CLOCK_REALTIME || (is_monotonic && fixes_monotonic);
	int64_t ns;

	if (!fixed_ns || !is_fixed) /* Other libraries may read a clock before the constructor has run. */
		return (int)syscall(SYS_clock_gettime, clock, now);
	ns = *fixed_ns;
	now->tv_sec = (time_t)(ns / NS_PER_S);
	now->tv_nsec = (long)(ns % NS_PER_S);
	return 0;
}

time_t time(time_t *ret_now)
{
	struct timespec now = { 0 };

	(void)clock_gettime(CLOCK_REALTIME, &now);
	if (ret_now)
		*ret_now = now.tv_sec;
	return now.tv_sec;
}
