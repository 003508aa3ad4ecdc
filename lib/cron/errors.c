/* SPDX-License-Identifier: MIT */
#include "cron/errors.h"

/* clang-format off */
#define CRON_EXPECTED(phrase) { "expected " phrase, phrase }

static const struct cron_error_text {
	const char *reason, *expected;
} cron_error_texts[CRON_ERRORS] = {
	[CRON_ERROR_FIELD_COUNT] =
		CRON_EXPECTED("5 fields (minute, hour, day, month, weekday), or 6 with seconds first"),
	[CRON_ERROR_SECOND] = { "the second must be 0 to 59", "a second from 0 to 59" },
	[CRON_ERROR_MINUTE] = { "the minute must be 0 to 59", "a minute from 0 to 59" },
	[CRON_ERROR_HOUR] = { "the hour must be 0 to 23", "an hour from 0 to 23" },
	[CRON_ERROR_DAY] = {
		"the day of the month must be 1 to 31, or L for the last day",
		"a day of the month from 1 to 31, or L for the last day"
	},
	[CRON_ERROR_MONTH] = {
		"the month must be 1 to 12, or Jan to Dec", "a month from 1 to 12, or Jan to Dec"
	},
	[CRON_ERROR_WEEKDAY] = {
		"the weekday must be 0 to 7, or Sun to Sat", "a weekday from 0 to 7, or Sun to Sat"
	},
	[CRON_ERROR_NTH] = CRON_EXPECTED("1 to 5 after '#'"),
	[CRON_ERROR_LAST_WEEKDAY] = CRON_EXPECTED("a weekday with L, such as FriL for the last Friday"),
	[CRON_ERROR_DAYS_LEFT] = CRON_EXPECTED("1 to 30 after 'L-' (days before the last day)"),
	[CRON_ERROR_STEP] = CRON_EXPECTED("a step of 1 to 100000 after '/'"),
	[CRON_ERROR_RANGE] = { "the range ends before it begins", "a range that does not end before it begins" },
	[CRON_ERROR_CHARACTER] = { "unexpected character", "a comma or a space after each value, range or step" },
	[CRON_ERROR_AFTER_FIELDS] = {
		"unexpected text after the weekday field", "no text after the weekday field"
	},
	[CRON_ERROR_DATE] = { "this date never occurs", "a date that exists" },
	[CRON_ERROR_INTERVAL] = CRON_EXPECTED("an interval from 1 second to 10 years, such as 90s or 1h30m"),
	[CRON_ERROR_TIME] = CRON_EXPECTED("a time such as 2027-01-05 03:00"),
	[CRON_ERROR_AFTER_KEYWORD] = { "unexpected text after the @ keyword", "no text after the @ keyword" },
	[CRON_ERROR_KEYWORD] =
		CRON_EXPECTED("@hourly, @daily, @weekly, @monthly, @yearly, @every INTERVAL, @at TIME or @reboot"),
};
/* clang-format on */

const char *cron_error_reason(enum cron_error error)
{
	return cron_error_texts[error].reason;
}

const char *cron_error_expected(const struct dtss_cron_problem *problem)
{
	for (size_t i = 0; i < CRON_ERRORS; i++)
		if (cron_error_texts[i].reason == problem->reason)
			return cron_error_texts[i].expected;
	return "a cron expression";
}
