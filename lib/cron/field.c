/* SPDX-License-Identifier: MIT */
#include "cron/cron.h"
#include "cron/errors.h"

/*
 *	field    one or more of these, with commas between them
 *	         *  *\/STEP  VALUE  VALUE-VALUE  VALUE-VALUE/STEP  VALUE/STEP, which goes on to the greatest value
 *	day      also L, L-DAYS, DAY-L, LW, DAYW or WDAY
 *	weekday  also DAYL or LDAY, DAY#NTH, DAY-DAYL, DAY-DAY#NTH
 */

static const char *const month_names[12] = { "January", "February", "March",     "April",   "May",      "June",
					     "July",    "August",   "September", "October", "November", "December" };
static const char *const weekday_names[7] = { "Sunday",   "Monday", "Tuesday", "Wednesday",
					      "Thursday", "Friday", "Saturday" };

const char *cron_month_name(size_t month)
{
	return month_names[month];
}

const char *cron_weekday_name(size_t day)
{
	return weekday_names[day];
}

static const struct field_def {
	enum cron_error error; /* when a value is none of them */
	const char *const *names;
	uint32_t name_count;
	uint32_t min;
	uint32_t max;   /* as far as a step goes */
	uint32_t last;  /* the greatest that may be written: Sunday is 7 too */
	uint32_t cycle; /* a range may lead over the end: Fri-Mon */
} field_defs[] = {
	[CRON_SECOND] = { CRON_ERROR_SECOND, NULL, 0, 0, 59, 59, 0 },
	[CRON_MINUTE] = { CRON_ERROR_MINUTE, NULL, 0, 0, 59, 59, 0 },
	[CRON_HOUR] = { CRON_ERROR_HOUR, NULL, 0, 0, 23, 23, 0 },
	[CRON_DAY] = { CRON_ERROR_DAY, NULL, 0, 1, 31, 31, 0 },
	[CRON_MONTH] = { CRON_ERROR_MONTH, month_names, 12, 1, 12, 12, 12 },
	[CRON_WEEKDAY] = { CRON_ERROR_WEEKDAY, weekday_names, 7, 0, 6, 7, 7 },
};

/* The part of a field that is being read. */
struct field {
	const struct field_def *def;
	struct cron_expr *e;
	enum cron_field_kind kind;
	const char *at;
	const char *wrong; /* where it is wrong, and why; NULL: it is not */
	enum cron_error error;
};

static int refuse(struct field *f, const char *at, enum cron_error error)
{
	f->wrong = at;
	f->error = error;
	return -1;
}

static char lower(char c)
{
	return c >= 'A' && c <= 'Z' ? (char)(c - 'A' + 'a') : c;
}

static int is_digit(char c)
{
	return c >= '0' && c <= '9';
}

static int is_letter(char c)
{
	return lower(c) >= 'a' && lower(c) <= 'z';
}

/* 1, and goes on behind it, when that letter or sign is next. */
static int take_char(struct field *f, char c)
{
	if (lower(*f->at) != c)
		return 0;
	f->at++;
	return 1;
}

/* Numbers that are too great for anything stay that. */
static int read_number(struct field *f, uint32_t min, uint32_t max, enum cron_error error, uint32_t *ret)
{
	const char *from = f->at;

	for (*ret = 0; is_digit(*f->at); f->at++)
		*ret = *ret < 100000 ? *ret * 10 + (uint32_t)(*f->at - '0') : *ret;
	return f->at == from || *ret < min || *ret > max ? refuse(f, from, error) : 0;
}

/* The value whose name begins with these letters, of which there are three at least; -1: none. */
static int find_name(const struct field_def *def, const char *text, size_t len)
{
	for (uint32_t i = 0; len >= 3 && i < def->name_count; i++) {
		size_t same = 0;

		while (same < len && lower(def->names[i][same]) == lower(text[same]))
			same++;
		if (same == len)
			return (int)(i + def->min);
	}
	return -1;
}

static int read_value(struct field *f, uint32_t *ret)
{
	size_t len = 0;
	int value;

	if (is_digit(*f->at) || !f->def->names)
		return read_number(f, f->def->min, f->def->last, f->def->error, ret);
	while (is_letter(f->at[len]))
		len++;
	value = find_name(f->def, f->at, len);
	if (value < 0 && len > 0 && lower(f->at[len - 1]) == 'l') /* FriL */
		value = find_name(f->def, f->at, --len);
	if (value < 0)
		return refuse(f, f->at, f->def->error);
	f->at += len;
	*ret = (uint32_t)value;
	return 0;
}

static void add(struct field *f, uint32_t value)
{
	uint32_t bit = UINT32_C(1) << value % 32;

	if (f->kind == CRON_SECOND)
		f->e->seconds |= UINT64_C(1) << value;
	else if (f->kind == CRON_MINUTE)
		f->e->minutes |= UINT64_C(1) << value;
	else if (f->kind == CRON_HOUR)
		f->e->hours |= bit;
	else if (f->kind == CRON_DAY)
		f->e->days |= bit;
	else if (f->kind == CRON_MONTH)
		f->e->months |= bit;
	else
		f->e->weekdays[value] |= CRON_NTH_ANY;
}

