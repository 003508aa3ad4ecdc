/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "sim/sim.h"

/* LOAD: a copy of the live records, returned in slices while the leader goes on writing. */
#define SNAPSHOT_SLICES_MAX 6
#define SNAPSHOT_META_MAX 512

static struct shared_row *snapshot_row(struct sim *s, const void *data, size_t len)
{
	struct shared_row *row = arena_alloc(&s->arena, sizeof *row + len);

	row->next = NULL;
	row->len = len;
	memcpy(row->data, data, len);
	return row;
}

/* After a promotion the counters in META are at least the floors, whatever the inner store has. */
static struct shared_row *snapshot_raised_row(struct sim *s, const void *data, size_t len)
{
	uint8_t raised[SNAPSHOT_META_MAX];
	struct dtss_record_body *body;

	DTSS_ASSERT(dtss_record_decode(data, len, &s->arena.mem, &body) == 0);
	if (body->kind == DTSS_RECORD_META && body->u.meta.seq == s->shared.fork.fork_seq) {
		body->u.meta.next_task = s->shared.task_floor;
		body->u.meta.fence = s->shared.fence_floor;
		len = dtss_record_encode(body, raised, sizeof raised);
		DTSS_ASSERT(len <= sizeof raised);
		data = raised;
	}
	dtss_record_free(body, &s->arena.mem);
	return snapshot_row(s, data, len);
}

struct shared_row *shared_snapshot(struct sim *s, size_t *ret_count)
{
	struct shared_row *first = NULL, **link = &first;
	const void *data;
	size_t len;

	for (*ret_count = 0; s->disk.inner->ops->load(s->disk.inner, &data, &len) == 1; ++*ret_count) {
		*link = s->shared.promotion == SHARED_FORKED ? snapshot_raised_row(s, data, len) :
							       snapshot_row(s, data, len);
		link = &(*link)->next;
	}
	return first;
}

void shared_rows_free(struct sim *s, struct shared_row *rows)
{
	while (rows) {
		struct shared_row *next = rows->next;

		arena_free(&s->arena, rows, sizeof *rows + rows->len);
		rows = next;
	}
}

static struct shared_row *snapshot_reverse(struct shared_row *rows)
{
	struct shared_row *reversed = NULL;

	while (rows) {
		struct shared_row *next = rows->next;

		rows->next = reversed;
		reversed = rows;
		rows = next;
	}
	return reversed;
}

static void snapshot_begin(struct sim *s, struct shared_connection *c)
{
	size_t count;

	shared_rows_free(s, c->snapshot);
	c->snapshot = shared_snapshot(s, &count);
	if (sim_choose(s, 2))
		c->snapshot = snapshot_reverse(c->snapshot);
	c->slices = 1 + (size_t)sim_choose(s, SNAPSHOT_SLICES_MAX);
	c->slices_left = c->slices;
	c->slice_rows = count / c->slices + 1;
	c->promoted = s->shared.promotion == SHARED_FORKED;
}

int shared_load(struct sim *s, struct sim_disk_op *o)
{
	struct shared_connection *c = &s->shared.connections[o->scheduler];
	struct shared_row **link = &o->rows;
	struct dtss_record *records;
	size_t count = 0;

	if (o->op.u.load.first)
		snapshot_begin(s, c);
	if (c->slices_left == 0) {
		sim_violate(s, "P9", "a scheduler continued to load a snapshot that had ended", o->scheduler, 0);
		return DTSS_E_STATE;
	}
	for (*link = c->snapshot; *link && count < c->slice_rows; link = &(*link)->next)
		count++;
	c->snapshot = *link;
	*link = NULL;
	o->more = --c->slices_left > 0;
	o->work_ns = s->shared.load_ms * SIM_MS / c->slices;
	if (count == 0)
		return 0;
	o->len = count * sizeof *records;
	records = memset(arena_alloc(&s->arena, o->len), 0, o->len);
	o->bytes = (uint8_t *)records;
	for (const struct shared_row *row = o->rows; row; row = row->next, records++) {
		records->data = row->data;
		records->len = row->len;
	}
	return 0;
}
