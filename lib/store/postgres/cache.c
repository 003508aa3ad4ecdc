/* SPDX-License-Identifier: MIT */
#include "store/postgres/cache.h"

#include <stdlib.h>
#include "store/postgres/client.h"

static uint64_t larger(uint64_t a, uint64_t b)
{
	return a > b ? a : b;
}

static void stamp_batch(struct pg_cache *c, const struct dtss_batch *batch, uint64_t number)
{
	for (size_t i = 0; i < batch->record_count; i++) {
		if (batch->records[i].kind == DTSS_RECORD_ARCHIVE)
			c->archive_stamp = number;
		else
			c->task_stamps[batch->records[i].id % PG_STAMP_SLOTS] = number;
	}
}

void pg_cache_stamp(struct pg_cache *c, const struct dtss_store_op *write, uint64_t number)
{
	if (write->type == DTSS_STORE_COMMIT)
		stamp_batch(c, write->u.commit, number);
	else if (write->type == DTSS_STORE_LOG_APPEND)
		c->fence_stamps[write->u.log.fence % PG_STAMP_SLOTS] = number;
	else /* Another leader, or an import, may have changed anything. */
		c->all_stamp = c->archive_stamp = number;
}

uint64_t pg_cache_task_stamp(const struct pg_cache *c, uint64_t id)
{
	return larger(c->all_stamp, c->task_stamps[id % PG_STAMP_SLOTS]);
}

const struct pg_entry *pg_cache_find(const struct pg_cache *c, uint64_t id)
{
	const struct pg_entry *e = c->entries[id % PG_CACHE_SLOTS];

	return e != NULL && e->id == id ? e : NULL;
}

static size_t entry_size(const struct pg_entry *e)
{
	return e != NULL ? sizeof *e + e->records_len + e->output_len : 0;
}

static void drop(struct pg_cache *c, size_t slot)
{
	c->bytes -= entry_size(c->entries[slot]);
	free(c->entries[slot]);
	c->entries[slot] = NULL;
}

void pg_cache_put(struct pg_cache *c, struct pg_entry *e)
{
	drop(c, e->id % PG_CACHE_SLOTS);
	while (c->bytes > 0 && c->bytes + entry_size(e) > PG_CACHE_BYTES)
		drop(c, c->next_victim++ % PG_CACHE_SLOTS);
	c->bytes += entry_size(e);
	c->entries[e->id % PG_CACHE_SLOTS] = e;
	c->task_of_fence[e->fence % PG_CACHE_SLOTS] = e->id;
}

void pg_cache_clear(struct pg_cache *c)
{
	for (size_t slot = 0; c->bytes > 0; slot++)
		drop(c, slot);
}

void pg_complete_read(struct lane_op *o, uint64_t skip)
{
	const size_t len = skip < o->bytes.len ? o->bytes.len - (size_t)skip : 0;

	if (o->bytes.failed) {
		o->done.result = DTSS_E_NOMEM;
	} else if (o->op.type == DTSS_STORE_LOG_READ) {
		o->done.u.log = o->op.u.log;
		o->done.u.log.len = len < o->op.u.log.len ? len : o->op.u.log.len;
		o->done.u.log.data = o->done.u.log.len > 0 ? o->bytes.data + skip : NULL;
	} else if (len == 0 && o->op.type == DTSS_STORE_GET) {
		o->done.result = DTSS_E_NOT_FOUND;
	} else {
		o->done.result = lane_op_add_records(o, o->bytes.data, len);
		o->done.u.rows.records = (const void *)o->items.data;
		o->done.u.rows.count = o->items.len / sizeof(struct dtss_record);
	}
}

/* A read must see the writes before it, and need not see those after it. */
static int is_current(const struct pg_entry *e, uint64_t stamp, const struct lane_op *read)
{
	return e->as_of >= stamp || e->as_of >= read->writes_before;
}

static int serve_task(const struct pg_cache *c, struct lane_op *o)
{
	const struct pg_entry *e = pg_cache_find(c, o->op.u.get.id);

	if (e == NULL || e->is_large || !is_current(e, pg_cache_task_stamp(c, e->id), o))
		return 0;
	buffer_add(&o->bytes, e->data, e->records_len);
	pg_complete_read(o, 0);
	if (o->done.result == DTSS_OK || o->done.result == DTSS_E_NOT_FOUND)
		return 1;
	/* The task is read alone, so that a damaged record fails the store. */
	o->bytes.len = o->items.len = 0;
	o->done.result = DTSS_OK;
	return 0;
}

/* Returns 0, and copies nothing, if the stream is too long to be in the entry. */
static int copy_stream(const struct pg_entry *e, uint32_t stream, struct buffer *to)
{
	const uint8_t *chunk = e->data + e->records_len, *end = chunk + e->output_len;

	while (chunk < end) {
		const size_t len = (size_t)pg_load(chunk + 4, 4);
		const int is_wanted = pg_load(chunk, 4) == stream;

		if (is_wanted && len == PG_OUTPUT_TOO_LONG) {
			to->len = 0;
			return 0;
		}
		if (is_wanted)
			buffer_add(to, chunk + 8, len);
		chunk += 8 + (len == PG_OUTPUT_TOO_LONG ? 0 : len);
	}
	return 1;
}

/* The stamp of the task counts too, because its removal takes the output along. */
static int serve_output(const struct pg_cache *c, struct lane_op *o)
{
	const uint64_t fence = o->op.u.log.fence;
	const struct pg_entry *e = pg_cache_find(c, c->task_of_fence[fence % PG_CACHE_SLOTS]);

	if (e == NULL || fence == 0 || e->fence != fence ||
	    !is_current(e, larger(pg_cache_task_stamp(c, e->id), c->fence_stamps[fence % PG_STAMP_SLOTS]), o) ||
	    !copy_stream(e, o->op.u.log.stream, &o->bytes))
		return 0;
	pg_complete_read(o, o->op.u.log.offset);
	return 1;
}

int pg_cache_serve(const struct pg_cache *c, struct lane_op *o)
{
	return o->op.type == DTSS_STORE_GET ? serve_task(c, o) :
					      o->op.type == DTSS_STORE_LOG_READ && serve_output(c, o);
}
