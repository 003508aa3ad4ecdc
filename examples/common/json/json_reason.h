/* SPDX-License-Identifier: MIT */
#ifndef COMMON_JSON_REASON_H
#define COMMON_JSON_REASON_H

#include "common/json/json.h"

/* The fields that show an enum dtss_reason: its code, or also its wording. They are absent for DTSS_REASON_NONE. */
#define JSON_REASON_CODE(structure, member)                                                                            \
	{                                                                                                              \
		.name = "reason", .kind = &kind_text, .write = json_reason_code_write, JSON_AT(structure, member),     \
		.about = "Stable code for what has happened, such as gave_up; see dtss_reasons(7)"                     \
	}
#define JSON_REASON(structure, member)                                                                                 \
	JSON_REASON_CODE(structure, member),                                                                           \
	{                                                                                                              \
		.name = "reason_text", .kind = &kind_text, .write = json_reason_text_write,                            \
		JSON_AT(structure, member), .about = "Standard wording of the reason, for people"                      \
	}

/* The two parts of the detail of the struct dtss_outcome at that offset. They are absent if it has no last line. */
#define JSON_DETAIL_PARTS(at)                                                                                          \
	{ .name = "last_line",                                                                                         \
	  .kind = &kind_text,                                                                                          \
	  .write = json_last_line_write,                                                                               \
	  .offset = (at),                                                                                              \
	  .about = "The last line of stderr, if detail includes it" },                                                 \
	{                                                                                                              \
		.name = "remark", .kind = &kind_text, .write = json_remark_write, .offset = (at),                      \
		.about = "The rest of detail, if that includes a last line"                                            \
	}

/* The write functions of those fields. */
void json_reason_code_write(struct text *t, const struct json_field *field, const void *base);
void json_reason_text_write(struct text *t, const struct json_field *field, const void *base);
void json_last_line_write(struct text *t, const struct json_field *field, const void *base);
void json_remark_write(struct text *t, const struct json_field *field, const void *base);

#endif
