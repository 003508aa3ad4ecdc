/* SPDX-License-Identifier: MIT */
#include <string.h>
#include <dtss/time.h>
#include "base/check.h"
#include "conform/conform.h"

/*
 * The link is undisturbed, so every message must arrive. Duplicates and any order are accepted. A transport may carry the
 * scheduler's messages in its responses to heartbeats, so a heartbeat precedes them.
 */
#define BURST_STOPS 20
#define SMALL_SPEC_BYTES 512

static void transport_begin(struct conform *c)
{
	struct dtss_transport *ends[2] = { NULL, NULL };

	c->step = "transport_open";
	conform_result(c,
		       c->cfg->transport_open(c->cfg->ctx, CONFORM_WORKER, &ends[CONFORM_TO_SCHEDULER],
					      &ends[CONFORM_TO_WORKER]),
		       DTSS_OK);
	c->needs_cleanup = 1;
	for (int side = 0; side < 2; side++) {
		const struct dtss_transport_ops *ops = ends[side] != NULL ? ends[side]->ops : NULL;

		if (ops != NULL && ops->size >= sizeof *ops && ops->name != NULL && ops->name[0] != '\0' && ops->send &&
		    ops->poll && ops->fd && ops->close)
			c->ends[side] = ends[side];
	}
	conform_check(c, c->ends[0] != NULL && c->ends[1] != NULL,
		      "a function table lacks its size, its name or a function");
}

/* Equal messages have equal encodings. The lease is left out, because a transport may shorten it. */
static size_t encode(struct dtss_message m, void *buf, size_t cap)
{
	if (m.type == DTSS_MESSAGE_ASSIGN && m.u.assign.lease_ms > 0 && m.u.assign.lease_ms <= CONFORM_LEASE_MS)
		m.u.assign.lease_ms = CONFORM_LEASE_MS;
	return dtss_message_encode(&m, buf, cap);
}

/* Sends the message and then overwrites it, which exposes a transport that keeps the pointer. */
static struct conform_message *send_message(struct conform *c, struct dtss_message *m)
{
	const enum conform_side side = m->type == DTSS_MESSAGE_HEARTBEAT ? CONFORM_TO_SCHEDULER : CONFORM_TO_WORKER;
	struct dtss_transport *from = c->ends[!side];
	const size_t len = encode(*m, NULL, 0);
	void *bytes = conform_alloc(c, len);

	DTSS_ASSERT(c->message_count < CONFORM_MESSAGES_MAX);
	c->messages[c->message_count] = (struct conform_message){ bytes, encode(*m, bytes, len), side, 1 };
	c->step = "send";
	conform_result(c, from->ops->send(from, side == CONFORM_TO_WORKER ? CONFORM_WORKER : NULL, m), DTSS_OK);
	conform_stop(m, 999);
	return &c->messages[c->message_count++];
}

static struct conform_message *send_sample(struct conform *c, void (*fill)(struct dtss_message *m, uint64_t number),
					   uint64_t number)
{
	struct dtss_message *m = conform_alloc(c, sizeof *m);

	fill(m, number);
	return send_message(c, m);
}

static struct conform_message *send_assign(struct conform *c, size_t argument_len)
{
	const size_t cap = argument_len + SMALL_SPEC_BYTES;
	struct dtss_message *m = conform_alloc(c, sizeof *m);
	void *spec = conform_alloc(c, cap);
	struct conform_message *sent;

	conform_assign(m, memset(conform_alloc(c, argument_len + 1), 'x', argument_len), spec, cap);
	sent = send_message(c, m);
	memset(spec, 0, cap);
	return sent;
}

/* Polls one end once. Returns 1 if a message arrived, which must be one that was sent to that end. */
static int receive(struct conform *c, enum conform_side side)
{
	const struct dtss_message *m = NULL;
	const size_t used = c->arena_used;
	const char *peer = "";
	const int rc = c->ends[side]->ops->poll(c->ends[side], &m, &peer);

	c->step = side == CONFORM_TO_WORKER ? "poll on the worker's end" : "poll on the scheduler's end";
	if (rc != 1) {
		conform_result(c, rc, DTSS_OK);
		return 0;
	}
	conform_check(c, side == CONFORM_TO_WORKER ? peer == NULL : peer != NULL && strcmp(peer, CONFORM_WORKER) == 0,
		      "the sender is wrong");
	for (struct conform_message *sent = c->messages; m != NULL && sent < c->messages + c->message_count; sent++) {
		void *bytes = conform_alloc(c, sent->len);

		c->arena_used = used;
		if (sent->side == side && encode(*m, bytes, sent->len) == sent->len &&
		    memcmp(bytes, sent->bytes, sent->len) == 0) {
			sent->is_awaited = 0;
			return 1;
		}
	}
	conform_end(c, DTSS_CONFORM_FAILED, "the message differs from all that were sent to this end");
}

static void await(struct conform *c, const struct conform_message *sent)
{
	const uint64_t deadline_ns = conform_deadline(c);

	while (sent->is_awaited) {
		const int got_one = receive(c, sent->side);

		if (sent->is_awaited && (!got_one || dtss_now().mono_ns >= deadline_ns))
			(void)conform_wait(c, -1, deadline_ns, "the message did not arrive before the timeout");
	}
}

