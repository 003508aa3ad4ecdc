/* SPDX-License-Identifier: MIT */
#include "codec/spec_flow.h"
#include "codec/problem.h"

const struct dtss_after *spec_items_source(const struct dtss_task_spec *spec)
{
	for (size_t i = 0; spec->after_when != NULL && i < spec->after_count; i++)
		if (spec->after_when[i] == DTSS_AFTER_ITEMS)
			return &spec->after[i];
	return NULL;
}

static int flow_has_variable(const struct dtss_task_spec *spec, const char *name)
{
	for (size_t i = 0; i < spec->env_count; i++)
		if (strcmp(spec->env[i].name, name) == 0)
			return 1;
	return 0;
}

int spec_has_all_items(const struct dtss_task_spec *spec)
{
	return spec_items_source(spec) != NULL && !flow_has_variable(spec, SPEC_ARRAY_ENV "COUNT");
}

int spec_pins_source(const struct dtss_task_spec *spec, size_t i)
{
	return spec_when(spec, i) == DTSS_AFTER_ITEMS && !spec_has_all_items(spec);
}

static int flow_check_condition(const struct dtss_task_spec *spec, struct dtss_problem *ret)
{
	const int is_if = spec_has_text(spec->run_if);
	const char *field = is_if ? "run_if" : "run_unless";

	if (is_if && spec_has_text(spec->run_unless))
		return problem_say(ret, DTSS_E_INVALID, "run_unless",
				   "either if or unless; combine them, as in if: a && ! b", 0);
	if (strlen(is_if ? spec->run_if : spec->run_unless) > DTSS_CONDITION_LEN_MAX)
		return problem_say(ret, DTSS_E_TOO_BIG, field, "at most 32768 bytes", 0);
	if (spec->on_failure != 0)
		return problem_say(ret, DTSS_E_INVALID, field,
				   "no condition on a failure handler; test it in the command", 0);
	if (!spec_is_command(spec) || spec->debounce != NULL)
		return problem_say(ret, DTSS_E_INVALID, field, "a task that has a command, and is not debounced", 0);
	if (spec_has_text(spec->array))
		return problem_say(
			ret, DTSS_E_INVALID, field,
			"no condition on an array or a task with for_each; put it on a task that this one depends on, "
			"or test each item in the command",
			0);
	return DTSS_OK;
}

static int flow_check_source(const struct dtss_task_spec *spec, struct dtss_problem *ret)
{
	for (size_t i = (size_t)(spec_items_source(spec) - spec->after) + 1; i < spec->after_count; i++)
		if (spec_when(spec, i) == DTSS_AFTER_ITEMS)
			return problem_say(ret, DTSS_E_INVALID, "after_when", "only one source of items", i);
	if (!spec_has_text(spec->array) || (spec_has_all_items(spec) && strcmp(spec->array, DTSS_ITEMS_ARRAY) != 0))
		return problem_say(ret, DTSS_E_INVALID, "array",
				   DTSS_ITEMS_ARRAY ", because the items decide the number of indices", 0);
	return DTSS_OK;
}

static int flow_check_items(const struct dtss_task_spec *spec, struct dtss_problem *ret)
{
	if (spec_has_text(spec->items) &&
	    (!spec_has_text(spec->array) || spec->array_of != 0 || spec_items_source(spec) != NULL))
		return problem_say(ret, DTSS_E_INVALID, "items", "an array that has no other source of items", 0);
	if (spec->array_of == 0 && flow_has_variable(spec, SPEC_ITEM_ENV))
		return problem_say(ret, DTSS_E_INVALID, "env", "no " SPEC_ITEM_ENV " (reserved for the item)", 0);
	if (spec->array_of == 0 && spec->env_count + SPEC_ARRAY_ENVS >= DTSS_ENV_MAX)
		return problem_say(ret, DTSS_E_TOO_BIG, "env", "at most 1018 variables, because the items add six", 0);
	return spec_has_text(spec->items) ? spec_check_item_use(spec, ret) : DTSS_OK;
}

static int flow_check_run(const struct dtss_task_spec *spec, struct dtss_problem *ret)
{
	const int64_t most_ms = DTSS_DURATION_MS_MAX;

	if (!spec_has_text(spec->after_run) || strlen(spec->after_run) > DTSS_NAME_LEN_MAX)
		return problem_say(ret, DTSS_E_INVALID, "after_run", "the name of a schedule", 0);
	if (spec->after_run_same_time > 1)
		return problem_say(ret, DTSS_E_INVALID, "after_run_same_time", "0 or 1", 0);
	if (spec->after_run_offset_ms < -most_ms || spec->after_run_offset_ms > most_ms)
		return problem_say(ret, DTSS_E_INVALID, "after_run_offset_ms", "at most one year in either direction",
				   0);
	if (spec->on_failure != 0 || spec->debounce != NULL)
		return problem_say(ret, DTSS_E_INVALID, "after_run",
				   "a task that is neither a failure handler nor debounced", 0);
	return DTSS_OK;
}

static int flow_check_numbers(const struct dtss_task_spec *spec, struct dtss_problem *ret)
{
	if (spec->allow_failure > 1)
		return problem_say(ret, DTSS_E_INVALID, "allow_failure", "0 or 1", 0);
	if (spec->check_every_ms > DTSS_DURATION_MS_MAX)
		return problem_say(ret, DTSS_E_INVALID, "check_every_ms", "at most one year", 0);
	if (spec->check_every_ms != 0 && !spec_is_command(spec))
		return problem_say(ret, DTSS_E_INVALID, "check_every_ms", "a task that has a command", 0);
	if (spec->give_up_ms > DTSS_DURATION_MS_MAX)
		return problem_say(ret, DTSS_E_INVALID, "give_up_ms", "at most one year", 0);
	if (spec->give_up_ms != 0 && spec->check_every_ms == 0 && !spec_has_text(spec->after_run))
		return problem_say(ret, DTSS_E_INVALID, "give_up_ms",
				   "a sensor (until) or a task with after_run; use a timeout to limit a command", 0);
	return DTSS_OK;
}

int spec_check_flow(const struct dtss_task_spec *spec, struct dtss_problem *ret_problem)
{
	int error = flow_check_numbers(spec, ret_problem);

	if (error == DTSS_OK && spec_has_condition(spec))
		error = flow_check_condition(spec, ret_problem);
	if (error == DTSS_OK && spec_items_source(spec) != NULL)
		error = flow_check_source(spec, ret_problem);
	if (error == DTSS_OK && (spec_items_source(spec) != NULL || spec_has_text(spec->items)))
		error = flow_check_items(spec, ret_problem);
	if (error == DTSS_OK &&
	    (spec_has_text(spec->after_run) || spec->after_run_same_time != 0 || spec->after_run_offset_ms != 0))
		error = flow_check_run(spec, ret_problem);
	return error;
}
