/* SPDX-License-Identifier: MIT */
#include "common/text.h"

#include <stdlib.h>
#include <string.h>
#include "common/utf8.h"

#define TEXT_CAP_MIN 512 /* most answers */

void text_fini(struct text *text)
{
	free(text->bytes);
	*text = (struct text){ 0 };
}

void text_fail(struct text *text)
{
	text_fini(text);
	text->failed = 1;
}

static char *text_grow(struct text *text, size_t len)
{
	size_t cap = text->cap ? text->cap : TEXT_CAP_MIN;
	char *grown;

	if (text->failed)
		return NULL;
	while (cap - text->len < len)
		cap *= 2;
	grown = realloc(text->bytes, cap);
	if (!grown) {
		text_fail(text);
		return NULL;
	}
	text->bytes = grown;
	text->cap = cap;
	return grown + text->len;
}

/* Room for so many more bytes; NULL: there is none. An answer is a hundred small pieces: so it is no call. */
static inline char *text_room(struct text *text, size_t len)
{
	return text->cap - text->len >= len && text->cap > 0 ? text->bytes + text->len : text_grow(text, len);
}

size_t text_begin(struct text *text)
{
	text->begin = text->len;
	return text->begin;
}

void text_add(struct text *text, const char *bytes, size_t len)
{
	char *to = text_room(text, len);

	if (!to)
		return;
	memcpy(to, bytes, len);
	text->len += len;
}

/* A bracket or a colon at the end is never of a string: that ends with its quote. */
static inline int text_wants_comma(const struct text *text)
{
	char last = text->len > text->begin ? text->bytes[text->len - 1] : '[';

	return last != '{' && last != '[' && last != ':';
}

/* Room for a value of so many bytes, behind its comma; NULL: there is none. Ends with text_end(). */
static inline char *text_value(struct text *text, size_t len)
{
	char *to = text_room(text, len + 1);

	if (to && text_wants_comma(text))
		*to++ = ',';
	return to;
}

static void text_end(struct text *text, const char *end)
{
	text->len = (size_t)(end - text->bytes);
}

void text_json(struct text *text, const char *json, size_t len)
{
	char *to = text_value(text, len);

	if (!to)
		return;
	memcpy(to, json, len);
	text_end(text, to + len);
}

void text_open(struct text *text, char bracket)
{
	char *to = text_value(text, 1);

	if (!to)
		return;
	*to = bracket;
	text_end(text, to + 1);
}

void text_close(struct text *text, char bracket)
{
	text_add(text, &bracket, 1);
}

void text_key(struct text *text, const char *name)
{
	size_t len = strlen(name);
	char *to = text_value(text, len + 3);

	if (!to)
		return;
	*to++ = '"';
	memcpy(to, name, len);
	memcpy(to + len, "\":", 2);
	text_end(text, to + len + 2);
}

/* What stands in a string as it is. */
static const uint8_t text_plain[256] = {
	[0x20 ... '"' - 1] = 1,
	['"' + 1 ... '\\' - 1] = 1,
	['\\' + 1 ... 0x7F] = 1,
};

/* What cannot stand in a string as it is. Gives how many bytes it was. */
static size_t text_special(struct text *text, const char *at)
{
	static const char escapes[] = "\"\\\b\f\n\r\t", letters[] = "\"\\bfnrt", digits[] = "0123456789ABCDEF";
	unsigned char c = (unsigned char)*at;
	const char *escape = c < 0x80 ? strchr(escapes, c) : NULL;
	uint32_t point;
	size_t len = 1;

	if (escape) {
		text_add(text, (const char[]){ '\\', letters[escape - escapes] }, 2);
	} else if (c < 0x20) {
		text_add(text, (const char[]){ '\\', 'u', '0', '0', digits[c >> 4], digits[c & 15] }, 6);
	} else if ((len = utf8_decode(at, &point)) > 0) {
		text_add(text, at, len);
	} else {
		text_add(text, "\xEF\xBF\xBD", 3);
		text->repaired = 1;
		len = 1;
	}
	return len;
}

/* From a character that cannot stand there as it is to the end of the string. */
static void text_rest(struct text *text, const char *string)
{
	while (*string) {
		size_t len = 0;

		string += text_special(text, string);
		while (text_plain[(unsigned char)string[len]])
			len++;
		text_add(text, string, len);
		string += len;
	}
	text_add(text, "\"", 1);
}

void text_string(struct text *text, const char *string)
{
	size_t len = 0;
	char *to;

	if (!string) {
		text_fail(text);
		return;
	}
	while (text_plain[(unsigned char)string[len]])
		len++;
	to = text_value(text, len + 2);
	if (!to)
		return;
	*to++ = '"';
	memcpy(to, string, len);
	to[len] = '"';
	text_end(text, to + len + (string[len] == '\0')); /* most are over, and so is this one */
	if (string[len])
		text_rest(text, string + len);
}

static void text_digits(struct text *text, int negative, uint64_t number)
{
	char digits[20], *end = digits + sizeof digits, *at = end, *to = text_value(text, 1 + sizeof digits);

	if (!to)
		return;
	do
		*--at = (char)('0' + number % 10);
	while ((number /= 10) > 0);
	if (negative)
		*to++ = '-';
	while (at < end)
		*to++ = *at++;
	text_end(text, to);
}

void text_number(struct text *text, uint64_t number)
{
	text_digits(text, 0, number);
}

void text_integer(struct text *text, int64_t number)
{
	text_digits(text, number < 0, number < 0 ? -(uint64_t)number : (uint64_t)number);
}

void text_truth(struct text *text, int truth)
{
	if (truth)
		text_json(text, "true", 4);
	else
		text_json(text, "false", 5);
}

void text_put_open(struct text *text, const char *name, char bracket)
{
	text_key(text, name);
	text_open(text, bracket);
}

void text_put_string(struct text *text, const char *name, const char *string)
{
	text_key(text, name);
	text_string(text, string);
}

void text_put_number(struct text *text, const char *name, uint64_t number)
{
	text_key(text, name);
	text_number(text, number);
}

void text_put_integer(struct text *text, const char *name, int64_t number)
{
	text_key(text, name);
	text_integer(text, number);
}

uint64_t text_hash(uint64_t hash, const void *bytes, size_t len)
{
	for (size_t i = 0; i < len; i++)
		hash = (hash ^ ((const unsigned char *)bytes)[i]) * UINT64_C(1099511628211);
	return hash;
}

char *text_hex(char *text, const void *bytes, size_t len)
{
	static const char digits[] = "0123456789abcdef";
	const uint8_t *byte = bytes;

	for (size_t i = 0; i < len; i++) {
		text[2 * i] = digits[byte[i] >> 4];
		text[2 * i + 1] = digits[byte[i] & 15];
	}
	text[2 * len] = '\0';
	return text;
}
