/* SPDX-License-Identifier: MIT */
#include "dtss/schedule/schedules.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "common/clock.h"
#include "common/rfc3339.h"
#include "common/slots.h"
#include "dtss/client/again.h"
#include "dtss/client/cells.h"
#include "dtss/client/filter.h"
#include "dtss/client/pages.h"
#include "dtss/client/refusal.h"
#include "dtss/client/runs.h"
#include "dtss/client/schedule_path.h"
#include "dtss/schedule/period.h"
#include "dtss/view/view.h"

/*
 * dtss schedule backfill: the slots of a span, less the excluded days, less those that have a run, are fired in their order.
 * So a backfill that was interrupted can be given again. The scheduler refuses a slot that got its run meanwhile, and
 * without --force one whose run may have been removed.
 */

struct backfill_time {
	int64_t ns;
	struct slot_period period;
	int is_dropped; /* 1: a run in its period has removed it from the slots. */
};

struct backfill {
	struct cli *cli;
	const json_t *schedule;
	struct period period;
	json_int_t runs;             /* of the schedule, as last heard */
	json_t *slots;               /* its names are the slots to fire */
	json_t *days;                /* for each local date, an object whose names are the times of its runs */
	struct backfill_time *times; /* in order, with those of excluded days */
	size_t count;
	size_t doubtful;                          /* slots of days that have too many runs */
	size_t unknown;                           /* slots whose runs may have been removed */
	const char *unknown_first, *unknown_last; /* They point into slots. */
	int64_t margin_ns; /* how far a run from another time zone may be from its period; 0 if runs are too frequent */
};

static uint32_t dst_rules(const json_t *schedule)
{
	return (strcmp(task_text(schedule, "dst_gap"), "skip") == 0 ? DTSS_CRON_GAP_SKIP : 0) |
	       (strcmp(task_text(schedule, "dst_fold"), "second") == 0 ? DTSS_CRON_FOLD_SECOND : 0) |
	       (strcmp(task_text(schedule, "dst_fold"), "both") == 0 ? DTSS_CRON_FOLD_BOTH : 0);
}

void schedule_backfill_clip(const struct cli *cli, const json_t *schedule, int64_t *from_ns, int64_t *to_ns)
{
	const struct dtss_schedule days = { .except = task_text(schedule, "except") };
	struct period period;
	struct dtss_cron cron;
	int rc = period_open(&period, cli, schedule) != 0 ||
		 dtss_cron_parse(&cron, task_text(schedule, "cron"), NULL) != 0;
	int64_t at = *from_ns;

	while (rc == 0 && at < *to_ns && slots_excluded(&days, period.clocks, at))
		rc = dtss_cron_next(&cron, period.clocks, dst_rules(schedule), at, &at);
	*from_ns = at;
	for (int i = 0; rc == 0 && i < SLOTS_MAX; i++)
		rc = dtss_cron_next(&cron, period.clocks, dst_rules(schedule), at, &at);
	if (rc == 0 && at < *to_ns)
		*to_ns = at;
	period_close(&period);
}

