/* SPDX-License-Identifier: MIT */
#include "common/json/json_forecast.h"

#define COUNT(structure, member, sentence)                                                                             \
	{                                                                                                              \
		.name = #member, .kind = &kind_number, JSON_AT(structure, member), .flags = JSON_THERE,                \
		.about = (sentence)                                                                                    \
	}
#define PART(structure, member, shape, sentence)                                                                       \
	{                                                                                                              \
		.name = #member, .kind = &kind_object, JSON_AT(structure, member), .of = &(shape),                     \
		.flags = JSON_THERE, .about = (sentence)                                                               \
	}

/* ---- an estimate ---- */

#define TIME(title, member) .name = (title), .kind = &kind_time_ms, JSON_AT(struct dtss_time_range, member)
static const struct json_field range_fields[] = {
	{ TIME("earliest", earliest_ns) },
	{ TIME("likely", likely_ns) },
	{ TIME("latest", latest_ns) },
};
static const struct json_shape range = { JSON_SHAPE("TimeRange", range_fields, struct dtss_time_range), .tolerant = 1 };

#define WORD(name, value, text) [value] = (text),
static const char *const status_names[] = { DTSS_ETA_STATUS_MAP(WORD) };
static const char *const state_names[] = { DTSS_TASK_STATE_MAP(WORD) };
static const struct json_words statuses = { status_names, DTSS_ETA_ESTIMATED, DTSS_ETA_STATUSES };
static const struct json_words states = { state_names, DTSS_TASK_BLOCKED, DTSS_TASK_STATES };

#define ETA(title, member) .name = (title), JSON_AT(struct dtss_eta, member)
static const struct json_field eta_fields[] = {
	{ ETA("id", task), .kind = &kind_number, .flags = JSON_THERE },
	{ ETA("state", state), .kind = &kind_word, .words = &states, .flags = JSON_THERE },
	{ ETA("status", status), .kind = &kind_word, .words = &statuses, .flags = JSON_THERE,
	  .about = "How much of the estimate is known; see dtss_planning(7)" },
	{ ETA("text", text), .kind = &kind_text, .flags = JSON_THERE,
	  .about = "The basis of the estimate, or the reason why a part of it is missing" },
	COUNT(struct dtss_eta, samples, "Number of earlier tasks of the same name whose durations were used"),
	{ ETA("now", now_ns), .kind = &kind_time_ms, .flags = JSON_THERE, .about = "The scheduler's clock" },
	{ ETA("start", start), .kind = &kind_object, .of = &range, .about = "Absent if there is no estimate" },
	{ ETA("finish", finish), .kind = &kind_object, .of = &range, .about = "Absent if there is no estimate" },
};
const struct json_shape json_eta = { JSON_SHAPE("Eta", eta_fields, struct dtss_eta), .tolerant = 1 };

/* ---- the request for a replay ---- */

static const char *const policy_names[] = { NULL, "least_load", "round_robin", "pack" };
static const struct json_words policies = { policy_names, 1 + DTSS_PLACE_LEAST_LOAD, 1 + DTSS_PLACE_PACK + 1 };

static int weight_take(struct problem *p, json_t *object, const struct json_field *field, const char *text)
{
	if (kind_resources.take(p, object, field, text) == 0)
		return 0;
	return problem_set(p, DTSS_E_INVALID, "expected QUEUE=WEIGHT with a positive integer, such as batch=2");
}

