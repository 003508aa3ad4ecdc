/* SPDX-License-Identifier: MIT */
#ifndef COMMON_UNITS_H
#define COMMON_UNITS_H

#include <stdint.h>

/* Numbers as people write them. Each gives 0 and a number from 1 to max, or -1. */

int units_time_ms(const char *text, int64_t max, int64_t *ret); /* "90s", "500ms", "2h"; a bare number is seconds */
int units_amount(const char *text, int64_t max, int64_t *ret);  /* "4096", "64K", "8G", "2T"; also "8GB" and "8GiB" */
int units_milli(const char *text, int64_t max, int64_t *ret);   /* thousandths: "2" is 2000, "0.5" is 500 */
/* Like units_time_ms(), but also "01:30:00" and "2-12:00:00", where these cannot be mistaken for a time of day. */
int units_duration_ms(const char *text, int64_t max, int64_t *ret);

#endif
