/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_RPC_GATEWAY_H
#define DTSSD_RPC_GATEWAY_H

#include "dtssd/grpc/call.h"

/* The steps that the methods share. A function that returns NULL or a nonzero value has ended the call. */

/* Forwards a request whose query parameters are the fields of the call's message, except the field named skip. */
void gateway_query(struct call *call, struct forward forward, const char *skip);
/* Forwards a request whose body is the named field of message, or the whole message if name is NULL. */
void gateway_body(struct call *call, struct forward forward, const ProtobufCMessage *message, const char *name);
/* Forwards a request about the task in the message's field "id". */
void gateway_task(struct call *call, struct forward forward, uint64_t id);
/* Ends the call if the handler has reported an error. */
int gateway_failed(struct call *call, const struct forward_reply *reply);
/* Likewise, and renames the field as request_rename() does. */
int gateway_failed_as(struct call *call, const struct forward_reply *reply, const char *prefix,
		      const char *replacement);
/* Ends the call with the handler's error, or with its JSON as a message of the given type. */
void gateway_reply(struct call *call, const struct forward_reply *reply, const ProtobufCMessageDescriptor *type);
/* Returns the handler's JSON as a structure for response_free(). */
void *gateway_decode(struct call *call, const struct forward_reply *reply, const ProtobufCMessageDescriptor *type);
/* Ends the call with a message. */
void gateway_finish(struct call *call, const ProtobufCMessage *message);
/* Allocates the call's state, filled with zeros. */
void *gateway_state(struct call *call, size_t size, void (*release)(void *state));
void gateway_invalid(struct call *call, const char *field, const char *expected);
void gateway_no_memory(struct call *call);

#endif
