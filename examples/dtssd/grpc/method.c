/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "dtssd/grpc/h2.h"

const struct grpc_method *h2_method_at(const struct grpc *grpc, size_t index)
{
	for (size_t i = 0; grpc->services[i]; i++)
		for (const struct grpc_method *method = grpc->services[i]; method->path; method++)
			if (index-- == 0)
				return method;
	return NULL;
}

const struct grpc_method *h2_method_find(const struct grpc *grpc, const char *path)
{
	for (size_t i = 0; grpc->services[i]; i++)
		for (const struct grpc_method *method = grpc->services[i]; method->path; method++)
			if (strcmp(method->path, path) == 0)
				return method;
	return NULL;
}

int h2_service_exists(const struct grpc *grpc, const char *name)
{
	const size_t len = strlen(name);
	const struct grpc_method *method;

	for (size_t i = 0; (method = h2_method_at(grpc, i)); i++)
		if (strncmp(method->path + 1, name, len) == 0 && method->path[1 + len] == '/')
			return 1;
	return 0;
}
