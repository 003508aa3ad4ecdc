/* SPDX-License-Identifier: MIT */
#ifndef COMMON_GROUP_OUTCOME_H
#define COMMON_GROUP_OUTCOME_H

#include <dtss.h>
#include <jansson.h>

#define GROUP_OUTCOME_PREFIX "DTSS_GROUP_" /* of the variables' names */
#define GROUP_OUTCOME_NAMES_MAX 100

/*
 * The environment variables that tell a group's final tasks how it ended. The node is asked twice: for the group's counts,
 * and with group_outcome_query() for its failed tasks.
 */
/* Returns the name of the task's group if the task, or its array, waits for that group; otherwise NULL. */
const char *group_outcome_wanted(const struct dtss_task_spec *spec);
/* Returns an object of strings, or NULL without memory. */
json_t *group_outcome_new(const struct dtss_group *group);
struct dtss_task_query group_outcome_query(const json_t *outcome);
/* Adds the response to that query, and advances it. Returns 1 if it must be sent again, 0 if not, or -1 without memory. */
int group_outcome_add(json_t *outcome, struct dtss_node *node, struct dtss_task_query *query,
		      const struct dtss_answer *answer);

#endif
