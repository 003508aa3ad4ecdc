/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include "base/bits.h"
#include "codec/record.h"
#include "sim/checker/judge_impl.h"

/*
 * S35: each index of an array begins once, in order, while the array runs and has room for it; the array ends with the last of
 * them, and its record says how far it is. What is retried of it is what did not succeed.
 */
static struct judge_array *array_of(struct sim *s, uint64_t id)
{
	const struct judge_task *t = judge_task(s, id);

	return t->array ? &s->judge.arrays[t->array - 1] : NULL;
}

/* "0-9:3,20" as a bit set. */
static uint32_t array_bits(const char *text)
{
	uint32_t bits = 0;

	while (*text) {
		char *end;
		unsigned long first = strtoul(text, &end, 10), last = first, step = 1;

		if (*end == '-')
			last = strtoul(end + 1, &end, 10);
		if (*end == ':')
			step = strtoul(end + 1, &end, 10);
		for (; first <= last && first < 32; first += step)
			bits |= UINT32_C(1) << first;
		text = *end ? end + 1 : end;
	}
	return bits;
}

static uint32_t array_lowest(uint32_t bits)
{
	return bits & (0 - bits);
}

/* ---- what there is ---- */

static uint64_t array_origin(const struct dtss_task_spec *spec)
{
	size_t i;

	for (i = 0; i < spec->label_count; i++)
		if (strcmp(spec->labels[i].name, "dtss:continues") == 0)
			return strtoul(spec->labels[i].value, NULL, 10);
	return 0;
}

/* Somebody asked for the retry of an index of that array, or one may follow the retry of another task. */
static int array_index_wanted(const struct sim_judge *j, const struct judge_array *a)
{
	uint64_t id;
	uint32_t i;

	for (i = 0; i < 32; i++)
		for (id = a->begun >> i & 1 ? a->origin + 1 + i : 0; id; id = j->tasks[JUDGE_AT(id)].successor)
			if (j->tasks[JUDGE_AT(id)].retry_asked || judge_mark_asked(j, &j->tasks[JUDGE_AT(id)]) ||
			    j->tasks[JUDGE_AT(id)].state == DTSS_TASK_SKIPPED)
				return 1;
	return 0;
}

/*
 * A continuation is as far as the array whose place it takes. Any other retry does what did not succeed, or all indices of
 * the original array if nothing is left or a bulk retry has asked for that.
 */
static void array_retried(struct sim *s, struct judge_array *a, const struct judge_array *old)
{
	const struct judge_array own = *a;
	uint32_t rest = old->all & ~old->good;
	uint64_t first = old->id;

	if (a->is_unsized) {
		if (rest && old->good && !judge_task(s, old->id)->rerun_asked)
			sim_violate(s, "S47", "an array's retry repeats items that have succeeded", a->id, old->good);
		return;
	}
	if (a->origin || judge_task(s, a->id)->flow.source)
		judge_task(s, a->id)->flow.items_fence = judge_task(s, old->id)->flow.items_fence;
	if (judge_task(s, a->id)->is_rerun)
		return; /* S44 checks its indices. */
	while (judge_task(s, first)->retry_of)
		first = judge_task(s, first)->retry_of;
	if (rest && !a->origin && a->all != rest &&
	    (judge_task(s, old->id)->rerun_asked || judge_task(s, a->id)->last)) {
		SOMETIMES(s, SIM_PROBE_ARRAY_RERUN);
		rest = 0;
	}
	if (judge_task(s, a->id)->last && a->all != old->all)
		sim_violate(s, "S14", "the retry of a final array does not cover all indices", a->id, a->all);
	if (!rest && !a->origin && a->all != array_of(s, first)->all)
		sim_violate(s, "S35", "the retry of a succeeded array does not cover all indices", a->id, a->all);
	if ((rest || a->origin) && a->all != (a->origin ? old->all : rest))
		sim_violate(s, "S35", "an array's retry does not cover its unsuccessful indices", a->id, a->all);
	SOMETIMES(s, a->origin ? SIM_PROBE_ARRAY_REOPENED : SIM_PROBE_ARRAY_RETRIED);
	if (!a->origin)
		return;
	if (a->origin != (old->origin ? old->origin : old->id))
		sim_violate(s, "S35", "a retried array refers to the wrong original array", a->id, a->origin);
	*a = *old;
	a->id = own.id;
	a->origin = own.origin;
	a->lead = 0;
	a->is_unsized = 0;
	judge_task(s, old->id)->retry_asked |= array_index_wanted(&s->judge, a);
}

