/* SPDX-License-Identifier: MIT */
#include "dtss-agent/filewatch/activity.h"

#include <sys/inotify.h>
#include "dtss-agent/base/limits.h"

void activity_event(struct activity *a, uint32_t mask, int grew)
{
	if (mask & (IN_CREATE | IN_MOVED_TO | IN_MODIFY | IN_Q_OVERFLOW))
		a->written = 1;
	if (mask & (IN_CREATE | IN_MOVED_TO | IN_CLOSE_WRITE | IN_Q_OVERFLOW))
		a->opens = a->writing = 0;
	else if ((mask & IN_OPEN) && a->opens < UINT8_MAX)
		a->opens++;
	else if ((mask & IN_CLOSE_NOWRITE) && a->opens > 0)
		a->opens--;
	else if ((mask & IN_MODIFY) && (a->opens > 0 || grew)) /* Setting the mtime by path also sends this event. */
		a->writing = 1;
}

void activity_changed(struct activity *a, uint64_t now_ns)
{
	if (now_ns > a->reported_ns + WATCH_REPEAT_MS * NS_PER_MS)
		a->reports = 0;
}

void activity_reported(struct activity *a, uint64_t now_ns)
{
	a->reported_ns = now_ns;
	a->written = 0;
	if (a->reports < UINT8_MAX)
		a->reports++;
}

int activity_busy(const struct activity *a, uint64_t idle_ns)
{
	return (a->opens > 0 || a->writing) && idle_ns < WATCH_OPEN_MS * NS_PER_MS;
}

int activity_just_reported(const struct activity *a, uint64_t now_ns)
{
	return a->reports > 0 && !a->written && now_ns <= a->reported_ns + WATCH_RETIME_MS * NS_PER_MS;
}

uint64_t activity_due_ns(const struct activity *a)
{
	uint64_t delay_ms = WATCH_BACKOFF_MS_MIN;

	if (a->reports < WATCH_REPEATS_FREE)
		return 0;
	for (int i = WATCH_REPEATS_FREE; i < a->reports && delay_ms < WATCH_BACKOFF_MS_MAX; i++)
		delay_ms *= 2;
	return a->reported_ns + (delay_ms < WATCH_BACKOFF_MS_MAX ? delay_ms : WATCH_BACKOFF_MS_MAX) * NS_PER_MS;
}
