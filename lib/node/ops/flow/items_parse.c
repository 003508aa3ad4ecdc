/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "base/utf8_mark.h"
#include "node/ops/flow/pending.h"

/*
 * Splits a result into items: the elements of a JSON array (RFC 8259), or else its lines. The library has no JSON package.
 * A string is unquoted, and any other element keeps its text. No item is longer than its source, so the output always fits.
 */
#define ITEMS_DEPTH_MAX 64

struct items {
	const uint8_t *at, *end;
	uint8_t *out;  /* the next byte to write */
	uint8_t *item; /* where the current item starts */
	size_t count;
	uint8_t verdict;
	int has_null; /* 1: an item is an unquoted null. */
};

/* Skips the next byte and returns 1 if it is one of these. */
static int items_take(struct items *p, const char *bytes)
{
	if (p->at == p->end || *p->at == 0 || strchr(bytes, *p->at) == NULL)
		return 0;
	p->at++;
	return 1;
}

static int items_take_all(struct items *p, const char *bytes)
{
	const uint8_t *start = p->at;

	while (items_take(p, bytes))
		continue;
	return p->at != start;
}

static int items_take_word(struct items *p, const char *word)
{
	if ((size_t)(p->end - p->at) < strlen(word) || memcmp(p->at, word, strlen(word)) != 0)
		return 0;
	p->at += strlen(word);
	return 1;
}

static int items_take_token(struct items *p, const char *bytes)
{
	(void)items_take_all(p, " \t\r\n");
	return items_take(p, bytes);
}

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

static void items_copy(struct items *p, const uint8_t *start, const uint8_t *end)
{
	p->has_null |= end - start == 4 && memcmp(start, "null", 4) == 0;
	memcpy(p->item, start, (size_t)(end - start));
	p->out = p->item + (end - start);
}

/* ---- JSON: each function returns 1 if it has read a valid part ---- */

static int items_hex(struct items *p, uint32_t *ret_code)
{
	*ret_code = 0;
	for (int i = 0; i < 4; i++) {
		if (!items_take(p, "0123456789abcdefABCDEF"))
			return 0;
		*ret_code = *ret_code * 16 + (p->at[-1] & 15U) + (p->at[-1] > '9' ? 9 : 0);
	}
	return 1;
}

static int items_unicode(struct items *p)
{
	uint32_t code, low;
	int more;

	if (!items_hex(p, &code))
		return 0;
	if (code >= 0xd800 && code < 0xe000) {
		if (code >= 0xdc00 || !items_take_word(p, "\\u") || !items_hex(p, &low) || low < 0xdc00 ||
		    low >= 0xe000)
			return 0;
		code = 0x10000 + ((code - 0xd800) << 10) + (low - 0xdc00);
	}
	more = (code >= 0x80) + (code >= 0x800) + (code >= 0x10000);
	*p->out++ = (uint8_t)((more > 0 ? 0xff80U >> more : 0) | code >> 6 * more);
	while (more-- > 0)
		*p->out++ = (uint8_t)(0x80 | (code >> 6 * more & 0x3f));
	return 1;
}

/* The opening quote has been read. */
static int items_string(struct items *p)
{
	static const char escapes[] = "\"\\/bfnrt", bytes[] = "\"\\/\b\f\n\r\t";

	while (!items_take(p, "\"")) {
		if (p->at == p->end || *p->at < ' ')
			return 0;
		if (!items_take(p, "\\"))
			*p->out++ = *p->at++;
		else if (items_take(p, escapes))
			*p->out++ = (uint8_t)bytes[strchr(escapes, p->at[-1]) - escapes];
		else if (!items_take(p, "u") || !items_unicode(p))
			return 0;
	}
	return 1;
}

