/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_RETENTION_H
#define DTSSD_RETENTION_H

#include <dtss.h>
#include "common/problem.h"
#include "dtssd/config/settings.h"
#include "dtssd/store/keeper.h"

/*
 * How long finished tasks are kept, as dtssd.conf(5) describes it: rules with commas between them.
 *
 *      30d, succeeded 7d 10000000, queue=night failed 90d 2G, queue=audit forever
 */
#define RETENTION_DEFAULT "30d, succeeded 7d"

/* 0, or a problem whose sentence says which word is wrong. */
int retention_check(const char *text, struct problem *p);
/* Returns 1 if the configuration file sets keep, run_age_ms or run_count_max. */
int retention_is_given(const struct settings *s);
/* Returns 1 if these three settings keep more than the default, or if memory has run out. */
int retention_exceeds_default(const struct settings *s);
/* Without the setting keep, the default applies only to a store that is known not to be marked to keep everything. */
void retention_apply(struct dtss_node *node, const struct settings *s, enum keeper_mark mark);

#endif
