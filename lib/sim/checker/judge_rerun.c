/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include "base/text.h"
#include "sim/checker/judge_impl.h"

/* S44: each stored rerun is exactly what some request has selected. S26: the responses about runs match their records. */

void judge_run_asked(struct sim *s, const struct sim_call *call, struct judge_asked *asked)
{
	struct sim_judge *j = &s->judge;
	struct judge_task *t = &j->tasks[JUDGE_AT(call->arg)];

	t->cancel_asked |= call->more == RUN_CANCEL;
	t->retry_asked |= call->more == RUN_RETRY;
	t->retry_free |= call->more == RUN_RETRY;
	t->mark_asked |= call->more == RUN_MARK;
	j->open_stops += call->more == RUN_STOP;
	if (call->more != RUN_RERUN)
		return;
	asked->rerun = &j->reruns[j->rerun_count++ % JUDGE_RERUNS_MAX];
	client_run_request(s, call, &asked->rerun->request);
	asked->rerun->is_open = !(asked->rerun->request.flags & DTSS_RERUN_DRY);
	asked->rerun->is_stored = 0;
	asked->rerun->seq = asked->seq;
}

/* A mark applies to the newest try of the task that it names. The retry of an array has the new tries of its indices. */
int judge_mark_asked(const struct sim_judge *j, const struct judge_task *t)
{
	uint64_t array;

	while (!t->mark_asked && t->retry_of)
		t = &j->tasks[JUDGE_AT(t->retry_of)];
	for (array = t->array_of; array && (array = j->tasks[JUDGE_AT(array)].retry_of) != 0;)
		for (const struct judge_task *old = &j->tasks[JUDGE_AT(array)]; old < t; old++)
			if (old->mark_asked && old->array_of == array && old->array_index == t->array_index)
				return 1;
	return t->mark_asked;
}

/* Returns 1 if a task of the named run has waited for this run. */
static int rerun_is_upstream(struct sim *s, const char *name, const struct judge_run *run)
{
	for (const struct judge_task *t = s->judge.tasks; t <= &s->judge.tasks[JUDGE_AT(s->judge.last_id)]; t++)
		if (t->flow.waited_ns == run->now.scheduled_ns && !t->flow.gave_up && run->name[0] == 's' &&
		    s->judge.runs[JUDGE_AT(t->run)].name == name)
			return 1;
	return 0;
}

static int rerun_covers(struct sim *s, const struct dtss_run_request *request, const struct judge_run *run)
{
	if (request->name)
		return request->name == run->name || (request->flags & (DTSS_RERUN_FAILED | DTSS_RERUN_STALE) &&
						      rerun_is_upstream(s, request->name, run));
	return run->name[0] == 's' && run->now.scheduled_ns >= request->from_ns &&
	       run->now.scheduled_ns < request->to_ns;
}

/* created: the new tasks, except for those that stand for a task which the latest definition lacks. */
static void rerun_match(struct sim *s, struct judge_run *run, uint64_t first, uint32_t created, uint32_t shape)
{
	struct judge_rerun *match = NULL;
	uint32_t matches = 0;

	for (struct judge_rerun *r = s->judge.reruns; r < s->judge.reruns + JUDGE_RERUNS_MAX; r++) {
		if (!r->is_open || !rerun_covers(s, &r->request, run) || !judge_selects(s, r, first, shape))
			continue;
		match = r;
		matches++;
	}
	if (matches == 0)
		sim_violate(s, "S44", "the tasks of a rerun are not those that a request selected", first, created);
	if (matches == 1 && match->request.name && match->request.name != run->name)
		SOMETIMES(s, SIM_PROBE_RERUN_UPSTREAM);
	if (matches == 1)
		match->is_stored = 1;
	if (matches == 1 && match->request.flags == DTSS_RERUN_LATEST && !match->request.task)
		run->shape = shape;
}

/* Is called before any new task begins. All specifications of the batch are known by then. */
void judge_rerun_begins(struct sim *s, uint64_t first)
{
	const struct judge_task *head = judge_task(s, first);
	struct judge_run *run = &s->judge.runs[JUDGE_AT(head->run)];
	uint32_t created = 0, shape = 0;

	if (head->try <= run->rerun_try)
		return;
	run->rerun_try = head->try;
	run->rerun_batch = s->judge.batches;
	run->rerun_count = 0;
	for (struct judge_task *t = judge_task(s, head->run); t < s->judge.tasks + JUDGE_TASKS_MAX; t++) {
		if (t->run != head->run)
			continue;
		if (t < head && t->state < DTSS_TASK_SUCCEEDED)
			sim_violate(s, "S44", "an active run was rerun", first, judge_id_of(&s->judge, t));
		if (t < head || t->try != head->try || s->judge.tasks[JUDGE_AT(t->retry_of)].try == t->try)
			continue;
		t->is_rerun = 1;
		run->rerun_count += !t->dropped;
		created |= (uint32_t)!t->dropped << t->member;
		shape = t->dropped ? shape : t->shape;
	}
	rerun_match(s, run, first, created, shape);
	for (struct judge_task *t = judge_task(s, head->run); t < head; t++)
		t->superseded |= t->run == head->run && t->removed && run->was.flags & DTSS_RUN_REMOVED;
	SOMETIMES(s, run->was.flags & DTSS_RUN_REMOVED ? SIM_PROBE_RERUN_REMOVED : SIM_PROBE_RERUN);
}

