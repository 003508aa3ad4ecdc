/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include <string.h>
#include "codec/array_labels.h"
#include "codec/prefetch.h"
#include "core/driver.h"
#include "node/ops/deps/followers.h"

/*
 * A verb on all tasks that a query finds. The node asks itself, page by page, as a program would, and each of these parts is
 * answered when it is stored:
 *
 *      r ──► FIND ──► a page ──► CANCEL, CANCEL, CANCEL … ──► FIND ──► …      until there are no more, or time is up
 *                                    └─ answered: parts ─┘
 *
 * So what stands between two pages of one waits no longer than for one page. Tasks that come while it goes on are not
 * concerned, or one that fails again and again would be retried for ever.
 *
 * The tasks of a page go in several waves if they depend on each other: a retry must find the retries of its dependencies,
 * and a removal must find that its dependents are gone.
 *
 * A dependency that was retried earlier has a higher ID than its dependent, so it can be in a later page. The dependent's
 * retry finds that out (deps/latest.c) and is postponed. Both go onto a stack, the dependency on top, which is emptied before
 * the page continues.
 *
 * S70: a cancel or hold raises a barrier in the engine, so that the tasks of later pages do not start meanwhile.
 */
#define NODE_MANY_PAGE 256  /* some ms, mostly of the store */
#define NODE_MANY_WAVE 48   /* retries or removals of one step; each reads its task from the store */
#define NODE_MANY_LOOK 1000 /* the same when they are only counted */
#define NODE_MANY_MS 1000   /* then it tells how far it is */

struct many_item {
	uint64_t id;
	uint64_t first;  /* The first task of its lineage, which is newer than the first of each dependency. */
	uint64_t oldest; /* The lowest ID by which a dependent can refer to it. */
	uint64_t newest_dependency; /* 0: none matters. */
	uint32_t token;             /* enum many_token, or 0 */
	int keeps_retries;          /* 1: its retries can be removed only after it; see remove.c. */
};

/* The token of a part says how it is counted. */
enum many_token {
	MANY_FOLLOWS = 1, /* The scheduler may have retried the task by itself just now, which counts as done. */
	MANY_AHEAD = 2,   /* The task is from a later page, and has not been counted as found. */
	MANY_ADMITS = 3,  /* The part admits the retries of a page, and is not counted. */
	MANY_ASSIGNED = 4 /* A worker had the task when its page was read, so a refusal means that it has started. */
};

struct many_pending {
	struct many_pending *next;
	uint64_t id;
	uint64_t token;
	uint64_t level; /* The tasks of one level go in one wave. */
	int orders;     /* 0: its dependencies have had their turn. */
};

struct node_many {
	struct many_pending *stack;
	struct many_pending *postponed, *ahead; /* Found by the current wave, and not yet on the stack. */
	uint64_t level;
	int page_left; /* 1: time was up in the middle of a page. */
	int orders;    /* 1: the next parts let dependencies in later pages go first. */
	struct many_item items[NODE_MANY_PAGE];
	size_t item_count, item_at;
	int needed; /* 1: a removal was refused because of a dependent, and the request holds the reason. */
	struct dtss_task_query query; /* after: the next page */
	struct dtss_many_done done;
	uint64_t until_ns;
	int64_t begin_ns; /* by the wall clock */
	uint64_t after;   /* where the last page began */
	int64_t after_ns;
	struct node_bytes barrier; /* its encoded filter; empty: the request has none */
	uint32_t verb;
	int32_t priority;
	uint32_t states;       /* as requested; the query also finds prefetched tasks if these include ready */
	int spares_prefetched; /* 1: it cancels the tasks of a worker, without naming states */
	int all_indices;       /* 1: it names the state succeeded, which selects those indices of a failed array too */
	uint32_t flags;
	uint32_t parts; /* that are not answered */
	int32_t error;
};

#define STATE(name) (UINT32_C(1) << DTSS_TASK_##name)
#define STATES_WAITING (STATE(BLOCKED) | STATE(DELAYED) | STATE(READY))
#define STATES_BAD (STATE(FAILED) | STATE(EXPIRED) | STATE(QUARANTINED))
#define STATES_ENDED (STATES_BAD | STATE(SUCCEEDED) | STATE(CANCELLED) | STATE(SKIPPED))

