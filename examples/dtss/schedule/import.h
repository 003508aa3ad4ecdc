/* SPDX-License-Identifier: MIT */
#ifndef DTSS_IMPORT_H
#define DTSS_IMPORT_H

#include <limits.h>
#include "dtss/base/cli.h"
#include "dtss/schedule/crontab.h"
#include "dtss/schedule/crontab_command.h"

#define IMPORT_NAME_MAX (CRONTAB_PROGRAM_MAX + 8)
#define IMPORT_SOURCE_MAX 64
#define IMPORT_SOURCE_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_"

/* One job of a crontab. */
struct import_job {
	size_t line;
	json_t *schedule;               /* the definition; its name is the one that a new schedule gets */
	char old_name[IMPORT_NAME_MAX]; /* the name that release 0.2 gave to this line */
	json_t *existing;               /* the schedule that an earlier import made of this line, or NULL */
	json_t *former;                 /* if the command was edited, the schedule with the old one; else NULL */
};

/* import.c reads the lines, import_check.c checks them, and import_apply.c updates the scheduler. */
struct import {
	struct cli *cli;
	const char *file;
	char *source;   /* "host:/etc/crontab", with the symbolic links as they were typed */
	char *resolved; /* the same without them */
	char *unnamed;  /* the source of everything that this user imports from standard input without --source */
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
/* Refuses a job that looks wrong or would not work as under cron; see refuse_request(). command is the text that will run. */
int import_check_line(const struct import *im, const struct crontab_line *line, const char *command,
		      const struct crontab_command *facts);
/* import_source.c. Makes a path absolute without resolving the links that it names. Returns 0, or -1 with errno set. */
int import_typed_path(const char *file, char ret_path[PATH_MAX]);
/* Returns 1 if the source of an existing schedule is the crontab that is being imported, under any name. */
int import_is_source(const struct import *im, const char *source);
/* Returns 1 if the source may be what a symbolic link in the crontab's path pointed to earlier. */
int import_may_be_old_target(const struct import *im, const char *source);
/* import_edited.c. Sets former in each new job that resembles one of these schedules, which have lost their lines. */
void import_pair_edited(struct import *im, json_t *schedules);
/* Adds, changes and prunes schedules, and prints the result for each line. Returns 0, or -1 after printing an error. */
int import_apply(struct import *im);

#endif
