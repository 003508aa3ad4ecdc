/* SPDX-License-Identifier: MIT */
#include "codec/record.h"
#include "sim/checker/judge_impl.h"

/*
 * What a retry does: S2, S3, S14, S15, L1. The task leads to one successor, which has its key and does the same work, but
 * waits for whoever stands for those that the old one waited for. What was skipped because of it is retried behind it.
 */

/* Of each TASK in the batch, before anything else is looked at. */
void judge_retry_prepare(struct sim *s, const struct dtss_batch *b)
{
	struct dtss_record_body *body;
	size_t i;

	for (i = 0; i < b->record_count && !s->violation.id; i++) {
		const struct dtss_record *r = &b->records[i];
		struct record_links links;
		struct judge_task *t;

		if (r->kind != DTSS_RECORD_TASK || (r->flags & DTSS_RECORD_DELETE))
			continue;
		t = judge_task(s, r->id);
		if (dtss_record_decode(r->data, r->len, &s->arena.mem, &body) != 0) {
			sim_violate(s, "S20", "a stored record cannot be decoded", r->kind, r->id);
			return;
		}
		links = record_links(r->data, r->len);
		if (t->state == DTSS_TASK_NEW)
			t->retry_of = body->u.task.retry_of;
		t->said_successor = links.successor;
		t->culprit = links.culprit;
		t->said_heard = links.heard != 0;
		if (t->said_priority && !links.priority)
			sim_violate(s, "S20", "a record has lost its changed priority", r->id, 0);
		t->said_priority = record_priority(&links, 0);
		judge_timeout_record(s, r->id, &links.timeout);
		t->warnings.of_indices = links.array.warnings;
		t->unmet = (uint8_t)links.unmet;
		t->warnings.is_after_failure = (links.flow & FLOW_AFTER_FAILURE) != 0;
		t->flow.is_skipped_by_group = (links.flow & FLOW_GROUP_UNSUCCESSFUL) != 0;
		t->flow.said_passed = (links.flow & FLOW_PASSED) != 0;
		dtss_record_free(body, &s->arena.mem);
	}
}

/* Returns 1 if a dependency, or one of its retries, was skipped, which ruled out its condition, and has been retried. */
static int retry_skipped_dependency(const struct sim_judge *j, const struct judge_task *t)
{
	for (uint32_t i = 0; i < t->after_count; i++)
		for (const struct judge_task *p = &j->tasks[JUDGE_AT(t->after[i])]; p->successor;
		     p = &j->tasks[JUDGE_AT(p->successor)])
			if (p->state == DTSS_TASK_SKIPPED && judge_in_vain(p, t->when[i]))
				return 1;
	return 0;
}

/* Nobody asked for it, but for that of a task because of which it was skipped. */
static int retry_follows_another(const struct sim_judge *j, const struct judge_task *t)
{
	const struct judge_task *cause = &j->tasks[JUDGE_AT(t->culprit)];

	if (t->state != DTSS_TASK_SKIPPED || !t->culprit)
		return 0;
	return ((cause->successor || judge_array_replaced(j, cause)) && cause->state != DTSS_TASK_SUCCEEDED) ||
	       retry_skipped_dependency(j, t);
}

/*
 * Returns 1 if the task has inherited its skip from an indirect dependency that has been retried. If the remaining cause changes
 * how the task counts in its group, or the engine still holds the task, the node records that cause with a retry, although the
 * tasks in between stay skipped.
 */
static int retry_skipped_ancestor(const struct sim_judge *j, const struct judge_task *t)
{
	for (uint32_t i = 0; t->state == DTSS_TASK_SKIPPED && i < t->after_count; i++) {
		const struct judge_task *p = &j->tasks[JUDGE_AT(t->after[i])];

		if (p->state == DTSS_TASK_SKIPPED && judge_in_vain(p, t->when[i]) &&
		    (retry_skipped_dependency(j, p) || retry_skipped_ancestor(j, p)))
			return 1;
	}
	return 0;
}

static int retry_descends(const struct sim_judge *j, uint64_t id, uint64_t ancestor)
{
	while (id && id != ancestor)
		id = j->tasks[JUDGE_AT(id)].retry_of;
	return id != 0;
}

