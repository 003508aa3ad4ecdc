/* SPDX-License-Identifier: MIT */
/*
 * The machine on which durable.py runs examples/embed/durable.c; the linker's --wrap puts it in place. Its clocks start at
 * MONO_S and WALL_S, and skip every sleep. It sends itself SIGKILL at disk operation number KILL_AT. On stderr, it reports
 * each operation and the wall clock, from which the test knows what a power failure would leave.
 */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <time.h>
#include <dtss/sched.h>

#define NS_PER_S 1000000000LL

/* NOLINTBEGIN(bugprone-reserved-identifier): The linker chooses these names. */
size_t __real_fwrite(const void *data, size_t size, size_t count, FILE *file);
int __real_rename(const char *from, const char *to);
void __real_dtss_sched_stored(struct dtss_sched *s, struct dtss_time now, uint64_t seq);

static long long elapsed_ns, operations;

static long long setting(const char *name)
{
	const char *text = getenv(name);

	return text ? strtoll(text, NULL, 10) : 0;
}

static void operation(const char *name, long long bytes)
{
	if (++operations == setting("KILL_AT"))
		(void)raise(SIGKILL);
	(void)fprintf(stderr, "%s %lld %lld\n", name, bytes, setting("WALL_S") + elapsed_ns / NS_PER_S);
}

int __wrap_clock_gettime(clockid_t clock, struct timespec *ret)
{
	elapsed_ns += 1000;
	ret->tv_sec = setting(clock == CLOCK_MONOTONIC ? "MONO_S" : "WALL_S") + elapsed_ns / NS_PER_S;
	ret->tv_nsec = elapsed_ns % NS_PER_S;
	return 0;
}

int __wrap_clock_nanosleep(clockid_t clock, int flags, const struct timespec *until, struct timespec *left)
{
	const long long ns = (until->tv_sec - setting("MONO_S")) * NS_PER_S + until->tv_nsec;

	(void)clock, (void)flags, (void)left;
	if (ns > elapsed_ns)
		elapsed_ns = ns;
	return 0;
}

size_t __wrap_fwrite(const void *data, size_t size, size_t count, FILE *file)
{
	operation("write", 0);
	count = __real_fwrite(data, size, count, file);
	return fflush(file) == 0 ? count : 0;
}

int __wrap_fsync(int fd)
{
	struct stat info;

	if (fstat(fd, &info) != 0)
		return -1;
	operation(S_ISDIR(info.st_mode) ? "sync-directory" : "sync", info.st_size);
	return 0;
}

int __wrap_rename(const char *from, const char *to)
{
	operation("rename", 0);
	return __real_rename(from, to);
}

void __wrap_dtss_sched_stored(struct dtss_sched *s, struct dtss_time now, uint64_t seq)
{
	operation("stored", 0);
	__real_dtss_sched_stored(s, now, seq);
}
/* NOLINTEND(bugprone-reserved-identifier) */
