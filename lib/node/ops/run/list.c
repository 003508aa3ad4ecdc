/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "node/ops/run/stale.h"
#include "node/ops/schedule/schedule_rename.h"

/* Lists of runs, the latest scheduled time first. */

#define LIST_SCANS_MAX 10 /* After so many scans, a page ends even if it is not full. */

static node_resume run_list_resume;

static uint32_t run_list_scan_limit(const struct node_request *r)
{
	const struct run_list *l = r->runs.list;

	return l->query.states != 0 || l->query.flags & DTSS_RERUN_STALE || !access_reads_all(r->principal) ||
			       l->query.limit >= DTSS_LIST_MAX ?
		       DTSS_LIST_MAX :
		       l->query.limit + 1;
}

static enum run_index run_list_index(const struct dtss_run_request *q)
{
	if (q->op == RUN_LIST_SUCCESSES)
		return RUN_BY_SUCCESS;
	return q->schedule != NULL ? RUN_BY_SCHEDULE : RUN_BY_TIME;
}

static void run_list_scan(struct dtss_node *n, struct node_request *r)
{
	const struct run_list *l = r->runs.list;
	const struct dtss_run_request *q = &l->query;
	const enum run_index index = run_list_index(q);
	const int64_t to_ns = q->to_ns != 0 ? q->to_ns : INT64_MAX;
	const char *name = schedule_name_index(n, q->schedule, UINT64_MAX);
	char from[RUN_KEY_MAX], to[RUN_KEY_MAX];

	run_key(from, index, name, q->from_ns != 0 ? q->from_ns : INT64_MIN, 0);
	if (l->page.next != 0 && l->page.next_ns < to_ns)
		run_key(to, index, name, l->page.next_ns, l->page.next);
	else
		run_key(to, index, name, to_ns, 0);
	run_scan(n, r, &(struct dtss_scan){ from, to, run_list_scan_limit(r), DTSS_ORDER_NEWEST }, run_list_resume);
}

static int run_list_has_wanted_state(const struct dtss_run_request *q, const struct dtss_run *run)
{
	if (q->flags & DTSS_RERUN_STALE && !(run->flags & RUN_MAY_BE_STALE))
		return 0;
	return q->states == 0 || q->states >> run->state & 1;
}

/* Returns 1 if the run belongs on the next page. */
static int run_list_add(struct dtss_node *n, struct node_request *r, struct dtss_run *run)
{
	struct run_list *l = r->runs.list;
	const int is_own = l->query.schedule == NULL || strcmp(l->query.schedule, run->schedule) == 0;
	const int is_superseded = l->newest_only && l->has_time && l->page.next_ns == run->scheduled_ns;
	struct dtss_run *copy;
	int is_wanted;

	if (l->query.op != RUN_LIST_SUCCESSES)
		run_refresh(n, run);
	is_wanted = is_own && !is_superseded && run_list_has_wanted_state(&l->query, run);
	if (is_wanted && l->visit != NULL) {
		l->visit(r, run);
	} else if (is_wanted && run_is_visible(r->principal, run)) {
		if (l->page.count == l->query.limit)
			return 1;
		copy = keep_take(&r->keep, sizeof *copy);
		if (copy != NULL)
			run_keep(&r->keep, copy, run);
		l->runs[l->page.count++] = copy;
	} else if (is_wanted) {
		l->has_hidden = 1;
	}
	l->has_time = is_own || is_superseded;
	l->page.next_ns = run->scheduled_ns;
	l->page.next = run->id;
	return 0;
}

static void run_list_resume(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			    const struct dtss_store_done *done)
{
	struct run_list *l = r->runs.list;
	struct run_record *record;
	int rc = done != NULL ? done->result : 0;

	for (size_t i = 0; done != NULL && rc == 0 && i < done->u.rows.count; i++) {
		rc = run_scanned(n, &done->u.rows.records[i], &record);
		if (rc < 0)
			break;
		rc = run_list_add(n, r, &record->run);
		block_free(record, &n->mem);
	}
	if (rc < 0 || r->keep.failed) {
		node_answer(n, r, rc < 0 ? rc : DTSS_E_NOMEM, 0);
		return;
	}
	if (done != NULL && rc == 0 && done->u.rows.count < run_list_scan_limit(r)) {
		l->page.next = 0;
		l->page.next_ns = 0;
	} else if (rc == 0 && (l->scans++ < LIST_SCANS_MAX || l->newest_only)) {
		run_list_scan(n, r);
		return;
	}
	if (l->query.op != RUN_LIST_ALL_CELLS || n->cells == NULL || !n->ops->cells->list_elsewhere(n, now, r))
		l->done(n, now, r, NULL);
}

void run_list(struct dtss_node *n, struct node_request *r, const struct dtss_run_request *query, int newest_only,
	      node_resume *done)
{
	struct run_list l = {
		.query = *query, .newest_only = newest_only, .has_time = query->after != 0, .done = done
	};

	l.query.schedule = keep_string(&r->keep, query->schedule);
	l.runs = keep_array(&r->keep, query->limit, sizeof(const struct dtss_run *));
	l.page = (struct dtss_run_page){
		.size = sizeof l.page, .runs = l.runs, .next_ns = query->after_ns, .next = query->after
	};
	r->runs.list = keep_bytes(&r->keep, &l, sizeof l);
	if (r->keep.failed)
		node_answer(n, r, DTSS_E_NOMEM, 0);
	else if (!node_hold_unless_stored(n, r, run_list_resume))
		run_list_scan(n, r);
}

void run_list_each(struct dtss_node *n, struct node_request *r, const struct dtss_run_request *query,
		   run_visitor *visit, node_resume *done)
{
	const struct run_list l = { .query = *query, .visit = visit, .done = done };

	r->runs.list = keep_bytes(&r->keep, &l, sizeof l);
	if (r->keep.failed)
		node_answer(n, r, DTSS_E_NOMEM, 0);
	else
		run_list_scan(n, r);
}
