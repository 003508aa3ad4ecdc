/* SPDX-License-Identifier: MIT */
#include "support/codec/codec_samples.h"
#include "support/codec/link_samples.h"

/* 2023-11-14T22:13:20Z */
#define SAMPLE_NS INT64_C(1700000000000000000)

static const struct dtss_once once = { sizeof once, "5f0c/17", "5f0c", 0x0123456789abcdef, 3 };

static const struct dtss_task_query query = {
	.size = sizeof query,
	.states = 1u << DTSS_TASK_FAILED,
	.limit = 100,
	.order = DTSS_ORDER_NEWEST,
	.flags = DTSS_FIND_NOT_RETRIED,
	.causes = UINT64_C(1) << DTSS_CAUSE_LOST,
	.after = 42,
	.after_ns = SAMPLE_NS + 1,
	.since_ns = SAMPLE_NS,
	.until_ns = SAMPLE_NS + 2,
	.queue = "night",
	.name = "build",
	.label_name = "team",
	.label_value = "blue",
	.worker = "worker-001",
	.group = "nightly",
};

static const struct dtss_many many = { sizeof many, DTSS_REQUEST_RETRY, DTSS_MANY_COUNT, &query, 4711, 0, 0 };

static const char *const tags[] = { "gpu", "linux" };
static const struct dtss_resource resources[] = { { "mem", 1ULL << 33 }, { "gpu", 2 } };
static const struct dtss_held held[] = { { { 42 }, 91, 2, DTSS_ATTEMPT_RUNNING } };
static const struct dtss_heartbeat heartbeat = {
	.size = sizeof heartbeat,
	.name = "worker-002",
	.incarnation = 1700000000000,
	.number = 17,
	.epoch = 5,
	.fence_seen = 91,
	.kind = DTSS_WORKER_PLACEMENT,
	.flags = DTSS_HEARTBEAT_STOPPING,
	.max_tasks = 30,
	.used = 2,
	.address = "192.0.2.7:9000",
	.tags = tags,
	.tag_count = 2,
	.resources = resources,
	.resource_count = 2,
	.held = held,
	.held_count = 1,
	.sent_wall_ns = SAMPLE_NS,
};

static const struct dtss_task_spec task = { .size = sizeof task, .name = "backup" };
static const struct dtss_schedule schedule = LINK_SAMPLE_SCHEDULE(&task);

static const struct dtss_schedule_request schedule_request = {
	.size = sizeof schedule_request,
	.what = DTSS_SCHEDULE_PUT,
	.limit = 9,
	.name = "backup",
	.schedule = &schedule,
	.slot_ns = SAMPLE_NS,
	.payload = "/srv/in/a.csv",
	.signal = "file:",
};

static const struct dtss_queue_settings queue_settings = {
	sizeof queue_settings, "night", 31, 1, 2, 3, 4000, 5, 6, 7, { 0 }
};
static const struct dtss_limit_settings limit_settings = { sizeof limit_settings, "db", "alice", 38, 2, 3, 4000, 5, 1 };
static const struct dtss_limit_query limit_query = { sizeof limit_query, "db", "alice", "api", "bob", 9 };

static const struct dtss_run_request runs = { sizeof runs,
					      DTSS_RUNS_RERUN,
					      DTSS_RERUN_LATEST,
					      "etl/42",
					      "etl",
					      "load",
					      SAMPLE_NS,
					      SAMPLE_NS + 1,
					      1u << DTSS_RUN_FAILED,
					      9,
					      SAMPLE_NS + 2,
					      43,
					      0 };
static const struct dtss_parameter parameter = { "day", "monday", DTSS_PARAMETER_FIXED };
static const struct dtss_workflow workflow = { sizeof workflow, "etl",  "tasks: {}\n", &parameter, 1,
					       "Loads sales.",  "shop", "4fe6486d" };

#define REQUEST(request_type, ...)                                                                                     \
	[request_type] = { .size = sizeof(struct dtss_request),                                                        \
			   .token = UINT64_C(0x1122334455667700) + (request_type),                                     \
			   .type = request_type,                                                                       \
			   .actor = "alice",                                                                           \
			   .once = &once,                                                                              \
			   __VA_ARGS__ }

static const struct dtss_worker_description description = {
	sizeof description, "worker-002", 1700000000000, { "web-7f9c", 4711, 1700000000000000000 }
};

