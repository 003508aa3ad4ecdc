/* SPDX-License-Identifier: MIT */
#ifndef DTSS_PRIVATE_JSON_TOKENIZER_H
#define DTSS_PRIVATE_JSON_TOKENIZER_H

#include <stddef.h>

/*
 * Splits JSON (RFC 8259) into tokens that point into the text, so numbers stay exact. It neither allocates nor recurses, takes
 * linear time, and is safe on any bytes. Only json_check_value() validates, and nothing here checks that the text is UTF-8.
 *
 * A token is one of the marks {}[],: or a string with its quotes, or a word. A word is a run of any other bytes up to the next
 * mark or white space, such as a number. A string without a closing quote extends to the end of the text.
 *
 * This header is for libdtss and its own programs. It is not installed, and the shared library exports none of its functions.
 */

/* A token, a value, or the unread rest of a text. The functions that take a pointer to the rest advance it. */
struct json_span {
	const char *at, *end;
};

#define JSON_END_OF_TEXT (-1)
#define JSON_CHARACTER_MAX 4 /* bytes */

enum json_check_flags {
	JSON_CHECK_ALLOW_NONFINITE = 1, /* NaN, Infinity and -Infinity are numbers, as in Python. */
	JSON_CHECK_SURROGATES = 2       /* Escaped surrogates must form pairs. */
};

/* text may be NULL if len is 0. */
static inline struct json_span json_span_of(const void *text, size_t len)
{
	const char *const at = len > 0 ? (const char *)text : "";
	const struct json_span span = { at, at + len };

	return span;
}

static inline size_t json_span_len(struct json_span span)
{
	return (size_t)(span.end - span.at);
}

static inline int json_byte_is_blank(char c)
{
	return c == ' ' || c == '\n' || c == '\t' || c == '\r';
}

static inline int json_byte_is_mark(char c)
{
	return c == ',' || c == ':' || c == '{' || c == '}' || c == '[' || c == ']';
}

/* Skips white space, and returns the first byte of the next token, or JSON_END_OF_TEXT. */
static inline int json_peek(struct json_span *rest)
{
	for (; rest->at < rest->end; rest->at++)
		if (!json_byte_is_blank(*rest->at))
			return (unsigned char)*rest->at;
	return JSON_END_OF_TEXT;
}

/* Skips white space. If the next token is this mark, consumes it and returns 1. */
static inline int json_take_mark(struct json_span *rest, char mark)
{
	const int is_found = json_peek(rest) == mark;

	rest->at += is_found;
	return is_found;
}

/* Consumes and returns the next token, which is empty only at the end of the text. */
static inline struct json_span json_next_token(struct json_span *rest)
{
	const int first = json_peek(rest);
	const char *at = rest->at, *const end = rest->end;
	struct json_span token;

	if (first == '"') {
		for (at++; at < end && *at != '"'; at++)
			if (*at == '\\' && at + 1 < end)
				at++;
		at += at < end;
	} else if (at < end && json_byte_is_mark(*at)) {
		at++;
	} else {
		while (at < end && !json_byte_is_mark(*at) && !json_byte_is_blank(*at))
			at++;
	}
	token.at = rest->at;
	token.end = rest->at = at;
	return token;
}

/* Returns a string without its quotes, or any other token as it is. Escapes stay. */
static inline struct json_span json_token_contents(struct json_span token)
{
	if (json_span_len(token) >= 2 && *token.at == '"') {
		token.at++;
		token.end--;
	}
	return token;
}

/* Returns 1 for an opening bracket, -1 for a closing one, and 0 for any other token. */
static inline int json_depth_change(struct json_span token)
{
	const int first = token.at < token.end ? (unsigned char)*token.at : 0;

	return (first == '[' || first == '{') - (first == ']' || first == '}');
}

/* Consumes and returns the next value, at any depth. It only counts brackets, so use it for text that is known to be valid. */
struct json_span json_next_value(struct json_span *rest);

/*
 * Consumes the next value. Returns 1 if it is valid and has at most depth_max levels of arrays and objects; otherwise 0, and the
 * rest starts anywhere. Numbers may have any size. stack is scratch space of depth_max bytes.
 */
int json_check_value(struct json_span *rest, unsigned flags, char *stack, size_t depth_max);

/*
 * Consumes one byte, escape or surrogate pair of a string's contents, which must not be empty. Stores its UTF-8, and returns the
 * length of that, which never exceeds the number of bytes consumed. An invalid escape is not decoded.
 */
size_t json_next_character(struct json_span *contents, char ret_bytes[JSON_CHARACTER_MAX]);

/* Returns 1 if the token is a word with this text, or a string that decodes to it. */
int json_token_equals(struct json_span token, const char *text, size_t len);

#endif
