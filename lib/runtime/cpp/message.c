/* SPDX-License-Identifier: MIT */
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include "base/text.h"
#include "codec/cut.h"
#include "runtime/cpp/impl.h"

/* The messages of failed calls. */

/* The arguments may include the call's previous message. */
int cpp_fail(struct dtss_cpp_call *call, int error, const char *format, ...)
{
	char text[sizeof call->message + 1]; /* The extra byte shows cut_text() that the text was too long. */
	va_list arguments;

	va_start(arguments, format);
	(void)vsnprintf(text, sizeof text, format, arguments);
	va_end(arguments);
	cut_text(call->message, sizeof call->message, text);
	call->reason = DTSS_REASON_OF_ERROR(error);
	return error;
}

void cpp_append(struct dtss_cpp_call *call, const char *format, ...)
{
	const size_t len = strlen(call->message);
	va_list arguments;

	va_start(arguments, format);
	(void)vsnprintf(call->message + len, sizeof call->message - len, format, arguments);
	va_end(arguments);
}

int cpp_fail_about(struct dtss_cpp_call *call, int error, const char *subject)
{
	return cpp_fail(call, error, "%s%s%s", subject, subject[0] != '\0' ? ": " : "", dtss_strerror(error));
}

int cpp_fail_request(struct dtss_cpp_call *call, int rc)
{
	char cell_problem[HUB_MESSAGE_MAX];
	int reason;

	if (rc >= 0)
		return rc;
	reason = hub_failure(rc, cell_problem);
	(void)cpp_fail(call, rc, "%s", cell_problem[0] != '\0' ? cell_problem : dtss_strerror(rc));
	call->reason = (uint64_t)reason;
	return rc;
}

int cpp_fail_problem(struct dtss_cpp_call *call, int rc, const struct hub_problem *problem)
{
	if (rc < 0) {
		(void)cpp_fail(call, rc, "%s", problem->message[0] != '\0' ? problem->message : dtss_strerror(rc));
		call->reason = problem->reason;
	}
	return rc;
}

int cpp_keep_problem(const struct dtss_cpp_call *call, int rc, struct hub_problem *problem)
{
	if (rc < 0) {
		(void)hub_problem_set(problem, rc, "%s", call->message);
		problem->reason = (uint32_t)call->reason;
	}
	return rc;
}

/* Returns 1 if the text of a problem is a sentence, which cannot follow the word "expected". */
static int refusal_is_sentence(int error, const char *field)
{
	static const char *const fields[] = { DTSS_CELL_FIELD, "dependents", "run", "parameters", "task" };

	return text_listed(fields, sizeof fields / sizeof fields[0], field) ||
	       (error == DTSS_E_VERSION && field[0] == '\0');
}

void cpp_describe_refusal(struct dtss_cpp_call *call, const struct dtss_answer *answer, uint32_t reason)
{
	const char *field = answer->problem.field != NULL ? answer->problem.field : "";
	const char *text = answer->problem.expected != NULL ? answer->problem.expected : "";
	const int error = answer->result;

	if (text[0] == '\0') {
		(void)cpp_fail_about(call, error, field);
	} else if (error == DTSS_E_UNKNOWN && reason == DTSS_REASON_CELL_UNAVAILABLE) {
		(void)cpp_fail(call, error, "%s; %s", text, dtss_strerror(error));
	} else if (error == DTSS_E_DENIED) {
		(void)cpp_fail(call, error, "%s: %s", dtss_strerror(error), text);
	} else if (refusal_is_sentence(error, field)) {
		(void)cpp_fail(call, error, "%s", text);
	} else if (error == DTSS_E_CONFLICT && strcmp(field, "key") != 0) {
		(void)cpp_fail(call, error, "%s: expected %s", field, text);
	} else {
		(void)cpp_fail_about(call, error, field);
		cpp_append(call, ": expected %s", text);
	}
	call->reason = reason;
}

/* Appends the text that follows the name of the task's state. */
static void cpp_append_cause(struct dtss_cpp_call *call, const struct cpp_task *end)
{
	const struct hub_task *task = &end->task;
	const int is_plain = task->reason == DTSS_REASON_EXIT || task->reason == DTSS_REASON_CANCEL ||
			     task->reason == DTSS_REASON_SUCCEEDED;

	if (!is_plain)
		cpp_append(call, ": %s", dtss_reason_text((uint32_t)task->reason));
	if (task->detail[0] != '\0' && (is_plain || task->state != DTSS_TASK_SKIPPED))
		cpp_append(call, ": %s", task->detail);
	else if (task->reason == DTSS_REASON_EXIT)
		cpp_append(call, ": exit %d", end->exit_code);
}

int cpp_fail_unsuccessful(struct dtss_cpp_node *node, const struct cpp_task *end, struct dtss_cpp_call *call)
{
	struct dtss_cpp_call reading = { .size = sizeof reading };
	struct cpp_task dependency;

	(void)cpp_fail(call, DTSS_E_STATE, "task %" PRIu64 ": %s", end->task.id, dtss_task_state_name(end->task.state));
	if (end->task.culprit == 0) {
		cpp_append_cause(call, end);
		return DTSS_E_STATE;
	}
	cpp_append(call, ": its dependency task %" PRIu64, end->task.culprit);
	if (cpp_get(node, end->task.culprit, &dependency, &reading) < 0) { /* It may have been removed. */
		cpp_append(call, " did not succeed");
		return DTSS_E_STATE;
	}
	cpp_append(call, " (%s) %s", dependency.name, dtss_task_state_name(dependency.task.state));
	cpp_append_cause(call, &dependency);
	return DTSS_E_STATE;
}
