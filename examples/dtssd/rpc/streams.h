/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_RPC_STREAMS_H
#define DTSSD_RPC_STREAMS_H

#include "dtssd/grpc/call.h"

/* The streaming methods of dtss.v1.Scheduler. */
void rpc_logs(struct call *call, const ProtobufCMessage *message);
void rpc_watch(struct call *call, const ProtobufCMessage *message);

#endif