static int retry_follows_latest(uint32_t when)
{
	return when != DTSS_AFTER_NOTOK && when != DTSS_AFTER_EXCEPT && when != DTSS_AFTER_ELSE;
}

/* S14: a retry does not depend on a task whose own retry is unfinished, or existed when it was first requested. */
static void retry_keeps_order(struct sim *s, uint64_t id)
{
	const struct sim_judge *j = &s->judge;
	const struct judge_task *t = &j->tasks[JUDGE_AT(id)], *old = &j->tasks[JUDGE_AT(t->retry_of)];
	uint32_t i;

	for (i = 0; i < t->after_count; i++) {
		const struct judge_task *parent = &j->tasks[JUDGE_AT(t->after[i])],
					*next = &j->tasks[JUDGE_AT(parent->successor)];

		if (t->when[i] == DTSS_AFTER_ITEMS && (!t->array || !j->arrays[t->array - 1].is_unsized))
			continue; /* S47: it keeps its items. */
		if (!parent->successor || parent->removed || next->removed)
			continue;
		if (next->state < DTSS_TASK_SUCCEEDED ||
		    (retry_follows_latest(t->when[i]) && old->state != DTSS_TASK_SKIPPED &&
		     parent->successor <= old->retry_asked_at))
			sim_violate(s, "S14", "a retry does not wait for the retry of its dependency", id, t->after[i]);
	}
}

void judge_retry_begins(struct sim *s, uint64_t id)
{
	const struct sim_judge *j = &s->judge;
	const struct judge_task *t = judge_task(s, id);
	const struct sim_job *job = client_job(s, t->job);
	struct judge_task *old;
	uint32_t i;

	for (i = 0; job && i < job->parent_count; i++)
		if (!judge_stands_for(j, job->parent_ids[i], t->after[i], t->when[i]) &&
		    !(t->retry_of && retry_descends(j, t->after[i], job->parent_ids[i])))
			sim_violate(s, "S14", "a task does not depend on its dependency's current retry", id,
				    t->after[i]);
	if (t->retry_of)
		retry_keeps_order(s, id);
	if (job && job->sibling && j->tasks[JUDGE_AT(t->after[i])].job != job->number + 1)
		sim_violate(s, "S14", "a task's dependencies differ from those submitted", id, t->after[i]);
	if (job && job->sibling)
		SOMETIMES(s, SIM_PROBE_SIBLING);
	if (!t->retry_of)
		return;
	old = judge_task(s, t->retry_of);
	if (t->retry_of >= id || old->state < DTSS_TASK_SUCCEEDED)
		sim_violate(s, "S3", "an unfinished task was retried", id, t->retry_of);
	if (t->held_asked != old->on_hold && !t->is_rerun && !t->marked &&
	    !(t->array && j->arrays[t->array - 1].origin))
		sim_violate(s, "S9", "a retry did not keep its task's latest hold state", id, t->retry_of);
	if (old->dropped && !t->is_rerun)
		sim_violate(s, "S44", "a dropped task was retried", id, t->retry_of);
	if (judge_is_left_out(old) && !t->is_rerun && !old->last && (old->name[0] != 'a' || old->array))
		sim_violate(s, "S46", "a task that was left out was retried", id, t->retry_of);
	if (t->is_changed != old->is_changed && (old->is_changed ? !t->is_rerun : !old->retry_asked))
		sim_violate(s, "S3", "the payload of a retry has changed without a request", id, t->retry_of);
	judge_check_retried(s, judge_task(s, id), old);
	if (old->successor)
		sim_violate(s, "S2", "a task was retried twice", t->retry_of, id);
	judge_team_retried(s, id);
	if (!old->retry_asked && !t->is_rerun && !(t->marked && judge_mark_asked(j, old)) &&
	    !retry_follows_another(j, old) && !judge_final_may_run_again(s, old) &&
	    !(old->run && t->culprit && (t->unmet != old->unmet || !old->retired) && retry_skipped_ancestor(j, old)))
		sim_violate(s, "S3", "a task was retried without a request", id, t->retry_of);
	judge_task(s, id)->follows = retry_follows_another(j, old);
	if (!old->retry_asked && retry_follows_another(j, old))
		SOMETIMES(s, old->culprit_changed ? SIM_PROBE_FOLLOWED_ANOTHER : SIM_PROBE_FOLLOWED);
	old->successor = id;
}

