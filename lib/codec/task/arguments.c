/* SPDX-License-Identifier: MIT */
#include "codec/task/arguments.h"
#include <string.h>

/* Finds a value in a payload. The scan needs no memory, and does not validate the JSON. */

struct arguments_text {
	const char *at, *end;
};

static int arguments_is_blank(char c)
{
	return c == ' ' || c == '\t' || c == '\r' || c == '\n';
}

static int arguments_is_mark(char c)
{
	return c == '{' || c == '}' || c == '[' || c == ']' || c == ',' || c == ':';
}

/* Takes a string with its quotes, a punctuation mark or a bare word, and the white space after it. */
static struct arguments_text arguments_next(struct arguments_text *rest)
{
	struct arguments_text token = { rest->at, rest->at + 1 };

	if (*token.at == '"') {
		while (token.end < rest->end && *token.end != '"')
			token.end += *token.end == '\\' && rest->end - token.end > 1 ? 2 : 1;
		token.end += token.end < rest->end;
	} else if (!arguments_is_mark(*token.at) && !arguments_is_blank(*token.at)) {
		while (token.end < rest->end && !arguments_is_mark(*token.end) && !arguments_is_blank(*token.end))
			token.end++;
	}
	for (rest->at = token.end; rest->at < rest->end && arguments_is_blank(*rest->at);)
		rest->at++;
	return token;
}

/* Takes the four digits of a \u escape. */
static uint32_t arguments_hex(struct arguments_text *s)
{
	uint32_t unit = 0;

	for (int i = 0; i < 4 && s->at < s->end; i++, s->at++)
		unit = unit << 4 | (uint32_t)((*s->at > '9' ? *s->at + 9 : *s->at) & 15);
	return unit;
}

/* Takes the escape after a backslash, and returns its code point. */
static uint32_t arguments_escape(struct arguments_text *s)
{
	static const char letters[] = "bfnrt", controls[] = "\b\f\n\r\t";
	const char c = *s->at++, *letter = memchr(letters, c, sizeof letters - 1);
	uint32_t point;

	if (c != 'u')
		return (unsigned char)(letter != NULL ? controls[letter - letters] : c);
	point = arguments_hex(s);
	if ((point & 0xfc00) != 0xd800 || s->end - s->at < 2 || s->at[0] != '\\' || s->at[1] != 'u')
		return point;
	s->at += 2; /* a surrogate pair */
	return 0x10000 + ((point & 0x3ff) << 10 | (arguments_hex(s) & 0x3ff));
}

static size_t arguments_utf8_len(uint32_t point)
{
	if (point < 0x80)
		return 1;
	if (point < 0x800)
		return 2;
	if (point < 0x10000)
		return 3;
	return 4;
}

/* Takes one byte or escape of a string, and returns the length of its UTF-8. */
static size_t arguments_character(struct arguments_text *s, unsigned char ret_bytes[4])
{
	uint32_t point;
	size_t len;

	ret_bytes[0] = (unsigned char)*s->at++;
	if (ret_bytes[0] != '\\' || s->at == s->end)
		return 1;
	point = arguments_escape(s);
	len = arguments_utf8_len(point);
	for (size_t i = len - 1; i > 0; i--, point >>= 6)
		ret_bytes[i] = (unsigned char)(0x80 | (point & 0x3f));
	ret_bytes[0] = (unsigned char)(len > 1 ? 0xff00 >> len | point : point);
	return len;
}

/* Returns 1 if the token is a bare word or a string with this text. */
static int arguments_spell(struct arguments_text token, const char *text, size_t len)
{
	unsigned char bytes[4];

	if (*token.at != '"' || token.end - token.at < 2)
		return (size_t)(token.end - token.at) == len && memcmp(token.at, text, len) == 0;
	for (token.at++, token.end--; token.at < token.end;) {
		const size_t count = arguments_character(&token, bytes);

		if (count > len || memcmp(bytes, text, count) != 0)
			return 0;
		text += count;
		len -= count;
	}
	return len == 0;
}

/* A text with "=" is tried as a whole too, because a value such as a URL may contain one. */
static int arguments_in_payload(struct arguments_text rest, const char *wanted)
{
	const char *equals = strchr(wanted, '=');
	const size_t len = strlen(wanted), name_len = equals != NULL ? (size_t)(equals - wanted) : 0;
	int in_member = 0;
	ptrdiff_t depth = 0;

	while (rest.at < rest.end) {
		const struct arguments_text token = arguments_next(&rest);
		const int is_name = *token.at == '"' && rest.at < rest.end && *rest.at == ':';

		if (arguments_is_mark(*token.at))
			depth += (*token.at == '{' || *token.at == '[') - (*token.at == '}' || *token.at == ']');
		else if (is_name && depth == 1)
			in_member = equals != NULL && arguments_spell(token, wanted, name_len);
		else if (!is_name && (arguments_spell(token, wanted, len) ||
				      (in_member && arguments_spell(token, equals + 1, len - name_len - 1))))
			return 1;
	}
	return 0;
}

int arguments_include(const struct dtss_task_spec *spec, const char *wanted)
{
	const char *payload = spec->payload;

	for (size_t i = 1; i < spec->argc; i++)
		if (strcmp(spec->argv[i], wanted) == 0)
			return 1;
	return spec->payload_len > 0 &&
	       arguments_in_payload((struct arguments_text){ payload, payload + spec->payload_len }, wanted);
}
