/* SPDX-License-Identifier: MIT */
#include "dtss-agent/net/addresses.h"

#include <stdlib.h>
#include <string.h>
#include "common/address/url.h"
#include "dtss-agent/base/limits.h"

const char *addresses_check(const char *list)
{
	size_t count = 0;

	for (const char *at = list; at; at = url_next(at)) {
		struct url url;
		const int is_valid = url_parse(&url, at, url_len(at)) == 0;

		if (!is_valid && url_may_have_password(list))
			return URL_PASSWORD_REFUSAL;
		if (!is_valid)
			return "expected http://HOST:PORT, several such URLs separated by commas, or the path of a "
			       "store file such as ./jobs.db";
		if (++count > DTSS_MEMBERS_MAX)
			return "expected at most 32 URLs";
	}
	return NULL;
}

size_t addresses_count(const char *list)
{
	size_t count = 0;

	for (; list; list = url_next(list))
		count++;
	return count;
}

size_t addresses_tls_count(const char *list)
{
	size_t count = 0;

	for (; list; list = url_next(list))
		count += (size_t)url_is_tls(list);
	return count;
}

int addresses_within(const char *list, const char *all)
{
	for (; list; list = url_next(list))
		if (!url_is_listed(list, all))
			return 0;
	return 1;
}

int address_is(const struct address *a, const char *url)
{
	size_t len = url_len(url);

	return strncmp(a->url, url, len) == 0 && a->url[len] == '\0';
}

struct address *addresses_find(const struct addresses *set, const char *url)
{
	struct address *a = set->first;

	while (a && !address_is(a, url))
		a = a->next;
	return a;
}

struct address *addresses_add(struct addresses *set, const char *url)
{
	struct address **link = &set->first;
	size_t len = url_len(url);
	struct url parsed;

	while (*link && !address_is(*link, url))
		link = &(*link)->next;
	if (*link || url_parse(&parsed, url, len) != 0 || set->count >= (size_t)ADDRESSES_MAX)
		return *link;
	*link = calloc(1, sizeof **link + len + 1);
	if (!*link)
		return NULL;
	memcpy((*link)->url, url, len);
	(*link)->is_tls = parsed.is_tls;
	set->count++;
	return *link;
}

void addresses_add_all(struct addresses *set, const char *list)
{
	for (; list; list = url_next(list))
		(void)addresses_add(set, list);
}

int addresses_open(struct addresses *set, const char *list)
{
	for (; list; list = url_next(list)) {
		struct address *a = addresses_add(set, list);

		if (!a)
			return -1;
		a->given = 1;
		set->plain |= !a->is_tls;
	}
	return 0;
}

static void addresses_remove(struct addresses *set, struct post_client *client, struct address **link)
{
	struct address *a = *link;

	*link = a->next;
	set->count--;
	post_fini(client, &a->probe);
	free(a);
}

void addresses_prune(struct addresses *set, struct post_client *client, const struct address *keep)
{
	for (struct address **link = &set->first; *link;)
		if ((*link)->given || (*link)->listed || *link == keep)
			link = &(*link)->next;
		else
			addresses_remove(set, client, link);
}

void addresses_close(struct addresses *set, struct post_client *client)
{
	while (set->first)
		addresses_remove(set, client, &set->first);
}

int addresses_trust(const struct addresses *set, const struct address *a)
{
	return set->plain || a->is_tls;
}
