/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CODEC_USAGE_ROW_H
#define DTSS_CODEC_USAGE_ROW_H

#include <dtss/usage.h>
#include "codec/pass.h"

/* One row of usage totals, as it is stored and sent between cells. A later release may append fields to a stored row. */
#define USAGE_AMOUNTS(X)                                                                                               \
	X(U64, tasks, 0)                                                                                               \
	X(U64, attempts, 0)                                                                                            \
	X(U64, wall_ms, 0)                                                                                             \
	X(U64, cpu_reserved_ms, 0)                                                                                     \
	X(U64, cpu_used_ms, 0)                                                                                         \
	X(U64, memory_gib_ms, 0)                                                                                       \
	X(U64, gpu_ms, 0)

#define USAGE_ROW_BYTES_MAX (DTSS_OWNER_LEN_MAX + DTSS_NAME_LEN_MAX + 80)

void usage_row_put(struct wire_out *out, const struct dtss_usage *from);
void usage_row_get(struct pass *p, struct dtss_usage *to);

#endif
