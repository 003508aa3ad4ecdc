/* SPDX-License-Identifier: MIT */
#include <dtss/private/json_tokenizer.h>
#include <string.h>
#include "base/utf8_mark.h"
#include "node/ops/flow/pending.h"

/*
 * Splits a result into items: the elements of a JSON array (RFC 8259), or else its lines.
 * A string is unquoted, and any other element keeps its text. No item is longer than its source, so the output always fits.
 */
#define ITEMS_DEPTH_MAX 64

struct items {
	struct json_span rest;
	char *out;  /* the next byte to write */
	char *item; /* where the current item starts */
	size_t count;
	uint8_t verdict;
	int has_null; /* 1: an item is an unquoted null. */
};

static void items_finish(struct items *p)
{
	const size_t len = (size_t)(p->out - p->item);

	if (++p->count > DTSS_ITEMS_MAX)
		p->verdict = VERDICT_TOO_MANY_ITEMS;
	else if (memchr(p->item, 0, len) != NULL)
		p->verdict = VERDICT_ITEM_HAS_NUL;
	else if (len > DTSS_ITEM_LEN_MAX)
		p->verdict = VERDICT_ITEMS_TOO_LONG;
	*p->out++ = 0;
	p->item = p->out;
}

static void items_copy(struct items *p, struct json_span text)
{
	const size_t len = json_span_len(text);

	p->has_null |= len == strlen("null") && memcmp(text.at, "null", len) == 0;
	memcpy(p->out, text.at, len);
	p->out += len;
}

static void items_unquote(struct items *p, struct json_span string)
{
	for (struct json_span contents = json_token_contents(string); contents.at < contents.end;)
		p->out += json_next_character(&contents, p->out);
}

/* Consumes the next value, and returns 1 if it is valid. */
static int items_value(struct json_span *rest, struct json_span *ret_value)
{
	char stack[ITEMS_DEPTH_MAX];
	int is_valid;

	(void)json_peek(rest);
	ret_value->at = rest->at;
	is_valid = json_check_value(rest, JSON_CHECK_SURROGATES, stack, sizeof stack);
	ret_value->end = rest->at;
	return is_valid;
}

/* Returns 1 if the array is valid. Its opening bracket has been read. */
static int items_array(struct items *p)
{
	struct json_span value;

	if (json_take_mark(&p->rest, ']'))
		return 1;
	do {
		if (!items_value(&p->rest, &value))
			return 0;
		if (*value.at == '"')
			items_unquote(p, value);
		else
			items_copy(p, value);
		items_finish(p);
	} while (json_take_mark(&p->rest, ','));
	return json_take_mark(&p->rest, ']');
}

/* Returns 1 if the text after an opening bracket was meant as the elements of an array. */
static int items_resembles_array(struct json_span rest)
{
	const int first = json_peek(&rest);
	struct json_span value;

	if (first == JSON_END_OF_TEXT || first == '"' || first == '\'' || first == '{' || first == '[')
		return 1;
	return items_value(&rest, &value) && json_take_mark(&rest, ',');
}

/* Returns 0 if the result is to be read as lines, such as "[draft] a.csv", or one JSON array on each line. */
static int items_json(struct items *p)
{
	struct json_span elements;

	if (!json_take_mark(&p->rest, '['))
		return 0;
	elements = p->rest;
	if (items_array(p)) {
		if (json_peek(&p->rest) == '[')
			return 0;
		if (json_peek(&p->rest) == JSON_END_OF_TEXT)
			return 1;
	}
	p->verdict = VERDICT_BAD_JSON;
	return items_resembles_array(elements);
}

/* Returns 1 for an object that spans lines. An object on one line is a record of JSON Lines. */
static int items_is_other_json(struct json_span rest)
{
	struct json_span value;

	return json_peek(&rest) == '{' && items_value(&rest, &value) &&
	       memchr(value.at, '\n', json_span_len(value)) != NULL;
}

static void items_lines(struct items *p)
{
	while (p->rest.at != p->rest.end) {
		const char *const newline = memchr(p->rest.at, '\n', json_span_len(p->rest));
		struct json_span line = { p->rest.at, newline != NULL ? newline : p->rest.end }, after_blanks = line;

		p->rest.at = line.end + (newline != NULL);
		if (json_peek(&after_blanks) == JSON_END_OF_TEXT)
			continue;
		line.end -= line.end[-1] == '\r';
		items_copy(p, line);
		items_finish(p);
	}
}

size_t items_parse(const uint8_t *result, size_t len, int options, uint8_t *out)
{
	char *const first = (char *)out + 1;
	struct items p = { json_span_of(result, len), first, first, 0, VERDICT_ITEMS, 0 }, json;

	p.rest.at += utf8_mark_len(p.rest.at, len);
	json = p;
	if (items_json(&json))
		p = json;
	else if (!(options & ITEMS_WERE_ACCEPTED) && items_is_other_json(p.rest))
		p.verdict = VERDICT_BAD_JSON;
	else
		items_lines(&p);
	if (p.verdict == VERDICT_ITEMS && (size_t)(p.out - first) - p.count > DTSS_ITEMS_BYTES_MAX)
		p.verdict = VERDICT_ITEMS_TOO_LONG;
	if (p.verdict == VERDICT_ITEMS && p.has_null && options & ITEMS_REJECT_NULL)
		p.verdict = VERDICT_NULL_ITEM;
	out[0] = p.verdict;
	return p.verdict == VERDICT_ITEMS ? (size_t)(p.out - first) + 1 : 1;
}
