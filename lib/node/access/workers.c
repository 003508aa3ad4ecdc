/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "codec/body/body.h"
#include "codec/heartbeat.h"
#include "core/driver.h"
#include "node/access/access.h"
#include "node/ops/task/attempt_rights.h"

/* A worker acts under its own name, on its own attempts, and in the queues of its token. */

/* Returns 1 if the attempt with that fencing token exists and belongs to another worker. */
static int workers_is_foreign(const struct dtss_principal *p, const struct dtss_task_view *task, uint64_t fence)
{
	for (size_t i = 0; i < task->attempt_count; i++)
		if (task->attempts[i].fence == fence)
			return !access_has_name(p, task->attempts[i].worker, strlen(task->attempts[i].worker));
	return 0;
}

static int workers_deny(struct dtss_heartbeat_room *room, const char *field, struct dtss_problem *ret_problem)
{
	*ret_problem = (struct dtss_problem){ field, room->expected, 0 };
	return DTSS_E_DENIED;
}

/* The heartbeat may narrow the token's queues. If it names none, it gets all of them. */
static int workers_restrict(const struct dtss_principal *p, struct dtss_heartbeat *hb, struct dtss_heartbeat_room *room,
			    struct dtss_problem *ret_problem)
{
	char queue[DTSS_NAME_LEN_MAX + 1];
	size_t cursor = 0;
	int has_queues = 0;

	for (size_t i = 0; i < hb->tag_count; i++)
		has_queues |= dtss_tag_is_queue(hb->tags[i]);
	while (dtss_tags_next_queue(hb->tags, hb->tag_count, &cursor, queue)) {
		if (!dtss_principal_may_queue(p, DTSS_RIGHT_WORK, queue)) {
			access_not_listed(room->expected, sizeof room->expected, p, ACCESS_QUEUES, queue);
			return workers_deny(room, "queues", ret_problem);
		}
	}
	if (has_queues)
		return 0;
	if (dtss_queue_tags_make(&room->queues, p->queues, p->queue_count) != 0 ||
	    hb->tag_count + room->queues.count > DTSS_WORKER_TAGS_MAX) {
		*ret_problem =
			(struct dtss_problem){ "tags", "at most 256 tags, including those of the token's queues", 0 };
		return DTSS_E_TOO_BIG;
	}
	for (size_t i = 0; i < hb->tag_count + room->queues.count; i++)
		room->tags[i] = i < hb->tag_count ? hb->tags[i] : room->queues.tags[i - hb->tag_count];
	hb->tags = room->tags;
	hb->tag_count += room->queues.count;
	return 0;
}

static int workers_authorize_name(const struct dtss_principal *p, const char *name, struct dtss_heartbeat_room *room,
				  struct dtss_problem *ret_problem)
{
	const struct dtss_worker_view worker = { .name = name };

	if (dtss_principal_may_worker(p, DTSS_RIGHT_WORK, &worker))
		return 0;
	if (p->role != DTSS_ROLE_WORKER || p->task.v != 0) {
		access_wrong_role(room->expected, sizeof room->expected, p, "admin or worker to send heartbeats");
		return workers_deny(room, "role", ret_problem);
	}
	access_not_listed(room->expected, sizeof room->expected, p, ACCESS_NAMES, name != NULL ? name : "");
	return workers_deny(room, "name", ret_problem);
}

static int workers_authorize(const struct dtss_principal *p, struct dtss_heartbeat *hb,
			     struct dtss_heartbeat_room *room, struct dtss_problem *ret_problem)
{
	const int rc = workers_authorize_name(p, hb->name, room, ret_problem);

	if (rc < 0 || p->role != DTSS_ROLE_WORKER || p->queue_count == 0)
		return rc;
	return workers_restrict(p, hb, room, ret_problem);
}

/* The engine identifies a report by its fencing token alone, and those can be guessed. */
static int workers_check_reports(struct dtss_node *n, const struct dtss_principal *p,
				 const struct dtss_message_heartbeat *m, struct dtss_problem *ret_problem)
{
	struct dtss_task_view task;

	for (size_t i = 0; i < m->report_count; i++) {
		const int rc = dtss_sched_task_get(n->sched, m->reports[i].task, &task);

		if (rc == DTSS_E_NOMEM)
			return rc;
		if (rc == 0 && workers_is_foreign(p, &task, m->reports[i].fence)) {
			*ret_problem =
				(struct dtss_problem){ "reports", "a worker may report only on its own attempts", i };
			return DTSS_E_DENIED;
		}
	}
	return 0;
}

int dtss_node_authorize_heartbeat(struct dtss_node *node, const struct dtss_principal *p, struct dtss_message *message,
				  struct dtss_heartbeat_room *room, struct dtss_problem *ret_problem)
{
	struct dtss_message_heartbeat *m = &message->u.heartbeat;
	int rc;