/* Every step-th from first to last, which may be greater than all values where they come again. */
static void add_range(struct field *f, uint32_t first, uint32_t last, uint32_t step)
{
	const struct field_def *def = f->def;

	for (uint32_t value = first; value <= last; value += step)
		add(f, def->cycle ? (value - def->min) % def->cycle + def->min : value);
}

/* What may follow weekdays: L for the last of the month, #2 for the second. 1: it did. */
static int read_nth(struct field *f, uint32_t first, uint32_t last)
{
	uint32_t nth = 0;

	if (take_char(f, '#')) {
		if (read_number(f, 1, 5, CRON_ERROR_NTH, &nth) < 0)
			return -1;
	} else if (!take_char(f, 'l')) {
		return 0;
	}
	for (uint32_t weekday = first; weekday <= last; weekday++)
		f->e->weekdays[weekday % 7] |= (uint8_t)(nth ? 1 << nth : CRON_NTH_LAST);
	return 1;
}

/* What begins with L: 0: nothing did. */
static int read_last(struct field *f)
{
	uint32_t value = 0;

	if ((f->kind != CRON_DAY && f->kind != CRON_WEEKDAY) || !take_char(f, 'l'))
		return 0;
	if (f->kind == CRON_WEEKDAY) {
		if (read_value(f, &value) < 0)
			return refuse(f, f->at - 1, CRON_ERROR_LAST_WEEKDAY);
		f->e->weekdays[value % 7] |= CRON_NTH_LAST;
		return 1;
	}
	if (take_char(f, 'w')) {
		f->e->near_days |= 1;
		return 1;
	}
	if (take_char(f, '-') && read_number(f, 1, 30, CRON_ERROR_DAYS_LEFT, &value) < 0)
		return -1;
	f->e->days_left |= UINT32_C(1) << value;
	return 1;
}

static int read_step(struct field *f, uint32_t *ret_step)
{
	*ret_step = 1;
	return take_char(f, '/') ? read_number(f, 1, 100000, CRON_ERROR_STEP, ret_step) : 0;
}

/* Reads what follows the '-' of a range. The end of one that wraps is counted on into the next cycle. */
static int read_end(struct field *f, const char *from, uint32_t first, uint32_t *ret_last)
{
	if (f->kind == CRON_DAY && take_char(f, 'l'))
		*ret_last = f->def->max;
	else if (read_value(f, ret_last) < 0)
		return -1;
	if (*ret_last < first && !f->def->cycle)
		return refuse(f, from, CRON_ERROR_RANGE);
	*ret_last += *ret_last < first ? f->def->cycle : 0;
	return 0;
}

/* Reads a value or a range. 1: it had a W, an L or a '#', and is done; 0: a step may follow. */
static int read_values(struct field *f, uint32_t *ret_first, uint32_t *ret_last)
{
	const char *from = f->at;
	int nearest = f->kind == CRON_DAY && take_char(f, 'w');

	if (read_value(f, ret_first) < 0)
		return -1;
	if (nearest || (f->kind == CRON_DAY && take_char(f, 'w'))) {
		f->e->near_days |= UINT32_C(1) << *ret_first;
		return 1;
	}
	*ret_last = *f->at == '/' && *ret_first < f->def->max ? f->def->max : *ret_first;
	if (take_char(f, '-') && read_end(f, from, *ret_first, ret_last) < 0)
		return -1;
	return f->kind == CRON_WEEKDAY ? read_nth(f, *ret_first, *ret_last) : 0;
}

static int read_range(struct field *f)
{
	uint32_t first = f->def->min, last = f->def->max, step;
	int rc = take_char(f, '*') || take_char(f, '?') ? 0 : read_values(f, &first, &last);

	if (rc != 0)
		return rc;
	if (read_step(f, &step) < 0)
		return -1;
	add_range(f, first, last, step);
	return 0;
}

static int is_end(char c)
{
	return c == '\0' || c == ' ' || c == '\t';
}

const char *cron_read_field(struct cron_expr *e, enum cron_field_kind kind, const char *text, const char *from,
			    struct dtss_cron_problem *problem)
{
	struct field f = { .def = &field_defs[kind], .e = e, .kind = kind, .at = from };

	if (*from == '*' || *from == '?') {
		if (kind == CRON_MINUTE || kind == CRON_HOUR)
			e->flags |= CRON_ELAPSED;
		if (kind == CRON_DAY || kind == CRON_WEEKDAY)
			e->flags |= CRON_BOTH;
	}
	do {
		int rc = read_last(&f);

		if (rc == 0)
			rc = read_range(&f);
		if (rc >= 0 && *f.at != ',' && !is_end(*f.at))
			rc = refuse(&f, f.at, f.at == from ? f.def->error : CRON_ERROR_CHARACTER);
		if (rc < 0) {
			problem->at = (size_t)(f.wrong - text);
			problem->reason = cron_error_reason(f.error);
			return NULL;
		}
	} while (take_char(&f, ','));
	return f.at;
}
