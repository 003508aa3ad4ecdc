/* SPDX-License-Identifier: MIT */
#ifndef DTSS_JOBS_H
#define DTSS_JOBS_H

#include "dtss/cli.h"

/* Tasks that a file brings, in JSON or as lines for a shell. Each is known to be right before the first is submitted. */
struct jobs {
	json_t *tasks; /* an array of objects */
	json_t *lines; /* where each begins; NULL: they are one array, which is taken whole or not at all */
};

/* What --file or --lines names; to be freed. 0, or -1: told. */
int jobs_text(const struct cli *cli, char **ret_text, size_t *ret_len);
/* From that text, which is changed. 0, or -1: told, and there is none. */
int jobs_read(struct cli *cli, struct jobs *jobs, char *text, size_t len);
/* 0, or why the scheduler would refuse it. */
int jobs_check(const json_t *task, struct problem *p);
/* Each that has no key gets this one with its number behind it: so what was submitted before is not submitted again. */
int jobs_give_keys(struct jobs *jobs, const char *key);
void jobs_fini(struct jobs *jobs);

#endif
