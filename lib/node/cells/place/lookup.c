/* SPDX-License-Identifier: MIT */
#include "node/cells/place/plan.h"

#include <string.h>
#include "codec/forward.h"
#include "core/driver.h"
#include "node/access/access.h"
#include "node/cells/map_change.h"
#include "node/ops/flow/after_run.h"

/*
 * Finds the cells that have the keys, groups and workers of a submit. The question is a SUBMIT with CELL_ASK_LOOKUP, whose
 * specifications have only these names, an enum place_step in priority, and the version of their queue's placement in
 * not_before_ns. The response has a number in place of each ID: 1, plus 2 << enum place_name for each name that the cell has,
 * plus the rival of the key.
 *
 * One ID per key: the hash of a key chooses its home in each placement. A cell creates the key only after these steps:
 *
 *      1. It asks the homes. The current home stores a claim, and each home reports rivals: other cells that have claimed the key.
 *      2. It asks the rivals. They store a claim too.
 *      3. It starts over if its own map, or its own claim for the key, has changed meanwhile.
 *
 * A cell responds only when its durable map has that version, so it will not create the key by an older map afterwards.
 * The usual key is created in its only home and has no claim, so it needs no question.
 *
 * A key that dtss(1) has generated has no home, so its first submit asks nobody. In a repetition, all cells of the queue are its
 * rivals. Their claims stop a first submit that is still under way.
 */
#define LOOKUP_BIT(name) (UINT64_C(2) << (name))
#define LOOKUP_RIVAL_SHIFT 8

static uint64_t lookup_names(const struct dtss_node *n, const struct dtss_task_spec *spec, const char *owner)
{
	const char *group = group_of(spec);
	const char *const *tag = place_worker_tag(spec);
	const uint32_t status = tag != NULL ? worker_status_on(n->sched, *tag + strlen(DTSS_TAG_ON)) : 0;
	struct dtss_group found;
	uint64_t bits = 1;

	bits |= status != 0 ? LOOKUP_BIT(PLACE_KNOWN_WORKER) : 0;
	bits |= status == DTSS_WORKER_ONLINE ? LOOKUP_BIT(PLACE_ONLINE_WORKER) : 0;
	if (spec->key != NULL) {
		const struct dtss_task_spec keyed = { .queue = spec->queue,
						      .key = spec->key,
						      .owner = node_access_key_owner(n, spec, owner) };

		bits |= submit_has_key(n->sched, &keyed) ? LOOKUP_BIT(PLACE_ITS_KEY) : 0;
	}
	if (group != NULL && group_get(n->sched, group, &found) == 0)
		bits |= LOOKUP_BIT(PLACE_ITS_GROUP);
	if (spec->after_group != NULL && group_get(n->sched, spec->after_group, &found) == 0)
		bits |= LOOKUP_BIT(PLACE_AWAITED_GROUP);
	if (spec->after_run != NULL && after_run_target(n, NULL, spec->after_run) != NULL)
		bits |= LOOKUP_BIT(PLACE_AWAITED_SCHEDULE);
	return bits;
}

static const char *lookup_owner(const struct place_plan *plan, size_t i)
{
	return plan->owner != NULL ? plan->owner : plan->specs[i].owner;
}

void place_look_here(const struct dtss_node *n, struct place_plan *plan)
{
	for (size_t i = 0; i < plan->count; i++) {
		const uint64_t bits = lookup_names(n, &plan->specs[i], lookup_owner(plan, i));
		uint32_t *found = plan->tasks[i].found;

		for (size_t name = 0; name < PLACE_NAMES; name++)
			if (bits & LOOKUP_BIT(name) || found[name] == cell_self(n))
				found[name] = bits & LOOKUP_BIT(name) ? cell_self(n) : PLACE_NOWHERE;
	}
}

void place_look_anew(struct dtss_node *n, struct place_plan *plan)
{
	plan->has_names = 0;
	plan->seq = node_engine_seq(n);
	for (size_t i = 0; i < plan->count; i++) {
		struct place_task *task = &plan->tasks[i];

		for (size_t name = 0; name < PLACE_NAMES; name++)
			task->found[name] = PLACE_NOWHERE;
		task->step = place_task_key(plan, i) != NULL ? PLACE_NO_STEP : PLACE_HOMES;
		task->asking = PLACE_NO_STEP;
		task->rival = PLACE_NOWHERE;
		(void)place_claim_get(n, &plan->specs[i], lookup_owner(plan, i), cell_self(n), &task->rival);
	}
}

