/* SPDX-License-Identifier: MIT */
#ifndef COMMON_CLOCK_H
#define COMMON_CLOCK_H

#include <stdint.h>
#include <dtss/time.h>

#define NS_PER_MS UINT64_C(1000000) /* Cast it to int64_t for wall-clock times, which may be negative. */
#define NS_PER_S INT64_C(1000000000)
#define CLOCK_LEN 32

uint64_t clock_ms(void); /* the monotonic clock */

/* The time of day, for people, at which the monotonic clock will show at_ns: "12:34", with the date when that is not today. */
const char *clock_text(struct dtss_time now, uint64_t at_ns, char text[CLOCK_LEN]);

#endif
