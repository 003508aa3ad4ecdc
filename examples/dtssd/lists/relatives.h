/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_RELATIVES_H
#define DTSSD_RELATIVES_H

#include "dtssd/http/server.h"

/*
 * Searches in the tree of attached jobs; see dtss_durable(7). They see the tasks that the caller may read, in all cells. Each
 * function calls done, now or later, with x->state as it was, unless it has replied with an error.
 */

typedef void relatives_counted(struct exchange *x, struct json_descendants descendants);

/* Replaces the parent and the ancestor of a query with the first tries of those jobs. The query must live as long as x. */
void relatives_resolve(struct exchange *x, struct dtss_task_query *query, void (*done)(struct exchange *x));
/* Counts the unfinished descendants of a task, which is borrowed. */
void relatives_count_below_task(struct exchange *x, const struct dtss_task_view *task, relatives_counted *done);
/*
 * Counts the unfinished descendants of all unfinished tasks that match a query, except those that match it themselves. The query's
 * position is ignored, and the query must live as long as x.
 */
void relatives_count_below_matches(struct exchange *x, const struct dtss_task_query *query, relatives_counted *done);

#endif