int place_is_contested(const struct dtss_node *n, const struct place_plan *plan)
{
	for (size_t i = 0; i < plan->count; i++)
		if (place_claim_get(n, &plan->specs[i], lookup_owner(plan, i), 0, NULL) > plan->seq)
			return 1;
	return 0;
}

/*
 * Adds the homes of a key among some cells. The keys of a workflow are GROUP/NAME. They have the group's home as a second one,
 * and only that one is required, so that a workflow does not need every cell.
 */
static void lookup_homes(const struct dtss_task_spec *spec, struct cell_list list, struct cell_set *homes,
			 struct cell_set *required)
{
	const struct cell_set cells = place_cells(list);
	const char *group = place_group(spec);
	uint32_t home = place_choose(&cells, place_key_hash(spec->key));

	cell_set_add(homes, home);
	if (group != NULL && strncmp(spec->key, group, strlen(group)) == 0 && spec->key[strlen(group)] == '/')
		home = place_choose(&cells, place_hash(group));
	cell_set_add(homes, home);
	cell_set_add(required, home);
}

static void lookup_add(struct cell_set *set, const struct cell_set *more, const struct cell_set *except)
{
	for (size_t i = 0; i < sizeof set->bits / sizeof set->bits[0]; i++)
		set->bits[i] |= more->bits[i] & ~except->bits[i];
}

static void lookup_anywhere(const struct cell_placement *placement, struct dtss_time now, struct cell_set *required)
{
	for (size_t i = 0; i < placement->cells.count; i++)
		cell_set_add(required, placement->cells.numbers[i]);
	for (size_t k = 0; k < placement->previous_count; k++) {
		const struct cell_set cells = place_cells(placement->previous[k].cells);

		if (placement->previous[k].until_ns > now.wall_ns)
			lookup_add(required, &cells, &placement->previous[k].empty);
	}
}

/* Takes the next step for the key of a task. Returns 1 if that step has a cell to ask. */
static int lookup_step(const struct dtss_node *n, struct dtss_time now, struct place_plan *plan, size_t i,
		       struct cell_set *all_cells, struct cell_set *all_required)
{
	struct place_task *task = &plan->tasks[i];
	const struct cell_placement *placement = task->placement;
	struct cell_set cells = { { 0 } }, required = cells;

	if (++task->step == PLACE_HOMES)
		lookup_homes(&plan->specs[i], placement->cells, &cells, &required);
	else if (task->rival == PLACE_SEVERAL)
		required = n->cells->members;
	else if (task->rival != PLACE_NOWHERE)
		cell_set_add(&required, task->rival);
	if (plan->is_repeated && place_key(&plan->specs[i]) == NULL)
		lookup_anywhere(placement, now, &required);
	for (size_t k = 0; task->step == PLACE_HOMES && k < placement->previous_count; k++) {
		const struct cell_previous *previous = &placement->previous[k];
		struct cell_set homes = { { 0 } }, needed = homes;

		if (previous->until_ns > now.wall_ns)
			lookup_homes(&plan->specs[i], previous->cells, &homes, &needed);
		lookup_add(&cells, &homes, &previous->empty);
		lookup_add(&required, &needed, &previous->empty);
	}
	cell_set_remove(&cells, cell_self(n));
	cell_set_remove(&required, cell_self(n));
	for (size_t k = 0; k < sizeof cells.bits / sizeof cells.bits[0]; k++) {
		cells.bits[k] = (cells.bits[k] | required.bits[k]) & n->cells->members.bits[k];
		all_cells->bits[k] |= cells.bits[k];
		all_required->bits[k] |= required.bits[k];
	}
	return cell_set_next(&cells, 0) < DTSS_CELLS_MAX;
}

/* Returns 1 if the task names a group, a worker or a schedule that must exist, and no cell is known to have it. */
static int lookup_lacks_name(const struct place_plan *plan, size_t i)
{
	const struct place_task *task = &plan->tasks[i];

	if (task->found[PLACE_ITS_KEY] != PLACE_NOWHERE)
		return 0;
	if (place_worker(plan, i) != NULL && task->found[PLACE_KNOWN_WORKER] == PLACE_NOWHERE)
		return 1;
	if (place_awaited(plan, i) != NULL && task->found[PLACE_AWAITED_SCHEDULE] == PLACE_NOWHERE)
		return 1;
	return plan->specs[i].after_group != NULL && !task->awaits_sibling &&
	       task->found[PLACE_AWAITED_GROUP] == PLACE_NOWHERE;
}

