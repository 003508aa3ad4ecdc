/* SPDX-License-Identifier: MIT */
#ifndef DTSS_SERVICE_H
#define DTSS_SERVICE_H

#include <sys/types.h>
#include "common/limits.h"
#include "dtss/base/bounds.h"

/*
 * A program that dtss up starts, and which goes on without it.
 *
 *	DIR/PROGRAM.run   its standard output, on which it holds a lock for as long as it lives
 *	DIR/PROGRAM.log   its standard error
 *
 * So it is the kernel that says whether it runs, and as which process: a number in a file would be somebody else's after a
 * crash or a reboot.
 */
struct service {
	const char *program;
	char run[PATH_LEN_MAX + 32];
	char log[PATH_LEN_MAX + 32];
	pid_t child;    /* when it was started by this process */
	off_t log_from; /* likewise: what it has said begins here */
};

void service_init(struct service *s, const char *dir, const char *program);
/* Its process; 0: it does not run; -1: it does, but not where this process could see it, as in a container. */
pid_t service_pid(const struct service *s);
/* The first line of its output, or of its last run's: what is behind the prefix. 0, or -1: there is none. */
int service_said(const struct service *s, const char *prefix, char *text, size_t cap);
/* What stands behind this option where it was started; with a wanted value, only that. args gives the room. NULL: it does not
 * run, or was started without. */
const char *service_option(const struct service *s, const char *option, const char *wanted,
			   char args[SERVICE_ARGS_MAX]);

/* args[0] is filled in: the program beside this one, or in PATH. 0, or -1: told. */
int service_start(struct service *s, char **args);
/* 1: it has ended already, which was told with the last that it said. */
int service_failed(struct service *s);
/* Asks it to end, and waits for that. meanwhile is told when it takes longer than a moment. 0: it does not run; -1: told. */
int service_end(const struct service *s, const char *meanwhile);

#endif
