/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include <dtss/v1/scheduler.pb-c.h>
#include "dtssd/rpc/gateway.h"
#include "dtssd/rpc/streams.h"

/* Logs: sends the body of GET /api/v2/tasks/{id}/log in pieces, as fast as the client reads them. */

static void logs_send(struct call *call)
{
	Dtss__V1__LogsResponse response = DTSS__V1__LOGS_RESPONSE__INIT;
	const char *attempt = call_reply_header(call, ATTEMPT_HEADER);
	uint64_t *offset = call->state;
	char data[FOLLOW_CHUNK_MAX];
	const ssize_t len = call_read(call, data, sizeof data);

	if (len == CALL_READ_END) {
		call_finish(call, GRPC_OK, NULL);
		return;
	}
	if (len < 0) {
		call_finish(call, GRPC_UNAVAILABLE,
			    "cannot read the output; call Logs again with the attempt and the next offset");
		return;
	}
	if (len > 0) {
		response.data = (ProtobufCBinaryData){ (size_t)len, (uint8_t *)data };
		response.offset = *offset;
		response.attempt = attempt ? (uint32_t)strtoul(attempt, NULL, 10) : 0;
		*offset += (uint64_t)len;
		call_send_message(call, &response.base);
	}
	call_when_ready(call, logs_send);
}

static void logs_replied(struct call *call, const struct forward_reply *reply)
{
	if (gateway_failed(call, reply))
		return;
	if (reply->body) /* The task has no attempt. */
		call_finish(call, GRPC_OK, NULL);
	else
		logs_send(call);
}

void rpc_logs(struct call *call, const ProtobufCMessage *message)
{
	const Dtss__V1__LogsRequest *request = (const void *)message;
	uint64_t *offset = gateway_state(call, sizeof *offset, free);

	if (!offset)
		return;
	*offset = request->offset;
	gateway_task(call, (struct forward){ .handle = api_task_log, .replied = logs_replied }, request->id);
}
