/* SPDX-License-Identifier: MIT */
#ifndef DTSS_SCHEDULE_MOVED_H
#define DTSS_SCHEDULE_MOVED_H

#include "dtss/base/cli.h"

/*
 * Prints a note with the remedy if a new time makes a daily, weekly or monthly schedule skip its current period, or run it
 * twice. view is the schedule as the scheduler showed it before the change, or NULL; after is the new definition. has_file is 1
 * if a workflow file sets the times.
 */
void schedule_note_moved(const json_t *view, const json_t *after, int has_file);

#endif
