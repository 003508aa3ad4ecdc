/* SPDX-License-Identifier: MIT */
#ifndef DTSS_JOBS_H
#define DTSS_JOBS_H

#include "dtss/base/cli.h"

/* Tasks that a file brings, in JSON or as lines for a shell. Each is known to be right before the first is submitted. */
struct jobs {
	json_t *tasks;     /* the array, if lines is NULL */
	struct job *lines; /* NULL: the tasks are one array, which is accepted or rejected as a whole */
	size_t count;
	json_t *options;       /* for --lines: the other members of each task; borrowed */
	const struct cli *cli; /* has --strict, --allow and --shared for tasks in JSON; borrowed */
	const char *key;       /* borrowed */
};

/* What --file or --lines names; to be freed. 0, or -1: told. */
int jobs_text(const struct cli *cli, char **ret_text, size_t *ret_len);
/* Finds and validates the tasks. The text is modified and must outlive jobs. Returns 0, or -1 after printing an error. */
int jobs_read(struct cli *cli, struct jobs *jobs, char *text, size_t len);
/* Returns a new reference to task i, or NULL if memory runs out. */
json_t *jobs_task(const struct jobs *jobs, size_t i);
/* Returns the line on which task i begins. Not for an array. */
size_t jobs_line(const struct jobs *jobs, size_t i);
/* 0, or why the scheduler would refuse it. */
int jobs_check(const json_t *task, struct problem *p);
/* Each that has no key gets this one with its number behind it: so what was submitted before is not submitted again. */
int jobs_give_keys(struct jobs *jobs, const char *key);
void jobs_fini(struct jobs *jobs);

#endif
