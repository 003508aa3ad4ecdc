/* SPDX-License-Identifier: MIT */
#include "codec/spec.h"
#include "core/engine.h"

/*
 * An array may follow another one, index by index: each begins behind its counterpart, as a task behind another.
 *
 *      A    0 ok   1 failed   2 runs    3 …            B follows A
 *      B    0 ok   1 skipped  2 blocked                3 begins when that of A has
 *
 * What succeeded leaves, so an index of A that has begun and is not there did. What did not is kept until all who follow are
 * past it, and so is A itself; and some while A runs, since somebody may follow yet. After a restart that is so again.
 */
#define FOLLOW_KEPT_MIN 256   /* with no follower */
#define FOLLOW_KEPT_MAX 10000 /* then A waits for who follows it */

static const struct record_array *follow_far(const struct array *a)
{
	return &a->task->kin->links.array;
}

/* Does it still need what it follows? */
static int follow_needs(const struct array *a)
{
	return !dtss_task_state_terminal(a->task->state) &&
	       (follow_far(a)->begun < follow_far(a)->count || !follow_far(a)->count);
}

int array_followed(const struct array *a)
{
	const struct array_lead *l;

	for (l = a->followers; l; l = l->next)
		if (follow_needs(l->follower))
			return 1;
	return 0;
}

int array_keeps(const struct task *t)
{
	const struct array *a = task_kin(t)->keeper;
	const struct array_lead *l;

	if (a && !dtss_task_state_terminal(a->task->state) && a->kept_count <= FOLLOW_KEPT_MIN)
		return 1;
	for (l = a ? a->followers : NULL; l; l = l->next)
		/* that of a retry is out of the block, and kept to the end */
		if (follow_needs(l->follower) &&
		    DTSS_ARRAY_TASK(a->task->ready.id, follow_far(l->follower)->next) <= t->ready.id)
			return 1;
	return 0;
}

/* ---- what did not succeed ---- */

void array_keep(struct array *a, struct task *t)
{
	struct kin *k = t->kin;

	DTSS_ASSERT(!k->array && !k->keeper);
	DTSS_ASSERT(dtss_task_state_terminal(t->state) && t->state != DTSS_TASK_SUCCEEDED);
	k->keeper = a;
	k->before = a->kept_last;
	k->behind = NULL;
	*(k->before ? &k->before->kin->behind : &a->kept) = t;
	a->kept_last = t;
	a->kept_count++;
}

void array_unkeep(struct task *t)
{
	struct kin *k = t->kin;
	struct array *a = k ? k->keeper : NULL;

	if (!a)
		return;
	DTSS_ASSERT(a->kept_count > 0);
	*(k->before ? &k->before->kin->behind : &a->kept) = k->behind;
	*(k->behind ? &k->behind->kin->before : &a->kept_last) = k->before;
	k->keeper = NULL;
	k->before = k->behind = NULL;
	a->kept_count--;
}

int array_keeps_too_many(const struct array *a)
{
	return a->kept_count >= FOLLOW_KEPT_MAX && array_followed(a);
}

/* ---- who follows whom ---- */

int array_can_lead(const struct array *a)
{
	const struct record_array *far = follow_far(a);

	return a->origin || far->failed + far->cancelled + far->skipped <= a->kept_count;
}

int follow_prepare(struct dtss_sched *s, const struct dtss_task_spec *spec, struct array *a)
{
	size_t i, count = 0;

	DTSS_ASSERT(!a->leads);
	for (i = 0; i < spec->after_count; i++)
		count += spec_when(spec, i) == DTSS_AFTER_EACH;
	if (!count)
		return 0;
	a->leads = sched_alloc(s, count * sizeof *a->leads + strlen(spec->array) + 1);
	if (!a->leads)
		return DTSS_E_NOMEM;
	memset(a->leads, 0, count * sizeof *a->leads);
	a->indices = memcpy(a->leads + count, spec->array, strlen(spec->array) + 1);
	a->lead_count = (uint32_t)count;
	DTSS_ASSERT(a->lead_count == count);
	return 0;
}

/* One that has left had succeeded, or it would have been waited for as a whole. */
void follow_link(struct dtss_sched *s, const struct dtss_task_spec *spec, struct array *a)
{
	struct array_lead *l = a->leads;
	size_t i;

	for (i = 0; i < spec->after_count; i++) {
		struct task *t = spec_when(spec, i) == DTSS_AFTER_EACH ? task_find(s, spec->after[i].task.v) : NULL;

		if (!t || !array_own(t))
			continue;
		DTSS_ASSERT(l < a->leads + a->lead_count);
		l->lead = array_own(t);
		l->follower = a;
		l->at = i;
		l->next = l->lead->followers;
		l->link = &l->lead->followers;
		if (l->next)
			l->next->link = &l->next;
		l->lead->followers = l;
		l++;
	}
}

