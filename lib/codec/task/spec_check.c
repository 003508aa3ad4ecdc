/* SPDX-License-Identifier: MIT */
#include <string.h>
#include "codec/array_labels.h"
#include "codec/container.h"
#include "codec/indices.h"
#include "codec/order.h"
#include "codec/problem.h"
#include "codec/schedule_record.h"
#include "codec/spec.h"
#include "codec/spec_files.h"
#include "codec/spec_flow.h"
#include "codec/task/ancestors.h"
#include "base/check.h"

#define SPEC_TEXT_OF(x) #x
#define SPEC_TEXT(x) SPEC_TEXT_OF(x)
#define SPEC_AT_MOST(max) "at most " SPEC_TEXT(max)
#define SPEC_AT_MOST_BYTES(max) SPEC_AT_MOST(max) " bytes"
#define SPEC_SMALL SPEC_AT_MOST_BYTES(DTSS_SPEC_SMALL_MAX) " in total"
#define SPEC_CAUSES (((UINT32_C(1) << (DTSS_CAUSE_LOST + 1)) - 1) & ~UINT32_C(1)) /* EXIT to LOST */

/* One string. at_most says max in words. */
static int spec_check_text(struct dtss_problem *ret, const char *field, size_t index, const char *s, size_t max,
			   const char *at_most)
{
	if (s == NULL)
		return problem_say(ret, DTSS_E_INVALID, field, "a string", index);
	if (strlen(s) > max)
		return problem_say(ret, DTSS_E_TOO_BIG, field, at_most, index);
	return DTSS_OK;
}

static int spec_check_nonempty(struct dtss_problem *ret, const char *field, size_t index, const char *s, size_t max,
			       const char *at_most)
{
	if (s == NULL || s[0] == '\0')
		return problem_say(ret, DTSS_E_INVALID, field, "a non-empty string", index);
	return spec_check_text(ret, field, index, s, max, at_most);
}

static int spec_check_name(struct dtss_problem *ret, const char *field, size_t index, const char *s)
{
	return spec_check_nonempty(ret, field, index, s, DTSS_NAME_LEN_MAX, SPEC_AT_MOST_BYTES(DTSS_NAME_LEN_MAX));
}

/* Strings without a limit of their own: no longer than the whole. */
static int spec_check_long(struct dtss_problem *ret, const char *field, size_t index, const char *s)
{
	return spec_check_text(ret, field, index, s, DTSS_SPEC_SMALL_MAX, SPEC_AT_MOST_BYTES(DTSS_SPEC_SMALL_MAX));
}

static int spec_check_array(struct dtss_problem *ret, const char *field, const void *array, size_t count, size_t max,
			    const char *at_most)
{
	if (count > max)
		return problem_say(ret, DTSS_E_TOO_BIG, field, at_most, max);
	if (count > 0 && array == NULL)
		return problem_say(ret, DTSS_E_INVALID, field, "a non-NULL array", 0);
	return DTSS_OK;
}

static int spec_check_unique_many(struct dtss_problem *ret, const char *field, const void *array, size_t count,
				  size_t stride)
{
	uint16_t order[ORDER_MAX];
	size_t i;

	order_by_name(order, array, count, stride);
	for (i = 1; i < count; i++) {
		const char *before = order_name(array, stride, order[i - 1]);

		if (strcmp(before, order_name(array, stride, order[i])) == 0)
			return problem_say(ret, DTSS_E_INVALID, field, "unique names", order[i]);
	}
	return DTSS_OK;
}

static int spec_check_unique(struct dtss_problem *ret, const char *field, const void *array, size_t count,
			     size_t stride)
{
	return count < 2 ? DTSS_OK : spec_check_unique_many(ret, field, array, count, stride);
}

static int spec_check_range(struct dtss_problem *ret, const char *field, uint64_t value, uint64_t max,
			    const char *expected)
{
	return value > max ? problem_say(ret, DTSS_E_TOO_BIG, field, expected, 0) : DTSS_OK;
}