static void replied_rerun(struct sim *s, const struct dtss_answer *a, struct judge_rerun *r)
{
	uint64_t batch = 0;

	if (a->result == DTSS_E_UNKNOWN || a->result == DTSS_E_IO || !r->is_open)
		return;
	r->is_open = 0;
	if (a->result != 0 && r->is_stored)
		sim_violate(s, "S44", "a rerun was refused, but its tasks were stored", (uint64_t)-a->result, 0);
	if (a->result == DTSS_E_INVALID && text_same(a->problem.field, "latest") &&
	    (r->request.flags & DTSS_RERUN_LATEST || r->request.allow & DTSS_WARNING_BIT(DTSS_WARNING_OLD_DEFINITION)))
		sim_violate(s, "S44", "a rerun that has chosen its definition was asked to choose", r->request.flags,
			    0);
	for (size_t i = 0; a->result == 0 && i < a->u.runs->count; i++) {
		const struct dtss_run *said = a->u.runs->runs[i];
		const struct judge_run *run = judge_run_named(s, said->name);

		if (said->selected_count == 0 || run->rerun_try > said->tries)
			continue;
		if (run->rerun_try != said->tries || run->rerun_count != said->selected_count ||
		    (batch && batch != run->rerun_batch))
			sim_violate(s, "S44", "an acknowledged rerun was not stored in one batch", said->id,
				    said->tries);
		if (batch)
			SOMETIMES(s, SIM_PROBE_RERUN_MANY);
		batch = run->rerun_batch;
	}
}

static void replied_runs(struct sim *s, const struct sim_call *call, const struct dtss_run_page *page, uint64_t seq)
{
	uint8_t is_listed[JUDGE_TASKS_MAX] = { 0 };
	struct dtss_run_request request;

	client_run_request(s, call, &request);
	for (size_t i = 0; i < page->count; i++) {
		const struct dtss_run *said = page->runs[i];
		const struct judge_run *run = judge_run_named(s, said->name);

		if (is_listed[run - s->judge.runs]++ || (i > 0 && said->scheduled_ns > page->runs[i - 1]->scheduled_ns))
			sim_violate(s, "S26", "a list of runs has a duplicate or is out of order", said->id, i);
		if (!run->now.state ||
		    (run->changed_seq <= seq && (said->state != run->now.state || said->tries != run->now.tries)))
			sim_violate(s, "S26", "a run is shown in a state that it was not in", said->id, said->state);
		if (request.flags & DTSS_RERUN_STALE && said->stale_count == 0)
			sim_violate(s, "S67", "a list of stale runs has one without a stale task", said->id, i);
		judge_stale_replied(s, run, said, seq);
	}
	for (size_t at = 0; call->more == RUN_LIST && page->next == 0 && at < JUDGE_TASKS_MAX; at++) {
		const struct judge_run *run = &s->judge.runs[at];
		const int is_asked_for = !request.schedule || run->name[0] == 's';

		if (!is_asked_for || !run->now.state || run->changed_seq > seq || run->forgotten || is_listed[at])
			continue;
		if (request.flags & DTSS_RERUN_STALE)
			judge_stale_replied(s, run, &(struct dtss_run){ 0 }, seq);
		else
			sim_violate(s, "S26", "a list of runs omits one", run->now.id, page->count);
	}
}

void judge_run_replied(struct sim *s, const struct sim_call *call, const struct dtss_answer *a,
		       const struct judge_asked *asked)
{
	s->judge.open_stops -= call->more == RUN_STOP && a->result == 0;
	if (call->more == RUN_RERUN)
		replied_rerun(s, a, asked->rerun);
	if (a->result == 0 && a->type != DTSS_REQUEST_SUBMIT && (call->more == RUN_LIST || call->more == RUN_GET))
		replied_runs(s, call, a->u.runs, asked->seq);
	if (a->result == 0 && call->more == RUN_MARK &&
	    (a->u.retry.v > s->judge.last_id || !judge_task(s, a->u.retry.v)->marked))
		sim_violate(s, "S44", "a mark was acknowledged, but no marked task is stored", call->arg, a->u.retry.v);
}
