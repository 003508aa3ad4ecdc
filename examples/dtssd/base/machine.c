/* SPDX-License-Identifier: MIT */
#include "dtssd/base/machine.h"

#include <limits.h>
#include <signal.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <time.h>
#ifdef __GLIBC__
#include <malloc.h>
#endif
#include "common/cgroup_limit.h"
#include "common/clock.h"
#include "common/limits.h"
#include "common/log.h"
#include "common/os/signals.h"

#define FILES_AMPLE 4096 /* Only a very large cluster needs more descriptors. */
#ifdef __APPLE__
#define FILES_MAX OPEN_MAX /* Its setrlimit() may refuse more. */
#else
#define FILES_MAX RLIM_INFINITY
#endif

/* The C library would raise the length from which it gives memory back with each long body, and give back what is at its top
 * with each little thing. */
void machine_bound_memory(void)
{
#if defined(__GLIBC__) && !defined(__SANITIZE_ADDRESS__) /* A sanitizer brings its own allocator. */
	struct rlimit space;

	if (getrlimit(RLIMIT_AS, &space) == 0 && space.rlim_cur != RLIM_INFINITY)
		(void)mallopt(M_ARENA_MAX, 1); /* Each thread's arena would reserve 64 MiB of the address space. */
	if (!mallopt(M_MMAP_THRESHOLD, MEMORY_LONG) || !mallopt(M_TRIM_THRESHOLD, MEMORY_SPARE))
		log_line(LOG_WARNING,
			 "cannot configure malloc: memory used by large requests may not be returned to the system");
#endif
}

#define TRIM_MS 250    /* So little is freed in this time that returning it takes a few milliseconds. */
#define TRIM_PARTS 100 /* A fragmented heap takes longer, but gets only one part in so many of the time. */

/* free() returns only the top of the heap, so one surviving block would keep the memory of a whole burst. */
void machine_trim_memory(uint64_t *due_ns, uint64_t now_ns)
{
	struct timespec from = { 0 }, to = { 0 };
	uint64_t rest_ns;

	if (now_ns < *due_ns)
		return;
	clock_gettime(CLOCK_THREAD_CPUTIME_ID, &from);
#ifdef __GLIBC__
	(void)malloc_trim(MEMORY_LONG);
#endif
	clock_gettime(CLOCK_THREAD_CPUTIME_ID, &to);
	rest_ns = (uint64_t)((to.tv_sec - from.tv_sec) * NS_PER_S + to.tv_nsec - from.tv_nsec) * TRIM_PARTS;
	*due_ns = now_ns + (rest_ns > TRIM_MS * NS_PER_MS ? rest_ns : TRIM_MS * NS_PER_MS);
}

#define OWN_BYTES (UINT64_C(64) << 20) /* for code, thread stacks, the store's cache and requests in progress */
#define RECORD_BYTES 150               /* the memory of a loaded record, beyond its length */
#define FILE_EXPANSION 8               /* A loaded store takes less than this multiple of its file's size. */

static uint64_t usable_memory(void)
{
	uint64_t memory = (uint64_t)cgroup_memory();
	struct rlimit limit;

	if (getrlimit(RLIMIT_AS, &limit) == 0 && limit.rlim_cur < memory)
		memory = limit.rlim_cur;
	return getrlimit(RLIMIT_DATA, &limit) == 0 && limit.rlim_cur < memory ? limit.rlim_cur : memory;
}

/* The allowance for running jobs adds a quarter, which must fit too. */
uint64_t machine_backlog_limit(void)
{
	const uint64_t memory = usable_memory();

	return (memory > 2 * OWN_BYTES ? memory - OWN_BYTES : memory / 2) / 4 * 3;
}

void machine_check_store(struct dtss_store *store, const char *file)
{
	uint64_t bytes = 0;
	const void *record;
	struct stat st;
	size_t len;

	if (stat(file, &st) != 0 || (uint64_t)st.st_size < machine_backlog_limit() / FILE_EXPANSION)
		return;
	while (store->ops->load(store, &record, &len) == 1)
		bytes += len + RECORD_BYTES;
	if (bytes > machine_backlog_limit())
		log_line(LOG_WARNING, "loading the store needs about %llu MiB of memory, and dtssd may use %llu MiB",
			 (unsigned long long)(bytes + OWN_BYTES) >> 20, (unsigned long long)usable_memory() >> 20);
}

unsigned machine_connections(unsigned wanted)
{
	struct rlimit files;

	if (getrlimit(RLIMIT_NOFILE, &files) != 0 || files.rlim_cur >= wanted + HTTP_FILES_KEPT)
		return wanted;
	files.rlim_cur = files.rlim_max < FILES_MAX ? files.rlim_max : FILES_MAX;
	if (setrlimit(RLIMIT_NOFILE, &files) != 0)
		log_line(LOG_WARNING, "cannot raise the limit on open files");
	if (getrlimit(RLIMIT_NOFILE, &files) != 0 || files.rlim_cur >= wanted + HTTP_FILES_KEPT)
		return wanted;
	log_line(files.rlim_cur < FILES_AMPLE ? LOG_WARNING : LOG_INFO,
		 "the limit on open files is only %llu, which restricts the number of connections",
		 (unsigned long long)files.rlim_cur);
	return files.rlim_cur > 2 * HTTP_FILES_KEPT ? (unsigned)files.rlim_cur - HTTP_FILES_KEPT : HTTP_FILES_KEPT;
}

int machine_signals(void)
{
	sigset_t set;

	sigemptyset(&set);
	sigaddset(&set, SIGTERM);
	sigaddset(&set, SIGINT);
	sigaddset(&set, SIGHUP);
	signal(SIGPIPE, SIG_IGN);
	signal(SIGXFSZ, SIG_IGN); /* The store takes a limit of file sizes for a full disk. */
	return signals_open(&set);
}
