/* SPDX-License-Identifier: MIT */
#include "dtssd/rpc/gateway.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include "dtssd/rpc/request.h"
#include "dtssd/rpc/response.h"

void gateway_invalid(struct call *call, const char *field, const char *expected)
{
	struct problem p;

	problem_field(&p, DTSS_E_INVALID, field, expected);
	call_fail(call, &p);
}

void gateway_no_memory(struct call *call)
{
	struct problem p;

	problem_set(&p, DTSS_E_NOMEM, "%s", dtss_strerror(DTSS_E_NOMEM));
	call_fail(call, &p);
}

void *gateway_state(struct call *call, size_t size, void (*release)(void *state))
{
	call->state = calloc(1, size);
	if (call->state)
		call->release = release;
	else
		gateway_no_memory(call);
	return call->state;
}

void gateway_query(struct call *call, struct forward forward, const char *skip)
{
	struct request_query query;
	struct problem p;

	forward.query = query.pairs;
	if (request_write_query(call->request, skip, &query, &p) == 0)
		call_forward(call, &forward);
	else
		call_fail(call, &p);
	text_fini(&query.values);
}

void gateway_body(struct call *call, struct forward forward, const ProtobufCMessage *message, const char *name)
{
	struct text json = { 0 };
	struct problem p;

	if (request_body(message, name, &json, &p) == 0) {
		forward.body = json.bytes;
		forward.body_len = json.len;
		call_forward(call, &forward);
	} else {
		call_fail(call, &p);
	}
	text_fini(&json);
}

void gateway_task(struct call *call, struct forward forward, uint64_t id)
{
	char segment[24];

	snprintf(segment, sizeof segment, "%" PRIu64, id);
	forward.segment = segment;
	if (id == 0)
		gateway_invalid(call, "id", "a task ID, such as 17");
	else
		gateway_query(call, forward, "id");
}

int gateway_failed(struct call *call, const struct forward_reply *reply)
{
	return gateway_failed_as(call, reply, NULL, NULL);
}

int gateway_failed_as(struct call *call, const struct forward_reply *reply, const char *prefix, const char *replacement)
{
	struct problem p;

	if (!reply->problem)
		return 0;
	p = *reply->problem;
	if (prefix)
		request_rename(&p, prefix, replacement);
	request_rename(&p, ONCE_HEADER, "idempotency-key");
	call_fail(call, &p);
	return 1;
}

void gateway_reply(struct call *call, const struct forward_reply *reply, const ProtobufCMessageDescriptor *type)
{
	struct text wire = { 0 };

	if (gateway_failed(call, reply))
		return;
	response_encode(&wire, type, reply->body, reply->len);
	if (wire.failed) {
		gateway_no_memory(call);
		return;
	}
	call_send(call, wire.bytes, wire.len);
	call_finish(call, GRPC_OK, NULL);
	text_fini(&wire);
}

void *gateway_decode(struct call *call, const struct forward_reply *reply, const ProtobufCMessageDescriptor *type)
{
	void *message;

	if (gateway_failed(call, reply))
		return NULL;
	message = response_decode(type, reply->body, reply->len);
	if (!message)
		gateway_no_memory(call);
	return message;
}

void gateway_finish(struct call *call, const ProtobufCMessage *message)
{
	call_send_message(call, message);
	call_finish(call, GRPC_OK, NULL);
}
