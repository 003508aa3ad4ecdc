/* SPDX-License-Identifier: MIT */
/* Steps, results, arrays, groups, schedules and queries on a node. Guard bytes detect a struct that has grown. */
#include <dtss.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SECOND INT64_C(1000000000)
#define GUARDED(type, name)                                                                                            \
	struct {                                                                                                       \
		type x;                                                                                                \
		unsigned char guard[256];                                                                              \
	} name
#define GUARD(name) (memset(&(name), 0, sizeof(name)), memset((name).guard, 0xa5, sizeof(name).guard))
#define INTACT(name) intact((name).guard, #name)

static struct dtss_node *node;
static struct dtss_time now = { SECOND, 1800000000 * SECOND };
static GUARDED(struct dtss_answer, answer);

static void intact(const unsigned char *guard, const char *name)
{
	int i;

	for (i = 0; i < 256; i++)
		if (guard[i] != 0xa5) {
			printf("the library wrote past the end of %s\n", name);
			exit(1);
		}
}

static void step(void)
{
	now.mono_ns += SECOND / 100;
	now.wall_ns += SECOND / 100;
	if (dtss_node_step(node, now) != 0)
		exit(1);
}

static int ask(struct dtss_request *request, uint32_t type)
{
	request->size = sizeof *request;
	request->type = type;
	if (dtss_node_request(node, now, request) != 0)
		exit(1);
	GUARD(answer);
	answer.x.size = sizeof answer.x;
	while (dtss_node_answer(node, &answer.x) != 1)
		step();
	INTACT(answer);
	return answer.x.result;
}

static struct dtss_work take(void)
{
	GUARDED(struct dtss_work, work);

	for (GUARD(work); dtss_node_take(node, now, &work.x) != 1;)
		step();
	INTACT(work);
	return work.x;
}

static void finish(uint64_t fence, int32_t exit_code)
{
	struct dtss_outcome outcome = { 0 };

	outcome.cause = DTSS_CAUSE_EXIT;
	outcome.exit_code = exit_code;
	if (dtss_node_finish(node, now, fence, &outcome) != 0)
		exit(1);
}

static void steps_and_results(void)
{
	struct dtss_task_spec spec = { 0 };
	struct dtss_request request = { 0 };
	const void *value = "";
	dtss_task_id id = { 0 };
	uint64_t fence;
	size_t len = 0;
	int rc;

	spec.size = sizeof spec;
	spec.retry.attempts_max = 2;
	spec.retry.backoff_ms_min = 1;
	printf("submit: %d", dtss_node_submit(node, now, &spec, &id));
	fence = take().fence;
	printf(", recall: %d", dtss_node_recall(node, now, fence, "fetch", &value, &len));
	printf(", record: %d\n", dtss_node_record(node, now, fence, "fetch", "rows", 4));
	finish(fence, 1);
	fence = take().fence;
	rc = dtss_node_recall(node, now, fence, "fetch", &value, &len);
	printf("recall: %d %.*s", rc, (int)len, (const char *)value);
	printf(", stopping: %d", dtss_node_stopping(node, fence));
	printf(", result: %d\n", dtss_node_result(node, now, fence, "42", 2));
	finish(fence, 0);
	request.u.log_read.task = id;
	request.u.log_read.chunk.stream = DTSS_LOG_RESULT;
	request.u.log_read.chunk.len = DTSS_RESULT_LEN_MAX;
	if (ask(&request, DTSS_REQUEST_LOG_READ) == 0)
		printf("the result is %.*s\n", (int)answer.x.u.log.len, (const char *)answer.x.u.log.data);
}

/* The library must step through the array of specifications by the size that they had in this release. */
static void submit_with_idempotency_key(uint64_t hash)
{
	static const struct dtss_pair labels[] = { { DTSS_LABEL_GROUP, "g" } };
	static const struct dtss_after after[] = { { { DTSS_TASK_SIBLING }, 0, 0 } };
	static const uint8_t when[] = { DTSS_AFTER_ANY };
	struct dtss_once once = { sizeof once, "key", "client", 0, 0 };
	struct dtss_task_spec specs[2] = { { 0 }, { 0 } };
	struct dtss_request request = { 0 };

	specs[0].size = specs[1].size = sizeof specs[0];
	specs[0].labels = specs[1].labels = labels;
	specs[0].label_count = specs[1].label_count = 1;
	specs[0].array = "1-2";
	specs[0].max_active = 1;
	specs[1].after = after;
	specs[1].after_when = when;
	specs[1].after_count = 1;
	specs[1].awaits = "go";
	once.hash = hash;
	request.once = &once;
	request.u.submit.specs = specs;
	request.u.submit.count = 2;
	if (ask(&request, DTSS_REQUEST_SUBMIT) == 0)
		printf("tasks %d and %d\n", (int)answer.x.u.submit.ids[0].v, (int)answer.x.u.submit.ids[1].v);
	else
		printf("%s\n", dtss_errname(answer.x.result));
}

