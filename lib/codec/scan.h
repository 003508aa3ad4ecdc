/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CODEC_SCAN_H
#define DTSS_CODEC_SCAN_H

#include "codec/query.h"

/* The argument of DTSS_STORE_SCAN. These functions are inline because most stores are libraries of their own. */

static inline int scan_check(const struct dtss_scan *scan)
{
	if (scan->from == NULL || scan->to == NULL || scan->limit == 0 || scan->order > DTSS_ORDER_NEWEST)
		return DTSS_E_INVALID;
	return scan->limit > DTSS_LIST_MAX ? DTSS_E_TOO_BIG : DTSS_OK;
}

/*
 * A wrapper that does not know SCAN passes on the features of the store inside it, but it may reject a SCAN, or queue one
 * without its strings. This operation fails with DTSS_E_TOO_BIG only if submit reaches a store that knows SCAN.
 */
static inline struct dtss_store_op scan_probe(void)
{
	return (struct dtss_store_op){ .size = sizeof(struct dtss_store_op),
				       .type = DTSS_STORE_SCAN,
				       .u.scan = { "", "", DTSS_LIST_MAX + 1, 0 } };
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
