/* SPDX-License-Identifier: MIT */
#include "dtss-agent/net/transport.h"

#include <stdlib.h>
#include "common/limits.h"
#include "common/log.h"
#include "dtss-agent/base/limits.h"
#include "dtss-agent/net/long_poll.h"
#include "dtss-agent/net/uplink.h"

/*
 *	POLLING ── a poll is answered ──► DIALLING ── 101 ──► TRYING ── a frame comes ──► LINKED
 *	   ▲─────────────────────────────────┴─── refused, broken or silent ──┴──────────────┘
 *
 * Heartbeats take the link from TRYING on, and polls are listened to until LINKED. So a proxy that swallows the upgrade
 * delays no work, and only a poll ever has to find out that the scheduler is away or refuses this agent.
 */
enum way { WAY_POLLING, WAY_DIALLING, WAY_TRYING, WAY_LINKED };

struct agent_transport {
	struct dtss_transport base;
	struct dtss_transport *polls, *link;
	struct post_client *client;
	enum way way;
	int silent; /* the link fell silent, and no poll has been answered since */
	int poll_only;
	int wants_heartbeat;
	int told;            /* the log says that there is no link */
	uint64_t number;     /* of the newest heartbeat */
	uint64_t epoch;      /* of the scheduler that was dialled last */
	uint64_t dial_ns;    /* the link is not dialled before */
	uint64_t linked_ns;  /* when it last began to work; 0: it never did */
	uint64_t backoff_ms; /* after the last failure */
	struct dtss_message answer;
};

/* ---- which way ---- */

/* The pause is half of the backoff or more, so that a fleet does not come all together. */
static void transport_back_off(struct agent_transport *t)
{
	uint64_t now_ns = dtss_now().mono_ns, half_ns;

	if (t->way == WAY_LINKED && now_ns - t->linked_ns > LINK_AGAIN_MS_MAX * NS_PER_MS)
		t->backoff_ms = 0;
	t->backoff_ms = t->backoff_ms == 0 ? LINK_AGAIN_MS_MIN : t->backoff_ms * 2;
	if (t->backoff_ms > LINK_AGAIN_MS_MAX)
		t->backoff_ms = LINK_AGAIN_MS_MAX;
	half_ns = t->backoff_ms * NS_PER_MS / 2;
	t->dial_ns = now_ns + half_ns + now_ns % half_ns;
}

static void transport_fall_back(struct agent_transport *t)
{
	if (!t->told)
		log_line(LOG_INFO, "no link to the scheduler: %s; polling over HTTP until a link is available",
			 uplink_why(t->link));
	t->told = 1;
	t->silent = t->way == WAY_LINKED && uplink_silent(t->link);
	if (t->silent)
		post_client_silent(t->client, dtss_now().mono_ns);
	t->wants_heartbeat |= t->way >= WAY_TRYING;
	transport_back_off(t);
	t->way = WAY_POLLING;
}

static void transport_follow_link(struct agent_transport *t)
{
	enum uplink_state state = uplink_state(t->link);

	if (state == UPLINK_CLOSED && t->way != WAY_POLLING) {
		transport_fall_back(t);
	} else if (state == UPLINK_OPEN && t->way == WAY_DIALLING) {
		t->way = WAY_TRYING;
		t->wants_heartbeat = 1;
	}
}

/* The scheduler sends again over the link what a poll under way would have brought. */
static void transport_linked(struct agent_transport *t)
{
	log_line(LOG_INFO, "link to the scheduler established; tasks are pushed instead of polled");
	long_poll_reset(t->polls);
	t->way = WAY_LINKED;
	t->linked_ns = dtss_now().mono_ns;
	t->told = 0;
}

/* A scheduler that was started again is dialled at once, whatever became of the links before. */
static void transport_dial(struct agent_transport *t, const struct dtss_message_answer *answer)
{
	const uint64_t slow_ms = answer->lease_ms / LINK_SLOW_SHARE;

	if (answer->epoch == t->epoch && dtss_now().mono_ns < t->dial_ns)
		return;
	t->epoch = answer->epoch;
	t->way = WAY_DIALLING;
	uplink_dial(t->link, agent_silence_ms(answer->lease_ms), slow_ms < POST_TIMEOUT_MS ? slow_ms : POST_TIMEOUT_MS);
}

/* ---- messages ---- */

static int transport_send(struct dtss_transport *transport, const char *peer, const struct dtss_message *message)
{
	struct agent_transport *t = (struct agent_transport *)transport;
	struct dtss_transport *way = t->way >= WAY_TRYING ? t->link : t->polls;
	int rc;

	if (message->type != DTSS_MESSAGE_HEARTBEAT)
		return DTSS_E_INVALID;
	t->number = message->u.heartbeat.heartbeat.number;
	rc = way->ops->send(way, peer, message);
	transport_follow_link(t);
	return rc;
}

/* Without a link the scheduler reaches this agent only while it holds a poll, so one follows the other. */
static void transport_polled(struct agent_transport *t, const struct dtss_message_answer *answer)
{
	t->silent = 0;
	if (answer->result != DTSS_OK || answer->away_ms > 0)
		return;
	t->wants_heartbeat |= answer->number == t->number;
	if (t->way == WAY_POLLING && !t->poll_only)
		transport_dial(t, answer);
}

