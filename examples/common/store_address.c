/* SPDX-License-Identifier: MIT */
#include "common/store_address.h"

#include <ctype.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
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

/* Returns 1 for a URL such as postgres://USER:PASSWORD@HOST, even if the password has a / or a ? that should be encoded. */
static int has_password_before_host(const char *address)
{
	const char *user = strstr(address, "://"), *rest;

	if (!user)
		return 0;
	user += strlen("://");
	rest = user + strcspn(user, ":/");
	if (*rest++ != ':' || !strchr(rest, '@'))
		return 0;
	if (rest[strcspn(rest, "@/")] == '@')
		return 1;
	return !strchr("/,", rest[strspn(rest, "0123456789")]); /* After a port, the @ belongs to a parameter. */
}

/* Returns the next character of a URL, in which %41 stands for A, and advances *at. */
static char next_decoded(const char **at)
{
	const char *c = (*at)++;

	if (c[0] != '%' || !isxdigit((unsigned char)c[1]) || !isxdigit((unsigned char)c[2]))
		return c[0];
	*at += 2;
	return (char)strtol((const char[]){ c[1], c[2], '\0' }, NULL, 16);
}

/* Returns 1 if the text starts with "password=". libpq allows percent-encoding in the name, and blanks after it. */
static int starts_password_parameter(const char *text)
{
	for (const char *expected = "password"; *expected; expected++)
		if (next_decoded(&text) != *expected)
			return 0;
	return text[strspn(text, " \t")] == '=';
}

int store_has_password(const char *address)
{
	const enum store_type type = store_type_of(address);

	if (type != STORE_TYPE_POSTGRES && type != STORE_TYPE_REDIS)
		return 0;
	for (const char *at = address; *at; at++)
		if (starts_password_parameter(at)) /* This also finds sslpassword. */
			return 1;
	return has_password_before_host(address);
}

static int has_parameter(const char *query, const char *name)
{
	for (const char *mark = query; mark; mark = strchr(mark + 1, '&')) {
		const char *rest = after(mark + 1, name);

		if (rest && rest[0] == '=')
			return 1;
	}
	return 0;
}

char *redis_url_with(const char *url, const char *name, const char *value)
{
	const char *query = strchr(url, '?'), *separator = "?";
	char *result;

	if (has_parameter(query, name))
		return strdup(url);
	if (query)
		separator = strchr("?&", url[strlen(url) - 1]) ? "" : "&";
	return asprintf(&result, "%s%s%s=%s", url, separator, name, value) < 0 ? NULL : result;
}
