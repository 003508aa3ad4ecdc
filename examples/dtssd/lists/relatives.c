/* SPDX-License-Identifier: MIT */
#include "dtssd/lists/relatives.h"

#include <stdlib.h>
#include "dtssd/http/cell_headers.h"

/*
 * A task names its ancestors by their first tries, so a retry has to be traced back through retry_of. A count has these phases:
 *
 *      is any unfinished task attached? ──► the selected tasks ──► their earlier tries ──► the attached tasks below those
 *
 * The first uses an index, so a dry run costs no more where no job has children. A single task starts at the third.
 */
#define RELATIVES_PHASE_MS 5000
#define RELATIVES_STATES ((1U << DTSS_TASK_SUCCEEDED) - (1U << DTSS_TASK_BLOCKED)) /* the unfinished ones */

struct id_list {
	uint64_t *ids;
	size_t count, cap;
};

struct relatives {
	void *outer_state; /* of the handler */
	void (*outer_release)(void *state);
	uint64_t until_ns; /* the end of this phase */

	/* for relatives_resolve() */
	struct dtss_task_query *resolved;
	dtss_task_id *resolving;
	void (*resolve_done)(struct exchange *x);

	/* for a count */
	const struct dtss_task_query *selection; /* NULL: there is a single task */
	struct dtss_task_query query;            /* of this phase */
	struct id_list selected;                 /* with their earlier tries; sorted in the last phase */
	struct id_list untraced;                 /* earlier tries that may be retries themselves */
	struct json_descendants descendants;
	relatives_counted *count_done;
};

/* ---- the state, which stands in for that of the handler ---- */

static void relatives_free(void *state)
{
	struct relatives *r = state;

	if (r->outer_release)
		r->outer_release(r->outer_state);
	free(r->selected.ids);
	free(r->untraced.ids);
	free(r);
}

static void start_phase(const struct exchange *x, struct relatives *r)
{
	r->until_ns = x->server->now.mono_ns + RELATIVES_PHASE_MS * NS_PER_MS;
}

static int is_phase_over(const struct exchange *x, const struct relatives *r)
{
	return x->server->now.mono_ns >= r->until_ns;
}

/* Returns NULL after replying. */
static struct relatives *relatives_enter(struct exchange *x)
{
	struct relatives *r = calloc(1, sizeof *r);

	if (!r) {
		reply_nomem(x);
		return NULL;
	}
	r->outer_state = x->state;
	r->outer_release = x->release;
	x->state = r;
	x->release = relatives_free;
	start_phase(x, r);
	return r;
}

static void relatives_leave(struct exchange *x)
{
	struct relatives *r = x->state;

	x->state = r->outer_state;
	x->release = r->outer_release;
	r->outer_release = NULL;
	relatives_free(r);
}

static void ask_try(struct exchange *x, uint64_t id, answered_fn *answered)
{
	exchange_ask(x, &(struct dtss_request){ .type = DTSS_REQUEST_GET, .u.task = { id } }, answered);
}

/* ---- the filters parent and ancestor ---- */

static void resolve_answered(struct exchange *x, const struct dtss_answer *answer);

/* Goes on with the filter after the one that has been resolved. */
static void resolve_next(struct exchange *x)
{
	struct relatives *r = x->state;
	void (*done)(struct exchange * x) = r->resolve_done;

	if (r->resolving == &r->resolved->parent && r->resolved->ancestor.v != 0) {
		r->resolving = &r->resolved->ancestor;
		ask_try(x, r->resolving->v, resolve_answered);
		return;
	}
	relatives_leave(x);
	done(x);
}

/* The children of a job that was removed, or that the caller may not read, can still be listed. */
static void resolve_answered(struct exchange *x, const struct dtss_answer *answer)
{
	struct relatives *r = x->state;

	if (answer->result == 0 && answer->u.task->retry_of.v != 0) {
		*r->resolving = answer->u.task->retry_of;
		ask_try(x, r->resolving->v, resolve_answered);
	} else if (answer->result == 0 || answer->result == DTSS_E_NOT_FOUND) {
		resolve_next(x);
	} else {
		reply_refusal(x, answer, "task");
	}
}

void relatives_resolve(struct exchange *x, struct dtss_task_query *query, void (*done)(struct exchange *x))
{
	struct relatives *r;

	if (query->parent.v == 0 && query->ancestor.v == 0) {
		done(x);
		return;
	}
	r = relatives_enter(x);
	if (!r)
		return;
	r->resolved = query;
	r->resolving = query->parent.v != 0 ? &query->parent : &query->ancestor;
	r->resolve_done = done;
	ask_try(x, r->resolving->v, resolve_answered);
}

/* ---- sets of IDs ---- */

/* Returns 0, or -1 if there is no memory. */
static int id_list_add(struct id_list *list, uint64_t id)
{
	if (list->count == list->cap) {
		const size_t cap = 2 * list->cap + 16;
		uint64_t *ids = realloc(list->ids, cap * sizeof *ids);

		if (!ids)
			return -1;
		list->ids = ids;
		list->cap = cap;
	}
	list->ids[list->count++] = id;
	return 0;
}

static int compare_ids(const void *a, const void *b)
{
	const uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;

	return (x > y) - (x < y);
}

static int is_selected(const struct relatives *r, uint64_t id)
{
	return bsearch(&id, r->selected.ids, r->selected.count, sizeof id, compare_ids) != NULL;
}

static int has_selected_ancestor(const struct relatives *r, const struct dtss_task_spec *spec)
{
	const char *at = spec->ancestors;
	char *end;

	for (; at; at = *end == ',' ? end + 1 : NULL)
		if (is_selected(r, strtoull(at, &end, 10)))
			return 1;
	return 0;
}

