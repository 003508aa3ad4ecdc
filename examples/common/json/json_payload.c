/* SPDX-License-Identifier: MIT */
#include "common/json/json_payload.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "common/utf8.h"

#define SHOWN_MAX 4096
#define PREVIEW_MAX 200
#define CHARACTER_MAX 4 /* bytes */
#define ESCAPE_LEN (sizeof "\\u00fc" - 1)
#define ELLIPSIS "\xe2\x80\xa6"

/* Decodes the escape or surrogate pair at text if it stands for a printable character beyond ASCII. Returns its length, or 0. */
static size_t unescape(const char *text, char ret_character[CHARACTER_MAX + 1])
{
	for (size_t len = ESCAPE_LEN; text[0] == '\\' && text[1] == 'u' && len <= 2 * ESCAPE_LEN; len += ESCAPE_LEN) {
		char quoted[2 * ESCAPE_LEN + 3];
		json_t *string;
		uint32_t point = 0;

		snprintf(quoted, sizeof quoted, "\"%.*s\"", (int)len, text);
		string = json_loads(quoted, JSON_DECODE_ANY, NULL);
		if (!string)
			continue;
		snprintf(ret_character, CHARACTER_MAX + 1, "%s", json_string_value(string));
		json_decref(string);
		return utf8_decode(ret_character, &point) > 1 && !utf8_unsafe(point) ? len : 0;
	}
	return 0;
}

const char *json_payload_readable(char *out, size_t cap, const void *payload, size_t len)
{
	const char *text = payload;
	size_t at = 0, written = 0;

	while (len > 0 && text[len - 1] && strchr(" \t\r\n", text[len - 1]))
		len--;
	while (at < len && written + CHARACTER_MAX + sizeof ELLIPSIS <= cap) {
		char next[2 * ESCAPE_LEN + 1] = "";
		uint32_t point;
		size_t used;

		memcpy(next, text + at, len - at < sizeof next - 1 ? len - at : sizeof next - 1);
		used = unescape(next, out + written);
		if (used == 0) {
			used = next[0] == '\\' && next[1] == '\\' ? 2 : utf8_decode(next, &point);
			snprintf(out + written, CHARACTER_MAX + 1, "%.*s", (int)used, next);
		}
		if (used == 0)
			return NULL;
		at += used;
		written += strlen(out + written);
	}
	snprintf(out + written, cap - written, "%s", at < len ? ELLIPSIS : "");
	return out;
}

void json_args_preview_write(struct text *t, const struct json_field *field, const void *base)
{
	const struct dtss_task_spec *spec = ((const struct json_shown *)base)->task->spec;
	char preview[PREVIEW_MAX + 1];

	if (spec->payload_len > 0 && json_payload_readable(preview, sizeof preview, spec->payload, spec->payload_len))
		text_put_string(t, field->name, preview);
}

static void put_fingerprint(struct text *t, const char *name, uint64_t fingerprint)
{
	char digits[sizeof "ffffffffffffffff"];

	snprintf(digits, sizeof digits, "%0*llx", FINGERPRINT_LEN, (unsigned long long)fingerprint);
	text_put_string(t, name, digits);
}

void json_fingerprint_write(struct text *t, const struct json_field *field, const void *base)
{
	put_fingerprint(t, field->name, (uint64_t)json_number_at(field, base));
}

void json_task_error_write(struct text *t, const struct json_field *field, const void *base)
{
	struct dtss_failure failure = { .size = sizeof failure };

	if (dtss_task_failure(((const struct json_shown *)base)->task, &failure) == 1)
		text_put_string(t, field->name, failure.message);
}

void json_task_fingerprint_write(struct text *t, const struct json_field *field, const void *base)
{
	struct dtss_failure failure = { .size = sizeof failure };

	if (dtss_task_failure(((const struct json_shown *)base)->task, &failure) == 1)
		put_fingerprint(t, field->name, failure.fingerprint);
}

void json_payload_write(struct text *t, const struct json_field *field, const void *base)
{
	const struct json_shown *view = base;
	const struct dtss_task_spec *spec = view->task->spec;
	char start[SHOWN_MAX + 2 * CHARACTER_MAX], shown[SHOWN_MAX + 1];
	size_t len = spec->payload_len < sizeof start ? spec->payload_len : sizeof start - 1, at = 0, used;
	uint32_t point;

	if (len == 0 || !view->with_payload)
		return;
	memcpy(start, spec->payload, len);
	start[len] = '\0';
	while ((used = utf8_decode(start + at, &point)) > 0)
		at += used;
	if (at < len && at <= SHOWN_MAX)
		return;
	start[at] = '\0';
	text_put_string(t, field->name, utf8_cut(shown, sizeof shown, start));
}
