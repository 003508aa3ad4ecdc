/* SPDX-License-Identifier: MIT */
/* A program for the dynamic schedules and the backlog limit of 0.8.0. program.txt is its expected output. */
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

static int ask(uint32_t what, const char *name, const struct dtss_schedule *schedule)
{
	const struct dtss_schedule_request asked = {
		.size = sizeof asked, .what = what, .name = name, .schedule = schedule
	};
	struct dtss_request request = { .size = sizeof request, .type = DTSS_REQUEST_SCHEDULE };

	request.u.schedule = &asked;
	answer.size = sizeof answer;
	if (dtss_node_request(node, now, &request) != 0)
		exit(1);
	while (dtss_node_answer(node, &answer) != 1)
		(void)dtss_node_step(node, now);
	return answer.result;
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
	backlog();
	dtss_node_close(node);
	return 0;
}
