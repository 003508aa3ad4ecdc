/* SPDX-License-Identifier: MIT */
#include "node/cells/place/plan.h"

#include <stdio.h>
#include <string.h>
#include "base/hash.h"
#include "codec/request.h"
#include "core/driver.h"
#include "node/cells/map_change.h"
#include "node/ops/task/admission.h"

/* Routes a submit. A cell creates a task only if its own map puts the task there. */
#define PLACE_MAP_WAIT_MS 3000 /* for a newer map that the sender already has, or for an uncontested key */
#define PLACE_USED_VALUE "last request key"
#define PLACE_CONTESTED "and another cell got the same key at the same time; submit the task again"

struct place_submit {
	struct place_plan plan;   /* first, because split.c finds it in r->cell.route too */
	struct cell_set required; /* of the lookup that is under way */
	uint64_t until_ns;        /* the end of that wait */
	int is_kept;              /* 1: The specifications no longer point to the caller's memory. */
};

static cell_all_done place_again, place_looked_up;
static void place_derive_keys(struct node_request *r, struct place_plan *plan);

int cell_is_lookup(const struct node_request *r)
{
	if (r->answer.type == DTSS_REQUEST_SCHEDULE && OP_FIRE(r) != NULL && r->cell.part != NULL)
		return (r->cell.part->flags & CELL_ASK_LOOKUP) != 0;
	return r->sender.origin != NULL && r->sender.origin->flags & CELL_ASK_LOOKUP;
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

static void place_await(struct dtss_node *n, struct dtss_time now, struct node_request *r, const char *reason)
{
	struct place_submit *s = r->cell.route;

	if (now.mono_ns >= s->until_ns)
		cell_refuse(n, r, DTSS_E_NOT_LEADER, cell_self(n), reason);
	else if (place_keep(n, r, s))
		cell_pause(n, now, r, place_again);
}

static void place_send(struct dtss_node *n, struct dtss_time now, struct node_request *r, struct place_plan *plan)
{
	const uint32_t cell = cell_set_next(&plan->used, 0);
	const struct dtss_request request = { .size = sizeof request,
					      .type = DTSS_REQUEST_SUBMIT,
					      .u.submit = { plan->specs, plan->count },
					      .once = r->once,
					      .workflow = r->workflow,
					      .submitter = cell_submitter_for(n, r, cell),
					      .cell_flags = r->cell.flags & DTSS_CELLS_REPEATED };

	if (OP_SUBMIT(r).submission != NULL) /* The job's mailbox learns of these tasks only in a later commit. */
		place_derive_keys(r, plan);
	if (r->keep.failed)
		node_answer(n, r, DTSS_E_NOMEM, 0);
	else if (cell_set_next(&plan->used, cell + 1) < DTSS_CELLS_MAX)
		place_split(n, now, r, plan);
	else
		cell_forward(n, now, r, cell, &request, 0);
}

static int place_is_all_here(const struct dtss_node *n, const struct place_plan *plan)
{
	return cell_set_next(&plan->used, 0) == cell_self(n) &&
	       cell_set_next(&plan->used, cell_self(n) + 1) == DTSS_CELLS_MAX;
}

/* Returns 0 if the request belongs to this cell and needs no further lookup. */
static int place_advance(struct dtss_node *n, struct dtss_time now, struct node_request *r, int is_first)
{
	struct place_submit *s = r->cell.route;
	struct place_plan *plan = &s->plan;
	const int solved = place_solve(plan, cell_map(n));
	const int is_here = solved && place_is_all_here(n, plan);
	struct cell_set asked;
	const int must_ask = place_lookup_cells(n, now, plan, solved, &asked, &s->required);

	if (is_here && !must_ask)
		return 0;
	if (is_first &&
	    node_once_begin(n, now, r, plan->count)) /* This cell may have executed it under an older map. */
		return 1;
	if (is_first && !is_here && r->sender.origin != NULL && r->sender.origin->version > plan->version)
		place_await(n, now, r, PLACE_OLD_MAP);
	else if (must_ask && place_keep(n, r, s))
		place_lookup_ask(n, now, r, plan, &asked, place_looked_up);
	else if (!must_ask && solved)
		place_send(n, now, r, plan);
	else if (!must_ask)
		place_refuse(n, r, plan);
	return 1;
}

/* A lookup creates no task, so the outcome of the submit is never unknown. */
static void place_fail_lookup(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			      const struct node_request *failed)
{
	const struct place_submit *s = r->cell.route;
	const uint32_t cell = failed->cell.part->cell;
	const struct cell_placement *moved = cell_is_missing(failed) ? place_lookup_moved(&s->plan, now, cell) : NULL;
	char span[64] = "";

	if (moved == NULL) {
		node_answer_like(n, r, cell_is_missing(failed) ? DTSS_E_NOT_LEADER : failed->answer.result, failed);
		return;
	}
	sentence_span(&(struct sentence){ span, sizeof span - 1 }, map_keys_ms(moved, now, cell));
	r->reason = failed->reason;
	map_refuse(n, r, DTSS_E_NOT_LEADER,
		   "%.190s; cell %u may have this key from before the queue \"%.100s\" moved, so submits with a key "
		   "need that cell for up to %s more (the setting key_ttl_ms)",
		   map_problem_of(failed), (unsigned)cell, moved->queue, span);
}

static void place_looked_up(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	struct place_submit *s = r->cell.route;
	struct node_request *failed;

	if (s->plan.version != n->cells->version) {
		place_again(n, now, r);
		return;
	}
	place_look_here(n, &s->plan);
	failed = place_lookup_read(r, &s->plan, &s->required);
	if (failed != NULL) {
		place_fail_lookup(n, now, r, failed);
		return;
	}
	cell_forget(n, r);
	if (place_is_contested(n, &s->plan))
		place_await(n, now, r, PLACE_CONTESTED);
	else if (!place_advance(n, now, r, 0))
		place_send(n, now, r, &s->plan);
}

/*
 * The tasks of two different requests may go to different cells. So the hash of an idempotency key chooses a cell, which
 * remembers what the key was used for. Returns 1 if it has failed the request.
 */
static int place_key_is_reused(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	char key[sizeof "used/" + 32], client[sizeof "used/" + 16];
	const struct dtss_once used = { sizeof used, key, client, r->once->hash, 0 };
	dtss_task_id id = { 0 };
	uint8_t flag = 0;
	int rc;

	(void)snprintf(key, sizeof key, "used/%016llx%016llx", (unsigned long long)place_hash(r->once->key),
		       (unsigned long long)hash_bytes(0, 1, r->once->key, strlen(r->once->key)));
	(void)snprintf(client, sizeof client, "used/%016llx", (unsigned long long)place_hash(r->once->client));
	rc = n->quiet ? 1 : node_engine_once(n, now, &used, &id, &flag, 1);
	/* The engine remembers a request only in a batch that has an event. */
	if (rc == 0 && node_engine_put(n, now, PLACE_USED_VALUE, key, strlen(key)) == 0) {
		node_engine_once_done(n, now, &used, &id, &flag, 1);
		n->dirty = 1;
	}
	if (rc == DTSS_E_REUSED)
		node_answer_error(n, r, rc, "key", "an idempotency key that no other request has used");
	return rc == DTSS_E_REUSED;
}

/* Returns 0 if the request belongs to this cell and needs no lookup. */
static int place_decide(struct dtss_node *n, struct dtss_time now, struct node_request *r, struct place_plan *plan)
{
	if (cell_is_lookup(r)) {
		if (r->once != NULL && r->once->key != NULL && place_key_is_reused(n, now, r))
			return 1;
		if (!place_lookup_respond(n, now, r, plan->specs, plan->count))
			place_await(n, now, r, PLACE_OLD_MAP);
		return 1;
	}
	place_look_anew(n, plan);
	place_look_here(n, plan);
	return place_advance(n, now, r, 1);
}

static void place_again(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	struct place_submit *s = r->cell.route;

	cell_forget(n, r);
	if (!place_decide(n, now, r, &s->plan))
		place_send(n, now, r, &s->plan);
}

/* ---- the idempotency key of a request ---- */

/* Returns 1 if the client may repeat the request through another entry cell. */
static int place_has_own_once(const struct node_request *r)
{
	return r->once != NULL && r->sender.origin == NULL && r->once->key != NULL && r->once->part != ONCE_RECEIPT &&
	       !place_is_generated_once(r);
}

/* Only one cell remembers a request. So each task without a key gets one from the request, which every cell can find. */
static void place_derive_keys(struct node_request *r, struct place_plan *plan)
{
	const struct dtss_once *once = r->once;
	char key[sizeof PLACE_REQUEST_KEY + 32 + sizeof "-0123456789abcdef-18446744073709551615"];

	for (size_t i = 0; i < plan->count; i++) {
		if (plan->specs[i].key != NULL)
			continue;
		(void)snprintf(key, sizeof key, PLACE_REQUEST_KEY "%016llx%016llx-%llx-%llu",
			       (unsigned long long)hash_bytes(0, 0, once->key, strlen(once->key)),
			       (unsigned long long)hash_bytes(0, 1, once->key, strlen(once->key)),
			       (unsigned long long)once->hash, (unsigned long long)once->part + i);
		plan->specs[i].key = keep_string(&r->keep, key);
		plan->preferred = PLACE_NOWHERE;
		plan->spread = place_key_hash(key);
	}
}

/* The submit goes on if the cell does not respond, because its tasks do not need that cell. */
static void place_key_checked(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	struct place_submit *s = r->cell.route;
	const struct dtss_answer *answer = &r->cell.call->parts->answer;

	s->until_ns = node_ns_after(now, PLACE_MAP_WAIT_MS);
	if (answer->result == DTSS_E_REUSED)
		node_answer_problem(n, r, answer->result, &answer->problem);
	else
		place_again(n, now, r);
}

static void place_check_key(struct dtss_node *n, struct dtss_time now, struct node_request *r, struct place_submit *s)
{
	const uint32_t cell = place_choose(&n->cells->members, place_hash(r->once->key));
	const struct dtss_task_spec none = { .size = sizeof none };
	const struct dtss_request request = {
		.size = sizeof request, .type = DTSS_REQUEST_SUBMIT, .u.submit = { &none, 1 }, .once = r->once
	};
	struct cell_set cells = { { 0 } };

	cell_set_add(&cells, cell);
	if (cell != cell_self(n) && cell_peer_problem(n, cell) == NULL) {
		if (place_keep(n, r, s))
			cell_fan_out(n, now, r, &cells, &request, CELL_ASK_LOOKUP | CELL_ASK_SYSTEM, place_key_checked);
	} else if ((cell != cell_self(n) || !place_key_is_reused(n, now, r)) && !place_decide(n, now, r, &s->plan)) {
		place_send(n, now, r, &s->plan);
	}
}

/* ---- the request ---- */

/* The common case needs no plan. The specification has not been validated yet. */
static int place_is_plainly_here(const struct dtss_node *n, const struct node_request *r,
				 const struct dtss_task_spec *spec)
{
	const struct cell_placement *placement = cell_map_placement(cell_map(n), spec->queue);
	struct cell_set cells;

	if (spec->after_count > 0 || spec->after_group != NULL || spec->singleton || spec->debounce != NULL)
		return 0;
	if ((spec->label_count > 0 && spec->labels == NULL) || spec->label_count > DTSS_LABELS_MAX)
		return 0;
	for (size_t i = 0; i < spec->label_count; i++)
		if (spec->labels[i].name == NULL || strcmp(spec->labels[i].name, DTSS_LABEL_GROUP) == 0)
			return 0;
	if (r->once != NULL && r->once->part == ONCE_RECEIPT && node_is_displaced_rejection(spec))
		return 1; /* Each cell reports the rejected rows of its own outboxes. */
	if (placement->cells.count > 1 && (place_worker_tag(spec) != NULL || spec->after_run != NULL))
		return 0;
	if (place_claim_get(n, spec, r->principal != NULL ? r->principal->name : spec->owner, 0, NULL) != 0)
		return 0;
	if (place_key(spec) == NULL)
		return cell_list_has(placement->cells, cell_self(n)) && !(r->cell.flags & DTSS_CELLS_REPEATED);
	cells = place_cells(placement->cells);
	return placement->previous_count == 0 && place_choose(&cells, place_key_hash(spec->key)) == cell_self(n);
}

static int place_needs_plan(const struct dtss_node *n, const struct node_request *r, const struct dtss_request *request)
{
	const struct dtss_task_spec *specs = request->u.submit.specs;
	const int has_default = r->principal != NULL && (r->principal->task.v != 0 || r->principal->queue_count > 0);

	if (specs == NULL || request->u.submit.count > DTSS_SUBMIT_MANY_MAX)
		return 0; /* The request is rejected as without cells. */
	for (size_t i = 0; i < request->u.submit.count; i++) {
		if (specs->size != sizeof *specs || cell_is_lookup(r) || place_has_own_once(r))
			return 1;
		if (!place_is_plainly_here(n, r, &specs[i]))
			return 1;
		if (has_default && (specs[i].queue == NULL || strcmp(specs[i].queue, "default") == 0))
			return 1;
	}
	return 0;
}

/* A repeated request must choose the same cell, even if that cell is down. It may have only task keys. */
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
	r->cell.route = s = keep_take(&r->keep, sizeof *s);
	if (r->keep.failed) {
		node_answer(n, r, DTSS_E_NOMEM, 0);
		return 1;
	}
	s->until_ns = node_ns_after(now, PLACE_MAP_WAIT_MS);
	s->plan.owner = r->principal != NULL ? r->principal->name : NULL;
	s->plan.preferred = cell_self(n);
	s->plan.is_repeated = !stay && r->cell.flags & DTSS_CELLS_REPEATED;
	if (is_outbox) /* The receipt and its tasks share one commit. */
		s->plan.fixed = (struct place_tie){ PLACE_OUTBOX, cell_self(n), NULL, 0 };
	else if (stay)
		s->plan.fixed = (struct place_tie){ PLACE_REQUEST, cell_self(n), NULL, 0 };
	if (place_begin(n, r, &s->plan, request->u.submit.specs, request->u.submit.count))
		return 1;
	s->plan.spread = place_spread(n, r, s->plan.specs);
	if (stay || !place_has_own_once(r))
		return place_decide(n, now, r, &s->plan);
	place_derive_keys(r, &s->plan);
	if (r->keep.failed)
		node_answer(n, r, DTSS_E_NOMEM, 0);
	else
		place_check_key(n, now, r, s);
	return 1;
}

void cell_submit_will_wait(const struct dtss_node *n, struct node_request *r)
{
	OP_SUBMIT(r).map_version = n->cells->version;
}

/* A submit without a plan had no claim when it began. */
int cell_submit_is_stale(struct dtss_node *n, struct node_request *r, const struct dtss_task_spec *specs, size_t count)
{
	const struct place_submit *s =
		r->cell.part != NULL && r->cell.part->whole != NULL ? r->cell.part->whole->cell.route : r->cell.route;
	const uint64_t version = s != NULL ? s->plan.version : OP_SUBMIT(r).map_version,
		       seq = s != NULL ? s->plan.seq : 0;
	const char *reason = NULL;

	for (size_t i = 0; i < count && reason == NULL; i++) {
		if (place_key(&specs[i]) != NULL && version != n->cells->version &&
		    cell_map_placement(cell_map(n), specs[i].queue)->version > version)
			reason = "saw the queue move to other cells during the submission; submit the task again";
		else if (place_claim_get(n, &specs[i], specs[i].owner, 0, NULL) > seq)
			reason = PLACE_CONTESTED;
	}
	if (reason != NULL)
		cell_refuse(n, r, DTSS_E_NOT_LEADER, cell_self(n), reason);
	return reason != NULL;
}
