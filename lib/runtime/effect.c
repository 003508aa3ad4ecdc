/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "base/hash.h"
#include "runtime/replay.h"

/*
 * The submissions and messages of a handler; see dtss_durable(7). The name of a record has a digest of the request's arguments.
 * The scheduler derives an idempotency key from that name, which covers a crash between the request and its record.
 */

#define EFFECT_DIGEST_LEN 16
#define EFFECT_ID_LEN 8

struct effect_call {
	const struct hub_effect *effect;
	struct dtss_step_record record; /* without its name and its jobs */
	const char *verb;               /* "submit" or "send" */
	const char *subject;            /* the name of the task or of the message */
	uint64_t digest;
	int has_key; /* 1: the digest covers only keys that the handler has chosen */
};

/* The digest is stored, so it must never change. */
static void effect_add_bytes(uint64_t *digest, const void *data, size_t len)
{
	*digest = hash_bytes(*digest, 0, len > 0 ? data : "", len);
}

static void effect_add_text(uint64_t *digest, const char *text)
{
	effect_add_bytes(digest, text, text != NULL ? strlen(text) : 0);
}

/* Returns 1 if the record is that of a submission or a message that this run has not reached. */
static int effect_is_unused(const struct hub_job *job, const struct dtss_step_record *record)
{
	const int is_effect = record->kind == DTSS_STEP_CHILD || record->kind == DTSS_STEP_SEND;

	return is_effect && !replay_is_used(job, record->name);
}

/* Returns 1 if an earlier run has made a request that this run has not, and whose name has this stem before its digest. */
static int effect_has_unused(struct hub_job *job, const char *stem)
{
	struct hub_replay *replay = job->replay;
	const size_t len = strlen(stem);

	while (replay->effects_cursor < replay->earlier &&
	       !effect_is_unused(job, hub_journal_at(replay->journal, replay->effects_cursor)))
		replay->effects_cursor++;
	for (size_t i = replay->effects_cursor; i < replay->earlier; i++) {
		const struct dtss_step_record *record = hub_journal_at(replay->journal, i);

		if (strncmp(record->name, stem, len) == 0 && strcspn(record->name + len, "/#") == EFFECT_DIGEST_LEN &&
		    effect_is_unused(job, record))
			return 1;
	}
	return 0;
}

static int effect_replay(const struct effect_call *call, const struct dtss_step_record *record,
			 struct hub_problem *problem)
{
	if (record->kind != call->record.kind)
		return replay_error_of(record, problem);
	for (size_t i = 0; i < call->record.job_count; i++)
		call->effect->ids[i] = i < record->job_count ? dtss_step_record_job(record, i) : (dtss_task_id){ 0 };
	return 0;
}

static int effect_store(struct hub_job *job, const struct effect_call *call, const char *name,
			struct hub_problem *problem)
{
	struct dtss_step_record record = call->record;
	uint8_t *jobs = malloc(record.job_count * EFFECT_ID_LEN);
	int rc;

	if (jobs == NULL)
		return replay_fail(job, hub_problem_set(problem, DTSS_E_NOMEM, "out of memory"), problem);
	for (size_t i = 0; i < record.job_count * EFFECT_ID_LEN; i++)
		jobs[i] = (uint8_t)(call->effect->ids[i / EFFECT_ID_LEN].v >> (8 * (i % EFFECT_ID_LEN)));
	record.name = name;
	record.jobs = jobs;
	rc = replay_store_own(job, &record, 1, problem);
	free(jobs);
	return rc;
}

/* Returns 1 if the error is the scheduler's response to these arguments, on which the handler may act. */
static int effect_is_refusal(int error, const struct hub_problem *problem)
{
	return !dtss_error_is_outage(error) && error != DTSS_E_AGAIN && error != DTSS_E_FENCED &&
	       error != DTSS_E_CLOSED && error != DTSS_E_VERSION && problem->reason != DTSS_REASON_STORE_FULL;
}

static int effect_request(struct hub_job *job, const struct effect_call *call, const char *name,
			  struct hub_problem *problem)
{
	int error, rc = replay_store_deferred(job, problem);

	if (rc < 0)
		return rc;
	pthread_mutex_unlock(&job->lock);
	error = call->effect->request(call->effect->ctx, name, problem);
	pthread_mutex_lock(&job->lock);
	if (error >= 0)
		return effect_store(job, call, name, problem);
	if (!effect_is_refusal(error, problem))
		return replay_fail(job, error, problem);
	rc = replay_defer_refusal(job, name, error, problem);
	return rc < 0 ? rc : error;
}

