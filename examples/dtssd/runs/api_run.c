/* SPDX-License-Identifier: MIT */
#include "dtssd/runs/api_run.h"

#include <inttypes.h>
#include <stdio.h>
#include "common/json/json_warning.h"
#include "dtssd/runs/parameters.h"

/* The requests about one run, or about the runs of one schedule. The node decides everything. */

/* kind is what the path names. */
static void refuse_runs(struct exchange *x, const struct dtss_answer *answer, const char *kind)
{
	char what[DTSS_NAME_LEN_MAX + sizeof "schedule "];

	snprintf(what, sizeof what, "%s %s", kind, x->segment);
	reply_refusal(x, answer, problem_is_about_run(answer) && x->route->handle != api_run_get ? NULL : what);
}

int api_run_check_period(struct exchange *x, int64_t from_ns, int64_t to_ns)
{
	if (to_ns > from_ns && to_ns > 0)
		return 0;
	return reply_field(x, DTSS_E_INVALID, "to", "a time that is later than from, and after 1970");
}

static void ask_runs(struct exchange *x, struct dtss_run_request runs, const struct dtss_workflow *overrides,
		     answered_fn *answered)
{
	struct dtss_request request = { .type = DTSS_REQUEST_RUNS, .u.runs = &runs, .workflow = overrides };

	runs.size = sizeof runs;
	exchange_ask(x, &request, answered);
}

static void get_answered(struct exchange *x, const struct dtss_answer *answer)
{
	if (answer->result != 0)
		refuse_runs(x, answer, "run");
	else
		api_run_reply(x, answer->u.runs->runs[0]);
}

void api_run_get(struct exchange *x)
{
	ask_runs(x, (struct dtss_run_request){ .op = DTSS_RUNS_GET, .name = x->segment }, NULL, get_answered);
}

/* ---- reruns ---- */

struct rerun {
	struct dtss_run_request runs;
	struct dtss_workflow workflow;
};

/* The node would take an empty set for every state. */
static int states_read(struct json_reader *r, const json_t *value, const struct json_field *field, void *base)
{
	if (json_is_array(value) && json_array_size(value) == 0)
		return json_expected(r, DTSS_E_INVALID, "an array of at least one state");
	return kind_word_set.read(r, value, field, base);
}

#define RERUN(title, member) .name = (title), JSON_AT(struct rerun, runs.member)
#define RERUN_RANGE_FIELDS 3 /* The last ones apply only to a schedule. */
static const struct json_field rerun_fields[] = {
	{ RERUN("task", task), .kind = &kind_text, .min = 1,
	  .about = "Run only this task, given as NAME or NAME[INDICES], and everything downstream of it" },
	{ RERUN("failed", flags), .kind = &kind_truth, .bit = DTSS_RERUN_FAILED,
	  .about =
		  "Run only the failed, stale and new tasks, and everything downstream; stale runs upstream go first" },
	{ RERUN("stale", flags), .kind = &kind_truth, .bit = DTSS_RERUN_STALE,
	  .about = "As failed, but only in runs that have stale tasks" },
	{ RERUN("upstream", flags), .kind = &kind_truth, .bit = DTSS_RERUN_UPSTREAM,
	  .about = "Accepted with stale, which already includes the runs upstream" },
	{ RERUN("latest", flags), .kind = &kind_truth, .bit = DTSS_RERUN_LATEST,
	  .about = "Use the schedule's current definition, with the same scheduled time" },
	{ RERUN("dry_run", flags), .kind = &kind_truth, .bit = DTSS_RERUN_DRY,
	  .about = "Only check the request and report what it selects" },
	{ RERUN("strict", flags), .kind = &kind_truth, .bit = DTSS_RERUN_STRICT,
	  .about = "A warning refuses the rerun, and the new tasks are strict" },
	{ RERUN("allow", allow), .kind = &kind_warning_set,
	  .about = "Codes of the refusals to lift and the warnings to omit, such as old_definition" },
	OVERRIDES_FIELD(struct rerun),
	{ RERUN("from", from_ns), .kind = &kind_time, .flags = JSON_REQUIRED,
	  .about = "Start of the period of scheduled times, inclusive" },
	{ RERUN("to", to_ns), .kind = &kind_time, .flags = JSON_REQUIRED, .about = "End of the period, exclusive" },
	{ RERUN("state", states), .kind = &kind_word_set, .read = states_read, .words = &api_run_states,
	  .about = "Only the runs in these states" },
};
const struct json_shape api_rerun_range = { JSON_SHAPE("RangeRerun", rerun_fields, struct rerun) };
const struct json_shape api_rerun = { .name = "Rerun",
				      .fields = rerun_fields,
				      .count = sizeof rerun_fields / sizeof rerun_fields[0] - RERUN_RANGE_FIELDS,
				      .size = sizeof(struct rerun) };