static const struct many_verb {
	uint32_t type;
	uint32_t states; /* that it can concern */
	uint32_t meant;  /* when none are named */
	const char *expected;
} many_verbs[] = {
	{ DTSS_REQUEST_CANCEL, STATES_WAITING | STATE(HELD) | STATE(LEASED) | STATE(RUNNING),
	  STATES_WAITING | STATE(HELD) | STATE(LEASED) | STATE(RUNNING),
	  "an unfinished state: blocked, held, delayed, ready, leased or running" },
	{ DTSS_REQUEST_HOLD, STATES_WAITING | STATE(LEASED), STATES_WAITING | STATE(RUNNING),
	  "a state that can be held: blocked, delayed or ready" },
	{ DTSS_REQUEST_RELEASE, STATE(HELD), STATE(HELD), "held" },
	{ DTSS_REQUEST_PROMOTE, STATE(DELAYED), STATE(DELAYED), "delayed" },
	{ DTSS_REQUEST_PRIORITY, STATES_WAITING | STATE(HELD), STATES_WAITING | STATE(HELD) | STATE(RUNNING),
	  "a waiting state: blocked, held, delayed or ready" },
	{ DTSS_REQUEST_RETRY, STATES_ENDED, STATES_BAD,
	  "a terminal state: succeeded, failed, cancelled, skipped, expired or quarantined" },
	{ DTSS_REQUEST_REMOVE, STATES_ENDED, STATES_ENDED,
	  "a terminal state: succeeded, failed, cancelled, skipped, expired or quarantined" },
};

static const struct many_verb *many_verb(uint32_t type)
{
	size_t i;

	for (i = 0; i < sizeof many_verbs / sizeof many_verbs[0]; i++)
		if (many_verbs[i].type == type)
			return &many_verbs[i];
	return NULL;
}

/* Returns 1 for the operations that miss a task which has started. */
static int many_needs_waiting(uint32_t verb)
{
	return verb == DTSS_REQUEST_HOLD || verb == DTSS_REQUEST_PRIORITY;
}

/* ---- the barrier ---- */

/* Returns 1 if the request keeps ready tasks from running, and the engine can tell which ones. */
static int many_has_barrier(const struct node_many *m)
{
	return (m->verb == DTSS_REQUEST_CANCEL || m->verb == DTSS_REQUEST_HOLD) && !(m->flags & DTSS_MANY_COUNT) &&
	       m->states & STATE(READY) &&
	       !(m->query.flags & (DTSS_FIND_RETRIED | DTSS_FIND_UNMET | DTSS_FIND_WARNINGS));
}

/* A submitter's barrier must not delay the tasks of other owners. */
static void many_barrier_prepare(struct node_request *r)
{
	struct node_many *m = OP_MANY(r);
	struct dtss_task_query query = m->query;
	size_t len;
	void *filter;

	if (!access_manages(r->principal)) {
		if (query.owner != NULL && strcmp(query.owner, r->principal->name) != 0)
			return;
		query.owner = r->principal->name;
	}
	len = barrier_encode(&query, NULL, 0);
	if ((filter = keep_take(&r->keep, len)) != NULL)
		m->barrier = (struct node_bytes){ filter, barrier_encode(&query, filter, len) };
}

/* Raises, renews or lifts the barrier. Returns 0 or an error of barrier_set(). */
static int many_barrier(struct dtss_node *n, struct dtss_time now, const struct node_many *m, int is_up)
{
	if (m->barrier.len == 0 || n->sched == NULL)
		return 0;
	return node_engine_barrier(n, now, m->barrier.data, m->barrier.len, is_up ? m->done.below : 0);
}

/* ---- parts ---- */

