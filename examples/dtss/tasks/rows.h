/* SPDX-License-Identifier: MIT */
#ifndef DTSS_ROWS_H
#define DTSS_ROWS_H

#include "dtss/tasks/columns.h"

/*
 * Tasks of a list that cannot be printed as they come, since they are to be sorted or the last comes first. A row is one
 * block of texts, each with its NUL, a tenth of what the task takes as JSON:
 *
 *	cell, cell, …, key, key, …, id
 *
 * A zeroed one is empty, and keeps all.
 */
struct rows {
	size_t cells;               /* of a row */
	const struct columns *sort; /* by these keys; NULL: as they came */
	size_t limit;               /* keeps so many, the first; 0: all */
	size_t seen;
	char **all;
	size_t count;
	size_t cap;
};

void rows_add(struct rows *rows, const json_t *task, const char *const *cells);
/* Brings them into order. Then all has count rows. */
void rows_sort(struct rows *rows);
/* The next text of a row. */
const char *row_next(const char *text);
void rows_fini(struct rows *rows);

#endif
