/* SPDX-License-Identifier: MIT */
/* The table of proxies, and the leases that each one holds. */
#include "dtssd/lease/proxy_internal.h"

#include <stdlib.h>
#include <string.h>
#include "common/packed.h"
#include "dtssd/base/proxy_worker.h"
#include "dtssd/lease/journal.h"

#define STEPS_TAG DTSS_TAG_RELEASE "10" /* Only such a worker gets a job again after it has waited. */
#define START_NS (20 * NS_PER_MS)       /* A shorter job needs no commit for its start, which its end implies. */

uint64_t leases_period_ms(const struct server *s)
{
	return s->sched->lease_ms ? s->sched->lease_ms : DTSS_LEASE_MS_DEFAULT;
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

struct proxy **proxy_link(struct leases *all, const char *name)
{
	struct proxy **link = &all->buckets[proxy_bucket(name)];

	while (*link && strcmp((*link)->name, name) != 0)
		link = &(*link)->next;
	return link;
}

struct proxy *proxy_get(struct leases *all, const char *name, const struct dtss_worker_view *known)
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
		else if (!packed_tag_is_prefetch(known->tags[i]))
			text_add(&p->tags, known->tags[i], strlen(known->tags[i]) + 1);
	}
	if (p->tags.failed) {
		free(p);
		return NULL;
	}
	proxy_touch(p);
	return *link = p;
}

void proxy_free(struct proxy *p)
{
	*proxy_link(p->all, p->name) = p->next;
	for (struct lease *next; p->leases; p->leases = next) {
		next = p->leases->next;
		lease_free(p->leases);
	}
	text_fini(&p->tags);
	text_fini(&p->handlers);
	free(p);
}

void proxy_describe(struct proxy *p, const struct dtss_worker_process *process)
{
	const int is_same_process = process->pid == p->process.pid && process->started_ns == p->process.started_ns;

	if (!process->host || (is_same_process && strcmp(process->host, p->host) == 0))
		return;
	p->process = *process;
	p->process.host = memcpy(p->host, process->host, strlen(process->host) + 1);
	p->is_described = 0;
	proxy_touch(p);
}

void proxy_send_description(struct proxy *p, struct dtss_sched *sched)
{
	const struct server *s = p->all->server;
	const struct dtss_worker_description description = {
		.size = sizeof description, .worker = p->name, .incarnation = p->incarnation, .process = p->process
	};
	const struct dtss_request request = { .size = sizeof request,
					      .type = DTSS_REQUEST_DESCRIBE_WORKER,
					      .u.description = &description };
	struct dtss_worker_view view;

	if (!p->process.host)
		return;
	if (dtss_sched_worker_get(sched, p->name, &view) != 0 || view.incarnation != p->incarnation)
		p->is_described = 0;
	else if (!p->is_described)
		p->is_described = dtss_node_request(s->node, s->now, &request) == 0;
}

struct lease *lease_find(const struct proxy *p, uint64_t fence)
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
struct lease *lease_add(struct proxy *p, struct dtss_held held, uint64_t timeout_ms)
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

void lease_free(struct lease *l)
{
	journal_release(l->journal);
	free(l);
}

int lease_is_held(const struct lease *l, uint64_t now_ns)
{
	return !l->is_ending && l->return_ns > now_ns;
}

uint64_t lease_term_end_ns(const struct lease *l, uint64_t length_ms)
{
	return l->listed_ns ? l->listed_ns + length_ms * NS_PER_MS - 2 * SWEEP_NS : DTSS_NEVER;
}

uint64_t lease_expires_ns(const struct server *s, const struct lease *l)
{
	return lease_term_end_ns(l, l->extended_ms > leases_period_ms(s) ? l->extended_ms : leases_period_ms(s));
}

/* As in the engine, a silence that only an extended lease has bridged does not count: the job may have finished in time. */
uint64_t lease_timeout_ns(const struct server *s, const struct lease *l)
{
	const uint64_t silence_ns = s->now.mono_ns - l->listed_ns;
	const int is_bridged = l->extended_ms && silence_ns > leases_period_ms(s) * NS_PER_MS;

	return is_bridged && l->timeout_ns != DTSS_NEVER ? l->timeout_ns + silence_ns : l->timeout_ns;
}

int holding_find(struct leases *all, const struct dtss_principal *principal, dtss_task_id id, uint64_t fence,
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
	if (fence && attempt.fence != fence)
		return 0;
	if (!ret->is_live && attempt.outcome.cause != DTSS_CAUSE_LOST)
		return 0;
	if (dtss_sched_worker_get(sched, name, &worker) != 0 || !worker_is_proxy(&worker))
		return 0;
	if (!dtss_principal_may_worker(principal, DTSS_RIGHT_WORK, &worker))
		return 0;
	ret->proxy = proxy_get(all, name, &worker);
	if (!ret->proxy)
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

static int proxy_has_tag(const struct proxy *p, const char *tag)
{
	for (size_t at = 0; at < p->tags.len; at += strlen(p->tags.bytes + at) + 1)
		if (strcmp(p->tags.bytes + at, tag) == 0)
			return 1;
	return 0;
}

int proxy_open_journal(struct proxy *p, uint64_t fence, struct journal **ret_journal)
{
	struct lease *l = lease_find(p, fence);

	if (!l->journal && !proxy_has_tag(p, STEPS_TAG))
		return DTSS_E_UNSUPPORTED;
	if (l->is_ending)
		return DTSS_E_FENCED;
	if (!l->journal && !(l->journal = journal_create(&p->all->server->journals_bytes, l->has_no_steps)))
		return DTSS_E_NOMEM;
	proxy_heard(p);
	if (l->return_ns)
		proxy_start(p, fence);
	*ret_journal = l->journal;
	return 0;
}

struct lease_output *proxy_output(const struct proxy *p, uint64_t fence)
{
	return &lease_find(p, fence)->output;
}

int proxy_has_unsettled_steps(const struct proxy *p, uint64_t fence)
{
	return journal_is_unsettled(lease_find(p, fence)->journal);
}

uint64_t leases_extended_ms(const struct server *s, const char *worker, uint64_t fence)
{
	const struct proxy *p = *proxy_link(s->leases, worker);
	const struct lease *l = p ? lease_find(p, fence) : NULL;

	return l && l->promised_ns > s->now.mono_ns ? (l->promised_ns - s->now.mono_ns) / NS_PER_MS : 0;
}
