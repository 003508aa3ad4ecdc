/* SPDX-License-Identifier: MIT */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <dtss/v1/scheduler.pb-c.h>
#include "dtssd/api/api_forecast.h"
#include "dtssd/api/api_retry.h"
#include "dtssd/lease/api_lease.h"
#include "dtssd/rpc/cell_map.h"
#include "dtssd/http/cell_members.h"
#include "dtssd/rpc/direct.h"
#include "dtssd/rpc/durable.h"
#include "dtssd/rpc/gateway.h"
#include "dtssd/rpc/index.h"
#include "dtssd/rpc/methods.h"
#include "dtssd/rpc/request.h"
#include "dtssd/rpc/response.h"
#include "dtssd/rpc/share.h"
#include "dtssd/rpc/streams.h"

/* The unary methods of dtss.v1.Scheduler. Each one runs the handler of an HTTP route, which validates and authorises. */
#define ELEMENT_OVERHEAD 5 /* bytes for the tag and the length of an element of a page */

/* ---- Submit ---- */

static void submit_replied(struct call *call, const struct forward_reply *reply)
{
	const char *member = reply->problem ? strchr(reply->problem->field, '.') : NULL;

	if (member && strcmp(member, ".tasks") == 0) /* A limit on the number of tasks concerns the whole request. */
		(void)gateway_failed_as(call, reply, reply->problem->field, "tasks");
	else if (!gateway_failed_as(call, reply, "[", "tasks["))
		gateway_reply(call, reply, &dtss__v1__submit_response__descriptor);
}

static void rpc_submit(struct call *call, const ProtobufCMessage *message)
{
	const Dtss__V1__SubmitRequest *request = (const void *)message;
	char expected[PROBLEM_EXPECTED_MAX];
	struct text json = { 0 };
	struct problem p;

	if (request->n_tasks == 0 || request->n_tasks > DTSS_SUBMIT_MANY_MAX) {
		snprintf(expected, sizeof expected, "1 to %d tasks, not %zu", DTSS_SUBMIT_MANY_MAX, request->n_tasks);
		gateway_invalid(call, "tasks", expected);
	} else if (request_body(message, "tasks", &json, &p) != 0) {
		call_fail(call, &p);
	} else {
		const struct forward forward = {
			.handle = api_tasks_submit, .body = json.bytes, .body_len = json.len, .replied = submit_replied
		};

		call_forward(call, &forward);
	}
	text_fini(&json);
}

/* ---- Get, Cancel, Retry, Release and Promote ---- */

static void task_encode(struct text *wire, const struct json_shape *shape, const void *base)
{
	direct_encode(wire, &dtss__v1__task__descriptor, shape, base);
}

static void task_replied(struct call *call, const struct forward_reply *reply)
{
	if (gateway_failed(call, reply))
		return;
	call_send(call, reply->body, reply->len);
	call_finish(call, GRPC_OK, NULL);
}

static void forward_task(struct call *call, void (*handle)(struct exchange *x), uint64_t id)
{
	gateway_task(call, (struct forward){ .handle = handle, .encode = task_encode, .replied = task_replied }, id);
}

static void rpc_get(struct call *call, const ProtobufCMessage *message)
{
	const Dtss__V1__GetRequest *request = (const void *)message;

	forward_task(call, api_task_get, request->id);
}

static void rpc_cancel(struct call *call, const ProtobufCMessage *message)
{
	const Dtss__V1__CancelRequest *request = (const void *)message;

	forward_task(call, api_task_cancel, request->id);
}

static void rpc_retry(struct call *call, const ProtobufCMessage *message)
{
	const Dtss__V1__RetryRequest *request = (const void *)message;

	forward_task(call, api_task_retry, request->id);
}

static void rpc_release(struct call *call, const ProtobufCMessage *message)
{
	const Dtss__V1__ReleaseRequest *request = (const void *)message;

	forward_task(call, api_task_release, request->id);
}

static void rpc_promote(struct call *call, const ProtobufCMessage *message)
{
	const Dtss__V1__PromoteRequest *request = (const void *)message;

	forward_task(call, api_task_promote, request->id);
}

/* ---- Wait ---- */

