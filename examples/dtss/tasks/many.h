/* SPDX-License-Identifier: MIT */
#ifndef DTSS_MANY_H
#define DTSS_MANY_H

#include "dtss/cli.h"

/* The verb of the command on all tasks that its filters let through, or only how many those are. Gives the exit status. */
int many_run(struct cli *cli);

/* The same to all indices of an array, beside the ids that the command has. 0, or -1: told. */
int many_indices(struct cli *cli, json_int_t array);

#endif