/* In the name of who asked. */
static void many_ask(struct dtss_node *n, struct dtss_time now, struct node_request *r, struct dtss_request *request)
{
	int refusal = node_refusal(n, request->type);
	struct node_request *part;
	uint64_t before;

	if (refusal == 0)
		refusal = node_actor_reserve(n, r->actor);
	part = refusal == 0 ? node_request_new(n, request->token, request->type) : NULL;
	if (part == NULL) {
		OP_MANY(r)->error = refusal != 0 ? refusal : DTSS_E_NOMEM;
		return;
	}
	before = snapshot_seq(n->sched);
	OP_MANY(r)->parts++;
	part->whole = r;
	part->actor = r->actor;
	part->principal = r->principal;
	if (request->type == DTSS_REQUEST_CANCEL || request->type == DTSS_REQUEST_HOLD ||
	    request->type == DTSS_REQUEST_PRIORITY)
		OP_CONTROL(part).spared_states = ~OP_MANY(r)->states & (STATE(LEASED) | STATE(RUNNING));
	if (request->type == DTSS_REQUEST_RETRY) {
		OP_RETRY(part).orders = OP_MANY(r)->orders;
		OP_RETRY(part).all_indices = OP_MANY(r)->all_indices;
		OP_RETRY(part).admitted.v = request->token != MANY_AHEAD ? request->u.task.v : 0;
	}
	if (request->type == DTSS_REQUEST_PRIORITY)
		request->u.priority.value = OP_MANY(r)->priority;
	request->size = sizeof *request;
	node_request_begin(n, now, part, request);
	node_actor_did(n, r->actor, before);
}

static void many_look(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	struct node_many *m = OP_MANY(r);
	struct dtss_request request = { .type = DTSS_REQUEST_FIND };

	request.u.find = &m->query;
	m->after = m->query.after;
	m->after_ns = m->query.after_ns;
	/* If all barriers are in use, the request goes on: while it waited for one, more of its tasks would start. */
	if (many_barrier(n, now, m, 1) == DTSS_E_NOMEM)
		m->error = DTSS_E_NOMEM;
	else
		many_ask(n, now, r, &request);
}

/* A queued run has nothing to clean up, unless the request leaves one of its tasks to run. */
static int many_covers_queued_run(const struct dtss_node *n, struct node_many *m, const char *group)
{
	const struct node_run *entry = run_find(n, group);
	struct dtss_task_filter filter = schedule_unfinished(DTSS_LABEL_GROUP, group);
	struct dtss_task_view view;
	int rc;

	if (entry == NULL || entry->record.run.state != DTSS_RUN_QUEUED)
		return 0;
	filter.after = entry->record.run.id - 1;
	while ((rc = dtss_sched_task_next(n->sched, &filter, &view)) == 0 && dtss_task_query_match(&m->query, &view))
		filter.after = view.id.v;
	if (rc == DTSS_E_NOMEM)
		m->error = rc;
	return rc == DTSS_E_NOT_FOUND;
}

/* The last task of a group is there for when all others have ended, also because they were cancelled, and that may happen
 * just now. Who names it, or finds it at work, means it. */
static int many_spares(const struct dtss_node *n, struct node_many *m, const struct dtss_task_view *view)
{
	if (view->state == DTSS_TASK_LEASED && !(m->states & STATE(LEASED)) && !prefetch_never_started(view))
		return 1;
	if (m->spares_prefetched && (view->attempt_count == 0 || prefetch_never_started(view)))
		return 1;
	if (many_needs_waiting(m->verb)) /* These change a running array too. */
		return view->state == DTSS_TASK_RUNNING && view->attempt_count > 0;
	/* Cancelling an array would cancel its waiting indices too. The query finds the running ones by themselves. */
	if (m->verb == DTSS_REQUEST_CANCEL && view->state == DTSS_TASK_RUNNING && view->attempt_count == 0 &&
	    !(m->states & STATE(READY)) && m->query.id_count == 0 && !(m->query.flags & DTSS_FIND_NO_INDICES))
		return 1;
	if (m->verb == DTSS_REQUEST_RETRY) /* A dropped task is no longer a part of its workflow. */
		return slot_label(view->spec, DTSS_LABEL_DROPPED) != NULL;
	if (m->verb != DTSS_REQUEST_CANCEL || m->query.id_count > 0 || !group_is_final(view->spec) ||
	    view->state == DTSS_TASK_HELD || many_covers_queued_run(n, m, view->spec->after_group))
		return 0;
	return view->attempt_count == 0 || view->attempts[0].granted_ns >= m->begin_ns;
}

static int many_is_assigned(const struct dtss_task_view *view)
{
	return view->state == DTSS_TASK_LEASED || (view->state == DTSS_TASK_RUNNING && view->attempt_count > 0);
}