static const dtss_task_id awaited[] = { { 51 }, { 52 } };
static const struct dtss_wait job_wait = { sizeof job_wait, { 42 }, 91, "#receive/go#1", "go", 3, awaited, 2, 1, 9000 };
static const struct dtss_send message = { sizeof message, { 42 }, "order-7", "night", "go", "true", 4, "click-1", 9 };
static const struct dtss_values_read values_read = { sizeof values_read, { 42 }, 1ULL << 33, 3, 25000 };

static struct dtss_task_spec specs[2];
static const struct dtss_request requests[LINK_TYPES_END] = {
	REQUEST(DTSS_REQUEST_SUBMIT, .u.submit = { specs, 2 }),
	REQUEST(DTSS_REQUEST_CHECK, .u.submit = { specs, 1 }),
	REQUEST(DTSS_REQUEST_CANCEL, .u.task = { 42 }),
	REQUEST(DTSS_REQUEST_RETRY, .u.task = { 43 }),
	REQUEST(DTSS_REQUEST_PRIORITY, .u.priority = { { 44 }, -5 }),
	REQUEST(DTSS_REQUEST_PROMOTE, .u.task = { 44 }),
	REQUEST(DTSS_REQUEST_TIMEOUT, .u.timeout = { { 44 }, 90000 }),
	REQUEST(DTSS_REQUEST_HOLD, .u.task = { 44 }),
	REQUEST(DTSS_REQUEST_RELEASE, .u.task = { 45 }),
	REQUEST(DTSS_REQUEST_GET, .u.task = { 46 }),
	REQUEST(DTSS_REQUEST_LIST, .u.list = { 6, 50, 7, "night", "build", "team", "blue" }),
	REQUEST(DTSS_REQUEST_EXPLAIN, .u.task = { 47 }),
	REQUEST(DTSS_REQUEST_HEARTBEAT, .u.heartbeat = &heartbeat),
	REQUEST(DTSS_REQUEST_DESCRIBE_WORKER, .u.description = &description),
	REQUEST(DTSS_REQUEST_PLACE, .u.place = { tags, 2 }),
	REQUEST(DTSS_REQUEST_DRAIN, .u.worker = "worker-001"),
	REQUEST(DTSS_REQUEST_CORDON, .u.worker = "worker-002"),
	REQUEST(DTSS_REQUEST_UNCORDON, .u.worker = "worker-003"),
	REQUEST(DTSS_REQUEST_FORGET, .u.worker = "worker-004"),
	REQUEST(DTSS_REQUEST_WORKERS, .u.task = { 0 }),
	REQUEST(DTSS_REQUEST_STATS, .u.task = { 0 }),
	REQUEST(DTSS_REQUEST_LOG_APPEND,
		.u.log_append = { { 42 }, { 91, DTSS_LOG_STDERR, 0, 1ULL << 33, "not found\n", 10 } }),
	REQUEST(DTSS_REQUEST_LOG_READ, .u.log_read = { { 42 }, 2, { 0, DTSS_LOG_STDOUT, 0, 1ULL << 33, NULL, 65536 } }),
	REQUEST(DTSS_REQUEST_EVENTS, .u.events = { 300, 20 }),
	REQUEST(DTSS_REQUEST_FIND, .u.find = &query),
	REQUEST(DTSS_REQUEST_REMOVE, .u.task = { 48 }),
	REQUEST(DTSS_REQUEST_MANY, .u.many = &many),
	REQUEST(DTSS_REQUEST_ETA, .u.task = { 49 }),
	REQUEST(DTSS_REQUEST_SCHEDULE, .u.schedule = &schedule_request),
	REQUEST(DTSS_REQUEST_GROUP, .u.group = { "nightly", 1 }),
	REQUEST(DTSS_REQUEST_GROUPS, .u.groups = { "nightly", 9 }),
	REQUEST(DTSS_REQUEST_QUEUES, .u.queues = { "night", 9 }),
	REQUEST(DTSS_REQUEST_QUEUE_SET, .u.queue_settings = &queue_settings),
	REQUEST(DTSS_REQUEST_LIMITS, .u.limit_query = &limit_query),
	REQUEST(DTSS_REQUEST_LIMIT_SET, .u.limit_settings = &limit_settings),
	REQUEST(DTSS_REQUEST_WAIT_CHECK, .u.wait_check = { { 7 }, { 5 }, 9 }),
	REQUEST(DTSS_REQUEST_WAIT, .u.wait = &job_wait),
	REQUEST(DTSS_REQUEST_SEND, .u.send = &message),
	REQUEST(DTSS_REQUEST_MAILBOX, .u.task = { 50 }),
	REQUEST(DTSS_REQUEST_VALUES, .u.values = &values_read),
	REQUEST(DTSS_REQUEST_RUNS, .u.runs = &runs, .workflow = &workflow),
};

