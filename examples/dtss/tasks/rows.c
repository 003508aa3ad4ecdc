/* SPDX-License-Identifier: MIT */
#include "dtss/tasks/rows.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "common/memory.h"
#include "dtss/view/view.h"

const char *row_next(const char *text)
{
	return text + strlen(text) + 1;
}

static char *row_make(const struct rows *rows, const json_t *task, const char *const *cells)
{
	char *row = NULL, key[TABLE_CELL_MAX];
	size_t len;
	FILE *out = open_memstream(&row, &len);

	for (size_t i = 0; out && i < rows->cells; i++)
		(void)fwrite(cells[i], 1, strlen(cells[i]) + 1, out);
	for (size_t i = 0; out && rows->sort && i < rows->sort->count; i++) {
		const struct column *column = rows->sort->all[i];

		if (column->key)
			column->key(column, task, key, sizeof key);
		else
			column->show(column, task, 0, key, sizeof key);
		(void)fwrite(key, 1, strlen(key) + 1, out);
	}
	if (out)
		fprintf(out, "%020lld", (long long)task_number(task, "id"));
	if (!out || fclose(out) != 0)
		abort(); /* a list that could not be shown whole would be a wrong one */
	return row;
}

static _Thread_local const struct rows *sorted_rows; /* qsort() passes no context. */

/* What has nothing in a column comes last, whichever way it is sorted. */
static int row_compare(const void *a, const void *b)
{
	const char *left = *(char *const *)a, *right = *(char *const *)b;
	const struct rows *rows = sorted_rows;

	for (size_t i = 0; i < rows->cells; i++) {
		left = row_next(left);
		right = row_next(right);
	}
	for (size_t i = 0; i < rows->sort->count; i++) {
		int order = strcmp(left, right);

		if (order != 0 && (!left[0] || !right[0]))
			return left[0] ? -1 : 1;
		if (order != 0)
			return rows->sort->descending[i] ? -order : order;
		left = row_next(left);
		right = row_next(right);
	}
	return strcmp(left, right);
}

void rows_sort(struct rows *rows)
{
	sorted_rows = rows;
	if (rows->sort)
		qsort(rows->all, rows->count, sizeof *rows->all, row_compare);
	for (; rows->limit && rows->count > rows->limit; rows->count--)
		free(rows->all[rows->count - 1]);
}

void rows_add(struct rows *rows, const json_t *task, const char *const *cells)
{
	rows->seen++;
	if (!rows->sort && rows->limit && rows->count == rows->limit)
		return;
	if (rows->count == rows->cap && rows->limit && rows->count > 2 * rows->limit)
		rows_sort(rows); /* those behind the limit will never be shown */
	if (grow_array(&rows->all, &rows->cap, rows->count + 1, sizeof *rows->all) != 0)
		abort();
	rows->all[rows->count++] = row_make(rows, task, cells);
}

void rows_fini(struct rows *rows)
{
	for (size_t i = 0; i < rows->count; i++)
		free(rows->all[i]);
	free(rows->all);
	rows->all = NULL;
	rows->count = rows->cap = 0;
}
