/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_RPC_DIRECT_H
#define DTSSD_RPC_DIRECT_H

#include <protobuf-c/protobuf-c.h>
#include "common/json/json.h"

/* Appends the same message as json_write() followed by response_encode(), but faster. */
void direct_encode(struct text *wire, const ProtobufCMessageDescriptor *type, const struct json_shape *shape,
		   const void *base);

#endif
