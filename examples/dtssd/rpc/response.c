/* SPDX-License-Identifier: MIT */
#include "dtssd/rpc/response.h"

#include <dtss/private/json_tokenizer.h>
#include <stdlib.h>
#include <string.h>
#include "dtssd/rpc/pb.h"
#include "dtssd/rpc/schema.h"

/* One pass from the JSON of common/text.h to the protobuf encoding, without a tree in between. */
#define NUMBER_LEN_MAX 32

struct coder {
	struct json_span rest;
	struct text *wire;
};

/* ---- reading JSON ---- */

static void fail(struct coder *c)
{
	text_string(c->wire, NULL);
	c->rest.at = c->rest.end;
}

static inline void expect(struct coder *c, char mark)
{
	if (!json_take_mark(&c->rest, mark))
		fail(c);
}

/* Returns 1 if the array or the object has another element. */
static inline int has_more(struct coder *c, char closing)
{
	if (json_take_mark(&c->rest, closing))
		return 0;
	(void)json_take_mark(&c->rest, ',');
	if (c->rest.at == c->rest.end)
		fail(c);
	return c->rest.at < c->rest.end;
}

/* Returns a number, a literal, or a string without its quotes. Escapes stay as they are. */
static struct json_span take_scalar(struct coder *c)
{
	const struct json_span token = json_next_token(&c->rest);

	if (token.at == token.end || json_byte_is_mark(*token.at))
		fail(c);
	return json_token_contents(token);
}

/* ---- fields ---- */

static void put_message(struct coder *c, const ProtobufCMessageDescriptor *type);

static void put_string(struct coder *c, uint32_t id, struct json_span text)
{
	const size_t start = pb_put_begin(c->wire, id);
	const char *escape;

	while ((escape = memchr(text.at, '\\', json_span_len(text)))) {
		char bytes[JSON_CHARACTER_MAX];

		text_add(c->wire, text.at, (size_t)(escape - text.at));
		text.at = escape;
		text_add(c->wire, bytes, json_next_character(&text, bytes));
	}
	text_add(c->wire, text.at, json_span_len(text));
	pb_put_end(c->wire, start);
}

static int64_t digits_at(struct json_span text, size_t at, size_t count)
{
	int64_t number = 0;

	for (size_t i = at; i < at + count; i++)
		number = number * 10 + (text.at[i] - '0');
	return number;
}

/* Counts years from March, so that the leap day is the last day of its year. */
static int64_t days_since_1970(int64_t year, int64_t month, int64_t day)
{
	const int64_t years = year - (month <= 2), months = (month + 9) % 12;

	return years * 365 + years / 4 - years / 100 + years / 400 + (153 * months + 2) / 5 + day - 719469;
}

/* rfc3339_parse() accepts any form and calls timegm(), which is too slow for the six times of a finished task. */
static void put_timestamp(struct coder *c, uint32_t id, struct json_span text)
{
	int64_t seconds;

	if (json_span_len(text) != strlen("2026-01-31T08:00:00.123Z")) {
		fail(c);
		return;
	}
	seconds = days_since_1970(digits_at(text, 0, 4), digits_at(text, 5, 2), digits_at(text, 8, 2)) * 86400 +
		  digits_at(text, 11, 2) * 3600 + digits_at(text, 14, 2) * 60 + digits_at(text, 17, 2);
	pb_put_time(c->wire, id, seconds, digits_at(text, 20, 3));
}

static double double_of(struct json_span text)
{
	char copy[NUMBER_LEN_MAX + 1] = "";

	memcpy(copy, text.at, json_span_len(text) < NUMBER_LEN_MAX ? json_span_len(text) : NUMBER_LEN_MAX);
	return strtod(copy, NULL);
}

