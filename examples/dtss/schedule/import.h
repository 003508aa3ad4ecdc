/* SPDX-License-Identifier: MIT */
#ifndef DTSS_IMPORT_H
#define DTSS_IMPORT_H

#include "dtss/cli.h"
#include "dtss/schedule/crontab.h"
#include "dtss/schedule/crontab_command.h"

#define IMPORT_NAME_MAX (CRONTAB_PROGRAM_MAX + 8)

/* One job of a crontab. */
struct import_job {
	size_t line;
	json_t *schedule;               /* the definition; its name is the one that a new schedule gets */
	char old_name[IMPORT_NAME_MAX]; /* the name that release 0.2 gave to this line */
	json_t *existing;               /* the schedule that an earlier import made of this line, or NULL */
};

/* import.c reads the lines, import_warn.c warns about them, and import_apply.c updates the scheduler. */
struct import {
	struct cli *cli;
	const char *file;
	char *source; /* "host:/etc/crontab" */
	char host[256];
	char owner[256]; /* the user who runs the import; "" if unknown */
	char home[PATH_LEN_MAX];
	json_t *variables; /* of the lines so far */
	json_t *env;       /* shared by the jobs since the last variable; NULL before the first of them */
	json_t *repeats;   /* for each command, the number of its lines so far */
	struct import_job *jobs;
	size_t count;
	size_t errors;
};

/* Returns the value of a variable at the current line. */
const char *import_variable(const struct import *im, const char *name, const char *otherwise);
/* Warns if the job would not behave as it does under cron. command is the text that will run. */
void import_warn(const struct import *im, const struct crontab_line *line, const char *command,
		 const struct crontab_command *facts);
/* Adds, changes and prunes schedules, and prints the result for each line. Returns 0, or -1 after printing an error. */
int import_apply(struct import *im);

#endif
