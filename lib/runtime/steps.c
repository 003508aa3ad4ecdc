/* SPDX-License-Identifier: MIT */
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include "base/units.h"
#include "runtime/replay.h"

/* The steps of a handler; see dtss_steps(7). The job's lock is held, except while a step runs or pauses. */

#define STEP_CHECKSUM_LEN 21 /* a tilde and 64 bits in decimal */
#define STEP_FNV_BASIS UINT64_C(14695981039346656037)
#define STEP_FNV_PRIME UINT64_C(1099511628211)
#define STEP_POLL_MS 20 /* between two checks for a stop during a backoff */
#define STEP_STOPPED "was cancelled, has timed out or has lost its lease"

/* ---- names ---- */

/* A name that is too long ends in its FNV-1a checksum. */
static void step_full_name(const struct replay_name *parent, const char *name, char ret_name[REPLAY_NAME_SIZE])
{
	char full[2 * REPLAY_NAME_SIZE];
	uint64_t checksum = STEP_FNV_BASIS;

	(void)snprintf(full, sizeof full, "%s%s%s", parent != NULL ? parent->text : "", parent != NULL ? "/" : "",
		       name);
	if (strlen(full) <= DTSS_NAME_LEN_MAX) {
		memcpy(ret_name, full, strlen(full) + 1);
		return;
	}
	for (const char *at = full; *at != '\0'; at++)
		checksum = (checksum ^ (unsigned char)*at) * STEP_FNV_PRIME;
	(void)snprintf(ret_name, REPLAY_NAME_SIZE, "%.*s~%" PRIu64, DTSS_NAME_LEN_MAX - STEP_CHECKSUM_LEN, full,
		       checksum);
}

/* Returns the entry for the step's name, which is relative to the step that the calling thread is running. */
static int step_find_name(struct hub_job *job, const char *given, struct replay_name **ret_name,
			  struct hub_problem *problem)
{
	struct replay_name *parent = replay_current_step(job);
	char full[REPLAY_NAME_SIZE];

	step_full_name(parent, given, full);
	*ret_name = replay_name_of(job, full, problem);
	if (*ret_name == NULL)
		return DTSS_E_NOMEM;
	if (job->is_durable && full[0] == '#')
		return hub_problem_set(problem, DTSS_E_INVALID,
				       "step \"%s\": in a durable job, the name of a step must not start with #", full);
	if (!(*ret_name)->is_used)
		(*ret_name)->parent = parent;
	if (parent != NULL)
		parent->has_nested = 1;
	return 0;
}

/* ---- values and errors ---- */

static int step_store(struct hub_job *job, const char *name, const void *value, size_t len, struct hub_problem *problem)
{
	const struct dtss_step_record record = {
		.size = sizeof record, .name = name, .value = value, .value_len = len
	};

	return replay_store(job, &record, 1, problem);
}

/* A job's error is cut off, so the problem follows the fix. */
static int step_fail_large(struct hub_job *job, const char *name, size_t len, struct hub_problem *problem)
{
	if (len > DTSS_JOB_STEP_LEN_MAX)
		(void)hub_problem_set(problem, DTSS_E_TOO_BIG,
				      "return less, such as an ID: the limit is %d bytes, but there are %zu",
				      DTSS_JOB_STEP_LEN_MAX, len);
	else
		(void)hub_problem_set(problem, DTSS_E_TOO_BIG,
				      "return smaller values, or split the task: its steps exceed their total limit");
	(void)hub_problem_set(problem, DTSS_E_TOO_BIG, "a step has run, and a retry runs it again; %s in step \"%s\"",
			      problem->message, name);
	job->has_unrecorded_step = 1;
	return replay_fail(job, DTSS_E_TOO_BIG, problem);
}

static struct dtss_step_record step_error_record(const char *name, uint32_t kind, const struct hub_try *failed)
{
	return (struct dtss_step_record){ .size = sizeof(struct dtss_step_record),
					  .name = name,
					  .kind = kind,
					  .value = failed->message,
					  .value_len = strlen(failed->message),
					  .error_type = failed->type };
}

static int step_fail(const char *name, const struct hub_try *failed, struct hub_problem *problem)
{
	return hub_problem_set(problem, DTSS_E_FAILED, "step \"%s\" failed: %s", name, failed->message);
}

/* Returns 0 for the record of a value, and otherwise repeats the error. */
static int step_replay(const struct dtss_step_record *record, struct hub_try *ret_failed, struct hub_problem *problem)
{
	if (record->kind == DTSS_STEP_VALUE)
		return 0;
	(void)snprintf(ret_failed->type, sizeof ret_failed->type, "%s",
		       record->error_type != NULL ? record->error_type : "");
	(void)snprintf(ret_failed->message, sizeof ret_failed->message, "%.*s", (int)record->value_len,
		       (const char *)record->value);
	return step_fail(record->name, ret_failed, problem);
}

