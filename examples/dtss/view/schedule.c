/* SPDX-License-Identifier: MIT */
#include "dtss/view/schedule.h"

#include <stdio.h>
#include <string.h>
#include <dtss.h>
#include "dtss/base/member.h"

void schedule_words(const json_t *schedule, char *buf, size_t cap)
{
	const char *when = task_text(schedule, "cron"), *zone = task_text(schedule, "tz");
	const char *signal = task_text(schedule, "signal");
	struct dtss_cron cron;
	size_t len = 0;

	if (strncmp(signal, DTSS_SIGNAL_FILE "/", FILE_LEN + 1) == 0) /* It has no worker yet. */
		len = (size_t)snprintf(buf, cap, "for each file %s%s", signal + FILE_LEN, when[0] ? "; and " : "");
	else if (strncmp(signal, DTSS_SIGNAL_FILE, FILE_LEN) == 0 && strchr(signal, '/'))
		len = (size_t)snprintf(buf, cap, "for each file %s on %.*s%s", strchr(signal, '/'),
				       (int)strcspn(signal + FILE_LEN, ":"), signal + FILE_LEN,
				       when[0] ? "; and " : "");
	else if (strncmp(signal, SCHEDULE_BOOT, strlen(SCHEDULE_BOOT)) == 0)
		len = (size_t)snprintf(buf, cap, "when %s boots%s", signal + strlen(SCHEDULE_BOOT),
				       when[0] ? "; and " : "");
	else if (signal[0])
		len = (size_t)snprintf(buf, cap, "on signal %s%s", signal, when[0] ? "; and " : "");
	if (!when[0] || len >= cap)
		return;
	buf += len;
	cap -= len;
	if (dtss_cron_parse(&cron, when, NULL) != 0) { /* of a newer release */
		snprintf(buf, cap, "%s", when);
		return;
	}
	len = (size_t)dtss_cron_words(&cron, buf, cap);
	if (len < cap && strncmp(when, "@every", 6) != 0)
		snprintf(buf + len, cap - len, ", %s", zone[0] ? zone : "UTC");
}

/* A schedule's owner is the owner of its tasks. */
const char *schedule_owner(const json_t *schedule)
{
	const json_t *task = json_object_get(schedule, "task");

	return task_text(task ? task : json_array_get(json_object_get(schedule, "tasks"), 0), "owner");
}