static void remote_replied(struct call *call, const struct forward_reply *reply)
{
	const struct awaited *wait = call->state;

	if (!reply->problem || reply->status == MHD_HTTP_NOT_FOUND || reply->status == MHD_HTTP_CONFLICT)
		wait->again(call);
	else
		index_pause(call);
}

/* This daemon sees no events of another cell's task. That cell responds to a request for the result when the task finishes. */
static void wait_remote(struct call *call, uint64_t task)
{
	char id[24], ms[24];
	const char *const query[] = { "wait_ms", ms, NULL };

	snprintf(id, sizeof id, "%" PRIu64, task);
	snprintf(ms, sizeof ms, "%d", FOLLOW_WAIT_MS);
	call_forward(call,
		     &(struct forward){
			     .handle = api_task_result, .segment = id, .query = query, .replied = remote_replied });
}

static void wait_replied(struct call *call, const struct forward_reply *reply)
{
	Dtss__V1__Task *task;

	if (index_failed(call, reply) || !(task = gateway_decode(call, reply, &dtss__v1__task__descriptor)))
		return;
	if (task->state >= DTSS__V1__TASK_STATE__TASK_STATE_SUCCEEDED || index_left_ms(call) == 0)
		gateway_finish(call, &task->base);
	else if (index_left_ms(call) >= FOLLOW_WAIT_MS && members_is_remote(call->exchange->server, task->id))
		wait_remote(call, task->id);
	else
		index_pause(call);
	response_free(task);
}

static void wait_check(struct call *call)
{
	const struct awaited *wait = call->state;
	char id[24];

	snprintf(id, sizeof id, "%" PRIu64, wait->id);
	call_forward(call, &(struct forward){ .handle = api_task_get, .segment = id, .replied = wait_replied });
}

static void rpc_wait(struct call *call, const ProtobufCMessage *message)
{
	const Dtss__V1__WaitRequest *request = (const void *)message;
	char expected[PROBLEM_EXPECTED_MAX];
	struct awaited *wait;

	if (request->id == 0) {
		gateway_invalid(call, "id", "a task ID, such as 17");
	} else if (request->wait_ms > DTSS_DURATION_MS_MAX) {
		snprintf(expected, sizeof expected, "at most %lld (a year), not %" PRIu64,
			 (long long)DTSS_DURATION_MS_MAX, request->wait_ms);
		gateway_invalid(call, "wait_ms", expected);
	} else if ((wait = gateway_state(call, sizeof *wait, free))) {
		wait->id = request->id;
		wait->again = wait_check;
		wait->until_ns = request->wait_ms ? call->exchange->server->now.mono_ns + request->wait_ms * NS_PER_MS :
						    DTSS_NEVER;
		wait_check(call);
	}
}

/* ---- GetResult ---- */

static void result_replied(struct call *call, const struct forward_reply *reply)
{
	const Dtss__V1__GetResultRequest *request = (const void *)call->request;
	Dtss__V1__GetResultResponse response = DTSS__V1__GET_RESULT_RESPONSE__INIT;
	struct problem p;

	/* The handler stops waiting at a shutdown, and reports that as if the time had run out. */
	if (reply->problem && reply->problem->code == DTSS_E_AGAIN && request->wait_ms &&
	    call->exchange->server->stopping) {
		problem_set(&p, DTSS_E_CLOSED, "the scheduler is shutting down; repeat the call");
		call_fail(call, &p);
	} else if (!index_failed(call, reply)) {
		response.data = (ProtobufCBinaryData){ reply->len, (uint8_t *)reply->body };
		gateway_finish(call, &response.base);
	}
}

static void result_again(struct call *call)
{
	const struct awaited *awaited = call->state;
	char id[24], left_ms[24];
	const char *const query[] = { "wait_ms", left_ms, NULL };

	snprintf(id, sizeof id, "%" PRIu64, awaited->id);
	snprintf(left_ms, sizeof left_ms, "%" PRIu64, index_left_ms(call));
	call_forward(call,
		     &(struct forward){
			     .handle = api_task_result, .segment = id, .query = query, .replied = result_replied });
}

