/* SPDX-License-Identifier: MIT */
#include <grpc/reflection/v1/reflection.pb-c.h>
#include <stdio.h>
#include <string.h>
#include "common/utf8.h"
#include "dtssd/grpc/h2.h"
#include "dtssd/grpc/proto.h"

/* Server reflection. The versions v1 and v1alpha differ only in their names, so both use the messages of v1. */
#define REQUEST(name) GRPC__REFLECTION__V1__SERVER_REFLECTION_REQUEST__MESSAGE_REQUEST_##name
#define RESPONSE(name) GRPC__REFLECTION__V1__SERVER_REFLECTION_RESPONSE__MESSAGE_RESPONSE_##name
#define FILES_MAX 16
#define SERVICES_MAX 16

typedef Grpc__Reflection__V1__ServerReflectionRequest reflection_request;
typedef Grpc__Reflection__V1__ServerReflectionResponse reflection_response;

/* ---- descriptors, as google/protobuf/descriptor.proto defines them ---- */

enum { FIELD_NAME = 1, FIELD_PACKAGE = 2, FIELD_DEPENDENCY = 3 };
enum kind { KIND_NONE, KIND_FILE, KIND_MESSAGE, KIND_ENUM, KIND_SERVICE, KIND_LEAF, KIND_COUNT };

/* For each kind of descriptor and field number, the kind of the named thing in that field. */
static const enum kind members[KIND_COUNT][9] = {
	[KIND_FILE] = { [4] = KIND_MESSAGE, [5] = KIND_ENUM, [6] = KIND_SERVICE },
	[KIND_MESSAGE] = { [2] = KIND_LEAF, [3] = KIND_MESSAGE, [4] = KIND_ENUM, [8] = KIND_LEAF },
	[KIND_ENUM] = { [2] = KIND_LEAF },
	[KIND_SERVICE] = { [2] = KIND_LEAF },
};

static struct proto_span field_of(struct proto_span message, uint32_t number)
{
	struct proto_field field;

	while (proto_next(&message, &field) == 1)
		if (field.number == number)
			return field.value;
	return (struct proto_span){ (const uint8_t *)"", 0 };
}

static int declares(struct proto_span descriptor, enum kind kind, const char *symbol)
{
	const struct proto_span name = field_of(descriptor, kind == KIND_FILE ? FIELD_PACKAGE : FIELD_NAME);
	struct proto_field field;

	if (strncmp(symbol, (const char *)name.bytes, name.len) != 0)
		return 0;
	if (symbol[name.len] != '.')
		return symbol[name.len] == '\0' && kind != KIND_FILE;
	while (proto_next(&descriptor, &field) == 1)
		if (field.number < sizeof members[0] / sizeof members[0][0] && members[kind][field.number] &&
		    declares(field.value, members[kind][field.number], symbol + name.len + 1))
			return 1;
	return 0;
}

/* Finds a file by a symbol in it, or else by its name. The result is empty if there is none. */
static struct proto_span find_file(const char *symbol, struct proto_span name)
{
	struct proto_span set = { proto_files, proto_files_len };
	struct proto_field file;

	while (proto_next(&set, &file) == 1) {
		const struct proto_span own = field_of(file.value, FIELD_NAME);

		if (symbol ? declares(file.value, KIND_FILE, symbol) :
			     own.len == name.len && memcmp(own.bytes, name.bytes, name.len) == 0)
			return file.value;
	}
	return (struct proto_span){ NULL, 0 };
}

static struct proto_span find_symbol(const char *symbol)
{
	return find_file(symbol, (struct proto_span){ (const uint8_t *)"", 0 });
}

/* Adds the file and everything that it imports. */
static void add_file(Grpc__Reflection__V1__FileDescriptorResponse *files, struct proto_span file)
{
	struct proto_field field;

	for (size_t i = 0; i < files->n_file_descriptor_proto; i++)
		if (files->file_descriptor_proto[i].data == file.bytes)
			return;
	if (!file.bytes || files->n_file_descriptor_proto == FILES_MAX)
		return;
	files->file_descriptor_proto[files->n_file_descriptor_proto++] =
		(ProtobufCBinaryData){ file.len, (uint8_t *)file.bytes };
	while (proto_next(&file, &field) == 1)
		if (field.number == FIELD_DEPENDENCY)
			add_file(files, find_file(NULL, field.value));
}

/* ---- responses ---- */

static void send_response(struct call *call, reflection_response *response)
{
	response->original_request = (reflection_request *)call->request;
	response->valid_host = response->original_request->host;
	call_send_message(call, &response->base);
}

static void send_error(struct call *call, enum grpc_code code, const char *text, const char *name)
{
	reflection_response response = GRPC__REFLECTION__V1__SERVER_REFLECTION_RESPONSE__INIT;
	Grpc__Reflection__V1__ErrorResponse error = GRPC__REFLECTION__V1__ERROR_RESPONSE__INIT;
	char message[PROBLEM_SENTENCE_MAX], cut[PROBLEM_FIELD_MAX];

	(void)snprintf(message, sizeof message, "%s%s", text, utf8_cut(cut, sizeof cut, name));
	error.error_code = (int32_t)code;
	error.error_message = message;
	response.message_response_case = RESPONSE(ERROR_RESPONSE);
	response.error_response = &error;
	send_response(call, &response);
}