static int list_slots(struct backfill *b)
{
	const struct dtss_schedule schedule = { .when = task_text(b->schedule, "cron"),
						.except = task_text(b->schedule, "except"),
						.rules = dst_rules(b->schedule),
						.begin_ns = task_time(b->schedule, "begin") };
	const struct dtss_schedule_view view = { .schedule = &schedule,
						 .created_ns = task_time(b->schedule, "created"),
						 .next_ns = task_time(b->schedule, "next"),
						 .last_ns = task_time(b->schedule, "last"),
						 .skipped_ns = task_time(b->schedule, "skipped") };
	char slot[RFC3339_LEN];
	struct slot_period period = { 0 };
	struct dtss_cron cron;
	int64_t at;

	if (dtss_cron_parse(&cron, schedule.when, NULL) != 0) {
		say("schedule %s has no scheduled times; backfill needs a schedule with --cron or --every",
		    task_text(b->schedule, "name"));
		return -1;
	}
	at = slots_start(&view, &cron, b->period.from_ns);
	b->times = calloc(SLOTS_MAX, sizeof *b->times);
	if (!b->times)
		return out_of_memory();
	while (dtss_cron_next(&cron, b->period.clocks, schedule.rules, at, &at) == 0 && at < b->period.to_ns) {
		rfc3339_format(slot, at, 0);
		if (b->count == SLOTS_MAX) {
			say("the period has more than %d scheduled times; shorten it, for example with --to %s",
			    SLOTS_MAX, slot);
			return -1;
		}
		if (b->cli->force)
			period = (struct slot_period){ .from_ns = at, .to_ns = at + 1 };
		else
			slots_period(&view, &cron, b->period.clocks, at, &period);
		b->times[b->count++] = (struct backfill_time){ at, period, 0 };
		b->margin_ns = period.length_ns >= 3600 * NS_PER_S ? ZONES_APART_NS : 0;
		if (!slots_excluded(&schedule, b->period.clocks, at) &&
		    json_object_set_new(b->slots, slot, json_true()) != 0)
			return out_of_memory();
	}
	return 0;
}

static int compare_period(const void *key, const void *time)
{
	const struct slot_period *period = &((const struct backfill_time *)time)->period;

	return *(const int64_t *)key < period->from_ns ? -1 : *(const int64_t *)key >= period->to_ns;
}

static json_t *runs_of_day(const struct backfill *b, int64_t ns)
{
	char date[RFC3339_LEN];

	rfc3339_format(date, ns + dtss_zone_offset(b->period.clocks, ns) * NS_PER_S, 0);
	date[strlen("2027-01-05")] = '\0';
	if (!json_object_get(b->days, date))
		(void)json_object_set_new(b->days, date, json_object());
	return json_object_get(b->days, date);
}

/* After an edit, a day can have all its runs although one of the new periods has none. */
static void drop_complete_days(struct backfill *b)
{
	size_t dropped = 0, moved = 0;
	char slot[RFC3339_LEN];

	for (const struct backfill_time *time = b->times; time < b->times + b->count; time++) {
		const json_t *day = runs_of_day(b, time->ns);
		const size_t runs = b->margin_ns ? json_object_size(day) : 0;

		rfc3339_format(slot, time->ns, 0);
		moved += time->is_dropped && !json_object_get(day, slot);
		dropped += runs > 0 && runs == time->period.day_count && json_object_del(b->slots, slot) == 0;
		b->doubtful += runs > time->period.day_count && json_object_del(b->slots, slot) == 0;
	}
	if (moved > 0)
		say("%zu of the skipped times had a run only at another time of the period; add --force to run them",
		    moved);
	if (dropped > 0)
		say("skipped %zu of the scheduled times, because the day has all its runs at other times; add --force to run them",
		    dropped);
	if (b->doubtful > 0)
		say("refused %zu of the scheduled times, because the day already has more runs than scheduled times; "
		    "add --force to run them",
		    b->doubtful);
}

/* Drops the slot in whose period a run was scheduled. Manual runs and signals never fall on a whole second. */
static void drop_period(struct backfill *b, int64_t ns, const char *local)
{
	struct backfill_time *time;
	char slot[PERIOD_TEXT_LEN], wall[WALL_LEN + 1];
	int64_t own = ns;

	snprintf(wall, sizeof wall, "%.*s", (int)WALL_LEN, local);
	if (b->margin_ns && wall[0] && strncmp(wall, period_text(&b->period, ns, 0, slot), WALL_LEN) != 0)
		(void)zoneinfo_time(wall, b->period.clocks, &own); /* The run processed its own local time. */
	rfc3339_format(slot, ns, 0);
	if (ns % NS_PER_S == 0)
		(void)json_object_set_new(runs_of_day(b, own), slot, json_true());
	time = bsearch(&own, b->times, b->count, sizeof *time, compare_period);
	if (!time || ns % NS_PER_S != 0)
		return;
	rfc3339_format(slot, time->ns, 0);
	time->is_dropped |= json_object_del(b->slots, slot) == 0;
	if (ns < b->period.from_ns) /* The suggested rerun must include this run. */
		b->period.from_ns = ns;
	if (ns >= b->period.to_ns)
		b->period.to_ns = time->period.to_ns + (ns - own);
}

