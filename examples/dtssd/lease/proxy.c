/* SPDX-License-Identifier: MIT */
#include "dtssd/lease/proxy.h"

#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <unistd.h>
#include "common/legacy.h"
#include "common/names.h"
#include "common/utf8.h"

#define PROXY_BUCKETS 1024
#define SWEEP_NS (HTTP_WAIT_GRID_MS * NS_PER_MS)
#define START_NS (20 * NS_PER_MS)     /* A shorter job needs no commit for its start, which its end implies. */
#define REVIEW_NS (20 * NS_PER_MS)    /* The engine recalls prefetched attempts only in response to a heartbeat. */
#define DECLINE_NS (1000 * NS_PER_MS) /* So long after its deadline, a call looks behind the jobs that it declines. */
#define EXTENDED_TAG                                                                                                   \
	"dtss:extended" /* The engine stores a worker's tags, so the next leader knows what it has asked for. */

struct lease {
	struct lease *next;
	struct dtss_held held;
	uint64_t start_ns;  /* when to report the start; 0: that is done, or it has not started */
	uint64_t return_ns; /* when the client gives up this prefetched attempt; 0: it has started */
	uint64_t timeout_ms, timeout_ns;
	uint64_t listed_ns, listed_number; /* of the last heartbeat that listed it; 0: none did */
	uint64_t extended_ms;              /* the length of its extended lease; 0: it has none */
	uint64_t promised_ns;              /* The engine has confirmed that it waits until then. */
	int is_claimed;                    /* This leader has assigned it, or has heard from its client. */
	int is_renewed, is_ending;
};

struct proxy {
	struct leases *all;
	struct proxy *next, *next_touched, *next_beat;
	int is_touched, is_beating, is_recalled, error;
	int has_asked; /* A request for jobs has come since the last heartbeat, so the previous response has arrived. */
	uint32_t bucket;
	struct wishes wishes;
	struct text tags, handlers;
	struct demand *demands;
	struct lease *leases;
	struct report *reports;
	uint64_t incarnation;
	uint64_t unheard; /* The engine assigns nothing until a heartbeat has seen this fencing token; or 0. */
	uint32_t slots, unoffered, members_version; /* as of the last heartbeat */
	int knows_leave;                            /* likewise; a shutdown waits for every busy worker's heartbeat */
	uint64_t beat_ns, due_ns;
	char name[];
};

struct leases {
	struct dtss_transport transport; /* first */
	struct dtss_transport *agents;
	struct server *server;
	struct dtss_node_info node; /* Its epoch is 0 unless the node leads. */
	struct proxy *buckets[PROXY_BUCKETS], *touched, *beats;
	uint64_t bucket_due_ns[PROXY_BUCKETS]; /* No proxy in the bucket is due earlier, so a sweep can skip it. */
	int epoll; /* reports the bucket of a worker whose client has closed its connection */
	size_t demand_count;
	uint64_t number, heartbeat_ns, due_ns;
	uint32_t members_version;
	struct dtss_message message; /* the heartbeat that the node is reading */
	const char *tags[DTSS_WORKER_TAGS_MAX];
	char prefetch_tag[DTSS_TAG_LEN_MAX + 1];
	struct dtss_held held[LEASES_MAX];
	struct dtss_report reports[DTSS_HEARTBEAT_REPORTS_MAX];
};

/* A worker's slots are stored, but its own count of used slots is not. Those that no call asks for are therefore claimed as used. */
struct load {
	uint32_t in_flight; /* assignments that wait for their commit */
	uint32_t wanted;    /* by open demands */
	uint32_t slots, unoffered;
	int is_online;
};

const struct dtss_attempt_facts grant_undelivered = { .size = sizeof grant_undelivered,
						      .cause = DTSS_CAUSE_REJECTED,
						      .message = "no request of the worker was waiting for it" };

static uint64_t earlier(uint64_t a, uint64_t b)
{
	return a < b ? a : b;
}

uint64_t leases_period_ms(const struct server *s)
{
	return s->sched->lease_ms ? s->sched->lease_ms : DTSS_LEASE_MS_DEFAULT;
}

int worker_is_proxy(const struct dtss_worker_view *worker)
{
	return names_include(worker->tags, worker->tag_count, LEASE_TAG);
}

