/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "base/text.h"
#include "codec/indices.h"
#include "codec/prefetch.h"
#include "codec/task/arguments.h"
#include "codec/task/warning.h"
#include "core/driver.h"
#include "node/ops/ops.h"
#include "store/contract.h"
#include "node/ops/task/attempt_rights.h"

/*
 * A page is what the engine holds and what is history, merged in the order of the query; here by id, the oldest first.
 *
 *      engine:   4   7   9            asked first, up to live_end
 *      history:  2   3   4   8        asked when all that had left the engine by then is stored, up to next
 *      page:     2   3   4   7   8    4 left the engine in between: history is right; the page ends where one of the
 *                                     two ends, at the limit, or where it is long enough
 *
 * So a task that leaves the engine meanwhile is in one of the two at least.
 *
 * Engine and store look at a bounded number of tasks and then end early. The next such slice comes with the next step, so that
 * nobody waits for more than one. A page that is not full gets NODE_LIST_SLICES of them, and an empty page so many again, up to
 * NODE_LIST_EMPTY_SLICES. The engine is asked again only when the slices have passed live_end.
 *
 * Whether a task was retried is told by its links alone, so those flags are the node's business: what they leave out is taken
 * off the page when both have come together. Likewise the indices of an array, of which there may be a million: their ids
 * are one block, so the next page begins behind it.
 *
 * The node decides about flags, owners, further labels and rights as the tasks arrive, and asks for larger slices then. The
 * engine and our own stores get the first three as hints, to skip most tasks without decoding them.
 */
#define NODE_LIST_SLICES 12
#define NODE_LIST_EMPTY_SLICES 480
#define NODE_LIST_SEARCH_SLICES 48 /* A search reads every row, so its client sees progress sooner. */
#define NODE_LIST_SLICE 256        /* tasks: the largest slice, and that of a list which the node filters */
#define NODE_LIST_ERROR_SLICE 100  /* The store reads every failed task in full, so a slice of them takes longer. */
/* The states in which a task can have an error. A filter by error need not read the many tasks that succeeded. */
#define NODE_LIST_ERROR_STATES                                                                                         \
	(1U << DTSS_TASK_HELD | 1U << DTSS_TASK_DELAYED | 1U << DTSS_TASK_READY | 1U << DTSS_TASK_FAILED |             \
	 1U << DTSS_TASK_CANCELLED | 1U << DTSS_TASK_EXPIRED | 1U << DTSS_TASK_QUARANTINED)

struct node_list {
	struct dtss_task_query query; /* after: where this slice begins */
	struct spot *spots;           /* room for a page of each, and one more spot; used by all slices */
	const struct dtss_task_view **live;
	const struct dtss_task_view **tasks;
	size_t count; /* of tasks */
	size_t live_count;
	size_t live_at;       /* the next of the engine's */
	struct spot live_end; /* the engine was asked up to here */
	uint32_t slices;
	uint32_t limit;     /* of the page; query.limit is that of a slice */
	uint32_t old;       /* 1: the store knows LIST alone */
	uint32_t plain;     /* 1: the store rejects the filters of release 3, so the node alone applies them. */
	uint32_t states;    /* as requested; if these include ready, the query also finds prefetched tasks */
	const char *arg;    /* the argument filter, if the engine and the store must not get it */
	int must_be_whole;  /* 1: a task that the caller may not read fails the request; see attempt_rights.h */
	int has_hidden;     /* 1: such a task has matched */
	uint64_t block_end; /* of the last array: the id of its last index */
};

static struct spot node_list_spot(const struct node_list *l, const struct dtss_task_view *view)
{
	return query_spot(&l->query, view->id.v, view->finished_ns);
}

static int node_list_has_hints(const struct dtss_task_query *q)
{
	return query_has(q, QUERY_BY_HINT) || (q->flags & ~(uint32_t)DTSS_FIND_NO_INDICES) != 0;
}

