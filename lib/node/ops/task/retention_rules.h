/* SPDX-License-Identifier: MIT */
#ifndef DTSS_NODE_RETENTION_RULES_H
#define DTSS_NODE_RETENTION_RULES_H

#include <dtss/retention.h>

/* What the rules of a retention policy mean. */

/* Copies a caller's policy, which may be NULL, but not its rules. Returns 0, DTSS_E_INVALID or DTSS_E_TOO_BIG. */
int retention_import(struct dtss_retention *ret, const struct dtss_retention *from);
/* Returns the index of the rule that governs a task, or rule_count if none does. queue is NULL for one that no rule names. */
size_t retention_rule_of(const struct dtss_retention *policy, const char *queue, uint32_t state);
/* Returns 1 if the rule lets tasks in this state grow older than the default does. */
int retention_rule_exceeds_default(const struct dtss_retention_rule *rule, uint32_t state);
/* Returns 1 if the policy keeps the records of runs longer, or more of them, than the default does. */
int retention_runs_exceed_default(const struct dtss_retention *policy);

/*
 * retention.c: the size limit of a store that is not bounded must not remove what the node's policy keeps longer than the default
 * does. A node without a policy keeps everything.
 */
int node_retention_protects(const struct dtss_node *n, const char *queue, uint32_t state);
/* retention.c: returns the set of states in which any task is not protected. */
uint32_t node_retention_unprotected_states(const struct dtss_node *n);
/* retention.c: returns 1 if the records of runs are protected. */
int node_retention_protects_runs(const struct dtss_node *n);
/* retention.c: returns 1 if the program has exempted the task from its age limit. */
int node_retention_guards(const struct dtss_node *n, const struct dtss_task_view *task);
/* prune.c: returns 1 if the size limit must not remove such a task. */
int node_prune_protects(const struct dtss_node *n, const char *queue, uint32_t state);
/* prune.c: returns 1 if the size limit spares a task that the program guards. It then counts the bytes against their share. */
int node_prune_spares_guarded(struct dtss_node *n, const struct dtss_task_view *task, uint64_t bytes);

#endif
