/* SPDX-License-Identifier: MIT */
/* When a proxy sends a heartbeat, and what the heartbeat contains. */
#include "dtssd/lease/proxy_internal.h"

#include <string.h>
#include "common/packed.h"

#define REVIEW_NS (20 * NS_PER_MS) /* The engine recalls prefetched attempts only in response to a heartbeat. */

int proxy_is_silent(const struct proxy *p)
{
	return !p->beat_ns || p->beat_ns + p->all->heartbeat_ns <= p->all->server->now.mono_ns;
}

/* A late success counts only until its task is assigned again, so the worker asks for nothing until that is decided. */
static int proxy_has_late_success(const struct proxy *p)
{
	for (const struct report *r = p->reports; r; r = r->next)
		if (r->is_late)
			return 1;
	return 0;
}

/*
 * Sets the slots of a load, of which needed are occupied or asked for. Unless the client states them, they grow at once, and
 * shrink only while the worker is idle.
 */
static void proxy_set_slots(const struct proxy *p, uint32_t needed, struct load *load)
{
	/* During the wait after a restore, a claimed slot would pass for an unknown attempt, and prolong the wait. */
	if (dtss_node_paused(p->all->server->node) & DTSS_PAUSE_RESTORE)
		load->slots = needed;
	else if (p->wishes.slots)
		load->slots = p->wishes.slots;
	else
		load->slots = needed > p->slots || (load->wanted && proxy_is_silent(p)) ? needed : p->slots;
	load->unoffered = load->slots > needed ? load->slots - needed : 0;
	/* The engine prefetches nothing while a slot is claimed, so one claim closes a full worker whose client is not asking. */
	if (p->wishes.prefetch && needed > 0 && !load->unoffered && load->wanted <= load->in_flight)
		load->unoffered = 1;
}

struct load proxy_load(struct proxy *p, struct dtss_sched *sched)
{
	const struct server *s = p->all->server;
	struct dtss_worker_view view = { 0 };
	struct load load = { 0 };
	uint32_t known = 0, needed = 0;

	for (struct lease **link = &p->leases, *l; (l = *link);) {
		if (!dtss_sched_fence_live(sched, l->held.task, l->held.fence)) {
			*link = l->next;
			lease_free(l);
			continue;
		}
		known++;
		needed += !l->is_ending && (l->is_renewed || lease_expires_ns(s, l) > s->now.mono_ns);
		link = &l->next;
	}
	(void)dtss_sched_worker_get(sched, p->name, &view);
	load.is_online = view.status == DTSS_WORKER_ONLINE;
	load.in_flight = view.leased > known ? view.leased - known : 0;
	for (const struct demand *d = proxy_has_late_success(p) ? NULL : p->demands; d; d = d->next)
		load.wanted += d->closed_seq ? 0 : d->room;
	needed = (uint32_t)earlier(needed + (load.wanted > load.in_flight ? load.wanted : load.in_flight), LEASES_MAX);
	proxy_set_slots(p, needed, &load);
	return load;
}

/* An attempt stays listed until its start is reported, because the engine would otherwise repeat the assignment. */
static void heartbeat_list(struct proxy *p, struct dtss_message_heartbeat *m)
{
	struct leases *all = p->all;
	const uint64_t now_ns = all->server->now.mono_ns;

	for (struct report *r = p->reports; r && m->report_count < DTSS_HEARTBEAT_REPORTS_MAX; r = r->next) {
		struct dtss_report *sent = &all->reports[m->report_count];
		struct dtss_typed_outcome outcome = r->outcome;

		if (r->number || r->awaits_log)
			continue;
		r->number = m->heartbeat.number;
		if ((r->is_provisional = r->is_storing))
			outcome.circumstance = DTSS_CIRCUMSTANCE_PROVISIONAL;
		*sent = (struct dtss_report){ sizeof *sent, r->task, r->fence, r->attempt, DTSS_REPORT_ENDED, { 0 } };
		m->report_count += dtss_outcome_pack(&outcome, &sent->outcome, r->packed) == 0;
	}
	for (struct lease *l = p->leases; l && m->heartbeat.held_count < LEASES_MAX; l = l->next) {
		const struct dtss_held *h = &l->held;
		const int is_due = l->start_ns || l->is_renewed || lease_is_held(l, now_ns) || h->fence <= p->unheard;

		if (l->is_ending || !is_due)
			continue;
		if (l->start_ns && l->start_ns <= now_ns && m->report_count < DTSS_HEARTBEAT_REPORTS_MAX) {
			all->reports[m->report_count++] =
				(struct dtss_report){ sizeof(struct dtss_report), h->task, h->fence, h->attempt,
						      DTSS_REPORT_STARTED,        { 0 } };
			l->start_ns = 0;
		}
		if (!l->is_claimed) /* Its worker may have died with the previous leader, when the job was still short. */
			m->heartbeat.flags |= DTSS_HEARTBEAT_NO_EXTENSION;
		l->held.state = l->return_ns ? DTSS_ATTEMPT_LEASED : DTSS_ATTEMPT_RUNNING;
		l->is_renewed = 0;
		l->timeout_ns = lease_timeout_ns(all->server, l);
		l->listed_ns = now_ns;
		l->listed_number = m->heartbeat.number;
		all->held[m->heartbeat.held_count++] = *h;
	}
}

