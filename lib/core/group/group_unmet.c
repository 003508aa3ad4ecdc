/* SPDX-License-Identifier: MIT */
#include "codec/spec.h"
#include "codec/words.h"
#include "core/engine.h"
#include "core/flow/flow.h"

/*
 * S14: a group has failed if one of its tasks was skipped because a dependency outside the group did not succeed. No task of
 * the group shows that failure in its state, so the skipped task is marked as unmet, and the group counts such tasks.
 */

/* This reads the label, because a finished task that was loaded from the store is not linked to its group. */
int group_has_label(const struct task *t, const char *group)
{
	const uint64_t wanted = word_of_pair(DTSS_LABEL_GROUP, strlen(DTSS_LABEL_GROUP), group, strlen(group));
	uint64_t labels[WORDS_MAX];
	struct words_spec spec;
	size_t count = words_open(&spec, task_spec(t), t->spec_len) ? words_labels(&spec, labels) : 0;

	while (count > 0)
		if (labels[--count] == wanted)
			return 1;
	return 0;
}

int group_unmet_by(const struct dtss_sched *s, const char *group, const struct dtss_after *after, uint32_t when)
{
	const struct task *parent;

	if (!group || !sched_since(s, RULES_0_3) || spec_when_is_failure(when) || !after_culprit(s, after, when))
		return 0;
	parent = after_parent(s, after);
	return parent ? !group_has_label(parent, group) : !(after->outcome & SPEC_OUTCOME_SAME_GROUP);
}

int group_unmet(const struct dtss_sched *s, const struct dtss_task_spec *spec)
{
	for (size_t i = 0; i < spec->after_count; i++)
		if (group_unmet_by(s, group_of(spec), &spec->after[i], spec_when(spec, i)))
			return 1;
	return 0;
}
