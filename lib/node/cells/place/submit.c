/* SPDX-License-Identifier: MIT */
#include "node/cells/place/plan.h"

#include <stdio.h>
#include <string.h>
#include "base/hash.h"
#include "codec/request.h"
#include "core/driver.h"

/* Routes a submit. A cell creates a task only if its own map puts the task there. */
#define PLACE_MAP_WAIT_MS 3000 /* for a newer map that the sender already has */

struct place_submit {
	struct place_plan plan;   /* first, because split.c finds it in r->route too */
	struct cell_set required; /* of the lookup that is under way */
	uint64_t until_ns;        /* the end of the wait for a newer map */
	int is_kept;              /* 1: The specifications no longer point to the caller's memory. */
};

static void place_again(struct dtss_node *n, struct dtss_time now, struct node_request *r);

static int place_is_lookup(const struct node_request *r)
{
	return r->origin != NULL && r->origin->flags & CELL_ASK_LOOKUP;
}

/* Returns 0 if there is no memory, and the request has been answered. */
static int place_keep(struct dtss_node *n, struct node_request *r, struct place_submit *s)
{
	for (size_t i = 0; !s->is_kept && i < s->plan.count; i++) {
		const struct dtss_task_spec shallow = s->plan.specs[i];

		keep_spec(&r->keep, &s->plan.specs[i], &shallow);
	}
	s->is_kept = 1;
	if (!r->keep.failed)
		return 1;
	node_answer(n, r, DTSS_E_NOMEM, 0);
	return 0;
}

static void place_fail(struct dtss_node *n, struct node_request *r, const char *reason)
{
	char text[sizeof r->expected];
	const struct dtss_problem problem = { DTSS_CELL_FIELD, text, 0 };

	(void)snprintf(text, sizeof text, "cell %u %s", (unsigned)cell_self(n), reason);
	node_answer_problem(n, r, DTSS_E_NOT_LEADER, &problem);
}

static void place_await_map(struct dtss_node *n, struct dtss_time now, struct node_request *r, struct place_submit *s)
{
	if (now.mono_ns >= s->until_ns)
		place_fail(n, r, "has not received the current cell map from cell 0; see dtss cell ls");
	else if (place_keep(n, r, s))
		cell_pause(n, now, r, place_again);
}

static void place_send(struct dtss_node *n, struct dtss_time now, struct node_request *r, struct place_plan *plan)
{
	const uint32_t cell = cell_set_next(&plan->used, 0);
	const struct dtss_request request = { .size = sizeof request,
					      .type = DTSS_REQUEST_SUBMIT,
					      .u.submit = { plan->specs, plan->count },
					      .once = r->once };

	if (cell_set_next(&plan->used, cell + 1) < DTSS_CELLS_MAX)
		place_split(n, now, r, plan);
	else
		cell_forward(n, now, r, cell, &request, 0);
}

static void place_looked_up(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	struct place_submit *s = r->route;
	struct node_request *failed;

	if (s->plan.version != n->cells->version) {
		place_again(n, now, r);
		return;
	}
	place_look_here(n, &s->plan);
	failed = place_lookup_read(r, &s->plan, &s->required);
	if (failed != NULL) { /* A lookup creates nothing, so the outcome of the submit is never unknown. */
		node_answer_problem(n, r,
				    failed->answer.result == DTSS_E_UNKNOWN ? DTSS_E_NOT_LEADER : failed->answer.result,
				    &failed->answer.problem);
		return;
	}
	cell_forget(n, r);
	if (place_solve(&s->plan, cell_map(n)))
		place_send(n, now, r, &s->plan);
	else
		place_refuse(n, r, &s->plan);
}

static int place_is_all_here(const struct dtss_node *n, const struct place_plan *plan)
{
	return cell_set_next(&plan->used, 0) == cell_self(n) &&
	       cell_set_next(&plan->used, cell_self(n) + 1) == DTSS_CELLS_MAX;
}

/* Returns 0 if the request belongs to this cell and needs no lookup. */
static int place_decide(struct dtss_node *n, struct dtss_time now, struct node_request *r, struct place_submit *s)
{
	struct place_plan *plan = &s->plan;
	struct cell_set asked;
	int solved, is_here, must_ask;

	if (place_is_lookup(r)) {
		if (!place_lookup_respond(n, r, plan->specs, plan->count))
			place_await_map(n, now, r, s);
		return 1;
	}
	place_look_here(n, plan);
	solved = place_solve(plan, cell_map(n));
	is_here = solved && place_is_all_here(n, plan);
	must_ask = place_lookup_cells(n, now, plan, solved, &asked, &s->required);
	if (is_here && !must_ask)
		return 0;
	if (node_once_begin(n, now, r, plan->count)) /* This cell may have executed the request under an older map. */
		return 1;
	if (!is_here && r->origin != NULL && r->origin->version > plan->version)
		place_await_map(n, now, r, s);
	else if (must_ask && place_keep(n, r, s))
		place_lookup_ask(n, now, r, plan, &asked, place_looked_up);
	else if (!must_ask && solved)
		place_send(n, now, r, plan);
	else if (!must_ask)
		place_refuse(n, r, plan);
	return 1;
}