int node_list_shows(const struct node_request *r, uint32_t flags, const struct dtss_task_view *view,
		    const struct record_links *links)
{
	if (flags & (links->successor != 0 ? DTSS_FIND_NOT_RETRIED : DTSS_FIND_RETRIED))
		return 0;
	if ((flags & DTSS_FIND_UNMET && !links->unmet) ||
	    (flags & DTSS_FIND_WARNINGS && warnings_of_task(view, links) == 0))
		return 0;
	return r->principal == NULL || node_access_lists(r, view);
}

static int node_list_wants(const struct node_request *r, const struct dtss_task_view *view,
			   const struct record_links *links)
{
	const struct dtss_task_query *q = &OP_LIST(r).scan->query;

	if (q->states != OP_LIST(r).scan->states && view->state == DTSS_TASK_LEASED && !prefetch_never_started(view))
		return 0;
	if (query_has(q, QUERY_BY_BOTH | QUERY_BY_HINT | QUERY_BY_NODE) && !dtss_task_query_match(q, view))
		return 0;
	if (OP_LIST(r).scan->arg != NULL && !arguments_include(view->spec, OP_LIST(r).scan->arg))
		return 0;
	if (OP_LIST(r).scan->must_be_whole && !node_access_lists(r, view))
		OP_LIST(r).scan->has_hidden = 1;
	return node_list_shows(r, q->flags, view, links);
}

/* An array that is not wanted still tells where its block of indices ends. */
static int node_list_needs(const struct node_request *r, const struct dtss_task_view *view,
			   const struct record_links *links)
{
	return (OP_LIST(r).scan->query.flags & DTSS_FIND_NO_INDICES && view->spec->array != NULL) ||
	       node_list_wants(r, view, links);
}

/* ---- the engine's part ---- */

static int node_list_copy(struct dtss_node *n, struct node_request *r, size_t count)
{
	struct node_list *l = OP_LIST(r).scan;
	const struct spot *spots = l->spots;
	struct record_links links;
	struct dtss_task_view view;
	size_t i;
	int rc;

	for (i = 0; i < count; i++) {
		if (i > 0 && r->keep.total >= DTSS_LIST_BYTES_MAX) {
			l->live_end = spots[i - 1]; /* there are more */
			return 0;
		}
		memset(&view, 0, sizeof view);
		rc = dtss_sched_task_get(n->sched, (dtss_task_id){ spots[i].id }, &view);
		if (rc < 0)
			return rc;
		(void)retry_links(n->sched, view.id, &links);
		(void)node_array_successor(n, &view, &links);
		if (!node_list_needs(r, &view, &links))
			continue;
		l->live[l->live_count] = keep_linked(&r->keep, &view, &links);
		if (r->keep.failed)
			return DTSS_E_NOMEM;
		l->live_count++;
	}
	return 0;
}

static int node_list_live(struct dtss_node *n, struct node_request *r)
{
	struct node_list *l = OP_LIST(r).scan;
	struct find f = find_begin(&l->query);
	size_t count = 0;

	l->live_count = l->live_at = 0;
	if (f.more)
		count = find_spots(n->sched, &f, l->spots, l->query.limit + 1);
	l->live_end = f.at;
	if (count > l->query.limit)
		l->live_end = l->spots[--count - 1];
	return node_list_copy(n, r, count);
}

/* ---- asking ---- */

static node_resume list_look_again, list_resume;
static void node_list_ask(struct dtss_node *n, struct node_request *r);

static void node_list_later(struct dtss_node *n, struct node_request *r)
{
	r->resume = list_look_again;
	node_queue_push(&n->later, r);
}

static void node_list_look(struct dtss_node *n, struct node_request *r)
{
	int rc = node_list_live(n, r);

	if (rc < 0) {
		node_answer(n, r, rc, 0);
		return;
	}
	r->seq = node_engine_seq(n);
	if (!node_hold_unless_stored(n, r, list_resume))
		node_list_ask(n, r);
}

static void list_look_again(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			    const struct dtss_store_done *done)
{
	const struct node_list *l = OP_LIST(r).scan;

	(void)now, (void)done;
	if (l->slices > 0 && query_before(&l->query, query_begin(&l->query), l->live_end))
		node_list_ask(n, r);
	else
		node_list_look(n, r);
}

