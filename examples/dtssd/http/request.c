/* SPDX-License-Identifier: MIT */
#include <strings.h>
#include "dtssd/http/relay.h"
#include "dtssd/http/server.h"

/* The headers and the query of a request, whether it came over HTTP/1 or from a gRPC call. */

static const char *const *relayed(const struct exchange *x, enum MHD_ValueKind kind)
{
	return kind == MHD_HEADER_KIND ? x->relay->headers : x->relay->query;
}

static const char *lookup(const struct exchange *x, enum MHD_ValueKind kind, const char *name)
{
	if (!x->connection)
		return NULL;
	if (!x->relay)
		return MHD_lookup_connection_value(x->connection, kind, name);
	for (const char *const *pair = relayed(x, kind); pair && pair[0]; pair += 2)
		if (strcasecmp(pair[0], name) == 0)
			return pair[1];
	return NULL;
}

const char *exchange_header(const struct exchange *x, const char *name)
{
	return lookup(x, MHD_HEADER_KIND, name);
}

const char *exchange_parameter(const struct exchange *x, const char *name)
{
	return lookup(x, MHD_GET_ARGUMENT_KIND, name);
}

void exchange_each(const struct exchange *x, enum MHD_ValueKind kind, MHD_KeyValueIterator visit, void *cls)
{
	if (!x->connection)
		return;
	if (!x->relay) {
		MHD_get_connection_values(x->connection, kind, visit, cls);
		return;
	}
	for (const char *const *pair = relayed(x, kind); pair && pair[0]; pair += 2)
		if (visit(cls, kind, pair[0], pair[1]) == MHD_NO)
			return;
}
