/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "agent/tune.h"
#include "codec/wire.h"
#include "link/tcp_state.h"
#include "node/client/linked.h"

/* The connection of a node that is linked to another: it begins, breaks, and begins again. */

#define LINKED_READ 32768     /* bytes at a time, at least */
#define LINKED_READS 64       /* of one round */
#define LINKED_AGAIN_MS_MIN 5 /* between two attempts: a local one is back in no time */
#define LINKED_AGAIN_MS_MAX 1000
#define LINKED_STAY_AGAIN_MS 50 /* between two attempts to get back to its cell through a load balancer */
#define LINKED_FRESH_MS 1
#define LINKED_LOOK_MS 2       /* for room to write */
#define LINKED_DIAL_LOOK_MS 10 /* for a connection that is being made */

/* That nobody is there renews the leases of its work, so it looks as often as it would say that it is alive. */
static uint64_t linked_again_ms(const struct node_linked *l)
{
	uint64_t most = LINKED_AGAIN_MS_MAX, next = l->again_ms * 2;

	if (l->heartbeat_ms > LINKED_AGAIN_MS_MIN && l->heartbeat_ms < most)
		most = l->heartbeat_ms;
	if (next < LINKED_AGAIN_MS_MIN)
		next = LINKED_AGAIN_MS_MIN;
	return next < most ? next : most;
}

/* The node fails for good if it meets another store, in which its IDs mean nothing, or if its only scheduler has failed. */
static void linked_fail(struct dtss_node *n)
{
	n->linked->again_ns = DTSS_NEVER;
	n->state = DTSS_NODE_FAILED;
	n->error = n->linked->error == DTSS_E_FAILED ? DTSS_E_IO : DTSS_E_REPLACED;
	n->worker->rejected(n, DTSS_E_REPLACED);
}

/* What was sent and not answered is asked again. */
static void linked_break(struct dtss_node *n, struct dtss_time now, int error)
{
	struct node_linked *l = n->linked;

	if (l->state == LINKED_HERE) {
		l->away_ns = now.mono_ns;
		l->again_ms = 0;
	}
	l->wire->ops->hang_up(l->wire);
	l->fd_serial++;
	l->state = LINKED_AWAY;
	l->error = error;
	l->moving = 0;
	link_stream_clear(&l->in);
	link_stream_clear(&l->out);
	l->unsent = n->asked.head;
	l->sent = 0;
	l->again_ns = node_ns_after(now, l->again_ms);
	l->again_ms = linked_again_ms(l);
	n->state = DTSS_NODE_RECOVERING;
	if (l->replaced)
		linked_fail(n);
	else
		node_linked_members(n, now);
}

static int linked_hello(struct dtss_node *n)
{
	struct node_linked *l = n->linked;
	struct link_hello hello = { .release = n->cfg.release };
	size_t cap, len;
	uint8_t *room;

	hello.again = n->agent != NULL;
	hello.client = l->moving ? "" : l->client;
	hello.worker = hello.again ? l->worker : n->cfg.worker;
	len = link_hello_encode(&hello, NULL, 0);
	room = link_stream_room(&l->out, len, &cap);
	if (room == NULL)
		return DTSS_E_NOMEM;
	link_stream_added(&l->out, link_hello_encode(&hello, room, cap));
	return 0;
}

static int linked_dial(struct dtss_node *n, struct dtss_time now)
{
	struct node_linked *l = n->linked;
	int rc;

	if (l->state != LINKED_AWAY || now.mono_ns < l->again_ns)
		return 0;
	if (!l->dialing)
		l->dialed_ns = now.mono_ns;
	rc = l->wire->ops->dial(l->wire, now);
	l->fd_serial++;
	l->dialing = rc == DTSS_E_AGAIN;
	if (l->dialing)
		return 0;
	if (rc == 0)
		rc = linked_hello(n);
	if (rc < 0) {
		n->error = 0;
		l->replaced |= rc == DTSS_E_FAILED || rc == DTSS_E_REPLACED;
		l->refused_ns = rc == DTSS_E_NOT_FOUND ? l->dialed_ns : 0;
		linked_break(n, now, rc);
		return 0;
	}
	l->state = LINKED_GREETING;
	l->silent_ns = node_ns_after(now, LINK_SILENCE_MS);
	l->congested = 0;
	l->is_tcp = link_is_tcp(l->wire->ops->fd(l->wire));
	return 1;
}

