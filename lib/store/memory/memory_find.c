/* SPDX-License-Identifier: MIT */
#include "codec/hints.h"
#include "codec/record.h"
#include "codec/words.h"
#include "store/contract.h"
#include "store/memory/memory.h"

/*
 * Lists of finished tasks. Eviction limits their number, so no index is kept for them: by id they are looked at
 * in slices; by when they finished, the first of all are chosen at once from what their TASK records say.
 */
struct memory_page {
	const struct dtss_task_query *query;
	size_t used; /* of the store's records */
	size_t bytes;
	uint32_t found;
	int brief; /* ENDED */
	int more;
	struct spot last; /* what was looked at */
};

/* What is told without decoding anything: 1 when it may pass. */
static int memory_may_pass(const struct dtss_task_query *q, const struct memory_task *t, struct spot *ret_spot)
{
	struct record_end end;

	if (t == NULL || t->task == NULL || !record_end(t->task->data, t->task->len, &end))
		return 0;
	*ret_spot = query_spot(q, t->id, end.finished_ns);
	return query_in_sets(q, end.state, end.cause) && query_in_time(q, end.finished_ns) &&
	       (t->spec == NULL ||
		words_match(q, (const char *)t->spec->data + RECORD_SPEC_AT, t->spec->len - RECORD_SPEC_AT));
}

/* 1 when it passes, 0, or an error. */
static int memory_match(const struct memory_store *m, const struct memory_page *page, size_t count)
{
	if (!hints_records_pass(page->query, m->records + page->used, count))
		return 0;
	if (!query_needs_records(page->query))
		return 1;
	return contract_records_match(page->query, m->records + page->used, count, m->mem);
}

static int memory_page_full(const struct memory_page *page)
{
	return page->found == page->query->limit || page->bytes >= DTSS_LIST_BYTES_MAX;
}

static int memory_page_brief(struct memory_store *m, struct memory_page *page, const struct memory_task *t)
{
	size_t count = page->found;

	if (memory_room(m->mem, (void **)&m->ended, &m->ended_cap, count, count + 1, sizeof *m->ended) < 0)
		return DTSS_E_NOMEM;
	m->ended[page->found++] = memory_ended(t);
	return DTSS_OK;
}

/* Adds it if it passes. DTSS_E_NOMEM. */
static int memory_page_add(struct memory_store *m, struct memory_page *page, const struct memory_task *t)
{
	size_t count, i;
	int match = memory_collect(m, t, page->used, &count);

	if (match == DTSS_OK)
		match = memory_match(m, page, count);
	if (match <= 0)
		return match;
	if (page->brief)
		return memory_page_brief(m, page, t);
	for (i = 0; i < count; i++)
		page->bytes += m->records[page->used + i].len;
	page->used += count;
	page->found++;
	return DTSS_OK;
}

/* ---- by id ---- */

static int memory_find_by_id(struct memory_store *m, struct memory_page *page)
{
	const struct memory_history *h = &m->rows.history;
	int newest = page->query->order == DTSS_ORDER_NEWEST, error = DTSS_OK;
	size_t i, left, scanned;
	struct spot spot;

	i = memory_history_after(h, page->last.id);
	if (newest && i > 0 && h->slots[i - 1].id == page->last.id)
		i--;
	left = newest ? i : h->slot_count - i;
	for (scanned = 0; left > 0 && error == DTSS_OK; left--, scanned++) {
		const struct memory_slot *slot = &h->slots[newest ? left - 1 : h->slot_count - left];

		if (memory_page_full(page) || scanned == DTSS_SCAN_MAX) {
			page->more = 1;
			break;
		}
		page->last.id = slot->id;
		if (memory_may_pass(page->query, slot->task, &spot))
			error = memory_page_add(m, page, slot->task);
	}
	return error;
}

/* ---- by when they finished ---- */

/* The first of all behind page->last; one more than a page, to know whether there are any. */
static size_t memory_first(const struct memory_store *m, const struct memory_page *page, struct spot *spots)
{
	const struct dtss_task_query *q = page->query;
	const struct memory_task *t;
	size_t count = 0;
	struct spot spot;

	for (t = q->order == DTSS_ORDER_NEWEST ? m->rows.history.newest : m->rows.history.oldest; t != NULL;
	     t = q->order == DTSS_ORDER_NEWEST ? t->older : t->newer)
		if (memory_may_pass(q, t, &spot) && query_before(q, page->last, spot))
			count = query_keep(q, spots, count, DTSS_LIST_MAX + 1, spot);
	return count;
}

static int memory_find_by_time(struct memory_store *m, struct memory_page *page)
{
	size_t i, count, size = (DTSS_LIST_MAX + 1) * sizeof(struct spot);
	struct spot *spots = m->mem->alloc(m->mem->ctx, size);
	int error = DTSS_OK;

	if (spots == NULL)
		return DTSS_E_NOMEM;
	count = memory_first(m, page, spots);
	for (i = 0; i < count && error == DTSS_OK; i++) {
		if (memory_page_full(page) || i == DTSS_LIST_MAX) {
			page->more = 1;
			break;
		}
		page->last = spots[i];
		error = memory_page_add(m, page, memory_table_find(&m->rows.tasks, spots[i].id));
	}
	m->mem->release(m->mem->ctx, spots, size);
	return error;
}

int memory_find(struct memory_store *m, const struct dtss_task_query *q, struct dtss_store_done *done)
{
	struct memory_page page = { .query = q, .brief = done->type == DTSS_STORE_ENDED };
	int error = 0;

	page.last = query_begin(q);
	if (!query_unfinished_only(q))
		error = query_by_time(q) ? memory_find_by_time(m, &page) : memory_find_by_id(m, &page);
	if (page.brief) {
		done->u.ended.tasks = m->ended;
		done->u.ended.count = page.found;
		done->u.ended.next = page.more ? page.last.id : 0;
		done->u.ended.next_ns = page.more ? page.last.ns : 0;
		return error;
	}
	done->u.rows.records = m->records;
	done->u.rows.count = page.used;
	done->u.rows.next = page.more ? page.last.id : 0;
	done->u.rows.next_ns = page.more ? page.last.ns : 0;
	return error;
}
