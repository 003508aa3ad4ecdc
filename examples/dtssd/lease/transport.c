/* SPDX-License-Identifier: MIT */
/* The transport between the node and the proxies. It passes other workers' messages to the agents' transport. */
#include "dtssd/base/poller.h"
#include "dtssd/lease/proxy_internal.h"

#include <stdlib.h>
#include <string.h>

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
	g->has_no_steps = l->has_no_steps = DTSS_ASSIGN_HISTORY(m) == DTSS_HISTORY_NONE;
	g->is_resumed = DTSS_ASSIGN_HISTORY(m) == DTSS_HISTORY_RESUMED;
	g->is_prefetched = l->return_ns != 0;
	grant_place(p, g);
}

static uint64_t message_incarnation(const struct dtss_message *m)
{
	switch (m->type) {
	case DTSS_MESSAGE_ANSWER:
		return m->u.answer.incarnation;
	case DTSS_MESSAGE_ASSIGN:
		return m->u.assign.incarnation;
	default:
		return m->u.stop.incarnation;
	}
}

static int leases_send(struct dtss_transport *transport, const char *peer, const struct dtss_message *m)
{
	struct leases *all = (struct leases *)transport;
	struct proxy *p = *proxy_link(all, peer);

	if (!p || p->incarnation != message_incarnation(m))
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

static void leases_close(struct dtss_transport *transport)
{
	struct leases *all = (struct leases *)transport;

	leases_reset(all);
	all->agents->ops->close(all->agents);
	all->server->leases = NULL;
	poller_close(all->poller);
	free(all);
}

int leases_open(struct server *s, struct dtss_transport **transport)
{
	static const struct dtss_transport_ops ops = { sizeof ops,  "http",    leases_send,
						       leases_poll, leases_fd, leases_close };
	struct leases *all = calloc(1, sizeof *all);

	if (!all || !(all->poller = poller_open())) {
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
