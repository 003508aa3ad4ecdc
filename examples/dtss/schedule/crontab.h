/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CRONTAB_H
#define DTSS_CRONTAB_H

#include <stddef.h>

/*
 * A crontab as crontab(5) has it, line by line. Variables hold for the lines below them:
 *
 *	MAILTO=ops                          CRONTAB_VARIABLE
 *	30 2 * * Mon  backup.sh %yes%no     CRONTAB_JOB: when, command, input "yes\nno"
 *	# nightly                           CRONTAB_NOTHING
 */
enum crontab_kind { CRONTAB_NOTHING, CRONTAB_VARIABLE, CRONTAB_JOB, CRONTAB_WRONG };

struct crontab_line {
	enum crontab_kind kind;
	size_t number;      /* from 1 */
	const char *reason; /* WRONG: a sentence */
	char *name;         /* VARIABLE */
	char *value;
	char *when; /* JOB: an expression that dtss_cron_parse() takes */
	char *user; /* of a system's crontab; else NULL */
	char *command;
	char *input; /* NULL: none */
};

struct crontab {
	char *rest; /* of the text, in which the lines are taken apart */
	size_t number;
	int system; /* a column with users stands before the commands */
};

/* 1 and the next line; 0: that was the last. What it points to stays as long as the text. */
int crontab_next(struct crontab *tab, struct crontab_line *ret_line);

#endif
