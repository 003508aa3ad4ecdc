/* SPDX-License-Identifier: MIT */
#include "dtssd/agents/mail.h"

#include <dtss/connection.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "dtssd/agents/assigns.h"
#include "dtssd/agents/leave.h"
#include "dtssd/agents/rival.h"
#include "dtssd/base/poller.h"

/* What waits for one incarnation of one worker, and the poll that waits for it. */
struct outbox {
	struct outbox *next;    /* of the bucket */
	struct outbox *changed; /* of the room's list of those to look at */
	int listed;
	int hurried; /* work waits for the answer to go with it, but not for long */
	uint64_t incarnation;
	struct exchange *poll; /* NULL: none waits */
	struct mailroom *room;
	struct text answer; /* empty: none */
	struct assigns assigns;
	struct stops stops;
	struct acks acks;
	struct rival rival;
	int is_exposed;    /* 1: its last poll had AGENT_EXPOSED_HEADER */
	int is_closed;     /* 1: the agent has closed the connection of its last poll */
	int result;        /* of the answer */
	int urgent;        /* the answer says more than that all is well: it does not wait for company */
	uint64_t number;   /* of the heartbeat that the poll brought */
	uint64_t until_ns; /* how long it likes to wait */
	uint64_t used_ns;  /* the last poll */
	char name[];
};

struct mailroom {
	struct dtss_transport transport; /* first */
	struct mail *inbox, **inbox_end;
	struct mail *lent; /* what ops.poll gave last */
	struct outbox *changed;
	const struct server *server; /* NULL until the first poll */
	struct poller *poller;       /* reports the bucket of an agent that has closed its connection */
	uint64_t tidy_ns;
	size_t count; /* of outboxes */
	struct outbox *buckets[OUTBOX_BUCKETS];
};

static size_t bucket_of(const char *name)
{
	return (size_t)(text_hash(TEXT_HASH, name, strlen(name)) >> 20) % OUTBOX_BUCKETS;
}

static struct outbox *outbox_find(struct mailroom *room, const char *name, uint64_t incarnation)
{
	struct outbox *box = room->buckets[bucket_of(name)];

	while (box && (box->incarnation != incarnation || strcmp(box->name, name) != 0))
		box = box->next;
	return box;
}

static void outbox_clear(struct outbox *box)
{
	text_fini(&box->answer);
	assigns_fini(&box->assigns);
	stops_fini(&box->stops);
	acks_fini(&box->acks);
	box->result = box->urgent = 0;
}

static void outbox_free(struct outbox *box)
{
	outbox_clear(box);
	free(box);
}

static struct outbox *outbox_make(struct mailroom *room, const char *name, uint64_t incarnation)
{
	struct outbox **bucket = &room->buckets[bucket_of(name)];
	struct outbox *box = outbox_find(room, name, incarnation);

	if (box || room->count >= OUTBOXES_MAX)
		return box;
	box = calloc(1, sizeof *box + strlen(name) + 1);
	if (!box)
		return NULL;
	memcpy(box->name, name, strlen(name) + 1);
	box->incarnation = incarnation;
	box->room = room;
	box->next = *bucket;
	*bucket = box;
	room->count++;
	return box;
}

static void outbox_changed(struct outbox *box)
{
	if (box->listed)
		return;
	box->listed = 1;
	box->changed = box->room->changed;
	box->room->changed = box;
}

/* ---- a closed connection ---- */

/* If the watch fails, the closing is noticed when the poll ends. */
static void outbox_watch(const struct outbox *box)
{
	struct mailroom *room = box->room;
	struct outbox **bucket = &room->buckets[bucket_of(box->name)];
	const int fd = exchange_socket(box->poll);

	if (fd >= 0 && poller_change(room->poller, fd, POLLER_CLOSED | POLLER_ONCE, bucket) != 0)
		(void)poller_add(room->poller, fd, POLLER_CLOSED | POLLER_ONCE, bucket);
}

static void outbox_report_closed(struct outbox *box)
{
	const struct server *s = box->room->server;

	box->is_closed = 1;
	if (s->node)
		dtss_node_connection_closed(s->node, s->now, box->name, box->incarnation, box->number);
}

const struct poller *mail_poller(const struct mailroom *room)
{
	return room ? room->poller : NULL;
}

