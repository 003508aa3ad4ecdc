/* SPDX-License-Identifier: MIT */
#include "store/memory/memory.h"

/* The rows as they are read: those of one task, and all that are live. */
enum memory_phase { MEMORY_PHASE_META = 0, MEMORY_PHASE_TASKS = 1, MEMORY_PHASE_NAMED = 2 };

static struct dtss_record memory_record(const struct memory_task *t, const struct memory_row *row)
{
	return (struct dtss_record){
		.kind = row->kind, .flags = row->flags, .id = t->id, .sub = row->sub, .data = row->data, .len = row->len
	};
}

size_t memory_rows_of(const struct memory_task *t, struct dtss_record *records, size_t cap)
{
	const struct memory_row *row;
	size_t count = 0, at;

	if (t->task != NULL && count++ < cap)
		records[0] = memory_record(t, t->task);
	if (t->spec != NULL && count++ < cap)
		records[count - 1] = memory_record(t, t->spec);
	for (row = t->attempts; row != NULL; row = row->before)
		count++;
	for (row = t->attempts, at = count; row != NULL; row = row->before) {
		if (--at < cap)
			records[at] = memory_record(t, row);
	}
	return count;
}

/* After row, NULL for the first: TASK, SPEC, then the attempts. NULL at the end. */
static struct memory_row *memory_rows_step(const struct memory_task *t, const struct memory_row *row)
{
	if (row == NULL && t->task != NULL)
		return t->task;
	if ((row == NULL || row == t->task) && t->spec != NULL)
		return t->spec;
	return row == NULL || row == t->task || row == t->spec ? t->attempts : row->before;
}

static const struct memory_row *memory_rows_next_live(const struct memory_rows *m, struct memory_cursor *cursor)
{
	for (;;) {
		if (cursor->task != NULL) {
			cursor->row = memory_rows_step(cursor->task, cursor->row);
			if (cursor->row != NULL)
				return cursor->row;
		}
		do {
			cursor->task = memory_table_next(&m->tasks, &cursor->slot);
			if (cursor->task == NULL)
				return NULL;
		} while (cursor->task->done);
	}
}

const struct memory_row *memory_rows_next(const struct memory_rows *m, struct memory_cursor *cursor)
{
	const struct memory_row *row;
	void *item;

	if (cursor->phase == MEMORY_PHASE_META) {
		cursor->phase = MEMORY_PHASE_TASKS;
		if (m->meta != NULL)
			return m->meta;
	}
	if (cursor->phase == MEMORY_PHASE_TASKS) {
		row = memory_rows_next_live(m, cursor);
		if (row != NULL)
			return row;
		cursor->phase = MEMORY_PHASE_NAMED;
		cursor->slot = 0;
	}
	return map_next(&m->named, &cursor->slot, &item) ? item : NULL;
}
