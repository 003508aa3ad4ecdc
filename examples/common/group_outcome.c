/* SPDX-License-Identifier: MIT */
#include "common/group_outcome.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "common/task_spec.h"
#include "common/utf8.h"

#define NAME GROUP_OUTCOME_PREFIX "NAME"
#define FAILED GROUP_OUTCOME_PREFIX "FAILED"
#define OUTCOME GROUP_OUTCOME_PREFIX "OUTCOME"

const char *group_outcome_wanted(const struct dtss_task_spec *spec)
{
	const char *group = task_spec_label(spec, DTSS_LABEL_GROUP);

	if (spec->array_of)
		return task_spec_label(spec, DTSS_LABEL_FINAL) ? group : NULL;
	return group && spec->after_group && strcmp(group, spec->after_group) == 0 ? group : NULL;
}

json_t *group_outcome_new(const struct dtss_group *group)
{
	const uint64_t *tasks = group->tasks;
	uint64_t failed = tasks[DTSS_TASK_FAILED] + tasks[DTSS_TASK_EXPIRED] + tasks[DTSS_TASK_QUARANTINED];
	const char *outcome = "succeeded";
	char count[24];

	if (failed > 0)
		outcome = "failed";
	else if (tasks[DTSS_TASK_CANCELLED] > 0)
		outcome = "cancelled";
	else if (tasks[DTSS_TASK_SKIPPED] > 0 && tasks[DTSS_TASK_SUCCEEDED] == 0)
		outcome = "skipped";
	(void)snprintf(count, sizeof count, "%llu", (unsigned long long)failed);
	return json_pack("{s:o s:s s:s s:s}", NAME, json_string_nocheck(group->name), OUTCOME, outcome, FAILED "_COUNT",
			 count, FAILED, "");
}

static unsigned long long failed_count(const json_t *outcome)
{
	return strtoull(json_string_value(json_object_get(outcome, FAILED "_COUNT")), NULL, 10);
}

/* If no task of the group has failed, the tasks that were skipped because of a failure outside it are reported instead. */
struct dtss_task_query group_outcome_query(const json_t *outcome)
{
	struct dtss_task_query query = (struct dtss_task_query){
		.size = sizeof(struct dtss_task_query),
		.states = 1U << DTSS_TASK_FAILED | 1U << DTSS_TASK_EXPIRED | 1U << DTSS_TASK_QUARANTINED,
		.limit = GROUP_OUTCOME_NAMES_MAX,
		.order = DTSS_ORDER_OLDEST,
		.flags = DTSS_FIND_NOT_RETRIED | DTSS_FIND_NO_INDICES,
		.group = json_string_value(json_object_get(outcome, NAME)),
	};

	if (failed_count(outcome) == 0) {
		query.states = 1U << DTSS_TASK_SKIPPED;
		query.flags |= DTSS_FIND_UNMET;
	}
	return query;
}

/* Each name must be one line of text. */
static void name_line(const struct dtss_task_view *task, char line[DTSS_NAME_LEN_MAX + 1])
{
	char valid[3 * DTSS_NAME_LEN_MAX + 1];

	utf8_repair(valid, task->spec->name ? task->spec->name : "");
	if (valid[0])
		(void)utf8_cut(line, DTSS_NAME_LEN_MAX + 1, valid);
	else
		(void)snprintf(line, DTSS_NAME_LEN_MAX + 1, "%llu", (unsigned long long)task->id.v);
	for (char *at = line; *at; at++)
		if ((unsigned char)*at < ' ')
			*at = ' ';
}

static int add_name(json_t *outcome, const struct dtss_task_view *task)
{
	const char *names = json_string_value(json_object_get(outcome, FAILED));
	char line[DTSS_NAME_LEN_MAX + 1];

	name_line(task, line);
	return json_object_set_new(outcome, FAILED, json_sprintf("%s%s%s", names, names[0] ? "\n" : "", line));
}

static int add_unmet(json_t *outcome, const struct dtss_task_view *task)
{
	const unsigned long long count = failed_count(outcome) + 1;

	if (count <= GROUP_OUTCOME_NAMES_MAX && add_name(outcome, task) != 0)
		return -1;
	if (json_object_set_new(outcome, FAILED "_COUNT", json_sprintf("%llu", count)) != 0)
		return -1;
	return json_object_set_new(outcome, OUTCOME, json_string("failed"));
}

static int add_task(json_t *outcome, struct dtss_task_query *query, const struct dtss_task_view *task, uint64_t reason)
{
	const int is_allowed = task->spec->allow_failure && reason != DTSS_REASON_INDEX_CANCELLED;

	if (query->flags & DTSS_FIND_UNMET) /* These are all counted, so the limit stays. */
		return add_unmet(outcome, task);
	if (task->state == DTSS_TASK_SKIPPED && task->cause == DTSS_CAUSE_LEFT_OUT) {
		query->limit = 0;
		return json_object_set_new(outcome, OUTCOME, json_string("succeeded"));
	}
	if (task->state == DTSS_TASK_SKIPPED || is_allowed)
		return 0;
	query->limit--;
	return add_name(outcome, task);
}

int group_outcome_add(json_t *outcome, struct dtss_node *node, struct dtss_task_query *query,
		      const struct dtss_answer *answer)
{
	for (size_t i = 0; i < answer->u.list.count && query->limit > 0; i++) {
		struct dtss_task_links links = { .size = sizeof links };

		(void)dtss_node_answer_links(node, i, &links);
		if (add_task(outcome, query, answer->u.list.tasks[i], links.reason) != 0)
			return -1;
	}
	query->after = answer->u.list.next;
	query->after_ns = answer->u.list.next_ns;
	/* The group's counts do not show whether its skipped tasks were left out, so a second search looks for one. */
	if (query->after == 0 && query->flags & DTSS_FIND_UNMET &&
	    strcmp(json_string_value(json_object_get(outcome, OUTCOME)), "skipped") == 0) {
		query->flags &= ~(uint32_t)DTSS_FIND_UNMET;
		query->after_ns = 0;
		return 1;
	}
	return query->limit > 0 && query->after != 0;
}
