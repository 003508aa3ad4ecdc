/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include <string.h>
#include "runtime/app/app.h"
#include "runtime/app/schedule_names.h"

/* Submitting jobs and schedules. */

/* Copies an option to the specification, and notes its name if options.spec has already set that field. */
#define SUBMIT_SET(field, value, name)                                                                                 \
	do {                                                                                                           \
		if ((value) && spec->field)                                                                            \
			twice = name;                                                                                  \
		if (value)                                                                                             \
			spec->field = (value);                                                                         \
	} while (0)

static int submit_check_options(const struct dtss_job_options *options)
{
	if (options->retries >= DTSS_ATTEMPTS_MAX)
		return app_fail(DTSS_E_TOO_BIG, "options.retries is %" PRIu32 "; expected at most %d", options->retries,
				DTSS_ATTEMPTS_MAX - 1);
	if (options->lost_max > DTSS_ATTEMPTS_MAX)
		return app_fail(DTSS_E_TOO_BIG, "options.lost_max is %" PRIu64 "; expected at most %d",
				options->lost_max, DTSS_ATTEMPTS_MAX);
	if (options->detach > 1)
		return app_fail(DTSS_E_INVALID, "options.detach must be 0 or 1");
	if (options->backoff_ms > DTSS_DURATION_MS_MAX || options->backoff_max_ms > DTSS_DURATION_MS_MAX)
		return app_fail(DTSS_E_TOO_BIG, "options.%s must be at most a year",
				options->backoff_ms > DTSS_DURATION_MS_MAX ? "backoff_ms" : "backoff_max_ms");
	if (options->backoff_max_ms != 0 && options->backoff_max_ms < options->backoff_ms)
		return app_fail(DTSS_E_INVALID, "options.backoff_max_ms must be at least options.backoff_ms");
	if (options->after_count > DTSS_AFTER_MAX || (options->after_count > 0) != (options->after != NULL))
		return app_fail(DTSS_E_INVALID,
				"options.after needs an array and an after_count from 1 to %d; "
				"for no dependencies, pass NULL and 0",
				DTSS_AFTER_MAX);
	return 0;
}

static int submit_apply(struct app_spec *made, const struct dtss_job_request *job,
			const struct dtss_job_options *options)
{
	struct dtss_task_spec *spec = &made->spec;
	struct dtss_retry *retry = &spec->retry;
	const char *twice = spec->payload_len > 0 ? "payload" : NULL;

	spec->payload = job->payload;
	spec->payload_len = job->payload_len;
	SUBMIT_SET(name, job->name, "name");
	SUBMIT_SET(queue, options->queue, "options.queue");
	SUBMIT_SET(key, options->key, "options.key");
	SUBMIT_SET(priority, options->priority, "options.priority");
	SUBMIT_SET(retry.attempts_max, options->retries + (options->retries > 0), "options.retries");
	SUBMIT_SET(retry.lost_max, (uint32_t)options->lost_max, "options.lost_max");
	SUBMIT_SET(retry.backoff_ms_min, options->backoff_ms, "options.backoff_ms");
	SUBMIT_SET(retry.backoff_ms_max, options->backoff_max_ms, "options.backoff_max_ms");
	SUBMIT_SET(timeout_ms, options->timeout_ms, "options.timeout_ms");
	SUBMIT_SET(delay_ms, options->delay_ms, "options.delay_ms");
	SUBMIT_SET(strict, options->strict, "options.strict");
	SUBMIT_SET(allow, options->allow, "options.allow");
	SUBMIT_SET(after, made->after, "options.after");
	SUBMIT_SET(after_count, options->after_count, "options.after");
	if (twice != NULL)
		return app_fail(DTSS_E_INVALID, "%s is also set in options.spec", twice);
	if (options->unique > 1)
		return app_fail(DTSS_E_INVALID, "options.unique must be 0 or 1");
	spec->flags |= options->unique != 0 ? DTSS_SPEC_UNIQUE : 0;
	/* One bound of the backoff moves the default of the other out of its way. */
	if (retry->backoff_ms_max == 0 && retry->backoff_ms_min > DTSS_BACKOFF_MS_MAX_DEFAULT)
		retry->backoff_ms_max = retry->backoff_ms_min;
	if (retry->backoff_ms_min == 0 && retry->backoff_ms_max < DTSS_BACKOFF_MS_MIN_DEFAULT)
		retry->backoff_ms_min = retry->backoff_ms_max;
	return 0;
}

