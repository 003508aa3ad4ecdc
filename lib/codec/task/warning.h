/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CODEC_WARNING_H
#define DTSS_CODEC_WARNING_H

#include <dtss/warning.h>

#define WARNING_KNOWN_BIT(name, value, code, text) | DTSS_WARNING_BIT(value)
#define WARNINGS_KNOWN (0 DTSS_WARNING_MAP(WARNING_KNOWN_BIT))

/* Returns the set of the warnings that the attempts of a task have. */
uint64_t warnings_of_attempts(const struct dtss_task_view *task);

#endif
