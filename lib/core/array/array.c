/* SPDX-License-Identifier: MIT */
#include <dtss/reason.h>
#include "codec/array_labels.h"
#include "codec/indices.h"
#include "codec/spec.h"
#include "codec/task/warning.h"
#include "core/array/array_items.h"
#include "core/engine.h"
#include "core/flow/flow.h"

/*
 * The life of an array: array.h draws it. Whatever it does by itself, it does when its timer fires, one step at a time, so
 * that arrays share the budget of a tick with each other and with everybody else:
 *
 *      delayed ──► running ── an index begins ─┐ ──► succeeded, failed      all have ended
 *                     ▲       while there is   │
 *                     └───────────room ────────┘ ──► cancelled ── an index is cancelled, until there is none
 */
#define ARRAY_AHEAD 256    /* indices that wait for a worker: enough for the next ones, whoever is free */
#define ARRAY_RETRY_MS 100 /* the scheduler was full */

uint64_t array_span(const struct task *t)
{
	const struct array *a = array_own(t);

	return a ? a->span : 0;
}

static struct record_array *array_far(const struct array *a)
{
	return &a->task->kin->links.array;
}

int array_stays(const struct task *t)
{
	const struct array *a = array_own(t);

	return a ? a->live || a->stopping || a->kept || array_followed(a) || flow_of(t) & FLOW_HAS_ITEMS :
		   t->kin && array_keeps(t);
}

uint64_t array_uncreated(const struct array *a)
{
	const uint32_t state = a->task->state;
	const uint64_t left = array_far(a)->count - array_far(a)->begun;

	if (a->origin || !left || dtss_task_state_terminal(state))
		return 0;
	return left - (state == DTSS_TASK_NEW || task_waits(state));
}

static void array_count_in_queue(struct array *a, uint64_t uncreated)
{
	DTSS_ASSERT(a->task->queue->uncreated >= a->uncreated);
	a->task->queue->uncreated += uncreated - a->uncreated;
	a->uncreated = uncreated;
}

/* ---- memory ---- */

static int array_new(struct dtss_sched *s, const struct dtss_task_spec *spec, struct task *t)
{
	struct array *a;

	DTSS_ASSERT(spec->array && !spec->array_of);
	if (!kin_get(s, t) ||
	    attempt_reserve(s, t, 1) != 0) /* its instants follow the wall clock as those of what runs */
		return DTSS_E_NOMEM;
	DTSS_ASSERT(t->kin->array == NULL);
	a = sched_alloc(s, sizeof *a);
	if (!a)
		return DTSS_E_NOMEM;
	memset(a, 0, sizeof *a);
	a->task = t;
	for (int retried = 0; retried < 2; retried++)
		for (int aged = 0; aged < 2; aged++)
			ready_init(&a->gated[retried][aged]);
	s->array_count++;
	a->max_active = spec->max_active;
	a->max_failed = spec->max_failed;
	a->span = indices_last(spec->array) + 1;
	a->origin = spec_array_origin(spec);
	t->kin->array = a;
	return follow_prepare(s, spec, a);
}

static void array_leave(struct array *a, struct task *t)
{
	struct kin *k = t->kin;

	DTSS_ASSERT(a->live > 0 && k->array == a);
	*(k->before ? &k->before->kin->behind : &a->first) = k->behind;
	*(k->behind ? &k->behind->kin->before : &a->last) = k->before;
	k->array = NULL;
	k->before = k->behind = NULL;
	a->live--;
	a->started -= t->attempt_count > 0;
	a->retried -= k->retry_of != 0;
	a->waiting -= (uint64_t)task_waits(t->state);
	DTSS_ASSERT((a->first == NULL) == (a->live == 0));
}

void array_free(struct dtss_sched *s, struct task *t)
{
	struct array *a = t->kin ? t->kin->array : NULL;

	array_unkeep(t);
	if (!a)
		return;
	DTSS_ASSERT(a->task != NULL);
	if (a->task != t) {
		array_leave(a, t);
		return;
	}
	DTSS_ASSERT(s->array_count > 0);
	while (a->first) /* the whole engine goes, in any order */
		array_leave(a, a->first);
	array_count_in_queue(a, 0);
	follow_free(s, a);
	array_sample_free(s, a);
	t->kin->array = NULL;
	sched_free(s, a, sizeof *a);
	s->array_count--;
}

