/* SPDX-License-Identifier: MIT */
#include "node/cells/place/plan.h"

#include <stdio.h>
#include <string.h>
#include "core/driver.h"
#include "node/kernel/warn.h"
#include "node/ops/schedule/schedule_preview.h"

/* Routes schedules and signals. A schedule creates all its tasks in its own cell. */
#define PLACE_BOOT_SIGNAL "boot:"

struct place_put {
	struct place_plan plan;
	struct dtss_request *request;
	struct dtss_schedule def;
	char watcher[DTSS_NAME_LEN_MAX + 1]; /* the worker or host that the trigger or a task names; "": none */
};

/* Finds NAME in "file:NAME:..." or "boot:NAME". Otherwise the result is "". */
static void place_watcher(const char *signal, char ret[DTSS_NAME_LEN_MAX + 1])
{
	const char *name = "";

	if (signal_is_file(signal) ||
	    (signal != NULL && strncmp(signal, PLACE_BOOT_SIGNAL, strlen(PLACE_BOOT_SIGNAL)) == 0))
		name = strchr(signal, ':') + 1;
	(void)snprintf(ret, DTSS_NAME_LEN_MAX + 1, "%.*s", (int)strcspn(name, ":"), name);
}

static int place_is_watcher(const struct dtss_worker_view *worker, const char *name)
{
	const size_t len = strlen(DTSS_TAG_ON);

	for (size_t i = 0; i < worker->tag_count; i++)
		if (strncmp(worker->tags[i], DTSS_TAG_ON, len) == 0 && strcmp(worker->tags[i] + len, name) == 0)
			return 1;
	return strcmp(worker->name, name) == 0;
}

/* ---- creating and editing ---- */

static int place_each_is_refused(struct dtss_node *n, struct node_request *r, const struct place_put *put)
{
	const struct cell_set cells = place_cells(put->plan.tasks[0].placement->cells);
	char where[24], text[sizeof r->expected];

	if (put->def.each == NULL || put->plan.tasks[0].placement->cells.count == 1)
		return 0;
	place_cells_text(where, sizeof where, &cells);
	(void)snprintf(
		text, sizeof text,
		"a queue in a single cell, because a schedule reaches only the workers of its own cell; this queue "
		"is in %s",
		where);
	node_answer_invalid(n, r, "each", text);
	return 1;
}

/* A worker that has moved is offline in its old cell until that cell forgets it. */
static void place_tie_watcher(struct node_request *r, struct place_put *put)
{
	CELL_PARTS_EACH (part, r) {
		const struct dtss_answer *answer = &part->answer;

		for (size_t i = 0;
		     answer->type == DTSS_REQUEST_WORKERS && answer->result == 0 && i < answer->u.workers.count; i++) {
			const struct dtss_worker_view *worker = &answer->u.workers.workers[i];

			if (place_is_watcher(worker, put->watcher) &&
			    (put->plan.fixed.kind == PLACE_FREE || worker->status == DTSS_WORKER_ONLINE))
				put->plan.fixed =
					(struct place_tie){ PLACE_WORKER, part->cell.part->cell, put->watcher, 0 };
		}
	}
}

/* Returns the cell that has a schedule of this name, other than the cell except; or PLACE_NOWHERE. */
static uint32_t place_holder(const struct dtss_node *n, struct node_request *r, const char *name, uint32_t except)
{
	uint32_t holder = PLACE_NOWHERE;

	CELL_PARTS_EACH (part, r)
		if (part->answer.type == DTSS_REQUEST_SCHEDULE && part->answer.result == 0 && holder != cell_self(n) &&
		    part->cell.part->cell != except &&
		    strcmp(part->answer.u.schedules.views->schedule->name, name) == 0)
			holder = part->cell.part->cell;
	return holder;
}

/* A schedule for the same queue can only be in a cell of that queue, so other cells may be down. */
static struct node_request *place_unheard(struct node_request *r, const struct place_plan *plan)
{
	CELL_PARTS_EACH (part, r)
		if (part->answer.result != 0 && part->answer.result != DTSS_E_NOT_FOUND &&
		    cell_list_has(plan->tasks[0].placement->cells, part->cell.part->cell))
			return part;
	return NULL;
}

/* Returns 1 if it has failed the request. */
static int place_put_is_refused(struct dtss_node *n, struct node_request *r, struct place_put *put)
{
	const struct cell_map *map = cell_map(n);

	put->plan.preferred = cell_map_placement(map, put->plan.specs[0].queue)->cells.numbers[0];
	if (place_solve(&put->plan, map))
		return place_each_is_refused(n, r, put);
	place_refuse(n, r, &put->plan);
	return 1;
}

