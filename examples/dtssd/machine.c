/* SPDX-License-Identifier: MIT */
#include "dtssd/machine.h"

#include <malloc.h>
#include <signal.h>
#include <sys/resource.h>
#include <sys/signalfd.h>
#include <time.h>
#include "common/clock.h"
#include "common/limits.h"
#include "common/log.h"

#define FILES_AMPLE 4096 /* Only a very large cluster needs more descriptors. */

/* The C library would raise the length from which it gives memory back with each long body, and give back what is at its top
 * with each little thing. */
void machine_bound_memory(void)
{
#if defined(__GLIBC__) && !defined(__SANITIZE_ADDRESS__) /* A sanitizer brings its own allocator. */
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

unsigned machine_connections(unsigned wanted)
{
	struct rlimit files;

	if (getrlimit(RLIMIT_NOFILE, &files) != 0 || files.rlim_cur >= wanted + HTTP_FILES_KEPT)
		return wanted;
	files.rlim_cur = files.rlim_max;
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
	if (sigprocmask(SIG_BLOCK, &set, NULL) != 0)
		return -1;
	return signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK);
}
