/* SPDX-License-Identifier: MIT */
#include "dtssd/grpc/proto.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "common/utf8.h"

#define VARINT_BYTES_MAX 10
#define FIELD_NUMBER_MAX 536870911
#define MALLOC_OVERHEAD 16

/* ---- reading ---- */

static int take_varint(struct proto_span *from, uint64_t *ret_value)
{
	*ret_value = 0;
	for (size_t i = 0; i < from->len && i < VARINT_BYTES_MAX; i++) {
		*ret_value |= (uint64_t)(from->bytes[i] & 0x7F) << 7 * i;
		if (from->bytes[i] < 0x80) {
			*from = (struct proto_span){ from->bytes + i + 1, from->len - i - 1 };
			return 0;
		}
	}
	return -1;
}

static int take_value(struct proto_span *from, ProtobufCWireType type, struct proto_span *ret_value)
{
	uint64_t len = type == PROTOBUF_C_WIRE_TYPE_32BIT ? 4 : 8;
	const uint8_t *first = from->bytes;

	if (type == PROTOBUF_C_WIRE_TYPE_VARINT) {
		if (take_varint(from, &len) != 0)
			return -1;
		*ret_value = (struct proto_span){ first, (size_t)(from->bytes - first) };
		return 0;
	}
	if (type == PROTOBUF_C_WIRE_TYPE_LENGTH_PREFIXED ?
		    take_varint(from, &len) != 0 :
		    type != PROTOBUF_C_WIRE_TYPE_32BIT && type != PROTOBUF_C_WIRE_TYPE_64BIT)
		return -1;
	if (len > from->len)
		return -1;
	*ret_value = (struct proto_span){ from->bytes, (size_t)len };
	*from = (struct proto_span){ from->bytes + len, from->len - (size_t)len };
	return 0;
}

int proto_next(struct proto_span *message, struct proto_field *ret_field)
{
	uint64_t tag;

	if (message->len == 0)
		return 0;
	if (take_varint(message, &tag) != 0 || tag >> 3 == 0 || tag >> 3 > FIELD_NUMBER_MAX)
		return -1;
	ret_field->number = (uint32_t)(tag >> 3);
	ret_field->type = (ProtobufCWireType)(tag & 7);
	return take_value(message, ret_field->type, &ret_field->value) == 0 ? 1 : -1;
}

/* ---- checking ---- */

struct checker {
	int skips_unknown;
	int depth;
	char path[PROBLEM_FIELD_MAX]; /* of the error; it grows at the front as the recursion returns */
	char expected[PROBLEM_EXPECTED_MAX];
};

static int checker_expect(struct checker *c, const char *expected)
{
	(void)snprintf(c->expected, sizeof c->expected, "%s", expected);
	return -1;
}

static ProtobufCWireType wire_type_of(ProtobufCType type)
{
	switch (type) {
	case PROTOBUF_C_TYPE_STRING:
	case PROTOBUF_C_TYPE_BYTES:
	case PROTOBUF_C_TYPE_MESSAGE:
		return PROTOBUF_C_WIRE_TYPE_LENGTH_PREFIXED;
	case PROTOBUF_C_TYPE_SFIXED32:
	case PROTOBUF_C_TYPE_FIXED32:
	case PROTOBUF_C_TYPE_FLOAT:
		return PROTOBUF_C_WIRE_TYPE_32BIT;
	case PROTOBUF_C_TYPE_SFIXED64:
	case PROTOBUF_C_TYPE_FIXED64:
	case PROTOBUF_C_TYPE_DOUBLE:
		return PROTOBUF_C_WIRE_TYPE_64BIT;
	default:
		return PROTOBUF_C_WIRE_TYPE_VARINT;
	}
}

static int check_string(struct checker *c, struct proto_span text)
{
	uint32_t point;

	for (size_t at = 0, len; at < text.len; at += len) {
		if (text.bytes[at] == '\0')
			return checker_expect(c, "text without a NUL character");
		len = text.bytes[at] < 0x80 ? 1 : utf8_decode((const char *)text.bytes + at, &point);
		if (len == 0 || len > text.len - at)
			return checker_expect(c, "valid UTF-8");
	}
	return 0;
}

static int check_packed(struct checker *c, struct proto_span values, ProtobufCWireType type)
{
	struct proto_span value;

	while (values.len > 0)
		if (take_value(&values, type, &value) != 0)
			return checker_expect(c, "a packed list of complete numbers");
	return 0;
}

