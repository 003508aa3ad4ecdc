/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "core/driver.h"
#include "node/kernel/node.h"

/*
 * Who caused an event. The engine does not know, and needs not: the same calls give the same decisions, whoever makes them.
 * But what a call did are the events that are new after it:
 *
 *      acts    (first, last] of seq, actor ──► with the next batch ──► reserved of each event, and the batch's actors
 *      names   "10.0.0.1" NUL "10.0.0.2" NUL ...
 */
#define ACTOR_LOOK_MAX 64 /* of the last names; one that is further back may stand there twice */

static int actor_grow(struct dtss_node *n, void **array, size_t *cap, size_t want, size_t element)
{
	size_t more = *cap > 0 ? *cap : 16;
	void *grown;

	if (want <= *cap)
		return 0;
	while (more < want)
		more *= 2;
	grown = n->mem.alloc(n->mem.ctx, more * element);
	if (grown == NULL)
		return DTSS_E_NOMEM;
	if (*array != NULL) {
		memcpy(grown, *array, *cap * element);
		n->mem.release(n->mem.ctx, *array, *cap * element);
	}
	*array = grown;
	*cap = more;
	return 0;
}

int node_actor_reserve(struct dtss_node *n, const char *actor)
{
	struct node_actors *a = &n->actors;

	a->before = n->sched != NULL ? snapshot_seq(n->sched) : 0;
	if (actor == NULL)
		return 0;
	if (actor_grow(n, (void **)&a->acts, &a->act_cap, a->act_count + 1, sizeof *a->acts) != 0 ||
	    actor_grow(n, (void **)&a->starts, &a->start_cap, a->count + 1, sizeof *a->starts) != 0 ||
	    actor_grow(n, (void **)&a->list, &a->list_cap, a->count + 1, sizeof *a->list) != 0)
		return DTSS_E_NOMEM;
	return actor_grow(n, (void **)&a->names, &a->name_cap, a->name_len + strlen(actor) + 1, 1);
}

/* Its number, from 1. */
static uint32_t actor_number(struct node_actors *a, const char *actor)
{
	size_t i, len = strlen(actor) + 1;

	for (i = a->count; i > 0 && a->count - i < ACTOR_LOOK_MAX; i--)
		if (strcmp(a->names + a->starts[i - 1], actor) == 0)
			return (uint32_t)i;
	DTSS_ASSERT(a->name_len + len <= a->name_cap);
	memcpy(a->names + a->name_len, actor, len);
	a->starts[a->count++] = a->name_len;
	a->name_len += len;
	return (uint32_t)a->count;
}

void node_actor_did(struct dtss_node *n, const char *actor, uint64_t before)
{
	struct node_actors *a = &n->actors;
	uint64_t seq = n->sched != NULL ? snapshot_seq(n->sched) : before;
	struct node_act *last = a->act_count > 0 ? &a->acts[a->act_count - 1] : NULL;
	uint32_t number;

	if (last != NULL && last->last > before)
		before = last->last; /* A part of the request has named its events. */
	if (actor == NULL || seq <= before)
		return;
	number = actor_number(a, actor);
	if (last != NULL && last->actor == number && last->last == before) {
		last->last = seq;
		return;
	}
	DTSS_ASSERT(a->act_count < a->act_cap);
	a->acts[a->act_count++] = (struct node_act){ before, seq, number };
}

void node_actors_name(struct dtss_node *n, struct dtss_batch *batch)
{
	/* the engine wrote them, and reads them no more */
	struct dtss_event *events = (struct dtss_event *)batch->events;
	struct node_actors *a = &n->actors;
	uint64_t seq;
	size_t i;

	if (a->act_count == 0)
		return;

	for (i = 0; i < a->act_count; i++) {
		DTSS_ASSERT(a->acts[i].first + 1 >= batch->first_seq && a->acts[i].last <= batch->last_seq);
		for (seq = a->acts[i].first + 1; seq <= a->acts[i].last; seq++)
			events[seq - batch->first_seq].reserved = a->acts[i].actor;
	}
	for (i = 0; i < a->count; i++)
		a->list[i] = a->names + a->starts[i];
	batch->size = sizeof *batch; /* the engine's has no actors */
	batch->actors = a->list;
	batch->actor_count = a->count;
}

void node_actors_forget(struct dtss_node *n)
{
	n->actors.act_count = 0;
	n->actors.count = 0;
	n->actors.name_len = 0;
}

void node_actors_fini(struct dtss_node *n)
{
	struct node_actors *a = &n->actors;

	if (a->acts != NULL)
		n->mem.release(n->mem.ctx, a->acts, a->act_cap * sizeof *a->acts);
	if (a->starts != NULL)
		n->mem.release(n->mem.ctx, a->starts, a->start_cap * sizeof *a->starts);
	if (a->list != NULL)
		n->mem.release(n->mem.ctx, a->list, a->list_cap * sizeof *a->list);
	if (a->names != NULL)
		n->mem.release(n->mem.ctx, a->names, a->name_cap);
}