static void linked_welcomed(struct dtss_node *n, struct dtss_time now, const struct link_welcome *w)
{
	struct node_linked *l = n->linked;

	memcpy(l->client, w->client, strlen(w->client) + 1);
	memcpy(l->worker, w->worker, strlen(w->worker) + 1);
	memcpy(l->store, w->store, strlen(w->store) + 1);
	l->release = w->release;
	l->session++;
	l->incarnation = w->incarnation;
	l->heartbeat_ms = w->heartbeat_ms;
	l->kill_grace_ms = w->kill_grace_ms;
	l->state = LINKED_HERE;
	node_linked_heard(l, now);
	l->error = 0;
	l->refused_ns = 0;
	n->epoch = w->epoch;
	n->error = 0;
	n->store_info.durability = w->durability;
	if (l->moving)
		l->watch_after = LINK_WATCH_NOW; /* Each cell numbers its own events. */
	else if (memcmp(l->identity, w->identity, sizeof w->identity) != 0)
		memcpy(n->store_info.identity, w->identity, sizeof w->identity);
	memcpy(l->identity, w->identity, sizeof w->identity);
	l->cell = link_client_cell(w->client);
	l->elsewhere = l->moving = 0;
	n->state = DTSS_NODE_LEADING;
	if (n->agent != NULL) {
		dtss_agent_again(n->agent, now);
		agent_release_learn(n->agent, w->epoch, w->release);
	}
}

/* A worker belongs to its cell. Only that cell knows whether it has executed a submit that got no response. */
static int linked_must_stay(const struct dtss_node *n)
{
	for (const struct node_request *r = n->asked.head; r != NULL; r = r->next)
		if (r->link.sent && r->answer.type == DTSS_REQUEST_SUBMIT)
			return 1;
	return n->agent != NULL;
}

/* If the map has another store for the program's cell, that cell itself must report the restore. */
static int linked_other_cell(struct dtss_node *n, struct dtss_time now, const struct link_welcome *w)
{
	static const uint8_t none[DTSS_IDENTITY_LEN];
	struct node_linked *l = n->linked;
	const int is_removed = memcmp(w->identity, none, sizeof none) == 0;

	if (!l->elsewhere)
		l->stay_ns = node_ns_after(now, DTSS_CELL_WAIT_MS);
	l->elsewhere = 1;
	l->replaced = is_removed && n->agent != NULL;
	if (linked_must_stay(n) || (!is_removed && memcmp(w->identity, l->identity, sizeof none) != 0))
		return DTSS_E_NOT_LEADER;
	/* A task can depend only on tasks of one cell, so a submitter moves only if its cell stays out of reach. */
	if (l->submitted && !is_removed && now.mono_ns < l->stay_ns) {
		l->again_ms = l->again_ms < LINKED_STAY_AGAIN_MS ? l->again_ms : LINKED_STAY_AGAIN_MS;
		return DTSS_E_NOT_LEADER;
	}
	l->moving = 1;
	return linked_hello(n);
}

static int linked_welcome(struct dtss_node *n, struct dtss_time now, const uint8_t *frame, size_t len)
{
	struct link_welcome w = { 0 };
	int rc = link_welcome_decode(frame, len, &w);

	n->linked->refusal[0] = '\0';
	if (rc < 0)
		return rc;
	n->error = w.result == DTSS_E_IO || w.result == DTSS_E_CORRUPT ? w.result : 0; /* Its store has failed. */
	if (w.result == DTSS_E_REPLACED)
		return DTSS_E_CLOSED; /* That scheduler is about to exit. */
	if (w.result == DTSS_E_NOT_LEADER && strcmp(w.store, LINK_OTHER_CELL) == 0)
		return linked_other_cell(n, now, &w);
	if (w.result == DTSS_E_NOT_LEADER)
		return w.result; /* A standby may not know the identity of its store yet. */
	if (n->linked->expected != NULL && memcmp(w.identity, n->linked->expected, sizeof w.identity) != 0)
		return DTSS_E_REPLACED; /* A peer dials again, because the right cell may return to that address. */
	if (n->linked->client[0] == '\0' && n->epoch != 0 && w.result == 0)
		n->linked->moving = link_client_cell(w.client) != n->linked->cell; /* A forked child is a new client. */
	/* The epoch is 0 until the first welcome. An in-memory store is new after every restart, and programs outlive that. */
	n->linked->replaced = !n->linked->peer && !n->linked->moving && n->epoch != 0 &&
			      n->store_info.durability != DTSS_DURABILITY_D0 &&
			      memcmp(w.identity, n->linked->identity, sizeof w.identity) != 0;
	if (n->linked->replaced)
		return DTSS_E_REPLACED;
	if (n->linked->moving && n->linked->client[0] != '\0' && n->agent != NULL)
		return DTSS_E_NOT_LEADER; /* It has started a worker meanwhile, which has the old cell's name. */
	if (w.result == DTSS_E_STALE) {
		if (n->agent != NULL)
			n->worker->rejected(n, DTSS_E_STALE);
		return w.result;
	}
	if (w.result < 0)
		return w.result;
	rc = node_linked_check_release(n, w.release);
	if (rc == 0)
		linked_welcomed(n, now, &w);
	return rc;
}

