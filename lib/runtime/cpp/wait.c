/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include <string.h>
#include <dtss/private/inputs.h>
#include "base/units.h"
#include "runtime/cpp/impl.h"
#include "runtime/deadlock.h"

/* Threads that wait for tasks. */

/* The report of a completion can be lost, so a wait also reads its task at intervals that double between these two. */
#define CPP_REREAD_MS_MIN 4
#define CPP_REREAD_MS_MAX 500
#define CPP_PEERS_MS 4000 /* A deadlock of several workers must last this long. */

struct cpp_wait {
	struct dtss_cpp_node *node;
	struct dtss_cpp_call *call;
	uint64_t task;         /* the newest retry so far */
	struct cpp_task *last; /* receives each read */
	int has_ended;
	unsigned stops; /* of the node, when the wait began */
	int is_stopped;
	uint64_t heard_ns; /* when the task's cell was last reachable */
	uint8_t store[DTSS_IDENTITY_LEN];
};

/* A wait that begins after the last handler has returned is that of an ordinary client. */
int cpp_wait_is_stopped(struct cpp_wait *wait, const struct dtss_cpp_node *node)
{
	if (wait->node != node)
		return 0;
	wait->is_stopped |= node->stops != wait->stops || (node->stopped && node->running > 0);
	return wait->is_stopped;
}

static void cpp_store_identity(struct hub *hub, uint8_t ret_identity[DTSS_IDENTITY_LEN])
{
	struct dtss_node_info info = { .size = sizeof info };

	pthread_mutex_lock(&hub->lock);
	dtss_node_info(hub->node, &info);
	pthread_mutex_unlock(&hub->lock);
	memcpy(ret_identity, info.identity, DTSS_IDENTITY_LEN);
}

/* The task of an unreachable cell counts as unfinished for a while. */
static int cpp_wait_read(struct cpp_wait *wait)
{
	const int rc = cpp_latest(wait->node, wait->task, wait->last, wait->call);
	const uint64_t now_ns = dtss_now().mono_ns;
	uint8_t store[DTSS_IDENTITY_LEN];

	cpp_store_identity(wait->node->hub, store);
	if (memcmp(store, wait->store, sizeof store) != 0) /* A new in-memory store reuses task IDs. */
		return cpp_fail_about(wait->call, DTSS_E_REPLACED, "");
	if (rc == DTSS_E_NOT_LEADER && wait->call->reason == DTSS_REASON_CELL_UNAVAILABLE)
		return now_ns - wait->heard_ns < DTSS_LINK_PATIENCE_MS * NS_PER_MS ? 0 : rc;
	if (rc < 0)
		return rc;
	wait->heard_ns = now_ns;
	wait->task = wait->last->task.id;
	wait->has_ended = dtss_task_state_terminal(wait->last->task.state);
	return 0;
}

/* For hub_await(). After a stop, the task may never start, so the wait fails unless this node is running the task. */
static int cpp_wait_must_sleep(void *ctx)
{
	struct cpp_wait *wait = ctx;
	struct dtss_cpp_node *node = wait->node;
	const uint64_t watched = wait->task;
	const int gives_up = cpp_wait_is_stopped(wait, node) && !cpp_is_running(node, watched);
	const int rc = cpp_wait_read(wait);

	if (rc == DTSS_E_UNKNOWN && cpp_wait_is_stopped(wait, node))
		return cpp_fail_about(wait->call, DTSS_E_CLOSED,
				      "the node was stopped, and the scheduler is not responding");
	if (rc < 0 || wait->has_ended || wait->task != watched)
		return rc;
	if (gives_up)
		return cpp_fail(wait->call, DTSS_E_CLOSED,
				"stopped waiting for task %" PRIu64 " because the node was stopped", watched);
	return 1;
}

/* Waits until wait->task has ended or has been replaced by a retry. own is the waiting attempt, if this node runs it. */
static int cpp_wait_for_one(struct cpp_wait *wait, const struct cpp_attempt *own)
{
	struct hub *hub = wait->node->hub;
	struct hub_handler_wait watch = { .task = wait->task,
					  .waiter = own != NULL ? own->view.task : 0,
					  .deadline_ns = DTSS_NEVER,
					  .handles = cpp_handles,
					  .ctx = wait->node,
					  .peers_ms = CPP_PEERS_MS };
	int rc, ms = CPP_REREAD_MS_MIN;

	if (own != NULL)
		hub_handler_wait_begin(hub, &watch);
	while ((rc = hub_await(hub, watch.task, ms, cpp_wait_must_sleep, wait)) >= 0 && !wait->has_ended &&
	       wait->task == watch.task) {
		const int needs_check = own != NULL && dtss_now().mono_ns >= watch.check_ns;

		if (needs_check && hub_handler_wait_is_deadlocked(hub, &watch)) {
			rc = cpp_fail(wait->call, DTSS_E_STATE,
				      "waiting for task %" PRIu64 " would deadlock, because every worker thread is "
				      "waiting; start more threads, or use a dependency instead of waiting",
				      watch.task);
			break;
		}
		ms = 2 * ms < CPP_REREAD_MS_MAX ? 2 * ms : CPP_REREAD_MS_MAX;
	}
	if (own != NULL)
		hub_handler_wait_end(hub, &watch);
	return rc < 0 ? rc : 0;
}

