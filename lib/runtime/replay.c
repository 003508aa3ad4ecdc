/* SPDX-License-Identifier: MIT */
#include "runtime/replay.h"
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "base/hash.h"
#include "codec/cut.h"

/* The state of a run that steps, waits, submissions and messages share. */

#define REPLAY_HASH_LEN 17        /* a tilde and 16 hexadecimal digits */
#define REPLAY_ERROR_LOWEST (-99) /* No error code is lower. */

struct replay_deferred {
	struct replay_deferred *next;
	struct replay_name *name;
	struct dtss_step_record record; /* It points into bytes. */
	uint8_t bytes[];
};

/* ---- halting ---- */

int replay_halt(struct hub_job *job, enum hub_halt halt, int error, const struct hub_problem *problem)
{
	if (halt > job->halt) {
		job->halt = halt;
		job->halt_error = error;
		cut_text(job->halt_message, sizeof job->halt_message,
			 problem->message[0] != '\0' ? problem->message : dtss_strerror(error));
	}
	return error;
}

int replay_fail(struct hub_job *job, int error, struct hub_problem *problem)
{
	const int lacks_room = error == DTSS_E_CONFLICT && problem->reason == DTSS_REASON_STORE_FULL;

	/* The scheduler decides the outcome of a fenced attempt, whose handler may still submit its cleanup. */
	if (!job->is_durable || error == DTSS_E_FENCED)
		return hub_job_note(job, error);
	if (!dtss_error_is_temporary(error) && error != DTSS_E_CLOSED && !lacks_room)
		return replay_halt(job, HUB_HALT_FATAL, error, problem);
	job->outages++;
	return replay_halt(job, HUB_HALT_ABORT, error, problem);
}

static int replay_fail_request(struct hub_job *job, int error, struct hub_problem *problem)
{
	problem->reason = (uint32_t)hub_failure(error, problem->message);
	return replay_fail(job, error, problem);
}

static int replay_no_memory(struct hub_job *job, struct hub_problem *problem)
{
	return replay_fail(job, hub_problem_set(problem, DTSS_E_NOMEM, "out of memory"), problem);
}

/* ---- beginning and ending ---- */

int replay_load(struct hub_job *job, struct hub_problem *problem)
{
	const struct hub_work *work = job->work;
	struct hub_replay *replay;
	uint64_t begun;
	int rc;

	if (job->replay != NULL)
		return 0;
	replay = calloc(1, sizeof *replay);
	if (replay == NULL)
		return replay_no_memory(job, problem);
	begun = hub_job_stall_begin(job);
	rc = hub_journal_open(job->hub, work->task, work->fence, work->history, &replay->journal);
	hub_job_stall_end(job, begun);
	if (rc < 0) {
		free(replay);
		return replay_fail_request(job, rc, problem);
	}
	replay->earlier = hub_journal_count(replay->journal);
	replay->is_unscoped = job->marks_scopes && hub_journal_find(replay->journal, HUB_SCOPED_MARK) == NULL;
	replay->deferred_last = &replay->deferred;
	job->replay = replay;
	return 0;
}

int replay_check_halt(const struct hub_job *job, struct hub_problem *problem)
{
	/* A step that another thread is running finishes before the suspension, together with the steps that it calls. */
	const int may_finish = job->halt == HUB_HALT_SUSPEND && replay_current_step(job) != NULL;

	if (job->is_durable && job->halt != HUB_HALT_NONE && !may_finish)
		return hub_problem_set(problem, job->halt_error, "%s", job->halt_message);
	return 0;
}

int replay_enter(struct hub_job *job, struct hub_problem *problem)
{
	const int rc = replay_check_halt(job, problem);

	return rc < 0 ? rc : replay_load(job, problem);
}

void replay_free(struct hub_replay *replay)
{
	size_t cursor = 0;
	void *item;

	if (replay == NULL)
		return;
	while (map_next(&replay->names, &cursor, &item)) {
		struct replay_name *name = item;

		free(name->deferred);
		free(name);
	}
	map_fini(&replay->names, dtss_mem_libc());
	hub_journal_close(replay->journal);
	free(replay);
}

