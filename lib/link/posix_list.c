/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include "link/posix_wire.h"
#include <dtss/error.h>

/* The addresses that a wire may dial: those of its path, and the members that one of those has named. */

#define LIST_HTTP "http://"
#define LIST_PORT_MAX 65535

/* Splits "host:8080" or "[::1]:8080". Returns 0 if the text is neither. */
static int list_parse(const char *text, size_t len, struct posix_address *ret)
{
	const char *host = ret->text, *colon, *end;
	size_t i;

	if (len >= sizeof ret->text)
		return 0;
	memset(ret, 0, sizeof *ret);
	memcpy(ret->text, text, len);
	for (i = 0; i < len; i++)
		if ((unsigned char)text[i] <= ' ' || strchr("/@?#,\\", text[i]) != NULL)
			return 0;
	end = colon = strrchr(host, ':');
	if (colon == NULL || colon[1 + strspn(colon + 1, "0123456789")] != '\0')
		return 0;
	if (host[0] == '[' && end[-1] == ']') {
		host++;
		end--;
	}
	ret->port = strtoul(colon + 1, NULL, 10);
	ret->host_at = (size_t)(host - ret->text);
	ret->host_len = end > host ? (size_t)(end - host) : 0;
	return ret->host_len > 0 && strcspn(host, "[]") >= ret->host_len && ret->port > 0 && ret->port <= LIST_PORT_MAX;
}

/* A link has no TLS, so a member with an https URL has no address. */
static int list_parse_url(const char *url, size_t len, struct posix_address *ret)
{
	const size_t skip = strlen(LIST_HTTP);
	char text[sizeof ret->text + sizeof ":80"];

	if (len <= skip || len - skip >= sizeof ret->text || strncmp(url, LIST_HTTP, skip) != 0)
		return 0;
	(void)snprintf(text, sizeof text, "%.*s:80", (int)(len - skip), url + skip);
	return list_parse(url + skip, len - skip, ret) || list_parse(text, strlen(text), ret);
}

static size_t list_find(const struct posix_list *list, const struct posix_address *address)
{
	size_t i = 0;

	while (i < list->count && strcasecmp(list->all[i].text, address->text) != 0)
		i++;
	return i;
}

static const char *list_add(struct posix_list *list, const char *text, size_t len)
{
	struct posix_address *address = &list->all[list->count];
	size_t skip = strncmp(text, POSIX_SCHEME, strlen(POSIX_SCHEME)) == 0 ? strlen(POSIX_SCHEME) : 0;

	if (list->count == DTSS_MEMBERS_MAX)
		return "a list can have at most 32 addresses";
	if (!list_parse(text + skip, len - skip, address))
		return "expected " POSIX_SCHEME "HOST:PORT, or a list such as " POSIX_SCHEME "a:8080,b:8080";
	if (list_find(list, address) < list->count)
		return "it is listed twice";
	list->count++;
	return NULL;
}

int posix_list_open(struct posix_wire *wire)
{
	const char *at = wire->path;

	wire->list.count = 0;
	for (;;) {
		size_t len = strcspn(at, ",");
		const char *problem = list_add(&wire->list, at, len);

		if (problem != NULL)
			return posix_wire_say(wire, DTSS_E_INVALID, POSIX_SCHEME "%s: invalid address \"%.*s\": %s",
					      wire->path, (int)len, at, problem);
		if (at[len] == '\0')
			break;
		at += len + 1;
	}
	wire->list.listed = wire->list.count;
	return 0;
}

size_t posix_list_find(const struct posix_list *list, const char *url)
{
	struct posix_address address;

	return list_parse_url(url, strlen(url), &address) ? list_find(list, &address) : POSIX_NO_ADDRESS;
}

/* Returns the member's entry, or NULL if it cannot have one. */
static const struct posix_address *list_name(struct posix_list *list, const char *url, size_t len)
{
	struct posix_address address;
	size_t at;

	if (!list_parse_url(url, len, &address))
		return NULL;
	at = list_find(list, &address);
	if (at == sizeof list->all / sizeof list->all[0])
		return NULL;
	if (at == list->count)
		list->all[list->count++] = address;
	list->all[at].named = 1;
	return &list->all[at];
}

/* Drops the learned members that the newest list has not named. */
static void list_prune(struct posix_list *list)
{
	size_t kept = list->listed, i;

	for (i = list->listed; i < list->count; i++) {
		if (!list->all[i].named)
			continue;
		list->all[kept] = list->all[i];
		list->all[kept++].named = 0;
	}
	list->count = kept;
}

void posix_list_learn(struct posix_list *list, const char *json)
{
	static const char member[] = "\"url\":\"";
	const char *url = strstr(json, member), *end;

	if (url == NULL)
		return;
	for (; url != NULL && (end = strchr(url + strlen(member), '"')) != NULL; url = strstr(end, member))
		(void)list_name(list, url + strlen(member), (size_t)(end - url) - strlen(member));
	list_prune(list);
}

void posix_list_members(struct posix_list *list, const char *const *urls, size_t count, uint64_t *ret_denied_ns)
{
	size_t i;

	for (i = 0; i < count; i++) {
		const struct posix_address *address = list->listed > 0 ? list_name(list, urls[i], strlen(urls[i])) :
									 NULL;

		ret_denied_ns[i] = address != NULL ? address->denied_ns : 0;
	}
	list_prune(list);
}