/* Checks the limits in the table of task fields. The other checks rely on this for the lengths of arrays. */
static int spec_check_limits(const struct dtss_task_spec *spec, struct dtss_problem *ret)
{
#define SPEC_CHECK(member, kind, count, bit, release, key, worker, access, max, interfaces)                            \
	if ((max) != 0 &&                                                                                              \
	    SPEC_AS_##kind((uint64_t)spec->member > (max), spec->member != NULL && strlen(spec->member) > (max),       \
			   spec->count > 0 && (spec->count > (max) || spec->member == NULL), 0))                       \
		return SPEC_AS_##kind(                                                                                 \
			problem_say(ret, DTSS_E_TOO_BIG, #member, (max) == 1 ? "0 or 1" : "0.." SPEC_TEXT(max), 0),    \
			problem_say(ret, DTSS_E_TOO_BIG, #member, SPEC_AT_MOST_BYTES(max), 0),                         \
			spec_check_array(ret, #member, spec->member, spec->count, max, SPEC_AT_MOST(max)), DTSS_OK);
	SPEC_FIELDS(SPEC_CHECK, SPEC_CHECK)
#undef SPEC_CHECK
	return DTSS_OK;
}

static int spec_check_strings(const struct dtss_task_spec *spec, struct dtss_problem *ret)
{
	static const char *const names[] = { "queue", "key", "cwd", "awaits", "after_group" };
	const char *const values[] = { spec->queue != NULL ? spec->queue : "", spec->key, spec->cwd, spec->awaits,
				       spec->after_group };

	if (spec->name == NULL)
		return problem_say(ret, DTSS_E_INVALID, "name", "a string", 0);
	for (size_t i = 0; i < sizeof names / sizeof names[0]; i++)
		if (values[i] != NULL && values[i][0] == '\0')
			return problem_say(ret, DTSS_E_INVALID, names[i], "a non-empty string", 0);
	return DTSS_OK;
}

static int spec_is_script(const struct dtss_task_spec *spec)
{
	return spec->argc == 3 && (strcmp(spec->argv[0], "/bin/sh") == 0 || strcmp(spec->argv[0], "sh") == 0) &&
	       strcmp(spec->argv[1], "-c") == 0;
}

static int spec_check_argv(const struct dtss_task_spec *spec, struct dtss_problem *ret)
{
	int error = DTSS_OK;
	size_t i;

	for (i = 0; i < spec->argc && error == DTSS_OK; i++)
		error = spec_check_long(ret, "argv", i, spec->argv[i]);
	if (error == DTSS_OK && spec->argc > 0 && spec->argv[0][0] == '\0')
		error = problem_say(ret, DTSS_E_INVALID, "argv", "a non-empty program name as the first element", 0);
	if (error == DTSS_OK && spec->checked_shell && !spec_is_script(spec))
		error = problem_say(ret, DTSS_E_INVALID, "checked_shell", "an argv of sh, -c and a script", 0);
	return error;
}

static int spec_check_env(const char *field, const struct dtss_pair *env, size_t count, struct dtss_problem *ret)
{
	int error = DTSS_OK;
	size_t i;

	for (i = 0; i < count && error == DTSS_OK; i++) {
		error = spec_check_long(ret, field, i, env[i].name);
		if (error == DTSS_OK && (env[i].name[0] == '\0' || strchr(env[i].name, '=') != NULL))
			error = problem_say(ret, DTSS_E_INVALID, field, "non-empty variable names without '='", i);
		if (error == DTSS_OK)
			error = spec_check_long(ret, field, i, env[i].value);
	}
	return error < 0 ? error : spec_check_unique(ret, field, env, count, sizeof env[0]);
}

/* The engine separates an owner from its idempotency keys with a control character. */
static int spec_check_owner(const struct dtss_task_spec *spec, struct dtss_problem *ret)
{
	for (const char *at = spec->owner; at != NULL && *at != '\0'; at++)
		if ((unsigned char)*at < ' ' || *at == 0x7f)
			return problem_say(ret, DTSS_E_INVALID, "owner", "a name without control characters", 0);
	return DTSS_OK;
}

static int spec_is_variable(const char *name)
{
	const char *c;

	for (c = name; c != NULL && *c != '\0'; c++)
		if (*c != '_' && (*c < 'A' || *c > 'Z') && (*c < 'a' || *c > 'z') &&
		    (*c < '0' || *c > '9' || c == name))
			return 0;
	return c != name;
}

static int spec_check_secret(const struct dtss_task_spec *spec, size_t index, struct dtss_problem *ret)
{
	const char *name = spec->secrets[index];
	size_t i;

	if (!spec_is_variable(name))
		return problem_say(
			ret, DTSS_E_INVALID, "secrets",
			"a variable name without a value; use letters, digits and _, not starting with a digit", index);
	if (strncmp(name, "DTSS_", 5) == 0)
		return problem_say(ret, DTSS_E_INVALID, "secrets", "a name without the reserved prefix DTSS_", index);
	for (i = 0; i < spec->env_count; i++)
		if (strcmp(spec->env[i].name, name) == 0)
			return problem_say(ret, DTSS_E_INVALID, "secrets", "a name that is not also in env", index);
	return spec_check_text(ret, "secrets", index, name, DTSS_SECRET_NAME_LEN_MAX,
			       SPEC_AT_MOST_BYTES(DTSS_SECRET_NAME_LEN_MAX));
}

static int spec_check_secrets(const struct dtss_task_spec *spec, struct dtss_problem *ret)
{
	size_t i, count = spec->secret_count;
	int error = DTSS_OK;

	for (i = 0; i < count && error == DTSS_OK; i++)
		error = spec_check_secret(spec, i, ret);
	if (error == DTSS_OK && count > 0 && !spec_is_command(spec))
		error = problem_say(ret, DTSS_E_INVALID, "secrets",
				    "a task with a command (argv), because only dtss-agent resolves secrets", 0);
	return error < 0 ? error : spec_check_unique(ret, "secrets", spec->secrets, count, sizeof spec->secrets[0]);
}

static int spec_check_tags(const struct dtss_task_spec *spec, struct dtss_problem *ret)
{
	int error = DTSS_OK;
	size_t i;

	for (i = 0; i < spec->tag_count && error == DTSS_OK; i++)
		error = spec_check_nonempty(ret, "tags", i, spec->tags[i], DTSS_TAG_LEN_MAX,
					    SPEC_AT_MOST_BYTES(DTSS_TAG_LEN_MAX));
	return error;
}

static int spec_check_resources(const struct dtss_task_spec *spec, struct dtss_problem *ret)
{
	const struct dtss_resource *r = spec->resources;
	int error = DTSS_OK;
	size_t i;

	for (i = 0; i < spec->resource_count && error == DTSS_OK; i++) {
		error = spec_check_name(ret, "resources", i, r[i].name);
		if (error == DTSS_OK && r[i].amount == 0)
			error = problem_say(ret, DTSS_E_INVALID, "resources", "1.." SPEC_TEXT(DTSS_RESOURCE_AMOUNT_MAX),
					    i);
		if (error == DTSS_OK && r[i].amount > DTSS_RESOURCE_AMOUNT_MAX)
			error = problem_say(ret, DTSS_E_TOO_BIG, "resources", "1.." SPEC_TEXT(DTSS_RESOURCE_AMOUNT_MAX),
					    i);
	}
	return error < 0 ? error : spec_check_unique(ret, "resources", r, spec->resource_count, sizeof r[0]);
}

static int spec_check_labels(const struct dtss_task_spec *spec, struct dtss_problem *ret)
{
	int error = DTSS_OK;
	size_t i;

	for (i = 0; i < spec->label_count && error == DTSS_OK; i++) {
		error = spec_check_name(ret, "labels", i, spec->labels[i].name);
		if (error == DTSS_OK)
			error = spec_check_text(ret, "labels", i, spec->labels[i].value, DTSS_LABEL_VALUE_LEN_MAX,
						SPEC_AT_MOST_BYTES(DTSS_LABEL_VALUE_LEN_MAX));
	}
	return error < 0 ? error :
			   spec_check_unique(ret, "labels", spec->labels, spec->label_count, sizeof spec->labels[0]);
}

static int spec_is_outcome(uint32_t outcome)
{
	const uint32_t flags = SPEC_OUTCOME_SAME_GROUP | SPEC_OUTCOME_ARTIFACTS | DTSS_OUTCOME_HARMLESS;

	return outcome == 0 ||
	       ((outcome & ~flags) <= DTSS_OUTCOME_BITS && dtss_task_state_terminal(outcome & DTSS_OUTCOME_STATE));
}

static int spec_check_after(const struct dtss_task_spec *spec, struct dtss_problem *ret)
{
	const struct dtss_after *after = spec->after;
	int error = DTSS_OK;
	size_t i;

	for (i = 0; i < spec->after_count && error == DTSS_OK; i++) {
		if (after[i].task.v == 0 ||
		    (after[i].task.v > DTSS_TASK_ID_MAX && !spec_is_sibling(after[i].task.v, DTSS_SUBMIT_MANY_MAX)))
			error = problem_say(ret, DTSS_E_INVALID, "after", "the ID of a task", i);
		else if (after[i].reserved != 0 || !spec_is_outcome(after[i].outcome))
			error = problem_say(ret, DTSS_E_INVALID, "after", "an outcome that is a terminal state, or 0",
					    i);
		else if (spec_when(spec, i) >= DTSS_AFTER_WHENS)
			error = problem_say(ret, DTSS_E_INVALID, "after_when",
					    "ok, any, notok, except, started, each, join, else or items", i);
		else if (spec_when(spec, i) == DTSS_AFTER_EACH &&
			 (spec->array == NULL || spec->array[0] == '\0' || spec->array_of != 0))
			error = problem_say(
				ret, DTSS_E_INVALID, "after_when",
				"each: only in an array; give the task the same array or for_each as its dependency, "
				"or remove each: to wait for all indices",
				i);
	}
	return error;
}

#define SPEC_NOT_IN_HANDLER(what) "no " what " in a failure handler, which already waits for its group's other tasks"

/* Only the group's outcome may decide whether a failure handler runs. */
static const char *spec_handler_obstacle(const struct dtss_task_spec *spec)
{
	return spec->after_count > 0        ? SPEC_NOT_IN_HANDLER("after") :
	       spec->singleton != 0         ? SPEC_NOT_IN_HANDLER("singleton") :
	       spec->start_deadline_ms != 0 ? SPEC_NOT_IN_HANDLER("start deadline") :
	       spec_has_text(spec->awaits)  ? SPEC_NOT_IN_HANDLER("awaited signal") :
	       spec_has_text(spec->array)   ? SPEC_NOT_IN_HANDLER("array") :
					      NULL;
}

static int spec_check_handler(const struct dtss_task_spec *spec, struct dtss_problem *ret)
{
	if (spec->on_failure == 0)
		return DTSS_OK;
	if (spec->after_group == NULL || spec->after_group[0] == '\0')
		return problem_say(ret, DTSS_E_INVALID, "after_group",
				   "the task's own group, because on_failure is set", 0);
	if (spec_handler_obstacle(spec) != NULL)
		return problem_say(ret, DTSS_E_INVALID, "on_failure", spec_handler_obstacle(spec), 0);
	return DTSS_OK;
}

static int spec_check_numbers(const struct dtss_task_spec *spec, struct dtss_problem *ret)
{
	int error = spec_check_handler(spec, ret);

	if (error == DTSS_OK && spec->not_before_ns < 0)
		error = problem_say(ret, DTSS_E_INVALID, "not_before", "a time after 1970", 0);
	if (error == DTSS_OK && spec->delay_ms != 0 && spec->not_before_ns != 0)
		error = problem_say(ret, DTSS_E_INVALID, "delay_ms", "either a delay or a start time, not both", 0);
	if (error == DTSS_OK && spec->input_min > 0 && spec->input == 0)
		error = problem_say(ret, DTSS_E_INVALID, "input_min", "0 when the task has no input", 0);
	if (error == DTSS_OK && (spec->flags & ~(uint32_t)(DTSS_SPEC_HELD | DTSS_SPEC_UNIQUE)) != 0)
		error = problem_say(ret, DTSS_E_INVALID, "flags", "only known flags", 0);
	if (error == DTSS_OK && (spec->flags & DTSS_SPEC_UNIQUE) != 0 && spec->key == NULL)
		error = problem_say(ret, DTSS_E_INVALID, "unique", "a task with a key", 0);
	if (error == DTSS_OK && (spec->flags & DTSS_SPEC_UNIQUE) != 0 && spec->debounce != NULL)
		error = problem_say(ret, DTSS_E_INVALID, "unique", "no debounce, which would never replace the task",
				    0);
	return error;
}

static int spec_check_notify(const struct dtss_task_spec *spec, struct dtss_problem *ret)
{
	const uint64_t final = (UINT64_C(1) << DTSS_TASK_STATES) - (UINT64_C(1) << DTSS_TASK_SUCCEEDED);

	if ((spec->notify_on & ~final) != 0)
		return problem_say(ret, DTSS_E_INVALID, "notify_on", "terminal states only", 0);
	if (spec->notify_on != 0 && (spec->notify_run == NULL || spec->notify_run[0] == '\0'))
		return problem_say(ret, DTSS_E_INVALID, "notify_on",
				   "a command to run; add --notify-run (in JSON: notify_run)", 0);
	return DTSS_OK;
}

/* The engine adds a label and some variables to each index, for which there must be room, and no others of that name. */
static int spec_check_array_names(const struct dtss_task_spec *spec, struct dtss_problem *ret)
{
	size_t i;

	for (i = 0; i < spec->label_count; i++)
		if (strcmp(spec->labels[i].name, DTSS_LABEL_ARRAY) == 0)
			return problem_say(ret, DTSS_E_INVALID, "labels",
					   "no label named " DTSS_LABEL_ARRAY " (reserved in arrays)", i);
	for (i = 0; i < spec->env_count; i++)
		if (strcmp(spec->env[i].name, SPEC_ARRAY_ENV "INDEX") == 0 ||
		    strcmp(spec->env[i].name, SPEC_ARRAY_ENV "TASK") == 0)
			return problem_say(ret, DTSS_E_INVALID, "env",
					   "no " SPEC_ARRAY_ENV "INDEX and no " SPEC_ARRAY_ENV
					   "TASK (reserved in arrays)",
					   i);
	if (spec->label_count + SPEC_ARRAY_LABELS > DTSS_LABELS_MAX && spec_array_origin(spec) == 0)
		return problem_say(ret, DTSS_E_TOO_BIG, "labels", "at most 31 labels, because an array adds one", 0);
	if (spec->env_count + SPEC_ARRAY_ENVS > DTSS_ENV_MAX)
		return problem_say(ret, DTSS_E_TOO_BIG, "env", "at most 1019 variables, because an array adds five", 0);
	return DTSS_OK;
}

static int spec_check_indices(const struct dtss_task_spec *spec, struct dtss_problem *ret)
{
	const char *array = spec->array != NULL ? spec->array : "";
	uint64_t count;

	if (array[0] == '\0')
		return spec->array_of | spec->max_active | spec->max_failed ?
			       problem_say(
				       ret, DTSS_E_INVALID, "array",
				       "indices such as --array 1-10, because max_active, max_failed and array_of apply only to arrays",
				       0) :
			       DTSS_OK;
	count = indices_count(array);
	if (count == 0)
		return problem_say(
			ret, DTSS_E_INVALID, "array",
			"ascending indices such as 1-1000, 0-99:10 or 1,5,9-12, up to " SPEC_TEXT(DTSS_ARRAY_INDEX_MAX),
			0);
	if (spec->array_of == 0)
		return spec_check_array_names(spec, ret);
	if (count != 1 || spec->max_active != 0 || spec->max_failed != 0)
		return problem_say(ret, DTSS_E_INVALID, "array",
				   "a single index and no max_active or max_failed when array_of is set", 0);
	return spec_check_range(ret, "array_of", spec->array_of, DTSS_TASK_ID_MAX, "the ID of a task");
}

static int spec_check_retry(const struct dtss_retry *retry, struct dtss_problem *ret)
{
	int error = spec_check_range(ret, "retry.attempts_max", retry->attempts_max, DTSS_ATTEMPTS_MAX,
				     "1.." SPEC_TEXT(DTSS_ATTEMPTS_MAX));

	if (error == DTSS_OK)
		error = spec_check_range(ret, "retry.lost_max", retry->lost_max, DTSS_ATTEMPTS_MAX,
					 "1.." SPEC_TEXT(DTSS_ATTEMPTS_MAX));
	if (error == DTSS_OK)
		error = spec_check_range(ret, "retry.backoff_ms_min", retry->backoff_ms_min, DTSS_DURATION_MS_MAX,
					 "1.." SPEC_TEXT(DTSS_DURATION_MS_MAX));
	if (error == DTSS_OK)
		error = spec_check_range(ret, "retry.backoff_ms_max", retry->backoff_ms_max, DTSS_DURATION_MS_MAX,
					 "1.." SPEC_TEXT(DTSS_DURATION_MS_MAX));
	if (error == DTSS_OK && retry->backoff_ms_max < retry->backoff_ms_min)
		error = problem_say(ret, DTSS_E_INVALID, "retry.backoff_ms_max", "at least retry.backoff_ms_min", 0);
	if (error == DTSS_OK)
		error = spec_check_range(ret, "retry.multiplier", retry->multiplier_milli, DTSS_MULTIPLIER_MILLI_MAX,
					 "a factor from 1 to 1000");
	if (error == DTSS_OK && retry->multiplier_milli < 1000)
		error = problem_say(ret, DTSS_E_INVALID, "retry.multiplier", "a factor from 1 to 1000", 0);
	if (error == DTSS_OK && retry->jitter > DTSS_JITTER_OFF)
		error = problem_say(ret, DTSS_E_INVALID, "retry.jitter", "on or off", 0);
	return error;
}

static int spec_check_rules(const struct dtss_retry *retry, struct dtss_problem *ret)
{
	int error = spec_check_array(ret, "retry.rules", retry->rules, retry->rule_count, DTSS_RULES_MAX,
				     SPEC_AT_MOST(DTSS_RULES_MAX));
	size_t i;

	for (i = 0; i < retry->rule_count && error == DTSS_OK; i++) {
		const struct dtss_retry_rule *rule = &retry->rules[i];

		if ((rule->causes & ~SPEC_CAUSES) != 0)
			error = problem_say(ret, DTSS_E_INVALID, "retry.rules", "causes that end an attempt", i);
		else if (rule->action < DTSS_RETRY_RETRY || rule->action > DTSS_RETRY_QUARANTINE)
			error = problem_say(ret, DTSS_E_INVALID, "retry.rules",
					    "the action retry, fail, ignore or quarantine", i);
		else if (rule->exit_min > rule->exit_max)
			error = problem_say(ret, DTSS_E_INVALID, "retry.rules",
					    "exit_min to be no greater than exit_max", i);
	}
	return error;
}

static int spec_check_payload(const struct dtss_task_spec *spec, struct dtss_problem *ret)
{
	return spec_check_array(ret, "payload", spec->payload, spec->payload_len, DTSS_PAYLOAD_LEN_MAX,
				SPEC_AT_MOST_BYTES(DTSS_PAYLOAD_LEN_MAX));
}

static int spec_check_ancestors(const struct dtss_task_spec *spec, struct dtss_problem *ret_problem)
{
	struct ancestors all;

	if (spec->ancestors != NULL && ancestors_parse(spec->ancestors, &all) < 0)
		return problem_say(ret_problem, DTSS_E_INVALID, "ancestors", "at most 16 task IDs, separated by commas",
				   0);
	return DTSS_OK;
}

int spec_check_fields(const struct dtss_task_spec *spec, struct dtss_problem *ret_problem)
{
	int error = spec_check_limits(spec, ret_problem);

	/* A table of functions would keep the compiler from inlining them. */
	error = error ? error : spec_check_strings(spec, ret_problem);
	error = error ? error : spec_check_argv(spec, ret_problem);
	error = error ? error : spec_check_env("env", spec->env, spec->env_count, ret_problem);
	error = error ? error : spec_check_env("shared_env", spec->shared_env, spec->shared_env_count, ret_problem);
	error = error ? error : spec_check_tags(spec, ret_problem);
	error = error ? error : spec_check_resources(spec, ret_problem);
	error = error ? error : spec_check_labels(spec, ret_problem);
	error = error ? error : spec_check_after(spec, ret_problem);
	error = error ? error : spec_check_numbers(spec, ret_problem);
	error = error ? error : spec_check_notify(spec, ret_problem);
	error = error ? error : spec_check_indices(spec, ret_problem);
	error = error ? error : spec_check_payload(spec, ret_problem);
	error = error ? error : spec_check_owner(spec, ret_problem);
	error = error ? error : spec_check_ancestors(spec, ret_problem);
	error = error ? error : spec_check_secrets(spec, ret_problem);
	error = error ? error : container_check(spec, ret_problem);
	error = error ? error : spec_check_sharing(spec, ret_problem);
	error = error ? error : spec_check_flow(spec, ret_problem);
	error = error ? error : spec_check_files(spec, ret_problem);
	error = error ? error : spec_check_retry(&spec->retry, ret_problem);
	error = error ? error : spec_check_rules(&spec->retry, ret_problem);
	return error;
}

/* Each index of an array copies the payload. A schedule adds to its task, which must not outgrow an older scheduler. */
int spec_check_len(const struct dtss_task_spec *spec, size_t len, struct dtss_problem *ret_problem)
{
	if (!spec_is_large(len))
		return DTSS_OK;
	if (spec_is_large(len - spec->payload_len))
		return problem_say(ret_problem, DTSS_E_TOO_BIG, "", SPEC_SMALL ", not counting the payload", 0);
	if (spec->array != NULL && spec->array[0] != '\0')
		return problem_say(ret_problem, DTSS_E_TOO_BIG, "", SPEC_SMALL " for an array", 0);
	if (slot_label(spec, SLOT_LABEL) != NULL && slot_label(spec, SLOT_LABEL_SCHEDULE) != NULL)
		return problem_say(ret_problem, DTSS_E_TOO_BIG, "", SPEC_SMALL " for a scheduled task", 0);
	return DTSS_OK;
}

int dtss_spec_check(const struct dtss_task_spec *spec, struct dtss_problem *ret_problem)
{
	struct dtss_task_spec resolved;
	int error;

	DTSS_ASSERT(spec != NULL);
	if (spec_resolve(&resolved, spec) < 0)
		return problem_say(ret_problem, DTSS_E_INVALID, "size", "sizeof(struct dtss_task_spec)", 0);
	error = spec_check_fields(&resolved, ret_problem);
	if (error < 0)
		return error;
	return spec_check_len(&resolved, spec_encode(&resolved, NULL, 0), ret_problem);
}

int spec_check_scheduled(const struct dtss_task_spec *spec, struct dtss_problem *ret_problem)
{
	int error = dtss_spec_check(spec, ret_problem);

	if (error == DTSS_OK && spec->size > offsetof(struct dtss_task_spec, ancestors) &&
	    spec_has_text(spec->ancestors))
		return problem_say(ret_problem, DTSS_E_INVALID, "ancestors", "none for a scheduled task", 0);
	if (error == DTSS_OK && spec_is_large(dtss_spec_encode(spec, NULL, 0)))
		return problem_say(ret_problem, DTSS_E_TOO_BIG, "", SPEC_SMALL " for a scheduled task", 0);
	return error;
}

int spec_check_payloads(const struct dtss_task_spec *specs, size_t count, struct dtss_problem *ret_problem)
{
	struct dtss_task_spec first;
	uint64_t total = 0;

	if (count <= DTSS_LINK_FRAME_MAX / DTSS_PAYLOAD_LEN_MAX || spec_resolve(&first, specs) < 0 ||
	    specs->size < offsetof(struct dtss_task_spec, payload_len) + sizeof specs->payload_len)
		return DTSS_OK;
	for (size_t i = 0; i < count; i++) {
		const struct dtss_task_spec *spec = (const void *)((const char *)specs + i * specs->size);

		if (spec_is_large(spec->payload_len) && spec->payload_len <= DTSS_PAYLOAD_LEN_MAX)
			total += spec->payload_len;
	}
	if (total > DTSS_LINK_FRAME_MAX)
		return problem_say(ret_problem, DTSS_E_TOO_BIG, "tasks", "at most 64 MiB of payloads in one submit", 0);
	return DTSS_OK;
}
