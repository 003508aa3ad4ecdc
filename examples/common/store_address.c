/* SPDX-License-Identifier: MIT */
#include "common/store_address.h"

#include <stddef.h>
#include <string.h>
#include <strings.h>

/* Returns the rest of the address, or NULL. */
static const char *after(const char *address, const char *prefix)
{
	return address && strncasecmp(address, prefix, strlen(prefix)) == 0 ? address + strlen(prefix) : NULL;
}

const char *postgres_conninfo(const char *address)
{
	if (address && (strncmp(address, "postgres://", 11) == 0 || strncmp(address, "postgresql://", 13) == 0))
		return address;
	return after(address, "postgres:");
}

const char *store_raft_dir(const char *address)
{
	return after(address, "raft:");
}

enum store_type store_type_of(const char *address)
{
	const char *variant = after(address, "redis+") ? after(address, "redis+") : after(address, "rediss+");

	if (postgres_conninfo(address))
		return STORE_TYPE_POSTGRES;
	if (after(address, "redis:") || after(address, "rediss:") || (variant && strchr(variant, ':')))
		return STORE_TYPE_REDIS;
	return store_raft_dir(address) ? STORE_TYPE_RAFT : STORE_TYPE_LOCAL;
}

const char *store_type_name(enum store_type type)
{
	static const char *const names[] = { "SQLite", "PostgreSQL", "Redis", "Raft" };

	return names[type];
}

int store_has_replica(const char *address)
{
	return store_type_of(address) == STORE_TYPE_REDIS || store_type_of(address) == STORE_TYPE_RAFT;
}