/* protobuf encodes a negative number as its two's complement in 64 bits. */
static uint64_t integer_of(const ProtobufCFieldDescriptor *field, struct json_span text)
{
	const int negative = json_span_len(text) > 0 && text.at[0] == '-';
	uint64_t number = 0;

	if (field->type == PROTOBUF_C_TYPE_ENUM)
		return (uint64_t)schema_enum_number(field->descriptor, text.at, json_span_len(text));
	if (field->type == PROTOBUF_C_TYPE_BOOL)
		return json_span_len(text) > 0 && text.at[0] == 't';
	for (size_t i = (size_t)negative; i < json_span_len(text) && text.at[i] >= '0' && text.at[i] <= '9'; i++)
		number = number * 10 + (uint64_t)(text.at[i] - '0');
	return negative ? -number : number;
}

static void put_value(struct coder *c, const ProtobufCFieldDescriptor *field)
{
	struct json_span text;

	if (field->type == PROTOBUF_C_TYPE_MESSAGE && json_peek(&c->rest) != '"') {
		const size_t start = pb_put_begin(c->wire, field->id);

		put_message(c, field->descriptor);
		pb_put_end(c->wire, start);
		return;
	}
	text = take_scalar(c);
	if (field->type == PROTOBUF_C_TYPE_MESSAGE) { /* Only a time is a string in JSON and a message in protobuf. */
		put_timestamp(c, field->id, text);
	} else if (field->type == PROTOBUF_C_TYPE_STRING) {
		put_string(c, field->id, text);
	} else if (field->type == PROTOBUF_C_TYPE_DOUBLE) {
		pb_put_double(c->wire, field->id, double_of(text));
	} else {
		pb_put_number(c->wire, field, integer_of(field, text)); /* 0 for null */
	}
}

static void put_map(struct coder *c, const ProtobufCFieldDescriptor *field)
{
	const ProtobufCMessageDescriptor *entry = field->descriptor;

	expect(c, '{');
	while (has_more(c, '}')) {
		const size_t start = pb_put_begin(c->wire, field->id);

		put_value(c, &entry->fields[0]);
		expect(c, ':');
		put_value(c, &entry->fields[1]);
		pb_put_end(c->wire, start);
	}
}

static void put_field(struct coder *c, const ProtobufCFieldDescriptor *field)
{
	if (field->label != PROTOBUF_C_LABEL_REPEATED) {
		put_value(c, field);
	} else if (schema_is_map(field)) {
		put_map(c, field);
	} else {
		expect(c, '[');
		while (has_more(c, ']'))
			put_value(c, field);
	}
}

/* In JSON, the members of a task's specification stand among the task's own. In protobuf they form the field "spec". */
static void put_message(struct coder *c, const ProtobufCMessageDescriptor *type)
{
	const ProtobufCFieldDescriptor *spec = schema_field(type, "spec", strlen("spec"));
	size_t spec_start = 0; /* 0: the field is not open */

	expect(c, '{');
	while (has_more(c, '}')) {
		const struct json_span name = take_scalar(c);
		const ProtobufCFieldDescriptor *field = schema_field(type, name.at, json_span_len(name));

		expect(c, ':');
		if (field && spec_start) {
			pb_put_end(c->wire, spec_start);
			spec_start = 0;
		} else if (!field && spec) {
			field = schema_field(spec->descriptor, name.at, json_span_len(name));
			if (field && !spec_start)
				spec_start = pb_put_begin(c->wire, spec->id);
		}
		if (field)
			put_field(c, field);
		else
			(void)json_next_value(&c->rest);
	}
	if (spec_start)
		pb_put_end(c->wire, spec_start);
}

void response_encode(struct text *wire, const ProtobufCMessageDescriptor *type, const char *json, size_t len)
{
	struct coder c = { { json, json + len }, wire };

	put_message(&c, type);
}

void *response_decode(const ProtobufCMessageDescriptor *type, const char *json, size_t len)
{
	struct text wire = { 0 };
	ProtobufCMessage *message;

	response_encode(&wire, type, json, len);
	message = wire.failed ? NULL : protobuf_c_message_unpack(type, NULL, wire.len, (const uint8_t *)wire.bytes);
	text_fini(&wire);
	return message;
}

void response_free(void *message)
{
	if (message)
		protobuf_c_message_free_unpacked(message, NULL);
}
