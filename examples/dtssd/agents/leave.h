/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_LEAVE_H
#define DTSSD_LEAVE_H

#include "dtssd/http/server.h"

/* A scheduler that is away costs no running work: dtss_failure_model(7) has the rules. */

/* A number for this address on this machine: agents that are refused there know that nobody leads. */
uint64_t leave_door(const char *where);
unsigned long long leave_running(const struct server *s); /* tasks that workers have */
/* It goes in good order: agents that have work are told that they may keep it for so long. */
void leave_begin(struct server *s, uint64_t away_ms);
/* Returns 1 while there is still time, and some of them do not know yet or may announce a stop deadline. */
int leave_goes_on(const struct server *s);
/* Says what goes on though its scheduler was away. */
void leave_over(const struct server *s);

#endif