int app_spec_make(struct app_spec *ret, const struct dtss_job_request *job)
{
	struct dtss_job_options options;
	struct dtss_problem problem;
	int rc;

	ret->after = NULL;
	if ((rc = app_check_name(job->name, "name")) < 0 ||
	    (rc = app_import(&options, sizeof options, job->options, "options")) < 0 ||
	    (rc = submit_check_options(&options)) < 0 ||
	    (rc = app_import(&ret->spec, sizeof ret->spec, options.spec, "options.spec")) < 0)
		return rc;
	ret->detach = options.detach;
	if (options.after_count > 0 && (ret->after = calloc(options.after_count, sizeof *ret->after)) == NULL)
		return app_no_memory();
	for (size_t i = 0; i < options.after_count; i++)
		ret->after[i].task = options.after[i];
	if ((rc = submit_apply(ret, job, &options)) < 0)
		return rc;
	rc = dtss_spec_check(&ret->spec, &problem);
	if (rc == DTSS_E_TOO_BIG && strcmp(problem.field, "payload") == 0)
		return app_fail(rc, "payload: expected %s; the payload has %zu bytes", problem.expected,
				ret->spec.payload_len);
	if (rc < 0)
		return app_fail(rc, "%s: expected %s", problem.field[0] != '\0' ? problem.field : "payload and options",
				problem.expected);
	return 0;
}

struct submit_call {
	uint64_t conflict; /* The hub expects this first. */
	struct dtss_app *app;
	const struct dtss_task_spec *specs;
	size_t count;
	uint64_t detach;
	dtss_task_id *ids;
	int known;
};

static void submit_keep(struct hub_ask *ask, const struct dtss_answer *answer)
{
	struct submit_call *call = ask->out;

	memcpy(call->ids, answer->u.submit.ids, answer->u.submit.count * sizeof *call->ids);
	call->known = answer->u.submit.known[0];
}

static int submit_send(struct submit_call *call, const char *step)
{
	char message[HUB_MESSAGE_MAX];
	struct dtss_app *app = call->app;
	struct dtss_job *job = app_current_job(app);
	struct hub_warnings *warnings = NULL;
	struct hub_ask ask = { .keep = submit_keep, .out = call, .message = message, .warnings = &warnings };
	int rc;

	ask.request.u.submit.specs = call->specs;
	ask.request.u.submit.count = call->count;
	ask.request.submitter = app_submitter(app, call->detach);
	ask.request.submitter.step = step;
	rc = hub_ask(app->hub, &ask, DTSS_REQUEST_SUBMIT);
	if (job != NULL && rc == DTSS_E_FULL && ask.reason == DTSS_REASON_STORE_FULL)
		job->lacks_room = 1;
	app_advise(ask.reason, message);
	app_warnings_set(warnings);
	if (rc == DTSS_E_CLOSED)
		return app_fail(rc, "the app was closed during the submission, which may have been stored");
	if (rc != DTSS_E_CONFLICT || call->conflict == 0)
		return rc < 0 ? app_refused(app, rc, 0, message) : call->known;
	message[0] = '\0';
	if (call->count == 1)
		hub_explain_conflict(app->hub, call->specs, call->conflict, HUB_TERMS_C, message);
	return app_fail(rc, APP_KEY_CONFLICT "%s", call->conflict, message);
}

/* For struct hub_effect. */
static int submit_request(void *call, const char *step, struct hub_problem *problem)
{
	return app_keep_problem(submit_send(call, step), problem);
}

