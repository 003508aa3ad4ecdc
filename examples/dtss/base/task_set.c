/* SPDX-License-Identifier: MIT */
#include "dtss/base/task_set.h"

#include <stdlib.h>
#include "common/memory.h"

void task_set_add(struct task_set *set, json_int_t id, uint32_t state)
{
	if (grow_array(&set->tasks, &set->cap, set->count + 1, sizeof *set->tasks) != 0)
		abort(); /* to wait for a part of them would be wrong */
	set->tasks[set->count++] = (struct task_set_one){ id, state, 0 };
	set->counts[state]++;
}

static _Thread_local const struct task_set *sorted_set; /* qsort() passes no context. */

static int compare(const void *a, const void *b)
{
	const struct task_set_one *tasks = sorted_set->tasks;
	size_t left = *(const size_t *)a, right = *(const size_t *)b;

	if (tasks[left].id != tasks[right].id)
		return tasks[left].id < tasks[right].id ? -1 : 1;
	return left < right ? -1 : left > right;
}

void task_set_sort(struct task_set *set)
{
	free(set->by_id);
	set->by_id = malloc((set->count + 1) * sizeof *set->by_id);
	if (!set->by_id)
		abort();
	for (size_t i = 0; i < set->count; i++)
		set->by_id[i] = i;
	sorted_set = set;
	qsort(set->by_id, set->count, sizeof *set->by_id, compare);
}

void task_set_replace(struct task_set *set, size_t i, json_int_t id)
{
	set->counts[set->tasks[i].state]--;
	set->tasks[i] = (struct task_set_one){ id, 0, 0 };
	set->counts[0]++;
	task_set_sort(set);
}

void task_set_fini(struct task_set *set)
{
	free(set->tasks);
	free(set->by_id);
	*set = (struct task_set){ 0 };
}

size_t task_set_from(const struct task_set *set, json_int_t id)
{
	size_t low = 0, high = set->count;

	while (low < high) {
		size_t middle = low + (high - low) / 2;

		if (set->tasks[set->by_id[middle]].id < id)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

void task_set_see(struct task_set *set, json_int_t id, uint32_t state)
{
	for (size_t i = task_set_from(set, id); i < set->count; i++) {
		struct task_set_one *one = &set->tasks[set->by_id[i]];

		if (one->id != id)
			return;
		set->counts[one->state]--;
		set->counts[state]++;
		one->state = state;
	}
}

int task_set_over(uint32_t state)
{
	return state == TASK_SET_GONE || (state != 0 && dtss_task_state_terminal(state));
}

size_t task_set_live(const struct task_set *set)
{
	size_t live = 0;

	for (uint32_t state = 0; state <= TASK_SET_GONE; state++)
		live += task_set_over(state) ? 0 : set->counts[state];
	return live;
}
