/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include <string.h>
#include <dtss/private/inputs.h>
#include "base/text.h"
#include "codec/packed/result.h"
#include "runtime/cpp/impl.h"

/* The results of other tasks, for an attempt; see dtss_results(7). */

/* Sets *ret_reader to a node that may read the attempt's inputs, which a worker's own token may not. */
static int cpp_reader_open(struct cpp_attempt *attempt, struct dtss_cpp_node **ret_reader, struct dtss_cpp_call *call)
{
	uint64_t begun;
	int rc;

	*ret_reader = attempt->node;
	if (attempt->node->config.location == NULL || attempt->view.token[0] == '\0')
		return 0;
	begun = hub_job_stall_begin(&attempt->job);
	rc = cpp_reopen(ret_reader, attempt->node, attempt->view.token, call);
	hub_job_stall_end(&attempt->job, begun);
	/* Opening reports a scheduler that is down as DTSS_E_NOT_FOUND, which would mean that an input is gone. */
	return rc < 0 && rc != DTSS_E_DENIED ? cpp_fail_about(call, DTSS_E_NOT_LEADER, call->message) : rc;
}

static void cpp_reader_close(const struct cpp_attempt *attempt, struct dtss_cpp_node *reader)
{
	if (reader != attempt->node)
		(void)dtss_private_cpp_close(reader);
}

/* If an input failed, was retried and was then removed, only the dependencies of spec lead to its retry. */
static int cpp_input_find_retry(struct hub *hub, const struct dtss_task_spec *spec, uint64_t id,
				struct hub_task *ret_task)
{
	for (size_t i = 0; i < spec->after_count; i++) {
		const uint64_t newest = spec->after[i].task.v;
		uint64_t earlier = newest;
		int rc = 0;

		while (earlier > id && (rc = hub_task(hub, earlier, ret_task)) == 0)
			earlier = ret_task->retry_of;
		if (dtss_error_is_outage(rc))
			return rc;
		if (earlier == id && newest != id)
			return hub_newest_success(hub, newest, ret_task);
	}
	return DTSS_E_NOT_FOUND;
}

/* Passes the result of the task's newest successful try to on_value. */
static int cpp_input_read(struct cpp_attempt *attempt, struct dtss_cpp_node *reader, uint64_t id,
			  struct dtss_cpp_call *call)
{
	const uint64_t begun = hub_job_stall_begin(&attempt->job);
	struct cpp_task found;
	int rc = hub_newest_success(reader->hub, id, &found.task);

	if (rc == DTSS_E_NOT_FOUND)
		rc = cpp_input_find_retry(reader->hub, attempt->view.spec, id, &found.task);
	if (rc < 0)
		(void)cpp_fail_request(call, rc);
	else if (found.task.state == DTSS_TASK_SUCCEEDED)
		rc = cpp_read_result(reader, found.task.id, call);
	else if ((rc = cpp_get(reader, found.task.id, &found, call)) == 0)
		rc = cpp_fail_unsuccessful(reader, &found, call);
	hub_job_stall_end(&attempt->job, begun);
	return rc;
}

int dtss_private_cpp_dependency_results(struct dtss_cpp_attempt *view, struct dtss_cpp_call *call)
{
	struct cpp_attempt *attempt = (struct cpp_attempt *)view;
	struct dtss_cpp_node *reader;
	int rc;

	if (hub_is_inherited(attempt->node->pid))
		return cpp_fail_about(call, DTSS_E_FORKED, "dependency_results()");
	rc = cpp_reader_open(attempt, &reader, call);
	for (size_t i = 0; rc == 0 && i < view->spec->after_count; i++)
		rc = cpp_input_read(attempt, reader, view->spec->after[i].task.v, call);
	cpp_reader_close(attempt, reader);
	return hub_job_note(&attempt->job, rc);
}

/* ---- references in the payload ---- */

/* Appends a copy to the attempt's inputs, which have room. Without memory, the entry is NULL. */
static void cpp_input_keep(void *ctx, const char *value, size_t len)
{
	struct cpp_attempt *attempt = ctx;
	char *copy = malloc(len + 1);

	if (copy != NULL) {
		memcpy(copy, value, len);
		copy[len] = '\0';
	}
	attempt->inputs[attempt->view.input_count] = copy;
	attempt->input_lens[attempt->view.input_count++] = len;
}

static int cpp_input_check_last(const struct cpp_attempt *attempt, struct dtss_cpp_call *call)
{
	const size_t last = attempt->view.input_count - 1;
	const char *result = attempt->inputs[last];
	size_t len;

	if (result == NULL)
		return cpp_fail_about(call, DTSS_E_NOMEM, "");
	result = packed_lost_result(result, attempt->input_lens[last], &len);
	return result != NULL ? cpp_fail(call, DTSS_E_STATE, "%.*s", (int)len, result) : 0;
}

