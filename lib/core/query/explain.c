/* SPDX-License-Identifier: MIT */
#include "core/dispatch/decline.h"
#include "core/dispatch/spare.h"
#include "core/dispatch/pause.h"
#include "core/driver.h"
#include "core/engine.h"
#include "core/flow/flow.h"
#include "core/task/delay.h"
#include "core/query/explain_owner.h"
#include "core/task/outage.h"
#include "core/task/snooze.h"
#include "base/sentence.h"
#include "core/dispatch/avoid.h"
#include "core/dispatch/prefetch.h"
#include "core/worker/lease.h"
#include "core/mail/mailbox.h"

/* Why does it not run? One sentence. */

/* Damerau-Levenshtein (optimal string alignment), bounded by DTSS_TAG_LEN_MAX; three rows. */
static size_t edit_distance(const char *a, const char *b)
{
	size_t rows[3][DTSS_TAG_LEN_MAX + 1], la = strlen(a), lb = strlen(b), i, j;

	if (la > DTSS_TAG_LEN_MAX || lb > DTSS_TAG_LEN_MAX)
		return DTSS_TAG_LEN_MAX;
	for (j = 0; j <= lb; j++)
		rows[0][j] = j;
	for (i = 1; i <= la; i++) {
		size_t *row = rows[i % 3], *up = rows[(i - 1) % 3], *up2 = rows[(i + 1) % 3];

		row[0] = i;
		for (j = 1; j <= lb; j++) {
			size_t d = up[j - 1] + (a[i - 1] != b[j - 1]);

			d = up[j] + 1 < d ? up[j] + 1 : d;
			d = row[j - 1] + 1 < d ? row[j - 1] + 1 : d;
			if (i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1] && up2[j - 2] + 1 < d)
				d = up2[j - 2] + 1;
			row[j] = d;
		}
	}
	return rows[la % 3][lb];
}

static size_t count_digits(const char *text)
{
	size_t count = 0;

	while (text[count] >= '0' && text[count] <= '9')
		count++;
	return count;
}

/* Returns 1 if the tags differ only in their numbers, as "node7" and "node12" do. That is rarely a typing mistake. */
static int same_but_for_numbers(const char *a, const char *b)
{
	while (*a || *b) {
		const size_t digits_a = count_digits(a), digits_b = count_digits(b);

		if (digits_a > 0 && digits_b > 0) {
			a += digits_a;
			b += digits_b;
		} else if (*a++ != *b++) {
			return 0;
		}
	}
	return 1;
}

static int anybody_has_tag(const struct dtss_sched *s, uint32_t number)
{
	const struct worker *w;

	for (w = s->first_worker; w; w = w->next)
		if (w->kind == DTSS_WORKER_AGENT && worker_has_tag(w, number))
			return 1;
	return 0;
}

/* A suggested tag may name another team's host or user, so the reader must be allowed to see a worker that has it. */
static int reader_sees_tag(const struct dtss_sched *s, uint32_t number)
{
	for (const struct worker *w = s->first_worker; w; w = w->next) {
		const struct dtss_worker_view view = { .name = w->name->text,
						       .tags = w->shape.tags,
						       .tag_count = w->shape.tag_count };

		if (w->kind == DTSS_WORKER_AGENT && worker_has_tag(w, number) &&
		    (!s->reader || s->reader->may_see(s->reader->ctx, &view)))
			return 1;
	}
	return 0;
}

/* The most alike tag that a worker has, if it is alike enough to be a slip of the finger, of which none is in the prefix; of
 * equals the first by bytes. Each tag is compared once, however many workers have it, and the workers are asked only about
 * those that improve. */
static const char *nearest_tag(const struct dtss_sched *s, const char *tag, size_t prefix)
{
	size_t best = (strlen(tag) - prefix) / 3 + 2, i;
	const char *near = NULL;

	for (i = 0; i < s->tags.count; i++) {
		const struct intern *have = s->tags.at[i];
		size_t d;

		if (!have || same_but_for_numbers(tag, have->text))
			continue;
		d = edit_distance(tag, have->text);
		if (d > best || (d == best && (!near || strcmp(have->text, near) >= 0)))
			continue;
		if (!reader_sees_tag(s, have->number))
			continue;
		best = d;
		near = have->text;
	}
	return near;
}