static int drop_slot_of(void *backfill, json_t *task)
{
	const json_t *labels = json_object_get(task, "labels");
	struct backfill *b = backfill;

	if (json_object_get(b->schedule, "tasks") || !json_object_get(labels, "dtss:backfill") ||
	    strcmp(task_text(task, "state"), "cancelled") != 0)
		drop_period(b, task_time(labels, "slot"), task_text(json_object_get(task, "env"), "DTSS_SLOT_LOCAL"));
	return json_object_size(b->slots) == 0;
}

/* Call it right after a list. Only a time from before the schedule was added can have run in another cell. */
static int refuse_unreachable(const struct backfill *b)
{
	if (!cells_response_is_partial() || json_object_size(b->slots) == 0 || b->cli->force ||
	    b->times[0].period.from_ns > task_time(b->schedule, "created"))
		return 0;
	say("a cell is unreachable, and this schedule may have run there before it was added here; "
	    "try again later, or add --force to run the times anyway");
	return -1;
}

/* A single task has no run record, and neither has a workflow before release 0.4, so only the remaining tasks can tell. */
static int drop_by_tasks(struct backfill *b)
{
	const size_t all = json_object_size(b->slots);
	char label[sizeof "schedule=" + DTSS_NAME_LEN_MAX];
	int rc;

	snprintf(label, sizeof label, "schedule=%s", task_text(b->schedule, "name"));
	(void)filter_set(b->cli, "label", label); /* It is the only filter. */
	b->cli->advisory = 1;                     /* refuse_unreachable() reports a missing cell. */
	rc = pages_each(b->cli, PAGES_NEWEST, drop_slot_of, b);
	b->cli->advisory = 0;
	(void)filter_drop(b->cli, "label");
	if (rc == 0 && json_object_size(b->slots) < all)
		say("skipped %zu of %zu scheduled times, because they were submitted before; "
		    "find such a run with `dtss ls --label slot=TIME`, and repeat it with `%s`",
		    all - json_object_size(b->slots), all,
		    json_object_get(b->schedule, "tasks") ? "dtss retry --group GROUP --state failed,cancelled" :
							    "dtss retry ID");
	return rc;
}

static void drop_by_records(struct backfill *b, const json_t *runs)
{
	char from[PERIOD_TEXT_LEN], to[PERIOD_TEXT_LEN];
	const size_t all = json_object_size(b->slots);
	const json_t *run;
	size_t i;

	json_array_foreach (runs, i, run)
		if (strcmp(task_text(run, "state"), "cancelled") != 0)
			drop_period(b, task_time(run, "scheduled"), task_text(run, "local_time"));
	if (json_object_size(b->slots) < all)
		say("skipped %zu of %zu scheduled times, because they already have a run; to repeat the failed runs, use "
		    "`dtss rerun --schedule %s --from %s --to %s --state failed`, and add --latest for the current definition; "
		    "omit --state to repeat them all",
		    all - json_object_size(b->slots), all, task_text(b->schedule, "name"),
		    period_text(&b->period, b->period.from_ns, 0, from),
		    period_text(&b->period, b->period.to_ns, 0, to));
}

