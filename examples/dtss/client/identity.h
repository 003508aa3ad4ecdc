/* SPDX-License-Identifier: MIT */
#ifndef DTSS_IDENTITY_H
#define DTSS_IDENTITY_H

#include "dtss/base/cli.h"

/*
 * Task IDs have a meaning only within one store. A command therefore stays with the store that responds first: every later
 * request names that store, and the scheduler of another one refuses it, unless both are cells of one deployment.
 */

/* Begins anew, for a scheduler that has not responded yet. */
void identity_forget(const struct cli *cli);
/* Returns 1 if no response has arrived yet. */
int identity_is_pending(void);
/* Returns 1 if a response has named the store. That of a standby does not. */
int identity_is_known(void);
/* The request headers cli->headers[type], preceded by the one that names the store. */
struct curl_slist *identity_headers(const struct cli *cli, int type);
/* Takes a response header. If it names another store, this reports the error and exits: no command can continue. */
void identity_check(const char *line, size_t len);

#endif
