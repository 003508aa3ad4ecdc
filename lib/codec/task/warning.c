/* SPDX-License-Identifier: MIT */
#include "codec/task/warning.h"
#include <string.h>
#include <dtss/node.h>
#include "base/sentence.h"
#include "codec/outcome.h"
#include "codec/record.h"
#include "codec/spec.h"

/*
 * The messages of the warnings that are stored with an attempt or derived from a task. Each follows the name of the task.
 * '@' stands for the warning's argument, and '^' for the first item of that list. Without an argument, both are the default.
 */
static const struct warning_wording {
	uint32_t reason, subject;
	const char *text, *default_argument;
} warning_wordings[] = {
	{ DTSS_WARNING_LEFT_FILES, DTSS_SUBJECT_ATTEMPT,
	  "left @ in its temporary directory, which was deleted; keep it with --artifact ^", "FILE" },
	{ DTSS_WARNING_KILLED_PROCESSES, DTSS_SUBJECT_ATTEMPT,
	  "exited before @ of its processes, which were killed; end the script with 'wait'", "some" },

	{ DTSS_WARNING_NO_RESULT, DTSS_SUBJECT_TASK,
	  "had no items, because its source wrote no result; write the items to \"$DTSS_RESULT\"", "" },
};

uint64_t dtss_warning_bit(uint32_t reason)
{
	return reason - DTSS_WARNING_FIRST < 64 ? DTSS_WARNING_BIT(reason) & WARNINGS_KNOWN : 0;
}

static struct warning_wording warning_wording(uint32_t reason)
{
	for (size_t i = 0; i < sizeof warning_wordings / sizeof warning_wordings[0]; i++)
		if (warning_wordings[i].reason == reason)
			return warning_wordings[i];
	return (struct warning_wording){ reason, DTSS_SUBJECT_ATTEMPT, dtss_reason_text(reason), "" };
}

/* attempt is 0 for a warning that the task's own attempts do not have. argument may be NULL. */
static struct dtss_warning warning_describe(const struct dtss_task_view *task, uint32_t attempt, uint32_t reason,
					    const char *argument)
{
	const struct warning_wording wording = warning_wording(reason);
	struct dtss_warning w = { reason, attempt ? DTSS_SUBJECT_ATTEMPT : DTSS_SUBJECT_TASK, attempt, 0, 1, "" };
	struct sentence out = { w.message, DTSS_WARNING_LEN_MAX };
	const int is_index = task->spec->array_of != 0 && task->spec->array != NULL;
	char one[2] = "";

	argument = argument != NULL ? argument : wording.default_argument;
	sentence_add(&out, wording.subject == DTSS_SUBJECT_ATTEMPT && attempt == 0 ? "an index of task " : "task ");
	sentence_number(&out, is_index ? task->spec->array_of : task->id.v);
	sentence_add(&out, is_index ? "[" : "");
	sentence_add(&out, is_index ? task->spec->array : "");
	sentence_add(&out, is_index ? "] " : " ");
	for (const char *at = wording.text; (one[0] = *at) != '\0'; at++) {
		if (*at != '@' && *at != '^') {
			sentence_add(&out, one);
			continue;
		}
		for (const char *a = argument; (one[0] = *a) != '\0' && (*at == '@' || *a != ',' || a[1] != ' '); a++)
			sentence_add(&out, one);
	}
	return w;
}

uint64_t warnings_of_task(const struct dtss_task_view *task, const struct record_links *links)
{
	char text[OUTCOME_TEXT_SIZE];
	struct dtss_typed_outcome o;
	uint64_t set = links->warnings;

	for (size_t i = 0; i < task->attempt_count; i++) {
		(void)outcome_unpack(&task->attempts[i].outcome, &o, text);
		for (size_t k = 0; k < o.warning_count; k++)
			set |= DTSS_WARNING_BIT(o.warnings[k].reason);
	}
	return set;
}

size_t dtss_task_warnings(const struct dtss_task_view *task, const struct dtss_task_links *links,
			  struct dtss_warning *ret_warnings, size_t cap)
{
	char text[OUTCOME_TEXT_SIZE];
	struct dtss_typed_outcome o;
	uint64_t derived = links != NULL && links->size > offsetof(struct dtss_task_links, warnings) ? links->warnings :
												       0;
	size_t count = 0, at;

	for (size_t i = task->attempt_count; i-- > 0;) {
		(void)outcome_unpack(&task->attempts[i].outcome, &o, text);
		for (size_t k = 0; k < o.warning_count; k++) {
			for (at = 0; at < count && ret_warnings[at].reason != o.warnings[k].reason;)
				at++;
			if (at < count)
				ret_warnings[at].count++;
			else if (count < cap)
				ret_warnings[count++] = warning_describe(task, task->attempts[i].attempt,
									 o.warnings[k].reason, o.warnings[k].argument);
			derived &= ~DTSS_WARNING_BIT(o.warnings[k].reason);
		}
	}
	for (uint32_t reason = DTSS_WARNING_FIRST; derived != 0 && count < cap; reason++, derived >>= 1)
		if (derived & 1 && dtss_warning_bit(reason) != 0)
			ret_warnings[count++] = warning_describe(task, 0, reason, NULL);
	return count;
}
