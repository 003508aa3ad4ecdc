/* SPDX-License-Identifier: MIT */
#include "dtss-agent/net/uplink.h"

#include <endian.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <string.h>
#include "common/log.h"
#include "dtss-agent/base/limits.h"
#include "dtss-agent/net/upgrade.h"

#define FRAME_HEADER 12
#define FRAME_LENGTH_AT 8

struct uplink {
	struct dtss_transport base;
	struct upgrade connection;
	uint64_t silence_ms, slow_ms;
	int silent;          /* see uplink_silent() */
	uint64_t since_ns;   /* when the wait for the next bytes began */
	uint64_t until_ns;   /* the deadline of the handshake, or for the next bytes */
	uint64_t unanswered; /* the number of the newest heartbeat; 0: it was answered */
	/* The messages of one read, which point into the first so many bytes that the connection has received. */
	struct dtss_message *messages[LINK_BATCH_MAX];
	size_t count, next, bytes;
};

static void uplink_drop_messages(struct uplink *l)
{
	for (size_t i = 0; i < l->count; i++)
		dtss_message_free(l->messages[i], dtss_mem_libc());
	upgrade_used(&l->connection, l->bytes);
	l->count = l->next = l->bytes = 0;
}

static void uplink_expect(struct uplink *l, uint64_t within_ms)
{
	l->since_ns = dtss_now().mono_ns;
	l->until_ns = l->since_ns + within_ms * NS_PER_MS;
	l->silent = 0;
}

static uint64_t uplink_deadline_ns(const struct uplink *l)
{
	enum uplink_state state = uplink_state(&l->base);

	return state == UPLINK_DIALLING || (state == UPLINK_OPEN && l->unanswered) ? l->until_ns : DTSS_NEVER;
}

static int uplink_send(struct dtss_transport *transport, const char *peer, const struct dtss_message *message)
{
	struct uplink *l = (struct uplink *)transport;
	size_t len = dtss_message_encode(message, NULL, 0);
	char *frame;

	(void)peer;
	if (l->connection.state != UPGRADE_OPEN)
		return DTSS_E_NOT_FOUND;
	if (l->connection.out.len > DTSS_MESSAGE_BYTES_MAX)
		return DTSS_E_FULL;
	frame = malloc(len);
	if (!frame)
		return DTSS_E_NOMEM;
	text_add(&l->connection.out, frame, dtss_message_encode(message, frame, len));
	free(frame);
	if (!l->unanswered)
		uplink_expect(l, l->silence_ms);
	l->unanswered = message->u.heartbeat.heartbeat.number;
	upgrade_write(&l->connection);
	return 0;
}

/* ---- what comes ---- */

/* 1: one more message is decoded; 0: its frame is not yet whole; or an error. */
static int uplink_decode(struct uplink *l)
{
	const struct text *in = &l->connection.in;
	uint32_t len;
	int rc;

	if (in->len - l->bytes < FRAME_HEADER)
		return 0;
	memcpy(&len, in->bytes + l->bytes + FRAME_LENGTH_AT, sizeof len);
	len = le32toh(len);
	if (len > DTSS_MESSAGE_BYTES_MAX)
		return DTSS_E_TOO_BIG;
	if (in->len - l->bytes < len)
		return 0;
	rc = dtss_message_decode(in->bytes + l->bytes, len, dtss_mem_libc(), &l->messages[l->count]);
	if (rc < 0)
		return rc;
	l->count++;
	l->bytes += len;
	return 1;
}

static uint64_t uplink_rank(const struct dtss_message *m)
{
	return m->type == DTSS_MESSAGE_ASSIGN ? m->u.assign.fence :
	       m->type == DTSS_MESSAGE_ANSWER ? m->u.answer.number :
						0;
}

/*
 * Answers come first, then assignments by fence, then stops. The engine drops an assignment when it has seen a newer fence,
 * and those that it found too late are sent again newest first.
 */
static int uplink_compare(const void *one, const void *other)
{
	const struct dtss_message *a = *(struct dtss_message *const *)one, *b = *(struct dtss_message *const *)other;

	if (a->type != b->type)
		return a->type < b->type ? -1 : 1;
	return (uplink_rank(a) > uplink_rank(b)) - (uplink_rank(a) < uplink_rank(b));
}

/*
 * If the scheduler's own machine acknowledges the heartbeats, the scheduler is slow or frozen. A poll would not reach it any
 * sooner, and the polls of a whole fleet would turn a short overload into a long one.
 */
static int uplink_is_slow(const struct uplink *l)
{
	struct tcp_info info;
	socklen_t len = sizeof info;

	return l->connection.state == UPGRADE_OPEN && l->connection.direct &&
	       getsockopt(l->connection.fd, IPPROTO_TCP, TCP_INFO, &info, &len) == 0 && info.tcpi_retransmits == 0;
}

