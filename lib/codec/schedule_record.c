/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "codec/spec.h"
#include "codec/wire.h"
#include "base/check.h"
#include "base/size.h"
#include "codec/schedule_record.h"
#include "cron/cron.h"
#include "cron/errors.h"

/* A definition and the state of a schedule as bytes, which grow as wire.h says. */

enum schedule_news {
	SCHEDULE_NEWS_EACH = 1,
	SCHEDULE_NEWS_WORKFLOW = 2,
	SCHEDULE_NEWS_EXPECT = 4,
	SCHEDULE_NEWS_ACTIVE = 8,
	SCHEDULE_NEWS_RENAMED = 16,
	SCHEDULE_NEWS_DYNAMIC = 32 /* The bit is the value. */
};
enum slots_news { SLOTS_NEWS_EACH = 1, SLOTS_NEWS_RAN = 2 };
#define EXCEPT_LEN_MAX 4096
#define WHEN_LEN_MAX 256
#define DURATION_MAX (UINT64_C(366) * 86400 * 1000)

int signal_is_file(const char *signal)
{
	return signal != NULL && strncmp(signal, DTSS_SIGNAL_FILE, sizeof DTSS_SIGNAL_FILE - 1) == 0;
}

int plan_needs_file(const struct dtss_schedule *def)
{
	size_t task, i;

	for (task = 0; signal_is_file(def->signal) && task < plan_task_count(def); task++)
		for (i = 0; i < plan_task(def, task)->argc; i++)
			if (strcmp(plan_task(def, task)->argv[i], "{}") == 0)
				return 1;
	return 0;
}

/* Reads the header of a value of that kind, which has no flags. */
static int value_enter(struct wire_in *in, const void *data, size_t len, uint32_t kind)
{
	uint32_t found, flags;
	int error = wire_enter(in, data, len, &found, &flags);

	return error == 0 && (found != kind || flags != 0) ? wire_error(in) : error;
}

static int value_open(struct wire_in *in, const void *data, size_t len, uint32_t kind)
{
	return wire_whole(data, len) ? value_enter(in, data, len, kind) : DTSS_E_CORRUPT;
}

static int plan_refuse(struct dtss_problem *problem, int error, const char *field, const char *expected)
{
	problem->field = field;
	problem->expected = expected;
	problem->index = 0;
	return error;
}

static int check_words(const struct dtss_schedule *def, struct dtss_problem *problem)
{
	struct dtss_cron_problem wrong;
	struct dtss_cron cron;

	if (def->name == NULL || def->name[0] == '\0' || strlen(def->name) > DTSS_NAME_LEN_MAX)
		return plan_refuse(problem, DTSS_E_INVALID, "name", "1 to 255 bytes");
	if (def->signal != NULL && (def->signal[0] == '\0' || strlen(def->signal) > DTSS_NAME_LEN_MAX))
		return plan_refuse(problem, DTSS_E_INVALID, "signal", "1 to 255 bytes");
	if (def->signal != NULL && def->overlap == DTSS_OVERLAP_QUEUE)
		return plan_refuse(problem, DTSS_E_INVALID, "overlap",
				   "a rule other than queue_one, which does not work with signals or files");
	if (def->zone != NULL && strlen(def->zone) > DTSS_NAME_LEN_MAX)
		return plan_refuse(problem, DTSS_E_INVALID, "zone", "a time zone name such as Europe/Berlin");
	if (def->except != NULL && (strlen(def->except) > EXCEPT_LEN_MAX || !days_valid(def->except)))
		return plan_refuse(problem, DTSS_E_INVALID, "except",
				   "dates such as 2026-12-24 or 2026-12-24..2027-01-01");
	if (def->when == NULL && def->signal != NULL)
		return 0;
	if (def->when == NULL || strlen(def->when) > WHEN_LEN_MAX)
		return plan_refuse(problem, DTSS_E_INVALID, "when", "a cron expression of at most 256 bytes");
	if (dtss_cron_parse(&cron, def->when, &wrong) != 0)
		return plan_refuse(problem, DTSS_E_INVALID, "when", cron_error_expected(&wrong));
	return 0;
}

/* What would lose a file, or run the command without one. */
static int check_files(const struct dtss_schedule *def, struct dtss_problem *problem)
{
	if (signal_is_file(def->signal) && def->overlap == DTSS_OVERLAP_SKIP)
		return plan_refuse(problem, DTSS_E_INVALID, "overlap",
				   "allow, because skip would drop files that arrive while a task is running");
	if (def->when != NULL && plan_needs_file(def))
		return plan_refuse(problem, DTSS_E_INVALID, "when",
				   "no cron expression, because {} needs a file path and a timed run has no file");
	return 0;
}

