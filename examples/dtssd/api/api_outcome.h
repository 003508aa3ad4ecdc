/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_API_OUTCOME_H
#define DTSSD_API_OUTCOME_H

#include "dtssd/http/server.h"

/* Replies with one line of JSON: the environment variables that describe the group's outcome. */
void api_outcome_reply(struct exchange *x, const char *group);

#endif
