/* SPDX-License-Identifier: MIT */
#include "node/cells/place/plan.h"

#include <stdio.h>
#include <string.h>
#include "codec/cut.h"

/* A task never moves, so a retry and an explanation must consider the cell that the task is in. */

int cell_has_queue(const struct dtss_node *n, const char *queue)
{
	return cell_list_has(cell_map_placement(cell_map(n), queue)->cells, cell_self(n));
}

int cell_retry_is_refused(struct dtss_node *n, struct node_request *r, const char *queue)
{
	const struct cell_set cells = place_cells(cell_map_placement(cell_map(n), queue)->cells);
	char where[16], name[33], text[sizeof r->expected];

	if (cell_has_queue(n, queue))
		return 0;
	place_cells_text(where, sizeof where, &cells);
	cut_text(name, sizeof name, queue != NULL ? queue : "default");
	(void)snprintf(text, sizeof text,
		       "a queue in the task's cell %u, but queue \"%s\" has moved to %s; submit a new task instead, "
		       "or rerun a schedule's run as a whole, with --latest",
		       (unsigned)cell_self(n), name, where);
	node_answer_because(n, r, DTSS_E_STATE, DTSS_REASON_QUEUE_MOVED, "queue", text);
	return 1;
}

void cell_explain(const struct dtss_node *n, struct node_request *r, struct dtss_explanation *explanation)
{
	static const char format[] = "%s; the task is in cell %u, and only the workers of that cell can run it";
	const size_t cap = strlen(explanation->text) + sizeof format;
	const int is_about_workers = explanation->why >= DTSS_WHY_NO_WORKERS && explanation->why <= DTSS_WHY_RESOURCE;
	char *text = is_about_workers ? keep_take(&r->keep, cap) : NULL;

	if (text == NULL)
		return;
	(void)snprintf(text, cap, format, explanation->text, (unsigned)cell_self(n));
	explanation->text = text;
}
