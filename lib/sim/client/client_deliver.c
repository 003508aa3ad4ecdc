/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <string.h>
#include "sim/sim.h"

/* A call, where it arrives: made into a request; and its answer, made into what goes back. */
#define INVALID_KINDS 7

/* The bytes of an attempt's log: so a reader knows whether they are that attempt's. */
static void deliver_log_bytes(uint8_t *bytes, size_t len, uint64_t fence, uint64_t offset)
{
	size_t i;

	for (i = 0; i < len; i++)
		bytes[i] = (uint8_t)(fence * 31 + offset + i);
}

static int deliver(struct sim *s, uint32_t scheduler, struct dtss_request *r)
{
	return link_request(s, scheduler, r);
}

static int deliver_submit(struct sim *s, uint32_t scheduler, struct sim_job *job, uint32_t count,
			  enum client_variant variant, struct dtss_request *r)
{
	struct client_spec made[SIM_GROUP_MAX];
	struct dtss_task_spec specs[SIM_GROUP_MAX];
	uint32_t i;

	DTSS_ASSERT(count >= 1 && count <= SIM_GROUP_MAX);
	for (i = 0; i < count; i++) {
		client_spec(&job[i], variant, &made[i]);
		client_spec_note(s, &job[i], variant, &made[i]);
		specs[i] = made[i].spec;
	}
	r->type = DTSS_REQUEST_SUBMIT;
	r->u.submit.specs = specs;
	r->u.submit.count = count;
	r->workflow = client_job_workflow(s, job, count);
	return deliver(s, scheduler, r);
}

/* S24, S25: what cannot be right is refused, and leaves no trace. */
static int deliver_invalid(struct sim *s, uint32_t scheduler, const struct sim_job *job, uint32_t kind,
			   struct dtss_request *r)
{
	static const uint8_t both_fail[] = { DTSS_AFTER_NOTOK, DTSS_AFTER_NOTOK };
	struct dtss_sched *sched = dtss_node_sched(s->schedulers[scheduler].node);
	uint64_t before = sched ? dtss_sched_digest_all(sched) : 0;
	struct client_spec made;
	int error;

	client_spec(job, CLIENT_PLAIN, &made);
	made.spec.key = NULL;
	if (kind == 0)
		made.spec.retry.attempts_max = DTSS_ATTEMPTS_MAX + 1;
	if (kind == 1)
		made.spec.tag_count = DTSS_TASK_TAGS_MAX + 1;
	if (kind == 2)
		made.spec.retry.multiplier_milli = 1;
	if (kind == 3)
		made.spec.timeout_ms = DTSS_DURATION_MS_MAX + 1;
	if (kind >= 4) {
		made.after[0].task.v = kind == 4 ? DTSS_TASK_ID_MAX : 0;
		made.spec.after_count = 1;
		made.spec.debounce = NULL;
		made.spec.debounce_ms = made.spec.debounce_max_ms = 0;
	}
	if (kind == 6) { /* The task would miss a failure of only one of its dependencies. */
		made.after[0].task.v = 1;
		made.after[1].task.v = 2;
		made.spec.after_when = both_fail;
		made.spec.after_count = 2;
		made.spec.allow = 0;
	}
	r->type = DTSS_REQUEST_SUBMIT;
	r->u.submit.specs = &made.spec;
	r->u.submit.count = 1;
	error = dtss_node_request(s->schedulers[scheduler].node, clock_now(s, SIM_PLACE_SCHEDULERS + scheduler), r);
	/* it may find just then that it no longer leads */
	if (sched && dtss_node_sched(s->schedulers[scheduler].node) == sched && dtss_sched_digest_all(sched) != before)
		sim_violate(s, "S25", "a refused request changed the scheduler's state", kind, job->number);
	return error;
}

static int deliver_log(struct sim *s, uint32_t scheduler, const struct sim_call *call, const struct sim_job *job,
		       struct dtss_request *r)
{
	uint8_t bytes[256];

	r->type = call->ask == ASK_LOG_APPEND ? DTSS_REQUEST_LOG_APPEND : DTSS_REQUEST_LOG_READ;
	if (call->ask == ASK_LOG_READ) {
		r->u.log_read.task.v = job->id;
		r->u.log_read.chunk.stream = 1;
		r->u.log_read.chunk.len = sizeof bytes;
		return deliver(s, scheduler, r);
	}
	deliver_log_bytes(bytes, call->kind, call->arg, call->more);
	r->u.log_append.task.v = job->id;
	r->u.log_append.chunk.fence = call->arg;
	r->u.log_append.chunk.stream = 1;
	r->u.log_append.chunk.offset = call->more;
	r->u.log_append.chunk.data = bytes;
	r->u.log_append.chunk.len = call->kind;
	return deliver(s, scheduler, r);
}

int client_removes_all(const struct sim_job *job)
{
	return job->number % 2 == 0;
}

