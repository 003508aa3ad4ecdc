/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "store/memory/memory.h"

/* What the memory store answers from what it has, when it is polled. */

int memory_room(const struct dtss_mem *mem, void **array, size_t *cap, size_t used, size_t need, size_t size)
{
	size_t more = *cap > 0 ? *cap : 16;
	void *room;

	if (need <= *cap)
		return DTSS_OK;
	while (more < need)
		more *= 2;
	room = mem->alloc(mem->ctx, more * size);
	if (room == NULL)
		return DTSS_E_NOMEM;
	if (*array != NULL) {
		memcpy(room, *array, used * size);
		mem->release(mem->ctx, *array, *cap * size);
	}
	*array = room;
	*cap = more;
	return DTSS_OK;
}

int memory_collect(struct memory_store *m, const struct memory_task *t, size_t used, size_t *ret_count)
{
	size_t count = memory_rows_of(t, NULL, 0);
	int error = memory_room(m->mem, (void **)&m->records, &m->record_cap, used, used + count, sizeof *m->records);

	if (error == DTSS_OK)
		*ret_count = memory_rows_of(t, m->records + used, count);
	return error;
}

static int memory_get(struct memory_store *m, uint64_t id, struct dtss_store_done *done)
{
	const struct memory_task *t = memory_table_find(&m->rows.tasks, id);
	int error;

	if (t == NULL || t->task == NULL)
		return DTSS_E_NOT_FOUND;
	error = memory_collect(m, t, 0, &done->u.rows.count);
	done->u.rows.records = m->records;
	return error;
}

static int memory_follow(const struct memory_store *m, uint64_t seq, struct dtss_store_done *done)
{
	size_t at;
	int error = memory_ring_find(&m->followed, seq, &at);

	if (error == DTSS_OK)
		done->u.batch = memory_ring_at(&m->followed, at);
	return error;
}

/* How many batches make a page, from the one at at. */
static size_t memory_events_count(const struct memory_ring *r, size_t at)
{
	size_t count = 0, bytes = 0;

	while (at + count < r->count && bytes < DTSS_EVENT_PAGE_BYTES_MAX)
		bytes += r->batches[(r->first + at + count++) % r->cap].len;
	return count;
}

static int memory_events(struct memory_store *m, uint64_t seq, struct dtss_store_done *done)
{
	size_t at, i, count;
	int error = memory_ring_find(&m->events, seq, &at);

	if (error < 0)
		return error;
	count = memory_events_count(&m->events, at);
	if (count > m->batch_cap) {
		const struct dtss_batch **batches = m->mem->alloc(m->mem->ctx, count * sizeof batches[0]);

		if (batches == NULL)
			return DTSS_E_NOMEM;
		if (m->batches != NULL)
			m->mem->release(m->mem->ctx, m->batches, m->batch_cap * sizeof batches[0]);
		m->batches = batches;
		m->batch_cap = count;
	}
	for (i = 0; i < count; i++)
		m->batches[i] = memory_ring_at(&m->events, at + i);
	done->u.events.batches = m->batches;
	done->u.events.count = count;
	return DTSS_OK;
}

void memory_read(struct memory_store *m, const struct memory_op *o, struct dtss_store_done *done)
{
	switch (o->type) {
	case DTSS_STORE_FOLLOW:
		done->result = memory_follow(m, o->u.seq, done);
		break;
	case DTSS_STORE_EVENTS:
		done->result = memory_events(m, o->u.seq, done);
		break;
	case DTSS_STORE_GET:
		done->result = memory_get(m, o->u.id, done);
		break;
	case DTSS_STORE_LIST:
	case DTSS_STORE_FIND:
	case DTSS_STORE_ENDED:
		done->result = memory_find(m, o->u.query, done);
		break;
	case DTSS_STORE_SCAN:
		done->result = memory_scan(m, &o->u.scan, done);
		break;
	case DTSS_STORE_SUMS:
		done->result = memory_sums(m, done);
		break;
	case DTSS_STORE_LOG_READ:
		done->u.log = o->u.log;
		memory_log_read(memory_log_of(m, o->u.log.stream), &done->u.log);
		break;
	}
}

void memory_read_fini(struct memory_store *m)
{
	if (m->records != NULL)
		m->mem->release(m->mem->ctx, m->records, m->record_cap * sizeof m->records[0]);
	if (m->ended != NULL)
		m->mem->release(m->mem->ctx, m->ended, m->ended_cap * sizeof m->ended[0]);
	if (m->sums != NULL)
		m->mem->release(m->mem->ctx, m->sums, m->sum_cap * sizeof m->sums[0]);
	if (m->batches != NULL)
		m->mem->release(m->mem->ctx, m->batches, m->batch_cap * sizeof m->batches[0]);
}