/* ---- who belongs to it ---- */

/* By its record, which a new leader has too. */
static int array_has_some(const struct array *a)
{
	const struct record_array *far = array_far(a);

	DTSS_ASSERT(far->begun <= far->count);
	return far->begun > far->succeeded + far->failed + far->cancelled + far->skipped;
}

/* What is cancelled takes its indices along, until there are none; what has ended in another way has none. */
struct array *array_of(const struct dtss_sched *s, uint64_t id)
{
	const struct task *t = id ? task_find(s, id) : NULL;
	struct array *a = t ? array_own(t) : NULL;

	DTSS_ASSERT(!a || a->task == t);
	if (!a || !dtss_task_state_terminal(t->state))
		return a;
	return t->state == DTSS_TASK_CANCELLED && array_has_some(a) ? a : NULL;
}

/* Nearly always the last. */
static void array_join(struct array *a, struct task *t)
{
	struct task *before = a->last;
	struct kin *k = t->kin;

	DTSS_ASSERT(!k->array && t->ready.id > a->task->ready.id);
	while (before && before->ready.id > t->ready.id)
		before = before->kin->before;
	k->array = a;
	k->before = before;
	k->behind = before ? before->kin->behind : a->first;
	*(before ? &before->kin->behind : &a->first) = t;
	*(k->behind ? &k->behind->kin->before : &a->last) = t;
	a->live++;
	a->started += t->attempt_count > 0;
	a->retried += k->retry_of != 0;
	a->waiting += (uint64_t)task_waits(t->state);
	DTSS_ASSERT(a->first && a->last);
}

int array_prepare(struct dtss_sched *s, const struct dtss_task_spec *spec, struct task *t)
{
	int error;

	DTSS_ASSERT(t->spec_len > 0);
	if (!spec->array || !spec->array[0]) /* The stored form does not distinguish the two. */
		return 0;
	if (spec->array_of)
		return kin_get(s, t) ? 0 : DTSS_E_NOMEM;
	if (t->spec_len + SPEC_ARRAY_BYTES > DTSS_SPEC_SMALL_MAX)
		return sched_problem(s, DTSS_E_TOO_BIG, "", "at most 261632 bytes in total for an array", 0);
	if (spec_items_source(spec) && t->spec_len + SPEC_ARRAY_BYTES + DTSS_ITEM_LEN_MAX > DTSS_SPEC_SMALL_MAX)
		return sched_problem(s, DTSS_E_TOO_BIG, "", "at most 228864 bytes in total for an array of items", 0);
	error = spec_has_text(spec->items) ? array_items_check(s, spec, t->spec_len) : 0;
	if (!error)
		error = array_new(s, spec, t);
	if (error)
		return error;
	t->kin->links.array.count = spec_has_all_items(spec) ? 0 : indices_count(spec->array);
	DTSS_ASSERT(array_own(t) != NULL);
	array_count_in_queue(array_own(t), array_uncreated(array_own(t)));
	if (t->ready.id + array_own(t)->span > DTSS_CELL_LAST_ID(s->cfg.cell))
		return sched_problem(s, DTSS_E_FULL, "id", "enough unused task IDs for all indices", 0);
	return array_own(t)->origin ? reopen_prepare(s, array_own(t)) : 0;
}

void array_admit(struct dtss_sched *s, const struct dtss_task_spec *spec, struct task *t)
{
	struct array *a = spec->array_of ? array_of(s, spec->array_of) : NULL;

	if (a)
		array_join(a, t);
	else if (array_own(t))
		follow_link(s, spec, array_own(t));
}

int array_lead(struct dtss_sched *s, const struct dtss_task_spec *spec, struct task *t)
{
	uint64_t origin = spec_array_origin(spec);
	int error;

	DTSS_ASSERT(s->epoch == 0);
	if (!spec->array)
		return 0;
	if (!spec->array_of) {
		error = array_new(s, spec, t);
		if (!error && (spec_has_all_items(spec) ? t->kin->links.array.count > DTSS_ITEMS_MAX :
							  t->kin->links.array.count != indices_count(spec->array)))
			error = DTSS_E_CORRUPT;
		if (error)
			return error;
		array_count_in_queue(array_own(t), array_uncreated(array_own(t)));
		follow_link(s, spec, array_own(t));
		return 0;
	}
	if (spec->array_of >= t->ready.id)
		return DTSS_E_CORRUPT;
	if (!kin_get(s, t))
		return DTSS_E_NOMEM;
	if (!dtss_task_state_terminal(t->state))
		array_admit(s, spec, t);
	else if (t->state != DTSS_TASK_SUCCEEDED && origin && array_find(s, origin))
		array_keep(array_find(s, origin), t);
	return 0;
}

