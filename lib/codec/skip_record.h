/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CODEC_SKIP_RECORD_H
#define DTSS_CODEC_SKIP_RECORD_H

#include <dtss/schedule.h>
#include "codec/wire.h"

/* The stored records of the times and signals that one schedule has skipped. */

#define SKIP_OUTDATED 128 /* A flag that only stored records have: the schedule has had other times since. */
#define SKIP_BYTES 26
#define SKIPS_BYTES_MAX (WIRE_HEADER + 48 + DTSS_SKIPS_MAX * SKIP_BYTES)

struct skips {
	int64_t created_ns; /* of the schedule. data 0.4: it may have been replaced by another of that name. */
	uint64_t timetable; /* a hash of the expression, the zone and the rules */
	uint64_t accounted; /* how many of the schedule's skips these records explain, or a backfill has made up for */
	uint32_t count;
	struct dtss_skip at[DTSS_SKIPS_MAX + 1]; /* sorted by first_ns; one more is inserted before the oldest goes */
	int64_t unwanted_ns; /* the unwanted skip that was decided last; 0 if there is none, or a pause has followed it */
	int64_t run_ns;      /* the time of the schedule's last run at that moment */
};

void skip_put(struct wire_out *out, const struct dtss_skip *skip);
void skip_get(struct wire_in *in, struct dtss_skip *ret_skip);
/* Returns the length, which is at most SKIPS_BYTES_MAX. */
size_t skips_encode(const struct skips *skips, void *buf, size_t cap);
/* Returns 0, DTSS_E_CORRUPT or DTSS_E_VERSION. */
int skips_decode(struct skips *ret_skips, const void *data, size_t len);

#endif
