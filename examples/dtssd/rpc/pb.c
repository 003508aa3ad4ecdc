/* SPDX-License-Identifier: MIT */
#include "dtssd/rpc/pb.h"

#include <string.h>
#include "common/clock.h"

#define VARINT_MAX 10

static inline size_t varint(char bytes[VARINT_MAX], uint64_t number)
{
	size_t len = 0;

	for (; number >= 0x80; number >>= 7)
		bytes[len++] = (char)(number | 0x80);
	bytes[len++] = (char)number;
	return len;
}

static size_t tagged(char bytes[2 * VARINT_MAX], uint32_t id, ProtobufCWireType type, uint64_t number)
{
	const size_t len = varint(bytes, (uint64_t)id << 3 | type);

	return len + varint(bytes + len, number);
}

void pb_put_tagged(struct text *wire, uint32_t id, ProtobufCWireType type, uint64_t number)
{
	char bytes[2 * VARINT_MAX];

	if (wire->cap - wire->len >= sizeof bytes)
		wire->len += tagged(wire->bytes + wire->len, id, type, number);
	else
		text_add(wire, bytes, tagged(bytes, id, type, number));
}

void pb_put_double(struct text *wire, uint32_t id, double number)
{
	char bytes[VARINT_MAX + sizeof number];
	size_t len = varint(bytes, (uint64_t)id << 3 | PROTOBUF_C_WIRE_TYPE_64BIT);
	uint64_t bits;

	memcpy(&bits, &number, sizeof bits);
	for (size_t i = 0; i < sizeof bits; i++)
		bytes[len++] = (char)(bits >> 8 * i);
	text_add(wire, bytes, len);
}

/* One byte is reserved for the length, which is enough for most content. */
size_t pb_put_begin(struct text *wire, uint32_t id)
{
	pb_put_tagged(wire, id, PROTOBUF_C_WIRE_TYPE_LENGTH_PREFIXED, 0);
	return wire->len;
}

void pb_put_end(struct text *wire, size_t start)
{
	const size_t content = wire->len - start;
	char bytes[VARINT_MAX];
	const size_t len = varint(bytes, content);

	if (len > 1)
		text_add(wire, bytes, len - 1);
	if (wire->failed)
		return;
	wire->bytes[start - 1] = bytes[0];
	if (len > 1) {
		memmove(wire->bytes + start + len - 1, wire->bytes + start, content);
		memcpy(wire->bytes + start, bytes + 1, len - 1);
	}
}

void pb_put_number(struct text *wire, const ProtobufCFieldDescriptor *field, uint64_t number)
{
	if (number || field->label == PROTOBUF_C_LABEL_REPEATED || (field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF))
		pb_put_tagged(wire, field->id, PROTOBUF_C_WIRE_TYPE_VARINT, number);
}

void pb_put_time(struct text *wire, uint32_t id, int64_t seconds, int64_t ms)
{
	const size_t start = pb_put_begin(wire, id);

	pb_put_tagged(wire, 1, PROTOBUF_C_WIRE_TYPE_VARINT, (uint64_t)seconds);
	pb_put_tagged(wire, 2, PROTOBUF_C_WIRE_TYPE_VARINT, (uint64_t)ms * NS_PER_MS);
	pb_put_end(wire, start);
}
