/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include "link/posix_wire.h"
#include <dtss/error.h>

/* The addresses that a wire may dial: those of its path, and the members that one of those has named. */

#define LIST_PORT_MAX 65535

/* The HTTP schemes are accepted too, so that a program can open the DTSS_URL that an agent gives it. */
size_t posix_list_scheme(const char *text, int *ret_secure)
{
	static const char *const schemes[] = { "dtss://", "dtsss://", "http://", "https://" };
	size_t i;

	for (i = 0; i < sizeof schemes / sizeof schemes[0]; i++) {
		if (strncmp(text, schemes[i], strlen(schemes[i])) == 0) {
			*ret_secure = i % 2 == 1;
			return strlen(schemes[i]);
		}
	}
	return 0;
}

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

/* A secure list never gains a plain member, and a plain list has no layer for a secure one. */
static int list_parse_url(const struct posix_list *list, const char *url, size_t len, struct posix_address *ret)
{
	int secure = 0;
	const size_t skip = posix_list_scheme(url, &secure);
	char text[sizeof ret->text + sizeof ":443"];

	len -= len > skip && url[len - 1] == '/';
	if (skip == 0 || url[0] != 'h' || secure != list->secure || len <= skip || len - skip >= sizeof ret->text)
		return 0;
	(void)snprintf(text, sizeof text, "%.*s:%d", (int)(len - skip), url + skip, secure ? 443 : 80);
	return list_parse(url + skip, len - skip, ret) || list_parse(text, strlen(text), ret);
}

static size_t list_find(const struct posix_list *list, const struct posix_address *address)
{
	size_t i = 0;

	while (i < list->count && strcasecmp(list->all[i].text, address->text) != 0)
		i++;
	return i;
}

static const char *list_add(struct posix_list *list, const char *path, const char *text, size_t len)
{
	struct posix_address *address = &list->all[list->count];
	int secure = list->secure;
	size_t skip = posix_list_scheme(text, &secure);

	if (list->count == DTSS_MEMBERS_MAX)
		return "a list can have at most 32 addresses";
	if (secure != list->secure)
		return "a list cannot mix addresses with and without TLS";
	if ((skip > 0 && strncmp(text, path, skip) != 0) ||
	    (!list_parse_url(list, text, len, address) && !list_parse(text + skip, len - skip, address)))
		return secure ? "expected dtsss://HOST:PORT, or a list such as dtsss://a:8080,b:8080" :
				"expected dtss://HOST:PORT, or a list such as dtss://a:8080,b:8080";
	if (list_find(list, address) < list->count)
		return "it is listed twice";
	list->count++;
	return NULL;
}

int posix_list_open(struct posix_wire *wire)
{
	const char *at = wire->path;

	if (wire->list.secure && wire->layer == NULL)
		return posix_wire_say(wire, DTSS_E_UNSUPPORTED,
				      "%s: TLS needs the library libdtss-tls; link it and see dtss_tls_open(3)",
				      wire->path);
	wire->list.count = 0;
	for (;;) {
		int secure;
		size_t len = strcspn(at, ","), skip = at == wire->path ? posix_list_scheme(at, &secure) : 0;
		const char *problem = list_add(&wire->list, wire->path, at, len);

		if (problem != NULL)
			return posix_wire_say(wire, DTSS_E_INVALID, "%s: invalid address \"%.*s\": %s", wire->path,
					      (int)(len - skip), at + skip, problem);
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

	return list_parse_url(list, url, strlen(url), &address) ? list_find(list, &address) : POSIX_NO_ADDRESS;
}

/* Returns the member's entry, or NULL if it cannot have one. */
static const struct posix_address *list_name(struct posix_list *list, const char *url, size_t len)
{
	struct posix_address address;
	size_t at;

	if (!list_parse_url(list, url, len, &address))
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

/* after_url points into the JSON object of a member, whose state follows its URL. */
static int list_is_silent(const char *after_url)
{
	const char *state = strstr(after_url, "\"state\":\"silent\"");

	return state != NULL && state < after_url + strcspn(after_url, "}");
}

/* In a copy of a store, the silent members are those of the original. */
void posix_list_learn(struct posix_list *list, const char *json)
{
	static const char member[] = "\"url\":\"";
	const char *url = strstr(json, member), *end;

	if (url == NULL)
		return;
	for (; url != NULL && (end = strchr(url + strlen(member), '"')) != NULL; url = strstr(end, member))
		if (!list_is_silent(end))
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
