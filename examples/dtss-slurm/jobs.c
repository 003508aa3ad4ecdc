/* SPDX-License-Identifier: MIT */
#include "dtss-slurm/jobs.h"

#include <ctype.h>
#include <string.h>

/* The properties of one job. */

static const char *const state_names[JOB_STATES][2] = {
	{ "CANCELLED", "CA" }, { "COMPLETED", "CD" }, { "COMPLETING", "CG" },     { "DEADLINE", "DL" },
	{ "FAILED", "F" },     { "NODE_FAIL", "NF" }, { "OUT_OF_MEMORY", "OOM" }, { "PENDING", "PD" },
	{ "RUNNING", "R" },    { "TIMEOUT", "TO" },
};

static const char absent_states[] = "BOOT_FAIL,BF,CONFIGURING,CF,PREEMPTED,PR,RESV_DEL_HOLD,RD,REQUEUE_FED,RF,"
				    "REQUEUE_HOLD,RH,REQUEUED,RQ,RESIZING,RS,REVOKED,RV,SIGNALING,SI,SPECIAL_EXIT,SE,"
				    "STAGE_OUT,SO,STOPPED,ST,SUSPENDED,S";

const char *job_state_name(enum job_state state, int is_short)
{
	return state_names[state][is_short];
}

unsigned job_states_read(const char *list)
{
	unsigned states = 0;

	for (char *name; (name = list_next(&list));) {
		unsigned found = strcasecmp(name, "all") == 0 ? ALL_STATES : 0;

		for (char *at = name; *at; at++)
			*at = (char)toupper((unsigned char)*at);
		for (int i = 0; i < JOB_STATES; i++)
			if (strcmp(name, state_names[i][0]) == 0 || strcmp(name, state_names[i][1]) == 0)
				found = STATE_BIT(i);
		if (!found && !list_has(absent_states, name))
			fail("Invalid job state specified: %s", name);
		states |= found;
	}
	return states;
}

enum job_state job_state_of(const json_t *task)
{
	const int cause = dtss_cause_parse(task_text(task, "cause"));

	switch (dtss_task_state_parse(task_text(task, "state"))) {
	case DTSS_TASK_LEASED:
	case DTSS_TASK_RUNNING:
		return RUNNING;
	case DTSS_TASK_SUCCEEDED:
		return COMPLETED;
	case DTSS_TASK_CANCELLED:
	case DTSS_TASK_SKIPPED:
		return json_is_true(json_object_get(task, "stopping")) ? COMPLETING : CANCELLED;
	case DTSS_TASK_EXPIRED:
		return DEADLINE;
	case DTSS_TASK_FAILED:
	case DTSS_TASK_QUARANTINED:
		if (cause == DTSS_CAUSE_LOST || cause == DTSS_CAUSE_RELEASED || cause == DTSS_CAUSE_LOST_MAX)
			return NODE_FAIL;
		if (cause == DTSS_CAUSE_TIMEOUT)
			return TIMEOUT;
		return cause == DTSS_CAUSE_OOM ? OUT_OF_MEMORY : FAILED;
	default:
		return PENDING;
	}
}

const char *job_option(const struct job *job, const char *name, const char *fallback)
{
	const json_t *argv = json_object_get(job->task, "argv");
	const size_t len = strlen(name);
	const char *word;

	for (size_t i = 2; (word = json_string_value(json_array_get(argv, i))) && strcmp(word, "--") != 0; i++)
		if (strncmp(word, "--", 2) == 0 && strncmp(word + 2, name, len) == 0 && strchr("=", word[2 + len]))
			return word + 2 + len + (word[2 + len] == '=');
	return fallback;
}

const json_t *job_attempt(const struct job *job)
{
	const json_t *attempts = json_object_get(job->task, "attempts");

	return job->state == PENDING ? NULL : json_array_get(attempts, json_array_size(attempts) - 1);
}

int job_exit_code(const struct job *job)
{
	const json_int_t code = task_number(job_attempt(job), "exit_code");

	if (job->state != FAILED && job->state != NODE_FAIL)
		return 0;
	return code > 0 ? (int)code : task_number(job_attempt(job), "signal") <= 0 || job->state == NODE_FAIL;
}

const char *job_user(const struct job *job)
{
	const char *user = task_text(json_object_get(job->task, "labels"), JOB_LABEL);

	return user[0] ? user : task_text(job->task, "owner");
}

const char *job_partition(const struct job *job)
{
	return task_text(job->task, "queue")[0] ? task_text(job->task, "queue") : DEFAULT_PARTITION;
}