int link_type_known(uint32_t type)
{
	switch ((enum dtss_request_type)type) {
	case DTSS_REQUEST_SUBMIT:
	case DTSS_REQUEST_CANCEL:
	case DTSS_REQUEST_RETRY:
	case DTSS_REQUEST_PRIORITY:
	case DTSS_REQUEST_PROMOTE:
	case DTSS_REQUEST_TIMEOUT:
	case DTSS_REQUEST_HOLD:
	case DTSS_REQUEST_RELEASE:
	case DTSS_REQUEST_GET:
	case DTSS_REQUEST_LIST:
	case DTSS_REQUEST_EXPLAIN:
	case DTSS_REQUEST_HEARTBEAT:
	case DTSS_REQUEST_DESCRIBE_WORKER:
	case DTSS_REQUEST_PLACE:
	case DTSS_REQUEST_DRAIN:
	case DTSS_REQUEST_CORDON:
	case DTSS_REQUEST_UNCORDON:
	case DTSS_REQUEST_FORGET:
	case DTSS_REQUEST_WORKERS:
	case DTSS_REQUEST_STATS:
	case DTSS_REQUEST_LOG_APPEND:
	case DTSS_REQUEST_LOG_READ:
	case DTSS_REQUEST_EVENTS:
	case DTSS_REQUEST_FIND:
	case DTSS_REQUEST_REMOVE:
	case DTSS_REQUEST_MANY:
	case DTSS_REQUEST_ETA:
	case DTSS_REQUEST_SCHEDULE:
	case DTSS_REQUEST_GROUP:
	case DTSS_REQUEST_GROUPS:
	case DTSS_REQUEST_QUEUES:
	case DTSS_REQUEST_QUEUE_SET:
	case DTSS_REQUEST_LIMITS:
	case DTSS_REQUEST_LIMIT_SET:
	case DTSS_REQUEST_WAIT_CHECK:
	case DTSS_REQUEST_WAIT:
	case DTSS_REQUEST_SEND:
	case DTSS_REQUEST_MAILBOX:
	case DTSS_REQUEST_VALUES:
	case DTSS_REQUEST_RUNS:
	case DTSS_REQUEST_CHECK:
		return 1;
	case DTSS_REQUEST_WHAT_IF:
	case DTSS_REQUEST_RELAY:
	case DTSS_REQUEST_TOKEN:
	case DTSS_REQUEST_AUDIT:
	case DTSS_REQUEST_USAGE:
	case DTSS_REQUEST_RECENT_GROUPS:
	case DTSS_REQUEST_CELLS:
		break; /* These are not part of the documented link protocol. */
	}
	return 0;
}

const struct dtss_request *linked_request(uint32_t type)
{
	specs[0] = sample_spec;
	specs[1] = task;
	link_is_full(&once, sizeof once);
	link_is_full(&query, offsetof(struct dtss_task_query, owner)); /* Other samples have the rest. */
	link_is_full(&many, offsetof(struct dtss_many, priority));     /* The sample has the bytes of 0.5. */
	link_is_full(&heartbeat, sizeof heartbeat);
	link_is_full(&schedule_request, sizeof schedule_request);
	link_is_full(&queue_settings, offsetof(struct dtss_queue_settings, policy)); /* It has the bytes of 0.3. */
	link_is_full(&limit_settings, sizeof limit_settings);
	link_is_full(&limit_query, sizeof limit_query);
	link_is_full(&runs, offsetof(struct dtss_run_request, allow)); /* The golden file has the bytes of 0.4. */
	link_is_full(&workflow, sizeof workflow);
	return requests[type].size != 0 ? &requests[type] : NULL;
}
