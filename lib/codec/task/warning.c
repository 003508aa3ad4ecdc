/* SPDX-License-Identifier: MIT */
#include "codec/task/warning.h"
#include <string.h>
#include <dtss/node.h>
#include "base/sentence.h"
#include "codec/packed/packed.h"
#include "codec/outcome.h"

/*
 * The messages of the warnings that are stored with an attempt or derived from a task. Each follows the name of the task.
 * '@' stands for the warning's argument, and '^' for the advice that keeps the files in it. Without an argument, the default is used.
 * '~' stands for what became of the attempt's directory.
 */
static const struct warning_wording {
	uint32_t reason, subject;
	const char *text, *default_argument;
} warning_wordings[] = {
	{ DTSS_WARNING_LEFT_FILES, DTSS_SUBJECT_ATTEMPT, "left @ in its temporary directory, ~; keep ^", "FILE" },
	{ DTSS_WARNING_KILLED_PROCESSES, DTSS_SUBJECT_ATTEMPT,
	  "exited before @ of its processes, which were killed; start them with & and end the script with 'wait', replace >(...) with a pipe or mkfifo, or use --allow killed_processes if they need not finish",
	  "some" },
	{ DTSS_WARNING_UNCHANGED_ARTIFACT, DTSS_SUBJECT_ATTEMPT,
	  "did not write its artifact @, which matches only unchanged uploads; check where the command writes its output",
	  "pattern" },
	{ DTSS_WARNING_OTHER_ENVIRONMENT, DTSS_SUBJECT_ATTEMPT,
	  "ran on a worker that has neither your environment nor your directory; use --shared on a shared file system, --env and --upload elsewhere, or --no-env if it needs neither",
	  "" },
	{ DTSS_WARNING_MASKED_OUTPUT, DTSS_SUBJECT_ATTEMPT,
	  "printed the value of @, which became *** in its standard output; write data to a file, and keep that with --artifact",
	  "a secret" },
	{ DTSS_WARNING_CONDITION_ERROR, DTSS_SUBJECT_ATTEMPT,
	  "has a condition that counted as false, but wrote to standard error: @; fix the condition, or add 2>&1 if that is no error",
	  "see its log" },
	{ DTSS_WARNING_DUPLICATE_RESULTS, DTSS_SUBJECT_ATTEMPT,
	  "used \"$DTSS_RESULTS\"/*, which lists a result under both its ID and its name; use \"$DTSS_RESULTS\"/[0-9]*",
	  "" },
	{ DTSS_WARNING_STEP_MISMATCH, DTSS_SUBJECT_ATTEMPT,
	  "skipped step @, which an earlier attempt ran with other arguments; in a loop, put the item into the step's name",
	  "NAME" },
	{ DTSS_WARNING_STEP_FILES_LOST, DTSS_SUBJECT_ATTEMPT,
	  "skipped step @, so its output is missing; redirect or pipe inside the step (-- sh -c 'COMMAND >FILE') or use --keep, and write files outside the temporary directory or use --cwd",
	  "NAME" },
	{ DTSS_WARNING_ITEM_MISMATCH, DTSS_SUBJECT_ATTEMPT,
	  "got no result and no files from task @, where the same index has another item; give both tasks the same items",
	  "ID" },
	{ DTSS_WARNING_DOUBTFUL_DEPENDENCY, DTSS_SUBJECT_ATTEMPT,
	  "may lack results or artifacts of array @, which has removed indices or more than 10000 indices; submit it again, split it, or let its indices write files",
	  "ID" },
	{ DTSS_WARNING_LITERAL_VALUE, DTSS_SUBJECT_ATTEMPT,
	  "took @ literally; its standard error has the fix, or use --allow literal_value if you meant it",
	  "a null item or a dangling link" },

	{ DTSS_WARNING_NO_RESULT, DTSS_SUBJECT_TASK,
	  "had no items, because its source wrote no result; write the items to \"$DTSS_RESULT\"", "" },
	{ DTSS_WARNING_CANCELLED_INDEX, DTSS_SUBJECT_TASK,
	  "has cancelled indices, which allow_failure treats as allowed failures; to stop its dependents, cancel the whole array",
	  "" },
	{ DTSS_WARNING_GROUP_FAILED, DTSS_SUBJECT_TASK,
	  "waited for a group in which a task failed; with --strict it is then skipped, and with --allow group_failed it runs without this warning",
	  "" },
	{ DTSS_WARNING_MANY_SUSPENSIONS, DTSS_SUBJECT_TASK,
	  "has been suspended 1000 times, and each run replays all of its steps; let an endless loop submit a successor and end",
	  "" },
	{ DTSS_WARNING_DROPPED_LOGS, DTSS_SUBJECT_TASK,
	  "has an incomplete log, because the store is too near its size limit or the log has reached 16 MiB; raise store_bytes_max, keep fewer finished jobs, or log less",
	  "" },

	{ DTSS_WARNING_REPEATED_STEP, DTSS_SUBJECT_ATTEMPT,
	  "called step \"@\" again and got the first call's result; give each call its own name", "NAME" },
	{ DTSS_WARNING_UNREPLAYED_STEPS, DTSS_SUBJECT_ATTEMPT,
	  "ended without reaching its recorded step @; if a deploy has renamed that step, its work has run twice, so keep the names of steps while jobs wait",
	  "NAME" },
	{ DTSS_WARNING_LOST_VALUES, DTSS_SUBJECT_ATTEMPT,
	  "emitted values that were not stored (@), so its readers miss the last ones; see that reason in dtss_reasons(7)",
	  "REASON" },
	{ DTSS_WARNING_IGNORED_FIELD, DTSS_SUBJECT_ATTEMPT,
	  "ran without @, which its worker's code does not know; deploy workers before producers, and keep a renamed field until its jobs have run; a strict job would wait",
	  "a field" },
	{ DTSS_WARNING_VALUE_CHANGED, DTSS_SUBJECT_ATTEMPT,
	  "ran although @ was changed or not converted; see its log, and correct the value or its type, or make the job strict so that it fails",
	  "a value" },
};

