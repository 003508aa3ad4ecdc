/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <string.h>
#include <time.h>
#ifdef __wasi__
#include <sys/random.h>
#endif
#include "codec/record.h"
#include "base/check.h"
#include "base/hash.h"
#include "store/contract.h"
#include "store/memory/memory.h"

/*
 * The store for programs that need no durability, and for tests. Writes take effect when they are submitted, so that
 * nothing need be copied twice; reads are carried out when they are polled.
 */
/* ---- writes ---- */

/* The output of a task goes with it. */
static void memory_forget(struct memory_store *m)
{
	const struct memory_row *row;
	struct memory_task *t;

	while ((t = memory_rows_gone(&m->rows)) != NULL) {
		int any_output = m->log.streams.count + m->inputs.streams.count + m->results.streams.count > 0;

		for (row = t->attempts; any_output && row != NULL; row = row->before) {
			uint64_t fence = record_fence(row->data, row->len);

			memory_log_forget(&m->log, m->mem, fence);
			memory_log_forget(&m->inputs, m->mem, fence);
			memory_log_forget(&m->results, m->mem, fence);
		}
		memory_task_free(m->mem, t);
	}
}

static int memory_commit(struct memory_store *m, const struct dtss_batch *batch, int32_t *ret_result)
{
	enum contract_batch place = contract_batch_place(batch, m->seq, m->hash);
	struct memory_batch events, whole;
	int error;

	if (!m->leads || batch->epoch != m->epoch || place == CONTRACT_FOREIGN) {
		*ret_result = DTSS_E_EPOCH;
		return DTSS_OK;
	}
	*ret_result = DTSS_OK;
	if (place == CONTRACT_RESENT)
		return DTSS_OK;
	error = memory_ring_prepare(&m->events, m->mem, batch, &events);
	if (error < 0)
		return error;
	error = memory_ring_prepare(&m->followed, m->mem, batch, &whole);
	if (error == DTSS_OK)
		error = memory_rows_commit(&m->rows, m->mem, batch->records, batch->record_count);
	memory_forget(m);
	if (error < 0) {
		memory_ring_forget(m->mem, &events);
		memory_ring_forget(m->mem, &whole);
		return error;
	}
	memory_ring_push(&m->events, m->mem, &events, batch->last_seq);
	memory_ring_push(&m->followed, m->mem, &whole, batch->last_seq);
	while (memory_evict(m))
		memory_forget(m);
	m->seq = batch->last_seq;
	m->hash = batch->hash;
	return DTSS_OK;
}

static void memory_renew(struct memory_store *m, struct memory_op *o, uint64_t epoch)
{
	o->result = m->leads && epoch == m->epoch ? DTSS_OK : DTSS_E_EPOCH;
	if (o->type == DTSS_STORE_RESIGN && o->result == DTSS_OK)
		m->leads = 0;
}

static uint64_t memory_event_bytes(uint64_t wanted)
{
	if (wanted == 0)
		return DTSS_MEMORY_EVENT_BYTES_DEFAULT;
	return wanted > DTSS_EVENT_BYTES_MIN ? wanted : DTSS_EVENT_BYTES_MIN;
}

static int memory_append(struct memory_store *m, struct memory_op *o)
{
	uint64_t end;
	int error = memory_log_append(memory_log_of(m, o->u.log.stream), m->mem, &o->u.log, &end);

	o->u.log.data = NULL;
	o->u.log.offset = end;
	o->result = error;
	return error == DTSS_E_NOMEM ? error : DTSS_OK;
}

/* DTSS_E_NOMEM: it was not begun. */
static int memory_apply(struct memory_store *m, const struct dtss_store_op *op, struct memory_op *o)
{
	switch (op->type) {
	case DTSS_STORE_LEAD:
		m->leads = 1;
		o->u.epoch = ++m->epoch;
		m->events.bytes_max = memory_event_bytes(op->u.lead.event_bytes);
		break;
	case DTSS_STORE_RENEW:
	case DTSS_STORE_RESIGN:
		memory_renew(m, o, op->u.renew.epoch);
		break;
	case DTSS_STORE_COMMIT:
		return memory_commit(m, op->u.commit, &o->result);
	case DTSS_STORE_FOLLOW:
		m->followed.unasked = 0;
		m->followed.on = 1; /* and is, this first time, told to load what there is */
		break;
	case DTSS_STORE_LOG_APPEND:
		if (!contract_append_fenced(op, m->leads, m->epoch))
			return memory_append(m, o);
		o->u.log.data = NULL;
		o->result = DTSS_E_EPOCH;
		break;
	}
	return DTSS_OK;
}

/* ---- answers ---- */

static void memory_complete(struct memory_store *m, const struct memory_op *o, struct dtss_store_done *done)
{
	done->size = sizeof *done;
	done->token = o->token;
	done->type = o->type;
	done->result = o->result;
	if (o->type == DTSS_STORE_LEAD)
		done->u.epoch = o->u.epoch;
	else if (o->type == DTSS_STORE_LOG_APPEND)
		done->u.log = o->u.log;
	else
		memory_read(m, o, done);
}

/* ---- the vtable ---- */

static struct memory_store *memory_of(struct dtss_store *store)
{
	return (struct memory_store *)store;
}