static void place_again(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	struct place_submit *s = r->route;

	cell_forget(n, r);
	if (!place_decide(n, now, r, s))
		place_send(n, now, r, &s->plan);
}

/* The common case needs no plan. The specification has not been validated yet. */
static int place_is_plainly_here(const struct dtss_node *n, const struct dtss_task_spec *spec)
{
	const struct cell_placement *placement = cell_map_placement(cell_map(n), spec->queue);
	struct cell_set cells;

	if (spec->after_count > 0 || spec->after_group != NULL || spec->singleton || spec->debounce != NULL ||
	    (spec->label_count > 0 && spec->labels == NULL) || spec->label_count > DTSS_LABELS_MAX)
		return 0;
	for (size_t i = 0; i < spec->label_count; i++)
		if (spec->labels[i].name == NULL || strcmp(spec->labels[i].name, DTSS_LABEL_GROUP) == 0)
			return 0;
	if (placement->cells.count > 1 && place_worker_tag(spec) != NULL)
		return 0;
	if (place_key(spec) == NULL)
		return cell_list_has(placement->cells, cell_self(n));
	cells = place_cells(placement->cells);
	return placement->previous_count == 0 && place_choose(&cells, place_key_hash(spec->key)) == cell_self(n);
}

static int place_needs_plan(const struct dtss_node *n, const struct node_request *r, const struct dtss_request *request)
{
	const struct dtss_task_spec *specs = request->u.submit.specs;
	const int has_default = r->principal != NULL && (r->principal->task.v != 0 || r->principal->queue_count > 0);

	if (specs == NULL || request->u.submit.count > DTSS_SUBMIT_MANY_MAX)
		return 0; /* The request is rejected as without cells. */
	for (size_t i = 0; i < request->u.submit.count; i++)
		if (specs->size != sizeof *specs || place_is_lookup(r) || !place_is_plainly_here(n, &specs[i]) ||
		    (has_default && (specs[i].queue == NULL || strcmp(specs[i].queue, "default") == 0)))
			return 1;
	return 0;
}

/* A repeated request must choose the same cell, even if that cell is down. A client of 0.1 has only task keys. */
static uint64_t place_spread(struct dtss_node *n, const struct node_request *r, const struct dtss_task_spec *first)
{
	if (first->key != NULL)
		return place_hash(first->key);
	if (group_of(first) != NULL) /* The batches of a generated group stay together. */
		return place_hash(group_of(first));
	return r->once != NULL ? place_hash(r->once->key) + r->once->part : hash_word(++n->serial);
}

int cell_route_submit(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		      const struct dtss_request *request, int stay)
{
	const struct dtss_request bare = { .size = sizeof bare, .type = request->type, .u = request->u };
	const int is_outbox = r->once != NULL && r->once->part == ONCE_RECEIPT;
	struct dtss_problem problem;
	struct place_submit *s;
	int rc;

	if (!place_needs_plan(n, r, request) || (n->quiet && is_outbox))
		return 0;
	rc = request_check(&bare, &problem);
	if (rc < 0) {
		node_answer_problem(n, r, rc, &problem);
		return 1;
	}
	r->route = s = keep_take(&r->keep, sizeof *s);
	if (r->keep.failed) {
		node_answer(n, r, DTSS_E_NOMEM, 0);
		return 1;
	}
	s->until_ns = node_ns_after(now, PLACE_MAP_WAIT_MS);
	s->plan.owner = r->principal != NULL ? r->principal->name : NULL;
	s->plan.preferred = cell_self(n);
	if (is_outbox) /* The receipt and its tasks share one commit. */
		s->plan.fixed = (struct place_tie){ PLACE_OUTBOX, cell_self(n), NULL, 0 };
	else if (stay)
		s->plan.fixed = (struct place_tie){ PLACE_REQUEST, cell_self(n), NULL, 0 };
	if (place_begin(n, r, &s->plan, request->u.submit.specs, request->u.submit.count))
		return 1;
	s->plan.spread = place_spread(n, r, s->plan.specs);
	return place_decide(n, now, r, s);
}

/* Only a submit with dependencies waits, and each of those has a plan unless it began before the first map. */
int cell_submit_is_stale(struct dtss_node *n, struct node_request *r, const struct dtss_task_spec *specs, size_t count)
{
	const struct place_submit *s = r->part != NULL && r->part->whole != NULL ? r->part->whole->route : r->route;
	const uint64_t version = s != NULL ? s->plan.version : 0;

	for (size_t i = 0; i < count && version != n->cells->version; i++) {
		if (place_key(&specs[i]) != NULL &&
		    cell_map_placement(cell_map(n), specs[i].queue)->version > version) {
			place_fail(n, r, "received new cells for the queue during the submit; submit it again");
			return 1;
		}
	}
	return 0;
}
