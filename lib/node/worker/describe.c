/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "core/driver.h"
#include "node/worker/local.h"
#include "node/worker/tune.h"

/*
 * The worker in this process tells the leader where it runs. A leader accepts that only for a registered worker, and keeps it
 * in memory. So the description follows an accepted heartbeat: the first of each link and of each epoch.
 */

#define DESCRIBE_REPEAT_MS 60000 /* This repairs a lost description, for example of a worker that was forgotten. */

void dtss_private_describe(struct dtss_node *n, const struct dtss_worker_process *process)
{
	struct node_description *d = &n->local->description;

	DTSS_ASSERT(process->host[0] != '\0' && strlen(process->host) < sizeof d->host);
	*d = (struct node_description){ .process = *process };
	d->process.host = memcpy(d->host, process->host, strlen(process->host) + 1);
}

void node_describe_accepted(struct dtss_node *n, struct dtss_time now, uint64_t epoch)
{
	struct node_description *d = &n->local->description;
	const int may_be_unknown = epoch != d->epoch || n->linked->dialed_ns != d->dialed_ns;

	if (d->process.host == NULL || (!may_be_unknown && now.mono_ns < d->repeat_ns))
		return;
	d->is_due = 1;
	d->epoch = epoch;
	d->dialed_ns = n->linked->dialed_ns;
	d->repeat_ns = node_ns_after(now, DESCRIBE_REPEAT_MS);
}

/* Errors are ignored, because the next repetition makes up for them. */
int node_describe_pump(struct dtss_node *n, struct dtss_time now)
{
	const struct node_linked *l = n->linked;
	struct node_description *d = &n->local->description;
	const struct dtss_worker_description description = { .size = sizeof description,
							     .worker = l->wire != NULL ? l->worker : n->cfg.worker,
							     .incarnation = n->local->incarnation,
							     .process = d->process };
	const struct dtss_request request = { .size = sizeof request,
					      .type = DTSS_REQUEST_DESCRIBE_WORKER,
					      .u.description = &description };
	struct node_request *r;

	if (!d->is_due)
		return 0;
	d->is_due = 0;
	if (n->sched != NULL)
		(void)description_set(n->sched, &description);
	if (l->wire == NULL || l->state != LINKED_HERE)
		return 0;
	r = node_request_new(n, 0, request.type);
	if (r == NULL)
		return 0;
	r->waited = NODE_GIVEN_UP;
	node_request_begin(n, now, r, &request);
	return 1;
}
