/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_SCHEDULE_PREVIEW_H
#define DTSS_NODE_SCHEDULE_PREVIEW_H

#include "node/ops/ops.h"

static inline int schedule_verb_defines(uint32_t what)
{
	return what == DTSS_SCHEDULE_PUT || what == DTSS_SCHEDULE_ADD || what == DTSS_SCHEDULE_CHECK;
}

/* Responds with the view of a schedule that is not stored, and frees that schedule. */
void schedule_preview(struct dtss_node *n, struct dtss_time now, struct node_request *r, struct node_schedule *made);

#endif
