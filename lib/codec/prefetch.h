/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CODEC_PREFETCH_H
#define DTSS_CODEC_PREFETCH_H

#include <dtss/worker.h>

/*
 * A worker offers to hold assignments beyond its slots with a tag, so prefetching needs no new message or record, and older
 * schedulers ignore it. See core/dispatch/prefetch.c and agent/prefetch.c.
 */

#define PREFETCH_LATE_MS 20 /* A busy worker may report a start this much later than an end. */

/* Returns the number of assignments that the tags offer, at most DTSS_PREFETCH_MAX. */
uint32_t prefetch_offered(const char *const *tags, size_t count);

#endif