void heartbeat_make(struct proxy *p, struct dtss_sched *sched)
{
	const struct load load = proxy_load(p, sched);
	struct leases *all = p->all;
	struct dtss_heartbeat *hb = &all->message.u.heartbeat.heartbeat;

	all->message = (struct dtss_message){ .size = sizeof all->message, .type = DTSS_MESSAGE_HEARTBEAT };
	all->message.u.heartbeat.reports = all->reports;
	*hb = (struct dtss_heartbeat){ .size = sizeof *hb, .name = p->name, .tags = all->tags, .held = all->held };
	hb->kind = DTSS_WORKER_AGENT;
	hb->incarnation = p->incarnation;
	hb->number = ++all->number;
	hb->epoch = all->node.epoch;
	hb->fence_seen = p->unheard;
	hb->flags = (p->members_version = all->members_version) << DTSS_HEARTBEAT_MEMBERS_SHIFT;
	for (size_t at = 0; at < p->tags.len; at += strlen(p->tags.bytes + at) + 1)
		all->tags[hb->tag_count++] = p->tags.bytes + at;
	if (p->wishes.extended_leases && hb->tag_count < DTSS_WORKER_TAGS_MAX)
		all->tags[hb->tag_count++] = EXTENDED_TAG;
	else
		hb->flags |= DTSS_HEARTBEAT_NO_EXTENSION;
	if (p->wishes.prefetch && p->has_asked)
		hb->flags |= DTSS_HEARTBEAT_RECEIVED;
	if (p->wishes.prefetch && hb->tag_count < DTSS_WORKER_TAGS_MAX) {
		packed_prefetch_tag(all->prefetch_tag, p->wishes.prefetch);
		all->tags[hb->tag_count++] = all->prefetch_tag;
	}
	heartbeat_list(p, &all->message.u.heartbeat);
	hb->max_tasks = p->slots = load.slots;
	hb->used = (p->unoffered = load.unoffered) + (uint32_t)hb->held_count;
	for (struct demand *d = p->demands; d; d = d->next)
		d->is_offered = 1;
	p->unheard = p->has_asked = 0;
	p->knows_leave = all->server->leaving;
	p->beat_ns = all->server->now.mono_ns;
	proxy_touch(p);
}

/*
 * An extended lease does not keep a silent worker online, and its end does not revive the worker, so that an operator can
 * forget it.
 */
int proxy_has_news(struct proxy *p, struct load load)
{
	const struct server *s = p->all->server;
	const uint64_t now_ns = s->now.mono_ns;
	const int has_new_load = load.slots != p->slots || load.unoffered != p->unoffered;
	int has_news = (has_new_load && load.is_online) || p->unheard;
	int is_alive = p->demands != NULL;

	p->due_ns = (proxy_is_silent(p) ? now_ns : p->beat_ns) + p->all->heartbeat_ns;
	for (const struct report *r = p->reports; r; r = r->next)
		has_news |= !r->number && !r->awaits_log;
	for (const struct demand *d = p->demands; d; d = d->next) {
		has_news |= !d->is_offered;
		p->due_ns = earlier(p->due_ns, d->until_ns);
	}
	for (const struct lease *l = p->leases; l; l = l->next) {
		has_news |= !l->is_ending && (l->is_renewed || (l->start_ns && l->start_ns <= now_ns));
		if (lease_is_held(l, now_ns)) {
			has_news |= p->beat_ns + REVIEW_NS <= now_ns;
			p->due_ns = earlier(p->due_ns, p->beat_ns + REVIEW_NS);
		}
		is_alive |= lease_term_end_ns(l, leases_period_ms(s)) > now_ns;
		p->due_ns = earlier(p->due_ns, l->start_ns ? l->start_ns : lease_expires_ns(s, l));
	}
	has_news |= p->leases && s->leaving && !p->knows_leave;
	return has_news || (is_alive && (proxy_is_silent(p) || p->members_version != p->all->members_version));
}