/* Returns 1 if it has failed the request. */
static int place_warn_twin(struct dtss_node *n, struct node_request *r)
{
	CELL_SET_EACH (cell, &n->cells->members)
		if (cell_peer_problem(n, cell) != NULL)
			return node_warn(
				n, r, NULL, 0, DTSS_REASON_CELL_UNAVAILABLE,
				"a cell is unreachable; if it has a schedule of this name, both will run, so check "
				"dtss schedule ls when it is back");
	return 0;
}

static void place_put_looked_up(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	struct place_put *put = r->cell.route;
	const int is_rename = put->def.renamed_from != NULL &&
			      place_holder(n, r, put->def.name, PLACE_NOWHERE) == PLACE_NOWHERE;
	const char *name = is_rename ? put->def.renamed_from : put->def.name;
	const uint32_t holder = place_holder(n, r, name, PLACE_NOWHERE);
	const struct place_tie held = { PLACE_SCHEDULE, holder, name, 0 };
	struct node_request *unheard;

	if (holder != PLACE_NOWHERE && !is_rename && put->request->u.schedule->what == DTSS_SCHEDULE_ADD) {
		cell_forward(n, now, r, holder, put->request, CELL_ASK_LOCAL); /* That cell reports the conflict. */
		return;
	}
	if (place_holder(n, r, name, holder) != PLACE_NOWHERE) {
		node_answer_invalid(
			n, r, "name",
			"a schedule in one cell, but several cells have one of this name; remove it and add it again");
		return;
	}
	place_tie_watcher(r, put);
	if (holder != PLACE_NOWHERE && put->plan.fixed.kind == PLACE_WORKER && put->plan.fixed.cell != holder) {
		put->plan.conflict[0] = held;
		put->plan.conflict[1] = put->plan.fixed;
		place_refuse(n, r, &put->plan);
		return;
	}
	if (holder != PLACE_NOWHERE)
		put->plan.fixed = held;
	if (place_put_is_refused(n, r, put))
		return;
	unheard = holder == PLACE_NOWHERE ? place_unheard(r, &put->plan) : NULL;
	/* Another cell warns in place_put(), but a part for this cell is not routed again. */
	if (unheard != NULL)
		node_answer_like(n, r, unheard->answer.result, unheard);
	else if (holder != PLACE_NOWHERE || put->plan.tasks[0].cell != cell_self(n) || !place_warn_twin(n, r))
		cell_forward(n, now, r, put->plan.tasks[0].cell, put->request, CELL_ASK_LOCAL);
}

/* The lookups have no principal, because all owners share one namespace of schedules. */
static void place_put_look_up(struct dtss_node *n, struct dtss_time now, struct node_request *r, struct place_put *put)
{
	const struct dtss_schedule_request get = { .size = sizeof get,
						   .what = DTSS_SCHEDULE_GET,
						   .name = put->def.name };
	const struct dtss_request schedule = { .size = sizeof schedule,
					       .type = DTSS_REQUEST_SCHEDULE,
					       .u.schedule = &get };
	const struct dtss_schedule_request get_former = { sizeof get, DTSS_SCHEDULE_GET,
							  .name = put->def.renamed_from };
	const struct dtss_request former = { .type = DTSS_REQUEST_SCHEDULE, .u.schedule = &get_former };
	const struct dtss_request workers = { .size = sizeof workers, .type = DTSS_REQUEST_WORKERS };
	const uint32_t flags = CELL_ASK_LOCAL | CELL_ASK_SYSTEM;

	place_watcher(put->def.signal, put->watcher);
	for (size_t i = 0; i < put->plan.count && put->watcher[0] == '\0'; i++) {
		const char *const *tag = place_worker_tag(&put->plan.specs[i]);

		if (tag != NULL)
			(void)snprintf(put->watcher, sizeof put->watcher, "%s", *tag + strlen(DTSS_TAG_ON));
	}
	CELL_SET_EACH (cell, &n->cells->members) {
		if (cell_ask(n, now, r, cell, &schedule, flags, NULL) == NULL ||
		    (get_former.name != NULL && cell_ask(n, now, r, cell, &former, flags, NULL) == NULL) ||
		    (put->watcher[0] != '\0' && cell_ask(n, now, r, cell, &workers, flags, NULL) == NULL)) {
			node_answer(n, r, DTSS_E_NOMEM, 0);
			return;
		}
	}
	cell_when_all(r, place_put_looked_up);
}

/* The copy has the tasks with their default queues. */
static int place_put_keep(struct dtss_node *n, struct node_request *r, struct place_put *put,
			  struct dtss_schedule_request known)
{
	const struct dtss_request request = { .size = sizeof request,
					      .type = DTSS_REQUEST_SCHEDULE,
					      .u.schedule = &known,
					      .once = r->once,
					      .workflow = r->workflow };

	put->def.task = put->plan.specs;
	known.schedule = &put->def;
	put->request = node_keep_request(n, r, &request);
	if (put->request == NULL)
		return 0;
	put->def = *put->request->u.schedule->schedule;
	memcpy(put->plan.specs, put->def.task, put->plan.count * sizeof *put->plan.specs);
	return 1;
}

