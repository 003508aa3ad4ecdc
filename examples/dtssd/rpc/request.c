/* SPDX-License-Identifier: MIT */
#include "dtssd/rpc/request.h"

#include <assert.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "common/json/json.h"
#include "common/utf8.h"
#include "dtssd/rpc/schema.h"

/* The values of one field in a message of protobuf-c. A field that is not repeated has one value, or none. */
struct values {
	const char *first;
	size_t count;
	size_t size; /* of each */
};

static size_t size_of(ProtobufCType type)
{
	switch (type) {
	case PROTOBUF_C_TYPE_STRING:
	case PROTOBUF_C_TYPE_MESSAGE:
		return sizeof(void *);
	case PROTOBUF_C_TYPE_INT64:
	case PROTOBUF_C_TYPE_UINT64:
	case PROTOBUF_C_TYPE_DOUBLE:
		return sizeof(uint64_t);
	default:
		return sizeof(uint32_t);
	}
}

static struct values values_of(const ProtobufCMessage *message, const ProtobufCFieldDescriptor *field)
{
	static const char zero[sizeof(uint64_t)];
	const void *value = (const char *)message + field->offset;
	const void *quantifier = (const char *)message + field->quantifier_offset;
	struct values v = { value, 0, size_of(field->type) };

	if (field->label == PROTOBUF_C_LABEL_REPEATED)
		v = (struct values){ *(const char *const *)value, *(const size_t *)quantifier, v.size };
	else if (field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF)
		v.count = *(const uint32_t *)quantifier == field->id;
	else if (field->type == PROTOBUF_C_TYPE_STRING)
		v.count = **(const char *const *)value != '\0';
	else
		v.count = memcmp(value, zero, v.size) != 0;
	return v;
}

/* The reader tracks the path of the field, for the error message. */
static int enum_word(struct json_reader *r, const ProtobufCFieldDescriptor *field, const void *value,
		     char ret_word[SCHEMA_NAME_MAX])
{
	const ProtobufCEnumDescriptor *type = field->descriptor;
	const int number = *(const int *)value;
	char expected[PROBLEM_EXPECTED_MAX];

	if (schema_enum_word(type, number, ret_word) == 0)
		return 0;
	snprintf(expected, sizeof expected, "a value of %s from 1 to %d, not %d", type->name,
		 type->values[type->n_values - 1].value, number);
	return json_expected(r, DTSS_E_INVALID, expected);
}

static void write_number(struct text *t, ProtobufCType type, const void *value)
{
	if (type == PROTOBUF_C_TYPE_UINT64)
		text_number(t, *(const uint64_t *)value);
	else if (type == PROTOBUF_C_TYPE_INT64)
		text_integer(t, *(const int64_t *)value);
	else if (type == PROTOBUF_C_TYPE_UINT32)
		text_number(t, *(const uint32_t *)value);
	else
		text_integer(t, *(const int32_t *)value);
}

static int out_of_memory(struct problem *p)
{
	return problem_set(p, DTSS_E_NOMEM, "%s", dtss_strerror(DTSS_E_NOMEM));
}

/* ---- a JSON body ---- */

static int write_message(struct json_reader *r, struct text *t, const ProtobufCMessage *message);

/* JSON has no infinity and no NaN. The handler rejects a string with the field's name and its range. */
static void write_double(struct text *t, double number)
{
	char digits[32] = "\"not finite\"";

	if (isfinite(number))
		snprintf(digits, sizeof digits, "%.17g", number);
	text_json(t, digits, strlen(digits));
}

static int write_value(struct json_reader *r, struct text *t, const ProtobufCFieldDescriptor *field, const void *value)
{
	char word[SCHEMA_NAME_MAX];

	if (t->len > HTTP_BODY_MAX) /* request_body() reports it. */
		return DTSS_E_TOO_BIG;
	switch (field->type) {
	case PROTOBUF_C_TYPE_MESSAGE:
		return write_message(r, t, *(const ProtobufCMessage *const *)value);
	case PROTOBUF_C_TYPE_ENUM:
		if (enum_word(r, field, value, word) != 0)
			return r->problem.code;
		text_string(t, word);
		break;
	case PROTOBUF_C_TYPE_STRING:
		text_string(t, *(const char *const *)value);
		break;
	case PROTOBUF_C_TYPE_BOOL:
		text_truth(t, *(const protobuf_c_boolean *)value);
		break;
	case PROTOBUF_C_TYPE_DOUBLE:
		write_double(t, *(const double *)value);
		break;
	default:
		write_number(t, field->type, value);
	}
	return 0;
}

