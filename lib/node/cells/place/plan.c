/* SPDX-License-Identifier: MIT */
#include "node/cells/place/plan.h"

#include <stdio.h>
#include <string.h>
#include "base/hash.h"
#include "codec/cut.h"
#include "core/driver.h"
#include "node/access/access.h"

/*
 * Computes the cell of each task. The cell of a task with a key depends on the request, the map and the names that already
 * exist. lookup.c makes sure that no other cell has the key.
 */
#define PLACE_TEXT_MAX 64 /* of each side of a conflict, so that the message fits into a response */
#define PLACE_NAME_MAX 24
#define PLACE_KEY_DIGITS 32
#define PLACE_GROUP_DIGITS 12

/* The hash decides where stored keys are, so it must never change. */
uint64_t place_hash(const char *name)
{
	return name != NULL ? hash_bytes(0, 0, name, strlen(name)) : hash_bytes(0, 0, "", 0);
}

struct cell_set place_cells(struct cell_list list)
{
	struct cell_set cells = { { 0 } };

	for (size_t i = 0; i < list.count; i++)
		cell_set_add(&cells, list.numbers[i]);
	return cells;
}

/* Rendezvous hashing (Thaler and Ravishankar, 1998). */
uint32_t place_choose(const struct cell_set *cells, uint64_t hash)
{
	uint32_t best = PLACE_NOWHERE;
	uint64_t highest = 0;

	CELL_SET_EACH (cell, cells) {
		const uint64_t weight = hash_word(hash + hash_word(cell));

		if (weight >= highest) {
			highest = weight;
			best = cell;
		}
	}
	return best;
}

/* Returns 0 if the sets have no cell in common. */
static int place_intersect(struct cell_set *set, const struct cell_set *other)
{
	uint64_t any = 0;

	for (size_t i = 0; i < sizeof set->bits / sizeof set->bits[0]; i++)
		any |= set->bits[i] &= other->bits[i];
	return any != 0;
}

/* ---- generated names, which must not choose a cell as the user's names do ---- */

/* Returns what follows the prefix and that many hexadecimal digits, or NULL if the text does not start with them. */
static const char *place_skip_random(const char *text, const char *prefix, size_t digits)
{
	const size_t len = strlen(prefix);

	if (text == NULL || strncmp(text, prefix, len) != 0 || strspn(text + len, "0123456789abcdef") != digits)
		return NULL;
	return text + len + digits;
}

/* Every release of dtss(1) gives a task without a key a random one, only to repeat its own request. */
const char *place_key(const struct dtss_task_spec *spec)
{
	const char *rest = place_skip_random(spec->key, "dtss-", PLACE_KEY_DIGITS);

	return rest != NULL && *rest == '\0' ? NULL : spec->key;
}

/* dtssd derives the key of a row without one from the row's random ref. */
const char *place_task_key(const struct place_plan *plan, size_t i)
{
	const char *key = place_key(&plan->specs[i]);

	if (key == NULL || plan->fixed.kind != PLACE_OUTBOX || strlen(key) < strlen("outbox-"))
		return key;
	return place_skip_random(key, "outbox-", strlen(key) - strlen("outbox-")) != NULL ? NULL : key;
}

/* dtss(1) numbers its random key for the tasks of a file, as submit.c does for a request. Such keys have a common home. */
uint64_t place_key_hash(const char *key)
{
	const char *rest = place_skip_random(key, "dtss-", PLACE_KEY_DIGITS);

	rest = rest != NULL ? rest : place_skip_random(key, PLACE_REQUEST_KEY, PLACE_KEY_DIGITS);
	return rest != NULL && *rest == '-' ? hash_bytes(0, 0, key, (size_t)(rest - key)) : place_hash(key);
}

/* dtss(1) gives each task a key, and a linked node repeats a submit only in the same cell. Its hash is the request's type. */
int place_is_generated_once(const struct node_request *r)
{
	const char *rest = place_skip_random(r->once->key, "dtss-", PLACE_KEY_DIGITS);

	return (rest != NULL && *rest == '/') || (r->sender.guest != NULL && r->once->hash == DTSS_REQUEST_SUBMIT);
}

/* Python's submit_many() makes up a group only to count its jobs. */
const char *place_group(const struct dtss_task_spec *spec)
{
	const size_t suffix = strlen("-dtss-") + PLACE_GROUP_DIGITS;
	const char *group = group_of(spec);
	const size_t len = group != NULL ? strlen(group) : 0;

	return len > suffix && place_skip_random(group + len - suffix, "-dtss-", PLACE_GROUP_DIGITS) != NULL ? NULL :
													       group;
}

