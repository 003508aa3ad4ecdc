/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CODEC_ARRAY_LABELS_H
#define DTSS_CODEC_ARRAY_LABELS_H

#include <dtss/task.h>

/* The origin of an index or of a continuation is the array that made the indices. Other tasks have none: 0. */
uint64_t spec_array_origin(const struct dtss_task_spec *spec);

#endif