/* The deadline is checked after the read: an agent that stood still finds its answers waiting. */
static void uplink_exchange(struct uplink *l)
{
	uint64_t last_ns;

	if (upgrade_read(&l->connection) > 0 && l->connection.state == UPGRADE_OPEN)
		uplink_expect(l, l->silence_ms);
	upgrade_write(&l->connection);
	if (dtss_now().mono_ns < uplink_deadline_ns(l))
		return;
	l->silent = 1;
	last_ns = l->since_ns + l->slow_ms * NS_PER_MS;
	if (l->until_ns < last_ns && uplink_is_slow(l)) {
		log_line(LOG_INFO, "the scheduler is slow to respond; keeping the link open");
		l->until_ns = last_ns;
	} else {
		upgrade_close(&l->connection, "timed out waiting for a response");
	}
}

static void uplink_fill(struct uplink *l)
{
	int rc = 1;

	if (uplink_state(&l->base) == UPLINK_DIALLING)
		return;
	while (rc == 1 && l->count < LINK_BATCH_MAX)
		rc = uplink_decode(l);
	qsort(l->messages, l->count, sizeof(struct dtss_message *), uplink_compare);
	if (rc >= 0)
		return;
	uplink_drop_messages(l);
	upgrade_used(&l->connection, l->connection.in.len);
	upgrade_close(&l->connection, "received an invalid frame");
}

static void uplink_answered(struct uplink *l, struct dtss_message_answer *answer)
{
	if (answer->number >= l->unanswered)
		l->unanswered = 0;
	if (!l->connection.direct)
		answer->orphan_ms = 0; /* A proxy that refuses says nothing about who leads behind it. */
}

/*
 * A caller that polls until there is nothing causes one read, so a scheduler that sends without pause cannot keep it from
 * its deadlines. X6 needs nothing here: an assignment names the heartbeat from which the engine counts its lease.
 */
static int uplink_poll(struct dtss_transport *transport, const struct dtss_message **ret_message, const char **ret_peer)
{
	struct uplink *l = (struct uplink *)transport;
	struct dtss_message *message;

	if (l->count == 0)
		uplink_exchange(l);
	if (l->next == l->count) {
		uplink_drop_messages(l);
		uplink_fill(l);
	}
	if (l->count == 0)
		return 0;
	message = l->messages[l->next++];
	if (message->type == DTSS_MESSAGE_ANSWER)
		uplink_answered(l, &message->u.answer);
	*ret_message = message;
	*ret_peer = NULL;
	return 1;
}

/* ---- the connection ---- */

static int uplink_fd(struct dtss_transport *transport)
{
	const struct uplink *l = (const struct uplink *)transport;

	return l->connection.state >= UPGRADE_ASKING ? l->connection.fd : -1;
}

static void uplink_close(struct dtss_transport *transport)
{
	uplink_hang_up(transport);
	free(transport);
}

static const struct dtss_transport_ops uplink_ops = {
	.size = sizeof(struct dtss_transport_ops),
	.name = "link",
	.send = uplink_send,
	.poll = uplink_poll,
	.fd = uplink_fd,
	.close = uplink_close,
};

int uplink_open(struct dtss_transport **ret_transport, struct post_client *client)
{
	struct uplink *l = calloc(1, sizeof *l);

	if (!l)
		return DTSS_E_NOMEM;
	l->base.ops = &uplink_ops;
	l->connection.client = client;
	*ret_transport = &l->base;
	return 0;
}

void uplink_dial(struct dtss_transport *transport, uint64_t silence_ms, uint64_t slow_ms)
{
	struct uplink *l = (struct uplink *)transport;

	uplink_drop_messages(l);
	l->silence_ms = silence_ms;
	l->slow_ms = slow_ms;
	l->unanswered = 0;
	uplink_expect(l, POST_CONNECT_MS);
	upgrade_begin(&l->connection);
}

void uplink_hang_up(struct dtss_transport *transport)
{
	struct uplink *l = (struct uplink *)transport;

	uplink_drop_messages(l);
	upgrade_fini(&l->connection);
}

int uplink_silent(const struct dtss_transport *transport)
{
	return ((const struct uplink *)transport)->silent;
}

enum uplink_state uplink_state(const struct dtss_transport *transport)
{
	enum upgrade_state state = ((const struct uplink *)transport)->connection.state;

	return state == UPGRADE_CLOSED ? UPLINK_CLOSED : state == UPGRADE_OPEN ? UPLINK_OPEN : UPLINK_DIALLING;
}

const char *uplink_why(const struct dtss_transport *transport)
{
	return ((const struct uplink *)transport)->connection.why;
}

int uplink_blocked(const struct dtss_transport *transport)
{
	return ((const struct uplink *)transport)->connection.out.len > 0;
}

uint64_t uplink_next_ns(const struct dtss_transport *transport)
{
	const struct uplink *l = (const struct uplink *)transport;

	return l->connection.unread ? 0 : uplink_deadline_ns(l);
}
