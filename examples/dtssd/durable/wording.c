/* SPDX-License-Identifier: MIT */
#include "dtssd/durable/wording.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define DIGITS "0123456789"

/* The parts of a name such as "#try/charge#2". */
struct name_parts {
	char subject[DTSS_NAME_LEN_MAX + 1]; /* "charge" */
	unsigned long number;                /* 2; 0 if there is none */
};

/* Returns 1 if the name has this prefix, and then splits the rest. */
static int split_name(const char *name, const char *prefix, struct name_parts *ret_parts)
{
	char *mark;

	if (strncmp(name, prefix, strlen(prefix)) != 0)
		return 0;
	snprintf(ret_parts->subject, sizeof ret_parts->subject, "%s", name + strlen(prefix));
	ret_parts->number = 0;
	mark = strrchr(ret_parts->subject, '#');
	if (mark && mark[1] && strspn(mark + 1, DIGITS) == strlen(mark + 1)) {
		ret_parts->number = strtoul(mark + 1, NULL, 10);
		*mark = '\0';
	}
	return 1;
}

/* Like split_name(), for a name whose subject is followed by a digest, such as "#submit/summarize/DIGEST#1". */
static int split_digested_name(const char *name, const char *prefix, struct name_parts *ret_parts)
{
	char *slash;

	if (!split_name(name, prefix, ret_parts))
		return 0;
	slash = strrchr(ret_parts->subject, '/');
	if (slash)
		*slash = '\0';
	return 1;
}

/* verb is "slept" or "sleeping". */
static void word_sleep(const char *name, const char *verb, char *text)
{
	struct name_parts parts;

	if (split_name(name, "#backoff/", &parts))
		snprintf(text, WORDING_CAP, "%s before retrying %s", verb, parts.subject);
	else if (split_name(name, "#sleep/", &parts))
		snprintf(text, WORDING_CAP, "%s (%s)", verb, parts.subject);
	else
		snprintf(text, WORDING_CAP, "%s", verb);
}

static void word_verdict(const struct dtss_step_record *record, char *text)
{
	struct name_parts parts;

	if (record->message_name && record->verdict == DTSS_VERDICT_MESSAGE)
		snprintf(text, WORDING_CAP, "received %s", record->message_name);
	else if (record->message_name)
		snprintf(text, WORDING_CAP, "timed out waiting for message %s", record->message_name);
	else if (record->verdict == DTSS_VERDICT_JOBS_ENDED)
		snprintf(text, WORDING_CAP, "waited for jobs");
	else if (split_name(record->name, "#jobs/", &parts))
		snprintf(text, WORDING_CAP, "timed out waiting for jobs");
	else
		word_sleep(record->name, "slept", text);
}

static void word_failure(const struct dtss_step_record *record, char *text)
{
	struct name_parts parts;

	if (split_name(record->name, "#try/", &parts))
		snprintf(text, WORDING_CAP, "%s failed, try %lu", parts.subject, parts.number);
	else if (split_digested_name(record->name, "#send/", &parts))
		snprintf(text, WORDING_CAP, "could not send %s", parts.subject);
	else if (split_digested_name(record->name, "#submit/", &parts))
		snprintf(text, WORDING_CAP, "could not submit %s", parts.subject);
	else if (wording_awaited_job(record) != 0)
		snprintf(text, WORDING_CAP, "an awaited job failed");
	else
		snprintf(text, WORDING_CAP, "%s failed", record->name);
}

void wording_of_record(const struct dtss_step_record *record, char ret_text[WORDING_CAP])
{
	struct name_parts parts;

	switch (record->kind) {
	case DTSS_STEP_WAIT:
		word_verdict(record, ret_text);
		break;
	case DTSS_STEP_ERROR:
	case DTSS_STEP_FAILED_TRY:
		word_failure(record, ret_text);
		break;
	case DTSS_STEP_CHILD:
		snprintf(ret_text, WORDING_CAP, "submitted %s",
			 split_digested_name(record->name, "#submit/", &parts) ? parts.subject : "jobs");
		break;
	case DTSS_STEP_SEND:
		snprintf(ret_text, WORDING_CAP, "sent %s%s", record->message_name ? record->message_name : "a message",
			 record->job_count > 0 ? " to job" : "");
		break;
	default:
		if (wording_awaited_job(record) != 0)
			snprintf(ret_text, WORDING_CAP, "waited for jobs");
		else if (split_name(record->name, "#rejected/", &parts))
			snprintf(ret_text, WORDING_CAP, "could not decode message %s in job", parts.subject);
		else if (split_name(record->name, "#declined/", &parts))
			snprintf(ret_text, WORDING_CAP, "needed other code for message %s in job", parts.subject);
		else if (split_name(record->name, "#skipped/", &parts))
			snprintf(ret_text, WORDING_CAP, "skipped message %s in job", parts.subject);
		else
			snprintf(ret_text, WORDING_CAP, "completed %s", record->name);
	}
}

void wording_of_wait(const struct dtss_pending_wait *wait, char ret_text[WORDING_CAP])
{
	struct name_parts parts;

	if (wait->message_name)
		snprintf(ret_text, WORDING_CAP, "waiting for message %s", wait->message_name);
	else if (wait->job_count > 0 || split_name(wait->step, "#jobs/", &parts))
		snprintf(ret_text, WORDING_CAP, "waiting for jobs");
	else
		word_sleep(wait->step, "sleeping", ret_text);
}

uint64_t wording_awaited_job(const struct dtss_step_record *record)
{
	static const char prefix[] = "#result/";

	if (strncmp(record->name, prefix, strlen(prefix)) != 0)
		return 0;
	return strtoull(record->name + strlen(prefix), NULL, 10);
}
