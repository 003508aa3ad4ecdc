/* SPDX-License-Identifier: MIT */
#include "node/forecast/forecast.h"

/* The phases of a forecast. Its request is in n->forecasts->waiting while a part is under way, and otherwise in n->later. */
enum forecast_phase { FORECAST_READING, FORECAST_COPYING, FORECAST_LINKING, FORECAST_PREPARING, FORECAST_RUNNING };

int forecast_refuse(struct forecast *f, int error, const char *field, const char *expected)
{
	f->problem = (struct dtss_problem){ field, expected, 0 };
	return error;
}

static node_resume forecast_resume;
static int forecast_part_done(struct dtss_node *n, struct dtss_time now, struct node_request *part);

static void node_forecast_free(struct dtss_node *n, struct node_request *r)
{
	struct forecast *f = OP_FORECAST(r);

	forecast_engine_destroy(f);
	map_fini(&f->tasks, &n->mem);
	map_fini(&f->specs, &n->mem);
	map_fini(&f->names, &n->mem);
	n->forecasts->count--;
	n->forecasts->what_if_count -= r->answer.type == DTSS_REQUEST_WHAT_IF;
	OP_FORECAST(r) = NULL;
	r->cleanup = NULL;
}

void forecast_end(struct forecast *f, int result)
{
	struct node_request *r = f->request;
	struct dtss_node *n = f->node;

	if (result == DTSS_E_TOO_BIG && f->problem.field == NULL)
		result = f->kind->too_big(f);
	if (result < 0)
		node_answer_words(r, &f->problem);
	node_forecast_free(n, r);
	node_answer(n, r, result, 0);
}

struct forecast *forecast_create(struct dtss_node *n, struct dtss_time now, struct node_request *r,
				 const struct forecast_kind *kind)
{
	const int is_what_if = r->answer.type == DTSS_REQUEST_WHAT_IF;
	struct forecast *f;

	if (is_what_if ? n->forecasts->what_if_count > 0 :
			 n->forecasts->count - n->forecasts->what_if_count >= DTSS_ETA_REQUESTS_MAX) {
		node_answer(n, r, DTSS_E_FULL, 0);
		return NULL;
	}
	f = OP_FORECAST(r) = keep_take(&r->keep, sizeof *f);
	if (f == NULL) {
		node_answer(n, r, DTSS_E_NOMEM, 0);
		return NULL;
	}
	*f = (struct forecast){ .kind = kind, .node = n, .request = r, .keep = &r->keep, .begin_ns = now.wall_ns };
	f->deadline_ns = node_ns_after(now, kind->ms_max);
	f->query.size = sizeof f->query;
	f->keys.size = sizeof f->keys;
	r->cleanup = node_forecast_free;
	r->part_done = forecast_part_done;
	n->forecasts->count++;
	n->forecasts->what_if_count += is_what_if;
	forecast_copy_cluster(f, now);
	if (!r->keep.failed)
		return f;
	forecast_end(f, DTSS_E_NOMEM);
	return NULL;
}

/* Only the GET has the caller's rights. The other tasks affect the result, but the response does not reveal them. */
void forecast_ask(struct forecast *f, struct dtss_time now, struct dtss_request *request)
{
	struct node_request *part = node_request_new(f->node, 0, request->type);

	if (part == NULL) {
		forecast_end(f, DTSS_E_NOMEM);
		return;
	}
	part->whole = f->request;
	part->principal = request->type == DTSS_REQUEST_GET ? f->request->principal : NULL;
	request->size = sizeof *request;
	node_queue_push(&f->node->forecasts->waiting, f->request);
	node_request_begin(f->node, now, part, request);
}

static int forecast_check(const struct forecast *f, struct dtss_time now)
{
	if (f->keep->failed)
		return DTSS_E_NOMEM;
	if (f->count > f->kind->tasks_max || f->keep->total > DTSS_FORECAST_BYTES_MAX || now.mono_ns >= f->deadline_ns)
		return DTSS_E_TOO_BIG;
	return 0;
}

