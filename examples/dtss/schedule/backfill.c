/* SPDX-License-Identifier: MIT */
#include "dtss/schedule/schedules.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "common/rfc3339.h"
#include "common/slots.h"
#include "common/zoneinfo.h"
#include "dtss/client/again.h"
#include "dtss/tasks/filter.h"
#include "dtss/client/pages.h"
#include "dtss/tasks/view.h"

/*
 * dtss schedule backfill: the slots of a span, less the excluded days, less those that have a task, are fired in their order.
 * So a backfill that was interrupted can be given again. The scheduler refuses a slot that got its task meanwhile.
 */

struct backfill {
	struct cli *cli;
	const json_t *schedule;
	const struct dtss_zone *clocks; /* NULL: UTC */
	int64_t from_ns, to_ns;
	json_int_t runs; /* of the schedule, as last heard */
	json_t *slots;   /* its names are the slots to fire */
	json_t *stored;  /* its names are the slots that have a task */
};

static int read_time(const struct backfill *b, const char *option, const char *text, int64_t *ns)
{
	if (!text || zoneinfo_time(text, b->clocks, ns) == 0)
		return 0;
	say("%s: expected a time such as '2027-01-05 03:00', not \"%.64s\"", option, text);
	return -1;
}

static int read_span(struct backfill *b)
{
	const int64_t now_ns = dtss_now().wall_ns;

	b->from_ns = b->to_ns = now_ns;
	if (read_time(b, "--from", b->cli->cron.from, &b->from_ns) != 0 ||
	    read_time(b, "--to", b->cli->cron.to, &b->to_ns) != 0)
		return -1;
	if (b->to_ns > now_ns)
		b->to_ns = now_ns;
	if (b->from_ns < b->to_ns)
		return 0;
	if (b->from_ns >= now_ns)
		say("--from must be in the past");
	else
		say("--to must be later than --from; to backfill a single day, give the next day as --to");
	return -1;
}

static uint32_t dst_rules(const json_t *schedule)
{
	return (strcmp(task_text(schedule, "dst_gap"), "skip") == 0 ? DTSS_CRON_GAP_SKIP : 0) |
	       (strcmp(task_text(schedule, "dst_fold"), "second") == 0 ? DTSS_CRON_FOLD_SECOND : 0) |
	       (strcmp(task_text(schedule, "dst_fold"), "both") == 0 ? DTSS_CRON_FOLD_BOTH : 0);
}

static int list_slots(struct backfill *b)
{
	const struct dtss_schedule schedule = { .when = task_text(b->schedule, "cron"),
						.except = task_text(b->schedule, "except"),
						.begin_ns = task_time(b->schedule, "begin") };
	const struct dtss_schedule_view view = { .schedule = &schedule,
						 .created_ns = task_time(b->schedule, "created"),
						 .next_ns = task_time(b->schedule, "next"),
						 .last_ns = task_time(b->schedule, "last"),
						 .skipped_ns = task_time(b->schedule, "skipped") };
	char slot[RFC3339_LEN];
	struct dtss_cron cron;
	int64_t at;

	if (dtss_cron_parse(&cron, schedule.when, NULL) != 0) {
		say("schedule %s has no scheduled times; backfill needs a schedule with --cron or --every",
		    task_text(b->schedule, "name"));
		return -1;
	}
	at = slots_start(&view, &cron, b->from_ns);
	for (int count = 0; dtss_cron_next(&cron, b->clocks, dst_rules(b->schedule), at, &at) == 0 && at < b->to_ns;
	     count++) {
		rfc3339_format(slot, at, 0);
		if (count == SLOTS_MAX) {
			say("the period has more than %d scheduled times; shorten it, for example with --to %s",
			    SLOTS_MAX, slot);
			return -1;
		}
		if (!slots_excluded(&schedule, b->clocks, at) && json_object_set_new(b->slots, slot, json_true()) != 0)
			return out_of_memory();
	}
	return 0;
}

static int drop_slot_of(void *backfill, json_t *task)
{
	const char *slot = task_text(json_object_get(task, "labels"), "slot");
	struct backfill *b = backfill;

	json_object_del(b->slots, slot);
	(void)json_object_set_new(b->stored, slot, json_true()); /* A failure only causes a needless warning. */
	return json_object_size(b->slots) == 0;
}

