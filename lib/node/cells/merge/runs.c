/* SPDX-License-Identifier: MIT */
#include "node/cells/merge/merge.h"

/* A list of workflow runs. Every cell orders its runs by scheduled time and ID, so all cells can use the same cursor. */

static const struct dtss_run *merge_run(struct merge_item item)
{
	return item.source->answer->u.runs->runs[item.index];
}

static int merge_run_is_later(int64_t ns, uint64_t id, int64_t other_ns, uint64_t other_id)
{
	return ns != other_ns ? ns > other_ns : id > other_id;
}

static int merge_runs_compare(const struct merge *m, struct merge_item a, struct merge_item b)
{
	const struct dtss_run *x = merge_run(a), *y = merge_run(b);

	(void)m;
	return merge_run_is_later(x->scheduled_ns, x->id, y->scheduled_ns, y->id) ? -1 : 1;
}

/* A cell's page may end early. The merged page ends at the latest of those ends, because runs before it may be missing. */
static void merge_runs_cut(struct merge *m, struct dtss_run_page *page)
{
	for (const struct merge_source *s = m->sources; s < m->sources + m->source_count; s++) {
		const struct dtss_run_page *part = s->answer->u.runs;

		if (part->next != 0 &&
		    (page->next == 0 || merge_run_is_later(part->next_ns, part->next, page->next_ns, page->next))) {
			page->next_ns = part->next_ns;
			page->next = part->next;
		}
	}
	for (struct merge_source *s = m->sources; s < m->sources + m->source_count; s++) {
		const struct dtss_run *const *runs = s->answer->u.runs->runs;

		s->count = s->answer->u.runs->count;
		while (s->count > 0 && page->next != 0 &&
		       merge_run_is_later(page->next_ns, page->next, runs[s->count - 1]->scheduled_ns,
					  runs[s->count - 1]->id))
			s->count--;
	}
}

static void merge_runs_done(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	struct merge *m = r->cell.route;
	struct dtss_run_page page = { .size = sizeof page };
	const struct dtss_run **runs;

	(void)now;
	if (merge_collect(n, r, 0) || merge_refuses(n, r))
		return;
	merge_runs_cut(m, &page);
	merge_pick(r, merge_runs_compare);
	page.runs = runs = keep_array(&r->keep, m->item_count, sizeof(const struct dtss_run *));
	for (; runs != NULL && page.count < m->item_count; page.count++)
		runs[page.count] = merge_run(m->items[page.count]);
	if (m->more && runs != NULL && page.count > 0) {
		page.next_ns = runs[page.count - 1]->scheduled_ns;
		page.next = runs[page.count - 1]->id;
	}
	r->answer.u.runs = keep_bytes(&r->keep, &page, sizeof page);
	merge_succeed(n, r);
}

int merge_runs(struct dtss_node *n, struct dtss_time now, struct node_request *r, const struct dtss_request *request)
{
	const struct merge *m = merge_begin(n, r, request->u.runs->limit);

	if (m != NULL)
		cell_fan_out(n, now, r, &m->cells, request, 0, merge_runs_done);
	return 1;
}
