/* SPDX-License-Identifier: MIT */
#include <dtss/retention.h>
#include "sim/client/client_chain.h"

/*
 * An operator who backfills, repairs and lists workflow runs. The choice of these simulations is not drawn, so that recorded
 * choices keep their meaning. In a call, more is an enum sim_run_op, arg is a task, and kind has the bits of enum sim_run_kind.
 */
int client_runs(const struct sim *s)
{
	const int has_archive = !(s->disk.lacks & 1U << DTSS_STORE_SCAN); /* Without it, runs have no records. */

	return has_archive && client_uses(s, USE_VIEWS) && client_uses(s, USE_PLACES) && client_uses(s, USE_CANCEL);
}

int client_retains(const struct sim *s)
{
	return client_runs(s) && client_uses(s, USE_EXPLAIN);
}

int client_limits_history(const struct sim *s)
{
	return client_uses(s, USE_LOGS) && !draw_is_bounded(s); /* It would excuse any early removal. */
}

/* One run in five. This is not drawn. */
int client_has_guard(const struct sim *s)
{
	return s->sched_cfg.seed % 5 == 3;
}

static int retention_guard(void *ctx, const struct dtss_task_view *task)
{
	(void)ctx;
	return task->id.v % SIM_GUARDED_EVERY == 0;
}

/* Clients must find their jobs, so the rules cover only the default queue, which has the tasks of schedules. */
int client_retention(const struct sim *s, struct dtss_node *node)
{
	const struct dtss_retention_rule rules[] = {
		{ .queue = "default", .age_ms = SIM_KEEP_MS },
		{ .queue = "default",
		  .states = 1U << DTSS_TASK_SUCCEEDED,
		  .age_ms = SIM_KEEP_SUCCEEDED_MS,
		  .count_max = client_limits_history(s) ? SIM_KEEP_COUNT : 0 },
	};
	const struct dtss_retention retention = { .size = sizeof retention,
						  .rules = rules,
						  .rule_count = sizeof rules / sizeof *rules,
						  .run_count_max = client_uses(s, USE_GPUS) ? SIM_KEEP_RUNS : 0 };
	int rc;

	if (!client_retains(s))
		return 0;
	rc = dtss_node_retention(node, &retention);
	return rc == 0 && client_has_guard(s) ? dtss_node_retention_guard(node, retention_guard, NULL) : rc;
}

/* The submitted groups that have an odd number are workflows. With draw_is_chained(), all are. */
const struct dtss_workflow *client_job_workflow(const struct sim *s, const struct sim_job *job, uint32_t count)
{
	static const struct dtss_workflow workflow = { .size = sizeof workflow, .name = "jobs" };
	const int is_workflow = draw_is_chained(s) ? job->team != 0 : job->team % 2 == 1;

	return client_runs(s) && count > 1 && is_workflow ? &workflow : NULL;
}

/* A submitter with access rules may not read s0. */
int client_awaits_runs(const struct sim *s)
{
	return client_runs(s) && client_flows(s) && s->clients[0].walls_agree && client_uses(s, USE_GROUPS) &&
	       !client_access(s);
}

int client_job_await(const struct sim *s, struct sim_job *job)
{
	const int takes_any = draw_is_chained(s) && job->number % 2 == 1; /* Only a wait that lasts can be marked. */
	int64_t ns = 0;

	if (!client_awaits_runs(s) || !client_job_workflow(s, job, job->group) || job->last || !s->faults_on)
		return 1;
	for (const struct judge_run *run = s->judge.runs; !ns && run < s->judge.runs + JUDGE_TASKS_MAX; run++)
		if (run->name[0] == 's' && (takes_any ? run->now.state != 0 : run->now.state == DTSS_RUN_SUCCEEDED) &&
		    run->now.scheduled_ns % (int64_t)(15 * SIM_S) == 0)
			ns = run->now.scheduled_ns;
	for (uint32_t i = 0; i + 1 < job->group; i++)
		job[i].awaited_ns = job[i].flow && !(job[i].limited && job[i].debounced) ? ns : 0;
	return ns != 0;
}

/* To make waits stale, the operator retries the first task of a succeeded run, leaves that run unrepaired, and marks waits. */
static int run_op_fits_chain(const struct judge_task *t, const struct dtss_run *run, uint32_t op)
{
	const int is_awaitable = t->schedule && run->state == DTSS_RUN_SUCCEEDED;

	if (op == RUN_MARK)
		return t->run && t->state != DTSS_TASK_SUCCEEDED && (t->flow.awaited_ns || t->flow.gave_up);
	if (op == RUN_RETRY)
		return is_awaitable && t->member == 0;
	return op != RUN_RERUN || !is_awaitable;
}

