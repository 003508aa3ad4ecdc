/* SPDX-License-Identifier: MIT */
#ifndef DTSS_LOCATE_H
#define DTSS_LOCATE_H

#include "dtss/cli.h"

struct located {
	char path[PATH_LEN_MAX + 16];
	int is_own; /* it is the store of dtss up */
};

/*
 * Finds the file of the store that other commands would use. If create is set, a missing state directory is created.
 * Returns 0, or -1 after printing an error.
 */
int locate_store(const struct cli *cli, int create, struct located *ret);

#endif
