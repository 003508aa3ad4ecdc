/* SPDX-License-Identifier: MIT */
#include "codec/indices.h"
#include "core/engine.h"

/*
 * An array creates its indices in order, and only a few ahead. A request that names a later index makes the array create it
 * early, after all those before it. S35 still holds, because the gate keeps them from starting beyond the array's limits.
 */

static const struct record_array *early_progress(const struct array *a)
{
	return &a->task->kin->links.array;
}

/* Only an array and its own indices are in its block of IDs, so the nearest unfinished task below leads to it. */
static struct array *early_array(const struct dtss_sched *s, uint64_t id)
{
	const struct dtss_task_query unfinished = { .states = (1U << DTSS_TASK_SUCCEEDED) - 1 };
	struct ids_wanted wanted = { .states = unfinished.states };
	const struct task *nearest;
	struct array *a;
	uint64_t below = id;

	if (s->array_count == 0 || id >= s->meta.next_task || task_any(s, id))
		return NULL;
	query_marks(&unfinished, wanted.marks);
	nearest = ids_seek_down(&s->tasks, &wanted, &below);
	a = nearest ? task_kin(nearest)->array : NULL;
	if (!a || a->origin || dtss_task_state_terminal(a->task->state) ||
	    early_progress(a)->begun == early_progress(a)->count)
		return NULL;
	return id >= DTSS_ARRAY_TASK(a->task->ready.id, early_progress(a)->next) && id <= a->task->ready.id + a->span ?
		       a :
		       NULL;
}

dtss_task_id array_of_uncreated(const struct dtss_sched *s, dtss_task_id id)
{
	const struct array *a = early_array(s, id.v);

	return (dtss_task_id){ a ? a->task->ready.id : 0 };
}

/* An array that has not begun may yet be skipped or expire, and must then have no index. */
static int early_is_allowed(const struct array *a)
{
	return (a->task->state == DTSS_TASK_RUNNING || early_progress(a)->begun > 0) && array_more(a);
}

/* Returns the array that must create its next index before a can, or a itself. */
static struct array *early_lead(struct array *a)
{
	for (uint32_t i = 0; i < a->lead_count; i++) {
		struct array *lead = a->leads[i].lead;

		if (lead && !dtss_task_state_terminal(lead->task->state) && early_is_allowed(lead) &&
		    early_progress(lead)->next <= indices_from(a->indices, early_progress(a)->next))
			return lead;
	}
	return a;
}

int array_create_early(struct dtss_sched *s, struct dtss_time now, dtss_task_id id)
{
	struct array *a = early_array(s, id.v);

	if (!s->epoch)
		return DTSS_E_NOT_LEADER;
	if (!a || !early_is_allowed(a))
		return DTSS_E_STATE;
	while (early_lead(a) != a)
		a = early_lead(a);
	s->answer_seq = DTSS_NEVER;
	return array_create_next(s, now, a);
}
