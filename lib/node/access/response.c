/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "codec/spec.h"
#include "node/access/access.h"

/* Filters and redacts a successful response. Everything that it points to is a copy in the request's arena. */

void node_access_hide_shared(struct dtss_pair *variable)
{
	if (strcmp(variable->name, "DTSS_UMASK") != 0)
		variable->value = "";
}

/* Before the first token, the server's own admins submitted tasks without an owner. */
static int response_is_former_owner(const struct dtss_principal *p, const struct dtss_task_spec *spec)
{
	return spec->owner == NULL && p->role == DTSS_ROLE_ADMIN &&
	       strncmp(p->name, DTSS_TOKEN_RESERVED, strlen(DTSS_TOKEN_RESERVED)) == 0;
}

/* Puts the shared environment of whole back into a redacted specification, with its values or only with its names. */
static void response_shared_env(struct dtss_task_spec *spec, const struct dtss_task_spec *whole, int shows_values)
{
	spec->shared_env = whole->shared_env;
	spec->shared_env_count = whole->shared_env_count;
	for (size_t i = 0; !shows_values && i < spec->shared_env_count; i++)
		node_access_hide_shared((struct dtss_pair *)&spec->shared_env[i]);
}

/* task is NULL for the specification of a schedule. */
static void response_redact(const void *principal, struct dtss_task_spec *spec, const struct dtss_task_view *task)
{
	const struct dtss_principal *p = principal;
	const struct dtss_task_spec whole = *spec;

	dtss_principal_redact(p, spec, (struct dtss_pair *)spec->env);
	if (spec->shared_env_count < whole.shared_env_count)
		response_shared_env(spec, &whole, response_is_former_owner(p, spec));
	/* A worker has got the payload of its attempts, and could get that of a ready task by taking it. */
	if (p->role == DTSS_ROLE_WORKER && task != NULL &&
	    (task->state == DTSS_TASK_READY || dtss_principal_may_task(p, DTSS_RIGHT_WORK, task))) {
		spec->payload = whole.payload;
		spec->payload_len = whole.payload_len;
	}
}

/* A dry run compares the owner's workflows with their files, so its reader sees them as an operator does. */
static void response_owner_schedules(struct node_request *r)
{
	for (size_t i = 0; r->answer.u.schedules.views != NULL && i < r->answer.u.schedules.count; i++) {
		const struct dtss_schedule *def = r->answer.u.schedules.views[i].schedule;
		struct dtss_task_spec *tasks = (struct dtss_task_spec *)def->task;

		for (size_t k = 0; k < plan_task_count(def); k++) {
			const struct dtss_task_spec whole = tasks[k];

			spec_redact(&tasks[k], def->task_count > 0 ? SPEC_ACCESS_PRIVATE : SPEC_ACCESS_COMMAND,
				    (struct dtss_pair *)tasks[k].env);
			response_shared_env(&tasks[k], &whole, 0);
		}
	}
}

static void response_workers(struct node_request *r)
{
	struct dtss_worker_view *workers = (struct dtss_worker_view *)r->answer.u.workers.workers;
	struct dtss_worker_health *health = (struct dtss_worker_health *)r->answer.u.workers.health;
	struct dtss_worker_process *processes = (struct dtss_worker_process *)r->answer.u.workers.processes;
	size_t count = 0;

	for (size_t i = 0; i < r->answer.u.workers.count; i++) {
		if (!dtss_principal_may_worker(r->principal, DTSS_RIGHT_READ, &workers[i]))
			continue;
		if (health != NULL)
			health[count] = health[i];
		if (health != NULL && r->principal->role > DTSS_ROLE_OPERATOR)
			health[count].task.v = 0; /* It may be somebody else's task. */
		if (processes != NULL)
			processes[count] = processes[i];
		workers[count++] = workers[i];
	}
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

/* The fourth member of ACCESS() in the table of request types. */
enum response_show { SHOW_ALL, SHOW_SPECS, SHOW_WORKERS, SHOW_STATS };

void node_access_response(struct dtss_node *n, struct node_request *r)
{
#define ACCESS(roles, purpose, admit, show) SHOW_##show
#define X(name, flags, encoding, access, audit, route, handler) [DTSS_REQUEST_##name] = (access),
	static const uint8_t shows[] = { REQUEST_TYPES(X) };
#undef X
#undef ACCESS
	const struct dtss_principal *p = r->principal;
	const uint8_t show = shows[r->answer.type];

	if (r->answer.type == DTSS_REQUEST_SCHEDULE && access_reads_owner(p))
		response_owner_schedules(r);
	else if (show == SHOW_SPECS)
		node_answer_each_spec(r, response_redact, p);
	else if (show == SHOW_WORKERS)
		response_workers(r);
	else if (show == SHOW_STATS && !access_manages(p) && p->queue_count > 0)
		response_stats(n, p, (struct dtss_stats *)r->answer.u.stats);
}