/* S20: moves the last kept index to its place by ID, which is the order that a restored engine has. */
static void array_sort_kept(struct array *a, struct task *t)
{
	struct kin *k = t->kin;

	DTSS_ASSERT(a->kept_last == t);
	if (!k->before || k->before->ready.id < t->ready.id)
		return;
	a->kept_last = k->before;
	a->kept_last->kin->behind = NULL;
	for (; k->before && k->before->ready.id > t->ready.id; k->before = k->before->kin->before)
		k->behind = k->before;
	k->behind->kin->before = t;
	*(k->before ? &k->before->kin->behind : &a->kept) = t;
}

/* ---- how far it is ---- */

static uint64_t *array_ended(struct record_array *far, uint32_t state)
{
	switch (state) {
	case DTSS_TASK_SUCCEEDED:
		return &far->succeeded;
	case DTSS_TASK_CANCELLED:
		return &far->cancelled;
	case DTSS_TASK_SKIPPED:
		return &far->skipped;
	default:
		return &far->failed;
	}
}

int array_more(const struct array *a)
{
	const struct record_array *far = array_far(a);

	return !a->origin && far->begun < far->count && (!a->max_failed || far->failed < a->max_failed);
}

static int array_has_unused_items(const struct task *t)
{
	return flow_of(t) & FLOW_HAS_ITEMS && dtss_task_state_terminal(t->state);
}

/* Returns an array that this one follows and that was skipped, so that no index can run, or NULL. */
static const struct task *array_skipped_lead(const struct dtss_sched *s, const struct array *a)
{
	if (!sched_since(s, RULES_0_4) || a->task->state != DTSS_TASK_RUNNING || array_far(a)->begun)
		return NULL;
	for (uint32_t i = 0; i < a->lead_count; i++)
		if (a->leads[i].lead && a->leads[i].lead->task->state == DTSS_TASK_SKIPPED)
			return a->leads[i].lead->task;
	return NULL;
}

/* S62: no snapshot has the sample, so only the rules of earlier releases depend on whether it exists. */
static int array_awaits_lead(const struct dtss_sched *s, const struct array *a)
{
	if (sched_since(s, RULES_0_5) ? array_skipped_lead(s, a) != NULL : !a->sample)
		return 0;
	return !follow_may(s, a, indices_from(a->indices, array_far(a)->next), NULL, NULL);
}

/* Has it something to do by itself? */
static int array_wants(const struct dtss_sched *s, const struct array *a)
{
	if ((a->kept && !array_keeps(a->kept)) || array_has_unused_items(a->task))
		return 1;
	if (a->task->state != DTSS_TASK_RUNNING)
		return a->task->state == DTSS_TASK_CANCELLED && a->live > 0;
	if (!array_more(a))
		return a->live + a->stopping == 0 || array_gives_up(s, a);
	if (a->lead_count && array_awaits_lead(s, a))
		return 0;
	return (!a->max_active || a->live + a->stopping < a->max_active) && a->waiting < ARRAY_AHEAD &&
	       !array_keeps_too_many(a);
}

void array_arm(struct dtss_sched *s, const struct array *a)
{
	struct timer *timer = &a->task->timer;

	DTSS_ASSERT(!task_waits(a->task->state));
	if (!array_wants(s, a))
		wheel_cancel(&s->wheel, timer);
	else if (!timer->link || timer->due_ns) /* else it keeps its turn */
		wheel_set(&s->wheel, timer, 0);
}

