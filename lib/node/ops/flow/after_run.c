/* SPDX-License-Identifier: MIT */
#include "base/hash.h"
#include "codec/scope.h"
#include "cron/cron.h"
#include "node/ops/flow/after_run.h"
#include "node/ops/run/stale.h"
#include "node/ops/task/admission.h"

/*
 * All tasks that wait for the same window share a wait, which caches what the store has said about its runs. A change in the
 * window clears the cache at once and disowns a read that is under way, so no verdict rests on an outdated record.
 */
#define WAIT_READS_MAX 16
#define WAIT_POLL_MS 5000 /* Other cells do not report changes of their runs. */
#define WAIT_TEXT_MAX 1024

struct run_wait {
	struct run_wait *next;
	struct run_window window;
	const struct node_request *reader; /* NULL: none */
	enum { RUN_WAIT_UNKNOWN, RUN_WAIT_UNMET, RUN_WAIT_MET } state;
	struct run_stamp stamp; /* of the runs on which the state rests */
	struct span times;      /* in which the search for stale tasks finds the same runs */
	uint64_t poll_ns;       /* when to read them again; 0: only after a change */
	int is_needed;
	char schedule[DTSS_NAME_LEN_MAX + 1];
};

static uint64_t run_wait_hash(const struct run_wait *wait)
{
	return hash_bytes(scope_hash(wait->schedule), 0, &wait->window, sizeof wait->window);
}

static int run_wait_equals(const void *item, const void *key)
{
	const struct run_wait *a = item, *b = key;

	return memcmp(&a->window, &b->window, sizeof a->window) == 0 && strcmp(a->schedule, b->schedule) == 0;
}

/* Returns NULL if there is no memory. */
static struct run_wait *run_wait_get(struct dtss_node *n, const struct run_wait *key)
{
	struct node_run_waits *all = &n->ops->pending.waits;
	struct run_wait *wait = map_find(&all->windows, run_wait_hash(key), run_wait_equals, key);

	if (wait == NULL && map_reserve(&all->windows, &n->mem, 1) == 0 &&
	    (wait = n->mem.alloc(n->mem.ctx, sizeof *wait)) != NULL) {
		*wait = *key;
		wait->next = all->first;
		all->first = wait;
		map_insert(&all->windows, run_wait_hash(wait), wait);
	}
	return wait;
}

void after_run_sweep(struct dtss_node *n, int all)
{
	struct node_run_waits *waits = &n->ops->pending.waits;
	struct run_wait *wait, **link = &waits->first;

	while ((wait = *link) != NULL) {
		if (wait->is_needed && !all) {
			wait->is_needed = 0;
			link = &wait->next;
		} else {
			*link = wait->next;
			map_remove(&waits->windows, run_wait_hash(wait), wait);
			n->mem.release(n->mem.ctx, wait, sizeof *wait);
		}
	}
	if (all)
		map_fini(&waits->windows, &n->mem);
}

void after_run_outdate(struct dtss_node *n, const char *schedule, int64_t first_ns, int64_t last_ns,
		       const struct dtss_run *run)
{
	const int64_t margin_ns = run != NULL ? AFTER_RUN_ZONES_NS : 0;

	if (first_ns == INT64_MIN &&
	    n->ops->pending.waits.first != NULL) /* An edit may change the windows of its own tasks. */
		node_pending_wake(n, PENDING_AT_ONCE);
	for (struct run_wait *wait = n->ops->pending.waits.first; wait != NULL && schedule != NULL; wait = wait->next) {
		if (first_ns > wait->window.times.last_ns + margin_ns ||
		    last_ns < wait->window.times.first_ns - margin_ns || strcmp(wait->schedule, schedule) != 0)
			continue;
		if (run != NULL && !after_run_has(wait->window.times, first_ns) &&
		    !after_run_includes(n, &wait->window, run))
			continue;
		wait->state = RUN_WAIT_UNKNOWN;
		wait->reader = NULL;
		node_pending_wake(n, PENDING_AT_ONCE);
	}
}

int after_run_is_awaited(struct dtss_node *n, const struct dtss_run *run)
{
	struct dtss_task_view task = { 0 };
	struct run_window window;
	dtss_task_id id;

	for (uint64_t at = 0; run->schedule != NULL && (id = pending_next(n->sched, 1, &at)).v != 0;) {
		if (dtss_sched_task_get(n->sched, id, &task) != 0)
			return 1;
		if (task.spec->after_run == NULL || strcmp(after_run_name(n, &task), run->schedule) != 0 ||
		    !after_run_window(n, NULL, &task, &window))
			continue;
		if (after_run_has(window.times, run->scheduled_ns) || after_run_includes(n, &window, run))
			return 1;
	}
	return 0;
}

