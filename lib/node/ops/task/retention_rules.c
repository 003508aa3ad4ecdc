/* SPDX-License-Identifier: MIT */
#include "node/ops/task/retention_rules.h"

#include <string.h>
#include "node/ops/ops.h"

#define RETENTION_ENDED                                                                                                \
	(1u << DTSS_TASK_SUCCEEDED | 1u << DTSS_TASK_FAILED | 1u << DTSS_TASK_CANCELLED | 1u << DTSS_TASK_SKIPPED |    \
	 1u << DTSS_TASK_EXPIRED | 1u << DTSS_TASK_QUARANTINED)

int retention_import(struct dtss_retention *ret, const struct dtss_retention *from)
{
	int rc;

	memset(ret, 0, sizeof *ret);
	rc = from != NULL ? size_import(ret, sizeof *ret, from) : 0;
	if (rc != 0)
		return rc;
	if (ret->rule_count > DTSS_RETENTION_RULES_MAX || ret->run_age_ms > INT64_MAX / NS_PER_MS)
		return DTSS_E_TOO_BIG;
	if (ret->rule_count > 0 && ret->rules == NULL)
		return DTSS_E_INVALID;
	for (size_t i = 0; i < ret->rule_count; i++) {
		const struct dtss_retention_rule *rule = &ret->rules[i];

		if ((rule->states & ~RETENTION_ENDED) != 0 || rule->reserved != 0)
			return DTSS_E_INVALID;
		if (rule->age_ms > DTSS_DURATION_MS_MAX)
			return DTSS_E_TOO_BIG;
	}
	return 0;
}

static uint32_t retention_states(const struct dtss_retention_rule *rule)
{
	return rule->states != 0 ? rule->states : RETENTION_ENDED;
}

static int retention_matches(const struct dtss_retention_rule *rule, const char *queue, uint32_t state)
{
	const int has_queue = rule->queue == NULL || (queue != NULL && strcmp(rule->queue, queue) == 0);

	return has_queue && (retention_states(rule) >> state & 1) != 0;
}

/* Both rules match the same task. A queue is more specific than any set of states. */
static int retention_is_more_specific(const struct dtss_retention_rule *a, const struct dtss_retention_rule *b)
{
	if ((a->queue == NULL) != (b->queue == NULL))
		return a->queue != NULL;
	return retention_states(a) != retention_states(b) && (retention_states(a) & ~retention_states(b)) == 0;
}

/* The limit 0 stands for no limit. */
static int retention_limit_covers(uint64_t a, uint64_t b)
{
	return a == 0 || (b != 0 && a >= b);
}

static int retention_keeps_as_much(const struct dtss_retention_rule *a, const struct dtss_retention_rule *b)
{
	return retention_limit_covers(a->age_ms, b->age_ms) && retention_limit_covers(a->count_max, b->count_max) &&
	       retention_limit_covers(a->bytes_max, b->bytes_max);
}

/* A later rule that is more specific states an exception. Any other conflicts with the earlier one, and may only extend it. */
size_t retention_rule_of(const struct dtss_retention *policy, const char *queue, uint32_t state)
{
	const struct dtss_retention_rule *chosen = NULL;

	for (size_t i = 0; i < policy->rule_count; i++) {
		const struct dtss_retention_rule *rule = &policy->rules[i];

		if (!retention_matches(rule, queue, state))
			continue;
		if (chosen == NULL || retention_is_more_specific(rule, chosen) || retention_keeps_as_much(rule, chosen))
			chosen = rule;
	}
	return chosen != NULL ? (size_t)(chosen - policy->rules) : policy->rule_count;
}

int retention_rule_exceeds_default(const struct dtss_retention_rule *rule, uint32_t state)
{
	const uint64_t default_ms = state == DTSS_TASK_SUCCEEDED ? DTSS_SUCCEEDED_AGE_MS_DEFAULT :
								   DTSS_UNSUCCESSFUL_AGE_MS_DEFAULT;

	return !retention_limit_covers(default_ms, rule->age_ms);
}

int retention_runs_exceed_default(const struct dtss_retention *policy)
{
	return policy->run_age_ms > DTSS_RUN_AGE_MS_DEFAULT || policy->run_count_max > DTSS_RUN_COUNT_DEFAULT;
}

static int retention_queue_exceeds_default(const struct dtss_retention *policy, const char *queue)
{
	for (uint32_t state = DTSS_TASK_SUCCEEDED; state < DTSS_TASK_STATES; state++) {
		const size_t i = retention_rule_of(policy, queue, state);

		if (i == policy->rule_count || retention_rule_exceeds_default(&policy->rules[i], state))
			return 1;
	}
	return 0;
}

int dtss_retention_exceeds_default(const struct dtss_retention *retention)
{
	struct dtss_retention policy;
	const int rc = retention_import(&policy, retention);

	if (rc != 0)
		return rc;
	for (size_t i = 0; i < policy.rule_count; i++)
		if (retention_queue_exceeds_default(&policy, policy.rules[i].queue))
			return 1;
	return retention_queue_exceeds_default(&policy, NULL) || retention_runs_exceed_default(&policy);
}