/* ---- workers ---- */

const char *const *place_worker_tag(const struct dtss_task_spec *spec)
{
	for (size_t i = 0; spec->tags != NULL && i < spec->tag_count && i < DTSS_TASK_TAGS_MAX; i++)
		if (spec->tags[i] != NULL && strncmp(spec->tags[i], DTSS_TAG_ON, strlen(DTSS_TAG_ON)) == 0)
			return &spec->tags[i];
	return NULL;
}

const char *place_worker(const struct place_plan *plan, size_t i)
{
	const char *const *tag = place_worker_tag(&plan->specs[i]);

	return tag != NULL && !plan->is_schedule && plan->tasks[i].placement->cells.count > 1 ?
		       *tag + strlen(DTSS_TAG_ON) :
		       NULL;
}

/* ---- units ---- */

static uint32_t place_unit(struct place_task *tasks, size_t i)
{
	while (tasks[i].unit != i)
		i = tasks[i].unit = tasks[tasks[i].unit].unit;
	return (uint32_t)i;
}

static void place_join(struct place_task *tasks, size_t a, size_t b)
{
	const uint32_t x = place_unit(tasks, a), y = place_unit(tasks, b);

	if (x > y)
		tasks[x].unit = y;
	else
		tasks[y].unit = x;
}

/* The table holds the first task of each group, plus 1. Returns the slot for a name. */
static uint32_t *place_group_slot(const struct place_plan *plan, uint32_t *table, const char *name)
{
	const size_t size = 2 * plan->count;
	size_t at = (size_t)(place_hash(name) % size);

	while (table[at] != 0 && strcmp(place_group(&plan->specs[table[at] - 1]), name) != 0)
		at = (at + 1) % size;
	return &table[at];
}

static void place_connect(struct place_plan *plan, uint32_t *table, int is_one_unit)
{
	for (size_t i = 0; i < plan->count; i++) {
		const char *group = place_group(&plan->specs[i]);
		uint32_t *slot = group != NULL ? place_group_slot(plan, table, group) : NULL;

		plan->tasks[i].unit = is_one_unit ? 0 : (uint32_t)i;
		if (slot != NULL && *slot == 0)
			*slot = (uint32_t)i + 1;
		else if (slot != NULL)
			place_join(plan->tasks, i, *slot - 1);
	}
	for (size_t i = 0; i < plan->count; i++) {
		const struct dtss_task_spec *spec = &plan->specs[i];
		const uint32_t first = spec->after_group != NULL ? *place_group_slot(plan, table, spec->after_group) :
								   0;

		plan->tasks[i].awaits_sibling = first != 0;
		if (first != 0)
			place_join(plan->tasks, i, first - 1);
		for (size_t k = 0; k < spec->after_count; k++)
			if (spec->after[k].task.v - DTSS_TASK_SIBLING < plan->count)
				place_join(plan->tasks, i, (size_t)(spec->after[k].task.v - DTSS_TASK_SIBLING));
	}
	for (size_t i = 0; i < plan->count; i++)
		plan->tasks[i].unit = place_unit(plan->tasks, i);
}

/* The cell that executes the request sets the owner, and knows the groups and the caps. */
static int place_refuses_rights(struct dtss_node *n, struct node_request *r, struct dtss_task_spec spec, size_t index)
{
	spec.owner = r->principal->name;
	return node_admit_refuse(n, r, r->principal, &spec, ADMISSION_RIGHTS_ONLY, index);
}

/* The queue is authorised here, because another cell cannot tell a missing queue from the name "default". */
int place_begin(struct dtss_node *n, struct node_request *r, struct place_plan *plan,
		const struct dtss_task_spec *first, size_t count)
{
	uint32_t *table = keep_array(&r->keep, 2 * count, sizeof *table);

	plan->specs = keep_array(&r->keep, count, sizeof *plan->specs);
	plan->tasks = keep_array(&r->keep, count, sizeof *plan->tasks);
	plan->count = count;
	if (r->keep.failed) {
		node_answer(n, r, DTSS_E_NOMEM, 0);
		return 1;
	}
	for (size_t i = 0; i < count; i++) {
		struct dtss_task_spec *spec = &plan->specs[i];

		(void)size_import(spec, sizeof *spec, (const char *)first + i * first->size);
		if (r->principal != NULL &&
		    (node_access_default_queue(n, r, r->principal, spec) || place_refuses_rights(n, r, *spec, i)))
			return 1;
		for (size_t name = 0; name < PLACE_NAMES; name++)
			plan->tasks[i].found[name] = PLACE_NOWHERE;
	}
	place_connect(plan, table, plan->is_schedule || r->workflow != NULL);
	return 0;
}