static void forecast_later(struct forecast *f)
{
	f->request->resume = forecast_resume;
	node_queue_push(&f->node->later, f->request);
}

/* Returns 1 if there is another query. */
static int forecast_page(struct forecast *f, const struct dtss_answer *page)
{
	for (size_t i = 0; i < page->u.list.count && !f->keep->failed; i++) {
		const int rc = f->kind->take(f, page->u.list.tasks[i], keep_links(page->u.list.tasks[i]));

		if (rc < 0)
			return rc;
	}
	f->query.after = page->u.list.next;
	f->query.after_ns = page->u.list.next_ns;
	return f->keep->failed ? DTSS_E_NOMEM : f->kind->next_query(f, page->u.list.next != 0);
}

static void node_forecast_answered(struct dtss_node *n, struct dtss_time now, struct node_request *part)
{
	struct forecast *f = OP_FORECAST(part->whole);
	const int is_page = part->answer.type == DTSS_REQUEST_FIND;
	int rc = part->answer.result != 0 ? part->answer.result : node_refusal(n, part->answer.type);

	node_queue_remove(f->request);
	f->problem = part->answer.problem;
	f->read_at = now;
	if (rc == 0)
		rc = is_page ? forecast_page(f, &part->answer) : forecast_eta_target(f, part->answer.u.task);
	if (rc >= 0 && forecast_check(f, now) != 0)
		rc = forecast_check(f, now);
	if (rc > 0) {
		forecast_ask(f, now, &(struct dtss_request){ .type = DTSS_REQUEST_FIND, .u.find = &f->query });
	} else if (rc == 0 && is_page) {
		f->phase = f->target != NULL && f->target->running ? FORECAST_LINKING : FORECAST_COPYING;
		f->cursor = f->first;
		forecast_later(f);
	} else {
		forecast_end(f, rc);
	}
}

/* Visits the next slice of tasks. Returns 1 if some are left. */
static int forecast_visit(struct forecast *f, void (*visit)(struct forecast *f, struct forecast_task *t))
{
	for (size_t i = 0; i < 16 * (size_t)FORECAST_SLICE && f->cursor != NULL; i++, f->cursor = f->cursor->next)
		visit(f, f->cursor);
	return f->cursor != NULL;
}

static int forecast_next_run(struct forecast *f)
{
	int rc;

	forecast_engine_destroy(f);
	rc = f->keep->failed ? DTSS_E_NOMEM : f->kind->next_run(f);
	if (rc <= 0)
		return rc;
	f->phase = FORECAST_PREPARING;
	f->cursor = f->first;
	rc = forecast_run_begin(f);
	return rc < 0 ? rc : 1;
}

/* Returns 1 if there is more to do. */
static int forecast_slice(struct forecast *f, struct dtss_time now)
{
	int rc;

	if (f->phase == FORECAST_COPYING && (rc = forecast_copy_keys(f, now)) != 0)
		return rc;
	if (f->phase == FORECAST_COPYING)
		f->phase = FORECAST_LINKING;
	if (f->phase == FORECAST_LINKING)
		return forecast_visit(f, forecast_link) ? 1 : forecast_next_run(f);
	if (f->phase == FORECAST_PREPARING && forecast_visit(f, forecast_run_prepare))
		return 1;
	f->phase = FORECAST_RUNNING;
	rc = forecast_run_slice(f);
	if (rc != 0)
		return rc;
	f->run++;
	return forecast_next_run(f);
}

static void forecast_resume(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			    const struct dtss_store_done *done)
{
	struct forecast *f = OP_FORECAST(r);
	int rc = forecast_check(f, now);

	(void)n, (void)done;
	if (rc == 0)
		rc = forecast_slice(f, now);
	if (rc > 0)
		forecast_later(f);
	else
		forecast_end(f, rc);
}

static int forecast_part_done(struct dtss_node *n, struct dtss_time now, struct node_request *part)
{
	node_forecast_answered(n, now, part);
	node_request_free(n, part);
	return 1;
}