/* One that waits for several which ended badly is skipped because of one of them, and then of another. */
void judge_blamed_event(struct sim *s, const struct dtss_event *e)
{
	struct judge_task *t = judge_task(s, e->task);

	if (t->state != DTSS_TASK_SKIPPED || t->successor || !t->retired)
		sim_violate(s, "S15", "the failed dependency of a task that is not skipped changed", e->task, t->state);
	t->culprit_changed = 1;
}

/* Returns 1 if the task was skipped because of one of its dependencies. */
static int retry_needs_culprit(const struct judge_task *t)
{
	const int has_other_cause = t->handler || t->dropped || t->flow.is_skipped_by_group;

	return t->state == DTSS_TASK_SKIPPED && !has_other_cause && !judge_is_left_out(t);
}

/* Did its job wait for that of the other, or for one that did? */
static int retry_waited(struct sim *s, uint64_t id, uint64_t other)
{
	uint32_t job = judge_task(s, id)->job, wanted = judge_task(s, other)->job, at, i, round;
	uint8_t marked[SIM_JOBS_MAX] = { 0 };
	const struct sim_client *c = s->clients;

	if (!job)
		return 1; /* of an array: judge_array.c */
	while (job > c->jobs_begin + c->job_count)
		c++;
	if (wanted <= c->jobs_begin || wanted > c->jobs_begin + c->job_count || wanted == job)
		return 0;
	marked[job - c->jobs_begin - 1] = 1;
	for (round = 0; round < SIM_GROUP_MAX; round++) /* since one may wait for the next */
		for (at = c->job_count; at-- > 0;) {
			for (i = 0; marked[at] && i < c->jobs[at].parent_count; i++)
				marked[c->jobs[at].parents[i]] = 1;
			if (marked[at] && c->jobs[at].sibling)
				marked[at + 1] = 1;
		}
	return marked[wanted - c->jobs_begin - 1];
}

/* The batch is over. */
void judge_retry_settle(struct sim *s, const struct dtss_batch *b)
{
	const struct sim_judge *j = &s->judge;
	size_t i;

	for (i = 0; i < b->record_count && !s->violation.id; i++) {
		uint64_t id = b->records[i].id;
		const struct judge_task *t = &j->tasks[JUDGE_AT(id)];

		if (b->records[i].kind != DTSS_RECORD_TASK || (b->records[i].flags & DTSS_RECORD_DELETE))
			continue;
		if (t->said_successor != t->successor)
			sim_violate(s, "S2", "a task's record refers to the wrong retry", id, t->successor);
		if (t->retry_of && j->tasks[JUDGE_AT(t->retry_of)].said_successor != id)
			sim_violate(s, "S2", "a task's record does not refer to its retry", t->retry_of, id);
		if (retry_needs_culprit(t) != (t->culprit != 0) ||
		    (t->culprit && (j->tasks[JUDGE_AT(t->culprit)].state <
					    DTSS_TASK_SUCCEEDED + (uint32_t)(!t->shape && !client_waits_otherwise(s)) ||
				    !retry_waited(s, id, t->culprit))))
			sim_violate(s, "S15", "a task's record names the wrong failed dependency", id, t->culprit);
	}
}

/* 1: it will not come, or nobody can tell any more. */
static int retry_hopeless(const struct sim_judge *j, uint64_t id, uint32_t when)
{
	uint64_t last = judge_last_for(j, id, when);

	while (retry_follows_latest(when) && j->tasks[JUDGE_AT(last)].successor)
		last = j->tasks[JUDGE_AT(last)].successor;
	for (; id != last; id = j->tasks[JUDGE_AT(id)].successor)
		if (j->tasks[JUDGE_AT(id)].removed)
			return 1;
	return judge_in_vain(&j->tasks[JUDGE_AT(last)], when) || j->tasks[JUDGE_AT(last)].removed;
}

/* L1: skipped, and none for whom it waits has ended badly since they were retried: it will be retried too. */
uint32_t judge_left_behind(const struct sim *s)
{
	const struct sim_judge *j = &s->judge;
	uint32_t i, left = 0;
	uint64_t id;

	for (id = j->id_base + 1; id <= j->last_id; id = judge_next(j, id)) {
		const struct judge_task *t = &j->tasks[JUDGE_AT(id)];

		if (!retry_needs_culprit(t) || t->successor || t->removed || judge_array_replaced(j, t))
			continue;
		for (i = 0; i < t->after_count; i++)
			if (retry_hopeless(j, t->after[i], t->when[i]))
				break;
		left += i == t->after_count;
	}
	return left;
}

