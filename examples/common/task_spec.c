/* SPDX-License-Identifier: MIT */
#include "common/task_spec.h"

#include <dtss/run.h>
#include <string.h>

static const char *value_of(const struct dtss_pair *pairs, size_t count, const char *name)
{
	for (size_t i = 0; i < count; i++)
		if (strcmp(pairs[i].name, name) == 0)
			return pairs[i].value;
	return NULL;
}

const char *task_spec_label(const struct dtss_task_spec *spec, const char *name)
{
	return value_of(spec->labels, spec->label_count, name);
}

const char *task_spec_variable(const struct dtss_task_spec *spec, const char *name)
{
	return value_of(spec->env, spec->env_count, name);
}

uint64_t task_spec_amount(const struct dtss_task_spec *spec, const char *name)
{
	for (size_t i = 0; i < spec->resource_count; i++)
		if (strcmp(spec->resources[i].name, name) == 0)
			return spec->resources[i].amount;
	return 0;
}

int task_spec_has_items(const struct dtss_task_spec *spec)
{
	return spec->after_when && memchr(spec->after_when, DTSS_AFTER_ITEMS, spec->after_count);
}

/*
 * A try of all indices has no earlier array. A try of only some is recognized by the size of the whole array in its
 * environment.
 */
uint64_t task_spec_earlier_array(const struct dtss_task_spec *array, uint64_t retry_of)
{
	const int is_whole = !task_spec_label(array, DTSS_LABEL_MARKED) &&
			     !task_spec_label(array, DTSS_LABEL_CONTINUES) &&
			     !task_spec_variable(array, "DTSS_ARRAY_COUNT");

	return is_whole ? 0 : retry_of;
}
