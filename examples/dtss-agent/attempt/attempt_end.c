/* SPDX-License-Identifier: MIT */
#include "dtss-agent/attempt/attempt.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include "common/log.h"
#include "common/utf8.h"
#include "dtss-agent/base/limits.h"
#include "dtss-agent/container/container.h"

/* What is said of an attempt's end, when all are gone and what they left was delivered. */

void attempt_remark(struct attempt *a, const char *fmt, ...)
{
	size_t len = strlen(a->detail);
	va_list args;

	if (len > 0 && len + 2 < sizeof a->detail)
		len += (size_t)sprintf(a->detail + len, "; ");
	va_start(args, fmt);
	vsnprintf(a->detail + len, sizeof a->detail - len, fmt, args);
	va_end(args);
	a->outcome.message = a->detail;
}

/* Most programs name there what went wrong. */
static void attempt_words(struct attempt *a, char line[DTSS_DETAIL_LEN_MAX + 1])
{
	size_t taken = strlen(a->detail) + LAST_WORDS_ROOM + USAGE_ROOM;

	if (taken + LAST_WORDS_MIN > sizeof a->detail)
		return;
	if (a->files.err && a->outcome.err == EIO)
		return; /* The command has succeeded, so its output would hide the reason. */
	if (a->container && !a->container->started)
		return; /* The output is the agent's own. */
	stream_last_line(&a->streams[a->spawn.one_output ? 0 : 1], line, sizeof a->detail - taken);
	if (!line[0] && a->streams[0].held)
		stream_last_line(&a->streams[0], line, sizeof a->detail - taken);
	if (line[0])
		a->outcome.message = a->detail[0] ? a->detail : NULL;
}

static void attempt_remarks(struct attempt *a, char ret_last_line[DTSS_DETAIL_LEN_MAX + 1])
{
	uint64_t lost = stream_lost(&a->streams[0]) + stream_lost(&a->streams[1]);
	char name[HERE_SHOWN_MAX];

	if (a->outcome.cause == DTSS_CAUSE_OOM && !a->container && !a->detail[0])
		attempt_remark(a, "a process was killed for lack of memory on the worker; reserve memory with --mem");
	attempt_files_judge(a);
	if (attempt_lacks_upload(a))
		attempt_remark(a, "to send a file with the task, use --upload");
	if (a->here_err)
		attempt_remark(a, "ran in a temporary directory: %s \"%s\"",
			       a->here_err == ENOENT ? "this worker does not have the submitter's directory" :
						       "no permission to enter the submitter's directory",
			       utf8_cut(name, sizeof name, a->here));
	if (a->spawn.foreign_env)
		attempt_remark(
			a,
			"ran without the submitter's environment: the file that holds it does not belong to the task's owner");
	if (lost > 0) {
		log_about(LOG_WARNING, a->kin.task, NULL,
			  "task %llu: %llu bytes of output could not be delivered to the scheduler",
			  (unsigned long long)a->kin.task, (unsigned long long)lost);
		attempt_remark(a, "%llu bytes of output could not be delivered", (unsigned long long)lost);
	}
	if (a->result.state != RESULT_NONE && a->result.state != RESULT_TAKEN) {
		result_judge(&a->result, &a->outcome);
		attempt_remark(a, "%s", a->result.why);
	} else if (a->outcome.cause != DTSS_CAUSE_EXIT || a->outcome.exit_code != 0 || a->streams[0].held) {
		attempt_words(a, ret_last_line);
	}
}

/*
 * Replaces the outcome of the command with that of the attempt. A command never snoozes at a shutdown: released clients take its
 * snooze for a check, so dtss run would not report that the command starts again and repeats its output.
 */
static void attempt_classify(const struct attempts *all, struct attempt *a)
{
	const struct dtss_typed_outcome own = a->outcome;
	const struct dtss_attempt_facts facts = { .size = sizeof facts,
						  .cause = own.cause,
						  .exit_code = own.exit_code,
						  .signal = own.signal,
						  .err = own.err,
						  .stop = a->interrupted && a->files.stop_cause != DTSS_CAUSE_RELEASED ?
								  a->files.stop_cause :
								  0,
						  .outage = own.cause == DTSS_CAUSE_RELEASED ? own.circumstance : 0,
						  .is_permanent = own.circumstance == DTSS_CIRCUMSTANCE_PERMANENT,
						  .has_stalled = a->has_stalled != 0,
						  .is_interrupted = a->interrupted && all->shutdown_ns,
						  .cannot_snooze = 1 };

	a->outcome.size = sizeof a->outcome;
	if (dtss_attempt_classify(&facts, &a->outcome) == 0 && a->outcome.message != NULL)
		attempt_remark(a, "%s", a->outcome.message);
	else
		a->outcome.message = own.message;
}

void attempt_deliver(struct attempts *all, struct attempt *a, struct dtss_time now)
{
	char line[DTSS_DETAIL_LEN_MAX + 1] = "", text[DTSS_DETAIL_LEN_MAX + 1];
	struct dtss_typed_outcome outcome;
	struct dtss_outcome packed;

	attempt_remarks(a, line);
	attempt_classify(all, a);
	for (int i = 0; i < 2; i++)
		a->is_silent &= a->streams[i].held || a->streams[i].size + a->streams[i].beyond == 0;
	if (a->is_silent && a->result.state == RESULT_NONE && !a->outcome.err && !a->outcome.circumstance)
		a->outcome.circumstance = DTSS_CIRCUMSTANCE_SILENT_CHECK;
	a->state = ATTEMPT_ENDED;
	if (a->files.is_waiting)
		capacity_count_waiting(all->capacity, all->engine, now, -1);
	a->files.is_waiting = 0;
	if (a->usage.peak_bytes > 0)
		(void)dtss_agent_usage(all->engine, a->kin.fence, a->usage.peak_bytes, a->usage.cpu_us / 1000);
	if (!a->interrupted)
		dtss_agent_not_interrupted(all->engine, a->kin.fence);
	outcome = a->outcome;
	outcome.last_line = line[0] ? line : NULL;
	attempt_warn_of_end(a, &outcome);
	packed = fault_pack(outcome, text);
	(void)dtss_agent_ended(all->engine, now, a->kin.fence, &packed); /* It allocates nothing. */
}
