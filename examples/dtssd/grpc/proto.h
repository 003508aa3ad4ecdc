/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_GRPC_PROTO_H
#define DTSSD_GRPC_PROTO_H

#include <protobuf-c/protobuf-c.h>
#include "common/problem.h"

/* The wire format of Protocol Buffers, where protobuf-c is not enough. */

struct proto_span {
	const uint8_t *bytes;
	size_t len;
};

struct proto_field {
	uint32_t number;
	ProtobufCWireType type;
	struct proto_span value; /* without the length, if it has one */
};

/* Takes the next field from the message. Returns 1, 0 at the end, or -1 if the message is malformed. */
int proto_next(struct proto_span *message, struct proto_field *ret_field);

/*
 * protobuf-c cuts a string at a NUL, accepts invalid UTF-8, recurses without a limit and gives no reason for a failure.
 * This rejects all of that first, and names the field. A NUL must follow somewhere after the bytes. Returns 0, or the problem.
 */
int proto_check(const ProtobufCMessageDescriptor *type, const uint8_t *bytes, size_t len, int skips_unknown,
		struct problem *p);
/* Returns NULL if memory runs out, or if *ret_bytes, the memory that it needs, exceeds GRPC_UNPACKED_MAX. */
ProtobufCMessage *proto_unpack(const ProtobufCMessageDescriptor *type, const uint8_t *bytes, size_t len,
			       size_t *ret_bytes);
void proto_free(ProtobufCMessage *message);

/* All .proto files as a google.protobuf.FileDescriptorSet. The build generates it. */
extern const uint8_t proto_files[];
extern const size_t proto_files_len;

#endif