static int run_op_fits(const struct sim *s, const struct judge_task *t, uint32_t op, int is_choosy)
{
	const struct dtss_run *run = &s->judge.runs[JUDGE_AT(op == RUN_RETRY ? t->home : t->run)].now;
	const int is_finished = t->state >= DTSS_TASK_SUCCEEDED;

	if (t->state == DTSS_TASK_NEW || (t->successor && op != RUN_MARK))
		return 0;
	if (is_choosy && draw_is_chained(s) && !run_op_fits_chain(t, run, op))
		return 0;
	if (op == RUN_MARK)
		return t->state != DTSS_TASK_SUCCEEDED && (t->run || t->job || t->array || t->array_of);
	if (op == RUN_RERUN && t->flow.waited_ns && run->state >= DTSS_RUN_SUCCEEDED)
		return 1;
	if (op == RUN_RERUN && is_choosy)
		return t->schedule && run->state >= DTSS_RUN_SUCCEEDED;
	return run->state && is_finished == (op != RUN_CANCEL);
}

/* Returns a task that suits the operation, as an operator would find it in a list, or 0. */
static uint64_t run_pick(struct sim *s, uint32_t op)
{
	const uint64_t count = JUDGE_AT(s->judge.last_id), first = sim_choose(s, JUDGE_TASKS_MAX);

	for (uint64_t i = first % 4 ? 0 : count; i < 2 * count;
	     i++) /* It mostly prefers the finished runs of a schedule. */
		if (run_op_fits(s, &s->judge.tasks[1 + (first + i) % count], op, i < count))
			return judge_id_at(&s->judge, 1 + (first + i) % count);
	return 0;
}

/* Few tasks fit into a simulation, so the operator spends them on retries and on the repair of single runs, and lists more. */
static void run_favour_chain(struct sim_call *call)
{
	if (call->more == RUN_STOP || (call->more == RUN_BACKFILL && call->index % 4 != 0))
		call->more = RUN_LIST;
	if (call->more == RUN_CANCEL)
		call->more = RUN_RETRY;
	if (call->more == RUN_LIST)
		call->kind &= ~1U; /* The list includes the submitted workflows. */
	if (call->more == RUN_RERUN)
		call->kind = (call->kind | DTSS_RERUN_FAILED) & ~(uint32_t)RUN_KIND_RANGE;
}

void client_run_turn(struct sim *s)
{
	struct sim_client *c = &s->clients[0];
	struct sim_call *call = &c->run_call;

	c->run_ns = 0;
	if (!s->faults_on)
		return;
	if (call->more != RUN_RERUN || sim_choose(s, 4)) { /* Otherwise it repeats the request, with the same key. */
		call->index++;
		call->more = (uint32_t)sim_choose(s, SIM_RUN_OPS + 3);
		call->more = call->more < SIM_RUN_OPS ? call->more : RUN_RERUN;
		call->kind = (uint32_t)sim_choose(s, SIM_RUN_KINDS);
		if (draw_is_chained(s))
			run_favour_chain(call);
		call->arg = run_pick(s, call->more);
	}
	if (JUDGE_AT(s->judge.last_id) >= SIM_RETRIED_MAX || (!call->arg && call->more > RUN_BACKFILL))
		call->more = RUN_LIST;
	client_ask(s, 0, ASK_RUN, call->index, call->arg, call->more, call->kind);
}

void client_run_answer(struct sim *s)
{
	s->clients[0].run_ns = s->true_ns + (20 + sim_choose(s, sim_choose(s, 2) ? 300 : 3000)) * SIM_MS;
}

/* The checker keeps requests, so the names with an index are constants. */
static const char *run_task_name(const struct judge_task *t, uint32_t number)
{
	static const char *const names[][2] = { { "a5[0]", "a5[1]" }, { "a6[0]", "a6[1]" } };

	return t->array && t->member >= 5 && number % 3 != 0 ? names[t->member - 5][number % 2] : t->name;
}

