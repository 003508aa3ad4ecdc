/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "base/hash.h"
#include "core/driver.h"
#include "node/ops/ops.h"

/*
 * Records name a task's dependencies, but not its dependents. The first removal therefore lists all tasks that have not
 * succeeded, and every later submit and retry adds its own dependencies. The cache thus holds every dependent that may need
 * a task. It also holds some that no longer do; remove.c checks each one before it refuses a removal, and drops it.
 *
 * An unsuccessful task also needs the final tasks of its group, because its retry runs them again. For that, the task is
 * noted as a dependent of the group when it finishes.
 */
#define NEEDED_SLACK 65536 /* Edges that may be added, beyond doubling, before the cache is built again. */

struct needed_edge {
	struct needed_edge *next;
	uint64_t dependent;
};

struct needed_task {
	uint64_t id;
	struct needed_edge *edges;
};

static int needed_equal(const void *item, const void *id)
{
	return ((const struct needed_task *)item)->id == *(const uint64_t *)id;
}

static struct needed_task *needed_find(const struct node_needed *d, uint64_t id)
{
	return map_find(&d->tasks, hash_word(id), needed_equal, &id);
}

void node_needed_forget(struct dtss_node *n)
{
	struct node_needed *d = &n->ops->needed;

	if (d->state == NEEDED_UNKNOWN)
		return;
	node_chains_forget(n);
	map_fini(&d->tasks, &n->mem);
	keep_fini(&d->keep);
	d->state = NEEDED_UNKNOWN;
	d->page = NULL;
}

static int needed_link(struct dtss_node *n, uint64_t id, uint64_t dependent)
{
	struct node_needed *d = &n->ops->needed;
	struct needed_edge *edge = keep_take(&d->keep, sizeof *edge);
	struct needed_task *task = needed_find(d, id);

	if (edge == NULL || ++d->edges > d->edges_max)
		return -1;
	if (task == NULL) {
		task = keep_take(&d->keep, sizeof *task);
		if (task == NULL || map_reserve(&d->tasks, &n->mem, 1) != 0)
			return -1;
		task->id = id;
		map_insert(&d->tasks, hash_word(id), task);
	}
	edge->dependent = dependent;
	edge->next = task->edges;
	task->edges = edge;
	return 0;
}

void node_needed_add(struct dtss_node *n, dtss_task_id id, const struct dtss_task_spec *spec,
		     const dtss_task_id *siblings)
{
	for (size_t i = 0; n->ops->needed.state != NEEDED_UNKNOWN && i < spec->after_count; i++) {
		uint64_t after = spec->after[i].task.v;

		if (siblings != NULL && after >= DTSS_TASK_SIBLING)
			after = siblings[after - DTSS_TASK_SIBLING].v;
		node_chains_add(n, after);
		if (needed_link(n, after, id.v) != 0)
			node_needed_forget(n);
	}
}

/* No task has an ID with the highest bit set. */
uint64_t node_needed_group(const char *name)
{
	return hash_bytes(0, 0, name, strlen(name)) | UINT64_C(1) << 63;
}

static void needed_add_group(struct dtss_node *n, const struct dtss_task_view *view)
{
	const char *group = group_of(view->spec);

	if (n->ops->needed.state != NEEDED_UNKNOWN && view->state > DTSS_TASK_SUCCEEDED && group != NULL &&
	    !group_is_final(view->spec) && needed_link(n, node_needed_group(group), view->id.v) != 0)
		node_needed_forget(n);
}

void node_needed_batch(struct dtss_node *n, const struct dtss_batch *batch)
{
	for (size_t i = 0; i < batch->event_count && batch->events[i].seq <= n->ops->prune.lost.keys_seq; i++)
		n->ops->prune.lost.keys += batch->events[i].type == DTSS_EVENT_KEY && batch->events[i].task != 0;
	for (size_t i = 0; n->ops->needed.state != NEEDED_UNKNOWN && i < batch->event_count; i++) {
		const struct dtss_event *event = &batch->events[i];
		struct dtss_task_view view = { 0 };
		int rc;

		if (event->type != DTSS_EVENT_TASK || event->to <= DTSS_TASK_SUCCEEDED)
			continue;
		rc = dtss_sched_task_get(n->sched, (dtss_task_id){ event->task }, &view);
		if (rc == 0)
			needed_add_group(n, &view);
		else
			node_needed_forget(n); /* The next scan finds the task. */
	}
}

uint64_t node_needed_by(const struct dtss_node *n, uint64_t id)
{
	const struct needed_task *task = needed_find(&n->ops->needed, id);

	return task != NULL ? task->edges->dependent : 0;
}

int node_needed_outside(const struct dtss_node *n, uint64_t id, int (*is_inside)(const void *ctx, uint64_t id),
			const void *ctx)
{
	const struct needed_task *task = needed_find(&n->ops->needed, id);

	for (const struct needed_edge *edge = task != NULL ? task->edges : NULL; edge != NULL; edge = edge->next)
		if (!is_inside(ctx, edge->dependent))
			return 1;
	return 0;
}

void node_needed_drop(struct dtss_node *n, uint64_t id, uint64_t dependent)
{
	struct needed_task *task = n->ops->needed.state == NEEDED_KNOWN ? needed_find(&n->ops->needed, id) : NULL;

	if (task == NULL || task->edges->dependent != dependent)
		return; /* Another removal has dropped it, or a new dependent is to be checked first. */
	task->edges = task->edges->next;
	if (task->edges == NULL)
		map_remove(&n->ops->needed.tasks, hash_word(id), task);
}