static int check_runs(const struct dtss_schedule *def, struct dtss_problem *problem)
{
	if (def->max_active_runs > DTSS_MISSED_RUNS_MAX)
		return plan_refuse(problem, DTSS_E_INVALID, "max_active_runs", "at most 1000");
	if (def->max_active_runs != 0 && def->task_count == 0)
		return plan_refuse(problem, DTSS_E_INVALID, "max_active_runs",
				   "a workflow; limit a single command with overlap allow and a concurrency key");
	if (def->max_active_runs > 1 && def->overlap == DTSS_OVERLAP_CANCEL)
		return plan_refuse(problem, DTSS_E_INVALID, "max_active_runs",
				   "1 with overlap cancel_old, under which a new run replaces all others");
	if (def->renamed_from != NULL &&
	    (def->task_count == 0 || def->renamed_from[0] == '\0' || strlen(def->renamed_from) > DTSS_NAME_LEN_MAX ||
	     strcmp(def->renamed_from, def->name) == 0))
		return plan_refuse(problem, DTSS_E_INVALID, "renamed_from",
				   "a workflow's former name of 1 to 255 bytes, which differs from its name");
	return 0;
}

static int plan_check(const struct dtss_schedule *def, struct dtss_problem *problem)
{
	int error = check_words(def, problem);

	if (error != 0)
		return error;
	if (def->rules > 7)
		return plan_refuse(problem, DTSS_E_INVALID, "rules", "a combination of enum dtss_cron_rule flags");
	if (def->missed > DTSS_MISSED_ALL)
		return plan_refuse(problem, DTSS_E_INVALID, "missed", "run_once, skip or run_all");
	if (def->overlap > DTSS_OVERLAP_CANCEL)
		return plan_refuse(problem, DTSS_E_INVALID, "overlap", "skip, allow, queue_one or cancel_old");
	if (def->each != NULL && (def->each[0] == '\0' || strlen(def->each) > DTSS_TAG_LEN_MAX))
		return plan_refuse(problem, DTSS_E_INVALID, "each", "a tag of 1 to 64 bytes");
	if (def->each != NULL && (def->signal != NULL || def->overlap == DTSS_OVERLAP_QUEUE))
		return plan_refuse(problem, DTSS_E_INVALID, def->signal != NULL ? "signal" : "overlap",
				   def->signal != NULL ? "no signal when \"each\" is set" :
							 "skip, allow or cancel_old when \"each\" is set");
	if (def->missed_max > DTSS_MISSED_RUNS_MAX)
		return plan_refuse(problem, DTSS_E_INVALID, "missed_max", "at most 1000");
	if (def->missed_ms > DURATION_MAX || def->splay_ms > DURATION_MAX)
		return plan_refuse(problem, DTSS_E_INVALID, def->missed_ms > DURATION_MAX ? "missed_ms" : "splay_ms",
				   "at most a year");
	if (def->expect_ms > DURATION_MAX)
		return plan_refuse(problem, DTSS_E_INVALID, "expect_ms", "at most a year");
	if (def->end_ns != 0 && def->end_ns <= def->begin_ns)
		return plan_refuse(problem, DTSS_E_INVALID, "end", "a time later than the schedule's start");
	if (def->dynamic > 1)
		return plan_refuse(problem, DTSS_E_INVALID, "dynamic", "0 or 1");
	if (def->task == NULL)
		return plan_refuse(problem, DTSS_E_INVALID, "task", "a task specification");
	return check_runs(def, problem);
}

/* The task of a slot is found by two labels, which the schedule must be able to add. */
static int plan_check_task(const struct dtss_task_spec *task, struct dtss_problem *problem)
{
	int error;

	if (task->key != NULL)
		return plan_refuse(problem, DTSS_E_INVALID, "task.key", "no key, because each run is a new task");
	if (task->after_count > 0)
		return plan_refuse(problem, DTSS_E_INVALID, "task.after", "no dependencies in a scheduled task");
	error = spec_check_scheduled(task, problem);
	if (error != 0)
		return error;
	if (task->label_count > DTSS_LABELS_MAX - 2 || slot_label(task, SLOT_LABEL) != NULL ||
	    slot_label(task, SLOT_LABEL_SCHEDULE) != NULL)
		return plan_refuse(problem, DTSS_E_INVALID, "task.labels",
				   "at most 30 labels, none named \"schedule\" or \"slot\" (both are reserved)");
	return 0;
}