void proxy_touch(struct proxy *p)
{
	if (!p || p->is_touched)
		return;
	p->is_touched = 1;
	p->next_touched = p->all->touched;
	p->all->touched = p;
}

static uint32_t proxy_bucket(const char *name)
{
	return (uint32_t)((text_hash(TEXT_HASH, name, strlen(name)) >> 20) % PROXY_BUCKETS);
}

static struct proxy **proxy_link(struct leases *all, const char *name)
{
	struct proxy **link = &all->buckets[proxy_bucket(name)];

	while (*link && strcmp((*link)->name, name) != 0)
		link = &(*link)->next;
	return link;
}

/* known is the engine's record of a proxy with this name, or NULL. Returns NULL if there is no memory. */
static struct proxy *proxy_get(struct leases *all, const char *name, const struct dtss_worker_view *known)
{
	struct proxy **link = proxy_link(all, name), *p = *link;

	if (p || !(p = calloc(1, sizeof *p + strlen(name) + 1)))
		return p;
	*p = (struct proxy){ .all = all, .incarnation = known ? known->incarnation : 1 };
	p->bucket = proxy_bucket(name);
	memcpy(p->name, name, strlen(name) + 1);
	p->slots = known ? known->max_tasks : 1;
	for (size_t i = 0; known && i < known->tag_count; i++) {
		if (strcmp(known->tags[i], EXTENDED_TAG) == 0)
			p->wishes.extended_leases = 1;
		else if (!legacy_tag_is_prefetch(known->tags[i]))
			text_add(&p->tags, known->tags[i], strlen(known->tags[i]) + 1);
	}
	if (p->tags.failed) {
		free(p);
		return NULL;
	}
	proxy_touch(p);
	return *link = p;
}

static struct lease *lease_find(const struct proxy *p, uint64_t fence)
{
	struct lease *l = p->leases;

	while (l && l->held.fence != fence)
		l = l->next;
	return l;
}

static void lease_start(struct lease *l, uint64_t now_ns)
{
	l->return_ns = 0;
	l->start_ns = now_ns + START_NS;
	if (l->timeout_ms)
		l->timeout_ns = now_ns + l->timeout_ms * NS_PER_MS;
}

static int task_waits_for_slot(struct dtss_sched *sched, dtss_task_id id)
{
	struct dtss_typed_outcome outcome = { .size = sizeof outcome };
	struct dtss_task_view task;

	if (!sched || dtss_sched_task_get(sched, id, &task) != 0 || task.attempt_count != 1)
		return 0;
	dtss_outcome_unpack(&task.attempts->outcome, &outcome, NULL);
	return outcome.circumstance == DTSS_CIRCUMSTANCE_PREFETCHED;
}

/* A timeout starts again under a new leader, as it does in the engine, so that an outage cannot use it up. */
static struct lease *lease_add(struct proxy *p, struct dtss_held held, uint64_t timeout_ms)
{
	const struct server *s = p->all->server;
	struct lease *l = malloc(sizeof *l);

	if (!l)
		return NULL;
	*l = (struct lease){ .next = p->leases, .held = held, .timeout_ms = timeout_ms, .timeout_ns = DTSS_NEVER };
	if (task_waits_for_slot(dtss_node_sched(s->node), held.task))
		l->return_ns = s->now.mono_ns + DTSS_PREFETCH_WAIT_MS * NS_PER_MS;
	else
		lease_start(l, s->now.mono_ns);
	proxy_touch(p);
	return p->leases = l;
}

/* Returns 1 if the client may still hold the attempt without having started it. */
static int lease_is_held(const struct lease *l, uint64_t now_ns)
{
	return !l->is_ending && l->return_ns > now_ns;
}

/* Returns a time shortly before a lease of this length ends. */
static uint64_t lease_end_ns(const struct lease *l, uint64_t length_ms)
{
	return l->listed_ns ? l->listed_ns + length_ms * NS_PER_MS - 2 * SWEEP_NS : DTSS_NEVER;
}

/* Returns a time shortly before the engine frees the attempt's slot, which no call may be waiting for. */
static uint64_t lease_expires_ns(const struct server *s, const struct lease *l)
{
	return lease_end_ns(l, l->extended_ms > leases_period_ms(s) ? l->extended_ms : leases_period_ms(s));
}