static const void *entry_part(const ProtobufCMessage *entry, size_t part)
{
	return (const char *)entry + entry->descriptor->fields[part].offset;
}

static const char *entry_key(const void *entry)
{
	return *(const char *const *)entry_part(entry, 0);
}

static int entry_order(const void *a, const void *b)
{
	return strcmp(entry_key(*(const void *const *)a), entry_key(*(const void *const *)b));
}

/* A client may encode a map in a different order each time. Sorted entries let an idempotency key match again. */
static int write_map(struct json_reader *r, struct text *t, const ProtobufCMessageDescriptor *type, struct values v)
{
	const void **entries = json_reader_alloc(r, v.count, sizeof *entries);
	int rc = 0;

	if (!entries)
		return DTSS_E_NOMEM;
	if (v.count > 0)
		memcpy(entries, v.first, v.count * sizeof *entries);
	qsort(entries, v.count, sizeof *entries, entry_order);
	text_open(t, '{');
	for (size_t i = 0; i < v.count && rc == 0; i++) {
		text_string(t, entry_key(entries[i]));
		text_add(t, ":", 1);
		rc = write_value(r, t, &type->fields[1], entry_part(entries[i], 1));
	}
	text_close(t, '}');
	return rc;
}

static int write_field(struct json_reader *r, struct text *t, const ProtobufCFieldDescriptor *field, struct values v)
{
	if (field->label != PROTOBUF_C_LABEL_REPEATED)
		return write_value(r, t, field, v.first);
	if (schema_is_map(field))
		return write_map(r, t, field->descriptor, v);
	text_open(t, '[');
	for (size_t i = 0; i < v.count; i++) {
		const size_t mark = json_path_push(r, "", (long)i);
		const int rc = write_value(r, t, field, v.first + i * v.size);

		if (rc != 0)
			return rc;
		json_path_pop(r, mark);
	}
	text_close(t, ']');
	return 0;
}

/* The fields args, result and value hold JSON text, which must be exactly one value. */
static int write_args(struct json_reader *r, struct text *t, const char *text)
{
	struct json_reader inner = { 0 };
	json_t *value = json_read_text(&inner, text, strlen(text));

	if (!value)
		return json_expected(r, inner.problem.code, "the text of one JSON value");
	json_decref(value);
	text_json(t, text, strlen(text));
	return 0;
}

/* Protocol buffers have no null, so the field remove_NAME stands for the member "NAME": null. */
#define REMOVE_PREFIX "remove_"

static int write_member(struct json_reader *r, struct text *t, const ProtobufCMessage *message,
			const ProtobufCFieldDescriptor *field, struct values v)
{
	char remover[SCHEMA_NAME_MAX], expected[PROBLEM_EXPECTED_MAX];

	if (strncmp(field->name, REMOVE_PREFIX, strlen(REMOVE_PREFIX)) == 0) {
		if (*(const protobuf_c_boolean *)(const void *)v.first) {
			text_key(t, field->name + strlen(REMOVE_PREFIX));
			text_json(t, "null", strlen("null"));
		}
		return 0;
	}
	if (field->type == PROTOBUF_C_TYPE_UINT64 && *(const uint64_t *)(const void *)v.first == 0) {
		snprintf(remover, sizeof remover, REMOVE_PREFIX "%s", field->name);
		snprintf(expected, sizeof expected, "at least 1; to remove the setting, set %s", remover);
		if (schema_field(message->descriptor, remover, strlen(remover)))
			return json_expected(r, DTSS_E_INVALID, expected);
	}
	text_key(t, field->name);
	if (strcmp(field->name, "args") == 0 || strcmp(field->name, "result") == 0 || strcmp(field->name, "value") == 0)
		return write_args(r, t, *(const char *const *)(const void *)v.first);
	return write_field(r, t, field, v);
}

