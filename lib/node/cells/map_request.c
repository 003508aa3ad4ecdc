/* SPDX-License-Identifier: MIT */
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include "codec/body/body.h"
#include "codec/body/queue_policy.h"
#include "core/driver.h"
#include "node/cells/map_change.h"
#include "node/cells/place/place.h"

/* DTSS_REQUEST_CELLS: who may ask what, the state of a cell, and the list of cells. */

void map_refuse(struct dtss_node *n, struct node_request *r, int error, const char *format, ...)
{
	char *text = keep_take(&r->keep, MAP_MESSAGE_CAP);
	va_list arguments;

	if (text != NULL) {
		va_start(arguments, format);
		(void)vsnprintf(text, MAP_MESSAGE_CAP, format, arguments);
		va_end(arguments);
		r->answer.problem = (struct dtss_problem){ DTSS_CELL_FIELD, text, 0 };
	}
	node_answer(n, r, text != NULL ? error : DTSS_E_NOMEM, 0);
}

const char *map_set_text(struct node_request *r, const struct cell_set *cells)
{
	char text[sizeof "cells" + DTSS_CELLS_MAX * sizeof "255"] = "cells ";
	struct sentence out = { text + strlen(text), sizeof text - sizeof "cells " };
	const uint32_t first = cell_set_next(cells, 0);
	const char *copy;

	if (cell_set_next(cells, first + 1) >= DTSS_CELLS_MAX)
		*(--out.at - 1) = ' ';
	CELL_SET_EACH (cell, cells) {
		sentence_add(&out, cell != first ? "," : "");
		sentence_number(&out, cell);
	}
	copy = keep_string(&r->keep, text);
	return copy != NULL ? copy : "cells";
}

struct dtss_request map_ask(struct dtss_cell_request *cells)
{
	cells->size = sizeof *cells;
	return (struct dtss_request){ .size = sizeof(struct dtss_request),
				      .type = DTSS_REQUEST_CELLS,
				      .u.cells = cells };
}

const struct dtss_cell_view *map_view_of(const struct node_request *part)
{
	const struct dtss_answer *a = &part->answer;

	return a->result == 0 && a->type == DTSS_REQUEST_CELLS && a->u.cells->cell_count == 1 ? a->u.cells->cells[0] :
												NULL;
}

const char *map_problem_of(const struct node_request *part)
{
	const char *text = part->answer.problem.expected;

	return text != NULL && text[0] != '\0' ? text : dtss_strerror(part->answer.result);
}

/* ---- the state of this cell ---- */

/* A cancelled task counts until it has stopped, because limits in another cell would not wait for it. */
static uint64_t status_unfinished(struct dtss_sched *s, const char *queue)
{
	const uint32_t *counts;
	const char *name;
	size_t cursor = 0;
	uint64_t total = 0;

	while ((counts = queue_next(s, &cursor, &name)) != NULL) {
		const uint64_t active =
			(uint64_t)counts[DTSS_TASK_READY] + counts[DTSS_TASK_LEASED] + counts[DTSS_TASK_RUNNING];
		struct dtss_queue_view v = { .size = sizeof v };

		if (queue != NULL && strcmp(name, queue) != 0)
			continue;
		for (uint32_t state = 0; state < DTSS_TASK_STATES; state++)
			total += dtss_task_state_terminal(state) ? 0 : counts[state];
		if (dtss_sched_queue_get(s, name, &v) == 0 && v.ready + v.running > active)
			total += v.ready + v.running - active; /* The view counts a prefetched attempt as ready. */
	}
	return total;
}

static int status_uses_queue(const struct plan *plan, const char *queue)
{
	for (size_t i = 0; i < plan_task_count(&plan->def); i++)
		if (strcmp(plan->task[i].queue, queue) == 0)
			return 1;
	return 0;
}

static int status_has_keys(const struct dtss_node *n, const char *queue)
{
	return queue != NULL && (queue_has_keys(n->sched, queue) || place_claims_queue(n, queue));
}

