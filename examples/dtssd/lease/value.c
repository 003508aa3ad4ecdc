/* SPDX-License-Identifier: MIT */
#include "dtssd/lease/value.h"

#include <string.h>
#include "common/base64.h"

#define ENCODED_CHUNK 768 /* a multiple of 3, so that only the last chunk is padded */

static void put_base64(struct text *t, const uint8_t *bytes, size_t len)
{
	char encoded[BASE64_LEN(ENCODED_CHUNK) + 1];

	text_add(t, "\"", 1);
	for (size_t i = 0; i < len; i += ENCODED_CHUNK) {
		const size_t chunk = len - i < ENCODED_CHUNK ? len - i : ENCODED_CHUNK;

		text_add(t, base64_encode(encoded, bytes + i, chunk, BASE64_STANDARD), BASE64_LEN(chunk));
	}
	text_add(t, "\"", 1);
}

int lease_value_is_json(const char *bytes, size_t len)
{
	json_t *json = NULL;
	int is_json;

	if (!memchr(bytes, 0, len))
		json = json_loadb(bytes, len, JSON_DECODE_ANY | JSON_ALLOW_NUL | JSON_DECODE_INT_AS_REAL, NULL);
	is_json = json != NULL;
	json_decref(json);
	return is_json;
}

void lease_value_put(struct text *t, const struct json_field *fields, const char *bytes, size_t len)
{
	if (lease_value_is_json(bytes, len)) {
		text_key(t, fields[0].name);
		text_json(t, bytes, len);
	} else {
		text_key(t, fields[1].name);
		put_base64(t, (const uint8_t *)bytes, len);
	}
}

void lease_value_write_nothing(struct text *t, const struct json_field *field, const void *base)
{
	(void)t, (void)field, (void)base;
}
