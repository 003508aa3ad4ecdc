/* SPDX-License-Identifier: MIT */
#include "common/units.h"

#include <ctype.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

struct unit {
	const char *name;
	int64_t size;
};

static int units_parse(const char *text, const struct unit *units, size_t count, int64_t max, int64_t *ret)
{
	char *unit;

	errno = 0;
	*ret = strtoll(text, &unit, 10);
	for (size_t i = 0; !errno && unit != text && i < count; i++) {
		if (strcmp(unit, units[i].name) == 0 && *ret > 0 && *ret <= max / units[i].size) {
			*ret *= units[i].size;
			return 0;
		}
	}
	return -1;
}

/* As for timeout(1) and sleep(1). */
int units_time_ms(const char *text, int64_t max, int64_t *ret)
{
	static const struct unit units[] = { { "", 1000 },     { "ms", 1 },       { "s", 1000 },   { "m", 60000 },
					     { "h", 3600000 }, { "d", 86400000 }, { "sec", 1000 }, { "min", 60000 } };

	size_t len = strspn(text, "0123456789");
	char part[32];
	int64_t more;

	len += strspn(text + len, "msdhecin");
	if (!text[len] || len >= sizeof part)
		return units_parse(text, units, sizeof units / sizeof units[0], max, ret);
	memcpy(part, text, len); /* "1h30m" */
	part[len] = '\0';
	if (units_parse(part, units, sizeof units / sizeof units[0], max, ret) != 0 ||
	    units_time_ms(text + len, max - *ret, &more) != 0 || !isalpha((unsigned char)text[strlen(text) - 1]))
		return -1;
	*ret += more;
	return 0;
}

/* Reads up to nine digits and the character after them, which must be end. Returns their value, or -1. */
static int64_t clock_field(const char **text, char end)
{
	size_t len = strspn(*text, "0123456789");
	int64_t value;

	if (len == 0 || len > 9 || (*text)[len] != end)
		return -1;
	value = strtoll(*text, NULL, 10);
	*text += len + (end != '\0');
	return value;
}

/* "01:30" is rejected, because Slurm reads it as minutes and seconds and most people as hours and minutes. */
int units_duration_ms(const char *text, int64_t max, int64_t *ret)
{
	int64_t days, hours, minutes, seconds;

	if (!strchr(text, ':'))
		return units_time_ms(text, max, ret);
	days = strchr(text, '-') ? clock_field(&text, '-') : 0;
	hours = clock_field(&text, ':');
	minutes = clock_field(&text, ':');
	seconds = clock_field(&text, '\0');
	if (days < 0 || hours < 0 || minutes < 0 || minutes > 59 || seconds < 0 || seconds > 59)
		return -1;
	*ret = (((days * 24 + hours) * 60 + minutes) * 60 + seconds) * 1000;
	return *ret > 0 && *ret <= max ? 0 : -1;
}

/* Parses a size with a fraction, such as "1.5G", and rounds it down to whole bytes. It removes the unit from the text. */
static int units_fraction(char *text, const struct unit *units, size_t count, int64_t max, int64_t *ret)
{
	char *unit = text + strlen(text) - 1;
	int64_t size, milli;

	if (isdigit((unsigned char)*unit) ||
	    units_parse((char[]){ '1', *unit, '\0' }, units, count, INT64_MAX, &size) != 0)
		return -1;
	*unit = '\0';
	if (units_milli(text, INT64_MAX / size - 1000, &milli) != 0)
		return -1;
	*ret = milli * size / 1000;
	return *ret <= max ? 0 : -1;
}

int units_amount(const char *text, int64_t max, int64_t *ret)
{
	static const struct unit units[] = {
		{ "", 1 },
		{ "K", INT64_C(1) << 10 },
		{ "M", INT64_C(1) << 20 },
		{ "G", INT64_C(1) << 30 },
		{ "T", INT64_C(1) << 40 },
	};
	char plain[32];
	size_t len = strlen(text);

	if (len >= sizeof plain)
		return -1;
	memcpy(plain, text, len + 1);
	if (len > 1 && plain[len - 1] == 'B') /* "8GB" and "8GiB" mean the same */
		plain[--len] = '\0';
	if (len > 1 && plain[len - 1] == 'i')
		plain[--len] = '\0';
	if (len > 0)
		plain[len - 1] = (char)toupper((unsigned char)plain[len - 1]);
	if (strchr(plain, '.'))
		return units_fraction(plain, units, sizeof units / sizeof units[0], max, ret);
	return units_parse(plain, units, sizeof units / sizeof units[0], max, ret);
}

int units_milli(const char *text, int64_t max, int64_t *ret)
{
	int64_t scale = 1000;
	char *end;

	errno = 0;
	*ret = strtoll(text, &end, 10);
	if (errno || !isdigit((unsigned char)text[0]) || *ret > max / 1000)
		return -1;
	*ret *= 1000;
	if (*end == '.')
		for (end++; isdigit((unsigned char)*end) && scale > 1; end++)
			*ret += (*end - '0') * (scale /= 10);
	return *end || *ret < 1 || *ret > max ? -1 : 0;
}