void client_run_request(const struct sim *s, const struct sim_call *call, struct dtss_run_request *ret)
{
	enum { BAD = 1 << DTSS_RUN_FAILED | 1 << DTSS_RUN_CANCELLED, FINISHED = BAD | 1 << DTSS_RUN_SUCCEEDED };
	static const uint32_t states[] = { 0, FINISHED, FINISHED, BAD };
	const struct judge_task *t = &s->judge.tasks[JUDGE_AT(call->arg)];

	*ret = (struct dtss_run_request){ .size = sizeof *ret, .op = DTSS_RUNS_LIST, .schedule = "s0" };
	if (call->more == RUN_LIST) {
		ret->limit = DTSS_LIST_MAX;
		ret->schedule = call->kind % 2 ? ret->schedule : NULL;
		ret->flags = call->kind % 3 == 2 ? DTSS_RERUN_STALE : 0;
	} else if (call->more == RUN_STOP) {
		ret->op = DTSS_RUNS_STOP_BACKFILL;
	} else if (call->more == RUN_RERUN && call->kind & RUN_KIND_RANGE && t->schedule) {
		ret->from_ns = 1;
		ret->to_ns = call->kind & RUN_KIND_TASK && call->index % 3 == 0 ? 2 * SIM_PAST_SLOT_NS : INT64_MAX;
		ret->states = states[call->index % 4];
	} else {
		ret->op = DTSS_RUNS_GET;
		ret->schedule = NULL;
		ret->name = s->judge.runs[JUDGE_AT(t->run)].name;
	}
	if (call->more != RUN_RERUN)
		return;
	ret->op = DTSS_RUNS_RERUN;
	ret->flags = call->kind & (DTSS_RERUN_FAILED | (t->schedule ? DTSS_RERUN_LATEST : 0));
	ret->flags |= call->index % 11 == 0 ? DTSS_RERUN_DRY : 0;
	if (ret->name && call->kind & RUN_KIND_TASK && !(ret->flags & DTSS_RERUN_FAILED))
		ret->task = run_task_name(t, call->index);
	if (ret->flags & DTSS_RERUN_FAILED && (draw_is_chained(s) ? call->index % 3 != 0 : call->index % 3 == 1))
		ret->flags ^= DTSS_RERUN_FAILED | DTSS_RERUN_STALE;
	if (ret->flags & DTSS_RERUN_STALE && call->index % 2)
		ret->flags |= DTSS_RERUN_UPSTREAM;
	if (call->index % 7 != 0) /* The other reruns make no choice, and are refused if they need one. */
		ret->allow = DTSS_WARNING_BIT(DTSS_WARNING_OLD_DEFINITION) |
			     DTSS_WARNING_BIT(DTSS_WARNING_LOST_PARAMETER) |
			     DTSS_WARNING_BIT(DTSS_WARNING_UNFINISHED_WORK) |
			     DTSS_WARNING_BIT(DTSS_WARNING_REPEATED_BACKFILL);
}

int client_run_deliver(struct sim *s, uint32_t scheduler, const struct sim_call *call, struct dtss_request *r)
{
	static const struct dtss_parameter set = { SIM_PARAMETER, "set", 0 };
	static const struct dtss_workflow overrides = { sizeof overrides, NULL, NULL, &set, 1, NULL, NULL, NULL };
	struct dtss_schedule_request fire = { .size = sizeof fire, .what = DTSS_SCHEDULE_FIRE, .name = "s0" };
	struct dtss_run_request request;

	if (client_chain_replaces(s, call))
		return client_chain_deliver(s, scheduler, r);
	if (call->more == RUN_BACKFILL) {
		fire.name = call->index % 4 ? "s0" : "s1";
		fire.slot_ns = SIM_PAST_SLOT_NS + (int64_t)(call->kind % 4 * (60 * SIM_S));
		r->type = DTSS_REQUEST_SCHEDULE;
		r->u.schedule = &fire;
	} else if (call->more >= RUN_CANCEL) {
		r->type = call->more == RUN_CANCEL ? DTSS_REQUEST_CANCEL : DTSS_REQUEST_RETRY;
		r->u.task.v = call->arg;
		r->mark = call->more == RUN_MARK ? "checked" : NULL;
	} else {
		client_run_request(s, call, &request);
		request.schedule = call->more == RUN_STOP && call->index % 4 == 0 ? "s1" : request.schedule;
		r->type = DTSS_REQUEST_RUNS;
		r->u.runs = &request;
	}
	if ((call->more == RUN_BACKFILL || call->more == RUN_RERUN) && call->index % 5 == 0)
		r->workflow = &overrides;
	return link_request(s, scheduler, r);
}