static struct many_item many_item(uint32_t verb, const struct dtss_task_view *view)
{
	const struct dtss_task_spec *spec = view->spec;
	const int follows_retries = group_is_final(spec) || keep_links(view)->cancelled_with != 0;
	struct many_item item = { .id = view->id.v, .first = keep_links(view)->first };

	if (item.first == 0)
		item.first = view->retry_of.v != 0 ? view->retry_of.v : item.id;
	item.oldest = spec->array_of != 0 ? spec_array_origin(spec) : item.first;
	item.keeps_retries = verb == DTSS_REQUEST_REMOVE && view->state == DTSS_TASK_SUCCEEDED &&
			     keep_links(view)->successor != 0;
	if (view->state == DTSS_TASK_SKIPPED || (verb == DTSS_REQUEST_RETRY && follows_retries))
		item.token = MANY_FOLLOWS;
	else if ((verb == DTSS_REQUEST_CANCEL || many_needs_waiting(verb)) && many_is_assigned(view))
		item.token = MANY_ASSIGNED;
	if (verb != DTSS_REQUEST_RETRY && (verb != DTSS_REQUEST_REMOVE || view->state == DTSS_TASK_SUCCEEDED))
		return item;
	for (size_t i = 0; i < spec->after_count; i++)
		if (item.newest_dependency < spec->after[i].task.v)
			item.newest_dependency = spec->after[i].task.v;
	if (verb == DTSS_REQUEST_RETRY && spec->after_group != NULL)
		item.newest_dependency = UINT64_MAX;
	return item;
}

/* Tasks that wait for a group come last. */
static int many_dependencies_first(const void *a, const void *b)
{
	const struct many_item *x = a, *y = b;
	int x_last = x->newest_dependency == UINT64_MAX, y_last = y->newest_dependency == UINT64_MAX;

	if (x_last != y_last)
		return x_last - y_last;
	return x->first != y->first ? (x->first > y->first) - (x->first < y->first) : (x->id > y->id) - (x->id < y->id);
}

/* The tries of one task stay in their order. */
static int many_dependents_first(const void *a, const void *b)
{
	const struct many_item *x = a, *y = b;

	return x->first == y->first ? many_dependencies_first(a, b) : many_dependencies_first(b, a);
}

/* Starts the operation on the next tasks, up to one that may have to wait for the outcome of an earlier one. */
static void many_wave(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	struct node_many *m = OP_MANY(r);
	uint64_t oldest = UINT64_MAX, newest_dependency = 0;

	m->orders = m->query.after != 0;
	for (size_t begin = m->item_at; m->item_at < m->item_count && m->error == 0; m->item_at++) {
		const struct many_item *item = &m->items[m->item_at];
		struct dtss_request request = { .type = m->verb, .token = item->token, .u.task = { item->id } };

		if (m->item_at > begin && (m->verb == DTSS_REQUEST_RETRY ? item->newest_dependency >= oldest :
									   item->oldest <= newest_dependency))
			return;
		if (m->item_at > begin && item[-1].keeps_retries && item[-1].first == item->first)
			return;
		if (m->item_at - begin == NODE_MANY_WAVE && !node_store_is_remote(n) &&
		    (m->verb == DTSS_REQUEST_RETRY || m->verb == DTSS_REQUEST_REMOVE))
			return;
		oldest = item->oldest < oldest ? item->oldest : oldest;
		if (newest_dependency < item->newest_dependency)
			newest_dependency = item->newest_dependency;
		many_ask(n, now, r, &request);
	}
}

static void many_push(struct node_request *r, struct many_pending **list, struct many_pending entry)
{
	struct many_pending *pending = keep_take(&r->keep, sizeof *pending);

	if (pending == NULL) {
		OP_MANY(r)->error = DTSS_E_NOMEM;
		return;
	}
	*pending = entry;
	pending->next = *list;
	*list = pending;
}

int node_many_first(struct node_request *r, const struct dtss_task_view *dependency)
{
	struct node_many *m = OP_MANY(r->whole);

	if (dependency->id.v >= m->done.below || !dtss_task_query_match(&m->query, dependency) ||
	    (dependency->spec->array_of != 0 && m->query.flags & DTSS_FIND_NO_INDICES))
		return 0;
	many_push(r->whole, &m->ahead,
		  (struct many_pending){ .id = dependency->id.v, .token = MANY_AHEAD, .orders = 1 });
	return 1;
}