/* ---- ties ---- */

/* A task whose key exists creates nothing, so neither its queue nor its other fields matter. */
static int place_exists(const struct place_task *task)
{
	return task->found[PLACE_ITS_KEY] != PLACE_NOWHERE;
}

static int place_conflict(struct place_plan *plan, size_t i, struct place_tie a, struct place_tie b)
{
	plan->refused = i;
	plan->conflict[0] = a;
	plan->conflict[1] = b;
	return 0;
}

static struct place_tie place_queue(const struct place_plan *plan, size_t i)
{
	return (struct place_tie){ PLACE_QUEUE, PLACE_NOWHERE, access_queue(&plan->specs[i]), i };
}

/* Returns 0 after a conflict, as do the next functions. */
static int place_tie(struct place_plan *plan, size_t i, struct place_tie tie)
{
	struct place_tie *unit = &plan->tasks[plan->tasks[i].unit].tie;

	if (unit->kind == PLACE_FREE)
		*unit = tie;
	return unit->cell == tie.cell || place_conflict(plan, i, *unit, tie);
}

static int place_tie_name(struct place_plan *plan, size_t i, uint32_t kind, const char *name)
{
	const struct cell_set cells = place_cells(plan->tasks[i].placement->cells);

	return place_tie(plan, i, (struct place_tie){ kind, place_choose(&cells, place_hash(name)), name, 0 });
}

/* A new group may have tasks in several queues, so it goes to a cell that has them all. */
static int place_tie_group(struct place_plan *plan, size_t i, const char *name, uint32_t cell)
{
	if (name == NULL || plan->is_workflow)
		return 1;
	if (cell == PLACE_NOWHERE)
		cell = place_choose(&plan->tasks[plan->tasks[i].unit].cells, place_hash(name));
	return place_tie(plan, i, (struct place_tie){ PLACE_GROUP, cell, name, 0 });
}

/* A worker that has moved is offline in its old cell until that cell forgets it. */
static int place_tie_worker(struct place_plan *plan, size_t i, const char *name)
{
	const uint32_t *found = plan->tasks[i].found;
	const uint32_t cell =
		found[found[PLACE_ONLINE_WORKER] != PLACE_NOWHERE ? PLACE_ONLINE_WORKER : PLACE_KNOWN_WORKER];
	const struct place_tie tie = { PLACE_WORKER, cell, name, 0 };

	return cell != PLACE_NOWHERE ? place_tie(plan, i, tie) : place_conflict(plan, i, tie, place_queue(plan, i));
}

static int place_tie_task(struct place_plan *plan, size_t i)
{
	const struct dtss_task_spec *spec = &plan->specs[i];
	const struct place_task *task = &plan->tasks[i];
	const char *group = place_group(spec), *worker = place_worker(plan, i);

	if (place_exists(task))
		return place_tie(plan, i, (struct place_tie){ PLACE_KEY, task->found[PLACE_ITS_KEY], spec->key, 0 });
	for (size_t k = 0; k < spec->after_count; k++) {
		const uint64_t id = spec->after[k].task.v;

		if (id <= DTSS_TASK_ID_MAX &&
		    !place_tie(plan, i, (struct place_tie){ PLACE_TASK, (uint32_t)DTSS_TASK_CELL(id), NULL, id }))
			return 0;
	}
	if (!place_tie_group(plan, i, spec->after_group, task->found[PLACE_AWAITED_GROUP]))
		return 0;
	if (!place_tie_group(plan, i, group, task->found[PLACE_ITS_GROUP]))
		return 0;
	if (spec->singleton && !place_tie_name(plan, i, PLACE_SINGLETON, spec->name != NULL ? spec->name : ""))
		return 0;
	if (spec->debounce != NULL && !place_tie_name(plan, i, PLACE_DEBOUNCE, spec->debounce))
		return 0;
	return worker == NULL || place_tie_worker(plan, i, worker);
}

