/* SPDX-License-Identifier: MIT */
#ifndef AGENT_DENIED_H
#define AGENT_DENIED_H

#include "dtss-agent/net/post.h"

/* Returns 1 if the agent's token does not permit this request. A proxy's HTTP 403 may be temporary, and does not count. */
int post_denied(const struct post *post);

#endif
