/* SPDX-License-Identifier: MIT */
/* Keeps a dependency's result from changing the structure of a JSON payload. dtss.hpp has the same rules. */
#include "dtssd/api/splice.h"

#include <stdio.h>
#include <string.h>

#define BLANKS " \t\r\n"
#define DIGITS "0123456789"

struct scanner {
	const char *at, *end;
};

/* Each take function consumes what it names, and returns 0 if the text continues with something else. */
static int take_one(struct scanner *s, const char *set)
{
	if (s->at == s->end || *s->at == '\0' || !strchr(set, *s->at))
		return 0;
	s->at++;
	return 1;
}

static int take_many(struct scanner *s, const char *set)
{
	const char *start = s->at;

	while (take_one(s, set))
		continue;
	return s->at > start;
}

static int take_token(struct scanner *s, const char *token)
{
	const size_t len = strlen(token);

	(void)take_many(s, BLANKS);
	if ((size_t)(s->end - s->at) < len || memcmp(s->at, token, len) != 0)
		return 0;
	s->at += len;
	return 1;
}

static int take_escape(struct scanner *s)
{
	int digits = 0;

	if (!take_one(s, "u"))
		return take_one(s, "\"\\/bfnrt");
	while (digits < 4 && take_one(s, DIGITS "abcdefABCDEF"))
		digits++;
	return digits == 4;
}

/* The opening quote has been consumed. */
static int take_string(struct scanner *s)
{
	while (s->at < s->end && *s->at != '"') {
		const unsigned char c = (unsigned char)*s->at++;

		if (c < ' ' || (c == '\\' && !take_escape(s)))
			return 0;
	}
	return take_one(s, "\"");
}

static int take_scalar(struct scanner *s)
{
	if (take_token(s, "\""))
		return take_string(s);
	if (take_token(s, "true") || take_token(s, "false") || take_token(s, "null"))
		return 1;
	(void)take_one(s, "-");
	if ((!take_one(s, "0") && !take_many(s, DIGITS)) || (take_one(s, ".") && !take_many(s, DIGITS)))
		return 0;
	if (!take_one(s, "eE"))
		return 1;
	(void)take_one(s, "+-");
	return take_many(s, DIGITS);
}

/* Returns the matching closing bracket, or NULL if no array or object starts here. */
static const char *take_opening_bracket(struct scanner *s)
{
	if (take_token(s, "["))
		return "]";
	if (take_token(s, "{"))
		return "}";
	return NULL;
}

/* The stack has the closing bracket of each open array and object. */
static int take_value(struct scanner *s, struct text *stack)
{
	while (!stack->failed) {
		const int is_member = stack->len > 0 && stack->bytes[stack->len - 1] == '}';
		const char *closer;

		if (is_member && !(take_token(s, "\"") && take_string(s) && take_token(s, ":")))
			return 0;
		closer = take_opening_bracket(s);
		if (closer && !take_token(s, closer)) {
			text_add(stack, closer, 1);
			continue;
		}
		if (!closer && !take_scalar(s))
			return 0;
		while (stack->len > 0 && take_token(s, stack->bytes[stack->len - 1] == '}' ? "}" : "]"))
			stack->len--;
		if (stack->len == 0 || !take_token(s, ","))
			return stack->len == 0;
	}
	return 0;
}

int splice_is_json(const char *bytes, size_t len)
{
	struct scanner s = { bytes, bytes + len };
	struct text stack = { 0 };
	const int has_value = take_value(&s, &stack), failed = stack.failed;

	text_fini(&stack);
	(void)take_many(&s, BLANKS);
	return failed ? -1 : has_value && s.at == s.end;
}

void splice_value(struct text *payload, const char *result, size_t len)
{
	const int is_json = splice_is_json(result, len);

	if (is_json < 0) {
		text_fail(payload);
		return;
	}
	if (is_json) {
		text_add(payload, result, len);
		return;
	}
	text_add(payload, "\"", 1);
	for (const char *c = result; c < result + len; c++) {
		char escape[sizeof "\\u0000"];

		if ((unsigned char)*c < ' ' || *c == '"' || *c == '\\')
			text_add(payload, escape,
				 (size_t)snprintf(escape, sizeof escape, "\\u%04x", (unsigned char)*c));
		else
			text_add(payload, c, 1);
	}
	text_add(payload, "\"", 1);
}