/* The successor of a dropped array is not an array. */
static int array_is_continued(const struct sim_judge *j, const struct judge_task *t)
{
	const struct judge_task *next = &j->tasks[JUDGE_AT(t->successor)];

	return t->successor && next->array && j->arrays[next->array - 1].origin;
}

/* The retry of an index counts for no array only when the array has succeeded, is gone, or was retried as a whole. */
static void array_index_alone(struct sim *s, uint64_t id)
{
	const struct judge_task *head = judge_task(s, id);

	while (!head->removed && array_is_continued(&s->judge, head))
		head = judge_task(s, head->successor);
	if (!head->removed && !head->successor && head->state != DTSS_TASK_SUCCEEDED)
		sim_violate(s, "S35", "an array does not count a retried index", id, head->state);
}

int judge_array_replaced(const struct sim_judge *j, const struct judge_task *t)
{
	const struct judge_task *head = &j->tasks[JUDGE_AT(t->array_of)];

	if (!t->array_of || t->state == DTSS_TASK_SUCCEEDED)
		return 0;
	while (array_is_continued(j, head))
		head = &j->tasks[JUDGE_AT(head->successor)];
	return head->successor != 0;
}

static void array_new(struct sim *s, uint64_t id, const struct dtss_task_spec *spec)
{
	struct sim_judge *j = &s->judge;
	struct judge_task *t = judge_task(s, id);
	struct judge_array *a;

	DTSS_ASSERT(j->array_count < JUDGE_ARRAYS_MAX);
	a = &j->arrays[j->array_count++];
	t->array = j->array_count;
	memset(a, 0, sizeof *a);
	a->id = id;
	a->is_unsized = strcmp(spec->array, DTSS_ITEMS_ARRAY) == 0;
	a->all = a->is_unsized ? 0 : array_bits(spec->array);
	a->max_active = (uint32_t)spec->max_active;
	a->max_failed = (uint32_t)spec->max_failed;
	a->origin = array_origin(spec);
	for (uint64_t at = JUDGE_AT(id) + JUDGE_ITEM_IDS; a->is_unsized && at <= JUDGE_TASKS_MAX; at++)
		j->gaps[at]++;
}

void judge_array_spec(struct sim *s, uint64_t id, const struct dtss_task_spec *spec)
{
	struct judge_task *t = judge_task(s, id);
	const struct judge_array *a;

	t->array_of = spec->array_of;
	if (!spec->array)
		sim_violate(s, "S35", "an array has no indices", id, 0);
	else if (!spec->array_of)
		array_new(s, id, spec);
	t->array_index = spec->array_of ? (uint32_t)strtoul(spec->array, NULL, 10) : 0;
	if (spec->array_of &&
	    (!(a = array_of(s, spec->array_of)) || (!t->retry_of && spec->array_of + 1 + t->array_index != id)))
		sim_violate(s, "S35", "an array index does not have its reserved ID", id, spec->array_of);
}

/* Its indices wait for those of an array that has not ended; for one that has, it waits as a whole. */
static void array_follows(struct sim *s, uint64_t id)
{
	struct judge_task *t = judge_task(s, id);
	struct judge_array *a = array_of(s, id);
	uint32_t i;

	for (i = 0; a && i < t->after_count; i++)
		if (t->when[i] == DTSS_AFTER_EACH && judge_task(s, t->after[i])->state < DTSS_TASK_SUCCEEDED) {
			t->when[i] = JUDGE_AFTER_FOLLOWED;
			a->lead = t->after[i];
			SOMETIMES(s, SIM_PROBE_ARRAY_FOLLOWS);
		}
}