static void many_stack(struct node_many *m, struct many_pending **list)
{
	struct many_pending *pending;

	m->level++;
	while ((pending = *list) != NULL) {
		*list = pending->next;
		pending->level = m->level;
		pending->next = m->stack;
		m->stack = pending;
	}
}

static void many_stack_wave(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	struct node_many *m = OP_MANY(r);
	const uint64_t level = m->stack->level;

	for (size_t i = 0; i < NODE_MANY_PAGE && m->stack != NULL && m->stack->level == level && m->error == 0; i++) {
		struct dtss_request request = { .type = m->verb, .token = m->stack->token, .u.task = { m->stack->id } };

		m->orders = m->stack->orders;
		m->stack = m->stack->next;
		many_ask(n, now, r, &request);
	}
}

/* The next request reads the current page again, and counts the tasks that are left in it. */
static void many_leave_page(struct node_many *m)
{
	m->done.found -= m->item_count - m->item_at;
	for (; m->stack != NULL; m->stack = m->stack->next)
		m->done.found -= m->stack->token != MANY_AHEAD;
	m->page_left = 1;
}

static void many_page(const struct dtss_node *n, struct node_many *m, const struct dtss_answer *page)
{
	int ordered = 0;

	m->item_count = m->item_at = 0;
	for (size_t i = 0; i < page->u.list.count; i++) {
		const struct dtss_task_view *view = page->u.list.tasks[i];

		if (view->id.v >= m->done.below)
			continue;
		if (many_spares(n, m, view)) {
			m->done.started += many_needs_waiting(m->verb) && m->states & STATE(RUNNING) &&
					   !(m->flags & DTSS_MANY_COUNT);
			continue;
		}
		m->done.found++;
		if (m->flags & DTSS_MANY_COUNT)
			continue;
		m->items[m->item_count] = many_item(m->verb, view);
		ordered |= m->items[m->item_count++].newest_dependency != 0;
	}
	if (ordered)
		qsort(m->items, m->item_count, sizeof *m->items,
		      m->verb == DTSS_REQUEST_RETRY ? many_dependencies_first : many_dependents_first);
	m->query.after = page->u.list.next;
	m->query.after_ns = page->u.list.next_ns;
}

static void many_admitted(struct dtss_node *n, struct dtss_time now, struct node_request *part,
			  const struct dtss_store_done *done)
{
	(void)now, (void)done;
	node_answer(n, part, 0, 0);
}

/* The retries of a page are admitted together, so that one search finds their followers, and a refusal changes no task. */
static void many_admit(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		       const struct dtss_answer *page)
{
	struct node_request *part;

	OP_MANY(r)->error = node_refusal(n, DTSS_REQUEST_RETRY);
	if (OP_MANY(r)->error != 0 || node_admits_all(n, r->principal))
		return;
	part = node_request_new(n, MANY_ADMITS, DTSS_REQUEST_RETRY);
	if (part == NULL) {
		OP_MANY(r)->error = DTSS_E_NOMEM;
		return;
	}
	OP_MANY(r)->parts++;
	part->whole = r;
	part->principal = r->principal;
	for (size_t i = 0; i < page->u.list.count; i++) {
		const struct dtss_task_view *view = page->u.list.tasks[i];

		if (view->id.v >= OP_MANY(r)->done.below || node_retry_obstacle(view) != NULL ||
		    many_spares(n, OP_MANY(r), view))
			continue;
		if (node_admit_refuse(n, part, r->principal, view->spec, ADMISSION_REPLACES, 0))
			return;
		node_followers_add(part, view, keep_links(view), 1);
	}
	node_followers_admit(n, now, part, 0, many_admitted);
}

/* Returns 1 if the task of a part had started before the part reached it. */
static int many_was_late(const struct node_request *part)
{
	const struct dtss_answer *a = &part->answer;

	if (a->result == 0)
		return a->type == DTSS_REQUEST_CANCEL && a->u.cancel.stopping;
	return a->token == MANY_ASSIGNED && (a->result == DTSS_E_STATE || a->result == DTSS_E_NOT_FOUND);
}

