/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_RPC_SCHEMA_H
#define DTSSD_RPC_SCHEMA_H

#include <protobuf-c/protobuf-c.h>

/* The conventions by which the .proto files correspond to the JSON of the HTTP API. */
#define SCHEMA_NAME_MAX 64 /* bytes of the name of a field or of an enum value, with the NUL */

/* Returns 1 if the field is a map. Its entries are messages whose two fields are the key and the value. */
int schema_is_map(const ProtobufCFieldDescriptor *field);
/* Returns the field for a JSON member, or NULL. The name need not end with a NUL. */
const ProtobufCFieldDescriptor *schema_field(const ProtobufCMessageDescriptor *message, const char *member, size_t len);
/* Writes "ready" for TASK_STATE_READY. Returns 0, or -1 if the number is 0 or unknown. */
int schema_enum_word(const ProtobufCEnumDescriptor *type, int number, char ret_word[SCHEMA_NAME_MAX]);
/* Returns the number for a word, or 0 if the enum has no such value. */
int schema_enum_number(const ProtobufCEnumDescriptor *type, const char *word, size_t len);

#endif
