/* SPDX-License-Identifier: MIT */
#include "codec/query.h"
#include "node/cells/merge/merge.h"
#include "node/ops/usage/ledger.h"

/* The beginning and the end of a merged request, and the requests that have no pages. */

struct merge *merge_begin(struct dtss_node *n, struct node_request *r, size_t limit)
{
	struct merge *m = keep_take(&r->keep, sizeof *m);
	size_t count = 0;

	CELL_SET_EACH (cell, &n->cells->members)
		count++;
	if (m != NULL)
		m->sources = keep_array(&r->keep, count, sizeof *m->sources);
	if (m == NULL || r->keep.failed) {
		node_answer(n, r, DTSS_E_NOMEM, 0);
		return NULL;
	}
	m->cells = n->cells->members;
	m->limit = limit;
	r->cell.route = m;
	return m;
}

static struct merge_source merge_source(struct node_request *part)
{
	const struct dtss_answer *a = &part->answer;
	struct merge_source s = { part, a, part->cell.part->cell, 0, 0, 0 };

	if (a->type == DTSS_REQUEST_FIND) {
		s.count = a->u.list.count;
		s.more = a->u.list.next != 0;
	} else if (a->type == DTSS_REQUEST_AUDIT) {
		s.count = a->u.audit->count;
		s.more = a->u.audit->next != 0;
	} else if (a->type == DTSS_REQUEST_GROUPS || a->type == DTSS_REQUEST_RECENT_GROUPS) {
		s.count = a->u.groups.count;
		s.more = a->u.groups.more != 0;
	} else if (a->type == DTSS_REQUEST_QUEUES) {
		s.count = a->u.queues.count;
		s.more = a->u.queues.more != 0;
	} else if (a->type == DTSS_REQUEST_LIMITS || a->type == DTSS_REQUEST_LIMIT_SET) {
		s.count = a->u.limits.count;
		s.more = a->u.limits.more != 0;
	} else if (a->type == DTSS_REQUEST_SCHEDULE) {
		s.count = a->u.schedules.count;
		s.more = a->u.schedules.more != 0;
	} else if (a->type == DTSS_REQUEST_WORKERS) {
		s.count = a->u.workers.count;
	}
	return s;
}

/* compat 0.9: such a cell rejects the filters for attached tasks, of which it has none. */
static int merge_has_no_match(const struct merge *m, const struct node_request *part)
{
	return part->answer.type == DTSS_REQUEST_FIND && part->reason == DTSS_REASON_CELL_OUTDATED &&
	       query_wants_attached(&m->query);
}

int merge_collect(struct dtss_node *n, struct node_request *r, int tolerated)
{
	struct merge *m = r->cell.route;

	if (r->cell.call == NULL)
		return 0;
	for (struct node_request *part = m->collected != NULL ? m->collected->cell.part->next : r->cell.call->parts;
	     part != NULL; part = part->cell.part->next) {
		m->collected = part;
		if (part->answer.result == 0) {
			m->sources[m->source_count++] = merge_source(part);
		} else if (cell_is_missing(part)) {
			cell_set_add(&m->missing, part->cell.part->cell);
			m->absent = m->absent != NULL ? m->absent : part;
		} else if (part->answer.result != tolerated && !merge_has_no_match(m, part)) {
			merge_fail(n, r, part);
			return 1;
		}
	}
	return 0;
}

int merge_refuses(struct dtss_node *n, struct node_request *r)
{
	const struct merge *m = r->cell.route;

	if (m->absent == NULL || r->cell.flags & DTSS_CELLS_PARTIAL)
		return 0;
	merge_fail(n, r, m->absent);
	return 1;
}

static void merge_name_missing(struct node_request *r)
{
	const struct merge *m = r->cell.route;

	if (cell_set_next(&m->missing, 0) < DTSS_CELLS_MAX)
		cell_result_missing(r, &m->missing);
}

void merge_fail(struct dtss_node *n, struct node_request *r, const struct node_request *part)
{
	merge_name_missing(r);
	node_answer_like(n, r, part->answer.result, part);
}

void merge_succeed(struct dtss_node *n, struct node_request *r)
{
	merge_name_missing(r);
	node_answer(n, r, 0, 0);
}

/* ---- statistics ---- */