int judge_array_is_whole(const struct sim_judge *j, const struct judge_task *t)
{
	const struct judge_array *a = &j->arrays[t->array - 1];

	return t->flow.source ? a->is_unsized : a->all == array_bits(SIM_WORKFLOW_INDICES);
}

/* A continuation lists no dependencies, so those of the array that it continues count. */
static uint32_t array_dependency_count(struct sim *s, uint64_t id)
{
	const struct judge_array *a = array_of(s, id);

	return judge_task(s, a && a->origin ? a->origin : id)->after_count;
}

uint64_t judge_array_span(struct sim *s, uint64_t id)
{
	struct judge_array *a = array_of(s, id);
	uint64_t span = 0, old = judge_task(s, id)->retry_of;
	const int is_whole = a && judge_array_is_whole(&s->judge, judge_task(s, id));

	if (a && judge_task(s, id)->is_rerun && (a->origin || (!old && !is_whole)))
		sim_violate(s, "S44", "a rerun does not cover all indices of an array", id, a->all);
	if (a && old && !a->origin && !judge_task(s, id)->is_rerun &&
	    judge_task(s, id)->after_count != array_dependency_count(s, old))
		sim_violate(s, "S14", "the retry of an array has lost its dependencies", id, old);
	if (a && old && !(judge_task(s, id)->is_rerun && is_whole) && !judge_task(s, id)->marked)
		array_retried(s, a, array_of(s, old));
	array_follows(s, id);
	while (a && a->all >> span)
		span++;
	return a && a->is_unsized ? DTSS_ITEMS_MAX : span;
}

/* ---- its indices ---- */

/* S35: it stands behind its counterpart, unless that has succeeded. A success stands, whoever has it done once more. */
static void array_stands_behind(struct sim *s, const struct judge_array *a, uint64_t id, uint32_t bit)
{
	const struct judge_array *lead = a->lead ? array_of(s, a->lead) : NULL;

	if (judge_task(s, id)->after_count != judge_task(s, a->id)->after_count)
		sim_violate(s, "S35", "an array index lacks the dependencies of its array", id, a->id);
	if (lead && lead->all & bit && !(lead->once & bit) && judge_task(s, id)->when[0] != DTSS_AFTER_OK)
		sim_violate(s, "S35", "an index does not wait for the same index of its dependency", id, a->lead);
}

static uint32_t *array_ends(struct judge_array *a, uint32_t state)
{
	switch (state) {
	case DTSS_TASK_SUCCEEDED:
		return &a->succeeded;
	case DTSS_TASK_CANCELLED:
		return &a->cancelled;
	case DTSS_TASK_SKIPPED:
		return &a->skipped;
	default:
		return &a->failed;
	}
}

/* One that ended takes its place in the array again, if that has not ended, or is still being cancelled: then it is, too. */
static void array_again(struct sim *s, struct judge_task *t)
{
	const struct judge_task *head = judge_task(s, t->array_of), *old = judge_task(s, t->retry_of);
	struct judge_array *a = array_of(s, t->array_of);

	/* Only the array records its replacement, so a request can retry the index once the array is removed. */
	if (judge_array_replaced(&s->judge, old) && !(head->removed && (old->retry_asked || t->marked)))
		sim_violate(s, "S35", "an index was retried after the retry of its array had replaced it", t->retry_of,
			    t->array_of);
	if (head->retired || (head->state >= DTSS_TASK_SUCCEEDED && (head->state != DTSS_TASK_CANCELLED || !a->live))) {
		array_index_alone(s, t->array_of);
		if (old->state != DTSS_TASK_SKIPPED && s->judge.runs[JUDGE_AT(t->home)].now.state &&
		    !s->judge.runs[JUDGE_AT(t->home)].forgotten)
			sim_violate(s, "S42", "a run does not count a retried index", t->retry_of, t->home);
		t->array_of = 0;
		return;
	}
	t->cancel_asked |= head->state == DTSS_TASK_CANCELLED;
	--*array_ends(a, old->state);
	a->tolerated = a->failed;
	if (old->state == DTSS_TASK_SUCCEEDED)
		a->good &= ~(UINT32_C(1) << t->array_index);
	a->live++;
	SOMETIMES(s, SIM_PROBE_ARRAY_INDEX_RETRIED);
}