static int memory_info(struct dtss_store *store, struct dtss_store_info *ret_info)
{
	contract_info_reset(ret_info);
	memcpy(ret_info->identity, memory_of(store)->identity, DTSS_IDENTITY_LEN);
	ret_info->durability = DTSS_DURABILITY_D0;
	return DTSS_OK;
}

static int memory_load(struct dtss_store *store, const void **ret_data, size_t *ret_len)
{
	struct memory_store *m = memory_of(store);
	const struct memory_row *row = memory_rows_next(&m->rows, &m->cursor);

	if (row == NULL) {
		memset(&m->cursor, 0, sizeof m->cursor);
		return 0;
	}
	*ret_data = row->data;
	*ret_len = row->len;
	return 1;
}

static int memory_submit(struct dtss_store *store, const struct dtss_store_op *op, uint64_t token)
{
	struct memory_store *m = memory_of(store);
	struct memory_op *o;
	int error = memory_op_check(op);

	if (error < 0)
		return error;
	if (m->op_count == DTSS_STORE_OPS_MAX)
		return DTSS_E_FULL;
	o = memory_op_new(m->mem, op, token);
	if (o == NULL)
		return DTSS_E_NOMEM;
	error = memory_apply(m, op, o);
	if (error < 0) {
		memory_op_free(o, m->mem);
		return error;
	}
	*m->tail = o;
	m->tail = &o->next;
	m->op_count++;
	return DTSS_OK;
}

static int memory_poll(struct dtss_store *store, struct dtss_store_done *ret_done)
{
	struct memory_store *m = memory_of(store);
	struct memory_op *o = m->head;

	if (o == NULL)
		return 0;
	DTSS_ASSERT(m->op_count > 0);
	m->head = o->next;
	if (m->head == NULL)
		m->tail = &m->head;
	m->op_count--;
	memset(ret_done, 0, sizeof *ret_done);
	memory_complete(m, o, ret_done);
	memory_op_free(o, m->mem);
	return 1;
}

static int memory_fd(struct dtss_store *store)
{
	(void)store;
	return -1;
}

static void memory_close(struct dtss_store *store)
{
	struct memory_store *m = memory_of(store);
	const struct dtss_mem *mem = m->mem;
	struct memory_op *o, *next;

	for (o = m->head; o != NULL; o = next) {
		next = o->next;
		memory_op_free(o, mem);
	}
	memory_read_fini(m);
	memory_rows_fini(&m->rows, mem);
	memory_ring_fini(&m->events, mem);
	memory_ring_fini(&m->followed, mem);
	memory_log_fini(&m->log, mem);
	memory_log_fini(&m->inputs, mem);
	memory_log_fini(&m->results, mem);
	mem->release(mem->ctx, m, sizeof *m);
}

static const struct dtss_store_ops memory_ops = { sizeof(struct dtss_store_ops),
						  "memory",
						  memory_info,
						  memory_load,
						  memory_submit,
						  memory_poll,
						  memory_fd,
						  memory_close };

/* Two stores must not look like one to an agent: the system's randomness, or else the time and where we are. */
static void memory_identity(struct memory_store *m)
{
	FILE *f = fopen("/dev/urandom", "rb");
	uint64_t words[2] = { 0, 0 }, seed[3];
	size_t i;

	if (f != NULL) {
		setbuf(f, NULL);
		if (fread(words, sizeof words, 1, f) != 1)
			words[0] = words[1] = 0;
		(void)fclose(f);
	}
	seed[0] = (uint64_t)time(NULL);
#ifdef __wasi__ /* It has neither clock() nor /dev/urandom. */
	if (getentropy(&seed[1], sizeof seed[1]) != 0)
		seed[1] = 0;
#else
	seed[1] = (uint64_t)clock();
#endif
	seed[2] = (uint64_t)(uintptr_t)m;
	for (i = 0; i < 2; i++)
		words[i] ^= hash_bytes(i, words[i], seed, sizeof seed);
	memcpy(m->identity, words, sizeof m->identity);
}

int dtss_memory_open(struct dtss_store **ret_store, const struct dtss_mem *mem)
{
	struct memory_store *m;

	if (mem == NULL)
		mem = dtss_mem_libc();
	m = mem->alloc(mem->ctx, sizeof *m);
	if (m == NULL)
		return DTSS_E_NOMEM;
	memset(m, 0, sizeof *m);
	m->base.ops = &memory_ops;
	m->mem = mem;
	m->tail = &m->head;
	m->events.on = 1;
	m->events.count_max = SIZE_MAX;
	m->events.bytes_max = DTSS_MEMORY_EVENT_BYTES_DEFAULT;
	m->followed.whole = 1;
	m->followed.count_max = DTSS_MEMORY_BATCHES_MAX;
	m->followed.bytes_max = DTSS_MEMORY_BATCH_BYTES_MAX;
	memory_identity(m);
	memory_rows_init(&m->rows);
	memory_log_init(&m->log, DTSS_MEMORY_LOG_BYTES_MAX);
	memory_log_init(&m->inputs, DTSS_MEMORY_LOG_BYTES_MAX);
	memory_log_init(&m->results, SIZE_MAX);
	*ret_store = &m->base;
	return DTSS_OK;
}
