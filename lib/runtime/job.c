/* SPDX-License-Identifier: MIT */
#include "runtime/job.h"
#include <inttypes.h>
#include <poll.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include "base/units.h"
#include "codec/cut.h"
#include "runtime/replay.h"

/* What a worker observes while a handler runs, and the outcome that follows from it. */

#define JOB_STALL_MS 1000       /* A request for steps or inputs that takes this long has waited for an outage. */
#define JOB_ADVISED_LEN_MAX 200 /* bytes of a message that advice follows */
#define JOB_REPORT_MS 1000      /* between two tries to report an outcome without memory */

void hub_job_init(struct hub_job *job, struct hub *hub, struct hub_work *work)
{
	*job = (struct hub_job){ .hub = hub, .work = work, .thread = pthread_self() };
	job->is_muted = work->history == DTSS_HISTORY_RESUMED;
	pthread_mutex_init(&job->lock, NULL);
}

void hub_job_clear(struct hub_job *job)
{
	pthread_mutex_destroy(&job->lock);
	replay_free(job->replay);
	hub_free(job->work);
}

int hub_job_note(struct hub_job *job, int error)
{
	if (dtss_error_is_outage(error))
		job->outages++;
	return error;
}

int hub_problem_set(struct hub_problem *problem, int error, const char *format, ...)
{
	char text[sizeof problem->message + 1]; /* The extra byte shows cut_text() that the text was too long. */
	va_list arguments;

	va_start(arguments, format);
	(void)vsnprintf(text, sizeof text, format, arguments);
	va_end(arguments);
	cut_text(problem->message, sizeof problem->message, text);
	problem->reason = DTSS_REASON_OF_ERROR(error);
	return error;
}

/* Returns the time from which the requests count as stalled. After the timeout, a delay excuses nothing. */
uint64_t hub_job_stall_begin(const struct hub_job *job)
{
	if (job->work->timeout_ms == 0 || hub_must_stop(job->hub, job->work->fence) != 0)
		return DTSS_NEVER;
	return dtss_now().mono_ns + JOB_STALL_MS * NS_PER_MS;
}

void hub_job_stall_end(struct hub_job *job, uint64_t begun)
{
	if (dtss_now().mono_ns >= begun)
		job->stalled = 1;
}

static int job_is_plain_success(const struct dtss_attempt_facts *facts)
{
	return facts->cause == DTSS_CAUSE_EXIT && facts->exit_code == 0 && !facts->has_stalled &&
	       !facts->is_interrupted && !facts->is_declined;
}

/* Replaces the handler's decision. */
static void job_overrule(struct dtss_attempt_facts *facts, uint32_t control, const char *message)
{
	facts->exit_code = 1;
	facts->control = control;
	facts->delay_ms = 0;
	facts->message = message;
	facts->is_declined = 0;
}

/* Shortens the message as far as needed, so that the advice fits into the outcome. */
static void job_advise_retry(struct hub_job *job, struct dtss_attempt_facts *facts, uint64_t awaited)
{
	const char *message = facts->message != NULL ? facts->message : "an awaited job failed";
	char advised[DTSS_DETAIL_LEN_MAX + 1];
	int len = (int)strnlen(message, JOB_ADVISED_LEN_MAX);

	while (len > 0 && (message[len] & 0xc0) == 0x80) /* inside a character of UTF-8 */
		len--;
	(void)snprintf(advised, sizeof advised, "%.*s; retry job %" PRIu64 " before this one", len, message, awaited);
	(void)snprintf(job->halt_message, sizeof job->halt_message, "%s", advised);
	facts->message = job->halt_message;
}

/* Applies the rules of steps and waits to the handler's decision. */
static void job_conclude(struct hub_job *job, struct dtss_attempt_facts *facts)
{
	struct hub_problem problem;
	const int has_failed = facts->exit_code != 0 && facts->control == DTSS_CONTROL_NONE;

	pthread_mutex_lock(&job->lock);
	if (job->halt == HUB_HALT_FATAL) {
		job_overrule(facts, DTSS_CONTROL_FATAL, job->halt_message);
	} else if (job->halt == HUB_HALT_SUSPEND) {
		job_overrule(facts, DTSS_CONTROL_SUSPEND, NULL);
	} else if (job->halt == HUB_HALT_ABORT && (facts->exit_code == 0 || job->outages > 0)) {
		job_overrule(facts, DTSS_CONTROL_NONE, job->halt_message);
	} else if (job->has_unrecorded_step && has_failed) {
		facts->control = DTSS_CONTROL_FATAL; /* A retry would repeat the step's work. */
	} else if (facts->control == DTSS_CONTROL_SNOOZE && replay_store_before_snooze(job, &problem) < 0) {
		job_overrule(facts, DTSS_CONTROL_NONE, "the error of a step could not be recorded before a snooze");
	} else if (has_failed && job->halt == HUB_HALT_NONE && replay_failed_job(job) != 0) {
		job_advise_retry(job, facts, replay_failed_job(job));
	} else if (job->is_durable && job_is_plain_success(facts)) {
		replay_warn_unused(job);
	}
	pthread_mutex_unlock(&job->lock);
}

/* Without memory for a report, the attempt would keep its lease for ever, so this function keeps trying. */
void hub_job_report(struct hub_job *job, struct dtss_attempt_facts facts, const void *result, size_t result_len)
{
	const struct hub_work *work = job->work;
	char declined[DTSS_DETAIL_LEN_MAX + 1];
	size_t stderr_len = 0;
	struct dtss_typed_outcome outcome = { .size = sizeof outcome };
	int has_succeeded, rc;

	job_conclude(job, &facts);
	if (facts.is_declined) {
		(void)snprintf(declined, sizeof declined, "no handler for task name \"%.200s\"", work->name);
		facts.message = declined;
	}
	if (facts.message != NULL && strlen(facts.message) > DTSS_DETAIL_LEN_MAX)
		stderr_len = strlen(facts.message);
	facts.outage = job->outages > 0 ? DTSS_CIRCUMSTANCE_TRANSIENT : 0;
	facts.has_stalled = job->stalled && hub_must_stop(job->hub, work->fence) == 2;
	has_succeeded = job_is_plain_success(&facts) || hub_classify(job->hub, work->fence, &facts, &outcome) == 1;
	for (;;) {
		if (has_succeeded)
			rc = hub_finish(job->hub, work->task, work->fence, result, result_len);
		else
			rc = hub_fail(job->hub, work->task, work->fence, &outcome,
				      stderr_len > 0 ? facts.message : NULL, stderr_len);
		if (rc != DTSS_E_NOMEM)
			return;
		(void)poll(NULL, 0, JOB_REPORT_MS);
	}
}