static void rpc_get_result(struct call *call, const ProtobufCMessage *message)
{
	const Dtss__V1__GetResultRequest *request = (const void *)message;
	struct awaited *awaited = gateway_state(call, sizeof *awaited, free);

	if (!awaited)
		return;
	awaited->id = request->id;
	awaited->again = result_again;
	if (request->wait_ms <= RESULT_WAIT_MS_MAX) /* The handler rejects any other value. */
		awaited->until_ns = call->exchange->server->now.mono_ns + request->wait_ms * NS_PER_MS;
	gateway_task(call, (struct forward){ .handle = api_task_result, .replied = result_replied }, request->id);
}

/* ---- List and ListWorkers ---- */

/* Adds the element to the size of its page. Returns 1 if it fits; the first element always does. */
static int page_takes(size_t *size, const ProtobufCMessage *element)
{
	const int is_first = *size == 0;

	*size += protobuf_c_message_get_packed_size(element) + ELEMENT_OVERHEAD;
	return is_first || *size <= RESPONSE_PAGE_MAX;
}

static void rpc_list(struct call *call, const ProtobufCMessage *message);

static void list_replied(struct call *call, const struct forward_reply *reply)
{
	Dtss__V1__ListRequest *request = (void *)call->request;
	Dtss__V1__ListResponse *all = gateway_decode(call, reply, &dtss__v1__list_response__descriptor), page;
	size_t size = 0;

	if (!all)
		return;
	page = *all;
	for (page.n_tasks = 0; page.n_tasks < all->n_tasks && page_takes(&size, &all->tasks[page.n_tasks]->base);)
		page.n_tasks++;
	if (page.n_tasks < all->n_tasks)
		page.next = page.tasks[page.n_tasks - 1]->id;
	if (page.n_tasks < all->n_tasks && request->cursor[0]) {
		request->limit = (uint32_t)page.n_tasks; /* Only the node can make the cursor of a shorter page. */
		rpc_list(call, &request->base);
	} else {
		gateway_finish(call, &page.base);
	}
	response_free(all);
}

static void rpc_list(struct call *call, const ProtobufCMessage *message)
{
	(void)message;
	gateway_query(call, (struct forward){ .handle = api_tasks_list, .replied = list_replied }, NULL);
}

/* The route returns all workers, sorted by name. */
static void workers_replied(struct call *call, const struct forward_reply *reply)
{
	const Dtss__V1__ListWorkersRequest *request = (const void *)call->request;
	Dtss__V1__ListWorkersResponse *all = gateway_decode(call, reply, &dtss__v1__list_workers_response__descriptor);
	Dtss__V1__ListWorkersResponse page = DTSS__V1__LIST_WORKERS_RESPONSE__INIT;
	size_t first = 0, end, size = 0;

	if (!all)
		return;
	while (first < all->n_workers && strcmp(all->workers[first]->name, request->after) <= 0)
		first++;
	for (end = first; end < all->n_workers && (request->limit == 0 || end - first < request->limit); end++)
		if (!page_takes(&size, &all->workers[end]->base))
			break;
	while (end > first && end < all->n_workers && strcmp(all->workers[end]->name, all->workers[end - 1]->name) == 0)
		end++; /* Several cells know this name, and the next page starts after it. */
	page.n_workers = end - first;
	page.workers = end > first ? all->workers + first : NULL;
	if (end < all->n_workers)
		page.next = all->workers[end - 1]->name;
	gateway_finish(call, &page.base);
	response_free(all);
}

static void rpc_list_workers(struct call *call, const ProtobufCMessage *message)
{
	(void)message;
	call_forward(call, &(struct forward){ .handle = api_workers_list, .replied = workers_replied });
}

/* ---- GetEta and WhatIf ---- */

static void eta_replied(struct call *call, const struct forward_reply *reply)
{
	gateway_reply(call, reply, &dtss__v1__eta__descriptor);
}

static void rpc_get_eta(struct call *call, const ProtobufCMessage *message)
{
	const Dtss__V1__GetEtaRequest *request = (const void *)message;

	gateway_task(call, (struct forward){ .handle = api_task_eta, .replied = eta_replied }, request->id);
}

static void what_if_replied(struct call *call, const struct forward_reply *reply)
{
	gateway_reply(call, reply, &dtss__v1__what_if_response__descriptor);
}

static void rpc_what_if(struct call *call, const ProtobufCMessage *message)
{
	gateway_body(call, (struct forward){ .handle = api_what_if, .replied = what_if_replied }, message, NULL);
}

