/* SPDX-License-Identifier: MIT */
#include "common/address/link_url.h"

#include <string.h>
#include "common/text.h"

static int link_url_starts(const char *text, const char *scheme)
{
	return strncmp(text, scheme, strlen(scheme)) == 0;
}

int link_url_is(const char *text)
{
	return link_url_starts(text, "dtss://") || link_url_starts(text, "dtsss://");
}

int link_url_lacks_scheme(const char *text)
{
	const char *colon = strrchr(text, ':');
	const size_t digits = colon ? strspn(colon + 1, "0123456789") : 0;

	if (digits == 0 || memchr(text, '/', (size_t)(colon - text)))
		return 0;
	return colon[1 + digits] == '\0' || strcmp(colon + 1 + digits, "/") == 0;
}

int link_url_is_mixed(const char *list)
{
	return strstr(list, "dtsss://") && (strstr(list, "dtss://") || strstr(list, "http://"));
}

/* dtssd has one port for links and for HTTP. An address without a scheme has that of the address before it. */
char *link_url_to_http(const char *list)
{
	const char *scheme = "http://";
	struct text urls = { 0 };

	for (;;) {
		size_t len;

		if (link_url_is(list)) {
			scheme = link_url_starts(list, "dtsss://") ? "https://" : "http://";
			list = strstr(list, "//") + 2;
		}
		len = strcspn(list, ",");
		if (!link_url_starts(list, "http://") && !link_url_starts(list, "https://"))
			text_add(&urls, scheme, strlen(scheme));
		text_add(&urls, list, len + 1);
		if (!list[len])
			break;
		list += len + 1;
	}
	if (urls.failed)
		text_fini(&urls);
	return urls.bytes;
}