/* As in the engine, a silence that only an extended lease has bridged does not count: the job may have finished in time. */
static uint64_t lease_timeout_ns(const struct server *s, const struct lease *l)
{
	const uint64_t silence_ns = s->now.mono_ns - l->listed_ns;
	const int is_bridged = l->extended_ms && silence_ns > leases_period_ms(s) * NS_PER_MS;

	return is_bridged && l->timeout_ns != DTSS_NEVER ? l->timeout_ns + silence_ns : l->timeout_ns;
}

/* A fence of 0 selects the task's last attempt. */
static int holding_find(struct leases *all, const struct dtss_principal *principal, dtss_task_id id, uint64_t fence,
			struct holding *ret)
{
	struct dtss_sched *sched = dtss_node_sched(all->server->node);
	char name[DTSS_NAME_LEN_MAX + 1];
	struct dtss_worker_view worker;
	struct dtss_attempt_view attempt;
	struct dtss_task_view task;
	uint64_t timeout_ms;
	struct lease *l;
	size_t at;

	if (!sched || dtss_sched_task_get(sched, id, &task) != 0 || task.attempt_count == 0)
		return 0;
	for (at = task.attempt_count - 1; fence && at > 0 && task.attempts[at].fence != fence;)
		at--;
	attempt = task.attempts[at];
	timeout_ms = task.spec->timeout_ms;
	snprintf(name, sizeof name, "%s", attempt.worker);
	*ret = (struct holding){ .attempt = attempt.attempt, .is_live = attempt.state != DTSS_ATTEMPT_ENDED };
	ret->is_last = at == task.attempt_count - 1;
	if ((fence && attempt.fence != fence) || (!ret->is_live && attempt.outcome.cause != DTSS_CAUSE_LOST) ||
	    dtss_sched_worker_get(sched, name, &worker) != 0 || !worker_is_proxy(&worker) ||
	    !dtss_principal_may_worker(principal, DTSS_RIGHT_WORK, &worker) ||
	    !(ret->proxy = proxy_get(all, name, &worker)))
		return 0;
	if (!ret->is_live)
		return 1;
	if (!(l = lease_find(ret->proxy, attempt.fence)))
		l = lease_add(ret->proxy, (struct dtss_held){ id, attempt.fence, attempt.attempt, 0 }, timeout_ms);
	if (attempt.state == DTSS_ATTEMPT_STOPPING)
		ret->stop = DTSS_CAUSE_CANCEL;
	else if (l && lease_timeout_ns(all->server, l) <= all->server->now.mono_ns)
		ret->stop = DTSS_CAUSE_TIMEOUT;
	return l != NULL;
}

int proxy_find(const struct exchange *x, dtss_task_id task, uint64_t fence, struct holding *ret_holding)
{
	return fence && holding_find(x->server->leases, x->principal, task, fence, ret_holding);
}

void proxy_start(struct proxy *p, uint64_t fence)
{
	struct lease *l = lease_find(p, fence);

	if (l->return_ns)
		lease_start(l, p->all->server->now.mono_ns);
	proxy_touch(p);
}

void proxy_extend(struct proxy *p, uint64_t fence)
{
	struct lease *l = lease_find(p, fence);

	l->is_renewed = l->is_claimed = 1;
	proxy_start(p, fence);
}

uint64_t leases_extended_ms(const struct server *s, const char *worker, uint64_t fence)
{
	const struct proxy *p = *proxy_link(s->leases, worker);
	const struct lease *l = p ? lease_find(p, fence) : NULL;

	return l && l->promised_ns > s->now.mono_ns ? (l->promised_ns - s->now.mono_ns) / NS_PER_MS : 0;
}

/* ---- reports ---- */

static void report_send(struct proxy *p, struct report *r)
{
	struct lease *l = lease_find(p, r->fence);

	r->is_late = !l;
	r->proxy = p;
	r->next = p->reports;
	p->reports = r;
	if (l)
		l->is_ending = 1;
	proxy_touch(p);
}

void proxy_report(struct proxy *p, struct report *r, const struct dtss_attempt_facts *facts)
{
	r->outcome.size = sizeof r->outcome;
	(void)dtss_attempt_classify(facts, &r->outcome);
	r->outcome.has_duration = (r->outcome.duration_ms = r->duration_ms) != 0;
	if (r->outcome.message)
		r->outcome.message = utf8_cut(r->message, sizeof r->message, r->outcome.message);
	report_send(p, r);
}