static int linked_frame(struct dtss_node *n, struct dtss_time now, const uint8_t *frame, size_t len)
{
	struct dtss_message *message;
	int rc;

	if (n->linked->state == LINKED_GREETING)
		return linked_welcome(n, now, frame, len);
	if (wire_kind(frame) == WIRE_ANSWER)
		return node_linked_answer(n, frame, len);
	rc = dtss_message_decode(frame, len, &n->mem, &message);
	if (rc < 0)
		return rc;
	if (n->agent != NULL)
		n->worker->message(n, now, message);
	dtss_message_free(message, &n->mem);
	return 0;
}

/* How many there were, or an error that ends the link. */
static int linked_frames(struct dtss_node *n, struct dtss_time now)
{
	struct link_stream *in = &n->linked->in;
	const uint8_t *frame;
	size_t len;
	int count = 0, rc;

	while ((rc = link_stream_frame(in, &frame, &len)) == 1) {
		rc = linked_frame(n, now, frame, len);
		if (rc < 0)
			return rc;
		link_stream_used(in, len);
		count++;
	}
	return rc < 0 ? rc : count;
}

/* A read that leaves room has brought all there is: the next is after a wait, or in the next call of the program. */
static int linked_read(struct dtss_node *n, struct dtss_time now)
{
	struct node_linked *l = n->linked;
	size_t cap, len = 1;
	int i, count = 0, rc = 0;
	uint8_t *room;

	if (n->will_wait && now.mono_ns < l->fresh_ns)
		return 0; /* It would nearly always find nothing, and the wait sees what has come. */
	for (i = 0; i < LINKED_READS && l->state != LINKED_AWAY && len > 0 && !l->drained; i++) {
		room = link_stream_room(&l->in, LINKED_READ, &cap);
		rc = room == NULL ? DTSS_E_NOMEM : l->wire->ops->read(l->wire, room, cap, &len);
		if (rc == 0) {
			l->drained = len < cap && l->wire->ops->wait != NULL;
			l->fresh_ns = l->drained ? node_ns_after(now, LINKED_FRESH_MS) : 0;
			link_stream_added(&l->in, len);
			if (len > 0)
				node_linked_heard(l, now);
			rc = linked_frames(n, now);
		}
		if (rc < 0)
			linked_break(n, now, rc);
		count += rc > 0 ? rc : 0;
	}
	return count + (i == LINKED_READS); /* A TLS layer may hold bytes that the descriptor does not show. */
}

static int linked_write(struct dtss_node *n, struct dtss_time now)
{
	struct node_linked *l = n->linked;
	size_t len = 1;
	int rc = 0, count = 0;

	while (l->state != LINKED_AWAY && link_stream_len(&l->out) > 0 && len > 0) {
		rc = l->wire->ops->write(l->wire, l->out.bytes + l->out.at, link_stream_len(&l->out), &len);
		if (rc < 0)
			linked_break(n, now, rc);
		else if (len > 0)
			link_stream_used(&l->out, len);
		/* A probe can be stuck behind a long request. The room in a full connection shows that the scheduler reads. */
		if (rc == 0 && len > 0 && l->congested)
			node_linked_heard(l, now);
		count++;
	}
	l->congested = link_stream_len(&l->out) > 0;
	return rc == 0 && count > 0;
}

int node_linked_round(struct dtss_node *n, struct dtss_time now)
{
	const uint64_t session = n->linked->session;
	int more = linked_dial(n, now);

	more |= linked_read(n, now);
	if (node_linked_probe(n, now) < 0) {
		linked_break(n, now, DTSS_E_NOT_LEADER);
		more = 1;
	}
	if (node_linked_must_replace(n)) {
		linked_break(n, now, DTSS_E_CLOSED);
		more = 1;
	}
	if (n->agent != NULL && n->linked->refused_ns != 0)
		(void)dtss_agent_alone(n->agent, now, n->linked->refused_ns);
	if (n->agent != NULL && n->linked->session != session) { /* An attempt's log must precede its outcome again. */
		node_linked_watch(n, now);
		more |= node_linked_put(n);
	}
	if (n->agent != NULL)
		more |= n->worker->pump(n, now);
	node_linked_give_up(n, now);
	node_linked_watch(n, now);
	more |= node_linked_put(n);
	(void)linked_write(n, now);
	return more;
}

