/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "core/dispatch/fair.h"
#include "core/query/explain_owner.h"
#include "core/engine.h"
#include "base/sentence.h"

/* What arrays have to do with a wait, in words. */

int explain_share_a_worker(const struct dtss_sched *s, const struct requirement *a, const struct requirement *b)
{
	const struct worker *w;

	for (w = s->first_worker; w; w = w->next)
		if (w->entry.for_task && pool_matches(&w->entry, &a->pool) && pool_matches(&w->entry, &b->pool) &&
		    pool_serves(&w->entry, &a->pool) && pool_serves(&w->entry, &b->pool))
			return 1;
	return 0;
}

int explain_same_owner(const struct task *a, const struct task *b)
{
	const char *first = spec_owner(task_spec(a), a->spec_len), *second = spec_owner(task_spec(b), b->spec_len);

	return first && second ? strcmp(first, second) == 0 : first == second;
}

/*
 * Returns the next task of that requirement if it is an index of another array, which gets a worker before t does. Only an
 * array of the same queue, tenant and owner counts: nobody should be shown another team's work, or be advised to outbid it.
 */
static const struct task *explain_rival(const struct dtss_sched *s, const struct requirement *n, const struct task *t)
{
	const struct task *head = dispatch_head(s, n);

	if (!head || !task_kin(head)->array || head->kin->array == task_kin(t)->array ||
	    !ready_before(&head->ready, &t->ready))
		return NULL;
	if (head->queue != t->queue || !fair_same_party(s, head, t) || !explain_same_owner(head, t))
		return NULL;
	return explain_share_a_worker(s, n, t->lane->requirement) ? head : NULL;
}

/* The ids of indices were reserved with their array, so even those that have not begun come before a later task. */
static void explain_overtaking(const struct dtss_sched *s, const struct task *t, struct sentence *out)
{
	const struct task *rival = explain_rival(s, t->lane->requirement, t);
	const struct requirement *n;
	const struct array *a;
	int64_t priority;

	DTSS_ASSERT(t->state == DTSS_TASK_READY);
	for (n = s->parked; n && !rival; n = n->next_parked)
		rival = explain_rival(s, n, t);
	if (!rival)
		return;
	a = rival->kin->array;
	sentence_add(out, "; array ");
	sentence_number(out, a->task->ready.id);
	sentence_add(out, " is ahead in the queue with ");
	sentence_number(
		out, a->waiting + (a->origin ? 0 : a->task->kin->links.array.count - a->task->kin->links.array.begun));
	sentence_add(out, " more to start");
	priority = (int64_t)rival->ready.priority + 1;
	if (priority > INT32_MAX || rival->ready.aged)
		return;
	sentence_add(out, "; use dtss priority ");
	sentence_number(out, task_kin(t)->array ? t->kin->array->task->ready.id : t->ready.id);
	sentence_add(out, priority < 0 ? " -" : " ");
	sentence_number(out, (uint64_t)(priority < 0 ? -priority : priority));
	sentence_add(out, " to run first");
}

void explain_array_ahead(const struct dtss_sched *s, const struct task *t, const struct dtss_explanation *e,
			 struct sentence *out)
{
	if (s->array_count && e->why == DTSS_WHY_BUSY)
		explain_overtaking(s, t, out);
}

void explain_array(const struct dtss_sched *s, const struct array *a, struct dtss_explanation *e, struct sentence *out)
{
	const struct record_array *far = &a->task->kin->links.array;

	DTSS_ASSERT(a->task->state == DTSS_TASK_RUNNING);
	e->why = DTSS_WHY_RUNNING;
	array_tell(out, far, a->task->state);
	if (a->origin) {
		sentence_add(out, "; this array runs only the retried indices of array ");
		sentence_number(out, a->origin);
	} else if (a->max_failed && far->failed >= a->max_failed && (far->begun < far->count || a->live > a->started)) {
		sentence_add(out, "; max_failed is reached, so no more will start");
	} else if (a->max_active && a->live >= a->max_active && far->begun < far->count) {
		sentence_add(out, "; max_active is reached, so the next starts when one ends");
	}
	explain_paused(s, out, NULL, (dtss_task_id){ a->task->ready.id });
	if (a->first && a->first->state == DTSS_TASK_READY && !a->first->kin->gated)
		explain_overtaking(s, a->first, out);
}
