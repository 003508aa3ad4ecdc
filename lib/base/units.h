/* SPDX-License-Identifier: MIT */
#ifndef DTSS_BASE_UNITS_H
#define DTSS_BASE_UNITS_H

#include <stdint.h>

#define NS_PER_MS UINT64_C(1000000) /* Cast it to int64_t for wall-clock times, which may be negative. */

#endif
