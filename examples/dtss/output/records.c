/* SPDX-License-Identifier: MIT */
#include "dtss/output/records.h"

#include <stdlib.h>
#include <string.h>
#include "common/rfc3339.h"
#include "common/utf8.h"
#include "dtss/base/member.h"

#define UTF8_LEN_MAX 4

/* The store has no time for each line. The lines of an attempt that is over had all arrived by its end. */
static int64_t arrival_ns(const struct records *r)
{
	const json_t *attempts = json_object_get(r->task, "attempts");
	const int64_t ended_ns = task_time(json_array_get(attempts, r->attempt - 1), "ended_at");

	return ended_ns && (task_is_final(r->task) || r->attempt < json_array_size(attempts)) ? ended_ns :
												dtss_now().wall_ns;
}

static void record_print(struct records *r, int is_partial)
{
	const char *queue = task_text(r->task, "queue");
	const json_int_t array = task_number(r->task, "array_of"),
			 index = strtoll(task_text(r->task, "array"), NULL, 10);
	char text[3 * RECORD_TEXT_MAX + 1], time[RFC3339_LEN];
	json_t *record;
	size_t len = 0;

	r->line[r->len] = '\0';
	for (size_t at = 0; at <= r->len; at += strlen(r->line + at) + 1) { /* The line may contain NULs. */
		utf8_repair(text + len, r->line + at);
		len += strlen(text + len) + 1;
	}
	rfc3339_format(time, arrival_ns(r), 3);
	record = json_pack("{ss sI si ss ss ss sO* so* so* ss% sO*}", "time", time, "task", task_number(r->task, "id"),
			   "attempt", (int)r->attempt, "stream", r->stream, "name", task_text(r->task, "name"), "queue",
			   queue[0] ? queue : "default", "owner", json_object_get(r->task, "owner"), "array",
			   array > 0 ? json_integer(array) : NULL, "index", array > 0 ? json_integer(index) : NULL,
			   "text", text, len - 1, "partial", is_partial ? json_true() : NULL);
	if (!record)
		abort(); /* as in table_add() */
	print_json(record);
	json_decref(record);
	r->len = 0;
}

void records_add(struct records *r, const char *data, size_t len)
{
	for (const char *at = data; len-- > 0; at++) {
		const int starts_character = (*at & 0xc0) != 0x80;

		if (*at == '\n') {
			record_print(r, 0);
			continue;
		}
		if (r->len + (starts_character ? UTF8_LEN_MAX : 1) > RECORD_TEXT_MAX)
			record_print(r, 1);
		r->line[r->len++] = *at;
	}
}

void records_end(struct records *r)
{
	if (r->len > 0)
		record_print(r, 0);
}
