/* SPDX-License-Identifier: MIT */
#ifndef DTSS_CODEC_QUEUE_POLICY_H
#define DTSS_CODEC_QUEUE_POLICY_H

#include <dtss/share.h>
#include "codec/wire.h"

/* This label lists the values that a task got as defaults, as in "cpu=1000,retries=2". */
#define QUEUE_DEFAULTS_LABEL "dtss:defaults"

#define QUEUE_RULES (DTSS_QUEUE_DEFAULT_RETRIES + 1)
#define QUEUE_RULES_ALL ((UINT64_C(1) << QUEUE_RULES) - 1)
#define QUEUE_POLICY_BYTES (16 + 8 * QUEUE_RULES)
#define QUEUE_POLICY_NEWS 1  /* in the stored settings of a queue */
#define QUEUE_RETRIES_NEWS 2 /* likewise: the policy has default retries */

static inline int queue_policy_has(const struct dtss_queue_policy *policy, int rule)
{
	return (policy->set >> rule & 1) != 0;
}

const char *queue_rule_name(int rule); /* as in JSON */
/* Checks each rule of a change by itself. fields is enum dtss_share_field. DTSS_E_INVALID. */
int queue_policy_check(const struct dtss_queue_policy *policy, uint64_t fields, struct dtss_problem *ret_problem);
void queue_policy_put(struct wire_out *out, const struct dtss_queue_policy *policy);
void queue_policy_get(struct wire_in *in, struct dtss_queue_policy *ret_policy);

#endif
