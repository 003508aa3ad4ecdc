/* SPDX-License-Identifier: MIT */
#include "sim/disk/lasting.h"

#include "base/check.h"

static int lasting_info(struct dtss_store *store, struct dtss_store_info *ret_info)
{
	struct dtss_store *inner = ((struct lasting_store *)store)->inner;

	return inner->ops->info(inner, ret_info);
}

static int lasting_load(struct dtss_store *store, const void **ret_data, size_t *ret_len)
{
	struct dtss_store *inner = ((struct lasting_store *)store)->inner;

	return inner->ops->load(inner, ret_data, ret_len);
}

static int lasting_submit(struct dtss_store *store, const struct dtss_store_op *op, uint64_t token)
{
	const struct lasting_store *lasting = (struct lasting_store *)store;

	return lasting->crashed ? 0 : lasting->inner->ops->submit(lasting->inner, op, token);
}

static int lasting_poll(struct dtss_store *store, struct dtss_store_done *ret_done)
{
	const struct lasting_store *lasting = (struct lasting_store *)store;

	return lasting->stalled ? 0 : lasting->inner->ops->poll(lasting->inner, ret_done);
}

static int lasting_fd(struct dtss_store *store)
{
	(void)store;
	return -1;
}

/* The next node must not see the completions of this one. */
static void lasting_close(struct dtss_store *store)
{
	struct dtss_store_done done = { .size = sizeof done };

	((struct lasting_store *)store)->stalled = 0;
	while (lasting_poll(store, &done) == 1)
		continue;
}

static const struct dtss_store_ops lasting_ops = { sizeof lasting_ops, "lasting",    lasting_info, lasting_load,
						   lasting_submit,     lasting_poll, lasting_fd,   lasting_close };

void lasting_open(struct lasting_store *store, const struct dtss_mem *mem)
{
	*store = (struct lasting_store){ .base.ops = &lasting_ops };
	DTSS_ASSERT(dtss_memory_open(&store->inner, mem) == 0);
}