static int write_message(struct json_reader *r, struct text *t, const ProtobufCMessage *message)
{
	text_open(t, '{');
	for (unsigned i = 0; i < message->descriptor->n_fields; i++) {
		const ProtobufCFieldDescriptor *field = &message->descriptor->fields[i];
		const struct values v = values_of(message, field);
		size_t mark;
		int rc;

		if (v.count == 0)
			continue;
		mark = json_path_push(r, field->name, -1);
		rc = write_member(r, t, message, field, v);
		if (rc != 0)
			return rc;
		json_path_pop(r, mark);
	}
	text_close(t, '}');
	return 0;
}

int request_body(const ProtobufCMessage *message, const char *name, struct text *json, struct problem *ret_problem)
{
	const ProtobufCFieldDescriptor *field = name ? schema_field(message->descriptor, name, strlen(name)) : NULL;
	struct json_reader r = { 0 };
	char expected[PROBLEM_EXPECTED_MAX];
	int rc;

	if (name)
		(void)json_path_push(&r, name, -1);
	rc = name ? write_field(&r, json, field, values_of(message, field)) : write_message(&r, json, message);
	json_reader_fini(&r);
	if (json->len > HTTP_BODY_MAX) {
		snprintf(expected, sizeof expected, "at most %d bytes when written as JSON; split the request",
			 HTTP_BODY_MAX);
		return problem_field(ret_problem, DTSS_E_TOO_BIG, name ? name : "request", expected);
	}
	if (rc != 0)
		*ret_problem = r.problem;
	return json->failed ? out_of_memory(ret_problem) : rc;
}

/* ---- query parameters ---- */

/* The values of a repeated field are separated by commas. A NUL ends the parameter. */
static int write_parameter(struct json_reader *r, struct text *t, const ProtobufCFieldDescriptor *field,
			   struct values v)
{
	(void)json_path_push(r, field->name, -1);
	for (size_t i = 0; i < v.count; i++) {
		const void *value = v.first + i * v.size;
		char word[SCHEMA_NAME_MAX];

		if (field->type == PROTOBUF_C_TYPE_ENUM) {
			if (enum_word(r, field, value, word) != 0)
				return r->problem.code;
			text_add(t, word, strlen(word));
		} else if (field->type == PROTOBUF_C_TYPE_STRING) {
			text_add(t, *(const char *const *)value, strlen(*(const char *const *)value));
		} else {
			text_begin(t);
			write_number(t, field->type, value);
		}
		text_add(t, i + 1 < v.count ? "," : "", 1);
	}
	json_path_pop(r, 0);
	return 0;
}

int request_write_query(const ProtobufCMessage *message, const char *skip, struct request_query *ret_query,
			struct problem *ret_problem)
{
	struct json_reader r = { 0 };
	const char *value;
	size_t count = 0;

	assert(message->descriptor->n_fields <= REQUEST_PARAMETERS_MAX);
	ret_query->values = (struct text){ 0 };
	for (unsigned i = 0; i < message->descriptor->n_fields; i++) {
		const ProtobufCFieldDescriptor *field = &message->descriptor->fields[i];
		const struct values v = values_of(message, field);

		if (v.count == 0 || (skip && strcmp(field->name, skip) == 0))
			continue;
		if (write_parameter(&r, &ret_query->values, field, v) != 0) {
			*ret_problem = r.problem;
			return r.problem.code;
		}
		ret_query->pairs[2 * count++] = field->name;
	}
	if (ret_query->values.failed)
		return out_of_memory(ret_problem);
	value = ret_query->values.bytes;
	for (size_t i = 0; value && i < count; i++, value += strlen(value) + 1)
		ret_query->pairs[2 * i + 1] = value;
	ret_query->pairs[2 * count] = NULL;
	return 0;
}

/* ---- errors ---- */

static void replace_prefix(char *text, size_t cap, const char *prefix, const char *replacement)
{
	char rest[PROBLEM_SENTENCE_MAX];
	size_t len;

	if (strncmp(text, prefix, strlen(prefix)) != 0)
		return;
	snprintf(rest, sizeof rest, "%s", text + strlen(prefix));
	len = (size_t)snprintf(text, cap, "%s", replacement);
	utf8_cut(text + len, cap - len, rest);
}

void request_rename(struct problem *p, const char *prefix, const char *replacement)
{
	replace_prefix(p->field, sizeof p->field, prefix, replacement);
	replace_prefix(p->sentence, sizeof p->sentence, prefix, replacement);
}