void mail_notice_closed(struct mailroom *room)
{
	struct poller_event event;

	while (poller_ready(room->poller, &event, 1) == 1)
		for (struct outbox *box = *(struct outbox **)event.data; box; box = box->next)
			if (box->poll && exchange_left(box->poll))
				outbox_report_closed(box);
}

/* ---- a poll ends ---- */

/* Takes the poll out of the box. */
static struct exchange *outbox_take(struct outbox *box)
{
	struct exchange *x = box->poll;

	box->poll = NULL;
	x->state = NULL;
	return x;
}

static int outbox_has_work(const struct outbox *box)
{
	return box->assigns.count > 0 || box->stops.count > 0;
}

static void outbox_forget_answer(struct outbox *box)
{
	text_fini(&box->answer);
	box->result = box->urgent = 0;
}

static void write_stale(struct text *t, const struct outbox *box)
{
	struct problem p = { 0 };

	problem_set(&p, DTSS_E_STALE, "worker %s: %s", box->name, dtss_strerror(DTSS_E_STALE));
	json_write_members(t, &json_error_brief, &p);
}

static void write_answer(struct text *t, struct outbox *box)
{
	text_key(t, "answer");
	text_json(t, box->answer.bytes, box->answer.len);
	outbox_forget_answer(box);
}

/* The body, with everything that waits. An older incarnation learns from the status too that it is over. */
static void outbox_reply(struct outbox *box)
{
	struct exchange *x = outbox_take(box);
	unsigned status = box->result == DTSS_E_STALE ? MHD_HTTP_CONFLICT : MHD_HTTP_OK;
	struct text t = { 0 };

	if (exchange_left(x)) { /* what waits stays for its next poll */
		outbox_report_closed(box);
		text_open(&t, '{');
		text_close(&t, '}');
		reply_written(x, MHD_HTTP_OK, &t);
		return;
	}
	text_open(&t, '{');
	if (box->result == DTSS_E_STALE)
		write_stale(&t, box);
	if (box->answer.len > 0)
		write_answer(&t, box);
	if (box->assigns.count > 0) {
		text_key(&t, "assign");
		assigns_take(&box->assigns, &t);
	}
	if (box->stops.count > 0) {
		text_key(&t, "stop");
		stops_take(&box->stops, &t);
	}
	text_close(&t, '}');
	reply_written(x, status, &t);
	leave_tell_address(x);
}

static void poll_due(struct exchange *x)
{
	struct outbox *box = x->state;

	if (box->answer.len > 0 || outbox_has_work(box)) {
		outbox_reply(box);
		return;
	}
	outbox_take(box);
	reply_error(x, DTSS_E_NOT_LEADER, "cannot process the heartbeat: the scheduler %s",
		    x->server->stopping ? "is shutting down" : "is not ready");
}

static void poll_release(void *state)
{
	struct outbox *box = state;

	if (box)
		box->poll = NULL;
}

/* A newer poll is there: what waits is for that one. */
static void poll_superseded(struct outbox *box)
{
	struct text t = { 0 };

	text_open(&t, '{');
	if (box->answer.len > 0)
		write_answer(&t, box);
	text_close(&t, '}');
	reply_written(outbox_take(box), MHD_HTTP_OK, &t);
}

/* ---- the room ---- */

/* Returns 1 and the worker if the engine knows this name, else 0. */
static int find_worker(const struct mailroom *room, const char *name, struct dtss_worker_view *ret_worker)
{
	struct dtss_sched *sched = room->server->node ? dtss_node_sched(room->server->node) : NULL;

	return sched && dtss_sched_worker_get(sched, name, ret_worker) == 0;
}

/* A worker that is suspicious only because its connection has closed may be reconnecting, so it keeps its name. */
static int may_be_reconnecting(const struct server *s, const struct dtss_worker_view *worker)
{
	const uint64_t suspicious_ms = s->sched->suspicious_ms ? s->sched->suspicious_ms : DTSS_SUSPICIOUS_MS_DEFAULT;

	return worker->status == DTSS_WORKER_SUSPICIOUS &&
	       s->now.wall_ns - worker->last_seen_ns < (int64_t)(suspicious_ms * NS_PER_MS);
}

/* Notes what the poll's headers say about the agent. Returns the result of rival_check(). */
static int outbox_admit(struct outbox *box, const struct exchange *x, const struct dtss_heartbeat *beat,
			struct problem *p)
{
	const char *boot = exchange_header(x, AGENT_BOOT_HEADER);
	const struct outbox *registered;
	struct dtss_worker_view worker;

