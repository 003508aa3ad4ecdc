/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_TELL_H
#define DTSSD_TELL_H

#include "dtssd/http/server.h"

/* How things stood with the node when its log was told last. */
struct told {
	uint32_t state; /* enum dtss_node_state */
	int led;        /* it has been leading */
	int32_t trace_error;
	int starved; /* it was refused memory */
	uint64_t stood_ns;
	uint64_t cells_ns;              /* when to look at the other cells again */
	uint8_t missed[DTSS_CELLS_MAX]; /* at how many looks in a row each was unreachable, up to CELL_MISSES */
};

/* What has changed since, in the log. */
void tell_news(const struct server *s, struct told *told);

#endif