/* 0: what is wrong was answered. */
static int node_list_check(struct dtss_node *n, struct node_request *r, const struct dtss_task_query *q)
{
	if (q->limit < 1 || q->limit > DTSS_LIST_MAX)
		node_answer_invalid(n, r, "limit", "1..1000");
	else if (q->order > DTSS_ORDER_NEWEST)
		node_answer_invalid(n, r, "order", "oldest or newest");
	else if ((q->flags & ~(uint32_t)(DTSS_FIND_RETRIED | DTSS_FIND_NOT_RETRIED | DTSS_FIND_NO_INDICES |
					 DTSS_FIND_UNMET | DTSS_FIND_WARNINGS)) != 0)
		node_answer_invalid(n, r, "flags", "only known flags");
	else if (q->arg != NULL && r->principal != NULL && r->principal->role == DTSS_ROLE_READER)
		(void)node_deny_role(n, r, "admin, operator or submitter to filter by argument");
	else
		return node_list_ids_check(n, r, q);
	return 0;
}

/* A descendant has a higher ID than its ancestor, if both are in one cell. */
static void node_list_skip_to_ancestor(const struct dtss_node *n, struct dtss_task_query *q)
{
	const uint64_t ancestor = query_ancestor(q);

	if (q->order != DTSS_ORDER_OLDEST || query_by_time(q) || ancestor >> DTSS_CELL_SHIFT != n->sched_cfg.cell)
		return;
	if (q->after < ancestor)
		q->after = ancestor;
}

/* Makes the query for the engine and the store. */
static void node_list_widen(const struct node_request *r, struct dtss_task_query *q)
{
	const struct dtss_principal *p = r->principal;

	if (q->limit > NODE_LIST_SLICE || query_has(q, QUERY_BY_HINT | QUERY_BY_NODE) ||
	    q->flags & DTSS_FIND_WARNINGS || !access_reads_all(p))
		q->limit = q->error != NULL || q->fingerprint != 0 ? NODE_LIST_ERROR_SLICE : NODE_LIST_SLICE;
	if (p != NULL && (p->role == DTSS_ROLE_SUBMITTER || access_reads_owner(p)) && q->owner == NULL &&
	    !OP_LIST(r).scan->must_be_whole)
		q->owner = p->name;
	if (p != NULL && p->role == DTSS_ROLE_READER && p->queue_count == 1 && q->queue == NULL)
		q->queue = p->queues[0];
	if (q->order == DTSS_ORDER_OLDEST && !query_by_time(q) && q->after < q->depends_on.v)
		q->after = q->depends_on.v; /* A dependent has a higher ID than its dependency. */
	if (q->states & 1U << DTSS_TASK_READY)
		q->states |= 1U << DTSS_TASK_LEASED;
	if ((q->error != NULL || q->fingerprint != 0) && (q->states == 0 || q->states & NODE_LIST_ERROR_STATES))
		q->states = (q->states != 0 ? q->states : UINT32_MAX) & NODE_LIST_ERROR_STATES;
	if (!access_manages(p)) /* The cursor would show where the tasks of other owners have that argument. */
		q->arg = NULL;
}

/* Returns 1 if the query could match the tasks of other owners. Each owner has its own keys. */
static int node_list_spans_owners(const struct dtss_principal *p, const struct dtss_task_query *q)
{
	return p != NULL && q->key == NULL && !text_same(q->owner, p->name);
}