/* data 0.2: a value that is stored under a nested step's own name goes to the first step that asks. */
static int step_adopt_flat(struct hub_job *job, const char *full, const char *given, struct hub_problem *problem)
{
	const struct dtss_step_record *flat = replay_find(job, given);
	struct replay_name *name;
	int rc;

	if (flat == NULL || replay_find(job, full) != NULL || replay_is_used(job, given))
		return 0;
	name = replay_name_of(job, given, problem);
	if (name == NULL)
		return DTSS_E_NOMEM;
	name->is_used = 1;
	rc = step_store(job, full, flat->value, flat->value_len, problem);
	return rc == DTSS_E_TOO_BIG ? step_fail_large(job, full, flat->value_len, problem) : rc;
}

/* ---- tries ---- */

/* Writes the name of a record about the try with this number, which counts from 1. */
static void step_try_name(const char *prefix, const char *step, uint64_t number, char ret_name[REPLAY_NAME_SIZE])
{
	char part[REPLAY_PART_SIZE];

	replay_shorten(step, part);
	(void)snprintf(ret_name, REPLAY_NAME_SIZE, "%s%s#%" PRIu64, prefix, part, number);
}

static uint64_t step_count_failed_tries(const struct hub_job *job, const char *step, uint64_t retries)
{
	char name[REPLAY_NAME_SIZE];
	uint64_t count = 0;

	for (; count < retries; count++) {
		step_try_name(REPLAY_TRY, step, count + 1, name);
		if (replay_find(job, name) == NULL)
			break;
	}
	return count;
}

static uint64_t step_backoff_ms(const struct hub_step_call *step, uint64_t failures)
{
	const uint64_t first_ms = step->backoff_ms != 0 ? step->backoff_ms : DTSS_BACKOFF_MS_MIN_DEFAULT;
	const uint64_t max_ms = first_ms > DTSS_BACKOFF_MS_MAX_DEFAULT ? first_ms : DTSS_BACKOFF_MS_MAX_DEFAULT;
	uint64_t ms = first_ms;

	for (uint64_t i = 1; i < failures && ms < max_ms; i++)
		ms *= 2;
	return ms < max_ms ? ms : max_ms;
}

static int step_worker_is_stopping(struct hub *h)
{
	int is_stopping;

	if (hub_enter(h) < 0)
		return 1;
	is_stopping = h->slots == 0;
	pthread_mutex_unlock(&h->lock);
	return is_stopping;
}

/* Waits in this thread. If the attempt has to stop, it returns early, and leaves that error to the next try. */
static int step_pause(struct hub_job *job, const char *name, uint64_t ms, struct hub_problem *problem)
{
	const uint64_t until_ns = dtss_now().mono_ns + ms * NS_PER_MS;

	for (uint64_t now_ns = dtss_now().mono_ns; now_ns < until_ns; now_ns = dtss_now().mono_ns) {
		const uint64_t left_ms = (until_ns - now_ns) / NS_PER_MS + 1;

		if (job->is_durable && job->halt != HUB_HALT_NONE)
			return hub_problem_set(problem, job->halt_error, "%s", job->halt_message);
		if (hub_must_stop(job->hub, job->work->fence) != 0)
			break;
		if (step_worker_is_stopping(job->hub)) {
			job->interrupted = 1;
			(void)hub_problem_set(problem, DTSS_E_CLOSED,
					      "step \"%s\" was not tried again, because the worker is stopping", name);
			return replay_halt(job, HUB_HALT_ABORT, DTSS_E_CLOSED, problem);
		}
		pthread_mutex_unlock(&job->lock);
		(void)poll(NULL, 0, left_ms < STEP_POLL_MS ? (int)left_ms : STEP_POLL_MS);
		pthread_mutex_lock(&job->lock);
	}
	return 0;
}

/* Returns 1 if the backoffs of a step that the calling thread is about to run can suspend the job. */
static int step_may_suspend(const struct hub_job *job, const struct replay_name *name)
{
	return job->is_durable && name->parent == NULL && pthread_equal(job->thread, pthread_self()) &&
	       job->replay->open_count == 0;
}

/* Runs the step once. Returns DTSS_E_FAILED only for a failure that counts as a try. */
static int step_try(struct hub_job *job, struct hub_step_call *step, struct replay_name *name,
		    struct hub_problem *problem)
{
	struct replay_frame frame = { job->replay->frames, pthread_self(), name }, **link;
	const int outages = job->outages;
	int rc;

