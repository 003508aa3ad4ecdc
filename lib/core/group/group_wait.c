/* SPDX-License-Identifier: MIT */
#include <dtss/warning.h>
#include "codec/schedule_record.h"
#include "core/flow/flow.h"

/*
 * A task may wait until a group has ended. Whether it still has to is asked of the group each time, never remembered: so
 * nothing of it is stored, and a group that lives once more, because one of its tasks is retried, is waited for once more.
 *
 *      group ──► kin ⇄ kin ⇄ kin       of those that are blocked or held, by id
 */
uint64_t group_ahead(const struct task *t)
{
	const struct group *g = t->kin->group;
	uint64_t beside = t->group != g ? 0 : t->kin->handler ? g->lasts : g->lasts - g->handlers;

	DTSS_ASSERT(t->flags & TASK_AFTER_GROUP);
	DTSS_ASSERT(g->handlers <= g->lasts && g->lasts <= g->live);
	return g->live - beside + g->stopping;
}

static int group_unfinished(const struct task *t)
{
	return !t->kin->group->closed || group_ahead(t) > 0;
}

/* S14: a cancellation is not a failure, and a task that was retried no longer counts. */
static int group_has_failed(const struct group *g)
{
	return g->unmet ||
	       g->counts[DTSS_TASK_FAILED] + g->counts[DTSS_TASK_EXPIRED] + g->counts[DTSS_TASK_QUARANTINED] > 0;
}

static int handler_not_needed(const struct task *t)
{
	return t->kin->handler && !group_has_failed(t->kin->group);
}

/* What a group that has not succeeded does to a task that waits for it. Only the replay of a trace has the last two. */
enum wait_rule {
	WAIT_RUNS,
	WAIT_SKIPS,
	WAIT_WARNS,       /* data 0.9: after a failure, the task runs with a warning. */
	WAIT_SKIPS_STRICT /* data 0.9: after a failure, the task is skipped with a warning. */
};

static enum wait_rule wait_rule_of(const struct dtss_sched *s, const struct dtss_task_spec *spec)
{
	if (spec->allow & DTSS_WARNING_BIT(DTSS_WARNING_GROUP_FAILED))
		return WAIT_RUNS;
	/* A schedule's task waits only for the rest of its run, or for its turn after the previous run. */
	if (sched_since(s, RULES_0_10))
		return slot_label(spec, SLOT_LABEL_SCHEDULE) ? WAIT_RUNS : WAIT_SKIPS;
	if (spec_has_condition(spec))
		return WAIT_RUNS;
	return spec->strict ? WAIT_SKIPS_STRICT : WAIT_WARNS;
}

/* S66: returns the rule that applies now. Handlers and the final tasks of a workflow run are meant to follow a failure. */
static enum wait_rule wait_on_failure(const struct task *t)
{
	const struct group *g = t->kin->group;
	const enum wait_rule rule = (enum wait_rule)t->kin->wait_rule;

	if (t->kin->handler || (t->group == g && g->run))
		return WAIT_RUNS;
	if (rule == WAIT_SKIPS && g->counts[DTSS_TASK_CANCELLED] > 0)
		return rule;
	return group_has_failed(g) ? rule : WAIT_RUNS;
}

static int wait_skips(const struct task *t)
{
	const enum wait_rule rule = wait_on_failure(t);

	return rule == WAIT_SKIPS || rule == WAIT_SKIPS_STRICT;
}

/*
 * A handler that is not needed, or another task after a failure, stays blocked until group_tell() skips it. Every handler starts
 * blocked, because the task that it retries still counts as failed at that moment.
 */
int group_blocks(const struct task *t)
{
	return group_unfinished(t) || handler_not_needed(t) || (t->kin->handler && t->state == DTSS_TASK_NEW) ||
	       wait_skips(t);
}

static void wait_link(struct task *t)
{
	struct kin *k = t->kin, *before = k->group->last;

	DTSS_ASSERT(!(t->flags & TASK_AFTER_GROUP));
	DTSS_ASSERT(!k->wait_next && !k->wait_prev);
	while (before && before->id > k->id)
		before = before->wait_prev;
	k->wait_prev = before;
	k->wait_next = before ? before->wait_next : k->group->first;
	*(before ? &before->wait_next : &k->group->first) = k;
	*(k->wait_next ? &k->wait_next->wait_prev : &k->group->last) = k;
	t->flags |= TASK_AFTER_GROUP;
	k->group->lasts += t->group == k->group;
	k->group->handlers += k->handler;
}

static void wait_unlink(struct task *t)
{
	struct kin *k = t->kin;

	DTSS_ASSERT(t->flags & TASK_AFTER_GROUP);
	DTSS_ASSERT(k->group->first != NULL);
	*(k->wait_prev ? &k->wait_prev->wait_next : &k->group->first) = k->wait_next;
	*(k->wait_next ? &k->wait_next->wait_prev : &k->group->last) = k->wait_prev;
	k->wait_prev = k->wait_next = NULL;
	t->flags &= (uint8_t)~TASK_AFTER_GROUP;
	k->group->lasts -= t->group == k->group;
	k->group->handlers -= k->handler;
}

