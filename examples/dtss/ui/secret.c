/* SPDX-License-Identifier: MIT */
#include "dtss/ui/secret.h"

#include <stdio.h>
#include <string.h>
#include "common/text.h"
#include "common/token_secret.h"

#define CLOSE_HEADER "Connection: close\r\n"

_Static_assert(sizeof CLOSE_HEADER <= SECRET_PATH_CAP, "the header must fit into the room that the path leaves");

int secret_create(struct secret *s)
{
	uint8_t bytes[SECRET_BYTES];

	if (token_secret_random(bytes, sizeof bytes) != 0)
		return -1;
	s->path[0] = '/';
	text_hex(s->path + 1, bytes, sizeof bytes);
	return 0;
}

/* The time that this takes does not depend on where the first difference is. */
static int is_under(const char *target, const char *line_end, const char *path)
{
	const size_t len = SECRET_PATH_CAP - 1;
	unsigned differ = 0;

	if ((size_t)(line_end - target) <= len)
		return 0;
	for (size_t i = 0; i < len; i++)
		differ |= (unsigned char)target[i] ^ (unsigned char)path[i];
	return differ == 0 && target[len] == '/';
}

/* Only a connection's first request is rewritten, so the header prevents a second one. Returns the new length. */
static size_t rewrite(char *request, size_t len, char *target, const char *headers)
{
	const char *rest = target + SECRET_PATH_CAP - 1;
	const size_t rest_len = (size_t)(headers - rest), headers_len = (size_t)(request + len - headers);
	char *at = target;

	memmove(at, rest, rest_len);
	at += rest_len;
	memcpy(at, CLOSE_HEADER, sizeof CLOSE_HEADER - 1);
	at += sizeof CLOSE_HEADER - 1;
	memmove(at, headers, headers_len);
	return (size_t)(at - request) + headers_len;
}

enum secret_verdict secret_check(const struct secret *s, char *request, size_t *len,
				 char ret_response[SECRET_RESPONSE_CAP])
{
	const char *line_end = memchr(request, '\n', *len);
	char *space = line_end ? memchr(request, ' ', (size_t)(line_end - request)) : NULL;

	if (!line_end)
		return SECRET_INCOMPLETE;
	if (space && is_under(space + 1, line_end, s->path)) {
		*len = rewrite(request, *len, space + 1, line_end + 1);
		return SECRET_ADMITTED;
	}
	snprintf(ret_response, SECRET_RESPONSE_CAP,
		 "HTTP/1.1 403 Forbidden\r\nContent-Type: text/plain\r\n" CLOSE_HEADER
		 "\r\nOpen the whole address that dtss ui has printed.\n");
	return SECRET_ANSWERED;
}
