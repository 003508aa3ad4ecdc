/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "base/hash.h"
#include "node/ops/ops.h"

/* The schedules of a node, by name. */

struct node_schedule *schedule_find(const struct dtss_node *n, const char *name, size_t *ret_at)
{
	size_t low = 0, high = n->ops->schedules.count;

	while (low < high) {
		size_t middle = low + (high - low) / 2;
		int order = strcmp(n->ops->schedules.names[middle]->plan.def.name, name);

		if (order == 0) {
			*ret_at = middle;
			return n->ops->schedules.names[middle];
		}
		if (order < 0)
			low = middle + 1;
		else
			high = middle;
	}
	*ret_at = low;
	return NULL;
}

static int schedules_room(struct dtss_node *n, struct node_schedule ***array, size_t *cap)
{
	size_t more = *cap != 0 ? *cap * 2 : 16, size = sizeof **array;
	void *block;

	if (n->ops->schedules.count < *cap)
		return 0;
	block = *array != NULL ? n->mem.realloc(n->mem.ctx, *array, *cap * size, more * size) :
				 n->mem.alloc(n->mem.ctx, more * size);
	if (block == NULL)
		return DTSS_E_NOMEM;
	*array = block;
	*cap = more;
	return 0;
}

int schedule_reserve(struct dtss_node *n)
{
	struct node_schedules *all = &n->ops->schedules;

	return schedules_room(n, &all->names, &all->name_cap) != 0 ||
			       schedules_room(n, &all->heap, &all->heap_cap) != 0 ?
		       DTSS_E_NOMEM :
		       0;
}

/* What agents are told of the schedules for which they watch files: those that run, by name, signal and when they were
 * created, for one in another's place wants the files that the other had. */
static void schedules_watched(struct node_schedules *all, const struct node_schedule *one)
{
	const char *name = one->plan.def.name, *signal = one->plan.def.signal;
	uint64_t hash;

	if (!signal_is_file(signal) || one->slots.paused)
		return;
	hash = hash_bytes((uint64_t)one->slots.created_ns, 0, name, strlen(name));
	all->watched ^= hash_bytes(hash, 0, signal, strlen(signal)) >> 11; /* JSON */
}

void schedule_enter(struct node_schedules *all, struct node_schedule *one)
{
	schedules_watched(all, one);
	schedule_heap_insert(all, one);
}

void schedule_leave(struct node_schedules *all, struct node_schedule *one)
{
	schedules_watched(all, one);
	schedule_heap_remove(all, one);
}

void schedule_add(struct dtss_node *n, struct node_schedule *one)
{
	struct node_schedules *all = &n->ops->schedules;
	size_t at;

	DTSS_ASSERT(all->count < all->name_cap && all->count < all->heap_cap);
	(void)schedule_find(n, one->plan.def.name, &at);
	memmove(all->names + at + 1, all->names + at, (all->count - at) * sizeof *all->names);
	all->names[at] = one;
	all->changes++;
	schedule_enter(all, one);
}

void schedule_free(struct dtss_node *n, struct node_schedule *one)
{
	schedule_each_free(n, one);
	plan_free(&one->plan, &n->mem);
	n->mem.release(n->mem.ctx, one, sizeof *one);
}

void node_schedules_drop(struct dtss_node *n)
{
	struct node_schedules *all = &n->ops->schedules;
	struct node_zone *zone;

	while (all->count > 0)
		schedule_free(n, all->names[--all->count]);
	schedule_signals_drop(n);
	while ((zone = all->zones) != NULL) {
		all->zones = zone->next;
		n->mem.release(n->mem.ctx, zone->bytes, zone->len);
		n->mem.release(n->mem.ctx, zone, sizeof *zone + strlen(zone->name) + 1);
	}
	if (all->names != NULL)
		n->mem.release(n->mem.ctx, all->names, all->name_cap * sizeof *all->names);
	if (all->heap != NULL)
		n->mem.release(n->mem.ctx, all->heap, all->heap_cap * sizeof *all->heap);
	if (all->task != NULL)
		n->mem.release(n->mem.ctx, all->task, sizeof *all->task);
	memset(all, 0, sizeof *all);
}
