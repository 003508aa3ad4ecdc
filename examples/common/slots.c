/* SPDX-License-Identifier: MIT */
#include "common/slots.h"

#include <string.h>
#include "common/clock.h"
#include "common/rfc3339.h"

#define DAY_LEN 10 /* 2026-12-24 */
#define DAY_S INT64_C(86400)
#define SLOT_NS_MAX (INT64_MAX - 3 * DAY_S * NS_PER_S) /* The days around a later time would overflow. */

/* Returns any scheduled time of an interval. A paused schedule has no next time, and a run that was started by hand or by
 * a signal does not fall on a whole second. */
static int64_t known_slot(const struct dtss_schedule_view *view)
{
	const int64_t times[] = { view->next_ns, view->skipped_ns, view->last_ns, view->schedule->begin_ns };

	for (size_t i = 0; i < sizeof times / sizeof times[0]; i++)
		if (times[i] != 0 && times[i] % NS_PER_S == 0)
			return times[i];
	return view->created_ns - view->created_ns % NS_PER_S;
}

/* An interval must stay in step with the schedule's own times, or it would match none of those that ran. */
int64_t slots_start(const struct dtss_schedule_view *view, const struct dtss_cron *cron, int64_t from_ns)
{
	int64_t every, ahead;

	if (!strstr(view->schedule->when, "@every") || dtss_cron_next(cron, NULL, 0, 0, &every) != 0)
		return from_ns - 1;
	ahead = (known_slot(view) % every - from_ns % every + every) % every;
	return from_ns + (ahead - every);
}

/* Returns the first second of the local day that is so many days after that of ns. Some days have no midnight, or two. */
static int64_t day_start(const struct dtss_zone *zone, int64_t ns, int64_t days)
{
	const int64_t local = ns / NS_PER_S + dtss_zone_offset(zone, ns);
	const int64_t midnight = local - (local % DAY_S + DAY_S) % DAY_S + days * DAY_S;
	int64_t low = ns / NS_PER_S - 2 * DAY_S * (1 - days), high = low + 2 * DAY_S;

	while (high - low > 1) {
		const int64_t middle = low + (high - low) / 2;

		*(middle + dtss_zone_offset(zone, middle * NS_PER_S) < midnight ? &low : &high) = middle;
	}
	return high * NS_PER_S;
}

void slots_period(const struct dtss_schedule_view *view, const struct dtss_cron *cron, const struct dtss_zone *zone,
		  int64_t slot_ns, struct slot_period *period)
{
	int64_t next;

	if (slot_ns > SLOT_NS_MAX || slot_ns < -SLOT_NS_MAX) {
		*period = (struct slot_period){ .from_ns = slot_ns, .to_ns = slot_ns + 1 };
		return;
	}
	if (period->length_ns == 0 || slot_ns >= period->day_end_ns) {
		period->day_ns = day_start(zone, slot_ns, 0);
		period->day_end_ns = day_start(zone, slot_ns, 1);
		period->length_ns = period->day_end_ns - period->day_ns;
		period->day_count = 0;
		for (int64_t at = slots_start(view, cron, period->day_ns);
		     dtss_cron_next(cron, zone, view->schedule->rules, at, &next) == 0 && next < period->day_end_ns;
		     at = next, period->day_count++)
			if (at >= period->day_ns && next - at < period->length_ns)
				period->length_ns = next - at;
	}
	period->from_ns = slot_ns - (slot_ns - period->day_ns) % period->length_ns;
	next = period->from_ns + period->length_ns;
	period->to_ns = next < period->day_end_ns ? next : period->day_end_ns;
}

/* The scheduler has validated the dates, and dates in this format compare as text. */
int slots_excluded(const struct dtss_schedule *schedule, const struct dtss_zone *zone, int64_t slot_ns)
{
	const char *first = schedule->except ? schedule->except : "";
	char day[RFC3339_LEN];

	rfc3339_format(day, slot_ns + dtss_zone_offset(zone, slot_ns) * NS_PER_S, 0);
	while (*first) {
		size_t len = strspn(first, "0123456789-.");

		if (len >= DAY_LEN && memcmp(day, first, DAY_LEN) >= 0 &&
		    memcmp(day, first + len - DAY_LEN, DAY_LEN) <= 0)
			return 1;
		first += len > 0 ? len : 1;
	}
	return 0;
}
