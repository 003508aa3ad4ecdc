/* SPDX-License-Identifier: MIT */
#include "cron/cron.h"
#include "cron/errors.h"

#include <string.h>

#define EVERY_S_MAX (INT64_C(3660) * CRON_DAY_S) /* ten years */

static const struct {
	const char *word;
	const char *fields;
} words[] = {
	{ "@yearly", "0 0 1 1 *" },     { "@annually", "0 0 1 1 *" },   { "@monthly", "0 0 1 * *" },
	{ "@weekly", "0 0 * * 0" },     { "@daily", "0 0 * * *" },      { "@midnight", "0 0 * * *" },
	{ "@hourly", "0 * * * *" },     { "@minutely", "* * * * *" },   { "@secondly", "* * * * * *" },
	{ "@weekdays", "0 0 * * 1-5" }, { "@weekends", "0 0 * * 0,6" },
};

static const char *skip_blanks(const char *at)
{
	while (*at == ' ' || *at == '\t')
		at++;
	return at;
}

static const char *skip_word(const char *at)
{
	while (*at && *at != ' ' && *at != '\t')
		at++;
	return at;
}

static int wrong(struct dtss_cron_problem *problem, const char *text, const char *at, enum cron_error error)
{
	problem->at = (size_t)(at - text);
	problem->reason = cron_error_reason(error);
	return DTSS_E_INVALID;
}

/* ---- five or six fields ---- */

/* In 28 years each kind of year comes, by its length and its first weekday. */
static int can_match(const struct cron_expr *e)
{
	for (int64_t year = 2000; year < 2028; year++)
		for (uint32_t month = 1; month <= 12; month++)
			if (e->months >> month & 1 && cron_matching_days(e, year, month))
				return 1;
	return 0;
}

static int count_words(const char *at)
{
	int count = 0;

	for (at = skip_blanks(at); *at; at = skip_blanks(skip_word(at)))
		count++;
	return count;
}

static int parse_fields(struct cron_expr *e, const char *text, struct dtss_cron_problem *problem)
{
	int count = count_words(text), kind = count > 5 ? CRON_SECOND : CRON_MINUTE;
	const char *at = skip_blanks(text), *days = text;

	if (count < 5)
		return wrong(problem, text, text + strlen(text), CRON_ERROR_FIELD_COUNT);
	e->seconds = count > 5 ? 0 : 1;
	for (; kind <= CRON_WEEKDAY; kind++) {
		days = kind == CRON_DAY ? at : days;
		at = cron_read_field(e, (enum cron_field_kind)kind, text, at, problem);
		if (!at)
			return DTSS_E_INVALID;
		at = skip_blanks(at);
	}
	if (*at)
		return wrong(problem, text, at, CRON_ERROR_AFTER_FIELDS);
	return can_match(e) ? 0 : wrong(problem, text, days, CRON_ERROR_DATE);
}

/* ---- words ---- */

/* "90s", "1h30m"; a bare number is seconds. */
static int parse_every(struct cron_expr *e, const char *text, const char *at, struct dtss_cron_problem *problem)
{
	static const char units[] = "smhdw";
	static const int64_t sizes[] = { 1, 60, 3600, CRON_DAY_S, 7 * CRON_DAY_S };
	const char *from = at;

	while (*at >= '0' && *at <= '9') {
		int64_t number = 0;
		const char *unit;

		for (; *at >= '0' && *at <= '9'; at++)
			number = number <= EVERY_S_MAX ? number * 10 + (*at - '0') : number;
		unit = *at ? strchr(units, *at) : NULL;
		if (number > EVERY_S_MAX)
			return wrong(problem, text, from, CRON_ERROR_INTERVAL);
		e->at += number * (unit ? sizes[unit - units] : 1);
		at += unit != NULL;
		if (!unit)
			break;
	}
	at = skip_blanks(at);
	if (*at || e->at < 1 || e->at > EVERY_S_MAX)
		return wrong(problem, text, *at ? at : from, CRON_ERROR_INTERVAL);
	e->kind = CRON_EVERY;
	return 0;
}

/* Behind a time: "Z" or "+01:00". 1: there was one, and e is in UTC; 0; -1. */
static int parse_offset(struct cron_expr *e, const char **at)
{
	int64_t sign = **at == '-' ? 1 : -1;
	const char *s = *at;

	if (*s == 'Z' || *s == 'z') {
		++*at;
		return 1;
	}
	if (*s != '+' && *s != '-')
		return 0;
	for (int i = 1; i < 6; i++)
		if (i == 3 ? s[i] != ':' : s[i] < '0' || s[i] > '9')
			return -1;
	e->at += sign * (((s[1] - '0') * 10 + s[2] - '0') * 3600 + ((s[4] - '0') * 10 + s[5] - '0') * 60);
	*at += 6;
	return 1;
}

static int parse_once(struct cron_expr *e, const char *text, const char *at, struct dtss_cron_problem *problem)
{
	const char *from = at;
	int utc;

	if (cron_read_date(at, &at, &e->at) < 0 || (utc = parse_offset(e, &at)) < 0 || *skip_blanks(at))
		return wrong(problem, text, from, CRON_ERROR_TIME);
	e->kind = utc ? CRON_ONCE_UTC : CRON_ONCE;
	return 0;
}

static int parse_word(struct cron_expr *e, const char *text, const char *at, struct dtss_cron_problem *problem)
{
	const char *end = skip_word(at), *rest = skip_blanks(end);
	size_t len = (size_t)(end - at);

	if (len == 6 && memcmp(at, "@every", 6) == 0)
		return parse_every(e, text, rest, problem);
	if (len == 3 && memcmp(at, "@at", 3) == 0)
		return parse_once(e, text, rest, problem);
	if (*rest)
		return wrong(problem, text, rest, CRON_ERROR_AFTER_KEYWORD);
	if (len == 7 && memcmp(at, "@reboot", 7) == 0) {
		e->kind = CRON_REBOOT;
		return 0;
	}
	for (size_t i = 0; i < sizeof words / sizeof words[0]; i++)
		if (strlen(words[i].word) == len && memcmp(words[i].word, at, len) == 0)
			return parse_fields(e, words[i].fields, problem);
	return wrong(problem, text, at, CRON_ERROR_KEYWORD);
}

int dtss_cron_parse(struct dtss_cron *ret_cron, const char *text, struct dtss_cron_problem *problem)
{
	struct dtss_cron_problem own;
	const char *at = skip_blanks(text);
	struct cron_expr e;
	int rc;

	memset(&e, 0, sizeof e);
	problem = problem ? problem : &own;
	rc = *at == '@' ? parse_word(&e, text, at, problem) : parse_fields(&e, text, problem);
	if (rc == 0)
		cron_pack(ret_cron, &e);
	return rc;
}
