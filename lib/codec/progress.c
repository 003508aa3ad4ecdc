/* SPDX-License-Identifier: MIT */
#include "codec/progress.h"
#include <string.h>
#include <dtss/error.h>

static int progress_in_range(uint64_t done, uint64_t total)
{
	return total <= DTSS_PROGRESS_MAX && done <= (total != 0 ? total : DTSS_PROGRESS_MAX);
}

int progress_import(struct progress *ret, const struct dtss_progress *from)
{
	const char *message = from->message != NULL ? from->message : "";

	if (!progress_in_range(from->done, from->total))
		return DTSS_E_INVALID;
	if (strlen(message) > DTSS_PROGRESS_MESSAGE_LEN_MAX)
		return DTSS_E_TOO_BIG;
	ret->awaits_storage = 0;
	ret->done = from->done;
	ret->total = from->total;
	memcpy(ret->message, message, strlen(message) + 1);
	return 0;
}

static size_t progress_put_number(char *text, uint64_t number)
{
	size_t len = 1, at;

	for (uint64_t rest = number; rest >= 10; rest /= 10)
		len++;
	for (at = len; at > 0; number /= 10)
		text[--at] = (char)('0' + number % 10);
	text[len] = ' ';
	return len + 1;
}

size_t progress_encode(const struct progress *p, char ret_text[PROGRESS_TEXT_MAX])
{
	const size_t message_len = strlen(p->message);
	size_t len = progress_put_number(ret_text, p->done);

	len += progress_put_number(ret_text + len, p->total);
	memcpy(ret_text + len, p->message, message_len);
	return len + message_len;
}

/* Reads a number and the space after it. Returns 0 if they are missing, 2 if the number has a leading zero, and otherwise 1. */
static int progress_get_number(const char *text, size_t len, size_t *at, uint64_t *ret)
{
	const size_t start = *at;

	for (*ret = 0; *at < len && text[*at] >= '0' && text[*at] <= '9' && *ret <= DTSS_PROGRESS_MAX; ++*at)
		*ret = *ret * 10 + (uint64_t)(text[*at] - '0');
	if (*at == start || *at == len || text[(*at)++] != ' ')
		return 0;
	return text[start] == '0' && *at > start + 2 ? 2 : 1;
}

int progress_decode(struct progress *ret, const char *text, size_t len)
{
	size_t at = 0;
	const int first = progress_get_number(text, len, &at, &ret->done);
	const int second = first ? progress_get_number(text, len, &at, &ret->total) : 0;

	ret->awaits_storage = first == 2 && second == 2;
	if (!second || !progress_in_range(ret->done, ret->total) || len - at > DTSS_PROGRESS_MESSAGE_LEN_MAX)
		return DTSS_E_INVALID;
	memcpy(ret->message, text + at, len - at);
	ret->message[len - at] = '\0';
	return strlen(ret->message) == len - at ? 0 : DTSS_E_INVALID;
}
