/* SPDX-License-Identifier: MIT */
#include "dtssd/rpc/cell_map.h"

#include <stdio.h>
#include <dtss/v1/scheduler.pb-c.h>
#include "dtssd/api/api_cells.h"
#include "dtssd/rpc/gateway.h"
#include "dtssd/rpc/request.h"

static void map_replied(struct call *call, const struct forward_reply *reply)
{
	gateway_reply(call, reply, &dtss__v1__cell_map__descriptor);
}

/* The message becomes the body. */
static void forward_message(struct call *call, void (*handle)(struct exchange *x), const char *segment,
			    const ProtobufCMessage *message)
{
	struct text json = { 0 };
	struct problem p;

	if (request_body(message, NULL, &json, &p) != 0)
		call_fail(call, &p);
	else
		call_forward(call, &(struct forward){ .handle = handle,
						      .segment = segment,
						      .body = json.bytes,
						      .body_len = json.len,
						      .replied = map_replied });
	text_fini(&json);
}

void rpc_list_cells(struct call *call, const ProtobufCMessage *message)
{
	(void)message;
	call_forward(call, &(struct forward){ .handle = api_cells_list, .replied = map_replied });
}

void rpc_add_cell(struct call *call, const ProtobufCMessage *message)
{
	forward_message(call, api_cell_add, NULL, message);
}

void rpc_remove_cell(struct call *call, const ProtobufCMessage *message)
{
	Dtss__V1__RemoveCellRequest body = *(const Dtss__V1__RemoveCellRequest *)(const void *)message;
	char cell[16];

	snprintf(cell, sizeof cell, "%u", (unsigned)body.cell);
	body.cell = 0;
	forward_message(call, api_cell_remove, cell, &body.base);
}

void rpc_set_queue_cells(struct call *call, const ProtobufCMessage *message)
{
	Dtss__V1__SetQueueCellsRequest body = *(const Dtss__V1__SetQueueCellsRequest *)(const void *)message;
	const char *queue = body.queue;

	body.queue = (char *)protobuf_c_empty_string;
	if (queue[0])
		forward_message(call, api_queue_cells, queue, &body.base);
	else
		gateway_invalid(call, "queue", "a name");
}