void follow_free(struct dtss_sched *s, struct array *a)
{
	uint32_t i;

	for (i = 0; i < a->lead_count; i++) {
		struct array_lead *l = &a->leads[i];

		if (!l->lead)
			continue;
		*l->link = l->next;
		if (l->next)
			l->next->link = l->link;
	}
	if (a->leads)
		sched_free(s, a->leads, a->lead_count * sizeof *a->leads + strlen(a->indices) + 1);
	DTSS_ASSERT(a->lead_count == 0 || a->leads);
	while (a->followers) { /* it has left, or the whole engine goes */
		struct array_lead *l = a->followers;

		a->followers = l->next;
		l->lead = NULL;
	}
	while (a->kept)
		array_unkeep(a->kept);
	DTSS_ASSERT(!a->followers && a->kept_count == 0);
}

void follow_tell(struct dtss_sched *s, const struct array *a)
{
	const struct array_lead *l;
	uint32_t i;

	for (l = a->followers; l; l = l->next) {
		const struct task *t = l->follower->task;

		if (dtss_task_state_terminal(t->state) && sched_since(s, RULES_0_4))
			continue; /* L1: array_arm() would cancel the timer that evicts a finished array. */
		if (!task_waits(t->state) && !t->done)
			array_arm(s, l->follower);
	}
	for (i = 0; i < a->lead_count; i++) {
		const struct array *lead = a->leads[i].lead;

		if (!lead || lead->task->done || task_waits(lead->task->state))
			continue;
		if (dtss_task_state_terminal(lead->task->state))
			wheel_set(&s->wheel, &lead->task->timer, 0); /* it may leave */
		else
			array_arm(s, lead);
	}
}

/* ---- the next index ---- */

int follow_competes(const struct array *a)
{
	uint32_t i;

	DTSS_ASSERT(a->leads != NULL);
	for (i = 0; i < a->lead_count; i++) {
		const struct task *lead = a->leads[i].lead ? a->leads[i].lead->task : NULL;

		if (lead && !dtss_task_state_terminal(lead->state) && lead->ready.priority == a->task->ready.priority)
			return 1;
	}
	return 0;
}

enum follow_answer { FOLLOW_FREE, FOLLOW_BEHIND, FOLLOW_WAITS };

/* That of A has begun, and is there if it did not succeed. What a retry comes to is waited for here: it is younger. */
static enum follow_answer follow_begun(const struct dtss_sched *s, uint64_t id)
{
	const struct task *t = task_any(s, id), *newest;

	if (!t || t->state == DTSS_TASK_SUCCEEDED)
		return FOLLOW_FREE;
	if (!dtss_task_state_terminal(t->state))
		return FOLLOW_BEHIND;
	newest = task_any(s, kin_newest(s, id));
	if (!newest || newest->state == DTSS_TASK_SUCCEEDED)
		return FOLLOW_FREE;
	return dtss_task_state_terminal(newest->state) ? FOLLOW_BEHIND : FOLLOW_WAITS;
}

/* ret_id: behind which task. */
static enum follow_answer follow_one(const struct dtss_sched *s, const struct array *lead, uint64_t index,
				     uint64_t *ret_id)
{
	const struct record_array *far = follow_far(lead);

	/* A continuation does not know which of its indices failed, so it is waited for as a whole. */
	*ret_id = DTSS_ARRAY_TASK(lead->task->ready.id, index);
	if (!lead->origin && index < far->next)
		return follow_begun(s, *ret_id);
	if (lead->origin || !far->count ? lead->task->state == DTSS_TASK_SUCCEEDED : far->begun == far->count)
		return FOLLOW_FREE; /* it has no such index */
	*ret_id = lead->task->ready.id;
	return dtss_task_state_terminal(lead->task->state) ? FOLLOW_BEHIND : FOLLOW_WAITS; /* it never began */
}

int follow_may(const struct dtss_sched *s, const struct array *a, uint64_t index, struct dtss_after *after,
	       uint8_t *when)
{
	uint32_t i;
	uint64_t id;

	for (i = 0; i < a->lead_count; i++) {
		enum follow_answer answer = a->leads[i].lead ? follow_one(s, a->leads[i].lead, index, &id) :
							       FOLLOW_FREE;

		if (answer == FOLLOW_WAITS)
			return 0;
		if (answer == FOLLOW_FREE || !after)
			continue;
		after[a->leads[i].at] = (struct dtss_after){ { id }, 0, 0 };
		when[a->leads[i].at] = DTSS_AFTER_OK;
	}
	return 1;
}
