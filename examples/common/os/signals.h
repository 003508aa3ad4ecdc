/* SPDX-License-Identifier: MIT */
#ifndef COMMON_SIGNALS_H
#define COMMON_SIGNALS_H

#include <signal.h>

/*
 * Delivers the signals of the set through a descriptor, which is readable while one is pending. That includes signals that were
 * blocked and pending before. A process has one such descriptor at a time, and its other threads must block the signals.
 * Returns the descriptor, or -1 with errno. In a portable build, a signal may interrupt poll() with EINTR.
 */
int signals_open(const sigset_t *set);
/* Returns the number of the next signal, or 0 if none is pending. It does not wait. */
int signals_read(int fd);
/* Closes the descriptor. The signals are then blocked, and have the actions that they had before signals_open(). */
void signals_close(int fd);

#endif
