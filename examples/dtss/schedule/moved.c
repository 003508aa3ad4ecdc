/* SPDX-License-Identifier: MIT */
#include "dtss/schedule/moved.h"

#include <string.h>
#include <time.h>
#include "common/slots.h"
#include "dtss/schedule/period.h"
#include "dtss/view/view.h"

#define DAY_NS (86400 * NS_PER_S)

enum unit { UNIT_DAY, UNIT_WEEK, UNIT_MONTH, UNITS };

/* Numbers the local days, weeks or months. A week begins on Monday, and 1970 began on a Thursday. */
static int64_t unit_number(const struct dtss_zone *zone, int64_t ns, enum unit unit)
{
	const time_t local = (time_t)(ns / NS_PER_S + dtss_zone_offset(zone, ns));
	struct tm tm = { 0 };

	if (unit == UNIT_DAY)
		return local / 86400;
	if (unit == UNIT_WEEK)
		return (local / 86400 + 3) / 7;
	gmtime_r(&local, &tm);
	return tm.tm_year * 12 + tm.tm_mon;
}

/* Returns the schedule's only time in a period near now, or 0 if it has none or several. */
static int64_t only_time(const json_t *schedule, const struct dtss_zone *zone, enum unit unit, int64_t number,
			 int64_t now_ns)
{
	static const int days_back[UNITS] = { [UNIT_DAY] = 2, [UNIT_WEEK] = 8, [UNIT_MONTH] = 32 };
	const struct dtss_schedule days = { .except = task_text(schedule, "except") };
	const int64_t end_ns = task_time(schedule, "end");
	int64_t at = now_ns - days_back[unit] * DAY_NS, found = 0, own;
	struct dtss_cron cron;

	if (strstr(task_text(schedule, "cron"), "@every") ||
	    dtss_cron_parse(&cron, task_text(schedule, "cron"), NULL) != 0)
		return 0;
	for (int i = 0; dtss_cron_next(&cron, zone, 0, at, &at) == 0 && (own = unit_number(zone, at, unit)) <= number;
	     i++) {
		if (i == SLOTS_MAX || (own == number && found != 0))
			return 0;
		found = own == number ? at : 0;
	}
	if (found < task_time(schedule, "begin") || (end_ns != 0 && found >= end_ns) ||
	    slots_excluded(&days, zone, found))
		return 0;
	return found;
}

static int open_zone(struct period *p, const json_t *schedule)
{
	const char *tz = task_text(schedule, "tz");
	const int rc = zoneinfo_open(&p->zone, tz[0] ? tz : "UTC", &(struct problem){ 0 });

	p->clocks = rc == 0 && p->zone.bytes ? &p->zone.zone : NULL;
	return rc;
}

void schedule_note_moved(const json_t *view, const json_t *after, int has_file)
{
	static const char *const words[UNITS] = { "today", "this week", "this month" };
	const int64_t now_ns = dtss_now().wall_ns;
	const char *name = task_text(after, "name");
	struct period old = { 0 }, new = { 0 };
	char slot[PERIOD_TEXT_LEN], later[PERIOD_TEXT_LEN];
	int goes_on = view && !json_is_true(json_object_get(view, "paused")) && open_zone(&old, view) == 0 &&
		      open_zone(&new, after) == 0;

	for (enum unit unit = UNIT_DAY; goes_on && unit < UNITS; unit++) {
		const int64_t number = unit_number(new.clocks, now_ns, unit);
		const int64_t old_ns = only_time(view, old.clocks, unit, number, now_ns);
		const int64_t new_ns = only_time(after, new.clocks, unit, number, now_ns);
		const int has_run = unit_number(old.clocks, task_time(view, "last"), unit) == number;

		goes_on = old_ns == 0 || new_ns == 0;
		if (goes_on)
			continue;
		period_text(&new, new_ns, 0, slot);
		period_text(&new, new_ns + NS_PER_S, 0, later);
		if (old_ns > now_ns && new_ns <= now_ns && !has_run)
			say("note: schedule %s gets no run %s, because its new time has passed; to add the run, use "
			    "`dtss schedule backfill %s --from %s`",
			    name, words[unit], name, slot);
		else if (old_ns <= now_ns && new_ns > now_ns && has_run)
			say("note: schedule %s has already run %s, and runs again at %s; to skip that run, use "
			    "`dtss schedule edit %s --begin %s`%s",
			    name, words[unit], slot, name, later,
			    has_file ? ", and add that \"begin:\" to the file's schedule" : "");
	}
	period_close(&old);
	period_close(&new);
}
