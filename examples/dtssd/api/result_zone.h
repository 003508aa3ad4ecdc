/* SPDX-License-Identifier: MIT */
#ifndef DTSSD_API_RESULT_ZONE_H
#define DTSSD_API_RESULT_ZONE_H

#include <stddef.h>
#include "common/text.h"

/*
 * Appends a result without the names of time zones that Python and Go add to their times, because other readers expect
 * RFC 3339; see "Time zones" in dtss_results(7). A result that is not JSON keeps its bytes. bytes may be NULL if len is 0.
 */
void result_add_without_zones(struct text *text, const char *bytes, size_t len);

#endif
