/* SPDX-License-Identifier: MIT */
#include <regex.h>
#include <stdlib.h>
#include <time.h>
#include "runtime/impl.h"

/* Matches a cron expression that names an hour or a day. examples/go/warning.go has the same pattern. */
#define CRON_NAMES_HOUR_OR_DAY "^ *@(an|da|mid|mo|w|y|at +[0-9-]+[ T]+[0-9:]+ *$)|^[^@]* [^*? ][^ ]*( +[^ ]+){0,3} *$"
#define HALF_YEAR_S ((time_t)182 * 86400)

void hub_warning_add(struct hub_warnings **warnings, const struct dtss_warning *warning)
{
	if (*warnings == NULL)
		*warnings = calloc(1, sizeof **warnings);
	if (*warnings != NULL && (*warnings)->count < DTSS_WARNINGS_MAX)
		(*warnings)->all[(*warnings)->count++] = *warning;
}

void hub_warnings_free(struct hub_warnings *warnings)
{
	free(warnings);
}

static int local_time_is_utc(time_t at)
{
	struct tm local;

	return localtime_r(&at, &local) == NULL || local.tm_hour * 60 + local.tm_min == at % 86400 / 60;
}

int hub_cron_depends_on_zone(const char *when)
{
	const time_t now = time(NULL);
	regex_t pattern;
	int matches;

	tzset();
	if ((local_time_is_utc(now) && local_time_is_utc(now + HALF_YEAR_S)) ||
	    regcomp(&pattern, CRON_NAMES_HOUR_OR_DAY, REG_EXTENDED | REG_ICASE | REG_NOSUB) != 0)
		return 0;
	matches = regexec(&pattern, when, 0, NULL, 0) == 0;
	regfree(&pattern);
	return matches;
}
