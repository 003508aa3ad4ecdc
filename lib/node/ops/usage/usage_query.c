/* SPDX-License-Identifier: MIT */
#include "base/sort.h"
#include "codec/body/body.h"
#include "node/ops/ops.h"
#include "node/ops/usage/ledger.h"

/* DTSS_REQUEST_USAGE: adds up the stored totals and the attempts that are still running. */
struct usage_search {
	const struct dtss_node *node;
	const struct dtss_usage_query *query;
	const struct dtss_principal *principal;
	struct totals found;
};

int usage_report_add(const struct dtss_node *n, struct totals *t, const struct dtss_usage *part)
{
	struct totals_row *row = totals_row(n, t, part, SIZE_MAX);

	if (row == NULL)
		return DTSS_E_NOMEM;
	totals_add(&row->usage, part);
	return t->map.count > DTSS_USAGE_REPORT_MAX ? DTSS_E_TOO_BIG : 0;
}

static int usage_before(const void *one, const void *other)
{
	const struct dtss_usage *a = one, *b = other;
	const int owners = strcmp(a->owner, b->owner);

	if (a->day != b->day)
		return a->day < b->day;
	return (owners != 0 ? owners : strcmp(a->queue, b->queue)) < 0;
}

int usage_report_finish(struct dtss_node *n, struct node_request *r, struct totals *t, int rc)
{
	const struct dtss_usage **rows = keep_array(&r->keep, t->map.count, sizeof(const struct dtss_usage *));
	struct dtss_usage_report *report = keep_take(&r->keep, sizeof *report);
	struct dtss_usage *total = keep_take(&r->keep, sizeof *total);

	map_fini(&t->map, &n->mem);
	if (rc == DTSS_E_TOO_BIG) {
		node_answer_error(n, r, rc, "by",
				  "a report of at most 20000 rows; use fewer keys, a filter or a shorter period");
		return 1;
	}
	if (rc != 0 || r->keep.failed) {
		node_answer(n, r, DTSS_E_NOMEM, 0);
		return 1;
	}
	total->owner = total->queue = "";
	*report = (struct dtss_usage_report){ sizeof *report, rows, 0, total };
	t->first = sort_list(t->first, offsetof(struct totals_row, next), usage_before);
	for (const struct totals_row *row = t->first; row != NULL; row = row->next) {
		rows[report->count++] = &row->usage;
		totals_add(total, &row->usage);
	}
	r->answer.u.usage = report;
	return 0;
}

static int usage_is_visible(const struct dtss_principal *p, const struct dtss_usage *part)
{
	if (p != NULL && p->role == DTSS_ROLE_SUBMITTER)
		return strcmp(part->owner, p->name) == 0;
	return dtss_principal_may_queue(p, DTSS_RIGHT_READ, part->queue) && !access_excludes(p, part->owner);
}

static int usage_matches_query(const struct dtss_usage_query *q, const struct dtss_usage *row)
{
	if (row->day < q->since_day || (q->until_day != 0 && row->day >= q->until_day))
		return 0;
	if (q->owner != NULL && strcmp(row->owner, q->owner) != 0)
		return 0;
	return q->queue == NULL || strcmp(row->queue, q->queue) == 0;
}

static int usage_take(void *search, const struct dtss_usage *part)
{
	struct usage_search *s = search;
	const struct dtss_usage_query *q = s->query;
	struct dtss_usage row = *part;

	if (!usage_matches_query(q, part) || !usage_is_visible(s->principal, part))
		return 0;
	row.day = q->by & DTSS_USAGE_BY_DAY ? row.day : 0;
	row.owner = q->by & DTSS_USAGE_BY_OWNER ? row.owner : "";
	row.queue = q->by & DTSS_USAGE_BY_QUEUE ? row.queue : "";
	return usage_report_add(s->node, &s->found, &row);
}

static int usage_take_live(void *search, const struct meter *m)
{
	return totals_split(m, usage_take, search);
}

void node_op_usage(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		   const struct dtss_request *request)
{
	struct usage_search s = { n, request->u.usage, r->principal, { .keep = &r->keep } };
	struct dtss_problem problem;
	int rc = request_check_usage(request, &problem);

	if (rc != 0) {
		node_answer_problem(n, r, rc, &problem);
		return;
	}
	if (n->ops->ledger == NULL) {
		node_answer_error(n, r, DTSS_E_UNSUPPORTED, "type", "a node that was opened with accounting");
		return;
	}
	rc = node_ledger_collect(n);
	for (const struct ledger_day *d = n->ops->ledger->newest; d != NULL && d->day >= s.query->since_day;
	     d = d->older)
		for (const struct totals_row *row = d->totals.first; row != NULL && rc == 0; row = row->next)
			rc = usage_take(&s, &row->usage);
	if (rc == 0)
		rc = meter_each_live(n->sched, now, usage_take_live, &s);
	if (!usage_report_finish(n, r, &s.found, rc))
		node_answer(n, r, 0, node_engine_seq(n));
}