/* A later job with the same debounce key would cancel this one while it waits. */
static int submit_check_debounce(struct dtss_app *app, const struct dtss_task_spec *spec)
{
	const struct app_handler *handler = spec->debounce != NULL ? app_handler_find(app, spec->name) : NULL;

	if (handler == NULL || !handler->is_durable)
		return 0;
	return app_because(
		DTSS_REASON_CANNOT_WAIT,
		app_fail(DTSS_E_INVALID,
			 "the job \"%s\" is durable, so it cannot have debounce; debounce an ordinary job that "
			 "submits it",
			 spec->name));
}

/* ids has room for count IDs. */
static int submit_specs(struct dtss_app *app, const struct dtss_task_spec *specs, size_t count, uint64_t detach,
			dtss_task_id *ids)
{
	struct submit_call call = { .app = app, .specs = specs, .count = count, .detach = detach, .ids = ids };
	const struct hub_effect effect = { submit_request, &call, ids };
	struct hub_problem problem;
	struct hub_job *job;
	int rc = app_recording_job(app, "a submission to another store", &job);

	for (size_t i = 0; i < count && rc == 0; i++)
		rc = submit_check_debounce(app, &specs[i]);
	if (rc < 0)
		return rc;
	app_warnings_set(NULL); /* A replayed submission has none. */
	return app_explain(app, hub_job_submit(job, specs, count, &effect, &problem), &problem);
}

int dtss_app_submit(struct dtss_app *app, const char *name, const void *payload, size_t payload_len,
		    const struct dtss_job_options *options, dtss_task_id *ret_id)
{
	const struct dtss_job_request job = { name, payload, payload_len, options };
	struct app_spec made;
	dtss_task_id id;
	int rc = app_enter(app);

	if (rc < 0)
		return rc;
	rc = app_spec_make(&made, &job);
	if (rc == 0)
		rc = submit_specs(app, &made.spec, 1, made.detach, ret_id != NULL ? ret_id : &id);
	free(made.after);
	return app_leave(app, rc);
}

static int submit_batch(struct dtss_app *app, const struct dtss_job_request *jobs, size_t count, dtss_task_id *ret_ids)
{
	struct dtss_task_spec *specs = calloc(count, sizeof *specs);
	void **blocks = calloc(count, sizeof *blocks);
	dtss_task_id *ids = calloc(count, sizeof *ids);
	uint64_t detach = 0;
	int rc = 0;

	if (specs == NULL || blocks == NULL || ids == NULL) {
		free(ids);
		free(specs);
		free(blocks);
		return app_no_memory();
	}
	for (size_t i = 0; i < count && rc == 0; i++) {
		struct app_spec made;

		rc = app_spec_make(&made, &jobs[i]);
		blocks[i] = made.after;
		if (rc == 0 && i > 0 && made.detach != detach)
			rc = app_fail(DTSS_E_INVALID, "options.detach must be the same for all jobs of one call");
		if (rc < 0) {
			rc = app_fail(rc, "jobs[%zu]: %s", i, dtss_app_error());
		} else {
			specs[i] = made.spec;
			detach = made.detach;
		}
	}
	if (rc == 0)
		rc = submit_specs(app, specs, count, detach, ids);
	if (rc >= 0 && ret_ids != NULL)
		memcpy(ret_ids, ids, count * sizeof *ids);
	for (size_t i = 0; i < count; i++)
		free(blocks[i]);
	free(ids);
	free(specs);
	free(blocks);
	return rc < 0 ? rc : 0;
}

int dtss_app_submit_many(struct dtss_app *app, const struct dtss_job_request *jobs, size_t count, dtss_task_id *ret_ids)
{
	int rc = app_enter(app);

	if (rc < 0)
		return rc;
	if (count > DTSS_SUBMIT_MANY_MAX)
		rc = app_fail(DTSS_E_TOO_BIG, "count is %zu; expected at most %d", count, DTSS_SUBMIT_MANY_MAX);
	else if (count > 0)
		rc = jobs != NULL ? submit_batch(app, jobs, count, ret_ids) : app_require(jobs, "jobs");
	return app_leave(app, rc);
}