/* Detaches a request from its wait, and returns the wait, or NULL if the request was disowned. */
static struct run_wait *run_wait_detach(struct dtss_node *n, const struct node_request *r)
{
	struct run_wait *wait = n->ops->pending.waits.first;

	while (wait != NULL && wait->reader != r)
		wait = wait->next;
	if (wait != NULL)
		wait->reader = NULL;
	return wait;
}

static void run_wait_listed(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			    const struct dtss_store_done *done)
{
	struct run_wait *wait = run_wait_detach(n, r);
	const int is_partial = n->cells != NULL && n->ops->cells->list_is_partial(r);
	int must_poll = is_partial;
	char unused[1];

	(void)done;
	if (wait != NULL) {
		wait->reader = r;
		if (after_run_select(n, r, &wait->window, &wait->times))
			return;
		wait->reader = NULL;
		wait->stamp = (struct run_stamp){ 0 };
		for (size_t i = 0; i < r->runs.list->page.count; i++) {
			const struct dtss_run *run = r->runs.list->page.runs[i];

			(void)run_stamp_add(&wait->stamp, run);
			if (run->finished_ns >
			    wait->stamp.finished_ns) /* An earlier success of this run is not new either. */
				wait->stamp.finished_ns = run->finished_ns;
			must_poll |= DTSS_TASK_CELL(run->id) != n->sched_cfg.cell;
		}
		wait->poll_ns = must_poll ? node_ns_after(now, WAIT_POLL_MS) : 0;
		if (is_partial) /* The runs of that cell must not look new when it is back. */
			wait->stamp.tries = RUN_TRIES_UNKNOWN;
		wait->state = after_run_is_met(n, r, &wait->window, &(struct sentence){ unused, 0 }) ? RUN_WAIT_MET :
												       RUN_WAIT_UNMET;
	}
	node_answer(n, r, 0, 0);
}

static void run_wait_answered(struct dtss_node *n, struct node_request *r)
{
	(void)run_wait_detach(n, r);
	n->ops->pending.waits.reads--;
	node_pending_wake(n, r->answer.result < 0 ? n->awake_ns + PENDING_AGAIN_MS * NS_PER_MS : PENDING_AT_ONCE);
}

/* The end of each read begins another pass, which starts the reads that had no turn. */
static int run_wait_read(struct dtss_node *n, struct run_wait *wait)
{
	struct node_request *r;

	if (wait->reader != NULL || n->ops->pending.waits.reads == WAIT_READS_MAX)
		return 0;
	wait->reader = r = node_request_new(n, 0, DTSS_REQUEST_RUNS);
	if (r == NULL)
		return DTSS_E_NOMEM;
	n->ops->pending.waits.reads++;
	r->waited = NODE_GIVEN_UP;
	r->cleanup = run_wait_answered;
	after_run_list(n, r, wait->schedule, &wait->window, run_wait_listed);
	return 0;
}

static int64_t run_wait_deadline(const struct dtss_task_spec *spec, uint64_t pending_ns)
{
	return (int64_t)(pending_ns + spec_give_up_ms(spec) * NS_PER_MS);
}

/* The name may have passed to a schedule of another owner since the task was submitted. */
static int run_wait_is_hidden(const struct dtss_node *n, const struct dtss_principal *owner, const char *name)
{
	return after_run_target(n, NULL, name) != after_run_target(n, owner, name);
}

static int run_wait_look(struct dtss_node *n, struct dtss_time now, const struct dtss_principal *owner,
			 const struct dtss_task_view *task, uint64_t pending_ns)
{
	const int64_t deadline = run_wait_deadline(task->spec, pending_ns);
	struct run_wait key = { .state = RUN_WAIT_UNKNOWN }, *wait;
	struct node_pending *p = &n->ops->pending;
	uint8_t verdict = VERDICT_GAVE_UP;
	char name[PENDING_NAME_MAX];
	int rc;

	if (after_run_window(n, owner, task, &key.window)) {
		sentence_add(&(struct sentence){ key.schedule, DTSS_NAME_LEN_MAX }, after_run_name(n, task));
		wait = run_wait_get(n, &key);
		if (wait == NULL)
			return DTSS_E_NOMEM;
		wait->is_needed = 1;
		if (wait->state == RUN_WAIT_UNKNOWN || (wait->poll_ns != 0 && now.mono_ns >= wait->poll_ns))
			return run_wait_read(n, wait);
		if (wait->poll_ns != 0)
			node_pending_wake(n, wait->poll_ns);
		if (wait->state == RUN_WAIT_MET && !run_wait_is_hidden(n, owner, key.schedule))
			verdict = VERDICT_RUN_SUCCEEDED;
		key.stamp = wait->stamp;
		if (verdict == VERDICT_GAVE_UP && key.stamp.finished_ns < now.wall_ns)
			key.stamp.finished_ns = now.wall_ns; /* An active run may hide an earlier success. */
		if ((verdict == VERDICT_RUN_SUCCEEDED || (task->spec->allow_failure && now.wall_ns >= deadline)) &&
		    (rc = run_input_record(n, now, task, wait->times, key.stamp)) < 0)
			return rc;
	}
	if (verdict == VERDICT_RUN_SUCCEEDED || now.wall_ns >= deadline)
		return node_engine_put(n, now, pending_name(name, task->id.v), &verdict, 1);
	if (p->give_up_ns == 0 || deadline < p->give_up_ns)
		p->give_up_ns = deadline;
	return 0;
}

