/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "codec/answer.h"
#include "codec/forward.h"
#include "core/driver.h"
#include "node/ops/deps/array.h"
#include "node/ops/group/group.h"
#include "node/access/access.h"
#include "node/cells/map.h"
#include "node/cells/relay.h"
#include "node/kernel/node.h"

struct node_request *node_request_new(struct dtss_node *n, uint64_t token, uint32_t type)
{
	struct node_request *r = n->mem.alloc(n->mem.ctx, sizeof *r);

	if (r == NULL)
		return NULL;
	memset(r, 0, sizeof *r);
	keep_init(&r->keep, &n->mem);
	r->answer.size = sizeof r->answer;
	r->answer.token = token;
	r->answer.type = type;
	n->request_count++;
	return r;
}

void node_request_free(struct dtss_node *n, struct node_request *r)
{
	DTSS_ASSERT(r->queue == NULL && n->request_count > 0);
	if (r->follower)
		node_follow_end(n, r);
	if (r->for_finals)
		node_finals_answered(n, r);
	if (r->internal)
		node_needed_answered(n, r);
	if (r->forecast != NULL)
		node_forecast_free(n, r);
	if (r->call != NULL)
		node_call_free(n, r);
	if (r->guest != NULL) {
		DTSS_ASSERT(r->guest->asked > 0);
		r->guest->asked--;
	}
	answer_free(r->held, &n->mem);
	keep_fini(&r->keep);
	n->request_count--;
	n->mem.release(n->mem.ctx, r, sizeof *r);
}

/* A verb: what can be done twice. A log has its offsets, and MANY does not do again what it did. */
static int node_request_acts(uint32_t type)
{
	switch (type) {
	case DTSS_REQUEST_SUBMIT:
	case DTSS_REQUEST_CANCEL:
	case DTSS_REQUEST_RETRY:
	case DTSS_REQUEST_HOLD:
	case DTSS_REQUEST_RELEASE:
	case DTSS_REQUEST_REMOVE:
	case DTSS_REQUEST_DRAIN:
	case DTSS_REQUEST_CORDON:
	case DTSS_REQUEST_UNCORDON:
	case DTSS_REQUEST_FORGET:
		return 1;
	default:
		return 0;
	}
}

int node_request_is_once(uint32_t type)
{
	return type == DTSS_REQUEST_SCHEDULE || node_request_acts(type);
}

static int node_request_writes(uint32_t type)
{
	return type == DTSS_REQUEST_LOG_APPEND || type == DTSS_REQUEST_MANY || type == DTSS_REQUEST_QUEUE_SET ||
	       type == DTSS_REQUEST_LIMIT_SET || node_request_acts(type);
}

int node_refusal(const struct dtss_node *n, uint32_t type)
{
	if (n->state == DTSS_NODE_FAILED)
		return n->error;
	if (n->sched == NULL)
		return n->error == DTSS_E_NOSPC ? DTSS_E_NOSPC : DTSS_E_NOT_LEADER;
	return n->quiet && node_request_writes(type) ? DTSS_E_NOSPC : 0;
}

/* What it brings stands for itself: so many answers it gets. 0: it is refused anyway. */
static size_t request_parts(const struct dtss_request *request)
{
	if (request->type != DTSS_REQUEST_SUBMIT)
		return 1;
	return request->u.submit.count <= DTSS_SUBMIT_MANY_MAX ? request->u.submit.count : 0;
}

/* A snooze must keep the record of an attempt that has stored something. */
static void request_note_append(const struct dtss_node *n, const struct dtss_log_chunk *chunk)
{
	struct node_taken *taken = node_taken_find(n, chunk->fence);

	if (taken != NULL && chunk->stream != DTSS_LOG_PROGRESS)
		taken->stored = 1;
}

void node_request_begin(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			const struct dtss_request *request)
{
	size_t parts = request_parts(request);
	int refusal;

	if (request->type == DTSS_REQUEST_LOG_APPEND)
		request_note_append(n, &request->u.log_append.chunk);
	if (n->linked.wire != NULL) {
		node_linked_ask(n, now, r, request);
		return;
	}
	if (r->principal != NULL && node_access_role(n, r))
		return;
	/* A full disk in this cell does not stop the requests for other cells. */
	if (r->routable && n->sched != NULL && (n->cells != NULL || request_has_cells(request)) &&
	    node_route(n, now, r, request))
		return;
	refusal = node_refusal(n, request->type);
	if (refusal != 0) {
		node_answer(n, r, refusal, 0);
		return;
	}
	if (request->type != DTSS_REQUEST_SCHEDULE && parts > 0 && node_once_begin(n, now, r, parts))
		return;
	if (r->principal != NULL)
		node_access_run(n, now, r, request);
	else
		node_request_run(n, now, r, request);
}