/* The scheduler does not wait for a missing predecessor from before the schedule's creation, even if older runs exist. */
static int check_gap(const struct backfill *b, const json_t *task, const json_t *runs)
{
	const int64_t ns = b->times[0].ns + task_number(task, "after_run_offset_ms") * (NS_PER_S / 1000);
	char needed[RFC3339_LEN];
	int order = 1, len = json_is_true(json_object_get(task, "after_run_same_time")) ? 16 : 10; /* minute or day */

	rfc3339_format(needed, ns + dtss_zone_offset(b->period.clocks, b->times[0].ns) * NS_PER_S, 0);
	for (size_t i = 0; i < json_array_size(runs) && order > 0; i++)
		order = strncmp(task_text(json_array_get(runs, i), "local_time"), needed, (size_t)len);
	if (order >= 0 || ns > task_time(b->schedule, "created"))
		return 0;
	return refuse_request(b->cli->task, DTSS_WARNING_DOUBTFUL_DEPENDENCY,
			      "%s would not wait for the missing run of %.*s; start the backfill there with --from",
			      task_text(task, "name"), len, needed);
}

static int warn_about_history(const struct backfill *b, struct call *call, json_t *runs)
{
	const struct runs_query all = { .schedule = task_text(b->schedule, "name"), .limit = DTSS_LIST_MAX };
	int rc = json_array_clear(runs) == 0 && runs_list(b->cli, call, &all, runs) == 0 ?
			 0 :
			 call_tell_quiet(b->cli, call);
	const json_t *each;
	size_t i;

	json_array_foreach (json_object_get(b->schedule, "tasks"), i, each)
		if (rc == 0 && strcmp(task_text(each, "after_run"), all.schedule) == 0)
			rc = check_gap(b, each, runs);
	return rc;
}

static int drop_those_that_ran(struct backfill *b)
{
	const struct runs_query query = { .schedule = task_text(b->schedule, "name"),
					  .from_ns = b->times[0].period.from_ns - b->margin_ns,
					  .to_ns = b->times[b->count - 1].period.to_ns + b->margin_ns };
	const int is_workflow = json_object_get(b->schedule, "tasks") != NULL;
	struct call call = { .quiet = 1, .advisory = 1 };
	json_t *runs = json_array();
	int rc = is_workflow ? runs_list(b->cli, &call, &query, runs) : -1;

	if (rc == 0)
		drop_by_records(b, runs);
	if (rc == 0)
		rc = json_object_size(b->slots) > 0 ? warn_about_history(b, &call, runs) : 0;
	else
		rc = !is_workflow || runs_are_unavailable(&call) ? drop_by_tasks(b) : call_tell_quiet(b->cli, &call);
	json_decref(runs);
	call_fini(&call);
	if (rc != 0)
		return -1;
	drop_complete_days(b);
	return refuse_unreachable(b);
}

/* A backfill is the way to run the times before a schedule began, so they are not an error. */
static void note_those_outside(const struct backfill *b)
{
	const int64_t begin_ns = task_time(b->schedule, "begin"), end_ns = task_time(b->schedule, "end");
	size_t count = 0;
	const char *slot;
	json_t *value;
	int64_t ns;

	json_object_foreach (b->slots, slot, value)
		count += rfc3339_parse(slot, &ns) == 0 && (ns < begin_ns || (end_ns != 0 && ns >= end_ns));
	if (count > 0)
		say("the backfill includes %zu scheduled %s before the schedule's --begin or after its --end", count,
		    count == 1 ? "time" : "times");
}

static void print_fired(struct backfill *b, const json_t *schedule, const char *slot)
{
	output_printf(stdout, "%s\t", slot);
	if (task_number(schedule, "runs") == b->runs) /* A schedule for each worker may skip them all. */
		output_printf(stdout, "skipped: %s\n", task_text(schedule, "skipped_for"));
	else
		schedule_print_run(schedule);
	b->runs = task_number(schedule, "runs");
}

