/* SPDX-License-Identifier: MIT */
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "base/hash.h"
#include "runtime/replay.h"

/* The waits of a durable handler; see dtss_durable(7). Only its own thread waits, so the order of the waits is the same in each run. */

/* An awaited job may be retried between the verdict and the reading of its result. The job then waits again. */
#define SUSPEND_REREADS_MAX 10
#define SUSPEND_REREAD_MS 100

/* ---- one wait ---- */

int hub_job_suspends(struct hub_job *job)
{
	int is_in_step;

	if (job == NULL || !job->is_durable || !pthread_equal(job->thread, pthread_self()))
		return 0;
	pthread_mutex_lock(&job->lock);
	is_in_step = replay_current_step(job) != NULL;
	pthread_mutex_unlock(&job->lock);
	return !is_in_step;
}

int replay_check_closed(struct hub_job *job, const char *what, struct hub_problem *problem)
{
	if (job->replay->open_count == 0)
		return 0;
	(void)hub_problem_set(problem, DTSS_E_STATE,
			      "a durable job cannot %s between dtss_job_recall() and dtss_job_record(); move the call "
			      "out of the step, or use dtss_job_step()",
			      what);
	return replay_halt(job, HUB_HALT_FATAL, DTSS_E_STATE, problem);
}

/* Begins a wait. A handler that ignored the error of a misplaced wait would go on too early, so that error fails the job. */
static int suspend_enter(struct hub_job *job, const char *what, struct hub_problem *problem)
{
	const struct replay_name *step = replay_current_step(job);
	int rc;

	if (!job->is_durable)
		rc = hub_problem_set(problem, DTSS_E_STATE, "only a durable handler can %s; %s", what,
				     job->marks_scopes ? "wrap it in dtss::durable()" :
							 "register it with dtss_app_handle_durable()");
	else if (step != NULL)
		rc = hub_problem_set(problem, DTSS_E_STATE,
				     "a job cannot %s inside a step; move the call out of \"%s\"", what, step->text);
	else if (!pthread_equal(job->thread, pthread_self()))
		rc = hub_problem_set(problem, DTSS_E_STATE, "a job can %s only in the thread of its handler", what);
	else
		return (rc = replay_enter(job, problem)) < 0 ? rc : replay_check_closed(job, what, problem);
	return replay_halt(job, HUB_HALT_FATAL, rc, problem);
}

static int suspend_check_timeout(int64_t timeout_ms, struct hub_problem *problem)
{
	if (timeout_ms < -1 || timeout_ms > DTSS_WAIT_MS_MAX)
		return hub_problem_set(problem, timeout_ms < 0 ? DTSS_E_INVALID : DTSS_E_TOO_BIG,
				       "the timeout is %" PRId64 " ms; expected 0 to 100 years, or -1 for no limit",
				       timeout_ms);
	return 0;
}

static struct dtss_wait suspend_wait_of(const char *name, int64_t timeout_ms)
{
	return (struct dtss_wait){ .step = name,
				   .has_timeout = timeout_ms >= 0,
				   .timeout_ms = timeout_ms >= 0 ? (uint64_t)timeout_ms : 0 };
}

/* Returns the recorded verdict, or else that of the scheduler, or an error. */
static int suspend_decide(struct hub_job *job, const struct dtss_wait *wait, struct hub_problem *problem)
{
	const struct dtss_step_record *record = replay_find(job, wait->step);
	uint64_t begun;
	int rc;

	if (record != NULL)
		return (int)record->verdict;
	if (hub_stopping(job->hub, job->work->fence) > 0)
		return hub_problem_set(problem, DTSS_E_FENCED,
				       "the job cannot wait: it was cancelled, has timed out or has lost its lease");
	rc = replay_store_deferred(job, problem);
	if (rc < 0)
		return rc;
	begun = hub_job_stall_begin(job);
	rc = hub_journal_wait(job->replay->journal, wait, problem->message);
	hub_job_stall_end(job, begun);
	if (rc < 0) {
		problem->reason = (uint32_t)hub_failure(rc, NULL);
		if (problem->message[0] == '\0' && problem->reason != DTSS_REASON_OF_ERROR(rc))
			(void)snprintf(problem->message, sizeof problem->message, "%s",
				       dtss_reason_text(problem->reason));
		return replay_fail(job, rc, problem);
	}
	if (rc != DTSS_VERDICT_SUSPEND)
		return rc;
	(void)hub_problem_set(problem, DTSS_E_SUSPENDED, "%s", dtss_strerror(DTSS_E_SUSPENDED));
	return replay_halt(job, HUB_HALT_SUSPEND, DTSS_E_SUSPENDED, problem);
}