void judge_array_begins(struct sim *s, uint64_t id)
{
	uint64_t head = judge_task(s, id)->array_of;
	struct judge_array *a = array_of(s, head);
	uint32_t bit = UINT32_C(1) << judge_task(s, id)->array_index;

	judge_item_begins(s, id);
	if (judge_task(s, id)->after_count != array_dependency_count(s, head))
		sim_violate(s, "S14", "an index does not have the dependencies of its array", id, head);
	if (judge_task(s, id)->retry_of) {
		array_again(s, judge_task(s, id));
		return;
	}
	/* A request can create indices early. judge_gated() still checks their start. */
	if (judge_task(s, head)->state != DTSS_TASK_RUNNING && !(s->judge.has_early_indices && a->begun))
		sim_violate(s, "S35", "an index started while its array was not running", id,
			    judge_task(s, head)->state);
	if (bit != array_lowest(a->all & ~a->begun))
		sim_violate(s, "S35", "an index started twice or out of order, or does not exist", id, a->begun);
	if (a->max_active && judge_array_active(&s->judge, head) >= a->max_active && !s->judge.has_early_indices)
		sim_violate(s, "S35", "an array exceeded max_active", id, a->live);
	if (a->max_active && a->live > a->max_active && s->judge.has_early_indices)
		SOMETIMES(s, SIM_PROBE_ARRAY_EARLY);
	if (a->max_failed && a->failed >= a->max_failed)
		sim_violate(s, "S35", "an index started after max_failed was reached", id, a->failed);
	array_stands_behind(s, a, id, bit);
	a->begun |= bit;
	a->live++;
	if (a->max_active && a->live == a->max_active)
		SOMETIMES(s, SIM_PROBE_ARRAY_FULL);
}

void judge_array_ended(struct sim *s, uint64_t id, uint32_t state)
{
	uint64_t head = judge_task(s, id)->array_of;
	struct judge_array *a = head ? array_of(s, head) : NULL, *own = array_of(s, id);

	if (own && judge_task(s, id)->marked) { /* It counts as if all its indices had succeeded. */
		own->begun = own->good = own->once = own->all;
		own->succeeded = bits_count(own->all);
	}
	if (!a)
		return;
	a->live--;
	if (state == DTSS_TASK_SUCCEEDED)
		a->good |= UINT32_C(1) << judge_task(s, id)->array_index;
	a->once |= a->good;
	if (a->origin)
		array_of(s, a->origin)->once |= a->good;
	++*array_ends(a, state);
}

/* ---- the whole ---- */

static int array_over(const struct judge_array *a)
{
	return a->origin || a->begun == a->all || (a->max_failed && a->failed >= a->max_failed);
}

static int array_lead_skipped(struct sim *s, const struct judge_array *a)
{
	return a->lead && judge_task(s, a->lead)->state == DTSS_TASK_SKIPPED;
}

/* S66: allow_failure does not cover a cancelled index, unless max_failed explains it or the task says so. */
static void array_withdraw_allowance(struct judge_task *t, const struct judge_array *a)
{
	const int gave_up = a->max_failed && a->failed >= a->max_failed;

	if (a->cancelled && !gave_up && !(t->warnings.allow & DTSS_WARNING_BIT(DTSS_WARNING_CANCELLED_INDEX)))
		t->flow.allows_failure = 0;
}