/* ---- leases ---- */

static void leases_replied(struct call *call, const struct forward_reply *reply)
{
	gateway_reply(call, reply, &dtss__v1__lease_response__descriptor);
}

static void rpc_lease(struct call *call, const ProtobufCMessage *message)
{
	gateway_body(call, (struct forward){ .handle = api_leases_take, .replied = leases_replied }, message, NULL);
}

static void lease_replied(struct call *call, const struct forward_reply *reply)
{
	const int extends = call->exchange->route->handle == api_lease_extend;

	gateway_reply(call, reply, extends ? &dtss__v1__lease_status__descriptor : &dtss__v1__lease_ended__descriptor);
}

/* The field lease becomes the path's segment, and the other fields are the body. */
#define LEASE_METHOD(verb, Request)                                                                                    \
	static void rpc_##verb##_lease(struct call *call, const ProtobufCMessage *message)                             \
	{                                                                                                              \
		Request body = *(const Request *)(const void *)message;                                                \
		struct forward forward = { .handle = api_lease_##verb, .replied = lease_replied };                     \
		forward.segment = body.lease;                                                                          \
		body.lease = (char *)protobuf_c_empty_string;                                                          \
		gateway_body(call, forward, &body.base, NULL);                                                         \
	}
LEASE_METHOD(extend, Dtss__V1__ExtendLeaseRequest)
LEASE_METHOD(complete, Dtss__V1__CompleteLeaseRequest)
LEASE_METHOD(fail, Dtss__V1__FailLeaseRequest)
LEASE_METHOD(release, Dtss__V1__ReleaseLeaseRequest)

#define METHOD(name, request, start, flags)                                                                            \
	{                                                                                                              \
		"/dtss.v1.Scheduler/" name, &dtss__v1__##request##_request__descriptor, start, flags                   \
	}

const struct grpc_method scheduler_methods[] = {
	METHOD("Get", get, rpc_get, 0),
	METHOD("Submit", submit, rpc_submit, GRPC_ONCE),
	METHOD("List", list, rpc_list, 0),
	METHOD("Cancel", cancel, rpc_cancel, GRPC_ONCE),
	METHOD("Retry", retry, rpc_retry, GRPC_ONCE),
	METHOD("Release", release, rpc_release, GRPC_ONCE),
	METHOD("Promote", promote, rpc_promote, GRPC_ONCE),
	METHOD("Wait", wait, rpc_wait, 0),
	METHOD("GetResult", get_result, rpc_get_result, 0),
	METHOD("Send", send, rpc_send, GRPC_ONCE),
	METHOD("GetMailbox", get_mailbox, rpc_get_mailbox, 0),
	METHOD("ListSteps", list_steps, rpc_list_steps, 0),
	METHOD("Lease", lease, rpc_lease, 0),
	METHOD("ExtendLease", extend_lease, rpc_extend_lease, 0),
	METHOD("CompleteLease", complete_lease, rpc_complete_lease, 0),
	METHOD("FailLease", fail_lease, rpc_fail_lease, 0),
	METHOD("ReleaseLease", release_lease, rpc_release_lease, 0),
	METHOD("ListWorkers", list_workers, rpc_list_workers, 0),
	METHOD("ListQueues", list_queues, rpc_list_queues, 0),
	METHOD("SetQueue", set_queue, rpc_set_queue, 0),
	METHOD("ListLimits", list_limits, rpc_list_limits, 0),
	METHOD("SetLimit", set_limit, rpc_set_limit, 0),
	METHOD("ListCells", list_cells, rpc_list_cells, 0),
	METHOD("AddCell", add_cell, rpc_add_cell, 0),
	METHOD("RemoveCell", remove_cell, rpc_remove_cell, 0),
	METHOD("SetQueueCells", set_queue_cells, rpc_set_queue_cells, 0),
	METHOD("GetEta", get_eta, rpc_get_eta, 0),
	METHOD("WhatIf", what_if, rpc_what_if, 0),
	METHOD("GetUsage", get_usage, rpc_get_usage, 0),
	METHOD("Logs", logs, rpc_logs, GRPC_STREAM),
	METHOD("Watch", watch, rpc_watch, GRPC_STREAM),
	{ NULL },
};