/* Narrows the cells of a unit to those of one more queue. */
static int place_narrow(struct place_plan *plan, size_t i)
{
	struct place_task *task = &plan->tasks[i], *unit = &plan->tasks[task->unit];
	const struct cell_set cells = place_cells(task->placement->cells);
	size_t other = task->unit;

	if (task == unit) {
		memset(&unit->cells, 0xff, sizeof unit->cells);
		unit->tie.kind = PLACE_FREE;
	}
	if (place_exists(task) || place_intersect(&unit->cells, &cells))
		return 1;
	while (plan->tasks[other].unit != task->unit || plan->tasks[other].placement == task->placement)
		other++;
	return place_conflict(plan, i, place_queue(plan, other), place_queue(plan, i));
}

const char *place_awaited(const struct place_plan *plan, size_t i)
{
	const char *name = plan->specs[i].after_run;

	return name != NULL && name[0] != '\0' && plan->tasks[i].placement->cells.count > 1 ? name : NULL;
}

/* Only the cell of a schedule accepts a wait for it, so no hash may choose another. */
static void place_narrow_to_awaited(struct place_plan *plan, size_t i)
{
	const uint32_t cell = plan->tasks[i].found[PLACE_AWAITED_SCHEDULE];
	struct cell_set *cells = &plan->tasks[plan->tasks[i].unit].cells;

	if (cell != PLACE_NOWHERE && cell_set_has(cells, cell)) {
		memset(cells, 0, sizeof *cells);
		cell_set_add(cells, cell);
	}
}

/* Ties a unit that has a key but no other reason for a cell, and checks the tie against the task's queue. */
static int place_check_task(struct place_plan *plan, size_t i)
{
	const struct place_task *task = &plan->tasks[i];
	struct place_task *unit = &plan->tasks[task->unit];
	const char *key = place_task_key(plan, i);

	/* The key of a request does not tie its tasks, so that they can stay in one piece. */
	if (unit->tie.kind == PLACE_FREE && key != NULL &&
	    place_skip_random(key, PLACE_REQUEST_KEY, PLACE_KEY_DIGITS) == NULL)
		unit->tie = (struct place_tie){ PLACE_KEY, place_choose(&unit->cells, place_key_hash(key)), key, 0 };
	if (unit->tie.kind == PLACE_FREE || place_exists(task) || cell_list_has(task->placement->cells, unit->tie.cell))
		return 1;
	return place_conflict(plan, i, unit->tie, place_queue(plan, i));
}

static int place_fix(struct place_plan *plan, size_t i)
{
	const struct place_task *task = &plan->tasks[i];

	if (!place_exists(task) && !cell_list_has(task->placement->cells, plan->fixed.cell))
		return place_conflict(plan, i, plan->fixed, place_queue(plan, i));
	return place_tie(plan, i, plan->fixed);
}

/* ---- the result ---- */

static uint32_t place_pick(const struct place_plan *plan, const struct cell_set *cells)
{
	return cell_set_has(cells, plan->preferred) ? plan->preferred : place_choose(cells, plan->spread);
}

/* A request stays in one piece if any cell can take all of it. */
static void place_assign(struct place_plan *plan)
{
	struct cell_set common;
	int is_whole = 1;

	memset(&common, 0xff, sizeof common);
	memset(&plan->used, 0, sizeof plan->used);
	for (size_t i = 0; i < plan->count; i++) {
		struct place_task *task = &plan->tasks[i];

		if (task->unit == i && task->tie.kind != PLACE_FREE) {
			memset(&task->cells, 0, sizeof task->cells);
			cell_set_add(&task->cells, task->tie.cell);
		}
		if (task->unit == i)
			is_whole = place_intersect(&common, &task->cells);
	}
	for (size_t i = 0; i < plan->count; i++) {
		struct place_task *task = &plan->tasks[i];

		if (task->unit != i || (is_whole && i > 0))
			task->cell = plan->tasks[is_whole ? 0 : task->unit].cell;
		else
			task->cell = place_pick(plan, is_whole ? &common : &task->cells);
		cell_set_add(&plan->used, task->cell);
	}
}

int place_solve(struct place_plan *plan, const struct cell_map *map)
{
	int solved = 1;

	plan->version = map->version;
	for (size_t i = 0; i < plan->count; i++)
		plan->tasks[i].placement = cell_map_placement(map, plan->specs[i].queue);
	for (size_t i = 0; solved && i < plan->count; i++)
		solved = place_narrow(plan, i);
	for (size_t i = 0; solved && i < plan->count; i++)
		place_narrow_to_awaited(plan, i);
	/* An existing schedule stays in its cell for as long as its queues are there. */
	for (size_t i = 0; solved && i < plan->count && plan->fixed.kind != PLACE_SCHEDULE; i++)
		solved = place_tie_task(plan, i);
	for (size_t i = 0; solved && i < plan->count; i++)
		solved = place_check_task(plan, i);
	for (size_t i = 0; solved && i < plan->count && plan->fixed.kind != PLACE_FREE; i++)
		solved = place_fix(plan, i);
	if (solved)
		place_assign(plan);
	return solved;
}