static int lookup_would_create(const struct dtss_node *n, const struct place_task *task, int solved)
{
	return task->found[PLACE_ITS_KEY] == PLACE_NOWHERE && (!solved || task->cell == cell_self(n));
}

/* A group of another queue can be in any cell. The submit goes on without the cells that are down, so sites stay independent. */
static int lookup_needs_names(const struct dtss_node *n, const struct place_plan *plan, int solved)
{
	for (size_t i = 0; i < plan->count; i++) {
		const struct place_task *task = &plan->tasks[i];

		if (!lookup_would_create(n, task, solved) && place_awaited(plan, i) == NULL)
			continue;
		if (lookup_lacks_name(plan, i))
			return 1;
		if (place_group(&plan->specs[i]) != NULL && task->found[PLACE_ITS_GROUP] == PLACE_NOWHERE)
			return 1;
		if (place_worker(plan, i) != NULL && task->found[PLACE_ONLINE_WORKER] == PLACE_NOWHERE)
			return 1;
	}
	return 0;
}

int place_lookup_cells(const struct dtss_node *n, struct dtss_time now, struct place_plan *plan, int solved,
		       struct cell_set *ret_cells, struct cell_set *ret_required)
{
	*ret_cells = *ret_required = (struct cell_set){ { 0 } };
	if (!plan->has_names && lookup_needs_names(n, plan, solved)) {
		plan->has_names = 1;
		*ret_cells = n->cells->members;
		cell_set_remove(ret_cells, cell_self(n));
		if (cell_set_next(ret_cells, 0) < DTSS_CELLS_MAX)
			return 1;
	}
	for (size_t i = 0; i < plan->count; i++) {
		struct place_task *task = &plan->tasks[i];

		task->asking = PLACE_NO_STEP;
		if (plan->specs[i].key == NULL || !lookup_would_create(n, task, solved))
			continue;
		while (task->asking == PLACE_NO_STEP && task->step != PLACE_RIVALS)
			if (lookup_step(n, now, plan, i, ret_cells, ret_required))
				task->asking = task->step;
	}
	return cell_set_next(ret_cells, 0) < DTSS_CELLS_MAX;
}

void place_lookup_ask(struct dtss_node *n, struct dtss_time now, struct node_request *r, const struct place_plan *plan,
		      const struct cell_set *cells, cell_all_done *done)
{
	struct dtss_task_spec *specs = keep_array(&r->keep, plan->count, sizeof *specs);
	struct dtss_pair *labels = keep_array(&r->keep, plan->count, sizeof *labels);
	const struct dtss_request request = { .size = sizeof request,
					      .type = DTSS_REQUEST_SUBMIT,
					      .u.submit = { specs, plan->count } };

	if (r->keep.failed) {
		node_answer(n, r, DTSS_E_NOMEM, 0);
		return;
	}
	for (size_t i = 0; i < plan->count; i++) {
		const struct dtss_task_spec *spec = &plan->specs[i];
		const struct cell_placement *placement = plan->tasks[i].placement;

		labels[i] = (struct dtss_pair){ DTSS_LABEL_GROUP, group_of(spec) };
		specs[i] = (struct dtss_task_spec){ .size = sizeof *specs,
						    .queue = spec->queue,
						    .key = spec->key,
						    .owner = lookup_owner(plan, i),
						    .tags = place_worker_tag(spec),
						    .tag_count = place_worker_tag(spec) != NULL,
						    .labels = &labels[i],
						    .label_count = labels[i].value != NULL,
						    .after_group = spec->after_group,
						    .after_run = place_awaited(plan, i) };
		specs[i].priority = (int32_t)plan->tasks[i].asking;
		if (plan->tasks[i].asking != PLACE_NO_STEP)
			specs[i].not_before_ns = (int64_t)placement->version;
	}
	cell_fan_out(n, now, r, cells, &request, CELL_ASK_LOOKUP | CELL_ASK_SYSTEM, done);
}

static void lookup_note(struct place_task *task, uint32_t cell, uint64_t bits)
{
	for (size_t name = 0; name < PLACE_NAMES; name++)
		if (bits & LOOKUP_BIT(name) && task->found[name] == PLACE_NOWHERE)
			task->found[name] = cell;
	if (task->asking == PLACE_HOMES)
		place_add_rival(&task->rival, (uint32_t)(bits >> LOOKUP_RIVAL_SHIFT));
}