/* It is for a worker by name. */
static void explain_on(const struct dtss_sched *s, struct dtss_explanation *e, struct sentence *out)
{
	const size_t prefix = sizeof DTSS_TAG_ON - 1;

	e->near = nearest_tag(s, e->subject, prefix);
	sentence_quoted(out, "no worker or host is named ", e->subject + prefix, "");
	if (e->near && strncmp(e->near, DTSS_TAG_ON, prefix) == 0)
		sentence_quoted(out, " (did you mean ", e->near + prefix, "?)");
	else
		e->near = NULL;
}

static int is_user(const char *tag)
{
	return strncmp(tag, DTSS_TAG_USER, sizeof DTSS_TAG_USER - 1) == 0;
}

/* It is to run as somebody whom no agent accepts. */
static void explain_user(const struct dtss_sched *s, struct dtss_explanation *e, struct sentence *out)
{
	const size_t prefix = sizeof DTSS_TAG_USER - 1;

	e->near = nearest_tag(s, e->subject, prefix);
	sentence_quoted(out, "no agent can run tasks as user ", e->subject + prefix, "");
	if (e->near && is_user(e->near))
		sentence_quoted(out, " (did you mean ", e->near + prefix, "?)");
	else
		e->near = NULL;
}

/* 1: there are workers with all its tags, which take other sorts of tasks. */
static int explain_sort(const struct dtss_sched *s, const struct requirement *n, struct sentence *out)
{
	const struct worker *w = s->first_worker;

	while (w && (w->kind != DTSS_WORKER_AGENT || !pool_matches(&w->entry, &n->pool)))
		w = w->next;
	if (!w)
		return 0;
	DTSS_ASSERT(w->entry.refuses & n->pool.sort);
	sentence_add(out, n->pool.sort == TAKES_COMMAND ?
				  "the task is a command, but no matching worker runs commands; start a dtss-agent" :
				  "the task has no command (argv), and no connected client is registered to handle it");
	return 1;
}

/* Returns 1 if some worker could run the task, but serves only other queues. */
static int explain_queue(const struct dtss_sched *s, const struct task *t, struct sentence *out)
{
	const struct pool_requirement *needs = &t->lane->requirement->pool;
	const struct worker *w = s->first_worker;

	while (w &&
	       (w->kind != DTSS_WORKER_AGENT || !pool_matches(&w->entry, needs) || (w->entry.refuses & needs->sort)))
		w = w->next;
	if (!w)
		return 0;
	DTSS_ASSERT(!pool_serves(&w->entry, needs));
	sentence_quoted(out, "no matching worker serves queue ", t->queue->name->text,
			"; start a worker whose queues include it (dtss workers lists them)");
	return 1;
}

/* Returns the explanation for a container tag that no agent has, or NULL for another tag. */
static const char *explain_container_tag(const char *tag)
{
	if (strcmp(tag, DTSS_TAG_CONTAINERS) == 0)
		return "the task has an image, but no agent has a working container engine; "
		       "if an agent has --container-engine, start Docker or Podman and see the agent's log; otherwise add that option";
	if (strcmp(tag, DTSS_TAG_HOST_NETWORK) == 0)
		return "the task uses the host network, but no agent with a working container engine allows that; "
		       "run dtss-agent with --allow-host-network";
	if (strcmp(tag, DTSS_TAG_VOLUMES) == 0)
		return "the task has volumes, but no agent with a working container engine allows any; "
		       "run dtss-agent with --allow-volume PATH";
	return NULL;
}

