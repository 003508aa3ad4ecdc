/* SPDX-License-Identifier: MIT */
#ifndef COMMON_WAKEUP_H
#define COMMON_WAKEUP_H

#include <pthread.h>
#include <time.h>

/* Lets a thread wake an event loop. */
struct wakeup {
	int fd; /* readable from wakeup_send() until wakeup_take(); -1: it is not open */
	int write_fd;
};

/* Returns 0, or -1 with errno; then fd is -1. */
int wakeup_open(struct wakeup *wakeup);
void wakeup_send(const struct wakeup *wakeup);
/* Returns 1 if a wakeup has been sent since the last call. It does not wait. */
int wakeup_take(const struct wakeup *wakeup);
void wakeup_close(const struct wakeup *wakeup); /* does nothing if it is not open */

/* Initializes a condition variable, and returns the clock of its timed waits. That is monotonic, except on macOS. */
clockid_t wakeup_condition_init(pthread_cond_t *condition);

#endif