/* What changed meanwhile is no error: it is left as it is. */
static void many_answered(const struct dtss_node *n, struct node_request *r, const struct node_request *part)
{
	struct node_many *m = OP_MANY(r);
	const int is_retry = part->answer.type == DTSS_REQUEST_RETRY, is_known = is_retry && OP_RETRY(part).known;
	int32_t result = part->answer.result;

	DTSS_ASSERT(m->parts > 0);
	m->parts--;
	m->done.started += (uint64_t)many_was_late(part);
	if (result == 0 && part->warnings != NULL && r->warnings == NULL) /* The first warning stands for all. */
		r->warnings = keep_bytes(&r->keep, &(struct node_warning){ .warning = part->warnings->warning },
					 sizeof *r->warnings);
	if (result == 0 && part->answer.type == DTSS_REQUEST_FIND) {
		many_page(n, m, &part->answer);
	} else if (part->answer.token == MANY_ADMITS) {
		m->error = result;
		node_answer_words(r, &part->answer.problem);
	} else if (is_retry && OP_RETRY(part).postponed && result == DTSS_E_STATE) {
		many_push(r, &m->postponed, (struct many_pending){ .id = part->task.v, .token = part->answer.token });
	} else if (part->answer.token == MANY_AHEAD &&
		   (result == 0 || result == DTSS_E_STATE || result == DTSS_E_NOT_FOUND)) {
		m->done.found += result == 0 &&
				 !is_known; /* Otherwise another part has counted it, or its page will. */
		m->done.done += result == 0 && !is_known;
	} else if (result == 0 && (!is_known || part->answer.token == MANY_FOLLOWS)) {
		m->done.done++; /* A skipped task may have followed the retry of its dependency just now. */
	} else if (result == DTSS_E_CONFLICT && m->verb == DTSS_REQUEST_REMOVE) {
		m->done.left++;
		m->needed = 1;
		if (m->error == 0)
			node_answer_words(r, &part->answer.problem);
	} else if (result == 0 ||
		   (part->answer.type != DTSS_REQUEST_FIND && (result == DTSS_E_STATE || result == DTSS_E_NOT_FOUND))) {
		m->done.left++;
	} else if (m->error == 0) {
		m->error = result;
		node_answer_words(r, &part->answer.problem);
	}
}

/* ---- the whole ---- */

/* What it did counts, also when it cannot go on: then the next time says why. */
static void many_end(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	struct node_many *m = OP_MANY(r);

	node_queue_remove(r);
	if (m->error == 0 && m->needed && m->done.done == 0 && m->query.after == 0)
		m->error = DTSS_E_CONFLICT;
	if (m->error != 0 && m->done.done == 0) {
		(void)many_barrier(n, now, m, 0);
		node_answer(n, r, m->error, 0);
		return;
	}
	if (m->error != 0 || m->page_left) {
		m->query.after = m->after;
		m->query.after_ns = m->after_ns;
	}
	m->done.more = m->error != 0 || m->page_left || m->query.after != 0;
	(void)many_barrier(n, now, m, m->done.more || m->flags & DTSS_MANY_KEEP_BARRIER);
	m->done.after = m->query.after;
	m->done.after_ns = m->query.after_ns;
	memset(&r->answer.problem, 0, sizeof r->answer.problem);
	r->answer.u.many = &m->done;
	node_answer(n, r, 0, 0);
}

static void many_go_on(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	struct node_many *m = OP_MANY(r);

	many_stack(m, &m->postponed);
	many_stack(m, &m->ahead);
	if (m->stack != NULL && m->done.done > 0 && now.mono_ns >= m->until_ns)
		many_leave_page(m);
	else if (m->stack != NULL)
		many_stack_wave(n, now, r);
	else if (m->item_at < m->item_count)
		many_wave(n, now, r);
	else if (m->error == 0 && m->query.after != 0 && now.mono_ns < m->until_ns)
		many_look(n, now, r);
	if (m->parts == 0)
		many_end(n, now, r);
}

