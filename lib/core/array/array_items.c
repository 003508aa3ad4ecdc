/* SPDX-License-Identifier: MIT */
#include "core/array/array_items.h"
#include "codec/indices.h"

static size_t line_len(const char *line)
{
	const char *end = strchr(line, '\n');

	return end ? (size_t)(end - line) : strlen(line);
}

static const char *line_next(const char *line)
{
	line += line_len(line);
	return line + (*line != '\0');
}

static size_t placeholder_len(const char *at)
{
	if (strncmp(at, "{}", 2) == 0)
		return 2;
	if (strncmp(at, "{.}", 3) == 0)
		return 3;
	return 0;
}

/* The dots at the start of a file's name, as in .profile, do not begin an extension. */
static size_t stem_len(const char *item, size_t len)
{
	size_t stem = len;
	int in_name = 0;

	for (size_t i = 0; i < len; i++) {
		if (item[i] == '/')
			stem = len;
		if (item[i] != '.')
			in_name = item[i] != '/';
		else if (in_name)
			stem = i;
	}
	return stem;
}

uint64_t array_items_room(const struct dtss_task_spec *array)
{
	uint64_t longest = 0, room;

	DTSS_ASSERT(array->items != NULL);
	for (const char *line = array->items; *line; line = line_next(line))
		longest = line_len(line) > longest ? line_len(line) : longest;
	room = longest + 1 + array->argc;
	for (size_t i = 0; i < array->argc; i++)
		for (const char *at = array->argv[i]; *at; at++)
			room += placeholder_len(at) ? longest : 1;
	return room;
}

int array_items_check(struct dtss_sched *s, const struct dtss_task_spec *array, size_t len)
{
	size_t count = 0;

	DTSS_ASSERT(len > strlen(array->items));
	for (const char *line = array->items; *line; line = line_next(line), count++)
		if (*line == '\n' || line_len(line) > DTSS_ITEM_LEN_MAX)
			return sched_problem(s, DTSS_E_INVALID, "items", "1 to 32768 bytes for each item", 0);
	if (indices_last(array->array) >= count)
		return sched_problem(s, DTSS_E_INVALID, "items", "an item for each index; the first has index 0", 0);
	if (len - strlen(array->items) + SPEC_ARRAY_BYTES + array_items_room(array) > DTSS_SPEC_SMALL_MAX)
		return sched_problem(s, DTSS_E_TOO_BIG, "items", "a task of at most 256 KiB with the item inserted", 0);
	return 0;
}

void array_items_expand(const struct dtss_task_spec *array, struct item_cursor *cursor, uint64_t index, char *text,
			const char **argv)
{
	const char *at = array->items + cursor->at;
	size_t len = 0;
	char *out;

	DTSS_ASSERT(cursor->index <= index);
	for (; cursor->index < index; cursor->index++)
		at = line_next(at);
	cursor->at = (size_t)(at - array->items);
	for (; *at && *at != '\n'; at++) {
		text[len++] = *at;
		if (*at == '\\' && (at[1] == 'n' || at[1] == '\\'))
			text[len - 1] = *++at == 'n' ? '\n' : '\\';
	}
	text[len] = '\0';
	out = text + len + 1;
	for (size_t i = 0; i < array->argc; i++) {
		argv[i] = out;
		for (at = array->argv[i]; *at;) {
			const size_t skip = placeholder_len(at);

			if (skip == 0) {
				*out++ = *at++;
			} else {
				const size_t part = at[1] == '.' ? stem_len(text, len) : len;

				memcpy(out, text, part);
				out += part;
				at += skip;
			}
		}
		*out++ = '\0';
	}
}
