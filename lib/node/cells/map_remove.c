/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <string.h>
#include "node/cells/map_change.h"
#include "node/ops/task/admission.h"

/*
 * Removes a cell:
 *
 *      STATUS of that cell ──► next version ──► push ──► SYNC with that cell, so that it takes no more work
 *                                                       ──► further versions, until the secret is replaced
 */

/* If a cell is missing, cell 0 takes the remaining steps later. */
static void remove_secret(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	const struct map_change *c = r->cell.route;

	if (cell_set_next(&c->missing, 0) < DTSS_CELLS_MAX ||
	    (!cell_secret_is_changing(cell_map(n)) && c->version == cell_map(n)->version)) {
		map_finish(n, now, r);
		return;
	}
	cell_secret_advance(n, now);
	map_push(n, now, r, remove_secret);
}

static void remove_told(struct dtss_node *n, struct dtss_time now, struct node_request *r, struct node_request *part)
{
	const struct map_change *c = r->cell.route;

	if (part->answer.result != 0)
		map_refuse(n, r, DTSS_E_STATE,
			   "cell %u was removed, but its schedulers could not be notified (%.300s); stop them",
			   (unsigned)c->request.cell, map_problem_of(part));
	else
		remove_secret(n, now, r);
}

/* request.url is the address of the removed cell if that cell was reachable, and request.token is a secret that it has. */
static void remove_pushed(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	const struct map_change *c = r->cell.route;
	struct dtss_cell_request copy = { .op = DTSS_CELL_SYNC };
	const struct dtss_request sync = map_ask(&copy);

	if (c->request.url == NULL)
		remove_secret(n, now, r);
	else if (map_copy_for(n, &r->keep, (uint32_t)c->request.cell, &copy.copy, &copy.copy_len) < 0 ||
		 cell_ask_url(n, now, r, c->request.url, c->request.token, &sync, remove_told) == NULL)
		map_refuse(n, r, DTSS_E_NOMEM, "%s", dtss_strerror(DTSS_E_NOMEM));
}

/* Returns 1 if a queue still needs the cell, and r was answered. */
static int remove_refuses_queues(struct dtss_node *n, struct dtss_time now, struct node_request *r,
				 const struct cell_map *map)
{
	const struct dtss_cell_request *request = &((struct map_change *)r->cell.route)->request;
	const unsigned cell = (unsigned)request->cell;
	char span[64] = "";

	for (const struct cell_placement *p = map->placements; p != NULL && p < map->placements + map->placement_count;
	     p++) {
		if (cell_list_has(p->cells, cell)) {
			map_refuse(n, r, DTSS_E_STATE,
				   "the queue \"%s\" lives in cell %u; move it first with dtss queue set --cells",
				   p->queue, cell);
			return 1;
		}
		for (size_t i = 0; i < p->previous_count && !(request->flags & DTSS_CELL_FORCE); i++) {
			if (p->previous[i].until_ns <= now.wall_ns || !cell_list_has(p->previous[i].cells, cell) ||
			    cell_set_has(&p->previous[i].empty, cell))
				continue;
			sentence_span(&(struct sentence){ span, sizeof span - 1 },
				      (uint64_t)(p->previous[i].until_ns - now.wall_ns) / NS_PER_MS);
			map_refuse(
				n, r, DTSS_E_STATE,
				"cell %u may hold task keys of the queue \"%s\" for another %s; wait that long, or discard "
				"those keys with --force",
				cell, p->queue, span);
			return 1;
		}
	}
	return 0;
}

int map_pause_orphans(struct dtss_node *n, struct dtss_time now, const struct cell_map *map, uint32_t cell)
{
	struct dtss_queue_settings pause = { .size = sizeof pause, .fields = DTSS_SHARE_PAUSED, .paused = 1 };
	int rc = node_refusal(n, DTSS_REQUEST_QUEUE_SET);

	for (size_t i = 0; rc >= 0 && i < map->placement_count; i++) {
		pause.queue = map->placements[i].queue;
		if (map->placements[i].cells.count == 1 && map->placements[i].cells.numbers[0] == cell &&
		    (rc = node_engine_queue_set(n, now, &pause)) >= 0)
			rc = node_caps_mark_lost(n, now, pause.queue, 1);
	}
	return rc < 0 ? rc : 0;
}

