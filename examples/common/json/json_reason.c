/* SPDX-License-Identifier: MIT */
#include "common/json/json_reason.h"

static void put_unless_empty(struct text *t, const struct json_field *field, const char *text)
{
	if (text && text[0])
		text_put_string(t, field->name, text);
}

void json_reason_code_write(struct text *t, const struct json_field *field, const void *base)
{
	put_unless_empty(t, field, dtss_reason_code((uint32_t)json_number_at(field, base)));
}

void json_reason_text_write(struct text *t, const struct json_field *field, const void *base)
{
	put_unless_empty(t, field, dtss_reason_text((uint32_t)json_number_at(field, base)));
}

static struct dtss_typed_outcome unpack_at(const struct json_field *field, const void *base, char *text)
{
	struct dtss_typed_outcome o = { .size = sizeof o };

	dtss_outcome_unpack((const struct dtss_outcome *)((const char *)base + field->offset), &o, text);
	return o;
}

void json_last_line_write(struct text *t, const struct json_field *field, const void *base)
{
	char text[DTSS_DETAIL_LEN_MAX + 1];

	put_unless_empty(t, field, unpack_at(field, base, text).last_line);
}

void json_remark_write(struct text *t, const struct json_field *field, const void *base)
{
	char text[DTSS_DETAIL_LEN_MAX + 1];
	const struct dtss_typed_outcome o = unpack_at(field, base, text);

	put_unless_empty(t, field, o.last_line ? o.message : NULL);
}
