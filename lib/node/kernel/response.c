/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "codec/answer.h"
#include "codec/progress.h"
#include "codec/schedule_record.h"
#include "codec/task/reason.h"
#include "codec/task/warning.h"
#include "core/driver.h"
#include "node/kernel/node.h"

/* The details of a response that struct dtss_answer has no room for. */

/* The engine is ahead of the store while a batch is under way: then it may know what a crash would undo. */
const struct dtss_task_view *dtss_node_answer_task(struct dtss_node *node, size_t i)
{
	const struct dtss_answer *answer;

	if (!node_is_own(node) || node->given == NULL || node->sched == NULL)
		return NULL;
	answer = &node->given->answer;
	if (answer->type != DTSS_REQUEST_SUBMIT || answer->result != 0)
		return NULL;
	DTSS_ASSERT(i < answer->u.submit.count);
	if (dtss_sched_task_get(node->sched, answer->u.submit.ids[i], &node->view) != 0 ||
	    dtss_sched_seq(node->sched) > node->stored)
		return NULL;
	if (!dtss_principal_may_task(node->given->principal, DTSS_RIGHT_READ, &node->view))
		return NULL;
	return &node->view;
}

/* Of a SUBMIT the engine may still know; it is ahead of the store as above. */
static int answer_links(struct dtss_node *n, const struct node_request *r, size_t i, struct record_links *ret_links)
{
	const struct dtss_answer *a = &r->answer;

	if (a->result != 0)
		return DTSS_E_NOT_FOUND;
	if ((a->type == DTSS_REQUEST_LIST || a->type == DTSS_REQUEST_FIND) && i < a->u.list.count)
		*ret_links = *keep_links(a->u.list.tasks[i]);
	else if (a->type == DTSS_REQUEST_SUBMIT && i < a->u.submit.count && n->sched != NULL)
		(void)retry_links(n->sched, a->u.submit.ids[i], ret_links);
	else if (i == 0 && (a->type == DTSS_REQUEST_GET || a->type == DTSS_REQUEST_EXPLAIN))
		*ret_links = r->links;
	else if (i == 0 && a->type == DTSS_REQUEST_RETRY)
		memset(ret_links, 0, sizeof *ret_links); /* it is the newest */
	else
		return DTSS_E_NOT_FOUND;
	return 0;
}

/* Progress is not durable, so it is looked up when the response is handed out. */
static void answer_progress(const struct dtss_node *n, const struct dtss_task_view *task, struct dtss_task_links *links)
{
	const struct progress *found = NULL;

	if (task->attempt_count > 0 && n->sched != NULL)
		found = progress_get(n->sched, task->id, task->attempts[task->attempt_count - 1].fence);
	if (found == NULL)
		return;
	links->progress = (struct dtss_progress){ found->done, found->total, found->message };
	if (found->awaits_storage && !dtss_task_state_terminal(task->state))
		links->reason = DTSS_REASON_WAITING_FOR_STORAGE;
}

int node_answer_links(struct dtss_node *n, const struct node_request *r, size_t i, struct dtss_task_links *ret_links)
{
	const struct dtss_answer *a = &r->answer;
	const struct dtss_task_view *task = NULL;
	struct dtss_task_links links;
	struct record_links found;
	size_t size = ret_links->size;
	int rc;

	if (r->cell.adopted != NULL)
		return node_answer_links(n, r->cell.adopted, i, ret_links);
	if (r->cell.call != NULL) {
		struct answer_held merged = { .answer = r->answer };

		merged.links = r->cell.result != NULL ? r->cell.result->links : NULL;
		merged.link_count = r->cell.result != NULL ? r->cell.result->link_count : 0;
		return answer_task_links(&merged, i, ret_links);
	}
	if (r->link.response != NULL)
		return answer_task_links(r->link.response, i, ret_links);
	rc = answer_links(n, r, i, &found);
	if (rc < 0)
		return rc;
	memset(&links, 0, sizeof links);
	links.retried_by.v = found.successor;
	links.culprit.v = found.culprit;
	links.known = a->type == DTSS_REQUEST_RETRY && OP_RETRY(r).known;
	links.size = size;
	links.indices.count = found.array.count;
	links.indices.begun = found.array.begun;
	links.indices.succeeded = found.array.succeeded;
	links.indices.failed = found.array.failed;
	links.indices.cancelled = found.array.cancelled;
	links.indices.skipped = found.array.skipped;
	links.snoozes = found.snoozes;
	if (a->type == DTSS_REQUEST_LIST || a->type == DTSS_REQUEST_FIND || a->type == DTSS_REQUEST_GET)
		task = a->type == DTSS_REQUEST_GET ? a->u.task : a->u.list.tasks[i];
	if (task != NULL) {
		links.reason = reason_of_task(task, &found);
		links.warnings = warnings_of_task(task, &found);
		if (links.reason == DTSS_REASON_SUSPENDED && n->sched != NULL)
			links.reason = mail_reason(n->sched, task->id);
		answer_progress(n, task, &links);
	}
	memcpy(ret_links, &links, size < sizeof links ? size : sizeof links);
	return 0;
}

