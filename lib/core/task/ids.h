/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CORE_IDS_H
#define DTSS_CORE_IDS_H

#include <stddef.h>
#include <stdint.h>
#include <dtss/mem.h>
#include "codec/words.h"

/*
 * Task ids grow by one, so a table by id is an array of pages with a moving window: find is two loads, and walking is
 * in the order of ids.
 *
 *      first_page        +1        +2
 *      [ page ]        [ NULL ]  [ page ]         a page goes when its last id goes; the window follows
 *        512 ids                   512 ids
 *
 * Beside its items a page has what tells at a glance that there is nothing to be found in it: a mark of each, which is
 * state and cause (codec/query.h), and the words of all that ever were there.
 */
#define IDS_PAGE SPAN_IDS

struct ids_page {
	uint32_t used;
	uint32_t states; /* bit set of all that ever were here */
	uint8_t marks[IDS_PAGE];
	uint8_t words[WORDS_BYTES];
	void *at[IDS_PAGE];
};

struct ids {
	struct ids_page **pages;
	size_t page_cap;
	size_t page_count;
	uint64_t first_page; /* number of pages[0] */
};

void ids_init(struct ids *t);
void ids_fini(struct ids *t, const struct dtss_mem *mem);
/* Room for the ids from first to last, so that ids_set() cannot fail. DTSS_E_NOMEM. */
int ids_reserve(struct ids *t, const struct dtss_mem *mem, uint64_t first, uint64_t last);
void ids_set(struct ids *t, uint64_t id, void *item); /* in place of the one that was there, if any */
void ids_clear(struct ids *t, const struct dtss_mem *mem, uint64_t id);
void *ids_next(const struct ids *t, uint64_t after); /* the item with the smallest id above after, or NULL */
/* Returns the item with the lowest ID from low up to but excluding high, or NULL. */
void *ids_first_between(const struct ids *t, uint64_t low, uint64_t high);
/* The item with the smallest id from *at on, or NULL; *at is then behind it. To walk many: the next is found without
 * waiting for what is known only to the item. */
void *ids_walk(const struct ids *t, uint64_t *at);

/* What is looked for: one of these marks, in pages that have one of the states and all the words. */
struct ids_wanted {
	uint32_t states;    /* bit set */
	uint8_t marks[256]; /* 1 for each */
	size_t word_count;
	uint64_t words[WORDS_ASKED_MAX];
};

/* The item with the smallest id from *at on, or the one with the greatest below *at, that has such a mark; or NULL. *at is
 * then where the next search begins. */
void *ids_seek_up(const struct ids *t, const struct ids_wanted *wanted, uint64_t *at);
void *ids_seek_down(const struct ids *t, const struct ids_wanted *wanted, uint64_t *at);
/* Gives back reserved pages that nothing was put into. */
void ids_trim(struct ids *t, const struct dtss_mem *mem);

/* NULL: there is no room for that id yet. */
static inline struct ids_page *ids_page_find(const struct ids *t, uint64_t id)
{
	uint64_t page = id / IDS_PAGE;

	return page >= t->first_page && page - t->first_page < t->page_count ? t->pages[page - t->first_page] : NULL;
}

/* NULL: not there */
static inline void *ids_get(const struct ids *t, uint64_t id)
{
	const struct ids_page *page = ids_page_find(t, id);

	return page ? page->at[id % IDS_PAGE] : NULL;
}

/* Of an item that is there. */
static inline void ids_mark(struct ids *t, uint64_t id, uint8_t mark)
{
	struct ids_page *p = t->pages[id / IDS_PAGE - t->first_page];

	DTSS_ASSERT(p->used > 0);
	p->marks[id % IDS_PAGE] = mark;
	p->states |= UINT32_C(1) << (mark & 15);
}

/* Returns the filter of the page of an item that exists. */
static inline uint8_t *ids_words(struct ids *t, uint64_t id)
{
	struct ids_page *p = t->pages[id / IDS_PAGE - t->first_page];

	DTSS_ASSERT(p->used > 0);
	return p->words;
}

#endif
