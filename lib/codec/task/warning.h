/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CODEC_WARNING_H
#define DTSS_CODEC_WARNING_H

#include <dtss/warning.h>

#define WARNING_KNOWN_BIT(name, value, code, text) | DTSS_WARNING_BIT(value)
#define WARNINGS_KNOWN (0 DTSS_WARNING_MAP(WARNING_KNOWN_BIT))

struct record_links;

/* Returns the set of the warnings that follow from the control flow of a task in that state, unless it allows them. */
uint64_t warnings_of_flow(uint32_t state, const struct dtss_task_spec *spec, const struct record_links *links);

/*
 * Returns the set of a task's warnings: those of its attempts, those of its indices, and those that follow from its record.
 * The engine calls it too, with a view that has only the state, the cause, and what flow_peek() reads of the specification.
 */
uint64_t warnings_of_task(const struct dtss_task_view *task, const struct record_links *links);

#endif
