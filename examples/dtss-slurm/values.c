/* SPDX-License-Identifier: MIT */
#include "dtss-slurm/values.h"

#include <ctype.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define DIGITS_MAX 12 /* so that no product with a unit overflows */
#define HOSTS_MAX 1000
#define HOSTS_BYTES_MAX 65536
#define DAY_S 86400

/* Reads a number and advances *text. Returns -1 if there is none. */
static int64_t number_next(const char **text)
{
	const size_t len = strspn(*text, "0123456789");
	const int64_t number = len > 0 && len <= DIGITS_MAX ? strtoll(*text, NULL, 10) : -1;

	*text += len;
	return number;
}

/* Advances *text if it starts with the character. */
static int skip(const char **text, char c)
{
	return **text == c ? (++*text, 1) : 0;
}

int64_t limit_read(const char *label, const char *text)
{
	const char *at = text;
	const int has_days = strchr(at, '-') != NULL;
	int64_t days, seconds = 0, part;
	int parts = 0;

	if (strcasecmp(at, "unlimited") == 0 || strcasecmp(at, "infinite") == 0 || strcmp(at, "-1") == 0)
		return 0;
	days = has_days ? number_next(&at) : 0;
	at += has_days && *at == '-';
	do {
		part = number_next(&at);
		seconds = seconds * 60 + part;
	} while (part >= 0 && ++parts < 3 && skip(&at, ':'));
	if (days < 0 || part < 0 || *at)
		fail("%s: expected MINUTES, MM:SS, HH:MM:SS or DAYS-HH[:MM[:SS]], not \"%s\"", label, text);
	for (; parts < (has_days ? 3 : 2);
	     parts++) /* After days, the first part is hours; otherwise minutes at least. */
		seconds *= 60;
	seconds += days * DAY_S;
	if (seconds > (int64_t)(DTSS_DURATION_MS_MAX / 1000))
		fail("%s: \"%s\" is too long", label, text);
	return (seconds + 59) / 60 * 60;
}

int64_t given_limit(const char *name)
{
	return limit_read(text_of("--%s", name), given_or(name, "0"));
}

int64_t given_mib(const char *name)
{
	static const char units[] = "KMGT";
	const char *at = given_or(name, "0");
	const int64_t number = number_next(&at);
	const char *unit = strchr(units, *at ? toupper((unsigned char)*at++) : 'M');

	if (number < 0 || number > INT32_MAX || !unit || (*at && strcasecmp(at, "B") != 0))
		fail("--%s: expected a whole number with an optional K, M, G or T, not \"%s\"", name, given(name));
	return ((number << 10 * (unit - units)) + 1023) / 1024;
}

/* Reads what follows "now", such as "+90" or "-2days". Returns 0, or -1. */
static int offset_read(const char *at, int64_t *ret_s)
{
	static const struct {
		const char *name;
		int seconds;
	} units[] = {
		{ "seconds", 1 }, { "minutes", 60 }, { "hours", 3600 }, { "days", DAY_S }, { "weeks", 7 * DAY_S }
	};
	const int sign = skip(&at, '-') ? -1 : skip(&at, '+');
	const int64_t number = sign ? number_next(&at) : 0;

	if (number < 0 || (!sign && *at))
		return -1;
	for (size_t i = 0; i < LENGTH(units); i++) {
		if (strncasecmp(at, units[i].name, strlen(at)) == 0) {
			*ret_s = sign * number * units[i].seconds;
			return 0;
		}
	}
	return -1;
}

/* Reads the first of the formats that matches, and advances *text. Returns 0 if none does. */
static int calendar_next(const char **text, const char *formats, struct tm *tm)
{
	for (const char *format; (format = list_next(&formats));) {
		struct tm changed = *tm;
		const char *end = strptime(*text, format, &changed);

		if (end && strchr("T- ", *end)) {
			*tm = changed;
			*text = end + (*end != '\0');
			return 1;
		}
	}
	return 0;
}

int64_t given_instant(const char *name, int is_future)
{
	static const char *const words[][2] = { { "midnight", "00:00" },
						{ "elevenses", "11:00" },
						{ "noon", "12:00" },
						{ "fika", "15:00" },
						{ "teatime", "16:00" } };
	const time_t now = time(NULL);
	const char *at = given(name);
	int has_date, has_time;
	int64_t offset;
	struct tm tm;

	if (strncasecmp(at, "now", 3) == 0 && offset_read(at + 3, &offset) == 0)
		return now + offset;
	for (size_t i = 0; i < LENGTH(words); i++)
		at = strcasecmp(at, words[i][0]) == 0 ? words[i][1] : at;
	(void)localtime_r(&now, &tm);
	tm = (struct tm){ .tm_year = tm.tm_year, .tm_mon = tm.tm_mon, .tm_mday = tm.tm_mday, .tm_isdst = -1 };
	tm.tm_mday += strncmp(at, "tomorrow", strlen("tomorrow")) == 0;
	has_date = calendar_next(&at, "today,tomorrow,%Y-%m-%d,%m/%d/%y,%m.%d.%y,%m/%d,%m.%d,%m%d%y,%m%d", &tm);
	has_time = calendar_next(&at, "%I:%M:%S %p,%I:%M %p,%H:%M:%S,%H:%M", &tm);
	if (*at || !(has_date || has_time))
		fail("--%s: expected a time such as 16:30, 2027-01-05T03:00 or now+1hour, not \"%s\"", name,
		     given(name));
	if (is_future && !has_date && mktime(&(struct tm[]){ tm }[0]) < now)
		tm.tm_mday++;
	return mktime(&tm);
}

