/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <string.h>
#include "codec/body/queue_policy.h"
#include "node/cells/map_change.h"
#include "node/ops/task/admission.h"

/*
 * Changes the cells of a queue:
 *
 *      STATUS of the old and new cells ──► settings to the new cells ──► next version ──► push ──► STATUS ──► clean up
 *
 * The old cells become an earlier placement, because they may create keys until the push reaches them. The last step marks
 * those that have no keys after all, so that keyed submissions do not depend on them. Cell 0 regularly asks the others again.
 */
#define PLACE_RECHECK_MS 10000 /* between two queues */

static void set_add_list(struct cell_set *set, struct cell_list list)
{
	for (size_t i = 0; i < list.count; i++)
		cell_set_add(set, list.numbers[i]);
}

static int place_lists_equal(struct cell_list a, struct cell_list b)
{
	return a.count == b.count && memcmp(a.numbers, b.numbers, a.count) == 0;
}

static struct cell_list place_wanted(const struct map_change *c)
{
	return (struct cell_list){ c->request.cells, c->request.cell_count };
}

static void place_ask_status(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			     const struct cell_set *cells, cell_all_done *done)
{
	const struct map_change *c = r->cell.route;
	const struct dtss_request status =
		map_ask(&(struct dtss_cell_request){ .op = DTSS_CELL_STATUS, .queue = c->request.queue });

	cell_fan_out(n, now, r, cells, &status, CELL_ASK_SYSTEM, done);
}

/* Replaces the placement of its queue. Expired earlier placements go, and so do placements that only repeat the default. */
static void place_enter(struct keep *k, struct dtss_time now, struct cell_map *map,
			const struct cell_placement *changed)
{
	struct cell_placement *all = keep_array(k, map->placement_count + 1, sizeof *all);
	size_t count = 0, kept = 0, i = 0;

	if (all == NULL)
		return;
	while (i < map->placement_count && strcmp(map->placements[i].queue, changed->queue) < 0)
		all[count++] = map->placements[i++];
	all[count++] = *changed;
	for (; i < map->placement_count; i++)
		if (strcmp(map->placements[i].queue, changed->queue) != 0)
			all[count++] = map->placements[i];
	for (i = 0; i < count; i++) {
		struct cell_previous *previous = (struct cell_previous *)all[i].previous;
		const size_t before = all[i].previous_count;

		all[i].previous_count = 0;
		for (size_t j = 0; j < before; j++)
			if (previous[j].until_ns > now.wall_ns)
				previous[all[i].previous_count++] = previous[j];
		if (all[i].previous_count > 0 || all[i].cells.count > 1 || all[i].cells.numbers[0] != 0)
			all[kept++] = all[i];
	}
	map->placements = all;
	map->placement_count = kept;
}

/* ---- after the push ---- */

/* A cell that is no longer one of the queue's must not show its old settings. No response depends on the outcome. */
static void place_clear_settings(struct dtss_node *n, struct dtss_time now, const struct map_change *c, uint32_t cell)
{
	const struct dtss_queue_settings none = { .size = sizeof none,
						  .queue = c->request.queue,
						  .fields = MAP_QUEUE_FIELDS | (c->rules != 0 ? DTSS_SHARE_POLICY : 0),
						  .policy.remove = c->rules != 0 ? QUEUE_RULES_ALL : 0 };
	const struct dtss_request set = { .size = sizeof set,
					  .type = DTSS_REQUEST_QUEUE_SET,
					  .u.queue_settings = &none };

	(void)cell_ask(n, now, NULL, cell, &set, CELL_ASK_LOCAL | CELL_ASK_SYSTEM, NULL);
}

/* Returns 1 if a submission has raced with the change and left tasks outside the queue's cells, and r was answered. */
static int place_reports_stranded(struct dtss_node *n, struct node_request *r, struct cell_list cells)
{
	CELL_PARTS_EACH (part, r) {
		const struct dtss_cell_view *view = map_view_of(part);

		if (view == NULL || view->unfinished == 0 || cell_list_has(cells, view->number))
			continue;
		map_refuse(
			n, r, DTSS_E_STATE,
			"the queue has moved, but tasks were submitted to it meanwhile (unfinished tasks in cell %u: "
			"%llu); keep a worker there until they have finished, and then repeat the command",
			(unsigned)view->number, (unsigned long long)view->unfinished);
		return 1;
	}
	return 0;
}

