/* SPDX-License-Identifier: MIT */
#include "sim/checker/judge_impl.h"

/* S44: the tasks and indices that a rerun selects, by the rules of dtss_runs(7). A set has a bit for each member number. */
#define MEMBERS 32

struct selection {
	const struct judge_task *old[MEMBERS],
		*made[MEMBERS];          /* The latest try, and the one that the rerun has created. */
	const struct judge_task *sample; /* any created task; NULL: the rerun only drops tasks */
	uint32_t inputs[MEMBERS], joined[MEMBERS];
	uint32_t needed[MEMBERS]; /* The task is left out together with these inputs. */
	uint32_t conditions[3];   /* by judge_flow.condition, in the definition of the rerun */
	uint32_t existing, created, named, finals, handlers, succeeded, failed, left_out, passed, edited, may_wait;
	uint32_t broken;  /* A run that it has waited for has failed. */
	uint32_t rewired; /* The rerun makes it a failure handler, or an ordinary final task. */
	struct judge_stale stale;
	int repairs;
};

/* A job that is submitted again after its key has expired adds a task to its team, so a team is numbered by first tries. */
static uint32_t select_member(struct sim *s, const struct judge_task *t)
{
	uint32_t member = 0;

	if (!t->team)
		return t->member;
	while (t->retry_of)
		t = judge_task(s, t->retry_of);
	for (const struct judge_task *older = judge_task(s, t->run); older < t; older++)
		member += older->run == t->run && !older->retry_of;
	if (member >= MEMBERS)
		sim_violate(s, "S44", "a run has more tasks than the checker can follow", t->run, member);
	return member % MEMBERS;
}

static void select_take_definition(struct sim *s, struct selection *m, const struct judge_task *t)
{
	const uint32_t member = select_member(s, t);
	const uint32_t condition = m->sample && t->shape ? m->sample->flow.conditions >> 2 * member & 3 :
							   t->flow.condition;

	m->conditions[condition] |= 1U << member;
	if (m->existing >> member & 1 && m->old[member]->flow.condition != condition)
		m->edited |= 1U << member;
	if (m->existing >> member & 1 && m->old[member]->handler != t->handler)
		m->rewired |= 1U << member;
	m->finals |= (uint32_t)(t->awaited_run == t->run) << member;
	m->handlers |= (uint32_t)t->handler << member;
	while (t->array && !t->after_count && t->retry_of) /* A continuation lists no dependencies. */
		t = judge_task(s, t->retry_of);
	for (uint32_t i = 0; i < t->after_count; i++) {
		const struct judge_task *input = judge_task(s, t->after[i]);
		const uint32_t bit = input->run == t->run ? 1U << select_member(s, input) : 0;

		m->inputs[member] |= bit;
		if (t->when[i] != DTSS_AFTER_ANY)
			(t->when[i] == DTSS_AFTER_JOIN ? m->joined : m->needed)[member] |= bit;
	}
}

static void select_take_outcome(struct sim *s, struct selection *m, const struct judge_rerun *r,
				const struct judge_task *t)
{
	const struct judge_task *made = m->made[select_member(s, t)];
	const struct judge_stale stale = judge_stale(s, t, r->seq);
	const uint32_t bit = 1U << select_member(s, t);

	if (made && strcmp(made->name, t->name) != 0)
		return; /* w2 and a2 are different tasks. */
	m->existing |= bit;
	m->succeeded |= t->state == DTSS_TASK_SUCCEEDED ? bit : 0;
	m->failed |= t->state != DTSS_TASK_SUCCEEDED && (t->state != DTSS_TASK_SKIPPED || t->unmet) ? bit : 0;
	m->left_out |= judge_is_left_out(t) ? bit : 0;
	m->passed |= t->flow.has_passed && !t->flow.is_mark ? bit : 0;
	m->may_wait |= stale.may_wait ? bit : 0;
	m->broken |= stale.is_broken ? bit : 0;
	m->stale.must |= stale.must ? bit : 0;
	m->stale.may |= stale.may ? bit : 0;
}