int plan_import(struct dtss_schedule *ret_def, const struct dtss_schedule *theirs, struct dtss_problem *problem)
{
	int error = size_import(ret_def, sizeof *ret_def, theirs);

	if (error != 0)
		return plan_refuse(problem, error, "schedule", "a schedule definition");
	if (ret_def->signal != NULL && ret_def->signal[0] == '\0')
		ret_def->signal = NULL;
	if (ret_def->signal != NULL && ret_def->when != NULL && ret_def->when[0] == '\0')
		ret_def->when = NULL;
	if (ret_def->each != NULL && ret_def->each[0] == '\0')
		ret_def->each = NULL;
	error = plan_check(ret_def, problem);
	if (error == 0)
		error = ret_def->task_count > 0 ? plan_check_workflow(ret_def, problem) :
						  plan_check_task(ret_def->task, problem);
	return error != 0 ? error : check_files(ret_def, problem);
}

/* The total length, then the specifications one after another. */
static void plan_put_tasks(struct wire_out *out, const struct dtss_schedule *def)
{
	size_t i, len = 0, cap;

	for (i = 0; i < plan_task_count(def); i++)
		len += dtss_spec_encode(plan_task(def, i), NULL, 0);
	wire_put32(out, (uint32_t)len);
	for (i = 0; i < plan_task_count(def); i++) {
		uint8_t *room = wire_rest(out, &cap);

		out->len += dtss_spec_encode(plan_task(def, i), room, cap);
	}
}

size_t plan_encode(const struct dtss_schedule *def, void *buf, size_t cap)
{
	struct wire_out out;

	wire_begin(&out, buf, cap, WIRE_SCHEDULE, 0);
	wire_put_string(&out, def->name);
	wire_put_string(&out, def->when);
	wire_put_string(&out, def->signal);
	wire_put_string(&out, def->zone);
	wire_put_string(&out, def->except);
	wire_put8(&out, def->rules);
	wire_put8(&out, def->missed);
	wire_put8(&out, def->overlap);
	wire_put32(&out, def->missed_max);
	wire_put64(&out, def->missed_ms);
	wire_put64(&out, def->splay_ms);
	wire_put64(&out, (uint64_t)def->begin_ns);
	wire_put64(&out, (uint64_t)def->end_ns);
	plan_put_tasks(&out, def);
	wire_put_news(&out, WIRE_NEWS_KIND | (def->each != NULL ? SCHEDULE_NEWS_EACH : 0) |
				    (def->task_count > 0 ? SCHEDULE_NEWS_WORKFLOW : 0) |
				    (def->expect_ms != 0 ? SCHEDULE_NEWS_EXPECT : 0) |
				    (def->max_active_runs != 0 ? SCHEDULE_NEWS_ACTIVE : 0) |
				    (def->renamed_from != NULL ? SCHEDULE_NEWS_RENAMED : 0) |
				    (def->dynamic != 0 ? SCHEDULE_NEWS_DYNAMIC : 0));
	if (def->each != NULL)
		wire_put_string(&out, def->each);
	if (def->task_count > 0)
		wire_put32(&out, (uint32_t)def->task_count);
	if (def->expect_ms != 0)
		wire_put64(&out, def->expect_ms);
	if (def->max_active_runs != 0)
		wire_put32(&out, (uint32_t)def->max_active_runs);
	if (def->renamed_from != NULL)
		wire_put_string(&out, def->renamed_from);
	return wire_end(&out);
}

