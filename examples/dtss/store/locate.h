/* SPDX-License-Identifier: MIT */
#ifndef DTSS_LOCATE_H
#define DTSS_LOCATE_H

#include "dtss/base/cli.h"

struct located {
	char path[PATH_LEN_MAX + 16];
	int is_own; /* it is the store of dtss up */
};

/*
 * Finds the file of the store that other commands would use. If create is set, a missing state directory is created.
 * Returns 0, or -1 after printing an error.
 */
int locate_store(const struct cli *cli, int create, struct located *ret);

/* Returns 1 for postgres:CONNINFO and for PostgreSQL URLs. */
int store_is_postgres(const char *address);
/* Explains that a PostgreSQL store has no file, without printing its address. Returns -1. */
int refuse_postgres(const char *source);
int refuse_replicated(const char *source); /* likewise for Redis and Raft */

#endif
