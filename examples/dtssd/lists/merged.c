/* SPDX-License-Identifier: MIT */
#include "dtssd/lists/merged.h"

#include <stdio.h>
#include <stdlib.h>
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

int merged_warnings(struct exchange *x, const struct dtss_answer *answer, struct merged_warnings *ret)
{
	const struct dtss_answer_cells cells = merged_answer(x);
	const int is_queue = answer->type == DTSS_REQUEST_QUEUES;
	const size_t cap = DTSS_NAME_LEN_MAX + 160;
	size_t count = 0;
	char *text;

	*ret = (struct merged_warnings){ NULL, 0 };
	for (size_t i = 0; i < cells.item_count; i++)
		count += cells.items[i] != 0;
	if (count == 0)
		return 0;
	ret->texts = calloc(count, sizeof *ret->texts + cap);
	if (!ret->texts) {
		reply_refusal(x, &(struct dtss_answer){ .result = DTSS_E_NOMEM }, NULL);
		return -1;
	}
	text = (char *)(ret->texts + count);
	for (size_t i = 0; i < cells.item_count; i++) {
		if (cells.items[i] == 0)
			continue;
		snprintf(
			text, cap,
			"the %s \"%s\" has different settings in cell %u; compare them with dtss %s ls --cell, and set "
			"them again",
			is_queue ? "queue" : "key",
			is_queue ? answer->u.queues.queues[i].name : answer->u.limits.views[i]->key,
			(unsigned)cells.items[i], is_queue ? "queue" : "limit");
		ret->texts[ret->count++] = text;
		text += cap;
	}
	return 0;
}
