/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "base/size.h"
#include "codec/cut.h"
#include "runtime/cpp/impl.h"

/* One attempt, from its start to its outcome, and the functions that its handler calls. */

static void cpp_set_task(struct cpp_thread *thread, uint64_t task)
{
	pthread_mutex_lock(&thread->node->lock);
	thread->task = task;
	pthread_mutex_unlock(&thread->node->lock);
}

static void cpp_call_handler(struct cpp_attempt *attempt)
{
	struct cpp_thread *thread = attempt->thread;
	const struct cpp_scope scope = { .handler = attempt };
	struct dtss_attempt_facts failure;
	struct dtss_cpp_call text;

	cpp_set_task(thread, attempt->view.task);
	attempt->node->running++;
	cpp_scope_set(&scope);
	if (cpp_inputs_load(attempt, &failure, &text) == 0) {
		pthread_sigmask(SIG_SETMASK, &thread->handler_mask, NULL); /* dtss_private_cpp_finish() undoes this. */
		thread->workers.run(thread->ctx, &attempt->view);
	} else {
		dtss_private_cpp_finish(&attempt->view, &failure, NULL, 0);
	}
	cpp_scope_set(NULL);
	cpp_set_task(thread, 0);
	cpp_inputs_free(attempt);
}

void cpp_run(struct cpp_thread *thread, struct hub_work *work)
{
	const struct dtss_cpp_workers *workers = &thread->workers;
	struct cpp_attempt attempt = { .thread = thread, .node = thread->node };
	struct dtss_attempt_facts unstarted = { .size = sizeof unstarted, .cause = DTSS_CAUSE_RELEASED };
	struct dtss_task_spec *spec = NULL;

	hub_job_init(&attempt.job, thread->node->hub, work);
	attempt.job.marks_scopes = 1;
	unstarted.is_declined = workers->has_handler != NULL && !workers->has_handler(thread->ctx, work->name);
	if (unstarted.is_declined || thread->node->stopped ||
	    dtss_spec_decode(work->spec, work->spec_len, dtss_mem_libc(), &spec) < 0) {
		hub_job_report(&attempt.job, unstarted, NULL, 0);
	} else {
		attempt.view = (struct dtss_cpp_attempt){ .size = sizeof attempt.view,
							  .task = work->task,
							  .fence = work->fence,
							  .number = work->attempt,
							  .spec = spec,
							  .token = work->token,
							  .payload = work->payload,
							  .payload_len = work->len };
		cpp_call_handler(&attempt);
		dtss_spec_free(spec, dtss_mem_libc());
	}
	hub_job_clear(&attempt.job);
}

void dtss_private_cpp_finish(struct dtss_cpp_attempt *view, const struct dtss_attempt_facts *given, const char *result,
			     size_t result_len)
{
	struct cpp_attempt *attempt = (struct cpp_attempt *)view;
	struct dtss_attempt_facts facts;
	struct dtss_cpp_call text;
	sigset_t all;
	const int rc = size_import(&facts, sizeof facts, given);

	DTSS_ASSERT(rc == 0);
	if (hub_is_inherited(attempt->node->pid)) /* The handler has forked, and has returned in the child too. */
		exit(facts.exit_code);
	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, NULL);
	cut_text(text.message, sizeof text.message, facts.message != NULL ? facts.message : "");
	facts.message = text.message[0] != '\0' ? text.message : NULL;
	facts.cause = DTSS_CAUSE_EXIT;
	if (facts.exit_code == 0 && result_len > DTSS_RESULT_LEN_MAX) {
		(void)cpp_fail(&text, DTSS_E_TOO_BIG,
			       "the result could not be stored: it has %zu bytes; expected at most %d", result_len,
			       DTSS_RESULT_LEN_MAX);
		facts.exit_code = 1;
		facts.message = text.message;
	}
	/* An interrupted handler may have returned early, even without a failure. attempt::number() counts its attempt. */
	facts.is_interrupted = (facts.is_interrupted || attempt->job.interrupted) && attempt->node->stopped;
	facts.is_aborted = facts.keeps_record = facts.is_interrupted;
	attempt->node->running--;
	hub_job_report(&attempt->job, facts, result, result_len);
}

int dtss_private_cpp_stopping(struct dtss_cpp_attempt *view)
{
	const struct cpp_attempt *attempt = (struct cpp_attempt *)view;

	return hub_is_inherited(attempt->node->pid) || hub_stopping(attempt->job.hub, view->fence) != 0;
}

int dtss_private_cpp_progress(struct dtss_cpp_attempt *view, uint64_t done, uint64_t total, const char *message,
			      struct dtss_cpp_call *call)
{
	const struct cpp_attempt *attempt = (struct cpp_attempt *)view;
	size_t len = strnlen(message, DTSS_PROGRESS_MESSAGE_LEN_MAX);
	char text[DTSS_PROGRESS_MESSAGE_LEN_MAX + 1];
	int rc = DTSS_E_FORKED;

	while (len > 0 && ((unsigned char)message[len] & 0xc0) == 0x80) /* Do not split a UTF-8 character. */
		len--;
	(void)snprintf(text, sizeof text, "%.*s", (int)len, message);
	if (!hub_is_inherited(attempt->node->pid))
		rc = hub_progress(attempt->job.hub, view->fence, done, total, text);
	if (rc >= 0 || rc == DTSS_E_NOT_FOUND) /* The attempt has lost its lease, which stopping() reports. */
		return 0;
	return cpp_fail(call, rc, "progress %" PRIu64 " of %" PRIu64 ": %s", done, total, dtss_strerror(rc));
}

int dtss_private_cpp_warn(struct dtss_cpp_attempt *view, uint32_t reason, const char *detail)
{
	const struct cpp_attempt *attempt = (struct cpp_attempt *)view;

	if (hub_is_inherited(attempt->node->pid))
		return DTSS_E_FORKED;
	return hub_warn(attempt->job.hub, view->fence, reason, detail);
}
