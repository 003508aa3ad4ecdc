/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "sim/sim.h"

/* The processes of a worker. How long one runs is the length of its task's payload, about, in tenths of a second. */
#define PROC_TENTH_NS (100 * SIM_MS)
#define PROC_START_MS 90000 /* starts that are slow take up to so long */
#define PROC_CLEANS_MS 3000 /* in order to end it takes up to so long, and may not be given that */

uint64_t proc_next_ns(const struct sim_worker *w)
{
	uint64_t next = hand_next_ns(w);
	size_t i;

	for (i = 0; i < w->slots * 4; i++) {
		const struct sim_proc *p = &w->procs[i];

		if (!p->end_ns)
			continue;
		if (p->end_ns < next)
			next = p->end_ns;
		if (p->started_ns && p->started_ns < next)
			next = p->started_ns;
	}
	return next;
}

static struct sim_proc *proc_find(struct sim_worker *w, uint64_t fence)
{
	size_t i;

	for (i = 0; i < SIM_PROCS_MAX; i++)
		if (w->procs[i].end_ns && w->procs[i].fence == fence)
			return &w->procs[i];
	return NULL;
}

/* How it will end, if nobody stops it. */
static void proc_draw(struct sim *s, struct sim_proc *p, uint64_t tenths)
{
	const uint64_t unit_ns = draw_is_brief(s) && p->fence % 12 != 0 ? SIM_MS / 4 : PROC_TENTH_NS;

	p->end_ns = s->true_ns + (1 + sim_choose(s, 2 * tenths + 1)) * unit_ns;
	p->cause = DTSS_CAUSE_EXIT;
	if (sim_fault(s, DTSS_SIM_FAULT_FAILS))
		p->exit_code = 1 + (int32_t)sim_choose(s, 3);
	if (sim_fault(s, DTSS_SIM_FAULT_SIGNAL)) {
		p->cause = DTSS_CAUSE_SIGNAL;
		p->signal = 11;
	}
	if (sim_fault(s, DTSS_SIM_FAULT_OOM))
		p->cause = DTSS_CAUSE_OOM;
	p->ignores_term = sim_fault(s, DTSS_SIM_FAULT_IGNORES_TERM);
	if (sim_fault(s, DTSS_SIM_FAULT_START_SLOW)) {
		p->started_ns = s->true_ns + 1 + sim_choose(s, PROC_START_MS) * SIM_MS;
		p->ignores_term |= (int)sim_choose(s, 2); /* what hangs in its start may not hear it */
		p->end_ns += p->started_ns - s->true_ns;
		p->excused = 1; /* it may not run yet when the scheduler no longer waits for it */
	}
	if (p->end_ns - s->true_ns > s->longest_job_ns)
		s->longest_job_ns = p->end_ns - s->true_ns;
}

static void proc_runs(struct sim *s, uint32_t worker, struct sim_proc *p)
{
	struct dtss_time now = clock_now(s, SIM_PLACE_WORKERS + worker);

	judge_requeue_runs(s, p);
	p->started_ns = 0;
	p->began_ns = now.mono_ns;
	if (p->timeout_ms)
		p->timeout_ns = now.mono_ns + p->timeout_ms * SIM_MS;
	if (p->container)
		DTSS_ASSERT(dtss_agent_image(s->workers[worker].agent, p->fence, SIM_IMAGE_DIGEST) == 0);
	DTSS_ASSERT(dtss_agent_started(s->workers[worker].agent, now, p->fence) == 0);
}

/* In some runs with failing processes, the last worker fails every task. This is not drawn, so that other runs keep their choices. */
static int proc_is_broken(const struct sim *s, uint32_t worker)
{
	return s->faults_on && s->faults.rate[DTSS_SIM_FAULT_FAILS] % 4 == 3 && worker > 0 &&
	       worker == s->worker_count - 1;
}

static int proc_fails_in_sweep(const struct sim *s, uint32_t worker, uint64_t task)
{
	return task % 10 < s->sweep.bad_tasks || (worker == SIM_WORKERS_MAX - 1 && s->sweep.bad_worker);
}