static int check_message(struct checker *c, const ProtobufCMessageDescriptor *type, struct proto_span message);

static int check_field(struct checker *c, const ProtobufCFieldDescriptor *known, const struct proto_field *field)
{
	const ProtobufCWireType wanted = wire_type_of(known->type);

	if (field->type != wanted && field->type == PROTOBUF_C_WIRE_TYPE_LENGTH_PREFIXED &&
	    known->label == PROTOBUF_C_LABEL_REPEATED)
		return check_packed(c, field->value, wanted);
	if (field->type != wanted) {
		(void)snprintf(c->expected, sizeof c->expected,
			       "wire type %d, not %d; generate the client from this scheduler's .proto file",
			       (int)wanted, (int)field->type);
		return -1;
	}
	if (known->type == PROTOBUF_C_TYPE_STRING)
		return check_string(c, field->value);
	return known->type == PROTOBUF_C_TYPE_MESSAGE ? check_message(c, known->descriptor, field->value) : 0;
}

/* before holds the fields that precede the bad one. */
static void prepend_name(struct checker *c, const ProtobufCFieldDescriptor *known, struct proto_span before)
{
	char index[24] = "", path[sizeof c->path];
	struct proto_field field;
	size_t count = 0;

	while (proto_next(&before, &field) == 1)
		count += field.number == known->id;
	if (known->label == PROTOBUF_C_LABEL_REPEATED)
		(void)snprintf(index, sizeof index, "[%zu]", count);
	if (snprintf(path, sizeof path, "%s%s%s%s", known->name, index, c->path[0] ? "." : "", c->path) > 0)
		memcpy(c->path, path, sizeof path);
}

static int check_message(struct checker *c, const ProtobufCMessageDescriptor *type, struct proto_span message)
{
	struct proto_span rest = message, before = { message.bytes, 0 };
	struct proto_field field;
	int rc;

	if (++c->depth > JSON_DEPTH_MAX)
		return checker_expect(c, "fewer levels of nested messages");
	for (; (rc = proto_next(&rest, &field)) == 1; before.len = message.len - rest.len) {
		const ProtobufCFieldDescriptor *known = protobuf_c_message_descriptor_get_field(type, field.number);

		if (!known && !c->skips_unknown) {
			(void)snprintf(c->expected, sizeof c->expected,
				       "only fields of %s that this scheduler knows, not field number %u", type->name,
				       field.number);
			return -1;
		}
		if (known && check_field(c, known, &field) != 0) {
			prepend_name(c, known, before);
			return -1;
		}
	}
	if (rc < 0)
		(void)snprintf(c->expected, sizeof c->expected,
			       "a %s, but the field at byte %zu is malformed or cut off", type->name, before.len);
	c->depth--;
	return rc;
}

int proto_check(const ProtobufCMessageDescriptor *type, const uint8_t *bytes, size_t len, int skips_unknown,
		struct problem *p)
{
	struct checker c = { .skips_unknown = skips_unknown };

	if (check_message(&c, type, (struct proto_span){ bytes, len }) == 0)
		return 0;
	if (c.path[0])
		return problem_field(p, DTSS_E_INVALID, c.path, c.expected);
	return problem_set(p, DTSS_E_INVALID, "the request: expected %s", c.expected);
}

/* ---- unpacking ---- */

static void *counted_alloc(void *ctx, size_t size)
{
	size_t *total = ctx;

	*total += size + MALLOC_OVERHEAD;
	return *total > GRPC_UNPACKED_MAX ? NULL : malloc(size);
}

static void counted_free(void *ctx, void *block)
{
	(void)ctx;
	free(block);
}

ProtobufCMessage *proto_unpack(const ProtobufCMessageDescriptor *type, const uint8_t *bytes, size_t len,
			       size_t *ret_bytes)
{
	ProtobufCAllocator counted = { counted_alloc, counted_free, ret_bytes };

	*ret_bytes = 0;
	return protobuf_c_message_unpack(type, &counted, len, bytes);
}

void proto_free(ProtobufCMessage *message)
{
	ProtobufCAllocator counted = { NULL, counted_free, NULL };

	if (message)
		protobuf_c_message_free_unpacked(message, &counted);
}
