/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CODEC_SPEC_FLOW_H
#define DTSS_CODEC_SPEC_FLOW_H

#include "codec/spec.h"

/* The control flow of a specification: conditions, sensors, joins, items and waits for runs. See dtss_flow(7). */

#define SPEC_ITEM_ENV "DTSS_ITEM"

/* The encoding does not distinguish an empty text from none. */
static inline int spec_has_text(const char *text)
{
	return text != NULL && text[0] != '\0';
}

static inline int spec_has_condition(const struct dtss_task_spec *spec)
{
	return spec_has_text(spec->run_if) || spec_has_text(spec->run_unless);
}

static inline uint64_t spec_give_up_ms(const struct dtss_task_spec *spec)
{
	return spec->give_up_ms != 0 ? spec->give_up_ms : DTSS_GIVE_UP_MS_DEFAULT;
}

/* Removes the wait for a run from a task whose array has waited already. */
static inline void spec_drop_run(struct dtss_task_spec *spec)
{
	spec->after_run = NULL;
	spec->after_run_same_time = 0;
	spec->after_run_offset_ms = 0;
	spec->give_up_ms = spec->check_every_ms != 0 ? spec->give_up_ms : 0;
}

/* Returns 1 if a dependency with this condition is met by a failure. */
static inline int spec_when_is_failure(uint32_t when)
{
	return when == DTSS_AFTER_NOTOK || when == DTSS_AFTER_EXCEPT || when == DTSS_AFTER_ELSE;
}

/* Returns the dependency whose result lists the items, or NULL. */
const struct dtss_after *spec_items_source(const struct dtss_task_spec *spec);
/* Returns 1 if the items decide the number of indices. That is not so for an index, or for a retry of only some indices. */
int spec_has_all_items(const struct dtss_task_spec *spec);
/* Returns 1 if a retry must keep dependency i, because its indices refer to the items of that very try. */
int spec_pins_source(const struct dtss_task_spec *spec, size_t i);
/* The part of spec_check_fields() for control flow. */
int spec_check_flow(const struct dtss_task_spec *spec, struct dtss_problem *ret_problem);
/* Returns DTSS_E_INVALID if a well-known program would run one of spec->items as code, or else 0. argv must be valid. */
int spec_check_item_use(const struct dtss_task_spec *spec, struct dtss_problem *ret_problem);

#endif