void array_moved(struct dtss_sched *s, struct task *t, uint32_t from)
{
	struct array *a = t->kin->array;

	if (a->task == t) {
		array_count_in_queue(a, array_uncreated(a));
		if (dtss_task_state_terminal(t->state) && (a->followers || a->lead_count))
			follow_tell(s, a);
		array_gate_update(s, a);
		return;
	}
	DTSS_ASSERT(a->live > 0);
	a->waiting += (uint64_t)task_waits(t->state);
	a->waiting -= (uint64_t)task_waits(from);
	a->started += t->state == DTSS_TASK_LEASED && t->attempt_count == 1 && !t->kin->links.snoozes;
	if (dtss_task_state_terminal(t->state)) {
		array_leave(a, t);
		++*array_ended(array_far(a), t->state);
		batch_mark_task(s, a->task, MARK_TASK);
		if (a->origin)
			reopen_index_ended(s, a, t);
		else if (t->state != DTSS_TASK_SUCCEEDED)
			array_keep(a, t);
		if (t->kin->keeper && sched_since(s, RULES_0_4))
			array_sort_kept(t->kin->keeper, t);
		if (a->followers)
			follow_tell(s, a);
	}
	array_changed(s, a);
}

void array_changed(struct dtss_sched *s, struct array *a)
{
	array_gate_update(s, a);
	stopping_end(s, a->task);
	if (dtss_task_state_terminal(a->task->state) && !a->live)
		wheel_set(&s->wheel, &a->task->timer, 0); /* it may leave */
	else if (!task_waits(a->task->state))
		array_arm(s, a);
}

void array_again(struct dtss_sched *s, struct array *a, uint32_t old)
{
	uint64_t *ended = a ? array_ended(array_far(a), old) : NULL;

	DTSS_ASSERT(dtss_task_state_terminal(old));
	if (!ended || !*ended)
		return;
	--*ended;
	batch_mark_task(s, a->task, MARK_TASK);
	if (!sched_since(s, RULES_0_3))
		return;
	a->task->kin->links.tolerated = a->max_failed ? array_far(a)->failed : 0;
	array_changed(s, a);
}

/* ---- what it does ---- */

void array_begin(struct dtss_sched *s, struct dtss_time now, struct task *t)
{
	DTSS_ASSERT(array_own(t) && t->tries);
	DTSS_ASSERT(t->state == DTSS_TASK_DELAYED);
	wall_note(s, now, t);
	if (!t->started_ns)
		t->started_ns = now.wall_ns;
	task_move(s, now, t, DTSS_TASK_RUNNING, DTSS_CAUSE_NONE);
	if (sched_since(s, RULES_0_4))
		depend_started(s, t); /* L1 */
}

/* Others want to submit, too: it leaves them half of the room, unless it has no index at all. */
static int array_crowded(const struct dtss_sched *s, const struct array *a)
{
	return a->live > 0 &&
	       (s->task_count >= s->cfg.tasks_max / 2 || a->task->queue->waiting >= s->cfg.queue_tasks_max / 2);
}

int array_create_next(struct dtss_sched *s, struct dtss_time now, struct array *a)
{
	struct record_array *far = array_far(a);
	const struct dtss_task_spec *spec = NULL;
	uint64_t index = 0;
	int error = array_crowded(s, a) ? DTSS_E_FULL : array_sample(s, a, far->next, &spec, &index);

	DTSS_ASSERT(far->begun < far->count);
	if (!error && a->lead_count && !follow_may(s, a, index, NULL, NULL))
		return DTSS_E_STATE;
	if (!error)
		error = submit_index(s, now, spec, DTSS_ARRAY_TASK(a->task->ready.id, index));
	if (error)
		return error == DTSS_E_NOMEM ? error : DTSS_E_FULL;
	far->begun++;
	array_count_in_queue(a, array_uncreated(a));
	far->next = index + 1;
	batch_mark_task(s, a->task, MARK_TASK);
	if (!task_waits(a->task->state))
		array_arm(s, a);
	if (a->followers || a->lead_count)
		follow_tell(s, a);
	return 0;
}

/* An array that waits for the one that it follows is told when it may go on. */
static int array_next(struct dtss_sched *s, struct dtss_time now, struct array *a)
{
	const int error = array_create_next(s, now, a);

	if (error == DTSS_E_FULL)
		wheel_set(&s->wheel, &a->task->timer, now.mono_ns + ARRAY_RETRY_MS * NS_PER_MS);
	return error == DTSS_E_NOMEM ? error : 0;
}

