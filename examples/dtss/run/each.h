/* SPDX-License-Identifier: MIT */
#ifndef DTSS_RUN_EACH_H
#define DTSS_RUN_EACH_H

#include "dtss/base/cli.h"

/* The option --each, which makes cli->task an array with items. Functions that return -1 have printed an error. */

/* The option's setter, which takes the first item. */
const char *each_set(const struct option_arg *arg);
/* Takes words[1] as a further item and returns 1, if words[0] was an item too. */
int each_take(const struct cli *cli, char **words);
/* Returns the option that follows the latest item in words, if a glob may have produced it from a file name; or NULL. */
const char *each_misread_file(char **words, int count);
#define EACH_NOTHING 1 /* The list is empty and the user allows that, so the command has nothing to do. */
/* Call after parsing the command line. Reads and checks the items, if there are any. Returns 0, -1 or EACH_NOTHING. */
int each_read(struct cli *cli);
/* Call once the task has its command. Checks the placeholders, and adds one if necessary. Returns 0 or -1. */
int each_complete(json_t *task);

/* each_run.c: submits the array in body and prints the output of its indices. Returns the exit status of dtss run. */
int each_run(struct cli *cli, const char *body);

#endif