/* The scheduler names the fields of struct dtss_schedule, but the caller has passed the expression as cron. */
static int submit_put_schedule(struct dtss_app *app, const struct dtss_schedule *schedule)
{
	char message[HUB_MESSAGE_MAX];
	struct hub_warnings *warnings = NULL;
	struct hub_ask ask = { .message = message, .renamed_field = "when", .warnings = &warnings };
	const int rc = app_refused(app, hub_ask_schedule(app->hub, &ask, schedule, "options.zone"), 0, message);

	app_warnings_set(warnings);
	if (rc < 0 && ask.is_renamed)
		return app_fail(rc, "cron is \"%.100s\"; expected %s", schedule->when, message);
	return rc < 0 ? app_because(ask.reason, app_fail(rc, "schedule \"%s\": %s", schedule->name, dtss_app_error())) :
			rc;
}

/* A schedule without a name of its own must not replace a different schedule of the same job. */
static int submit_put_unless_replacing(struct dtss_app *app, const struct dtss_schedule *schedule, int is_named)
{
	int is_first, rc;

	if (strcmp(schedule->name, schedule->task->name) != 0)
		return submit_put_schedule(app, schedule);
	if (is_named) {
		rc = submit_put_schedule(app, schedule);
		if (rc < 0)
			return rc;
		app_schedule_name_release(app, schedule->name);
		(void)app_schedule_name_take(app, schedule); /* The schedule is stored, even if this fails. */
		return rc;
	}
	is_first = app_schedule_name_take(app, schedule);
	if (is_first < 0)
		return is_first;
	rc = submit_put_schedule(app, schedule);
	if (rc < 0 && is_first)
		app_schedule_name_release(app, schedule->name);
	return rc;
}

static int submit_schedule(struct dtss_app *app, const char *cron, struct dtss_job_request *job,
			   const struct dtss_schedule_options *given)
{
	struct dtss_schedule schedule = { .size = sizeof schedule, .when = cron };
	struct dtss_schedule_options options;
	struct app_spec made;
	int rc;

	if ((rc = app_require(cron, "cron")) < 0 || (rc = app_import(&options, sizeof options, given, "options")) < 0)
		return rc;
	job->options = options.job;
	schedule.name = options.name != NULL ? options.name : job->name;
	schedule.zone = options.zone;
	schedule.missed = options.missed;
	schedule.overlap = options.overlap;
	schedule.task = &made.spec;
	if ((rc = app_spec_make(&made, job)) == 0 && (rc = app_check_name(schedule.name, "options.name")) == 0)
		rc = submit_put_unless_replacing(app, &schedule, options.name != NULL);
	free(made.after);
	return rc;
}

int dtss_app_schedule(struct dtss_app *app, const char *cron, const char *name, const void *payload, size_t payload_len,
		      const struct dtss_schedule_options *options)
{
	struct dtss_job_request job = { name, payload, payload_len, NULL };
	const int rc = app_enter(app);

	return rc < 0 ? rc : app_leave(app, submit_schedule(app, cron, &job, options));
}

int dtss_app_unschedule(struct dtss_app *app, const char *name)
{
	const struct dtss_schedule_request request = { .size = sizeof request,
						       .what = DTSS_SCHEDULE_REMOVE,
						       .name = name };
	char message[HUB_MESSAGE_MAX];
	struct hub_ask ask = { .message = message, .request.u.schedule = &request };
	int rc;

	if ((rc = app_check_name(name, "name")) < 0 || (rc = app_enter(app)) < 0)
		return rc;
	rc = hub_ask(app->hub, &ask, DTSS_REQUEST_SCHEDULE);
	if (rc == 0 || rc == DTSS_E_NOT_FOUND)
		app_schedule_name_release(app, name);
	if (rc == DTSS_E_NOT_FOUND)
		return app_leave(app, app_fail(rc, "schedule \"%s\" does not exist", name));
	return app_leave(app, app_refused(app, rc, 0, message));
}