/* S66: allow_failure does not cover an index that someone has cancelled. */
static void array_check_cancelled(const struct dtss_sched *s, struct task *t)
{
	struct record_links *links = &t->kin->links;
	struct dtss_task_spec spec;

	flow_peek(t, &spec);
	if (!(warnings_of_flow(DTSS_TASK_FAILED, &spec, links) & DTSS_WARNING_BIT(DTSS_WARNING_CANCELLED_INDEX)))
		return;
	if (sched_since(s, RULES_0_10))
		links->flow |= FLOW_INDEX_CANCELLED;
	if (sched_since(s, RULES_0_10) || spec.strict)
		links->flow &= ~(uint64_t)FLOW_ALLOWED;
}

/* All have ended, or so many failed that the others are left. */
static void array_end(struct dtss_sched *s, struct dtss_time now, struct array *a)
{
	const struct record_array *far = array_far(a);

	DTSS_ASSERT(a->live == 0);
	if (far->cancelled > 0)
		array_check_cancelled(s, a->task);
	if (far->succeeded == far->count)
		task_move(s, now, a->task, DTSS_TASK_SUCCEEDED, DTSS_CAUSE_NONE);
	else
		task_move(s, now, a->task, DTSS_TASK_FAILED, DTSS_CAUSE_DEPENDENCY);
}

/* S15: the outcome is the same as if the lead had been skipped before this array was submitted. */
static int array_skip(struct dtss_sched *s, struct dtss_time now, struct task *t, const struct task *lead)
{
	const struct dtss_after after = { { lead->ready.id }, 0, 0 };

	DTSS_ASSERT(t->state == DTSS_TASK_RUNNING);
	DTSS_ASSERT(lead->state == DTSS_TASK_SKIPPED);
	if (batch_reserve(s, 3, 3 * BATCH_BYTES) != 0)
		return DTSS_E_NOMEM;
	if (lead->cause == DTSS_CAUSE_LEFT_OUT) {
		flow_finish(s, now, t, DTSS_TASK_SKIPPED, DTSS_CAUSE_LEFT_OUT);
		return 0;
	}
	kin_blame(s, t, after_culprit(s, &after, DTSS_AFTER_EACH));
	t->kin->links.unmet = t->group && group_unmet_by(s, group_name(t->group), &after, DTSS_AFTER_EACH);
	task_move(s, now, t, DTSS_TASK_DELAYED, DTSS_CAUSE_NONE); /* Only a waiting task can be skipped. */
	task_move(s, now, t, DTSS_TASK_SKIPPED, DTSS_CAUSE_DEPENDENCY);
	return 0;
}

/* Nobody asks any more how that index ended. */
static int array_let_go(struct dtss_sched *s, struct dtss_time now, struct array *a)
{
	struct task *t = a->kept;

	if (batch_reserve(s, 1, BATCH_BYTES) != 0)
		return DTSS_E_NOMEM;
	array_unkeep(t);
	task_retire(s, now, t);
	array_arm(s, a);
	if (dtss_task_state_terminal(a->task->state) && !a->kept)
		wheel_set(&s->wheel, &a->task->timer, 0); /* it may leave */
	return 0;
}

int array_step(struct dtss_sched *s, struct dtss_time now, struct task *t)
{
	struct array *a = array_own(t);
	const struct task *skipped;

	DTSS_ASSERT(a != NULL && !task_waits(t->state));
	skipped = array_skipped_lead(s, a);
	if (skipped)
		return array_skip(s, now, t, skipped);
	if (array_has_unused_items(t))
		return pending_drop_items(s, now, t);
	if (a->kept && !array_keeps(a->kept))
		return array_let_go(s, now, a);
	if (t->state == DTSS_TASK_RUNNING && array_more(a))
		return array_wants(s, a) ? array_next(s, now, a) : 0;
	if (t->state == DTSS_TASK_CANCELLED && a->live)
		return cascade_cancel(s, now, (dtss_task_id){ a->first->ready.id }, t->kin->links.cancelled_with);
	if (batch_reserve(s, 2, 2 * BATCH_BYTES) != 0)
		return DTSS_E_NOMEM;
	if (dtss_task_state_terminal(t->state))
		task_retire(s, now, t);
	else if (array_gives_up(s, a))
		task_move(s, now, a->first, DTSS_TASK_CANCELLED, DTSS_CAUSE_DEPENDENCY);
	else if (!a->live && !a->stopping)
		array_end(s, now, a);
	return 0;
}
