/* SPDX-License-Identifier: MIT */
#include "codec/task/warning.h"
#include "core/flow/flow.h"

/* Decides from its dependencies whether a task is left out. */

static int branch_is_left_out(uint32_t outcome)
{
	return (outcome & DTSS_OUTCOME_STATE) == DTSS_TASK_SKIPPED && outcome & DTSS_OUTCOME_HARMLESS;
}

int flow_leaves_out(uint32_t when, uint32_t outcome)
{
	if (when == DTSS_AFTER_ANY || when == DTSS_AFTER_JOIN || when >= DTSS_AFTER_WHENS ||
	    (when == DTSS_AFTER_STARTED && outcome & DTSS_OUTCOME_RAN))
		return 0;
	return branch_is_left_out(outcome) ||
	       (when == DTSS_AFTER_ELSE && (outcome & DTSS_OUTCOME_STATE) == DTSS_TASK_SUCCEEDED);
}

static uint64_t branch_note(uint64_t flow, uint32_t when, uint32_t outcome)
{
	DTSS_ASSERT(when <= AFTER_STOPPED);
	if (when == DTSS_AFTER_JOIN && after_answer(when, outcome) == AFTER_HOLDS && !branch_is_left_out(outcome))
		return flow & ~(uint64_t)FLOW_UNJOINED;
	return flow_leaves_out(when, outcome) ? flow | FLOW_LEFT : flow;
}

static uint64_t branch_stages(const struct dtss_task_spec *spec)
{
	uint64_t flow = 0;

	flow |= spec->allow_failure ? FLOW_ALLOWED : 0;
	flow |= spec->check_every_ms ? FLOW_SENSOR : 0;
	flow |= spec_has_condition(spec) ? FLOW_CONDITION : 0;
	flow |= spec_has_text(spec->after_run) ? FLOW_NEEDS_RUN : 0;
	for (size_t i = 0; i < spec->after_count && !spec->array_of; i++) {
		flow |= spec_when(spec, i) == DTSS_AFTER_JOIN ? FLOW_UNJOINED : 0;
		flow |= spec_when(spec, i) == DTSS_AFTER_ITEMS ? FLOW_NEEDS_ITEMS : 0;
	}
	return flow;
}

int flow_prepare(struct dtss_sched *s, const struct dtss_task_spec *spec, struct task *t)
{
	uint64_t flow = branch_stages(spec);

	DTSS_ASSERT(t->state == DTSS_TASK_NEW);
	DTSS_ASSERT(flow_of(t) == 0);
	for (size_t i = 0; i < spec->after_count; i++)
		flow = branch_note(flow, spec_when(spec, i), after_now(s, &spec->after[i]));
	if (!flow)
		return 0;
	if (!kin_get(s, t))
		return DTSS_E_NOMEM;
	t->kin->links.flow = flow;
	t->kin->is_left_out = flow & (FLOW_LEFT | FLOW_UNJOINED) && t->dep_count == (spec->singleton != 0);
	return 0;
}

void flow_prepare_retry(struct kin *kin, const struct task *t)
{
	const int has_passed = kin->links.flow & FLOW_PASSED && flow_of(t) & FLOW_CONDITION;

	DTSS_ASSERT(kin != t->kin);
	DTSS_ASSERT(kin->retry_of != 0);
	kin->links.flow = flow_of(t) ^ (has_passed ? FLOW_CONDITION | FLOW_PASSED : 0);
	kin->is_left_out = task_kin(t)->is_left_out;
}

/* S9: the table of transitions is released, so the task takes the shortest way through it. */
void flow_finish(struct dtss_sched *s, struct dtss_time now, struct task *t, uint32_t state, uint32_t cause)
{
	DTSS_ASSERT(dtss_task_state_terminal(state));
	DTSS_ASSERT(task_live(t) == NULL);
	task_move(s, now, t, DTSS_TASK_DELAYED, DTSS_CAUSE_RULE);
	if (state == DTSS_TASK_FAILED)
		task_move(s, now, t, DTSS_TASK_RUNNING, DTSS_CAUSE_RULE);
	task_move(s, now, t, state, cause);
}

int flow_is_refused(const struct task *t, uint32_t state, uint32_t warning)
{
	struct dtss_task_spec spec;

	DTSS_ASSERT(t->kin != NULL);
	flow_peek(t, &spec);
	return spec.strict && warnings_of_flow(state, &spec, &t->kin->links) & DTSS_WARNING_BIT(warning);
}

void flow_changed(struct dtss_sched *s, struct dtss_time now, struct task *t)
{
	struct dtss_event e = { .type = DTSS_EVENT_HEARD,
				.cause = DTSS_CAUSE_RULE,
				.task = t->ready.id,
				.from = t->state,
				.to = t->state };

	DTSS_ASSERT(t->state == DTSS_TASK_BLOCKED || t->state == DTSS_TASK_HELD);
	DTSS_ASSERT(t->kin != NULL);
	batch_mark_task(s, t, MARK_TASK);
	batch_event(s, now, &e);
}

int flow_dependency_met(struct dtss_sched *s, struct dtss_time now, struct task *t, uint32_t when, uint32_t outcome)
{
	const uint64_t flow = branch_note(flow_of(t), when, outcome);

	DTSS_ASSERT(task_waits(t->state));
	if (flow != flow_of(t)) {
		DTSS_ASSERT(t->kin != NULL);
		t->kin->links.flow = flow;
		flow_changed(s, now, t);
	}
	if (t->waiting || !(flow & (FLOW_LEFT | FLOW_UNJOINED)))
		return 0;
	task_move(s, now, t, DTSS_TASK_SKIPPED, DTSS_CAUSE_LEFT_OUT);
	return 1;
}
