/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_STORE_SETUP_H
#define DTSSD_STORE_SETUP_H

#include <stddef.h>
#include "common/problem.h"

/* Decides whether a missing store is a new one or a lost one, and implements --create-store and --check. */

struct settings;

/*
 * Call before the SQLite store at path is opened. Returns 0 if it exists or may be created, and logs the latter.
 * Otherwise it returns DTSS_E_NOT_FOUND and a message.
 */
int setup_admit_file(const struct settings *settings, const char *path, char *message, size_t message_cap);
/* Call before a Raft store is opened. Returns 0, or the problem if opening it would found a cluster. */
int setup_admit_raft(const struct settings *settings, struct problem *p);

/* Creates a missing SQLite file, or founds a Raft cluster unless the member joins one. Returns the exit status. */
int setup_create(const struct settings *settings);
/* Finds out whether the store's Redis server would be refused. Another scheduler may be running. Returns the exit status. */
int setup_check(const struct settings *settings);

#endif
