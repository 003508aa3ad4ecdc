/* SPDX-License-Identifier: MIT */
#ifndef DTSS_OUTPUT_SPAN_H
#define DTSS_OUTPUT_SPAN_H

#include <stddef.h>
#include <stdint.h>

/* "340ms", "12.3s", "5m12s", "3h05m", "4d03h". */
void span_text(int64_t ns, char *buf, size_t cap);

#endif