	snprintf(box->rival.boot, sizeof box->rival.boot, "%s", boot ? boot : "");
	box->is_exposed = exchange_header(x, AGENT_EXPOSED_HEADER) != NULL;
	if (!find_worker(box->room, box->name, &worker))
		return 0;
	if (may_be_reconnecting(x->server, &worker))
		worker.status = DTSS_WORKER_ONLINE;
	registered = outbox_find(box->room, box->name, worker.incarnation);
	return rival_check(&box->rival, beat, registered ? &registered->rival : NULL, &worker, box->used_ns, p);
}

int mail_is_exposed(struct mailroom *room, const struct dtss_worker_view *worker)
{
	const struct outbox *box = outbox_find(room, worker->name, worker->incarnation);

	return box && box->is_exposed;
}

int mail_deliver(struct mailroom *room, struct mail *mail, struct exchange *x, uint64_t wait_ms, struct problem *p)
{
	const struct dtss_heartbeat *beat = &mail->message.u.heartbeat.heartbeat;
	struct outbox *box = outbox_make(room, beat->name, beat->incarnation);

	if (!box)
		return problem_set(
			p, DTSS_E_FULL,
			"too many different agents have polled this scheduler over HTTP in the last minute; try again later");
	box->used_ns = x->server->now.mono_ns;
	room->server = x->server;
	if (outbox_admit(box, x, beat, p) != 0)
		return p->code;
	if (box->poll)
		poll_superseded(box);
	box->poll = x;
	box->hurried = 0;
	box->is_closed = 0;
	box->number = beat->number;
	box->until_ns = box->used_ns + wait_ms * NS_PER_MS;
	x->state = box;
	x->release = poll_release;
	exchange_wait(x, POLL_ANSWER_MS, poll_due);
	outbox_watch(box);
	outbox_changed(box);
	mail->next = NULL;
	*room->inbox_end = mail;
	room->inbox_end = &mail->next;
	return 0;
}

static void outbox_look(struct outbox *box, struct dtss_time now)
{
	struct exchange *x = box->poll;

	if (!x)
		return;
	if (box->is_closed) /* The node may have read the poll's heartbeat only after the first report. */
		outbox_report_closed(box);
	if (box->answer.len == 0 && outbox_has_work(box) && !box->hurried) {
		box->hurried = 1;
		exchange_wait(x, POLL_COMPANY_MS, poll_due);
	}
	if (box->answer.len == 0)
		return;
	if (box->urgent || outbox_has_work(box) || now.mono_ns >= box->until_ns || x->server->stopping)
		outbox_reply(box);
	else
		exchange_wait(x, (box->until_ns - now.mono_ns) / NS_PER_MS, poll_due);
}

/* An agent with a link no longer polls, but the headers of its last poll are still needed. */
static int outbox_is_needed(const struct outbox *box, struct dtss_time now)
{
	struct dtss_worker_view worker;

	if (box->poll || box->used_ns + (uint64_t)OUTBOX_KEEP_MS * NS_PER_MS > now.mono_ns)
		return 1;
	return box->rival.boot[0] && find_worker(box->room, box->name, &worker) &&
	       worker.incarnation == box->incarnation && worker.status != DTSS_WORKER_OFFLINE;
}

/* Workers that have not polled for long are gone; their leases have ended, and what waits for them is void. */
static void mailroom_tidy(struct mailroom *room, struct dtss_time now)
{
	if (now.mono_ns < room->tidy_ns)
		return;
	room->tidy_ns = now.mono_ns + (uint64_t)OUTBOX_KEEP_MS * NS_PER_MS / 4;
	for (size_t i = 0; i < OUTBOX_BUCKETS; i++) {
		struct outbox **link = &room->buckets[i];

		while (*link) {
			struct outbox *box = *link;

			if (outbox_is_needed(box, now)) {
				link = &box->next;
				continue;
			}
			*link = box->next;
			outbox_free(box);
			room->count--;
		}
	}
}

void mail_recall(struct mailroom *room)
{
	for (size_t i = 0; i < OUTBOX_BUCKETS; i++)
		for (struct outbox *box = room->buckets[i]; box; box = box->next)
			if (box->poll && box->answer.len > 0)
				outbox_reply(box);
}