void proxy_return(struct proxy *p, struct report *r)
{
	r->outcome = (struct dtss_typed_outcome){ .size = sizeof r->outcome,
						  .cause = DTSS_CAUSE_RELEASED,
						  .circumstance = DTSS_CIRCUMSTANCE_PREFETCHED,
						  .message = "the worker returned the task without starting it" };
	report_send(p, r);
}

void report_withdraw(struct report *r)
{
	struct report **link;
	struct lease *l;

	if (!r->proxy)
		return;
	for (link = &r->proxy->reports; *link != r;)
		link = &(*link)->next;
	*link = r->next;
	if ((l = lease_find(r->proxy, r->fence)))
		l->is_ending = 0;
	proxy_touch(r->proxy);
	r->proxy = NULL;
}

static void report_free(struct report *report, int result)
{
	(void)result; /* After a failure, the lease expires. */
	free(report);
}

void grant_end(struct server *s, struct grant *g, const struct dtss_attempt_facts *facts)
{
	struct report *r = NULL;
	struct holding h;

	if (facts && s->leases && s->leases->node.epoch && holding_find(s->leases, NULL, g->task, g->fence, &h) &&
	    (r = malloc(sizeof *r))) {
		*r = (struct report){ .done = report_free, .task = g->task, .fence = g->fence, .attempt = g->attempt };
		proxy_report(h.proxy, r, facts);
	}
	dtss_spec_free(g->spec, dtss_mem_libc());
	free(g);
}

/* Only some stores commit a result together with a provisional success. For the others, the success follows the result. */
static void reports_settle(struct proxy *p)
{
	for (struct report *r = p->reports, *next; r; r = next) {
		next = r->next;
		if (!r->is_answered || r->is_storing)
			continue;
		if (r->is_provisional && r->result == DTSS_E_AGAIN) {
			r->number = r->is_answered = 0;
			continue;
		}
		report_withdraw(r);
		r->done(r, r->result);
		next = p->reports; /* The callback may have withdrawn others. */
	}
}

/* ---- demands ---- */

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

/* Returns its room, after checking that its client is still there. */
static uint32_t demand_check(struct demand *d)
{
	if (d->x->status || exchange_left(d->x))
		d->room = 0;
	return d->room;
}

/* A worker that has exited must not get the next job. If the watch fails, that job is returned and costs no retry. */
static void demand_watch(const struct demand *d)
{
	struct epoll_event event = { .events = EPOLLRDHUP | EPOLLONESHOT, .data.u32 = d->proxy->bucket };
	const int epoll = d->proxy->all->epoll, fd = exchange_socket(d->x);

	if (fd >= 0 && epoll_ctl(epoll, EPOLL_CTL_MOD, fd, &event) != 0)
		(void)epoll_ctl(epoll, EPOLL_CTL_ADD, fd, &event);
}

int leases_closed_fd(const struct server *s)
{
	return s->leases ? s->leases->epoll : -1;
}