int plan_enter(const void *data, size_t len, struct dtss_schedule *ret_def, const void **ret_spec, size_t *ret_len)
{
	struct wire_in in;
	struct dtss_schedule *def = ret_def;
	uint32_t news;
	int error = value_enter(&in, data, len, WIRE_SCHEDULE);

	if (error != 0)
		return error;
	memset(def, 0, sizeof *def);
	def->size = sizeof *def;
	def->name = wire_get_string(&in, DTSS_NAME_LEN_MAX);
	def->when = wire_get_optional(&in, WHEN_LEN_MAX);
	def->signal = wire_get_optional(&in, DTSS_NAME_LEN_MAX);
	def->zone = wire_get_optional(&in, DTSS_NAME_LEN_MAX);
	def->except = wire_get_optional(&in, EXCEPT_LEN_MAX);
	def->rules = wire_get8(&in);
	def->missed = wire_get8(&in);
	def->overlap = wire_get8(&in);
	def->missed_max = wire_get32(&in);
	def->missed_ms = wire_get64(&in);
	def->splay_ms = wire_get64(&in);
	def->begin_ns = (int64_t)wire_get64(&in);
	def->end_ns = (int64_t)wire_get64(&in);
	*ret_len = wire_get_count(&in, DTSS_SCHEDULE_BYTES_MAX, 1);
	*ret_spec = wire_get_bytes(&in, *ret_len);
	news = wire_get_news(&in, WIRE_NEWS_KIND | SCHEDULE_NEWS_EACH | SCHEDULE_NEWS_WORKFLOW | SCHEDULE_NEWS_EXPECT |
					  SCHEDULE_NEWS_ACTIVE | SCHEDULE_NEWS_RENAMED | SCHEDULE_NEWS_DYNAMIC);
	def->dynamic = (news & SCHEDULE_NEWS_DYNAMIC) != 0;
	if (news & SCHEDULE_NEWS_EACH)
		def->each = wire_get_string(&in, DTSS_TAG_LEN_MAX);
	if (news & SCHEDULE_NEWS_WORKFLOW)
		def->task_count = wire_in_range(&in, wire_get32(&in), 1, DTSS_SCHEDULE_TASKS_MAX);
	if (news & SCHEDULE_NEWS_EXPECT) {
		def->expect_ms = wire_get64(&in);
		in.failed |= def->expect_ms == 0;
	}
	if (news & SCHEDULE_NEWS_ACTIVE)
		def->max_active_runs = wire_in_range(&in, wire_get32(&in), 1, DTSS_MISSED_RUNS_MAX);
	if (news & SCHEDULE_NEWS_RENAMED)
		def->renamed_from = wire_get_string(&in, DTSS_NAME_LEN_MAX);
	return wire_close(&in);
}

static int plan_read(struct plan *plan, const struct dtss_mem *mem)
{
	struct dtss_schedule *def = &plan->def;
	const void *spec;
	size_t len;
	int error = wire_whole(plan->bytes, plan->len) ? plan_enter(plan->bytes, plan->len, def, &spec, &len) :
							 DTSS_E_CORRUPT;

	if (error != 0)
		return error;
	error = def->task_count > 0 ? plan_decode_workflow(plan, spec, len, mem) :
				      dtss_spec_decode(spec, len, mem, &plan->task);
	def->task = plan->task;
	if (error == 0 && def->when != NULL && dtss_cron_parse(&plan->cron, def->when, NULL) != 0)
		error = DTSS_E_CORRUPT;
	return error;
}

int plan_decode(struct plan *ret_plan, const void *data, size_t len, const struct dtss_mem *mem)
{
	int error;

	memset(ret_plan, 0, sizeof *ret_plan);
	if (len < WIRE_HEADER)
		return DTSS_E_CORRUPT;
	ret_plan->bytes = mem->alloc(mem->ctx, len);
	if (ret_plan->bytes == NULL)
		return DTSS_E_NOMEM;
	memcpy(ret_plan->bytes, data, len);
	ret_plan->len = len;
	error = plan_read(ret_plan, mem);
	if (error != 0)
		plan_free(ret_plan, mem);
	return error;
}

void plan_free(struct plan *plan, const struct dtss_mem *mem)
{
	dtss_spec_free(plan->task, mem);
	if (plan->bytes != NULL)
		mem->release(mem->ctx, plan->bytes, plan->len);
	memset(plan, 0, sizeof *plan);
}

/* ---- how far it has come ---- */

static void spans_put(struct wire_out *out, const struct spans *spans)
{
	uint32_t i;

	DTSS_ASSERT(spans->count <= SLOT_SPANS_MAX);
	wire_put8(out, spans->count);
	for (i = 0; i < spans->count; i++) {
		wire_put64(out, (uint64_t)spans->at[i].first_ns);
		wire_put64(out, (uint64_t)spans->at[i].last_ns);
	}
}

static void spans_get(struct wire_in *in, struct spans *spans)
{
	struct span *at = spans->at;
	uint32_t i;

	spans->count = wire_in_range(in, wire_get8(in), 0, SLOT_SPANS_MAX);
	for (i = 0; i < spans->count && !in->failed; i++) {
		at[i].first_ns = (int64_t)wire_get64(in);
		at[i].last_ns = (int64_t)wire_get64(in);
		if (at[i].first_ns > at[i].last_ns || (i > 0 && at[i].first_ns <= at[i - 1].last_ns))
			in->failed = 1;
	}
}

static uint32_t slots_news_of(const struct slots *slots)
{
	return WIRE_NEWS_KIND | (slots->each_ns != 0 ? SLOTS_NEWS_EACH : 0) |
	       (slots->clock_ns != 0 || slots->ran.count > 0 ? SLOTS_NEWS_RAN : 0);
}

