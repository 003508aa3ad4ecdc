/* SPDX-License-Identifier: MIT */
#include "sim/checker/judge_impl.h"

/* S22 and S35: who must wait for the work of a cancelled task to stop, and which ready indices may not start. */

/* Counts the indices of an array that are stopping, or are unfinished and have had at least that many attempts. */
static uint32_t stopping_indices(const struct sim_judge *j, uint64_t array, uint32_t attempts_min)
{
	uint32_t count = 0;
	uint64_t id;

	for (id = array + 1; id <= j->last_id; id = judge_next(j, id)) {
		const struct judge_task *t = &j->tasks[JUDGE_AT(id)];
		int unfinished = t->state != DTSS_TASK_NEW && t->state < DTSS_TASK_SUCCEEDED;

		count += t->array_of == array && (t->live || (unfinished && t->attempts >= attempts_min));
	}
	return count;
}

uint32_t judge_array_active(const struct sim_judge *j, uint64_t array)
{
	return stopping_indices(j, array, 0);
}

int judge_stopping(const struct sim_judge *j, const struct judge_task *t)
{
	if (t->state != DTSS_TASK_CANCELLED)
		return 0;
	return t->array ? judge_array_active(j, judge_id_of(j, t)) > 0 : t->live != 0;
}

int judge_predecessor_stopping(const struct sim_judge *j, const struct judge_task *t)
{
	uint64_t id;

	for (id = t->retry_of; id; id = j->tasks[JUDGE_AT(id)].retry_of)
		if (judge_stopping(j, &j->tasks[JUDGE_AT(id)]))
			return 1;
	return 0;
}

int judge_too_many_failed(const struct sim_judge *j, const struct judge_task *t)
{
	const struct judge_array *a = t->array_of ? &j->arrays[j->tasks[JUDGE_AT(t->array_of)].array - 1] : NULL;

	return a && !t->attempts && a->max_failed && a->failed >= a->max_failed + (t->retry_of ? a->tolerated : 0);
}

int judge_gated(const struct sim_judge *j, const struct judge_task *t)
{
	const struct judge_task *head = &j->tasks[JUDGE_AT(t->array_of)];
	uint32_t max_active;

	if (!t->array_of || t->attempts > t->voided)
		return 0;
	max_active = j->arrays[head->array - 1].max_active;
	return head->state != DTSS_TASK_RUNNING || judge_too_many_failed(j, t) ||
	       (max_active && stopping_indices(j, t->array_of, 1) >= max_active);
}
