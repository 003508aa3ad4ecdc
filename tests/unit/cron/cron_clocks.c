/* SPDX-License-Identifier: MIT */
#include <check.h>
#include <dtss/cron.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include "support/rand.h"
#include "support/zone.h"

Suite *suite_unit_cron_clocks(void);

/*
 * Expressions beside an oracle that is slow and knows nothing: it asks the C library for the local time of each minute, and
 * looks whether that is in sets which were drawn together with the text. tests/proof/cron.sh gives it all zones.
 */

#define MINUTES_MAX (367 * 24 * 60)
#define MARGIN 2160 /* minutes before and behind what is compared, in which a time may come again */
#define NS_PER_MINUTE INT64_C(60000000000)

static const char quick[] =
	"Europe/Berlin America/New_York Australia/Lord_Howe Africa/Casablanca Asia/Tehran America/Sao_Paulo "
	"Antarctica/Troll Pacific/Apia Europe/Dublin Asia/Gaza America/St_Johns Asia/Pyongyang";

struct drawn {
	char text[400];
	uint8_t sets[5][64]; /* minute, hour, day, month, weekday */
	int star[5];
};

static void draw_field(struct rand *r, struct drawn *d, int field)
{
	static const int lows[] = { 0, 0, 1, 1, 0 }, highs[] = { 59, 23, 31, 12, 6 };
	int low = lows[field], high = highs[field], first, last, step = 1;
	char *at = d->text + strlen(d->text);

	memset(d->sets[field], 0, sizeof d->sets[field]);
	d->star[field] = rand_below(r, 3) == 0 || (field >= 2 && rand_below(r, 3) > 0);
	if (d->star[field]) {
		step = rand_below(r, 4) ? 1 : 1 + (int)rand_below(r, 9);
		sprintf(at, step > 1 ? "*/%d " : "* ", step);
		first = low;
		last = high;
	} else {
		first = low + (int)rand_below(r, (uint64_t)(high - low + 1));
		last = first + (int)rand_below(r, (uint64_t)(high - first + 1));
		step = 1 + (int)rand_below(r, 20);
		sprintf(at, "%d-%d/%d ", first, last, step);
	}
	for (int value = first; value <= last; value += step)
		d->sets[field][value] = 1;
}

/* Half of the time, hours and minutes near those at which clocks are changed; and of these half on that day alone. */
static void draw(struct rand *r, struct drawn *d, time_t second)
{
	struct tm day;

	d->text[0] = '\0';
	for (int field = 0; field < 5; field++)
		draw_field(r, d, field);
	if (rand_below(r, 2)) {
		int hour = (int)rand_below(r, 4), minute = (int)rand_below(r, 60);

		memset(d, 0, sizeof *d);
		sprintf(d->text, "%d %d * * * ", minute, hour);
		for (int field = 2; field < 5; field++)
			memset(d->sets[field], d->star[field] = 1, sizeof d->sets[field]);
		d->sets[0][minute] = d->sets[1][hour] = 1;
		if (rand_below(r, 2))
			return;
		gmtime_r(&second, &day);
		sprintf(d->text, "%d %d %d %d * ", minute, hour, day.tm_mday, day.tm_mon + 1);
		memset(d->sets[2], d->star[2] = 0, sizeof d->sets[2]);
		memset(d->sets[3], d->star[3] = 0, sizeof d->sets[3]);
		d->sets[2][day.tm_mday] = d->sets[3][day.tm_mon + 1] = 1;
	}
}

/* local: minutes since 1970 as the clocks show them. */
static int matches(const struct drawn *d, int64_t local)
{
	time_t second = (time_t)(local * 60);
	struct tm tm;
	int day, weekday;

	gmtime_r(&second, &tm);
	day = d->sets[2][tm.tm_mday];
	weekday = d->sets[4][tm.tm_wday];
	return d->sets[0][tm.tm_min] && d->sets[1][tm.tm_hour] && d->sets[3][tm.tm_mon + 1] &&
	       (d->star[2] || d->star[4] ? day && weekday : day || weekday);
}

struct clocks {
	int64_t begin; /* a minute of UTC */
	size_t count;
	int64_t *local;
};

/* 0: seconds belong to an offset then, which no minute can show. */
static int look(struct clocks *c, int64_t begin, size_t count)
{
	c->begin = begin;
	c->count = count;
	for (size_t i = 0; i < count; i++) {
		time_t second = (time_t)((begin + (int64_t)i) * 60);
		struct tm tm;

		localtime_r(&second, &tm);
		if (tm.tm_gmtoff % 60)
			return 0;
		c->local[i] = begin + (int64_t)i + tm.tm_gmtoff / 60;
	}
	return 1;
}

