/* SPDX-License-Identifier: MIT */
#include "dtss-agent/net/upgrade.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "common/address/url.h"
#include "common/limits.h"
#include "dtss-agent/base/limits.h"

void upgrade_close(struct upgrade *u, const char *why)
{
	if (u->state != UPGRADE_OPEN)
		text_fini(&u->in);
	snprintf(u->why, sizeof u->why, "%s", why);
	post_fini(u->client, &u->post);
	text_fini(&u->out);
	u->state = UPGRADE_CLOSED;
	u->unread = 0;
	u->record_len = 0;
}

void upgrade_fini(struct upgrade *u)
{
	upgrade_close(u, "");
	text_fini(&u->in);
}

void upgrade_begin(struct upgrade *u)
{
	upgrade_fini(u);
	u->state = UPGRADE_CONNECTING;
	if (post_connect(u->client, &u->post) < 0)
		upgrade_close(u, "out of memory");
}

/* ---- bytes ---- */

/* An empty buffer is freed, so that an idle agent does not keep what one large frame needed. */
static void upgrade_drop(struct text *buffer, size_t len)
{
	buffer->len -= len;
	if (buffer->len == 0)
		text_fini(buffer);
	else if (len > 0)
		memmove(buffer->bytes, buffer->bytes + len, buffer->len);
}

void upgrade_used(struct upgrade *u, size_t len)
{
	upgrade_drop(&u->in, len);
}

void upgrade_write(struct upgrade *u)
{
	CURLcode rc = u->out.failed ? CURLE_OUT_OF_MEMORY : CURLE_OK;
	size_t at = 0;

	while (rc == CURLE_OK && at < u->out.len) {
		/* TLS wants a refused write repeated with the same bytes at the same address. */
		size_t sent = 0, left = u->out.len - at;

		if (u->record_len == 0) {
			u->record_len = left < sizeof u->record ? left : sizeof u->record;
			memcpy(u->record, u->out.bytes + at, u->record_len);
		}
		rc = curl_easy_send(u->post.easy, u->record, u->record_len, &sent);
		if (rc != CURLE_AGAIN)
			u->record_len = 0;
		at += sent;
	}
	upgrade_drop(&u->out, at);
	if (rc != CURLE_OK && rc != CURLE_AGAIN)
		upgrade_close(u, curl_easy_strerror(rc));
}

/* Returns why the connection is over, or NULL. */
static const char *upgrade_receive(struct upgrade *u, size_t *total)
{
	char bytes[LINK_RECORD_SIZE];

	while (*total < LINK_READ_MAX) {
		size_t len = 0;
		CURLcode rc = curl_easy_recv(u->post.easy, bytes, sizeof bytes, &len);

		if (rc != CURLE_OK)
			return rc == CURLE_AGAIN ? NULL : curl_easy_strerror(rc);
		if (len == 0)
			return "the connection was closed";
		text_add(&u->in, bytes, len);
		if (u->in.failed)
			return "out of memory";
		*total += len;
	}
	return NULL;
}

/* ---- the handshake ---- */

static void upgrade_say(struct upgrade *u, const char *text)
{
	text_add(&u->out, text, strlen(text));
}

/* libcurl has just connected to the base, whose path may be the prefix of a proxy. */
static void upgrade_ask(struct upgrade *u)
{
	const char *authorization = post_client_authorization(u->client);
	struct url base;

	if (url_parse(&base, u->client->base, strlen(u->client->base)) != 0) {
		upgrade_close(u, dtss_strerror(DTSS_E_NOMEM)); /* The URL was checked earlier. */
		return;
	}
	upgrade_say(u, "GET ");
	if (strcmp(base.path, "/") != 0)
		upgrade_say(u, base.path);
	upgrade_say(u, "/api/v2/link HTTP/1.1\r\nConnection: Upgrade\r\nUpgrade: dtss\r\nHost: ");
	upgrade_say(u, base.host);
	if (base.port[0]) {
		upgrade_say(u, ":");
		upgrade_say(u, base.port);
	}
	if (authorization) {
		upgrade_say(u, "\r\n");
		upgrade_say(u, authorization);
	}
	upgrade_say(u, "\r\n\r\n");
	u->state = UPGRADE_ASKING;
	upgrade_write(u);
}

static void upgrade_connecting(struct upgrade *u)
{
	if (u->post.state == POST_BUSY)
		return;
	if (u->post.state != POST_CONNECTED)
		upgrade_close(u, u->post.error);
	else if (curl_easy_getinfo(u->post.easy, CURLINFO_ACTIVESOCKET, &u->fd) != CURLE_OK || u->fd < 0)
		upgrade_close(u, "the connection was closed");
	else
		upgrade_ask(u);
}

/* The head is a string without its empty line. */
static void upgrade_answered(struct upgrade *u, const char *head, size_t len)
{
	static const char name[] = "\r\n" HTTP_ADDRESS ": ";
	const char *address = strcasestr(head, name);
	char status[4] = "", why[64];

	if (sscanf(head, "HTTP/1.%*1[01] %3[0-9]", status) != 1) {
		upgrade_close(u, "the response to the upgrade request is not HTTP");
		return;
	}
	if (strcmp(status, "101") != 0) {
		snprintf(why, sizeof why, "the upgrade request failed with HTTP %s", status);
		upgrade_close(u, why);
		return;
	}
	address = address ? address + strlen(name) : "";
	snprintf(u->post.address, sizeof u->post.address, "%.*s", (int)strcspn(address, "\r"), address);
	u->direct = post_direct(&u->post);
	u->state = UPGRADE_OPEN;
	upgrade_used(u, len);
}

static void upgrade_asking(struct upgrade *u)
{
	char *end = u->in.len > 0 ? memmem(u->in.bytes, u->in.len, "\r\n\r\n", 4) : NULL;

	if (end) {
		*end = '\0';
		upgrade_answered(u, u->in.bytes, (size_t)(end - u->in.bytes) + 4);
	} else if (u->in.len > HTTP_HEAD_MAX) {
		upgrade_close(u, "the response to the upgrade request is too long");
	}
}

size_t upgrade_read(struct upgrade *u)
{
	const char *over;
	size_t total = 0;

	if (u->state == UPGRADE_CONNECTING)
		upgrade_connecting(u);
	if (u->state < UPGRADE_ASKING)
		return 0;
	over = upgrade_receive(u, &total);
	u->unread = total >= LINK_READ_MAX;
	if (u->state == UPGRADE_ASKING)
		upgrade_asking(u);
	if (over && u->state != UPGRADE_CLOSED)
		upgrade_close(u, over);
	return total;
}
