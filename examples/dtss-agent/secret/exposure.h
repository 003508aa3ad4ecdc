/* SPDX-License-Identifier: MIT */
#ifndef AGENT_EXPOSURE_H
#define AGENT_EXPOSURE_H

#include "dtss-agent/exec/account.h"

/* Returns 1 if tasks of one of the accounts have the agent's own rights, and so can read its token. */
int exposure_of_token(const struct accounts *accounts);
/*
 * Checks that no task can take another queue's secrets from dir: the agent's own user may read those of one queue, and other users
 * none. Returns 0, or 2 after logging an error.
 */
int exposure_check_secrets(const struct accounts *accounts, const char *dir);

#endif