static int deliver_remove_all(struct sim *s, uint32_t scheduler, const struct sim_job *job, struct dtss_request *r)
{
	struct dtss_task_query query;
	struct client_spec made;
	struct dtss_many many;

	memset(&query, 0, sizeof query);
	memset(&many, 0, sizeof many);
	client_spec(job, CLIENT_PLAIN, &made);
	query.size = sizeof query;
	query.name = made.name;
	many.size = sizeof many;
	many.verb = DTSS_REQUEST_REMOVE;
	many.query = &query;
	r->type = DTSS_REQUEST_MANY;
	r->u.many = &many;
	return deliver(s, scheduler, r);
}

static int deliver_task(struct sim *s, uint32_t scheduler, const struct sim_call *call, struct sim_job *job,
			struct dtss_request *r)
{
	static const uint32_t types[SIM_ASKS] = {
		[ASK_GET] = DTSS_REQUEST_GET,      [ASK_CANCEL] = DTSS_REQUEST_CANCEL,
		[ASK_HOLD] = DTSS_REQUEST_HOLD,    [ASK_RELEASE] = DTSS_REQUEST_RELEASE,
		[ASK_RETRY] = DTSS_REQUEST_RETRY,  [ASK_EXPLAIN] = DTSS_REQUEST_EXPLAIN,
		[ASK_REMOVE] = DTSS_REQUEST_REMOVE
	};
	struct dtss_retry_change change;

	if (call->ask == ASK_REMOVE && client_removes_all(job))
		return deliver_remove_all(s, scheduler, job, r);
	r->type = types[call->ask];
	r->u.task.v = call->ask == ASK_RETRY && call->arg ? call->arg : job->id;
	if (call->ask == ASK_RETRY && client_changes_retries(s))
		r->change = client_change(job, &change);
	if (client_stops_in_bulk(s, call))
		return client_bulk_deliver(s, scheduler, r);
	if (client_promotes(s, call))
		r->type = DTSS_REQUEST_PROMOTE;
	else if (call->ask == ASK_EXPLAIN && client_changes_timeouts(s))
		client_timeout_swap(call, r);
	else if (call->ask == ASK_EXPLAIN)
		client_priority_swap(s, r);
	return deliver(s, scheduler, r);
}

static int deliver_placement(struct sim *s, uint32_t scheduler, const struct sim_call *call, struct dtss_request *r)
{
	static const char *const tags[] = { "one", "two" };
	struct dtss_heartbeat hb;
	char name[8];

	if (call->ask == ASK_PLACE) {
		r->type = DTSS_REQUEST_PLACE;
		r->u.place.tags = call->kind & 1 ? tags : tags + 1;
		r->u.place.tag_count = call->kind >= 2 ? 1 + (call->kind & 1) : 0;
		return deliver(s, scheduler, r);
	}
	memset(&hb, 0, sizeof hb);
	snprintf(name, sizeof name, "p%u", (unsigned)call->index);
	hb.size = sizeof hb;
	hb.name = name;
	hb.kind = DTSS_WORKER_PLACEMENT;
	hb.max_tasks = call->more;
	hb.address = "host:1";
	hb.tags = tags;
	hb.tag_count = call->kind % 3;
	r->type = DTSS_REQUEST_HEARTBEAT;
	r->u.heartbeat = &hb;
	return deliver(s, scheduler, r);
}

/*
 * Describes a worker's current or previous incarnation. The host is the worker's name and the process ID is the incarnation,
 * so that the checker can tell whose description is listed. Nothing is drawn, so all runs keep their choices.
 */
static int deliver_description(struct sim *s, uint32_t scheduler, const struct sim_call *call, struct dtss_request r)
{
	const struct sim_worker *w = &s->workers[call->index];
	const uint64_t incarnation = w->incarnation - (call->serial % 5 == 0);
	const struct dtss_worker_description description = {
		sizeof description, w->name, incarnation, { .host = w->name, .pid = incarnation }
	};

	r.type = DTSS_REQUEST_DESCRIBE_WORKER;
	r.u.description = &description;
	return deliver(s, scheduler, &r);
}

