/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include "sim/sim.h"

/* The workload for dtss_flow(7). Nothing here is drawn, so that the other simulations keep their choices. */
int client_flows(const struct sim *s)
{
	return client_uses(s, USE_VIEWS) && client_uses(s, USE_INVALID);
}

void client_allow_any_graph(struct dtss_task_spec *spec)
{
	if (spec->after_count > 0)
		spec->allow |= DTSS_WARNING_BIT(DTSS_WARNING_NEVER_RUNS) |
			       DTSS_WARNING_BIT(DTSS_WARNING_MISSED_FAILURE) |
			       DTSS_WARNING_BIT(DTSS_WARNING_DOUBTFUL_DEPENDENCY);
}

void client_flow_spec(uint32_t number, struct dtss_task_spec *spec)
{
	static const char *const argv[] = { "work" };

	spec->allow_failure = number % 5 < 2;
	spec->strict = number % 9 < 2;
	spec->no_requeue = number % 11 < 3;
	spec->allow = number % 6 < 2 ? DTSS_WARNING_BIT(DTSS_WARNING_LEFT_FILES) : 0;
	if (spec->strict) /* The clients repeat keys, and owners use the same limit keys, on purpose. */
		spec->allow |= DTSS_WARNING_BIT(DTSS_WARNING_KEY_FAILED) |
			       DTSS_WARNING_BIT(DTSS_WARNING_PRIVATE_LIMIT) |
			       DTSS_WARNING_BIT(DTSS_WARNING_LOWER_LIMIT);
	if (spec->strict) /* The checker does not model a refused request. */
		spec->allow |= DTSS_WARNING_BIT(DTSS_WARNING_OLD_DEFINITION);
	if (number % 8 < 3) /* The task asks to go on without its input. */
		spec->allow |= DTSS_WARNING_BIT(DTSS_WARNING_GROUP_FAILED) | DTSS_WARNING_BIT(DTSS_WARNING_NO_RESULT) |
			       DTSS_WARNING_BIT(DTSS_WARNING_CANCELLED_INDEX);
	if (number % 7 < 2 && !spec->after_group && !spec->debounce && !spec->array)
		*(number % 7 ? &spec->run_if : &spec->run_unless) = SIM_CONDITION;
	if (number % 4 == 3) {
		spec->check_every_ms = 200 + number % 3 * 900;
		spec->give_up_ms = 1500 + number % 11 * 2000;
		spec->payload_len = 2; /* A check is short. */
	}
	if (spec->run_if || spec->run_unless || spec->check_every_ms) {
		spec->argv = argv;
		spec->argc = 1;
	}
}

int32_t client_flow_status(const struct sim *s, const struct dtss_task_spec *spec, uint64_t fence)
{
	if (spec->run_if || spec->run_unless)
		return (fence % 5 < 2) == (spec->run_if != NULL);
	if (!s->faults_on || fence % 5 < 2)
		return 0;
	return spec->check_every_ms && fence % 13 == 0 ? 127 : spec->check_every_ms || spec->allow_failure;
}

const char *client_flow_warnings(const struct sim *s, uint64_t fence)
{
	static const char *const details[11] = { "warn=left_files(a, b)", NULL, "warn=killed_processes; a remark", NULL,
						 "warn=killed_processes(2); warn=left_files" };

	return client_flows(s) ? details[fence % 11] : NULL;
}

int client_item_count(uint64_t fence)
{
	return (int)(fence % 7) - 1;
}

static size_t items_as_lines(uint64_t fence, int count, char ret_text[SIM_RESULT_MAX])
{
	size_t len = 0;

	for (int i = 0; i < count; i++)
		len += (size_t)snprintf(ret_text + len, SIM_RESULT_MAX - len, "%u.%d\n", (unsigned)fence, i);
	return len;
}

static size_t items_as_json(uint64_t fence, int count, char ret_text[SIM_RESULT_MAX])
{
	size_t len = (size_t)snprintf(ret_text, SIM_RESULT_MAX, "[");

	for (int i = 0; i < count; i++)
		len += (size_t)snprintf(ret_text + len, SIM_RESULT_MAX - len, "%s\"%u.%d\"", i > 0 ? "," : "",
					(unsigned)fence, i);
	return len + (size_t)snprintf(ret_text + len, SIM_RESULT_MAX - len, "]");
}

/* Each item is "FENCE.INDEX", so that it shows which attempt has listed it. */
size_t client_items(uint64_t fence, char ret_text[SIM_RESULT_MAX])
{
	const int count = client_item_count(fence);

	if (count < 0)
		return (size_t)snprintf(ret_text, SIM_RESULT_MAX, "[\"cut");
	if (count == 0 || fence % 3 == 0)
		return items_as_json(fence, count, ret_text);
	return items_as_lines(fence, count, ret_text);
}