/* Returns 1 if the STATUS of a cell has changed the earlier placements of a queue. One without any key expires. */
static int place_mark_empty(const struct cell_placement *placement, const struct dtss_cell_view *view)
{
	int changed = 0;

	if (view == NULL || view->version < placement->version || view->keys)
		return 0;
	for (size_t i = 0; i < placement->previous_count; i++) {
		struct cell_previous *previous = (struct cell_previous *)&placement->previous[i];
		size_t empty = 0;

		if (!cell_list_has(previous->cells, view->number) || cell_set_has(&previous->empty, view->number))
			continue;
		cell_set_add(&previous->empty, view->number);
		CELL_SET_EACH (cell, &previous->empty)
			empty++;
		previous->until_ns = empty < previous->cells.count ? previous->until_ns : 0;
		changed = 1;
	}
	return changed;
}

static void place_clean(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	const struct map_change *c = r->cell.route;
	struct cell_placement placement;
	struct cell_map map;
	int changed = 0;

	if (!map_edit(n, r, &map))
		return;
	placement = *cell_map_placement(&map, c->request.queue);
	if (place_reports_stranded(n, r, placement.cells))
		return;
	CELL_PARTS_EACH (part, r) {
		const struct dtss_cell_view *view = map_view_of(part);

		changed |= place_mark_empty(&placement, view);
		if (view != NULL && !cell_list_has(placement.cells, view->number))
			place_clear_settings(n, now, c, view->number);
	}
	if (!changed) {
		map_finish(n, now, r);
		return;
	}
	place_enter(&r->keep, now, &map, &placement);
	map_commit(n, now, r, &map, NULL, NULL, map_finish);
}

/* Returns the cells of the earlier placements that may still have keys. */
static struct cell_set place_holders(const struct dtss_node *n, const struct cell_placement *placement)
{
	struct cell_set holders = { { 0 } };

	for (const struct cell_previous *p = placement->previous;
	     p != NULL && p < placement->previous + placement->previous_count; p++)
		for (size_t i = 0; i < p->cells.count; i++)
			if (cell_set_has(&n->cells->members, p->cells.numbers[i]) &&
			    !cell_set_has(&p->empty, p->cells.numbers[i]))
				cell_set_add(&holders, p->cells.numbers[i]);
	return holders;
}

uint64_t map_keys_ms(const struct cell_placement *placement, struct dtss_time now, uint32_t cell)
{
	int64_t until_ns = now.wall_ns;

	for (size_t i = 0; i < placement->previous_count; i++) {
		const struct cell_previous *p = &placement->previous[i];

		if (cell_list_has(p->cells, cell) && !cell_set_has(&p->empty, cell) && p->until_ns > until_ns)
			until_ns = p->until_ns;
	}
	return (uint64_t)(until_ns - now.wall_ns) / NS_PER_MS;
}

static void place_pushed(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	const struct map_change *c = r->cell.route;
	const struct cell_set earlier = place_holders(n, cell_map_placement(cell_map(n), c->request.queue));

	cell_forget(n, r);
	if (cell_set_next(&earlier, 0) < DTSS_CELLS_MAX)
		place_ask_status(n, now, r, &earlier, place_clean);
	else
		map_finish(n, now, r);
}

/* A cell with unfinished tasks that the queue has left stays, so that a repeated change still reports them. */
static void place_rechecked(struct dtss_node *n, struct dtss_time now, struct node_request *whole,
			    struct node_request *part)
{
	const struct dtss_cell_view *view = map_view_of(part);
	struct cell_placement placement;
	struct cell_map map;

	(void)whole;
	if (view == NULL || view->keys || part->answer.u.cells->settings == NULL || !map_amend(n, &part->keep, &map))
		return;
	placement = *cell_map_placement(&map, part->answer.u.cells->settings->queue);
	if ((view->unfinished > 0 && !cell_list_has(placement.cells, view->number)) ||
	    !place_mark_empty(&placement, view))
		return;
	place_enter(&part->keep, now, &map, &placement);
	if (!part->keep.failed)
		(void)cell_map_put(n, now, &map);
}