void mail_reset(struct mailroom *room)
{
	for (size_t i = 0; i < OUTBOX_BUCKETS; i++) {
		for (struct outbox *box = room->buckets[i]; box; box = box->next) {
			outbox_clear(box);
			if (box->poll)
				poll_due(box->poll);
		}
	}
}

void mail_flush(struct mailroom *room, struct dtss_time now)
{
	while (room->changed) {
		struct outbox *box = room->changed;

		room->changed = box->changed;
		box->listed = 0;
		outbox_look(box, now);
	}
	mailroom_tidy(room, now);
}

/* ---- the transport ---- */

void mail_free(struct mail *mail)
{
	if (!mail)
		return;
	json_reader_fini(&mail->reader);
	json_decref(mail->body);
	free(mail);
}

static int mail_answer(struct outbox *box, const struct dtss_message *message)
{
	struct dtss_message_answer answer = message->u.answer;

	if (acks_put(&box->acks, &answer) != 0)
		return DTSS_E_NOMEM;
	if (!box->poll || answer.number != box->number)
		return DTSS_E_NOT_FOUND; /* its poll has gone; the next heartbeat gets another */
	answer.acks = box->acks.list;
	answer.ack_count = box->acks.count;
	outbox_forget_answer(box);
	json_write(&box->answer, &json_answer, &answer);
	acks_fini(&box->acks);
	if (box->answer.failed) {
		outbox_forget_answer(box);
		return DTSS_E_NOMEM;
	}
	box->result = answer.result;
	box->urgent = answer.result != 0 || answer.ack_count > 0 || answer.away_ms > 0;
	return 0;
}

static int mail_send(struct dtss_transport *transport, const char *peer, const struct dtss_message *message)
{
	struct mailroom *room = (struct mailroom *)transport;
	uint64_t incarnation = message->type == DTSS_MESSAGE_ANSWER ? message->u.answer.incarnation :
			       message->type == DTSS_MESSAGE_ASSIGN ? message->u.assign.incarnation :
								      message->u.stop.incarnation;
	struct outbox *box = outbox_find(room, peer, incarnation);
	int rc;

	if (!box)
		return DTSS_E_NOT_FOUND;
	rc = message->type == DTSS_MESSAGE_ANSWER ? mail_answer(box, message) :
	     message->type == DTSS_MESSAGE_ASSIGN ? assigns_put(&box->assigns, message) :
						    stops_put(&box->stops, message);
	if (rc == 0)
		outbox_changed(box);
	return rc;
}

static int mail_poll(struct dtss_transport *transport, const struct dtss_message **ret_message, const char **ret_peer)
{
	struct mailroom *room = (struct mailroom *)transport;
	struct mail *mail = room->inbox;

	mail_free(room->lent);
	room->lent = mail;
	if (!mail)
		return 0;
	room->inbox = mail->next;
	if (!room->inbox)
		room->inbox_end = &room->inbox;
	*ret_message = &mail->message;
	*ret_peer = mail->message.u.heartbeat.heartbeat.name;
	return 1;
}

/* The loop steps the node after each round of HTTP anyway. */
static int mail_fd(struct dtss_transport *transport)
{
	(void)transport;
	return -1;
}

static void mail_close(struct dtss_transport *transport)
{
	struct mailroom *room = (struct mailroom *)transport;

	for (struct mail *next; room->inbox; room->inbox = next) {
		next = room->inbox->next;
		mail_free(room->inbox);
	}
	mail_free(room->lent);
	for (size_t i = 0; i < OUTBOX_BUCKETS; i++) {
		for (struct outbox *next; room->buckets[i]; room->buckets[i] = next) {
			next = room->buckets[i]->next;
			if (room->buckets[i]->poll)
				poll_due(room->buckets[i]->poll);
			outbox_free(room->buckets[i]);
		}
	}
	poller_close(room->poller);
	free(room);
}

static const struct dtss_transport_ops mail_ops = {
	.size = sizeof(struct dtss_transport_ops),
	.name = "http",
	.send = mail_send,
	.poll = mail_poll,
	.fd = mail_fd,
	.close = mail_close,
};

int mail_open(struct mailroom **ret_mail, struct dtss_transport **ret_transport)
{
	struct mailroom *room = calloc(1, sizeof *room);

	if (!room || !(room->poller = poller_open())) {
		free(room);
		return DTSS_E_NOMEM;
	}
	room->transport.ops = &mail_ops;
	room->inbox_end = &room->inbox;
	*ret_mail = room;
	*ret_transport = &room->transport;
	return 0;
}