static int fire(struct backfill *b, struct call *call, const char *slot, const char *body)
{
	char rest[RFC3339_LEN + 32], *path;
	int rc;

	snprintf(rest, sizeof rest, "/fire?slot=%s%s", slot, b->cli->force ? "&force=1" : "");
	path = schedule_path(task_text(b->schedule, "name"), rest);
	if (!path)
		return -1;
	rc = call_persist(b->cli, call, "POST", path, body);
	free(path);
	if (rc != 0 && strcmp(task_text(call->json, "code"), "CONFLICT") == 0) {
		say("skipped %s: this time already has a run, or the schedule is about to run it", slot);
		return 0;
	}
	if (rc != 0 && call_reason(call) == DTSS_REASON_HISTORY_UNKNOWN) {
		b->unknown_first = b->unknown++ == 0 ? slot : b->unknown_first;
		b->unknown_last = slot;
		return 0;
	}
	if (rc == 0 && b->cli->json)
		print_json(call->json);
	else if (rc == 0)
		print_fired(b, call->json, slot);
	else if (call->status != 0)
		call_tell(b->cli, call);
	return rc;
}

static int fire_all(struct backfill *b, const char *body)
{
	struct call call = { .once = 1, .quiet = 1 };
	const char *slot;
	json_t *value;
	int rc = 0;

	note_those_outside(b);
	json_object_foreach (b->slots, slot, value) {
		if (b->cli->dry_run)
			printf(b->cli->json ? "{\"slot\":\"%s\"}\n" : "%s\n", slot);
		else if ((rc = fire(b, &call, slot, body)) != 0)
			break;
	}
	call_fini(&call);
	if (b->unknown > 0)
		say("refused %zu of the scheduled times, from %s to %s, because they may have had runs that were removed "
		    "from the history or have another owner; add --force to run them anyway",
		    b->unknown, b->unknown_first, b->unknown_last);
	return b->unknown + b->doubtful > 0 ? -1 : rc;
}

static int backfill(struct cli *cli, const json_t *schedule)
{
	struct backfill b = { .cli = cli,
			      .schedule = schedule,
			      .runs = task_number(schedule, "runs"),
			      .slots = json_object(),
			      .days = json_object() };
	char *body = NULL;
	int rc = -1;

	if (period_open(&b.period, cli, schedule) == 0 && period_limit_to_past(&b.period) == 0 &&
	    schedule_overrides(cli, cli->operands[0], &body) == 0 && list_slots(&b) == 0 &&
	    (b.count == 0 || drop_those_that_ran(&b) == 0))
		rc = fire_all(&b, body);
	free(body);
	free(b.times);
	json_decref(b.slots);
	json_decref(b.days);
	period_close(&b.period);
	return rc;
}

static int cancel(const struct cli *cli)
{
	char *path = schedule_path(cli->operands[0], "/backfill/cancel");
	struct call call = { .quiet = 1 };
	json_int_t count = 0;
	int rc;

	do {
		rc = path && call_ask(cli, &call, "POST", path, NULL) == 0 ? 0 : call_tell_quiet(cli, &call);
		count += json_integer_value(json_object_get(call.json, "cancelled"));
	} while (rc == 0 && json_is_true(json_object_get(call.json, "more")));
	if (rc == 0 && cli->json)
		printf("{\"cancelled\":%lld}\n", (long long)count);
	else if (rc == 0 || count > 0)
		printf("cancelled %lld %s\n", (long long)count, count == 1 ? "run" : "runs");
	free(path);
	call_fini(&call);
	return rc == 0 ? CLI_OK : CLI_FAILED;
}

int command_schedule_backfill(struct cli *cli)
{
	struct call call = { 0 };
	char *path;
	int rc;

	if (cli->cancel &&
	    (cli->cron.from || cli->cron.to || cli->dry_run || cli->force || json_object_size(cli->set) > 0))
		return options_refuse(cli->program,
				      "--cancel cannot be combined with --from, --to, --set, --force or --dry-run");
	if (cli->cancel)
		return cancel(cli);
	if (!cli->cron.from)
		return options_refuse("dtss schedule backfill", "--from TIME is required");
	path = schedule_path(cli->operands[0], "");
	rc = path && call_ask(cli, &call, "GET", path, NULL) == 0 ? backfill(cli, call.json) : -1;
	free(path);
	call_fini(&call);
	return rc == 0 ? CLI_OK : CLI_FAILED;
}
