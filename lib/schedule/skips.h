/* SPDX-License-Identifier: MIT */
#ifndef SCHEDULE_SKIPS_H
#define SCHEDULE_SKIPS_H

#include "codec/skip_record.h"
#include "schedule/schedule.h"

/* S64: no two records of a schedule share a time, and a time that has run on all its workers is in none. */

/* Reads the stored records, or starts an empty list if data is NULL or does not belong to this schedule. */
void skips_open(struct skips *ret_skips, const struct timetable *t, const void *data, size_t len);
/* Takes the times of the span out of the records. Returns 1 if that has changed one. */
int skips_remove(struct skips *skips, const struct timetable *t, struct span span);
/* Returns 1 if that has begun a new record, and 0 if it has extended one. */
int skips_add(struct skips *skips, const struct timetable *t, struct dtss_skip skip);
/* Returns 1 if a backfill from the record's first to its last time would run just those. */
int skip_is_fillable(const struct dtss_skip *skip, const struct timetable *t);
/* Returns 1 if the user has not asked for this skip. */
int skip_is_unwanted(const struct dtss_skip *skip);

#endif
