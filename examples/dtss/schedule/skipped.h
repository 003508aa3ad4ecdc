/* SPDX-License-Identifier: MIT */
#ifndef DTSS_SKIPPED_H
#define DTSS_SKIPPED_H

#include "dtss/schedule/period.h"

/* Prints the warnings in the view of a schedule on stderr. */
void schedule_print_warnings(const json_t *schedule);
/*
 * Prints the records of skipped times that overlap the period, each with the backfill command that fills it. schedule is a
 * view, or NULL for all schedules. Without --skipped, it prints a summary of the latest ones for people.
 * Returns 0, or -1 after an error message.
 */
int skipped_print(struct cli *cli, const json_t *schedule, const struct period *period);

#endif