/* Returns 1 if the agents that have all other tags of a container task lack only container tags, and explains that. */
static int explain_container(const struct dtss_sched *s, const struct requirement *n, struct sentence *out)
{
	for (const struct worker *w = s->first_worker; w; w = w->next) {
		const char *lacks = NULL;
		uint32_t i;

		for (i = 0; i < n->tag_names; i++) {
			if (worker_has_tag(w, n->names[i]->number))
				continue;
			if (!explain_container_tag(n->names[i]->text))
				break;
			lacks = lacks ? lacks : n->names[i]->text;
		}
		if (w->kind != DTSS_WORKER_AGENT || i < n->tag_names || !lacks)
			continue;
		sentence_quoted(out, "worker ", w->name->text, " has the required tags, but ");
		sentence_add(out, strcmp(lacks, DTSS_TAG_CONTAINERS) == 0 ?
					  "no working container engine" :
				  strcmp(lacks, DTSS_TAG_VOLUMES) == 0 ?
					  "allows no volumes (--allow-volume)" :
					  "does not allow the host network (--allow-host-network)");
		return 1;
	}
	return 0;
}

#define EXPLAIN_RELEASE_4 "a task with files, control flow or more than 256 KiB needs a worker of release 0.4 or later"

/* Each tag is somewhere, but not all are at one place. */
static void explain_tag_set(const struct requirement *n, struct sentence *out)
{
	uint32_t i;

	DTSS_ASSERT(n->tag_names <= n->name_count);
	for (i = 0; i < n->tag_names; i++) {
		if (is_user(n->names[i]->text)) {
			sentence_quoted(out, "no agent that can run tasks as user ",
					n->names[i]->text + sizeof DTSS_TAG_USER - 1,
					" has all the other required tags");
			return;
		}
		if (strcmp(n->names[i]->text, DTSS_TAG_RELEASE_4) == 0) {
			sentence_add(out, EXPLAIN_RELEASE_4 ", but none has all the other required tags");
			return;
		}
	}
	sentence_add(out, n->tag_names ? "no single worker has all the required tags" : "no agent is registered");
}

/* 1: no worker has one of the tags; of several the first by bytes, whoever named them first. */
static int explain_tag(const struct dtss_sched *s, const struct requirement *n, struct dtss_explanation *e,
		       struct sentence *out)
{
	uint32_t i;

	DTSS_ASSERT(n->tag_names <= n->name_count);
	e->subject = NULL;
	for (i = 0; i < n->tag_names; i++)
		if (!anybody_has_tag(s, n->names[i]->number) &&
		    (!e->subject || strcmp(n->names[i]->text, e->subject) < 0))
			e->subject = n->names[i]->text;
	if (!e->subject)
		return 0;
	e->why = DTSS_WHY_NO_TAG;
	if (strncmp(e->subject, DTSS_TAG_ON, sizeof DTSS_TAG_ON - 1) == 0) {
		explain_on(s, e, out);
		return 1;
	}
	if (is_user(e->subject)) {
		explain_user(s, e, out);
		return 1;
	}
	if (explain_container_tag(e->subject)) {
		sentence_add(out, explain_container_tag(e->subject));
		return 1;
	}
	if (strcmp(e->subject, DTSS_TAG_SECRETS) == 0) {
		sentence_add(
			out,
			"the task has secrets, but no worker supports them; start a dtss-agent of release 0.3 or later");
		return 1;
	}
	if (strcmp(e->subject, DTSS_TAG_FILES) == 0) {
		sentence_add(
			out,
			"the task has uploads or artifacts, or a dependency with artifacts, but no agent can transfer files; install libarchive13 on a worker and restart its dtss-agent (0.4 or later)");
		return 1;
	}
	if (strcmp(e->subject, DTSS_TAG_RELEASE_4) == 0) {
		sentence_add(out, EXPLAIN_RELEASE_4 ", but there is none");
		return 1;
	}
	if (strncmp(e->subject, DTSS_TAG_RELEASE, sizeof DTSS_TAG_RELEASE - 1) == 0 &&
	    e->subject[sizeof DTSS_TAG_RELEASE - 1] >= '0' && e->subject[sizeof DTSS_TAG_RELEASE - 1] <= '9') {
		sentence_add(out, "the task needs an agent of release ");
		sentence_add(out, e->subject + sizeof DTSS_TAG_RELEASE - 1);
		sentence_add(out, " or later, but all registered agents are older");
		return 1;
	}
	e->near = nearest_tag(s, e->subject, 0);
	sentence_quoted(out, "no worker has tag ", e->subject, "");
	if (e->near)
		sentence_quoted(out, " (did you mean ", e->near, "?)");
	return 1;
}