void group_await(struct dtss_sched *s, struct task *t, const struct dtss_task_spec *spec)
{
	struct group *g = group_find(s, spec->after_group);

	if (!g)
		return; /* it has ended long ago, and was forgotten */
	DTSS_ASSERT(t->kin && t->kin->id == t->ready.id);
	DTSS_ASSERT(!t->kin->group);
	t->kin->group = g;
	t->kin->handler = spec->on_failure && t->group == g;
	t->kin->wait_rule = (uint8_t)wait_rule_of(s, spec);
	g->refs++;
	group_rest(s, g);
	wait_link(t);
}

void group_forget(struct dtss_sched *s, struct task *t)
{
	struct group *g = t->kin ? t->kin->group : NULL;

	if (!g)
		return;
	DTSS_ASSERT(g->refs > 0);
	if (t->flags & TASK_AFTER_GROUP)
		wait_unlink(t);
	DTSS_ASSERT(!(t->flags & TASK_AFTER_GROUP));
	t->kin->group = NULL;
	g->refs--;
	group_rest(s, g);
}

/* It waits while it is blocked or held; and once it was given to a worker never again. */
void group_wait_moved(struct dtss_sched *s, struct task *t, uint32_t to)
{
	int waits = to == DTSS_TASK_BLOCKED || to == DTSS_TASK_HELD;
	struct group *g = t->kin->group;

	DTSS_ASSERT(g != NULL && g->refs > 0);
	if (!task_waits(to)) {
		const int has_warnings = sched_since(s, RULES_0_5) && !sched_since(s, RULES_0_10);

		if (!dtss_task_state_terminal(to) && has_warnings && wait_on_failure(t) != WAIT_RUNS)
			t->kin->links.flow |= FLOW_AFTER_FAILURE;
		group_forget(s, t);
	} else if (waits != ((t->flags & TASK_AFTER_GROUP) != 0)) {
		if (waits)
			wait_link(t);
		else
			wait_unlink(t);
	}
	group_settle(s, g);
}

void group_settle(struct dtss_sched *s, struct group *g)
{
	struct group **end = &s->ending;

	DTSS_ASSERT(g->ending || !g->next);
	if (g->ending || !g->first || !g->closed || g->live != g->lasts)
		return;
	while (*end)
		end = &(*end)->next;
	DTSS_ASSERT(g->next == NULL);
	*end = g;
	g->ending = 1;
	s->due_at_once = 1;
}

void groups_settle(struct dtss_sched *s)
{
	const struct value *v;

	for (v = values_after_mail(s); v && s->group_count; v = v->next)
		if (v->group)
			group_settle(s, v->group);
}

/* S14: returns 1 if a dependency outside the task's group has just failed, and its dependents are not resolved yet. */
static int has_unresolved_failure(const struct dtss_sched *s, const struct task *t)
{
	for (uint32_t i = 0; i < t->dep_count; i++) {
		const struct dep *d = &t->deps[i];
		struct dtss_after after = { { 0 }, 0, 0 };

		if (!d->parent || d->when >= AFTER_SINGLE)
			continue;
		after.task.v = d->parent->ready.id;
		if (group_unmet_by(s, group_name(t->group), &after, d->when))
			return 1;
	}
	return 0;
}

/* Returns 1 if a task that is skipped because of the group it waits for counts as a failure of its own group. */
static int skip_is_unmet(const struct dtss_sched *s, const struct task *t)
{
	if (!t->group)
		return 0;
	return t->group != t->kin->group || (t->kin->wait_rule == WAIT_SKIPS && has_unresolved_failure(s, t));
}

/* Those of one group that wait for nothing else. 1: all of them; 0: the budget is over; DTSS_E_NOMEM. */
static int group_tell(struct dtss_sched *s, struct dtss_time now, const struct group *g, size_t *budget)
{
	struct kin *k, *next;

	DTSS_ASSERT(g->ending);
	for (k = g->first; k && *budget; k = next) {
		struct task *t = task_any(s, k->id);
		int skip;

		next = k->wait_next;
		DTSS_ASSERT(t && t->kin == k);
		skip = (handler_not_needed(t) || wait_skips(t)) && !group_unfinished(t);
		if (t->state != DTSS_TASK_BLOCKED || (task_blocked(t) && !skip))
			continue;
		if (batch_reserve(s, 1, BATCH_BYTES) != 0)
			return DTSS_E_NOMEM;
		*budget -= 1;
		if (skip && !k->handler) {
			k->links.flow |= k->wait_rule == WAIT_SKIPS ? FLOW_GROUP_UNSUCCESSFUL : FLOW_AFTER_FAILURE;
			k->links.unmet = (uint64_t)skip_is_unmet(s, t);
		}
		if (skip)
			task_move(s, now, t, DTSS_TASK_SKIPPED, k->handler ? DTSS_CAUSE_NONE : DTSS_CAUSE_DEPENDENCY);
		else
			task_ready_or_delayed(s, now, t, DTSS_CAUSE_NONE);
		if (skip && !g->handlers)
			next = g->first; /* Older tasks may have waited for the handler. */
	}
	return k == NULL;
}

int groups_tell(struct dtss_sched *s, struct dtss_time now, size_t *budget)
{
	DTSS_ASSERT(*budget <= DTSS_STEP_MAX);
	DTSS_ASSERT(s->epoch > 0);
	while (s->ending) {
		struct group *g = s->ending;
		int rc = group_tell(s, now, g, budget);

		if (rc <= 0)
			return rc;
		s->ending = g->next;
		g->next = NULL;
		g->ending = 0;
		group_rest(s, g);
	}
	return 0;
}
