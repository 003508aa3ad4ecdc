/* SPDX-License-Identifier: MIT */
#ifndef AGENT_DENIED_H
#define AGENT_DENIED_H

#include "dtss-agent/net/post.h"

/* Returns 1 if the agent's token does not permit this request. A proxy's HTTP 403 may be temporary, and does not count. */
int post_denied(const struct post *post);
/* Returns 1 if repeating the failed request is useless. Errors of a proxy or of the agent's token may pass, and do not count. */
int post_rejected(const struct post *post);
/* Describes why the request has failed, if possible with the scheduler's error message. */
void post_explain(const struct post *post, char *text, size_t cap);

#endif
