/* SPDX-License-Identifier: MIT */
#ifndef CRON_ERRORS_H
#define CRON_ERRORS_H

#include <dtss/cron.h>

/* The mistakes that a cron expression can have. */
enum cron_error {
	CRON_ERROR_FIELD_COUNT,
	CRON_ERROR_SECOND,
	CRON_ERROR_MINUTE,
	CRON_ERROR_HOUR,
	CRON_ERROR_DAY,
	CRON_ERROR_MONTH,
	CRON_ERROR_WEEKDAY,
	CRON_ERROR_NTH,
	CRON_ERROR_LAST_WEEKDAY,
	CRON_ERROR_DAYS_LEFT,
	CRON_ERROR_STEP,
	CRON_ERROR_RANGE,
	CRON_ERROR_CHARACTER,
	CRON_ERROR_AFTER_FIELDS,
	CRON_ERROR_DATE,
	CRON_ERROR_INTERVAL,
	CRON_ERROR_TIME,
	CRON_ERROR_AFTER_KEYWORD,
	CRON_ERROR_KEYWORD,
	CRON_ERRORS
};

/* Returns the static sentence for the member reason of struct dtss_cron_problem. */
const char *cron_error_reason(enum cron_error error);
/* Returns a static phrase for the member expected of struct dtss_problem. dtss_cron_parse() has filled in the problem. */
const char *cron_error_expected(const struct dtss_cron_problem *problem);

#endif
