/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_RPC_CELL_MAP_H
#define DTSSD_RPC_CELL_MAP_H

#include "dtssd/grpc/call.h"

/* The methods that list and change the cell map. */
void rpc_list_cells(struct call *call, const ProtobufCMessage *message);
void rpc_add_cell(struct call *call, const ProtobufCMessage *message);
void rpc_remove_cell(struct call *call, const ProtobufCMessage *message);
void rpc_set_queue_cells(struct call *call, const ProtobufCMessage *message);

#endif
