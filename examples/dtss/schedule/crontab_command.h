/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CRONTAB_COMMAND_H
#define DTSS_CRONTAB_COMMAND_H

#include <stddef.h>

#define CRONTAB_PROGRAM_MAX 65

/* Facts about the shell command of a crontab line. */
struct crontab_command {
	char program[CRONTAB_PROGRAM_MAX]; /* "backup.sh" for "cd /srv && nice ./backup.sh"; "job" if unknown */
	const char *privileged;            /* a program that needs set-user-ID or set-group-ID, or NULL */
	const char *detaches;              /* a program that leaves a process behind, or NULL */
	int starts_dtss;                   /* It runs dtss up, dtssd or dtss-agent. */
};

void crontab_command_inspect(const char *command, struct crontab_command *ret);
/* Returns the length of the command without a final &. */
size_t crontab_command_foreground(const char *command);
/* Returns the command without the flags -n, -q and -s that some crons accept before it. -s sets *ret_single. */
const char *crontab_command_skip_flags(const char *command, int *ret_single);
/* Copies the base name of a word, as far as it can be typed without quotes. */
void crontab_command_name(const char *word, size_t len, char ret_name[CRONTAB_PROGRAM_MAX]);

#endif