/* Returns 1 if a worker is too old for the task's steps or waits. No worker may match the task's requirement. */
static int explain_new_steps(const struct dtss_sched *s, const struct task *t, struct dtss_explanation *e,
			     struct sentence *out)
{
	const struct worker *w = task_kin(t)->links.streams.has_new_steps ? s->first_worker : NULL;

	while (w && (w->kind != DTSS_WORKER_AGENT || w->has_release_10 ||
		     w->entry.refuses & t->lane->requirement->pool.sort))
		w = w->next;
	if (!w)
		return 0;
	e->why = DTSS_WHY_NO_TAG;
	e->subject = DTSS_TAG_RELEASE "10";
	sentence_quoted(out, "the job has steps or waits that need a worker of release 0.10 or later, but worker ",
			w->name->text, " is older; upgrade it");
	return 1;
}

static void explain_waits_for_worker(const struct dtss_sched *s, const struct task *t, struct dtss_explanation *e,
				     struct sentence *out)
{
	const struct requirement *n = t->lane->requirement;

	if (!s->worker_count) {
		e->why = DTSS_WHY_NO_WORKERS;
		sentence_add(out, "no worker is registered");
	} else if (!explain_workers(s, n, e, out) && !explain_new_steps(s, t, e, out) && !explain_tag(s, n, e, out)) {
		e->why = DTSS_WHY_NO_TAG_SET;
		if (!explain_queue(s, t, out) && !explain_sort(s, n, out) && !explain_container(s, n, out))
			explain_tag_set(n, out);
	}
}

static void explain_not_requeued(struct sentence *out, uint32_t cause)
{
	sentence_add(out, cause == DTSS_CAUSE_LOST ? ", because it was lost with its worker" :
			  cause == DTSS_CAUSE_RELEASED ?
						     ", because it was released by its worker" :
						     ", because its worker dropped it or did not confirm the start");
	sentence_add(out, "; it may have run in part and has no_requeue, so check its output before you retry it");
}

void explain_outcome(struct sentence *out, uint32_t state, uint32_t cause)
{
	sentence_add(out, "the task has ended: ");
	sentence_add(out, dtss_task_state_name(state));
	if (state == DTSS_TASK_EXPIRED)
		sentence_add(out, ", because it did not start before its start deadline");
	else if (state == DTSS_TASK_SKIPPED && cause == DTSS_CAUSE_NONE)
		sentence_add(out, ", because it handles failures and its group had none");
	else if (state == DTSS_TASK_FAILED && cause >= DTSS_CAUSE_REJECTED && cause <= DTSS_CAUSE_LOST)
		explain_not_requeued(out, cause);
	else if (state == DTSS_TASK_QUARANTINED && cause == DTSS_CAUSE_LOST_MAX)
		sentence_add(out, ", because too many of its attempts lost their worker (retry.lost_max); "
				  "check whether it crashes workers or exhausts their memory, then retry it");
	else if (state == DTSS_TASK_QUARANTINED)
		sentence_add(out, ", because the outcome of its last attempt matched a quarantine rule (retry.rules); "
				  "fix the cause, then retry it");
}

static void explain_free_retry(const struct task *t, const char *what, struct sentence *out)
{
	const struct dtss_outcome last = { .detail = t->tries->at[t->attempt_count - 1].detail };
	const char *cause = dtss_outcome_image(&last, NULL);

	sentence_add(out, what);
	sentence_add(out, cause ? cause : "its worker gave no cause");
	sentence_add(out, "; the next attempt is in ");
}

static void explain_delayed(const struct dtss_sched *s, const struct task *t, struct dtss_time now,
			    struct dtss_explanation *e, struct sentence *out)
{
	uint64_t due_ns = task_tries(t)->due_ns, left = due_ns > now.mono_ns ? due_ns - now.mono_ns : 0;
	const struct attempt *last = t->attempt_count ? &t->tries->at[t->attempt_count - 1] : NULL;
	const int64_t start_ns = delay_start_time(s, t);
	uint64_t wall = (uint64_t)start_ns - (uint64_t)now.wall_ns;