void map_recheck_keys(struct dtss_node *n, struct dtss_time now)
{
	const struct cell_map *map = cell_map(n);

	if (now.mono_ns < n->map->recheck_ns)
		return;
	n->map->recheck_ns = node_ns_after(now, PLACE_RECHECK_MS);
	for (size_t left = map->placement_count; left > 0; left--) {
		const struct cell_placement *placement = &map->placements[n->map->rechecked++ % map->placement_count];
		const struct cell_set holders = place_holders(n, placement);
		const struct dtss_request status =
			map_ask(&(struct dtss_cell_request){ .op = DTSS_CELL_STATUS, .queue = placement->queue });

		CELL_SET_EACH (cell, &holders) {
			(void)cell_ask(n, now, NULL, cell, &status, CELL_ASK_LOCAL | CELL_ASK_SYSTEM, place_rechecked);
			left = 1;
		}
	}
}

/* ---- the change ---- */

/* Returns 1 if a part has failed, and r was answered. */
static int place_refuses_failed(struct dtss_node *n, struct node_request *r)
{
	CELL_PARTS_EACH (part, r) {
		if (part->answer.result == 0)
			continue;
		map_refuse(
			n, r, DTSS_E_STATE,
			"the queue was not changed, because its old and new cells must respond, and cell %u did not: %.300s",
			(unsigned)part->cell.part->cell, map_problem_of(part));
		return 1;
	}
	return 0;
}

static void place_refuse_history(struct dtss_node *n, struct dtss_time now, struct node_request *r,
				 const struct cell_placement *placement)
{
	int64_t first_ns = INT64_MAX;
	char span[64] = "";

	for (size_t i = 0; i < CELL_PREVIOUS_MAX; i++)
		first_ns = placement->previous[i].until_ns < first_ns ? placement->previous[i].until_ns : first_ns;
	sentence_span(&(struct sentence){ span, sizeof span - 1 }, (uint64_t)(first_ns - now.wall_ns) / NS_PER_MS);
	map_refuse(n, r, DTSS_E_STATE,
		   "the queue has task keys from %d different earlier sets of cells, which is the limit; try again "
		   "in %s, when the oldest keys have expired (the setting key_ttl_ms)",
		   CELL_PREVIOUS_MAX, span);
}

static void place_store(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	const struct map_change *c = r->cell.route;
	struct cell_previous *previous = keep_array(&r->keep, CELL_PREVIOUS_MAX + 1, sizeof *previous);
	struct cell_placement placement = { c->request.queue, 0, place_wanted(c), previous, 0 };
	int64_t until_ns = now.wall_ns + (int64_t)(c->key_ttl_ms * NS_PER_MS);
	const struct cell_placement *old;
	char object[2 * DTSS_NAME_LEN_MAX];
	struct cell_set wanted = { { 0 } };
	struct cell_map map;

	if (place_refuses_failed(n, r) || !map_edit(n, r, &map))
		return;
	old = cell_map_placement(&map, c->request.queue);
	for (size_t i = 0; i < old->previous_count;
	     i++) /* The same cells give a key the same home, so one entry serves. */
		if (!place_lists_equal(old->previous[i].cells, old->cells))
			previous[placement.previous_count++] = old->previous[i];
		else if (old->previous[i].until_ns > until_ns)
			until_ns = old->previous[i].until_ns;
	previous[placement.previous_count++] = (struct cell_previous){ old->cells, .until_ns = until_ns };
	placement.version = map.version + 1;
	place_enter(&r->keep, now, &map, &placement);
	set_add_list(&wanted, placement.cells);
	(void)snprintf(object, sizeof object, "%s %s", c->request.queue, map_set_text(r, &wanted));
	if (cell_map_placement(&map, c->request.queue)->previous_count > CELL_PREVIOUS_MAX)
		place_refuse_history(n, now, r, cell_map_placement(&map, c->request.queue));
	else if (map.placement_count > DTSS_CELL_QUEUES_MAX)
		map_refuse(n, r, DTSS_E_TOO_BIG, "at most %d queues can live outside cell 0", DTSS_CELL_QUEUES_MAX);
	else
		map_commit(n, now, r, &map, "queue.place", object, place_pushed);
}