/* ---- sleeps and messages ---- */

int replay_sleep(struct hub_job *job, const char *name, uint64_t ms, struct hub_problem *problem)
{
	const struct dtss_wait wait = suspend_wait_of(name, (int64_t)ms);
	const int rc = suspend_decide(job, &wait, problem);

	return rc < 0 ? rc : 0;
}

int hub_job_sleep(struct hub_job *job, uint64_t ms, const char *name, struct hub_problem *problem)
{
	char part[REPLAY_PART_SIZE], prefix[REPLAY_NAME_SIZE], step[REPLAY_NAME_SIZE];
	int rc;

	if (ms > DTSS_WAIT_MS_MAX)
		return hub_problem_set(problem, DTSS_E_TOO_BIG,
				       "the sleep is %" PRIu64 " ms; expected at most 100 years", ms);
	replay_shorten(name != NULL ? name : "", part);
	(void)snprintf(prefix, sizeof prefix, "#sleep%s%s", name != NULL ? "/" : "", part);
	pthread_mutex_lock(&job->lock);
	rc = suspend_enter(job, "sleep", problem);
	if (rc == 0)
		rc = replay_next_name(job, prefix, step, problem);
	if (rc == 0)
		rc = replay_sleep(job, step, ms, problem);
	pthread_mutex_unlock(&job->lock);
	return rc;
}

int hub_job_receive(struct hub_job *job, const char *name, int64_t timeout_ms,
		    const struct dtss_step_record **ret_record, struct hub_problem *problem)
{
	char prefix[REPLAY_NAME_SIZE], step[REPLAY_NAME_SIZE] = "";
	struct dtss_wait wait = suspend_wait_of(step, timeout_ms);
	int rc = suspend_check_timeout(timeout_ms, problem);

	if (rc < 0)
		return rc;
	if (name == NULL || name[0] == '\0' || strlen(name) > DTSS_MESSAGE_NAME_LEN_MAX)
		return hub_problem_set(problem, DTSS_E_INVALID,
				       "the name of a message must be a string of 1 to %d bytes",
				       DTSS_MESSAGE_NAME_LEN_MAX);
	wait.message_name = name;
	(void)snprintf(prefix, sizeof prefix, "#receive/%s", name);
	pthread_mutex_lock(&job->lock);
	rc = suspend_enter(job, "receive a message", problem);
	if (rc == 0)
		rc = replay_next_name(job, prefix, step, problem);
	if (rc == 0)
		rc = suspend_decide(job, &wait, problem);
	if (rc >= 0)
		*ret_record = replay_find(job, step);
	pthread_mutex_unlock(&job->lock);
	if (rc == DTSS_VERDICT_TIMED_OUT)
		return hub_problem_set(problem, DTSS_E_AGAIN, "timed out while waiting for the message \"%s\"", name);
	return rc < 0 ? rc : 0;
}

/* ---- jobs ---- */

/* A wait for jobs. Their outcomes are recorded before its verdict, so a verdict always has them. */
struct suspend_jobs {
	struct hub *reader;
	char step[REPLAY_NAME_SIZE];
	dtss_task_id *missing; /* the jobs whose outcomes have no record, in ascending order */
	size_t count;
	struct hub_read reads[HUB_READS_MAX];
	char names[HUB_READS_MAX][sizeof "#result/" + 20];
};

static void suspend_result_name(uint64_t id, char *ret_name, size_t cap)
{
	(void)snprintf(ret_name, cap, "#result/%" PRIu64, id);
}

static int suspend_compare_ids(const void *a, const void *b)
{
	const uint64_t first = ((const dtss_task_id *)a)->v, second = ((const dtss_task_id *)b)->v;

	return (first > second) - (first < second);
}

/* Removes the duplicates from jobs->missing, and the jobs that have a record. */
static int suspend_update_missing(struct hub_job *job, struct suspend_jobs *jobs, struct hub_problem *problem)
{
	const size_t count = jobs->count;
	char text[REPLAY_NAME_SIZE];

	jobs->count = 0;
	for (size_t i = 0; i < count; i++) {
		const int is_duplicate = jobs->count > 0 && jobs->missing[jobs->count - 1].v == jobs->missing[i].v;
		struct replay_name *name;

		suspend_result_name(jobs->missing[i].v, text, sizeof text);
		name = replay_name_of(job, text, problem);
		if (name == NULL)
			return DTSS_E_NOMEM;
		name->is_used = 1;
		if (!is_duplicate && replay_find(job, text) == NULL)
			jobs->missing[jobs->count++] = jobs->missing[i];
	}
	return 0;
}