void node_list_begin(struct dtss_node *n, struct node_request *r, const struct dtss_request *request)
{
	struct dtss_task_query q;
	struct node_list *l;
	int must_be_whole;

	if (request->type == DTSS_REQUEST_LIST) {
		q = query_of(&request->u.list);
	} else if (request->u.find == NULL || size_import(&q, sizeof q, request->u.find) != 0) {
		node_answer_invalid(n, r, "size", "a query whose struct size this library version supports");
		return;
	}
	if (!node_list_check(n, r, &q))
		return;
	if (q.id_count > 0) {
		node_list_ids_begin(n, r, &q);
		return;
	}
	must_be_whole = node_list_spans_owners(r->principal, &q) && rights_are_capped(n, r->principal);
	/* A refusal that depends on a match would reveal the text of other owners' tasks. */
	if (must_be_whole && (q.search != NULL || q.error != NULL || q.arg != NULL)) {
		(void)rights_deny(n, r, "search the tasks of other owners");
		return;
	}
	OP_LIST(r).scan = l = keep_take(&r->keep, sizeof *l);
	if (l != NULL) {
		l->must_be_whole = must_be_whole;
		l->states = q.states;
		l->limit = q.limit;
		l->arg = access_manages(r->principal) ? NULL : keep_string(&r->keep, q.arg);
		node_list_widen(r, &q);
		node_list_skip_to_ancestor(n, &q);
		keep_query(&r->keep, &l->query, &q);
		l->spots = keep_array(&r->keep, q.limit + 1, sizeof *l->spots);
		l->live = keep_array(&r->keep, q.limit, sizeof *l->live);
		l->tasks = keep_array(&r->keep, l->limit, sizeof *l->tasks);
	}
	if (r->keep.failed)
		node_answer(n, r, DTSS_E_NOMEM, 0);
	else if (depend_pending(n->sched)) /* The page would show a finished task whose dependents are still blocked. */
		node_list_later(n, r);
	else
		node_list_look(n, r);
}

/* As a filter of the first release; 0: it cannot say that. */
static int node_list_filter(const struct dtss_task_query *q, struct dtss_task_filter *ret_filter)
{
	memset(ret_filter, 0, sizeof *ret_filter);
	ret_filter->states = q->states;
	ret_filter->limit = q->limit;
	ret_filter->after = q->after;
	ret_filter->queue = q->queue;
	ret_filter->name = q->name;
	ret_filter->label_name = q->label_name;
	ret_filter->label_value = q->label_value;
	if (q->states != 0 && q->states < 1U << DTSS_TASK_SUCCEEDED) {
		ret_filter->after =
			DTSS_TASK_ID_MAX; /* The history has no unfinished task, so an empty page is right. */
		return 1;
	}
	if (q->group != NULL && q->label_name != NULL)
		return 0;
	if (q->group != NULL) {
		ret_filter->label_name = DTSS_LABEL_GROUP;
		ret_filter->label_value = q->group;
	}
	return q->order == DTSS_ORDER_OLDEST && q->causes == 0 && q->worker == NULL && !query_by_time(q);
}

/* Stores that other people wrote may know the operations of the first release alone. */
static int node_list_ask_old(struct dtss_node *n, struct node_request *r)
{
	struct dtss_store_op op = { .type = DTSS_STORE_LIST };

	if (!node_list_filter(&OP_LIST(r).scan->query, &op.u.list))
		return DTSS_E_INVALID;
	return node_store_try(n, r, &op, list_resume);
}

/* Removes the filters of these appliers, a bit set of enum query_applier. */
static void node_list_strip(struct dtss_task_query *q, unsigned appliers)
{
#define X(kind, member, limit, part, applier, condition) q->member = appliers & QUERY_BY_##applier ? 0 : q->member;
	QUERY_FIELDS(X)
#undef X
	if (q->label_count == 0)
		q->labels = NULL; /* An older store rejects a query that has anything but zeros in newer members. */
}

static int node_list_ask_find(struct dtss_node *n, struct node_request *r)
{
	const struct node_list *l = OP_LIST(r).scan;
	const int hinted = node_list_has_hints(&l->query) && n->store_info.reserved & STORE_TAKES_HINTS && !l->plain;
	struct dtss_task_query q = l->query;
	struct dtss_store_op op = { .type = DTSS_STORE_FIND, .u.find = &q };

	node_list_strip(&q, QUERY_BY_NODE | (hinted ? 0 : QUERY_BY_HINT) | (l->plain ? QUERY_BY_BOTH : 0));
	q.flags = hinted ? q.flags | QUERY_HINTED : 0;
	return node_store_try(n, r, &op, list_resume);
}

