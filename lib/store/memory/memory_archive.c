/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "base/check.h"
#include "store/memory/memory.h"

/* The ARCHIVE rows, in an array that is sorted by name. */

static int archive_compare(const struct memory_row *row, const void *name, size_t len)
{
	const int order = memcmp(row->data + row->len, name, row->key_len < len ? row->key_len : len);

	return order != 0 ? order : (row->key_len > len) - (row->key_len < len);
}

/* Returns the position of the first row whose name is not lower than this one. */
static size_t archive_find(const struct memory_archive *a, const void *name, size_t len)
{
	size_t low = 0, high = a->count;

	while (low < high) {
		const size_t middle = low + (high - low) / 2;

		if (archive_compare(a->rows[middle], name, len) < 0)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

void memory_archive_put(struct memory_archive *a, const struct dtss_mem *mem, const struct dtss_record *r,
			struct memory_row *row)
{
	const size_t at = archive_find(a, r->key, r->key_len);
	const size_t removed = at < a->count && archive_compare(a->rows[at], r->key, r->key_len) == 0;
	const size_t added = row != NULL;

	DTSS_ASSERT(a->count + added <= a->cap);
	if (removed)
		memory_row_free(mem, a->rows[at]);
	if (added != removed)
		memmove(&a->rows[at + added], &a->rows[at + removed], (a->count - at - removed) * sizeof(void *));
	if (added)
		a->rows[at] = row;
	a->count = a->count + added - removed;
}

int memory_scan(struct memory_store *m, const struct dtss_scan *scan, struct dtss_store_done *done)
{
	const struct memory_archive *a = &m->rows.archive;
	const size_t begin = archive_find(a, scan->from, strlen(scan->from));
	const size_t end = archive_find(a, scan->to, strlen(scan->to));
	const size_t found = end > begin ? end - begin : 0, count = found < scan->limit ? found : scan->limit;
	const int error = memory_room(m->mem, (void **)&m->records, &m->record_cap, 0, count, sizeof *m->records);

	if (error < 0)
		return error;
	for (size_t i = 0; i < count; i++) {
		const struct memory_row *row = a->rows[scan->order == DTSS_ORDER_NEWEST ? end - 1 - i : begin + i];

		m->records[i] = (struct dtss_record){ .data = row->data, .len = row->len };
	}
	done->u.rows.records = m->records;
	done->u.rows.count = count;
	return DTSS_OK;
}

void memory_archive_fini(struct memory_archive *a, const struct dtss_mem *mem)
{
	for (size_t i = 0; i < a->count; i++)
		memory_row_free(mem, a->rows[i]);
	if (a->rows != NULL)
		mem->release(mem->ctx, a->rows, a->cap * sizeof(void *));
}
