/* SPDX-License-Identifier: MIT */
#ifndef AGENT_CONTAINER_VOLUME_H
#define AGENT_CONTAINER_VOLUME_H

#include <sys/types.h>
#include <dtss.h>
#include "dtss-agent/base/limits.h"
#include "dtss-agent/exec/account.h"

/* The host paths of --allow-volume, with their symbolic links resolved. */
struct volume_roots {
	char *paths[VOLUME_ROOTS_MAX];
	size_t count;
};

/* Returns NULL, or an error message. */
const char *volume_roots_add(struct volume_roots *roots, const char *path);
void volume_roots_fini(struct volume_roots *roots);

/* A volume that the agent has approved. */
struct volume {
	char *source; /* without symbolic links */
	char *target;
	int read_only;
	dev_t device; /* The source can be replaced before the engine mounts it, so dtss-init compares these two. */
	ino_t inode;
};

struct volumes {
	struct volume all[DTSS_VOLUMES_MAX];
	size_t count;
};

/*
 * Replaces the list with the task's volumes. The engine mounts them as root, so they are resolved with the account's rights.
 * Returns 0, or a positive errno with an error message in detail.
 */
int volumes_resolve(struct volumes *volumes, const struct dtss_task_spec *spec, const struct volume_roots *roots,
		    const struct account *account, char detail[DTSS_DETAIL_LEN_MAX + 1]);
void volumes_fini(struct volumes *volumes);
/* Returns 1 if a bind mount can name this path. The engines take "SOURCE:TARGET" in a JSON string. */
int volume_path_is_plain(const char *path);

#endif
