/* SPDX-License-Identifier: MIT */
#include "dtssd/store/shim.h"

#include <stdlib.h>

static struct dtss_store *inner_of(struct dtss_store *store)
{
	return ((struct shim *)store)->inner;
}

static int shim_info(struct dtss_store *store, struct dtss_store_info *ret_info)
{
	return inner_of(store)->ops->info(inner_of(store), ret_info);
}

static int shim_load(struct dtss_store *store, const void **ret_data, size_t *ret_len)
{
	return inner_of(store)->ops->load(inner_of(store), ret_data, ret_len);
}

static int shim_fd(struct dtss_store *store)
{
	return inner_of(store)->ops->fd(inner_of(store));
}

static void shim_close(struct dtss_store *store)
{
	inner_of(store)->ops->close(inner_of(store));
	free(store);
}

void *shim_open(struct dtss_store **store, size_t size)
{
	struct shim *shim = calloc(1, size);

	if (!shim) {
		(*store)->ops->close(*store);
		return NULL;
	}
	shim->ops = (struct dtss_store_ops){ sizeof shim->ops, (*store)->ops->name, shim_info, shim_load, NULL, NULL,
					     shim_fd,          shim_close };
	shim->store.ops = &shim->ops;
	shim->inner = *store;
	*store = &shim->store;
	return shim;
}