/* Reads the result for each reference, and stops with DTSS_E_TOO_BIG once they exceed their limit. */
static int cpp_inputs_read(struct cpp_attempt *attempt, struct dtss_cpp_call *call)
{
	const struct dtss_cpp_attempt *view = &attempt->view;
	struct dtss_cpp_node *reader;
	size_t at = 0, total = 0;
	int rc = cpp_reader_open(attempt, &reader, call);
	uint64_t id;

	while (rc == 0 && inputs_next_reference(view->payload, view->payload_len, &at, &id) == 1) {
		if ((rc = cpp_input_read(attempt, reader, id, call)) < 0 ||
		    (rc = cpp_input_check_last(attempt, call)) < 0)
			(void)cpp_fail(call, rc, "cannot read the result of task %" PRIu64 ", which is an input: %s",
				       id, call->message);
		else if ((total += attempt->input_lens[view->input_count - 1]) > INPUTS_BYTES_MAX)
			rc = DTSS_E_TOO_BIG;
	}
	cpp_reader_close(attempt, reader);
	return rc;
}

static int cpp_inputs_insert(struct cpp_attempt *attempt)
{
	struct dtss_cpp_attempt *view = &attempt->view;
	struct inputs_result *results = calloc(view->input_count + 1, sizeof *results);
	size_t len = 0;
	int rc;

	if (results == NULL)
		return DTSS_E_NOMEM;
	for (size_t i = 0; i < view->input_count; i++)
		results[i] = (struct inputs_result){ attempt->inputs[i], attempt->input_lens[i] };
	rc = inputs_insert(view->payload, view->payload_len, results, view->input_count, 0, &attempt->payload, &len);
	free(results);
	if (rc < 0)
		return rc;
	view->payload = attempt->payload;
	view->payload_len = len;
	view->inputs = (const char *const *)attempt->inputs;
	view->input_lens = attempt->input_lens;
	return 0;
}

static int cpp_inputs_replace(struct cpp_attempt *attempt, struct dtss_cpp_call *call)
{
	size_t at = 0, count = 0;
	uint64_t id;
	int rc;

	while (inputs_next_reference(attempt->view.payload, attempt->view.payload_len, &at, &id) == 1)
		count++;
	attempt->inputs = calloc(count + 1, sizeof *attempt->inputs);
	attempt->input_lens = calloc(count + 1, sizeof *attempt->input_lens);
	if (attempt->inputs == NULL || attempt->input_lens == NULL)
		return cpp_fail_about(call, DTSS_E_NOMEM, "");
	rc = cpp_inputs_read(attempt, call);
	if (rc == 0 && (rc = cpp_inputs_insert(attempt)) < 0)
		(void)cpp_fail_about(call, rc, "");
	if (rc == DTSS_E_TOO_BIG)
		return cpp_fail(call, rc, "the results that are inputs of this task exceed %d bytes in total",
				INPUTS_BYTES_MAX);
	if (rc == 0 && attempt->job.stalled && dtss_private_cpp_stopping(&attempt->view))
		return cpp_fail(call, DTSS_E_FENCED, "the attempt was stopped while it read its inputs");
	return rc;
}

int cpp_inputs_load(struct cpp_attempt *attempt, struct dtss_attempt_facts *ret_failure, struct dtss_cpp_call *ret_text)
{
	const struct dtss_task_spec *spec = attempt->view.spec;
	int rc;

	if (!text_listed(spec->tags, spec->tag_count, DTSS_CPP_INPUTS_TAG))
		return 0;
	*ret_text = (struct dtss_cpp_call){ .size = sizeof *ret_text, .ctx = attempt, .on_value = cpp_input_keep };
	rc = cpp_inputs_replace(attempt, ret_text);
	*ret_failure = (struct dtss_attempt_facts){ .size = sizeof *ret_failure,
						    .exit_code = 1,
						    .message = ret_text->message };
	if (rc == DTSS_E_NOT_FOUND || rc == DTSS_E_STATE || rc == DTSS_E_DENIED || rc == DTSS_E_TOO_BIG)
		ret_failure->control = DTSS_CONTROL_FATAL;
	else if (rc < 0) /* The task is not at fault. */
		attempt->job.outages++;
	return rc;
}

void cpp_inputs_free(struct cpp_attempt *attempt)
{
	for (size_t i = 0; i < attempt->view.input_count; i++)
		free(attempt->inputs[i]);
	free(attempt->inputs);
	free(attempt->input_lens);
	free(attempt->payload);
}