size_t slots_encode(const struct slots *slots, void *buf, size_t cap)
{
	struct wire_out out;
	uint32_t i;

	DTSS_ASSERT(slots->live_count <= SLOT_LIVE_MAX);
	wire_begin(&out, buf, cap, WIRE_SLOTS, 0);
	wire_put64(&out, (uint64_t)slots->created_ns);
	wire_put64(&out, (uint64_t)slots->decided_ns);
	wire_put8(&out, slots->paused);
	wire_put8(&out, slots->skipped_for);
	wire_put64(&out, (uint64_t)slots->last_ns);
	wire_put64(&out, slots->last_task);
	wire_put64(&out, (uint64_t)slots->skipped_ns);
	wire_put64(&out, slots->runs);
	wire_put64(&out, slots->skips);
	wire_put64(&out, slots->signal_skips);
	wire_put64(&out, slots->signal);
	wire_put64(&out, (uint64_t)slots->queued_ns);
	wire_put8(&out, slots->live_count);
	for (i = 0; i < slots->live_count; i++)
		wire_put64(&out, slots->live[i]);
	wire_put_news(&out, slots_news_of(slots));
	if (slots->each_ns != 0) {
		wire_put64(&out, (uint64_t)slots->each_ns);
		wire_put_string(&out, slots->each_after);
	}
	if (slots_news_of(slots) & SLOTS_NEWS_RAN) {
		wire_put64(&out, (uint64_t)slots->clock_ns);
		spans_put(&out, &slots->ran);
	}
	return wire_end(&out);
}

int slots_decode(struct slots *ret_slots, const void *data, size_t len)
{
	uint32_t i, news;
	struct wire_in in;
	int error = value_open(&in, data, len, WIRE_SLOTS);

	memset(ret_slots, 0, sizeof *ret_slots);
	if (error != 0)
		return error;
	ret_slots->created_ns = (int64_t)wire_get64(&in);
	ret_slots->decided_ns = (int64_t)wire_get64(&in);
	ret_slots->paused = wire_in_range(&in, wire_get8(&in), 0, 1);
	ret_slots->skipped_for = wire_get8(&in);
	ret_slots->last_ns = (int64_t)wire_get64(&in);
	ret_slots->last_task = wire_get64(&in);
	ret_slots->skipped_ns = (int64_t)wire_get64(&in);
	ret_slots->runs = wire_get64(&in);
	ret_slots->skips = wire_get64(&in);
	ret_slots->signal_skips = wire_get64(&in);
	ret_slots->signal = wire_get64(&in);
	ret_slots->queued_ns = (int64_t)wire_get64(&in);
	ret_slots->live_count = wire_in_range(&in, wire_get8(&in), 0, SLOT_LIVE_MAX);
	for (i = 0; i < ret_slots->live_count && !in.failed; i++)
		ret_slots->live[i] = wire_get64(&in);
	news = wire_get_news(&in, WIRE_NEWS_KIND | SLOTS_NEWS_EACH | SLOTS_NEWS_RAN);
	if (news & SLOTS_NEWS_EACH) {
		const char *after;

		ret_slots->each_ns = (int64_t)wire_get64(&in);
		after = wire_get_string(&in, DTSS_NAME_LEN_MAX);
		memcpy(ret_slots->each_after, after != NULL ? after : "", after != NULL ? strlen(after) + 1 : 1);
	}
	if (news & SLOTS_NEWS_RAN) {
		ret_slots->clock_ns = (int64_t)wire_get64(&in);
		spans_get(&in, &ret_slots->ran);
	}
	return wire_close(&in);
}

/* ---- a signal ---- */

size_t signal_encode(const struct signal *signal, void *buf, size_t cap)
{
	struct wire_out out;

	wire_begin(&out, buf, cap, WIRE_SIGNAL, 0);
	wire_put_string(&out, signal->name);
	wire_put_string(&out, signal->payload);
	wire_put64(&out, (uint64_t)signal->at_ns);
	wire_put64(&out, signal->below);
	wire_put_news(&out, WIRE_NEWS_KIND);
	return wire_end(&out);
}

int signal_decode(struct signal *ret_signal, const void *data, size_t len)
{
	struct wire_in in;
	int error = value_open(&in, data, len, WIRE_SIGNAL);

	memset(ret_signal, 0, sizeof *ret_signal);
	if (error != 0)
		return error;
	ret_signal->name = wire_get_string(&in, DTSS_NAME_LEN_MAX);
	ret_signal->payload = wire_get_optional(&in, DTSS_SIGNAL_LEN_MAX);
	ret_signal->at_ns = (int64_t)wire_get64(&in);
	ret_signal->below = wire_get64(&in);
	(void)wire_get_news(&in, WIRE_NEWS_KIND);
	return wire_close(&in);
}
