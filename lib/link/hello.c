/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include <string.h>
#include "codec/wire.h"
#include "link/hello.h"
#include <dtss/limits.h>

uint32_t link_client_cell(const char *client)
{
	return strchr(client, '.') != strrchr(client, '.') ? (uint32_t)(strtoul(client, NULL, 16) % DTSS_CELLS_MAX) : 0;
}

size_t link_hello_encode(const struct link_hello *hello, void *buf, size_t cap)
{
	struct wire_out out;

	wire_begin(&out, buf, cap, WIRE_HELLO, 0);
	wire_put32(&out, hello->release);
	wire_put8(&out, hello->again);
	wire_put_string(&out, hello->client);
	wire_put_string(&out, hello->worker);
	wire_put_news(&out, WIRE_NEWS_KIND);
	return wire_end(&out);
}

int link_hello_decode(const void *data, size_t len, struct link_hello *ret_hello)
{
	struct wire_in in;
	uint32_t kind, flags;
	int rc = wire_open(&in, data, len, &kind, &flags);

	if (rc < 0)
		return rc;
	if (kind != WIRE_HELLO)
		return DTSS_E_CORRUPT;
	ret_hello->release = wire_get32(&in);
	ret_hello->again = wire_in_range(&in, wire_get8(&in), 0, 1);
	ret_hello->client = wire_get_string(&in, LINK_CLIENT_MAX);
	ret_hello->worker = wire_get_string(&in, DTSS_NAME_LEN_MAX);
	return wire_close(&in);
}

size_t link_welcome_encode(const struct link_welcome *welcome, void *buf, size_t cap)
{
	struct wire_out out;

	wire_begin(&out, buf, cap, WIRE_WELCOME, 0);
	wire_put32(&out, (uint32_t)welcome->result);
	wire_put32(&out, welcome->release);
	wire_put8(&out, welcome->durability);
	wire_put_bytes(&out, welcome->identity, sizeof welcome->identity);
	wire_put64(&out, welcome->epoch);
	wire_put64(&out, welcome->incarnation);
	wire_put64(&out, welcome->heartbeat_ms);
	wire_put64(&out, welcome->kill_grace_ms);
	wire_put_string(&out, welcome->client);
	wire_put_string(&out, welcome->worker);
	wire_put_string(&out, welcome->store);
	wire_put_news(&out, WIRE_NEWS_KIND);
	return wire_end(&out);
}

int link_welcome_decode(const void *data, size_t len, struct link_welcome *ret_welcome)
{
	struct wire_in in;
	uint32_t kind, flags;
	const void *identity;
	int rc = wire_open(&in, data, len, &kind, &flags);

	if (rc < 0)
		return rc;
	if (kind != WIRE_WELCOME)
		return DTSS_E_CORRUPT;
	ret_welcome->result = (int32_t)wire_get32(&in);
	ret_welcome->release = wire_get32(&in);
	ret_welcome->durability = wire_get8(&in);
	identity = wire_get_bytes(&in, sizeof ret_welcome->identity);
	if (identity != NULL)
		memcpy(ret_welcome->identity, identity, sizeof ret_welcome->identity);
	ret_welcome->epoch = wire_get64(&in);
	ret_welcome->incarnation = wire_get64(&in);
	ret_welcome->heartbeat_ms = wire_get64(&in);
	ret_welcome->kill_grace_ms = wire_get64(&in);
	ret_welcome->client = wire_get_string(&in, LINK_CLIENT_MAX);
	ret_welcome->worker = wire_get_string(&in, DTSS_NAME_LEN_MAX);
	ret_welcome->store = wire_get_string(&in, DTSS_NAME_LEN_MAX);
	return wire_close(&in);
}

size_t link_bye_encode(void *buf, size_t cap)
{
	struct wire_out out;

	wire_begin(&out, buf, cap, WIRE_BYE, 0);
	wire_put_news(&out, WIRE_NEWS_KIND);
	return wire_end(&out);
}

size_t link_watch_encode(uint64_t token, uint64_t after, uint32_t flags, void *buf, size_t cap)
{
	struct wire_out out;

	wire_begin(&out, buf, cap, WIRE_WATCH, flags);
	wire_put64(&out, token);
	wire_put64(&out, after);
	wire_put_news(&out, WIRE_NEWS_KIND);
	return wire_end(&out);
}

int link_watch_decode(const void *data, size_t len, uint64_t *ret_token, uint64_t *ret_after, uint32_t *ret_flags)
{
	struct wire_in in;
	uint32_t kind;
	int rc = wire_open(&in, data, len, &kind, ret_flags);

	if (rc < 0)
		return rc;
	*ret_token = wire_get64(&in);
	*ret_after = wire_get64(&in);
	return wire_close(&in);
}
