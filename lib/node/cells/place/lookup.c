/* SPDX-License-Identifier: MIT */
#include "node/cells/place/plan.h"

#include <string.h>
#include "core/driver.h"
#include "node/access/access.h"

/*
 * Finds the cells that have the keys, groups and workers of a submit. The question is a SUBMIT with CELL_ASK_LOOKUP, whose
 * specifications have only these names, and the version of their queue's placement in not_before_ns. The response has a
 * number in place of each ID: 1, plus 2 << enum place_name for each name that the cell has.
 *
 * One ID per key: a cell responds only when its durable map has that version, so it will not create the key afterwards.
 */
#define LOOKUP_BIT(name) (UINT64_C(2) << (name))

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

		for (size_t name = 0; name < PLACE_NAMES; name++)
			plan->tasks[i].found[name] = bits & LOOKUP_BIT(name) ? cell_self(n) : PLACE_NOWHERE;
	}
}

/* Returns the name whose hash alone decides the cell of a task with a key, or NULL. */
static const char *lookup_hashed_name(const struct dtss_task_spec *spec)
{
	if (spec->singleton)
		return spec->name != NULL ? spec->name : "";
	if (spec->debounce != NULL)
		return spec->debounce;
	if (spec->after_count > 0 || spec->after_group != NULL || place_group(spec) != NULL ||
	    place_worker_tag(spec) != NULL)
		return NULL;
	return spec->key;
}

static void lookup_previous_homes(struct dtss_time now, const struct dtss_task_spec *spec,
				  const struct cell_placement *placement, struct cell_set *homes)
{
	const char *name = lookup_hashed_name(spec);

	for (size_t i = 0; i < placement->previous_count; i++) {
		const struct cell_set cells = place_cells(placement->previous[i].cells);

		if (placement->previous[i].until_ns <= now.wall_ns)
			continue;
		if (name != NULL)
			cell_set_add(homes,
				     place_choose(&cells, name == spec->key ? place_key_hash(name) : place_hash(name)));
		else
			CELL_SET_EACH (cell, &cells)
				cell_set_add(homes, cell);
	}
}

/* Returns 1 if the task names a group or a worker that must exist, and no cell is known to have it. */
static int lookup_lacks_name(const struct place_plan *plan, size_t i)
{
	const struct place_task *task = &plan->tasks[i];

	if (task->found[PLACE_ITS_KEY] != PLACE_NOWHERE)
		return 0;
	if (place_worker(plan, i) != NULL && task->found[PLACE_KNOWN_WORKER] == PLACE_NOWHERE)
		return 1;
	return plan->specs[i].after_group != NULL && !task->awaits_sibling &&
	       task->found[PLACE_AWAITED_GROUP] == PLACE_NOWHERE;
}

/* A group of another queue can be in any cell. The submit goes on without the cells that are down, so sites stay independent. */
int place_lookup_cells(const struct dtss_node *n, struct dtss_time now, const struct place_plan *plan, int solved,
		       struct cell_set *ret_cells, struct cell_set *ret_required)
{
	int asks_all = 0;

	memset(ret_required, 0, sizeof *ret_required);
	for (size_t i = 0; i < plan->count; i++) {
		const struct dtss_task_spec *spec = &plan->specs[i];
		const struct place_task *task = &plan->tasks[i];

		if (task->found[PLACE_ITS_KEY] != PLACE_NOWHERE || (solved && task->cell != cell_self(n)))
			continue;
		asks_all |= lookup_lacks_name(plan, i) ||
			    (place_group(spec) != NULL && task->found[PLACE_ITS_GROUP] == PLACE_NOWHERE);
		if (place_worker(plan, i) != NULL) /* The worker may have moved, and left the key behind. */
			asks_all |= place_task_key(plan, i) != NULL ||
				    task->found[PLACE_ONLINE_WORKER] == PLACE_NOWHERE;
		if (place_task_key(plan, i) != NULL)
			lookup_previous_homes(now, spec, task->placement, ret_required);
	}
	for (size_t i = 0; i < sizeof ret_required->bits / sizeof ret_required->bits[0]; i++)
		ret_required->bits[i] &= n->cells->members.bits[i];
	*ret_cells = asks_all ? n->cells->members : *ret_required;
	cell_set_remove(ret_cells, cell_self(n));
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
						    .after_group = spec->after_group };
		if (place_task_key(plan, i) != NULL && placement->previous_count > 0)
			specs[i].not_before_ns = (int64_t)placement->version;
	}
	cell_fan_out(n, now, r, cells, &request, CELL_ASK_LOOKUP | CELL_ASK_SYSTEM, done);
}

struct node_request *place_lookup_read(struct node_request *r, struct place_plan *plan, const struct cell_set *required)
{
	struct node_request *failed = NULL;
	int needs_failed = 0;

	CELL_PARTS_EACH (part, r) {
		const struct dtss_answer *answer = &part->answer;

		if (answer->result != 0 && !needs_failed) {
			failed = part;
			needs_failed = cell_set_has(required, part->part->cell);
		}
		for (size_t i = 0; answer->result == 0 && i < answer->u.submit.count && i < plan->count; i++)
			for (size_t name = 0; name < PLACE_NAMES; name++)
				if (answer->u.submit.ids[i].v & LOOKUP_BIT(name) &&
				    plan->tasks[i].found[name] == PLACE_NOWHERE)
					plan->tasks[i].found[name] = part->part->cell;
	}
	for (size_t i = 0; i < plan->count; i++)
		if (lookup_lacks_name(plan, i) || (needs_failed && place_task_key(plan, i) != NULL &&
						   plan->tasks[i].found[PLACE_ITS_KEY] == PLACE_NOWHERE))
			return failed;
	return NULL;
}

int place_lookup_respond(struct dtss_node *n, struct node_request *r, const struct dtss_task_spec *specs, size_t count)
{
	dtss_task_id *ids;
	uint8_t *known;

	for (size_t i = 0; i < count; i++)
		if ((uint64_t)specs[i].not_before_ns > n->cells->version)
			return 0;
	ids = keep_array(&r->keep, count, sizeof *ids);
	known = keep_array(&r->keep, count, sizeof *known);
	for (size_t i = 0; i < count && !r->keep.failed; i++)
		ids[i].v = lookup_names(n, &specs[i], specs[i].owner);
	r->answer.u.submit.ids = ids;
	r->answer.u.submit.known = known;
	r->answer.u.submit.count = count;
	r->audit = NULL;
	node_answer(n, r, 0, n->quiet ? 0 : node_engine_seq(n)); /* A crash must not undo what is reported. */
	return 1;
}
