/* SPDX-License-Identifier: MIT */
#include "sim/checker/judge_impl.h"

/*
 * S67: a finished task is stale when one of its inputs has a newer successful try. The checker knows the order of all events. The
 * scheduler has only the remaining records and their wall-clock times, so some tasks may be reported either way.
 */
static uint64_t stale_changed_seq(const struct judge_task *t)
{
	return t->past[(t->past_count - 1) % JUDGE_PAST_MAX].seq;
}

/* Returns the first try of a task, or of the array of an index. */
static const struct judge_task *stale_first(struct sim *s, const struct judge_task *t)
{
	while (t->array_of || t->retry_of)
		t = judge_task(s, t->array_of ? t->array_of : t->retry_of);
	return t;
}

/* Returns 1 if a try was removed, other than together with its run. */
static int stale_lacks_try(struct sim *s, const struct judge_task *t)
{
	const struct judge_run *run = &s->judge.runs[JUDGE_AT(t->run)];

	for (t = stale_first(s, t); !t->removed && t->successor;)
		t = judge_task(s, t->successor);
	return t->schedule ? run->lost_index : t->removed;
}

/* Returns 1 if a try keeps some indices of its predecessor, or the verdict of its condition. */
static int stale_keeps_output(struct sim *s, const struct judge_task *t)
{
	if (t->array)
		return s->judge.arrays[t->array - 1].origin || !judge_array_is_whole(&s->judge, t);
	return t->retry_of && !t->is_rerun && judge_task(s, t->retry_of)->flow.has_passed;
}

/* Returns the indices of t that have got a try after the try p of another task. */
static uint32_t stale_redone(struct sim *s, const struct judge_task *t, const struct judge_task *p)
{
	uint32_t indices = 0;

	while (++p <= &s->judge.tasks[JUDGE_AT(s->judge.last_id)]) {
		if (p->home != t->home || (!p->array && !p->array_of) || stale_first(s, p) != stale_first(s, t))
			continue;
		if (p->array_of)
			indices |= 1U << p->array_index;
		else if (!s->judge.arrays[p->array - 1].origin)
			indices |= s->judge.arrays[p->array - 1].all;
	}
	return indices;
}

/* The mark of a waiting task repeats a success, and an array has no output apart from that of its indices. */
static int stale_has_output(struct sim *s, const struct judge_task *p)
{
	if (p->state != DTSS_TASK_SUCCEEDED)
		return 0;
	if (p->marked)
		return !p->flow.is_mark || judge_task(s, p->retry_of)->state != DTSS_TASK_SUCCEEDED;
	return !p->array || !s->judge.arrays[p->array - 1].all;
}

/* Returns 1 if p is an index that t has waited for as a part of dependency i. A mark may stand for its first try. */
static int stale_is_awaited(struct sim *s, const struct judge_task *t, uint32_t i, const struct judge_task *p)
{
	if (p->array_of && p->flow.is_mark && judge_task(s, p->retry_of)->array_of == p->array_of)
		p = judge_task(s, p->retry_of);
	return p->array_of == t->after[i] && (!p->retry_of || t->when[i] != JUDGE_AFTER_FOLLOWED);
}

/* Returns the indices that were retried together with the index p. Their array records only how many have succeeded. */
static uint32_t stale_retried_with(struct sim *s, const struct judge_task *p)
{
	const struct judge_array *array = &s->judge.arrays[judge_task(s, p->array_of)->array - 1];

	return p->retry_of || array->origin ? 1U << p->array_index : array->all;
}

/* Returns the effect of p, a successful try of dependency i that is newer than the one which t names. */
static struct judge_stale stale_effect(struct sim *s, const struct judge_task *t, uint32_t i,
				       const struct judge_task *p)
{
	const uint32_t when = t->when[i], all = t->array ? s->judge.arrays[t->array - 1].all : 0;
	const int is_each = when == DTSS_AFTER_EACH || when == JUDGE_AFTER_FOLLOWED;

	if (when == DTSS_AFTER_NOTOK || when == DTSS_AFTER_EXCEPT || when == DTSS_AFTER_ELSE)
		return p->home == t->home ? (struct judge_stale){ ~0U, ~0U, 0, 0 } : (struct judge_stale){ 0 };
	if (is_each && p->array && p->marked) /* A mark changes no index, but it can make a failed try count. */
		return (struct judge_stale){ 0, p->flow.is_mark && p->retry_of == t->after[i] ? 0 : ~0U, 0, 0 };
	if (all && when != DTSS_AFTER_ITEMS) {
		const int is_part = is_each && p->array_of;
		const int is_alone = is_part && (p->retry_of || stale_keeps_output(s, judge_task(s, p->array_of)));
		const uint32_t older = all & ~stale_redone(s, t, p);
		const uint32_t behind = is_part ? older & 1U << p->array_index : older;

		return (struct judge_stale){ behind, is_alone ? older & stale_retried_with(s, p) : ~0U, 0, 0 };
	}
	if (!t->flow.last_grant_seq || stale_changed_seq(p) > t->flow.last_grant_seq)
		return (struct judge_stale){ ~0U, ~0U, 0, 0 };
	/* A command reads the newest result when it starts, but the records do not always prove which came first. */
	if (stale_changed_seq(p) > t->flow.first_grant_seq || p->finished_wall >= t->flow.least_grant_wall ||
	    p->finished_wall >= t->started_wall || p->marked || p->array || p->array_of)
		return (struct judge_stale){ 0, ~0U, 0, 0 };
	return (struct judge_stale){ 0 };
}

