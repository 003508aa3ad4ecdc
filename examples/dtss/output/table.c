/* SPDX-License-Identifier: MIT */
#include "dtss/output/table.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>
#include "common/log.h"
#include "common/memory.h"
#include "common/utf8.h"

static int is_uncut(const struct table *t, size_t column)
{
	return column < t->whole || t->uncut >> column & 1;
}

/* Returns SIZE_MAX if the width is unknown. */
static size_t terminal_width(void)
{
	struct winsize size = { 0 };

	return ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) != 0 || size.ws_col == 0 ? SIZE_MAX : size.ws_col;
}

/* Returns the number of columns to print. */
static size_t columns_shown(const struct table *t, const size_t *widths)
{
	size_t line = 0;
	int has_text = 0;

	if (!t->last_is_optional)
		return t->columns;
	for (size_t i = t->columns - 1; i < t->count; i += t->columns)
		has_text |= strcmp(t->cells[i], "-") != 0;
	for (size_t i = 0; i < t->columns; i++)
		line += (t->wide >> i & 1 && widths[i] > TABLE_WIDE_MIN ? TABLE_WIDE_MIN : widths[i]) + (i > 0 ? 2 : 0);
	return has_text && line <= terminal_width() ? t->columns : t->columns - 1;
}

/* The widest columns give way until a line fits into the terminal, or nothing could be read any more. */
static void shrink(const struct table *t, size_t shown, size_t *widths)
{
	const size_t room = terminal_width();
	size_t line = 0;

	for (size_t i = 0; i < shown; i++)
		line += widths[i] + (i > 0 ? 2 : 0);
	for (; line > room; line--) {
		size_t *widest = NULL;

		for (size_t i = 0; i < shown; i++)
			if (!is_uncut(t, i) && widths[i] > (widest ? *widest : TABLE_WIDTH_MIN))
				widest = &widths[i];
		if (!widest)
			return;
		--*widest;
	}
}

void table_add(struct table *t, const char *const *texts)
{
	char clean[LOG_LINE_MAX];

	if (t->cli->terminal && grow_array(&t->cells, &t->cap, t->count + t->columns, sizeof *t->cells) != 0)
		abort(); /* a list that could not be shown whole would be a wrong one */
	for (size_t i = 0; i < t->columns; i++) {
		log_escape(clean, sizeof clean, texts[i][0] ? texts[i] : "-");
		if (!t->cli->terminal)
			printf("%s%c", clean, i + 1 == t->columns ? '\n' : '\t');
		else if (!(t->cells[t->count++] = strdup(clean)))
			abort();
	}
}

/* Words whose colour says what a person looks for. */
static const char *word_colour(const char *text)
{
	static const char *const words[][2] = {
		{ "succeeded", "\033[32m" }, { "online", "\033[32m" },     { "running", "\033[36m" },
		{ "leased", "\033[36m" },    { "failed", "\033[31m" },     { "quarantined", "\033[31m" },
		{ "expired", "\033[31m" },   { "offline", "\033[31m" },    { "cancelled", "\033[33m" },
		{ "skipped", "\033[33m" },   { "suspicious", "\033[33m" }, { "delayed", "\033[33m" },
		{ "gave up", "\033[31m" },
	};

	for (size_t i = 0; i < sizeof words / sizeof words[0]; i++)
		if (strcmp(words[i][0], text) == 0)
			return words[i][1];
	return NULL;
}

static void print_cell(const char *text, size_t width, int last, int colour)
{
	const char *paint = colour ? word_colour(text) : NULL, *cut;
	size_t taken = utf8_width(text, width, &cut);
	int short_of = *cut != '\0';

	if (short_of) /* and a cell for the mark that says so */
		taken = utf8_width(text, width - 1, &cut) + 1;
	printf("%s%.*s%s%s", paint ? paint : "", (int)(cut - text), text, short_of ? "\xE2\x80\xA6" : "",
	       paint ? "\033[0m" : "");
	printf("%*s", last ? 0 : (int)(width - taken) + 2, last ? "\n" : "");
}

void table_print(struct table *t)
{
	size_t widths[COLUMNS_MAX] = { 0 }, w, shown;
	const char *cut;

	if (!t->cli->terminal)
		return;
	for (size_t i = 0; i < t->columns; i++)
		widths[i] = strlen(t->heads[i]);
	for (size_t i = 0; i < t->count; i++) {
		const size_t column = i % t->columns;

		w = utf8_width(t->cells[i],
			       is_uncut(t, column) || t->wide >> column & 1 ? TABLE_CELL_MAX : TABLE_WIDTH_MAX, &cut);
		widths[column] = w > widths[column] ? w : widths[column];
	}
	shown = columns_shown(t, widths);
	shrink(t, shown, widths);
	for (size_t i = 0; i < shown; i++)
		print_cell(t->heads[i], widths[i], i + 1 == shown, 0);
	for (size_t i = 0; i < t->count; i++) {
		if (i % t->columns < shown)
			print_cell(t->cells[i], widths[i % t->columns], i % t->columns + 1 == shown, t->cli->colour);
		free(t->cells[i]);
	}
	free(t->cells);
	t->cells = NULL;
	t->count = t->cap = 0;
}

const char *table_version(char *buf, size_t cap, const json_t *object)
{
	const long long release = json_integer_value(json_object_get(object, "release"));

	buf[0] = '\0';
	if (release > 0)
		snprintf(buf, cap, "0.%lld", release);
	return buf;
}

const char *table_join(char *buf, size_t cap, const json_t *array)
{
	size_t len = 0, i;
	const json_t *one;

	buf[0] = '\0';
	json_array_foreach (array, i, one) {
		const char *text = json_string_value(one);

		if (len < cap)
			len += (size_t)snprintf(buf + len, cap - len, "%s%s", i ? "," : "", text ? text : "");
	}
	return buf;
}