/* The type of the error is the state in which the job has finished. */
static int suspend_defer_failure(struct hub_job *job, const char *name, const struct hub_task *task,
				 struct hub_problem *problem)
{
	const int is_plain = task->reason == DTSS_REASON_EXIT || task->reason == DTSS_REASON_CANCEL;
	char message[HUB_PROBLEM_MAX];
	struct dtss_step_record record = { .size = sizeof record,
					   .name = name,
					   .kind = DTSS_STEP_ERROR,
					   .value = message,
					   .error_type = dtss_task_state_name(task->state) };

	(void)snprintf(message, sizeof message, "job %" PRIu64 " finished in the state %s%s%s%s%s", task->id,
		       record.error_type, is_plain ? "" : ": ",
		       is_plain ? "" : dtss_reason_text((uint32_t)task->reason), task->detail[0] != '\0' ? ": " : "",
		       task->detail);
	record.value_len = strlen(message);
	return replay_defer(job, &record, problem);
}

static int suspend_fail_read(struct hub_job *job, const char *name, const struct hub_read *reading,
			     struct hub_problem *problem)
{
	const int error = reading->verdict;

	(void)hub_problem_set(problem, error, "cannot read the result of job %" PRIu64 ": %s", reading->follow.task,
			      error == DTSS_E_NOT_FOUND ? "it does not exist, or has been removed" :
							  dtss_strerror(error));
	return error == DTSS_E_NOT_FOUND ? replay_defer_refusal(job, name, error, problem) :
					   replay_fail(job, error, problem);
}

/* Reads and records the outcomes of some of the missing jobs, from this index on. Returns how many of them are unfinished. */
static int suspend_record_page(struct hub_job *job, struct suspend_jobs *jobs, size_t first, int ends_wait,
			       struct hub_problem *problem)
{
	const size_t count = jobs->count - first < HUB_READS_MAX ? jobs->count - first : HUB_READS_MAX;
	struct dtss_step_record records[HUB_READS_MAX + 1];
	size_t recorded = 0;
	int rc = 0, unfinished = 0;

	for (size_t i = 0; i < count; i++)
		jobs->reads[i] = (struct hub_read){ .follow.task = jobs->missing[first + i].v };
	hub_read_results(jobs->reader, jobs->reads, count);
	for (size_t i = 0; i < count && rc == 0; i++) {
		const struct hub_read *reading = &jobs->reads[i];

		suspend_result_name(jobs->missing[first + i].v, jobs->names[i], sizeof jobs->names[i]);
		if (reading->verdict < 0)
			rc = suspend_fail_read(job, jobs->names[i], reading, problem);
		else if (reading->verdict == HUB_UNFINISHED)
			unfinished++;
		else if (reading->task.state != DTSS_TASK_SUCCEEDED)
			rc = suspend_defer_failure(job, jobs->names[i], &reading->task, problem);
		else
			records[recorded++] = (struct dtss_step_record){ .size = sizeof records[0],
									 .name = jobs->names[i],
									 .value = reading->follow.result,
									 .value_len = reading->follow.result_len };
	}
	if (rc == 0 && ends_wait && unfinished == 0) {
		const struct dtss_step_record verdict = { .size = sizeof verdict,
							  .name = jobs->step,
							  .kind = DTSS_STEP_WAIT,
							  .verdict = DTSS_VERDICT_JOBS_ENDED };

		/* If the failure of an awaited job fails this one too, its retry waits again. */
		if (job->replay->deferred != NULL)
			rc = replay_defer(job, &verdict, problem);
		else
			records[recorded++] = verdict;
	}
	if (rc == 0)
		rc = replay_store_own(job, records, recorded, problem);
	for (size_t i = 0; i < count; i++)
		free(jobs->reads[i].follow.result);
	return rc < 0 ? rc : unfinished;
}

/* Records the outcomes of the missing jobs that have finished, and then the verdict if those are all. */
static int suspend_record_outcomes(struct hub_job *job, struct suspend_jobs *jobs, struct hub_problem *problem)
{
	int needs_verdict = replay_find(job, jobs->step) == NULL;

	for (size_t first = 0; first < jobs->count; first += HUB_READS_MAX) {
		const int is_last = jobs->count - first <= HUB_READS_MAX;
		const int unfinished = suspend_record_page(job, jobs, first, needs_verdict && is_last, problem);

		if (unfinished < 0)
			return unfinished;
		needs_verdict &= unfinished == 0;
	}
	return suspend_update_missing(job, jobs, problem);
}

