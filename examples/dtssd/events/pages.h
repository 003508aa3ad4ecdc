/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_EVENTS_PAGES_H
#define DTSSD_EVENTS_PAGES_H

#include "dtssd/events/id.h"

/* A cache of consecutive events that all streams share, so that an event is read and encoded once. */
struct page_item {
	struct dtss_event event;
	struct dtss_event_info info;
	const char *actor;
	size_t at, len; /* of its message in the page's text; len 0: not encoded yet */
};

struct page {
	struct page *next; /* The most recently used page comes first. */
	struct text text;
	size_t size;
	size_t count;
	struct page_item items[]; /* followed by their strings */
};

/* Adds the node's last response, which has at least one event and their names. Returns 0, or -1 without memory. */
int pages_add(struct page **pages, struct dtss_node *node, const struct dtss_answer *answer);
/* Returns the page that has the event, and its index there; or NULL. */
struct page *pages_find(struct page **pages, uint64_t seq, size_t *ret_index);
void pages_free(struct page **pages);
/* Appends the item's message to out. Returns 1 if it had to be encoded first. */
int page_write(struct page *page, struct page_item *item, const struct event_id *history, struct text *out);

#endif