/* 1: the clocks show at another minute, before (-1) or after (1) the ith, what they show at that one. */
static int comes_too(const struct clocks *c, size_t i, int where)
{
	size_t first = where > 0 ? i : i > MARGIN ? i - MARGIN : 0;
	size_t last = where < 0 ? i : i + MARGIN < c->count ? i + MARGIN : c->count - 1;

	if (c->local[last] - c->local[first] == (int64_t)(last - first))
		return 0; /* no change between them */
	for (size_t j = first; j <= last; j++)
		if (j != i && c->local[j] == c->local[i])
			return 1;
	return 0;
}

static int expected(const struct drawn *d, const struct clocks *c, uint32_t rules, size_t i)
{
	int fixed = !d->star[0] && !d->star[1];

	if (fixed && !(rules & DTSS_CRON_GAP_SKIP))
		for (int64_t local = c->local[i - 1] + 1; local < c->local[i]; local++)
			if (matches(d, local))
				return 1;
	if (!matches(d, c->local[i]))
		return 0;
	if (!fixed || rules & DTSS_CRON_FOLD_BOTH)
		return 1;
	return !comes_too(c, i, rules & DTSS_CRON_FOLD_SECOND ? 1 : -1);
}

static void compare(const struct zone_file *zone, const struct drawn *d, const struct clocks *c, uint32_t rules)
{
	struct dtss_cron_problem problem;
	struct dtss_cron cron;
	int64_t next = 0;
	int rc = dtss_cron_parse(&cron, d->text, &problem);

	if (rc != 0 && strstr(problem.reason, "never"))
		return;
	ck_assert_msg(rc == 0, "%s: %s", d->text, problem.reason);
	for (size_t i = MARGIN; i + MARGIN < c->count; i++) {
		int64_t now = (c->begin + (int64_t)i) * NS_PER_MINUTE;

		if (next < now && dtss_cron_next(&cron, &zone->zone, rules, now - 1, &next) != 0)
			next = INT64_MAX;
		if ((next == now) != expected(d, c, rules, i) || next < now) /* an assertion writes each time */
			ck_abort_msg("%s, %s, rules %u: %s at minute %lld", zone->name, d->text, rules,
				     next == now ? "runs" : "does not run", (long long)(c->begin + (int64_t)i));
	}
}

static void compare_all(struct rand *r, const struct zone_file *zone, struct clocks *c, int64_t begin, size_t count,
			int draws)
{
	static const uint32_t folds[] = { 0, DTSS_CRON_FOLD_SECOND, DTSS_CRON_FOLD_BOTH };
	struct drawn d;

	if (!look(c, begin - MARGIN, count + 2 * MARGIN))
		return;
	for (int i = 0; i < draws; i++) {
		draw(r, &d, (time_t)((begin + (int64_t)rand_below(r, count)) * 60));
		for (uint32_t rules = 0; rules < 6; rules++)
			compare(zone, &d, c, folds[rules / 2] | (rules & 1));
	}
}

static int32_t offset_at(int64_t minute)
{
	time_t second = (time_t)(minute * 60);
	struct tm tm;

	return (int32_t)localtime_r(&second, &tm)->tm_gmtoff;
}

/* Changes that are a day apart at least, from 1970 to 2040; of them one of each so many. */
static void around_changes(struct rand *r, const struct zone_file *zone, struct clocks *c, uint64_t one_of)
{
	const int64_t day = 24 * 60, end = INT64_C(70) * 365 * day;

	for (int64_t minute = 3 * day; minute < end; minute += day) {
		if (offset_at(minute) == offset_at(minute + day) || rand_below(r, one_of))
			continue;
		compare_all(r, zone, c, minute - day, (size_t)(3 * day), 3);
	}
}

START_TEST(each_minute_is_as_the_c_library_has_it)
{
	const char *zones = getenv("DTSS_ZONES");
	char *names = strdup(zones ? zones : quick), *rest = names, *name;
	struct clocks c = { .local = calloc(MINUTES_MAX + 2 * MARGIN, sizeof *c.local) };
	struct rand r = { 12 };

	while ((name = strsep(&rest, " \n"))) {
		struct zone_file zone;
		int64_t year;

		if (!name[0] || zone_file_open(&zone, name) < 0)
			continue;
		setenv("TZ", zone.path, 1);
		tzset();
		around_changes(&r, &zone, &c, zones ? 1 : 20);
		year = 2000 + (int64_t)rand_below(&r, 60);
		if (zones || rand_below(&r, 6) == 0)
			compare_all(&r, &zone, &c, (year - 1970) * 525949, 366 * 24 * 60, 1);
		zone_file_close(&zone);
	}
	free(c.local);
	free(names);
}
END_TEST

Suite *suite_unit_cron_clocks(void)
{
	Suite *suite = suite_create("unit/cron_clocks");
	TCase *tcase = tcase_create("all");

	tcase_set_timeout(tcase, getenv("DTSS_ZONES") ? 36000 : 60);
	tcase_add_test(tcase, each_minute_is_as_the_c_library_has_it);
	suite_add_tcase(suite, tcase);
	return suite;
}
