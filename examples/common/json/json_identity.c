/* SPDX-License-Identifier: MIT */
#include "common/json/json.h"

#include <string.h>

/* The 16 bytes that identify a store, as 32 hexadecimal digits. */

enum { DIGITS = 2 * DTSS_IDENTITY_LEN };

static int identity_read(struct json_reader *r, const json_t *value, const struct json_field *field, void *base)
{
	static const char hex[] = "0123456789abcdef";
	const char *text = json_text_of(value);
	uint8_t *identity = (uint8_t *)base + field->offset;

	if (!text || strlen(text) != DIGITS || strspn(text, hex) != DIGITS)
		return json_expected(r, DTSS_E_INVALID, "32 hexadecimal digits");
	for (size_t i = 0; i < DTSS_IDENTITY_LEN; i++)
		identity[i] = (uint8_t)((strchr(hex, text[2 * i]) - hex) << 4 | (strchr(hex, text[2 * i + 1]) - hex));
	return 0;
}

static void identity_write(struct text *t, const struct json_field *field, const void *base)
{
	char text[DIGITS + 1];

	text_put_string(t, field->name, text_hex(text, (const char *)base + field->offset, DTSS_IDENTITY_LEN));
}

static json_t *identity_describe(const struct json_field *field)
{
	(void)field;
	return json_pack("{s:s, s:s}", "type", "string", "pattern", "^[0-9a-f]{32}$");
}

const struct json_kind kind_identity = { identity_read, identity_write, identity_describe, NULL };
