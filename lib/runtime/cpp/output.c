/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include "runtime/cpp/impl.h"
#include "runtime/output/reader.h"

/* Writing and reading the log and the values of a task. */

void dtss_private_cpp_log(struct dtss_cpp_attempt *view, const char *text, size_t len)
{
	struct cpp_attempt *attempt = (struct cpp_attempt *)view;

	if (!attempt->node->options.no_logs && !hub_is_inherited(attempt->node->pid))
		hub_job_log(&attempt->job, text, len);
}

int dtss_private_cpp_emit(struct dtss_cpp_attempt *view, const char *json, size_t len, struct dtss_cpp_call *call)
{
	struct cpp_attempt *attempt = (struct cpp_attempt *)view;
	struct hub_problem problem;

	if (hub_is_inherited(attempt->node->pid))
		return cpp_fail_about(call, DTSS_E_FORKED, "emit");
	return cpp_fail_problem(call, hub_job_emit(&attempt->job, json, len, &problem), &problem);
}

int dtss_private_cpp_logs(struct dtss_cpp_node *node, uint64_t task, struct dtss_cpp_call *call)
{
	struct hub_problem problem;
	struct cpp_task latest;
	char *text = NULL;
	size_t len = 0;
	int rc = cpp_enter(&node, call);

	if (rc < 0)
		return rc;
	rc = cpp_latest(node, task, &latest, call);
	if (rc == 0)
		rc = cpp_fail_problem(call, hub_reader_logs(node->hub, latest.task.id, &text, &len, &problem),
				      &problem);
	if (rc == 0 && call->on_value != NULL)
		call->on_value(call->ctx, text, len);
	free(text);
	return cpp_leave(node, rc);
}

struct cpp_reader {
	const struct dtss_cpp_node *node;
	unsigned stops; /* of the node when the wait began */
};

static int cpp_reader_must_stop(void *ctx)
{
	const struct cpp_reader *reader = ctx;
	const struct cpp_attempt *caller = cpp_scope_get()->handler;

	return reader->node->stops != reader->stops || (caller != NULL && caller->node->stopped);
}

int dtss_private_cpp_stream(struct dtss_cpp_node *node, uint64_t task, const char *cursor, int64_t timeout_ms,
			    struct dtss_stream_event **ret_list, struct dtss_cpp_call *call)
{
	struct cpp_reader waiting;
	const struct hub_reader reader = { task, cursor, timeout_ms, cpp_reader_must_stop, &waiting };
	struct hub_problem problem;
	int rc = cpp_enter(&node, call);

	if (rc < 0)
		return rc;
	waiting = (struct cpp_reader){ node, node->stops };
	rc = hub_reader_stream(node->hub, &reader, ret_list, &problem);
	return cpp_leave(node, cpp_fail_problem(call, rc < 0 ? rc : 0, &problem));
}