static void merge_add_stats(struct dtss_stats *sum, const struct dtss_stats *one)
{
	for (size_t i = 0; i < DTSS_TASK_STATES; i++) {
		sum->live[i] += one->live[i];
		sum->totals[i] += one->totals[i];
	}
	for (size_t i = 0; i < DTSS_WORKER_STATUSES; i++)
		sum->workers[i] += one->workers[i];
	sum->grants += one->grants;
	sum->retries += one->retries;
	sum->losses += one->losses;
	sum->fenced += one->fenced;
	sum->placements += one->placements;
	sum->slots += one->slots;
	sum->used += one->used;
}

/* Event numbers and epochs cannot be added, so they are those of this cell. */
static void merge_stats_done(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	const struct merge *m = r->cell.route;
	struct dtss_stats *sum = keep_take(&r->keep, sizeof *sum);

	(void)now;
	if (merge_collect(n, r, 0) || merge_refuses(n, r))
		return;
	for (size_t i = 0; sum != NULL && i < m->source_count; i++) {
		const struct dtss_stats *one = m->sources[i].answer->u.stats;

		sum->size = sizeof *sum;
		merge_add_stats(sum, one);
		if (m->sources[i].cell == cell_self(n)) {
			sum->seq = one->seq;
			sum->epoch = one->epoch;
		}
	}
	r->answer.u.stats = sum;
	merge_succeed(n, r);
}

static void merge_usage_done(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	const struct merge *m = r->cell.route;
	struct totals sum = { .keep = &r->keep };
	int rc = 0;

	(void)now;
	if (merge_collect(n, r, 0) || merge_refuses(n, r))
		return;
	for (const struct merge_source *s = m->sources; s < m->sources + m->source_count; s++)
		for (size_t i = 0; i < s->answer->u.usage->count && rc == 0; i++)
			rc = usage_report_add(n, &sum, s->answer->u.usage->rows[i]);
	if (!usage_report_finish(n, r, &sum, rc))
		merge_succeed(n, r);
}

/* ---- drain, cordon, uncordon and forget ---- */

/* After a move, the old cell forgets the agent. That the agent is online in its new cell is then no error. */
static void merge_skip_online(const struct node_request *r)
{
	struct node_request *parts = r->cell.call != NULL ? r->cell.call->parts : NULL;
	int forgotten = 0;

	for (const struct node_request *part = parts; part != NULL; part = part->cell.part->next)
		forgotten |= part->answer.result == 0;
	for (struct node_request *part = parts; part != NULL && forgotten; part = part->cell.part->next)
		if (part->answer.result == DTSS_E_STATE && strcmp(part->answer.problem.field, "worker") == 0)
			part->answer.result = DTSS_E_NOT_FOUND;
}

/* An agent that has moved is known to two cells, so a missing cell matters even if another one has the name. */
static void merge_worker_done(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	const struct merge *m = r->cell.route;

	(void)now;
	if (r->answer.type == DTSS_REQUEST_FORGET)
		merge_skip_online(r);
	if (merge_collect(n, r, DTSS_E_NOT_FOUND))
		return;
	if (m->source_count == 0) {
		merge_fail(n, r, m->absent != NULL ? m->absent : m->collected);
	} else if (m->absent != NULL && !(r->cell.flags & DTSS_CELLS_PARTIAL)) {
		merge_name_missing(r);
		node_answer_like(n, r, DTSS_E_UNKNOWN, m->absent); /* It has had an effect. */
	} else {
		merge_succeed(n, r);
	}
}

static int merge_fan_out(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			 const struct dtss_request *request, cell_all_done *done)
{
	const struct merge *m = merge_begin(n, r, 0);

	if (m != NULL)
		cell_fan_out(n, now, r, &m->cells, request, 0, done);
	return 1;
}

/* Workers and history belong to one cell, and percentiles cannot be added. */
int merge_what_if(struct dtss_node *n, struct dtss_time now, struct node_request *r, const struct dtss_request *request)
{
	(void)now, (void)request;
	if (cell_set_next(&n->cells->members, 1) == DTSS_CELLS_MAX)
		return 0;
	node_answer_invalid(n, r, "cells", "one cell to replay; select it with --cell or the header Dtss-Cell");
	return 1;
}

int merge_stats(struct dtss_node *n, struct dtss_time now, struct node_request *r, const struct dtss_request *request)
{
	return merge_fan_out(n, now, r, request, merge_stats_done);
}

int merge_usage(struct dtss_node *n, struct dtss_time now, struct node_request *r, const struct dtss_request *request)
{
	return merge_fan_out(n, now, r, request, merge_usage_done);
}

int merge_worker(struct dtss_node *n, struct dtss_time now, struct node_request *r, const struct dtss_request *request)
{
	return merge_fan_out(n, now, r, request, merge_worker_done);
}
