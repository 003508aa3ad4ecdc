/* SPDX-License-Identifier: MIT */
#ifndef COMMON_URL_H
#define COMMON_URL_H

#include <stddef.h>
#include "common/limits.h"

/*
 * The URLs of schedulers, as libcurl parses them when it connects. The parts are normalized, so use them for decisions only.
 * Saved credentials and caches are keyed by the text that the user gave.
 */

#define URL_HOST_LEN_MAX 255
#define URL_PASSWORD_REFUSAL "a URL must not contain a password; use a token instead"

struct url {
	int is_tls;
	char host[URL_HOST_LEN_MAX + 1]; /* An IPv6 address has its brackets, but not its zone. */
	char port[sizeof "65535"];       /* "" if the URL has none */
	char path[PATH_LEN_MAX];         /* at least "/" */
};

/*
 * Parses the first len bytes of the text. Returns 0, or -1 if they are not an http:// or https:// URL, if a part is too long, or
 * if there is no memory. A URL with a password is refused too, because messages and the environment of tasks would show it.
 */
int url_parse(struct url *ret, const char *text, size_t len);
/* Returns 1 if the text, or the first item of a comma-separated list, is a valid https:// URL. */
int url_is_tls(const char *list);
/* Returns the length of the first URL of a comma-separated list, without trailing slashes. */
size_t url_len(const char *list);
/* Returns the list after its first URL, or NULL at its end. */
const char *url_next(const char *list);
/* Returns 1 if the first URL of urls is in the list. Only trailing slashes may differ. */
int url_is_listed(const char *urls, const char *list);
/* Returns 1 if a text that url_parse() has not accepted may contain a password. */
int url_may_have_password(const char *text);
/* Returns such a text for a message, or a placeholder if it may contain a password. */
const char *url_for_message(const char *text);

#endif