/* Extends a set along the edges, to the dependents or to the inputs, without entering the tasks to avoid. */
static uint32_t select_reach(const uint32_t *edges, uint32_t set, int is_down, uint32_t avoid)
{
	for (uint32_t before = 0; before != set;) {
		before = set;
		for (uint32_t i = 0; i < MEMBERS; i++)
			set |= (is_down ? (uint32_t)((edges[i] & set) != 0) << i : (set >> i & 1) * edges[i]) & ~avoid;
	}
	return set;
}

/* Returns the tasks with run_unless for a task with run_if, and the reverse. A task without a condition has no opposites. */
static uint32_t select_opposites(const struct selection *m, uint32_t bit)
{
	if (bit & m->conditions[0])
		return 0;
	return bit & m->conditions[1] ? m->conditions[2] : m->conditions[1];
}

/* Returns the conditions that are evaluated again together with that of a task. All conditions have the same command. */
static uint32_t select_branches(const struct selection *m, uint32_t bit)
{
	const uint32_t own = select_reach(m->needed, bit, 1, 0), related = own | select_reach(m->inputs, bit, 0, 0);
	const int chooses_again = (bit & m->named & m->left_out) != 0;
	const uint32_t opposite = select_opposites(m, bit) & ~related;
	uint32_t others = 0, merged = 0;

	for (uint32_t i = 0; i < MEMBERS; i++) {
		others |= m->joined[i] & own ? m->joined[i] & ~related : 0;
		merged |= m->inputs[i] & ~m->needed[i] & own ? m->inputs[i] & ~m->needed[i] & ~related : 0;
	}
	others = select_reach(m->needed, others, 0, related) | opposite;
	others &= m->edited | (~m->conditions[0] & (chooses_again ? ~0U : m->left_out));
	return others | (bit & m->edited ? opposite | (select_reach(m->needed, merged, 0, related) & m->edited) : 0);
}

/* Returns the tasks that the request itself asks for, before any that follow from them. */
static uint32_t select_requested(const struct selection *m, uint32_t shape, uint32_t stale)
{
	if (m->named)
		return m->named;
	return m->repairs ? m->failed | stale : shape;
}

static uint32_t select_tasks(const struct selection *m, uint32_t shape, uint32_t stale, uint32_t waiting)
{
	uint32_t selected = select_requested(m, shape, stale);
	uint32_t anew = (~m->existing | (m->named ? 0 : waiting & m->may_wait) |
			 ((m->edited | m->rewired) & ~m->succeeded)) &
			shape,
		 before;

	do {
		before = anew;
		selected = (selected | anew) & shape;
		anew |= waiting & select_reach(m->inputs, selected, 0, 0);
		for (uint32_t i = 0; i < MEMBERS; i++) {
			anew |= (uint32_t)((m->inputs[i] & selected) != 0) << i;
			if ((selected & (m->edited | (~m->conditions[0] & (anew | stale | ~m->passed)))) >> i & 1)
				anew |= select_branches(m, 1U << i);
		}
	} while (anew != before);
	/* Final tasks follow the ordinary and the dropped ones. Among themselves, they follow only failure handlers. */
	if ((selected | (m->existing & ~shape)) & ~m->finals)
		return selected | m->finals;
	return selected | (selected & m->handlers ? m->finals & ~m->handlers : 0);
}