static int suspend_for_jobs(struct hub_job *job, struct suspend_jobs *jobs, int64_t timeout_ms,
			    struct hub_problem *problem)
{
	struct dtss_wait wait = suspend_wait_of(jobs->step, timeout_ms);
	const struct dtss_step_record *record = replay_find(job, jobs->step);
	int rc;

	/* A later wait may have recorded the outcomes since. */
	if (record != NULL && record->verdict == DTSS_VERDICT_TIMED_OUT)
		return DTSS_VERDICT_TIMED_OUT;
	rc = suspend_update_missing(job, jobs, problem);
	for (int reads = 0; rc == 0 && jobs->count > 0; reads++) {
		if (reads == SUSPEND_REREADS_MAX) {
			(void)hub_problem_set(problem, DTSS_E_BUSY,
					      "job %" PRIu64 " is unfinished after its wait has ended",
					      jobs->missing[0].v);
			return replay_fail(job, DTSS_E_BUSY, problem);
		}
		if (reads > 0)
			(void)poll(NULL, 0, SUSPEND_REREAD_MS);
		wait.jobs = jobs->missing;
		wait.job_count = jobs->count;
		rc = suspend_decide(job, &wait, problem);
		if (rc == DTSS_VERDICT_JOBS_ENDED)
			rc = suspend_record_outcomes(job, jobs, problem);
	}
	return rc;
}

/* With the job's lock. */
static int suspend_await(struct hub_job *job, struct suspend_jobs *jobs, int64_t timeout_ms,
			 struct hub_problem *problem)
{
	char prefix[REPLAY_NAME_SIZE];
	struct hash_stream digest;
	int rc = suspend_enter(job, "wait for a job", problem);

	if (rc < 0)
		return rc;
	qsort(jobs->missing, jobs->count, sizeof *jobs->missing, suspend_compare_ids);
	hash_stream_begin(&digest, 0, 0);
	for (size_t i = 0; i < jobs->count; i++) {
		if (jobs->missing[i].v == job->work->task)
			return hub_problem_set(problem, DTSS_E_STATE, "job %" PRIu64 " cannot wait for itself",
					       job->work->task);
		hash_stream_add(&digest, &jobs->missing[i].v, 1);
	}
	(void)snprintf(prefix, sizeof prefix, "#jobs/%016" PRIx64, hash_stream_end(&digest));
	rc = replay_next_name(job, prefix, jobs->step, problem);
	if (rc == 0)
		rc = suspend_for_jobs(job, jobs, timeout_ms, problem);
	if (rc == DTSS_VERDICT_TIMED_OUT)
		return hub_problem_set(problem, DTSS_E_AGAIN, "timed out while waiting for other jobs");
	return rc < 0 ? rc : 0;
}

int hub_job_await(struct hub_job *job, struct hub *reader, const dtss_task_id *ids, size_t count, int64_t timeout_ms,
		  struct hub_problem *problem)
{
	struct suspend_jobs *jobs;
	int rc = suspend_check_timeout(timeout_ms, problem);

	if (rc < 0 || count == 0)
		return rc;
	if (count > DTSS_SUBMIT_MANY_MAX)
		return hub_problem_set(problem, DTSS_E_TOO_BIG, "the wait is for %zu jobs; expected at most %d", count,
				       DTSS_SUBMIT_MANY_MAX);
	jobs = malloc(sizeof *jobs + count * sizeof *ids);
	pthread_mutex_lock(&job->lock);
	if (jobs == NULL) {
		rc = replay_fail(job, hub_problem_set(problem, DTSS_E_NOMEM, "out of memory"), problem);
	} else {
		jobs->reader = reader;
		jobs->missing = memcpy(jobs + 1, ids, count * sizeof *ids);
		jobs->count = count;
		rc = suspend_await(job, jobs, timeout_ms, problem);
	}
	pthread_mutex_unlock(&job->lock);
	free(jobs);
	return rc;
}

int hub_job_outcome(struct hub_job *job, uint64_t id, const struct dtss_step_record **ret_record, uint32_t *ret_state,
		    struct hub_problem *problem)
{
	const struct dtss_step_record *record;
	char name[REPLAY_NAME_SIZE];
	int rc = 0, state = DTSS_TASK_SUCCEEDED;

	suspend_result_name(id, name, sizeof name);
	pthread_mutex_lock(&job->lock);
	record = replay_find(job, name);
	if (record->kind == DTSS_STEP_VALUE) {
		*ret_record = record;
	} else {
		rc = replay_error_of(record, problem);
		state = dtss_task_state_parse(record->error_type != NULL ? record->error_type : "");
	}
	pthread_mutex_unlock(&job->lock);
	*ret_state = state > 0 ? (uint32_t)state : DTSS_TASK_FAILED;
	return rc;
}
