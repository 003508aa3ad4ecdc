/* SPDX-License-Identifier: MIT */
#ifndef AGENT_CONTAINER_PULL_H
#define AGENT_CONTAINER_PULL_H

#include <dtss.h>
#include "dtss-agent/container/client.h"

/* Makes the engine download one image, with the credentials from the agent's Docker configuration. No function blocks. */
struct pull;

enum pull_state {
	PULL_BUSY,
	PULL_DONE,
	PULL_FAILED,     /* The engine works, but has reported an error. */
	PULL_TIMED_OUT,  /* The engine works, but the registry or the credential helper was too slow. */
	PULL_ENGINE_LOST /* The engine has stopped or hangs, so the task is not at fault. */
};

/* The image must be a valid reference. log receives whole lines of progress. Returns NULL if memory is short. */
struct pull *pull_begin(struct engine_client *client, const char *image, uint64_t timeout_ms,
			void (*log)(void *ctx, const char *text, size_t len), void *ctx);
/* Call this after each engine_client_step(), and at *ret_again_ns, which it only lowers. A failure fills in detail. */
enum pull_state pull_step(struct pull *pull, uint64_t now_ns, uint64_t *ret_again_ns,
			  char detail[DTSS_DETAIL_LEN_MAX + 1]);
/* Cancels the pull if it is busy. pull may be NULL. */
void pull_free(struct pull *pull);

#endif
