/* SPDX-License-Identifier: MIT */
#include "common/os/parent.h"

#include <signal.h>
#include <unistd.h>

#ifdef DTSS_PORTABLE

#include <poll.h>
#include <pthread.h>

#define CHECK_MS 100

static void *await_exit(void *parent)
{
	while (getppid() == *(const pid_t *)parent)
		(void)poll(NULL, 0, CHECK_MS);
	(void)kill(getpid(), SIGTERM); /* Safe to kill: it is this process. */
	return NULL;
}

int parent_watch(pid_t parent)
{
	static pid_t watched;
	pthread_t thread;

	watched = parent;
	return getppid() == parent && pthread_create(&thread, NULL, await_exit, &watched) == 0 ? 0 : -1;
}

#else

#include <sys/prctl.h>

int parent_watch(pid_t parent)
{
	(void)prctl(PR_SET_PDEATHSIG, SIGTERM);
	return getppid() == parent ? 0 : -1;
}

#endif