/* Fails if the task needs the calling handler's own task, or a limit that it holds. The wait itself reports other errors. */
static int cpp_check_wait(struct dtss_cpp_node *node, uint64_t task, struct dtss_cpp_call *call)
{
	const struct cpp_attempt *caller = cpp_calling_attempt(node);
	char message[HUB_MESSAGE_MAX];

	if (caller == NULL)
		return 0;
	if (hub_wait_is_cycle(node->hub, caller->view.task, task))
		return cpp_fail(call, DTSS_E_STATE,
				"waiting for task %" PRIu64 " would deadlock, because it cannot finish before the "
				"waiting task %" PRIu64,
				task, caller->view.task);
	if (hub_wait_check(node->hub, task, caller->view.task, caller->view.fence, message))
		return cpp_fail(call, DTSS_E_STATE, "%s", message);
	return 0;
}

static int cpp_wait_for(struct dtss_cpp_node *node, uint64_t task, struct cpp_task *ret_end, struct dtss_cpp_call *call)
{
	struct cpp_wait wait = { .node = node, .call = call, .task = task, .last = ret_end, .stops = node->stops };
	struct cpp_attempt *own = cpp_own_attempt(node);
	const struct cpp_scope *outer = cpp_scope_get();
	struct cpp_scope scope = *outer;
	int rc = cpp_check_wait(node, task, call);

	wait.heard_ns = dtss_now().mono_ns;
	cpp_store_identity(node->hub, wait.store);
	scope.wait = &wait;
	cpp_scope_set(&scope);
	while (rc == 0 && !wait.has_ended)
		rc = cpp_wait_for_one(&wait, own);
	cpp_scope_set(outer);
	if (rc == DTSS_E_CLOSED && own != NULL)
		own->job.interrupted = 1;
	return rc;
}

/* ---- waits that suspend a durable handler ---- */

static int cpp_await(struct dtss_cpp_node *node, const uint64_t *tasks, size_t count, struct dtss_cpp_call *call)
{
	dtss_task_id *ids = calloc(count + 1, sizeof *ids);
	struct hub_problem problem;
	int rc;

	if (ids == NULL)
		return cpp_fail_about(call, DTSS_E_NOMEM, "");
	for (size_t i = 0; i < count; i++)
		ids[i].v = tasks[i];
	rc = hub_job_await(cpp_calling_job(node), node->hub, ids, count, -1, &problem);
	free(ids);
	return cpp_fail_problem(call, rc, &problem);
}

static int cpp_awaited_state(struct dtss_cpp_node *node, uint64_t task, struct dtss_cpp_call *call)
{
	const struct dtss_step_record *record;
	struct hub_problem problem;
	uint32_t state;
	const int rc = hub_job_outcome(cpp_calling_job(node), task, &record, &state, &problem);

	if (rc < 0 && rc != DTSS_E_FAILED)
		return cpp_fail_problem(call, rc, &problem);
	if (rc < 0 && call->on_value != NULL)
		call->on_value(call->ctx, problem.message, strlen(problem.message));
	return (int)state;
}

static int cpp_awaited_result(struct dtss_cpp_node *node, uint64_t task, struct dtss_cpp_call *call)
{
	const struct dtss_step_record *record;
	struct hub_problem problem;
	uint32_t state;
	char *result;
	size_t len;
	int rc = hub_job_outcome(cpp_calling_job(node), task, &record, &state, &problem);

	if (rc == DTSS_E_FAILED)
		return cpp_fail(call, DTSS_E_STATE, "%s", problem.message);
	if (rc < 0)
		return cpp_fail_problem(call, rc, &problem);
	len = record->value_len;
	result = calloc(len + 1, 1);
	if (result == NULL || inputs_remove_zones(memcpy(result, record->value, len), &len) < 0)
		rc = cpp_fail_about(call, DTSS_E_NOMEM, "");
	else if (call->on_value != NULL)
		call->on_value(call->ctx, result, len);
	free(result);
	return rc;
}

/* ---- both kinds ---- */

int dtss_private_cpp_wait(struct dtss_cpp_node *node, uint64_t task, struct dtss_cpp_call *call)
{
	int rc = cpp_enter(&node, call);
	struct cpp_task end;

	if (rc < 0)
		return rc;
	if (!hub_job_suspends(cpp_calling_job(node)))
		return cpp_leave(node, cpp_wait_for(node, task, &end, call));
	rc = cpp_await(node, &task, 1, call);
	return cpp_leave(node, rc < 0 ? rc : cpp_awaited_state(node, task, call));
}

int dtss_private_cpp_results(struct dtss_cpp_node *node, const uint64_t *tasks, size_t count,
			     struct dtss_cpp_call *call)
{
	struct cpp_task end = { 0 }, failed = { 0 };
	int rc = cpp_enter(&node, call);

	if (rc < 0)
		return rc;
	if (hub_job_suspends(cpp_calling_job(node))) {
		rc = cpp_await(node, tasks, count, call);
		for (size_t i = 0; i < count && rc == 0; i++)
			rc = cpp_awaited_result(node, tasks[i], call);
		return cpp_leave(node, rc);
	}
	for (size_t i = 0; i < count && rc == 0; i++) {
		rc = cpp_wait_for(node, tasks[i], &end, call);
		if (rc < 0 || failed.task.id != 0)
			continue;
		if (end.task.state == DTSS_TASK_SUCCEEDED)
			rc = cpp_read_result(node, end.task.id, call);
		else
			failed = end;
	}
	return cpp_leave(node, rc == 0 && failed.task.id != 0 ? cpp_fail_unsuccessful(node, &failed, call) : rc);
}