struct replay_name *replay_current_step(const struct hub_job *job)
{
	const struct replay_frame *frame = job->replay != NULL ? job->replay->frames : NULL;

	while (frame != NULL && !pthread_equal(frame->thread, pthread_self()))
		frame = frame->next;
	return frame != NULL ? frame->name : NULL;
}

/* ---- names ---- */

static uint64_t replay_hash(const char *text)
{
	return hash_bytes(0, 0, text, strlen(text));
}

static int replay_name_equals(const void *item, const void *text)
{
	const struct replay_name *name = item;

	return strcmp(name->text, text) == 0;
}

static struct replay_name *replay_known_name(const struct hub_job *job, const char *text)
{
	return map_find(&job->replay->names, replay_hash(text), replay_name_equals, text);
}

struct replay_name *replay_name_of(struct hub_job *job, const char *text, struct hub_problem *problem)
{
	struct replay_name *name = replay_known_name(job, text);
	const size_t size = strlen(text) + 1;

	if (name != NULL)
		return name;
	if (map_reserve(&job->replay->names, dtss_mem_libc(), 1) < 0 ||
	    (name = calloc(1, sizeof *name + size)) == NULL) {
		(void)replay_no_memory(job, problem);
		return NULL;
	}
	memcpy(name->text, text, size);
	map_insert(&job->replay->names, replay_hash(text), name);
	return name;
}

int replay_is_used(const struct hub_job *job, const char *text)
{
	const struct replay_name *name = replay_known_name(job, text);

	return name != NULL && name->is_used;
}

int replay_next_name(struct hub_job *job, const char *prefix, char ret_name[REPLAY_NAME_SIZE],
		     struct hub_problem *problem)
{
	struct replay_name *counter = replay_name_of(job, prefix, problem), *name;

	if (counter == NULL)
		return DTSS_E_NOMEM;
	(void)snprintf(ret_name, REPLAY_NAME_SIZE, "%s#%" PRIu64, prefix, counter->calls + 1);
	name = replay_name_of(job, ret_name, problem);
	if (name == NULL)
		return DTSS_E_NOMEM;
	counter->calls++;
	name->is_used = 1;
	return 0;
}

void replay_shorten(const char *text, char ret_part[REPLAY_PART_SIZE])
{
	const size_t len = strlen(text);

	if (len < REPLAY_PART_SIZE) {
		memcpy(ret_part, text, len + 1);
		return;
	}
	cut_text(ret_part, REPLAY_PART_SIZE - REPLAY_HASH_LEN, text);
	(void)snprintf(ret_part + strlen(ret_part), REPLAY_HASH_LEN + 1, "~%016" PRIx64, replay_hash(text));
}

/* ---- records ---- */

const struct dtss_step_record *replay_find(const struct hub_job *job, const char *name)
{
	const struct replay_name *known = job->replay->deferred != NULL ? replay_known_name(job, name) : NULL;

	if (known != NULL && known->deferred != NULL)
		return &known->deferred->record;
	return hub_journal_find(job->replay->journal, name);
}

static int replay_append(struct hub_job *job, const struct dtss_step_record *records, size_t count)
{
	struct hub_journal *journal = job->replay->journal;
	struct dtss_step_record *marked;
	int rc;

	if (!job->marks_scopes || strcmp(records[0].name, HUB_SCOPED_MARK) == 0 ||
	    hub_journal_find(journal, HUB_SCOPED_MARK) != NULL)
		return hub_journal_add(journal, records, count);
	marked = calloc(count + 1, sizeof *marked);
	if (marked == NULL)
		return DTSS_E_NOMEM;
	marked[0] = (struct dtss_step_record){ .size = sizeof *marked, .name = HUB_SCOPED_MARK };
	memcpy(marked + 1, records, count * sizeof *records);
	rc = hub_journal_add(journal, marked, count + 1);
	free(marked);
	return rc;
}

