/* SPDX-License-Identifier: MIT */
#include "cron/words.h"

#include "base/bits.h"

#define TIMES_MAX 6 /* so many times of a day are said one by one */
#define ALL_60 ((UINT64_C(1) << 60) - 1)
#define ALL_24 ((UINT32_C(1) << 24) - 1)

/* ---- text ---- */

void cron_put(struct cron_text *t, const char *text)
{
	for (; *text; text++, t->len++)
		if (t->len + 1 < t->cap)
			t->text[t->len] = *text;
}

void cron_put_number(struct cron_text *t, int64_t number, int width)
{
	char digits[24], *at = digits + sizeof digits - 1;

	for (*at = '\0'; number > 0 || width > 0; number /= 10, width--)
		*--at = (char)('0' + number % 10);
	cron_put(t, at);
}

void cron_put_between(struct cron_text *t, size_t i, size_t count, const char *last)
{
	if (i > 0)
		cron_put(t, i + 1 < count ? ", " : last);
}

/* ---- sets ---- */

uint32_t cron_least(uint64_t set)
{
	uint32_t value = 0;

	while (!(set >> value & 1))
		value++;
	return value;
}

uint32_t cron_greatest(uint64_t set)
{
	uint32_t value = 63;

	while (!(set >> value & 1))
		value--;
	return value;
}

size_t cron_runs(uint64_t set, struct cron_run runs[CRON_RUNS_MAX])
{
	size_t count = 0;

	for (uint32_t value = 0; value < 60; value++) {
		uint32_t end = value;

		if (!(set >> value & 1))
			continue;
		while (end < 60 && set >> (end + 1) & 1)
			end++;
		end = end - value < 2 ? value : end;
		runs[count++] = (struct cron_run){ value, end };
		value = end;
	}
	return count;
}

/* The step, if these are all its multiples below the limit, and it divides that; else 0. */
static uint32_t step_of(uint64_t set, uint32_t limit)
{
	uint32_t count = bits_count(set), step = limit / count;

	if (limit % count)
		return 0;
	for (uint32_t value = 0; value < limit; value += step)
		if (!(set >> value & 1))
			return 0;
	return step;
}

/* ---- times of a day ---- */

static void put_time(struct cron_text *t, uint32_t hour, uint32_t minute, uint32_t second)
{
	cron_put_number(t, hour, 2);
	cron_put(t, ":");
	cron_put_number(t, minute, 2);
	if (second) {
		cron_put(t, ":");
		cron_put_number(t, second, 2);
	}
}

static void put_times(struct cron_text *t, const struct cron_expr *e)
{
	size_t count = bits_count(e->hours) * bits_count(e->minutes), i = 0;

	for (uint32_t minute = 0; minute < 24 * 60; minute++) {
		if (!(e->hours >> minute / 60 & 1) || !(e->minutes >> minute % 60 & 1))
			continue;
		cron_put_between(t, i++, count, " and ");
		put_time(t, minute / 60, minute % 60, cron_least(e->seconds));
	}
}

/* "every 5 seconds", or "at seconds 5 and 20". */
static void put_units(struct cron_text *t, uint64_t set, const char *unit)
{
	struct cron_run runs[CRON_RUNS_MAX];
	uint32_t step = step_of(set, 60);
	size_t count = cron_runs(set, runs);

	if (step && step < 60) {
		cron_put(t, "every ");
		if (step > 1) {
			cron_put_number(t, step, 1);
			cron_put(t, " ");
		}
		cron_put(t, unit);
		cron_put(t, step > 1 ? "s" : "");
		return;
	}
	cron_put(t, "at ");
	cron_put(t, unit);
	cron_put(t, bits_count(set) > 1 ? "s " : " ");
	for (size_t i = 0; i < count; i++) {
		cron_put_between(t, i, count, " and ");
		cron_put_number(t, runs[i].first, runs[i].first == 0);
		if (runs[i].last > runs[i].first) {
			cron_put(t, " to ");
			cron_put_number(t, runs[i].last, 1);
		}
	}
}

