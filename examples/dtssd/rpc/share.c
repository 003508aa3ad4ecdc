/* SPDX-License-Identifier: MIT */
#include "dtssd/rpc/share.h"

#include <dtss/v1/scheduler.pb-c.h>
#include "dtssd/api/api_share.h"
#include "dtssd/rpc/gateway.h"
#include "dtssd/summary/summary.h"

/* The field settings of the request becomes the body. */
static void forward_settings(struct call *call, struct forward forward, const char *name_field, int has_settings)
{
	if (!forward.segment[0])
		gateway_invalid(call, name_field, "a name");
	else if (!has_settings)
		gateway_invalid(call, "settings", "at least one setting to change");
	else
		gateway_body(call, forward, call->request, "settings");
}

static void queues_replied(struct call *call, const struct forward_reply *reply)
{
	gateway_reply(call, reply, &dtss__v1__list_queues_response__descriptor);
}

void rpc_list_queues(struct call *call, const ProtobufCMessage *message)
{
	(void)message;
	gateway_query(call, (struct forward){ .handle = api_queues_list, .replied = queues_replied }, NULL);
}

static void queue_replied(struct call *call, const struct forward_reply *reply)
{
	gateway_reply(call, reply, &dtss__v1__queue__descriptor);
}

void rpc_set_queue(struct call *call, const ProtobufCMessage *message)
{
	const Dtss__V1__SetQueueRequest *request = (const void *)message;
	const struct forward forward = { .handle = api_queue_set, .segment = request->queue, .replied = queue_replied };

	forward_settings(call, forward, "queue", request->settings != NULL);
}

static void limits_replied(struct call *call, const struct forward_reply *reply)
{
	gateway_reply(call, reply, &dtss__v1__list_limits_response__descriptor);
}

void rpc_list_limits(struct call *call, const ProtobufCMessage *message)
{
	(void)message;
	gateway_query(call, (struct forward){ .handle = api_limits_list, .replied = limits_replied }, NULL);
}

void rpc_set_limit(struct call *call, const ProtobufCMessage *message)
{
	const Dtss__V1__SetLimitRequest *request = (const void *)message;
	const struct forward forward = { .handle = api_limit_set, .segment = request->key, .replied = limits_replied };

	forward_settings(call, forward, "key", request->settings != NULL);
}

static void usage_replied(struct call *call, const struct forward_reply *reply)
{
	gateway_reply(call, reply, &dtss__v1__usage_report__descriptor);
}

void rpc_get_usage(struct call *call, const ProtobufCMessage *message)
{
	(void)message;
	gateway_query(call, (struct forward){ .handle = api_usage, .replied = usage_replied }, NULL);
}
