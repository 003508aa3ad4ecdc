/* SPDX-License-Identifier: MIT */
#include "cron/cron.h"

/* "2026-12-24 2026-12-31..2027-01-02": days and ranges of them, between blanks, commas or line ends. */

static const char *skip(const char *at)
{
	while (*at == ' ' || *at == ',' || *at == '\t' || *at == '\n' || *at == '\r')
		at++;
	return at;
}

/* The next days, as days since 1970: what follows them; or NULL: these are none. */
static const char *next_days(const char *at, int64_t *ret_first, int64_t *ret_last)
{
	if (cron_read_day(at, &at, ret_first) != 0)
		return NULL;
	*ret_last = *ret_first;
	if (at[0] == '.' && at[1] == '.' && cron_read_day(at + 2, &at, ret_last) != 0)
		return NULL;
	return *ret_last < *ret_first || (*at && skip(at) == at) ? NULL : skip(at);
}

int days_valid(const char *text)
{
	int64_t first, last;

	for (text = skip(text); text && *text;)
		text = next_days(text, &first, &last);
	return text != NULL;
}

int days_have(const char *text, int64_t day)
{
	int64_t first, last;

	for (text = skip(text); text && *text;) {
		text = next_days(text, &first, &last);
		if (text && day >= first && day <= last)
			return 1;
	}
	return 0;
}
