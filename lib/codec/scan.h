/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CODEC_SCAN_H
#define DTSS_CODEC_SCAN_H

#include "codec/query.h"

/* The argument of DTSS_STORE_SCAN. These functions are inline because most stores are libraries of their own. */

static inline int scan_is_valid(const struct dtss_scan *scan)
{
	return scan->from != NULL && scan->to != NULL && scan->limit >= 1 && scan->limit <= DTSS_LIST_MAX &&
	       scan->order <= DTSS_ORDER_NEWEST;
}

/* Returns the room that scan_copy() needs, or 0 if the operation is not a SCAN. */
static inline size_t scan_size(const struct dtss_store_op *op)
{
	return op->type == DTSS_STORE_SCAN ? query_text_size(op->u.scan.from) + query_text_size(op->u.scan.to) : 0;
}

static inline struct dtss_scan scan_copy(void *room, struct dtss_scan scan)
{
	char *texts = room;

	scan.from = query_text(&texts, scan.from);
	scan.to = query_text(&texts, scan.to);
	return scan;
}

#endif
