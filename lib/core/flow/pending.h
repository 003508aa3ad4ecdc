/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CORE_PENDING_H
#define DTSS_CORE_PENDING_H

#include <dtss/sched.h>
#include "codec/record.h"

/*
 * The engine knows neither runs nor results. A task that needs one stays blocked after everything else has let it start, and is
 * then called pending. The driver looks the run or the items up, and puts its verdict as the value PENDING_KIND ID:
 *
 *      one byte of enum flow_verdict | for VERDICT_ITEMS, each item with its NUL
 */
#define PENDING_KIND "pending/"
#define PENDING_NAME_MAX 32

const char *pending_name(char name[PENDING_NAME_MAX], uint64_t id);
/* This number grows whenever a task may have become pending. */
uint64_t pending_changes(const struct dtss_sched *s);
/* Returns the next pending task, or 0. *at starts at 0. With includes_future, tasks that are not pending yet count too. */
dtss_task_id pending_next(const struct dtss_sched *s, int includes_future, uint64_t *at);

/* Returns 1 if a task has ended in a failure that is allowed. Its group counts it as succeeded. */
static inline int flow_is_allowed(uint32_t state, const struct record_links *links)
{
	return links->flow & FLOW_ALLOWED &&
	       (state == DTSS_TASK_FAILED || state == DTSS_TASK_EXPIRED || state == DTSS_TASK_QUARANTINED);
}

static inline int flow_is_left_out(uint32_t state, uint32_t cause)
{
	return state == DTSS_TASK_SKIPPED && cause == DTSS_CAUSE_LEFT_OUT;
}

/* Returns 1 if a dependency with this condition and outcome leaves its dependent out. */
int flow_leaves_out(uint32_t when, uint32_t outcome);

/* explain_flow.c: extends the description of a finished task. */
struct sentence;
void explain_flow(struct sentence *out, uint32_t state, uint32_t cause, const struct record_links *links);

#endif
