/* SPDX-License-Identifier: MIT */
#ifndef AGENT_CONTAINER_CONFIG_H
#define AGENT_CONTAINER_CONFIG_H

#include "dtss-agent/container/engine.h"
#include "dtss-agent/container/volume.h"
#include "dtss-agent/exec/account.h"

/* Everything that the engine learns about a task. The command, the environment and the secrets are not among it. */
struct container_config {
	struct engine_traits traits;
	const struct dtss_task_spec *spec;
	const char *image_id;
	const struct account *account;
	const struct volumes *volumes;
	const char *bin_dir; /* has dtss-init */
	const char *place;   /* has the attempt's results and sockets; NULL: none */
	const char *files;   /* has its uploads and artifacts; NULL: none */
	const char *gpu_ids; /* separated by commas; NULL: none */
	uint64_t grace_ms;
	/* labels */
	const char *store;
	const char *agent;
	const char *work_dir;
	uint64_t task;
	uint64_t fence;
};

/* Returns the body of POST /containers/create, or NULL if memory is short. */
json_t *container_config_json(const struct container_config *config);

#endif
