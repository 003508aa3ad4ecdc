/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "node/kernel/node.h"

/* Giving up the leader lease. If RESIGN does not reach the store, the other nodes wait until the term is over. */

void node_resign(struct dtss_node *n)
{
	struct dtss_store_op op;

	if (n->epoch != 0 && n->store_info.lead_expires) {
		memset(&op, 0, sizeof op);
		op.type = DTSS_STORE_RESIGN;
		op.u.renew.epoch = n->epoch;
		(void)node_store_submit(n, &op, &n->resign_serial);
	}
	node_renew_forget(n);
}

/* Takes the completions that are ready. Only those that the farewell waits for still matter. */
static void resign_poll(struct dtss_node *n, uint64_t *member_serial)
{
	struct dtss_store_done done;
	int i;

	for (i = 0; i < DTSS_STORE_OPS_MAX; i++) {
		memset(&done, 0, sizeof done);
		done.size = sizeof done;
		if (n->store->ops->poll(n->store, &done) != 1)
			return;
		if (done.token == n->resign_serial) {
			n->resign_serial = 0;
		} else if (done.token == *member_serial) {
			*member_serial = 0;
		} else if (done.token == n->lead_serial) {
			n->lead_serial = 0;
			n->epoch = done.result == 0 ? done.u.epoch : 0;
			node_resign(n);
		}
	}
}

void node_farewell(struct dtss_node *n)
{
	const struct dtss_time start = { 0, 0 };
	struct node_patience p = node_patience(n, start);
	uint64_t member_serial;

	if (n->store == NULL || !n->store_info.lead_expires || (n->state == DTSS_NODE_FAILED && n->cluster == NULL))
		return;
	p.until_ns = node_ns_after(start, DTSS_NODE_CLOSE_WAIT_MS);
	node_resign(n);
	member_serial = node_member_remove(n);
	do
		resign_poll(n, &member_serial);
	while ((n->resign_serial != 0 || n->lead_serial != 0 || member_serial != 0) && node_store_wait(n, &p));
}
