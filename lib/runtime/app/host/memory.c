/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include "runtime/app/host/host.h"
#include "store/contract.h"

/* A memory store with a size limit. Its size is the total of its allocations. */

struct host_memory {
	struct dtss_store_ops ops; /* It replaces the store's table, and must be the first member. */
	const struct dtss_store_ops *inner;
	struct dtss_mem mem;
	uint64_t bytes, bytes_max;
};

static void *host_memory_realloc(void *ctx, void *old, size_t old_size, size_t size)
{
	void *block = realloc(old, size);

	((struct host_memory *)ctx)->bytes += block != NULL ? (uint64_t)size - old_size : 0;
	return block;
}

static void *host_memory_alloc(void *ctx, size_t size)
{
	return host_memory_realloc(ctx, NULL, 0, size);
}

static void host_memory_release(void *ctx, void *block, size_t size)
{
	((struct host_memory *)ctx)->bytes -= block != NULL ? size : 0;
	free(block);
}

static int host_memory_info(struct dtss_store *store, struct dtss_store_info *ret_info)
{
	const struct host_memory *m = (const struct host_memory *)store->ops;
	const int rc = m->inner->info(store, ret_info);

	contract_info_bound(ret_info, m->bytes, m->bytes_max);
	return rc;
}

static int host_memory_submit(struct dtss_store *store, const struct dtss_store_op *op, uint64_t token)
{
	const struct host_memory *m = (const struct host_memory *)store->ops;
	struct dtss_store_op copy = *op;

	if (op->type == DTSS_STORE_LEAD)
		copy.u.lead.event_bytes = contract_event_bytes(DTSS_MEMORY_EVENT_BYTES_DEFAULT, m->bytes_max);
	return m->inner->submit(store, &copy, token);
}

static void host_memory_close(struct dtss_store *store)
{
	const struct host_memory *m = (const struct host_memory *)store->ops;

	m->inner->close(store);
	free(m->mem.ctx);
}

int host_memory_open(struct dtss_store **ret_store, uint64_t bytes_max)
{
	struct host_memory *m = calloc(1, sizeof *m);

	if (m == NULL)
		return DTSS_E_NOMEM;
	m->mem = (struct dtss_mem){ m, host_memory_alloc, host_memory_realloc, host_memory_release };
	m->bytes_max = bytes_max;
	if (dtss_memory_open(ret_store, &m->mem) < 0) {
		free(m);
		return DTSS_E_NOMEM;
	}
	m->inner = (*ret_store)->ops;
	m->ops = *m->inner;
	m->ops.info = host_memory_info;
	m->ops.submit = host_memory_submit;
	m->ops.close = host_memory_close;
	(*ret_store)->ops = &m->ops;
	return 0;
}