/* The requests for output, logs and other cells' servers, and the operations on one task or worker. */
static void request_run_other(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			      const struct dtss_request *request)
{
	switch (request->type) {
	case DTSS_REQUEST_LOG_APPEND:
		node_log_append(n, r, request);
		return;
	case DTSS_REQUEST_LOG_READ:
		node_log_read(n, r, request);
		return;
	case DTSS_REQUEST_AUDIT:
		node_audit_read(n, r, request->u.audit);
		return;
	case DTSS_REQUEST_RELAY:
		node_relay(n, r, request);
		return;
	case DTSS_REQUEST_EVENTS:
		r->describe = request->describe != 0;
		node_watch_begin(n, r, request);
		return;
	default:
		node_verb(n, now, r, request);
	}
}

void node_request_run(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		      const struct dtss_request *request)
{
	switch (request->type) {
	case DTSS_REQUEST_SCHEDULE:
		node_schedule_request(n, now, r, request->u.schedule);
		return;
	case DTSS_REQUEST_SUBMIT:
		node_submit_begin(n, now, r, request);
		return;
	case DTSS_REQUEST_LIST:
	case DTSS_REQUEST_FIND:
		node_list_begin(n, r, request);
		return;
	case DTSS_REQUEST_MANY:
		node_many_begin(n, now, r, request);
		return;
	case DTSS_REQUEST_ETA:
		node_eta_begin(n, now, r, request->u.task);
		return;
	case DTSS_REQUEST_WHAT_IF:
		node_what_if_begin(n, now, r, request->u.what_if);
		return;
	case DTSS_REQUEST_HEARTBEAT:
		node_heartbeat(n, now, r, request->u.heartbeat);
		return;
	case DTSS_REQUEST_PLACE:
		node_place(n, now, r, request);
		return;
	case DTSS_REQUEST_GROUP:
	case DTSS_REQUEST_GROUPS:
	case DTSS_REQUEST_RECENT_GROUPS:
		node_group(n, now, r, request);
		return;
	case DTSS_REQUEST_TOKEN:
		node_token_request(n, now, r, request->u.tokens);
		return;
	case DTSS_REQUEST_CELLS:
		cell_map_request(n, now, r, request->u.cells);
		return;
	case DTSS_REQUEST_WORKERS:
		node_workers(n, r);
		return;
	case DTSS_REQUEST_QUEUES:
		node_queues_begin(n, r, request);
		return;
	case DTSS_REQUEST_QUEUE_SET:
	case DTSS_REQUEST_LIMITS:
	case DTSS_REQUEST_LIMIT_SET:
	case DTSS_REQUEST_WAIT_CHECK:
		node_share(n, now, r, request);
		return;
	case DTSS_REQUEST_STATS:
		node_stats(n, r);
		return;
	default:
		request_run_other(n, now, r, request);
	}
}

static void request_resume(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			   const struct dtss_store_done *done)
{
	int refusal = node_refusal(n, r->answer.type);

	DTSS_ASSERT(r->queue == NULL);
	if (refusal != 0) {
		node_answer(n, r, refusal, 0);
		return;
	}
	switch (r->stage) {
	case NODE_STAGE_TASK_STORED:
		node_lookup_ask(n, r);
		return;
	case NODE_STAGE_TASK:
		node_lookup_done(n, now, r, done);
		return;
	case NODE_STAGE_AFTER_STORED:
		node_after_ask(n, now, r);
		return;
	case NODE_STAGE_AFTER:
		node_after_done(n, now, r, done);
		return;
	case NODE_STAGE_LIST_STORED:
		node_list_ask(n, r);
		return;
	case NODE_STAGE_LIST_MORE:
		node_list_look(n, r);
		return;
	case NODE_STAGE_LIST:
		node_list_rows(n, r, done);
		return;
	case NODE_STAGE_LIST_IDS:
		node_list_ids_resume(n, r, done);
		return;
	case NODE_STAGE_QUEUES:
		node_queues_resume(n, r, done);
		return;
	case NODE_STAGE_FIRE:
		schedule_fire_resume(n, now, r, done);
		return;
	case NODE_STAGE_EVENTS:
		node_watch_done(n, r, done);
		return;
	case NODE_STAGE_LATEST:
		node_latest_done(n, now, r, done);
		return;
	case NODE_STAGE_ACCESS:
		node_access_resume(n, now, r, done);
		return;
	case NODE_STAGE_FORECAST:
		node_forecast_resume(now, r);
		return;
	case NODE_STAGE_ARRAY:
		node_array_done(n, now, r, done);
		return;
	default:
		DTSS_ASSERT(r->stage == NODE_STAGE_LOG);
		node_log_done(n, r, done);
	}
}

