/* SPDX-License-Identifier: MIT */
#include "codec/body/queue_policy.h"
#include "codec/problem.h"

/* A queue's policy has the same encoding in requests, responses, traces and stored settings. */
static const struct {
	char name[20];
	int64_t min, max;
	char expected[40];
} queue_rules[QUEUE_RULES] = {
	{ "default_cpu", 1, DTSS_RESOURCE_AMOUNT_MAX, "1 to 2^52" },
	{ "max_cpu", 1, DTSS_RESOURCE_AMOUNT_MAX, "1 to 2^52" },
	{ "default_memory", 1, DTSS_RESOURCE_AMOUNT_MAX, "1 to 2^52" },
	{ "max_memory", 1, DTSS_RESOURCE_AMOUNT_MAX, "1 to 2^52" },
	{ "default_gpu", 1, DTSS_RESOURCE_AMOUNT_MAX, "1 to 2^52" },
	{ "max_gpu", 0, DTSS_RESOURCE_AMOUNT_MAX, "0 to 2^52" },
	{ "default_timeout_ms", 1, DTSS_DURATION_MS_MAX, "1 to DTSS_DURATION_MS_MAX" },
	{ "max_timeout_ms", 1, DTSS_DURATION_MS_MAX, "1 to DTSS_DURATION_MS_MAX" },
	{ "default_priority", INT32_MIN, INT32_MAX, "a signed 32-bit integer" },
	{ "max_priority", INT32_MIN, INT32_MAX, "a signed 32-bit integer" },
	{ "fair_by", 1, 1, "the value 1" },
	{ "default_retries", 1, DTSS_ATTEMPTS_MAX - 1, "1 to 999" },
};

const char *queue_rule_name(int rule)
{
	return queue_rules[rule].name;
}

int queue_policy_check(const struct dtss_queue_policy *policy, uint64_t fields, struct dtss_problem *ret_problem)
{
	const uint64_t named = policy->set | policy->remove;

	if (named > QUEUE_RULES_ALL || (policy->set & policy->remove) != 0)
		return problem_say(ret_problem, DTSS_E_INVALID, "policy", "known rules, each either set or removed", 0);
	if ((named != 0) != ((fields & DTSS_SHARE_POLICY) != 0))
		return problem_say(ret_problem, DTSS_E_INVALID, "policy",
				   "rules if and only if \"fields\" has DTSS_SHARE_POLICY", 0);
	for (int rule = 0; rule < (int)(sizeof policy->values / sizeof *policy->values); rule++) {
		const int64_t value = policy->values[rule];
		const int is_set = rule < QUEUE_RULES && queue_policy_has(policy, rule);

		if (!is_set && value != 0)
			return problem_say(ret_problem, DTSS_E_INVALID, "policy",
					   "the value 0 for each rule that is not in \"set\"", 0);
		if (is_set && (value < queue_rules[rule].min || value > queue_rules[rule].max))
			return problem_say(ret_problem, DTSS_E_INVALID, queue_rules[rule].name,
					   queue_rules[rule].expected, 0);
	}
	return 0;
}

void queue_policy_put(struct wire_out *out, const struct dtss_queue_policy *policy)
{
	wire_put64(out, policy->set);
	wire_put64(out, policy->remove);
	for (int rule = 0; rule < QUEUE_RULES; rule++)
		if (queue_policy_has(policy, rule))
			wire_put64(out, (uint64_t)policy->values[rule]);
}

void queue_policy_get(struct wire_in *in, struct dtss_queue_policy *ret_policy)
{
	struct dtss_problem problem;

	*ret_policy = (struct dtss_queue_policy){ .set = wire_get64(in) };
	ret_policy->remove = wire_get64(in);
	for (int rule = 0; rule < QUEUE_RULES; rule++)
		if (queue_policy_has(ret_policy, rule))
			ret_policy->values[rule] = (int64_t)wire_get64(in);
	(void)wire_in_range(in, queue_policy_check(ret_policy, DTSS_SHARE_POLICY, &problem) == 0, 1, 1);
}
