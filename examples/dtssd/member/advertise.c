/* SPDX-License-Identifier: MIT */
#include "dtssd/member/advertise.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define NAME_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_"
#define FORM "expected http://HOST:PORT or https://HOST:PORT, without a path"

/* Returns 1 for an IPv6 address in brackets. */
static int parse_ipv6(const char *host, struct in6_addr *ret)
{
	char bare[INET6_ADDRSTRLEN + 1];

	snprintf(bare, sizeof bare, "%.*s", (int)strcspn(host + 1, "]"), host + 1);
	return inet_pton(AF_INET6, bare, ret) == 1;
}

static int is_wildcard(const char *host)
{
	struct in6_addr v6;
	struct in_addr v4;

	if (host[0] == '[')
		return parse_ipv6(host, &v6) && IN6_IS_ADDR_UNSPECIFIED(&v6);
	return !host[0] || (inet_aton(host, &v4) && v4.s_addr == htonl(INADDR_ANY));
}

/* Checks what follows the host: an optional port and an optional slash. */
static const char *check_rest(const char *rest)
{
	if (*rest == ':') {
		size_t digits = strspn(rest + 1, "0123456789");
		unsigned long port = digits > 0 && digits <= 5 ? strtoul(rest + 1, NULL, 10) : 0;

		if (port == 0 || port > UINT16_MAX)
			return "expected a port from 1 to 65535";
		rest += 1 + digits;
	}
	return strcmp(rest, "") == 0 || strcmp(rest, "/") == 0 ? NULL : FORM;
}

/* Returns 0 if the URL is neither HTTP nor HTTPS. */
static size_t scheme_len(const char *url)
{
	if (strncmp(url, "http://", 7) == 0)
		return 7;
	if (strncmp(url, "https://", 8) == 0)
		return 8;
	return 0;
}

const char *advertise_parse(struct advertise *ret, const char *text)
{
	size_t scheme = scheme_len(text);
	const char *host = text + scheme, *bracket = strchr(host, ']');
	size_t len = host[0] == '[' && bracket ? (size_t)(bracket + 1 - host) : strspn(host, NAME_CHARACTERS);
	struct in6_addr v6;

	if (strlen(text) > DTSS_MEMBER_URL_MAX)
		return "expected a URL of at most 255 bytes";
	if (strchr(text, '@'))
		return "the URL must not contain a user name or a password";
	snprintf(ret->host, sizeof ret->host, "%.*s", (int)len, host);
	if (!scheme || len == 0 || (host[0] == '[' && !parse_ipv6(ret->host, &v6)))
		return FORM;
	if (is_wildcard(ret->host))
		return "expected an address that clients can connect to";
	snprintf(ret->url, sizeof ret->url, "%.*s", (int)(scheme + strcspn(host, "/")), text);
	return check_rest(host + len);
}

int advertise_is_host(const char *text)
{
	struct advertise parsed;

	return !advertise_at_host(&parsed, "https://host:65535", text) && strcmp(parsed.host, text) == 0;
}

const char *advertise_at_host(struct advertise *ret, const char *listening, const char *host)
{
	const int scheme_len = (int)(strstr(listening, "//") + 2 - listening);
	char url[2 * DTSS_MEMBER_URL_MAX];

	snprintf(url, sizeof url, "%.*s%s%s", scheme_len, listening, host, strrchr(listening, ':'));
	return advertise_parse(ret, url);
}

int advertise_default(struct advertise *ret, const char *listening, struct problem *p)
{
	const char *port = strrchr(listening, ':'), *start = strstr(listening, "//") + 2;
	char host[DTSS_MEMBER_URL_MAX + 1] = "";

	snprintf(host, sizeof host, "%.*s", (int)(port - start), start);
	if (is_wildcard(host) && (gethostname(host, sizeof host - 1) != 0 || strncmp(host, "localhost", 9) == 0))
		host[0] = '\0';
	if (!advertise_at_host(ret, listening, host))
		return 0;
	return problem_set(p, DTSS_E_INVALID,
			   "cannot tell at which URL clients reach this scheduler; specify it with --advertise URL");
}