	DTSS_ASSERT(t->state == DTSS_TASK_DELAYED);
	if (start_ns > now.wall_ns && wall > left)
		left = wall;
	e->why = DTSS_WHY_DELAYED;
	if (suspend_was_last(t)) {
		e->count = explain_suspension(s, now, t, out);
		return;
	}
	e->count = left / NS_PER_MS;
	if (snooze_was_last(t))
		explain_snooze(now, t, out);
	else if (outage_was_last(t))
		explain_free_retry(t, "waits for an outage to end, and uses no retry: ", out);
	else if (decline_was_last(t))
		explain_free_retry(t, "its worker declined it, which uses no retry: ", out);
	else if (last && last->cause == DTSS_CAUSE_REJECTED && last->detail)
		explain_free_retry(t, "its worker could not run it, which uses no retry: ", out);
	else
		sentence_add(out, t->attempt_count ? "retry backoff ends in " : "the earliest start time is in ");
	sentence_span(out, e->count);
	explain_debounce(t, out);
}

/* Work that its worker is silent about goes to another one, but not at once. */
static void explain_silence(const struct dtss_sched *s, const struct task *t, struct dtss_time now,
			    struct sentence *out)
{
	const int is_replaced = task_live(t)->incarnation < task_live(t)->worker->incarnation;
	uint64_t until_ns = lease_end_ns(s, t);

	if (task_live(t)->worker->status == DTSS_WORKER_ONLINE && !is_replaced)
		return;
	sentence_add(out,
		     is_replaced ? ", which another worker of that name has replaced" : ", which is not responding");
	sentence_add(out, "; the scheduler gives up on it in ");
	sentence_span(out, until_ns > now.mono_ns ? (until_ns - now.mono_ns) / NS_PER_MS : 0);
	if (until_ns <= t->tries->renewed_ns + s->cfg.lease_ms * NS_PER_MS)
		return;
	sentence_add(out, "; if the worker is dead, run: dtss workers forget ");
	sentence_add(out, task_live(t)->worker_name->text);
}

static void explain_attempt(const struct dtss_sched *s, const struct task *t, struct dtss_time now,
			    struct dtss_explanation *e, struct sentence *out)
{
	const struct attempt *a = task_live(t);

	DTSS_ASSERT(a != NULL && a->worker_name != NULL);
	e->why = t->state == DTSS_TASK_RUNNING ? DTSS_WHY_RUNNING : DTSS_WHY_LEASED;
	e->subject = a->worker_name->text;
	if (prefetch_unstarted(a)) {
		sentence_quoted(out, "was prefetched, and waits for a free slot on worker ", e->subject, "");
		explain_silence(s, t, now, out);
		return;
	}
	sentence_quoted(out, t->state == DTSS_TASK_RUNNING ? "running on worker " : "assigned to worker ", e->subject,
			t->state == DTSS_TASK_RUNNING ? "" : ", which has not yet confirmed the start");
	if (t->state == DTSS_TASK_RUNNING)
		explain_silence(s, t, now, out);
	else if (t->lane->requirement->container)
		sentence_add(out, "; if it is pulling the image, the task's stderr shows the progress");
	explain_preference(s, t, out);
}

#define EXPLAIN_TEXT_MAX 1024

static void explain_ready(struct dtss_sched *s, struct dtss_time now, const struct task *t, struct dtss_explanation *e,
			  struct sentence *out)
{
	if (!explain_barrier(s, t, e, out) && !explain_pause(s, e, out) && !explain_limit(s, now, t, e, out) &&
	    !explain_gate(s, t, e, out) && !explain_avoid(s, now, t, e, out))
		explain_waits_for_worker(s, t, e, out);
	if (e->why == DTSS_WHY_BUSY && spare_place(s, t) && !(avoid_applies(s, t) && avoid_awaited(s, t))) {
		e->why = DTSS_WHY_DISPATCHING;
		sentence_add(out, "; this notification is about to get a spare slot");
	}
	explain_array_ahead(s, t, e, out);
	if (e->why == DTSS_WHY_BUSY)
		explain_fair(s, now, t, out);
}

