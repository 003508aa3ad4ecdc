/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_RPC_RESPONSE_H
#define DTSSD_RPC_RESPONSE_H

#include <protobuf-c/protobuf-c.h>
#include "common/text.h"

/* gRPC clients reject a message above 4 MiB by default. */
#define RESPONSE_PAGE_MAX 3145728 /* bytes of the elements of one page */

/*
 * Translates the JSON that a route's handler has written into a message of the given type, and appends its encoding.
 * Members for which the type has no field are left out. wire->failed is set if memory runs out or the JSON does not fit
 * the type.
 */
void response_encode(struct text *wire, const ProtobufCMessageDescriptor *type, const char *json, size_t len);
/* Likewise, but returns a structure for response_free(), or NULL. */
void *response_decode(const ProtobufCMessageDescriptor *type, const char *json, size_t len);
void response_free(void *message); /* NULL is allowed. */

#endif