static void arrays_and_groups(void)
{
	struct dtss_request get = { 0 }, group = { 0 };
	GUARDED(struct dtss_task_links, links);
	struct dtss_work work;
	int i;

	for (i = 0; i < 3; i++) {
		if (i == 2)
			printf("signal: %d\n", dtss_node_signal(node, now, "go", NULL, NULL));
		work = take();
		printf("take: task %d of array %d\n", (int)work.task.v, (int)work.spec->array_of);
		finish(work.fence, i == 1);
	}
	get.u.task.v = 2;
	GUARD(links);
	links.x.size = sizeof links.x;
	if (ask(&get, DTSS_REQUEST_GET) == 0 && dtss_node_answer_links(node, 0, &links.x) == 0)
		printf("array: %d indices, %d failed\n", (int)links.x.indices.count, (int)links.x.indices.failed);
	INTACT(links);
	group.u.group.name = "g";
	group.u.group.close = 1;
	if (ask(&group, DTSS_REQUEST_GROUP) == 0)
		printf("group: ended %d, %d tasks\n", (int)answer.x.u.groups.groups->ended,
		       (int)answer.x.u.groups.groups->tasks[0]);
}

/* The views of a listing are an array, which the program indexes by the size that they had in this release. */
static void schedules(void)
{
	struct dtss_schedule_request what = { 0 };
	struct dtss_schedule schedule = { 0 };
	struct dtss_task_spec spec = { 0 };
	struct dtss_request request = { 0 };
	size_t i;

	spec.size = sizeof spec;
	schedule.size = sizeof schedule;
	schedule.task = &spec;
	schedule.when = "30 2 * * *";
	what.size = sizeof what;
	what.what = DTSS_SCHEDULE_ADD;
	what.schedule = &schedule;
	request.u.schedule = &what;
	for (i = 0; i < 3; i++) {
		schedule.name = i == 0 ? "a" : "b";
		printf("add %s: %d\n", schedule.name, ask(&request, DTSS_REQUEST_SCHEDULE));
	}
	what.schedule = NULL;
	what.what = DTSS_SCHEDULE_FIRE;
	what.name = "b";
	printf("fire: %d\n", ask(&request, DTSS_REQUEST_SCHEDULE));
	what.what = DTSS_SCHEDULE_LIST;
	what.name = NULL;
	what.limit = 10;
	if (ask(&request, DTSS_REQUEST_SCHEDULE) != 0)
		exit(1);
	for (i = 0; i < answer.x.u.schedules.count; i++) {
		const struct dtss_schedule_view *view = &answer.x.u.schedules.views[i];

		printf("schedule %s: next at %lld, last task %d\n", view->schedule->name,
		       (long long)(view->next_ns / SECOND), (int)view->last_task.v);
	}
}

static void queries(void)
{
	struct dtss_task_query query = { 0 };
	struct dtss_request request = { 0 };
	struct dtss_many many = { 0 };
	GUARDED(struct dtss_attempt_stats, attempts);
	GUARDED(struct dtss_queue_stats, queue);

	query.size = sizeof query;
	query.states = 1u << DTSS_TASK_SUCCEEDED;
	query.order = DTSS_ORDER_NEWEST;
	query.limit = 10;
	request.u.find = &query;
	if (ask(&request, DTSS_REQUEST_FIND) == 0)
		printf("found %d, the newest is %d\n", (int)answer.x.u.list.count, (int)answer.x.u.list.tasks[0]->id.v);
	query.order = DTSS_ORDER_OLDEST;
	many.size = sizeof many;
	many.verb = DTSS_REQUEST_REMOVE;
	many.flags = DTSS_MANY_COUNT;
	many.query = &query;
	request.u.many = &many;
	if (ask(&request, DTSS_REQUEST_MANY) == 0)
		printf("would remove %d\n", (int)answer.x.u.many->found);
	GUARD(attempts);
	GUARD(queue);
	attempts.x.size = sizeof attempts.x;
	queue.x.size = sizeof queue.x;
	dtss_sched_attempt_stats(dtss_node_sched(node), &attempts.x);
	printf("queue statistics: %d", dtss_sched_queue_stats(dtss_node_sched(node), 0, &queue.x));
	printf(" %s, %d attempts succeeded\n", queue.x.queue, (int)attempts.x.succeeded);
	INTACT(attempts);
	INTACT(queue);
}

static void cron(void)
{
	GUARDED(struct dtss_cron_problem, problem);
	GUARDED(struct dtss_cron, parsed);
	int64_t next = 0;

	GUARD(problem);
	GUARD(parsed);
	printf("cron: %d", dtss_cron_parse(&parsed.x, "30 25 * * *", &problem.x));
	printf(" at byte %d", (int)problem.x.at);
	printf(", %d", dtss_cron_parse(&parsed.x, "30 2 * * Mon-Fri", NULL));
	printf(", %d", dtss_cron_next(&parsed.x, NULL, DTSS_CRON_GAP_SKIP, 1800000000 * SECOND, &next));
	printf(", next at %lld\n", (long long)(next / SECOND));
	INTACT(problem);
	INTACT(parsed);
}

int main(void)
{
	static const struct dtss_retention_rule rules[] = { { NULL, 0, 0, 0, 1000, 0 }, { "audit", 0, 0, 0, 0, 0 } };
	const struct dtss_retention retention = { sizeof retention, rules, 2 };

	if (dtss_node_open(&node, NULL, now) != 0)
		return 1;
	printf("retention: %d\n", dtss_node_retention(node, &retention));
	steps_and_results();
	submit_with_idempotency_key(1);
	submit_with_idempotency_key(1);
	submit_with_idempotency_key(2);
	arrays_and_groups();
	schedules();
	queries();
	cron();
	dtss_node_close(node);
	return 0;
}