/* With the job's lock. */
static int effect_once(struct hub_job *job, const struct effect_call *call, struct hub_problem *problem)
{
	char part[REPLAY_PART_SIZE], stem[sizeof "#submit//" + REPLAY_PART_SIZE], prefix[REPLAY_NAME_SIZE];
	char name[REPLAY_NAME_SIZE];
	const struct dtss_step_record *record;
	int rc;

	replay_shorten(call->subject, part);
	(void)snprintf(stem, sizeof stem, "#%s/%s/", call->verb, part);
	(void)snprintf(prefix, sizeof prefix, "%s%016" PRIx64, stem, call->digest);
	if ((rc = replay_enter(job, problem)) < 0 || (rc = replay_check_closed(job, call->verb, problem)) < 0 ||
	    (rc = replay_next_name(job, prefix, name, problem)) < 0)
		return rc;
	record = replay_find(job, name);
	if (record != NULL)
		return effect_replay(call, record, problem);
	if (job->is_durable && !call->has_key && effect_has_unused(job, stem)) {
		(void)hub_problem_set(
			problem, DTSS_E_STATE,
			"the arguments of a %s have changed since the last run; compute them in a step, or "
			"pass a key (the name is \"%s\")",
			call->verb, call->subject);
		return replay_halt(job, HUB_HALT_FATAL, DTSS_E_STATE, problem);
	}
	rc = effect_request(job, call, name, problem);
	/* The request may have taken effect. If the handler repeats it, it must get the same name. */
	if (rc < 0 && replay_find(job, name) == NULL)
		replay_name_of(job, prefix, problem)->calls--;
	return rc;
}

/* With the job's lock. Returns 1 if the calling thread's request gets a record. */
static int effect_is_recorded(const struct hub_job *job, const struct effect_call *call)
{
	if (replay_current_step(job) != NULL)
		return 0;
	if (job->is_durable)
		return 1;
	/* Between dtss_job_recall() and dtss_job_record(), the handler is in a step too. */
	return call->record.kind == DTSS_STEP_SEND && (job->replay == NULL || job->replay->open_count == 0);
}

static int effect_run(struct hub_job *job, const struct effect_call *call, struct hub_problem *problem)
{
	int is_recorded = 0, rc = 0;

	if (job != NULL) {
		pthread_mutex_lock(&job->lock);
		is_recorded = effect_is_recorded(job, call);
		if (is_recorded)
			rc = effect_once(job, call, problem);
		else if ((rc = replay_check_halt(job, problem)) == 0)
			rc = replay_store_deferred(job, problem);
		pthread_mutex_unlock(&job->lock);
	}
	return is_recorded || rc < 0 ? rc : call->effect->request(call->effect->ctx, NULL, problem);
}

int hub_job_submit(struct hub_job *job, const struct dtss_task_spec *specs, size_t count,
		   const struct hub_effect *effect, struct hub_problem *problem)
{
	struct effect_call call = {
		.effect = effect,
		.record = { .size = sizeof call.record, .kind = DTSS_STEP_CHILD, .job_count = count },
		.verb = "submit",
		.subject = specs[0].name != NULL ? specs[0].name : "",
		.has_key = 1
	};

	for (size_t i = 0; i < count && job != NULL && job->is_durable; i++) {
		effect_add_text(&call.digest, specs[i].name);
		effect_add_text(&call.digest, specs[i].key);
		if (specs[i].key != NULL)
			continue;
		call.has_key = 0;
		effect_add_bytes(&call.digest, specs[i].payload, specs[i].payload_len);
		for (size_t j = 0; j < specs[i].argc; j++)
			effect_add_text(&call.digest, specs[i].argv[j]);
	}
	return effect_run(job, &call, problem);
}

int hub_job_send(struct hub_job *job, const struct dtss_send *send, const struct hub_effect *effect,
		 struct hub_problem *problem)
{
	struct effect_call call = { .effect = effect,
				    .record = { .size = sizeof call.record,
						.kind = DTSS_STEP_SEND,
						.message_name = send->name,
						.job_count = 1 },
				    .verb = "send",
				    .subject = send->name,
				    .digest = send->task.v,
				    .has_key = send->key != NULL };

	if (send->name == NULL || send->name[0] == '\0' || strlen(send->name) > DTSS_MESSAGE_NAME_LEN_MAX)
		return hub_problem_set(problem, DTSS_E_INVALID,
				       "the name of a message must be a string of 1 to %d bytes",
				       DTSS_MESSAGE_NAME_LEN_MAX);
	if (send->value_len > DTSS_MESSAGE_VALUE_LEN_MAX)
		return hub_problem_set(problem, DTSS_E_TOO_BIG,
				       "the message \"%s\" has %zu bytes; expected at most %d, so send an ID instead",
				       send->name, send->value_len, DTSS_MESSAGE_VALUE_LEN_MAX);
	effect_add_text(&call.digest, send->task_key);
	effect_add_text(&call.digest, send->queue);
	effect_add_text(&call.digest, send->key);
	if (send->key == NULL)
		effect_add_bytes(&call.digest, send->value, send->value_len);
	return effect_run(job, &call, problem);
}

int hub_job_check_unrecorded(struct hub_job *job, const char *what, struct hub_problem *problem)
{
	if (!hub_job_suspends(job))
		return 0;
	(void)hub_problem_set(problem, DTSS_E_STATE,
			      "each run of a durable job would repeat %s; make the call in a step", what);
	pthread_mutex_lock(&job->lock);
	(void)replay_halt(job, HUB_HALT_FATAL, DTSS_E_STATE, problem);
	pthread_mutex_unlock(&job->lock);
	return DTSS_E_STATE;
}