static void rerun_answered(struct exchange *x, const struct dtss_answer *answer)
{
	if (answer->result != 0)
		refuse_runs(x, answer, x->route->handle == api_run_rerun ? "run" : "schedule");
	else
		api_run_reply_page(x, answer->u.runs);
}

static void rerun_send(struct exchange *x, void *base)
{
	struct rerun *rerun = base;

	if (rerun->runs.schedule && api_run_check_period(x, rerun->runs.from_ns, rerun->runs.to_ns) != 0)
		return;
	rerun->runs.op = DTSS_RUNS_RERUN;
	if (rerun->runs.task && rerun->runs.flags & DTSS_RERUN_FAILED)
		reply_field(x, DTSS_E_INVALID, "failed", "either \"task\" or \"failed\", not both");
	else if (rerun->runs.task && rerun->runs.flags & DTSS_RERUN_STALE)
		reply_field(x, DTSS_E_INVALID, "stale", "either \"task\" or \"stale\", not both");
	else
		ask_runs(x, rerun->runs, rerun->workflow.parameter_count ? &rerun->workflow : NULL, rerun_answered);
}

void api_run_rerun(struct exchange *x)
{
	exchange_body(x, &(struct rerun){ .runs.name = x->segment }, rerun_send);
}

void api_schedule_rerun(struct exchange *x)
{
	exchange_body(x, &(struct rerun){ .runs.schedule = x->segment }, rerun_send);
}

/* ---- backfills ---- */

struct stopped {
	uint64_t cancelled;
	uint32_t more;
};
static const struct json_field cancelled_fields[] = {
	{ JSON_MEMBER(struct stopped, cancelled), .kind = &kind_number, .flags = JSON_THERE,
	  .about = "Number of runs that were cancelled; for a schedule of a single task, the number of tasks" },
	{ JSON_MEMBER(struct stopped, more), .kind = &kind_truth, .flags = JSON_THERE,
	  .about = "True if more may be left; then repeat the request" },
};
const struct json_shape api_backfill_cancelled = { JSON_SHAPE("CancelledBackfill", cancelled_fields, struct stopped),
						   .tolerant = 1 };

static void cancel_answered(struct exchange *x, const struct dtss_answer *answer)
{
	if (answer->result != 0)
		refuse_runs(x, answer, "schedule");
	else
		reply_object(x, MHD_HTTP_OK, &api_backfill_cancelled,
			     &(struct stopped){ answer->u.runs->cancelled, answer->u.runs->next != 0 });
}

void api_backfill_cancel(struct exchange *x)
{
	ask_runs(x, (struct dtss_run_request){ .op = DTSS_RUNS_STOP_BACKFILL, .schedule = x->segment }, NULL,
		 cancel_answered);
}

/* ---- a schedule's workflow ---- */

struct definition {
	char version[17];
	struct dtss_workflow workflow;
};
static const struct json_field definition_fields[] = {
	{ JSON_MEMBER(struct definition, version), .kind = &kind_text, .flags = JSON_WITHIN | JSON_THERE,
	  .about = "A hash of the task definitions, as 16 hexadecimal digits" },
	{ .name = "source",
	  .kind = &kind_text,
	  JSON_AT(struct definition, workflow.source),
	  .about = "Absent if it was not stored, or if the caller may not see the environment of the tasks" },
	{ .name = "parameters",
	  .kind = &kind_objects,
	  JSON_MANY(struct definition, workflow.parameters, workflow.parameter_count),
	  .of = &api_parameter_shown },
	{ .name = "description",
	  .kind = &kind_text,
	  JSON_AT(struct definition, workflow.description),
	  .about = "What the workflow does, in at most 4,096 bytes" },
	{ .name = "project",
	  .kind = &kind_text,
	  JSON_AT(struct definition, workflow.project),
	  .about = "The project of dtss apply that manages the schedule" },
	{ .name = "commit",
	  .kind = &kind_text,
	  JSON_AT(struct definition, workflow.commit),
	  .about = "Git commit of the workflow's file, followed by -dirty if the file differed from it" },
};
const struct json_shape api_workflow = { JSON_SHAPE("Workflow", definition_fields, struct definition), .tolerant = 1 };

static void workflow_answered(struct exchange *x, const struct dtss_answer *answer)
{
	struct definition definition = { 0 };

	if (answer->result != 0) {
		refuse_runs(x, answer, "schedule");
		return;
	}
	snprintf(definition.version, sizeof definition.version, "%016" PRIx64, answer->u.runs->version);
	if (answer->u.runs->workflow)
		definition.workflow = *answer->u.runs->workflow;
	reply_object(x, MHD_HTTP_OK, &api_workflow, &definition);
}

void api_schedule_workflow(struct exchange *x)
{
	ask_runs(x, (struct dtss_run_request){ .op = DTSS_RUNS_DEFINITION, .schedule = x->segment }, NULL,
		 workflow_answered);
}
