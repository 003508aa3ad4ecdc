/* SPDX-License-Identifier: MIT */
#ifndef DTSS_VIEW_SCHEDULE_H
#define DTSS_VIEW_SCHEDULE_H

#include "dtss/base/cli.h"

#define FILE_LEN (sizeof DTSS_SIGNAL_FILE - 1)
#define SCHEDULE_BOOT "boot:" /* then a host: the signal that its agent sends when it has started */

/* "every weekday at 02:30, Europe/Berlin". */
void schedule_words(const json_t *schedule, char *buf, size_t cap);
const char *schedule_owner(const json_t *schedule); /* "": it has none */

/* schedule_watcher.c: warns and returns 1 if no known worker can report the file or the reboot that triggers a schedule.
 * Returns -1 if it refuses the schedule instead. */
int schedule_warn_unwatched(const struct cli *cli, const json_t *schedule, int even_without_workers);

#endif
