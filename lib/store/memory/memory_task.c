/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "base/check.h"
#include "store/memory/memory.h"

/* The memory of tasks and rows. */

#define MEMORY_TASK_BLOCK_MAX 4096 /* A long row gains nothing from sharing a block. */
#define MEMORY_ROW_ALIGN 8

static size_t memory_row_size(size_t bytes)
{
	return (sizeof(struct memory_row) + bytes + MEMORY_ROW_ALIGN - 1) / MEMORY_ROW_ALIGN * MEMORY_ROW_ALIGN;
}

void memory_row_fill(struct memory_row *row, const struct dtss_record *r)
{
	DTSS_ASSERT(r->len + r->key_len < UINT32_MAX);
	row->len = (uint32_t)r->len;
	row->key_len = (uint32_t)r->key_len;
	row->sub = r->sub;
	row->kind = (uint8_t)r->kind;
	row->flags = (uint8_t)r->flags;
	row->claimed = 0;
	memcpy(row->data, r->data, r->len);
	if (r->key_len > 0)
		memcpy(row->data + r->len, r->key, r->key_len);
}

/* t is NULL for a row that is of no task. */
struct memory_row *memory_row_new(const struct dtss_mem *mem, struct memory_task *t, const struct dtss_record *r)
{
	size_t size = memory_row_size(r->len + r->key_len);
	int inner = t != NULL && size <= (size_t)(t->size - t->used);
	struct memory_row *row = inner ? (void *)((char *)t + t->used) : mem->alloc(mem->ctx, size);

	if (row == NULL)
		return NULL;
	if (inner)
		t->used = (uint16_t)(t->used + size);
	row->before = NULL;
	row->inner = (uint8_t)inner;
	memory_row_fill(row, r);
	return row;
}

void memory_row_free(const struct dtss_mem *mem, struct memory_row *row)
{
	if (row != NULL && !row->inner)
		mem->release(mem->ctx, row, memory_row_size(row->len + row->key_len));
}

/* The task of the first record, with room for that and for those of the same task that follow it. */
struct memory_task *memory_task_new(const struct dtss_mem *mem, const struct dtss_record *records, size_t count)
{
	size_t i, size = sizeof(struct memory_task);
	struct memory_task *t;

	for (i = 0; i < count && records[i].id == records->id; i++)
		if (memory_row_size(records[i].len) <= MEMORY_TASK_BLOCK_MAX - size)
			size += memory_row_size(records[i].len);
	t = mem->alloc(mem->ctx, size);
	if (t == NULL)
		return NULL;
	memset(t, 0, sizeof *t);
	t->id = records->id;
	t->size = (uint16_t)size;
	t->used = sizeof *t;
	return t;
}

void memory_task_free(const struct dtss_mem *mem, struct memory_task *t)
{
	struct memory_row *row, *before;

	memory_row_free(mem, t->task);
	memory_row_free(mem, t->spec);
	for (row = t->attempts; row != NULL; row = before) {
		before = row->before;
		memory_row_free(mem, row);
	}
	mem->release(mem->ctx, t, t->size);
}

size_t memory_task_bytes(const struct memory_task *t)
{
	size_t bytes = (size_t)(t->task != NULL ? t->task->len : 0) + (t->spec != NULL ? t->spec->len : 0);
	const struct memory_row *row;

	for (row = t->attempts; row != NULL; row = row->before)
		bytes += row->len;
	return bytes;
}
