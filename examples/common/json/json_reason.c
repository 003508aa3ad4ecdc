/* SPDX-License-Identifier: MIT */
#include "common/json/json_reason.h"

#include "common/words.h"

static void put_unless_empty(struct text *t, const struct json_field *field, const char *text)
{
	if (text[0])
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

static const char *message_at(const struct json_field *field, const void *base)
{
	return dtss_outcome_image((const struct dtss_outcome *)((const char *)base + field->offset), NULL);
}

void json_last_line_write(struct text *t, const struct json_field *field, const void *base)
{
	char remark[DTSS_DETAIL_LEN_MAX + 1];

	put_unless_empty(t, field, words_split(message_at(field, base), remark, sizeof remark));
}

void json_remark_write(struct text *t, const struct json_field *field, const void *base)
{
	char remark[DTSS_DETAIL_LEN_MAX + 1];

	if (words_split(message_at(field, base), remark, sizeof remark)[0])
		put_unless_empty(t, field, remark);
}