/* After the store has rejected a query, chooses a simpler form of it. Returns 0 if there is none. */
static int node_list_simplify(struct node_list *l)
{
	if (l->old)
		return 0;
	l->old = l->plain || !(query_has(&l->query, QUERY_BY_BOTH) || node_list_has_hints(&l->query));
	l->plain = 1;
	return 1;
}

static void node_list_ask(struct dtss_node *n, struct node_request *r)
{
	int rc;

	do
		rc = OP_LIST(r).scan->old ? node_list_ask_old(n, r) : node_list_ask_find(n, r);
	while (rc == DTSS_E_INVALID && node_list_simplify(OP_LIST(r).scan));
	if (rc == DTSS_E_INVALID)
		node_answer_invalid(n, r, "query",
				    "a filter by state, queue, name or label, oldest first "
				    "(all that this store supports without DTSS_STORE_FIND)");
	else if (rc < 0)
		node_answer(n, r, rc, 0);
}

/* ---- the page ---- */

struct node_page {
	struct spot end;  /* what stands behind it belongs to a later page */
	int more;         /* some did not fit */
	int is_continued; /* 1: earlier slices have found tasks */
	struct spot
		past; /* no other comes before it but the indices of an array, which were left out; id 0: nothing is */
};

/* An index was left out, and so are all between it and the end of its block, where that is known. Who asks by time gets them
 * one by one. */
static void node_list_past(const struct node_list *l, struct node_page *page, const struct dtss_task_view *view)
{
	uint64_t array = view->spec->array_of, index = indices_from(view->spec->array, 0);

	if (query_by_time(&l->query) || view->id.v != DTSS_ARRAY_TASK(array, index))
		return; /* that of a retry is out of the block */
	if (l->query.order == DTSS_ORDER_NEWEST)
		page->past.id = array + 1;
	else if (view->id.v < l->block_end)
		page->past.id = l->block_end;
}

/* Of a task that node_list_needs(): returns 1 if it belongs on the page and has room there. */
static int node_list_takes(struct node_request *r, struct node_page *page, const struct dtss_task_view *view,
			   const struct record_links *links)
{
	struct node_list *l = OP_LIST(r).scan;

	if (l->query.flags & DTSS_FIND_NO_INDICES && view->spec->array != NULL) {
		if (view->spec->array_of != 0) {
			node_list_past(l, page, view);
			return 0;
		}
		l->block_end = DTSS_ARRAY_TASK(view->id.v, indices_last(view->spec->array));
		if (!node_list_wants(r, view, links))
			return 0;
	}
	/* Engine and store limit the bytes of one slice only. */
	page->more |= l->count == l->limit || (page->is_continued && r->keep.total >= DTSS_LIST_BYTES_MAX);
	return !page->more;
}

/* The engine's tasks before that spot. */
static void node_list_live_before(struct node_request *r, struct node_page *page, struct spot spot)
{
	struct node_list *l = OP_LIST(r).scan;

	while (l->live_at < l->live_count) {
		const struct dtss_task_view *view = l->live[l->live_at];
		struct spot at = node_list_spot(l, view);

		if (!query_before(&l->query, at, spot) || query_before(&l->query, page->end, at))
			return;
		if (node_list_takes(r, page, view, keep_links(view)))
			l->tasks[l->count++] = view;
		l->live_at++;
	}
}

static int node_list_history(struct dtss_node *n, struct node_request *r, struct node_page *page,
			     const struct dtss_record *records, size_t count)
{
	struct node_list *l = OP_LIST(r).scan;
	struct spot last = query_begin(&l->query), at;
	struct dtss_task_view *view;
	struct record_links links;
	size_t used;
	int rc;

	for (; count > 0; records += used, count -= used) {
		rc = dtss_task_view_decode(records, count, &n->mem, &view, &used);
		if (rc < 0)
			return rc;
		DTSS_ASSERT(used > 0 && used <= count);
		at = node_list_spot(l, view);
		if (!query_before(&l->query, last, at)) { /* a page that goes back would be asked for again and again */
			dtss_task_view_free(view, &n->mem);
			return DTSS_E_CORRUPT;
		}
		last = at;
		node_list_live_before(r, page, at);
		if (l->live_at < l->live_count && l->live[l->live_at]->id.v == view->id.v)
			l->live_at++;
		links = record_links(records[0].data, records[0].len);
		(void)node_array_successor(n, view, &links);
		if (!query_before(&l->query, page->end, at) && node_list_needs(r, view, &links) &&
		    node_list_takes(r, page, view, &links))
			l->tasks[l->count++] = keep_linked(&r->keep, view, &links);
		dtss_task_view_free(view, &n->mem);
		if (r->keep.failed)
			return DTSS_E_NOMEM;
	}
	return 0;
}

