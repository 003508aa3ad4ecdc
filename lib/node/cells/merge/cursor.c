/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "node/cells/merge/merge.h"

/* The text of a cursor. It needs no escaping in a URL, and is short enough for one even with many cells. */
#define MERGE_CURSOR_DIGITS 10 /* hexadecimal ones, of MERGE_ID_MASK */

/* Returns 0 if the text is malformed. */
static int merge_cursor_parse(const char *text, struct merge_positions *ret)
{
	size_t len = strspn(text, "0123456789");
	unsigned long cell = strtoul(text, NULL, 10);

	if (len < 1 || text[len] != '-')
		return 0;
	do {
		text += len + 1;
		len = strspn(text, "0123456789abcdef");
		if (cell >= DTSS_CELLS_MAX || len > MERGE_CURSOR_DIGITS)
			return 0;
		if (len > 0) {
			cell_set_add(&ret->cells, (uint32_t)cell);
			ret->at[cell] = strtoull(text, NULL, 16);
		}
		cell++;
	} while (text[len] == '_');
	return len > 0 && text[len] == '\0';
}

int merge_cursor_read(struct dtss_node *n, struct node_request *r, const char *cursor, struct merge_positions *ret)
{
	int is_valid = merge_cursor_parse(cursor, ret);

	CELL_SET_EACH (cell, &ret->cells) /* A cell may have been removed since the previous page. */
		is_valid &= dtss_node_cell_reachable(n, cell) != DTSS_E_NOT_FOUND;
	if (is_valid)
		return 0;
	node_answer_invalid(n, r, "cursor", "the cursor of the previous page");
	return 1;
}

void merge_cursor_write(struct node_request *r, const struct merge_positions *positions)
{
	char text[sizeof "255-" + (size_t)DTSS_CELLS_MAX * (MERGE_CURSOR_DIGITS + 1)];
	struct cell_result *result = cell_result(r);
	uint32_t last = cell_set_next(&positions->cells, 0);
	size_t len = (size_t)snprintf(text, sizeof text, "%u-", (unsigned)last);

	CELL_SET_EACH (cell, &positions->cells) {
		for (; last < cell; last++)
			text[len++] = '_';
		len += (size_t)snprintf(text + len, sizeof text - len, "%llx",
					(unsigned long long)(positions->at[cell] & MERGE_ID_MASK));
	}
	if (result != NULL)
		result->cells.cursor = keep_string(&r->keep, text);
}
