/* SPDX-License-Identifier: MIT */
/* Dynamic schedules, the backlog limit, the descriptions of workers, and the codes of all reasons. */
#include <dtss.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SECOND_NS 1000000000
#define BACKLOG_BYTES 20000
#define TRIES_MAX 100

static const struct dtss_time now = { SECOND_NS, INT64_C(1800000000) * SECOND_NS };
static struct dtss_node *node;
static struct dtss_answer answer;

static int request(struct dtss_request *asked)
{
	asked->size = sizeof *asked;
	answer.size = sizeof answer;
	if (dtss_node_request(node, now, asked) != 0)
		exit(1);
	while (dtss_node_answer(node, &answer) != 1)
		(void)dtss_node_step(node, now);
	return answer.result;
}

static int ask(uint32_t what, const char *name, const struct dtss_schedule *schedule)
{
	const struct dtss_schedule_request asked = {
		.size = sizeof asked, .what = what, .name = name, .schedule = schedule
	};
	struct dtss_request schedule_request = { .type = DTSS_REQUEST_SCHEDULE, .u.schedule = &asked };

	return request(&schedule_request);
}

static void schedules(void)
{
	const struct dtss_task_spec spec = { .size = sizeof spec, .name = "digest" };

	for (int dynamic = 0; dynamic <= 2; dynamic++) {
		const struct dtss_schedule schedule = {
			.size = sizeof schedule, .name = "s", .when = "30 2 * * *", .task = &spec, .dynamic = dynamic
		};

		printf("put with dynamic %d: %d, ", dynamic, ask(DTSS_SCHEDULE_PUT, NULL, &schedule));
		if (ask(DTSS_SCHEDULE_GET, "s", NULL) == 0)
			printf("stored %d\n", (int)answer.u.schedules.views->schedule->dynamic);
	}
}

static void backlog(void)
{
	static const char payload[4096];
	const struct dtss_task_spec spec = { .size = sizeof spec, .payload = payload, .payload_len = sizeof payload };
	dtss_task_id id;
	int rc = 0;

	printf("limit: %d\n", dtss_node_limit_tasks_bytes(node, BACKLOG_BYTES));
	for (int i = 0; i < TRIES_MAX && rc == 0; i++)
		rc = dtss_node_submit(node, now, &spec, &id);
	printf("submit: %d, reached %d\n", rc, dtss_node_tasks_bytes(node) >= BACKLOG_BYTES);
	printf("no limit: %d, ", dtss_node_limit_tasks_bytes(node, 0));
	printf("submit: %d\n", dtss_node_submit(node, now, &spec, &id));
}

/* The processes are an array, which the program indexes by the size that they had in this release. */
static void worker_descriptions(void)
{
	static const char *const names[] = { "first", "second" };
	struct dtss_request list = { .type = DTSS_REQUEST_WORKERS };

	for (size_t i = 0; i < 2; i++) {
		const struct dtss_heartbeat heartbeat = { .size = sizeof heartbeat,
							  .name = names[i],
							  .incarnation = 1,
							  .number = 1,
							  .kind = DTSS_WORKER_AGENT };
		const struct dtss_worker_description description = { .size = sizeof description,
								     .worker = names[i],
								     .incarnation = 1,
								     .process = { "box", 100 + i, 5 } };
		struct dtss_request beat = { .type = DTSS_REQUEST_HEARTBEAT, .u.heartbeat = &heartbeat };
		struct dtss_request describe = { .type = DTSS_REQUEST_DESCRIBE_WORKER, .u.description = &description };

		printf("heartbeat: %d, ", request(&beat));
		printf("describe: %d\n", request(&describe));
	}
	if (request(&list) != 0 || answer.u.workers.processes == NULL)
		exit(1);
	for (size_t i = 0; i < answer.u.workers.count; i++) {
		const struct dtss_worker_process *process = &answer.u.workers.processes[i];

		if (process->host != NULL)
			printf("%s: process %d on %s, started at %d\n", answer.u.workers.workers[i].name,
			       (int)process->pid, process->host, (int)process->started_ns);
	}
}

#define PRINT_CODE(name, value, code, text)                                                                            \
	if (strcmp(dtss_reason_code(value), code) != 0 || dtss_reason_parse(code) != (value))                          \
		printf("reason %d is no longer %s\n", value, code);

int main(void)
{
	const struct dtss_node_config config = { .size = sizeof config, .own_agent = "host" };

	DTSS_REASON_MAP(PRINT_CODE)
	if (dtss_node_open(&node, &config, now) != 0)
		return 1;
	schedules();
	printf("activity: %d\n", dtss_node_has_activity(node));
	backlog();
	worker_descriptions();
	printf("activity: %d\n", dtss_node_has_activity(node));
	dtss_node_close(node);
	return 0;
}