#define WARNING_DAEMON_TEXT                                                                                            \
	"exited before @ of its processes, which were killed; start a service with systemctl or systemd-run, so that it outlives the task, or use --allow killed_processes"

#define WARNING_UNSTORED_TEXT                                                                                          \
	"wrote standard output that was not stored unchanged, for example because the store was full; write data to a file, and keep that with --artifact"

static struct warning_wording warning_wording(uint32_t reason)
{
	for (size_t i = 0; i < sizeof warning_wordings / sizeof warning_wordings[0]; i++)
		if (warning_wordings[i].reason == reason)
			return warning_wordings[i];
	return (struct warning_wording){ reason, DTSS_SUBJECT_ATTEMPT, dtss_reason_text(reason), "" };
}

/* Adds the options that keep all files of the list, quoted for a shell. */
static void warning_advise_artifacts(struct sentence *out, const char *list)
{
	char one[2] = "";
	size_t len;

	sentence_add(out, *packed_files_next(list, &len) == '\0' ? "it with" : "them with");
	if (packed_files_are_incomplete(list)) {
		sentence_add(out, " patterns that match them all, such as --artifact '*'");
		return;
	}
	while (*list != '\0') {
		const char *name = list, *quote = "";

		list = packed_files_next(list, &len);
		for (size_t i = 0; i < len; i++)
			quote = strchr(" !\"#$&'()*<>?[\\]`{|}~", name[i]) != NULL ? "'" : quote;
		sentence_add(out, " --artifact ");
		sentence_add(out, quote);
		for (size_t i = 0; i < len; i++)
			sentence_add(out, (one[0] = name[i]) == '\'' ? "?" : one);
		sentence_add(out, quote);
	}
}

/* Returns the text for a record that is no step, whose name starts with "#" and means nothing to a user. */
static const char *warning_unreplayed_text(const char *name)
{
	if (strncmp(name, "#sleep", strlen("#sleep")) == 0)
		return "ended without reaching a recorded sleep; name the sleeps that a deploy may add or remove";
	if (strncmp(name, "#submit/", strlen("#submit/")) == 0 || strncmp(name, "#send/", strlen("#send/")) == 0)
		return "ended without reaching a recorded submit or send; if a deploy has changed it, it has taken effect twice, so give it a key";
	return "ended without reaching a recorded wait; a deploy has probably removed it, so its message or result was not used";
}

/* attempt is 0 for a warning that the task's own attempts do not have. argument may be NULL. */
static struct dtss_warning warning_describe(const struct dtss_task_view *task, uint32_t attempt, uint32_t reason,
					    const char *argument)
{
	struct warning_wording wording = warning_wording(reason);
	const int has_daemon = reason == DTSS_WARNING_KILLED_PROCESSES && argument && packed_killed_daemon(argument);
	struct dtss_warning w = { reason, attempt ? DTSS_SUBJECT_ATTEMPT : DTSS_SUBJECT_TASK, attempt, 0, 1, "" };
	struct sentence out = { w.message, DTSS_WARNING_LEN_MAX };
	const int is_index = task->spec->array_of != 0 && task->spec->array != NULL;
	const char *fate = task->spec->strict ? "which the worker keeps for seven days (see its log)" :
						"which was deleted";
	char one[2] = "";

	if (reason == DTSS_WARNING_MASKED_OUTPUT && argument == NULL)
		wording.text = WARNING_UNSTORED_TEXT;
	if (reason == DTSS_WARNING_UNREPLAYED_STEPS && argument != NULL && argument[0] == '#')
		wording.text = warning_unreplayed_text(argument);
	argument = argument != NULL ? argument : wording.default_argument;
	sentence_add(&out, wording.subject == DTSS_SUBJECT_ATTEMPT && attempt == 0 ? "an index of task " : "task ");
	sentence_number(&out, is_index ? task->spec->array_of : task->id.v);
	sentence_add(&out, is_index ? "[" : "");
	sentence_add(&out, is_index ? task->spec->array : "");
	sentence_add(&out, is_index ? "] " : " ");
	for (const char *at = has_daemon ? WARNING_DAEMON_TEXT : wording.text; (one[0] = *at) != '\0'; at++) {
		if (*at == '^')
			warning_advise_artifacts(&out, argument);
		else if (*at == '@')
			sentence_add(&out, argument);
		else if (*at == '~')
			sentence_add(&out, fate);
		else
			sentence_add(&out, one);
	}
	return w;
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
