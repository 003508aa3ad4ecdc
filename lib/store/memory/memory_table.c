/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "base/check.h"
#include "base/hash.h"
#include "store/memory/memory.h"

/*
 * Tasks by their ids. Neighbours come, change and go together, so they share a page: a map with an entry for each task of the
 * history would not stay in the processor's cache.
 */
#define TABLE_PAGE_IDS 32

struct table_page {
	uint64_t number;
	size_t count; /* never 0: then the page goes */
	struct memory_task *tasks[TABLE_PAGE_IDS];
};

static int table_page_is(const void *page, const void *number)
{
	return ((const struct table_page *)page)->number == *(const uint64_t *)number;
}

static struct table_page *table_page_of(const struct map *table, uint64_t id)
{
	uint64_t number = id / TABLE_PAGE_IDS;

	return map_find(table, hash_word(number), table_page_is, &number);
}

struct memory_task *memory_table_find(const struct map *table, uint64_t id)
{
	const struct table_page *page = table_page_of(table, id);

	return page != NULL ? page->tasks[id % TABLE_PAGE_IDS] : NULL;
}

int memory_table_add(struct map *table, const struct dtss_mem *mem, struct memory_task *t)
{
	struct table_page *page = table_page_of(table, t->id);

	if (page == NULL) {
		if (map_reserve(table, mem, 1) < 0 || (page = mem->alloc(mem->ctx, sizeof *page)) == NULL)
			return DTSS_E_NOMEM;
		memset(page, 0, sizeof *page);
		page->number = t->id / TABLE_PAGE_IDS;
		map_insert(table, hash_word(page->number), page);
	}
	DTSS_ASSERT(page->tasks[t->id % TABLE_PAGE_IDS] == NULL);
	page->tasks[t->id % TABLE_PAGE_IDS] = t;
	page->count++;
	return DTSS_OK;
}

void memory_table_remove(struct map *table, const struct dtss_mem *mem, const struct memory_task *t)
{
	struct table_page *page = table_page_of(table, t->id);

	DTSS_ASSERT(page != NULL && page->tasks[t->id % TABLE_PAGE_IDS] == t);
	page->tasks[t->id % TABLE_PAGE_IDS] = NULL;
	if (--page->count > 0)
		return;
	map_remove(table, hash_word(page->number), page);
	mem->release(mem->ctx, page, sizeof *page);
}

struct memory_task *memory_table_next(const struct map *table, size_t *cursor)
{
	size_t slot = *cursor / TABLE_PAGE_IDS, i = *cursor % TABLE_PAGE_IDS;
	void *item;

	for (; map_next(table, &slot, &item); i = 0) {
		const struct table_page *page = item;

		while (i < TABLE_PAGE_IDS && page->tasks[i] == NULL)
			i++;
		if (i < TABLE_PAGE_IDS) {
			*cursor = (slot - 1) * TABLE_PAGE_IDS + i + 1;
			return page->tasks[i];
		}
	}
	return NULL;
}

void memory_table_fini(struct map *table, const struct dtss_mem *mem)
{
	struct memory_task *t;
	size_t cursor = 0;
	void *page;

	while ((t = memory_table_next(table, &cursor)) != NULL)
		memory_task_free(mem, t);
	for (cursor = 0; map_next(table, &cursor, &page);)
		mem->release(mem->ctx, page, sizeof(struct table_page));
	map_fini(table, mem);
}
