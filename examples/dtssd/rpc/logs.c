/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include <dtss/v1/scheduler.pb-c.h>
#include "dtssd/rpc/gateway.h"
#include "dtssd/rpc/index.h"
#include "dtssd/rpc/streams.h"

/* Logs: sends the body of GET /api/v2/tasks/{id}/log in pieces, as fast as the client reads them. */

struct logs {
	struct awaited task;
	uint64_t offset; /* of the next byte to send */
};

static void logs_send(struct call *call)
{
	Dtss__V1__LogsResponse response = DTSS__V1__LOGS_RESPONSE__INIT;
	const char *attempt = call_reply_header(call, ATTEMPT_HEADER);
	struct logs *logs = call->state;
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
		response.offset = logs->offset;
		response.attempt = attempt ? (uint32_t)strtoul(attempt, NULL, 10) : 0;
		logs->offset += (uint64_t)len;
		call_send_message(call, &response.base);
	}
	call_when_ready(call, logs_send);
}

static void logs_replied(struct call *call, const struct forward_reply *reply)
{
	if (index_failed(call, reply))
		return;
	if (reply->body) /* The task has no attempt. */
		call_finish(call, GRPC_OK, NULL);
	else
		logs_send(call);
}

static void logs_ask(struct call *call)
{
	const struct logs *logs = call->state;

	gateway_task(call, (struct forward){ .handle = api_task_log, .replied = logs_replied }, logs->task.id);
}

void rpc_logs(struct call *call, const ProtobufCMessage *message)
{
	const Dtss__V1__LogsRequest *request = (const void *)message;
	struct logs *logs = gateway_state(call, sizeof *logs, free);

	if (!logs)
		return;
	logs->task =
		(struct awaited){ .id = request->id, .until_ns = request->follow ? DTSS_NEVER : 0, .again = logs_ask };
	logs->offset = request->offset;
	logs_ask(call);
}
