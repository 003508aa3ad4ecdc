/* SPDX-License-Identifier: MIT */
#include "dtssd/rpc/cell_map.h"

#include <stdio.h>
#include <dtss/v1/scheduler.pb-c.h>
#include "dtssd/api/api_cells.h"
#include "dtssd/rpc/gateway.h"

static void map_replied(struct call *call, const struct forward_reply *reply)
{
	gateway_reply(call, reply, &dtss__v1__cell_map__descriptor);
}

void rpc_list_cells(struct call *call, const ProtobufCMessage *message)
{
	(void)message;
	call_forward(call, &(struct forward){ .handle = api_cells_list, .replied = map_replied });
}

void rpc_add_cell(struct call *call, const ProtobufCMessage *message)
{
	gateway_body(call, (struct forward){ .handle = api_cell_add, .replied = map_replied }, message, NULL);
}

void rpc_remove_cell(struct call *call, const ProtobufCMessage *message)
{
	Dtss__V1__RemoveCellRequest body = *(const Dtss__V1__RemoveCellRequest *)(const void *)message;
	char cell[16];

	snprintf(cell, sizeof cell, "%u", (unsigned)body.cell);
	body.cell = 0;
	gateway_body(call, (struct forward){ .handle = api_cell_remove, .segment = cell, .replied = map_replied },
		     &body.base, NULL);
}

void rpc_set_queue_cells(struct call *call, const ProtobufCMessage *message)
{
	Dtss__V1__SetQueueCellsRequest body = *(const Dtss__V1__SetQueueCellsRequest *)(const void *)message;
	const char *queue = body.queue;

	body.queue = (char *)protobuf_c_empty_string;
	if (queue[0])
		gateway_body(call,
			     (struct forward){ .handle = api_queue_cells, .segment = queue, .replied = map_replied },
			     &body.base, NULL);
	else
		gateway_invalid(call, "queue", "a name");
}
