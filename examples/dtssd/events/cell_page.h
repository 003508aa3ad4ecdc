/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_EVENTS_CELL_PAGE_H
#define DTSSD_EVENTS_CELL_PAGE_H

#include "dtssd/events/filter.h"
#include "dtssd/server.h"

struct event_query {
	uint64_t after;
	const char *cursor;
	uint32_t limit;
	uint32_t names;
	uint32_t coalesce;
	struct event_filter filter;
};

/* Replies with the events of all cells after query->cursor, merged by time. */
void cell_page_open(struct exchange *x, const struct event_query *query);

#endif