int dtss_sched_explain(struct dtss_sched *s, struct dtss_time now, dtss_task_id id,
		       struct dtss_explanation *ret_explanation)
{
	const struct task *t = task_any(s, id.v);
	struct dtss_explanation e;
	struct sentence out;
	char *text;

	if (!s->epoch)
		return DTSS_E_NOT_LEADER; /* it decides nothing, so it has no reasons */
	s->answer_seq = DTSS_NEVER;
	if (!t)
		return sched_problem(s, DTSS_E_NOT_FOUND, "id", "the ID of a task", 0);
	text = sched_view_room(s, EXPLAIN_TEXT_MAX + DTSS_NAME_LEN_MAX + 1);
	if (!text)
		return DTSS_E_NOMEM;
	out.at = text;
	out.left = EXPLAIN_TEXT_MAX - 1;
	memset(&e, 0, sizeof e);
	e.size = sizeof e;
	e.text = text;
	if (dtss_task_state_terminal(t->state)) {
		e.why = DTSS_WHY_FINISHED;
		explain_outcome(&out, t->state, t->cause);
		explain_replaced(&out, &task_kin(t)->links);
		cascade_explain(&out, &task_kin(t)->links);
		explain_flow(&out, t->state, t->cause, &task_kin(t)->links);
		if (task_kin(t)->links.array.count) {
			sentence_add(&out, "; ");
			array_tell(&out, &t->kin->links.array, t->state);
		}
		if (t->state == DTSS_TASK_FAILED)
			explain_paused(s, &out,
				       t->attempt_count ? t->tries->at[t->attempt_count - 1].worker_name->text : NULL,
				       (dtss_task_id){ t->ready.id });
	} else if (t->state == DTSS_TASK_HELD) {
		e.why = DTSS_WHY_HELD;
		sentence_add(&out, "the task is on hold until it is released");
	} else if (flow_is_pending(t)) {
		explain_pending(t, &e, &out);
	} else if (t->state == DTSS_TASK_BLOCKED && task_queued(t)) {
		e.why = DTSS_WHY_GROUP;
		e.subject = group_name(t->group);
		sentence_quoted(&out, "run ", e.subject, " waits for another run of its schedule to finish");
	} else if (t->state == DTSS_TASK_BLOCKED && !t->waiting && !(t->flags & TASK_AWAITS)) {
		explain_group(t, &e, &out);
	} else if (t->state == DTSS_TASK_BLOCKED && !t->waiting) {
		e.why = DTSS_WHY_SIGNAL;
		e.subject = text + EXPLAIN_TEXT_MAX;
		if (signal_name(s, t, text + EXPLAIN_TEXT_MAX) != 0)
			return DTSS_E_NOMEM;
		sentence_quoted(&out, "waits for signal ", e.subject, "");
	} else if (t->state == DTSS_TASK_BLOCKED) {
		explain_dependency(t, &e, &out);
	} else if (t->state == DTSS_TASK_DELAYED) {
		explain_delayed(s, t, now, &e, &out);
	} else if (t->state == DTSS_TASK_READY) {
		explain_ready(s, now, t, &e, &out);
	} else if (array_own(t)) {
		explain_array(s, array_own(t), &e, &out);
		explain_array_limit(s, now, t, &out);
	} else {
		explain_attempt(s, t, now, &e, &out);
	}
	*ret_explanation = e;
	return 0;
}

int explain_for(struct dtss_sched *s, struct dtss_time now, dtss_task_id id, const struct explain_reader *reader,
		struct dtss_explanation *ret_explanation)
{
	int error;

	s->reader = reader;
	error = dtss_sched_explain(s, now, id, ret_explanation);
	s->reader = NULL;
	return error;
}

int explain_may_name(const struct dtss_sched *s, const struct task *t)
{
	return !s->reader ||
	       s->reader->may_read(s->reader->ctx, spec_owner(task_spec(t), t->spec_len), t->queue->name->text);
}

uint64_t explain_name(const struct dtss_sched *s, const struct task *t, struct sentence *out)
{
	if (!explain_may_name(s, t)) {
		sentence_add(out, "another task");
		return 0;
	}
	sentence_add(out, "task ");
	sentence_number(out, t->ready.id);
	return t->ready.id;
}