#define WANTED(title, member) .name = (title), JSON_AT(struct json_what_if, member)
static const struct json_field what_if_fields[] = {
	{ WANTED("since", since), .kind = &kind_text, .min = 1,
	  .about = "Start of the period: an RFC 3339 time, or an age such as 12h (default: 1d)",
	  .option = { "since", "TIME", "replay from TIME: an RFC 3339 time, or an age such as 12h (default: 1d)" } },
	{ WANTED("until", until), .kind = &kind_text, .min = 1, .about = "End of the period (default: now)",
	  .option = { "until", "TIME", "replay only the tasks that were submitted before TIME (default: now)" } },
	{ WANTED("add_workers", change.add_workers), .kind = &kind_number, .max = DTSS_WHAT_IF_WORKERS_MAX,
	  .about = "Number of workers to add", .option = { "add-workers", "NUMBER", "add NUMBER workers" } },
	{ WANTED("like", change.like), .kind = &kind_text, .min = 1,
	  .about = "Worker of which the added workers are copies (default: the one with the most slots)",
	  .option = { "like", "WORKER",
		      "make the added workers copies of WORKER (default: the one with the most slots)" } },
	{ .name = "without",
	  .kind = &kind_texts,
	  JSON_MANY(struct json_what_if, change.without, change.without_count),
	  .about = "Names of workers to leave out",
	  .option = { "without", "WORKER", "simulate without WORKER (repeatable)" } },
	{ .name = "weights",
	  .kind = &kind_resources,
	  .take = weight_take,
	  JSON_MANY(struct json_what_if, change.weights, change.weight_count),
	  .about = "New weight of each named queue",
	  .option = { "weight", "QUEUE=WEIGHT", "give QUEUE this weight; see dtss_fairness(7) (repeatable)" } },
	{ WANTED("policy", policy), .kind = &kind_word, .words = &policies, .about = "Placement policy to use instead",
	  .option = { "policy", "POLICY", "use the placement policy least_load, round_robin or pack" } },
};
const struct json_shape json_what_if = { JSON_SHAPE("WhatIfRequest", what_if_fields, struct json_what_if) };

/* ---- the result of a replay ---- */

static const struct json_field waits_fields[] = {
	COUNT(struct dtss_waits, started, "Number of tasks that the times describe"),
	COUNT(struct dtss_waits, never_started, "Number of tasks that found no worker"),
	COUNT(struct dtss_waits, mean_ms, NULL),
	COUNT(struct dtss_waits, median_ms, NULL),
	COUNT(struct dtss_waits, p90_ms, NULL),
	COUNT(struct dtss_waits, p99_ms, NULL),
	COUNT(struct dtss_waits, max_ms, NULL),
};
static const struct json_shape waits = { JSON_SHAPE("Waits", waits_fields, struct dtss_waits), .tolerant = 1 };

static const struct json_field scenario_fields[] = {
	COUNT(struct dtss_scenario, workers, NULL),
	COUNT(struct dtss_scenario, slots, NULL),
	COUNT(struct dtss_scenario, span_ms, "Time from the first ready task to the end of the last attempt"),
	COUNT(struct dtss_scenario, utilisation_permille, "Share of the slots in use during that time, in thousandths"),
	PART(struct dtss_scenario, waits, waits, "Times from being ready to the first assignment"),
};
static const struct json_shape scenario = { JSON_SHAPE("Scenario", scenario_fields, struct dtss_scenario),
					    .tolerant = 1 };

static const struct json_field queue_fields[] = {
	{ .name = "queue",
	  .kind = &kind_text,
	  JSON_AT(struct dtss_queue_waits, queue),
	  .about = "Absent in the entry for all queues beyond the first 64" },
	PART(struct dtss_queue_waits, recorded, waits, NULL),
	PART(struct dtss_queue_waits, before, waits, NULL),
	PART(struct dtss_queue_waits, after, waits, NULL),
};
static const struct json_shape queue = { JSON_SHAPE("QueueWaits", queue_fields, struct dtss_queue_waits),
					 .tolerant = 1 };

#define RESULT(title, member) .name = (title), JSON_AT(struct dtss_what_if_result, member)
static const struct json_field result_fields[] = {
	{ RESULT("since", since_ns), .kind = &kind_time_ms, .flags = JSON_THERE },
	{ RESULT("until", until_ns), .kind = &kind_time_ms, .flags = JSON_THERE },
	COUNT(struct dtss_what_if_result, left_out,
	      "Number of tasks that were not replayed, because they have not started"),
	{ RESULT("like", like), .kind = &kind_text, .about = "Worker of which the added workers are copies" },
	PART(struct dtss_what_if_result, recorded, scenario, "The real times, with the workers and slots of before"),
	PART(struct dtss_what_if_result, before, scenario, "The replay with the current workers and settings"),
	PART(struct dtss_what_if_result, after, scenario, "The replay with the changes"),
	{ .name = "queues",
	  .kind = &kind_objects,
	  JSON_MANY(struct dtss_what_if_result, queues, queue_count),
	  .of = &queue,
	  .flags = JSON_THERE },
};
const struct json_shape json_what_if_result = { JSON_SHAPE("WhatIfResponse", result_fields, struct dtss_what_if_result),
						.tolerant = 1 };