int replay_store(struct hub_job *job, const struct dtss_step_record *records, size_t count, struct hub_problem *problem)
{
	const uint64_t begun = hub_job_stall_begin(job);
	const int rc = count > 0 ? replay_append(job, records, count) : 0;

	hub_job_stall_end(job, begun);
	return rc == 0 || rc == DTSS_E_TOO_BIG ? rc : replay_fail_request(job, rc, problem);
}

int replay_store_own(struct hub_job *job, const struct dtss_step_record *records, size_t count,
		     struct hub_problem *problem)
{
	const int rc = replay_store(job, records, count, problem);

	if (rc != DTSS_E_TOO_BIG)
		return rc;
	(void)hub_problem_set(
		problem, rc,
		"the awaited results, messages and steps of this job exceed the limit of %d MiB, or an eighth of "
		"store_bytes_max; return less from each job, such as an ID, or split the job",
		DTSS_JOB_STEPS_BYTES_MAX >> 20);
	return replay_halt(job, HUB_HALT_FATAL, rc, problem);
}

int replay_defer(struct hub_job *job, const struct dtss_step_record *record, struct hub_problem *problem)
{
	struct replay_name *name = replay_name_of(job, record->name, problem);
	size_t len = dtss_step_record_encode(record, NULL, 0);
	struct replay_deferred *deferred = name != NULL ? malloc(sizeof *deferred + len) : NULL;

	if (deferred == NULL)
		return replay_no_memory(job, problem);
	*deferred = (struct replay_deferred){ .name = name, .record.size = sizeof deferred->record };
	(void)dtss_step_record_encode(record, deferred->bytes, len);
	(void)dtss_step_record_decode(deferred->bytes, len, &deferred->record, &len);
	name->deferred = deferred;
	*job->replay->deferred_last = deferred;
	job->replay->deferred_last = &deferred->next;
	return 0;
}

/* Returns 1 if the step was called by outer, directly or not. */
static int replay_is_nested(const struct replay_name *name, const struct replay_name *outer)
{
	const struct replay_name *parent = name->parent;

	while (parent != NULL && parent != outer)
		parent = parent->parent;
	return parent != NULL;
}

/* Drops the deferred records of the steps that outer has called, or all of them if it is NULL. */
static void replay_drop_deferred(struct hub_replay *replay, const struct replay_name *outer)
{
	struct replay_deferred **link = &replay->deferred, *deferred;

	while ((deferred = *link) != NULL) {
		if (outer != NULL && !replay_is_nested(deferred->name, outer)) {
			link = &deferred->next;
			continue;
		}
		*link = deferred->next;
		deferred->name->deferred = NULL;
		free(deferred);
	}
	replay->deferred_last = link;
}

int replay_store_deferred(struct hub_job *job, struct hub_problem *problem)
{
	const struct replay_deferred *first = job->replay != NULL ? job->replay->deferred : NULL;
	struct dtss_step_record *records;
	size_t count = 0;
	int rc;

	job->is_muted = 0;
	if (first == NULL)
		return 0;
	for (const struct replay_deferred *at = first; at != NULL; at = at->next)
		count++;
	records = calloc(count, sizeof *records);
	if (records == NULL)
		return replay_no_memory(job, problem);
	count = 0;
	for (const struct replay_deferred *at = first; at != NULL; at = at->next)
		records[count++] = at->record;
	rc = replay_store_own(job, records, count, problem);
	free(records);
	if (rc == 0)
		replay_drop_deferred(job->replay, NULL);
	return rc;
}

void replay_release_nested(struct hub_job *job, const struct replay_name *failed)
{
	size_t cursor = 0;
	void *item;

	if (!failed->has_nested)
		return;
	replay_drop_deferred(job->replay, failed);
	while (map_next(&job->replay->names, &cursor, &item)) {
		struct replay_name *name = item;

		if (replay_is_nested(name, failed))
			name->is_used = 0;
	}
}