/* ---- counting ---- */

static void count_finish(struct exchange *x)
{
	const struct relatives *r = x->state;
	relatives_counted *done = r->count_done;
	struct json_descendants descendants = r->descendants;

	descendants.is_counted = 1;
	descendants.is_partial |= cell_headers_lacks(x);
	relatives_leave(x);
	done(x, descendants);
}

/* A count must not fail the request, for example because a cell is unreachable. Returns 1 if it has ended the count. */
static int count_gives_up(struct exchange *x, int has_failed)
{
	struct relatives *r = x->state;

	if (!has_failed)
		return 0;
	r->descendants.is_partial = 1;
	count_finish(x);
	return 1;
}

static void ask_first_page(struct exchange *x, struct dtss_task_query query, answered_fn *answered)
{
	struct relatives *r = x->state;

	r->query = query;
	r->query.size = sizeof r->query;
	r->query.states = query.states ? query.states : RELATIVES_STATES;
	r->query.after = 0;
	r->query.after_ns = 0;
	start_phase(x, r);
	exchange_ask(x, &(struct dtss_request){ .type = DTSS_REQUEST_FIND, .u.find = &r->query }, answered);
}

/* Returns 0 if the phase has ended instead. */
static int ask_next_page(struct exchange *x, const struct dtss_answer *page, answered_fn *answered)
{
	struct relatives *r = x->state;

	if (page->u.list.next == 0)
		return 0;
	if (is_phase_over(x, r)) {
		r->descendants.is_partial = 1;
		return 0;
	}
	r->query.after = page->u.list.next;
	exchange_ask(x, &(struct dtss_request){ .type = DTSS_REQUEST_FIND, .u.find = &r->query }, answered);
	return 1;
}

static void attached_answered(struct exchange *x, const struct dtss_answer *page)
{
	struct relatives *r = x->state;

	if (count_gives_up(x, page->result != 0))
		return;
	for (size_t i = 0; i < page->u.list.count; i++) {
		const struct dtss_task_view *task = page->u.list.tasks[i];

		r->descendants.count += !is_selected(r, task->id.v) && has_selected_ancestor(r, task->spec);
	}
	if (!ask_next_page(x, page, attached_answered))
		count_finish(x);
}

static void count_attached(struct exchange *x)
{
	struct relatives *r = x->state;
	struct dtss_task_query query = { .limit = DTSS_LIST_MAX, .attached = 1 };

	if (r->selected.count == 0) {
		count_finish(x);
		return;
	}
	qsort(r->selected.ids, r->selected.count, sizeof *r->selected.ids, compare_ids);
	if (!r->selection)
		query.ancestor.v = r->selected.ids[0]; /* The first try has the lowest ID. */
	ask_first_page(x, query, attached_answered);
}

/* These two return 0, or -1 if there is no memory. */
static int select_earlier_try(struct relatives *r, const struct dtss_task_view *task)
{
	if (task->retry_of.v == 0)
		return 0;
	return id_list_add(&r->selected, task->retry_of.v) == 0 ? id_list_add(&r->untraced, task->retry_of.v) : -1;
}

static int select_task(struct relatives *r, const struct dtss_task_view *task)
{
	return id_list_add(&r->selected, task->id.v) == 0 ? select_earlier_try(r, task) : -1;
}

static void trace_answered(struct exchange *x, const struct dtss_answer *answer);

static void trace_next(struct exchange *x)
{
	struct relatives *r = x->state;

	if (r->untraced.count > 0 && !is_phase_over(x, r)) {
		ask_try(x, r->untraced.ids[--r->untraced.count], trace_answered);
		return;
	}
	r->descendants.is_partial |= r->untraced.count > 0;
	count_attached(x);
}

static void trace_answered(struct exchange *x, const struct dtss_answer *answer)
{
	const int rc = answer->result == 0 ? select_earlier_try(x->state, answer->u.task) : answer->result;

	if (!count_gives_up(x, rc != 0 && answer->result != DTSS_E_NOT_FOUND))
		trace_next(x);
}

static void selected_answered(struct exchange *x, const struct dtss_answer *page)
{
	int rc = page->result;

	for (size_t i = 0; rc == 0 && i < page->u.list.count; i++)
		rc = select_task(x->state, page->u.list.tasks[i]);
	if (count_gives_up(x, rc != 0) || ask_next_page(x, page, selected_answered))
		return;
	start_phase(x, x->state);
	trace_next(x);
}

static void probe_answered(struct exchange *x, const struct dtss_answer *page)
{
	const struct relatives *r = x->state;
	struct dtss_task_query query = *r->selection;

	if (count_gives_up(x, page->result != 0))
		return;
	query.limit = DTSS_LIST_MAX;
	if (page->u.list.count > 0)
		ask_first_page(x, query, selected_answered);
	else if (!ask_next_page(x, page, probe_answered))
		count_finish(x);
}

void relatives_count_below_task(struct exchange *x, const struct dtss_task_view *task, relatives_counted *done)
{
	struct relatives *r = relatives_enter(x);

	if (!r)
		return;
	r->count_done = done;
	if (!count_gives_up(x, select_task(r, task) != 0))
		trace_next(x);
}

void relatives_count_below_matches(struct exchange *x, const struct dtss_task_query *query, relatives_counted *done)
{
	struct relatives *r = relatives_enter(x);

	if (!r)
		return;
	r->count_done = done;
	r->selection = query;
	ask_first_page(x, (struct dtss_task_query){ .limit = 1, .attached = 1 }, probe_answered);
}
