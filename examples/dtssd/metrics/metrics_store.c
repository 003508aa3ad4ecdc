/* SPDX-License-Identifier: MIT */
#include "dtssd/metrics/metrics.h"

#include "common/log.h"
#include "dtssd/store/shim.h"

/* Stands between the node and its store, and looks at the clock when a commit goes in and when its answer comes out. */
struct counted {
	struct shim shim;  /* first */
	uint64_t began_ns; /* the commit that is under way: there is one at a time */
	const char *name;
	enum store_type type;
	struct metrics metrics;
};

static int counted_submit(struct dtss_store *store, const struct dtss_store_op *op, uint64_t token)
{
	struct counted *c = (struct counted *)store;

	if (op->type == DTSS_STORE_COMMIT)
		c->began_ns = dtss_now().mono_ns;
	return c->shim.inner->ops->submit(c->shim.inner, op, token);
}

static const char *slow_commit_causes(enum store_type type)
{
	if (type == STORE_TYPE_LOCAL)
		return "the store's disk for errors and other writers";
	if (type == STORE_TYPE_RAFT)
		return "the network between the members, and their disks";
	return "the network to the database server, and that server's disk and load";
}

static void count_commit(struct counted *c, int result, uint64_t us)
{
	struct metrics *m = &c->metrics;
	size_t class = 0;

	if (us > METRICS_COMMIT_SLOW_US)
		log_line(LOG_WARNING, "a commit to %s took %llu s; check %s", c->name,
			 (unsigned long long)((us + 500000) / 1000000), slow_commit_causes(c->type));
	if (result != 0) {
		m->commits_failed++;
		m->commits_full += result == DTSS_E_NOSPC;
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
	int rc = c->shim.inner->ops->poll(c->shim.inner, ret_done);

	if (rc == 1 && ret_done->type == DTSS_STORE_COMMIT)
		count_commit(c, ret_done->result, (dtss_now().mono_ns - c->began_ns) / 1000);
	return rc;
}

int metrics_open(struct metrics **ret_metrics, struct dtss_store **store, const char *name, enum store_type type)
{
	struct counted *c = shim_open(store, sizeof *c);

	if (!c)
		return DTSS_E_NOMEM;
	c->shim.ops.submit = counted_submit;
	c->shim.ops.poll = counted_poll;
	c->name = name;
	c->type = type;
	c->metrics.started_s = (uint64_t)dtss_now().wall_ns / 1000000000;
	*ret_metrics = &c->metrics;
	return 0;
}