static void status_view(struct dtss_node *n, const char *queue, struct dtss_cell_view *view)
{
	struct dtss_stats stats = { .size = sizeof stats };
	struct dtss_config config = n->sched_cfg;

	config_defaults(&config);
	dtss_sched_stats(n->sched, &stats);
	*view = (struct dtss_cell_view){ .size = sizeof *view,
					 .number = cell_self(n),
					 .state = n->map != NULL && n->map->is_copy ? DTSS_CELL_RESTORED : DTSS_CELL_UP,
					 .url = "",
					 .problem = "",
					 .version = cell_map(n) != NULL ? cell_map(n)->version : 0,
					 .unfinished = status_unfinished(n->sched, queue),
					 .workers = stats.workers[DTSS_WORKER_ONLINE],
					 .keys = status_has_keys(n, queue),
					 .key_ttl_ms = config.key_ttl_ms };
	memcpy(view->identity, n->store_info.identity, sizeof view->identity);
	for (size_t i = 0; i < n->ops->schedules.count; i++)
		view->schedules += queue == NULL || status_uses_queue(&n->ops->schedules.names[i]->plan, queue);
}

static struct dtss_queue_settings status_settings(struct dtss_node *n, const char *queue)
{
	struct dtss_queue_view v = { .size = sizeof v };

	(void)dtss_sched_queue_get(n->sched, queue, &v); /* An unknown queue has no settings. */
	if (v.policy.set != 0)
		v.policy.remove = QUEUE_RULES_ALL & ~v.policy.set;
	return (struct dtss_queue_settings){ .size = sizeof(struct dtss_queue_settings),
					     .queue = queue,
					     .fields = MAP_QUEUE_FIELDS | (v.policy.set != 0 ? DTSS_SHARE_POLICY : 0),
					     .paused = v.paused,
					     .concurrency = v.concurrency,
					     .rate_count = v.rate_count,
					     .rate_period_ms = v.rate_period_ms,
					     .rate_burst = v.rate_burst,
					     .max_waiting = v.max_waiting,
					     .weight = v.weight,
					     .policy = v.policy };
}

void map_respond_status(struct dtss_node *n, struct node_request *r, const char *queue, int with_copy)
{
	struct status {
		struct dtss_cell_report report;
		struct dtss_cell_view view;
		const struct dtss_cell_view *list[1];
		struct dtss_queue_settings settings;
	} *s = keep_take(&r->keep, sizeof *s);

	queue = keep_string(&r->keep, queue);
	if (!r->keep.failed) {
		status_view(n, queue, &s->view);
		s->view.url = map_member_urls(n, &r->keep);
		s->list[0] = &s->view;
		if (queue != NULL)
			s->settings = status_settings(n, queue);
		s->report = (struct dtss_cell_report){ .size = sizeof s->report,
						       .version = s->view.version,
						       .cell = s->view.number,
						       .cells = s->list,
						       .cell_count = 1,
						       .settings = queue != NULL ? &s->settings : NULL };
		r->answer.u.cells = &s->report;
		if (with_copy)
			(void)map_copy_for(n, &r->keep, 0, &s->report.copy, &s->report.copy_len);
	}
	node_answer(n, r, 0, n->quiet ? 0 : node_engine_seq(n));
}

/* ---- the list ---- */

static void report_queues(struct keep *k, const struct cell_map *map, struct dtss_cell_report *report)
{
	const struct dtss_cell_queue **list =
		keep_array(k, map->placement_count, sizeof(const struct dtss_cell_queue *));
	struct dtss_cell_queue *queues = keep_array(k, map->placement_count, sizeof *queues);

	for (size_t i = 0; i < map->placement_count && !k->failed; i++) {
		const struct cell_placement *p = &map->placements[i];

		queues[i] = (struct dtss_cell_queue){ sizeof *queues, keep_string(k, p->queue),
						      keep_bytes(k, p->cells.numbers, p->cells.count), p->cells.count };
		list[i] = &queues[i];
	}
	report->queues = list;
	report->queue_count = map->placement_count;
}