	job->replay->frames = &frame;
	step->last = (struct hub_try){ .value = "" };
	pthread_mutex_unlock(&job->lock);
	rc = step->run(step->ctx, &step->last);
	if (rc == DTSS_E_FORKED)
		return hub_problem_set(problem, rc, "%s", "");
	pthread_mutex_lock(&job->lock);
	for (link = &job->replay->frames; *link != &frame; link = &(*link)->next)
		;
	*link = frame.next;
	if (rc == 0)
		return 0;
	replay_release_nested(job, name);
	(void)step_fail(name->text, &step->last, problem);
	if (!job->is_durable && step->retries == 0)
		return rc;
	if (rc == DTSS_E_FAILED && job->halt > HUB_HALT_SUSPEND)
		return hub_problem_set(problem, job->halt_error, "%s", job->halt_message);
	if (rc == DTSS_E_FAILED && hub_stopping(job->hub, job->work->fence) > 0)
		return hub_problem_set(problem, DTSS_E_FENCED, "step \"%s\" has stopped: the task " STEP_STOPPED,
				       name->text);
	if (rc == DTSS_E_FAILED && job->interrupted)
		rc = DTSS_E_CLOSED;
	if (rc == DTSS_E_FAILED && job->outages != outages)
		rc = DTSS_E_UNKNOWN;
	if (rc == DTSS_E_FAILED)
		return rc;
	(void)hub_problem_set(problem, rc, "step \"%s\" was interrupted: %s", name->text, step->last.message);
	return job->is_durable ? replay_halt(job, HUB_HALT_ABORT, rc, problem) : rc;
}

/* Waits for the backoff after so many failures, if any, and checks that the next try may start. */
static int step_prepare(struct hub_job *job, const struct hub_step_call *step, const struct replay_name *name,
			uint64_t failures, struct hub_problem *problem)
{
	char backoff[REPLAY_NAME_SIZE];
	int rc = 0;

	if (failures > 0 && step_may_suspend(job, name)) {
		step_try_name(REPLAY_BACKOFF, name->text, failures, backoff);
		rc = replay_sleep(job, backoff, step_backoff_ms(step, failures), problem);
	}
	if (rc == 0 && hub_stopping(job->hub, job->work->fence) != 0)
		rc = hub_problem_set(problem, DTSS_E_FENCED, "step \"%s\" was not started: the task " STEP_STOPPED,
				     name->text);
	return rc < 0 ? rc : replay_store_deferred(job, problem);
}

/* Tries the step until it succeeds or has no retry left. */
static int step_try_all(struct hub_job *job, struct hub_step_call *step, struct replay_name *name,
			struct hub_problem *problem)
{
	for (uint64_t failures = step_count_failed_tries(job, name->text, step->retries);;) {
		char text[REPLAY_NAME_SIZE];
		struct dtss_step_record record;
		int rc = step_prepare(job, step, name, failures, problem);

		if (rc == 0)
			rc = step_try(job, step, name, problem);
		if (rc != DTSS_E_FAILED || step->last.is_fatal || failures == step->retries)
			return rc;
		step_try_name(REPLAY_TRY, name->text, ++failures, text);
		record = step_error_record(text, DTSS_STEP_FAILED_TRY, &step->last);
		rc = replay_store_own(job, &record, 1, problem);
		if (rc == 0 && !step_may_suspend(job, name))
			rc = step_pause(job, name->text, step_backoff_ms(step, failures), problem);
		if (rc < 0)
			return rc;
	}
}

/* Runs a step that has no record. Afterwards it has one, or its name is free again. */
static int step_run(struct hub_job *job, struct hub_step_call *step, struct replay_name *name,
		    struct hub_problem *problem)
{
	int rc = step_try_all(job, step, name, problem);

	if (rc == DTSS_E_FORKED)
		return rc;
	if (rc == DTSS_E_FAILED && (job->is_durable || step->retries > 0)) {
		const struct dtss_step_record record = step_error_record(name->text, DTSS_STEP_ERROR, &step->last);

		rc = replay_defer(job, &record, problem);
	} else if (rc == 0) {
		rc = step_store(job, name->text, step->last.value, step->last.len, problem);
		if (rc == DTSS_E_TOO_BIG)
			(void)step_fail_large(job, name->text, step->last.len, problem);
	}
	if (rc < 0) {
		replay_release_nested(job, name);
		name->is_used = 0;
	}
	return rc;
}

static int step_call(struct hub_job *job, struct hub_step_call *step, const struct dtss_step_record **ret_record,
		     struct hub_problem *problem)
{
	struct replay_name *name;
	int rc = replay_enter(job, problem);

	if (rc < 0 || (rc = step_find_name(job, step->name, &name, problem)) < 0)
		return rc;
	if (name->is_used) {
		(void)hub_problem_set(problem, DTSS_E_STATE,
				      "step \"%s\" was already called in this attempt, and a name has only one stored "
				      "result; give each call its own name, for example by including its arguments",
				      name->text);
		return replay_halt(job, HUB_HALT_FATAL, DTSS_E_STATE, problem);
	}
	if (job->replay->is_unscoped && (rc = step_adopt_flat(job, name->text, step->name, problem)) < 0)
		return rc;
	name->is_used = 1;
	if (replay_find(job, name->text) == NULL && (rc = step_run(job, step, name, problem)) < 0)
		return rc;
	*ret_record = replay_find(job, name->text);
	return step_replay(*ret_record, &step->last, problem);
}