static int proc_meets_outage(const struct sim *s, const struct sim_proc *p, const struct dtss_task_spec *spec)
{
	return s->faults_on && draw_has_outage(s) && p->task % 2 == 0 && !spec->run_if && !spec->run_unless;
}

struct dtss_outcome proc_pack(struct dtss_typed_outcome o)
{
	char text[DTSS_DETAIL_LEN_MAX + 1];
	struct dtss_outcome packed;

	o.size = sizeof o;
	DTSS_ASSERT(dtss_outcome_pack(&o, &packed, text) == 0);
	packed.detail = o.message;
	return packed;
}

void proc_report(struct sim *s, uint32_t worker, uint64_t fence, struct dtss_typed_outcome o)
{
	const struct dtss_outcome packed = proc_pack(o);

	DTSS_ASSERT(dtss_agent_ended(s->workers[worker].agent, clock_now(s, SIM_PLACE_WORKERS + worker), fence,
				     &packed) == 0);
}

void proc_start(struct sim *s, uint32_t worker, const struct dtss_agent_start *start)
{
	struct dtss_typed_outcome failed = { .cause = DTSS_CAUSE_START_FAILED, .err = 2, .message = "no such file" };
	struct sim_worker *w = &s->workers[worker];
	struct dtss_task_spec *spec;
	struct sim_proc *p;

	judge_started(s, worker, start);
	sim_say(s, SIM_PLACE_WORKERS + worker, "starts task %llu, fence %llu", (unsigned long long)start->task.v,
		(unsigned long long)start->fence);
	if (sim_fault(s, DTSS_SIM_FAULT_START_FAILS)) {
		if (start->fence % 2 == 0) { /* Half of these workers lack the task's handler, and decline it. */
			failed.cause = DTSS_CAUSE_RELEASED;
			failed.circumstance = DTSS_CIRCUMSTANCE_DECLINED;
		} else if (start->fence % 8 == 1) {
			failed.circumstance = DTSS_CIRCUMSTANCE_PERMANENT;
		} else if (start->fence % 8 == 3) {
			failed.cause = DTSS_CAUSE_RELEASED;
			failed.circumstance = DTSS_CIRCUMSTANCE_TRANSIENT;
		}
		failed.err = failed.circumstance ? 0 : failed.err;
		proc_report(s, worker, start->fence, failed);
		return;
	}
	for (p = w->procs; p->end_ns; p++)
		DTSS_ASSERT(p < w->procs + w->slots * 4 - 1);
	DTSS_ASSERT(dtss_spec_decode(start->spec, start->spec_len, &s->arena.mem, &spec) == 0);
	if (proc_is_broken(s, worker) || proc_fails_in_sweep(s, worker, start->task.v)) {
		if (spec->retry.attempts_max == 1 && spec->retry.rule_count == 0)
			failed.err = JUDGE_NO_SECRET;
		dtss_spec_free(spec, &s->arena.mem);
		proc_report(s, worker, start->fence, failed);
		return;
	}
	memset(p, 0, sizeof *p);
	p->gpus = spec->resource_count ? (uint32_t)spec->resources[0].amount : 0;
	p->container = spec->image != NULL;
	p->task = start->task.v;
	p->fence = start->fence;
	p->timeout_ms = spec->timeout_ms;
	p->has_long_grace = judge_label(spec, DTSS_LABEL_LONG_GRACE) != NULL;
	p->is_notice = spec->name && spec->name[0] == 'n';
	if (spec->payload_len > DTSS_SPEC_SMALL_MAX)
		SOMETIMES(s, SIM_PROBE_LARGE_PAYLOAD);
	proc_draw(s, p, spec->run_if || spec->run_unless ? 1 : spec->payload_len % DTSS_SPEC_SMALL_MAX);
	if (client_array_fails(s, spec, p->fence, (uint32_t)(w - s->workers)))
		p->exit_code = 1;
	if (!p->exit_code)
		p->exit_code = client_flow_status(s, spec, p->fence);
	if (!p->exit_code && proc_meets_outage(s, p, spec))
		p->exit_code = p->task % 8 == 0 ? 1 : 3; /* The second one mostly snoozes; see proc_control(). */
	p->is_check = spec->run_if || spec->run_unless || spec->check_every_ms;
	judge_check_started(s, p->fence, spec);
	/* The time limit of a notification is longer than a simulation. */
	if (spec->timeout_ms && strcmp(spec->name, "notice") != 0 && sim_fault(s, DTSS_SIM_FAULT_HANGS))
		p->end_ns = DTSS_NEVER;
	dtss_spec_free(spec, &s->arena.mem);
	if (!p->started_ns)
		proc_runs(s, worker, p);
}

