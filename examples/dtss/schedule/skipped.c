/* SPDX-License-Identifier: MIT */
#include "dtss/schedule/skipped.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "common/clock.h"
#include "common/memory.h"
#include "dtss/output/table.h"
#include "dtss/schedule/schedules.h"
#include "dtss/view/view.h"

#define SUMMARY_RECORDS 10

struct skipped {
	const struct cli *cli;
	const struct period *period;
	json_t **records;
	size_t count, cap;
	json_int_t unlisted;
};

void schedule_print_warnings(const json_t *schedule)
{
	const json_t *warnings = json_object_get(schedule, "warnings");

	for (size_t i = 0; i < json_array_size(warnings); i++)
		say("warning: %s", task_text(json_array_get(warnings, i), "message"));
}

/* The scheduler may not have counted all its times, and one backfill may not cover them. */
static int is_long_gap(const json_t *record)
{
	return task_number(record, "count") >= DTSS_SKIP_COUNT_MAX;
}

/* Returns a copy of the record with the members "schedule" and, if it can be filled, "backfill". */
static json_t *record_complete(const struct skipped *s, const json_t *schedule, json_t *record)
{
	const char *name = task_text(schedule, "name");
	int64_t first_ns = task_time(record, "first"), end_ns = task_time(record, "last") + NS_PER_S;
	char from[PERIOD_TEXT_LEN], to[PERIOD_TEXT_LEN], command[COMMAND_TEXT_MAX];
	json_t *copy = json_pack("{s:s}", "schedule", name), *words;

	if (is_long_gap(record))
		schedule_backfill_clip(s->cli, schedule, &first_ns, &end_ns);
	period_text(s->period, first_ns, 0, from);
	period_text(s->period, end_ns, 0, to);
	words = json_pack("{s:[sssssss s*s]}", "argv", "dtss", "schedule", "backfill", "--from", from, "--to", to,
			  name[0] == '-' ? "--" : NULL, name);
	task_command(words, command, sizeof command);
	if (!words || json_object_update(copy, record) != 0 ||
	    (json_is_true(json_object_get(record, "fillable")) &&
	     json_object_set_new(copy, "backfill", json_string(command)) != 0)) {
		json_decref(copy);
		copy = NULL;
	}
	json_decref(words);
	return copy;
}

static int collect_records(void *ctx, const json_t *schedule)
{
	const json_t *records = json_object_get(schedule, "skipped_times");
	struct skipped *s = ctx;

	s->unlisted += task_number(schedule, json_object_get(schedule, "skips_unlisted") ? "skips_unlisted" : "skips");
	for (size_t i = 0; i < json_array_size(records); i++) {
		json_t *record = json_array_get(records, i);

		if (task_time(record, "last") < s->period->from_ns ||
		    (s->period->to_ns != 0 && task_time(record, "first") >= s->period->to_ns))
			continue;
		if (grow_array(&s->records, &s->cap, s->count + 1, sizeof(json_t *)) != 0 ||
		    !(s->records[s->count] = record_complete(s, schedule, record)))
			return out_of_memory();
		s->count++;
	}
	return 0;
}

static int by_last_time(const void *a, const void *b)
{
	const json_t *left = *(json_t *const *)a, *right = *(json_t *const *)b;
	const int64_t apart_ns = task_time(left, "last") - task_time(right, "last");

	return apart_ns != 0 ? (apart_ns > 0) - (apart_ns < 0) :
			       strcmp(task_text(left, "schedule"), task_text(right, "schedule"));
}

static const char *reason_words(const char *reason)
{
	static const char *const words[][2] = {
		{ "missed", "the scheduler was down or paused" },
		{ "running", "an earlier run had not finished" },
		{ "paused", "the schedule was paused" },
		{ "refused", "its tasks were refused" },
		{ "excluded", "the day is excluded" },
		{ "away", "no worker with its tag was online" },
	};

	for (size_t i = 0; i < sizeof words / sizeof words[0]; i++)
		if (strcmp(reason, words[i][0]) == 0)
			return words[i][1];
	return reason;
}

static const char *record_kind(const json_t *record)
{
	if (json_is_true(json_object_get(record, "signal")))
		return "signal";
	if (json_is_true(json_object_get(record, "partial")))
		return "partial";
	return "time";
}

static void print_record(const struct skipped *s, const json_t *record)
{
	const int for_people = s->cli->terminal || !s->cli->skipped;
	const int is_local = s->cli->terminal && s->period->zone.name[0]; /* Otherwise the time has its offset. */
	const int is_signal = json_is_true(json_object_get(record, "signal"));
	const int is_partial = json_is_true(json_object_get(record, "partial"));
	const int is_one = task_number(record, "count") == 1;
	char first[PERIOD_TEXT_LEN], last[PERIOD_TEXT_LEN], count[24];

	period_text(s->period, task_time(record, "first"), is_local, first);
	period_text(s->period, task_time(record, "last"), is_local, last);
	snprintf(count, sizeof count, "%lld", (long long)task_number(record, "count"));
	if (!for_people) {
		table_add(&(struct table){ .cli = s->cli, .columns = 7 },
			  (const char *[]){ task_text(record, "schedule"), first, last, count,
					    task_text(record, "reason"), record_kind(record),
					    task_text(record, "backfill") });
		return;
	}
	output_printf(stdout, "%s skipped %s%s %s%s%s, %s%s%s: %s\n", task_text(record, "schedule"),
		      is_long_gap(record) ? "at least " : "", count, is_signal ? "signal" : "time", is_one ? "" : "s",
		      is_partial ? " on some workers" : "", first, is_one ? "" : " to ", is_one ? "" : last,
		      reason_words(task_text(record, "reason")));
	if (json_object_get(record, "backfill"))
		output_printf(stdout, "    %s\n%s", task_text(record, "backfill"),
			      is_long_gap(record) ?
				      "    This runs at most 10000 times; then list the skipped times again.\n" :
				      "");
}

int skipped_print(struct cli *cli, const json_t *schedule, const struct period *period)
{
	const size_t default_limit = cli->skipped ? SIZE_MAX : SUMMARY_RECORDS;
	const size_t limit = cli->limit ? cli->limit : default_limit;
	struct skipped s = { .cli = cli, .period = period };
	const int rc = schedule ? collect_records(&s, schedule) : schedules_each(cli, collect_records, &s);
	const size_t first = s.count > limit ? s.count - limit : 0;

	if (s.count > 0)
		qsort(s.records, s.count, sizeof(json_t *), by_last_time);
	if (s.count > 0 && !cli->skipped)
		putchar('\n');
	for (size_t i = 0; i < s.count; i++) {
		if (i >= first && cli->json)
			print_json(s.records[i]);
		else if (i >= first)
			print_record(&s, s.records[i]);
		json_decref(s.records[i]);
	}
	free(s.records);
	if (first > 0 && !cli->limit)
		say("these are the latest %zu of %zu gaps; use dtss runs --skipped to list all", limit, s.count);
	if (s.unlisted > 0 && (cli->skipped || (s.count > 0 && first == 0)))
		say("%lld older skips are not listed; a schedule keeps at most its latest %d records",
		    (long long)s.unlisted, DTSS_SKIPS_MAX);
	return rc;
}