/* Returns 1 if that old cell keeps the queue from moving, and r was answered. */
static int place_refuses_view(struct dtss_node *n, struct node_request *r, const struct dtss_cell_view *view)
{
	const struct map_change *c = r->cell.route;

	if (view->unfinished > 0)
		map_refuse(
			n, r, DTSS_E_STATE,
			"the queue \"%s\" is not drained (unfinished tasks in cell %u: %llu); wait for them, or cancel "
			"them and wait until they have stopped",
			c->request.queue, (unsigned)view->number, (unsigned long long)view->unfinished);
	else if (view->schedules > 0 && !cell_list_has(place_wanted(c), view->number))
		map_refuse(
			n, r, DTSS_E_STATE,
			"cell %u has schedules that submit to the queue \"%s\"; keep that cell in --cells, or remove the "
			"schedules and add them again afterwards",
			(unsigned)view->number, c->request.queue);
	else
		return 0;
	return 1;
}

static void place_checked(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	struct map_change *c = r->cell.route;
	const struct cell_list old = cell_map_placement(cell_map(n), c->request.queue)->cells;
	struct dtss_request set = { .size = sizeof set, .type = DTSS_REQUEST_QUEUE_SET };
	struct cell_set added = { { 0 } };

	if (place_refuses_failed(n, r))
		return;
	CELL_PARTS_EACH (part, r) {
		const struct dtss_cell_view *view = map_view_of(part);

		if (view == NULL || !cell_list_has(old, view->number)) {
			cell_set_add(&added, part->cell.part->cell);
			continue;
		}
		if (place_refuses_view(n, r, view))
			return;
		if (set.u.queue_settings == NULL)
			set.u.queue_settings = part->answer.u.cells->settings;
		if (view->key_ttl_ms > c->key_ttl_ms)
			c->key_ttl_ms = view->key_ttl_ms;
	}
	c->rules = set.u.queue_settings != NULL ? set.u.queue_settings->policy.set : 0;
	if (cell_set_next(&added, 0) < DTSS_CELLS_MAX)
		cell_fan_out(n, now, r, &added, &set, CELL_ASK_SYSTEM, place_store);
	else
		place_store(n, now, r);
}

/* Sorts the cells of the request. Returns 1 if they are invalid, and r was answered. */
static int place_refuses_cells(struct dtss_node *n, struct node_request *r, struct cell_set *ret_cells)
{
	const struct dtss_cell_request *request = &((struct map_change *)r->cell.route)->request;
	uint8_t *sorted = (uint8_t *)request->cells;

	if (request->queue == NULL || request->queue[0] == '\0' || request->cell_count == 0) {
		map_refuse(n, r, DTSS_E_INVALID, "expected the name of a queue and at least one cell");
		return 1;
	}
	if (strcmp(request->queue, "*") == 0) {
		map_refuse(n, r, DTSS_E_INVALID,
			   "\"*\" cannot be placed, because unlisted queues always live in cell 0; place each queue by "
			   "its name, such as default");
		return 1;
	}
	for (size_t i = 0; i < request->cell_count; i++) {
		const unsigned cell = request->cells[i];

		if (cell_map_find(cell_map(n), cell) == NULL)
			map_refuse(n, r, DTSS_E_INVALID, "there is no cell %u; dtss cell ls lists the cells", cell);
		else if (cell_set_has(ret_cells, cell))
			map_refuse(n, r, DTSS_E_INVALID, "cell %u is listed twice", cell);
		else {
			cell_set_add(ret_cells, cell);
			continue;
		}
		return 1;
	}
	CELL_SET_EACH (cell, ret_cells)
		*sorted++ = (uint8_t)cell;
	return 0;
}

void map_place_queue(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	const struct map_change *c = r->cell.route;
	struct cell_set cells = { { 0 } };
	struct cell_list old;

	if (place_refuses_cells(n, r, &cells))
		return;
	old = cell_map_placement(cell_map(n), c->request.queue)->cells;
	set_add_list(&cells, old);
	if (place_lists_equal(old, place_wanted(c)))
		map_push(n, now, r, place_pushed);
	else if (node_caps_are_lost(n, c->request.queue))
		map_refuse(
			n, r, DTSS_E_STATE,
			"the queue has lost its caps with its cell; restore them, and run dtss queue resume before you move it");
	else
		place_ask_status(n, now, r, &cells, place_checked);
}