/* 1: it has a handler for SIGTERM, puts its things in order, and exits with 0. */
static int proc_cleans_up(struct sim *s, struct sim_proc *p)
{
	uint64_t end_ns;

	if (p->started_ns || sim_choose(s, 4) < 3)
		return 0;
	end_ns = s->true_ns + 1 + sim_choose(s, PROC_CLEANS_MS) * SIM_MS;
	p->end_ns = end_ns < p->end_ns ? end_ns : p->end_ns;
	p->cause = DTSS_CAUSE_EXIT;
	p->exit_code = 0;
	p->signal = 0;
	return 1;
}

void proc_stop(struct sim *s, uint32_t worker, const struct dtss_agent_action *stop)
{
	struct sim_proc *p = proc_find(&s->workers[worker], stop->u.stop.fence);

	s->counts.stops++;
	judge_stopped(s, worker, p, stop);
	if (!p)
		return;
	judge_outlived(s, worker, p);
	if (!p->term_ns)
		p->term_ns = s->true_ns;
	if (!stop->u.stop.force && (p->ignores_term || proc_cleans_up(s, p)))
		return;
	p->end_ns = s->true_ns + 1 + sim_choose(s, 5) * SIM_MS;
	p->cause = DTSS_CAUSE_SIGNAL;
	p->signal = stop->u.stop.force ? 9 : 15;
	p->started_ns = 0;
}

/* Processes with exit code 3 stand for handlers that choose their next attempt. Returns 1 if it must store nothing. */
static int proc_control(const struct sim_proc *p, struct dtss_typed_outcome *o)
{
	if (p->is_check) {
		o->circumstance = p->fence % 4 ? DTSS_CIRCUMSTANCE_SILENT_CHECK : DTSS_CIRCUMSTANCE_NONE;
		return p->fence % 4 != 0;
	}
	if (o->exit_code != 3)
		return 0;
	if (p->fence % 3 != 0) /* a snooze instead of a retry */
		*o = (struct dtss_typed_outcome){ .cause = DTSS_CAUSE_RELEASED, .has_stored = p->fence % 3 == 1 };
	o->circumstance = DTSS_CIRCUMSTANCE_DELAY;
	o->delay_ms = p->fence * 37 % 8 * 300;
	return p->fence % 3 == 2;
}

static void proc_end(struct sim *s, uint32_t worker, struct sim_proc *p)
{
	struct dtss_typed_outcome o = { .cause = p->cause,
					.signal = p->cause == DTSS_CAUSE_EXIT ? 0 : p->signal,
					.exit_code = p->cause == DTSS_CAUSE_EXIT ? p->exit_code : 0,
					.message = client_flow_warnings(s, p->fence) };
	const int bare = proc_control(p, &o);
	const struct dtss_outcome packed = proc_pack(o);

	p->end_ns = 0;
	judge_outlived(s, worker, p);
	judge_ended(s, p, &packed);
	sim_say(s, SIM_PLACE_WORKERS + worker, "task %llu ends: %s", (unsigned long long)p->task,
		dtss_cause_name(p->cause));
	if (bare || !hand_begin(s, worker, p->task, p->fence, &o))
		proc_report(s, worker, p->fence, o);
}

void proc_turn(struct sim *s, uint32_t worker)
{
	struct sim_worker *w = &s->workers[worker];
	size_t i;

	for (i = 0; i < w->slots * 4; i++) {
		struct sim_proc *p = &w->procs[i];

		if (p->end_ns && p->started_ns && p->started_ns <= s->true_ns)
			proc_runs(s, worker, p);
		if (p->end_ns && p->end_ns <= s->true_ns)
			proc_end(s, worker, p);
	}
	hand_turn(s, worker);
}