	*ret_problem = (struct dtss_problem){ "", "", 0 };
	if (p == NULL)
		return 0;
	if (!node_is_own(node))
		return DTSS_E_FORKED;
	if (!access_is_valid(p) || message->type != DTSS_MESSAGE_HEARTBEAT)
		return DTSS_E_INVALID;
	rc = workers_authorize(p, &m->heartbeat, room, ret_problem);
	if (rc < 0 || p->role != DTSS_ROLE_WORKER || m->report_count == 0)
		return rc;
	if (node->sched == NULL)
		return DTSS_E_NOT_LEADER;
	/* The node ignores the reports of a worker that belongs to another store. */
	return answer_identity_ok(node->store_info.identity, m->identity) ?
		       workers_check_reports(node, p, m, ret_problem) :
		       0;
}

void node_access_heartbeat(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			   const struct dtss_heartbeat *heartbeat)
{
	struct dtss_problem problem = { "heartbeat", "a heartbeat", 0 };
	struct dtss_heartbeat_room room;
	struct dtss_heartbeat hb;
	int rc = heartbeat != NULL ? size_import(&hb, sizeof hb, heartbeat) : DTSS_E_INVALID;

	if (rc == 0)
		rc = heartbeat_check(&hb, &problem);
	if (rc == 0)
		rc = workers_authorize(r->principal, &hb, &room, &problem);
	if (rc < 0)
		node_answer_problem(n, r, rc, &problem);
	else
		node_op_heartbeat(n, now, r, &(struct dtss_request){ .u.heartbeat = &hb });
}

int node_access_description(struct dtss_node *n, struct node_request *r, const struct dtss_request *request)
{
	struct dtss_heartbeat_room room;
	struct dtss_problem problem;
	int rc = request_check_description(request, &problem);

	if (rc == 0)
		rc = workers_authorize_name(r->principal, request->u.description->worker, &room, &problem);
	if (rc < 0)
		node_answer_problem(n, r, rc, &problem);
	return rc < 0;
}

/* Input can be commands, so a capped attempt must not write that of its owner's privileged task. */
static int workers_feeds_privileged(struct dtss_node *n, const struct dtss_principal *p, dtss_task_id id)
{
	struct dtss_task_view task;

	return rights_are_capped(n, p) && dtss_sched_task_get(n->sched, id, &task) == 0 && access_owns(p, task.spec) &&
	       rights_are_owners(n, id.v, task.spec);
}

/* A request about an unknown task fails with DTSS_E_FENCED, so one about a foreign task does too. */
static int workers_refuse_foreign(struct dtss_node *n, struct node_request *r, dtss_task_id id, uint32_t right,
				  uint64_t fence)
{
	struct dtss_task_view task;
	int rc;

	if (access_manages(r->principal))
		return 0;
	rc = dtss_sched_task_get(n->sched, id, &task);
	if (rc == 0 && dtss_principal_may_task(r->principal, right, &task) &&
	    (right != DTSS_RIGHT_WORK || !workers_is_foreign(r->principal, &task, fence)))
		return 0;
	node_answer(n, r, rc == DTSS_E_NOMEM ? rc : DTSS_E_FENCED, node_engine_seq(n));
	return 1;
}

/* Only an attempt's worker, its own token and admins act for it. roles is the end of the denial. */
static int workers_refuse_attempt(struct dtss_node *n, struct node_request *r, dtss_task_id id, uint64_t fence,
				  const char *roles)
{
	const struct dtss_principal *p = r->principal;

	if (p->task.v != 0 && p->task.v == id.v && p->fence == fence)
		return 0;
	if (p->task.v != 0 || (p->role != DTSS_ROLE_ADMIN && p->role != DTSS_ROLE_WORKER))
		return node_deny_role(n, r, roles);
	return workers_refuse_foreign(n, r, id, DTSS_RIGHT_WORK, fence);
}

int node_access_append(struct dtss_node *n, struct node_request *r, const struct dtss_request *request)
{
	const struct dtss_log_chunk *chunk = &request->u.log_append.chunk;
	const dtss_task_id id = request->u.log_append.task;

	if (chunk->stream != DTSS_LOG_INPUT && chunk->stream != DTSS_LOG_INPUT_END)
		return workers_refuse_attempt(n, r, id, chunk->fence, "admin or worker to write an attempt's output");
	if (r->principal->role == DTSS_ROLE_WORKER)
		return node_deny_role(n, r, "admin, operator or submitter to write a task's input");
	if (!access_manages(r->principal) && workers_feeds_privileged(n, r->principal, id))
		return rights_deny(n, r, "write the input of a task that has its owner's rights");
	return workers_refuse_foreign(n, r, id, DTSS_RIGHT_CONTROL, 0);
}

int node_access_wait(struct dtss_node *n, struct node_request *r, const struct dtss_request *request)
{
	struct dtss_problem problem;
	const int rc = request_check_wait(request, &problem);

	if (rc < 0) {
		node_answer_problem(n, r, rc, &problem);
		return 1;
	}
	return workers_refuse_attempt(n, r, request->u.wait->task, request->u.wait->fence,
				      "admin or worker to wait in a job");
}