/* ---- refusals, whose type has the form DTSS_E_STATE/task_finished ---- */

int replay_defer_refusal(struct hub_job *job, const char *name, int error, struct hub_problem *problem)
{
	char type[REPLAY_NAME_SIZE];
	const char *message = problem->message[0] != '\0' ? problem->message : dtss_strerror(error);
	const struct dtss_step_record record = { .size = sizeof record,
						 .name = name,
						 .kind = DTSS_STEP_ERROR,
						 .value = message,
						 .value_len = strlen(message),
						 .error_type = type };

	(void)snprintf(type, sizeof type, "%s/%s", dtss_errname(error), dtss_reason_code(problem->reason));
	return replay_defer(job, &record, problem);
}

int replay_error_of(const struct dtss_step_record *record, struct hub_problem *problem)
{
	const char *slash = record->error_type != NULL ? strchr(record->error_type, '/') : NULL;

	(void)hub_problem_set(problem, DTSS_E_FAILED, "%.*s", (int)record->value_len, (const char *)record->value);
	for (int error = -1; slash != NULL && error >= REPLAY_ERROR_LOWEST; error--) {
		const char *name = dtss_errname(error);

		if (record->error_type + strlen(name) == slash &&
		    strncmp(record->error_type, name, strlen(name)) == 0) {
			problem->reason = dtss_reason_parse(slash + 1);
			return error;
		}
	}
	return DTSS_E_FAILED;
}

int replay_store_before_snooze(struct hub_job *job, struct hub_problem *problem)
{
	const struct replay_deferred *first = job->replay != NULL ? job->replay->deferred : NULL;

	/* Such a refusal is alone in the list, because its request has stored the earlier records. */
	if (first != NULL && first->next == NULL && replay_error_of(&first->record, problem) == DTSS_E_FULL)
		return 0;
	return replay_store_deferred(job, problem);
}

/* ---- records that the run has not reached ---- */

/* A replayed step does not repeat its tries, or the steps that it has called. */
static int replay_has_reached(const struct hub_job *job, const struct dtss_step_record *record)
{
	char name[REPLAY_NAME_SIZE];

	if (replay_is_used(job, record->name) || record->kind == DTSS_STEP_FAILED_TRY ||
	    strncmp(record->name, REPLAY_BACKOFF, strlen(REPLAY_BACKOFF)) == 0 ||
	    strcmp(record->name, HUB_SCOPED_MARK) == 0)
		return 1;
	memcpy(name, record->name, strlen(record->name) + 1);
	for (char *slash = strrchr(name, '/'); slash != NULL; slash = strrchr(name, '/')) {
		*slash = '\0';
		if (replay_is_used(job, name))
			return 1;
	}
	return 0;
}

uint64_t replay_failed_job(const struct hub_job *job)
{
	static const char prefix[] = "#result/";
	const struct replay_deferred *at = job->replay != NULL ? job->replay->deferred : NULL;

	/* The error of a failed job has its state as the type, and that of a refusal has a slash. */
	for (; at != NULL; at = at->next)
		if (strncmp(at->record.name, prefix, strlen(prefix)) == 0 && at->record.error_type != NULL &&
		    strchr(at->record.error_type, '/') == NULL)
			return strtoull(at->record.name + strlen(prefix), NULL, 10);
	return 0;
}

void replay_warn_unused(struct hub_job *job)
{
	struct hub_problem problem;

	if (job->work->history == DTSS_HISTORY_NONE || replay_load(job, &problem) < 0)
		return;
	for (size_t i = 0; i < job->replay->earlier; i++) {
		const struct dtss_step_record *record = hub_journal_at(job->replay->journal, i);

		if (!replay_has_reached(job, record)) {
			(void)hub_warn(job->hub, job->work->fence, DTSS_WARNING_UNREPLAYED_STEPS, record->name);
			return;
		}
	}
}
