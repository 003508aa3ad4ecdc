/* SPDX-License-Identifier: MIT */
#include "common/os/signals.h"

#include <unistd.h>

#ifndef DTSS_PORTABLE
#include <sys/signalfd.h>

int signals_open(const sigset_t *set)
{
	return sigprocmask(SIG_BLOCK, set, NULL) == 0 ? signalfd(-1, set, SFD_CLOEXEC | SFD_NONBLOCK) : -1;
}

int signals_read(int fd)
{
	struct signalfd_siginfo info;

	return read(fd, &info, sizeof info) == sizeof info ? (int)info.ssi_signo : 0;
}

void signals_close(int fd)
{
	close(fd);
}
#else
#include <errno.h>
#include "common/descriptors.h"

static sigset_t caught;
static struct sigaction previous[NSIG];
static int ends[2];
static pid_t owner;

/* A forked child shares the pipe until it calls exec, and its signals must not reach the parent. */
static void on_signal(int number)
{
	const unsigned char byte = (unsigned char)number;
	const int error = errno;

	if (getpid() != owner) {
		(void)sigaction(number, &previous[number], NULL);
		(void)raise(number);
	} else if (write(ends[1], &byte, 1) != 1) {
		/* The pipe is full, so the reader has signals enough. */
	}
	errno = error;
}

int signals_open(const sigset_t *set)
{
	const struct sigaction action = { .sa_handler = on_signal, .sa_mask = *set, .sa_flags = SA_RESTART };

	if (descriptor_pipe(ends, DESCRIPTOR_NONBLOCKING) != 0)
		return -1;
	caught = *set;
	owner = getpid();
	for (int number = 1; number < NSIG; number++)
		if (sigismember(set, number) == 1)
			(void)sigaction(number, &action, &previous[number]);
	(void)sigprocmask(SIG_UNBLOCK, set, NULL);
	return ends[0];
}

int signals_read(int fd)
{
	unsigned char byte;

	return read(fd, &byte, 1) == 1 ? byte : 0;
}

/* Unread signals become pending again, as they would be on Linux. */
void signals_close(int fd)
{
	(void)sigprocmask(SIG_BLOCK, &caught, NULL);
	for (int number = 1; number < NSIG; number++)
		if (sigismember(&caught, number) == 1)
			(void)sigaction(number, &previous[number], NULL);
	for (int number; (number = signals_read(fd)) != 0;)
		(void)raise(number);
	close(fd);
	close(ends[1]);
}
#endif
