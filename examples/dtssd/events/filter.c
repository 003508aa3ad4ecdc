/* SPDX-License-Identifier: MIT */
#include "dtssd/events/filter.h"

#include <string.h>

static int same(const char *wanted, const char *name)
{
	return !wanted || (wanted[0] == name[0] && strcmp(wanted, name) == 0);
}

int event_filter_is_set(const struct event_filter *f)
{
	return f->task || f->group || f->queue || f->schedule || f->worker;
}

int event_filter_matches(const struct event_filter *f, const struct dtss_event *event,
			 const struct dtss_event_info *info)
{
	if (f->task && f->task != event->task && f->task != info->array)
		return 0;
	return same(f->group, info->group) && same(f->queue, info->queue) && same(f->schedule, info->schedule) &&
	       same(f->worker, info->worker);
}
