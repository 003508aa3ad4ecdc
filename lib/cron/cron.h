/* SPDX-License-Identifier: MIT */
#ifndef CRON_CRON_H
#define CRON_CRON_H

#include <dtss/cron.h>
#include <dtss/error.h>

/*
 * Two kinds of seconds: those of UTC since 1970, and local ones, which count what the clocks of a zone show as if that were
 * UTC. An expression knows local seconds alone; next.c leads from one to the other.
 */

#define CRON_SECOND_NS INT64_C(1000000000)
#define CRON_DAY_S 86400
#define CRON_NONE INT64_MAX /* no such second */

enum cron_kind { CRON_FIELDS, CRON_EVERY, CRON_ONCE, CRON_ONCE_UTC, CRON_REBOOT };

enum cron_flag {
	CRON_ELAPSED = 1, /* its hour or minute begins with '*' */
	CRON_BOTH = 2     /* a day must match both fields of days, because one begins with '*' */
};

/* Days of a month, for each weekday. */
enum cron_nth { CRON_NTH_ANY = 1, CRON_NTH_LAST = 1 << 6 }; /* 1 << n: the nth, 1 to 5 */

/* What stands in struct dtss_cron. In bit sets bit n is the value n. */
struct cron_expr {
	uint64_t seconds;
	uint64_t minutes;
	uint32_t hours;
	uint32_t months;
	uint32_t days;
	uint32_t days_left;  /* bit n: so many days before the last of the month */
	uint32_t near_days;  /* the day from Monday to Friday that is nearest to it; bit 0: to the last */
	uint8_t weekdays[8]; /* from Sunday: a set of enum cron_nth */
	uint8_t kind;
	uint8_t flags;
	uint16_t reserved;
	int64_t at; /* EVERY: so many seconds; ONCE: a local second; ONCE_UTC: one of UTC */
};

void cron_pack(struct dtss_cron *ret_cron, const struct cron_expr *e);
void cron_unpack(struct cron_expr *ret_expr, const struct dtss_cron *cron);

/* ---- calendar.c: the Gregorian calendar, for any year ---- */

struct cron_date {
	int64_t year;
	uint32_t month; /* from 1 */
	uint32_t day;   /* from 1 */
};

int64_t cron_date_day(const struct cron_date *date); /* days since 1970 */
struct cron_date cron_day_date(int64_t day);
uint32_t cron_month_days(int64_t year, uint32_t month);
uint32_t cron_weekday(int64_t day); /* 0: Sunday */
int64_t cron_floor(int64_t number, int64_t divisor);
/* "2027-01-05", in days since 1970; *ret_end is what follows. 0, or -1. */
int cron_read_day(const char *text, const char **ret_end, int64_t *ret_day);
/* "2027-01-05", "2027-01-05 03:00", with 'T' for the blank, and seconds; *ret_end is what follows. 0, or -1. */
int cron_read_date(const char *text, const char **ret_end, int64_t *ret_local);

/* ---- match.c ---- */

/* The days of a month that match, bit n for the nth. */
uint32_t cron_matching_days(const struct cron_expr *e, int64_t year, uint32_t month);
/* The first local second from that one on that matches, or CRON_NONE. */
int64_t cron_match_from(const struct cron_expr *e, int64_t local);

/* ---- field.c ---- */

enum cron_field_kind { CRON_SECOND, CRON_MINUTE, CRON_HOUR, CRON_DAY, CRON_MONTH, CRON_WEEKDAY };

/* Reads the field that begins at text, and gives its end; or NULL, and the problem. */
const char *cron_read_field(struct cron_expr *e, enum cron_field_kind kind, const char *text, const char *from,
			    struct dtss_cron_problem *problem);

const char *cron_month_name(size_t month); /* from 0, January */
const char *cron_weekday_name(size_t day); /* from 0, Sunday */

/* ---- zone_rule.c: what goes on for ever, from the last line of a zone's file ---- */

/* How the clocks of a zone go from one instant to another. */
struct zone_span {
	int64_t begin; /* a second of UTC; INT64_MIN: always */
	int64_t end;   /* the first that is not in it; INT64_MAX: for ever */
	int32_t offset_s;
};

struct zone_turn {
	uint8_t kind; /* 'J': day 1 to 365 without February 29; 'M': month, week, weekday; 0: day 0 to 365 */
	uint8_t month;
	uint8_t week; /* 5: the last */
	uint16_t day;
	int32_t time_s; /* after midnight, by the clocks as they are before it */
};

struct zone_rule {
	int32_t offset_s[2];       /* in standard time, and in summer */
	struct zone_turn turns[2]; /* to standard time, and to summer time; only if changes is set */
	int changes;
};

/* 0, or -1: damaged. */
int zone_rule_read(struct zone_rule *ret_rule, const char *text, size_t len);
void zone_rule_span(const struct zone_rule *rule, int64_t utc, struct zone_span *ret_span);

/* ---- days.c ---- */

int days_valid(const char *text);
int days_have(const char *text, int64_t day); /* day counts from 1970-01-01 */

/* ---- zone.c ---- */

/* What stands in struct dtss_zone: where things are in its bytes, and the rule for what comes later. */
struct zone {
	const uint8_t *changes; /* seconds of UTC, ascending */
	const uint8_t *numbers; /* which type goes from each of them on */
	const uint8_t *types;
	uint32_t count;
	uint32_t time_bytes; /* 4 or 8 */
	uint32_t has_rule;
	struct zone_rule rule;
};

void zone_unpack(struct zone *ret_zone, const struct dtss_zone *zone); /* NULL: UTC */
void zone_span(const struct zone *zone, int64_t utc, struct zone_span *ret_span);

#endif