/* Returns the number of a signal such as "USR1", "SIGUSR1" or "10", or 0. */
static int signal_number(const char *text)
{
	static const struct {
		const char *name;
		int number;
	} names[] = { { "HUP", SIGHUP },   { "INT", SIGINT },   { "QUIT", SIGQUIT }, { "ABRT", SIGABRT },
		      { "KILL", SIGKILL }, { "ALRM", SIGALRM }, { "TERM", SIGTERM }, { "USR1", SIGUSR1 },
		      { "USR2", SIGUSR2 }, { "URG", SIGURG },   { "CONT", SIGCONT }, { "XCPU", SIGXCPU } };
	int64_t number;

	for (size_t i = 0; i < LENGTH(names); i++)
		if (strcasecmp(text + (strncasecmp(text, "SIG", 3) == 0 ? 3 : 0), names[i].name) == 0)
			return names[i].number;
	return option_number(text, 1, SIGRTMAX, &number) == 0 ? (int)number : 0;
}

struct warning_signal given_signal(void)
{
	char *text = text_of("%s", given_or("signal", "")), *lead = strchr(text, '@');
	struct warning_signal s = { .for_script = strncmp(text, "B:", 2) == 0, .lead_s = 60 };

	if (lead)
		*lead++ = '\0';
	s.number = signal_number(s.for_script ? text + 2 : text);
	if (given("signal") && (!s.number || (lead && option_number(lead, 0, UINT16_MAX, &s.lead_s) != 0)))
		fail("--signal: expected [B:]SIGNAL[@SECONDS], not \"%s\"", given("signal"));
	return s;
}

static int indices_compare(const void *a, const void *b)
{
	return (*(const uint32_t *)a > *(const uint32_t *)b) - (*(const uint32_t *)a < *(const uint32_t *)b);
}

/* Returns the number of indices, with repetitions, and stores them unless list is NULL. */
static size_t indices_walk(const char *text, uint32_t *list)
{
	const char *at = text;
	size_t count = 0;

	do {
		const int64_t first = number_next(&at), last = skip(&at, '-') ? number_next(&at) : first;
		const int64_t step = skip(&at, ':') ? number_next(&at) : 1;
		const int is_valid = first >= 0 && last >= first && step > 0 && strchr(",%]", *at);

		if (!is_valid || last > DTSS_ARRAY_INDEX_MAX || count > DTSS_ARRAY_INDEX_MAX)
			fail("expected indices from 0 to %d, such as 1-9:2,20, not \"%s\"", DTSS_ARRAY_INDEX_MAX, text);
		for (int64_t index = first; index <= last; index += step, count++)
			if (list)
				list[count] = (uint32_t)index;
	} while (skip(&at, ','));
	return count;
}

struct indices indices_read(const char *text)
{
	const size_t count = indices_walk(text, NULL);
	struct indices indices = { lasting(count * sizeof *indices.at), 0 };

	(void)indices_walk(text, indices.at);
	if (strchr(text, ','))
		qsort(indices.at, count, sizeof *indices.at, indices_compare);
	for (size_t i = 0; i < count; i++)
		if (i == 0 || indices.at[i] != indices.at[indices.count - 1])
			indices.at[indices.count++] = indices.at[i];
	return indices;
}

const char *indices_text(const struct indices *indices)
{
	const uint32_t *at = indices->at, *const last = at + indices->count - 1;
	const uint32_t step = indices->count > 2 ? at[1] - at[0] : 1;
	char *text, *end;

	while (at < last && at[1] - at[0] == step)
		at++;
	if (at == last && at > indices->at)
		return text_of(step > 1 ? "%u-%u:%u" : "%u-%u", indices->at[0], *last, step);
	end = text = lasting(indices->count * sizeof ",9999999");
	for (at = indices->at; at <= last; at++) {
		const uint32_t first = *at;

		while (at < last && at[1] == at[0] + 1)
			at++;
		end += sprintf(end, *at > first ? ",%u-%u" : ",%u", first, *at);
	}
	return text + 1;
}

const char *hosts_expand(const char *list)
{
	const char *all = "";

	for (const char *host; (host = list_next(&list));) {
		const char *open = strchr(host, '['), *close = open ? strchr(open, ']') : NULL;
		const struct indices numbers = close ? indices_read(open + 1) : (struct indices){ 0 };

		if (!close)
			all = text_of("%s,%s", all, host);
		for (size_t i = 0; i < numbers.count; i++) {
			all = text_of("%s,%s", all,
				      hosts_expand(text_of("%.*s%0*u%s", (int)(open - host), host,
							   (int)strspn(open + 1, "0123456789"), numbers.at[i],
							   close + 1)));
			if (numbers.count > HOSTS_MAX || strlen(all) > HOSTS_BYTES_MAX)
				fail("a host list can name at most %d hosts in a range, and expand to %d bytes",
				     HOSTS_MAX, HOSTS_BYTES_MAX);
		}
	}
	return all + (all[0] == ',');
}
