/* SPDX-License-Identifier: MIT */
#include <arpa/inet.h>
#include <strings.h>
#include "dtssd/http/relay.h"
#include "dtssd/http/server.h"

/* The headers, the query and the sender of a request, whether it came over HTTP/1 or from a gRPC call. */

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

int exchange_is_from_cell(const struct exchange *x)
{
	return x->relay && x->relay->from_cell;
}

const char *exchange_actor(const struct exchange *x, char *text, size_t cap)
{
	const union MHD_ConnectionInfo *info =
		x->connection && !exchange_is_from_cell(x) ?
			MHD_get_connection_info(x->connection, MHD_CONNECTION_INFO_CLIENT_ADDRESS) :
			NULL;
	const struct sockaddr *address = info ? info->client_addr : NULL;

	if (address && address->sa_family == AF_INET)
		return inet_ntop(AF_INET, &((const struct sockaddr_in *)(const void *)address)->sin_addr, text,
				 (socklen_t)cap);
	if (address && address->sa_family == AF_INET6)
		return inet_ntop(AF_INET6, &((const struct sockaddr_in6 *)(const void *)address)->sin6_addr, text,
				 (socklen_t)cap);
	return address && address->sa_family == AF_UNIX ? "local" : NULL;
}

const char *auth_client_name(const struct dtss_principal *principal)
{
	if (!principal)
		return NULL;
	return principal->actor ? principal->actor : principal->name;
}
