/* SPDX-License-Identifier: MIT */
#include <sched.h>
#include <stdlib.h>
#include "base/units.h"
#include "node/ops/log/result.h"
#include "node/worker/tune.h"
#include "runtime/impl.h"

/*
 * The most frequent requests, for a thread that must stay interruptible. A call has its own lock, because the hub's
 * thread may hold the hub's lock for a long time while it connects.
 */

#define CALL_LOCK_TRIES 4

struct hub_call {
	pthread_mutex_t lock;
	pthread_cond_t answered;
	int pending; /* requests without a response */
	int is_abandoned;
	struct hub *hub;
	struct hub_ask asks[2];
	struct hub_reply reply;
};

static void call_destroy(struct hub_call *call)
{
	pthread_cond_destroy(&call->answered);
	pthread_mutex_destroy(&call->lock);
	free(call->reply.result);
	free(call);
}

static void call_unlock(struct hub_call *call)
{
	const int is_unused = call->is_abandoned && call->pending == 0;

	pthread_mutex_unlock(&call->lock);
	if (is_unused)
		call_destroy(call);
}

static void call_answered(struct hub_ask *ask)
{
	struct hub_call *call = ask->owner;

	pthread_mutex_lock(&call->lock);
	if (--call->pending == 0)
		pthread_cond_signal(&call->answered);
	call_unlock(call);
}

static void call_keep_task(struct hub_ask *ask, const struct dtss_answer *answer)
{
	struct hub_call *call = ask->owner;

	hub_task_of(call->hub, answer->u.task, 0, &call->reply.task);
}

static void call_keep_result(struct hub_ask *ask, const struct dtss_answer *answer)
{
	struct hub_reply *reply = &((struct hub_call *)ask->owner)->reply;

	if (!answer->u.log.ended || answer->u.log.attempt == 0)
		return;
	ask->out = &reply->result;
	hub_keep_result(ask, answer);
	reply->result_attempt = answer->u.log.attempt;
}

static void call_keep_success(struct hub_ask *ask, const struct dtss_answer *answer)
{
	struct hub_call *call = ask->owner;
	struct hub_reply *reply = &call->reply;

	call_keep_result(ask, answer);
	reply->task.session = dtss_private_session(call->hub->node);
	reply->task.state = answer->u.log.ended ? DTSS_TASK_SUCCEEDED : DTSS_TASK_NEW;
	reply->task.created_ns = (int64_t)answer->u.log.offset;
}

static int call_enter(struct hub *h)
{
	for (int tries = 1; pthread_mutex_trylock(&h->lock) != 0; tries++) {
		if (tries == CALL_LOCK_TRIES)
			return DTSS_E_AGAIN;
		sched_yield();
	}
	if (!h->closing && hub_is_connected(h))
		return 0;
	pthread_mutex_unlock(&h->lock);
	return DTSS_E_AGAIN;
}

/* Takes ownership of the call, whose first count requests are filled in. */
static int call_begin(struct hub *h, struct hub_call *call, int count, struct hub_call **ret_call)
{
	if (call_enter(h) < 0) {
		free(call);
		return DTSS_E_AGAIN;
	}
	pthread_mutex_init(&call->lock, NULL);
	pthread_cond_init(&call->answered, &h->clock);
	call->hub = h;
	call->pending = count;
	call->asks[0].message = call->reply.message;
	for (struct hub_ask *ask = call->asks; ask < call->asks + count; ask++) {
		ask->owner = call;
		ask->answered = call_answered;
		ask->result = hub_begin(h, ask);
		call->pending -= ask->result < 0;
	}
	hub_turn_while_connected(h);
	pthread_mutex_unlock(&h->lock);
	*ret_call = call;
	return 0;
}

int hub_call_submit(struct hub *h, const struct dtss_task_spec *spec, const struct dtss_submitter *submitter,
		    uint64_t timeout_ms, struct hub_call **ret_call)
{
	struct hub_call *call = calloc(1, sizeof *call);

	if (call == NULL)
		return DTSS_E_AGAIN;
	call->asks[0].request.type = DTSS_REQUEST_SUBMIT;
	call->asks[0].request.u.submit.specs = spec;
	call->asks[0].request.u.submit.count = 1;
	if (submitter != NULL)
		call->asks[0].request.submitter = *submitter;
	call->asks[0].due_ns = dtss_now().mono_ns + timeout_ms * NS_PER_MS;
	call->asks[0].keep = hub_keep_ids;
	call->asks[0].out = &call->reply.task.id;
	call->asks[0].warnings = &call->reply.warnings;
	return call_begin(h, call, 1, ret_call);
}

int hub_call_result(struct hub *h, uint64_t task, struct hub_call **ret_call)
{
	struct hub_call *call = calloc(1, sizeof *call);

	if (call == NULL)
		return DTSS_E_AGAIN;
	call->asks[0].request.type = DTSS_REQUEST_GET;
	call->asks[0].request.u.task.v = task;
	call->asks[0].keep = call_keep_task;
	call->asks[1].request.type = DTSS_REQUEST_LOG_READ;
	call->asks[1].request.u.log_read.task.v = task;
	call->asks[1].request.u.log_read.chunk.stream = DTSS_LOG_RESULT;
	call->asks[1].keep = call_keep_result;
	return call_begin(h, call, 2, ret_call);
}

int hub_call_success(struct hub *h, uint64_t task, struct hub_call **ret_call)
{
	struct hub_call *call = calloc(1, sizeof *call);

	if (call == NULL)
		return DTSS_E_AGAIN;
	call->asks[0].request.type = DTSS_REQUEST_LOG_READ;
	call->asks[0].request.u.log_read.task.v = task;
	call->asks[0].request.u.log_read.attempt = RESULT_OF_SUCCESS;
	call->asks[0].request.u.log_read.chunk.stream = DTSS_LOG_RESULT;
	call->asks[0].keep = call_keep_success;
	return call_begin(h, call, 1, ret_call);
}

int hub_call_wait(struct hub_call *call, int timeout_ms, struct hub_reply *ret_reply)
{
	const struct timespec until = hub_until(timeout_ms < 0 ? 0 : timeout_ms);
	int rc = 0, pending;

	pthread_mutex_lock(&call->lock);
	while (call->pending > 0 && rc == 0)
		rc = timeout_ms < 0 ? pthread_cond_wait(&call->answered, &call->lock) :
				      pthread_cond_timedwait(&call->answered, &call->lock, &until);
	pending = call->pending;
	pthread_mutex_unlock(&call->lock);
	if (pending > 0)
		return 0;
	*ret_reply = call->reply;
	ret_reply->error = call->asks[0].result;
	ret_reply->reason = call->asks[0].reason;
	ret_reply->is_cell_problem = (uint32_t)call->asks[0].is_cell_problem;
	call->reply.result = NULL;
	call_destroy(call);
	return 1;
}

void hub_call_abandon(struct hub_call *call)
{
	pthread_mutex_lock(&call->lock);
	call->is_abandoned = 1;
	call_unlock(call);
}