/* Returns the views, in the order of the map. NULL: there is no memory. */
static struct dtss_cell_view *report_begin(struct dtss_node *n, struct node_request *r, uint32_t cell)
{
	const struct cell_map *map = cell_map(n);
	struct dtss_cell_report *report = keep_take(&r->keep, sizeof *report);
	const struct dtss_cell_view **list =
		keep_array(&r->keep, map->cell_count, sizeof(const struct dtss_cell_view *));
	struct dtss_cell_view *views = keep_array(&r->keep, map->cell_count, sizeof *views);

	if (r->keep.failed)
		return NULL;
	*report = (struct dtss_cell_report){ .size = sizeof *report,
					     .version = map->version,
					     .cell = cell,
					     .cells = list,
					     .cell_count = map->cell_count };
	for (size_t i = 0; i < map->cell_count; i++) {
		views[i] = (struct dtss_cell_view){ .size = sizeof *views,
						    .number = map->cells[i].number,
						    .state = DTSS_CELL_UNKNOWN,
						    .url = keep_string(&r->keep, map->cells[i].url),
						    .problem = "" };
		memcpy(views[i].identity, map->cells[i].identity, DTSS_IDENTITY_LEN);
		list[i] = &views[i];
	}
	report_queues(&r->keep, map, report);
	r->answer.u.cells = report;
	return r->keep.failed ? NULL : views;
}

void map_report(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	const struct map_change *c = r->cell.route;
	const char *queue = c->request.op == DTSS_CELL_PLACE ? c->request.queue : NULL;
	struct dtss_cell_view *views = report_begin(n, r, (uint32_t)c->request.cell);

	for (size_t i = 0; views != NULL && i < cell_map(n)->cell_count; i++) {
		const char *problem = cell_peer_problem(n, views[i].number);

		views[i].key_ttl_ms =
			queue != NULL ? map_keys_ms(cell_map_placement(cell_map(n), queue), now, views[i].number) : 0;
		if (!cell_set_has(&c->missing, views[i].number))
			continue;
		views[i].state = DTSS_CELL_UNREACHABLE;
		views[i].problem = problem != NULL ? keep_string(&r->keep, problem) : "";
	}
}

/* The list shows the state of every cell, so it is complete even if some of them are unreachable. */
static void list_done(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	struct dtss_cell_view *views = report_begin(n, r, cell_self(n));
	char restored[sizeof "cell 255 " CELL_RESTORED_TEXT];

	(void)now;
	(void)snprintf(restored, sizeof restored, "cell %u " CELL_RESTORED_TEXT, (unsigned)(uint8_t)cell_self(n));
	CELL_PARTS_EACH (part, r) {
		const struct cell_entry *entry = cell_map_find(cell_map(n), part->cell.part->cell);
		struct dtss_cell_view *view = views != NULL && entry != NULL ? &views[entry - cell_map(n)->cells] :
									       NULL;

		if (view != NULL && map_view_of(part) != NULL) {
			const char *url = view->url;

			*view = *map_view_of(part);
			view->url = url;
		} else if (view != NULL) {
			view->state = DTSS_CELL_UNREACHABLE;
			view->problem = map_problem_of(part);
		}
		if (view != NULL && view->number == cell_self(n) && cell_is_restored(n)) {
			view->state = DTSS_CELL_RESTORED;
			view->problem = keep_string(&r->keep, restored);
		}
	}
	node_answer(n, r, 0, 0);
}

static void map_list(struct dtss_node *n, struct dtss_time now, struct node_request *r)
{
	const struct dtss_request status = map_ask(&(struct dtss_cell_request){ .op = DTSS_CELL_STATUS });

	if (cell_map(n) == NULL)
		map_respond_status(n, r, NULL, 0);
	else if (cell_map_find(cell_map(n), cell_self(n)) == NULL)
		map_refuse_outsider(n, r);
	else
		cell_fan_out(n, now, r, &n->cells->members, &status, CELL_ASK_SYSTEM, list_done);
}

