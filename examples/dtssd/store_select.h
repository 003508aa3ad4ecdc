/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_STORE_SELECT_H
#define DTSSD_STORE_SELECT_H

#include <dtss.h>
#include "common/store_address.h"

struct server;
struct settings;

/* Opens the shared store that the settings name. Returns 0, or an error that has been logged. */
int select_shared_store(struct dtss_store **ret_store, const struct settings *settings, struct server *server);
/* Overwrites store addresses that may hold a password, so that ps(1) does not show them. Returns a copy of the original
 * arguments, to be freed with free(), or NULL if memory is short. */
char **select_hide_arguments(int argc, char **argv);

#endif
