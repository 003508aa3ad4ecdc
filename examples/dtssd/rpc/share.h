/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_RPC_SHARE_H
#define DTSSD_RPC_SHARE_H

#include "dtssd/grpc/call.h"

/* The methods of dtss.v1.Scheduler for queues and limits. */
void rpc_list_queues(struct call *call, const ProtobufCMessage *message);
void rpc_set_queue(struct call *call, const ProtobufCMessage *message);
void rpc_list_limits(struct call *call, const ProtobufCMessage *message);
void rpc_set_limit(struct call *call, const ProtobufCMessage *message);
void rpc_get_usage(struct call *call, const ProtobufCMessage *message);

#endif