void node_request_resume(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			 const struct dtss_store_done *done)
{
	const char *actor = r->actor; /* a request that has one stays until its answer was handed out */
	uint64_t before = n->sched != NULL ? snapshot_seq(n->sched) : 0;

	if (node_actor_reserve(n, actor) != 0)
		actor = NULL; /* it was begun: better without his name than not at all */
	request_resume(n, now, r, done);
	node_actor_did(n, actor, before);
}

/* With the name of who asks beside the events that it makes, now or later. */
static void request_act(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			const struct dtss_request *request)
{
	uint64_t before = n->sched != NULL ? snapshot_seq(n->sched) : 0;

	if (request->type == DTSS_REQUEST_SUBMIT || request->type == DTSS_REQUEST_RETRY ||
	    request->type == DTSS_REQUEST_REMOVE || request->type == DTSS_REQUEST_MANY ||
	    request->type == DTSS_REQUEST_SCHEDULE || request->type == DTSS_REQUEST_CELLS)
		r->actor = keep_string(&r->keep, request->actor); /* these may have to ask the store first */
	if (node_request_is_once(request->type))
		r->once = node_once_keep(&r->keep, request->once);
	if (request->principal != NULL && node_access_enter(n, r, request->principal))
		return;
	r->audit = node_audit_begin(n, now, r, request);
	node_request_begin(n, now, r, request);
	node_actor_did(n, request->actor, before);
}

int node_request(struct dtss_node *n, struct dtss_time now, const struct dtss_request *request,
		 struct dtss_guest *guest, const struct request_origin *origin)
{
	struct node_request *r;

	if (request->type < DTSS_REQUEST_SUBMIT || request->type > DTSS_REQUEST_FORGET)
		return DTSS_E_INVALID;
	if (request->type == DTSS_REQUEST_RELAY && origin == NULL && !(request->cell_flags & DTSS_CELLS_ONE))
		return DTSS_E_INVALID;
	if (request->actor != NULL && strlen(request->actor) > DTSS_ACTOR_LEN_MAX)
		return DTSS_E_INVALID;
	if (!request_cells_valid(request))
		return DTSS_E_INVALID;
	if (n->request_count >= DTSS_NODE_REQUESTS_MAX)
		return DTSS_E_FULL;
	r = node_actor_reserve(n, request->actor) == 0 ? node_request_new(n, request->token, request->type) : NULL;
	if (r == NULL)
		return DTSS_E_NOMEM;
	r->guest = guest;
	if (guest != NULL)
		guest->asked++;
	r->routable = 1;
	r->cell_flags = request->cell_flags;
	if (origin != NULL && (r->origin = keep_bytes(&r->keep, origin, sizeof *origin)) == NULL) {
		node_answer(n, r, DTSS_E_NOMEM, 0);
		return 0;
	}
	(void)node_renew(n, now); /* a leader whose term is over must not answer from memory */
	request_act(n, now, r, request);
	n->dirty = 1;
	return 0;
}

int dtss_node_request(struct dtss_node *node, struct dtss_time now, const struct dtss_request *request)
{
	struct dtss_request known;

	DTSS_ASSERT(request != NULL);
	if (!node_is_own(node))
		return DTSS_E_FORKED;
	node_enter(node);
	if (size_import(&known, sizeof known, request) != 0)
		return DTSS_E_INVALID;
	/* A link has one principal, which its server has authenticated. */
	if (known.principal != NULL && (node->linked.wire != NULL || !access_is_valid(known.principal)))
		return DTSS_E_INVALID;
	if (known.describe != 0 && (node->linked.wire != NULL || known.type != DTSS_REQUEST_EVENTS))
		return DTSS_E_INVALID;
	return node_request(node, now, &known, NULL, NULL);
}
