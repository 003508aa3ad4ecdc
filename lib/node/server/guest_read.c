/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "codec/request.h"
#include "codec/wire.h"
#include "node/node.h"

/* What a guest sends. */

/* What cannot be begun is answered at once. */
static int guest_refuse(struct dtss_guest *guest, uint64_t token, uint32_t type, int error)
{
	struct node_request *r = node_request_new(guest->node, token, type);

	if (r == NULL)
		return DTSS_E_NOMEM;
	r->guest = guest;
	guest->asked++;
	node_answer(guest->node, r, error, 0);
	return 0;
}

static int guest_request(struct dtss_guest *guest, struct dtss_time now, const uint8_t *frame, size_t len)
{
	struct dtss_node *n = guest->node;
	struct dtss_request *request = NULL;
	uint64_t token;
	uint32_t type;
	int rc = request_decode(frame, len, &n->mem, &request);

	if (rc == DTSS_E_CORRUPT)
		return rc;
	if (rc < 0) {
		token = request_token(frame, len, &type);
		return guest_refuse(guest, token, type, rc);
	}
	request->actor = guest->actor; /* it does not speak for others */
	rc = node_request(n, now, request, guest);
	if (rc != 0)
		rc = guest_refuse(guest, request->token, request->type, rc);
	request_free(request, &n->mem);
	return rc;
}

static int guest_message(struct dtss_guest *guest, struct dtss_time now, const uint8_t *frame, size_t len)
{
	struct dtss_node *n = guest->node;
	struct dtss_message *message;
	int rc = dtss_message_decode(frame, len, &n->mem, &message);

	if (rc < 0)
		return rc;
	if (guest->client[0] == '\0')
		rc = node_guest_agent_heard(guest, &message->u.heartbeat.heartbeat);
	if (rc == 0 && n->sched != NULL && message->type == DTSS_MESSAGE_HEARTBEAT) {
		if (!guest->agent)
			node_guest_program_heard(guest, &message->u.heartbeat.heartbeat);
		guest->incarnation = message->u.heartbeat.heartbeat.incarnation;
		if (guest->assigns.first_heartbeat == 0)
			guest->assigns.first_heartbeat = message->u.heartbeat.heartbeat.number;
		node_message(n, now, message, guest->worker, 0);
	}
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
	return guest->asked > DTSS_LINK_ASKED_MAX || link_stream_len(&guest->out) > DTSS_LINK_UNREAD_MAX;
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