void leases_notice_closed(struct server *s)
{
	struct epoll_event event;

	while (epoll_wait(s->leases->epoll, &event, 1, 0) == 1)
		for (struct proxy *p = s->leases->buckets[event.data.u32]; p; p = p->next)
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
	*link = d;
	d->proxy = p;
	all->demand_count++;
	demand_watch(d);
	proxy_touch(p);
	return 0;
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
static void demands_recall(struct proxy *p)
{
	const struct lease *l = p->leases;

	while (l && (l->is_ending || !l->return_ns))
		l = l->next;
	if (l && p->demands)
		p->demands->is_recalled = 1;
	p->is_recalled = l && !p->demands;
}

/* A demand closes with its first grant or at its deadline. It still takes what is in flight, which would otherwise go back. */
static void demands_settle(struct proxy *p, struct dtss_sched *sched, uint32_t in_flight)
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

/* ---- heartbeats ---- */

static int proxy_is_silent(const struct proxy *p)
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

/* It also forgets the leases that have ended. */
static struct load proxy_load(struct proxy *p, struct dtss_sched *sched)
{
	const struct server *s = p->all->server;
	struct dtss_worker_view view = { 0 };
	struct load load = { 0 };
	uint32_t known = 0, needed = 0;

	for (struct lease **link = &p->leases, *l; (l = *link);) {
		if (!dtss_sched_fence_live(sched, l->held.task, l->held.fence)) {
			*link = l->next;
			free(l);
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

		if (r->number)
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

static void heartbeat_make(struct proxy *p, struct dtss_sched *sched)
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
		legacy_prefetch_tag(all->prefetch_tag, p->wishes.prefetch);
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
 * Sets the proxy's next deadline, and returns 1 if it has anything to tell the engine. An extended lease does not keep a
 * silent worker online, and its end does not revive the worker, so that an operator can forget it.
 */
static int proxy_has_news(struct proxy *p, struct load load)
{
	const struct server *s = p->all->server;
	const uint64_t now_ns = s->now.mono_ns;
	const int has_new_load = load.slots != p->slots || load.unoffered != p->unoffered;
	int has_news = (has_new_load && load.is_online) || p->unheard;
	int is_alive = p->demands != NULL;

	p->due_ns = (proxy_is_silent(p) ? now_ns : p->beat_ns) + p->all->heartbeat_ns;
	for (const struct report *r = p->reports; r; r = r->next)
		has_news |= !r->number;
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
		is_alive |= lease_end_ns(l, leases_period_ms(s)) > now_ns;
		p->due_ns = earlier(p->due_ns, l->start_ns ? l->start_ns : lease_expires_ns(s, l));
	}
	has_news |= p->leases && s->leaving && !p->knows_leave;
	return has_news || (is_alive && (proxy_is_silent(p) || p->members_version != p->all->members_version));
}

static void proxy_free(struct proxy *p)
{
	*proxy_link(p->all, p->name) = p->next;
	for (struct lease *next; p->leases; p->leases = next) {
		next = p->leases->next;
		free(p->leases);
	}
	text_fini(&p->tags);
	text_fini(&p->handlers);
	free(p);
}

static void proxy_look(struct proxy *p, struct dtss_sched *sched)
{
	struct leases *all = p->all;
	const int is_silent = proxy_is_silent(p);

	for (struct demand *d = p->demands; d && is_silent; d = d->next)
		(void)demand_check(d);
	reports_settle(p);
	if (p->is_recalled)
		demands_recall(p);
	demands_settle(p, sched, proxy_load(p, sched).in_flight);
	p->is_touched = 0;
	if (proxy_has_news(p, proxy_load(p, sched)) && !p->is_beating) {
		p->is_beating = 1;
		p->next_beat = all->beats;
		all->beats = p;
	}
	if (p->due_ns < all->server->now.mono_ns)
		p->due_ns = all->server->now.mono_ns;
	p->due_ns += SWEEP_NS - p->due_ns % SWEEP_NS; /* On a grid, a large fleet needs few sweeps. */
	all->bucket_due_ns[p->bucket] = earlier(all->bucket_due_ns[p->bucket], p->due_ns);
	all->due_ns = earlier(all->due_ns, p->due_ns);
	if (is_silent && !p->is_beating && !p->demands && !p->leases && !p->reports)
		proxy_free(p);
}

/* ---- the transport ---- */

/* The node lists only durable terms. They count from the heartbeat that it responds to. */
static void take_terms(struct proxy *p, const struct dtss_terms *terms, uint64_t number)
{
	struct lease *l = lease_find(p, terms->fence);

	if (!l || !terms->lease_ms)
		return;
	l->extended_ms = terms->lease_ms;
	if (l->listed_number == number)
		l->promised_ns = l->listed_ns + terms->lease_ms * NS_PER_MS;
}

static void take_answer(struct proxy *p, const struct dtss_message_answer *answer)
{
	if (answer->result != 0)
		p->error = answer->result;
	if (answer->heartbeat_ms * NS_PER_MS < p->all->heartbeat_ns)
		p->all->heartbeat_ns = answer->heartbeat_ms * NS_PER_MS;
	if (answer->members_version > p->all->members_version)
		p->all->members_version = (uint32_t)answer->members_version;
	for (size_t i = 0; i < answer->term_count; i++)
		take_terms(p, &answer->terms[i], answer->number);
	for (struct report *r = p->reports; r; r = r->next) {
		if (r->number != answer->number)
			continue;
		r->is_answered = 1;
		r->result = DTSS_E_AGAIN;
		for (size_t i = 0; i < answer->ack_count; i++)
			if (answer->acks[i].fence == r->fence && answer->acks[i].kind == DTSS_REPORT_ENDED)
				r->result = answer->acks[i].result;
	}
}

static int proxy_handles(const struct proxy *p, const char *name)
{
	for (size_t at = 0; name && at < p->handlers.len; at += strlen(p->handlers.bytes + at) + 1)
		if (strcmp(p->handlers.bytes + at, name) == 0)
			return 1;
	return 0;
}

static void grant_place(struct proxy *p, struct grant *g)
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

/* Without memory the assignment is dropped, and the engine repeats it. */
static void take_assignment(struct proxy *p, const struct dtss_message_assign *m)
{
	const char *token = m->token ? m->token : "";
	struct lease *l = lease_find(p, m->fence);
	struct grant *g;

	if (l && !l->start_ns && !l->return_ns) /* The report of its start was not stored. */
		l->start_ns = p->all->server->now.mono_ns + p->all->heartbeat_ns;
	if (l || !(g = malloc(sizeof *g + strlen(token) + 1)))
		return;
	*g = (struct grant){ .task = m->task, .fence = m->fence, .attempt = m->attempt };
	memcpy(g->token, token, strlen(token) + 1);
	if (dtss_spec_decode_copy(m->spec, m->spec_len, dtss_mem_libc(), &g->spec) == 0)
		l = lease_add(p, (struct dtss_held){ m->task, m->fence, m->attempt, 0 }, g->spec->timeout_ms);
	if (!l) {
		grant_end(p->all->server, g, NULL);
		return;
	}
	l->is_claimed = 1;
	g->is_prefetched = l->return_ns != 0;
	grant_place(p, g);
}

static int leases_send(struct dtss_transport *transport, const char *peer, const struct dtss_message *m)
{
	struct leases *all = (struct leases *)transport;
	struct proxy *p = *proxy_link(all, peer);
	const uint64_t incarnation = m->type == DTSS_MESSAGE_ANSWER ? m->u.answer.incarnation :
				     m->type == DTSS_MESSAGE_ASSIGN ? m->u.assign.incarnation :
								      m->u.stop.incarnation;

	if (!p || p->incarnation != incarnation)
		return all->agents->ops->send(all->agents, peer, m);
	if (m->type == DTSS_MESSAGE_ANSWER)
		take_answer(p, &m->u.answer);
	else if (m->type == DTSS_MESSAGE_ASSIGN)
		take_assignment(p, &m->u.assign);
	else if (m->u.stop.cause == DTSS_CAUSE_RELEASED)
		p->is_recalled = 1;
	else if (m->u.stop.cause == DTSS_CAUSE_LOST && m->u.stop.fence > p->unheard)
		p->unheard = m->u.stop.fence;
	proxy_touch(p);
	return 0;
}

/* A heartbeat is made only when the node asks for it, so that it counts the engine's current assignments. */
static int leases_poll(struct dtss_transport *transport, const struct dtss_message **ret_message, const char **ret_peer)
{
	struct leases *all = (struct leases *)transport;
	struct proxy *p = all->beats;
	struct dtss_sched *sched = p ? dtss_node_sched(all->server->node) : NULL;

	if (!sched)
		return all->agents->ops->poll(all->agents, ret_message, ret_peer);
	all->beats = p->next_beat;
	p->is_beating = 0;
	heartbeat_make(p, sched);
	*ret_message = &all->message;
	*ret_peer = p->name;
	return 1;
}

static int leases_fd(struct dtss_transport *transport)
{
	struct leases *all = (struct leases *)transport;

	return all->agents->ops->fd(all->agents);
}

static void leases_reset(struct leases *all)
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

static void leases_close(struct dtss_transport *transport)
{
	struct leases *all = (struct leases *)transport;

	leases_reset(all);
	all->agents->ops->close(all->agents);
	all->server->leases = NULL;
	close(all->epoll);
	free(all);
}

int leases_open(struct server *s, struct dtss_transport **transport)
{
	static const struct dtss_transport_ops ops = { sizeof ops,  "http",    leases_send,
						       leases_poll, leases_fd, leases_close };
	struct leases *all = calloc(1, sizeof *all);

	if (!all || (all->epoll = epoll_create1(EPOLL_CLOEXEC)) < 0) {
		free(all);
		(*transport)->ops->close(*transport);
		return DTSS_E_NOMEM;
	}
	all->transport.ops = &ops;
	all->agents = *transport;
	all->server = s;
	all->due_ns = DTSS_NEVER;
	s->leases = all;
	*transport = &all->transport;
	return 0;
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
