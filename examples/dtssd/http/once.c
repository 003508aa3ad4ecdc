/* SPDX-License-Identifier: MIT */
#include "dtssd/http/server.h"

#include <stdio.h>
#include <string.h>
#include "common/text.h"

/*
 * Idempotency-Key, a string of RFC 8941, with or without its quotes: the request is done once, however often it comes.
 *
 *	"5f0c9a/17"        the 17th request of a program that calls itself 5f0c9a, and is counted as one client
 *	"8e03978e-40d5"    counted for one of the SHARES clients of the address that it comes from
 *
 * The engine keeps DTSS_ONCE_CLIENT_MAX keys for each client. Random keys spread evenly over the shares, so an address can
 * fill most of DTSS_ONCE_MAX with them, but not all of it.
 */
#define SHARES 64

struct once_field {
	const char *value;
	unsigned count;
};

static enum MHD_Result look_at_field(void *cls, enum MHD_ValueKind kind, const char *name, const char *value)
{
	struct once_field *field = cls;

	(void)kind;
	if (strcasecmp(name, ONCE_HEADER) == 0) {
		field->value = value ? value : "";
		field->count++;
	}
	return MHD_YES;
}

/* What stands between the quotes. */
static size_t unquote(const char **text)
{
	size_t len = strlen(*text);

	if (len < 2 || (*text)[0] != '"' || (*text)[len - 1] != '"')
		return len;
	++*text;
	return len - 2;
}

int once_admit(struct exchange *x)
{
	struct once_field field = { 0 };
	size_t len;

	exchange_each(x, MHD_HEADER_KIND, look_at_field, &field);
	if (field.count == 0)
		return 0;
	len = unquote(&field.value);
	if (field.count > 1 || len == 0 || len > DTSS_NAME_LEN_MAX) {
		reply_field(x, DTSS_E_INVALID, ONCE_HEADER, "a single header with a value of 1 to 255 bytes");
		return -1;
	}
	x->once_key = field.value;
	x->once_len = len;
	return 0;
}

static enum MHD_Result hash_parameter(void *cls, enum MHD_ValueKind kind, const char *key, const char *value)
{
	uint64_t *hash = cls;

	(void)kind;
	*hash = text_hash(*hash, key, strlen(key) + 1);
	*hash = text_hash(*hash, value ? value : "", value ? strlen(value) + 1 : 1);
	return MHD_YES;
}

/* All that it asks for. */
static uint64_t hash_of(struct exchange *x)
{
	uint64_t hash = text_hash(TEXT_HASH, x->route->path, strlen(x->route->path) + 1);

	if (x->segment)
		hash = text_hash(hash, x->segment, strlen(x->segment) + 1);
	exchange_each(x, MHD_GET_ARGUMENT_KIND, hash_parameter, &hash);
	return text_hash(hash, x->body ? x->body : "", x->body ? x->body_len : 0);
}

static unsigned share_of(const char *key)
{
	const uint64_t hash = text_hash(TEXT_HASH, key, strlen(key));

	return (unsigned)((hash ^ hash >> 32) % SHARES);
}

const struct dtss_once *once_of(struct exchange *x, size_t part, const char *actor, struct once *ret)
{
	const char *slash;

	if (!x->once_key)
		return NULL;
	if (!x->once_hash) /* the body is still there */
		x->once_hash = hash_of(x) | 1;
	memcpy(ret->key, x->once_key, x->once_len);
	ret->key[x->once_len] = '\0';
	slash = strrchr(ret->key, '/');
	if (slash)
		snprintf(ret->client, sizeof ret->client, "%.*s", (int)(slash - ret->key), ret->key);
	else
		snprintf(ret->client, sizeof ret->client, "%u %.200s", share_of(ret->key), actor ? actor : "");
	ret->once = (struct dtss_once){ .size = sizeof ret->once, .key = ret->key, .client = ret->client };
	ret->once.hash = x->once_hash;
	ret->once.part = part;
	return &ret->once;
}
