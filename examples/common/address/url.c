/* SPDX-License-Identifier: MIT */
#include "common/address/url.h"

#include <curl/curl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* A part that the URL lacks is written as "". Returns 0 if the part does not fit, or if there is no memory. */
static int url_copy_part(CURLU *parsed, CURLUPart which, char *ret_part, size_t cap)
{
	char *part = NULL;
	const CURLUcode rc = curl_url_get(parsed, which, &part, 0);
	const int fits = (size_t)snprintf(ret_part, cap, "%s", part ? part : "") < cap;

	curl_free(part);
	return fits && rc != CURLUE_OUT_OF_MEMORY;
}

/* libcurl also accepts HTTP://HOST and http:/HOST, but libdtss does not, and tasks inherit the agent's URL. */
static int url_has_scheme(const char *text, const char *scheme)
{
	return strncmp(text, scheme, strlen(scheme)) == 0;
}

int url_parse(struct url *ret, const char *text, size_t len)
{
	char *copy = strndup(text, len), no_password[1];
	CURLU *parsed = curl_url();
	int is_valid;

	ret->is_tls = copy && url_has_scheme(copy, "https://");
	is_valid = copy && parsed && (ret->is_tls || url_has_scheme(copy, "http://")) &&
		   curl_url_set(parsed, CURLUPART_URL, copy, CURLU_PATH_AS_IS) == CURLUE_OK;
	is_valid = is_valid && url_copy_part(parsed, CURLUPART_PASSWORD, no_password, sizeof no_password) &&
		   url_copy_part(parsed, CURLUPART_HOST, ret->host, sizeof ret->host) &&
		   url_copy_part(parsed, CURLUPART_PORT, ret->port, sizeof ret->port) &&
		   url_copy_part(parsed, CURLUPART_PATH, ret->path, sizeof ret->path);
	curl_url_cleanup(parsed);
	free(copy);
	return is_valid ? 0 : -1;
}

int url_is_tls(const char *list)
{
	struct url url;

	return url_parse(&url, list, url_len(list)) == 0 && url.is_tls;
}

size_t url_len(const char *list)
{
	size_t len = strcspn(list, ",");

	while (len > 0 && list[len - 1] == '/')
		len--;
	return len;
}

const char *url_next(const char *list)
{
	const char *comma = strchr(list, ',');

	return comma ? comma + 1 : NULL;
}

int url_is_listed(const char *urls, const char *list)
{
	const size_t len = url_len(urls);

	while (list && (url_len(list) != len || strncmp(list, urls, len) != 0))
		list = url_next(list);
	return list != NULL;
}

/* libcurl cannot tell, because a password with a slash or a comma is often the reason why it refused the text. */
int url_may_have_password(const char *text)
{
	const char *colon = strchr(text, ':');

	if (colon && strncmp(colon, "://", strlen("://")) == 0)
		colon = strchr(colon + 1, ':');
	return colon && strchr(colon, '@');
}

const char *url_for_message(const char *text)
{
	return url_may_have_password(text) ? "(a URL with a password)" : text;
}
