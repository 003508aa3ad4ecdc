/* SPDX-License-Identifier: MIT */
#include "support/codec/codec_samples.h"
#include "support/codec/link_samples.h"

/* 2023-11-14T22:13:20Z */
#define SAMPLE_NS INT64_C(1700000000000000000)

static const dtss_task_id ids[] = { { 42 }, { 17 } };
static const uint8_t known[] = { 0, 1 };

static const struct dtss_attempt_view attempts[] = {
	{ 1,
	  DTSS_ATTEMPT_ENDED,
	  90,
	  "worker-002",
	  1700000000001,
	  SAMPLE_NS + 1,
	  SAMPLE_NS + 2,
	  SAMPLE_NS + 3,
	  { DTSS_CAUSE_TIMEOUT, -1, 9, 2, "took too long" } },
	{ 2,
	  DTSS_ATTEMPT_STOPPING,
	  91,
	  "worker-001",
	  1700000000000,
	  SAMPLE_NS + 4,
	  SAMPLE_NS + 5,
	  SAMPLE_NS + 6,
	  { DTSS_CAUSE_EXIT, 1, 15, 4, "stopped" } },
};

static const struct dtss_task_view task = {
	.id = { 42 },
	.retry_of = { 41 },
	.state = DTSS_TASK_CANCELLED,
	.cause = DTSS_CAUSE_CANCEL,
	.failed_count = 3,
	.lost_count = 2,
	.stopping = 1,
	.created_ns = SAMPLE_NS,
	.started_ns = SAMPLE_NS + 2,
	.finished_ns = SAMPLE_NS + 7,
	.due_ns = SAMPLE_NS + 8,
	.spec = &sample_spec,
	.attempts = attempts,
	.attempt_count = 2,
};
static const struct dtss_task_spec short_spec = { .size = sizeof short_spec, .name = "short" };
static const struct dtss_task_view waiting = {
	.id = { 43 }, .state = DTSS_TASK_READY, .created_ns = SAMPLE_NS + 9, .spec = &short_spec
};
static const struct dtss_task_view *const tasks[] = { &task, &waiting };

static const struct dtss_task_links links[] = {
	{ .size = sizeof links[0] }, { .size = sizeof links[0], .retried_by = { 51 }, .culprit = { 52 }, .known = 1 }
};

static const struct dtss_many_done many = { sizeof many, 100, 90, 8, 4712, SAMPLE_NS, 4711, 1, 0, 0 };

static const struct dtss_explanation explanation = {
	sizeof explanation, DTSS_WHY_NO_TAG, 7, "gpuu", "gpu", { 41 }, 2, "no worker has tag \"gpuu\""
};
static const struct dtss_eta eta = { .size = sizeof eta,
				     .task = { 49 },
				     .status = DTSS_ETA_ESTIMATED,
				     .state = DTSS_TASK_READY,
				     .samples = 3,
				     .now_ns = SAMPLE_NS,
				     .start = { SAMPLE_NS + 1, SAMPLE_NS + 2, SAMPLE_NS + 3 },
				     .finish = { SAMPLE_NS + 4, SAMPLE_NS + 5, SAMPLE_NS + 6 },
				     .text = "based on the last 3 tasks with the same name" };

static const char *const tags[] = { "gpu", "linux" };
static const struct dtss_resource resources[] = { { "mem", 1ULL << 33 }, { "gpu", 2 } };
static const struct dtss_worker_view workers[] = {
	{ .name = "worker-001",
	  .number = 3,
	  .incarnation = 1700000000000,
	  .kind = DTSS_WORKER_AGENT,
	  .status = DTSS_WORKER_SUSPICIOUS,
	  .draining = 1,
	  .cordoned = 1,
	  .stopping = 1,
	  .max_tasks = 30,
	  .used = 2,
	  .leased = 3,
	  .address = "192.0.2.7:9000",
	  .tags = tags,
	  .tag_count = 2,
	  .resources = resources,
	  .resource_count = 2,
	  .last_seen_ns = SAMPLE_NS,
	  .skew_ns = -1500 },
	{ .name = "worker-002", .number = 4, .kind = DTSS_WORKER_PLACEMENT, .status = DTSS_WORKER_OFFLINE },
};

