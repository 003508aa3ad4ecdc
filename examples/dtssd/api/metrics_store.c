/* SPDX-License-Identifier: MIT */
#include "dtssd/api/metrics.h"

#include <stdlib.h>

/* Stands between the node and its store, and looks at the clock when a commit goes in and when its answer comes out. */
struct counted {
	struct dtss_store store; /* first */
	struct dtss_store_ops ops;
	struct dtss_store *inner;
	uint64_t began_ns; /* the commit that is under way: there is one at a time */
	struct metrics metrics;
};

static struct dtss_store *inner_of(struct dtss_store *store)
{
	return ((struct counted *)store)->inner;
}

static int counted_info(struct dtss_store *store, struct dtss_store_info *ret_info)
{
	return inner_of(store)->ops->info(inner_of(store), ret_info);
}

static int counted_load(struct dtss_store *store, const void **ret_data, size_t *ret_len)
{
	return inner_of(store)->ops->load(inner_of(store), ret_data, ret_len);
}

static int counted_submit(struct dtss_store *store, const struct dtss_store_op *op, uint64_t token)
{
	if (op->type == DTSS_STORE_COMMIT)
		((struct counted *)store)->began_ns = dtss_now().mono_ns;
	return inner_of(store)->ops->submit(inner_of(store), op, token);
}

static void count_commit(struct metrics *m, int result, uint64_t us)
{
	size_t class = 0;

	if (result != 0) {
		m->commits_failed++;
		return;
	}
	while (class + 1 < METRICS_COMMIT_CLASSES && us > (uint64_t)METRICS_COMMIT_US_MIN << class)
		class ++;
	m->commits[class]++;
	m->commits_us += us;
}

static int counted_poll(struct dtss_store *store, struct dtss_store_done *ret_done)
{
	struct counted *c = (struct counted *)store;
	int rc = c->inner->ops->poll(c->inner, ret_done);

	if (rc == 1 && ret_done->type == DTSS_STORE_COMMIT)
		count_commit(&c->metrics, ret_done->result, (dtss_now().mono_ns - c->began_ns) / 1000);
	return rc;
}

static int counted_fd(struct dtss_store *store)
{
	return inner_of(store)->ops->fd(inner_of(store));
}

static void counted_close(struct dtss_store *store)
{
	inner_of(store)->ops->close(inner_of(store));
	free(store);
}

int metrics_open(struct metrics **ret_metrics, struct dtss_store **store)
{
	struct counted *c = calloc(1, sizeof *c);

	if (!c) {
		(*store)->ops->close(*store);
		return DTSS_E_NOMEM;
	}
	c->ops = (struct dtss_store_ops){ sizeof c->ops,  (*store)->ops->name, counted_info, counted_load,
					  counted_submit, counted_poll,        counted_fd,   counted_close };
	c->store.ops = &c->ops;
	c->inner = *store;
	*store = &c->store;
	*ret_metrics = &c->metrics;
	return 0;
}
