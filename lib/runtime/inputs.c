/* SPDX-License-Identifier: MIT */
#include <dtss/error.h>
#include <dtss/private/inputs.h>
#include <dtss/private/json_tokenizer.h>
#include <stdlib.h>
#include <string.h>

#define INPUTS_REFERENCE_START "{\"$job\":"
#define INPUTS_ID_DIGITS_MAX 19
#define INPUTS_ZONE_END "][_dtss=1]\"" /* as in "2027-03-27T09:00:00+01:00[Europe/Berlin][_dtss=1]" */

/* A payload that is being built. Nothing is added after an error. */
struct inputs_output {
	char *bytes;
	size_t len, cap;
	int error;
};

/* Returns 1 if the bytes are exactly one JSON value of any depth, 0 if they are not, or DTSS_E_NOMEM. */
static int inputs_is_json(const char *bytes, size_t len, unsigned flags)
{
	const unsigned check_flags = flags & INPUTS_ALLOW_NONFINITE ? JSON_CHECK_ALLOW_NONFINITE : 0;
	const size_t depth_max = len / 2; /* Each level has two brackets. */
	struct json_span rest = json_span_of(bytes, len);
	char *const stack = malloc(depth_max + 1);
	int is_json;

	if (stack == NULL)
		return DTSS_E_NOMEM;
	is_json = json_check_value(&rest, check_flags, stack, depth_max) && json_peek(&rest) == JSON_END_OF_TEXT;
	free(stack);
	return is_json;
}

/* ---- references ---- */

/* Returns the next reference in the rest of a payload, and advances the rest past it. The reference is empty if there is none. */
static struct json_span inputs_take_reference(struct json_span *rest, uint64_t *ret_id)
{
	const size_t start_len = strlen(INPUTS_REFERENCE_START);
	const char *found;

	while ((found = memmem(rest->at, json_span_len(*rest), INPUTS_REFERENCE_START, start_len)) != NULL) {
		const char *const digits = found + start_len;
		const char *at = digits;

		for (*ret_id = 0; at < rest->end && at - digits < INPUTS_ID_DIGITS_MAX && *at >= '0' && *at <= '9';
		     at++)
			*ret_id = *ret_id * 10 + (uint64_t)(*at - '0');
		rest->at = at;
		if (at > digits && *digits != '0' && at < rest->end && *at == '}')
			return (struct json_span){ found, ++rest->at };
	}
	rest->at = rest->end;
	return *rest;
}

int inputs_next_reference(const char *payload, size_t len, size_t *at, uint64_t *ret_id)
{
	struct json_span rest, reference;

	if (*at >= len)
		return 0;
	rest = (struct json_span){ payload + *at, payload + len };
	reference = inputs_take_reference(&rest, ret_id);
	*at = (size_t)(rest.at - payload);
	return json_span_len(reference) > 0;
}

/* ---- insertion ---- */

static void inputs_append(struct inputs_output *out, const char *bytes, size_t len)
{
	if (out->error == 0 && len > INPUTS_BYTES_MAX - out->len)
		out->error = DTSS_E_TOO_BIG;
	if (out->error != 0 || len == 0)
		return;
	if (len > out->cap - out->len) {
		const size_t cap = out->len + len + out->cap / 2;
		char *const grown = realloc(out->bytes, cap);

		if (grown == NULL) {
			out->error = DTSS_E_NOMEM;
			return;
		}
		out->bytes = grown;
		out->cap = cap;
	}
	memcpy(out->bytes + out->len, bytes, len);
	out->len += len;
}

/* Adds a JSON string with the same bytes, even if they are not UTF-8. */
static void inputs_append_string(struct inputs_output *out, struct inputs_result result)
{
	static const char hex[] = "0123456789abcdef";
	size_t copied = 0;

	inputs_append(out, "\"", 1);
	for (size_t i = 0; i < result.len; i++) {
		const unsigned char c = (unsigned char)result.bytes[i];

		if (c < ' ' || c == '"' || c == '\\') {
			const char escape[] = { '\\', 'u', '0', '0', hex[c >> 4], hex[c & 15] };

			inputs_append(out, result.bytes + copied, i - copied);
			inputs_append(out, escape, sizeof escape);
			copied = i + 1;
		}
	}
	inputs_append(out, result.bytes + copied, result.len - copied);
	inputs_append(out, "\"", 1);
}

/* Adds a result as exactly one JSON value, so that it cannot change the other arguments. */
static void inputs_append_value(struct inputs_output *out, struct inputs_result result, unsigned flags)
{
	const int is_json = inputs_is_json(result.bytes, result.len, flags);

	if (is_json < 0)
		out->error = is_json;
	else if (is_json)
		inputs_append(out, result.bytes, result.len);
	else
		inputs_append_string(out, result);
}

static int inputs_build(struct inputs_output *out, struct json_span rest, const struct inputs_result *results,
			size_t count, unsigned flags)
{
	const size_t len = json_span_len(rest);
	const int is_json = inputs_is_json(rest.at, len, flags);

	if (is_json < 0)
		return is_json;
	for (size_t i = 0; out->error == 0; i++) {
		const char *const from = rest.at;
		uint64_t id;
		const struct json_span reference = inputs_take_reference(&rest, &id);
		const int is_last = json_span_len(reference) == 0, is_whole_payload = json_span_len(reference) == len;

		if (is_last != (i == count))
			return DTSS_E_INVALID;
		inputs_append(out, from, (size_t)(reference.at - from));
		if (is_last)
			break;
		if (results[i].len == 0 && !is_whole_payload)
			inputs_append(out, "null", strlen("null"));
		else if (is_json && !is_whole_payload)
			inputs_append_value(out, results[i], flags);
		else
			inputs_append(out, results[i].bytes, results[i].len);
	}
	return out->error;
}

int inputs_insert(const char *payload, size_t len, const struct inputs_result *results, size_t count, unsigned flags,
		  char **ret_payload, size_t *ret_len)
{
	struct inputs_output out = { .bytes = malloc(len + 1), .cap = len + 1 };
	int rc;

	if (out.bytes == NULL)
		return DTSS_E_NOMEM;
	rc = inputs_build(&out, json_span_of(payload, len), results, count, flags);
	if (rc != 0) {
		free(out.bytes);
		return rc;
	}
	*ret_payload = out.bytes;
	*ret_len = out.len;
	return 0;
}

/* ---- time zones ---- */

int inputs_remove_zones(char *result, size_t *len)
{
	const size_t end_len = strlen(INPUTS_ZONE_END);
	const char *found = *len > 0 ? memmem(result, *len, INPUTS_ZONE_END, end_len) : NULL;
	const int is_json = found != NULL ? inputs_is_json(result, *len, 0) : 0;
	size_t from = 0, kept = 0;

	if (is_json <= 0)
		return is_json;
	for (; found != NULL; found = memmem(result + from, *len - from, INPUTS_ZONE_END, end_len)) {
		size_t start = (size_t)(found - result);
		const size_t quote = start + end_len - 1;

		while (start > from && result[start] != '[' && result[start] != '"')
			start--;
		if (result[start] != '[')
			start = quote;
		memmove(result + kept, result + from, start - from);
		kept += start - from;
		from = quote;
	}
	memmove(result + kept, result + from, *len - from);
	*len = kept + *len - from;
	return 0;
}
