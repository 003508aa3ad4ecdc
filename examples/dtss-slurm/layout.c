/* SPDX-License-Identifier: MIT */
#include "dtss-slurm/layout.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>
#include "common/utf8.h"

#define WIDTH_MAX 10000
#define TABLE_MAX 200  /* in a table with its blank columns */
#define BLANK_WIDTH 10 /* in sacct */
#define LIST_WIDTH 20  /* of a field in --Format */

const struct slurm_column *layout_with_blanks(const struct slurm_column *columns, const char *list)
{
	struct slurm_column *const all = lasting((TABLE_MAX + 1) * sizeof *all), *end = all;

	while (columns->name)
		*end++ = *columns++;
	for (char *rest; end < all + TABLE_MAX && (rest = list_next(&list));) {
		const char *name = strsep(&rest, " "), *header = strsep(&rest, " ");

		*end++ = (struct slurm_column){ name, BLANK_FIELD, *(rest ? rest : ""), header, BLANK_WIDTH };
	}
	return all;
}

const struct slurm_column *layout_column(const struct slurm_column *columns, const char *name)
{
	for (; columns->name; columns++)
		if (strcasecmp(columns->name, name) == 0)
			return columns;
	fail("Invalid field requested: \"%s\"", name);
}

static const struct slurm_column *column_of_letter(const struct slurm_column *columns, char letter)
{
	for (; letter && columns->name; columns++)
		if (columns->letter == letter)
			return columns;
	fail("Invalid format specification: %%%.1s", &letter);
}

/* Reads "[.][WIDTH]", and advances *text. */
static int width_next(char **text, int fallback)
{
	const int sign = **text == '.' ? (++*text, 1) : -1;
	const long width = **text >= '0' && **text <= '9' ? strtol(*text, text, 10) : fallback;

	return sign * (int)(width < WIDTH_MAX ? width : WIDTH_MAX);
}

struct layout_cell *layout_of_format(const struct slurm_column *columns, const char *format)
{
	struct layout_cell *const cells = lasting((strlen(format) + 1) * sizeof *cells);
	char *rest = text_of("%s", format);

	for (struct layout_cell *cell = cells; (cell->before = strsep(&rest, "%")) && rest; cell++) {
		cell->width = width_next(&rest, 0);
		if (*rest++ != '{')
			cell->column = column_of_letter(columns, rest[-1]);
		else
			cell->column = layout_column(columns, strsep(&rest, "}"));
		if (!rest)
			fail("Invalid format specification: %s", format);
	}
	return cells;
}

struct layout_cell *layout_of_list(const struct slurm_column *columns, const char *list)
{
	struct layout_cell *const cells = lasting((strlen(list) + 1) * sizeof *cells);
	struct layout_cell *cell = cells;

	cell->before = "";
	for (char *rest; (rest = list_next(&list)); cell++) {
		cell->column = layout_column(columns, strsep(&rest, ":"));
		cell->width = rest ? width_next(&rest, 0) : -LIST_WIDTH;
		cell[1].before = rest ? rest : "";
	}
	return cells;
}

void layout_print_value(const char *value, int width, const char *mark)
{
	const size_t room = (size_t)abs(width);
	const char *end = value + strlen(value), *fitting = end;
	size_t used = room ? utf8_width(value, room, &fitting) : 0;

	if (fitting < end)
		used = utf8_width(value, room - strlen(mark), &end) + strlen(mark);
	else
		mark = "";
	printf("%*s", width > 0 ? (int)(room - used) : 0, "");
	output_escaped(stdout, value, end);
	printf("%s%*s", mark, width < 0 ? (int)(room - used) : 0, "");
}

void layout_print(const struct layout_cell *cells, const char *(*value)(const void *row, int field), const void *row)
{
	for (; cells->column; cells++) {
		const char *text = row ? value(row, cells->column->field) : cells->column->header;
		const int is_duration = row && cells->column->letter && strchr("lLM", cells->column->letter);

		(void)fputs(cells->before, stdout);
		if (is_duration) /* Without its last digits, it would be another duration. */
			printf("%*s", cells->width, text);
		else
			layout_print_value(text, cells->width, "");
	}
	(void)puts(cells->before);
}

void layout_print_date(void)
{
	const time_t now = time(NULL);
	char text[64];
	struct tm tm;

	(void)strftime(text, sizeof text, "%a %b %d %H:%M:%S %Y", localtime_r(&now, &tm));
	(void)puts(text);
}
