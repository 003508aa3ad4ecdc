/* SPDX-License-Identifier: MIT */
#include "codec/task/arguments.h"
#include <dtss/private/json_tokenizer.h>
#include <string.h>

/*
 * Finds a value in a payload, which need not be valid JSON.
 * A text with "=" is tried as a whole too, because a value such as a URL may contain one.
 */
static int arguments_in_payload(struct json_span rest, const char *wanted)
{
	const char *equals = strchr(wanted, '=');
	const size_t len = strlen(wanted), name_len = equals != NULL ? (size_t)(equals - wanted) : 0;
	int in_member = 0;
	ptrdiff_t depth = 0;

	while (json_peek(&rest) != JSON_END_OF_TEXT) {
		const struct json_span token = json_next_token(&rest);
		const int is_name = *token.at == '"' && json_peek(&rest) == ':';

		if (json_byte_is_mark(*token.at))
			depth += json_depth_change(token);
		else if (is_name && depth == 1)
			in_member = equals != NULL && json_token_equals(token, wanted, name_len);
		else if (!is_name && (json_token_equals(token, wanted, len) ||
				      (in_member && json_token_equals(token, equals + 1, len - name_len - 1))))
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
	       arguments_in_payload((struct json_span){ payload, payload + spec->payload_len }, wanted);
}
