/* SPDX-License-Identifier: MIT */
#include "dtssd/api/merged.h"

#include <string.h>

const char *merged_cursor(const char *parameter)
{
	return parameter && strcmp(parameter, CURSOR_START) == 0 ? "" : parameter;
}

struct dtss_answer_cells merged_answer(const struct exchange *x)
{
	struct dtss_answer_cells cells = { .size = sizeof cells };

	dtss_node_answer_cells(x->server->node, &cells);
	return cells;
}