/* A client asks this inside its transaction, so no other cell is involved. Without a map, every queue is in this cell. */
static void map_list_queue(struct dtss_node *n, struct node_request *r, const char *queue)
{
	const struct cell_map *map = cell_map(n);
	const uint8_t self = (uint8_t)cell_self(n);
	const struct cell_list cells = map != NULL ? cell_map_placement(map, queue)->cells :
						     (struct cell_list){ &self, 1 };
	struct {
		struct dtss_cell_report report;
		struct dtss_cell_queue queue;
		const struct dtss_cell_queue *list[1];
	} *s = keep_take(&r->keep, sizeof *s);
	const int may_read = r->principal == NULL || dtss_principal_may_queue(r->principal, DTSS_RIGHT_READ, queue);

	/* A worker's jobs may submit to any queue in a transaction. Without a map, an empty report is all that they need. */
	if (!may_read && (map != NULL || r->principal->role != DTSS_ROLE_WORKER)) {
		(void)node_deny_unlisted(n, r, r->principal, "queue", ACCESS_QUEUES, queue, 0);
		return;
	}
	if (s != NULL) {
		s->queue = (struct dtss_cell_queue){ sizeof s->queue, keep_string(&r->keep, queue),
						     keep_bytes(&r->keep, cells.numbers, cells.count), cells.count };
		s->list[0] = &s->queue;
		s->report = (struct dtss_cell_report){ .size = sizeof s->report,
						       .version = map != NULL ? map->version : 0,
						       .cell = self,
						       .queues = s->list,
						       .queue_count = may_read ? 1 : 0 };
		r->answer.u.cells = &s->report;
	}
	node_answer(n, r, 0, 0);
}

void map_refuse_outsider(struct dtss_node *n, struct node_request *r)
{
	map_refuse(n, r, DTSS_E_STATE,
		   "cell %u %s; to add it, run dtss --url URL_OF_CELL_0 cell add URL_OF_THIS_CELL%s",
		   (unsigned)cell_self(n),
		   cell_is_removed(n) ?
			   "was removed from its deployment, or restored from a backup with an outdated cell secret" :
			   "is not part of a deployment",
		   cell_is_removed(n) ? " --cell-token-file FILE, with --force if it was restored" : "");
}

/* Returns 1 if the request was denied. */
static int map_denies(struct dtss_node *n, struct node_request *r, uint32_t op)
{
	const struct dtss_principal *p = r->principal;

	if (op == DTSS_CELL_LIST || op == DTSS_CELL_STATUS)
		return !access_reads_all(p) &&
		       node_deny_role(n, r, "admin, operator or reader of all queues to list cells");
	if (op == DTSS_CELL_PLACE)
		return !access_manages(p) && node_deny_role(n, r, "admin or operator to change queues and limits");
	return p != NULL && (p->role != DTSS_ROLE_ADMIN || p->task.v != 0) &&
	       node_deny_role(n, r, "admin to add and remove cells");
}

void node_op_cells(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		   const struct dtss_request *request)
{
	struct dtss_cell_request known;
	struct dtss_problem problem;
	const int rc = request_check_cells(request, &problem);

	if (rc < 0) {
		node_answer_problem(n, r, rc, &problem);
		return;
	}
	(void)size_import(&known, sizeof known, request->u.cells);
	if (known.op == DTSS_CELL_LIST && known.flags == 0 && known.queue != NULL) {
		map_list_queue(n, r, known.queue);
		return;
	}
	if (map_denies(n, r, known.op))
		return;
	if (known.op < DTSS_CELL_LIST || known.op > DTSS_CELL_SYNC)
		node_answer_invalid(n, r, "op", "a value of enum dtss_cell_op");
	else if (known.flags > (DTSS_CELL_FORCE | DTSS_CELL_OWN_URL) ||
		 (known.flags != 0 && known.op == DTSS_CELL_PLACE))
		node_answer_invalid(n, r, "flags", "the flags of enum dtss_cell_op_flag that apply to the operation");
	else if (known.op == DTSS_CELL_LIST)
		map_list(n, now, r);
	else if (known.op == DTSS_CELL_STATUS)
		map_respond_status(n, r, known.queue, 0);
	else if (n->quiet)
		node_answer(n, r, DTSS_E_NOSPC, 0);
	else if (known.op == DTSS_CELL_JOIN)
		map_join(n, now, r, &known);
	else if (known.op == DTSS_CELL_SYNC)
		map_sync(n, now, r, &known);
	else
		map_change_begin(n, now, r, &known);
}