/* An array may run as a whole unless indices were named, since the checker does not compare definitions. */
static int select_has_indices(struct sim *s, const struct selection *m, const struct judge_rerun *r, uint32_t member)
{
	const struct judge_task *t = m->made[member], *old = m->old[member];
	const char *index = r->request.task ? strchr(r->request.task, '[') : NULL;
	const uint32_t indices = s->judge.arrays[t->array - 1].all;
	struct judge_stale stale;
	uint32_t needed;

	if (judge_array_is_whole(&s->judge, t)) /* An array of items may have only the named index. */
		return !index || !(m->named >> member & 1) || t->flow.source;
	if ((!m->repairs && !index) || !((m->existing & ~m->finals) >> member & 1))
		return 0;
	needed = s->judge.arrays[old->array - 1].all & ~s->judge.arrays[old->array - 1].good;
	if (m->inputs[member] & m->created) {
		const struct judge_task *lead = judge_task(s, t->after[0]);

		if (t->when[0] != DTSS_AFTER_EACH || judge_array_is_whole(&s->judge, lead))
			return 0;
		needed |= s->judge.arrays[lead->array - 1].all & 3; /* SIM_WORKFLOW_INDICES */
	}
	if (index && m->named >> member & 1)
		return indices == 1U << (index[1] - '0') && !(needed & ~indices);
	stale = judge_stale(s, old, r->seq);
	return !((needed | stale.must) & ~indices) && !(indices & ~(needed | stale.may));
}

static void select_take_run(struct sim *s, struct selection *m, const struct judge_rerun *r, uint64_t first,
			    uint32_t shape)
{
	const struct judge_task *head = judge_task(s, first);
	const char *name = r->request.task;

	for (const struct judge_task *t = judge_task(s, head->run); t < s->judge.tasks + JUDGE_TASKS_MAX; t++) {
		if (t->run != head->run || t->dropped)
			continue;
		if (t < head && !t->successor && !t->superseded)
			m->old[select_member(s, t)] = t;
		else if (t >= head && t->is_rerun)
			m->made[select_member(s, t)] = t;
	}
	for (uint32_t i = 0; i < MEMBERS && !m->sample; i++)
		m->sample = m->made[i];
	for (uint32_t i = 0; i < MEMBERS; i++) {
		const struct judge_task *t = m->made[i] ? m->made[i] : m->old[i];

		m->created |= (uint32_t)(m->made[i] != NULL) << i;
		if (m->old[i])
			select_take_outcome(s, m, r, m->old[i]);
		if (t && shape >> i & 1)
			select_take_definition(s, m, t);
		if (t && name && strlen(t->name) == strcspn(name, "[") && strncmp(name, t->name, strlen(t->name)) == 0)
			m->named |= 1U << i;
	}
}

int judge_selects(struct sim *s, const struct judge_rerun *r, uint64_t first, uint32_t shape)
{
	const struct judge_run *run = &s->judge.runs[JUDGE_AT(judge_task(s, first)->run)];
	const int is_latest = r->request.flags & DTSS_RERUN_LATEST || run->was.flags & DTSS_RUN_MIXED;
	struct selection m = { .repairs = (r->request.flags & (DTSS_RERUN_FAILED | DTSS_RERUN_STALE)) != 0 };

	select_take_run(s, &m, r, first, is_latest ? shape : ~0U);
	if (m.named & (m.named - 1) && strchr(r->request.task, '['))
		return 0; /* The indices of an ambiguous name are refused. */
	if (r->request.task && !m.named)
		return 0;
	if (r->request.flags & DTSS_RERUN_STALE && !m.stale.may && !m.may_wait)
		return 0;
	if (m.edited && !is_latest)
		return 0;
	for (uint32_t i = 0; i < MEMBERS; i++)
		if (m.made[i] && m.made[i]->array && !select_has_indices(s, &m, r, i))
			return 0;
	for (uint32_t stale = m.stale.may;; stale = (stale - 1) & m.stale.may) { /* each of its subsets */
		for (uint32_t waiting = 0; waiting <= (m.may_wait | m.broken); waiting++)
			if (select_tasks(&m, is_latest ? shape : m.existing, stale | m.stale.must,
					 waiting & (m.may_wait | m.broken)) == m.created)
				return 1;
		if (!stale)
			return 0;
	}
}