static const struct dtss_stats stats = {
	.size = sizeof stats,
	.live = { 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13 },
	.totals = { 21, 22, 23, 24, 25, 26, 27, 28, 29, 30, 31, 32, 33 },
	.workers = { 41, 42, 43, 44 },
	.grants = 51,
	.retries = 52,
	.losses = 53,
	.fenced = 54,
	.placements = 55,
	.slots = 56,
	.used = 57,
	.seq = 58,
	.epoch = 59,
};

static const struct dtss_event events[] = {
	{ 300, 42, 91, 3, 1700000000000, SAMPLE_NS, DTSS_EVENT_TASK, 2, DTSS_TASK_RUNNING, DTSS_TASK_FAILED,
	  DTSS_CAUSE_EXIT, 0 },
	{ 301, 42, 0, 0, 0, -1, DTSS_EVENT_RETIRED, 0, 0, 0, 0, 0 },
	{ 302, 43, 0, 0, 0, -1, DTSS_EVENT_HEARD, 0, 0, 0, 0, 0 },
	{ 303, 44, 0, 0, 0, -1, DTSS_EVENT_REMOVED, 0, 0, 0, 0, 0 },
};
static const char alice[] = "alice", bob[] = "bob";
static const char *const actors[] = { alice, NULL, alice, bob };

static const struct dtss_schedule schedule = LINK_SAMPLE_SCHEDULE(&short_spec);
static const struct dtss_schedule deployed = {
	.size = sizeof deployed, .name = "deploy", .signal = "deployed", .task = &short_spec
};
static const struct dtss_schedule_view schedules[] = {
	{ sizeof schedules[0],
	  &schedule,
	  1,
	  DTSS_SLOT_PAUSED,
	  SAMPLE_NS,
	  SAMPLE_NS + 1,
	  SAMPLE_NS + 2,
	  { 42 },
	  SAMPLE_NS + 3,
	  6,
	  7 },
	{ .size = sizeof schedules[0], .schedule = &deployed },
};

static const struct dtss_group groups[] = {
	{ sizeof groups[0], "nightly", 1, 1, { 9, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12 } },
	{ .size = sizeof groups[0], .name = "flac" },
};

static const struct dtss_queue_view queue = { sizeof queue, "night", 1, 2, 3, 4000, 5, 6, 7, 8, 9, 10, { 0 }, { 0 } };
static const struct dtss_queue_counts queues[] = { { "night", { 9, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12 }, &queue } };
static const struct dtss_limit_view limit = { sizeof limit, "db", "alice", 6, 1, 2, 3, 4000, 5, 6, 7, 8 };
static const struct dtss_limit_view plain_limit = { .size = sizeof plain_limit, .key = "gpu" };
static const struct dtss_limit_view *const limits[] = { &limit, &plain_limit };

static const struct dtss_parameter parameters[] = { { "day", "monday", DTSS_PARAMETER_SET },
						    { "table", "", DTSS_PARAMETER_FIXED } };
static const char *const selected[] = { "load", "report" };
static const struct dtss_run run = {
	.size = sizeof run,
	.name = "etl/42",
	.workflow = "etl",
	.schedule = "nightly",
	.owner = "alice",
	.queue = "night",
	.local_time = "2027-01-05T03:00:00+01:00",
	.id = 42,
	.scheduled_ns = SAMPLE_NS,
	.trigger = DTSS_TRIGGER_BACKFILL,
	.state = DTSS_RUN_FAILED,
	.flags = DTSS_RUN_REMOVED,
	.tries = 3,
	.version = 0x0123456789abcdef,
	.tasks = { 78, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12 },
	.unmet = 4,
	.allowed = 2,
	.commit = "4fe6486d-dirty",
	.handlers = 1,
	.created_ns = SAMPLE_NS + 1,
	.first_started_ns = SAMPLE_NS + 2,
	.first_finished_ns = SAMPLE_NS + 3,
	.started_ns = SAMPLE_NS + 4,
	.finished_ns = SAMPLE_NS + 5,
	.parameters = parameters,
	.parameter_count = 2,
	.selected = selected,
	.selected_count = 2,
};
static const struct dtss_run *const runs[] = { &run };
static const struct dtss_workflow workflow = { sizeof workflow, "etl",  "tasks: {}\n", parameters, 2,
					       "Loads sales.",  "shop", "4fe6486d" };
