/* SPDX-License-Identifier: MIT */
/* The proxies' part of the event loop: visits those that are touched or due, and rebuilds them under a new leader. */
#include "dtssd/lease/proxy_internal.h"

#include <dtss/connection.h>

static void proxy_look(struct proxy *p, struct dtss_sched *sched)
{
	struct leases *all = p->all;
	const int is_silent = proxy_is_silent(p);

	for (struct demand *d = p->demands; d && is_silent; d = d->next)
		(void)demand_check(d);
	proxy_send_description(p, sched);
	reports_settle(p);
	if (p->is_recalled)
		demands_recall(p);
	demands_settle(p, sched, proxy_load(p, sched).in_flight);
	p->is_closed &= !p->demands; /* Another call of the same worker still waits. */
	p->is_touched = 0;
	if (proxy_has_news(p, proxy_load(p, sched)) && !p->is_beating) {
		p->is_beating = 1;
		p->next_beat = all->beats;
		all->beats = p;
	}
	/* The proxy's own heartbeats make the worker online, so this is repeated after each of them. */
	if (p->is_closed && !p->is_beating)
		dtss_node_connection_closed(all->server->node, all->server->now, p->name, p->incarnation, all->number);
	if (p->due_ns < all->server->now.mono_ns)
		p->due_ns = all->server->now.mono_ns;
	p->due_ns += SWEEP_NS - p->due_ns % SWEEP_NS; /* On a grid, a large fleet needs few sweeps. */
	all->bucket_due_ns[p->bucket] = earlier(all->bucket_due_ns[p->bucket], p->due_ns);
	all->due_ns = earlier(all->due_ns, p->due_ns);
	if (is_silent && !p->is_beating && !p->demands && !p->leases && !p->reports)
		proxy_free(p);
}

void leases_reset(struct leases *all)
{
	struct demand *d;
	struct report *r;

	all->node.epoch = 0;
	for (size_t i = 0; i < PROXY_BUCKETS; i++) {
		for (struct proxy *p = all->buckets[i], *next; p; p = next) {
			p->is_touched = 1; /* That keeps it out of the list. */
			while ((d = p->demands)) {
				demand_withdraw(d);
				d->done(d->x, DTSS_E_NOT_LEADER);
			}
			while ((r = p->reports)) {
				report_withdraw(r);
				r->done(r, DTSS_E_NOT_LEADER);
			}
			next = p->next;
			proxy_free(p);
		}
	}
	all->touched = all->beats = NULL;
	all->members_version = 0;
	all->heartbeat_ns = DTSS_HEARTBEAT_MS_DEFAULT * NS_PER_MS;
}

/* A client may hold any attempt that the previous leader has assigned, so a new leader reports it as started, unless it was
 * prefetched. */
const uint8_t *leases_identity(struct server *s)
{
	struct dtss_task_filter filter = { .limit = 1 };
	struct dtss_sched *sched = dtss_node_sched(s->node);
	struct dtss_node_info node = { .size = sizeof node };
	struct leases *all = s->leases;
	struct dtss_task_view task;
	struct holding holding;

	if (sched)
		dtss_node_info(s->node, &node);
	if (node.epoch != all->node.epoch) {
		leases_reset(all);
		all->node = node;
		filter.states = 1U << DTSS_TASK_LEASED | 1U << DTSS_TASK_RUNNING | 1U << DTSS_TASK_CANCELLED;
		while (sched && dtss_sched_task_next(sched, &filter, &task) == 0) {
			filter.after = task.id.v;
			(void)holding_find(all, NULL, task.id, 0, &holding);
		}
	}
	return node.epoch ? all->node.identity : NULL;
}

/* Touches the bucket's proxies that are due, and returns the earliest deadline of the others. */
static uint64_t bucket_sweep(const struct server *s, struct proxy *first)
{
	uint64_t due_ns = DTSS_NEVER;

	for (struct proxy *p = first; p; p = p->next) {
		if (p->due_ns <= s->now.mono_ns || s->leaving)
			proxy_touch(p);
		else
			due_ns = earlier(due_ns, p->due_ns);
	}
	return due_ns;
}

void leases_step(struct server *s)
{
	struct leases *all = s->leases;

	if (!leases_identity(s))
		return;
	if (all->due_ns <= s->now.mono_ns || s->leaving) {
		all->due_ns = DTSS_NEVER;
		for (size_t i = 0; i < PROXY_BUCKETS; i++) {
			if (all->bucket_due_ns[i] <= s->now.mono_ns || s->leaving)
				all->bucket_due_ns[i] = bucket_sweep(s, all->buckets[i]);
			all->due_ns = earlier(all->due_ns, all->bucket_due_ns[i]);
		}
	}
	for (struct proxy *p; (p = all->touched);) {
		all->touched = p->next_touched;
		proxy_look(p, dtss_node_sched(s->node));
	}
}

uint64_t leases_next_ns(const struct server *s)
{
	const struct leases *all = s->leases;

	if (!all->node.epoch)
		return DTSS_NEVER;
	return all->touched || all->beats ? 0 : all->due_ns;
}
