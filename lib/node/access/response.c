/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "codec/spec.h"
#include "node/access/access.h"

/* Filters and redacts a successful response. Everything that it points to is a copy in the request's arena. */

int node_access_lists(const struct node_request *r, const struct dtss_task_view *task)
{
	const struct dtss_principal *p = r->principal;

	if (dtss_principal_may_task(p, DTSS_RIGHT_READ, task))
		return 1;
	/* An application worker looks at its queues to learn which tags it needs, and whether any work is left. */
	return p->role == DTSS_ROLE_WORKER && task->state >= DTSS_TASK_DELAYED && task->state <= DTSS_TASK_RUNNING &&
	       dtss_principal_may_queue(p, DTSS_RIGHT_WORK, task->spec->queue);
}

/* task is NULL for the specification of a schedule. */
static void response_redact(const struct dtss_principal *p, struct dtss_task_spec *spec,
			    const struct dtss_task_view *task)
{
	const struct dtss_task_spec whole = *spec;

	dtss_principal_redact(p, spec, (struct dtss_pair *)spec->env);
	/* A worker has got the payload of its attempts, and could get that of a ready task by taking it. */
	if (p->role == DTSS_ROLE_WORKER && task != NULL &&
	    (task->state == DTSS_TASK_READY || dtss_principal_may_task(p, DTSS_RIGHT_WORK, task))) {
		spec->payload = whole.payload;
		spec->payload_len = whole.payload_len;
	}
}

static void response_for_release_2(const struct dtss_principal *p, struct dtss_task_spec *spec,
				   const struct dtss_task_view *task)
{
	(void)p;
	(void)task;
	spec_strip_for_release_2(spec);
}

static void response_each_spec(struct node_request *r,
			       void (*change)(const struct dtss_principal *p, struct dtss_task_spec *spec,
					      const struct dtss_task_view *task))
{
	const struct dtss_answer *a = &r->answer;

	if (a->type == DTSS_REQUEST_GET) {
		change(r->principal, (struct dtss_task_spec *)a->u.task->spec, a->u.task);
	} else if (a->type == DTSS_REQUEST_LIST || a->type == DTSS_REQUEST_FIND) {
		for (size_t i = 0; i < a->u.list.count; i++)
			change(r->principal, (struct dtss_task_spec *)a->u.list.tasks[i]->spec, a->u.list.tasks[i]);
	} else if (a->type == DTSS_REQUEST_SCHEDULE && a->u.schedules.views != NULL) {
		for (size_t i = 0; i < a->u.schedules.count; i++) {
			const struct dtss_schedule *def = a->u.schedules.views[i].schedule;

			for (size_t k = 0; k < plan_task_count(def); k++)
				change(r->principal, (struct dtss_task_spec *)&def->task[k], NULL);
		}
	}
}

static void response_workers(struct node_request *r)
{
	struct dtss_worker_view *workers = (struct dtss_worker_view *)r->answer.u.workers.workers;
	size_t count = 0;

	for (size_t i = 0; i < r->answer.u.workers.count; i++)
		if (dtss_principal_may_worker(r->principal, DTSS_RIGHT_READ, &workers[i]))
			workers[count++] = workers[i];
	r->answer.u.workers.count = count;
}

/* The engine counts tasks by queue since it was loaded. Its other counters cannot be attributed to queues, and stay 0. */
static void response_stats(struct dtss_node *n, const struct dtss_principal *p, struct dtss_stats *stats)
{
	struct dtss_queue_stats queue = { .size = sizeof queue };
	struct dtss_worker_view worker = { .name = NULL };

	*stats = (struct dtss_stats){ .size = sizeof *stats, .seq = stats->seq, .epoch = stats->epoch };
	for (size_t i = 0; dtss_sched_queue_stats(n->sched, i, &queue) == 0; i++) {
		if (queue.queue == NULL || !dtss_principal_may_queue(p, DTSS_RIGHT_READ, queue.queue))
			continue;
		for (uint32_t state = 0; state < DTSS_TASK_STATES; state++) {
			const int is_total = state == DTSS_TASK_NEW || dtss_task_state_terminal(state);

			(is_total ? stats->totals : stats->live)[state] += queue.tasks[state];
		}
	}
	while (dtss_sched_worker_next(n->sched, worker.name, &worker) == 0) {
		if (!dtss_principal_may_worker(p, DTSS_RIGHT_READ, &worker))
			continue;
		stats->workers[worker.status]++;
		stats->slots += worker.status == DTSS_WORKER_ONLINE ? worker.max_tasks : 0;
		stats->used += worker.status == DTSS_WORKER_ONLINE ? worker.used : 0;
	}
}

static int response_sees_tag(struct dtss_node *n, const struct dtss_principal *p, const char *tag)
{
	struct dtss_worker_view worker = { .name = NULL };

	while (dtss_sched_worker_next(n->sched, worker.name, &worker) == 0)
		for (size_t i = 0; i < worker.tag_count; i++)
			if (strcmp(worker.tags[i], tag) == 0 && dtss_principal_may_worker(p, DTSS_RIGHT_READ, &worker))
				return 1;
	return 0;
}

/* The engine suggests a similar tag of any worker, at the end of its text. That may name another team's host or user. */
static void response_explanation(struct dtss_node *n, const struct dtss_principal *p, struct dtss_explanation *e)
{
	char *hint;

	if (e->near == NULL || response_sees_tag(n, p, e->near))
		return;
	e->near = NULL;
	hint = strstr(e->text, " (did you mean ");
	if (hint != NULL)
		*hint = '\0';
}

void node_access_response(struct dtss_node *n, struct node_request *r)
{
	const struct dtss_principal *p = r->principal;

	if (r->answer.type == DTSS_REQUEST_WORKERS)
		response_workers(r);
	else if (r->answer.type == DTSS_REQUEST_STATS && !access_manages(p) && p->queue_count > 0)
		response_stats(n, p, (struct dtss_stats *)r->answer.u.stats);
	else if (r->answer.type == DTSS_REQUEST_EXPLAIN && !access_reads_all(p))
		response_explanation(n, p, (struct dtss_explanation *)r->answer.u.explanation);
	else
		response_each_spec(r, response_redact);
}

void node_access_for_release_2(struct node_request *r)
{
	/* The text still gives the real reason. */
	if (r->answer.type == DTSS_REQUEST_EXPLAIN && r->answer.u.explanation->why > DTSS_WHY_GROUP)
		((struct dtss_explanation *)r->answer.u.explanation)->why = DTSS_WHY_BUSY;
	response_each_spec(r, response_for_release_2);
}