void judge_array_runs_on(struct sim *s, const struct dtss_event *e)
{
	const struct judge_array *a = array_of(s, e->task);
	const struct judge_task *t = judge_task(s, e->task);

	if (e->to == DTSS_TASK_DELAYED ? !t->hold_asked && !array_lead_skipped(s, a) :
					 e->to == DTSS_TASK_CANCELLED && !judge_may_cancel(s, t))
		sim_violate(s, "S3", "an array was held or cancelled without a request", e->task, e->to);
	if (e->to == DTSS_TASK_DELAYED || e->to == DTSS_TASK_CANCELLED)
		return;
	if (judge_array_active(&s->judge, e->task) || !array_over(a) ||
	    (e->to == DTSS_TASK_SUCCEEDED) != (a->good == a->all) ||
	    (e->to != DTSS_TASK_SUCCEEDED && e->to != DTSS_TASK_FAILED))
		sim_violate(s, "S35", "an array's terminal state does not match its indices", e->task, e->to);
	if (array_lead_skipped(s, a))
		sim_violate(s, "S15", "an array was not skipped with the array that it follows", e->task, a->lead);
	array_withdraw_allowance(judge_task(s, e->task), a);
	if (a->begun != a->all)
		SOMETIMES(s, SIM_PROBE_ARRAY_GIVEN_UP);
	SOMETIMES(s, e->to == DTSS_TASK_SUCCEEDED ? SIM_PROBE_ARRAY_SUCCEEDED : SIM_PROBE_ARRAY_FAILED);
}

/* What was cancelled takes its indices along. */
void judge_array_cancelled(struct sim *s, uint64_t id)
{
	const struct judge_array *a = array_of(s, id);
	uint64_t i;

	for (i = id + 1; a && i <= s->judge.last_id; i = judge_next(&s->judge, i))
		judge_task(s, i)->cancel_asked |= judge_task(s, i)->array_of == id;
	if (a && a->live)
		SOMETIMES(s, SIM_PROBE_ARRAY_CANCELLED);
}

void judge_array_settle(struct sim *s, const struct dtss_batch *b)
{
	size_t i;

	for (i = 0; i < b->record_count && !s->violation.id; i++) {
		const struct dtss_record *r = &b->records[i];
		const struct judge_array *a;
		struct record_array far;

		if (r->kind != DTSS_RECORD_TASK || (r->flags & DTSS_RECORD_DELETE))
			continue;
		a = array_of(s, r->id);
		far = record_links(r->data, r->len).array;
		if (a ? far.count != bits_count(a->all) || far.begun != bits_count(a->begun) ||
				    far.succeeded != a->succeeded || far.failed != a->failed ||
				    far.cancelled != a->cancelled || far.skipped != a->skipped :
			far.count != 0)
			sim_violate(s, "S35", "an array's stored progress is wrong", r->id, far.begun);
	}
}

/* The array, or a retry of one of its indices, has not ended. */
static int array_goes_on(struct sim *s, uint64_t id)
{
	while (array_is_continued(&s->judge, judge_task(s, id)))
		id = judge_task(s, id)->successor;
	return judge_task(s, id)->state < DTSS_TASK_SUCCEEDED;
}

/* The leader has nothing left to do. Where there is little room for tasks, an array may have to wait for that. */
void judge_array_rest(struct sim *s)
{
	const struct sim_judge *j = &s->judge;
	uint32_t i;

	for (i = 0; i < j->array_count; i++) {
		const struct judge_array *a = &j->arrays[i];
		uint32_t state = j->tasks[JUDGE_AT(a->id)].state;
		uint32_t active = state == DTSS_TASK_RUNNING ? judge_array_active(j, a->id) : 0;
		int room = !a->max_active || active < a->max_active;

		if (state == DTSS_TASK_CANCELLED && a->live)
			sim_violate(s, "S35", "an index continued after its array was cancelled", a->id, a->live);
		if (state != DTSS_TASK_RUNNING || s->sched_cfg.tasks_max || s->sched_cfg.queue_tasks_max ||
		    (a->lead && array_goes_on(s, a->lead)))
			continue;
		if (array_over(a) ? !active : room)
			sim_violate(s, "S35", "an array is stuck although it could make progress", a->id, a->live);
	}
}
