/* SPDX-License-Identifier: MIT */
#include "dtss-agent/exec/closer.h"

#include <pthread.h>
#include <unistd.h>
#include "dtss-agent/base/limits.h"

/* The thread lives only while descriptors wait, so an idle agent has none and nobody has to stop it. */
static struct {
	pthread_mutex_t lock;
	int fds[CLOSER_FDS_MAX];
	int count;
	int runs;
} closer = { .lock = PTHREAD_MUTEX_INITIALIZER };

static void *closer_run(void *unused)
{
	pthread_mutex_lock(&closer.lock);
	while (closer.count > 0) {
		int fd = closer.fds[--closer.count];

		pthread_mutex_unlock(&closer.lock);
		close(fd);
		pthread_mutex_lock(&closer.lock);
	}
	closer.runs = 0;
	pthread_mutex_unlock(&closer.lock);
	return unused;
}

void closer_close(int fd)
{
	pthread_t thread;

	if (fd < 0)
		return;
	pthread_mutex_lock(&closer.lock);
	if (!closer.runs && pthread_create(&thread, NULL, closer_run, NULL) == 0) {
		(void)pthread_detach(thread);
		closer.runs = 1;
	}
	if (closer.runs && closer.count < CLOSER_FDS_MAX)
		closer.fds[closer.count++] = fd;
	else
		close(fd);
	pthread_mutex_unlock(&closer.lock);
}
