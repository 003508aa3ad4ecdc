/* SPDX-License-Identifier: MIT */
#include "dtssd/events/pages.h"

#include <stdlib.h>
#include <string.h>
#include "common/limits.h"
#include "dtssd/events/line.h"

#define ITEM_STRINGS 7

static void item_strings(struct page_item *item, const char **ret[ITEM_STRINGS])
{
	const char **all[ITEM_STRINGS] = { &item->actor,      &item->info.name,     &item->info.queue,
					   &item->info.group, &item->info.schedule, &item->info.owner,
					   &item->info.worker };

	memcpy(ret, all, sizeof all);
}

static struct page_item item_of(struct dtss_node *node, const struct dtss_answer *answer, size_t i)
{
	const char *actor = answer->u.events.actors[i];

	return (struct page_item){ .event = answer->u.events.events[i],
				   .info = *dtss_node_answer_event(node, i),
				   .actor = actor ? actor : "" };
}

static struct page *page_new(struct dtss_node *node, const struct dtss_answer *answer)
{
	const size_t count = answer->u.events.count;
	size_t size = sizeof(struct page) + count * sizeof(struct page_item);
	const char **strings[ITEM_STRINGS];
	struct page *page;
	char *at;

	for (size_t i = 0; i < count; i++) {
		struct page_item item = item_of(node, answer, i);

		item_strings(&item, strings);
		for (size_t s = 0; s < ITEM_STRINGS; s++)
			size += **strings[s] ? strlen(*strings[s]) + 1 : 0;
	}
	page = malloc(size);
	if (!page)
		return NULL;
	*page = (struct page){ .size = size, .count = count };
	at = (char *)(page->items + count);
	for (size_t i = 0; i < count; i++) {
		page->items[i] = item_of(node, answer, i);
		item_strings(&page->items[i], strings);
		for (size_t s = 0; s < ITEM_STRINGS; s++) {
			const char *original = *strings[s];

			*strings[s] = original[0] ? at : "";
			if (original[0])
				at = stpcpy(at, original) + 1;
		}
	}
	return page;
}

int pages_add(struct page **pages, struct dtss_node *node, const struct dtss_answer *answer)
{
	struct page *page = page_new(node, answer);
	size_t bytes = 0, count = 0;

	if (!page)
		return -1;
	page->next = *pages;
	for (*pages = page; *pages && bytes < STREAM_CACHE_BYTES && count < STREAM_CACHE_PAGES;
	     pages = &(*pages)->next) {
		bytes += (*pages)->size + (*pages)->text.cap;
		count++;
	}
	pages_free(pages);
	return 0;
}

struct page *pages_find(struct page **pages, uint64_t seq, size_t *ret_index)
{
	for (struct page **link = pages, *page; (page = *link); link = &page->next) {
		if (seq < page->items[0].event.seq || seq - page->items[0].event.seq >= page->count)
			continue;
		*link = page->next;
		page->next = *pages;
		*pages = page;
		*ret_index = seq - page->items[0].event.seq;
		return page;
	}
	return NULL;
}

void pages_free(struct page **pages)
{
	while (*pages) {
		struct page *page = *pages;

		*pages = page->next;
		text_fini(&page->text);
		free(page);
	}
}

int page_write(struct page *page, struct page_item *item, const struct event_id *history, struct text *out)
{
	const int is_new = item->len == 0;

	if (is_new) {
		item->at = page->text.len;
		event_id_write(&page->text, history, item->event.seq);
		text_add(&page->text, "data: ", strlen("data: "));
		event_line(&page->text, &item->event, item->actor, &item->info);
		text_add(&page->text, "\n", 1);
		item->len = page->text.len - item->at;
	}
	if (page->text.failed)
		text_string(out, NULL); /* Makes out fail too, so that its stream ends without a gap. */
	else
		text_add(out, page->text.bytes + item->at, item->len);
	return is_new;
}