/* ---- chains ---- */

static int needed_by_unfinished(const struct dtss_node *n, const struct needed_task *task)
{
	for (const struct needed_edge *edge = task->edges; edge != NULL; edge = edge->next)
		if (retry_unfinished(n->sched, (dtss_task_id){ edge->dependent }))
			return 1;
	return 0;
}

/* Returns the same as node_chains_walk(). */
static int needed_walk_chains(struct dtss_node *n, struct dtss_time now)
{
	const struct node_needed *d = &n->ops->needed;
	void *item;

	if (node_chains_are_due(n, now)) {
		node_chains_begin(n, now, d->edges);
		for (size_t cursor = 0; map_next(&d->tasks, &cursor, &item);) {
			const struct needed_task *task = item;

			if (needed_by_unfinished(n, task))
				node_chains_add(n, task->id);
		}
	}
	return node_chains_walk(n, now);
}

/* A removal waits for a walk only once, so that a stream of new dependents cannot stop retention. */
int node_needed_has_chains(struct dtss_node *n, struct dtss_time now, struct node_expiry *expiry)
{
	if ((expiry->has_awaited_chains && node_chains_are_known(n)) || needed_walk_chains(n, now) == 1)
		return 1;
	expiry->has_awaited_chains = 1;
	n->ops->needed.awaits_chains = 1;
	return 0;
}

/* ---- the scan ---- */

static void needed_fail(struct dtss_node *n, int error)
{
	struct node_request *r;

	node_needed_forget(n);
	while ((r = n->ops->needed.waiting.head) != NULL) {
		node_queue_remove(r);
		node_answer(n, r, error, 0);
	}
}

static void needed_page(struct dtss_node *n, const struct dtss_answer *page)
{
	struct node_needed *d = &n->ops->needed;

	d->page = NULL;
	for (size_t i = 0; page->result == 0 && i < page->u.list.count; i++) {
		node_needed_add(n, page->u.list.tasks[i]->id, page->u.list.tasks[i]->spec, NULL);
		needed_add_group(n, page->u.list.tasks[i]);
	}
	if (page->result < 0 || d->state == NEEDED_UNKNOWN) {
		needed_fail(n, page->result < 0 ? page->result : DTSS_E_NOMEM);
		return;
	}
	d->after = page->u.list.next;
	if (d->after != 0 && d->after < d->below)
		return;
	d->state = NEEDED_KNOWN;
	d->edges_max = 2 * d->edges + NEEDED_SLACK;
}

void node_needed_answered(struct dtss_node *n, struct node_request *r)
{
	struct node_needed *d = &n->ops->needed;
	int result = r->answer.result;

	n->dirty = 1;
	if (r == d->page) {
		needed_page(n, &r->answer);
	} else if (r->answer.type == DTSS_REQUEST_REMOVE) {
		const struct node_expiry *expiry = OP_REMOVE(r).expiry;

		node_runs_answered(n, r);
		d->expiring--;
		d->kept |= result < 0 && result != DTSS_E_NOT_FOUND;
		if (expiry != NULL && (expiry->is_kept || result == DTSS_E_CONFLICT)) {
			n->ops->prune.needed += expiry->rule == 0 ? expiry->bytes : 0;
			node_retention_kept(n, expiry);
		}
	}
}

/* A LIST, unlike a FIND, works with every store. It merges the tasks in the engine with those in history. */
static void needed_ask(struct dtss_node *n)
{
	struct dtss_request request = { .size = sizeof request, .type = DTSS_REQUEST_LIST };
	struct node_request *r = node_request_new(n, 0, request.type);

	if (r == NULL) {
		needed_fail(n, DTSS_E_NOMEM);
		return;
	}
	r->waited = NODE_GIVEN_UP;
	r->cleanup = node_needed_answered;
	n->ops->needed.page = r;
	request.u.list.states = ((1u << DTSS_TASK_STATES) - 1) & ~(1u << DTSS_TASK_NEW | 1u << DTSS_TASK_SUCCEEDED);
	request.u.list.limit = DTSS_LIST_MAX;
	request.u.list.after = n->ops->needed.after;
	node_list_begin(n, r, &request);
}

int node_needed(struct dtss_node *n, struct dtss_time now)
{
	struct node_needed *d = &n->ops->needed;
	struct node_request *r;

	if (d->waiting.head == NULL || d->page != NULL)
		return 0;
	if (node_refusal(n, DTSS_REQUEST_REMOVE) != 0) {
		needed_fail(n, node_refusal(n, DTSS_REQUEST_REMOVE));
		return 1;
	}
	if (d->state == NEEDED_UNKNOWN) {
		map_init(&d->tasks);
		keep_init(&d->keep, &n->mem);
		d->edges = 0;
		d->edges_max = SIZE_MAX;
		d->after = 0;
		d->below = snapshot_next_task(n->sched);
		d->state = NEEDED_SCANNING;
	}
	if (d->state == NEEDED_SCANNING)
		needed_ask(n);
	if (d->state == NEEDED_KNOWN && d->awaits_chains) {
		const int rc = needed_walk_chains(n, now);

		if (rc == 0)
			return 0;
		d->awaits_chains = 0;
		if (rc < 0)
			needed_fail(n, rc);
	}
	while (d->state == NEEDED_KNOWN && (r = d->waiting.head) != NULL) {
		node_queue_remove(r);
		node_lookup(n, r);
	}
	return 1;
}