static int place_put(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		     const struct dtss_schedule_request *known, int stay)
{
	struct place_put *put = r->cell.route = keep_take(&r->keep, sizeof *put);
	struct dtss_problem problem;
	size_t at;

	if (put == NULL) {
		node_answer(n, r, DTSS_E_NOMEM, 0);
		return 1;
	}
	if (known->schedule == NULL || plan_import(&put->def, known->schedule, &problem) != 0)
		return 0;
	put->plan.is_schedule = 1;
	put->plan.is_workflow = put->def.task_count > 0;
	if (place_begin(n, r, &put->plan, put->def.task, plan_task_count(&put->def)))
		return 1;
	if (!stay) {
		if (place_put_keep(n, r, put, *known))
			place_put_look_up(n, now, r, put);
		return 1;
	}
	put->plan.fixed = (struct place_tie){ PLACE_REQUEST, cell_self(n), NULL, 0 };
	if (schedule_find(n, put->def.name, &at) == NULL)
		return place_put_is_refused(n, r, put) || place_warn_twin(n, r);
	put->plan.fixed = (struct place_tie){ PLACE_SCHEDULE, cell_self(n), put->def.name, 0 };
	return known->what == DTSS_SCHEDULE_PUT && place_put_is_refused(n, r, put);
}

/* ---- backfills ---- */

int cell_any_removed(const struct dtss_node *n)
{
	for (uint32_t cell = 0; cell_map(n) != NULL && cell < DTSS_CELLS_MAX; cell++)
		if (cell_map_removed(cell_map(n), cell))
			return 1;
	return 0;
}

/* A time from before the schedule was added may have run in another cell. Returns 1 if it has refused the request. */
static int place_refuse_removed(struct dtss_node *n, struct node_request *r, const struct node_schedule *one,
				int64_t slot_ns)
{
	if (one == NULL || slot_ns == 0 || slot_ns > one->slots.created_ns || !cell_any_removed(n) ||
	    n->ops->cells->is_lookup(r))
		return 0;
	node_answer_because(n, r, DTSS_E_STATE, DTSS_REASON_HISTORY_UNKNOWN, "slot",
			    "a time that is known to have had no run, but a cell was removed with its runs; "
			    "to run it anyway, use --force");
	return 1;
}

/* ---- signals ---- */

static void place_signalled(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	size_t tasks = 0;

	(void)now;
	if (place_fail_unless_all(n, r, "the signal was delivered",
				  r->once != NULL ? "sending it again with the same key is safe" :
						    "it had no idempotency key, so send it only to the missing cells"))
		return;
	CELL_PARTS_EACH (part, r) {
		r->answer.u.schedules.count += part->answer.u.schedules.count;
		tasks += part->answer.u.schedules.more;
	}
	r->answer.u.schedules.more = (uint32_t)(tasks < DTSS_LIST_MAX ? tasks : DTSS_LIST_MAX);
	node_answer(n, r, 0, 0);
}

/* Every agent reports its boot, and its triggers are in its own cell. */
static int place_is_own_boot(const struct dtss_node *n, const char *signal)
{
	char name[DTSS_NAME_LEN_MAX + 1];

	place_watcher(signal, name);
	return name[0] != '\0' && worker_status_on(n->sched, name) != 0;
}

int cell_route_schedule(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			const struct dtss_request *request, int stay)
{
	struct dtss_schedule_request known;
	size_t at;

	if (request->u.schedule == NULL || size_import(&known, sizeof known, request->u.schedule) != 0)
		return 0;                      /* Invalid requests are rejected as without cells. */
	if (schedule_verb_defines(known.what)) /* Other roles are denied here. */
		return (r->principal == NULL || r->principal->role <= DTSS_ROLE_SUBMITTER) &&
		       place_put(n, now, r, &known, stay);
	if (known.what == DTSS_SCHEDULE_FIRE && known.name != NULL &&
	    place_refuse_removed(n, r, schedule_find(n, known.name, &at), known.slot_ns))
		return 1;
	if (stay || known.what == DTSS_SCHEDULE_LIST || known.name == NULL || strlen(known.name) > DTSS_NAME_LEN_MAX)
		return 0;
	if (known.what == DTSS_SCHEDULE_SIGNAL) {
		if (place_is_own_boot(n, known.name))
			return 0;
		cell_fan_out(n, now, r, &n->cells->members, request, 0, place_signalled);
		return 1;
	}
	if (schedule_find(n, known.name, &at) == NULL || known.what == DTSS_SCHEDULE_REMOVE ||
	    known.what == DTSS_SCHEDULE_PAUSE || known.what == DTSS_SCHEDULE_RESUME) {
		place_find(n, now, r, request);
		return 1;
	}
	if (known.what == DTSS_SCHEDULE_GET)
		cell_result_item(r, cell_self(n));
	return 0;
}