/* A step works on one page. */
static int many_part_done(struct dtss_node *n, struct dtss_time now, struct node_request *part)
{
	struct node_request *r = part->whole;

	many_answered(n, r, part);
	if (part->answer.type == DTSS_REQUEST_FIND && OP_MANY(r)->error == 0 &&
	    OP_MANY(r)->verb == DTSS_REQUEST_RETRY && OP_MANY(r)->item_count > 0)
		many_admit(n, now, r, &part->answer);
	node_request_free(n, part);
	if (OP_MANY(r)->parts > 0)
		return 0;
	many_go_on(n, now, r);
	return 1;
}

/* An array has no error of its own, so a filter by error means its indices. */
static int many_names_indices(const struct dtss_task_query *query)
{
	return query->id_count > 0 || query->error != NULL || query->fingerprint != 0 ||
	       (query->label_name != NULL && strcmp(query->label_name, DTSS_LABEL_ARRAY) == 0);
}

/* 0: what is wrong was answered. */
static int many_check(struct dtss_node *n, struct node_request *r, struct dtss_many *in, struct dtss_task_query *query)
{
	const struct many_verb *verb = many_verb(in->verb);

	if (verb == NULL)
		node_answer_invalid(n, r, "verb", "cancel, retry, hold, release, promote, priority or remove");
	else if (in->priority != 0 && in->verb != DTSS_REQUEST_PRIORITY)
		node_answer_invalid(n, r, "priority", "0, except in a change of priorities");
	else if (in->query == NULL || size_import(query, sizeof *query, in->query) != 0)
		node_answer_invalid(n, r, "size", "a query whose struct size this library version supports");
	else if (query->states & ~verb->states)
		node_answer_invalid(n, r, "state", verb->expected);
	else if ((query->since_ns || query->until_ns) && !(verb->states & STATES_ENDED))
		node_answer_invalid(n, r, "since", "no time range, because it applies only to finished tasks");
	else if (query->order != DTSS_ORDER_OLDEST)
		node_answer_invalid(n, r, "order", "oldest");
	else if (node_list_ids_check(n, r, query)) {
		/* Tasks that are named by ID are meant in any state that allows the operation. */
		if (query->states == 0)
			query->states = verb->meant | (query->id_count > 0 ? verb->states : 0);
		if (in->verb == DTSS_REQUEST_RETRY) /* what was is done already, and an array sees to its indices */
			query->flags |= DTSS_FIND_NOT_RETRIED | (many_names_indices(query) ? 0 : DTSS_FIND_NO_INDICES);
		query->limit = in->flags & DTSS_MANY_COUNT ? NODE_MANY_LOOK : NODE_MANY_PAGE;
		return 1;
	}
	return 0;
}

void node_op_many(struct dtss_node *n, struct dtss_time now, struct node_request *r, const struct dtss_request *request)
{
	struct dtss_task_query query;
	struct dtss_many in;
	struct node_many *m;

	if (request->u.many == NULL || size_import(&in, sizeof in, request->u.many) != 0) {
		node_answer_invalid(n, r, "size", "a struct size that this library version supports");
		return;
	}
	if (!many_check(n, r, &in, &query))
		return;
	OP_MANY(r) = m = keep_take(&r->keep, sizeof *m);
	if (m != NULL)
		keep_query(&r->keep, &m->query, &query);
	if (r->keep.failed) {
		node_answer(n, r, DTSS_E_NOMEM, 0);
		return;
	}
	m->verb = in.verb;
	m->priority = in.priority;
	m->states = query.states;
	m->all_indices = (in.query->states & STATE(SUCCEEDED)) != 0;
	m->spares_prefetched = in.verb == DTSS_REQUEST_CANCEL && query.worker != NULL && in.query->states == 0;
	if (query.states & STATE(READY))
		m->query.states |= STATE(LEASED);
	m->flags = in.flags;
	m->until_ns = node_ns_after(now, NODE_MANY_MS);
	m->begin_ns = now.wall_ns;
	m->done.size = sizeof m->done;
	m->done.below = in.below != 0 ? in.below : snapshot_next_task(n->sched);
	if (many_has_barrier(m))
		many_barrier_prepare(r);
	if (r->keep.failed) {
		node_answer(n, r, DTSS_E_NOMEM, 0);
		return;
	}
	r->part_done = many_part_done;
	node_queue_push(&n->ops->bulk, r);
	many_look(n, now, r);
	if (m->parts == 0)
		many_end(n, now, r);
}
