/* SPDX-License-Identifier: MIT */
#ifndef DTSS_INDICES_H
#define DTSS_INDICES_H

#include "dtss/base/cli.h"
#include "dtss/base/task_set.h"

/* Returns the newest try of the index that "42[7]" names, or with prefers_success the newest successful one if there is one.
 * Returns 0 after printing an error, and -1 if text is no such name. */
json_int_t indices_id(struct cli *cli, const char *text, int prefers_success);
/* What the task waits for has such names from the command line: makes ids of them. -1: told. */
int indices_after(struct cli *cli);
/* That name of a task, or its id. */
void indices_name(const json_t *task, char *buf, size_t cap);
/* "370 of 1000 ended, 1 failed"; empty: it is no array. */
void indices_far(const json_t *task, char *buf, size_t cap);
/* Its indices, as if each had been seen. 0: it is no array. */
int indices_seen(const json_t *task, struct task_set *ret_counts);
/* Makes a filter --array that names a continuation name the array that made the indices. 0, or -1: told. */
int indices_filter(struct cli *cli);
/* Returns 0 if the filter --array names an array, or -1: told. */
int indices_check(const struct cli *cli);
/* Prints a warning if the array, or an index task that it has created, no longer exists. Returns 1 if it has. */
int indices_warn_removed(const struct cli *cli, json_int_t array);
/* Prints the item and the outcome of an index that did not succeed. */
void indices_report(const json_t *task);
/* Does that for the first JOBS_TOLD_MAX failed indices, if the task is an array from --each. */
void indices_report_failed(const struct cli *cli, const json_t *task);

#endif