/* Only a heartbeat finds out that a link is dead, so they go at least as often as polls would. */
static const struct dtss_message *transport_paced(struct agent_transport *t, const struct dtss_message *message)
{
	if (message->type != DTSS_MESSAGE_ANSWER || message->u.answer.heartbeat_ms <= POLL_WAIT_MS_MAX)
		return message;
	t->answer = *message;
	t->answer.u.answer.heartbeat_ms = POLL_WAIT_MS_MAX;
	return &t->answer;
}

static int transport_poll_link(struct agent_transport *t, const struct dtss_message **ret_message,
			       const char **ret_peer)
{
	const struct dtss_message *message;

	while (t->link->ops->poll(t->link, &message, ret_peer) == 1) {
		if (t->way == WAY_TRYING)
			transport_linked(t);
		if (message->type != DTSS_MESSAGE_ANSWER || message->u.answer.number > 0) {
			*ret_message = transport_paced(t, message);
			return 1;
		}
		t->wants_heartbeat = 1; /* The scheduler has something to say that only an answer can bring. */
	}
	transport_follow_link(t);
	return 0;
}

static int transport_poll(struct dtss_transport *transport, const struct dtss_message **ret_message,
			  const char **ret_peer)
{
	struct agent_transport *t = (struct agent_transport *)transport;

	if (t->way == WAY_LINKED || t->polls->ops->poll(t->polls, ret_message, ret_peer) != 1)
		return transport_poll_link(t, ret_message, ret_peer);
	if ((*ret_message)->type == DTSS_MESSAGE_ANSWER)
		transport_polled(t, &(*ret_message)->u.answer);
	return 1;
}

/* The descriptors of polls come and go: the daemon waits for them in curl_multi_poll(). */
static int transport_fd(struct dtss_transport *transport)
{
	struct agent_transport *t = (struct agent_transport *)transport;

	return t->link->ops->fd(t->link);
}

static void transport_close(struct dtss_transport *transport)
{
	struct agent_transport *t = (struct agent_transport *)transport;

	if (t->link)
		t->link->ops->close(t->link);
	if (t->polls)
		t->polls->ops->close(t->polls);
	free(t);
}

static const struct dtss_transport_ops transport_ops = {
	.size = sizeof(struct dtss_transport_ops),
	.name = "agent",
	.send = transport_send,
	.poll = transport_poll,
	.fd = transport_fd,
	.close = transport_close,
};

int agent_transport_open(struct dtss_transport **ret_transport, struct post_client *client, const char *name,
			 int poll_only)
{
	struct agent_transport *t = calloc(1, sizeof *t);

	if (!t)
		return DTSS_E_NOMEM;
	t->base.ops = &transport_ops;
	t->client = client;
	t->poll_only = poll_only;
	if (long_poll_open(&t->polls, client, name) < 0 || uplink_open(&t->link, client) < 0) {
		transport_close(&t->base);
		return DTSS_E_NOMEM;
	}
	*ret_transport = &t->base;
	return 0;
}

/* ---- what the daemon asks ---- */

uint64_t agent_transport_step(struct dtss_transport *transport, uint64_t now_ns)
{
	struct agent_transport *t = (struct agent_transport *)transport;
	uint64_t polls_ns = long_poll_step(t->polls, now_ns), link_ns = uplink_next_ns(t->link);

	if (t->wants_heartbeat)
		return now_ns;
	return polls_ns < link_ns ? polls_ns : link_ns;
}

int agent_transport_wants_heartbeat(struct dtss_transport *transport)
{
	struct agent_transport *t = (struct agent_transport *)transport;
	int wants = t->wants_heartbeat;

	t->wants_heartbeat = 0;
	return wants;
}

int agent_transport_blocked(const struct dtss_transport *transport)
{
	return uplink_blocked(((const struct agent_transport *)transport)->link);
}

int agent_transport_slow(const struct dtss_transport *transport)
{
	const struct agent_transport *t = (const struct agent_transport *)transport;

	return t->way >= WAY_TRYING && uplink_silent(t->link);
}

uint64_t agent_transport_lost_ns(const struct dtss_transport *transport)
{
	const struct agent_transport *t = (const struct agent_transport *)transport;

	return t->silent || agent_transport_slow(transport) ? 0 : long_poll_lost_ns(t->polls);
}

int agent_transport_move(struct dtss_transport *transport, const char *url)
{
	struct agent_transport *t = (struct agent_transport *)transport;

	uplink_hang_up(t->link);
	long_poll_move(t->polls);
	t->way = WAY_POLLING;
	t->silent = 0;
	t->linked_ns = t->dial_ns = t->backoff_ms = 0;
	t->wants_heartbeat = 1;
	return post_client_move(t->client, url);
}

uint64_t agent_transport_refused(struct dtss_transport *transport)
{
	return long_poll_refused(((struct agent_transport *)transport)->polls);
}

/* A scheduler that was linked counts as reached until a poll says otherwise. */
enum agent_link agent_transport_link(const struct dtss_transport *transport, long *ret_status, const char **ret_why)
{
	const struct agent_transport *t = (const struct agent_transport *)transport;
	enum agent_link polled = long_poll_link(t->polls, ret_status, ret_why);

	return polled == AGENT_LINK_UNKNOWN && t->linked_ns ? AGENT_LINK_UP : polled;
}
