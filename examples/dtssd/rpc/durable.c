/* SPDX-License-Identifier: MIT */
#include "dtssd/rpc/durable.h"

#include <inttypes.h>
#include <stdio.h>
#include <dtss/v1/scheduler.pb-c.h>
#include "dtssd/durable/durable.h"
#include "dtssd/rpc/gateway.h"

static void send_replied(struct call *call, const struct forward_reply *reply)
{
	gateway_reply(call, reply, &dtss__v1__send_response__descriptor);
}

/* The field id becomes the path's segment, and the other fields are the body. */
void rpc_send(struct call *call, const ProtobufCMessage *message)
{
	Dtss__V1__SendRequest body = *(const Dtss__V1__SendRequest *)(const void *)message;
	struct forward forward = { .handle = api_messages_send, .replied = send_replied };
	const int has_other_address = body.task_key[0] || body.queue[0] || body.ref[0];
	char id[24];

	if ((body.id != 0) == has_other_address) {
		gateway_invalid(call, "id", "exactly one of id, task_key with its queue, and ref");
		return;
	}
	if (body.id != 0) {
		snprintf(id, sizeof id, "%" PRIu64, body.id);
		forward.handle = api_task_send;
		forward.segment = id;
		body.id = 0;
	}
	gateway_body(call, forward, &body.base, NULL);
}

static void mailbox_replied(struct call *call, const struct forward_reply *reply)
{
	gateway_reply(call, reply, &dtss__v1__mailbox__descriptor);
}

void rpc_get_mailbox(struct call *call, const ProtobufCMessage *message)
{
	const Dtss__V1__GetMailboxRequest *request = (const void *)message;

	gateway_task(call, (struct forward){ .handle = api_task_mailbox, .replied = mailbox_replied }, request->id);
}

static void steps_replied(struct call *call, const struct forward_reply *reply)
{
	gateway_reply(call, reply, &dtss__v1__list_steps_response__descriptor);
}

/* The route's default page could exceed the 4 MiB that a gRPC client accepts. */
void rpc_list_steps(struct call *call, const ProtobufCMessage *message)
{
	Dtss__V1__ListStepsRequest *request = (void *)call->request;

	(void)message;
	if (request->limit == 0 && request->last == 0)
		request->limit = STEPS_LIMIT_MAX;
	gateway_task(call, (struct forward){ .handle = api_task_steps, .replied = steps_replied }, request->id);
}
