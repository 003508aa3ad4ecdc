/* SPDX-License-Identifier: MIT */
#include "base/bits.h"
#include "cron/words.h"

#define ALL_DAYS 0xfffffffeU
#define ALL_MONTHS 0x1ffeU

/* Days by their number, of which there are three kinds, and weekdays: "the 1st and 15th", "every Monday", "the last Friday". */

static int any_number(const struct cron_expr *e)
{
	return e->days == ALL_DAYS;
}

/* The weekdays that count in each week; *ret_nth: and those that do once in a month. */
static uint32_t weekly(const struct cron_expr *e, int *ret_nth)
{
	uint32_t set = 0;

	*ret_nth = 0;
	for (uint32_t day = 0; day < 7; day++) {
		if (e->weekdays[day] & CRON_NTH_ANY)
			set |= UINT32_C(1) << day;
		else
			*ret_nth |= e->weekdays[day] != 0;
	}
	return set;
}

static int any_weekday(const struct cron_expr *e)
{
	int nth;

	return weekly(e, &nth) == 0x7f;
}

int cron_any_day(const struct cron_expr *e)
{
	return any_number(e) && any_weekday(e) && e->months == ALL_MONTHS;
}

static void put_ordinal(struct cron_text *t, uint32_t number)
{
	uint32_t last = number % 100 / 10 == 1 ? 0 : number % 10;

	cron_put_number(t, number, 1);
	cron_put(t, last == 1 ? "st" : last == 2 ? "nd" : last == 3 ? "rd" : "th");
}

static void put_months(struct cron_text *t, const struct cron_expr *e)
{
	struct cron_run runs[CRON_RUNS_MAX];
	size_t count = cron_runs(e->months, runs);

	for (size_t i = 0; i < count; i++) {
		cron_put_between(t, i, count, " and ");
		cron_put(t, cron_month_name(runs[i].first - 1));
		if (runs[i].last > runs[i].first) {
			cron_put(t, " to ");
			cron_put(t, cron_month_name(runs[i].last - 1));
		}
	}
}

static void put_of_months(struct cron_text *t, const struct cron_expr *e)
{
	cron_put(t, " of ");
	if (e->months == ALL_MONTHS)
		cron_put(t, "the month");
	else
		put_months(t, e);
}

static void put_near(struct cron_text *t, uint32_t day)
{
	cron_put(t, day ? "weekday nearest to the " : "last weekday");
	if (day)
		put_ordinal(t, day);
}

static void put_left(struct cron_text *t, uint32_t left)
{
	if (left) {
		put_ordinal(t, left);
		cron_put(t, " day before the last");
	} else {
		cron_put(t, "last day");
	}
}

/* "on the 1st, 15th and last day of the month" */
static void put_numbers(struct cron_text *t, const struct cron_expr *e)
{
	struct cron_run runs[CRON_RUNS_MAX];
	size_t count = cron_runs(e->days, runs), i = 0;
	size_t all = count + bits_count(e->days_left) + bits_count(e->near_days);

	cron_put(t, "on the ");
	for (; i < count; i++) {
		cron_put_between(t, i, all, " and ");
		put_ordinal(t, runs[i].first);
		if (runs[i].last > runs[i].first) {
			cron_put(t, " to ");
			put_ordinal(t, runs[i].last);
		}
	}
	for (uint32_t day = 0; day < 32; day++) {
		if (e->days_left >> day & 1) {
			cron_put_between(t, i++, all, " and ");
			put_left(t, day);
		}
		if (e->near_days >> day & 1) {
			cron_put_between(t, i++, all, " and ");
			put_near(t, day);
		}
	}
	put_of_months(t, e);
}

/* Names from Monday on, because that is how a week is told. */
static void put_weekly(struct cron_text *t, uint32_t set, const char *last)
{
	size_t i = 0;

	for (uint32_t day = 1; day <= 7; day++) {
		if (set >> day % 7 & 1) {
			cron_put_between(t, i++, bits_count(set), last);
			cron_put(t, cron_weekday_name(day % 7));
		}
	}
}

/* "on the 1st Monday and last Friday of the month" */
static void put_monthly(struct cron_text *t, const struct cron_expr *e)
{
	size_t count = 0, i = 0;

	for (uint32_t day = 0; day < 7; day++)
		if (!(e->weekdays[day] & CRON_NTH_ANY))
			count += bits_count(e->weekdays[day]);
	cron_put(t, "on the ");
	for (uint32_t day = 1; day <= 7; day++) {
		uint32_t set = e->weekdays[day % 7];

		for (uint32_t nth = 1; nth <= 6 && !(set & CRON_NTH_ANY); nth++) {
			if (!(set >> nth & 1))
				continue;
			cron_put_between(t, i++, count, " and ");
			if (nth < 6)
				put_ordinal(t, nth);
			else
				cron_put(t, "last");
			cron_put(t, " ");
			cron_put(t, cron_weekday_name(day % 7));
		}
	}
	put_of_months(t, e);
}

static void put_weekdays(struct cron_text *t, const struct cron_expr *e)
{
	int nth;
	uint32_t set = weekly(e, &nth);

	if (set) {
		cron_put(t, "every ");
		if (set == 0x3e)
			cron_put(t, "weekday");
		else
			put_weekly(t, set, " and ");
		if (e->months != ALL_MONTHS) {
			cron_put(t, " in ");
			put_months(t, e);
		}
		cron_put(t, nth ? " and " : "");
	}
	if (nth)
		put_monthly(t, e);
}

void cron_put_days(struct cron_text *t, const struct cron_expr *e)
{
	int nth;
	uint32_t set = weekly(e, &nth);

	if (any_number(e) && any_weekday(e)) {
		cron_put(t, "every day");
		if (e->months != ALL_MONTHS) {
			cron_put(t, " in ");
			put_months(t, e);
		}
	} else if (any_weekday(e)) {
		put_numbers(t, e);
	} else if (any_number(e)) {
		put_weekdays(t, e);
	} else {
		put_numbers(t, e);
		if (!(e->flags & CRON_BOTH)) {
			cron_put(t, " and ");
			put_weekdays(t, e);
		} else if (nth) {
			cron_put(t, " if it is also ");
			put_weekdays(t, e);
		} else {
			cron_put(t, " if that is a ");
			put_weekly(t, set, " or ");
		}
	}
}
