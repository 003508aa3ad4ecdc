/* SPDX-License-Identifier: MIT */
#ifndef DTSS_IMPORT_H
#define DTSS_IMPORT_H

#include <pwd.h>
#include "dtss/cli.h"

/* A crontab on its way in: import.c reads its lines, and import_apply.c makes the scheduler agree with them. */
struct import {
	struct cli *cli;
	const char *file;
	char *source; /* "host:/etc/crontab" */
	char host[256];
	struct passwd *owner;
	json_t *variables; /* of the lines so far */
	json_t *wanted;    /* by the name that a line gets when it is new: definitions */
	json_t *numbers;   /* likewise: lines */
	json_t *there;     /* by name: the definitions of this source that the scheduler has */
	json_t *elsewhere; /* as wanted: the closest schedule of another source with the same command */
	int wrong;
	int taken; /* lines that are schedules only now, or are others now */
};

/* Adds, changes and prunes, and prints what became of each line. 0, or -1: told. */
int import_apply(struct import *im);

#endif