int after_run_look(struct dtss_node *n, struct dtss_time now, const struct dtss_task_view *task, uint64_t pending_ns)
{
	const struct dtss_principal *owner;
	struct keep keep;
	int rc;

	keep_init(&keep, &n->mem);
	rc = node_owner_rights(n, task->spec->owner, &keep, &owner);
	if (rc == 0)
		rc = run_wait_look(n, now, owner, task, pending_ns);
	keep_fini(&keep);
	return rc;
}

/* A mark reads no runs. inputs_is_of_mark() recognizes its stamp. */
int after_run_mark(struct dtss_node *n, struct dtss_time now, dtss_task_id id)
{
	struct dtss_task_view task = { 0 };
	const struct dtss_principal *owner;
	struct run_window window;
	struct keep keep;
	int rc = dtss_sched_task_get(n->sched, id, &task);

	keep_init(&keep, &n->mem);
	if (rc == 0)
		rc = node_owner_rights(n, task.spec->owner, &keep, &owner);
	if (rc == 0 && after_run_window(n, owner, &task, &window))
		rc = run_input_record(n, now, &task, window.times,
				      (struct run_stamp){ RUN_TRIES_UNKNOWN, task.created_ns });
	keep_fini(&keep);
	return rc == DTSS_E_NOMEM ? rc : 0;
}

/* It reads the runs itself, because the cache ignores what the principal may see. */
int after_run_explain(struct dtss_node *n, struct dtss_time now, struct node_request *r, node_resume *resume)
{
	struct dtss_explanation *e = (struct dtss_explanation *)r->answer.u.explanation; /* the request's own copy */
	char text[WAIT_TEXT_MAX], when[SLOT_TEXT_MAX];
	struct sentence out = { text, sizeof text - 1 };
	struct dtss_task_view task = { 0 };
	const struct dtss_principal *owner;
	struct run_window window;
	int64_t deadline;

	if (r->keep.failed || e->why != DTSS_WHY_GROUP || !(r->links.flow & FLOW_NEEDS_RUN) ||
	    r->links.pending_ns == 0 || dtss_sched_task_get(n->sched, r->task, &task) != 0 ||
	    task.spec->after_run == NULL || node_owner_rights(n, task.spec->owner, &r->keep, &owner) != 0)
		return 0;
	sentence_add(&out, e->text);
	if (!after_run_window(n, owner, &task, &window)) {
		sentence_add(&out, ", but " AFTER_RUN_LOCAL " is not a valid time");
	} else if (run_wait_is_hidden(n, owner, after_run_name(n, &task)) &&
		   after_run_target(n, r->principal, after_run_name(n, &task)) != NULL) {
		sentence_add(&out, ", but the task's owner may not read that schedule");
	} else if (r->runs.list == NULL) {
		after_run_list(n, r, after_run_name(n, &task), &window, resume);
		return 1;
	} else if (after_run_select(n, r, &window, &(struct span){ 0 })) {
		return 1;
	} else {
		const int is_instant = window.times.first_ns == window.times.last_ns;

		slot_text(when, is_instant ? window.times.first_ns : window.day * CRON_DAY_S * CRON_SECOND_NS);
		if (!is_instant)
			when[strlen("2027-01-05")] = '\0';
		sentence_add(&out, " for ");
		sentence_add(&out, when);
		sentence_add(&out, ": ");
		if (after_run_is_met(n, r, &window, &out))
			sentence_add(&out, "the run has succeeded");
	}
	deadline = run_wait_deadline(task.spec, r->links.pending_ns);
	sentence_add(&out, "; the task gives up in ");
	sentence_span(&out, deadline > now.wall_ns ? ((uint64_t)deadline - (uint64_t)now.wall_ns) / NS_PER_MS : 0);
	e->text = keep_string(&r->keep, text);
	return 0;
}
