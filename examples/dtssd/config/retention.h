/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_RETENTION_H
#define DTSSD_RETENTION_H

#include <dtss.h>
#include "common/problem.h"

/*
 * How long finished tasks are kept, as dtssd.conf(5) says it: rules with commas between them, the last that fits decides.
 *
 *      30d, succeeded 7d 10000000, queue=night failed 90d 2G, queue=audit forever
 */
#define RETENTION_DEFAULT "30d, succeeded 7d"

/* 0, or a problem whose sentence says which word is wrong. */
int retention_check(const char *text, struct problem *p);
/* 1: the store was made by a release that kept everything. Before the node has it. */
int retention_promised(struct dtss_store *store);
/* text NULL: the default; but nothing is removed of what was promised to stay, and that is said. */
void retention_apply(struct dtss_node *node, const char *text, int promised);

#endif
