/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_RETENTION_H
#define DTSSD_RETENTION_H

#include <dtss.h>
#include "common/problem.h"
#include "dtssd/config/settings.h"
#include "dtssd/store/keeper.h"

/*
 * How long finished tasks are kept, as dtssd.conf(5) says it: rules with commas between them, the last that fits decides.
 *
 *      30d, succeeded 7d 10000000, queue=night failed 90d 2G, queue=audit forever
 */
#define RETENTION_DEFAULT "30d, succeeded 7d"

/* 0, or a problem whose sentence says which word is wrong. */
int retention_check(const char *text, struct problem *p);
/* Without the setting keep, the default applies only to a store that is known not to be marked to keep everything. */
void retention_apply(struct dtss_node *node, const struct settings *s, enum keeper_mark mark);

#endif
