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
/* Returns 1 if keep, run_age_ms or run_count_max is set. */
int retention_is_configured(const struct settings *s);
/* Returns 1 for a scheduler that a client has started, and that therefore does not know the rules of the store's owner. */
int retention_is_automatic(const struct settings *s);
/*
 * Without the setting keep, the default applies only to a store that is known not to be marked to keep everything. An automatic
 * scheduler also keeps everything in a store whose owner has configured retention.
 */
void retention_apply(struct dtss_node *node, const struct settings *s, enum keeper_mark mark);
/* Logs that an automatic scheduler applies no retention, if the mark has that effect. */
void retention_log_automatic(const struct settings *s, enum keeper_mark mark);

#endif
