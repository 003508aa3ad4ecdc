/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CODEC_USAGE_H
#define DTSS_CODEC_USAGE_H

#include <dtss/policy.h>

/*
 * The peak memory and CPU time of an attempt. Like the image's digest (see image.h), they travel in the detail of the outcome.
 * They follow the digest and precede the message:
 *
 *      usage=1536KiB,12ms; last words: no such table
 *
 * A report to a scheduler of release 0.4 or later adds the attempt's duration: usage=1536KiB,12ms,3000ms. The scheduler removes
 * it, so that stores and clients see only the first form. A worker that measures nothing else sends usage=,,3000ms, and
 * the scheduler removes all of that.
 */

#define USAGE_NUMBER_MAX UINT64_C(999999999999) /* 900 TiB, or 31 years */

/* Writes the usage and the message, which may be NULL. A message that does not fit is cut. wall_ms 0: unknown. */
void usage_detail(char ret_detail[DTSS_DETAIL_LEN_MAX + 1], uint64_t peak_kib, uint64_t cpu_ms, uint64_t wall_ms,
		  const char *message);
void usage_wall_detail(char ret_detail[DTSS_DETAIL_LEN_MAX + 1], uint64_t wall_ms, const char *message);
/* Removes the duration from a detail of valid length, and returns it, or 0 if there is none. The new detail is in text. */
uint64_t usage_take_wall(struct dtss_outcome *o, char text[DTSS_DETAIL_LEN_MAX + 1]);
/* Returns the text after the usage at its start, or NULL if nothing remains. Other text, and NULL, are returned unchanged. */
const char *usage_skip(const char *text);

#endif