/* Where the page ends, if the store said so. */
static int node_list_end(const struct node_list *l, struct node_page *page, const struct dtss_store_done *done)
{
	struct spot next =
		query_spot(&l->query, done->u.rows.next, query_by_time(&l->query) ? done->u.rows.next_ns : 0);

	page->end = l->live_end;
	if (done->u.rows.next == 0)
		return 0;
	if (!query_before(&l->query, query_begin(&l->query), next))
		return DTSS_E_CORRUPT;
	if (query_before(&l->query, next, page->end))
		page->end = next;
	return 0;
}

static int node_list_goes_on(const struct node_request *r)
{
	const struct node_list *l = OP_LIST(r).scan;
	const int is_search = l->query.search != NULL || l->query.key != NULL || l->query.arg != NULL || l->arg != NULL;

	if (l->count == 0)
		return l->slices < (is_search ? NODE_LIST_SEARCH_SLICES : NODE_LIST_EMPTY_SLICES);
	return l->count < l->limit && l->slices % NODE_LIST_SLICES != 0 && r->keep.total < DTSS_LIST_BYTES_MAX;
}

static void node_list_answer(struct dtss_node *n, struct node_request *r, struct node_page *page)
{
	struct node_list *l = OP_LIST(r).scan;
	struct spot next = page->end, end = query_end(&l->query);

	if (l->has_hidden) {
		(void)rights_deny(n, r, "list the tasks of other owners");
		return;
	}
	if (page->more)
		next = node_list_spot(l, l->tasks[l->count - 1]);
	else if (page->past.id != 0 && query_before(&l->query, next, page->past))
		next = page->past;
	if (next.id != end.id || next.ns != end.ns) {
		r->answer.u.list.next = l->query.after = next.id;
		r->answer.u.list.next_ns = l->query.after_ns = next.ns;
		l->slices++;
		if (node_list_goes_on(r)) {
			node_list_later(n, r);
			return;
		}
	} else {
		r->answer.u.list.next = 0;
		r->answer.u.list.next_ns = 0;
	}
	r->answer.u.list.tasks = l->tasks;
	r->answer.u.list.count = l->count;
	node_answer(n, r, 0, r->seq);
}

static void node_list_rows(struct dtss_node *n, struct node_request *r, const struct dtss_store_done *done)
{
	struct node_list *l = OP_LIST(r).scan;
	struct node_page page = { .is_continued = l->count > 0 };
	int rc = done->result;

	if (rc == DTSS_E_INVALID && node_list_simplify(l)) { /* it took what it does not know, and says so only now */
		node_list_ask(n, r);
		return;
	}
	if (rc == 0)
		rc = node_list_end(l, &page, done);
	if (rc == 0)
		rc = node_list_history(n, r, &page, done->u.rows.records, done->u.rows.count);
	if (rc < 0) {
		node_answer(n, r, rc, 0);
		return;
	}
	node_list_live_before(r, &page, query_end(&l->query));
	node_list_answer(n, r, &page);
}

static void list_resume(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			const struct dtss_store_done *done)
{
	(void)now;
	if (done != NULL)
		node_list_rows(n, r, done);
	else
		node_list_ask(n, r);
}

void node_op_list(struct dtss_node *n, struct dtss_time now, struct node_request *r, const struct dtss_request *request)
{
	(void)now;
	node_list_begin(n, r, request);
}
