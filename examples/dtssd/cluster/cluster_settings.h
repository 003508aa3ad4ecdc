/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_CLUSTER_SETTINGS_H
#define DTSSD_CLUSTER_SETTINGS_H

#include "dtssd/config/settings.h"

/*
 * The settings that all members of a cluster have in common. A member writes those of its own file to the store, at start and on
 * SIGHUP, and applies whatever the store holds.
 */
struct cluster_settings {
	struct settings current; /* only the cluster-wide keys are set */
	int loaded;              /* current is valid */
	int publish;             /* the member's own settings are yet to be written */
	uint64_t checksum;       /* of the store's settings when they were last read */
	uint64_t recheck_ns;     /* when to read them even if the checksum is equal; 0: never */
};

/* Returns 1 if current has been replaced, or 0. A negative result means that the member cannot start, which has been logged. */
int cluster_settings_update(struct cluster_settings *c, struct dtss_node *node, const struct settings *own,
			    struct dtss_time now);

#endif
