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

/* "from" is a keyword in Python, so an event's members "from" and "to" have other names. */
const ProtobufCFieldDescriptor *schema_field(const ProtobufCMessageDescriptor *message, const char *member)
{
	const char *name = strcmp(member, "from") == 0 ? "old_state" : strcmp(member, "to") == 0 ? "new_state" : member;

	return protobuf_c_message_descriptor_get_field_by_name(message, name);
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

	for (unsigned i = 1; i < type->n_values; i++) {
		const char *name = type->values[i].name + skip;

		if (strncasecmp(name, word, len) == 0 && name[len] == '\0')
			return type->values[i].value;
	}
	return 0;
}
