/* SPDX-License-Identifier: MIT */
#include "dtssd/rpc/schema.h"

#include <ctype.h>
#include <string.h>
#include <strings.h>

/* A descriptor of protobuf-c does not mark maps, but protoc gives their entries this form. */
int schema_is_map(const ProtobufCFieldDescriptor *field)
{
	const ProtobufCMessageDescriptor *entry = field->descriptor;

	return field->label == PROTOBUF_C_LABEL_REPEATED && field->type == PROTOBUF_C_TYPE_MESSAGE &&
	       entry->n_fields == 2 && strcmp(entry->fields[0].name, "key") == 0 &&
	       strcmp(entry->fields[1].name, "value") == 0;
}

/* The first byte rules out most fields, which makes this faster than the binary search of protobuf-c. */
static const ProtobufCFieldDescriptor *field_named(const ProtobufCMessageDescriptor *message, const char *name,
						   size_t len)
{
	for (unsigned i = 0; len > 0 && i < message->n_fields; i++) {
		const char *candidate = message->fields[i].name;

		if (candidate[0] == name[0] && strncmp(candidate, name, len) == 0 && candidate[len] == '\0')
			return &message->fields[i];
	}
	return NULL;
}

/* "from" is a keyword in Python, so an event's members "from" and "to" have other names. */
const ProtobufCFieldDescriptor *schema_field(const ProtobufCMessageDescriptor *message, const char *member, size_t len)
{
	if (len == strlen("from") && memcmp(member, "from", len) == 0)
		return field_named(message, "old_state", strlen("old_state"));
	if (len == strlen("to") && memcmp(member, "to", len) == 0)
		return field_named(message, "new_state", strlen("new_state"));
	return field_named(message, member, len);
}

/* The first value of every enum is its prefix followed by UNSPECIFIED. */
static size_t prefix_len(const ProtobufCEnumDescriptor *type)
{
	return strlen(type->values[0].name) - strlen("UNSPECIFIED");
}

int schema_enum_word(const ProtobufCEnumDescriptor *type, int number, char ret_word[SCHEMA_NAME_MAX])
{
	const ProtobufCEnumValue *value = number ? protobuf_c_enum_descriptor_get_value(type, number) : NULL;
	size_t len = 0;

	if (!value)
		return -1;
	for (const char *at = value->name + prefix_len(type); *at && len < SCHEMA_NAME_MAX - 1; at++)
		ret_word[len++] = (char)tolower((unsigned char)*at);
	ret_word[len] = '\0';
	return 0;
}

int schema_enum_number(const ProtobufCEnumDescriptor *type, const char *word, size_t len)
{
	const size_t skip = prefix_len(type);

	for (unsigned i = 1; len > 0 && i < type->n_values; i++) {
		const char *name = type->values[i].name + skip;

		if (name[0] - 'A' == word[0] - 'a' && strncasecmp(name, word, len) == 0 && name[len] == '\0')
			return type->values[i].value;
	}
	return 0;
}