static const struct dtss_run_page run_page = { sizeof run_page,    runs,      1,    SAMPLE_NS, 42, 5,
					       0xfedcba9876543210, &workflow, NULL, 0 };

static const struct dtss_wait_result verdict = { sizeof verdict, DTSS_VERDICT_MESSAGE, 0, 4, "true", 4, 1700 };
static const dtss_task_id awaited[] = { { 51 }, { 52 } };
static const struct dtss_pending_wait pending[] = { { "#receive/go#1", "go", NULL, 0, SAMPLE_NS, SAMPLE_NS + 1 },
						    { "#jobs/0#1", NULL, awaited, 2, SAMPLE_NS, 0 } };
static const struct dtss_unread_message unread[] = { { 4, "stop", SAMPLE_NS, "true", 4 },
						     { 5, "stop", SAMPLE_NS + 1, NULL, 0 } };
static const struct dtss_mailbox mailbox = { sizeof mailbox, pending, 2, unread, 2 };
static const struct dtss_values_page values_page = { sizeof values_page,  1ULL << 33,   3, 1, 1,
						     DTSS_TASK_SUCCEEDED, "1\n\"a\"\n", 6 };

#define ANSWER(answer_type, ...)                                                                                       \
	[answer_type] = { .answer = { .size = sizeof(struct dtss_answer),                                              \
				      .token = UINT64_C(0x1122334455667700) + (answer_type),                           \
				      .type = answer_type,                                                             \
				      __VA_ARGS__ } }
#define LINKED(answer_type, tasks, ...)                                                                                \
	[answer_type] = { .answer = { .size = sizeof(struct dtss_answer),                                              \
				      .token = UINT64_C(0x1122334455667700) + (answer_type),                           \
				      .type = answer_type,                                                             \
				      __VA_ARGS__ },                                                                   \
			  .links = links + 2 - (tasks),                                                                \
			  .link_count = tasks }