/* Returns the effect of the runs that t has waited for. Their order within one batch is unknown. */
static struct judge_stale stale_awaited(struct sim *s, const struct judge_task *t, uint64_t seq)
{
	struct judge_stale sum = { 0 };

	for (const struct judge_run *run = s->judge.runs; run <= &s->judge.runs[JUDGE_AT(s->judge.last_id)]; run++) {
		if (run->name[0] != 's' || run->now.scheduled_ns != t->flow.waited_ns)
			continue;
		sum.may_wait |= !t->flow.gave_up && (run->now.state < DTSS_RUN_SUCCEEDED || run->changed_seq > seq);
		sum.is_broken |= !t->flow.gave_up && run->now.state > DTSS_RUN_SUCCEEDED;
		if (run->succeeded_seq >= t->flow.waited_seq)
			sum.may = ~0U;
		if (run->succeeded_seq > t->flow.waited_seq && run->succeeded_seq <= seq && !run->forgotten &&
		    !stale_lacks_try(s, t))
			sum.must = ~0U;
	}
	return sum;
}

/* A mark that stands for an unfinished wait is stale once the run succeeds later, by the clock. */
static struct judge_stale stale_marked(struct sim *s, const struct judge_task *t, uint64_t seq)
{
	const struct judge_task *old = judge_task(s, t->retry_of);
	const int is_certain = (old->flow.awaited_ns || old->flow.gave_up) && !old->flow.is_mark &&
			       !stale_keeps_output(s, t) && !stale_lacks_try(s, t);
	struct judge_stale sum = { 0 };

	for (const struct judge_run *run = s->judge.runs; run <= &s->judge.runs[JUDGE_AT(s->judge.last_id)]; run++) {
		const int is_later = run->now.state == DTSS_RUN_SUCCEEDED && run->now.finished_ns > t->created_wall;

		if (run->name[0] != 's' || run->now.scheduled_ns != t->flow.awaited_ns)
			continue;
		if (is_later || run->succeeded_seq >= stale_changed_seq(t))
			sum.may = ~0U;
		if (is_later && is_certain && run->changed_seq <= seq && !run->forgotten)
			sum.must = ~0U;
	}
	return sum;
}

/* Returns the try that has read the inputs of t, or NULL if t has used none. */
static const struct judge_task *stale_basis(struct sim *s, const struct judge_task *t)
{
	if (t->state < DTSS_TASK_SUCCEEDED || t->flow.is_mark)
		return NULL;
	if (t->state == DTSS_TASK_SKIPPED && !judge_is_left_out(t) && !(t->array && stale_keeps_output(s, t)))
		return NULL;
	while (stale_keeps_output(s, t))
		t = judge_task(s, t->retry_of);
	return t;
}

struct judge_stale judge_stale(struct sim *s, const struct judge_task *t, uint64_t seq)
{
	struct judge_stale sum = { 0 };

	if (t->flow.is_mark && t->flow.awaited_ns)
		return stale_marked(s, t, seq);
	if (!(t = stale_basis(s, t)))
		return sum;
	if (t->flow.waited_ns)
		sum = stale_awaited(s, t, seq);
	for (uint32_t i = 0; i < t->after_count; i++) {
		const struct judge_task *named = judge_task(s, t->after[i]), *first = stale_first(s, named);
		const int is_known = !stale_lacks_try(s, named) && !stale_lacks_try(s, t);

		for (const struct judge_task *p = named + 1; p <= &s->judge.tasks[JUDGE_AT(s->judge.last_id)]; p++) {
			struct judge_stale one;

			if (!stale_has_output(s, p) || stale_first(s, p) != first || stale_is_awaited(s, t, i, p))
				continue;
			one = stale_effect(s, t, i, p);
			sum.may |= one.may;
			if (is_known && (p->home == t->home || (stale_changed_seq(p) <= seq && !p->flow.is_mark)))
				sum.must |= one.must;
		}
	}
	return sum;
}

