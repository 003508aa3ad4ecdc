/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_POSTGRES_H
#define DTSSD_POSTGRES_H

#include <dtss.h>

/* Returns the libpq connection string in a value of --store, or NULL if the value names another kind of store or is NULL. */
const char *postgres_conninfo(const char *store);
/* Returns 0, or an error that has been logged. schema may be NULL. */
int postgres_open(struct dtss_store **ret_store, const char *store, const char *schema);
/* Overwrites connection strings that may hold a password, so that ps(1) does not show them. Returns a copy of the original
 * arguments, to be freed with free(), or NULL if memory is short. */
char **postgres_hide_arguments(int argc, char **argv);

#endif
