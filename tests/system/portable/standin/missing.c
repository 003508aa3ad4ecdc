/* SPDX-License-Identifier: MIT */
/* The functions that macOS lacks. They fail with ENOSYS when the product calls them. */
#include "standin.h"

#include <errno.h>

static long refuse(struct call *call)
{
	return standin_is_from_product(call) ? standin_fail(ENOSYS) : standin_pass(call);
}

/* A pthread function returns its error. */
static long refuse_pthread(struct call *call)
{
	return standin_is_from_product(call) ? ENOSYS : standin_pass(call);
}

/* On macOS, libmicrohttpd has neither epoll nor kqueue. */
static long refuse_epoll(struct call *call)
{
	return standin_is_from(call, "libmicrohttpd") ? standin_fail(ENOSYS) : refuse(call);
}

REPLACE(accept4, refuse)
REPLACE(dup3, refuse)
REPLACE(eventfd, refuse)
REPLACE(fallocate, refuse)
REPLACE(getrandom, refuse)
REPLACE(inotify_init1, refuse)
REPLACE(memfd_create, refuse)
REPLACE(pipe2, refuse)
REPLACE(ppoll, refuse)
REPLACE(prctl, refuse)
REPLACE(sched_getaffinity, refuse)
REPLACE(setresgid, refuse)
REPLACE(setresuid, refuse)
REPLACE(signalfd, refuse)
REPLACE(sigtimedwait, refuse)
REPLACE(statx, refuse)
REPLACE(sync_file_range, refuse)
REPLACE(syscall, refuse)
REPLACE(timerfd_create, refuse)
REPLACE(__ppoll_chk, refuse)
REPLACE(epoll_create1, refuse_epoll)
REPLACE(pthread_timedjoin_np, refuse_pthread)