/* The answer to who asked for it: the newest in its place, or one that was when he asked; for once, when he first did. */
void judge_retry_replied(struct sim *s, uint64_t id, const struct dtss_answer *a, uint64_t last_id, int once)
{
	const struct sim_judge *j = &s->judge;
	struct dtss_retry_change change;
	uint64_t next = id, newer;

	while (next && next != a->u.retry.v)
		next = j->tasks[JUDGE_AT(next)].successor;
	newer = next ? j->tasks[JUDGE_AT(next)].successor : 0;
	if (!next || next == id)
		sim_violate(s, "S1", "a retry was acknowledged before it was stored", id, a->u.retry.v);
	else if (newer && newer <= last_id && !once)
		sim_violate(s, "S2", "a retry request returned a task that was already retried", a->u.retry.v, newer);
	if (next && client_changes_retries(s) && client_change(client_job(s, judge_task(s, id)->job), &change)) {
		SOMETIMES(s, SIM_PROBE_RETRY_CHANGED);
		if (!judge_task(s, next)->is_changed || judge_task(s, next)->retry_of != id)
			sim_violate(s, "S3", "a change was acknowledged, but the retry lacks it", id, next);
	}
	if (next && next <= last_id)
		SOMETIMES(s, SIM_PROBE_RETRY_KNOWN);
	if (next && j->tasks[JUDGE_AT(next)].retry_of != id)
		SOMETIMES(s, SIM_PROBE_RETRY_KNOWN_SUCCESSOR);
}

/* S33. A dependent needs the task that it names, and that task's retry. */
void judge_retry_removed(struct sim *s, uint64_t id)
{
	const struct sim_judge *j = &s->judge;
	const struct judge_task *gone = judge_task(s, id);
	uint64_t other;
	uint32_t i;

	for (other = j->id_base + 1; other <= j->last_id; other = judge_next(j, other)) {
		const struct judge_task *t = &j->tasks[JUDGE_AT(other)];

		if (t->state == DTSS_TASK_NEW || t->state == DTSS_TASK_SUCCEEDED || t->successor || t->removed)
			continue;
		if (t->home == gone->home && j->runs[JUDGE_AT(t->home)].now.flags & DTSS_RUN_REMOVED)
			continue; /* It goes too: at once (S45), or later if it is an index. */
		for (i = 0; i < t->after_count; i++)
			if (t->after[i] == id || t->after[i] == gone->retry_of)
				sim_violate(s, "S33", "a task was removed although a dependent needs it", id, other);
	}
}

/* S26: what is shown of it. */
void judge_retry_view(struct sim *s, uint32_t scheduler, const struct dtss_task_view *view, uint64_t last_id)
{
	const uint64_t id = view->id.v;
	const struct judge_task *t = judge_task(s, id);
	struct dtss_task_links links = { .size = sizeof links };
	uint32_t reason;

	if (dtss_node_answer_links(s->schedulers[scheduler].answered, 0, &links) != 0)
		sim_violate(s, "S26", "a task is shown without its links", id, 0);
	if (links.retried_by.v ? links.retried_by.v != t->successor : t->successor && t->successor <= last_id)
		sim_violate(s, "S26", "a task is shown with the wrong retry", id, links.retried_by.v);
	reason = dtss_task_reason(view, &links);
	if ((reason >= DTSS_REASON_SNOOZED && reason != DTSS_REASON_STRICT) == dtss_task_state_terminal(view->state) ||
	    (reason == DTSS_REASON_STRICT && (view->state != DTSS_TASK_FAILED || !t->warnings.is_strict)) ||
	    (reason >= DTSS_REASON_SUCCEEDED && reason <= DTSS_REASON_RUN_SUCCEEDED) !=
		    (view->state == DTSS_TASK_SUCCEEDED) ||
	    (reason == DTSS_REASON_GAVE_UP && !view->spec->check_every_ms && !view->spec->after_run))
		sim_violate(s, "S26", "a task is shown with a reason that does not fit its state", id, reason);
}
