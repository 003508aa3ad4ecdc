/* SPDX-License-Identifier: MIT */
#ifndef COMMON_STORE_ADDRESS_H
#define COMMON_STORE_ADDRESS_H

/* The addresses of shared stores, as in dtssd --store. They may contain a password, so they are never printed. */

enum store_type {
	STORE_TYPE_LOCAL, /* anything else, and NULL */
	STORE_TYPE_POSTGRES,
	STORE_TYPE_REDIS,
	STORE_TYPE_RAFT
};

#define STORE_RAFT_REPLICA_DIR "replica" /* the default state directory of raft:DIR, within DIR */
#define STORE_REPLICA_FILE "replica.db"  /* within a state directory */

enum store_type store_type_of(const char *address);
const char *store_type_name(enum store_type type); /* "PostgreSQL" */
/* Returns 1 if each scheduler of the store keeps a replica in a state directory. */
int store_has_replica(const char *address);
/* Returns 1 if the address itself contains a password. The name of a password file does not count. */
int store_has_password(const char *address);
/* These return the libpq connection string, or the directory of a Raft member; NULL if the address is of another type. */
const char *postgres_conninfo(const char *address);
const char *store_raft_dir(const char *address);
/* Returns a copy of the Redis URL with this parameter, unless the URL sets it already. Free it. NULL: out of memory. */
char *redis_url_with(const char *url, const char *name, const char *value);

#endif
