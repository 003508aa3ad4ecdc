/* SPDX-License-Identifier: MIT */
/* Demands: the calls that wait for jobs, and the grants that they receive. */
#include "dtssd/base/poller.h"
#include "dtssd/lease/proxy_internal.h"

#include <string.h>
#include "dtssd/base/proxy_worker.h"

#define DECLINE_NS (1000 * NS_PER_MS) /* So long after its deadline, a call looks behind the jobs that it declines. */

static int text_equals(const struct text *a, const struct text *b)
{
	return a->len == b->len && (a->len == 0 || memcmp(a->bytes, b->bytes, a->len) == 0);
}

static void text_swap(struct text *a, struct text *b)
{
	const struct text kept = *a;

	*a = *b;
	*b = kept;
}

void demand_abandon(struct demand *d)
{
	if (d->proxy && d->room > 0)
		d->proxy->is_closed = 1;
	d->room = 0;
}

uint32_t demand_check(struct demand *d)
{
	if (d->x->status)
		d->room = 0;
	else if (exchange_left(d->x))
		demand_abandon(d);
	return d->room;
}

/* A worker that has exited must not get the next job. If the watch fails, that job is returned and costs no retry. */
static void demand_watch(const struct demand *d)
{
	struct leases *all = d->proxy->all;
	struct proxy **bucket = &all->buckets[d->proxy->bucket];
	const int fd = exchange_socket(d->x);

	if (fd >= 0 && poller_change(all->poller, fd, POLLER_CLOSED | POLLER_ONCE, bucket) != 0)
		(void)poller_add(all->poller, fd, POLLER_CLOSED | POLLER_ONCE, bucket);
}

const struct poller *leases_poller(const struct server *s)
{
	return s->leases ? s->leases->poller : NULL;
}

void leases_notice_closed(struct server *s)
{
	struct poller_event event;

	while (poller_ready(s->leases->poller, &event, 1) == 1)
		for (struct proxy *p = *(struct proxy **)event.data; p; p = p->next)
			for (struct demand *d = p->demands; d; d = d->next)
				if (demand_check(d) == 0)
					proxy_touch(p);
}

int proxy_wait(struct demand *d, const char *name, struct text *tags, struct text *handlers, struct problem *problem)
{
	struct leases *all = d->x->server->leases;
	struct dtss_worker_view view;
	const int is_known = dtss_sched_worker_get(dtss_node_sched(all->server->node), name, &view) == 0;
	const int is_other = is_known && !worker_is_proxy(&view);
	struct demand **link;
	struct proxy *p;

	if (is_other && (view.leased > 0 || (view.status == DTSS_WORKER_ONLINE && !view.stopping)))
		return problem_field(problem, DTSS_E_CONFLICT, "worker", "a name that no agent or linked program uses");
	if (all->demand_count >= LEASE_CALLS_MAX)
		return problem_set(problem, DTSS_E_FULL, "%d requests are waiting for leases; try again later",
				   LEASE_CALLS_MAX);
	if (tags->failed || handlers->failed || !(p = proxy_get(all, name, is_known && !is_other ? &view : NULL)))
		return problem_set(problem, DTSS_E_NOMEM, "%s", dtss_strerror(DTSS_E_NOMEM));
	if (is_other)
		p->incarnation = view.incarnation + 1;
	for (link = &p->demands; *link; link = &(*link)->next)
		if (!(text_equals(tags, &p->tags) && text_equals(handlers, &p->handlers)) && demand_check(*link))
			return problem_field(
				problem, DTSS_E_CONFLICT, "worker",
				"another name, because a request with other handlers, queues or tags uses it");
	text_swap(tags, &p->tags);
	text_swap(handlers, &p->handlers);
	p->wishes = d->wishes;
	p->has_asked = 1;
	p->is_closed = 0;
	*link = d;
	d->proxy = p;
	all->demand_count++;
	demand_watch(d);
	proxy_touch(p);
	return 0;
}

void proxy_heard(struct proxy *p)
{
	p->is_closed = 0;
}

void demand_withdraw(struct demand *d)
{
	struct demand **link;

	if (!d->proxy)
		return;
	for (link = &d->proxy->demands; *link != d;)
		link = &(*link)->next;
	*link = d->next;
	d->proxy->all->demand_count--;
	proxy_touch(d->proxy);
	d->proxy = NULL;
}

/* The engine repeats a recall while it applies, so one that the client has already followed is dropped. */
void demands_recall(struct proxy *p)
{
	const struct lease *l = p->leases;

	while (l && (l->is_ending || !l->return_ns))
		l = l->next;
	if (l && p->demands)
		p->demands->is_recalled = 1;
	p->is_recalled = l && !p->demands;
}

/* A demand closes with its first grant or at its deadline. It still takes what is in flight, which would otherwise go back. */
void demands_settle(struct proxy *p, struct dtss_sched *sched, uint32_t in_flight)
{
	const struct server *s = p->all->server;
	struct dtss_task_view none;

	for (struct demand *d = p->demands, *next; d; d = next) {
		const int is_due = d->is_offered && !d->blockers && (d->until_ns <= s->now.mono_ns || s->stopping);

		next = d->next;
		if (!d->closed_seq && (d->grants || is_due || d->is_recalled)) {
			(void)dtss_sched_task_get(sched, (dtss_task_id){ 0 }, &none); /* That rests on every event. */
			d->closed_seq = dtss_sched_seq(sched);
		}
		if (p->error || d->room == 0 ||
		    (d->closed_seq && (in_flight == 0 || dtss_node_stored(s->node) >= d->closed_seq))) {
			demand_withdraw(d);
			d->done(d->x, p->error);
		}
	}
	p->error = 0;
}

static int proxy_handles(const struct proxy *p, const char *name)
{
	for (size_t at = 0; name && at < p->handlers.len; at += strlen(p->handlers.bytes + at) + 1)
		if (strcmp(p->handlers.bytes + at, name) == 0)
			return 1;
	return 0;
}

void grant_place(struct proxy *p, struct grant *g)
{
	static const struct dtss_attempt_facts declined = { .size = sizeof declined,
							    .is_declined = 1,
							    .message = "the worker has no handler of this name" };
	struct server *s = p->all->server;
	struct demand *d = p->demands;
	struct grant **link;

	while (d && !(d->grants ? d->room : demand_check(d)))
		d = d->next;
	if (d && proxy_handles(p, g->spec->name)) {
		for (link = &d->grants; *link;)
			link = &(*link)->next;
		*link = g;
		d->room--;
		return;
	}
	grant_end(s, g, d ? &declined : &grant_undelivered);
	for (; d; d = d->next)
		if (!d->grants && s->now.mono_ns < d->until_ns + DECLINE_NS)
			d->closed_seq = d->is_offered = 0;
}
