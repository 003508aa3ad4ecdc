/* SPDX-License-Identifier: MIT */
#ifndef AGENT_REEXEC_TRANSFER_H
#define AGENT_REEXEC_TRANSFER_H

#include "dtss-agent/attempt/attempt.h"
#include "dtss-agent/base/state.h"

/* Returns the number of attempts that cannot be saved yet, such as those that are still starting. */
size_t attempts_unsettled(const struct attempts *all);
/* Saves or restores all attempts. HTTP requests in flight are not saved; their owners repeat them, as after a failure. */
void attempts_transfer(struct attempts *all, struct state s);

#endif