static void expect_nothing_new(struct conform *c)
{
	for (int i = 0; i < 5; i++) {
		(void)receive(c, CONFORM_TO_SCHEDULER);
		(void)receive(c, CONFORM_TO_WORKER);
		(void)conform_wait(c, -1, DTSS_NEVER, "");
	}
}

static void case_intact(struct conform *c)
{
	await(c, send_sample(c, conform_heartbeat, 1));
	await(c, send_sample(c, conform_answer, 1));
	await(c, send_sample(c, conform_heartbeat, 2));
	await(c, send_assign(c, 2));
	await(c, send_sample(c, conform_heartbeat, 3));
	await(c, send_sample(c, conform_stop, 70));
}

static void case_large(struct conform *c)
{
	await(c, send_sample(c, conform_heartbeat, 1));
	await(c, send_assign(c, DTSS_SPEC_SMALL_MAX - SMALL_SPEC_BYTES));
}

static void case_burst(struct conform *c)
{
	const struct conform_message *first = &c->messages[1];

	await(c, send_sample(c, conform_heartbeat, 1));
	for (uint64_t i = 0; i < BURST_STOPS; i++)
		(void)send_sample(c, conform_stop, 100 + i);
	(void)send_sample(c, conform_answer, 1);
	for (uint64_t i = 0; i <= BURST_STOPS; i++) {
		if (i > 0 && first[i].is_awaited && !receive(c, CONFORM_TO_WORKER))
			await(c, send_sample(c, conform_heartbeat, i + 1));
		await(c, &first[i]);
	}
}

/* A worker that sees the stop first ignores the assignment, whose task then waits for the next heartbeat. */
static void case_order(struct conform *c)
{
	const struct conform_message *assign, *stop;

	await(c, send_sample(c, conform_heartbeat, 1));
	assign = send_assign(c, 2);
	stop = send_sample(c, conform_stop, CONFORM_FENCE + 1);
	(void)send_sample(c, conform_answer, 1);
	await(c, assign);
	conform_require(c, stop->is_awaited, "the transport reorders messages, which is safe but delays tasks");
}

static void case_peer(struct conform *c)
{
	struct dtss_transport *scheduler = c->ends[CONFORM_TO_SCHEDULER];
	struct dtss_message m;
	int rc;

	await(c, send_sample(c, conform_heartbeat, 1));
	conform_stop(&m, 1);
	c->step = "send";
	rc = scheduler->ops->send(scheduler, "another-worker", &m);
	conform_result(c, rc, rc == DTSS_OK ? DTSS_OK : DTSS_E_NOT_FOUND);
	await(c, send_sample(c, conform_answer, 1));
	expect_nothing_new(c);
}

static void case_descriptor(struct conform *c)
{
	const int fd = c->ends[CONFORM_TO_SCHEDULER]->ops->fd(c->ends[CONFORM_TO_SCHEDULER]);
	const struct conform_message *sent = send_sample(c, conform_heartbeat, 1);
	const uint64_t deadline_ns = conform_deadline(c);

	c->step = "fd";
	conform_require(c, fd >= 0, "the scheduler's end has no descriptor");
	while (!conform_wait(c, fd, deadline_ns, "the descriptor did not become readable before the timeout"))
		;
	await(c, sent);
}

static void close_first(struct conform *c, enum conform_side side)
{
	struct dtss_transport *other = c->ends[!side];
	struct dtss_message m;

	await(c, send_sample(c, conform_heartbeat, 1));
	(void)send_sample(c, conform_stop, 1);
	c->ends[side]->ops->close(c->ends[side]);
	c->ends[side] = NULL;
	if (side == CONFORM_TO_WORKER)
		conform_stop(&m, 2);
	else
		conform_heartbeat(&m, 2);
	(void)other->ops->send(other, side == CONFORM_TO_WORKER ? CONFORM_WORKER : NULL, &m);
	(void)conform_wait(c, -1, DTSS_NEVER, "");
}

static void case_close_worker(struct conform *c)
{
	close_first(c, CONFORM_TO_WORKER);
}

static void case_close_scheduler(struct conform *c)
{
	close_first(c, CONFORM_TO_SCHEDULER);
}

int dtss_transport_conform(const struct dtss_conform_config *cfg)
{
	static const struct conform_case cases[] = {
		{ "poll/idle", expect_nothing_new, "poll returns 0 while no message has been sent." },
		{ "poll/descriptor", case_descriptor, "The descriptor becomes readable when a message arrives." },
		{ "send/intact", case_intact,
		  "send copies a message, which arrives with all its fields and its sender." },
		{ "send/large", case_large, "An assignment with the largest specification arrives intact." },
		{ "send/burst", case_burst, "Several messages that are sent at once all arrive." },
		{ "send/order", case_order, "A stop should not overtake an earlier assignment." },
		{ "send/peer", case_peer, "A message reaches only the worker that it was sent to." },
		{ "close/worker", case_close_worker,
		  "The worker's end can be closed first, with messages in transit." },
		{ "close/scheduler", case_close_scheduler,
		  "The scheduler's end can be closed first, with messages in transit." },
		{ NULL, NULL, NULL }
	};
	static const struct conform_case *const tables[] = { cases, NULL };

	if (cfg == NULL || cfg->size < sizeof *cfg || cfg->transport_open == NULL)
		return DTSS_E_INVALID;
	return conform_run(cfg, tables, transport_begin);
}
