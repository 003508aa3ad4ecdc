/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_EVENTS_CELL_PAGE_H
#define DTSSD_EVENTS_CELL_PAGE_H

#include "dtssd/events/filter.h"
#include "dtssd/http/server.h"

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
/* Replies with the events of all cells after query->after, with the numbers of merged.h. */
void cell_page_numbered(struct exchange *x, const struct event_query *query);
/* Gives numbers to the new events of all reachable cells. Then it calls then(), unless it has replied with an error. */
void cell_page_survey(struct exchange *x, void (*then)(struct exchange *x));

#endif