struct node_request *place_lookup_read(struct node_request *r, struct place_plan *plan, const struct cell_set *required)
{
	struct node_request *failed = NULL;
	int needs_failed = 0;

	CELL_PARTS_EACH (part, r) {
		const struct dtss_answer *answer = &part->answer;

		if (answer->result != 0 && !needs_failed) {
			failed = part;
			needs_failed = cell_set_has(required, part->cell.part->cell);
		}
		for (size_t i = 0; answer->result == 0 && i < answer->u.submit.count && i < plan->count; i++)
			lookup_note(&plan->tasks[i], part->cell.part->cell, answer->u.submit.ids[i].v);
	}
	for (size_t i = 0; i < plan->count; i++)
		if (lookup_lacks_name(plan, i) || (needs_failed && plan->tasks[i].asking != PLACE_NO_STEP &&
						   plan->tasks[i].found[PLACE_ITS_KEY] == PLACE_NOWHERE))
			return failed;
	return NULL;
}

const struct cell_placement *place_lookup_moved(const struct place_plan *plan, struct dtss_time now, uint32_t cell)
{
	for (size_t i = 0; i < plan->count; i++) {
		const struct place_task *task = &plan->tasks[i];
		struct cell_set homes = { { 0 } }, current = homes;

		if (task->asking == PLACE_NO_STEP || task->found[PLACE_ITS_KEY] != PLACE_NOWHERE)
			continue;
		if (place_key(&plan->specs[i]) != NULL)
			lookup_homes(&plan->specs[i], task->placement->cells, &homes, &current);
		else
			current = place_cells(task->placement->cells);
		if (!cell_set_has(&current, cell) && map_keys_ms(task->placement, now, cell) > 0)
			return task->placement;
	}
	return NULL;
}

int place_lookup_denies(const struct dtss_answer *answer)
{
	return answer->result == 0 && answer->u.submit.count == 1 &&
	       !(answer->u.submit.ids[0].v & LOOKUP_BIT(PLACE_ITS_KEY));
}

/* ---- the other end ---- */

/* Every cell that is asked gets all tasks of the submit, so it decides itself which claims are its own. */
static int lookup_stores_claim(const struct dtss_node *n, const struct dtss_task_spec *spec)
{
	struct cell_set homes = { { 0 } };

	if (spec->priority == PLACE_HOMES && spec->key != NULL)
		lookup_homes(spec, cell_map_placement(cell_map(n), spec->queue)->cells, &homes, &homes);
	return spec->priority == PLACE_RIVALS || cell_set_has(&homes, cell_self(n));
}

int place_lookup_respond(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			 const struct dtss_task_spec *specs, size_t count)
{
	dtss_task_id *ids;
	int rc = 0;

	for (size_t i = 0; i < count; i++) {
		if ((uint64_t)specs[i].not_before_ns > n->cells->version)
			return 0;
		if (specs[i].priority != PLACE_NO_STEP &&
		    cell_map_placement(cell_map(n), specs[i].queue)->version > r->sender.origin->version) {
			cell_refuse(n, r, DTSS_E_NOT_LEADER, r->sender.origin->cell,
				    PLACE_OLD_MAP); /* The new homes would miss its claim. */
			return 1;
		}
	}
	r->answer.u.submit.ids = ids = keep_array(&r->keep, count, sizeof *ids);
	r->answer.u.submit.known = keep_array(&r->keep, count, sizeof(uint8_t));
	r->answer.u.submit.count = count;
	for (size_t i = 0; i < count && !r->keep.failed && rc >= 0; i++) {
		uint32_t rival = PLACE_NOWHERE;

		(void)place_claim_get(n, &specs[i], specs[i].owner, r->sender.origin->cell, &rival);
		ids[i].v = lookup_names(n, &specs[i], specs[i].owner) | (uint64_t)rival << LOOKUP_RIVAL_SHIFT;
		if (!(ids[i].v & LOOKUP_BIT(PLACE_ITS_KEY)) && lookup_stores_claim(n, &specs[i]))
			rc = place_claim_put(n, now, &specs[i], r->sender.origin->cell);
	}
	r->audit = NULL;
	node_answer(n, r, rc < 0 ? rc : 0,
		    n->quiet ? 0 : node_engine_seq(n)); /* A crash must not undo what is reported. */
	return 1;
}