/* Returns 1 if the checker knows what a response must say about the run. */
static int stale_is_settled(struct sim *s, const struct judge_run *run, uint64_t seq)
{
	if (run->changed_seq > seq || run->forgotten || run->now.flags & DTSS_RUN_INCOMPLETE)
		return 0;
	for (const struct judge_task *t = judge_task(s, run->now.id); t <= &s->judge.tasks[JUDGE_AT(s->judge.last_id)];
	     t++)
		if (t->home == run->now.id && stale_changed_seq(t) > seq)
			return 0;
	return 1;
}

/* Returns whether the newest run that t has waited for is stale itself. The workload has no longer chains. */
static struct judge_stale stale_upstream(struct sim *s, const struct judge_task *t, uint64_t seq)
{
	const struct judge_task *basis = t->removed ? NULL : stale_basis(s, t);
	struct judge_stale sum = { 0 };

	if (!basis || !basis->flow.waited_ns || basis->flow.gave_up)
		return sum;
	for (const struct judge_run *run = s->judge.runs; run <= &s->judge.runs[JUDGE_AT(s->judge.last_id)]; run++) {
		if (run->name[0] != 's' || run->now.scheduled_ns != basis->flow.waited_ns)
			continue;
		sum.must = 0;
		if (!stale_is_settled(s, run, seq)) {
			sum.may = ~0U;
			continue;
		}
		for (const struct judge_task *p = judge_task(s, run->now.id);
		     run->now.state == DTSS_RUN_SUCCEEDED && p <= &s->judge.tasks[JUDGE_AT(s->judge.last_id)]; p++) {
			if (p->run != run->now.id || p->successor || p->superseded)
				continue;
			sum.may |= judge_stale(s, p, seq).may;
			if (!(run->now.flags & DTSS_RUN_UPGRADED) && !stale_lacks_try(s, t))
				sum.must |= judge_stale(s, p, seq).must;
		}
	}
	return sum;
}

void judge_stale_replied(struct sim *s, const struct judge_run *run, const struct dtss_run *said, uint64_t seq)
{
	const struct judge_task *const end = &s->judge.tasks[JUDGE_AT(s->judge.last_id) + 1];
	size_t found = 0;

	if (!stale_is_settled(s, run, seq))
		return;
	for (const struct judge_task *t = judge_task(s, run->now.id); t < end; t++) {
		const uint64_t id = judge_id_of(&s->judge, t);
		uint64_t reason = 0;

		if (t->run != run->now.id || t->successor || t->superseded)
			continue;
		for (size_t i = 0; i < said->stale_count; i++)
			if (strcmp(said->stale[i].task, t->name) == 0 && said->stale[i].id == (t->removed ? 0 : id))
				reason = said->stale[i].reason;
		const int is_indirect = reason == DTSS_REPAIR_DOWNSTREAM_RUN, is_shown = reason && !is_indirect;

		found += reason != 0;
		if (is_indirect)
			SOMETIMES(s, SIM_PROBE_STALE_CHAIN);
		if (reason == DTSS_REPAIR_STALE_RUN)
			SOMETIMES(s, t->flow.is_mark ? SIM_PROBE_STALE_MARK : SIM_PROBE_STALE_WAIT);
		if (is_shown && !judge_stale(s, t, seq).may)
			sim_violate(s, "S67", "a task is shown as stale, but no input has a newer try", id, t->run);
		if (is_indirect && !stale_upstream(s, t, seq).may)
			sim_violate(s, "S67", "a wait is shown as stale, but its run is not stale", id, t->run);
		if (!reason && stale_upstream(s, t, seq).must)
			sim_violate(s, "S67", "a wait for a stale run is not shown as stale", id, t->run);
		/* Retries from before the upgrade have left no trace in the run's record. */
		if (!is_shown && !(run->now.flags & DTSS_RUN_UPGRADED) && judge_stale(s, t, seq).must)
			sim_violate(s, "S67", "a stale task is not shown as stale", id, t->run);
	}
	if (found != said->stale_count)
		sim_violate(s, "S67", "a stale task is shown twice, or is not a latest try", run->now.id, found);
	if (found)
		SOMETIMES(s, SIM_PROBE_RUN_STALE);
}
