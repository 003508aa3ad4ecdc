/* SPDX-License-Identifier: MIT */
#include "core/flow/flow.h"
#include "core/task/timeout.h"

/*
 * A condition and the checks of a sensor are ordinary attempts, whose exit status the engine interprets. One after which the task
 * goes on becomes a snooze, so it holds no slot, uses no retry, and is overwritten by the next attempt if it has stored nothing.
 *
 * That a condition has let the task run is stored before the command starts. A later attempt does not evaluate it again, because
 * "unless: test -e out" would mistake the partial output of a failed attempt for finished work.
 */
#define CHECK_NOT_EXECUTABLE 126 /* The shell's statuses for a command that it cannot run. */
#define CHECK_NOT_FOUND 127

static void check_rewrite(struct dtss_task_spec *spec, uint64_t flow, const char *argv[3])
{
	if (flow & FLOW_CONDITION && spec_has_condition(spec)) {
		argv[2] = spec->run_if ? spec->run_if : spec->run_unless;
		spec->argv = argv;
		spec->argc = 3;
		spec->checked_shell = 0;
		spec->entrypoint = spec->image ? "" : NULL;
		spec->input = spec->input_min = spec->check_every_ms = spec->give_up_ms = 0;
		*(spec->run_if ? &spec->run_if : &spec->run_unless) = "-"; /* The worker sees that it runs a check. */
		return;
	}
	spec->run_if = spec->run_unless = NULL;
	if (spec->check_every_ms && (!spec->timeout_ms || spec->timeout_ms > spec_give_up_ms(spec)))
		spec->timeout_ms = spec_give_up_ms(spec); /* A check that hangs must not keep it from giving up. */
}

int check_assign(struct dtss_sched *s, const struct task *t, struct dtss_message_assign *assign)
{
	const char *argv[3] = { "/bin/sh", "-c", NULL };
	struct dtss_task_spec *spec;
	int error = spec_decode(task_spec(t), t->spec_len, &s->mem, &spec);

	DTSS_ASSERT(t->state == DTSS_TASK_LEASED);
	DTSS_ASSERT(assign->task.v == t->ready.id);
	if (error)
		return error;
	if (timeout_granted_ms(t))
		spec->timeout_ms = timeout_granted_ms(t);
	check_rewrite(spec, flow_of(t), argv);
	error = sched_grow(s, (void **)&s->assigned, &s->assigned_cap, spec_encode(spec, NULL, 0), 1);
	if (!error) {
		assign->spec = s->assigned;
		assign->spec_len = spec_encode(spec, s->assigned, s->assigned_cap);
	}
	dtss_spec_free(spec, &s->mem);
	return error;
}

/* Returns 1 if this is the check of a sensor that has to wait. A command that cannot run at all is an ordinary failure. */
static int check_is_not_yet(const struct task *t, const struct dtss_typed_outcome *o)
{
	if ((flow_of(t) & (FLOW_SENSOR | FLOW_CONDITION)) != FLOW_SENSOR || !outcome_is_plain(o))
		return 0;
	if (o->cause == DTSS_CAUSE_EXIT)
		return o->exit_code != 0 && o->exit_code != CHECK_NOT_EXECUTABLE && o->exit_code != CHECK_NOT_FOUND;
	return o->cause == DTSS_CAUSE_TIMEOUT || o->cause == DTSS_CAUSE_SIGNAL;
}

uint64_t check_left_ms(struct dtss_time now, const struct task *t)
{
	const int has_waited = t->started_ns && now.wall_ns > t->started_ns;
	const uint64_t waited_ms = has_waited ? ((uint64_t)now.wall_ns - (uint64_t)t->started_ns) / NS_PER_MS : 0;
	struct dtss_task_spec spec;

	DTSS_ASSERT(flow_of(t) & FLOW_SENSOR);
	flow_peek(t, &spec);
	return waited_ms < spec_give_up_ms(&spec) ? spec_give_up_ms(&spec) - waited_ms : 0;
}

static void check_snooze(struct dtss_typed_outcome *o, uint64_t delay_ms, int is_silent)
{
	o->cause = DTSS_CAUSE_RELEASED;
	o->circumstance = DTSS_CIRCUMSTANCE_DELAY;
	o->exit_code = o->err = 0;
	o->signal = o->delay_in_seconds = 0;
	o->delay_ms = delay_ms;
	o->has_stored = !is_silent;
}

int check_interpret(struct dtss_time now, const struct task *t, struct dtss_typed_outcome *o)
{
	const int is_silent = o->circumstance == DTSS_CIRCUMSTANCE_SILENT_CHECK;
	struct dtss_task_spec spec;

	DTSS_ASSERT(flow_of(t) & (FLOW_CONDITION | FLOW_SENSOR));
	DTSS_ASSERT(task_live(t) != NULL);
	o->circumstance = is_silent ? DTSS_CIRCUMSTANCE_NONE : o->circumstance;
	if (dtss_task_state_terminal(t->state))
		return 0;
	flow_peek(t, &spec);
	if (check_is_not_yet(t, o)) {
		const uint64_t left_ms = check_left_ms(now, t);

		if (left_ms > 0) /* The last check runs when the time is over. */
			check_snooze(o, left_ms < spec.check_every_ms ? left_ms : spec.check_every_ms, is_silent);
	} else if (flow_of(t) & FLOW_CONDITION && o->cause == DTSS_CAUSE_EXIT &&
		   (o->exit_code == 0 || (o->exit_code == 1 && outcome_is_plain(o)))) {
		if ((o->exit_code == 0) == (spec.run_if != NULL)) {
			check_snooze(o, 0, is_silent);
			return 1;
		}
		o->exit_code = 0;
	}
	return 0;
}

int check_finish(struct dtss_sched *s, struct dtss_time now, struct task *t, const struct dtss_typed_outcome *o)
{
	DTSS_ASSERT(task_live(t) == NULL);
	DTSS_ASSERT(!dtss_task_state_terminal(t->state));
	if (flow_of(t) & FLOW_CONDITION && o->cause == DTSS_CAUSE_EXIT && o->exit_code == 0) {
		flow_finish(s, now, t, DTSS_TASK_SKIPPED, DTSS_CAUSE_LEFT_OUT);
		return 1;
	}
	if (!check_is_not_yet(t, o) || check_left_ms(now, t) > 0)
		return 0;
	t->kin->links.flow |= (uint64_t)VERDICT_GAVE_UP * FLOW_VERDICT;
	task_move(s, now, t, DTSS_TASK_FAILED, DTSS_CAUSE_TIMEOUT);
	return 1;
}
