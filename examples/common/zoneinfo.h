/* SPDX-License-Identifier: MIT */
#ifndef COMMON_ZONEINFO_H
#define COMMON_ZONEINFO_H

#include <dtss.h>
#include "common/problem.h"

/* A time zone from the database in $TZDIR or /usr/share/zoneinfo, or from a POSIX rule such as "JST-9". */
struct zoneinfo {
	struct dtss_zone zone;
	char *bytes; /* NULL for the name "UTC" */
	size_t len;
	char name[64]; /* reopens the same zone; "" if the local zone could not be identified */
};

/* Opens a zone, or the local one ($TZ, then /etc/localtime) if name is NULL. Returns 0 or a negative DTSS_E_*. */
int zoneinfo_open(struct zoneinfo *ret_zone, const char *name, struct problem *p);
void zoneinfo_close(struct zoneinfo *zone);
/* For struct dtss_node_config: keeps what was asked for last. */
int zoneinfo_give(void *ctx, const char *name, const void **ret_bytes, size_t *ret_len);
/* An instant as RFC 3339 has it, or what clocks of the zone show: "2027-01-05 03:00"; "03:00" is when that is next, which
 * comes after *ret_ns. 0, or -1. */
int zoneinfo_time(const char *text, const struct dtss_zone *zone, int64_t *ret_ns);

#endif
