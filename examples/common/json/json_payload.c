/* SPDX-License-Identifier: MIT */
#include "common/json/json_payload.h"

#include <string.h>
#include "common/utf8.h"

#define SHOWN_MAX 4096
#define CHARACTER_MAX 4 /* bytes */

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
