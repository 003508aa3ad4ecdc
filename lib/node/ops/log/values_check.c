/* SPDX-License-Identifier: MIT */
#include <string.h>
#include <dtss/private/json_tokenizer.h>
#include "node/ops/ops.h"

/* Readers decode each line of values, or embed it in an event stream, so one bad line would stop all of them. */

/* Returns the length of the UTF-8 character at the start of the text, or 0 if there is none. */
static size_t values_character_len(const uint8_t *text, size_t len)
{
	static const uint32_t least[] = { 0, 0, 0x80, 0x800, 0x10000 };
	const size_t count = (size_t)2 + (text[0] >= 0xe0) + (text[0] >= 0xf0);
	uint32_t point = text[0] & (0x7fu >> count);

	if (text[0] < 0x80)
		return 1;
	if (text[0] < 0xc0 || text[0] >= 0xf8 || count > len)
		return 0;
	for (size_t i = 1; i < count; i++) {
		if ((text[i] & 0xc0) != 0x80)
			return 0;
		point = point << 6 | (text[i] & 0x3fu);
	}
	if (point < least[count] || point > 0x10ffff || (point >= 0xd800 && point < 0xe000))
		return 0;
	return count;
}

static int values_are_utf8(const uint8_t *text, size_t len)
{
	size_t used = 1;

	for (size_t at = 0; at < len && used > 0; at += used)
		used = values_character_len(text + at, len - at);
	return used > 0;
}

/* A carriage return is white space in JSON, but ends a line of server-sent events. */
static int values_line_is_valid(struct json_span line, char *stack, size_t depth_max)
{
	const size_t len = json_span_len(line);

	if (memchr(line.at, '\r', len) != NULL || !values_are_utf8((const uint8_t *)line.at, len))
		return 0;
	return json_check_value(&line, 0, stack, depth_max) && json_peek(&line) == JSON_END_OF_TEXT;
}

int node_values_check(struct dtss_node *n, struct node_request *r, const struct dtss_log_chunk *chunk)
{
	const size_t depth_max = (chunk->len < DTSS_EMIT_LEN_MAX ? chunk->len : DTSS_EMIT_LEN_MAX) / 2 + 1;
	char *stack = keep_take(&r->keep, depth_max);
	struct json_span rest = json_span_of(chunk->data, chunk->len);

	if (stack == NULL) {
		node_answer(n, r, DTSS_E_NOMEM, 0);
		return 0;
	}
	while (rest.at < rest.end) {
		const struct json_span line = { rest.at, memchr(rest.at, '\n', json_span_len(rest)) };

		if (line.end != NULL && json_span_len(line) > DTSS_EMIT_LEN_MAX) {
			node_answer_error(n, r, DTSS_E_TOO_BIG, "data", "values of at most 65536 bytes each");
			return 0;
		}
		if (line.end == NULL || !values_line_is_valid(line, stack, depth_max)) {
			node_answer_invalid(n, r, "data", "whole lines, each with one JSON value in UTF-8");
			return 0;
		}
		rest.at = line.end + 1;
	}
	return 1;
}