static int drop_those_that_ran(struct backfill *b)
{
	const size_t all = json_object_size(b->slots);
	char label[sizeof "schedule=" + DTSS_NAME_LEN_MAX];
	int rc;

	snprintf(label, sizeof label, "schedule=%s", task_text(b->schedule, "name"));
	(void)filter_set(b->cli, "label", label); /* It is the only filter. */
	b->cli->advisory = 1; /* Only the schedule's own cell matters, and no run is submitted without that cell. */
	rc = pages_each(b->cli, PAGES_NEWEST, drop_slot_of, b);
	b->cli->advisory = 0;
	(void)filter_drop(b->cli, "label");
	if (rc == 0 && json_object_size(b->slots) < all)
		say("skipped %zu of %zu scheduled times, because they were submitted before; "
		    "find such a run with `dtss ls --label slot=TIME`, and repeat it with `%s`",
		    all - json_object_size(b->slots), all,
		    json_object_get(b->schedule, "tasks") ? "dtss retry --group GROUP --state failed,cancelled" :
							    "dtss retry ID");
	if (rc == 0 && json_object_size(b->slots) > 0 && (json_int_t)json_object_size(b->stored) < b->runs)
		say("warning: some earlier runs of this schedule were removed from the history; "
		    "if they were in this period, the backfill repeats them");
	return rc;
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

static int fire(struct backfill *b, struct call *call, const char *slot)
{
	char rest[RFC3339_LEN + 16], *path;
	int rc;

	snprintf(rest, sizeof rest, "/fire?slot=%s", slot);
	path = schedule_path(task_text(b->schedule, "name"), rest);
	if (!path)
		return -1;
	rc = call_persist(b->cli, call, "POST", path, NULL);
	free(path);
	if (rc != 0 && call->status == 409) {
		say("skipped %s: this time already has a task, or the schedule is about to run it", slot);
		return 0;
	}
	if (rc == 0)
		print_fired(b, call->json, slot);
	else if (call->status != 0)
		call_tell(b->cli, call);
	return rc;
}

static int fire_all(struct backfill *b)
{
	struct call call = { .once = 1, .quiet = 1 };
	const char *slot;
	json_t *value;
	int rc = 0;

	note_those_outside(b);
	json_object_foreach (b->slots, slot, value) {
		if (b->cli->dry_run)
			puts(slot);
		else if ((rc = fire(b, &call, slot)) != 0)
			break;
	}
	call_fini(&call);
	return rc;
}

/* Returns 0, or -1 if the scheduler did not provide the file, as release 0.2 does not. */
static int open_stored_zone(const struct cli *cli, const json_t *schedule, struct zoneinfo *zone)
{
	char *path = schedule_path(task_text(schedule, "name"), "/zone");
	struct call call = { .quiet = 1 };
	const char *hex = path && call_ask(cli, &call, "GET", path, NULL) == 0 ? task_text(call.json, "data") : "";
	int rc;

	*zone = (struct zoneinfo){ .len = strlen(hex) / 2, .bytes = malloc(strlen(hex) / 2 + 1) };
	for (size_t i = 0; zone->bytes && i < zone->len; i++)
		zone->bytes[i] = (char)strtol((const char[]){ hex[2 * i], hex[2 * i + 1], '\0' }, NULL, 16);
	rc = zone->bytes && zone->len > 0 && dtss_zone_open(&zone->zone, zone->bytes, zone->len) == 0 ? 0 : -1;
	if (rc != 0)
		zoneinfo_close(zone);
	free(path);
	call_fini(&call);
	return rc;
}

static int backfill(struct cli *cli, const json_t *schedule)
{
	struct backfill b = { .cli = cli, .schedule = schedule, .runs = task_number(schedule, "runs") };
	const char *tz = task_text(schedule, "tz");
	struct problem p = { 0 };
	struct zoneinfo zone;
	int rc;

	if ((!tz[0] || open_stored_zone(cli, schedule, &zone) != 0) &&
	    zoneinfo_open(&zone, tz[0] ? tz : "UTC", &p) != 0) {
		say("%s", p.sentence);
		return -1;
	}
	b.clocks = zone.bytes ? &zone.zone : NULL;
	b.slots = json_object();
	b.stored = json_object();
	rc = read_span(&b) == 0 && list_slots(&b) == 0 && drop_those_that_ran(&b) == 0 ? fire_all(&b) : -1;
	json_decref(b.slots);
	json_decref(b.stored);
	zoneinfo_close(&zone);
	return rc;
}

int command_schedule_backfill(struct cli *cli)
{
	struct call call = { 0 };
	char *path;
	int rc;

	if (!cli->cron.from)
		return options_refuse("dtss schedule backfill", "--from TIME is required");
	path = schedule_path(cli->operands[0], "");
	rc = path && call_ask(cli, &call, "GET", path, NULL) == 0 ? backfill(cli, call.json) : -1;
	free(path);
	call_fini(&call);
	return rc == 0 ? CLI_OK : CLI_FAILED;
}
