/* SPDX-License-Identifier: MIT */
#include "common/os/wakeup.h"

#include <stdint.h>
#include <unistd.h>
#include "common/descriptors.h"

#ifndef DTSS_PORTABLE
#include <sys/eventfd.h>

int wakeup_open(struct wakeup *wakeup)
{
	wakeup->fd = wakeup->write_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	return wakeup->fd < 0 ? -1 : 0;
}
#else
int wakeup_open(struct wakeup *wakeup)
{
	int ends[2];
	const int rc = descriptor_pipe(ends, DESCRIPTOR_NONBLOCKING);

	*wakeup = rc == 0 ? (struct wakeup){ ends[0], ends[1] } : (struct wakeup){ -1, -1 };
	return rc;
}
#endif

void wakeup_send(const struct wakeup *wakeup)
{
	const uint64_t one = 1;
	const ssize_t len = write(wakeup->write_fd, &one, sizeof one);

	(void)len; /* It fails only if the descriptor is full, and so readable. */
}

/* An eventfd returns the sum of all wakeups, and a pipe each of them. */
int wakeup_take(const struct wakeup *wakeup)
{
	uint64_t counts[16];
	ssize_t len;
	int was_sent = 0;

	do {
		len = read(wakeup->fd, counts, sizeof counts);
		was_sent |= len > 0;
	} while (len == sizeof counts);
	return was_sent;
}

void wakeup_close(const struct wakeup *wakeup)
{
	if (wakeup->fd < 0)
		return;
	close(wakeup->fd);
	if (wakeup->write_fd != wakeup->fd)
		close(wakeup->write_fd);
}

clockid_t wakeup_condition_init(pthread_cond_t *condition)
{
	pthread_condattr_t attributes;
	clockid_t clock = CLOCK_REALTIME;

	pthread_condattr_init(&attributes);
#ifndef __APPLE__
	clock = CLOCK_MONOTONIC;
	pthread_condattr_setclock(&attributes, clock);
#endif
	pthread_cond_init(condition, &attributes);
	pthread_condattr_destroy(&attributes);
	return clock;
}
