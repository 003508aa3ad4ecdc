/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "codec/body/body.h"
#include "core/driver.h"
#include "node/kernel/cluster/gate.h"
#include "node/ops/ops.h"

/* The operations on workers, and the statistics. Responses about volatile state do not wait for a commit. */

/* A reason is visible only while its worker is drained or cordoned. It is stored first, so an error changes nothing visible. */
static int worker_store_reason(struct dtss_node *n, struct dtss_time now, const char *worker, const char *reason)
{
	struct dtss_worker_health health = { 0 };
	const int is_known = dtss_sched_worker_health(n->sched, worker, &health) == 0;
	char name[WORKER_REASON_BYTES];
	int rc;

	if ((reason == NULL && health.reason != NULL) || strlen(worker) > DTSS_NAME_LEN_MAX)
		return 0;
	if (reason != NULL && reason[0] != '\0' && is_known)
		return node_engine_put(n, now, worker_reason_name(name, worker), reason, strlen(reason) + 1);
	rc = node_engine_put(n, now, worker_reason_name(name, worker), NULL, 0);
	return rc == DTSS_E_NOT_FOUND ? 0 : rc;
}

static void worker_control(struct dtss_node *n, struct dtss_time now, struct node_request *r, const char *worker,
			   int (*change)(struct dtss_node *n, struct dtss_time now, const char *worker))
{
	int rc;

	if (worker == NULL) {
		node_answer_invalid(n, r, "worker", "the name of a worker");
		return;
	}
	rc = worker_store_reason(n, now, worker, r->mark);
	if (rc == 0)
		rc = change(n, now, worker);
	if (rc == 0) /* This removes a reason that is no longer visible. After an error, the next request does. */
		(void)worker_store_reason(n, now, worker, NULL);
	node_answer_engine(n, r, rc, dtss_sched_seq(n->sched));
}

void node_op_drain(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		   const struct dtss_request *request)
{
	worker_control(n, now, r, request->u.worker, node_engine_drain);
}

void node_op_cordon(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		    const struct dtss_request *request)
{
	worker_control(n, now, r, request->u.worker, node_engine_cordon);
}

void node_op_uncordon(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		      const struct dtss_request *request)
{
	worker_control(n, now, r, request->u.worker, node_engine_uncordon);
}

void node_op_forget(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		    const struct dtss_request *request)
{
	worker_control(n, now, r, request->u.worker, node_engine_forget);
}

/* It counts at once, so the room for the answer comes first. */
void node_op_place(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		   const struct dtss_request *request)
{
	char *worker = keep_take(&r->keep, DTSS_NAME_LEN_MAX + 1);
	char *address = keep_take(&r->keep, DTSS_ADDRESS_LEN_MAX + 1);
	struct dtss_placement placement = { 0 };
	int rc;

	if (r->keep.failed) {
		node_answer(n, r, DTSS_E_NOMEM, 0);
		return;
	}
	rc = node_engine_place(n, now, request->u.place.tags, request->u.place.tag_count, &placement);
	if (rc == 0) {
		DTSS_ASSERT(strlen(placement.worker) <= DTSS_NAME_LEN_MAX);
		memcpy(worker, placement.worker, strlen(placement.worker) + 1);
		r->answer.u.placement.worker = worker;
		if (placement.address != NULL) {
			DTSS_ASSERT(strlen(placement.address) <= DTSS_ADDRESS_LEN_MAX);
			memcpy(address, placement.address, strlen(placement.address) + 1);
			r->answer.u.placement.address = address;
		}
	}
	node_answer_engine(n, r, rc, 0); /* a reservation is never stored */
}

/* Only a heartbeat that made a durable change, such as the first one, waits for the store. */
void node_op_heartbeat(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		       const struct dtss_request *request)
{
	const struct dtss_heartbeat *heartbeat = request->u.heartbeat;
	uint64_t before = node_engine_seq(n);
	int rc;

	if (heartbeat == NULL) {
		node_answer_invalid(n, r, "heartbeat", "a heartbeat");
		return;
	}
	rc = node_engine_heartbeat(n, now, heartbeat);
	if (rc == 0)
		node_answer(n, r, 0, node_engine_seq(n) != before ? node_engine_seq(n) : 0);
	else
		node_answer_engine(n, r, rc, dtss_sched_seq(n->sched));
}

void node_op_describe_worker(struct dtss_node *n, struct dtss_time now, struct node_request *r,
			     const struct dtss_request *request)
{
	struct dtss_worker_description description;
	struct dtss_problem problem;
	int rc = request_check_description(request, &problem);

	(void)now;
	if (rc < 0) {
		node_answer_problem(n, r, rc, &problem);
		return;
	}
	(void)size_import(&description, sizeof description, request->u.description);
	rc = description_set(n->sched, &description);
	if (rc == DTSS_E_NOT_FOUND)
		node_answer_error(n, r, rc, "worker", "the name of a worker that has sent a heartbeat");
	else if (rc == DTSS_E_STALE)
		node_answer_error(n, r, rc, "incarnation", "the incarnation in the worker's latest heartbeat");
	else
		node_answer(n, r, rc, 0);
}

static size_t node_workers_count(struct dtss_node *n)
{
	struct dtss_stats stats = { .size = sizeof stats };
	size_t count = 0;
	int i;

	dtss_sched_stats(n->sched, &stats);
	for (i = 0; i < DTSS_WORKER_STATUSES; i++)
		count += stats.workers[i];
	return count;
}

void node_op_workers(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		     const struct dtss_request *request)
{
	size_t cap = node_workers_count(n), count = 0;
	struct dtss_worker_view *workers = keep_array(&r->keep, cap, sizeof *workers);
	struct dtss_worker_health *health = keep_array(&r->keep, cap, sizeof *health);
	struct dtss_worker_process *processes = keep_array(&r->keep, cap, sizeof *processes);
	struct dtss_worker_view view;
	const char *after = NULL;

	(void)now, (void)request;
	while (count < cap && !r->keep.failed) {
		memset(&view, 0, sizeof view);
		if (dtss_sched_worker_next(n->sched, after, &view) != 0)
			break;
		keep_worker(&r->keep, &workers[count], &view);
		(void)dtss_sched_worker_health(n->sched, view.name, &health[count]);
		health[count].reason = keep_string(&r->keep, health[count].reason);
		processes[count] = description_get(n->sched, view.name);
		processes[count].host = keep_string(&r->keep, processes[count].host);
		after = workers[count++].name;
	}
	r->answer.u.workers.workers = workers;
	r->answer.u.workers.health = health;
	r->answer.u.workers.processes = processes;
	r->answer.u.workers.count = count;
	node_answer(n, r, 0, 0);
}

void node_op_stats(struct dtss_node *n, struct dtss_time now, struct node_request *r,
		   const struct dtss_request *request)
{
	struct dtss_stats *stats = keep_take(&r->keep, sizeof *stats);

	(void)now, (void)request;
	if (stats != NULL) {
		stats->size = sizeof *stats;
		dtss_sched_stats(n->sched, stats);
		r->answer.u.stats = stats;
	}
	node_answer(n, r, 0, 0);
}
