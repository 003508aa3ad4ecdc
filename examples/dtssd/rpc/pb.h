/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_RPC_PB_H
#define DTSSD_RPC_PB_H

#include <protobuf-c/protobuf-c.h>
#include "common/text.h"

/* Appends fields in the protobuf encoding. wire->failed is set if memory runs out. */

void pb_put_tagged(struct text *wire, uint32_t id, ProtobufCWireType type, uint64_t number);
/* An integer, a boolean or an enum. Zero is left out, unless its presence has a meaning. */
void pb_put_number(struct text *wire, const ProtobufCFieldDescriptor *field, uint64_t number);
void pb_put_double(struct text *wire, uint32_t id, double number);
void pb_put_time(struct text *wire, uint32_t id, int64_t seconds, int64_t ms); /* a google.protobuf.Timestamp */
/* Starts a string or a message. Returns the position of its content, for pb_put_end(). */
size_t pb_put_begin(struct text *wire, uint32_t id);
void pb_put_end(struct text *wire, size_t start);

#endif
