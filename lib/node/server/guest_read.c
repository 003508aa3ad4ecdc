/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "codec/request.h"
#include "codec/wire.h"
#include "node/server/declared.h"

/* What a guest sends. */

/* What cannot be begun is answered at once. */
static int guest_refuse(struct dtss_guest *guest, uint64_t token, uint32_t type, int error)
{
	struct node_request *r = node_guest_request_new(guest, token, type);

	if (r == NULL)
		return DTSS_E_NOMEM;
	node_answer(guest->node, r, error, 0);
	return 0;
}

static int guest_request(struct dtss_guest *guest, struct dtss_time now, const uint8_t *frame, size_t len)
{
	struct dtss_node *n = guest->node;
	struct dtss_request *request = NULL;
	const struct request_origin *origin;
	struct node_sender sender;
	uint64_t token;
	uint32_t type;
	int rc = request_decode(frame, len, &n->mem, &request);

	if (rc == DTSS_E_CORRUPT)
		return rc;
	if (rc < 0) {
		token = request_token(frame, len, &type);
		return guest_refuse(guest, token, type, rc);
	}
	origin = request_origin(request);
	sender = node_guest_sender(guest, origin);
	if (origin == NULL) {
		request->actor = guest->actor; /* Only another cell speaks for others. */
		request->principal = guest->principal;
	}
	if (origin != NULL && !guest->peer)
		rc = DTSS_E_DENIED;
	else if (origin != NULL && request->principal != NULL && !access_is_valid(request->principal))
		rc = DTSS_E_INVALID;
	else if (origin != NULL || !node_guest_await(guest, now, request))
		rc = node_request(n, now, request, &sender);
	if (rc != 0)
		rc = guest_refuse(guest, request->token, request->type, rc);
	request_free(request, &n->mem);
	return rc;
}

/* An agent's link is closed. A program keeps its link, because it may have requests under way, and gets the result. */
static int guest_denied(struct dtss_guest *guest, const struct dtss_heartbeat *hb, int result)
{
	struct dtss_message message = { .size = sizeof message, .type = DTSS_MESSAGE_ANSWER };

	if (result == DTSS_E_NOT_LEADER)
		return 0;
	if (guest->client[0] == '\0')
		return result;
	message.u.answer.number = hb->number;
	message.u.answer.incarnation = hb->incarnation;
	message.u.answer.epoch = guest->node->epoch;
	memcpy(message.u.answer.identity, guest->node->store_info.identity, DTSS_IDENTITY_LEN);
	message.u.answer.result = result;
	(void)node_guest_send(guest, &message); /* The next heartbeat gets another. */
	return 0;
}

static int guest_heartbeat(struct dtss_guest *guest, struct dtss_time now, struct dtss_message *message)
{
	struct dtss_heartbeat *hb = &message->u.heartbeat.heartbeat;
	struct dtss_node *n = guest->node;
	int rc;

	if (n->map != NULL && n->ops->cells->is_other(n, message->u.heartbeat.identity))
		return DTSS_E_NOT_LEADER; /* A response would make the worker give up its attempts and join this cell. */
	if (n->state == DTSS_NODE_FAILED && guest->client[0] != '\0')
		return n->error; /* The worker reconnects, and learns of the failure from the welcome. */
	rc = guest->client[0] == '\0' ? node_guest_agent_heard(guest, hb) : 0;
	if (rc != 0 || n->sched == NULL)
		return rc;
	if (!guest->agent)
		node_guest_program_heard(guest, hb);
	guest->incarnation = hb->incarnation;
	node_message(n, now, message, guest->worker, 0);
	node_declared_store(guest, now);
	n->guests->may_have_departures |= n->guests->has_undecided; /* A suspicious worker returns without an event. */
	if (guest->assigns.first_heartbeat == 0) {
		n->guests->may_have_departures |= !guest->agent; /* A decision may have waited for this worker. */
		guest->assigns.first_heartbeat = hb->number;
		node_guest_assigns_hold(guest);
	}
	return 0;
}

/* The check comes first, because an agent's heartbeat displaces an older link of the same worker. */
static int guest_heartbeat_checked(struct dtss_guest *guest, struct dtss_time now, struct dtss_message message)
{
	struct dtss_heartbeat_room room;
	struct dtss_problem problem;
	int rc;

	if (guest->client[0] != '\0' && guest->worker[0] != '\0')
		message.u.heartbeat.heartbeat.name = guest->worker;
	rc = guest->node->ops->access->heartbeat(guest->node, guest->principal, &message, &room, &problem);
	if (rc == DTSS_E_DENIED)
		node_guest_denied(guest, &problem);
	return rc < 0 ? guest_denied(guest, &message.u.heartbeat.heartbeat, rc) : guest_heartbeat(guest, now, &message);
}

static int guest_message(struct dtss_guest *guest, struct dtss_time now, const uint8_t *frame, size_t len)
{
	struct dtss_node *n = guest->node;
	struct dtss_message *message;
	int rc = dtss_message_decode(frame, len, &n->mem, &message);

	if (rc < 0)
		return rc;
	if (message->type == DTSS_MESSAGE_HEARTBEAT)
		rc = guest->principal != NULL ? guest_heartbeat_checked(guest, now, *message) :
						guest_heartbeat(guest, now, message);
	dtss_message_free(message, &n->mem);
	return rc;
}

static int guest_frame(struct dtss_guest *guest, struct dtss_time now, const uint8_t *frame, size_t len)
{
	uint32_t kind = wire_kind(frame);

	if (kind == WIRE_HELLO)
		return node_guest_welcome(guest, now, frame, len);
	if (guest->client[0] == '\0' && kind != WIRE_MESSAGE + DTSS_MESSAGE_HEARTBEAT)
		return DTSS_E_CORRUPT; /* Only an agent's heartbeats need no HELLO. */
	if (kind == WIRE_REQUEST)
		return guest_request(guest, now, frame, len);
	if (kind == WIRE_WATCH)
		return node_guest_watch(guest, frame, len);
	if (kind == WIRE_BYE)
		guest->left = 1;
	else
		return guest_message(guest, now, frame, len);
	return 0;
}

int dtss_guest_full(const struct dtss_guest *guest)
{
	/* Two cells that wait for each other's responses must both go on reading. */
	return (guest->asked > DTSS_LINK_ASKED_MAX && !guest->peer) ||
	       link_stream_len(&guest->out) > DTSS_LINK_UNREAD_MAX;
}

int dtss_guest_read(struct dtss_guest *guest, struct dtss_time now, const void *data, size_t len)
{
	struct dtss_node *n = guest->node;
	const uint8_t *frame;
	size_t frame_len;
	int rc;

	DTSS_ASSERT(!guest->closed);
	if (!node_is_own(n))
		return DTSS_E_FORKED;
	node_enter(n);
	rc = link_stream_add(&guest->in, data, len);
	while (rc == 0 && !dtss_guest_full(guest)) {
		rc = link_stream_frame(&guest->in, &frame, &frame_len);
		if (rc <= 0)
			break;
		rc = guest_frame(guest, now, frame, frame_len);
		link_stream_used(&guest->in, frame_len);
	}
	n->dirty = 1;
	return rc;
}