static void node_linked_wait(struct dtss_node *n, uint64_t until_ns, struct dtss_time *ret_now)
{
	struct node_linked *l = n->linked;

	l->wire->ops->wait(l->wire, link_stream_len(&l->out) > 0, until_ns, ret_now);
	l->drained = 0;
	l->fresh_ns = 0;
}

/* Who waits by a descriptor of his own does not see when there is room to write again, and looks. */
uint64_t node_linked_next_ns(const struct dtss_node *n)
{
	if (n->linked->dialing || n->linked->is_cancelled != NULL)
		return n->awake_ns + LINKED_DIAL_LOOK_MS * NS_PER_MS;
	if (n->linked->state == LINKED_AWAY)
		return n->linked->again_ns;
	return link_stream_len(&n->linked->out) > 0 ? n->awake_ns + LINKED_LOOK_MS * NS_PER_MS :
						      node_linked_probe_ns(n);
}

void node_linked_send(struct dtss_node *n, const struct dtss_message *message)
{
	struct link_stream *out = &n->linked->out;
	size_t len = 0, cap;
	uint8_t *room;

	if (n->linked->state != LINKED_HERE)
		return; /* lost: a heartbeat repairs it */
	do {
		room = link_stream_room(out, len > 0 ? len : 512, &cap);
		if (room == NULL)
			return;
		len = dtss_message_encode(message, room, cap);
	} while (len > cap);
	link_stream_added(out, len);
}

/* Whether it is of any use to go on trying, for a program that begins. */
static int linked_final(int error)
{
	return error < 0 && error != DTSS_E_CLOSED && error != DTSS_E_NOT_LEADER && error != DTSS_E_AGAIN;
}

int node_linked_join(struct dtss_node *n, struct dtss_time now)
{
	struct node_patience p = node_patience(n, now);
	const struct node_linked *l = n->linked;

	while (l->state != LINKED_HERE && !linked_final(l->error) && node_patient(n, &p))
		if (l->is_cancelled != NULL && l->is_cancelled(l->cancel_ctx))
			break;
	n->dirty = 1;
	if (l->state == LINKED_HERE)
		return 0;
	return l->error != 0 ? l->error : DTSS_E_NOT_LEADER;
}

/* What its parent asked and works on is its parent's. */
static void linked_forked(struct dtss_node *n)
{
	struct node_linked *l = n->linked;

	n->forked = 0;
	l->dialing = l->replaced = l->elsewhere = l->moving = l->has_written = 0;
	if (n->given != NULL)
		node_request_free(n, n->given);
	n->given = NULL;
	node_drop_requests(n);
	DTSS_ASSERT(n->request_count == 0);
	n->worker->close(n);
	link_stream_clear(&l->in);
	link_stream_clear(&l->out);
	l->client[0] = l->worker[0] = '\0';
	l->state = LINKED_AWAY;
	l->unsent = NULL;
	l->sent = 0;
	n->wants_events = l->watching = 0;
	l->watch_after = LINK_WATCH_NOW;
	l->again_ns = l->again_ms = l->onces = 0;
	n->state = DTSS_NODE_LOADING;
	n->dirty = 1;
}

static void linked_enter(struct dtss_node *n)
{
	if (n->forked)
		linked_forked(n);
	n->linked->drained = 0;
}

/* A wire that cannot wait is joined by and by. */
int node_linked_open(struct dtss_node *n, struct dtss_time now)
{
	static const struct client_hooks hooks = { linked_enter, node_linked_ask, node_linked_round,
						   node_linked_next_ns, node_linked_wait };
	int rc;

	n->client = &hooks;
	n->store_name = n->linked->store;
	link_stream_init(&n->linked->in, &n->mem);
	link_stream_init(&n->linked->out, &n->mem);
	n->linked->away_ns = now.mono_ns;
	n->linked->watch_after = LINK_WATCH_NOW;
	if (n->linked->peer)
		return 0;
	rc = node_linked_join(n, now);
	return n->linked->wire->ops->wait != NULL ? rc : 0;
}

void node_linked_close(struct dtss_node *n)
{
	struct node_linked *l = n->linked;
	size_t len;

	if (l->wire == NULL)
		return;
	if (l->state == LINKED_HERE) {
		uint8_t bye[WIRE_HEADER + 4];

		/* when there is no room for it, its end is noticed all the same */
		if (link_stream_add(&l->out, bye, link_bye_encode(bye, sizeof bye)) == 0)
			(void)l->wire->ops->write(l->wire, l->out.bytes + l->out.at, link_stream_len(&l->out), &len);
	}
	l->wire->ops->close(l->wire);
	link_stream_fini(&l->in);
	link_stream_fini(&l->out);
}