static int items_scalar(struct items *p)
{
	static const char digits[] = "0123456789";

	if (items_take_token(p, "\""))
		return items_string(p);
	if (items_take_word(p, "true") || items_take_word(p, "false") || items_take_word(p, "null"))
		return 1;
	(void)items_take(p, "-");
	if (!(items_take(p, "0") || items_take_all(p, digits)) || (items_take(p, ".") && !items_take_all(p, digits)))
		return 0;
	if (!items_take(p, "eE"))
		return 1;
	(void)items_take(p, "+-");
	return items_take_all(p, digits);
}

static int items_value(struct items *p)
{
	const char *closers[ITEMS_DEPTH_MAX];
	size_t depth = 0;

	do {
		if (depth > 0 && closers[depth - 1][0] == '}' &&
		    !(items_take_token(p, "\"") && items_string(p) && items_take_token(p, ":")))
			return 0;
		if (depth < ITEMS_DEPTH_MAX && items_take_token(p, "[{")) {
			closers[depth] = p->at[-1] == '[' ? "]" : "}";
			if (!items_take_token(p, closers[depth])) {
				depth++;
				continue;
			}
		} else if (!items_scalar(p)) {
			return 0;
		}
		while (depth > 0 && !items_take_token(p, ","))
			if (!items_take(p, closers[--depth]))
				return 0;
	} while (depth > 0);
	return 1;
}

/* The opening bracket has been read. */
static int items_array(struct items *p)
{
	if (items_take_token(p, "]"))
		return 1;
	do {
		const uint8_t *start;

		(void)items_take_token(p, "");
		start = p->at;
		if (!items_value(p))
			return 0;
		if (*start != '"')
			items_copy(p, start, p->at);
		items_finish(p);
	} while (items_take_token(p, ","));
	return items_take(p, "]");
}

/* Returns 0 if the result is to be read as lines, such as "[draft] a.csv", or one JSON array on each line. */
static int items_json(struct items *p)
{
	struct items first;

	if (!items_take_token(p, "["))
		return 0;
	first = *p;
	if (items_array(p)) {
		if (items_take_token(p, "["))
			return 0;
		if (p->at == p->end)
			return 1;
	}
	p->verdict = VERDICT_BAD_JSON;
	return items_take_token(&first, "\"'{[") || first.at == first.end ||
	       (items_scalar(&first) && items_take_token(&first, ","));
}

/* Returns 1 for an object that spans lines. An object on one line is a record of JSON Lines. */
static int items_is_other_json(struct items p)
{
	const uint8_t *start;

	(void)items_take_token(&p, "");
	start = p.at;
	return start != p.end && *start == '{' && items_value(&p) &&
	       memchr(start, '\n', (size_t)(p.at - start)) != NULL;
}

static void items_lines(struct items *p)
{
	while (p->at != p->end) {
		const uint8_t *start = p->at, *end = memchr(start, '\n', (size_t)(p->end - start));

		end = end != NULL ? end : p->end;
		(void)items_take_all(p, " \t\r");
		if (p->at != end) {
			items_copy(p, start, end - (end[-1] == '\r'));
			items_finish(p);
		}
		p->at = end + (end != p->end);
	}
}

size_t items_parse(const uint8_t *result, size_t len, int options, uint8_t *out)
{
	struct items p = { result, len > 0 ? result + len : result, out + 1, out + 1, 0, VERDICT_ITEMS, 0 }, json;

	if (len > 0)
		p.at += utf8_mark_len(result, len);
	json = p;
	if (items_json(&json))
		p = json;
	else if (!(options & ITEMS_WERE_ACCEPTED) && items_is_other_json(p))
		p.verdict = VERDICT_BAD_JSON;
	else
		items_lines(&p);
	if (p.verdict == VERDICT_ITEMS && (size_t)(p.out - out - 1) - p.count > DTSS_ITEMS_BYTES_MAX)
		p.verdict = VERDICT_ITEMS_TOO_LONG;
	if (p.verdict == VERDICT_ITEMS && p.has_null && options & ITEMS_REJECT_NULL)
		p.verdict = VERDICT_NULL_ITEM;
	out[0] = p.verdict;
	return p.verdict == VERDICT_ITEMS ? (size_t)(p.out - out) : 1;
}