static const struct answer_held answers[LINK_TYPES_END] = {
	LINKED(DTSS_REQUEST_SUBMIT, 2, .u.submit = { ids, known, 2, { 0 } }),
	ANSWER(DTSS_REQUEST_CANCEL, .u.cancel = { 1 }),
	LINKED(DTSS_REQUEST_RETRY, 1, .u.retry = { 43 }),
	ANSWER(DTSS_REQUEST_CHECK, .u.retry = { 0 }),
	ANSWER(DTSS_REQUEST_PRIORITY, .u.retry = { 0 }),
	ANSWER(DTSS_REQUEST_PROMOTE, .u.retry = { 0 }),
	ANSWER(DTSS_REQUEST_TIMEOUT, .u.retry = { 0 }),
	ANSWER(DTSS_REQUEST_HOLD, .u.retry = { 0 }),
	ANSWER(DTSS_REQUEST_RELEASE, .u.retry = { 0 }),
	LINKED(DTSS_REQUEST_GET, 1, .u.task = &task),
	LINKED(DTSS_REQUEST_LIST, 2, .u.list = { tasks, 2, 44, 0 }),
	LINKED(DTSS_REQUEST_EXPLAIN, 1, .u.explanation = &explanation),
	ANSWER(DTSS_REQUEST_HEARTBEAT, .u.retry = { 0 }),
	ANSWER(DTSS_REQUEST_DESCRIBE_WORKER, .u.retry = { 0 }),
	ANSWER(DTSS_REQUEST_PLACE, .u.placement = { "worker-001", "192.0.2.7:9000" }),
	ANSWER(DTSS_REQUEST_DRAIN, .u.retry = { 0 }),
	ANSWER(DTSS_REQUEST_CORDON, .u.retry = { 0 }),
	ANSWER(DTSS_REQUEST_UNCORDON, .u.retry = { 0 }),
	ANSWER(DTSS_REQUEST_FORGET, .u.retry = { 0 }),
	ANSWER(DTSS_REQUEST_WORKERS, .u.workers = { workers, 2, NULL, NULL }),
	ANSWER(DTSS_REQUEST_STATS, .u.stats = &stats),
	ANSWER(DTSS_REQUEST_LOG_APPEND, .u.log = { .offset = 1ULL << 33 }),
	ANSWER(DTSS_REQUEST_LOG_READ, .u.log = { 1ULL << 33, "not found\n", 10, 2, 1 }),
	ANSWER(DTSS_REQUEST_EVENTS, .u.events = { events, actors, 4, 310 }),
	LINKED(DTSS_REQUEST_FIND, 2, .u.list = { tasks, 2, 44, SAMPLE_NS }),
	ANSWER(DTSS_REQUEST_REMOVE, .u.retry = { 0 }),
	ANSWER(DTSS_REQUEST_MANY, .u.many = &many),
	ANSWER(DTSS_REQUEST_ETA, .u.eta = &eta),
	ANSWER(DTSS_REQUEST_SCHEDULE, .u.schedules = { schedules, 2, 1 }),
	ANSWER(DTSS_REQUEST_GROUP, .u.groups = { groups, 1, 0 }),
	ANSWER(DTSS_REQUEST_GROUPS, .u.groups = { groups, 2, 1 }),
	ANSWER(DTSS_REQUEST_QUEUES, .u.queues = { queues, 1, 1 }),
	ANSWER(DTSS_REQUEST_QUEUE_SET, .u.queue = &queue),
	ANSWER(DTSS_REQUEST_LIMITS, .u.limits = { limits, 2, 1 }),
	ANSWER(DTSS_REQUEST_LIMIT_SET, .u.limits = { limits, 1, 0 }),
	ANSWER(DTSS_REQUEST_WAIT_CHECK, .u.wait_check = { "task 1 holds key \"db\"", 1 }),
	ANSWER(DTSS_REQUEST_WAIT, .u.wait = &verdict),
	ANSWER(DTSS_REQUEST_SEND, .u.send = { { 42 }, 1 }),
	ANSWER(DTSS_REQUEST_MAILBOX, .u.mailbox = &mailbox),
	ANSWER(DTSS_REQUEST_VALUES, .u.values = &values_page),
	ANSWER(DTSS_REQUEST_RUNS, .u.runs = &run_page),
};

const struct answer_held *linked_answer(uint32_t type)
{
	link_is_full(&task, sizeof task);
	link_is_full(&attempts[0], sizeof attempts[0]);
	link_is_full(&links[1], offsetof(struct dtss_task_links, indices)); /* those are news: unit/answer */
	link_is_full(&many, offsetof(struct dtss_many_done, started));      /* The sample has the bytes of 0.5. */
	link_is_full(&explanation, sizeof explanation);
	link_is_full(&eta, sizeof eta);
	link_is_full(&workers[0], sizeof workers[0]);
	link_is_full(&stats, sizeof stats);
	link_is_full(&events[0], sizeof events[0]);
	link_is_full(&schedules[0], sizeof schedules[0]);
	link_is_full(&queue, offsetof(struct dtss_queue_view, policy)); /* The sample has the bytes of 0.3. */
	link_is_full(&limit, sizeof limit);
	link_is_full(&run, offsetof(struct dtss_run, stale)); /* These two have the bytes of 0.4. */
	link_is_full(&run_page, offsetof(struct dtss_run_page, plan));
	return answers[type].answer.size != 0 ? &answers[type] : NULL;
}

struct answer_held link_refusal(uint32_t type)
{
	struct answer_held refusal = { .answer = { .size = sizeof refusal.answer,
						   .token = 7,
						   .type = type,
						   .result = DTSS_E_CONFLICT,
						   .problem = { "key", "one that is not used", 3 } } };

	if (type == DTSS_REQUEST_SUBMIT)
		refusal.answer.u.submit.conflict.v = 42;
	if (type == DTSS_REQUEST_LOG_APPEND || type == DTSS_REQUEST_LOG_READ)
		refusal.answer.u.log.offset = 43;
	if (type == DTSS_REQUEST_EVENTS)
		refusal.answer.u.events.last = 44;
	return refusal;
}
