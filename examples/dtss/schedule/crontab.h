/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CRONTAB_H
#define DTSS_CRONTAB_H

#include <stddef.h>
#include <stdint.h>
#include "common/problem.h"

#define CRONTAB_WHEN_MAX 256 /* bytes of a schedule's expression */

/*
 * A crontab as crontab(5) has it, line by line. Variables hold for the lines below them:
 *
 *	MAILTO=ops                          CRONTAB_VARIABLE
 *	30 2 * * Mon  backup.sh %yes%no     CRONTAB_JOB: when, command, input "yes\nno"
 *	# nightly                           CRONTAB_NOTHING
 *	0 0 31 2 * old.sh                   CRONTAB_DISABLED: the date never occurs
 */
enum crontab_kind { CRONTAB_NOTHING, CRONTAB_VARIABLE, CRONTAB_JOB, CRONTAB_DISABLED, CRONTAB_WRONG };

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
	int system;    /* a column with users stands before the commands */
	uint64_t seed; /* for random ranges such as 10~20 */
	char when[CRONTAB_WHEN_MAX + 1];
	struct problem problem;
};

/* Reads the next line and returns 1, or 0 at the end. The line is valid until the next call. */
int crontab_next(struct crontab *tab, struct crontab_line *ret_line);
/* Returns 1 if the line is neither empty, a comment nor a variable. */
int crontab_is_job(const char *text);
/* Adds a text and its NUL to an FNV-1a hash. The names of imported schedules depend on it, so it must not change. */
#define CRONTAB_HASH_START UINT64_C(0xcbf29ce484222325)
uint64_t crontab_hash(uint64_t hash, const char *text);

#endif
