/* SPDX-License-Identifier: MIT */
#include "common/clock.h"

#include <time.h>

uint64_t clock_ms(void)
{
	return dtss_now().mono_ns / NS_PER_MS;
}

const char *clock_text(struct dtss_time now, uint64_t at_ns, char text[CLOCK_LEN])
{
	time_t today = (time_t)(now.wall_ns / NS_PER_S);
	time_t then = (time_t)((now.wall_ns + (int64_t)(at_ns - now.mono_ns)) / NS_PER_S);
	struct tm day, at;

	if (!localtime_r(&today, &day) || !localtime_r(&then, &at))
		return "later";
	if (day.tm_yday == at.tm_yday && day.tm_year == at.tm_year)
		(void)strftime(text, CLOCK_LEN, "%H:%M", &at);
	else
		(void)strftime(text, CLOCK_LEN, "%H:%M on %Y-%m-%d", &at);
	return text;
}