/* A queue that loses its only cell goes back to cell 0. The keys in the other cells keep their home. */
void map_remove_entry(struct cell_map *map, uint32_t cell)
{
	struct cell_entry *entry = (struct cell_entry *)cell_map_find(map, cell);

	memmove(entry, entry + 1, (size_t)(map->cells + --map->cell_count - entry) * sizeof *entry);
	map->removed[cell / 8] |= (uint8_t)(1U << cell % 8);
	for (size_t i = 0; i < map->placement_count; i++) {
		struct cell_placement *p = (struct cell_placement *)&map->placements[i];
		uint8_t *at = memchr(p->cells.numbers, (int)cell, p->cells.count);

		if (at == NULL)
			continue;
		p->version = map->version + 1;
		if (p->cells.count == 1)
			*at = 0;
		else
			memmove(at, at + 1, (size_t)(p->cells.numbers + --p->cells.count - at));
	}
}

static void remove_checked(struct dtss_node *n, struct dtss_time now, struct node_request *r, struct node_request *part)
{
	const struct dtss_cell_view *view = map_view_of(part);
	struct dtss_cell_request *request = &((struct map_change *)r->cell.route)->request;
	const unsigned cell = (unsigned)request->cell;
	char object[sizeof "255"], secret[CELL_SECRET_CAP];
	struct cell_map map;
	int rc;

	if (view == NULL && !(request->flags & DTSS_CELL_FORCE)) {
		map_refuse(n, r, DTSS_E_STATE,
			   "cannot check that cell %u is drained (%.300s); if the cell is lost for good, add --force",
			   cell, map_problem_of(part));
		return;
	}
	if (!map_edit(n, r, &map) || (view != NULL && remove_refuses_queues(n, now, r, &map)))
		return;
	if (view != NULL && (view->unfinished > 0 || view->schedules > 0)) {
		map_refuse(n, r, DTSS_E_STATE, "cell %u is not drained (unfinished tasks: %llu, schedules: %llu)", cell,
			   (unsigned long long)view->unfinished, (unsigned long long)view->schedules);
		return;
	}
	if (cell_map_find(&map, cell) == NULL) {
		map_refuse(n, r, DTSS_E_BUSY, "the cell map has changed; try again");
		return;
	}
	rc = map_pause_orphans(n, now, &map, cell);
	if (rc < 0) {
		map_refuse(n, r, rc, "cannot pause the queues of cell %u: %s", cell, dtss_strerror(rc));
		return;
	}
	/* Safe to delete: the cell has reported that it is drained, or an admin has declared it lost. Its store is not changed. */
	request->url = view != NULL ? cell_map_find(&map, cell)->url : NULL;
	cell_secret_text(map.secrets[CELL_SECRET_CURRENT], secret);
	request->token = keep_string(&r->keep, secret);
	cell_secret_renew(&map, request->secret);
	map_remove_entry(&map, cell);
	cell_set_add(&map.recovery.edited, cell);
	(void)snprintf(object, sizeof object, "%u", cell % DTSS_CELLS_MAX);
	map_commit(n, now, r, &map, "cell.remove", object, remove_pushed);
}

void map_remove_cell(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	const struct dtss_request status = map_ask(&(struct dtss_cell_request){ .op = DTSS_CELL_STATUS });
	const struct dtss_cell_request *request = &((struct map_change *)r->cell.route)->request;
	const uint64_t cell = request->cell;

	if (request->secret == NULL)
		node_answer_invalid(n, r, "secret", "random bytes for the secret that replaces the removed cell's");
	else if (cell == 0)
		map_refuse(n, r, DTSS_E_STATE,
			   "cell 0 cannot be removed, because it stores the list of cells and the tokens");
	else if (cell < DTSS_CELLS_MAX && cell_map_removed(cell_map(n), (uint32_t)cell))
		map_push(n, now, r, remove_secret);
	else if (cell >= DTSS_CELLS_MAX || cell_map_find(cell_map(n), (uint32_t)cell) == NULL)
		map_refuse(n, r, DTSS_E_NOT_FOUND, "there is no cell %llu; dtss cell ls lists the cells",
			   (unsigned long long)cell);
	else if (cell_ask(n, now, r, (uint32_t)cell, &status, CELL_ASK_LOCAL | CELL_ASK_SYSTEM, remove_checked) == NULL)
		map_refuse(n, r, DTSS_E_NOMEM, "%s", dtss_strerror(DTSS_E_NOMEM));
}
