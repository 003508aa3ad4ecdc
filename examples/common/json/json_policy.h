/* SPDX-License-Identifier: MIT */
#ifndef COMMON_JSON_POLICY_H
#define COMMON_JSON_POLICY_H

#include "common/json/json.h"

/* The rules of a queue's policy. Each field is at a struct dtss_queue_policy, and its bit is the enum dtss_queue_rule. */
extern const struct json_kind kind_queue_rule;

/* X(member, rule, min, max, option, value, help, description) */
#define JSON_QUEUE_RULES(X)                                                                                            \
	X("default_cpu", DTSS_QUEUE_DEFAULT_CPU, 1, DTSS_RESOURCE_AMOUNT_MAX, "default-cpus", "NUMBER",                \
	  "CPUs of a task without --cpus (default: 1 if there is a cap)",                                              \
	  "Thousandths of a CPU for a task that requests none")                                                        \
	X("max_cpu", DTSS_QUEUE_MAX_CPU, 1, DTSS_RESOURCE_AMOUNT_MAX, "max-cpus", "NUMBER",                            \
	  "refuse tasks that request more CPUs", "Cap on the CPUs of a task, in thousandths")                          \
	X("default_memory", DTSS_QUEUE_DEFAULT_MEMORY, 1, DTSS_RESOURCE_AMOUNT_MAX, "default-mem", "SIZE",             \
	  "memory of a task without --mem (default: the cap)", "Bytes of memory for a task that requests none")        \
	X("max_memory", DTSS_QUEUE_MAX_MEMORY, 1, DTSS_RESOURCE_AMOUNT_MAX, "max-mem", "SIZE",                         \
	  "refuse tasks that request more memory", "Cap on the memory of a task, in bytes")                            \
	X("default_gpu", DTSS_QUEUE_DEFAULT_GPU, 1, DTSS_RESOURCE_AMOUNT_MAX, "default-gpus", "N",                     \
	  "GPUs of a task without --gpus", "GPUs for a task that requests none")                                       \
	X("max_gpu", DTSS_QUEUE_MAX_GPU, 0, DTSS_RESOURCE_AMOUNT_MAX, "max-gpus", "N",                                 \
	  "refuse tasks that request more GPUs; N may be 0", "Cap on the GPUs of a task")                              \
	X("default_timeout_ms", DTSS_QUEUE_DEFAULT_TIMEOUT, 1, DTSS_DURATION_MS_MAX, "default-timeout", "DURATION",    \
	  "timeout of a task without --timeout (default: the cap)", "Timeout of a task that has none")                 \
	X("max_timeout_ms", DTSS_QUEUE_MAX_TIMEOUT, 1, DTSS_DURATION_MS_MAX, "max-timeout", "DURATION",                \
	  "refuse tasks with a longer timeout", "Cap on the timeout of a task")                                        \
	X("default_priority", DTSS_QUEUE_DEFAULT_PRIORITY, INT32_MIN, INT32_MAX, "default-priority", "N",              \
	  "priority of a task without --priority", "Priority of a task whose priority is 0")                           \
	X("max_priority", DTSS_QUEUE_MAX_PRIORITY, INT32_MIN, INT32_MAX, "max-priority", "N",                          \
	  "refuse tasks with a higher priority", "Cap on the priority of a task")                                      \
	X("default_retries", DTSS_QUEUE_DEFAULT_RETRIES, 1, DTSS_ATTEMPTS_MAX - 1, "default-retries", "N",             \
	  "retries of a task without --retries", "Retries of a task that has none")                                    \
	X("fair_by", DTSS_QUEUE_FAIR_BY_OWNER, 1, 1, "fair-by", "owner",                                               \
	  "share the queue equally between owners (tokens); see dtss_fairness(7)",                                     \
	  "With the value owner, the queue is shared by owner and dominant resource")

/* Writes the policy in a queue's JSON object as options of dtss queue set, such as "--max-mem 8G". Returns text. */
const char *json_policy_text(const json_t *queue, char *text, size_t cap);

#endif