int hub_job_step(struct hub_job *job, struct hub_step_call *step, const struct dtss_step_record **ret_record,
		 struct hub_problem *problem)
{
	int rc;

	if (step->retries >= DTSS_ATTEMPTS_MAX)
		return hub_problem_set(problem, DTSS_E_TOO_BIG,
				       "step \"%s\": retries is %" PRIu64 "; expected at most %d", step->name,
				       step->retries, DTSS_ATTEMPTS_MAX - 1);
	if (step->backoff_ms > DTSS_DURATION_MS_MAX)
		return hub_problem_set(problem, DTSS_E_TOO_BIG, "step \"%s\": the backoff must be from 0 to a year",
				       step->name);
	pthread_mutex_lock(&job->lock);
	rc = step_call(job, step, ret_record, problem);
	if (rc != DTSS_E_FORKED) /* In the child, the lock may belong to a thread that does not exist. */
		pthread_mutex_unlock(&job->lock);
	return rc;
}

/* ---- steps in two halves ---- */

static void step_set_open(struct hub_replay *replay, struct replay_name *name, int is_open)
{
	replay->open_count -= (size_t)name->is_open;
	replay->open_count += (size_t)is_open;
	name->is_open = is_open;
}

static int step_recall_locked(struct hub_job *job, struct replay_name *name, const struct dtss_step_record **ret_record,
			      struct hub_problem *problem)
{
	struct hub_try failed;
	int rc;

	if (name->is_used) { /* A loop that repeats a name would skip all its items but the first. */
		(void)hub_problem_set(
			problem, DTSS_E_STATE,
			"step \"%s\" was already recalled or recorded in this attempt; give each step its "
			"own name, for example by including its arguments",
			name->text);
		return replay_halt(job, HUB_HALT_FATAL, DTSS_E_STATE, problem);
	}
	*ret_record = replay_find(job, name->text);
	if (*ret_record != NULL) {
		name->is_used = 1;
		rc = step_replay(*ret_record, &failed, problem);
		return rc < 0 ? rc : 1;
	}
	/* This ignores a shutdown, during which the job may still finish. */
	if (hub_stopping(job->hub, job->work->fence) > 0)
		return hub_problem_set(problem, DTSS_E_FENCED, "step \"%s\" must not start: the job " STEP_STOPPED,
				       name->text);
	rc = replay_store_deferred(job, problem);
	if (rc == 0 && name->parent == NULL && pthread_equal(job->thread, pthread_self()))
		step_set_open(job->replay, name, 1);
	return rc;
}

int hub_job_recall(struct hub_job *job, const char *given, const struct dtss_step_record **ret_record,
		   struct hub_problem *problem)
{
	struct replay_name *name;
	int rc;

	pthread_mutex_lock(&job->lock);
	rc = replay_enter(job, problem);
	if (rc == 0)
		rc = step_find_name(job, given, &name, problem);
	if (rc == 0)
		rc = step_recall_locked(job, name, ret_record, problem);
	pthread_mutex_unlock(&job->lock);
	return rc;
}

static int step_record_locked(struct hub_job *job, struct replay_name *name, const void *value, size_t len,
			      struct hub_problem *problem)
{
	int rc;

	if (name->is_used || replay_find(job, name->text) != NULL)
		return hub_problem_set(problem, DTSS_E_STATE, "step \"%s\" has already been recorded", name->text);
	rc = step_store(job, name->text, value, len, problem);
	if (rc == DTSS_E_TOO_BIG) {
		(void)hub_problem_set(problem, rc,
				      "step \"%s\": all steps of a job can have at most %d bytes, or an eighth of "
				      "store_bytes_max",
				      name->text, DTSS_JOB_STEPS_BYTES_MAX);
		return replay_fail(job, rc, problem);
	}
	if (rc == 0) {
		name->is_used = 1;
		step_set_open(job->replay, name, 0);
	}
	return rc;
}

int hub_job_record(struct hub_job *job, const char *given, const void *value, size_t len, struct hub_problem *problem)
{
	struct replay_name *name;
	int rc;

	pthread_mutex_lock(&job->lock);
	rc = replay_load(job,
			 problem); /* The work is done, perhaps by another thread, so a halt does not prevent this. */
	if (rc == 0)
		rc = step_find_name(job, given, &name, problem);
	if (rc == 0)
		rc = step_record_locked(job, name, value, len, problem);
	pthread_mutex_unlock(&job->lock);
	return rc;
}