/* Which hours, after what happens in them. */
static void put_hours(struct cron_text *t, const struct cron_expr *e)
{
	uint32_t first = cron_least(e->hours), last = cron_greatest(e->hours), step = step_of(e->hours, 24);

	if (e->hours == ALL_24)
		return;
	if (last - first + 1 == bits_count(e->hours)) {
		cron_put(t, " from ");
		put_time(t, first, cron_least(e->minutes), 0);
		cron_put(t, " to ");
		put_time(t, last, cron_greatest(e->minutes), 0);
		return;
	}
	if (step) {
		cron_put(t, " of every ");
		cron_put_number(t, step, 1);
		cron_put(t, step == 2 ? "nd hour" : step == 3 ? "rd hour" : "th hour");
		return;
	}
	cron_put(t, " during hours ");
	for (uint32_t hour = first, i = 0; hour <= last; hour++) {
		if (e->hours >> hour & 1) {
			cron_put_between(t, i++, bits_count(e->hours), " and ");
			cron_put_number(t, hour, hour == 0);
		}
	}
}

static void put_frequency(struct cron_text *t, const struct cron_expr *e)
{
	if (e->seconds != 1) {
		put_units(t, e->seconds, "second");
		if (e->minutes != ALL_60) {
			cron_put(t, ", ");
			put_units(t, e->minutes, "minute");
		}
	} else if (e->minutes == 1 && e->hours != ALL_24 && step_of(e->hours, 24)) {
		cron_put(t, "every ");
		cron_put_number(t, step_of(e->hours, 24), 1);
		cron_put(t, " hours");
		return;
	} else if (e->minutes == 1) {
		cron_put(t, "every hour");
	} else {
		put_units(t, e->minutes, "minute");
		cron_put(t, e->hours == ALL_24 && !step_of(e->minutes, 60) ? " of every hour" : "");
	}
	put_hours(t, e);
}

static void put_fields(struct cron_text *t, const struct cron_expr *e)
{
	if (bits_count(e->seconds) == 1 && bits_count(e->hours) * bits_count(e->minutes) <= TIMES_MAX) {
		cron_put_days(t, e);
		cron_put(t, " at ");
		put_times(t, e);
		return;
	}
	put_frequency(t, e);
	if (!cron_any_day(e)) {
		cron_put(t, ", ");
		cron_put_days(t, e);
	}
}

/* ---- the other kinds ---- */

static void put_every(struct cron_text *t, int64_t seconds)
{
	static const struct {
		const char *name;
		int64_t size;
	} units[] = { { "day", CRON_DAY_S }, { "hour", 3600 }, { "minute", 60 }, { "second", 1 } };
	int alone = 0;

	cron_put(t, "every");
	for (size_t i = 0; i < sizeof units / sizeof units[0]; i++)
		alone |= seconds == units[i].size;
	for (size_t i = 0; i < sizeof units / sizeof units[0]; i++) {
		int64_t count = seconds / units[i].size;

		if (!count)
			continue;
		seconds -= count * units[i].size;
		cron_put(t, " ");
		if (!alone) {
			cron_put_number(t, count, 1);
			cron_put(t, " ");
		}
		cron_put(t, units[i].name);
		cron_put(t, count > 1 ? "s" : "");
	}
}

static void put_once(struct cron_text *t, const struct cron_expr *e)
{
	int64_t day = cron_floor(e->at, CRON_DAY_S);
	uint32_t second = (uint32_t)(e->at - day * CRON_DAY_S);
	struct cron_date date = cron_day_date(day);

	cron_put(t, "once, on ");
	cron_put_number(t, date.year, 4);
	cron_put(t, "-");
	cron_put_number(t, date.month, 2);
	cron_put(t, "-");
	cron_put_number(t, date.day, 2);
	cron_put(t, " at ");
	put_time(t, second / 3600, second / 60 % 60, second % 60);
	cron_put(t, e->kind == CRON_ONCE_UTC ? " UTC" : "");
}

int dtss_cron_words(const struct dtss_cron *cron, char *text, size_t cap)
{
	struct cron_text t = { text, cap, 0 };
	struct cron_expr e;

	cron_unpack(&e, cron);
	if (e.kind == CRON_EVERY)
		put_every(&t, e.at);
	else if (e.kind == CRON_REBOOT)
		cron_put(&t, "when the machine starts");
	else if (e.kind != CRON_FIELDS)
		put_once(&t, &e);
	else
		put_fields(&t, &e);
	if (cap > 0)
		text[t.len < cap ? t.len : cap - 1] = '\0';
	return (int)t.len;
}
