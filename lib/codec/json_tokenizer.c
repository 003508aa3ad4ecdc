/* SPDX-License-Identifier: MIT */
#include <dtss/private/json_tokenizer.h>
#include <stdint.h>
#include <string.h>

struct json_span json_next_value(struct json_span *rest)
{
	struct json_span value;
	ptrdiff_t depth = 0;

	(void)json_peek(rest);
	value.at = rest->at;
	do
		depth += json_depth_change(json_next_token(rest));
	while (depth > 0 && rest->at < rest->end);
	value.end = rest->at;
	return value;
}

/* ---- parts of a token ---- */

/* Consumes the next byte and returns 1 if it is in the set. */
static int tokenizer_take_one(struct json_span *s, const char *set)
{
	if (s->at == s->end || *s->at == '\0' || strchr(set, *s->at) == NULL)
		return 0;
	s->at++;
	return 1;
}

static int tokenizer_take_digits(struct json_span *s)
{
	const char *const start = s->at;

	while (s->at < s->end && *s->at >= '0' && *s->at <= '9')
		s->at++;
	return s->at > start;
}

/* Consumes an escape of the form \uXXXX and returns its UTF-16 code unit. If there is none, consumes nothing and returns -1. */
static int32_t tokenizer_take_unit(struct json_span *s)
{
	struct json_span ahead = *s;
	int32_t unit = 0;

	if (!tokenizer_take_one(&ahead, "\\") || !tokenizer_take_one(&ahead, "u"))
		return -1;
	for (int i = 0; i < 4; i++) {
		if (!tokenizer_take_one(&ahead, "0123456789abcdefABCDEF"))
			return -1;
		unit = unit * 16 + (ahead.at[-1] & 15) + (ahead.at[-1] > '9' ? 9 : 0);
	}
	*s = ahead;
	return unit;
}

/* Consumes an escape or a surrogate pair, and returns its code point. If it is invalid, consumes nothing and returns -1. */
static int32_t tokenizer_take_escape(struct json_span *s)
{
	static const char letters[] = "\"\\/bfnrt", characters[] = "\"\\/\b\f\n\r\t";
	const char *const letter = json_span_len(*s) >= 2 ? memchr(letters, s->at[1], sizeof letters - 1) : NULL;
	struct json_span ahead;
	int32_t high, low;

	if (letter != NULL) {
		s->at += 2;
		return characters[letter - letters];
	}
	high = tokenizer_take_unit(s);
	if (high < 0xd800 || high >= 0xdc00)
		return high;
	ahead = *s;
	low = tokenizer_take_unit(&ahead);
	if (low < 0xdc00 || low >= 0xe000)
		return high;
	*s = ahead;
	return 0x10000 + ((high - 0xd800) << 10) + (low - 0xdc00);
}

/* ---- validation ---- */

static int tokenizer_is_string(struct json_span token, unsigned flags)
{
	if (!tokenizer_take_one(&token, "\""))
		return 0;
	while (token.at < token.end && *token.at != '"') {
		int32_t point;

		if ((unsigned char)*token.at < ' ')
			return 0;
		if (*token.at != '\\') {
			token.at++;
			continue;
		}
		point = tokenizer_take_escape(&token);
		if (point < 0 || ((flags & JSON_CHECK_SURROGATES) && point >= 0xd800 && point < 0xe000))
			return 0;
	}
	return token.at < token.end;
}

static int tokenizer_is_number(struct json_span token)
{
	(void)tokenizer_take_one(&token, "-");
	if (!tokenizer_take_one(&token, "0") && !tokenizer_take_digits(&token))
		return 0;
	if (tokenizer_take_one(&token, ".") && !tokenizer_take_digits(&token))
		return 0;
	if (tokenizer_take_one(&token, "eE")) {
		(void)tokenizer_take_one(&token, "+-");
		if (!tokenizer_take_digits(&token))
			return 0;
	}
	return token.at == token.end;
}

static int tokenizer_is_word(struct json_span token, const char *word)
{
	return json_span_len(token) == strlen(word) && memcmp(token.at, word, strlen(word)) == 0;
}

static int tokenizer_is_scalar(struct json_span token, unsigned flags)
{
	if (tokenizer_is_string(token, flags) || tokenizer_is_number(token))
		return 1;
	if (tokenizer_is_word(token, "true") || tokenizer_is_word(token, "false") || tokenizer_is_word(token, "null"))
		return 1;
	if (!(flags & JSON_CHECK_ALLOW_NONFINITE))
		return 0;
	return tokenizer_is_word(token, "NaN") || tokenizer_is_word(token, "Infinity") ||
	       tokenizer_is_word(token, "-Infinity");
}

/* Consumes an opening bracket and returns the closing one that matches it. Returns 0 if no array or object starts here. */
static char tokenizer_take_opening(struct json_span *rest)
{
	if (json_take_mark(rest, '['))
		return ']';
	return json_take_mark(rest, '{') ? '}' : '\0';
}

/* The stack has the closing bracket of each open array and object. */
int json_check_value(struct json_span *rest, unsigned flags, char *stack, size_t depth_max)
{
	size_t depth = 0;

	do {
		const int is_member = depth > 0 && stack[depth - 1] == '}';
		char closing;

		if (is_member && !(tokenizer_is_string(json_next_token(rest), flags) && json_take_mark(rest, ':')))
			return 0;
		closing = tokenizer_take_opening(rest);
		if (closing == '\0') {
			if (!tokenizer_is_scalar(json_next_token(rest), flags))
				return 0;
		} else if (depth == depth_max) {
			return 0;
		} else if (!json_take_mark(rest, closing)) {
			stack[depth++] = closing;
			continue;
		}
		while (depth > 0 && !json_take_mark(rest, ','))
			if (!json_take_mark(rest, stack[--depth]))
				return 0;
	} while (depth > 0);
	return 1;
}

/* ---- decoding ---- */

size_t json_next_character(struct json_span *contents, char ret_bytes[JSON_CHARACTER_MAX])
{
	static const unsigned char lead_bits[] = { 0, 0xc0, 0xe0, 0xf0 };
	int32_t point = *contents->at == '\\' ? tokenizer_take_escape(contents) : -1;
	int continuations;

	if (point < 0) {
		ret_bytes[0] = *contents->at++;
		return 1;
	}
	continuations = (point >= 0x80) + (point >= 0x800) + (point >= 0x10000);
	for (int i = continuations; i > 0; i--, point >>= 6)
		ret_bytes[i] = (char)(0x80 | (point & 0x3f));
	ret_bytes[0] = (char)(lead_bits[continuations] | point);
	return (size_t)continuations + 1;
}

int json_token_equals(struct json_span token, const char *text, size_t len)
{
	struct json_span contents = json_token_contents(token);
	const int is_string = contents.at != token.at;

	if (!is_string)
		return json_span_len(token) == len && memcmp(token.at, text, len) == 0;
	while (contents.at < contents.end) {
		char bytes[JSON_CHARACTER_MAX];
		const size_t count = json_next_character(&contents, bytes);

		if (count > len || memcmp(bytes, text, count) != 0)
			return 0;
		text += count;
		len -= count;
	}
	return len == 0;
}
