/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "core/driver.h"
#include "node/features.h"

/*
 * A closing leader knows two things that the next one could only wait to find out: the attempts that its own worker never
 * took, and the workers that it never told of the grace period. If this commit fails, leases decide as after a crash.
 */

/* Takes the completions that are ready, and drops all but the commit's. Returns 0 if the commit has failed. */
static int last_poll(struct dtss_node *n, struct dtss_time now)
{
	struct dtss_store_done done;
	int i;

	for (i = 0; i < DTSS_STORE_OPS_MAX && n->commit_serial != 0; i++) {
		memset(&done, 0, sizeof done);
		done.size = sizeof done;
		if (n->store->ops->poll(n->store, &done) != 1)
			break;
		if (done.token != n->commit_serial)
			continue;
		if (done.result < 0)
			return 0;
		node_committed(n, now, 0);
	}
	return 1;
}

/* Returns 1 when no commit is in flight any more. */
static int last_wait(struct dtss_node *n, struct dtss_time now, struct node_patience *p)
{
	while (last_poll(n, now) && n->commit_serial != 0 && node_store_wait(n, p))
		continue;
	return n->commit_serial == 0;
}

/* Returns 1 if there is a list to store. */
static int last_put_unreached(struct dtss_node *n, struct dtss_time now)
{
	const size_t len = n->away_ms > 0 ? absence_encode_unreached(n->sched, NULL, 0) : 0;
	void *list = len > 0 ? n->mem.alloc(n->mem.ctx, len) : NULL;
	int rc;

	if (list == NULL)
		return 0;
	rc = node_engine_put(n, now, ABSENCE_UNREACHED, list, absence_encode_unreached(n->sched, list, len));
	n->mem.release(n->mem.ctx, list, len);
	return rc == 0;
}

void node_last_commit(struct dtss_node *n)
{
	const struct dtss_time start = { 0, 0 };
	struct node_patience p = node_patience(n, start);
	struct dtss_time now;
	int changed;

	if (n->state != DTSS_NODE_LEADING || n->sched == NULL || n->torn)
		return;
	now.mono_ns = n->awake_ns > n->trace.now.mono_ns ? n->awake_ns : n->trace.now.mono_ns;
	now.wall_ns = (int64_t)(now.mono_ns + n->wall_offset);
	p.until_ns = node_ns_after(start, DTSS_NODE_CLOSE_WAIT_MS);
	n->leaving = 1;
	changed = node_local_release(n, now);
	changed |= last_put_unreached(n, now);
	if (changed && last_wait(n, now, &p) && node_commit(n, now) && n->sched != NULL)
		(void)last_wait(n, now, &p);
}
