/* SPDX-License-Identifier: MIT */
#ifndef AGENT_FILES_KEPT_H
#define AGENT_FILES_KEPT_H

#include <stdint.h>
#include "common/limits.h"

/*
 * The undeclared files that stay on the worker. Their directory leaves the agent's own, which is emptied at each start:
 *
 *	WORK/agent-NAME/FENCE ──► WORK/kept/task-ID-attempt-N-TIME
 *
 * A child process then removes the files that have a copy in the file storage, and the directories that are too old or exceed
 * the size limit. All state is on disk, so agents can share a work directory.
 */
#define KEPT_PATH_CAP (PATH_LEN_MAX + 128)

/* Call it once. work_dir must stay valid. If bytes_max is 0, the limit is half of the space that the kept files could use. */
void kept_init(const char *work_dir, uint64_t bytes_max);
/* Moves the attempt's directory, and logs the new path or the error. Returns 0 and that path, or a positive errno. */
int kept_add(const char *dir, uint64_t task, uint32_t attempt, char ret_path[KEPT_PATH_CAP]);
/* Starts a cleanup if one is due and none is running. The caller reaps the process. */
void kept_step(uint64_t now_ns);

#endif
