/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "codec/spec.h"
#include "node/worker/local.h"

/*
 * The attempts of the worker in this process. A program may have thousands of slots, so none is found by a search:
 *
 *      first ─ ─ given to the program ─ ─ fresh ─ ─ not yet given ─ ─ last          and by_fence has them all
 */
static int taken_has_fence(const void *item, const void *fence)
{
	return ((const struct node_taken *)item)->fence == *(const uint64_t *)fence;
}

/* Fibonacci hashing: fencing tokens that follow each other, as most of a worker's do, hardly ever collide. */
static uint64_t taken_hash(uint64_t fence)
{
	return fence * UINT64_C(0x9e3779b97f4a7c15) >> 32;
}

struct node_taken *node_taken_find(const struct dtss_node *n, uint64_t fence)
{
	return map_find(&n->local->by_fence, taken_hash(fence), taken_has_fence, &fence);
}

static void taken_append(struct node_local *l, struct node_taken *taken)
{
	taken->prev = l->last;
	*(l->last != NULL ? &l->last->next : &l->first) = taken;
	l->last = taken;
	if (l->fresh == NULL)
		l->fresh = taken;
	map_insert(&l->by_fence, taken_hash(taken->fence), taken);
}

/* One block has the attempt, its specification and the bytes that this points into. The agent has checked them. */
static struct node_taken *taken_new(const struct dtss_mem *mem, const struct dtss_agent_start *start, const char *token)
{
	const size_t token_size = token != NULL ? strlen(token) + 1 : 0;
	struct dtss_task_spec spec;
	struct node_taken *taken;
	struct wire_in in;
	struct block b;
	int rc = spec_enter(&in, start->spec, start->spec_len, &spec);

	DTSS_ASSERT(rc == 0 && in.left > 0);
	block_init(&b);
	block_add(&b, 1, sizeof *taken);
	block_add(&b, token_size, 1);
	block_add(&b, in.left, 1);
	spec_measure(&b, &spec);
	if (block_alloc(&b, mem) < 0)
		return NULL;
	taken = block_take(&b, 1, sizeof *taken);
	taken->spec = spec;
	if (token != NULL)
		taken->token = memcpy(block_take(&b, token_size, 1), token, token_size);
	in.p = memcpy(block_take(&b, in.left, 1), in.p, in.left);
	rc = spec_get(&in, &b, &taken->spec);
	DTSS_ASSERT(rc == 0);
	return taken;
}

int node_taken_add(struct dtss_node *n, const struct dtss_agent_start *start)
{
	const char *token = dtss_agent_token(n->agent, start->fence);
	struct node_taken *taken;

	if (map_reserve(&n->local->by_fence, &n->mem, 1) < 0 || (taken = taken_new(&n->mem, start, token)) == NULL)
		return DTSS_E_NOMEM;
	taken->task = start->task;
	taken->fence = start->fence;
	taken->attempt = start->attempt;
	taken->state = NODE_TAKEN_NEW;
	taken_append(n->local, taken);
	n->local->news = 1;
	return 0;
}

void node_taken_give(struct dtss_node *n, struct node_taken *taken)
{
	DTSS_ASSERT(taken == n->local->fresh && taken->state == NODE_TAKEN_NEW);
	taken->state = NODE_TAKEN_GIVEN;
	n->local->fresh = taken->next;
}

void node_taken_stop(struct dtss_node *n, struct node_taken *taken)
{
	if (taken->stop != NODE_STOP_NONE)
		return;
	taken->stop = NODE_STOP_UNTOLD;
	n->local->stops++;
	n->local->news = 1;
}

struct node_taken *node_taken_next_stop(struct dtss_node *n)
{
	struct node_taken *taken = n->local->first;

	if (n->local->stops == 0)
		return NULL;
	while (taken->stop != NODE_STOP_UNTOLD)
		taken = taken->next;
	taken->stop = NODE_STOP_TOLD;
	n->local->stops--;
	return taken;
}

void node_taken_free(struct dtss_node *n, struct node_taken *taken)
{
	struct node_local *l = n->local;

	*(taken->prev != NULL ? &taken->prev->next : &l->first) = taken->next;
	*(taken->next != NULL ? &taken->next->prev : &l->last) = taken->prev;
	if (l->fresh == taken)
		l->fresh = taken->next;
	l->stops -= taken->stop == NODE_STOP_UNTOLD;
	map_remove(&l->by_fence, taken_hash(taken->fence), taken);
	node_progress_free(n, taken);
	node_book_fini(n, &taken->book);
	block_free(taken, &n->mem);
}
