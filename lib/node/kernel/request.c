/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "codec/request.h"
#include "codec/answer.h"
#include "codec/forward.h"
#include "core/driver.h"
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
	if (r->cleanup != NULL)
		r->cleanup(n, r);
	if (r->sender.guest != NULL) {
		DTSS_ASSERT(*r->sender.request_count > 0);
		--*r->sender.request_count;
	}
	if (r->link.response != NULL)
		answer_free(r->link.response, &n->mem);
	keep_fini(&r->keep);
	n->request_count--;
	n->mem.release(n->mem.ctx, r, sizeof *r);
}

int node_refusal(const struct dtss_node *n, uint32_t type)
{
	if (n->state == DTSS_NODE_FAILED)
		return n->error;
	if (n->sched == NULL)
		return n->error == DTSS_E_NOSPC ? DTSS_E_NOSPC : DTSS_E_NOT_LEADER;
	return n->quiet && request_is(type, REQUEST_WRITES) ? DTSS_E_NOSPC : 0;
}

/* The number of results that a request gets: one per submitted task, or 0 if the batch is too large. */
static size_t request_parts(const struct dtss_request *request)
{
	if (request->type != DTSS_REQUEST_SUBMIT)
		return 1;
	return request->u.submit.count <= DTSS_SUBMIT_MANY_MAX ? request->u.submit.count : 0;
}

/* Returns 1 if it has answered the request. */
static int request_keep_extensions(struct dtss_node *n, struct node_request *r, const struct dtss_request *request)
{
	struct dtss_workflow workflow;
	struct dtss_problem problem;
	const int rc = request_check_extensions(request, &workflow, &problem);

	if (rc < 0) {
		node_answer_problem(n, r, rc, &problem);
		return 1;
	}
	r->workflow = request->workflow != NULL ? keep_workflow(&r->keep, &workflow) : NULL;
	r->mark = keep_string(&r->keep, request->mark);
	r->change = request->change != NULL ? keep_change(&r->keep, request->change) : NULL;
	if (!r->keep.failed)
		return 0;
	node_answer(n, r, DTSS_E_NOMEM, 0);
	return 1;
}

/*
 * An attempt token names the submitter too, so the rule also holds for a script that uses the token with any HTTP client. Such a
 * token is valid only in its own cell, which has done this before it forwards the request.
 */
static void request_keep_submitter(struct node_request *r, const struct dtss_request *request)
{
	struct dtss_submitter *submitter = &OP_SUBMIT(r).submitter;

	*submitter = request->submitter;
	submitter->step = NULL; /* The request begins again without it; see node_step_request(). */
	OP_SUBMIT(r).is_follow_up = submitter->task.v != 0 || request->reserved == REQUEST_FOLLOW_UP;
	if (submitter->task.v == 0 && r->principal != NULL && r->sender.origin == NULL) {
		submitter->task = r->principal->task;
		submitter->fence = r->principal->fence;
	}
}

void node_request_begin(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			const struct dtss_request *request)
{
	const int has_extensions = request->workflow != NULL || request->mark != NULL || request->change != NULL ||
				   request_has_submitter(request);
	size_t parts = request_parts(request);
	int refusal;

	if (request->type == DTSS_REQUEST_LOG_APPEND)
		n->worker->appending(n, now, &request->u.log_append.chunk);
	if (n->client != NULL) {
		n->client->ask(n, now, r, request);
		return;
	}
	if (has_extensions && request_keep_extensions(n, r, request))
		return;
	if (request->type == DTSS_REQUEST_SUBMIT)
		request_keep_submitter(r, request);
	if (n->hooks->route(n, now, r, request)) /* A full disk in this cell does not stop the requests for others. */
		return;
	refusal = node_refusal(n, request->type);
	if (refusal != 0) {
		node_answer(n, r, refusal, 0);
		return;
	}
	if ((r->once != NULL || r->keep.failed) && !request_is(request->type, REQUEST_OWN_ONCE) && parts > 0 &&
	    node_once_begin(n, now, r, parts))
		return;
	if (r->principal != NULL)
		n->hooks->admit(n, now, r, request);
	else
		node_request_run(n, now, r, request);
}

void node_request_run(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		      const struct dtss_request *request)
{
	n->hooks->handlers[request->type](n, now, r, request);
}

void node_request_resume(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			 const struct dtss_store_done *done)
{
	const char *actor = r->actor; /* valid until the answer is delivered */
	uint64_t before = n->sched != NULL ? snapshot_seq(n->sched) : 0;
	const int refusal = node_refusal(n, r->answer.type);

	DTSS_ASSERT(r->queue == NULL);
	if (node_actor_reserve(n, actor) != 0)
		actor = NULL; /* Out of memory, but already accepted: run it without the actor. */
	if (refusal != 0)
		node_answer(n, r, refusal, 0);
	else
		r->resume(n, now, r, done);
	node_actor_did(n, actor, before);
}

/* Starts a request and records its actor on the events that it causes, now or later. */
static void request_act(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			const struct dtss_request *request)
{
	uint64_t before = n->sched != NULL ? snapshot_seq(n->sched) : 0;

	if (request->actor != NULL && request_is(request->type, REQUEST_DEFERS))
		r->actor = keep_string(&r->keep, request->actor);
	if (request->once != NULL && request_is(request->type, REQUEST_ONCE))
		r->once = node_once_keep(&r->keep, request->once);
	if (n->hooks->accept(n, now, r, request))
		return;
	node_request_begin(n, now, r, request);
	node_actor_did(n, request->actor, before);
}

void node_request_from(struct node_request *r, const struct node_sender *sender)
{
	r->sender = *sender;
	++*sender->request_count;
}

int node_request(struct dtss_node *n, struct dtss_time now, const struct dtss_request *request,
		 const struct node_sender *sender)
{
	const struct request_origin *origin = sender != NULL ? sender->origin : NULL;
	struct node_request *r;

	if (!request_is(request->type, REQUEST_KNOWN))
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
	if (sender != NULL)
		node_request_from(r, sender);
	r->cell.routable = 1;
	r->cell.flags = request->cell_flags;
	if (origin != NULL && (r->sender.origin = keep_bytes(&r->keep, origin, sizeof *origin)) == NULL) {
		node_answer(n, r, DTSS_E_NOMEM, 0);
		return 0;
	}
	(void)node_renew(n, now); /* a leader whose term is over must not answer from memory */
	n->wall_ns = now.wall_ns;
	n->mono_ns = now.mono_ns;
	n->has_activity |= request->type == DTSS_REQUEST_SUBMIT;
	request_act(n, now, r, request);
	n->dirty = 1;
	return 0;
}

int dtss_node_has_activity(const struct dtss_node *node)
{
	return node->has_activity;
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
	if (known.principal != NULL && (node->cfg.wire != NULL || !access_is_valid(known.principal)))
		return DTSS_E_INVALID;
	if (known.describe != 0 && (node->cfg.wire != NULL || known.type != DTSS_REQUEST_EVENTS))
		return DTSS_E_INVALID;
	return node_request(node, now, &known, NULL);
}
