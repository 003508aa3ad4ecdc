/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "dtssd/grpc/h2.h"

static const struct grpc_method *const tables[] = { scheduler_methods, titan_methods, health_methods,
						    reflection_methods };

#define TABLE_COUNT (sizeof tables / sizeof tables[0])

const struct grpc_method *h2_method_at(size_t index)
{
	for (size_t i = 0; i < TABLE_COUNT; i++)
		for (const struct grpc_method *method = tables[i]; method->path; method++)
			if (index-- == 0)
				return method;
	return NULL;
}

const struct grpc_method *h2_method_find(const char *path)
{
	for (size_t i = 0; i < TABLE_COUNT; i++)
		for (const struct grpc_method *method = tables[i]; method->path; method++)
			if (strcmp(method->path, path) == 0)
				return method;
	return NULL;
}

int h2_service_exists(const char *name)
{
	const size_t len = strlen(name);
	const struct grpc_method *method;

	for (size_t i = 0; (method = h2_method_at(i)); i++)
		if (strncmp(method->path + 1, name, len) == 0 && method->path[1 + len] == '/')
			return 1;
	return 0;
}
