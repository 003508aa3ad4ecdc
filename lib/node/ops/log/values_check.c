/* SPDX-License-Identifier: MIT */
#include <string.h>
#include <dtss/private/json_tokenizer.h>
#include "base/utf8.h"
#include "node/ops/ops.h"

/* Readers decode each line of values, or embed it in an event stream, so one bad line would stop all of them. */

/* A carriage return is white space in JSON, but ends a line of server-sent events. */
static int values_line_is_valid(struct json_span line, char *stack, size_t depth_max)
{
	const size_t len = json_span_len(line);

	if (memchr(line.at, '\r', len) != NULL || !utf8_is_valid((const uint8_t *)line.at, len))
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
