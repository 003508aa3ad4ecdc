/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "runtime/cpp/impl.h"

/* The steps, sleeps and messages of a handler; see dtss_steps(7) and dtss_durable(7). */

struct cpp_step {
	const struct cpp_attempt *attempt;
	struct dtss_cpp_step *given;
};

/* For struct hub_step_call. */
static int cpp_step_try(void *ctx, struct hub_try *ret_try)
{
	const struct cpp_step *step = ctx;
	struct dtss_cpp_step *given = step->given;
	const int rc = given->run(given->ctx, given);

	if (hub_is_inherited(step->attempt->node->pid))
		return DTSS_E_FORKED;
	ret_try->value = given->value;
	ret_try->len = given->value_len;
	ret_try->is_fatal = given->is_fatal != 0;
	memcpy(ret_try->type, given->error_type, sizeof ret_try->type);
	memcpy(ret_try->message, given->error_message, sizeof ret_try->message);
	return rc;
}

static int cpp_step_fail(struct dtss_cpp_call *call, int error, const char *name)
{
	return cpp_fail(call, error, "step %s: %s", name, dtss_strerror(error));
}

int dtss_private_cpp_step(struct dtss_cpp_attempt *view, struct dtss_cpp_step *given, struct dtss_cpp_call *call)
{
	struct cpp_attempt *attempt = (struct cpp_attempt *)view;
	struct hub_step_call step = { .name = given->name,
				      .retries = given->retries,
				      .backoff_ms = given->backoff_ms,
				      .run = cpp_step_try,
				      .ctx = &(struct cpp_step){ attempt, given } };
	const struct cpp_scope *outer = cpp_scope_get();
	const struct cpp_scope scope = { .handler = outer->handler, .stepping = attempt };
	const struct dtss_step_record *record;
	struct hub_problem problem;
	int rc;

	if (hub_is_inherited(attempt->node->pid))
		return cpp_step_fail(call, DTSS_E_FORKED, step.name);
	if (step.name[0] == '\0' || strlen(step.name) > DTSS_NAME_LEN_MAX)
		return cpp_step_fail(call, DTSS_E_INVALID, step.name);
	cpp_scope_set(&scope);
	rc = hub_job_step(&attempt->job, &step, &record, &problem);
	cpp_scope_set(outer);
	if (rc == DTSS_E_FAILED) {
		memcpy(given->error_type, step.last.type, sizeof given->error_type);
		memcpy(given->error_message, step.last.message, sizeof given->error_message);
	}
	if (rc < 0 && problem.message[0] == '\0')
		return cpp_step_fail(call, rc, step.name);
	if (rc == 0 && call->on_value != NULL)
		call->on_value(call->ctx, record->value, record->value_len);
	return cpp_fail_problem(call, rc, &problem);
}

void dtss_private_cpp_set_durable(struct dtss_cpp_attempt *view)
{
	((struct cpp_attempt *)view)->job.is_durable = 1;
}

int dtss_private_cpp_sleep(struct dtss_cpp_attempt *view, uint64_t ms, const char *name, struct dtss_cpp_call *call)
{
	struct cpp_attempt *attempt = (struct cpp_attempt *)view;
	struct hub_problem problem;

	if (hub_is_inherited(attempt->node->pid))
		return cpp_fail_about(call, DTSS_E_FORKED, "sleep()");
	return cpp_fail_problem(call, hub_job_sleep(&attempt->job, ms, name, &problem), &problem);
}

int dtss_private_cpp_receive(struct dtss_cpp_attempt *view, const char *name, int64_t timeout_ms,
			     struct dtss_cpp_call *call)
{
	struct cpp_attempt *attempt = (struct cpp_attempt *)view;
	const struct dtss_step_record *record;
	struct hub_problem problem;
	int rc;

	if (hub_is_inherited(attempt->node->pid))
		return cpp_fail_about(call, DTSS_E_FORKED, "receive()");
	rc = hub_job_receive(&attempt->job, name, timeout_ms, &record, &problem);
	if (rc == 0 && call->on_value != NULL)
		call->on_value(call->ctx, record->value, record->value_len);
	return cpp_fail_problem(call, rc, &problem);
}