static int deliver_other(struct sim *s, uint32_t scheduler, const struct sim_call *call, struct dtss_request *r)
{
	char queue[4];

	switch (call->ask) {
	case ASK_DRAIN:
	case ASK_CORDON:
	case ASK_UNCORDON:
		r->type = call->ask == ASK_DRAIN  ? DTSS_REQUEST_DRAIN :
			  call->ask == ASK_CORDON ? DTSS_REQUEST_CORDON :
						    DTSS_REQUEST_UNCORDON;
		r->u.worker = s->workers[call->index].name;
		break;
	case ASK_FORGET: /* A careful operator declares only a dead machine dead. */
		if (s->workers[call->index].agent)
			return DTSS_E_STATE;
		r->type = DTSS_REQUEST_FORGET;
		r->u.worker = s->workers[call->index].name;
		break;
	case ASK_FREE:
		r->type = DTSS_REQUEST_RELEASE;
		r->u.task.v = call->arg;
		break;
	case ASK_LIST:
		snprintf(queue, sizeof queue, "q%u", (unsigned)call->kind);
		r->type = DTSS_REQUEST_LIST;
		r->u.list.after = call->arg;
		r->u.list.limit = call->more;
		r->u.list.queue = call->kind < SIM_QUEUES ? queue : NULL;
		break;
	case ASK_WORKERS:
		r->type = DTSS_REQUEST_WORKERS;
		break;
	case ASK_DESCRIBE:
		return deliver_description(s, scheduler, call, *r);
	case ASK_STATS:
		r->type = DTSS_REQUEST_STATS;
		break;
	case ASK_SCHEDULE:
		return client_schedule_deliver(s, scheduler, call, r);
	case ASK_FILE:
		return client_file_deliver(s, scheduler, call, r);
	case ASK_LIMIT:
		return client_limit_deliver(s, scheduler, call, r);
	case ASK_ACCESS:
		return client_access_deliver(s, scheduler, call, r);
	case ASK_RUN:
		return client_run_deliver(s, scheduler, call, r);
	case ASK_ARRAY:
		return client_array_deliver(s, scheduler, call, r);
	default:
		return deliver_placement(s, scheduler, call, r);
	}
	return deliver(s, scheduler, r);
}

int client_deliver(struct sim *s, uint32_t scheduler, const struct sim_call *call, uint64_t token)
{
	struct sim_job *job = &s->clients[call->client].jobs[call->ask < ASK_DRAIN ? call->index : 0];
	struct client_once once;
	struct dtss_request r;

	if (call->ask == ASK_FORK)
		return client_fork_deliver(s, scheduler, call, token);
	memset(&r, 0, sizeof r);
	r.size = sizeof r;
	r.token = token;
	r.once = client_once(s, call, job, &once);
	r.principal = client_owner(s, call->ask);
	judge_asked(s, scheduler, call, token);
	switch (call->ask) {
	case ASK_SUBMIT:
		if (job->submitter_state != SUBMITTER_DROPPED)
			r.submitter = job->submitter;
		return deliver_submit(s, scheduler, job, job->group, CLIENT_PLAIN, &r);
	case ASK_AGAIN:
		return deliver_submit(s, scheduler, job, 1, CLIENT_PLAIN, &r);
	case ASK_CONFLICT:
		return deliver_submit(s, scheduler, job, 1, CLIENT_OTHER, &r);
	case ASK_INVALID:
		return deliver_invalid(s, scheduler, job, call->kind % INVALID_KINDS, &r);
	case ASK_LOG_APPEND:
	case ASK_LOG_READ:
		return deliver_log(s, scheduler, call, job, &r);
	default:
		return call->ask < ASK_DRAIN ? deliver_task(s, scheduler, call, job, &r) :
					       deliver_other(s, scheduler, call, &r);
	}
}

static void pack_page(const struct dtss_answer *a, struct sim_reply *ret)
{
	for (ret->count = 0; ret->count < a->u.list.count && ret->count < SIM_PAGE_MAX; ret->count++)
		ret->ids[ret->count] = a->u.list.tasks[ret->count]->id.v;
	ret->next = a->u.list.next;
}

static void pack_submit(const struct dtss_answer *a, struct sim_reply *ret)
{
	for (ret->count = 0; ret->count < a->u.submit.count; ret->count++) {
		ret->ids[ret->count] = a->u.submit.ids[ret->count].v;
		ret->known |= (uint32_t)(a->u.submit.known[ret->count] != 0) << ret->count;
	}
}

void client_pack(struct sim *s, uint32_t scheduler, const struct sim_call *call, const struct dtss_answer *a,
		 struct sim_reply *ret)
{
	memset(ret, 0, sizeof *ret);
	ret->result = a->result;
	judge_replied(s, scheduler, call, a);
	if (a->type == DTSS_REQUEST_SUBMIT && a->result == DTSS_E_CONFLICT)
		ret->ids[0] = a->u.submit.conflict.v;
	if (a->result != 0)
		return;
	if (a->type == DTSS_REQUEST_SUBMIT)
		pack_submit(a, ret);
	if (a->type == DTSS_REQUEST_LIST)
		pack_page(a, ret);
	if (a->type == DTSS_REQUEST_MANY && (a->u.many->left || a->u.many->more))
		ret->result = DTSS_E_AGAIN;
	if (a->type == DTSS_REQUEST_LOG_APPEND)
		ret->next = a->u.log.offset;
	if (a->type == DTSS_REQUEST_RETRY)
		ret->ids[0] = a->u.retry.v;
	if (a->type != DTSS_REQUEST_GET)
		return;
	ret->state = a->u.task->state;
	if (a->u.task->attempt_count)
		ret->next = a->u.task->attempts[a->u.task->attempt_count - 1].fence;
}
