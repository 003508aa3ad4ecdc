/* SPDX-License-Identifier: MIT */
#include "core/flow/flow.h"

/* Describes conditions, sensors, items and waits for runs. */

static const char *const explain_verdicts[VERDICT_END] = {
	"",
	[VERDICT_RUN_SUCCEEDED] = ", because the run that it waited for has succeeded",
	[VERDICT_ITEMS] = ", with nothing to do: the result of its source lists no items",
	[VERDICT_NO_RESULT] = ", with nothing to do: its source wrote no items to $DTSS_RESULT",
	[VERDICT_GAVE_UP] = ", because it gave up waiting (give_up); retry it to wait again",
	[VERDICT_TOO_MANY_ITEMS] = ", because the result of its source lists more than 10000 items",
	[VERDICT_ITEMS_TOO_LONG] = ", because an item has more than 32768 bytes, or all have more than 1000000",
	[VERDICT_ITEM_HAS_NUL] = ", because an item contains a NUL byte; write one item per line, or a JSON array",
	[VERDICT_BAD_JSON] =
		", because the result of its source starts like a JSON array but is not valid JSON, or is JSON but not an array",
	[VERDICT_NO_SOURCE] = ", because its source is an array, or the source's result is removed or damaged",
	[VERDICT_MISSING_RESULT] =
		", because its source was marked or wrote nothing to $DTSS_RESULT (for no items, write an empty file)",
	[VERDICT_NULL_ITEM] = ", because an item is null (for no items, write []; for that word, write [\"null\"])",
};

static const char *explain_left_out(uint64_t flow)
{
	if (flow & FLOW_LEFT || !(flow & (FLOW_UNJOINED | FLOW_CONDITION)))
		return "; it was left out, because it depends on a branch that was not taken";
	return flow & FLOW_UNJOINED ? "; it was left out, as were all the tasks that it joins" :
				      "; it was left out by its condition";
}

void explain_flow(struct sentence *out, uint32_t state, uint32_t cause, const struct record_links *links)
{
	DTSS_ASSERT(state < DTSS_TASK_STATES);
	if (flow_is_left_out(state, cause))
		sentence_add(out, explain_left_out(links->flow));
	else if (links->flow / FLOW_VERDICT < VERDICT_END)
		sentence_add(out, explain_verdicts[links->flow / FLOW_VERDICT]);
	if (links->flow / FLOW_VERDICT > VERDICT_GAVE_UP)
		sentence_add(out, "; fix the source, and rerun it with dtss rerun --task");
	if (links->flow & FLOW_CONDITION && state == DTSS_TASK_FAILED && links->flow < FLOW_VERDICT)
		sentence_add(out, ", because its condition ended with an error");
	if (links->flow & FLOW_GROUP_UNSUCCESSFUL)
		sentence_add(out, "; a task of the group that it waited for did not succeed; "
				  "to run after any outcome, use --after-group any:GROUP");
	if (links->flow & FLOW_INDEX_CANCELLED)
		sentence_add(out, "; allow_failure does not cover a cancelled index");
	if (flow_is_allowed(state, links))
		sentence_add(out, "; the failure is allowed (allow_failure)");
}

void explain_pending(const struct task *t, struct dtss_explanation *e, struct sentence *out)
{
	struct dtss_task_spec spec;

	DTSS_ASSERT(flow_is_pending(t));
	flow_peek(t, &spec);
	e->why = DTSS_WHY_GROUP;
	if (flow_of(t) & FLOW_NEEDS_RUN && spec.after_run)
		sentence_quoted(out, "waits for a run of schedule ", spec.after_run, "");
	else
		sentence_add(out, "waits for the scheduler to read its items");
}

void explain_snooze(struct dtss_time now, const struct task *t, struct sentence *out)
{
	const uint64_t checks = t->kin->links.snoozes;

	DTSS_ASSERT(checks > 0);
	if (flow_of(t) & FLOW_SENSOR) {
		sentence_add(out, "the sensor has checked ");
		sentence_number(out, checks);
		sentence_add(out, checks == 1 ? " time and gives up in " : " times and gives up in ");
		sentence_span(out, check_left_ms(now, t));
		sentence_add(out, "; the next check is in ");
	} else {
		sentence_add(out, flow_of(t) & FLOW_PASSED ? "its condition lets it run; it starts in " :
							     "its handler snoozed it; it runs again in ");
	}
}
