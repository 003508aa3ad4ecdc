/* SPDX-License-Identifier: MIT */
#include "dtssd/store/keeper.h"

#include <stdlib.h>

#define RETRY_NS UINT64_C(1000000000)
#define TOKEN (UINT64_C(1) << 55) /* the node's tokens count up from 1 */

struct keeper {
	struct dtss_store store; /* first */
	struct dtss_store_ops ops;
	struct dtss_store *inner;
	enum keeper_mark mark;
	int asking;
	uint64_t retry_ns;
	uint64_t event_bytes;
};

static struct dtss_store *inner_of(struct dtss_store *store)
{
	return ((struct keeper *)store)->inner;
}

static int keeper_info(struct dtss_store *store, struct dtss_store_info *ret_info)
{
	return inner_of(store)->ops->info(inner_of(store), ret_info);
}

static int keeper_load(struct dtss_store *store, const void **ret_data, size_t *ret_len)
{
	return inner_of(store)->ops->load(inner_of(store), ret_data, ret_len);
}

static int keeper_submit(struct dtss_store *store, const struct dtss_store_op *op, uint64_t token)
{
	const struct keeper *k = (struct keeper *)store;
	struct dtss_store_op lead;

	if (op->type != DTSS_STORE_LEAD)
		return k->inner->ops->submit(k->inner, op, token);
	lead = *op;
	lead.u.lead.event_bytes = k->event_bytes;
	return k->inner->ops->submit(k->inner, &lead, token);
}

static int keeper_poll(struct dtss_store *store, struct dtss_store_done *ret_done)
{
	struct keeper *k = (struct keeper *)store;
	int rc = k->inner->ops->poll(k->inner, ret_done);

	if (rc != 1 || !k->asking || ret_done->token != TOKEN)
		return rc;
	k->asking = 0;
	if (ret_done->result == 0)
		k->mark = ret_done->u.sums.flags & DTSS_SUMS_KEPT ? KEEPER_ALL : KEEPER_UNMARKED;
	return k->inner->ops->poll(k->inner, ret_done);
}

static int keeper_fd(struct dtss_store *store)
{
	return inner_of(store)->ops->fd(inner_of(store));
}

static void keeper_close(struct dtss_store *store)
{
	inner_of(store)->ops->close(inner_of(store));
	free(store);
}

enum keeper_mark keeper_mark(struct keeper *k, struct dtss_time now)
{
	static const struct dtss_store_op op = { .size = sizeof op, .type = DTSS_STORE_SUMS };

	if (k->mark == KEEPER_UNKNOWN && !k->asking && now.mono_ns >= k->retry_ns) {
		k->retry_ns = now.mono_ns + RETRY_NS;
		k->asking = k->inner->ops->submit(k->inner, &op, TOKEN) == 0;
	}
	return k->mark;
}

void keeper_event_bytes(struct keeper *k, uint64_t bytes)
{
	k->event_bytes = bytes;
}

int keeper_open(struct keeper **ret_keeper, struct dtss_store **store)
{
	struct keeper *k = calloc(1, sizeof *k);
	struct dtss_store_done done = { .size = sizeof done };

	if (!k) {
		(*store)->ops->close(*store);
		return DTSS_E_NOMEM;
	}
	k->ops = (struct dtss_store_ops){ sizeof k->ops, (*store)->ops->name, keeper_info, keeper_load,
					  keeper_submit, keeper_poll,         keeper_fd,   keeper_close };
	k->store.ops = &k->ops;
	k->inner = *store;
	*store = &k->store;
	*ret_keeper = k;
	/* A local store responds at the first poll. No other operation is pending yet, so no completion can be lost. */
	(void)keeper_mark(k, dtss_now());
	(void)keeper_poll(*store, &done);
	return 0;
}
