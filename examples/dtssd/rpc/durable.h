/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_RPC_DURABLE_H
#define DTSSD_RPC_DURABLE_H

#include "dtssd/grpc/call.h"

/* The methods that send messages to a job, and that read its waits, messages and steps. */

void rpc_send(struct call *call, const ProtobufCMessage *message);
void rpc_get_mailbox(struct call *call, const ProtobufCMessage *message);
void rpc_list_steps(struct call *call, const ProtobufCMessage *message);

#endif