static void send_file(struct call *call, struct proto_span file, const char *if_missing, const char *name)
{
	reflection_response response = GRPC__REFLECTION__V1__SERVER_REFLECTION_RESPONSE__INIT;
	Grpc__Reflection__V1__FileDescriptorResponse files = GRPC__REFLECTION__V1__FILE_DESCRIPTOR_RESPONSE__INIT;
	ProtobufCBinaryData descriptors[FILES_MAX];

	if (!file.bytes) {
		send_error(call, GRPC_NOT_FOUND, if_missing, name);
		return;
	}
	files.file_descriptor_proto = descriptors;
	add_file(&files, file);
	response.message_response_case = RESPONSE(FILE_DESCRIPTOR_RESPONSE);
	response.file_descriptor_response = &files;
	send_response(call, &response);
}

/* No message has extensions. */
static void send_extensions(struct call *call, char *type)
{
	reflection_response response = GRPC__REFLECTION__V1__SERVER_REFLECTION_RESPONSE__INIT;
	Grpc__Reflection__V1__ExtensionNumberResponse numbers = GRPC__REFLECTION__V1__EXTENSION_NUMBER_RESPONSE__INIT;

	if (!find_symbol(type).bytes) {
		send_error(call, GRPC_NOT_FOUND, "there is no type ", type);
		return;
	}
	numbers.base_type_name = type;
	response.message_response_case = RESPONSE(ALL_EXTENSION_NUMBERS_RESPONSE);
	response.all_extension_numbers_response = &numbers;
	send_response(call, &response);
}

static void send_services(struct call *call)
{
	reflection_response response = GRPC__REFLECTION__V1__SERVER_REFLECTION_RESPONSE__INIT;
	Grpc__Reflection__V1__ListServiceResponse list = GRPC__REFLECTION__V1__LIST_SERVICE_RESPONSE__INIT;
	Grpc__Reflection__V1__ServiceResponse services[SERVICES_MAX], *pointers[SERVICES_MAX];
	char names[SERVICES_MAX][H2_PATH_CAP];
	const struct grpc *grpc = h2_stream_of(call)->session->grpc;
	const struct grpc_method *method;
	size_t count = 0;

	for (size_t i = 0; count < SERVICES_MAX && (method = h2_method_at(grpc, i)); i++) {
		(void)snprintf(names[count], H2_PATH_CAP, "%.*s", (int)strcspn(method->path + 1, "/"),
			       method->path + 1);
		if (count > 0 && strcmp(names[count], names[count - 1]) == 0)
			continue;
		grpc__reflection__v1__service_response__init(&services[count]);
		services[count].name = names[count];
		pointers[count] = &services[count];
		count++;
	}
	list.service = pointers;
	list.n_service = count;
	response.message_response_case = RESPONSE(LIST_SERVICES_RESPONSE);
	response.list_services_response = &list;
	send_response(call, &response);
}

static void reflect(struct call *call, const ProtobufCMessage *message)
{
	const reflection_request *request = (const reflection_request *)message;
	const char *name;

	switch (request->message_request_case) {
	case REQUEST(FILE_BY_FILENAME):
		name = request->file_by_filename;
		send_file(call, find_file(NULL, (struct proto_span){ (const uint8_t *)name, strlen(name) }),
			  "there is no file ", name);
		break;
	case REQUEST(FILE_CONTAINING_SYMBOL):
		name = request->file_containing_symbol;
		send_file(call, find_symbol(name), "there is no symbol ", name);
		break;
	case REQUEST(FILE_CONTAINING_EXTENSION):
		send_error(call, GRPC_NOT_FOUND, "there is no extension of ",
			   request->file_containing_extension->containing_type);
		break;
	case REQUEST(ALL_EXTENSION_NUMBERS_OF_TYPE):
		send_extensions(call, request->all_extension_numbers_of_type);
		break;
	case REQUEST(LIST_SERVICES):
		send_services(call);
		break;
	default:
		send_error(call, GRPC_INVALID_ARGUMENT, "message_request: expected one of its fields", "");
	}
}

/* grpcurl sends the metadata of a call with its reflection requests too. */
#define FLAGS (GRPC_ONCE | GRPC_STREAM | GRPC_REQUEST_STREAM | GRPC_STANDBY | GRPC_LENIENT)

const struct grpc_method reflection_methods[] = {
	{ "/grpc.reflection.v1.ServerReflection/ServerReflectionInfo",
	  &grpc__reflection__v1__server_reflection_request__descriptor, reflect, FLAGS },
	{ "/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo",
	  &grpc__reflection__v1__server_reflection_request__descriptor, reflect, FLAGS },
	{ NULL, NULL, NULL, 0 },
};
