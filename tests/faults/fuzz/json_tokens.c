/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <dtss/private/json_tokenizer.h>
#include <jansson.h>
#include <string.h>
#include "faults/fuzz/support/fuzz.h"

#define DEPTH_MAX 2048 /* as in jansson */

/* Each token is within the text and not empty, and decoding never makes it longer. */
static void check_tokens(struct json_span rest)
{
	while (json_peek(&rest) != JSON_END_OF_TEXT) {
		const struct json_span token = json_next_token(&rest);

		ck_assert(token.at < token.end && token.end == rest.at && rest.at <= rest.end);
		for (struct json_span contents = json_token_contents(token); contents.at < contents.end;) {
			const char *const start = contents.at;
			char bytes[JSON_CHARACTER_MAX];
			const size_t len = json_next_character(&contents, bytes);

			ck_assert(start + len <= contents.at && contents.at <= contents.end);
		}
	}
}

/* The tokenizer accepts whatever jansson accepts, apart from a NUL, and both ways to find the end of a value agree. */
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const struct json_span text = json_span_of(data, size);
	struct json_span rest = text, unchecked = text;
	char stack[DEPTH_MAX];
	const int has_value = json_check_value(&rest, JSON_CHECK_SURROGATES, stack, sizeof stack);
	const struct json_span value = json_next_value(&unchecked);
	json_t *const parsed = json_loadb(text.at, size, JSON_DECODE_ANY | JSON_ALLOW_NUL, NULL);

	check_tokens(text);
	if (has_value)
		ck_assert(value.end == rest.at);
	if (parsed != NULL && memchr(text.at, '\0', size) == NULL)
		ck_assert(has_value && json_peek(&rest) == JSON_END_OF_TEXT);
	if (has_value && json_is_string(parsed))
		ck_assert(json_token_equals(value, json_string_value(parsed), json_string_length(parsed)));
	json_decref(parsed);
	return 0;
}
