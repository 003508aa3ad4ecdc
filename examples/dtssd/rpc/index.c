/* SPDX-License-Identifier: MIT */
#include "dtssd/rpc/index.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <dtss/v1/scheduler.pb-c.h>
#include "dtssd/rpc/gateway.h"
#include "dtssd/rpc/response.h"

/* An array reserves the IDs after its own. The nearest task below a reserved ID is therefore the array or one of its indices. */

uint64_t index_left_ms(const struct call *call)
{
	const struct awaited *awaited = call->state;
	const uint64_t now_ns = call->exchange->server->now.mono_ns;

	return now_ns < awaited->until_ns ? (awaited->until_ns - now_ns - 1) / NS_PER_MS + 1 : 0;
}

void index_pause(struct call *call)
{
	const struct awaited *awaited = call->state;
	const uint64_t left_ms = index_left_ms(call);

	call_wait(call, awaited->id, left_ms < FOLLOW_WAIT_MS ? left_ms : FOLLOW_WAIT_MS, awaited->again);
}

/* The index may have begun since the first request, so only a second NOT_FOUND is final. */
static void settle(struct call *call)
{
	struct awaited *awaited = call->state;

	awaited->is_settled = 1;
	awaited->again(call);
}

/* Returns NULL if it has settled or ended the call. */
static void *decode(struct call *call, const struct forward_reply *reply, const ProtobufCMessageDescriptor *type)
{
	if (!reply->problem || reply->status >= MHD_HTTP_INTERNAL_SERVER_ERROR)
		return gateway_decode(call, reply, type);
	settle(call);
	return NULL;
}

/* text is the list of an accepted array, such as "1,5-9:2". */
static int has_index(const char *text, uint64_t index)
{
	for (char *end; text; text = *end == ',' ? end + 1 : NULL) {
		const uint64_t first = strtoull(text, &end, 10);
		const uint64_t last = *end == '-' ? strtoull(end + 1, &end, 10) : first;
		const uint64_t step = *end == ':' ? strtoull(end + 1, &end, 10) : 1;

		if (index >= first && index <= last && step > 0 && (index - first) % step == 0)
			return 1;
	}
	return 0;
}

static void array_replied(struct call *call, const struct forward_reply *reply)
{
	const struct awaited *awaited = call->state;
	const uint64_t index = awaited->id - DTSS_ARRAY_TASK(awaited->array, 0);
	Dtss__V1__Task *array = decode(call, reply, &dtss__v1__task__descriptor);
	struct problem p;

	if (!array)
		return;
	if (array->state >= DTSS__V1__TASK_STATE__TASK_STATE_SUCCEEDED || !array->spec || !array->indices ||
	    array->indices->begun >= array->indices->count || !has_index(array->spec->array, index)) {
		settle(call);
	} else if (index_left_ms(call) > 0) {
		index_pause(call);
	} else {
		problem_set(&p, DTSS_E_STATE,
			    "task %" PRIu64 " has not started (index %" PRIu64 " of array %" PRIu64 ")", awaited->id,
			    index, awaited->array);
		call_fail(call, &p);
	}
	response_free(array);
}

static void array_ask(struct call *call)
{
	const struct awaited *awaited = call->state;
	char id[24];

	snprintf(id, sizeof id, "%" PRIu64, awaited->array);
	call_forward(call, &(struct forward){ .handle = api_task_get, .segment = id, .replied = array_replied });
}

static void nearest_replied(struct call *call, const struct forward_reply *reply)
{
	Dtss__V1__ListResponse *page = decode(call, reply, &dtss__v1__list_response__descriptor);
	struct awaited *awaited = call->state;
	const Dtss__V1__Task *task;

	if (!page)
		return;
	task = page->n_tasks > 0 ? page->tasks[0] : NULL;
	if (task && task->id < awaited->id && task->spec && task->spec->array[0]) {
		awaited->array = task->spec->array_of ? task->spec->array_of : task->id;
		array_ask(call);
	} else {
		settle(call);
	}
	response_free(page);
}

static void nearest_ask(struct call *call)
{
	const struct awaited *awaited = call->state;
	char above[24];
	const char *const query[] = { "order", "newest", "limit", "1", "after", above, NULL };

	snprintf(above, sizeof above, "%" PRIu64, awaited->id + 1);
	call_forward(call, &(struct forward){ .handle = api_tasks_list, .query = query, .replied = nearest_replied });
}

int index_failed(struct call *call, const struct forward_reply *reply)
{
	const struct awaited *awaited = call->state;

	if (!reply->problem || reply->problem->code != DTSS_E_NOT_FOUND || awaited->is_settled ||
	    awaited->id >= DTSS_TASK_ID_MAX)
		return gateway_failed(call, reply);
	if (awaited->array)
		array_ask(call);
	else
		nearest_ask(call);
	return 1;
}
