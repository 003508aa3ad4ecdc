/* SPDX-License-Identifier: MIT */
#ifndef AGENT_CONTAINER_REGISTRY_AUTH_H
#define AGENT_CONTAINER_REGISTRY_AUTH_H

#include <dtss.h>
#include "common/limits.h"
#include "dtss-agent/exec/tool.h"

#define AUTH_PATH_CAP (DTSS_IMAGE_LEN_MAX + sizeof "/library//")

/*
 * Finds the credentials for an image's registry as the docker command does. The sources are in $DOCKER_CONFIG/config.json
 * or ~/.docker/config.json, and the first that applies is used: credHelpers, credsStore, auths.
 */
enum registry_auth_state { REGISTRY_AUTH_BUSY, REGISTRY_AUTH_DONE, REGISTRY_AUTH_FAILED };

struct registry_auth {
	enum registry_auth_state state;
	char server[DTSS_IMAGE_LEN_MAX + 1]; /* the name under which docker login stores the registry */
	char path[AUTH_PATH_CAP];            /* of the image in the registry */
	char *header;                        /* when done: the X-Registry-Auth line; NULL: there are no credentials */
	char error[PROBLEM_SENTENCE_MAX];    /* when failed; it never contains credentials */
	int timed_out;                       /* when failed: the helper did not finish in time */
	char helper[96];                     /* the name of the credential helper */
	struct tool tool;
};

/* Reads the configuration, and starts a credential helper if there is one. It does not wait for the helper. */
void registry_auth_begin(struct registry_auth *auth, const char *image, uint64_t helper_timeout_ms);
/* Call this every TOOL_POLL_MS while the state is REGISTRY_AUTH_BUSY. */
void registry_auth_step(struct registry_auth *auth);
/* Stops the helper and erases the credentials. It may be called more than once. */
void registry_auth_fini(struct registry_auth *auth);

#endif
