/* SPDX-License-Identifier: MIT */
#include "node/ops/schedule/schedule.h"

/* A binary heap: the schedule that is due next stands first. */

static void slot_heap_put(struct node_schedules *all, size_t at, struct node_schedule *one)
{
	all->heap[at] = one;
	one->heap_at = at;
}

static size_t slot_heap_up(struct node_schedules *all, size_t at, struct node_schedule *one)
{
	while (at > 0 && all->heap[(at - 1) / 2]->due_ns > one->due_ns) {
		slot_heap_put(all, at, all->heap[(at - 1) / 2]);
		at = (at - 1) / 2;
	}
	return at;
}

static size_t slot_heap_down(struct node_schedules *all, size_t at, struct node_schedule *one)
{
	size_t child;

	while ((child = 2 * at + 1) < all->count) {
		if (child + 1 < all->count && all->heap[child + 1]->due_ns < all->heap[child]->due_ns)
			child++;
		if (all->heap[child]->due_ns >= one->due_ns)
			break;
		slot_heap_put(all, at, all->heap[child]);
		at = child;
	}
	return at;
}

void schedule_heap_moved(struct node_schedules *all, struct node_schedule *one)
{
	slot_heap_put(all, slot_heap_down(all, slot_heap_up(all, one->heap_at, one), one), one);
}

void schedule_heap_insert(struct node_schedules *all, struct node_schedule *one)
{
	one->heap_at = all->count++;
	schedule_heap_moved(all, one);
}

void schedule_heap_remove(struct node_schedules *all, struct node_schedule *one)
{
	struct node_schedule *last = all->heap[--all->count];

	if (last == one)
		return;
	last->heap_at = one->heap_at;
	schedule_heap_moved(all, last);
}