/* ---- messages ---- */

void place_cells_text(char *ret, size_t cap, const struct cell_set *cells)
{
	char all[sizeof "cells" + (size_t)4 * DTSS_CELLS_MAX];
	const uint32_t first = cell_set_next(cells, 0);
	size_t len =
		(size_t)snprintf(all, sizeof all, cell_set_next(cells, first + 1) < DTSS_CELLS_MAX ? "cells" : "cell");

	CELL_SET_EACH (cell, cells)
		len += (size_t)snprintf(all + len, sizeof all - len, "%c%u", cell == first ? ' ' : ',', (unsigned)cell);
	cut_text(ret, cap, all);
}

static void place_describe(char ret[PLACE_TEXT_MAX], const struct place_plan *plan, const struct place_tie *tie)
{
	static const char *const nouns[] = {
		[PLACE_KEY] = "key",           [PLACE_GROUP] = "group",       [PLACE_SINGLETON] = "singleton",
		[PLACE_DEBOUNCE] = "debounce", [PLACE_QUEUE] = "queue",       [PLACE_WORKER] = "worker",
		[PLACE_SCHEDULE] = "schedule", [PLACE_OUTBOX] = "the outbox", [PLACE_REQUEST] = "the request"
	};
	struct cell_set cells = { { 0 } };
	char name[PLACE_NAME_MAX], where[16];

	cut_text(name, sizeof name, tie->name != NULL ? tie->name : "");
	if (tie->kind == PLACE_WORKER && tie->cell == PLACE_NOWHERE) {
		(void)snprintf(ret, PLACE_TEXT_MAX, "worker \"%s\" is not registered in any cell", name);
		return;
	}
	if (tie->kind == PLACE_QUEUE)
		cells = place_cells(plan->tasks[tie->task].placement->cells);
	else
		cell_set_add(&cells, tie->cell);
	place_cells_text(where, sizeof where, &cells);
	if (tie->kind == PLACE_TASK)
		(void)snprintf(ret, PLACE_TEXT_MAX, "task %llu is in %s", (unsigned long long)tie->task, where);
	else if (tie->name != NULL)
		(void)snprintf(ret, PLACE_TEXT_MAX, "%.10s \"%s\" is in %s", nouns[tie->kind], name, where);
	else
		(void)snprintf(ret, PLACE_TEXT_MAX, "%s is for %s", nouns[tie->kind], where);
}

/* Returns the field of the specification that has caused a tie, or NULL. */
static const char *place_field(const struct place_tie *tie)
{
	static const char *const fields[PLACE_REQUEST + 1] = {
		[PLACE_TASK] = "after",          [PLACE_KEY] = "key",           [PLACE_GROUP] = "group",
		[PLACE_SINGLETON] = "singleton", [PLACE_DEBOUNCE] = "debounce",
	};

	return fields[tie->kind];
}

void place_refuse(struct dtss_node *n, struct node_request *r, const struct place_plan *plan)
{
	const struct place_tie *ties = plan->conflict;
	const char *name = place_field(&ties[1]) != NULL ? place_field(&ties[1]) : place_field(&ties[0]);
	char first[PLACE_TEXT_MAX], second[PLACE_TEXT_MAX], field[sizeof r->field], expected[sizeof r->expected];
	const struct dtss_problem problem = { field, expected, plan->refused };

	place_describe(first, plan, &ties[0]);
	place_describe(second, plan, &ties[1]);
	(void)snprintf(field, sizeof field, "%s%s", plan->is_schedule ? "task." : "", name != NULL ? name : "queue");
	(void)snprintf(expected, sizeof expected, "a single cell, but %s and %s; see dtss_cells(7)", first, second);
	for (size_t i = 0; i < 2; i++)
		if (ties[i].kind == PLACE_TASK && cell_map_removed(cell_map(n), ties[i].cell))
			(void)snprintf(expected, sizeof expected,
				       "IDs of existing tasks, but task %llu was in cell %u, which was removed",
				       (unsigned long long)ties[i].task, (unsigned)ties[i].cell);
	node_answer_problem(n, r, DTSS_E_INVALID, &problem);
}