int dtss_node_answer_links(struct dtss_node *node, size_t i, struct dtss_task_links *ret_links)
{
	DTSS_ASSERT(ret_links->size >= sizeof ret_links->size);
	if (!node_is_own(node) || node->given == NULL)
		return DTSS_E_NOT_FOUND;
	return node_answer_links(node, node->given, i, ret_links);
}

uint32_t dtss_node_answer_reason(struct dtss_node *node, const struct dtss_answer *answer)
{
	const struct node_request *r = node_is_own(node) ? node->given : NULL;

	if (answer->result >= 0)
		return DTSS_REASON_NONE;
	if (r != NULL && r->reason != 0 && r->answer.token == answer->token && r->answer.result == answer->result)
		return r->reason;
	return DTSS_REASON_OF_ERROR(answer->result);
}

struct dtss_answer_cells node_answer_cells(const struct node_request *r)
{
	if (r->cell.result != NULL)
		return r->cell.result->cells;
	if (r->cell.adopted != NULL)
		return node_answer_cells(r->cell.adopted);
	return r->link.response != NULL ? r->link.response->cells : (struct dtss_answer_cells){ 0 };
}

void dtss_node_answer_cells(struct dtss_node *node, struct dtss_answer_cells *ret_cells)
{
	struct dtss_answer_cells cells = { 0 };

	DTSS_ASSERT(ret_cells->size >= sizeof ret_cells->size);
	if (node_is_own(node) && node->given != NULL)
		cells = node_answer_cells(node->given);
	cells.size = ret_cells->size;
	memcpy(ret_cells, &cells, cells.size < sizeof cells ? cells.size : sizeof cells);
}

const struct dtss_event_info *node_answer_infos(const struct node_request *r)
{
	if (r->answer.type != DTSS_REQUEST_EVENTS || r->answer.result != 0)
		return NULL;
	if (r->cell.result != NULL && r->cell.result->infos != NULL)
		return r->cell.result->infos;
	if (r->cell.adopted != NULL)
		return node_answer_infos(r->cell.adopted);
	if (r->link.response != NULL)
		return r->link.response->infos;
	return OP_EVENTS(r).infos;
}

const struct dtss_event_info *dtss_node_answer_event(struct dtss_node *node, size_t i)
{
	const struct node_request *r = node_is_own(node) ? node->given : NULL;
	const struct dtss_event_info *infos = r != NULL ? node_answer_infos(r) : NULL;

	return infos != NULL && i < r->answer.u.events.count ? &infos[i] : NULL;
}

void node_answer_each_spec(struct node_request *r,
			   void (*change)(const void *ctx, struct dtss_task_spec *spec,
					  const struct dtss_task_view *task),
			   const void *ctx)
{
	const struct dtss_answer *a = &r->answer;

	if (a->type == DTSS_REQUEST_GET) {
		change(ctx, (struct dtss_task_spec *)a->u.task->spec, a->u.task);
	} else if (a->type == DTSS_REQUEST_LIST || a->type == DTSS_REQUEST_FIND) {
		for (size_t i = 0; i < a->u.list.count; i++)
			change(ctx, (struct dtss_task_spec *)a->u.list.tasks[i]->spec, a->u.list.tasks[i]);
	} else if (a->type == DTSS_REQUEST_SCHEDULE && a->u.schedules.views != NULL) {
		for (size_t i = 0; i < a->u.schedules.count; i++) {
			const struct dtss_schedule *def = a->u.schedules.views[i].schedule;

			for (size_t k = 0; k < plan_task_count(def); k++)
				change(ctx, (struct dtss_task_spec *)&def->task[k], NULL);
		}
	}
}
